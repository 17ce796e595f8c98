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
    bool is_string, has_head;
};

struct key_sink key_pieces_sink(struct key_pieces *pieces);

#endif
