/* page_checks.c: see page_checks.h. */
#include "page_checks.h"

#include <assert.h>
#include <sys/resource.h>
#include <time.h>

enum {
    COLD_MS = 200,             /* after a page was missing */
    CHECKED_MS_PER_PAGE = 100, /* that was missing: for so much longer all lookups are checked */
    CHECKED_MS_MAX = 120 * 1000,
    HITS_IN_ROW_MAX = 16384, /* so many needless checks take longer than a wait for the disk */
    KNOWN_MS = 100,          /* a page that was in memory is taken to stay there for so long */
    CHECKS_PER_PAUSE = 8192, /* some milliseconds */
    SIMULATED_COLD_LOOKUPS = 8,
    PAUSE_WORK_PER_TEST_BYTE = 8,
    WAITS_PER_WAY_MAX = 12, /* then memory is so short that pages leave as others come: the lookup blocks */
};

/* Where the kernel is left out, lookups are counted in place of milliseconds. */
static uint64_t now_ms(const struct page_checks *checks)
{
    struct timespec now = {0};
    if (checks->mode == PAGE_CHECKS_SIMULATED) {
        return checks->sampled_ms;
    }
    (void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

bool page_checks_are_cold(const struct page_checks *checks)
{
    return checks->cold_until_ms != 0 && now_ms(checks) < checks->cold_until_ms;
}

bool page_checks_are_off(const struct page_checks *checks)
{
    return checks->mode == PAGE_CHECKS_NEVER ||
           (checks->mode != PAGE_CHECKS_SIMULATED && checks->sampled_ms >= checks->checked_until_ms &&
            now_ms(checks) == checks->sampled_ms);
}

static void turn_cold(struct page_checks *checks)
{
    const uint64_t now = now_ms(checks), longer = checks->checked_until_ms + CHECKED_MS_PER_PAGE;
    checks->cold_until_ms = now + (checks->mode == PAGE_CHECKS_SIMULATED ? SIMULATED_COLD_LOOKUPS : COLD_MS);
    checks->checked_until_ms = longer < checks->cold_until_ms  ? checks->cold_until_ms
                               : longer > now + CHECKED_MS_MAX ? now + CHECKED_MS_MAX
                                                               : longer;
    checks->cache.is_contended = true;
    checks->cache.hits_in_row = 0;
}

/* Has the thread blocked on a page that nobody checked, or that has left memory since? */
static void look_for_faults(struct page_checks *checks)
{
    struct rusage usage;
    const bool has_blocked = getrusage(RUSAGE_THREAD, &usage) == 0 && usage.ru_majflt != checks->faults;
    if (has_blocked) {
        checks->faults = usage.ru_majflt;
        turn_cold(checks);
    }
    if (checks->cache.hits_in_row > HITS_IN_ROW_MAX) {
        checks->checked_until_ms = checks->cold_until_ms;
    }
    if (checks->cache.is_contended && (has_blocked || checks->sampled_ms >= checks->forget_ms)) {
        page_cache_forget(&checks->cache);
        checks->forget_ms = checks->sampled_ms + KNOWN_MS;
        checks->cache.is_contended = checks->sampled_ms < checks->checked_until_ms;
    }
}

/* True: the clock has moved. */
static bool take_sample(struct page_checks *checks)
{
    const uint64_t now = now_ms(checks);
    if (now == checks->sampled_ms) {
        return false;
    }
    checks->sampled_ms = now;
    look_for_faults(checks);
    return true;
}

bool page_checks_begin(struct page_checks *checks)
{
    if (checks->waiter == NULL || checks->mode == PAGE_CHECKS_NEVER) {
        return false;
    }
    if (checks->mode == PAGE_CHECKS_SIMULATED) {
        checks->sampled_ms++;
        return true;
    }
    const bool is_sample = take_sample(checks);
    if (checks->waiter->checks_all) { /* or the kernel would be asked for the root with each lookup */
        checks->cache.is_contended = true;
    }
    checks->waiter->checks_count++; /* a long command pauses even if no page is checked */
    return is_sample || page_checks_want_pause(checks) || checks->sampled_ms < checks->checked_until_ms ||
           checks->waiter->checks_all || checks->waiter->has_missed;
}

static bool is_full(const struct page_waiter *waiter)
{
    return waiter->missing.bytes >= waiter->bytes_max;
}

bool page_checks_may_ask(const struct page_checks *checks)
{
    const struct page_waiter *waiter = checks->waiter;
    return waiter != NULL && checks->mode != PAGE_CHECKS_NEVER && !is_full(waiter) &&
           (waiter->wait == NULL || !waiter->has_missed) &&
           (waiter->checks_all || waiter->has_missed || page_checks_are_cold(checks));
}

static bool has_bytes(struct page_checks *checks, const void *bytes, size_t size, struct page_list *missing)
{
    checks->waiter->checks_count++;
    (void)take_sample(checks); /* what was in memory before a long wait may have left */
    if (page_cache_has(&checks->cache, bytes, size, missing)) {
        return true;
    }
    turn_cold(checks);
    return false;
}

bool page_checks_ask_bytes(struct page_checks *checks, const void *bytes, size_t size)
{
    return has_bytes(checks, bytes, size, is_full(checks->waiter) ? NULL : &checks->waiter->missing);
}

static bool ask_page(void *checks, const uint8_t *page, size_t size)
{
    return page_checks_ask_bytes(checks, page, size);
}

bool page_checks_ask_way(struct page_checks *checks, const struct lmdb_tree *tree,
                         const struct lmdb_target *target)
{
    return lmdb_tree_has_way(tree, target, ask_page, checks);
}

static bool can_wait(const struct page_waiter *waiter)
{
    return waiter != NULL && waiter->wait != NULL && !waiter->has_missed;
}

bool page_checks_want_pause(const struct page_checks *checks)
{
    const struct page_waiter *waiter = checks->waiter;
    return can_wait(waiter) && (is_full(waiter) || waiter->checks_count >= CHECKS_PER_PAUSE);
}

bool page_checks_wait(struct page_checks *checks)
{
    struct page_waiter *waiter = checks->waiter;
    const bool has_missing = waiter->missing.count > 0;
    if (can_wait(waiter)) {
        checks->waiter = NULL; /* others use the map meanwhile */
        waiter->has_missed = !waiter->wait(waiter->context);
        assert(checks->waiter == NULL);
        checks->waiter = waiter;
        waiter->waits_count++;
        waiter->checks_count = 0;
    } else {
        waiter->has_missed = true;
    }
    if (has_missing) {
        turn_cold(checks); /* however long the disk took */
    }
    return !waiter->has_missed;
}

/* A waiter that has missed, and takes no more pages, needs no more lookups. */
static bool may_go_on(struct page_checks *checks)
{
    if (page_checks_want_pause(checks)) {
        (void)page_checks_wait(checks);
    }
    return !checks->waiter->has_missed || page_checks_may_ask(checks);
}

bool page_checks_need_bytes(struct page_checks *checks, const void *bytes, size_t size)
{
    return checks->waiter == NULL || checks->mode == PAGE_CHECKS_NEVER ||
           (may_go_on(checks) && (page_checks_ask_bytes(checks, bytes, size) || page_checks_wait(checks)));
}

bool page_checks_need_way(struct page_checks *checks, const struct lmdb_tree *tree,
                          const struct lmdb_target *target)
{
    if (!may_go_on(checks)) {
        return false;
    }
    for (int i = 0; i < WAITS_PER_WAY_MAX && !page_checks_ask_way(checks, tree, target); i++) {
        if (!page_checks_wait(checks)) {
            return false;
        }
    }
    return true;
}

static bool note_work(void *context, uint64_t work)
{
    struct page_checks *checks = context;
    struct page_waiter *waiter = checks->waiter;
    if (waiter == NULL || (waiter->work += work) < checks->pause_work) {
        return true;
    }
    if (waiter->is_quick) {
        waiter->was_long = waiter->was_long || !waiter->has_missed;
        waiter->has_missed = true;
    } else if (can_wait(waiter) && page_checks_wait(checks)) {
        waiter->work = 0;
    }
    return !waiter->has_missed;
}

struct pace page_checks_make_pace(struct page_checks *checks, uint32_t test_bytes)
{
    checks->pause_work = test_bytes == 0 ? PACE_TURN : (uint64_t)test_bytes * PAUSE_WORK_PER_TEST_BYTE;
    return (struct pace){note_work, checks};
}
