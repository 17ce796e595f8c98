/* table_copy.h: copies the records of a map in LMDB to the end of the same tables of another one. A piece of
 * map_compaction.h.
 *
 * Values and nodes are compressed anew. A damaged one is copied byte for byte, so the damage is found in the
 * copy as it would be in the original. A table must have as many records in both.
 */
#ifndef TABLE_COPY_H
#define TABLE_COPY_H

#include "map_store.h"

struct table_copy {
    const struct map_store *from, *to;
    MDB_txn *reading, *writing;
    struct copy_front *front;
    uint64_t bytes_max;
    uint64_t bytes;               /* out: of the records, uncompressed */
    uint64_t page_bytes;          /* out: of the pages that they may take */
    struct compressor compressor; /* its own */
};

/* Goes on behind the front, until it has bytes_max. With the last table it also copies `meta`, and the front
 * is at COPY_END. An LMDB result; after a failure the front says nothing. */
int table_copy_some(struct table_copy *copy);

#endif
