/* key_pieces.h: writes a key of any size as ordinary commands. The same key gives the same commands. */
#ifndef KEY_PIECES_H
#define KEY_PIECES_H

#include "key_sink.h"
#include "steps.h"

struct key_pieces {
    struct steps *steps;
    bool replaces;      /* the key may exist */
    bool drops_misfits; /* otherwise one ends kvcli */
    bool exists;        /* set it after begin() to add to a key */
    /* private */
    const struct moved_key *key;
    const char *misfit;
    char misfit_room[RDB_MODULE_REFUSAL_BYTES];
    const char *add_command;
    bool is_short_string, has_head, has_noted_misfits;
};

struct key_sink key_pieces_sink(struct key_pieces *pieces);

/* A long string is written as its head, and then APPENDs for the rest, from `at` on. */
struct argument key_pieces_head(struct argument value);
void key_pieces_append(struct steps *steps, uint64_t database, struct argument key, struct argument value,
                       size_t at);

#endif
