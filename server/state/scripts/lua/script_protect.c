/* script_protect.c: see script_protect.h. */
#include "script_protect.h"

#include <lua5.1/lauxlib.h>

#define ERROR_READONLY "Attempt to modify a readonly table"

static int refuse_missing(lua_State *L)
{
    if (lua_isstring(L, 2) == 0) {
        return luaL_error(L, "The name of a global variable must be a string or number");
    }
    return luaL_error(L, "Script attempted to access nonexistent global variable '%s'", lua_tostring(L, 2));
}

void script_protect_missing(lua_State *L)
{
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, refuse_missing);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
}

static int refuse_assignment(lua_State *L)
{
    return luaL_error(L, ERROR_READONLY);
}

void script_protect_table(lua_State *L)
{
    lua_createtable(L, 0, 0);
    lua_createtable(L, 0, 2);
    lua_pushvalue(L, -3);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, refuse_assignment);
    lua_setfield(L, -2, "__newindex");
    lua_setmetatable(L, -2);
    lua_replace(L, -2);
}

bool script_protect_open(lua_State *L, int index)
{
    if (!lua_istable(L, index) || lua_getmetatable(L, index) == 0) {
        return false;
    }
    lua_pushliteral(L, "__newindex");
    lua_rawget(L, -2);
    bool is_protected = lua_tocfunction(L, -1) == refuse_assignment;
    lua_pop(L, 1);
    if (is_protected) {
        lua_pushliteral(L, "__index");
        lua_rawget(L, -2);
        lua_replace(L, index);
    }
    lua_pop(L, 1);
    return is_protected;
}

void script_protect_show(lua_State *L, int index)
{
    (void)lua_getmetatable(L, index);
    lua_insert(L, -2);
    lua_setfield(L, -2, "__index");
    lua_pop(L, 1);
}

void script_protect_check_writable(lua_State *L, int index)
{
    lua_pushvalue(L, index);
    if (script_protect_open(L, lua_gettop(L))) {
        lua_pushliteral(L, ERROR_READONLY);
        lua_error(L);
    }
    lua_pop(L, 1);
}
