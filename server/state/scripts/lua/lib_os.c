/* lib_os.c: os.clock(), which is all that Redis leaves of `os`. */
#include "script_libraries.h"
#include "script_machine.h"

static int os_clock(lua_State *L)
{
    const struct script_host *host = script_machine_of(L)->host;
    lua_pushnumber(L, host->clock_ns == NULL ? 0 : (lua_Number)host->clock_ns(host->context) / 1e9);
    return 1;
}

void lib_os_open(lua_State *L)
{
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, os_clock);
    lua_setfield(L, -2, "clock");
    lua_setfield(L, -2, "os");
}
