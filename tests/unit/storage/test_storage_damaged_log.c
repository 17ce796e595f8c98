/* test_storage_damaged_log.c: whatever fault its files have, a log has its vote and its entries, or says that
 * it is damaged, or is in doubt about its last record. */
#include "disk_faults.h"
#include "storage_journal_testing.h"
#include "unit_test.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TERM = 4, VOTE = 3, ENTRIES = 120, BLOCK = 4096, FAULTS = 400 };

static void vote(struct log_store *store, uint64_t term)
{
    struct storage_error error = {{0}};

    assert_ok(log_store_write(store, &(struct log_write){.hard_state = &(struct log_hard_state){term, VOTE}},
                              &error),
              error);
}

/* False: it has met damage. */
static bool is_well(enum storage_status status, const struct storage_error *error)
{
    if (status != STORAGE_CORRUPT) {
        assert_ok(status, *error);
    }
    return status == STORAGE_OK;
}

static bool try_open(const char *directory, struct log_store **store)
{
    struct storage_error error = {{0}};
    const struct log_store_options options = {.directory = directory,
                                              .map_bytes = (size_t)1 << 36,
                                              .reserve_bytes = TESTING_RESERVE_BYTES,
                                              .journal_bytes = TESTING_JOURNAL_BYTES,
                                              .has_other_copies = true};

    return is_well(log_store_open(&options, store, &error), &error);
}

/* The log ends with a vote, so no fault may take an entry unnoticed. */
static enum fault_outcome look_at_log(struct log_store *store, uint64_t base)
{
    const struct log_store_state state = testing_log_state(store);
    struct storage_error error = {{0}};
    struct seen seen = {.first = base + 1};

    if (state.hard_state.term != TERM + 1 || state.hard_state.vote != VOTE || state.last.index != ENTRIES ||
        state.base.index != base) {
        return FAULT_WRONG;
    }
    if (!is_well(log_store_read(store, base + 1, ENTRIES, SIZE_MAX, see, &seen, &error), &error)) {
        return FAULT_FOUND;
    }
    return seen.count == ENTRIES - base ? FAULT_HARMLESS : FAULT_WRONG;
}

static enum fault_outcome look(void *context, uint64_t seed)
{
    static const char *const FILES[] = {"copy/data.mdb", "copy/data.mdb", "copy/data.mdb", "copy/journal-1",
                                        "copy/journal-2"};
    const struct log_write compaction = {.compact_to = ENTRIES / 2, .compact_entries_max = ENTRIES / 2};
    const bool is_running = seed % 2 == 0;
    struct storage_error error = {{0}};
    struct log_store *store = NULL;

    assert_int_equal(chdir(context), 0);
    disk_faults_copy("sound", "copy");
    assert_true(!is_running || try_open("copy", &store));
    disk_faults_damage(FILES[seed % 5], &seed);
    if (!is_running && !try_open("copy", &store)) {
        return FAULT_FOUND;
    }
    const enum fault_outcome before = look_at_log(store, 0);
    if (before == FAULT_WRONG || !is_well(log_store_write(store, &compaction, &error), &error)) {
        return before == FAULT_WRONG ? before : FAULT_FOUND;
    }
    log_store_close(store);
    const enum fault_outcome after = try_open("copy", &store) ? look_at_log(store, ENTRIES / 2) : FAULT_FOUND;
    return after == FAULT_HARMLESS ? before : after;
}

TEST_IN_DIRECTORY(no_fault_takes_a_vote_or_an_entry_unnoticed)
{
    char *sound = temp_directory_join(*state, "sound");

    assert_int_equal(mkdir(sound, 0700), 0);
    struct log_store *store = open_log(sound);
    for (uint64_t i = 0; i < ENTRIES; i++) {
        if (i % (ENTRIES / TERM) == 0) {
            vote(store, 1 + i * TERM / ENTRIES);
        }
        append(store, i + 1, 1 + i * TERM / ENTRIES);
    }
    vote(store, TERM + 1);
    log_store_close(store);
    disk_faults_try_all(look, *state, disk_faults_count(FAULTS));
    free(sound);
}

static void flip_in_first_record(const char *directory, off_t byte)
{
    char *path = temp_directory_join(directory, "journal-1");
    const int file = open(path, O_RDWR | O_CLOEXEC);
    uint8_t value = 0;

    assert_int_equal(pread(file, &value, 1, BLOCK + byte), 1);
    value ^= (uint8_t)(1U << byte % 8);
    assert_int_equal(pwrite(file, &value, 1, BLOCK + byte), 1);
    (void)close(file);
    free(path);
}

static uint64_t doubt_after_start(const char *directory)
{
    struct log_store *store = open_log(directory);
    const uint64_t term = testing_log_state(store).doubt_term;

    log_store_close(store);
    return term;
}

TEST_IN_DIRECTORY(a_last_record_that_cannot_be_read_leaves_a_doubt_until_it_is_ended)
{
    struct storage_error error = {{0}};

    for (off_t byte = 0; byte < 100; byte++) {
        struct log_store *store = open_log(*state);

        assert_ok(log_store_write(store,
                                  &(struct log_write){.ends_doubt = true,
                                                      .hard_state = &(struct log_hard_state){TERM, VOTE}},
                                  &error),
                  error);
        assert_int_equal(testing_log_state(store).doubt_term, 0);
        append(store, 1, TERM);
        assert_int_equal(journaled(store), 1);
        log_store_close(store);
        flip_in_first_record(*state, byte);
        assert_int_equal(doubt_after_start(*state), TERM);
        assert_int_equal(doubt_after_start(*state), TERM);
    }
    struct log_store *store = open_log(*state);
    assert_ok(log_store_write(store, &(struct log_write){.ends_doubt = true}, &error), error);
    append(store, 1, TERM);
    log_store_close(store);
    assert_int_equal(doubt_after_start(*state), 0);
}

TEST_IN_DIRECTORY(the_records_of_an_earlier_journal_are_no_reason_for_doubt)
{
    for (uint64_t round = 0, index = 1; round < 4; round++) {
        struct log_store *store = open_log(*state);

        assert_int_equal(testing_log_state(store).doubt_term, 0);
        vote(store, TERM);
        for (uint64_t i = round; i < 3; i++) {
            append(store, index++, TERM);
        }
        log_store_close(store);
    }
    assert_int_equal(doubt_after_start(*state), 0);
}
