/* lib_cmsgpack_pack.c: cmsgpack.pack(): values as MessagePack.
 * https://github.com/msgpack/msgpack/blob/master/spec.md
 *
 * As lua-cmsgpack 0.4 does it: a table whose keys are 1 to n is an array, any other a map; whole numbers are
 * integers, others a float if that is exact; tables deeper than NESTING_MAX, and what has no form, are nil.
 */
#include "lib_cmsgpack.h"
#include "script_scratch.h"
#include "script_steps.h"

#include <limits.h>
#include <math.h>
#include <string.h>

enum { NESTING_MAX = 16 };

/* One byte, and `size` bytes of the value, the highest first. */
static void add_head(lua_State *L, uint8_t type, uint64_t value, size_t size)
{
    uint8_t *to = script_scratch_reserve(L, 1 + sizeof value);
    to[0] = type;
    for (size_t i = size; i > 0; i--) {
        to[i] = (uint8_t)value;
        value >>= 8;
    }
    byte_buffer_commit(&script_machine_of(L)->scratch, 1 + size);
}

static void add_integer(lua_State *L, int64_t value)
{
    if (value >= 0 ? value <= 127 : value >= -32) {
        add_head(L, (uint8_t)value, 0, 0);
    } else if (value >= 0) {
        size_t power = value <= UINT8_MAX ? 0 : value <= UINT16_MAX ? 1 : value <= UINT32_MAX ? 2 : 3;
        add_head(L, (uint8_t)(0xcc + power), (uint64_t)value, (size_t)1 << power);
    } else {
        size_t power = value >= INT8_MIN ? 0 : value >= INT16_MIN ? 1 : value >= INT32_MIN ? 2 : 3;
        add_head(L, (uint8_t)(0xd0 + power), (uint64_t)value, (size_t)1 << power);
    }
}

static void add_number(lua_State *L, lua_Number number)
{
    if (number >= -0x1p63 && number < 0x1p63 && (lua_Number)(int64_t)number == number) {
        add_integer(L, (int64_t)number);
        return;
    }
    float single = (float)number;
    if ((lua_Number)single == number) {
        uint32_t bits;
        memcpy(&bits, &single, sizeof bits);
        add_head(L, 0xca, bits, sizeof bits);
    } else {
        uint64_t bits;
        memcpy(&bits, &number, sizeof bits);
        add_head(L, 0xcb, bits, sizeof bits);
    }
}

static void add_string(lua_State *L)
{
    size_t size;
    const char *text = lua_tolstring(L, -1, &size);
    if (size < 32) {
        add_head(L, (uint8_t)(0xa0 | size), 0, 0);
    } else {
        size_t power = size <= UINT8_MAX ? 0 : size <= UINT16_MAX ? 1 : 2;
        add_head(L, (uint8_t)(0xd9 + power), size, (size_t)1 << power);
    }
    script_scratch_append(L, text, size);
}

/* The count of an array or a map: in the type's byte, or behind `wide` or the byte that follows it. */
static void add_count(lua_State *L, uint8_t narrow, uint8_t wide, size_t count)
{
    if (count < 16) {
        add_head(L, (uint8_t)(narrow | count), 0, 0);
    } else if (count <= UINT16_MAX) {
        add_head(L, wide, count, 2);
    } else {
        add_head(L, wide + 1, count, 4);
    }
}

/* How many entries the table at the top of the stack has; *is_array: their keys are 1 to that number. */
static size_t count_entries(lua_State *L, bool *is_array)
{
    size_t count = 0;
    lua_Number largest = 0;
    *is_array = true;
    for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
        script_steps_spend(L, 1);
        count++;
        lua_Number key = lua_type(L, -2) == LUA_TNUMBER ? lua_tonumber(L, -2) : 0;
        *is_array = *is_array && key > 0 && key <= INT_MAX && floor(key) == key;
        largest = key > largest ? key : largest;
    }
    *is_array = *is_array && largest == (lua_Number)count;
    return count;
}

static void add_value(lua_State *L, int depth);

static void add_table(lua_State *L, int depth)
{
    bool is_array;
    size_t count = count_entries(L, &is_array);
    if (is_array) {
        add_count(L, 0x90, 0xdc, count);
        for (size_t i = 1; i <= count; i++) {
            lua_rawgeti(L, -1, (int)i);
            add_value(L, depth + 1);
        }
        return;
    }
    add_count(L, 0x80, 0xde, count);
    lua_pushnil(L);
    while (lua_next(L, -2) != 0) {
        lua_pushvalue(L, -2);
        add_value(L, depth + 1);
        add_value(L, depth + 1);
    }
}

/* The value at the top of the stack, which it pops. */
static void add_value(lua_State *L, int depth)
{
    luaL_checkstack(L, 4, "too many nested tables");
    script_steps_spend(L, 1);
    int type = lua_type(L, -1);
    if (type == LUA_TSTRING) {
        add_string(L);
    } else if (type == LUA_TBOOLEAN) {
        add_head(L, lua_toboolean(L, -1) ? 0xc3 : 0xc2, 0, 0);
    } else if (type == LUA_TNUMBER) {
        add_number(L, lua_tonumber(L, -1));
    } else if (type == LUA_TTABLE && depth < NESTING_MAX) {
        add_table(L, depth);
    } else {
        add_head(L, 0xc0, 0, 0);
    }
    lua_pop(L, 1);
}

int lib_cmsgpack_pack(lua_State *L)
{
    int count = lua_gettop(L);
    if (count == 0) {
        return luaL_argerror(L, 0, "MessagePack pack needs input.");
    }
    script_scratch_begin(L);
    for (int i = 1; i <= count; i++) {
        luaL_checkstack(L, 1, "Too many arguments for MessagePack pack.");
        lua_pushvalue(L, i);
        add_value(L, 0);
    }
    script_scratch_push(L);
    return 1;
}
