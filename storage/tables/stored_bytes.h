/* stored_bytes.h: how many bytes the keys in LMDB have, whatever room is left on their pages. A piece of
 * map_store.h.
 *
 * A key counts with its record, its places in the indexes, and the items of its tree. So the sum is the same
 * on all nodes, and falls with each key that goes. Dead trees do not count.
 *
 * Each checkpoint brings the sums of the parts up to date, and notes them in the record `sizes`. That record
 * only saves time: it counts if it has the index of the map, and nothing else depends on it. A kvd that does
 * not know it leaves it behind. Then the keys are counted again, in slices between the checkpoints.
 *
 * For the thread that writes, but for `total`. Results are LMDB's.
 */
#ifndef STORED_BYTES_H
#define STORED_BYTES_H

#include "map_record.h"

#include <lmdb.h>
#include <stdatomic.h>

#define STORED_BYTES_RECORD "sizes"

#define STORED_BYTES_UNKNOWN UINT64_MAX

struct stored_count {
    uint64_t parts[MAP_DATABASES]; /* of the keys that were counted */
    unsigned part;                 /* those before it are counted; MAP_DATABASES: all */
    size_t position_size;          /* in this part, names up to `position` are counted; 0: none */
    uint8_t position[MAP_NAME_BYTES_MAX];
};

struct stored_bytes {
    struct stored_count count; /* as of the last commit */
    _Atomic uint64_t total;    /* of all parts, or STORED_BYTES_UNKNOWN */
};

/* What a key counts. `value` is as it is stored under this name. */
uint64_t stored_bytes_of(const uint8_t *name, size_t name_size, const struct map_value *value);

/* Takes the sums from the record, if it fits the map. */
void stored_bytes_open(struct stored_bytes *stored, MDB_txn *transaction, MDB_dbi meta_table,
                       const struct map_meta *meta);

/* In a checkpoint, on a copy of the count. A value is NULL where there is no key. */
void stored_bytes_note_change(struct stored_count *count, unsigned part, const uint8_t *name,
                              size_t name_size, const struct map_value *old_value,
                              const struct map_value *new_value);
/* Puts the record, if all is counted. */
int stored_bytes_put(MDB_txn *transaction, MDB_dbi meta_table, const struct stored_count *count,
                     uint64_t applied_index);
/* This count is that of the last commit. */
void stored_bytes_take(struct stored_bytes *stored, const struct stored_count *count);

/* Goes on in count->part, whose keys are in `data`, until it ends or *left_bytes are read. */
int stored_bytes_count_part(struct stored_count *count, MDB_txn *transaction, MDB_dbi data, size_t page_bytes,
                            uint64_t *left_bytes);

#endif
