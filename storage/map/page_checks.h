/* page_checks.h: checks the pages of a lookup in LMDB before it touches them. A piece of map_store.h.
 * map_pages.h says what that is for, and what callers see of it.
 */
#ifndef PAGE_CHECKS_H
#define PAGE_CHECKS_H

#include "lmdb_tree.h"
#include "map_task.h"
#include "plain_copies.h"

struct page_checks {
    enum page_checks_mode mode;
    struct page_cache cache;
    struct map_task *task; /* NULL: nothing is checked */
    struct plain_copies copies;
    struct pace pace;
    uint64_t work; /* map_work_bytes() */
    /* By a clock that is cheap to read, and moves every few milliseconds. */
    uint64_t sampled_ms, cold_until_ms, checked_until_ms, forgot_ms;
    uint64_t pause_work; /* between two pauses */
    long faults;         /* that have blocked this thread, by sampled_ms */
};

/* A lookup is about to begin. True: its pages are to be checked. */
bool page_checks_begin(struct page_checks *checks);
bool page_checks_are_cold(const struct page_checks *checks);
/* Pages may be touched without a check. This ends when the clock moves, as it does at a wait for the disk. */
bool page_checks_are_off(const struct page_checks *checks);
/* The same for the page with this byte, which also holds if that is known to be in memory. */
bool page_checks_allow(const struct page_checks *checks, const void *byte);

static inline bool page_checks_are_stopped(const struct page_checks *checks)
{
    return checks->task != NULL && checks->task->stop != TASK_GOES_ON;
}

/* These two may pause. False: a page is missing, and the lookup must find nothing. */
bool page_checks_need_bytes(struct page_checks *checks, const void *bytes, size_t size);
bool page_checks_need_way(struct page_checks *checks, const struct lmdb_tree *tree,
                          const struct lmdb_target *target);

/* To read ahead: data is cold, and the task has room. */
bool page_checks_may_ask(const struct page_checks *checks);
/* These two only add missing pages to the task. False: there were some. */
bool page_checks_ask_bytes(struct page_checks *checks, const void *bytes, size_t size);
bool page_checks_ask_way(struct page_checks *checks, const struct lmdb_tree *tree,
                         const struct lmdb_target *target);

/* The task can pause, and is full or has worked for long. */
bool page_checks_want_pause(const struct page_checks *checks);
/* For the missing pages. False: the task has stopped, as it does if it cannot pause. */
bool page_checks_wait(struct page_checks *checks);
void page_checks_pause(struct page_checks *checks, bool holds_bytes);

/* `test_bytes`: map_node_bytes(). `work`: that the map has counted so far. */
void page_checks_init_pace(struct page_checks *checks, uint32_t test_bytes, uint64_t work);

#endif
