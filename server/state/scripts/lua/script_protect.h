/* script_protect.h: tables that scripts can read but not change: the global ones, as Redis 7 has them.
 *
 * Lua 5.1 has no such tables. A script gets an empty one in place of each, whose metatable finds everything
 * in the real one and refuses each assignment. This is for the sake of scripts that would set a global by
 * mistake. Nothing depends on it: whatever a script changes is gone with its run.
 */
#ifndef SCRIPT_PROTECT_H
#define SCRIPT_PROTECT_H

#include <lua5.1/lua.h>
#include <stdbool.h>

/* Makes it an error to read what the table at the top of the stack does not have. */
void script_protect_missing(lua_State *L);

/* Puts a protected view in place of the table at the top of the stack. */
void script_protect_table(lua_State *L);

/* Puts the real table in place of a protected view at this index. False: it is none. */
bool script_protect_open(lua_State *L, int index);

/* The protected view at this index shows the table at the top of the stack from now on; pops that. */
void script_protect_show(lua_State *L, int index);

/* Raises the error of an assignment to a protected table, if it is one. */
void script_protect_check_writable(lua_State *L, int index);

#endif
