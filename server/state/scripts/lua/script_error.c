/* script_error.c: see script_error.h. */
#include "script_error.h"

#include "byte_buffer.h"
#include "script_machine.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

enum { RAW_MESSAGE_BYTES_MAX = 100 }; /* of an error that Lua itself made, as in Redis */

static bool is_line_end(char c)
{
    return c == '\r' || c == '\n';
}

void script_error_push_bytes(lua_State *L, const char *text, size_t size)
{
    luaL_checkstack(L, 4, "no room for an error");
    lua_createtable(L, 0, 1);
    const char *blank = size > 0 && text[0] == '-' ? memchr(text, ' ', size) : NULL;
    if (blank != NULL) {
        lua_pushlstring(L, text + 1, (size_t)(blank - text) - 1);
        size -= (size_t)(blank + 1 - text);
        text = blank + 1;
    } else {
        size_t mark = size > 0 && text[0] == '-' ? 1 : 0;
        lua_pushliteral(L, "ERR");
        text += mark;
        size -= mark;
    }
    for (; size > 0 && is_line_end(text[0]); size--) {
        text++;
    }
    while (size > 0 && is_line_end(text[size - 1])) {
        size--;
    }
    lua_pushliteral(L, " ");
    lua_pushlstring(L, text, size);
    lua_concat(L, 3);
    lua_setfield(L, -2, "err");
}

void script_error_push(lua_State *L, const char *text)
{
    script_error_push_bytes(L, text, strlen(text));
}

int script_error_raise(lua_State *L, const char *text)
{
    script_error_push(L, text);
    return lua_error(L);
}

/* Where the function that raised the error was called, if it is one of C; else where it is. */
static bool find_place(lua_State *L, lua_Debug *place)
{
    return lua_getstack(L, 1, place) != 0 && lua_getinfo(L, "Sl", place) != 0 &&
           (strcmp(place->what, "C") != 0 ||
            (lua_getstack(L, 2, place) != 0 && lua_getinfo(L, "Sl", place) != 0));
}

/* As tostring() shows what is no table. */
static void push_text_of(lua_State *L, int index)
{
    if (lua_isstring(L, index)) {
        lua_pushvalue(L, index);
    } else if (lua_isboolean(L, index)) {
        lua_pushstring(L, lua_toboolean(L, index) ? "true" : "false");
    } else if (lua_isnil(L, index)) {
        lua_pushliteral(L, "nil");
    } else {
        lua_pushfstring(L, "%s: %p", luaL_typename(L, index), lua_topointer(L, index));
    }
}

const char *script_error_push_text(lua_State *L)
{
    if (lua_istable(L, -1)) {
        lua_pushliteral(L, "err");
        lua_rawget(L, -2);
        if (lua_isstring(L, -1) == 0) {
            lua_pop(L, 1);
            lua_pushliteral(L, "ERR unknown error");
        }
    } else {
        int error = lua_gettop(L);
        lua_pushliteral(L, "ERR ");
        push_text_of(L, error);
        lua_concat(L, 2);
    }
    return lua_tostring(L, -1);
}

/* Sets a field of the error at index 1 to the value at the top of the stack. The table is the script's own:
 * no function of it may run here. */
static void set_field(lua_State *L, const char *name)
{
    lua_pushstring(L, name);
    lua_insert(L, -2);
    lua_rawset(L, 1);
}

int script_error_locate(lua_State *L)
{
    if (!lua_istable(L, 1)) {
        (void)script_error_push_text(L);
        lua_createtable(L, 0, 3);
        lua_replace(L, 1);
        set_field(L, "err");
    }
    lua_Debug place;
    if (find_place(L, &place)) {
        lua_pushstring(L, place.source);
        set_field(L, "source");
        lua_pushinteger(L, place.currentline);
        set_field(L, "line");
    }
    return 1;
}

/* Leaves the field at the top of the stack. NULL: it is no text. */
static const char *push_text_field(lua_State *L, int table, const char *name)
{
    lua_pushstring(L, name);
    lua_rawget(L, table);
    return lua_tostring(L, -1);
}

static void append(struct byte_buffer *to, const char *text)
{
    byte_buffer_append(to, text, strlen(text));
}

static void append_located(lua_State *L, int error, const char *script_name, struct byte_buffer *text)
{
    const char *message = push_text_field(L, error, "err");
    const char *source = push_text_field(L, error, "source");
    const char *line = push_text_field(L, error, "line");
    append(text, message == NULL ? "ERR unknown error" : message);
    if (source != NULL && line != NULL) {
        append(text, " script: ");
        append(text, script_name);
        append(text, ", on ");
        append(text, source);
        append(text, ":");
        append(text, line);
        append(text, ".");
    }
}

void script_error_answer(lua_State *L, const char *script_name, struct reply *reply)
{
    struct byte_buffer *text = &script_machine_of(L)->scratch;
    byte_buffer_consume(text, byte_buffer_size(text));
    int error = lua_gettop(L);
    if (lua_istable(L, error)) {
        append_located(L, error, script_name, text);
        lua_settop(L, error);
    } else {
        const char *message =
            lua_type(L, error) == LUA_TSTRING ? lua_tostring(L, error) : "execution failure";
        append(text, "ERR Error running script ");
        append(text, script_name);
        append(text, ", ");
        byte_buffer_append(text, message, strnlen(message, RAW_MESSAGE_BYTES_MAX));
    }
    byte_buffer_append(text, "", 1);
    reply_error(reply, (const char *)byte_buffer_front(text));
    byte_buffer_consume(text, byte_buffer_size(text));
}
