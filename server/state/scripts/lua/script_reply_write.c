/* script_reply_write.c: values of Lua as replies: see script_reply.h.
 *
 * A table is looked at as Redis does it: the first of the fields "err", "ok", "double", "big_number",
 * "verbatim_string", "map" and "set" that has the right type decides, else it is an array. A table inside of
 * itself ends when Lua's stack does. One that is there many times over is stopped by its steps and its bytes.
 */
#include "script_error.h"
#include "script_reply.h"
#include "script_steps.h"

#include <stdio.h>
#include <string.h>

enum { STACK_SLOTS = 4 }; /* that one level takes at most */

/* Line ends in the text become blanks. */
static void write_line(struct reply *reply, const char *head, const char *text, size_t size)
{
    reply_bytes(reply, head, strlen(head));
    while (size > 0) {
        size_t plain = 0;
        while (plain < size && text[plain] != '\r' && text[plain] != '\n') {
            plain++;
        }
        reply_bytes(reply, text, plain);
        if (plain < size) {
            reply_bytes(reply, " ", 1);
            plain++;
        }
        text += plain;
        size -= plain;
    }
    reply_bytes(reply, "\r\n", 2);
}

/* ---- tables: each of these is given the field's value at the top of the stack, and leaves it there ---- */

static bool write_error(lua_State *L, struct reply *reply)
{
    reply_error(reply, lua_tostring(L, -1));
    return true;
}

static bool write_simple(lua_State *L, struct reply *reply)
{
    const char *text = lua_tostring(L, -1);
    write_line(reply, "+", text, strlen(text));
    return true;
}

static bool write_double(lua_State *L, struct reply *reply)
{
    reply_double_of_17_digits(reply, lua_tonumber(L, -1));
    return true;
}

static bool write_big_number(lua_State *L, struct reply *reply)
{
    size_t size;
    const char *text = lua_tolstring(L, -1, &size);
    char head[32] = "(";
    if (reply->protocol != 3) {
        snprintf(head, sizeof head, "$%zu\r\n", size);
    }
    write_line(reply, head, text, size);
    return true;
}

/* False: it is not {format = text, string = text}. */
static bool write_verbatim(lua_State *L, struct reply *reply)
{
    lua_pushliteral(L, "format");
    lua_rawget(L, -2);
    lua_pushliteral(L, "string");
    lua_rawget(L, -3);
    bool is_verbatim = lua_type(L, -1) == LUA_TSTRING && lua_type(L, -2) == LUA_TSTRING;
    if (is_verbatim) {
        size_t size;
        const char *text = lua_tolstring(L, -1, &size);
        if (reply->protocol == 3) {
            enum { FORMAT_BYTES = 4 }; /* three letters and a colon */
            char head[40];
            snprintf(head, sizeof head, "=%zu\r\n%-3.3s:", size + FORMAT_BYTES, lua_tostring(L, -2));
            reply_bytes(reply, head, strlen(head));
            reply_bytes(reply, text, size);
            reply_bytes(reply, "\r\n", 2);
        } else {
            reply_bulk(reply, text, size);
        }
    }
    lua_pop(L, 2);
    return is_verbatim;
}

static size_t count_entries(lua_State *L)
{
    size_t count = 0;
    for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
        count++;
        script_steps_spend(L, 1);
    }
    return count;
}

static bool write_map(lua_State *L, struct reply *reply)
{
    reply_map(reply, count_entries(L));
    lua_pushnil(L);
    while (lua_next(L, -2) != 0) {
        lua_pushvalue(L, -2);
        script_reply_write(L, reply);
        script_reply_write(L, reply);
    }
    return true;
}

static bool write_set(lua_State *L, struct reply *reply)
{
    reply_set(reply, count_entries(L));
    lua_pushnil(L);
    while (lua_next(L, -2) != 0) {
        lua_pop(L, 1);
        lua_pushvalue(L, -1);
        script_reply_write(L, reply);
    }
    return true;
}

static void write_array(lua_State *L, struct reply *reply)
{
    int count = 0;
    for (bool more = true; more; count += more) {
        lua_rawgeti(L, -1, count + 1);
        more = !lua_isnil(L, -1);
        lua_pop(L, 1);
        script_steps_spend(L, 1);
    }
    reply_array(reply, (size_t)count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(L, -1, i);
        script_reply_write(L, reply);
    }
}

static void write_table(lua_State *L, struct reply *reply)
{
    static const struct {
        const char *field;
        int type;
        bool (*write)(lua_State *L, struct reply *reply);
    } FORMS[] = {
        {"err", LUA_TSTRING, write_error},
        {"ok", LUA_TSTRING, write_simple},
        {"double", LUA_TNUMBER, write_double},
        {"big_number", LUA_TSTRING, write_big_number},
        {"verbatim_string", LUA_TTABLE, write_verbatim},
        {"map", LUA_TTABLE, write_map},
        {"set", LUA_TTABLE, write_set},
    };
    for (size_t i = 0; i < sizeof FORMS / sizeof FORMS[0]; i++) {
        lua_pushstring(L, FORMS[i].field);
        lua_rawget(L, -2);
        bool is_written = lua_type(L, -1) == FORMS[i].type && FORMS[i].write(L, reply);
        lua_pop(L, 1);
        if (is_written) {
            return;
        }
    }
    write_array(L, reply);
}

/* ---- all values ---- */

static void write_boolean(lua_State *L, struct reply *reply)
{
    bool value = lua_toboolean(L, -1) != 0;
    if (script_machine_of(L)->protocol == 3) {
        reply_boolean(reply, value);
    } else if (value) {
        reply_integer(reply, 1);
    } else {
        reply_null(reply);
    }
}

static int64_t whole_part(lua_Number number)
{
    /* What does not fit becomes the smallest, as processors have it. */
    return number >= -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN;
}

void script_reply_write(lua_State *L, struct reply *reply)
{
    script_steps_spend(L, 1);
    const uint64_t bytes_max = script_machine_of(L)->host->reply_bytes_max;
    if (reply->out != NULL && byte_buffer_size(reply->out) > bytes_max) {
        script_error_raise(
            L, lua_pushfstring(
                   L, "The script's reply is too large: at most %d MiB are possible (request-memory)",
                   (int)(bytes_max >> 20)));
    }
    if (lua_checkstack(L, STACK_SLOTS) == 0) {
        reply_error(reply, "ERR reached lua stack limit");
        lua_pop(L, 1);
        return;
    }
    int type = lua_type(L, -1);
    if (type == LUA_TSTRING) {
        size_t size;
        const char *text = lua_tolstring(L, -1, &size);
        reply_bulk(reply, text, size);
    } else if (type == LUA_TBOOLEAN) {
        write_boolean(L, reply);
    } else if (type == LUA_TNUMBER) {
        reply_integer(reply, whole_part(lua_tonumber(L, -1)));
    } else if (type == LUA_TTABLE) {
        write_table(L, reply);
    } else {
        reply_null(reply);
    }
    lua_pop(L, 1);
}
