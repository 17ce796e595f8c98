/* map_store.h: the part of the map that is in LMDB. It knows nothing of the write buffers before it.
 *
 * Tables (all keys and values in docs/internals/formats.md):
 *
 *   data     name (map_name.h)         -> map_record.h
 *   expiry   expiry_ms, 8 bytes        -> names (MDB_DUPSORT); big-endian, so that they are sorted
 *   scan     hash64(key), integer key  -> names (MDB_DUPSORT)
 *   meta     "meta"                    -> record
 *
 * The first three are those of part 0. Each part of the map (map_databases.h) has its own: `data.7` and so
 * on. All are made when the map is opened, so that every read transaction knows them.
 *
 * The nodes of trees have two more tables (node_store.h), and a part may have `outdated` (outdated_rows.h).
 *
 * Invariant: `scan` has exactly the names of `data`, and `expiry` without its outdated rows exactly those
 * with an expiry.
 *
 * All reads go through one read transaction. It shows the same state until map_store_renew(), and borrowed
 * bytes live as long. One thread reads; map_store_write() may run on another one at the same time.
 *
 * Failures: damage that a read finds stops its task, or breaks the store for good (map.h). After a failed
 * write no other one is tried, but reads go on: their transaction is as sound as before.
 */
#ifndef MAP_STORE_H
#define MAP_STORE_H

#include "compressor.h"
#include "copied_pages.h"
#include "copy_front.h"
#include "dirty_pages.h"
#include "lmdb_cursor.h"
#include "map_databases.h"
#include "map_record.h"
#include "map_row.h"
#include "map_suspect.h"
#include "node_store.h"
#include "outdated_rows.h"
#include "page_checks.h"
#include "page_owners.h"
#include "page_stamps.h"
#include "scrub_progress.h"
#include "space_reserve.h"
#include "stored_bytes.h"
#include "write_buffer.h"

#include <lmdb.h>
#include <stdatomic.h>

enum {
    MAP_STORE_KEY_TABLES_MAX = 3 * MAP_DATABASES + 2, /* the first release made one more, which nobody uses */
    MAP_STORE_TABLES_MAX = MAP_STORE_KEY_TABLES_MAX + MAP_DATABASES + NODE_STORE_TABLES + DIRTY_PAGES_TABLES,
    MAP_STORE_OLD_TABLES_MAX = 5, /* before rules version 7 */
};

/* A place in `scan` or `expiry`. */
struct map_store_place {
    bool found;      /* false: past the end */
    uint64_t number; /* the hash, or the expiry */
    const uint8_t *name;
    size_t name_size;
};

/* A read transaction, and all that is learnt from LMDB's own pages. These may not be in memory, so after a
 * checkpoint the writing thread reads them, and not the loop. */
struct map_store_reading {
    MDB_txn *transaction;
    uint64_t applied_index;
    uint64_t used_bytes; /* of all pages in use */
    uint64_t file_bytes, map_bytes;
    struct saved_pages saved;
    struct page_owners *owners;
    struct lmdb_tree data[MAP_DATABASES], expiry[MAP_DATABASES], outdated[MAP_DATABASES], scan[MAP_DATABASES],
        nodes;
};

/* A read transaction that views (map_view.h) keep open beyond map_store_renew(). */
struct map_store_shared {
    struct map_store_reading reading;
    uint32_t views_count;
};

/* In `scan` or `expiry`. map_store_renew() closes those in `expiry`. */
struct map_store_cursor {
    struct lmdb_cursor *lmdb; /* NULL: it is closed, and has no place */
    bool is_checked;          /* the place in `expiry`, against `data` */
    uint64_t checked_hash;    /* of its name at that time */
    struct map_store_place place;
};

struct map_store_part {
    char data_name[12];
    MDB_dbi data, expiry, scan;
    struct map_store_cursor expiry_cursors[MAP_EXPIRY_KINDS];
    /* As the read transaction sees them. */
    uint64_t keys;
    uint64_t data_branches, scan_branches, expiry_branches;
    uint64_t data_leaves, scan_leaves, large_value_pages;
    uint64_t expiring_count; /* keys that expire */
};

/* Where nodes were found. Their hashes are checked once in a round: see map_begin_lookups(). */
enum { MAP_STORE_CHECKED_NODES = 8192 };
struct map_store_checked {
    uint64_t round;       /* 0: none has begun */
    uint64_t stale_round; /* the last one of another read transaction */
    struct map_store_checked_node {
        uint64_t round;
        struct map_node_key key;
        bool is_compressed;
        struct map_node node; /* as map_node_check() shows it */
    } nodes[MAP_STORE_CHECKED_NODES];
};

/* Records that were looked up ahead of time (map_prefetch.c), by the hashes of their keys. */
enum { MAP_STORE_PREFETCHED_RECORDS = 256 };
struct map_store_prefetched {
    uint64_t shown_count;
    uint64_t hash;
    const struct lmdb_tree *tree;
    MDB_val key, value;
    const uint8_t *leaf;
};

struct map_store {
    MDB_env *environment;
    struct page_stamps *stamps;
    char *directory;
    MDB_dbi tables; /* the table of all others */
    MDB_dbi meta;
    struct map_store_part parts[MAP_DATABASES];
    struct node_store nodes;
    /* Of `expiry` and `outdated` in all parts. The pages of the trees of duplicates are not counted, so
     * these are the used pages that `data`, `scan` and `nodes` do not have. */
    uint64_t expiry_pages_max;
    struct map_store_reading reading;
    const struct map_store_reading *shown; /* to lookups: `reading`, or that of a view */
    struct map_store_shared *shared;       /* of `reading`; NULL: it has no view */
    uint64_t lookups_total;                /* of keys and nodes */
    struct page_checks checks;
    struct codec codec;
    struct map_store_checked checked;
    uint64_t shown_count; /* how often `shown` has changed */
    struct map_store_prefetched prefetched[MAP_STORE_PREFETCHED_RECORDS];
    struct { /* the node that was read last */
        uintptr_t page;
        uint64_t number;
        const uint8_t *leaf;
        uint64_t shown_count;
    } last_node;
    size_t page_bytes;
    uint64_t hash_seed;
    char damage[512]; /* map_damage() */
    struct map_suspect suspect;

    /* For the thread that writes. */
    struct page_owners *owners;     /* see map_structure.h */
    struct copied_pages copied;     /* in a checkpoint */
    struct map_store_reading next;  /* after a checkpoint, until map_store_renew() takes it */
    const struct copy_front *front; /* NULL: it is not the copy of a compaction */
    struct compressor_options compression;
    struct space_reserve space;
    struct scrub_progress scrub;
    struct outdated_progress outdated[MAP_DATABASES];
    struct dirty_pages dirty;
    struct stored_bytes stored;
    size_t freed_by; /* the transaction whose freed pages may still be in the page cache; 0: none */
    /* For all threads. */
    atomic_int snapshots_count; /* open ones (map_snapshot.h), and shared readings */
    atomic_uint
        stored_rows; /* a bit for each kind of row that the file is known to have; none is ever removed */
    atomic_uint full_count;   /* the last checkpoints that found no room */
    atomic_bool write_failed; /* what is on the disk is in doubt */
    atomic_bool broken;       /* `damage` may be read */
};

struct map_store_options {
    const char *directory; /* created if missing */
    size_t map_bytes;      /* LMDB's map size */
    uint64_t hash_seed;    /* for a new map */
    uint64_t reserve_bytes;
    bool reserve_starts_small;
    uint64_t dirty_bytes_max;
    enum page_checks_mode checks;
    struct compressor_options compression;
};

/* Opens the map, or creates it. */
enum storage_status map_store_open(const struct map_store_options *options, struct map_store **store,
                                   struct map_meta *meta, struct map_databases *databases,
                                   struct storage_error *error) STORAGE_MUST_CHECK;
void map_store_close(struct map_store *store); /* NULL is allowed */

/* NULL while all is well. Any thread. */
const char *map_store_error(const struct map_store *store);
/* A read has found damage. This stops a task that can be repeated. Otherwise it breaks the store for good.
 * The thread that reads. */
void map_store_break(struct map_store *store, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same for a result of LMDB. */
void map_store_break_lmdb(struct map_store *store, int result, const char *doing);

/* All that look something up also find nothing if the waiter has missed a page (map_pages.h). */
bool map_store_find(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                    uint64_t hash, struct map_record *record);
/* The plain bytes of a record or node with this hash (plain_copies.h). NULL: it is damaged. */
const uint8_t *map_store_decompress(struct map_store *store, struct compressed compressed, uint64_t hash);
/* Its hash is checked, unless it is among store->checked: then *was_checked is set. `place`: any hash of
 * the key. */
bool map_store_find_node(struct map_store *store, const struct map_node_key *key, uint64_t place,
                         struct map_node *node, bool *was_checked);

static inline struct map_store_checked_node *map_store_known_node(struct map_store *store, uint64_t place)
{
    return &store->checked.nodes[(place >> 32) % MAP_STORE_CHECKED_NODES];
}

static inline struct map_store_prefetched *map_store_prefetched(struct map_store *store, uint64_t hash)
{
    return &store->prefetched[(hash >> 32) % MAP_STORE_PREFETCHED_RECORDS];
}

/* NULL: it was not found in the transaction that is shown. */
static inline const struct map_store_checked_node *
map_store_find_known_node(struct map_store *store, const struct map_node_key *key, uint64_t place)
{
    const struct map_store_checked_node *known = map_store_known_node(store, place);
    return known->round > store->checked.stale_round && map_node_key_is(key, known->key.bytes) ? known : NULL;
}

/* These two only add what is missing to the task, if page_checks_may_ask(). False: something is. */
bool map_store_ask(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                   uint64_t hash);
bool map_store_ask_for_node(struct map_store *store, const struct map_node_key *key);

/* All records on a leaf, without those that are damaged or have large values. `place` is any on it.
 * None, if it is no page of `data`. Returns how many; they are borrowed. */
enum { MAP_STORE_NEIGHBOURS_MAX = 96 };
struct map_store_neighbour {
    const uint8_t *name;
    size_t name_size;
    struct map_record record;
};
size_t map_store_get_neighbours(const struct map_store *store, const uint8_t *place,
                                struct map_store_neighbour neighbours[MAP_STORE_NEIGHBOURS_MAX]);

/* In `scan`: the first place whose hash is >= `hash`; the place after the present one. */
void map_store_seek_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor,
                         uint64_t hash);
void map_store_next_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor);
void map_store_close_cursor(struct map_store_cursor *cursor);

/* In `expiry`, among those of one kind: the present place, which is the first after map_store_renew(); the
 * place after it. */
const struct map_store_place *map_store_get_expiry(struct map_store *store, unsigned part,
                                                   enum map_expiry_kind kind);
const struct map_store_place *map_store_next_expiry(struct map_store *store, unsigned part,
                                                    enum map_expiry_kind kind);

/* Visits the records whose names begin so, in their order, until visit() says false. False: it said so. */
typedef bool map_store_visit(void *context, const uint8_t *name, size_t name_size,
                             const struct map_record *record);
bool map_store_walk_names(struct map_store *store, unsigned part, MDB_val begin, map_store_visit *visit,
                          void *context);

/* Begins a read transaction that sees the last commit. After a failure there is none. The thread that
 * writes. */
enum storage_status map_store_begin_reading(struct map_store *store, struct map_store_reading *reading,
                                            struct storage_error *error) STORAGE_MUST_CHECK;
/* From now on reads see the last commit. It must be that of entry `applied_index`. */
void map_store_renew(struct map_store *store, uint64_t applied_index);

struct map_store_shared *map_store_share_reading(struct map_store *store);
void map_store_release_reading(struct map_store *store, struct map_store_shared *shared);
/* Lookups use this transaction from now on. */
void map_store_show(struct map_store *store, const struct map_store_reading *reading);

/* What a checkpoint writes. */
struct map_store_changes {
    const struct write_buffer *const *tables; /* of each part; NULL: it has not changed */
    const struct map_databases *databases;    /* what all parts have then */
    const struct map_row_share *rows;         /* of each kind; those that have changed count */
    const struct map_meta *meta;
};
/* Writes all of it in one durable transaction, which takes `need` at most. STORAGE_FULL: nothing was written.
 * After any other failure all later calls fail. Any thread, one at a time. */
enum storage_status map_store_write(struct map_store *store, const struct map_store_changes *changes,
                                    const struct space_need *need,
                                    struct storage_error *error) STORAGE_MUST_CHECK;

/* Reserves room on the disk for later writes. After a failure other than STORAGE_FULL all later writes fail.
 * The thread that writes. */
enum storage_status map_store_reserve(struct map_store *store, const struct space_need *need,
                                      struct storage_error *error) STORAGE_MUST_CHECK;

/* Has the kernel drop the pages that the last checkpoint has freed from the page cache, if they are many. It
 * would keep them, for they were read until map_store_renew(), and drop others that are needed but were only
 * written so far. Nothing depends on it. The thread that writes, after the renewal. */
void map_store_evict_freed_pages(struct map_store *store);

/* The most that writing these tables, and the rows that have changed, may take on the disk. The thread that
 * reads; the tables must not change meanwhile. */
struct space_need map_store_need(const struct map_store *store, const struct write_buffer *const *tables,
                                 const struct map_row_share *rows);

/* Opens the tables, and creates them in a map that has none yet. An LMDB result. */
int map_store_open_tables(struct map_store *store, MDB_txn *transaction);

/* The record `meta`, borrowed; an LMDB result. */
int map_store_get_meta(const struct map_store *store, MDB_txn *transaction, MDB_val *record);
enum storage_status map_store_read_meta(const struct map_store *store, MDB_txn *transaction,
                                        struct map_meta *meta, bool *found,
                                        struct storage_error *error) STORAGE_MUST_CHECK;
/* An LMDB result. */
int map_store_put_meta(struct map_store *store, MDB_txn *transaction, const struct map_meta *meta);

/* The record of this row, which was checked; both are borrowed, and empty if there is none. */
enum storage_status map_store_read_row(const struct map_store *store, MDB_txn *transaction,
                                       enum map_row_kind kind, MDB_val *record, struct map_row *row,
                                       struct storage_error *error) STORAGE_MUST_CHECK;
/* What the parts hold; `meta` gets the sums over all of them. */
enum storage_status map_store_read_databases(const struct map_store *store, MDB_txn *transaction,
                                             struct map_meta *meta, struct map_databases *databases,
                                             struct storage_error *error) STORAGE_MUST_CHECK;
/* Room for its record, in record->mv_data, to be filled at once. An LMDB result. */
int map_store_reserve_row(struct map_store *store, MDB_txn *transaction, enum map_row_kind kind,
                          MDB_val *record);

/* LMDB does not write through it. */
static inline MDB_val map_store_borrow(const uint8_t *name, size_t name_size)
{
    return (MDB_val){name_size, (void *)(uintptr_t)name};
}

#endif
