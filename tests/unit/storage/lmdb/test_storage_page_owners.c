/* test_storage_page_owners.c: a checkpoint reads only the branches that it passes, and checks those. */
#include "lmdb_layout.h"
#include "map_internal.h"
#include "node_checkpoint.h"
#include "storage_trees.h"
#include "unit_test.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

enum { PAGE = 4096, KEYS = 1000, NAME_BYTES = 400 }; /* long names make a deep tree */

static const char *name_key(uint64_t number)
{
    static char name[NAME_BYTES + 1];

    (void)snprintf(name, sizeof name, "%0*u", NAME_BYTES, (unsigned)number);
    return name;
}

static struct map *open_deep_map(const char *directory)
{
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);

    for (uint64_t i = 0; i < KEYS; i++) {
        testing_put_text(map, name_key(i), "old", 0);
    }
    testing_checkpoint(map);
    assert_true(map->store->reading.data[0].levels > 2);
    return map;
}

/* On the way to this key. A leaf has height 1. */
static const uint8_t *find_page(const struct map *map, uint64_t number, unsigned height)
{
    const struct lmdb_tree *tree = &map->store->reading.data[0];
    char name[1 + NAME_BYTES] = {MAP_NAME_OF_SHORT_KEY};
    const uint8_t *page = tree->root;

    memcpy(name + 1, name_key(number), NAME_BYTES);
    for (unsigned level = height; level < tree->levels; level++) {
        page = lmdb_tree_step(tree, page, &(MDB_val){sizeof name, name});
    }
    return page;
}

TEST_IN_DIRECTORY(a_checkpoint_reads_no_low_branch_that_it_does_not_pass)
{
    struct map *map = open_deep_map(*state);

    for (uint64_t i = KEYS / 2; i < KEYS; i++) {
        assert_int_equal(mprotect((void *)(uintptr_t)find_page(map, i, 2), PAGE, PROT_NONE), 0);
    }
    for (uint64_t i = 0; i < 5; i++) {
        testing_put_text(map, name_key(i * 50), "new", 0);
        testing_checkpoint(map);
        testing_assert_text(map, name_key(i * 50), "new");
    }
    map_close(map);
}

static void assert_same_owners(const struct page_owners *owners, const struct page_owners *others)
{
    struct lmdb_tree tree, other;

    assert_int_equal(page_owners_open_tree(owners, "data", 0, &tree), 0);
    assert_int_equal(page_owners_open_tree(others, "data", 0, &other), 0);
    assert_int_equal(tree.pages_count, other.pages_count);
    assert_memory_equal(tree.owners, other.owners, tree.pages_count * sizeof *tree.owners);
}

/* Also if what it knows is so old that pages have got new content since. */
TEST_IN_DIRECTORY(what_a_walk_knows_from_an_earlier_one_does_not_change_its_result)
{
    struct map *map = open_deep_map(*state);
    struct page_owners *earlier[5] = {0};
    uint64_t random = 1;

    for (size_t round = 0; round < 40; round++) {
        struct page_owners *whole = NULL;
        const uint64_t first = testing_random_below(&random, KEYS);

        for (uint64_t i = testing_random_below(&random, 100) + 1; i > 0; i--) {
            testing_put_text(map, name_key(first + i), "new", 0);
            if (round % 2 == 0) {
                assert_true(testing_delete(map, name_key(first + i)));
            }
        }
        testing_checkpoint(map);
        assert_int_equal(page_owners_find(map->store->environment, NULL, &whole), 0);
        assert_same_owners(map->store->owners, whole);
        for (size_t i = 0; i < 5; i++) {
            struct page_owners *found = NULL;

            assert_int_equal(page_owners_find(map->store->environment, earlier[i], &found), 0);
            assert_same_owners(found, whole);
            page_owners_unref(found);
        }
        page_owners_unref(earlier[round % 5]);
        earlier[round % 5] = whole;
    }
    for (size_t i = 0; i < 5; i++) {
        page_owners_unref(earlier[i]);
    }
    map_close(map);
}

/* In the file, while the map is open. */
static void flip(const struct map *map, const uint8_t *byte, unsigned bit)
{
    char *path = temp_directory_join(map->store->directory, "data.mdb");
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    const uint8_t flipped = (uint8_t)(*byte ^ 1U << bit);

    assert_int_equal(pwrite(file, &flipped, 1, byte - map->store->reading.data[0].file), 1);
    (void)close(file);
    free(path);
}

TEST_IN_DIRECTORY(the_guard_refuses_each_flipped_bit_that_a_whole_walk_refuses)
{
    struct map *map = open_deep_map(*state);
    const struct lmdb_tree *tree = &map->store->reading.data[0];
    const uint8_t *branch = find_page(map, KEYS / 2, 2);
    const uint64_t number = (uint64_t)(branch - tree->file) / PAGE;
    int refused = 0;

    assert_true(lmdb_tree_check_branch(tree, number));
    for (unsigned i = 0; i < PAGE * 2; i++) {
        struct page_owners *owners = NULL;

        flip(map, branch + i / 2, i * 5 % 8);
        if (page_owners_find(map->store->environment, NULL, &owners) != 0) {
            assert_false(lmdb_tree_check_branch(tree, number));
            refused++;
        }
        page_owners_unref(owners);
        flip(map, branch + i / 2, i * 5 % 8);
    }
    assert_true(refused > 100);
    map_close(map);
}

static void add_to_page_counts(const struct map *map, const char *name, uint64_t more)
{
    const uint8_t *file = map->store->reading.data[0].file;
    char *path = temp_directory_join(map->store->directory, "data.mdb");
    const int descriptor = open(path, O_WRONLY | O_CLOEXEC);
    MDB_val key = {strlen(name), (void *)(uintptr_t)name}, value;
    struct table_record table;

    assert_int_equal(mdb_get(map->store->reading.transaction, map->store->tables, &key, &value), 0);
    memcpy(&table, value.mv_data, sizeof table);
    table.branch_pages += more;
    table.leaf_pages += more;
    assert_int_equal(pwrite(descriptor, &table, sizeof table, (const uint8_t *)value.mv_data - file),
                     sizeof table);
    (void)close(descriptor);
    free(path);
}

/* For a checkpoint that deletes half of the keys, and adds as many. */
static uint64_t replace_half(struct map *map)
{
    for (uint64_t i = 0; i < KEYS; i += 2) {
        assert_true(testing_delete(map, name_key(i)));
        testing_put_text(map, name_key(KEYS + i), "new", 5000);
    }
    struct map_checkpoint *checkpoint = map_freeze(map);
    const uint64_t pages = map_store_need(map->store, checkpoint->tables, checkpoint->rows).pages;
    struct storage_error error;

    assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
    return pages;
}

/* LMDB 0.9.36 leaves counts that are too high. After an earlier version it may also take them below zero. */
TEST_IN_DIRECTORY(the_page_counts_of_tables_with_duplicates_decide_nothing)
{
    static const int64_t MORE[] = {0, 150, -1, -1000};
    uint64_t first_need = 0;

    for (size_t i = 0; i < sizeof MORE / sizeof MORE[0]; i++) {
        char *path = temp_directory_join(*state, name_key(i) + NAME_BYTES - 3);
        struct map *map = testing_open_map(path, TESTING_MAP_BYTES);

        for (uint64_t key = 0; key < KEYS; key++) {
            testing_put_text(map, name_key(key), "old", 1000 + key % 2 * key);
        }
        testing_checkpoint(map);
        add_to_page_counts(map, "scan", (uint64_t)MORE[i]);
        add_to_page_counts(map, "expiry", (uint64_t)MORE[i]);
        map_close(map);
        map = testing_open_map(path, TESTING_MAP_BYTES);
        const uint64_t need = replace_half(map);

        first_need = i == 0 ? need : first_need;
        assert_int_equal(need, first_need);
        map_close(map);
        map = testing_open_map(path, TESTING_MAP_BYTES);
        testing_assert_text(map, name_key(KEYS), "new");
        testing_assert_counts(map);
        map_close(map);
        free(path);
    }
}

TEST_IN_DIRECTORY(those_of_other_tables_must_be_right)
{
    struct map *map = open_deep_map(*state);
    struct page_owners *owners = NULL;

    add_to_page_counts(map, "data", 1);
    assert_int_equal(page_owners_find(map->store->environment, NULL, &owners), MDB_CORRUPTED);
    map_close(map);
}

/* The branch above this key names a wrong second leaf. */
static void assert_refused_after_damage(struct map *map, uint64_t number)
{
    const uint8_t *branch = find_page(map, number, 2);
    const uint64_t transaction = page_owners_transaction(map->store->owners);
    struct storage_error error;
    MDB_envinfo information;

    flip(map, branch + storage_get_u16(branch + sizeof(struct page_head) + sizeof(uint16_t)), 0);
    assert_int_equal(map_checkpoint_write(map_freeze(map), &error), STORAGE_CORRUPT);
    assert_int_equal(mdb_env_info(map->store->environment, &information), 0);
    assert_int_equal(information.me_last_txnid, transaction);
    map_close(map);
}

TEST_IN_DIRECTORY(a_checkpoint_that_passes_a_damaged_branch_is_not_committed)
{
    struct map *map = open_deep_map(*state);

    testing_put_text(map, name_key(0), "new", 0);
    assert_refused_after_damage(map, 0);
}

TEST_IN_DIRECTORY(nor_is_one_that_drops_its_table)
{
    struct map *map = open_deep_map(*state);

    testing_clear(map);
    assert_refused_after_damage(map, 0);
}

/* The new key follows the last one of a branch, so LMDB steps to the next branch. */
TEST_IN_DIRECTORY(nor_is_one_that_looks_behind_a_new_key)
{
    struct map *map = open_deep_map(*state);
    char name[NAME_BYTES + 2] = {0};
    uint64_t next = 0;

    while (find_page(map, next, 2) == find_page(map, 0, 2)) {
        next++;
    }
    memcpy(name, name_key(next - 1), NAME_BYTES);
    name[NAME_BYTES] = '+';
    testing_put_text(map, name, "new", 0);
    assert_refused_after_damage(map, next);
}

/* The leaves before and after the deleted keys say that their lists of records are longer than a page. */
TEST_IN_DIRECTORY(no_deletion_merges_a_page_with_a_damaged_one)
{
    for (uint64_t first = 100; first < 200; first += 7) {
        char *path = temp_directory_join(*state, name_key(first) + NAME_BYTES - 3);
        struct map *map = open_deep_map(path);
        const uint64_t transaction = page_owners_transaction(map->store->owners);
        const uint8_t *leaf = NULL;
        struct storage_error error;
        MDB_envinfo information;

        for (uint64_t i = first; i < first + 30; i++) {
            assert_true(testing_delete(map, name_key(i)));
        }
        for (uint64_t i = first, side = 0; side < 2; side++, i = first + 29) {
            const uint8_t *own = find_page(map, i, 1);

            while ((leaf = find_page(map, i, 1)) == own) {
                i += side == 0 ? UINT64_MAX : 1;
            }
            flip(map, leaf + offsetof(struct page_head, places_end) + 1, 5);
        }
        const enum storage_status status = map_checkpoint_write(map_freeze(map), &error);

        assert_int_equal(mdb_env_info(map->store->environment, &information), 0);
        assert_true(status == STORAGE_OK ||
                    (status == STORAGE_CORRUPT && information.me_last_txnid == transaction));
        map_close(map);
        free(path);
    }
}

/* The sweep is so small that most rows stay. */
static void kill_trees(struct map *map, const struct testing_tree *trees, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        testing_delete_tree(map, &trees[i]);
    }
    node_checkpoint_note_room(&map->store->nodes, false);
}

TEST_IN_DIRECTORY(no_checkpoint_writes_to_a_damaged_leaf_of_dead_trees)
{
    static const char *const NAMES[] = {"a", "b", "c", "d", "e", "f"};
    enum { COUNT = sizeof NAMES / sizeof NAMES[0], BITS = 32 };

    for (unsigned bit = 0; bit < BITS; bit++) {
        char *path = temp_directory_join(*state, name_key(bit) + NAME_BYTES - 3);
        struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
        struct testing_tree trees[COUNT];
        struct storage_error error;
        struct lmdb_tree dead;
        MDB_envinfo information;

        for (size_t i = 0; i < COUNT; i++) {
            trees[i] = testing_put_tree(map, 0, NAMES[i], 3, 100);
        }
        testing_checkpoint(map);
        kill_trees(map, trees, COUNT - 1);
        testing_checkpoint(map);
        kill_trees(map, trees + COUNT - 1, 1);
        const uint64_t transaction = page_owners_transaction(map->store->owners);

        assert_int_equal(page_owners_open_tree(map->store->owners, "dead", 0, &dead), 0);
        flip(map, dead.root + offsetof(struct page_head, places_end) + bit / 8, bit % 8);
        const enum storage_status status = map_checkpoint_write(map_freeze(map), &error);

        assert_int_equal(mdb_env_info(map->store->environment, &information), 0);
        assert_true(status == STORAGE_OK ||
                    (status == STORAGE_CORRUPT && information.me_last_txnid == transaction));
        map_close(map);
        free(path);
    }
}
