/* lib_math.c: math.random() with the seed that the caller of the script gave.
 *
 * After math.randomseed(n) it gives the same numbers as Redis: those of drand48(3) with that seed.
 */
#include "script_libraries.h"
#include "script_machine.h"

#include <limits.h>
#include <math.h>
#include <stdlib.h>

static int math_random(lua_State *L)
{
    lua_Number part = (lua_Number)(nrand48(script_machine_of(L)->random) % INT_MAX) / INT_MAX;
    int low = 1;
    int high;
    switch (lua_gettop(L)) {
    case 0:
        lua_pushnumber(L, part);
        return 1;
    case 1:
        high = luaL_checkint(L, 1);
        luaL_argcheck(L, low <= high, 1, "interval is empty");
        break;
    case 2:
        low = luaL_checkint(L, 1);
        high = luaL_checkint(L, 2);
        luaL_argcheck(L, low <= high, 2, "interval is empty");
        break;
    default:
        return luaL_error(L, "wrong number of arguments");
    }
    lua_pushnumber(L, floor(part * ((lua_Number)high - low + 1)) + low);
    return 1;
}

static int math_randomseed(lua_State *L)
{
    enum { LOWEST = 0x330e };
    unsigned seed = (unsigned)luaL_checkint(L, 1);
    unsigned short *random = script_machine_of(L)->random;
    random[0] = LOWEST;
    random[1] = (unsigned short)seed;
    random[2] = (unsigned short)(seed >> 16);
    return 0;
}

void lib_math_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"random", math_random},
        {"randomseed", math_randomseed},
        {NULL, NULL},
    };
    lua_getfield(L, -1, "math");
    luaL_register(L, NULL, FUNCTIONS);
    lua_pop(L, 1);
}
