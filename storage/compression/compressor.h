/* compressor.h: decides which records and nodes are stored compressed, and puts them into LMDB. Checkpoints,
 * compactions and loaded snapshots all write through it.
 *
 * The cost of a write is guessed from the pages that large values take (map_sizes.h). That must not depend on
 * compression. So the record `compressed` counts how many such pages it has saved.
 *
 * For the thread that writes. Results are LMDB's.
 */
#ifndef COMPRESSOR_H
#define COMPRESSOR_H

#include "codec.h"

struct compressor_options {
    enum compression method;
    bool takes_all; /* for tests: also what is small, or grows by it, under any rules */
};

struct saved_pages {
    uint64_t of_nodes, of_parts[MAP_DATABASES];
};

struct compressor {
    struct compressor_options options;
    size_t page_bytes;
    struct codec codec;
    struct saved_pages saved; /* who drops a table sets its count to 0 */
};

void compressor_init(struct compressor *compressor, struct compressor_options options, uint32_t rules_version,
                     size_t page_bytes);
void compressor_deinit(struct compressor *compressor);

/* The record `compressed`, in the table `meta`. */
int saved_pages_get(MDB_txn *transaction, MDB_dbi meta_table, struct saved_pages *saved);
int saved_pages_put(MDB_txn *transaction, MDB_dbi meta_table, const struct saved_pages *saved);

/* `record` is plain. `flags` are those of mdb_cursor_put(). */
int compressor_put_record(struct compressor *compressor, MDB_cursor *cursor, unsigned flags, unsigned part,
                          MDB_val name, const struct map_record *record);

/* A node is put in two steps, so that its size is known in between. */
struct prepared_node {
    MDB_val key;
    struct map_node plain;
    struct compressed compressed;
    size_t stored_size;
};

struct prepared_node compressor_prepare_node(struct compressor *compressor, MDB_val key,
                                             struct map_node node);
int compressor_put_node(struct compressor *compressor, MDB_cursor *cursor, unsigned flags,
                        const struct prepared_node *node);

/* Before a record or a node is replaced or removed. The second returns the node's hash. */
void compressor_note_old_record(struct compressor *compressor, unsigned part, size_t name_size,
                                const struct map_record *old);
uint64_t compressor_note_old_node(struct compressor *compressor, const MDB_val *key, const MDB_val *stored);

#endif
