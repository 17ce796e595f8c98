/* log_store.h: the Raft log, the hard state and the identity of a node, in one LMDB environment.
 *
 * All calls are synchronous, and each write is durable when it returns. A small write goes to a journal
 * beside LMDB (log_journal.h). Many of its records come to LMDB in one transaction later. All other writes
 * are LMDB transactions with its default sync (pitfall 24).
 *
 * The store does not gather writes, starts no threads, and does not know what entries mean. It knows one type
 * of entry, LOG_ENTRY_MEMBERSHIP, to find all of them at the start without a walk through the log.
 *
 * The number of the live map is stored here too. So one transaction switches maps and shortens the log.
 *
 * Invariants:
 * - Entries have no gap: they go from base.index + 1 to last.index.
 * - Each entry has a checksum over its index, term, type and bytes, which every read checks (pitfall 27). A
 *   damaged entry is reported, and never cut off.
 * - After a failed commit every later write fails at once (pitfalls 17, 18).
 *
 * Threads: one thread writes. Another one may call log_store_move_journal(). Any thread may read; each call
 * has a read transaction of its own.
 */
#ifndef LOG_STORE_H
#define LOG_STORE_H

#include "storage_space.h"
#include "storage_status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* As in Raft, the first entry has the index 1. */
struct log_entry_id {
    uint64_t term;
    uint64_t index;
};

enum { LOG_ENTRY_MEMBERSHIP = 3 };

struct log_entry {
    struct log_entry_id id;
    uint32_t type;
    const uint8_t *bytes; /* borrowed; each function says for how long */
    uint32_t size;
};

struct log_hard_state {
    uint64_t term;
    uint64_t vote;
};

enum { LOG_MEMBERS_MAX = 15 };

struct log_member {
    uint64_t node_id;
    uint64_t disk_id; /* random, chosen when the member's directory was first used; 0: not known */
};

enum log_formation {
    LOG_FORMATION_NONE = 0,     /* a new directory with a disk id and nothing else */
    LOG_FORMATION_PREPARED = 1, /* has agreed to form the cluster; must not vote yet */
    LOG_FORMATION_FORMED = 2,   /* belongs to the cluster for ever */
};

/* Who this directory belongs to (pitfall 28). */
struct log_identity {
    uint64_t node_id;
    uint64_t disk_id;
    enum log_formation formation;
    uint64_t cluster_id[2]; /* 128 random bits; 0 while LOG_FORMATION_NONE */
    uint32_t members_count; /* the members that formed the cluster */
    struct log_member members[LOG_MEMBERS_MAX];
};

struct log_store;

struct log_store_options {
    const char *directory; /* "<data>/log", exists */
    size_t map_bytes;      /* LMDB's map size; it cannot change while the log is open */
    /* Disk space that stays allocated beyond what is in use. Votes and compaction need it on a full disk. */
    uint64_t reserve_bytes;
    bool reserve_starts_small; /* see space_reserve.h */
    /* Size of the journal, in memory and on the disk. It gets a quarter of the reserve at most. 0: no
     * journal, all writes go to LMDB. */
    size_t journal_bytes;
    /* While nobody waits for it, a move of the journal writes its pages bit by bit (paced_sync.h). */
    bool paces_moves;
    /* Other members can replace this log. So a commit that has either failed or was damaged counts as
     * damage. */
    bool has_other_copies;
    /* The node that the log must belong to; 0: any. The log of another node can be read, and every write to
     * it fails. Opening may still enlarge its file. */
    uint64_t node_id;
};

/* Opens a log, or creates one. Checks the format, and that the entries have no gap. If the result is not
 * STORAGE_OK, *error has a sentence for the user. This holds for all functions here. */
enum storage_status log_store_open(const struct log_store_options *options, struct log_store **store,
                                   struct storage_error *error) STORAGE_MUST_CHECK;
void log_store_close(struct log_store *store); /* NULL is allowed */

/* Moves the whole journal to LMDB and closes it. A kvd that knows no journal can open the directory then,
 * unless there are kept files (kept_files.h). The present kvd does not need this: it finds the journal again.
 * To be called by the writing thread, before log_store_close(). */
enum storage_status log_store_settle(struct log_store *store, struct storage_error *error) STORAGE_MUST_CHECK;

/* ---- identity and map generation ---- */

/* *found is false in a new directory. STORAGE_CORRUPT: there are votes or entries, but no identity. */
enum storage_status log_store_read_identity(struct log_store *store, struct log_identity *identity,
                                            bool *found, struct storage_error *error) STORAGE_MUST_CHECK;
enum storage_status log_store_write_identity(struct log_store *store, const struct log_identity *identity,
                                             struct storage_error *error) STORAGE_MUST_CHECK;
/* The number in the name of the live map's directory. It begins with 1. */
uint64_t log_store_map_generation(const struct log_store *store);

/* ---- the log ---- */

struct log_store_state {
    struct log_hard_state hard_state;
    struct log_entry_id base; /* the entry before the first one; {0, 0} before the first compaction */
    struct log_entry_id last; /* == base when the log is empty */
    uint64_t commit_hint;     /* entries up to this index are committed; later ones may be */
    /* The journal ended with a record that could not be read. It may have been unfinished, or it may have
     * held entries that were acknowledged in this term. 0: there is no such doubt. */
    uint64_t doubt_term;
};

/* What is on the disk. Other threads than the writing one may get values that are a moment old. A move of the
 * journal may change `base` at any time. */
void log_store_get_state(const struct log_store *store, struct log_store_state *state);

/* Calls visit() for each stretch of entries that have the same term, in ascending order. This function and
 * the next one do not look into the journal: call them before the first write. */
enum storage_status log_store_term_runs(struct log_store *store,
                                        void (*visit)(void *context, uint64_t first_index, uint64_t term),
                                        void *context, struct storage_error *error) STORAGE_MUST_CHECK;

/* Calls visit() for each entry of the type LOG_ENTRY_MEMBERSHIP after base, in ascending order. Its bytes are
 * borrowed for the call. STORAGE_CORRUPT: one of them is missing, damaged, or of another type or term. */
enum storage_status log_store_memberships(struct log_store *store,
                                          void (*visit)(void *context, const struct log_entry *entry),
                                          void *context, struct storage_error *error) STORAGE_MUST_CHECK;

/* What one write does. Parts that are 0 or NULL are left out. */
struct log_write {
    const struct log_hard_state *hard_state;
    const struct log_identity *identity; /* for a node that leaves its cluster (forced_cluster.h) */
    /* Appended in this order. Each follows the one before it, or takes the place of an entry that is there:
     * then that one and all after it are dropped first. A gap, or an index that is not above base.index,
     * aborts the process. */
    const struct log_entry *entries;
    size_t entries_count;
    uint64_t commit_hint;
    /* Drops entries up to this index, `compact_entries_max` at most. The last one that is dropped becomes the
     * base. If an install has left entries over (struct log_install), this write drops some of those instead.
     */
    uint64_t compact_to;
    uint32_t compact_entries_max;
    bool compact_may_wait; /* this write may go to the journal, which leaves compaction to a later one */
    bool ends_doubt;       /* see `doubt_term` */
};

/* STORAGE_OK: all of it is durable. STORAGE_FULL: LMDB's map or the disk has no room. Nothing was written,
 * and the same write may be tried again (pitfall 19). Entries are refused before the last pages are taken, so
 * writes without entries still find room. Any other result: nobody knows what is on the disk, and the process
 * must stop. */
enum storage_status log_store_write(struct log_store *store, const struct log_write *write,
                                    struct storage_error *error) STORAGE_MUST_CHECK;

/* Is a part of the journal full? Then log_store_move_journal() is due. */
bool log_store_wants_move(const struct log_store *store);
/* Moves the full part of the journal to LMDB while small writes go on. Drops old entries too, as `compaction`
 * says, which has no other part. Any thread may call this, one at a time. If nobody does, a write that finds
 * the journal full moves all of it. Results are those of log_store_write(). */
enum storage_status log_store_move_journal(struct log_store *store, const struct log_write *compaction,
                                           struct storage_error *error) STORAGE_MUST_CHECK;

/* The switch to a map that was loaded from a snapshot or a backup. One durable transaction names the new map,
 * sets the base, and drops the entries that the map covers. This is the commit point of an install: the next
 * start removes the map that is not named.
 *
 * Entries after the base stay if the log has the base itself, with its index and term (Raft paper, figure 13,
 * rules 6 and 7). Otherwise all entries go.
 *
 * The length of the log does not matter. When all entries go, LMDB drops the whole table. When some stay, the
 * entries before them are left over, and later writes drop them. */
struct log_install {
    uint64_t map_generation;                 /* above the present one; this map is durable */
    struct log_entry_id base;                /* the last entry that the new map has applied */
    struct log_entry_id live_applied;        /* the last entry that the live map has applied, in memory too */
    const struct log_hard_state *hard_state; /* NULL: no change */
    const struct log_identity *identity;     /* NULL: no change; for a backup that makes a new cluster */
};

/* To be called by the writing thread, while no checkpoint is being written. These results change nothing:
 * - STORAGE_OUTDATED: the new base is older than the present one or than the live map.
 * - STORAGE_CORRUPT: the new base contradicts what is here: its term, or an entry that is known as committed.
 * - STORAGE_FULL: there is no room.
 * Any other failure is as in log_store_write(). */
enum storage_status log_store_install(struct log_store *store, const struct log_install *install,
                                      struct storage_error *error) STORAGE_MUST_CHECK;

/* Calls visit() for the entries from `first` to `last`. The first one is always visited, the others as far as
 * all have `bytes_max` bytes at most. Bytes are borrowed for the call of visit(). At an entry that the log
 * does not have (any more) the read ends with STORAGE_OK. STORAGE_CORRUPT: an entry is damaged. */
enum storage_status log_store_read(struct log_store *store, uint64_t first, uint64_t last, size_t bytes_max,
                                   void (*visit)(void *context, const struct log_entry *entry), void *context,
                                   struct storage_error *error) STORAGE_MUST_CHECK;

/* Are the files still where the next start looks for them? See storage_check_place(). Any thread. */
enum storage_status log_store_check_places(const struct log_store *store,
                                           struct storage_error *error) STORAGE_MUST_CHECK;

struct log_store_usage {
    uint64_t entries_bytes;         /* roughly; compaction goes by it */
    uint64_t journal_entries_count; /* entries that are not in LMDB yet */
    uint64_t file_bytes;            /* of all files */
    uint64_t map_bytes;             /* the most that LMDB's file can have */
};
void log_store_get_usage(const struct log_store *store, struct log_store_usage *usage);
/* Frees what LMDB has kept of earlier writes (lmdb_insides.h), unless it is writing. Any thread. */
void log_store_free_spare_pages(struct log_store *store);
/* A small reserve becomes the full one with the next write. Any thread. */
void log_store_outgrow_reserve(struct log_store *store);
/* Room on the disk, as the last write found it. */
void log_store_get_space(const struct log_store *store, struct storage_space *space);

#endif
