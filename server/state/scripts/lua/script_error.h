/* script_error.h: errors inside of scripts: tables with the field "err", as Redis 7 makes them. */
#ifndef SCRIPT_ERROR_H
#define SCRIPT_ERROR_H

#include "reply.h"

#include <lua5.1/lua.h>

/* Pushes {err = "CODE text"}. A text that begins with '-' has its own code in front of the first blank; else
 * the code is ERR. */
void script_error_push(lua_State *L, const char *text);
void script_error_push_bytes(lua_State *L, const char *text, size_t size);
/* Raises the error {err = "ERR text"}. Does not return. */
int script_error_raise(lua_State *L, const char *text);

/* Pushes "CODE text" of the error at the top of the stack, and returns it. */
const char *script_error_push_text(lua_State *L);

/* The handler for lua_pcall() around a whole script: makes a table of what was raised, and notes where. */
int script_error_locate(lua_State *L);

/* Answers the error that is at the top of the stack, with the script's name and where it was raised; leaves
 * the stack as it is. */
void script_error_answer(lua_State *L, const char *script_name, struct reply *reply);

#endif
