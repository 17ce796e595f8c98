/* pieces.h: the bytes of a string or of an element. A large one is stored in pieces, so that a part of it
 * costs only that part, and work on all of it can pause.
 *
 * Pieces are nodes of one size, numbered from 1. In a string they may be short or missing: then the rest is
 * zeros. If a lost piece must not pass for zeros, a node before every 2,048 lists those that exist, a bit
 * each. All calls keep to the pace, and end early if that gives up.
 */
#ifndef PIECES_H
#define PIECES_H

#include "tree_nodes.h"

enum {
    PIECES_BYTES_MAX = 512 * 1024 * 1024, /* as in Redis */
    PIECES_ROOT_BYTES = 64,
    PIECES_BITS_MAX = 16,
    PIECES_LIST_BYTES = 256,
};

struct pieces {
    uint64_t size;
    const uint8_t *bytes;         /* if it is whole */
    const struct tree_home *home; /* NULL: it is whole */
    struct map_tree tree;

    uint64_t piece_bytes;
    uint64_t stored_bytes; /* less than `size` if zeros are left out */
    bool has_list;
    uint32_t lists_count; /* of these nodes: they go as far as the last piece that exists */
    uint64_t hash_sum;    /* changes add to it */
};

static inline struct pieces pieces_of_bytes(struct argument bytes)
{
    return (struct pieces){.size = bytes.size, .bytes = bytes.bytes};
}

/* An empty string in a new tree. */
struct pieces pieces_create(const struct tree_home *home);
/* The root of a string: see docs/internals/formats.md. */
struct pieces pieces_read_root(const struct tree_home *home, const uint8_t root[PIECES_ROOT_BYTES]);
void pieces_write_root(const struct pieces *pieces, uint8_t root[PIECES_ROOT_BYTES]);

/* Visits the bytes from `at` to `end`, a stretch at a time. */
struct pieces_walk {
    const struct pieces *pieces;
    uint64_t at, end;     /* `at` is where `part` begins */
    struct argument part; /* borrowed until the next step, like all that is read during the walk */
    uint64_t mark;
    uint64_t asked_end; /* pieces before this one were read ahead */
};

bool pieces_walk_next(struct pieces_walk *walk);

#define FOR_EACH_PART(walk, of, from, to)                                                                    \
    for (struct pieces_walk walk = {.pieces = (of), .at = (from), .end = (to)}; pieces_walk_next(&walk);)

/* Bytes beyond the end are zeros. */
void pieces_read(const struct pieces *pieces, uint64_t at, uint8_t *to, size_t size);
void pieces_append_to(const struct pieces *pieces, struct byte_buffer *to);
/* All bytes in one place. Unless it is whole, they replace what is in `room`. */
struct argument pieces_join(const struct pieces *pieces, struct byte_buffer *room);
bool pieces_equal(const struct pieces *pieces, struct argument bytes);

uint8_t pieces_get_byte(const struct pieces *pieces, uint64_t at);

static inline bool pieces_may_be_cold(const struct pieces *pieces)
{
    const struct tree_home *home = pieces->home;
    return home != NULL && home->calls->reads_ahead != NULL && home->calls->reads_ahead(home->map);
}

/* ---- only if it is not whole ---- */

/* After pieces_may_be_cold(): the piece with this byte is read along with the next one that is needed. */
void pieces_ask(const struct pieces *pieces, uint64_t at);
/* Up to PIECES_BITS_MAX, within its size. The lowest bit of a byte comes first. */
void pieces_set_bits(struct pieces *pieces, const uint64_t *bits, size_t count);
/* It grows if need be. */
void pieces_write(struct pieces *pieces, uint64_t at, struct argument bytes);
/* `to` is empty. */
void pieces_copy(struct pieces *to, const struct pieces *from);

static inline uint64_t pieces_count(const struct pieces *pieces)
{
    return (pieces->size + pieces->piece_bytes - 1) / pieces->piece_bytes;
}

#endif
