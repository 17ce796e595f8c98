/* lib_table.c: Lua's functions on tables, with their steps counted.
 *
 * Each of them can have to look at millions of elements, for which Lua's own ask nobody. Their results are
 * the same; sort() also compares the same elements in the same order, so that what the comparison calls equal
 * is left in the order that Redis gives.
 */
#include "script_libraries.h"
#include "script_protect.h"
#include "script_steps.h"

static int check_length(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    return (int)lua_objlen(L, 1);
}

static int table_concat(lua_State *L)
{
    size_t separator_size;
    const char *separator = luaL_optlstring(L, 2, "", &separator_size);
    int length = check_length(L);
    int first = luaL_optint(L, 3, 1);
    int last = luaL_optint(L, 4, length);
    luaL_Buffer text;
    luaL_buffinit(L, &text);
    for (int64_t i = first; i <= last; i++) {
        script_steps_spend(L, 1);
        lua_rawgeti(L, 1, (int)i);
        if (lua_isstring(L, -1) == 0) {
            return luaL_error(L, "invalid value (%s) at index %d in table for 'concat'", luaL_typename(L, -1),
                              (int)i);
        }
        luaL_addvalue(&text);
        if (i < last) {
            luaL_addlstring(&text, separator, separator_size);
        }
    }
    luaL_pushresult(&text);
    return 1;
}

/* Calls the function at index 2 with the two values at the top. True: it answered something. */
static bool call_for_entry(lua_State *L)
{
    script_steps_spend(L, 1);
    lua_pushvalue(L, 2);
    lua_insert(L, -3);
    lua_call(L, 2, 1);
    if (lua_isnil(L, -1)) {
        lua_pop(L, 1);
        return false;
    }
    return true;
}

static int table_foreachi(lua_State *L)
{
    int length = check_length(L);
    luaL_checktype(L, 2, LUA_TFUNCTION);
    for (int i = 1; i <= length; i++) {
        lua_pushinteger(L, i);
        lua_rawgeti(L, 1, i);
        if (call_for_entry(L)) {
            return 1;
        }
    }
    return 0;
}

static int table_foreach(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_checktype(L, 2, LUA_TFUNCTION);
    script_protect_open(L, 1);
    lua_pushnil(L);
    while (lua_next(L, 1) != 0) {
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        if (call_for_entry(L)) {
            return 1;
        }
    }
    return 0;
}

static int table_maxn(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_Number largest = 0;
    for (lua_pushnil(L); lua_next(L, 1) != 0; lua_pop(L, 1)) {
        script_steps_spend(L, 1);
        if (lua_type(L, -2) == LUA_TNUMBER && lua_tonumber(L, -2) > largest) {
            largest = lua_tonumber(L, -2);
        }
    }
    lua_pushnumber(L, largest);
    return 1;
}

static void move_element(lua_State *L, int from, int to)
{
    script_steps_spend(L, 1);
    lua_rawgeti(L, 1, from);
    lua_rawseti(L, 1, to);
}

static int table_insert(lua_State *L)
{
    int end = check_length(L) + 1;
    script_protect_check_writable(L, 1);
    int position = end;
    if (lua_gettop(L) == 3) {
        position = luaL_checkint(L, 2);
        for (int i = end; i > position; i--) {
            move_element(L, i - 1, i);
        }
    } else if (lua_gettop(L) != 2) {
        return luaL_error(L, "wrong number of arguments to 'insert'");
    }
    lua_rawseti(L, 1, position);
    return 0;
}

static int table_remove(lua_State *L)
{
    int end = check_length(L);
    int position = luaL_optint(L, 2, end);
    script_protect_check_writable(L, 1);
    if (position < 1 || position > end) {
        return 0;
    }
    lua_rawgeti(L, 1, position);
    for (int i = position; i < end; i++) {
        move_element(L, i + 1, i);
    }
    lua_pushnil(L);
    lua_rawseti(L, 1, end);
    return 1;
}

/* ---- sort: quicksort with the median of three, after Sedgewick ---- */

/* Whether the element at index a of the stack comes before the one at index b, both counted from the top. */
static bool is_before(lua_State *L, int a, int b)
{
    script_steps_spend(L, 1);
    if (lua_isnil(L, 2)) {
        return lua_lessthan(L, a, b) != 0;
    }
    lua_pushvalue(L, 2);
    lua_pushvalue(L, a - 1);
    lua_pushvalue(L, b - 2);
    lua_call(L, 2, 1);
    bool answer = lua_toboolean(L, -1) != 0;
    lua_pop(L, 1);
    return answer;
}

/* Puts the element at the top of the stack at `first`, and the one below it at `second`; pops both. */
static void set_both(lua_State *L, int first, int second)
{
    lua_rawseti(L, 1, first);
    lua_rawseti(L, 1, second);
}

/* Exchanges the elements at `low` and `high` if they are in the wrong order. */
static void order(lua_State *L, int low, int high)
{
    lua_rawgeti(L, 1, low);
    lua_rawgeti(L, 1, high);
    if (is_before(L, -1, -2)) {
        set_both(L, low, high);
    } else {
        lua_pop(L, 2);
    }
}

/* The pivot is at the top of the stack, and at high - 1. Returns where it belongs, with nothing larger before
 * it and nothing smaller behind it. */
static int divide(lua_State *L, int low, int high)
{
    int i = low;
    int j = high - 1;
    for (;;) {
        for (lua_rawgeti(L, 1, ++i); is_before(L, -1, -2); lua_rawgeti(L, 1, ++i)) {
            if (i > high) {
                luaL_error(L, "invalid order function for sorting");
            }
            lua_pop(L, 1);
        }
        for (lua_rawgeti(L, 1, --j); is_before(L, -3, -1); lua_rawgeti(L, 1, --j)) {
            if (j < low) {
                luaL_error(L, "invalid order function for sorting");
            }
            lua_pop(L, 1);
        }
        if (j < i) {
            lua_pop(L, 3);
            return i;
        }
        set_both(L, i, j);
    }
}

static void sort_range(lua_State *L, int low, int high)
{
    while (low < high) {
        order(L, low, high);
        if (high - low == 1) {
            return;
        }
        int middle = (int)(((int64_t)low + high) / 2);
        lua_rawgeti(L, 1, middle);
        lua_rawgeti(L, 1, low);
        bool is_lowest = is_before(L, -2, -1);
        if (is_lowest) {
            set_both(L, middle, low);
        } else {
            lua_pop(L, 2);
            order(L, middle, high);
        }
        if (high - low == 2) {
            return;
        }
        lua_rawgeti(L, 1, middle);
        lua_pushvalue(L, -1);
        lua_rawgeti(L, 1, high - 1);
        set_both(L, middle, high - 1);
        int pivot = divide(L, low, high);
        lua_rawgeti(L, 1, high - 1);
        lua_rawgeti(L, 1, pivot);
        set_both(L, high - 1, pivot);
        /* The smaller part by a call, so that calls are never deeper than the logarithm. */
        if (pivot - low < high - pivot) {
            sort_range(L, low, pivot - 1);
            low = pivot + 1;
        } else {
            sort_range(L, pivot + 1, high);
            high = pivot - 1;
        }
    }
}

static int table_sort(lua_State *L)
{
    enum { STACK_SLOTS = 40 };
    int length = check_length(L);
    luaL_checkstack(L, STACK_SLOTS, "");
    if (!lua_isnoneornil(L, 2)) {
        luaL_checktype(L, 2, LUA_TFUNCTION);
    }
    lua_settop(L, 2);
    script_protect_check_writable(L, 1);
    sort_range(L, 1, length);
    return 0;
}

void lib_table_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"concat", table_concat},     {"foreach", table_foreach},
        {"foreachi", table_foreachi}, {"insert", table_insert},
        {"maxn", table_maxn},         {"remove", table_remove},
        {"sort", table_sort},         {NULL, NULL},
    };
    lua_getfield(L, -1, "table"); /* has getn() and setn() */
    luaL_register(L, NULL, FUNCTIONS);
    lua_pop(L, 1);
}
