/* node_checkpoint.h: what a checkpoint does with nodes (node_store.h), and how much room that takes.
 *
 * `tables` are those of all parts, as in struct map_store_changes. Results are LMDB's.
 */
#ifndef NODE_CHECKPOINT_H
#define NODE_CHECKPOINT_H

#include "compressor.h"
#include "copied_pages.h"
#include "copy_front.h"
#include "dirty_pages.h"
#include "node_store.h"
#include "read_ahead.h"
#include "scrub_progress.h"
#include "write_buffer.h"
#include "write_guard.h"

struct node_checkpoint {
    const struct node_store *store;
    MDB_txn *transaction;
    const struct write_buffer *const *tables;
    const struct copy_front *front;
    size_t page_bytes;
    struct write_guard guard, dead_guard; /* of the tables `nodes` and `dead` */
    struct compressor *compressor;
    struct dirty_pages *dirty;
    struct copied_pages *copied;
    const struct scrub_progress *scrub;
    struct scrub_sum *changed; /* of what the scrub has gone by */
};

/* Notes the trees that have died, writes the nodes of all others, and sweeps. */
int node_checkpoint_write(struct node_checkpoint *checkpoint);

/* For sorted entries that are about to be written: nodes, or keys. */
struct read_ahead_list node_checkpoint_list_ahead(const struct write_guard *guard,
                                                  const struct write_buffer_sorted *sorted, size_t count);

/* The most pages that it copies. New nodes come on top: page_bytes of their tables. */
uint64_t node_checkpoint_copied_pages(const struct node_store *store,
                                      const struct write_buffer *const *tables);
/* Of that page_bytes, what belongs to dead trees and is not written. It walks through all nodes. */
uint64_t node_checkpoint_dead_bytes(const struct write_buffer *const *tables);

/* A sweep makes room, but needs some first. So sweeps are small after a checkpoint that has found none, and
 * grow again with each one that has. */
void node_checkpoint_note_room(struct node_store *store, bool was_enough);

#endif
