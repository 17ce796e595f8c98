/* buffer_arena.c: see buffer_arena.h. Chunks double from small to large, so that many small tables (a
 * simulator full of nodes) cost little and a large one few calls. */
#include "buffer_arena.h"

#include "allocate.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>

/* The largest chunks are huge pages: to get them, and to look for a key among them, takes far less time. */
enum { CHUNK_BYTES_MIN = 4 * 1024, CHUNK_BYTES_MAX = HUGE_PAGE_BYTES };

struct buffer_arena_chunk {
    struct buffer_arena_chunk *next;
    size_t size;
    size_t used;
    uint64_t memory[];
};

static struct buffer_arena_chunk *create_chunk(const struct buffer_arena *arena, size_t piece_bytes)
{
    struct buffer_arena_chunk *chunk;
    size_t bytes = arena->chunks == NULL ? CHUNK_BYTES_MIN : (sizeof *chunk + arena->chunks->size) * 2;
    bytes = bytes > CHUNK_BYTES_MAX ? CHUNK_BYTES_MAX : bytes;
    bytes = bytes < sizeof *chunk + piece_bytes ? sizeof *chunk + piece_bytes : bytes;
    chunk = bytes == CHUNK_BYTES_MAX ? allocate_huge(bytes) : allocate(bytes);
    chunk->next = arena->chunks;
    chunk->size = bytes - sizeof *chunk;
    chunk->used = 0;
    return chunk;
}

size_t buffer_arena_round(size_t size)
{
    return (size + 7) / 8 * 8;
}

void *buffer_arena_allocate(struct buffer_arena *arena, size_t size)
{
    const size_t rounded = buffer_arena_round(size);
    if (arena->chunks == NULL || rounded > arena->chunks->size - arena->chunks->used) {
        struct buffer_arena_chunk *chunk = create_chunk(arena, rounded);
        arena->chunks = chunk;
        arena->bytes += sizeof *chunk + chunk->size;
    }
    void *piece = (uint8_t *)arena->chunks->memory + arena->chunks->used;
    arena->chunks->used += rounded;
    assert(arena->chunks->used <= arena->chunks->size);
    return piece;
}

bool buffer_arena_next(const struct buffer_arena *arena, const struct buffer_arena_chunk **chunk,
                       uint8_t **begin, size_t *size)
{
    *chunk = *chunk == NULL ? arena->chunks : (*chunk)->next;
    if (*chunk == NULL) {
        return false;
    }
    *begin = (uint8_t *)(uintptr_t)(*chunk)->memory;
    *size = (*chunk)->used;
    return true;
}

size_t buffer_arena_free_bytes(const struct buffer_arena *arena)
{
    return arena->chunks == NULL ? 0 : arena->chunks->size - arena->chunks->used;
}

size_t buffer_arena_free_newest(struct buffer_arena *arena)
{
    struct buffer_arena_chunk *chunk = arena->chunks;
    const size_t freed = sizeof *chunk + chunk->size;
    assert(arena->bytes >= freed);
    arena->chunks = chunk->next;
    arena->bytes -= freed;
    free(chunk);
    return freed;
}
