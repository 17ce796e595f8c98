/* lib_cmsgpack.h: the functions of cmsgpack, for lib_cmsgpack.c. */
#ifndef LIB_CMSGPACK_H
#define LIB_CMSGPACK_H

#include <lua5.1/lua.h>

int lib_cmsgpack_pack(lua_State *L);

#endif
