/* script_reply.h: replies of the server as values of Lua, and values of Lua as replies, as Redis 7 turns them
 * into each other.
 *
 * | reply                    | value                                            |
 * | ------------------------ | ------------------------------------------------ |
 * | integer                  | number (back: without its fraction)              |
 * | bulk                     | string                                           |
 * | array                    | table of its elements (back: up to the first nil) |
 * | simple string, error     | {ok = text}, {err = text}                        |
 * | null of RESP2, of RESP3  | false, nil                                       |
 * | boolean                  | boolean (back: true is 1 and false is null, but after redis.setresp(3)) |
 * | double, big number       | {double = number}, {big_number = text}           |
 * | map, set                 | {map = {...}}, {set = {element = true, ...}}     |
 * | verbatim string          | {verbatim_string = {string = text, format = "txt"}} |
 */
#ifndef SCRIPT_REPLY_H
#define SCRIPT_REPLY_H

#include "reply.h"

#include <lua5.1/lua.h>

/* Pushes the one reply that `bytes` hold. The server wrote it: a form that is none is a fault of ours. */
void script_reply_push(lua_State *L, const uint8_t *bytes, size_t size);

/* Answers the value at the top of the stack, and pops it. Raises an error when it gets too large; what was
 * written until then has to be taken back. */
void script_reply_write(lua_State *L, struct reply *reply);

#endif
