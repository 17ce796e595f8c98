/* script_scratch.h: bytes that a function puts together before they become a string of Lua.
 *
 * There is one such buffer. It is for functions that call nothing of the script while they write. It lies
 * outside of the interpreter's memory and may take as much again.
 */
#ifndef SCRIPT_SCRATCH_H
#define SCRIPT_SCRATCH_H

#include "script_machine.h"

/* The buffer, empty. */
struct byte_buffer *script_scratch_begin(lua_State *L);
/* Room for so many bytes; then byte_buffer_commit(). Raises "not enough memory" at the limit. */
uint8_t *script_scratch_reserve(lua_State *L, size_t size);
void script_scratch_append(lua_State *L, const void *bytes, size_t size);
/* Pushes what is in it as a string. */
void script_scratch_push(lua_State *L);

#endif
