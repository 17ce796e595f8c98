/* buffer_arena.h: memory that is handed out in pieces and given back all at once.
 *
 * For the write buffer: its entries live exactly as long as their table. Pieces are aligned to 8 bytes.
 */
#ifndef BUFFER_ARENA_H
#define BUFFER_ARENA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buffer_arena_chunk;

struct buffer_arena {
    struct buffer_arena_chunk *chunks; /* newest first: the one that is filled */
    size_t bytes;                      /* of all */
};

/* A zeroed struct is an empty arena. */
void *buffer_arena_allocate(struct buffer_arena *arena, size_t size);
size_t buffer_arena_round(size_t size); /* what a piece of this size takes */
/* All pieces, one beside the other in each stretch. *chunk is NULL before the first. False: there are no
 * more. */
bool buffer_arena_next(const struct buffer_arena *arena, const struct buffer_arena_chunk **chunk,
                       uint8_t **begin, size_t *size);
/* Of the newest chunk. */
size_t buffer_arena_free_bytes(const struct buffer_arena *arena);
/* Gives back the newest chunk, of which there must be one; its size. Nothing may be taken from the arena any
 * more. */
size_t buffer_arena_free_newest(struct buffer_arena *arena);

#endif
