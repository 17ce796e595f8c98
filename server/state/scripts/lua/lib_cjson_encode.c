/* lib_cjson_encode.c: cjson.encode(): values as JSON.
 *
 * A table whose keys are whole numbers from 1 on is an array, an empty one an object.
 */
#include "lib_cjson.h"
#include "script_scratch.h"
#include "script_steps.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

struct output {
    lua_State *L;
    const struct lib_cjson_settings *settings;
    int depth;
};

static void add_value(struct output *out);

static void add(struct output *out, const char *text)
{
    script_scratch_append(out->L, text, strlen(text));
}

static void refuse(struct output *out, int index, const char *reason)
{
    luaL_error(out->L, "Cannot serialise %s: %s", luaL_typename(out->L, index), reason);
}

static bool is_plain(uint8_t byte)
{
    return byte >= ' ' && byte != 0x7f && byte != '"' && byte != '\\' && byte != '/';
}

static void add_escaped(struct output *out, uint8_t byte)
{
    static const char SHORT[] = "\bb\tt\nn\ff\rr\"\"\\\\//";
    char text[8];
    snprintf(text, sizeof text, "\\u%04x", (unsigned)byte);
    for (size_t i = 0; SHORT[i] != '\0'; i += 2) {
        if (byte == (uint8_t)SHORT[i]) {
            snprintf(text, sizeof text, "\\%c", SHORT[i + 1]);
        }
    }
    add(out, text);
}

static void add_string(struct output *out, int index)
{
    size_t size;
    const char *text = lua_tolstring(out->L, index, &size);
    add(out, "\"");
    for (size_t i = 0; i < size; i++) {
        size_t start = i;
        while (i < size && is_plain((uint8_t)text[i])) {
            i++;
        }
        script_scratch_append(out->L, text + start, i - start);
        if (i < size) {
            add_escaped(out, (uint8_t)text[i]);
        }
    }
    add(out, "\"");
}

static void add_number(struct output *out, int index)
{
    lua_Number number = lua_tonumber(out->L, index);
    if (!isfinite(number)) {
        if (out->settings->encode_nan == LIB_CJSON_REFUSED) {
            refuse(out, index, "must not be NaN or Inf");
        }
        if (out->settings->encode_nan == LIB_CJSON_AS_NULL || isnan(number)) {
            add(out, out->settings->encode_nan == LIB_CJSON_AS_NULL ? "null" : "nan");
            return;
        }
    }
    char text[40];
    snprintf(text, sizeof text, "%.*g", out->settings->digits, number);
    add(out, text);
}

/* The length of the table at the top of the stack if it is to be an array; else 0. */
static int find_array_length(struct output *out)
{
    lua_State *L = out->L;
    lua_Number last = 0, count = 0;
    for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
        script_steps_spend(L, 1);
        lua_Number key = lua_type(L, -2) == LUA_TNUMBER ? lua_tonumber(L, -2) : 0;
        if (key < 1 || key > INT32_MAX || floor(key) != key) {
            lua_pop(L, 2);
            return 0;
        }
        last = key > last ? key : last;
        count++;
    }
    const struct lib_cjson_settings *settings = out->settings;
    if (settings->sparse_ratio > 0 && last > count * settings->sparse_ratio && last > settings->sparse_safe) {
        if (!settings->sparse_is_object) {
            refuse(out, -1, "excessively sparse array");
        }
        return 0;
    }
    return (int)last;
}

static void add_array(struct output *out, int length)
{
    add(out, "[");
    for (int i = 1; i <= length; i++) {
        lua_rawgeti(out->L, -1, i);
        add_value(out);
        lua_pop(out->L, 1);
        if (i < length) {
            add(out, ",");
        }
    }
    add(out, "]");
}

static void add_object(struct output *out)
{
    lua_State *L = out->L;
    const char *before = "{";
    for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
        add(out, before);
        before = ",";
        if (lua_type(L, -2) == LUA_TNUMBER) {
            add(out, "\"");
            add_number(out, -2);
            add(out, "\"");
        } else if (lua_type(L, -2) == LUA_TSTRING) {
            add_string(out, -2);
        } else {
            refuse(out, -2, "table key must be a number or string");
        }
        add(out, ":");
        add_value(out);
    }
    add(out, before[0] == '{' ? "{}" : "}");
}

static void add_table(struct output *out)
{
    out->depth++;
    if (out->depth > out->settings->encode_depth_max || lua_checkstack(out->L, 3) == 0) {
        luaL_error(out->L, "Cannot serialise, excessive nesting (%d)", out->depth);
    }
    int length = find_array_length(out);
    if (length > 0) {
        add_array(out, length);
    } else {
        add_object(out);
    }
    out->depth--;
}

/* The value at the top of the stack, where it stays. */
static void add_value(struct output *out)
{
    lua_State *L = out->L;
    script_steps_spend(L, 1);
    int type = lua_type(L, -1);
    if (type == LUA_TSTRING) {
        add_string(out, -1);
    } else if (type == LUA_TNUMBER) {
        add_number(out, -1);
    } else if (type == LUA_TBOOLEAN) {
        add(out, lua_toboolean(L, -1) ? "true" : "false");
    } else if (type == LUA_TTABLE) {
        add_table(out);
    } else if (type == LUA_TNIL || (type == LUA_TLIGHTUSERDATA && lua_touserdata(L, -1) == NULL)) {
        add(out, "null");
    } else {
        refuse(out, -1, "type not supported");
    }
}

int lib_cjson_encode(lua_State *L)
{
    luaL_argcheck(L, lua_gettop(L) == 1, 1, "expected 1 argument");
    struct output out = {.L = L, .settings = lua_touserdata(L, lua_upvalueindex(1))};
    script_scratch_begin(L);
    add_value(&out);
    script_scratch_push(L);
    return 1;
}
