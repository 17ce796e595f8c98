/* test_storage_log_journal.c: small writes of the log go to the journal, and are as good as those in LMDB:
 * durable when they return, read, followed by others, found at the next start.
 */
#include "log_scrub.h"
#include "storage_journal_testing.h"
#include "unit_test.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The next write of a record reaches the disk, and says that there was no room. */
static bool record_lies;

ssize_t pwrite(int file, const void *bytes, size_t size, off_t offset)
{
    ssize_t result = syscall(SYS_pwrite64, file, bytes, size, offset);
    char link[64], path[4096] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (record_lies && readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/journal") != NULL) {
        record_lies = false;
        errno = ENOSPC;
        return -1;
    }
    return result;
}

TEST_IN_DIRECTORY(small_writes_go_to_the_journal_and_then_to_the_tables_together)
{
    struct log_store *store = open_log(*state);
    uint64_t most = 0, emptied = 0, before = 0;
    for (uint64_t index = 1; index <= 100; index++) {
        append_with_hint(store, index, 1, index - 1);
        const uint64_t now = journaled(store);
        emptied += now < before ? 1 : 0;
        most = now > most ? now : most;
        before = now;
        assert_int_equal(testing_log_state(store).last.index, index);
        assert_int_equal(testing_log_state(store).commit_hint, index - 1);
    }
    assert_in_range(most, 5, 16); /* blocks of 4096 in 64 KiB */
    assert_in_range(emptied, 5, 30);
    assert_int_equal(read_all(store, 1, 100).count, 100);
    assert_int_equal(read_all(store, 97, 99).count, 3);
    log_store_close(store);
}

/* Compaction goes by the bytes of the log: were blocks counted, it would drop what a member soon needs. */
TEST_IN_DIRECTORY(blocks_that_are_not_full_do_not_make_the_log_larger)
{
    struct log_store *store = open_log(*state);
    struct log_store_usage usage;
    struct storage_error error = {{0}};
    uint8_t bytes[100];
    for (uint64_t index = 1; index <= 5; index++) {
        const struct log_entry entry = make_entry(index, 1, bytes, sizeof bytes);
        assert_ok(log_store_write(store, &(struct log_write){.entries = &entry, .entries_count = 1}, &error),
                  error);
    }
    log_store_get_usage(store, &usage);
    assert_true(usage.journal_entries_count >= 4);
    assert_in_range(usage.entries_bytes, 500, 5000); /* a page of the tables may count whole */
    log_store_close(store);
}

TEST_IN_DIRECTORY(what_is_in_the_journal_is_there_at_the_next_start)
{
    struct storage_error error = {{0}};
    for (uint64_t index = 1; index <= 60; index++) {
        struct log_store *store = open_log(*state); /* the process died after each write ... */
        assert_int_equal(testing_log_state(store).last.index, (index - 1) * 2);
        assert_int_equal(journaled(store), 0);
        append(store, index * 2 - 1, index);
        const struct log_hard_state hard_state = {.term = index + 1, .vote = index};
        const struct log_write write = {.hard_state = &hard_state};
        assert_ok(log_store_write(store, &write, &error), error);
        append(store, index * 2, index);
        log_store_close(store); /* ... for this brings nothing to the tables */
        store = open_log(*state);
        assert_int_equal(testing_log_state(store).hard_state.term, index + 1);
        assert_int_equal(testing_log_state(store).hard_state.vote, index);
        log_store_close(store);
    }
    struct log_store *store = open_log(*state);
    const struct seen seen = read_all(store, 1, 120);
    assert_int_equal(seen.count, 120);
    assert_int_equal(seen.terms[119], 60);
    log_store_close(store);
}

TEST_IN_DIRECTORY(entries_that_are_replaced_are_so_wherever_they_are)
{
    struct log_store *store = open_log(*state);
    for (uint64_t term = 1; term <= 40; term++) {
        const uint64_t first = testing_log_state(store).last.index < 9 ? 1 : term % 9 + 1;
        for (uint64_t index = first; index <= first + term % 7 + 3; index++) {
            append(store, index, term);
        }
        const uint64_t last = testing_log_state(store).last.index;
        const struct seen seen = read_all(store, 1, last + 5);
        assert_int_equal(seen.count, last);
        for (uint64_t i = first; i <= last; i++) {
            assert_int_equal(seen.terms[i - 1], term);
        }
        if (term % 5 == 0) {
            log_store_close(store);
            store = open_log(*state);
            assert_int_equal(testing_log_state(store).last.index, last);
            assert_int_equal(read_all(store, 1, last).terms[last - 1], term);
        }
    }
    log_store_close(store);
}

/* log_store.h allows it: 2, 3, and another 3. */
TEST_IN_DIRECTORY(a_write_that_replaces_its_own_entries_is_as_good)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    append(store, 1, 1);
    append(store, 2, 1);
    uint8_t bytes[3][6000];
    const struct log_entry entries[] = {make_entry(3, 1, bytes[0], size_of(3)),
                                        make_entry(4, 1, bytes[1], size_of(4)),
                                        make_entry(4, 2, bytes[2], size_of(4))};
    const struct log_write write = {.entries = entries, .entries_count = 3};
    assert_ok(log_store_write(store, &write, &error), error);
    append(store, 5, 2);
    log_store_close(store);
    store = open_log(*state);
    const struct seen seen = read_all(store, 1, 5);
    assert_int_equal(seen.count, 5);
    assert_int_equal(seen.terms[3], 2);
    log_store_close(store);
}

TEST_IN_DIRECTORY(what_is_not_small_or_does_more_goes_to_the_tables_with_the_rest)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    static uint8_t bytes[100000];
    uint64_t index = 1;
    append(store, index++, 1); /* the first one tells the tables of the journal */
    for (int i = 0; i < 4; i++) {
        append(store, index++, 1);
        append(store, index++, 1);
        assert_int_equal(journaled(store), 2);
        const struct log_identity identity = {.node_id = 1, .disk_id = 2};
        const struct log_entry large = {
            .id = {.term = 1, .index = index}, .bytes = bytes, .size = sizeof bytes};
        const struct log_write writes[] = {
            {.entries = &large, .entries_count = 1},
            {.identity = &identity},
            {.compact_to = index - 2, .compact_entries_max = 100},
            {.commit_hint = index - 1},
        };
        assert_ok(log_store_write(store, &writes[i], &error), error);
        assert_int_equal(journaled(store), 0);
        index += i == 0 ? 1 : 0;
        assert_int_equal(testing_log_state(store).last.index, index - 1);
    }
    assert_int_equal(testing_log_state(store).base.index, index - 4);
    log_store_close(store);
}

TEST_IN_DIRECTORY(an_install_counts_with_what_is_in_the_journal)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    for (uint64_t index = 1; index <= 10; index++) {
        append(store, index, 3);
    }
    assert_true(journaled(store) > 0);
    const struct log_hard_state hard_state = {.term = 3, .vote = 1};
    const struct log_install install = {
        .map_generation = 2, .base = {.term = 3, .index = 8}, .hard_state = &hard_state};
    assert_ok(log_store_install(store, &install, &error), error);
    assert_int_equal(testing_log_state(store).last.index, 10); /* they go on from entry 8 */
    assert_int_equal(read_all(store, 9, 10).count, 2);
    append(store, 11, 3);
    log_store_close(store);
    store = open_log(*state);
    assert_int_equal(testing_log_state(store).base.index, 8);
    assert_int_equal(read_all(store, 9, 11).count, 3);
    log_store_close(store);
}

/* Pitfall 17: it may be there, and would be found after a crash: nothing may be written as if it were not. */
TEST_IN_DIRECTORY(pitfall_17_a_record_of_unknown_outcome_ends_the_writing)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    append(store, 1, 1);
    append(store, 2, 1);
    uint8_t bytes[10] = {0};
    const struct log_entry entry = {.id = {.term = 1, .index = 3}, .type = 2, .bytes = bytes, .size = 10};
    const struct log_write write = {.entries = &entry, .entries_count = 1};
    record_lies = true;
    assert_int_equal(log_store_write(store, &write, &error), STORAGE_FAILED);
    assert_int_equal(log_store_write(store, &write, &error), STORAGE_FAILED);
    assert_non_null(strstr(error.text, "earlier write failed"));
    log_store_close(store);
    store = open_log(*state);
    assert_int_equal(testing_log_state(store).last.index, 3);
    log_store_close(store);
}

TEST_IN_DIRECTORY(a_full_part_is_moved_while_the_other_one_is_written)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    uint64_t moved = 0, index = 1;
    for (; index <= 200; index++) {
        append(store, index, 1);
        if (log_store_wants_move(store) && index % 3 == 0) {
            const uint64_t before = journaled(store);
            assert_ok(log_store_move_journal(store, &(struct log_write){0}, &error), error);
            assert_false(log_store_wants_move(store));
            assert_in_range(journaled(store), 0, before - 1);
            moved++;
        }
        assert_int_equal(read_all(store, 1, index).count, index);
        if (index % 17 == 0) { /* a crash, with records in one part or in both */
            log_store_close(store);
            store = open_log(*state);
            assert_int_equal(testing_log_state(store).last.index, index);
        }
    }
    assert_true(moved > 10);
    log_store_close(store);
}

TEST_IN_DIRECTORY(a_move_drops_old_entries_too)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    uint64_t index = 0;
    uint64_t base = 0;
    while (index < 100) {
        append(store, ++index, 1);
        assert_int_equal(testing_log_state(store).base.index, base); /* a write in between leaves it */
        if (log_store_wants_move(store)) {
            const struct log_write compaction = {.compact_to = index - 1, .compact_entries_max = 3};
            assert_ok(log_store_move_journal(store, &compaction, &error), error);
            base += 3;
            assert_int_equal(testing_log_state(store).base.index, base);
            assert_int_equal(testing_log_state(store).last.index, index);
            assert_int_equal(read_all(store, base + 1, index).count, index - base);
        }
    }
    assert_true(base > 10);
    log_store_close(store);
    store = open_log(*state);
    assert_int_equal(testing_log_state(store).base.index, base);
    assert_int_equal(read_all(store, base + 1, index).count, index - base);
    log_store_close(store);
}

TEST_IN_DIRECTORY(a_scrub_finds_nothing_wrong)
{
    struct log_store *store = open_log(*state);
    for (uint64_t index = 1; index <= 20; index++) {
        append(store, index, 1);
        struct log_scrub_slice slice = {0};
        log_scrub_run(store, 0, UINT64_MAX, &slice);
        assert_false(slice.is_damaged);
    }
    log_store_close(store);
}

/* ---- readers while it is written ---- */

struct reading {
    struct log_store *store;
    atomic_bool ends;
    uint64_t reads;
};

static void *move_on(void *context)
{
    struct reading *reading = context;
    while (!atomic_load(&reading->ends)) {
        struct storage_error error = {{0}};
        const uint64_t last = testing_log_state(reading->store).last.index;
        const struct log_write compaction = {.compact_to = last > 100 ? last - 100 : 0,
                                             .compact_entries_max = 20};
        enum storage_status status = log_store_move_journal(reading->store, &compaction, &error);
        assert(status == STORAGE_OK);
    }
    return NULL;
}

struct run {
    uint64_t next, term;
};

/* Terms never fall from one entry to the next: else two states of the log were mixed. */
static void check_run(void *context, const struct log_entry *entry)
{
    struct run *run = context;
    uint8_t bytes[6000];
    const struct log_entry made =
        make_entry(entry->id.index, entry->id.term, bytes, size_of(entry->id.index));
    assert(entry->id.index == run->next && entry->id.term >= run->term);
    assert(entry->size == made.size && memcmp(entry->bytes, bytes, made.size) == 0);
    run->next++;
    run->term = entry->id.term;
}

static void *read_on(void *context)
{
    struct reading *reading = context;
    while (!atomic_load(&reading->ends)) {
        struct storage_error error = {{0}};
        const uint64_t last = testing_log_state(reading->store).last.index;
        struct run run = {.next = last > 30 ? last - 30 : 1};
        const uint64_t first = run.next;
        if (last > 0) {
            enum storage_status status =
                log_store_read(reading->store, first, last, 50000, check_run, &run, &error);
            assert(status == STORAGE_OK);
            reading->reads++;
        }
    }
    return NULL;
}

TEST_IN_DIRECTORY(readers_see_one_state_of_the_log_while_it_is_written_and_moved)
{
    struct reading reading = {.store = open_log(*state)};
    pthread_t reader, mover;
    assert_int_equal(pthread_create(&reader, NULL, read_on, &reading), 0);
    assert_int_equal(pthread_create(&mover, NULL, move_on, &reading), 0);
    uint64_t index = 0;
    for (uint64_t term = 1; term <= 150; term++) {
        index = index > 5 ? index - term % 5 : index;
        for (uint64_t i = 0; i < 12; i++) {
            append(reading.store, ++index, term);
        }
    }
    atomic_store(&reading.ends, true);
    assert_int_equal(pthread_join(reader, NULL), 0);
    assert_int_equal(pthread_join(mover, NULL), 0);
    assert_true(reading.reads > 0);
    log_store_close(reading.store);
}
