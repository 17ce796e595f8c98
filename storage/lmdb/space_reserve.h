/* space_reserve.h: allocates disk space before LMDB needs it, so that a full disk is noticed in time.
 *
 * LMDB extends its file in the middle of a commit. If the disk is full then, the commit fails like on a
 * broken disk, and nobody knows what was written (pitfalls 17, 18). So before each transaction the file is
 * extended, by the most that the transaction may write and by a reserve. Here a full disk is STORAGE_FULL,
 * and nothing has changed. LMDB then writes only to blocks that the file has.
 *
 * The reserve is for what must go on when the disk is full: deletions, checkpoints, votes, compaction. While
 * it is not whole, the space is `low`, and commands that make the data grow are refused.
 *
 * A reserve may start small. That is enough for two transactions that copy the whole file, so for any
 * deletion. It becomes the full one, for good, before that is no longer true, or when the disk is about to
 * have no room for it. If that comes too late, the space is low.
 *
 * The first write to an allocated block costs an extra change of metadata in the same sync. So zeros are
 * written some way ahead of LMDB's end, once for many small transactions.
 *
 * Limits: btrfs and ZFS write each block anew, and need room for that. There a commit may still fail on a
 * full disk, which stops the node. Without fallocate() it is the same; then the free space of the filesystem
 * is compared with what is needed.
 *
 * Threads: opening, space_reserve_ensure() and trials belong to the thread that writes to the environment.
 */
#ifndef SPACE_RESERVE_H
#define SPACE_RESERVE_H

#include "storage_space.h"
#include "storage_status.h"

#include <lmdb.h>
#include <stdatomic.h>

struct space_reserve {
    MDB_env *environment;           /* borrowed */
    const char *directory;          /* borrowed, for messages */
    _Atomic uint64_t reserve_bytes; /* in force */
    uint64_t full_bytes;            /* if this is more, the reserve is small */
    atomic_bool is_outgrown;        /* a small one is not whole any more */
    uint64_t allocated_bytes;       /* the file has all its blocks up to here */
    uint64_t written_bytes;         /* zeros were written up to here */
    bool unsupported;               /* the filesystem has no fallocate() */
    bool has_ample_room;            /* at the last call: for the optional pages too, with a whole reserve */
    bool is_on_trial;
    atomic_bool low;
    _Atomic uint64_t room_bytes;
    _Atomic uint64_t capacity_bytes;
};

/* The most that one transaction may write. */
struct space_need {
    uint64_t pages;
    uint64_t unlikely_pages;  /* of these: only the worst case takes them */
    uint64_t run_pages;       /* the longest run that must lie side by side; 0 counts as 1 */
    uint64_t optional_pages;  /* more, for work that can wait */
    bool spares_last_quarter; /* leaves the last quarter of the reserve to more urgent transactions */
};

/* Enough for a transaction that changes a few records. */
enum { SPACE_SMALL_PAGES = 64 };

/* Also fills the holes of a file that was copied, or written by an older kvd. STORAGE_FULL: the disk has no
 * room even for that. A file that is as large as the reserve does not start small. */
enum storage_status space_reserve_open(struct space_reserve *reserve, MDB_env *environment,
                                       const char *directory, uint64_t reserve_bytes, bool starts_small,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

/* Before a write transaction begins. STORAGE_OK: it will find its blocks. STORAGE_FULL: it might not, and
 * nothing has changed. The next transaction may find more: pages of the file that are free, but cannot be
 * used yet. STORAGE_FAILED: the disk fails. */
enum storage_status space_reserve_ensure(struct space_reserve *reserve, const struct space_need *need,
                                         struct storage_error *error) STORAGE_MUST_CHECK;

/* After STORAGE_FULL. Extends the file for all but the unlikely pages, if the disk has them. STORAGE_OK:
 * until space_reserve_end_trial(), a transaction that needs more than there is gets MDB_MAP_FULL, and changes
 * nothing. */
enum storage_status space_reserve_begin_trial(struct space_reserve *reserve, const struct space_need *need,
                                              struct storage_error *error) STORAGE_MUST_CHECK;
/* False: none was begun. */
bool space_reserve_end_trial(struct space_reserve *reserve);

/* Shortens the file, if it has more room at its end than this need and the reserve take. */
enum storage_status space_reserve_give_back(struct space_reserve *reserve, const struct space_need *need,
                                            struct storage_error *error) STORAGE_MUST_CHECK;

static inline bool space_reserve_is_small(const struct space_reserve *reserve)
{
    return atomic_load(&reserve->reserve_bytes) < reserve->full_bytes;
}

/* The next transaction asks for the full reserve. */
static inline void space_reserve_outgrow(struct space_reserve *reserve)
{
    atomic_store(&reserve->is_outgrown, true);
}

/* As the last space_reserve_ensure() found it; but the filesystem's free bytes are those of now. */
void space_reserve_get(const struct space_reserve *reserve, struct storage_space *space);

#endif
