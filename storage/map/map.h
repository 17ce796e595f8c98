/* map.h: the key-value map, as the commands see it.
 *
 * It has 256 databases. Whoever names a key names its database, too. A key's value may be the root of a tree,
 * whose nodes are in the map as well (map_node.h). The tree dies, in O(1), when its key is removed or gets a
 * value that is not this root.
 *
 * It is an LMDB environment (map_store.h) with write buffers in front. Applied writes go into the *active*
 * table. Reads look there, then in the *frozen* table that a checkpoint is writing out, then in LMDB. A
 * checkpoint writes the frozen table and its meta record in one durable transaction. So map and applied index
 * always agree on disk (pitfall 11).
 *
 * The map does not interpret values, keep time, or start threads. The caller chooses when to freeze.
 *
 * Invariants
 * - Freezing happens only between entries: the frozen table's meta is that of the last entry in it.
 * - All nodes that applied the same entries have the same logical content, meta (key count, digest, log time)
 *   and the same answers to every call here, whatever was frozen or written when (pitfall 30).
 * - After a checkpoint's commit the read transaction is renewed before the frozen table is retired.
 *
 * Threads: all calls belong to one thread, unless they say otherwise.
 *
 * Failures: damage stops the task that meets it (map_task.h). Without a task that can be repeated, it breaks
 * the map for good (pitfall 27). Reads then find nothing, and map_error() says why. The caller asks
 * map_error() before any answer leaves, and stops. It also stops when a checkpoint fails; no other one is
 * written (pitfalls 17, 18).
 *
 * On disk: docs/internals/formats.md.
 */
#ifndef MAP_H
#define MAP_H

#include "compressed.h"
#include "map_meta.h"
#include "map_node.h"
#include "map_suspect.h"
#include "pace.h"
#include "paced_sync.h"
#include "page_cache.h"
#include "storage_space.h"
#include "storage_status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map;

#define MAP_COPY_SUFFIX ".new" /* behind the name of a map's folder: that of its copy (map_compaction.h) */

struct map_options {
    const char *directory;    /* "<data>/map-<generation>", created if missing */
    size_t map_bytes;         /* LMDB's map size, fixed while open */
    uint64_t hash_seed;       /* used only when the map is created */
    size_t buffer_bytes_max;  /* memory of one table; the active one may then have to wait: map_is_full() */
    uint64_t dirty_bytes_max; /* memory of a checkpoint's pages (dirty_pages.h); 0: LMDB's own limit */
    uint64_t replay_ms;       /* for map_replay_part(); 0: the default */
    uint64_t reserve_bytes;   /* disk space for what must go on when the disk is full (space_reserve.h) */
    bool reserve_starts_small;
    bool paces_syncs; /* large checkpoints pause: map_checkpoint_set_part_due() */
    enum page_checks_mode checks;
    enum compression compression; /* of what is written from now on; all forms are read */
    uint32_t node_bytes;          /* for tests only: map_node_bytes() */
};

enum storage_status map_open(const struct map_options *options, struct map **map,
                             struct storage_error *error) STORAGE_MUST_CHECK;
void map_close(struct map *map); /* no checkpoint may be running; NULL is allowed */

/* NULL while all is well. */
const char *map_error(const struct map *map);

/* The first damage that was met, also if it has only stopped a task. NULL: none. */
const char *map_damage(const struct map *map);
void map_note_damage(struct map *map, const char *damage);
/* The caller has dealt with it. The map must not be broken. */
void map_forget_damage(struct map *map);

const struct map_suspect *map_damage_suspect(const struct map *map);
/* The file may give old values, until a pass of the scrub has ended (page_stamps.h). */
bool map_has_lost_stamps(const struct map *map);

/* As of everything that was applied. Valid until the next call that changes the map. */
const struct map_meta *map_get_meta(const struct map *map);
/* The last entry that is durable in LMDB. The log may be compacted up to here; a restart replays what
 * follows. */
uint64_t map_durable_index(const struct map *map);

/* ---- applying: between map_begin_entry() and map_end_entry() ---- */

/* `index` is applied_index + 1. Log time never goes back: a smaller log_time_ms is ignored. */
void map_begin_entry(struct map *map, uint64_t index, uint64_t term, uint64_t log_time_ms);
/* `log_bytes`: size of the entry, counted for map_bytes_since_freeze(). */
void map_end_entry(struct map *map, size_t log_bytes);

/* Stores a copy. Keys over MAP_KEY_BYTES_MAX and values over MAP_VALUE_BYTES_MAX are refused before the log,
 * so here they are asserted. */
void map_put(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
             const struct map_value *value);
/* Changes version and expiry of a key, and keeps its bytes. False: there is no such key. */
bool map_put_expiry(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                    struct map_version version, uint64_t expiry_ms);
/* True if it was present. */
bool map_delete(struct map *map, unsigned database, const uint8_t *key, size_t key_size);
/* Gives the value to another key, with its expiry and its tree; O(1) for a tree. What `to` had is replaced.
 * False: there is no key `from`. */
bool map_rename(struct map *map, unsigned database, const uint8_t *from, size_t from_size, const uint8_t *to,
                size_t to_size, struct map_version version);
void map_clear(struct map *map, unsigned database);                      /* O(1) */
void map_clear_all(struct map *map);                                     /* O(1) */
void map_swap_databases(struct map *map, unsigned left, unsigned right); /* O(1) */
void map_set_rules_version(struct map *map, uint32_t rules_version);
void map_set_membership(struct map *map, const uint8_t *bytes, size_t size); /* MAP_MEMBERSHIP_BYTES_MAX */
void map_set_clock_offset(struct map *map, int64_t offset_ms); /* of the wall clock, to log time */
/* Both: a row has at most MAP_ROW_BYTES_MAX. */
void map_append_row(struct map *map, enum map_row_kind kind, const uint8_t *bytes, size_t size);
void map_replace_row(struct map *map, enum map_row_kind kind, const uint8_t *bytes, size_t size);
/* Asked before a key is purged. True: only a part of its tree was due, and the key was put again. Key
 * and value are borrowed until then. */
typedef bool map_spare(void *context, unsigned database, const uint8_t *key, size_t key_size,
                       const struct map_value *value);
/* Deletes or spares at most `keys_max` keys that have expired at this log time, the earliest first, and
 * returns how many. They are the same on every node. `spare` may be NULL. */
size_t map_purge(struct map *map, uint64_t until_ms, size_t keys_max, map_spare *spare, void *context);

/* ---- trees ---- */

/* All but get() are for applying, or for a draft. Ids of trees are the same on all nodes; those of a draft
 * are others. */
extern const struct map_node_calls MAP_NODE_CALLS;
/* Not 0: a test wants nodes of this size, so that a few items are a tree. The map only keeps the number. */
uint32_t map_node_bytes(const struct map *map);
/* From here to the next call, a node on the disk may be checked only once, however often it is read.
 * While no pages leave memory, the same holds for a whole entry or draft. */
void map_begin_lookups(struct map *map);
/* No key has this tree: it dies. It need not have nodes. */
void map_drop_tree(struct map *map, unsigned database, struct map_tree tree);
/* Breaks the map, because this key's collection cannot be read. */
void map_report_damage(struct map *map, unsigned database, const uint8_t *key, size_t key_size);

/* ---- reading ---- */

/* Also finds keys that have expired but are not purged yet: the caller compares expiry_ms with log time.
 * value->bytes is borrowed; map_node.h says how long. */
bool map_get(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
             struct map_value *value);
/* Like map_get, but value->bytes is NULL for a compressed value. Roots and integers always have their bytes.
 * Scans, walks and purges show values in the same way. */
bool map_look(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
              struct map_value *value);
/* How many keys there are, and how many of them have an expiry; expired ones that are not purged yet
 * included. O(1). */
uint64_t map_keys(const struct map *map, unsigned database);
uint64_t map_expiring_keys(const struct map *map, unsigned database);
uint64_t map_all_keys(const struct map *map); /* of all databases */
/* Of all that the databases hold: the same on all nodes that have applied the same entries. */
uint64_t map_digest(const struct map *map);
/* The log time at which the next key expires, by the present clock offset. False: no key ever does. */
bool map_next_expiry(struct map *map, uint64_t *due_ms);
/* Does any key expire by the wall clock? Then whoever waits for the next expiry has to watch that clock. */
bool map_has_wall_clock_expiry(struct map *map);

/* Visits keys in the order of hash64(key), from the first whose hash is >= cursor. Returns the cursor to go
 * on with, or 0 at the end. A cursor is valid on every node and for ever. A key that is present during the
 * whole walk is visited at least once.
 *
 * - One call visits at least `keys_min` keys, if there are as many. It may visit fewer after work in
 *   proportion to keys_min: deleted keys may still be in LMDB.
 * - It also visits fewer once it has done `work_max` of work (map_work_bytes()), that of visit() included.
 * - Keys whose hashes have the same upper 32 bits are visited by the same call. The lower 32 bits of a cursor
 *   are 0.
 * - visit() must not change the map. Key and value are borrowed. */
uint64_t map_scan(struct map *map, unsigned database, uint64_t cursor, size_t keys_min, uint64_t work_max,
                  void (*visit)(void *context, const uint8_t *key, size_t key_size,
                                const struct map_value *value),
                  void *context);

/* What is compressed on the disk is borrowed as a copy. Copies last until their command ends or yields;
 * outside of commands, until the entry or the turn ends. A loop that may read more than memory holds frees
 * them earlier: it takes a mark before it begins, and releases whenever it holds nothing that it has read
 * since. */
uint64_t map_mark(const struct map *map);
void map_release(struct map *map, uint64_t mark);
/* Memory that the copies of this task take. */
uint64_t map_copies_bytes(const struct map *map);

/* Borrowed until that row changes. map_clear() leaves rows alone. */
struct map_row map_get_row(const struct map *map, enum map_row_kind kind);

/* What the node remembers of the uses of keys. The map only keeps the pointer for commands. May be NULL. */
struct key_uses;
void map_set_uses(struct map *map, struct key_uses *uses);
struct key_uses *map_uses(const struct map *map);

/* ---- keys that are not there ---- */

/* A place among the entries: the end of the last whole one. */
uint64_t map_moment(const struct map *map);
/* Otherwise it has forgotten some of them. */
bool map_knows_puts_since(const struct map *map, uint64_t moment);
/* Has the database changed places with another one since? */
bool map_was_swapped_since(const struct map *map, unsigned database, uint64_t moment);
/* Was this key put after that moment, even if it is gone again? Also true if the map does not know. */
bool map_was_put_since(const struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                       uint64_t moment);
/* Called before the map forgets what was put up to `moment`. Who holds an older moment asks now, and from
 * then on holds this one. */
typedef void map_forgetting(void *context, uint64_t moment);
void map_tell_before_forgetting(struct map *map, map_forgetting *tell, void *context); /* NULL: nobody */

/* ---- drafts ---- */

/* What is written while a draft is on is seen while it is on, and is in no other respect there: nothing of it
 * is written to the disk, or counts. Entries may be applied below one that is kept, if they do what it did
 * first. Within an entry, only an empty one can be put on, between two commands. */
void map_draft_on(struct map *map);  /* the one that was kept, or an empty one */
void map_draft_off(struct map *map); /* keeps it */
void map_draft_drop(struct map *map);
bool map_draft_is_on(const struct map *map);
bool map_has_draft(const struct map *map); /* one that is on, or kept */

/* ---- checkpoints ---- */

/* Log bytes applied since the last freeze. */
uint64_t map_bytes_since_freeze(const struct map *map);
/* How near the next freeze is, by the time that a restart would take to apply the changes since the last one
 * again: PACED_SYNC_WHOLE or more means now. That is a second, and more in a large map, because a checkpoint
 * copies nearly all pages, however few changes it has. */
uint64_t map_replay_part(const struct map *map);
/* The same of the frozen changes, which a restart applies again too until their checkpoint is written. */
uint64_t map_frozen_replay_part(const struct map *map);
/* The changes since the last freeze take a few MiB of memory or of log, and more than all that is stored. */
bool map_has_outgrown_store(const struct map *map);
/* True when nothing was applied since the last freeze. */
bool map_is_clean(const struct map *map);
/* The last checkpoint has left nodes of dead trees on the disk. Each further one removes some, also if the
 * map is clean. */
bool map_has_dead_nodes(const struct map *map);
bool map_has_frozen(const struct map *map);
/* The active table has buffer_bytes_max: freeze it as soon as no other one is frozen. */
bool map_is_freeze_due(const struct map *map);
/* It has at least `part` / `parts` of buffer_bytes_max. */
bool map_is_filled(const struct map *map, uint32_t part, uint32_t parts);
/* How full it is; PACED_SYNC_WHOLE: it has buffer_bytes_max. */
uint32_t map_filled_part(const struct map *map);
/* How many more bytes of log will fill it, judged by those since the last freeze. */
uint64_t map_log_bytes_to_fill(const struct map *map);
/* The active table has buffer_bytes_max, and the frozen one is still being written: stop applying. */
bool map_is_full(const struct map *map);
/* One large command has made the frozen table much larger than buffer_bytes_max. */
bool map_frozen_is_oversized(const struct map *map);

/* Right before a freeze: replaces a row whose content is kept elsewhere between two freezes. Returns where
 * the caller writes its bytes, which are at least one. */
uint8_t *map_renew_row(struct map *map, enum map_row_kind kind, size_t size);

struct map_checkpoint;
/* Freezes the active table and begins a new one. Between entries, and only if !map_has_frozen(). The
 * checkpoint may be written only when this node's log is durable up to its index: the map must never run
 * ahead of the log. */
struct map_checkpoint *map_freeze(struct map *map);
uint64_t map_checkpoint_index(const struct map_checkpoint *checkpoint);
/* Any thread. STORAGE_FULL: map or disk have no room, and nothing was written; call
 * map_checkpoint_try_again() before the next try. After any other failure stop the process. */
enum storage_status map_checkpoint_write(struct map_checkpoint *checkpoint,
                                         struct storage_error *error) STORAGE_MUST_CHECK;
/* How much of the checkpoint should be on the disk by now, of PACED_SYNC_WHOLE; 0 at first. With
 * `paces_syncs` a large checkpoint pauses when it is ahead of that (paced_sync.h). */
void map_checkpoint_set_part_due(struct map_checkpoint *checkpoint, uint32_t part);
uint64_t map_checkpoint_paused_ms(const struct map_checkpoint *checkpoint);
/* Changes while a checkpoint gets ahead, whatever it does, and stays if its disk hangs. A system call. */
uint64_t map_checkpoint_progress(const struct map *map);
/* After STORAGE_FULL: releases pages that the next try may use. */
void map_checkpoint_try_again(struct map *map, struct map_checkpoint *checkpoint);
/* After STORAGE_FULL, instead: undoes the freeze. The two tables become one. The next checkpoint may then
 * need less room, for keys may have been deleted meanwhile. False: it would take too long (more than 8 MiB,
 * or 20,000 keys and nodes, in databases that were not cleared), or views need the tables. Nothing has
 * changed then. */
bool map_thaw(struct map *map, struct map_checkpoint *checkpoint) STORAGE_MUST_CHECK;
/* After a successful write. From now on reads see it in LMDB, and the frozen table is retired. */
void map_checkpoint_finish(struct map *map, struct map_checkpoint *checkpoint);

/* Tables that map_checkpoint_finish() or map_clear() has retired still have memory. */
bool map_has_retired_memory(const struct map *map);
/* Frees some of it, for about a millisecond. To be called until there is no more. */
void map_free_retired_memory(struct map *map);

/* The most that the checkpoints of everything buffered now may take on the disk. */
struct map_room {
    uint64_t pages, run_pages; /* as of struct space_need */
    bool gives_back;           /* for map_reserve_room(): the disk gets back what the file has beyond that */
};
void map_get_room_wanted(const struct map *map, struct map_room *room);
/* Reserves that room. Also has the kernel drop the pages that the last checkpoint has replaced from the page
 * cache. Any thread, but not at the same time as map_checkpoint_write(). STORAGE_FULL: the disk has not that
 * much room. After any other failure stop the process. */
enum storage_status map_reserve_room(struct map *map, const struct map_room *room,
                                     struct storage_error *error) STORAGE_MUST_CHECK;
/* As the last checkpoint, the last map_reserve_room() or map_open() found it. Any thread. */
void map_get_space(const struct map *map, struct storage_space *space);

/* Is its file still where the next start looks for it? See storage_check_place(). Any thread. */
enum storage_status map_check_place(const struct map *map, struct storage_error *error) STORAGE_MUST_CHECK;

struct map_usage {
    uint64_t buffer_bytes;     /* memory of the active and the frozen table */
    uint64_t retired_bytes;    /* memory of retired tables */
    uint64_t hash_cache_bytes; /* memory of the hash cache */
    uint64_t file_bytes;       /* size of data.mdb; only a compaction lowers it */
    uint64_t used_bytes;       /* the part of it that is in use, as of the last checkpoint */
    uint64_t map_bytes;        /* the most that used_bytes can be: refuse growth well before (pitfall 19) */
    /* What keys and rows have, uncompressed (stored_bytes.h). It is used_bytes until the keys are counted. */
    uint64_t stored_bytes;
};
void map_get_usage(const struct map *map, struct map_usage *usage);

/* For a node at rest. The first forgets what it remembers of keys, if most of them have gone. The second
 * frees what LMDB has kept of earlier checkpoints (lmdb_insides.h), on the thread that writes them. */
void map_shrink_cache(struct map *map);
void map_free_spare_pages(struct map *map);

/* False: the map is of a kvd that did not note how much its keys take. */
bool map_is_counted(const struct map *map);
/* While this is on, each write looks up what it replaces, so that map_exact_bytes() knows the answer. */
void map_set_counting(struct map *map, bool is_on);
/* What stored_bytes would be if a checkpoint had just written everything. False: counting is off, or has not
 * been on since the last checkpoint began. */
bool map_exact_bytes(const struct map *map, uint64_t *bytes);
/* What a key with this value adds to that; for a long key, about. */
uint64_t map_key_bytes(const uint8_t *key, size_t key_size, const struct map_value *value);
/* Counts the keys on about so many more pages. The thread that writes checkpoints. */
enum storage_status map_count_some(struct map *map, uint64_t pages,
                                   struct storage_error *error) STORAGE_MUST_CHECK;

/* How much work the calls have taken so far: bytes of values, and something for each key. For callers that do
 * long work in slices. It differs between nodes. */
uint64_t map_work_bytes(const struct map *map);
enum { MAP_WORK_BYTES_PER_US = 400 }; /* about */
/* Counts work at a place where nothing may pause. */
void map_add_work(struct map *map, uint64_t bytes);
/* For callers that know the next keys: these have the processor fetch what a lookup will touch in memory,
 * first the place in the hash table, and when that has come the entry. */
uint64_t map_hash_key(const struct map *map, const uint8_t *key, size_t key_size);
void map_prefetch_place(const struct map *map, unsigned database, uint64_t hash);

void map_prefetch_entry(const struct map *map, unsigned database, uint64_t hash);
/* Both steps for keys that will be read, and their lookups in LMDB. */
struct map_next_key {
    const uint8_t *bytes;
    size_t size;
    unsigned database;
};
void map_prefetch_keys(struct map *map, const struct map_next_key *keys, size_t count);
/* False also if the key was not written since the last checkpoint began. */
bool map_peek(const struct map *map, unsigned database, const uint8_t *key, size_t key_size,
              struct map_value *value);

#endif
