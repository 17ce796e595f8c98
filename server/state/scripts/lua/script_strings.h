/* script_strings.h: Lua's table of strings, with a hash of all their bytes.
 *
 * Lua 5.1 keeps each string once, and hashes at most 32 of its bytes. So JSON jobs that differ in a number
 * often share a hash, and reading them takes quadratic time. Redis has changed that in its copy of Lua. Here
 * the linker sends Lua's calls for new strings to script_strings.c (--wrap in the Makefile).
 */
#ifndef SCRIPT_STRINGS_H
#define SCRIPT_STRINGS_H

#include <lua5.1/lua.h>

/* Asserts that this Lua's private structures are as script_strings.c expects them. */
void script_strings_check(lua_State *L);

#endif
