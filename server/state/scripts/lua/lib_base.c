/* lib_base.c: the functions of Lua's base library that have to know about protected tables, limits and time.
 *
 * What Lua's own do otherwise: unpack() of a range that is too long crashes; load() accepts byte code; errors
 * that mean "stop now" can be caught; a full collection takes as many steps as any instruction.
 */
#include "script_compile.h"
#include "script_libraries.h"
#include "script_protect.h"
#include "script_steps.h"

#include <limits.h>

/* ---- tables ---- */

static int base_next(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 2);
    script_protect_open(L, 1);
    if (lua_next(L, 1) != 0) {
        return 2;
    }
    lua_pushnil(L);
    return 1;
}

/* The iterator is Lua's own next(), which does not look whether the table is protected. */
static int base_pairs(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    script_protect_open(L, 1);
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_pushvalue(L, 1);
    lua_pushnil(L);
    return 3;
}

static int base_rawget(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_checkany(L, 2);
    lua_settop(L, 2);
    script_protect_open(L, 1);
    lua_rawget(L, 1);
    return 1;
}

static int base_rawset(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_checkany(L, 2);
    luaL_checkany(L, 3);
    lua_settop(L, 3);
    script_protect_check_writable(L, 1);
    lua_rawset(L, 1);
    return 1;
}

static int base_getmetatable(lua_State *L)
{
    luaL_checkany(L, 1);
    bool is_protected = script_protect_open(L, 1) || lua_type(L, 1) == LUA_TSTRING;
    if (lua_getmetatable(L, 1) == 0) {
        lua_pushnil(L);
    } else if (is_protected) {
        script_protect_table(L);
    } else {
        luaL_getmetafield(L, 1, "__metatable"); /* else the metatable stays at the top */
    }
    return 1;
}

static int base_setmetatable(lua_State *L)
{
    int type = lua_type(L, 2);
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_argcheck(L, type == LUA_TNIL || type == LUA_TTABLE, 2, "nil or table expected");
    script_protect_check_writable(L, 1);
    if (luaL_getmetafield(L, 1, "__metatable") != 0) {
        return luaL_error(L, "cannot change a protected metatable");
    }
    lua_settop(L, 2);
    lua_setmetatable(L, 1);
    return 1;
}

static int base_unpack(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    int first = luaL_optint(L, 2, 1);
    int last = lua_isnoneornil(L, 3) ? (int)lua_objlen(L, 1) : luaL_checkint(L, 3);
    int64_t count = (int64_t)last - first + 1;
    if (count <= 0) {
        return 0;
    }
    if (count > INT_MAX || lua_checkstack(L, (int)count) == 0) {
        return luaL_error(L, "too many results to unpack");
    }
    script_steps_spend(L, (size_t)count);
    for (int64_t i = first; i <= last; i++) {
        lua_rawgeti(L, 1, (int)i);
    }
    return (int)count;
}

/* ---- errors ---- */

/* After a call that caught an error. */
static void recover(lua_State *L, int status)
{
    script_steps_check_end(L);
    if (status == LUA_ERRMEM) {
        script_machine_of(L)->collect_bytes = 0; /* what was in the way may be garbage now */
        script_steps_ask(L);
    }
}

/* As older versions of Redis had it, a script that catches an error gets its text. */
static int base_pcall(lua_State *L)
{
    luaL_checkany(L, 1);
    int status = lua_pcall(L, lua_gettop(L) - 1, LUA_MULTRET, 0);
    if (status != 0) {
        recover(L, status);
        if (lua_istable(L, -1)) {
            lua_getfield(L, -1, "err");
            if (lua_isstring(L, -1) == 0) {
                lua_pop(L, 1);
            }
        }
        lua_pushboolean(L, 0);
        lua_insert(L, -2);
        return 2;
    }
    luaL_checkstack(L, 1, "too many results");
    lua_pushboolean(L, 1);
    lua_insert(L, 1);
    return lua_gettop(L);
}

/* The upvalue is the script's own handler. It must not run for the error that ends the script: no time is
 * counted there. */
static int handle_error(lua_State *L)
{
    if (script_machine_of(L)->verdict == SCRIPT_GOES_ON) {
        lua_pushvalue(L, lua_upvalueindex(1));
        lua_insert(L, 1);
        lua_call(L, 1, 1);
    }
    return 1;
}

static int base_xpcall(lua_State *L)
{
    luaL_checkany(L, 2);
    lua_settop(L, 2);
    lua_pushcclosure(L, handle_error, 1);
    lua_insert(L, 1);
    int status = lua_pcall(L, 0, LUA_MULTRET, 1);
    if (status != 0) {
        recover(L, status);
    }
    lua_pushboolean(L, status == 0);
    lua_replace(L, 1);
    return lua_gettop(L);
}

/* ---- code ---- */

static int answer_compiled(lua_State *L, bool is_compiled)
{
    if (is_compiled) {
        return 1;
    }
    lua_pushnil(L);
    lua_insert(L, -2);
    return 2;
}

static int base_loadstring(lua_State *L)
{
    size_t size;
    const char *text = luaL_checklstring(L, 1, &size);
    return answer_compiled(L, script_compile_text(L, text, size, luaL_optstring(L, 2, text)));
}

static int base_load(lua_State *L)
{
    const char *name = luaL_optstring(L, 2, "=(load)");
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_settop(L, 3);
    return answer_compiled(L, script_compile_pieces(L, 1, name));
}

static int base_collectgarbage(lua_State *L)
{
    static const char *const NAMES[] = {"collect", "stop",     "restart",    "count",
                                        "step",    "setpause", "setstepmul", NULL};
    static const int ACTIONS[] = {LUA_GCCOLLECT, LUA_GCSTOP,     LUA_GCRESTART,   LUA_GCCOUNT,
                                  LUA_GCSTEP,    LUA_GCSETPAUSE, LUA_GCSETSTEPMUL};
    int action = ACTIONS[luaL_checkoption(L, 1, "collect", NAMES)];
    int result = lua_gc(L, action, luaL_optint(L, 2, 0));
    if (action == LUA_GCSTEP) {
        lua_pushboolean(L, result);
    } else if (action == LUA_GCCOUNT) {
        lua_pushnumber(L, result + (lua_Number)lua_gc(L, LUA_GCCOUNTB, 0) / 1024);
    } else {
        lua_pushinteger(L, result);
    }
    script_steps_ask(L);
    return 1;
}

void lib_base_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"rawget", base_rawget},
        {"rawset", base_rawset},
        {"getmetatable", base_getmetatable},
        {"setmetatable", base_setmetatable},
        {"unpack", base_unpack},
        {"pcall", base_pcall},
        {"xpcall", base_xpcall},
        {"loadstring", base_loadstring},
        {"load", base_load},
        {"collectgarbage", base_collectgarbage},
        {"next", base_next},
        {NULL, NULL},
    };
    static const char *const MISSING[] = {"dofile", "getfenv", "loadfile", "newproxy", "print", "setfenv"};
    lua_getfield(L, -1, "next");
    lua_pushcclosure(L, base_pairs, 1);
    lua_setfield(L, -2, "pairs");
    luaL_register(L, NULL, FUNCTIONS);
    for (size_t i = 0; i < sizeof MISSING / sizeof MISSING[0]; i++) {
        lua_pushnil(L);
        lua_setfield(L, -2, MISSING[i]);
    }
}
