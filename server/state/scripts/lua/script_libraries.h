/* script_libraries.h: what scripts can call. Each of these adds its functions to the global table at the top
 * of the stack, over those of Lua, where they are missing, or without limits.
 */
#ifndef SCRIPT_LIBRARIES_H
#define SCRIPT_LIBRARIES_H

#include <lua5.1/lua.h>

/* What redis.REDIS_VERSION tells: the version whose scripts work here. */
#define SCRIPT_REDIS_VERSION "7.4.0"
enum { SCRIPT_REDIS_VERSION_NUMBER = 0x070400 };

void lib_base_open(lua_State *L);      /* pcall, load, next, ...: those that have to know about limits */
void lib_coroutine_open(lua_State *L); /* coroutine */
void lib_table_open(lua_State *L);     /* table */
void lib_string_open(lua_State *L);    /* string: patterns and rep */
void lib_math_open(lua_State *L);      /* math: random */
void lib_os_open(lua_State *L);        /* os: clock */
void lib_bit_open(lua_State *L);       /* bit */
void lib_struct_open(lua_State *L);    /* struct */
void lib_cmsgpack_open(lua_State *L);  /* cmsgpack */
void lib_cjson_open(lua_State *L);     /* cjson */
void lib_redis_open(lua_State *L);     /* redis */

/* What `redis` has also while a library of functions is loaded: the log, and the version of Redis. Adds them
 * to the table at the top of the stack. */
void lib_redis_set_common(lua_State *L);

/* Pushes the global table for that time: all that is in it is `redis`, with register_function(). */
void lib_register_push(lua_State *L);

#endif
