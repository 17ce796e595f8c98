/* test_storage_map_pages.c: lookups with a task touch no page that is not in memory. Here such pages are
 * protected, so a lookup that touches one crashes. */
#include "lmdb_tree.h"
#include "map_internal.h"
#include "map_pages.h"
#include "map_walk.h"
#include "storage_testing.h"
#include "storage_trees.h"
#include "unit_test.h"

#include <sys/mman.h>
#include <unistd.h>

enum { KEYS = 6000, PAGE = 4096, LARGE_BYTES = 100 * PAGE, LONG_KEY_BYTES = 9000, KEYS_OF_ONE_TIME = 1500 };

static uint8_t filling[LARGE_BYTES];

static size_t name_key(char name[32], int number)
{
    return (size_t)snprintf(name, 32, "key:%d", number);
}

/* Half of the keys share their expiry with many others. Each tenth value has pages of its own. The index has
 * outdated rows. */
static struct map *open_map(const char *directory, enum page_checks_mode checks)
{
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);
    struct storage_error error = {{0}};
    char name[32];
    for (int i = 0; i < KEYS; i++) {
        testing_put(map, name, name_key(name, i), filling, i % 10 == 0 ? 2500 : 100,
                    (uint64_t)(i < KEYS / 2 ? 1 + i / KEYS_OF_ONE_TIME : i));
    }
    testing_put(map, "large", 5, filling, LARGE_BYTES, 1);
    testing_put(map, filling, LONG_KEY_BYTES, filling, 5000, KEYS - 100);
    testing_begin(map);
    map_set_rules_version(map, OUTDATED_RULES_VERSION);
    map_end_entry(map, 1);
    testing_checkpoint(map);
    testing_put(map, "large", 5, filling, LARGE_BYTES, 0);
    testing_put(map, filling, LONG_KEY_BYTES, filling, 5000, 0);
    testing_checkpoint(map);
    assert_int_equal(map->store->reading.outdated[0].records_count, 2);
    map_close(map);
    const struct map_options options = {.directory = directory,
                                        .map_bytes = TESTING_MAP_BYTES,
                                        .buffer_bytes_max = 1 << 20,
                                        .checks = checks};
    assert_ok(map_open(&options, &map, &error), error);
    return map;
}

static void protect(const struct map *map, uint64_t at, uint64_t size, int access)
{
    assert_int_equal(mprotect((void *)(uintptr_t)(map->store->checks.cache.begin + at), size, access), 0);
}

static void remove_all_pages(struct map *map)
{
    page_cache_forget(&map->store->checks.cache);
    protect(map, 0, TESTING_MAP_BYTES, PROT_NONE);
}

struct disk {
    struct map *map;
    struct map_task task;
    unsigned reads_count;
    uint64_t bytes;
};

static void read_pages(struct map_task *task, bool holds_bytes)
{
    struct disk *disk = task->context;
    assert_true(holds_bytes);
    struct page_list *missing = &disk->task.missing;
    for (size_t i = 0; i < missing->count; i++) {
        protect(disk->map, missing->runs[i].at, missing->runs[i].size, PROT_READ);
    }
    map_note_read(disk->map, missing);
    disk->reads_count += missing->count > 0;
    disk->bytes += missing->bytes;
    page_list_deinit(missing);
}

static void begin(struct disk *disk, const char *directory, bool waits)
{
    *disk =
        (struct disk){.map = open_map(directory, PAGE_CHECKS_SIMULATED),
                      .task = {.bytes_max = 1 << 20, .pause = waits ? read_pages : NULL, .context = disk}};
    remove_all_pages(disk->map);
    assert_null(map_set_task(disk->map, &disk->task));
}

static void end(struct disk *disk)
{
    assert_null(map_error(disk->map));
    protect(disk->map, 0, TESTING_MAP_BYTES, PROT_READ);
    page_list_deinit(&disk->task.missing);
    map_close(disk->map);
}

/* As often as it takes. */
static size_t run(struct disk *disk, size_t (*work)(struct map *map))
{
    for (int tries = 0; tries < KEYS; tries++) {
        const size_t result = work(disk->map);
        if (disk->task.stop == TASK_GOES_ON) {
            return result;
        }
        assert_true(disk->task.missing.count > 0);
        read_pages(&disk->task, true);
        disk->task.stop = TASK_GOES_ON;
    }
    fail();
    return 0;
}

static size_t get_some(struct map *map)
{
    char name[32];
    struct map_value value;
    size_t bytes = 0;
    for (int i = 0; i < KEYS; i += 100) {
        bytes += map_get(map, 0, (const uint8_t *)name, name_key(name, i), &value) ? value.size : 0;
    }
    bytes += map_get(map, 0, (const uint8_t *)"absent", 6, &value) ? 1 : 0;
    bytes += map_look(map, 0, filling, LONG_KEY_BYTES, &value) ? value.size : 0;
    return bytes + (map_get(map, 0, (const uint8_t *)"large", 5, &value) ? value.size : 0);
}

static void count_key(void *count, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    (void)key, (void)key_size, (void)value;
    ++*(size_t *)count;
}

static size_t scan_all(struct map *map)
{
    size_t count = 0;
    (void)map_scan(map, 0, 0, SIZE_MAX, UINT64_MAX, count_key, &count);
    return count;
}

static bool wants_all(void *context, const uint8_t *key, size_t key_size)
{
    (void)context, (void)key, (void)key_size;
    return true;
}

static size_t walk_all(struct map *map)
{
    size_t count = 0;
    const struct map_walk walk = {.wants = wants_all, .visit = count_key, .context = &count};
    (void)map_walk_keys(map, &walk);
    return count;
}

TEST_IN_DIRECTORY(lookups_find_the_same_by_waiting_and_by_trying_again)
{
    for (int waits = 0; waits < 2; waits++) {
        struct disk disk;
        begin(&disk, *state, waits);
        assert_int_equal(run(&disk, get_some), KEYS / 100 * 2500 + 5000 + LARGE_BYTES);
        assert_true(waits ? disk.reads_count > KEYS / 100 : disk.reads_count <= 5); /* one for each level */
        remove_all_pages(disk.map);
        assert_int_equal(run(&disk, scan_all), KEYS + 2);
        remove_all_pages(disk.map);
        assert_int_equal(run(&disk, walk_all), KEYS + 2);
        end(&disk);
    }
}

TEST_IN_DIRECTORY(a_purge_waits_for_its_pages)
{
    struct disk disk;
    uint64_t due_ms = 0;
    begin(&disk, *state, true);
    assert_int_equal(testing_purge(disk.map, KEYS - 11, KEYS), KEYS - 10);
    assert_true(map_next_expiry(disk.map, &due_ms));
    assert_int_equal(due_ms, KEYS - 10);
    end(&disk);
}

static size_t next_expiry(struct map *map)
{
    uint64_t due_ms = 0;
    return map_next_expiry(map, &due_ms) ? due_ms : 0;
}

TEST_IN_DIRECTORY(the_next_expiry_is_found_behind_many_keys_that_have_changed)
{
    struct disk disk;
    char name[32];
    begin(&disk, *state, true);
    for (int i = 0; i < KEYS - 10; i++) {
        testing_put(disk.map, name, name_key(name, i), "stays", 5, 0);
    }
    disk.task.pause = NULL;
    remove_all_pages(disk.map);
    assert_int_equal(run(&disk, next_expiry), KEYS - 10);
    end(&disk);
}

TEST_IN_DIRECTORY(no_key_is_found_after_one_was_missed)
{
    struct disk disk;
    struct map_value value;
    begin(&disk, *state, true);
    assert_true(map_get(disk.map, 0, (const uint8_t *)"key:1", 5, &value));
    disk.task.pause = NULL;
    assert_false(map_get(disk.map, 0, (const uint8_t *)"key:5001", 8, &value));
    assert_true(map_task_is_stopped(disk.map));
    assert_false(map_get(disk.map, 0, (const uint8_t *)"key:1", 5, &value));
    end(&disk);
}

TEST_IN_DIRECTORY(a_large_value_is_preloaded_once_and_whole)
{
    struct disk disk;
    begin(&disk, *state, true);
    disk.task.checks_all = true;
    for (int replaces = 1; replaces >= 0; replaces--) {
        do {
            assert_true(map_preload(disk.map, 0, (const uint8_t *)"large", 5, replaces));
        } while (map_await_pages(disk.map));
        assert_in_range(disk.bytes - LARGE_BYTES, PAGE, 5 * PAGE);
    }
    testing_put_text(disk.map, "key:1", "in the write buffer", 0);
    remove_all_pages(disk.map);
    assert_true(map_preload(disk.map, 0, (const uint8_t *)"key:1", 5, false));
    assert_false(map_await_pages(disk.map));
    end(&disk);
}

/* LMDB trusts its pages; here they are read at moments at which it would not. */
static bool is_in_file(void *tree_pointer, const uint8_t *page, size_t size)
{
    const struct lmdb_tree *tree = tree_pointer;
    assert_true(page == tree->root ||
                (page >= tree->file && page + size <= tree->file + tree->pages_count * PAGE));
    return true;
}

TEST_IN_DIRECTORY(damaged_pages_lead_nowhere_else)
{
    struct map *map = open_map(*state, PAGE_CHECKS_NEVER);
    struct lmdb_tree tree;
    const uint8_t time[8] = {0, 0, 0, 0, 0, 0, 0, 1};
    const struct lmdb_target target = {.key = map_store_borrow(time, sizeof time), .goes_on = true};
    uint64_t seed = 1;
    uint8_t pages[3][PAGE];
    tree = map->store->reading.expiry[0];
    assert_int_equal(tree.levels, 2);
    memcpy(pages[0], lmdb_tree_step(&tree, tree.root, &target.key), PAGE);
    memcpy(pages[1], tree.root, PAGE);
    tree.root = pages[2];
    for (unsigned i = 0; i < 200 * 1000; i++) {
        memcpy(pages[2], pages[i % 2], PAGE);
        pages[2][testing_random_below(&seed, i % 4 < 2 ? 64 : PAGE)] = (uint8_t)testing_random(&seed);
        tree.levels = 1 + i % 2;
        assert_true(lmdb_tree_has_way(&tree, &target, is_in_file, &tree));
    }
    map_close(map);
}

/* As a large read does that has waited long for the disk. */
TEST_IN_DIRECTORY(who_checks_all_pages_remembers_them_also_while_data_is_not_cold)
{
    struct map *map = open_map(*state, PAGE_CHECKS_COLD_DATA);
    struct map_task task = {.bytes_max = 1 << 20, .checks_all = true};
    struct page_cache *cache = &map->store->checks.cache;
    struct map_value value;
    (void)map_get(map, 0, (const uint8_t *)"key:1", 5, &value); /* its pages are in memory now */
    (void)map_set_task(map, &task);
    (void)map_get(map, 0, (const uint8_t *)"key:1", 5, &value);
    map->store->checks.cold_until_ms = 0;
    cache->is_contended = false;
    page_cache_forget(cache);
    (void)map_get(map, 0, (const uint8_t *)"key:1", 5, &value);
    assert_true(page_cache_knows(cache, map->store->reading.data[0].root));
    (void)map_set_task(map, NULL);
    page_list_deinit(&task.missing);
    map_close(map);
}

TEST_IN_DIRECTORY(a_checkpoint_ends_without_a_look_at_any_page)
{
    struct map *map = open_map(*state, PAGE_CHECKS_SIMULATED);
    struct storage_error error = {{0}};
    struct map_usage usage;
    testing_put(map, "new", 3, filling, 100, 0);
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    remove_all_pages(map);
    map_checkpoint_finish(map, checkpoint);
    map_get_usage(map, &usage);
    protect(map, 0, TESTING_MAP_BYTES, PROT_READ);
    assert_null(map_error(map));
    assert_true(usage.used_bytes > LARGE_BYTES && usage.file_bytes >= usage.used_bytes);
    map_close(map);
}

/* HMGET looks up all its fields before it copies the first value. */
TEST_IN_DIRECTORY(bytes_that_have_left_memory_are_read_again)
{
    struct disk disk;
    struct map_value value;
    begin(&disk, *state, true);
    assert_true(map_get(disk.map, 0, (const uint8_t *)"key:10", 6, &value));
    remove_all_pages(disk.map);
    const unsigned before = disk.reads_count;
    assert_true(map_need_again(disk.map, filling, 100)); /* not in the file */
    assert_int_equal(disk.reads_count, before);
    assert_true(map_need_again(disk.map, value.bytes, value.size));
    assert_memory_equal(value.bytes, filling, value.size);
    end(&disk);
}

TEST_IN_DIRECTORY(a_node_that_was_found_before_is_checked_again)
{
    struct map *map = open_map(*state, PAGE_CHECKS_SIMULATED);
    const struct testing_tree tree = testing_put_tree(map, 0, "tree", 10, 500);
    testing_checkpoint(map);
    struct disk disk = {.map = map, .task = {.bytes_max = 1 << 20, .pause = read_pages, .context = &disk}};
    struct map_node node;
    (void)map_set_task(map, &disk.task);
    map_begin_lookups(map);
    for (int i = 0; i < 2; i++) {
        const unsigned before = disk.reads_count;
        remove_all_pages(map);
        assert_true(MAP_NODE_CALLS.get(map, 0, tree.root.tree, 1, &node));
        assert_true(disk.reads_count > before);
    }
    end(&disk);
}

TEST_IN_DIRECTORY(the_more_pages_were_missing_the_longer_all_lookups_are_checked)
{
    struct map *map = open_map(*state, PAGE_CHECKS_COLD_DATA);
    struct page_checks *checks = &map->store->checks;
    struct map_task task = {.bytes_max = 1 << 20};
    (void)map_set_task(map, &task);
    checks->cache.is_simulated = true; /* no page is in memory */
    for (int i = 0; i < 1000; i++) {
        assert_false(page_checks_ask_bytes(checks, checks->cache.begin, 1));
    }
    (void)usleep(300 * 1000);
    assert_false(map_is_cold(map));
    for (int i = 0; i < 1000; i++) {
        assert_true(page_checks_begin(checks));
    }
    (void)map_set_task(map, NULL);
    page_list_deinit(&task.missing);
    map_close(map);
}

/* Each time costs a system call, and it cannot pause. */
TEST_IN_DIRECTORY(a_task_does_not_ask_for_the_same_page_without_end)
{
    enum { LOOKUPS = 100000 };
    struct map_value value;
    struct disk disk;

    begin(&disk, *state, false);
    for (int try = 0; try < 2; try++) {
        for (int i = 0; i < LOOKUPS; i++) {
            assert_false(map_get(disk.map, 0, (const uint8_t *)"none", 4, &value));
        }
        assert_true(disk.task.missing.count > 0 && !page_checks_may_ask(&disk.map->store->checks));
        read_pages(&disk.task, true);
        disk.task.stop = TASK_GOES_ON;
    }
    end(&disk);
}
