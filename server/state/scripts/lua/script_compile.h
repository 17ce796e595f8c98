/* script_compile.h: text to functions of Lua, and functions to bytes that are quick to load again.
 *
 * Text only: byte code that a script brings along is read as text, which it is not. What Lua's loader accepts
 * without a look at it can crash the interpreter.
 */
#ifndef SCRIPT_COMPILE_H
#define SCRIPT_COMPILE_H

#include "byte_buffer.h"

#include <lua5.1/lua.h>
#include <stdbool.h>
#include <stddef.h>

/* Pushes the function, or what is wrong with the text. `name` is what errors show of it: "@user_script". */
bool script_compile_text(lua_State *L, const char *text, size_t size, const char *name);

/* The text comes piece by piece from the function at this index: load(). */
bool script_compile_pieces(lua_State *L, int function, const char *name);

/* Appends the function at the top of the stack. */
void script_compile_save(lua_State *L, struct byte_buffer *to);

/* Pushes a function that script_compile_save() wrote in this process. */
void script_compile_restore(lua_State *L, const void *bytes, size_t size);

#endif
