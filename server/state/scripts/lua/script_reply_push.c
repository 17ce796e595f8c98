/* script_reply_push.c: replies as values of Lua: see script_reply.h.
 *
 * Tables grow entry by entry, as those of Redis do: the order in which pairs() shows them depends on it.
 */
#include "number_parse.h"
#include "script_error.h"
#include "script_reply.h"
#include "script_steps.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { STACK_SLOTS = 6 }; /* that one level takes at most */

struct reader {
    const uint8_t *at;
    const uint8_t *end;
};

struct line {
    const char *text;
    size_t size;
};

static void push_next(lua_State *L, struct reader *reader);

/* What follows the type, up to the line's end. */
static struct line read_line(struct reader *reader)
{
    const uint8_t *start = reader->at;
    const uint8_t *end = memchr(start, '\r', (size_t)(reader->end - start));
    assert(end != NULL && end + 2 <= reader->end);
    reader->at = end + 2;
    return (struct line){.text = (const char *)start, .size = (size_t)(end - start)};
}

static int64_t read_number(struct reader *reader)
{
    struct line line = read_line(reader);
    int64_t number = 0;
    bool is_number = number_parse_int64((const uint8_t *)line.text, line.size, &number);
    assert(is_number);
    return number;
}

static struct line read_bytes(struct reader *reader, int64_t size)
{
    assert(size >= 0 && size + 2 <= reader->end - reader->at);
    struct line line = {.text = (const char *)reader->at, .size = (size_t)size};
    reader->at += size + 2;
    return line;
}

/* Sets the field of the table at the top of the stack. */
static void set_text(lua_State *L, const char *field, struct line line)
{
    lua_pushlstring(L, line.text, line.size);
    lua_setfield(L, -2, field);
}

static void push_error(lua_State *L, struct line line)
{
    /* With its mark, which stands in front of the line. */
    script_error_push_bytes(L, line.text - 1, line.size + 1);
    lua_pushboolean(L, 1);
    lua_setfield(L, -2, "ignore_error_stats_update");
}

static void push_array(lua_State *L, struct reader *reader, int64_t count)
{
    /* Where a nil can be among the elements, the table's length depends on how it grew. */
    lua_createtable(L, script_machine_of(L)->protocol == 2 ? (int)count : 0, 0);
    for (int i = 1; i <= count; i++) {
        push_next(L, reader);
        lua_rawseti(L, -2, i);
    }
}

/* {map = {...}} or {set = {...}} */
static void push_collection(lua_State *L, struct reader *reader, int64_t count, const char *name)
{
    bool is_map = name[0] == 'm';
    lua_createtable(L, 0, 1);
    lua_newtable(L);
    for (int64_t i = 0; i < count; i++) {
        push_next(L, reader);
        if (is_map) {
            push_next(L, reader);
        } else {
            lua_pushboolean(L, 1);
        }
        lua_rawset(L, -3);
    }
    lua_setfield(L, -2, name);
}

static void push_verbatim(lua_State *L, struct line line)
{
    enum { FORMAT_BYTES = 3 }; /* and a colon */
    assert(line.size > FORMAT_BYTES);
    lua_createtable(L, 0, 1);
    lua_newtable(L);
    set_text(L, "string",
             (struct line){.text = line.text + FORMAT_BYTES + 1, .size = line.size - FORMAT_BYTES - 1});
    set_text(L, "format", (struct line){.text = line.text, .size = FORMAT_BYTES});
    lua_setfield(L, -2, "verbatim_string");
}

static void push_line(lua_State *L, char type, struct line line)
{
    switch (type) {
    case '+':
        lua_createtable(L, 0, 1);
        set_text(L, "ok", line);
        break;
    case '-':
        push_error(L, line);
        break;
    case '(':
        lua_createtable(L, 0, 1);
        set_text(L, "big_number", line);
        break;
    case ',':
        lua_createtable(L, 0, 1);
        lua_pushnumber(L, strtod(line.text, NULL));
        lua_setfield(L, -2, "double");
        break;
    case '#':
        lua_pushboolean(L, line.text[0] == 't');
        break;
    default:
        assert(type == '_');
        lua_pushnil(L);
    }
}

static void push_next(lua_State *L, struct reader *reader)
{
    luaL_checkstack(L, STACK_SLOTS, "a reply is nested too deeply");
    script_steps_spend(L, 1);
    char type = (char)*reader->at++;
    if (strchr(":$=*%~", type) == NULL) {
        push_line(L, type, read_line(reader));
        return;
    }
    int64_t number = read_number(reader);
    if (type == ':') {
        lua_pushnumber(L, (lua_Number)number);
    } else if (number < 0) {
        lua_pushboolean(L, 0);
    } else if (type == '*') {
        push_array(L, reader, number);
    } else if (type == '%') {
        push_collection(L, reader, number, "map");
    } else if (type == '~') {
        push_collection(L, reader, number, "set");
    } else {
        struct line bytes = read_bytes(reader, number);
        if (type == '=') {
            push_verbatim(L, bytes);
        } else {
            lua_pushlstring(L, bytes.text, bytes.size);
        }
    }
}

void script_reply_push(lua_State *L, const uint8_t *bytes, size_t size)
{
    struct reader reader = {.at = bytes, .end = bytes + size};
    assert(size >= 3);
    push_next(L, &reader);
    assert(reader.at == reader.end);
}
