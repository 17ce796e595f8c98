/* script_scratch.c: see script_scratch.h. */
#include "script_scratch.h"

#include <stdlib.h>
#include <string.h>

struct byte_buffer *script_scratch_begin(lua_State *L)
{
    struct byte_buffer *buffer = &script_machine_of(L)->scratch;
    byte_buffer_consume(buffer, byte_buffer_size(buffer));
    byte_buffer_trim(buffer, SCRIPT_KEPT_BYTES);
    (void)byte_buffer_reserve(buffer, 1); /* so that it has memory, even for nothing */
    return buffer;
}

uint8_t *script_scratch_reserve(lua_State *L, size_t size)
{
    struct byte_buffer *buffer = &script_machine_of(L)->scratch;
    const size_t bytes_max = script_machine_of(L)->heap.bytes_max;
    if (size > bytes_max - byte_buffer_size(buffer)) {
        (void)lua_newuserdata(L, bytes_max); /* fails, as every other lack of memory does */
        abort();
    }
    return byte_buffer_reserve(buffer, size);
}

void script_scratch_append(lua_State *L, const void *bytes, size_t size)
{
    if (size > 0) {
        memcpy(script_scratch_reserve(L, size), bytes, size);
        byte_buffer_commit(&script_machine_of(L)->scratch, size);
    }
}

void script_scratch_push(lua_State *L)
{
    struct byte_buffer *buffer = &script_machine_of(L)->scratch;
    lua_pushlstring(L, (const char *)byte_buffer_front(buffer), byte_buffer_size(buffer));
    script_scratch_begin(L);
}
