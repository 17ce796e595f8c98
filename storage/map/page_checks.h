/* page_checks.h: checks the pages of a lookup in LMDB before it touches them. A piece of map_store.h.
 * map_pages.h says what that is for, and what callers see of it.
 */
#ifndef PAGE_CHECKS_H
#define PAGE_CHECKS_H

#include "lmdb_tree.h"
#include "pace.h"
#include "page_cache.h"

struct page_waiter {
    struct page_list missing; /* the owner takes them out */
    uint64_t bytes_max;       /* lookups add no more pages when `missing` has so many bytes */
    bool checks_all;          /* also while data is not cold */
    bool has_missed;          /* a lookup found nothing because of a page; wait() is not called any more */
    /* Is also called without missing pages now and then, so that others can work. False: the owner gives
     * up. May be NULL. */
    bool (*wait)(void *context);
    void *context;
    uint32_t waits_count, checks_count; /* calls of wait(); lookups and checks since the last one */
    uint64_t work;                      /* reported to the pace since the last pause */
    bool is_quick; /* it gives up where long work would pause, as if it had missed a page */
    bool was_long; /* ... and has done so, before any page was missed */
};

struct page_checks {
    enum page_checks_mode mode;
    struct page_cache cache;
    struct page_waiter *waiter; /* NULL: nothing is checked */
    /* By a clock that is cheap to read, and moves every few milliseconds. */
    uint64_t sampled_ms, cold_until_ms, checked_until_ms, forget_ms;
    uint64_t pause_work; /* between two pauses */
    long faults;         /* that have blocked this thread, by sampled_ms */
};

/* A lookup is about to begin. True: its pages are to be checked. */
bool page_checks_begin(struct page_checks *checks);
bool page_checks_are_cold(const struct page_checks *checks);
/* Pages may be touched without a check. This ends when the clock moves, as it does at a wait for the disk. */
bool page_checks_are_off(const struct page_checks *checks);

static inline bool page_checks_have_missed(const struct page_checks *checks)
{
    return checks->waiter != NULL && checks->waiter->has_missed;
}

/* These two may call wait(). False: a page is missing, and the lookup must find nothing. */
bool page_checks_need_bytes(struct page_checks *checks, const void *bytes, size_t size);
bool page_checks_need_way(struct page_checks *checks, const struct lmdb_tree *tree,
                          const struct lmdb_target *target);

/* To read ahead: data is cold, and the waiter has room. */
bool page_checks_may_ask(const struct page_checks *checks);
/* These two only add missing pages to the waiter. False: there were some. */
bool page_checks_ask_bytes(struct page_checks *checks, const void *bytes, size_t size);
bool page_checks_ask_way(struct page_checks *checks, const struct lmdb_tree *tree,
                         const struct lmdb_target *target);

/* The waiter can wait, and is full or has worked for long. */
bool page_checks_want_pause(const struct page_checks *checks);
/* False: it cannot wait, and has missed now. */
bool page_checks_wait(struct page_checks *checks);

/* Of map_pace(). `test_bytes`: map_node_bytes(). */
struct pace page_checks_make_pace(struct page_checks *checks, uint32_t test_bytes);

#endif
