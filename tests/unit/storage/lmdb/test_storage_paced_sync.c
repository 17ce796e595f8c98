/* test_storage_paced_sync.c: large checkpoints and moves of the journal go to the disk bit by bit.
 * sync_file_range() is defined here in place of the C library's.
 */
#include "log_store_internal.h"
#include "map_internal.h"
#include "storage_testing.h"
#include "unit_test.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <time.h>

enum { KEYS = 3000, VALUE_BYTES = 4000, SLICES_MAX = 128 };

/* What the slices met, and what is done to them. */
static struct {
    uint32_t count;
    uint32_t syncs;
    off_t end, first_end; /* of the last sync, and of the first */
    int fails_at;         /* this one, from 1 on; 0: none */
    int error;
    bool cannot;       /* there are none on this system */
    uint32_t hurry_at; /* from this one on all is urgent; 0: never */
    struct paced_sync *sync;
    uint32_t due[SLICES_MAX];       /* what is made due at each slice, if not 0 */
    uint64_t paused_us[SLICES_MAX]; /* before each */
    void (*on_first)(void);         /* called at the first slice; NULL: nothing */
} slices;

int sync_file_range(int file, off_t offset, off_t size, unsigned flags)
{
    (void)file;
    if (flags == 0) { /* can it be done at all? */
        errno = slices.cannot ? ENOSYS : 0;
        return slices.cannot ? -1 : 0;
    }
    assert_int_equal(flags, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
    if (offset == 0) {
        slices.syncs++;
        slices.end = 0;
    }
    assert_int_equal(offset, slices.end); /* none is left out */
    if (slices.count < SLICES_MAX) {
        slices.paused_us[slices.count] = atomic_load(&slices.sync->paused_us);
        if (slices.due[slices.count] != 0) {
            atomic_store(&slices.sync->part_due, slices.due[slices.count]);
        }
    }
    slices.end = offset + size;
    slices.first_end = slices.syncs == 1 ? slices.end : slices.first_end;
    slices.count++;
    if ((int)slices.count == slices.fails_at) {
        errno = slices.error;
        return -1;
    }
    if (slices.count == 1 && slices.on_first != NULL) {
        slices.on_first();
    }
    if (slices.count == slices.hurry_at) {
        atomic_store(&slices.sync->part_due, PACED_SYNC_WHOLE);
    }
    const struct timespec disk = {.tv_nsec = 1000000};
    return slices.syncs > 1 ? 0 : nanosleep(&disk, NULL); /* after a checkpoint there is next to nothing */
}

static struct map *open_map(const char *directory, bool paces_syncs)
{
    const struct map_options options = {.directory = directory,
                                        .map_bytes = TESTING_MAP_BYTES,
                                        .hash_seed = 42,
                                        .buffer_bytes_max = 64 * 1024 * 1024,
                                        .paces_syncs = paces_syncs};
    struct map *map = NULL;
    struct storage_error error = {{0}};
    assert_ok(map_open(&options, &map, &error), error);
    memset(&slices, 0, sizeof slices);
    return map;
}

static struct map_checkpoint *fill_and_freeze(struct map *map, int keys)
{
    static uint8_t value[VALUE_BYTES];
    for (int i = 0; i < keys; i++) {
        char key[16];
        int size = snprintf(key, sizeof key, "key:%d", i);
        testing_put(map, key, (size_t)size, value, sizeof value, 0);
    }
    struct map_checkpoint *checkpoint = map_freeze(map);
    slices.sync = &checkpoint->sync;
    return checkpoint;
}

TEST_IN_DIRECTORY(a_large_checkpoint_is_written_in_slices_with_pauses)
{
    struct map *map = open_map(*state, true);
    struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
    struct storage_error error = {{0}};
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    assert_true(slices.first_end >= (off_t)KEYS * VALUE_BYTES);
    assert_true(slices.count >= KEYS * VALUE_BYTES / (1024 * 1024));
    assert_true(map_checkpoint_paused_ms(checkpoint) >= slices.count); /* at least as long as the disk took */
    map_checkpoint_finish(map, checkpoint);
    testing_assert_counts(map);
    map_close(map);
}

TEST_IN_DIRECTORY(there_are_no_pauses_where_it_is_due)
{
    struct map *map = open_map(*state, true);
    struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
    struct storage_error error = {{0}};
    map_checkpoint_set_part_due(checkpoint, PACED_SYNC_WHOLE);
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    assert_true(slices.count > 10);
    assert_int_equal(map_checkpoint_paused_ms(checkpoint), 0);
    map_checkpoint_finish(map, checkpoint);

    map_close(map);
}

/* A checkpoint computes for a while before it has anything to write. What has become due until then is not
 * written all at once, and what becomes due later is a part of what the last one wrote. */
TEST_IN_DIRECTORY(it_keeps_pace_with_what_becomes_due)
{
    struct map *map = open_map(*state, true);
    struct storage_error error = {{0}};
    for (int round = 0; round < 4; round++) {
        struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
        memset(slices.due, 0, sizeof slices.due);
        slices.count = 0;
        slices.syncs = 0;
        map_checkpoint_set_part_due(checkpoint, PACED_SYNC_WHOLE / 2);
        slices.due[2] = round < 3 ? 0 : PACED_SYNC_WHOLE * 3 / 4; /* half of the rest */
        assert_ok(map_checkpoint_write(checkpoint, &error), error);
        assert_in_range(slices.count, 13, SLICES_MAX);
        assert_true(slices.paused_us[1] > 0 && slices.paused_us[2] > slices.paused_us[1]);
        if (round == 3) { /* the file has its size since the second */
            const uint64_t half = checkpoint->sync.slices_before / 2;
            assert_in_range(half, 6, SLICES_MAX);
            for (uint64_t i = 4; i < half; i++) {
                assert_int_equal(slices.paused_us[i], slices.paused_us[3]);
            }
            assert_true(slices.paused_us[half + 2] > slices.paused_us[3]);
        }
        map_checkpoint_finish(map, checkpoint);
    }
    map_close(map);
}

/* What the last one wrote says nothing of what is beyond that. */
TEST_IN_DIRECTORY(a_large_one_after_a_small_one_keeps_pace_too)
{
    struct map *map = open_map(*state, true);
    struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
    struct storage_error error = {{0}};
    checkpoint->sync.slices_before = 1;
    slices.due[1] = PACED_SYNC_WHOLE - 1; /* nearly all */
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    assert_in_range(slices.count, 13, SLICES_MAX);
    for (size_t i = 4; i < 10; i++) {
        assert_int_equal(slices.paused_us[i], slices.paused_us[3]);
    }
    map_checkpoint_finish(map, checkpoint);
    map_close(map);
}

TEST_IN_DIRECTORY(it_may_become_due_meanwhile)
{
    struct map *map = open_map(*state, true);
    struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
    struct storage_error error = {{0}};
    slices.hurry_at = 1;
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    assert_true(slices.count > 10);
    assert_int_equal(map_checkpoint_paused_ms(checkpoint), 0);
    map_checkpoint_finish(map, checkpoint);
    map_close(map);
}

TEST_IN_DIRECTORY(small_checkpoints_and_other_maps_are_synced_at_once)
{
    struct map *map = open_map(*state, true);
    struct map_checkpoint *checkpoint = fill_and_freeze(map, 100);
    struct storage_error error = {{0}};
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    map_checkpoint_finish(map, checkpoint);
    assert_int_equal(slices.count, 0);
    map_close(map);
    map = open_map(*state, false);
    checkpoint = fill_and_freeze(map, KEYS);
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    map_checkpoint_finish(map, checkpoint);
    assert_int_equal(slices.count, 0);
    map_close(map);
}

/* The kernel tells an error once: whoever is told must not go on (pitfall 17). */
TEST_IN_DIRECTORY(pitfall_17_an_error_of_a_slice_is_an_error_of_the_commit)
{
    static const int errors[] = {EIO, ENOSPC, EDQUOT, ENODATA, ETIMEDOUT, ENOLINK, EINVAL};
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        char path[4096];
        snprintf(path, sizeof path, "%s/%zu", (const char *)*state, i);
        struct map *map = open_map(path, true);
        struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
        struct storage_error error = {{0}};
        slices.fails_at = 5;
        slices.error = errors[i];
        assert_int_not_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
        assert_int_equal(slices.count, 5);
        map_close(map);
    }
}

TEST_IN_DIRECTORY(where_there_are_no_slices_the_sync_is_as_it_was)
{
    struct map *map = open_map(*state, true);
    struct map_checkpoint *checkpoint = fill_and_freeze(map, KEYS);
    struct storage_error error = {{0}};
    slices.cannot = true;
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    assert_int_equal(slices.count, 0);
    map_checkpoint_finish(map, checkpoint);
    testing_assert_counts(map);
    map_close(map);
}

/* ---- the log ---- */

enum { SMALL_ENTRIES = 500, SMALL_ENTRY_BYTES = 200, LARGE_ENTRY_BYTES = 5 * 1000 * 1000 };

static struct {
    struct log_store *store;
    uint64_t last;
    pthread_t thread;
} written;

static void append(size_t count, uint32_t bytes)
{
    static uint8_t payload[LARGE_ENTRY_BYTES];
    struct log_entry entries[SMALL_ENTRIES];
    for (size_t i = 0; i < count; i++) {
        entries[i] =
            (struct log_entry){.id = {1, ++written.last}, .type = 2, .bytes = payload, .size = bytes};
    }
    const struct log_write write = {.entries = entries, .entries_count = count};
    struct storage_error error = {{0}};
    assert_ok(log_store_write(written.store, &write, &error), error);
}

/* A part of its journal is full of small entries, which are copied. */
static void open_full_log(const char *directory)
{
    const struct log_store_options options = {.directory = directory,
                                              .map_bytes = TESTING_MAP_BYTES,
                                              .reserve_bytes = 32 * 1024 * 1024,
                                              .journal_bytes = 8 * 1024 * 1024,
                                              .paces_moves = true};
    struct storage_error error = {{0}};
    written.last = 0;
    assert_ok(log_store_open(&options, &written.store, &error), error);
    while (!log_store_wants_move(written.store)) {
        append(SMALL_ENTRIES, SMALL_ENTRY_BYTES);
    }
    memset(&slices, 0, sizeof slices);
    slices.sync = &written.store->move_sync;
}

static void move_journal(void)
{
    const struct log_write nothing = {0};
    struct storage_error error = {{0}};
    assert_ok(log_store_move_journal(written.store, &nothing, &error), error);
    assert_false(log_store_wants_move(written.store));
    assert_true(slices.count > 3);
}

TEST_IN_DIRECTORY(a_move_of_the_journal_is_written_in_slices_with_pauses)
{
    open_full_log(*state);
    move_journal();
    assert_true(atomic_load(&written.store->move_sync.paused_us) >= slices.count * 1000);
    log_store_close(written.store);
}

static void *append_large(void *context)
{
    (void)context;
    append(1, LARGE_ENTRY_BYTES); /* more than a part of the journal has */
    return NULL;
}

static void begin_to_append_large(void)
{
    assert_int_equal(pthread_create(&written.thread, NULL, append_large, NULL), 0);
    while (atomic_load(&written.store->move_sync.part_due) != PACED_SYNC_WHOLE) {
        (void)sched_yield();
    }
}

TEST_IN_DIRECTORY(a_move_has_no_pauses_while_somebody_waits_for_it)
{
    open_full_log(*state);
    slices.on_first = begin_to_append_large;
    move_journal();
    assert_int_equal(atomic_load(&written.store->move_sync.paused_us), 0);
    assert_int_equal(pthread_join(written.thread, NULL), 0);
    struct log_store_state now;
    log_store_get_state(written.store, &now);
    assert_int_equal(now.last.index, written.last);
    log_store_close(written.store);
}
