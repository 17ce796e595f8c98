/* page_reads.h: has the disk read the pages that commands have missed (map_pages.h), while the loop goes on.
 *
 * One job is out at a time. It takes pages from all waits in turn, so a small read passes a large one.
 */
#ifndef PAGE_READS_H
#define PAGE_READS_H

#include "map_pages.h"

#include <sys/queue.h>

struct disk_job;
struct replica;

enum { PAGE_WAIT_BYTES = 256 * 1024 }; /* that one wait asks for at a time, at first */

struct page_wait {
    struct page_list missing;
    size_t taken;   /* of these, by jobs */
    uint64_t job;   /* the number of the last one of these */
    bool is_queued; /* some are not taken yet */
    TAILQ_ENTRY(page_wait) link;
};

struct page_reads {
    TAILQ_HEAD(, page_wait) queue;
    uint64_t jobs_begun, jobs_done; /* they differ by one at most */
    uint64_t begun_ms;              /* of the last job */
    uint64_t hand_over_ms;          /* not before this: see page_reads_tick() */
    uint32_t locks_count;           /* see task.h */
    uint32_t paused_count;          /* of tasks. Each goes on with the map's file that it began with */
    uint64_t held_up_ms;            /* when page_reads_hold_up_writes() was last true */
    uint64_t checkpoint_progress;
    uint64_t checkpoint_moved_ms;
    uint64_t checkpoint_awaited_ms; /* since when; 0: none is */
    struct page_wait of_expiry;     /* of the leader, which looks for keys that are due */
    struct page_wait of_eviction;   /* of the leader, which looks for keys to evict */
    struct disk_job *postponed;     /* a checkpoint that is written, and ends when the map is not locked */
};

void page_reads_start(struct replica *replica);
void page_reads_destroy(struct replica *replica);
void page_reads_note_progress(struct replica *replica); /* before anybody is given up */
void page_reads_tick(struct replica *replica);          /* begins the next job */
void page_reads_on_done(struct replica *replica, const struct disk_job *job);
/* The disk has not answered for command-timeout. */
bool page_reads_hang(const struct replica *replica);
/* Entries wait for a long command, or for a disk that is slow, but answers: the map is locked, or full
 * and its checkpoint gets ahead. That time does not count for those who wait. */
bool page_reads_hold_up_writes(const struct replica *replica);

/* Takes these pages, and has them read. The wait must stay where it is until they are, or until
 * page_wait_deinit(). */
void page_wait_begin(struct replica *replica, struct page_wait *wait, struct page_list *missing);
bool page_wait_is_over(const struct replica *replica, const struct page_wait *wait);
void page_wait_deinit(struct replica *replica, struct page_wait *wait); /* leaves an empty one */

#endif
