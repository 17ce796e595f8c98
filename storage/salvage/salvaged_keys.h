/* salvaged_keys.h: walks over the sound keys of one part of a damaged data file, and over their trees. For
 * salvaged_map.c. Two walks of the same kind find the same keys. */
#ifndef SALVAGED_KEYS_H
#define SALVAGED_KEYS_H

#include "codec.h"
#include "lmdb_raw.h"
#include "map_databases.h"

/* What all walks over one file share. */
struct salvaged_file {
    struct lmdb_raw *raw;
    uint64_t hash_seed;
    struct lmdb_raw_table nodes;
    struct codec codec;
};

/* All is borrowed for the call. */
struct salvaged_key {
    MDB_val name;
    MDB_val stored; /* in its plain form */
    struct map_record record;
    bool is_doubted; /* its page is damaged, and may be an old one */
};

struct salvaged_keys {
    struct salvaged_file *file;
    unsigned part;
    bool is_strict; /* leaves out pages whose keys do not belong where they are */
    void (*visit)(void *context, const struct salvaged_key *key);
    /* May be NULL. Hears of each tree of a key, before visit(). */
    void (*visit_tree)(void *context, struct map_tree tree);
    void *context;

    /* Results. */
    struct map_database kept; /* of the keys that were visited */
    uint64_t seen_count;      /* with those that are damaged */
    uint64_t stored_sum,
        computed_sum; /* of their hashes: as they stand there, and as their bytes give them */
    bool has_damage, may_have_old_page; /* the latter: some damage looks like that */
};

void salvaged_keys_walk(struct salvaged_keys *keys);

/* Visits the sound nodes of a tree in their plain form, and returns the sum of their hashes. `visit` may be
 * NULL. */
uint64_t salvaged_keys_walk_tree(struct salvaged_file *file, unsigned part, struct map_tree tree,
                                 void (*visit)(void *context, const MDB_val *key, const MDB_val *stored),
                                 void *context);

/* Visits the names that the index `scan` has for a part, as far as they have their right hashes. */
void salvaged_keys_walk_names(struct salvaged_file *file, unsigned part,
                              void (*visit)(void *context, const MDB_val *name), void *context);

#endif
