/* test_storage_map_page_cache.c: what the kernel has of the map in memory. What a large checkpoint replaced
 * is dropped, but not before everybody reads what took its place. Cold keys bring little but their own pages.
 * madvise() is defined here in place of the C library's. */
#include "map_internal.h"
#include "map_pages.h"
#include "map_snapshot.h"
#include "storage_testing.h"
#include "unit_test.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { KEYS = 20000 };

static size_t dropped_bytes;

int madvise(void *address, size_t size, int advice)
{
    dropped_bytes += advice == MADV_PAGEOUT ? size : 0;
    return (int)syscall(SYS_madvise, address, size, advice);
}

static void put_keys(struct map *map, int count)
{
    char key[32];
    for (int i = 0; i < count; i++) {
        (void)snprintf(key, sizeof key, "key:%d", i);
        testing_put_text(map, key, "a value of fifty bytes, or a few less or even more", 0);
    }
}

/* As the replica does it after each checkpoint. */
static void reserve_room(struct map *map)
{
    struct storage_error error = {{0}};
    struct map_room room;
    map_get_room_wanted(map, &room);
    assert_ok(map_reserve_room(map, &room, &error), error);
}

TEST_IN_DIRECTORY(pages_are_dropped_when_the_map_reads_others)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct storage_error error = {{0}};
    put_keys(map, KEYS);
    testing_checkpoint(map);
    reserve_room(map);
    put_keys(map, KEYS);
    const size_t leaves_bytes = map->store->parts[0].data_leaves * map->store->page_bytes;
    struct map_checkpoint *checkpoint = map_freeze(map);
    dropped_bytes = 0;
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    assert_int_equal(dropped_bytes, 0);
    map_checkpoint_finish(map, checkpoint);
    assert_int_equal(dropped_bytes, 0);
    reserve_room(map);
    assert_in_range(dropped_bytes, leaves_bytes, 3 * leaves_bytes);
    dropped_bytes = 0;
    reserve_room(map); /* once */
    assert_int_equal(dropped_bytes, 0);
    testing_assert_counts(map);
    map_close(map);
}

TEST_IN_DIRECTORY(pages_that_a_snapshot_reads_are_kept)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct storage_error error = {{0}};
    struct map_snapshot *snapshot = NULL;
    put_keys(map, KEYS);
    testing_checkpoint(map);
    reserve_room(map);
    assert_ok(map_snapshot_open(map, &snapshot, &error), error);
    put_keys(map, KEYS);
    testing_checkpoint(map);
    dropped_bytes = 0;
    reserve_room(map);
    assert_int_equal(dropped_bytes, 0);
    map_snapshot_close(snapshot);
    reserve_room(map);
    assert_true(dropped_bytes > 0);
    map_close(map);
}

TEST_IN_DIRECTORY(small_checkpoints_drop_nothing)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    put_keys(map, KEYS);
    testing_checkpoint(map);
    reserve_room(map);
    dropped_bytes = 0;
    put_keys(map, 100);
    testing_checkpoint(map);
    reserve_room(map);
    assert_int_equal(dropped_bytes, 0);
    map_close(map);
}

/* Of the map's file; first drops them all from memory, if asked to. */
static size_t count_pages_in_memory(const char *directory, bool drops)
{
    char path[PATH_MAX];
    struct stat information;
    (void)snprintf(path, sizeof path, "%s/data.mdb", directory);
    const int file = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(fstat(file, &information), 0);
    if (drops) {
        assert_int_equal(fdatasync(file), 0);
        assert_int_equal(posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED), 0);
    }
    const size_t size = (size_t)information.st_size, page = (size_t)getpagesize();
    unsigned char *const answers = calloc(size / page + 1, 1);
    void *const memory = mmap(NULL, size, PROT_READ, MAP_SHARED, file, 0);
    assert_true(answers != NULL && memory != MAP_FAILED && mincore(memory, size, answers) == 0);
    size_t count = 0;
    for (size_t i = 0; i < size / page; i++) {
        count += answers[i] & 1;
    }
    munmap(memory, size);
    free(answers);
    close(file);
    return count;
}

/* Also where the kernel would take the reads for those of somebody who goes through the file. */
TEST_IN_DIRECTORY(cold_keys_bring_little_but_their_own_pages)
{
    enum { READ_KEYS = 20, APART = 50 /* about the keys of a page */, PAGES_PER_KEY = 2 };
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct map_task waiter = {.bytes_max = 1 << 20, .checks_all = true};
    struct map_value value;
    char key[32];
    put_keys(map, KEYS);
    testing_checkpoint(map);
    map_close(map);
    if (count_pages_in_memory(*state, true) > 0) {
        skip(); /* the file system is in memory */
    }
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    map->store->checks.mode = PAGE_CHECKS_COLD_DATA;
    (void)map_set_task(map, &waiter);
    usleep(20 * 1000); /* the disk may still read what nobody waits for: here, after the file was opened */
    const size_t before = count_pages_in_memory(*state, false);
    for (int i = 0; i < READ_KEYS; i++) {
        const size_t size = (size_t)snprintf(key, sizeof key, "key:%d", 5000 + i * APART);
        for (int tries = 0; !map_get(map, 0, (const uint8_t *)key, size, &value); tries++) {
            assert_true(waiter.stop == TASK_MISSED_PAGE && tries < 5);
            page_list_read(&waiter.missing, map_file(map));
            page_list_deinit(&waiter.missing);
            waiter.stop = TASK_GOES_ON;
        }
    }
    usleep(20 * 1000);
    assert_in_range(count_pages_in_memory(*state, false) - before, READ_KEYS / 2, READ_KEYS * PAGES_PER_KEY);
    map_close(map);
}

TEST_IN_DIRECTORY(checks_end_when_no_page_is_missing_any_more)
{
    enum { LOOKUPS_MAX = 1000000 };
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct page_checks *checks = &map->store->checks;
    struct map_task waiter = {0};
    struct map_value value;
    put_keys(map, KEYS);
    testing_checkpoint(map);
    checks->mode = PAGE_CHECKS_COLD_DATA;
    checks->checked_until_ms = UINT64_MAX / 2;
    (void)map_set_task(map, &waiter);
    for (int i = 0; page_checks_begin(checks); i++) {
        assert_true(i < LOOKUPS_MAX && map_get(map, 0, (const uint8_t *)"key:1", 5, &value));
        page_cache_forget(&checks->cache); /* as with many different keys */
    }
    map_close(map);
}
