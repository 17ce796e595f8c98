/* test_storage_read_ahead.c: which pages are read ahead. madvise() and getrusage() are defined here in place
 * of the C library's. */
#include "map_internal.h"
#include "storage_snapshots.h"
#include "unit_test.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

enum { PAGE = 4096, KEYS = 6000, LARGE_BYTES = 3 * PAGE, PAGES_MAX = TESTING_MAP_BYTES / PAGE };

static struct {
    const struct lmdb_tree *tree;
    bool is_cold;
    long reads;
    bool pages[PAGES_MAX]; /* but for branches, which the checks of a checkpoint ask for */
    size_t count;
    bool any_pages[PAGES_MAX];
} asked;

int madvise(void *address, size_t size, int advice)
{
    for (size_t at = 0; at < size && advice == MADV_WILLNEED && asked.tree != NULL; at += PAGE) {
        const size_t page = ((size_t)((uint8_t *)address - asked.tree->file) + at) / PAGE;

        asked.any_pages[page] = true;
        if (page < asked.tree->pages_count && asked.tree->owners[page] != LMDB_PAGE_BRANCH &&
            asked.tree->owners[page] != LMDB_PAGE_FREE) {
            asked.count += !asked.pages[page];
            asked.pages[page] = true;
        }
    }
    return 0;
}

int getrusage(__rusage_who_t who, struct rusage *usage)
{
    (void)who;
    *usage = (struct rusage){.ru_inblock = asked.reads += asked.is_cold};
    return 0;
}

static size_t name_key(char name[32], int number)
{
    return (size_t)snprintf(name, 32, "key:%05d", number);
}

/* Each hundredth value has pages of its own. */
static void put_keys(struct map *map, int step)
{
    static const uint8_t filling[LARGE_BYTES];
    char name[32];

    for (int i = 0; i < KEYS; i += step) {
        testing_put(map, name, name_key(name, i), filling, i % 100 == 0 ? LARGE_BYTES : 900, 0);
    }
}

static struct map *open_map(const char *directory, bool is_cold)
{
    memset(&asked, 0, sizeof asked);
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);

    put_keys(map, 1);
    testing_checkpoint(map);
    asked.tree = &map->store->reading.data[0];
    asked.is_cold = is_cold;
    return map;
}

TEST_IN_DIRECTORY(a_cold_checkpoint_asks_for_its_own_pages_and_no_others)
{
    enum { STEP = 20 };
    struct map *map = open_map(*state, true);
    size_t needed[KEYS / STEP];
    struct map_value value;
    char name[32];

    for (int i = 0; i < KEYS; i += STEP) {
        assert_true(map_get(map, 0, (uint8_t *)name, name_key(name, i), &value));
        needed[i / STEP] = (size_t)(value.bytes - asked.tree->file) / PAGE;
    }
    put_keys(map, STEP);
    testing_checkpoint(map);
    for (size_t i = 0; i < KEYS / STEP; i++) {
        assert_true(asked.pages[needed[i]]);
    }
    assert_int_equal(asked.count, KEYS / STEP + KEYS / 100);
    map_close(map);
}

static void put_expiring_keys(struct map *map, int step, uint64_t expiry_ms)
{
    char name[32];

    for (int i = 0; i < KEYS; i += step) {
        (void)snprintf(name, sizeof name, "expiring:%020d", i);
        testing_put_text(map, name, "", expiry_ms);
    }
}

/* The keys of a bulk load share their expiry. In the index they are a tree below one record. */
TEST_IN_DIRECTORY(a_cold_checkpoint_asks_for_the_pages_of_keys_that_expire_together)
{
    struct map *map = open_map(*state, true);
    const struct lmdb_tree *index = &map->store->reading.expiry[0];
    size_t tree_pages = 0;

    put_expiring_keys(map, 1, 1000);
    testing_checkpoint(map);
    const uint64_t leaves = lmdb_tree_count_value_leaves(index, index->root);
    bool *is_in_tree = calloc(PAGES_MAX, sizeof *is_in_tree);

    for (size_t i = 0; i < index->pages_count; i++) {
        is_in_tree[i] = index->owners[i] == LMDB_PAGE_OF_VALUES;
        asked.any_pages[i] = false;
    }
    put_expiring_keys(map, 20, 2000);
    testing_checkpoint(map);
    for (size_t i = 0; i < PAGES_MAX; i++) {
        tree_pages += is_in_tree[i] && asked.any_pages[i];
    }
    assert_true(leaves > 20);
    assert_int_equal(tree_pages, leaves + 1);
    free(is_in_tree);
    map_close(map);
}

/* It reads that leaf only to see whether the old rows may stay. */
TEST_IN_DIRECTORY(a_cold_checkpoint_asks_for_a_leaf_of_the_index_that_it_does_not_change)
{
    struct map *map = open_map(*state, true);
    uint8_t expiry[sizeof(uint64_t)];
    const uint8_t *leaf = NULL;
    char name[32];

    testing_begin(map);
    map_set_rules_version(map, OUTDATED_RULES_VERSION);
    map_end_entry(map, 1);
    for (int i = 0; i < KEYS; i++) {
        (void)name_key(name, i);
        testing_put_text(map, name, "", 1 + (uint64_t)i);
    }
    put_expiring_keys(map, 1, KEYS / 2);
    testing_checkpoint(map);
    storage_put_u64_big(expiry, KEYS / 2);
    assert_int_equal(
        lmdb_tree_get_leaves(&map->store->reading.expiry[0], &(MDB_val){sizeof expiry, expiry}, &leaf, 1), 1);
    const size_t page = (size_t)(leaf - asked.tree->file) / PAGE;

    asked.any_pages[page] = false;
    put_expiring_keys(map, KEYS / 10, (uint64_t)2 * KEYS);
    testing_checkpoint(map);
    assert_int_equal(map->store->reading.outdated[0].records_count, 10);
    assert_true(asked.any_pages[page]);
    map_close(map);
}

TEST_IN_DIRECTORY(a_cold_checkpoint_asks_for_the_lowest_branches_after_its_first_batch)
{
    struct map *map = open_map(*state, true);
    char name[32];
    const MDB_val last = {name_key(name, KEYS - 1), name};
    const size_t branch =
        (size_t)(lmdb_tree_step(asked.tree, asked.tree->root, &last) - asked.tree->file) / PAGE;

    assert_int_equal(asked.tree->levels, 3);
    put_keys(map, 1);
    testing_checkpoint(map);
    assert_true(asked.any_pages[branch]);
    map_close(map);
}

TEST_IN_DIRECTORY(a_checkpoint_of_cached_pages_stops_asking)
{
    struct map *map = open_map(*state, false);

    put_keys(map, 1);
    testing_checkpoint(map);
    assert_in_range(asked.count, 1, asked.tree->leaves_count / 10);
    map_close(map);
}

/* What a large checkpoint has written may have left memory by its end. */
TEST_IN_DIRECTORY(the_check_after_a_commit_asks_for_the_new_branches_only)
{
    struct map *map = open_map(*state, false);
    size_t branches = 0;

    testing_put_text(map, "key:03000", "new", 0);
    testing_checkpoint(map);
    assert_int_equal(asked.tree->levels, 3);
    for (size_t i = 0; i < asked.tree->pages_count; i++) {
        branches += asked.any_pages[i] && asked.tree->owners[i] == LMDB_PAGE_BRANCH;
    }
    assert_int_equal(branches, 1);
    map_close(map);
}

TEST_IN_DIRECTORY(a_snapshot_asks_for_nearly_all_its_pages)
{
    struct map *map = open_map(*state, true);
    const size_t pages = asked.tree->leaves_count + map->store->parts[0].large_value_pages;

    testing_chunks_free(testing_take_snapshot(map, MAP_CHUNK_BYTES_MAX));
    assert_in_range(asked.count, pages - pages / 40, pages);
    map_close(map);
}

TEST_IN_DIRECTORY(an_altered_page_number_does_not_move_the_file)
{
    struct map *map = open_map(*state, true);
    char name[] = "data";
    MDB_val table;

    assert_int_equal(mdb_get(map->store->reading.transaction, map->store->tables,
                             &(MDB_val){sizeof name - 1, name}, &table),
                     0);
    const off_t page = ((const uint8_t *)table.mv_data - asked.tree->file) / PAGE * PAGE;

    assert_int_equal(pwrite(map->store->checks.cache.file, "\x20", 1, page + 4), 1);
    testing_chunks_free(testing_take_snapshot(map, MAP_CHUNK_BYTES_MAX));
    assert_true(asked.count > asked.tree->leaves_count);
    map_close(map);
}
