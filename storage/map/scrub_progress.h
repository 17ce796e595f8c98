/* scrub_progress.h: how far a pass of the scrub (map_scrub.h) has come, and the sum over the keys behind it.
 *
 * The map changes between the slices of a pass, but only by checkpoints. A checkpoint tells what it changed
 * among the keys that the pass has gone by. So at the end the sum is that of one moment, and no change is
 * taken for damage. The same holds for the nodes of the tree that the pass is in.
 */
#ifndef SCRUB_PROGRESS_H
#define SCRUB_PROGRESS_H

#include "map_node_record.h"
#include "map_record.h"

enum scrub_table { SCRUB_DATA, SCRUB_SCAN, SCRUB_EXPIRY };

/* Sums over keys. They wrap: a difference is one too. */
struct scrub_sum {
    uint64_t digest, keys, expiring;
    /* Rows of the indexes that these keys must have, and that the pass has not met. One of `scan` counts as
 * its hash, one of `expiry` as 1. */
    uint64_t unmet_rows;
    uint64_t nodes; /* hashes of the nodes of one tree */
};

struct scrub_progress {
    unsigned part; /* of the map */
    enum scrub_table table;
    bool has_begun; /* `position` is the last place in this table that was checked */
    uint8_t position[MAP_NAME_BYTES_MAX];
    size_t position_size;
    uint64_t number;          /* in `scan` and `expiry`: the hash or the expiry, as its bytes are there */
    bool is_in_tree;          /* of the root at `position` */
    struct map_node_key node; /* then: the last node that was checked; number 0: none */
    uint64_t hash_seed;
    struct scrub_sum sum;
    bool found_damage; /* in this pass: the sum says nothing */
};

/* What this key adds to `unmet_rows`. `record` may be NULL. */
uint64_t scrub_progress_unmet_rows(const struct scrub_progress *progress, const uint8_t *name,
                                   size_t name_size, const struct map_record *record);

/* In a checkpoint: adds to *change what becomes of this key, if the pass has gone by it. `old_value` is NULL
 * for a new key, `new_value` for one that is removed. */
void scrub_progress_note_change(const struct scrub_progress *progress, unsigned part, const uint8_t *name,
                                size_t name_size, const struct map_record *old_value,
                                const struct map_record *new_value, struct scrub_sum *change);
/* The same for a node. A hash is 0 where there is no node. */
void scrub_progress_note_node(const struct scrub_progress *progress, const uint8_t *key, uint64_t old_hash,
                              uint64_t new_hash, struct scrub_sum *change);
/* The checkpoint is committed. `cleared`: it began by removing all keys of the part that the pass is at. */
void scrub_progress_note_commit(struct scrub_progress *progress, bool cleared,
                                const struct scrub_sum *change);

#endif
