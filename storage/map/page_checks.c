/* page_checks.c: see page_checks.h. */
#include "page_checks.h"

#include "clock.h"

#include <assert.h>
#include <sys/resource.h>

enum {
    COLD_MS = 200,             /* after a page was missing */
    CHECKED_MS_PER_PAGE = 100, /* that was missing: for so much longer all lookups are checked */
    CHECKED_MS_MAX = 120 * 1000,
    HITS_IN_ROW_MAX = 16384, /* so many needless checks take longer than a wait for the disk */
    /* A page that was in memory is taken to stay there for so long, and longer while few others come in. */
    KNOWN_MS_MIN = 100,
    KNOWN_MS_MAX = 10 * 1000,
    KNOWN_MISSES_MAX = 1024,
    LATE_CHECKS_MAX = 16384, /* a command may miss the same page a million times, and it cannot pause */
    CHECK_WORK = 2 * PACE_LOOKUP,
    SIMULATED_COLD_LOOKUPS = 8,
    PAUSE_WORK_PER_TEST_BYTE = 24,
    WAITS_PER_WAY_MAX = 12, /* then memory is so short that pages leave as others come: the lookup blocks */
};

/* Where the kernel is left out, lookups are counted in place of milliseconds. */
static uint64_t now_ms(const struct page_checks *checks)
{
    return checks->mode == PAGE_CHECKS_SIMULATED ? checks->sampled_ms : clock_read_ms(CLOCK_MONOTONIC_COARSE);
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

bool page_checks_allow(const struct page_checks *checks, const void *byte)
{
    return page_checks_are_off(checks) ||
           (checks->mode == PAGE_CHECKS_COLD_DATA && page_cache_knows(&checks->cache, byte) &&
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
    const bool lasts =
        checks->cache.misses < KNOWN_MISSES_MAX && checks->sampled_ms < checks->checked_until_ms;
    if (checks->cache.is_contended &&
        (has_blocked || checks->sampled_ms >= checks->forgot_ms + (lasts ? KNOWN_MS_MAX : KNOWN_MS_MIN))) {
        page_cache_forget(&checks->cache);
        checks->forgot_ms = checks->sampled_ms;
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

static bool blocks(const struct page_checks *checks)
{
    return checks->task == NULL || checks->task->blocks || checks->mode == PAGE_CHECKS_NEVER;
}

bool page_checks_begin(struct page_checks *checks)
{
    if (blocks(checks)) {
        return false;
    }
    if (checks->mode == PAGE_CHECKS_SIMULATED) {
        checks->sampled_ms++;
        return true;
    }
    const bool is_sample = take_sample(checks);
    if (checks->task->checks_all) { /* or the kernel would be asked for the root with each lookup */
        checks->cache.is_contended = true;
    }
    return is_sample || page_checks_want_pause(checks) || checks->sampled_ms < checks->checked_until_ms ||
           checks->task->checks_all || page_checks_are_stopped(checks);
}

static bool is_full(const struct map_task *task)
{
    return task->missing.bytes >= task->bytes_max ||
           (task->stop == TASK_MISSED_PAGE && task->late_checks_count >= LATE_CHECKS_MAX);
}

bool page_checks_may_ask(const struct page_checks *checks)
{
    const struct map_task *task = checks->task;
    return !blocks(checks) && !is_full(task) && (task->pause == NULL || task->stop == TASK_GOES_ON) &&
           (task->checks_all || task->stop != TASK_GOES_ON || page_checks_are_cold(checks));
}

static bool has_bytes(struct page_checks *checks, const void *bytes, size_t size, struct page_list *missing)
{
    checks->work += CHECK_WORK;
    (void)take_sample(checks); /* what was in memory before a long wait may have left */
    if (page_cache_has(&checks->cache, bytes, size, missing)) {
        return true;
    }
    checks->task->misses_count++;
    turn_cold(checks);
    return false;
}

bool page_checks_ask_bytes(struct page_checks *checks, const void *bytes, size_t size)
{
    checks->task->late_checks_count++;
    return has_bytes(checks, bytes, size, is_full(checks->task) ? NULL : &checks->task->missing);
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

static bool can_pause(const struct map_task *task)
{
    return task != NULL && task->pause != NULL && task->stop == TASK_GOES_ON;
}

bool page_checks_want_pause(const struct page_checks *checks)
{
    const struct map_task *task = checks->task;
    return can_pause(task) && (is_full(task) || checks->work - task->work_begin >= checks->pause_work);
}

void page_checks_pause(struct page_checks *checks, bool holds_bytes)
{
    struct map_task *task = checks->task;
    task->earlier_work += checks->work - task->work_begin;
    const struct plain_copies copies = checks->copies;
    checks->copies = (struct plain_copies){0};
    checks->task = NULL; /* others use the map meanwhile */
    task->pause(task, holds_bytes);
    plain_copies_release(&checks->copies, 0);
    checks->copies = copies;
    assert(checks->task == NULL);
    checks->task = task;
    task->pauses_count++;
    task->work_begin = checks->work;
}

bool page_checks_wait(struct page_checks *checks)
{
    struct map_task *task = checks->task;
    const bool has_missing = task->missing.count > 0;
    if (can_pause(task)) {
        page_checks_pause(checks, true);
    } else if (task->stop == TASK_GOES_ON) {
        task->stop = TASK_MISSED_PAGE;
        task->late_checks_count = 0;
    }
    if (has_missing) {
        turn_cold(checks); /* however long the disk took */
    }
    return task->stop == TASK_GOES_ON;
}

/* A task that has missed, and takes no more pages, needs no more lookups. */
static bool may_go_on(struct page_checks *checks)
{
    if (page_checks_want_pause(checks)) {
        (void)page_checks_wait(checks);
    }
    return !page_checks_are_stopped(checks) || page_checks_may_ask(checks);
}

bool page_checks_need_bytes(struct page_checks *checks, const void *bytes, size_t size)
{
    return blocks(checks) ||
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

/* A report may announce work that is never done, so it counts for one turn at most. */
static bool note_work(void *context, uint64_t work)
{
    struct page_checks *checks = context;
    struct map_task *task = checks->task;
    checks->work += work < PACE_TURN ? work : PACE_TURN;
    if (task == NULL) {
        return true;
    }
    if (checks->work - task->work_begin + (task->is_quick ? task->earlier_work : 0) < checks->pause_work) {
        return task->stop <= TASK_MISSED_PAGE;
    }
    if (task->is_quick && task->stop == TASK_GOES_ON) {
        task->stop = TASK_TOO_LONG;
    } else if (can_pause(task)) {
        (void)page_checks_wait(checks);
    }
    return task->stop == TASK_GOES_ON;
}

static bool is_stopped(const void *checks)
{
    return page_checks_are_stopped(checks);
}

void page_checks_init_pace(struct page_checks *checks, uint32_t test_bytes, uint64_t work)
{
    checks->pause_work = test_bytes == 0 ? PACE_TURN : (uint64_t)test_bytes * PAUSE_WORK_PER_TEST_BYTE;
    checks->pace = (struct pace){note_work, is_stopped, checks};
    checks->work = work;
}
