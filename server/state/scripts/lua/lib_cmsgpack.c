/* lib_cmsgpack.c: cmsgpack: unpack(), unpack_one() and unpack_limit(): MessagePack as values.
 *
 * Whatever the bytes are, the end is a value or an error: each count is followed only as far as there are
 * bytes, and the depth is that of Lua's stack.
 */
#include "lib_cmsgpack.h"

#include "script_libraries.h"
#include "script_steps.h"

#include <limits.h>
#include <string.h>

struct input {
    const uint8_t *at;
    size_t left;
};

static const uint8_t *take(lua_State *L, struct input *input, size_t size)
{
    if (input->left < size) {
        luaL_error(L, "Missing bytes in input.");
    }
    const uint8_t *bytes = input->at;
    input->at += size;
    input->left -= size;
    return bytes;
}

/* A number of so many bytes, the highest first. */
static uint64_t take_number(lua_State *L, struct input *input, size_t size)
{
    const uint8_t *bytes = take(L, input, size);
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++) {
        number = number << 8 | bytes[i];
    }
    return number;
}

static void push_string(lua_State *L, struct input *input, uint64_t size)
{
    lua_pushlstring(L, (const char *)take(L, input, size), size);
}

static void push_value(lua_State *L, struct input *input);

static void push_array(lua_State *L, struct input *input, uint64_t count)
{
    lua_newtable(L);
    for (uint64_t i = 1; i <= count; i++) {
        push_value(L, input);
        lua_rawseti(L, -2, (int)i);
    }
}

static void push_map(lua_State *L, struct input *input, uint64_t count)
{
    lua_newtable(L);
    for (uint64_t i = 0; i < count; i++) {
        push_value(L, input);
        push_value(L, input);
        lua_rawset(L, -3);
    }
}

static void push_float(lua_State *L, struct input *input)
{
    uint32_t bits = (uint32_t)take_number(L, input, sizeof bits);
    float number;
    memcpy(&number, &bits, sizeof number);
    lua_pushnumber(L, (lua_Number)number);
}

static void push_double(lua_State *L, struct input *input)
{
    uint64_t bits = take_number(L, input, sizeof bits);
    lua_Number number;
    memcpy(&number, &bits, sizeof number);
    lua_pushnumber(L, number);
}

/* Types whose first byte holds the value, or its size, too. */
static void push_short(lua_State *L, struct input *input, uint8_t type)
{
    if (type < 0x80 || type >= 0xe0) {
        lua_pushinteger(L, (int8_t)type);
    } else if (type < 0x90) {
        push_map(L, input, type & 0xf);
    } else if (type < 0xa0) {
        push_array(L, input, type & 0xf);
    } else {
        push_string(L, input, type & 0x1f);
    }
}

/* Types that a number follows, of 1, 2, 4 or 8 bytes: the value, or its size. */
static void push_sized(lua_State *L, struct input *input, uint8_t type)
{
    if (type >= 0xcc && type <= 0xcf) {
        lua_pushnumber(L, (lua_Number)(int64_t)take_number(L, input, (size_t)1 << (type - 0xcc)));
    } else if (type >= 0xd0 && type <= 0xd3) {
        size_t size = (size_t)1 << (type - 0xd0);
        uint64_t sign = UINT64_C(1) << (8 * size - 1);
        lua_pushnumber(L, (lua_Number)(int64_t)((take_number(L, input, size) ^ sign) - sign));
    } else if (type >= 0xd9 && type <= 0xdb) {
        push_string(L, input, take_number(L, input, (size_t)1 << (type - 0xd9)));
    } else if (type == 0xdc || type == 0xdd) {
        push_array(L, input, take_number(L, input, type == 0xdc ? 2 : 4));
    } else if (type == 0xde || type == 0xdf) {
        push_map(L, input, take_number(L, input, type == 0xde ? 2 : 4));
    } else {
        luaL_error(L, "Bad data format in input.");
    }
}

static void push_value(lua_State *L, struct input *input)
{
    luaL_checkstack(L, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    script_steps_spend(L, 1);
    uint8_t type = *take(L, input, 1);
    if (type < 0xc0 || type >= 0xe0) {
        push_short(L, input, type);
    } else if (type == 0xc0) {
        lua_pushnil(L);
    } else if (type == 0xc2 || type == 0xc3) {
        lua_pushboolean(L, type == 0xc3);
    } else if (type == 0xca) {
        push_float(L, input);
    } else if (type == 0xcb) {
        push_double(L, input);
    } else {
        push_sized(L, input, type);
    }
}

/* Pushes the first `count_max` values behind `offset`; returns how many there were. */
static int push_values(lua_State *L, const char *bytes, size_t size, lua_Integer count_max,
                       lua_Integer offset, size_t *left)
{
    struct input input = {.at = (const uint8_t *)bytes + offset, .left = size - (size_t)offset};
    int count = 0;
    while (input.left > 0 && count < count_max) {
        push_value(L, &input);
        count++;
    }
    *left = input.left;
    return count;
}

static int unpack_part(lua_State *L, lua_Integer count_max, lua_Integer offset)
{
    size_t size;
    const char *bytes = luaL_checklstring(L, 1, &size);
    size_t left;
    if (offset < 0 || count_max < 0) {
        return luaL_error(L, "Invalid request to unpack with offset of %d and limit of %d.", (int)offset,
                          (int)size);
    }
    if ((size_t)offset > size) {
        return luaL_error(L, "Start offset %d greater than input length %d.", (int)offset, (int)size);
    }
    if (offset == 0 && count_max == 0) {
        return push_values(L, bytes, size, INT_MAX, 0, &left);
    }
    lua_settop(L, 1);
    lua_pushnil(L); /* where to go on */
    int count = push_values(L, bytes, size, count_max, offset, &left);
    lua_pushinteger(L, left == 0 ? -1 : (lua_Integer)(size - left));
    lua_replace(L, 2);
    return count + 1;
}

static int cmsgpack_unpack(lua_State *L)
{
    return unpack_part(L, 0, 0);
}

static int cmsgpack_unpack_one(lua_State *L)
{
    return unpack_part(L, 1, luaL_optinteger(L, 2, 0));
}

static int cmsgpack_unpack_limit(lua_State *L)
{
    lua_Integer count_max = luaL_checkinteger(L, 2);
    return unpack_part(L, count_max, luaL_optinteger(L, 3, 0));
}

void lib_cmsgpack_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"pack", lib_cmsgpack_pack},
        {"unpack", cmsgpack_unpack},
        {"unpack_one", cmsgpack_unpack_one},
        {"unpack_limit", cmsgpack_unpack_limit},
        {NULL, NULL},
    };
    lua_createtable(L, 0, 8);
    luaL_register(L, NULL, FUNCTIONS);
    lua_pushliteral(L, "cmsgpack");
    lua_setfield(L, -2, "_NAME");
    lua_pushliteral(L, "lua-cmsgpack 0.4.0");
    lua_setfield(L, -2, "_VERSION");
    lua_setfield(L, -2, "cmsgpack");
}
