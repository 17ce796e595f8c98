/* test_storage_log_room.c: a log whose LMDB map is full, or nearly. Full disks are in test_storage_space.c.
 */
#include "log_store_internal.h"
#include "storage_testing.h"
#include "unit_test.h"

static enum storage_status install(struct log_store *store, uint64_t term, uint64_t index,
                                   struct storage_error *error)
{
    const struct log_install install = {
        .map_generation = log_store_map_generation(store) + 1,
        .base = {.term = term, .index = index},
    };
    return log_store_install(store, &install, error);
}

TEST_IN_DIRECTORY(pitfall_19_a_full_log_says_so_and_stays_usable)
{
    struct log_store *store = testing_open_log(*state, 512 * 1024);
    uint8_t bytes[30000];
    memset(bytes, 3, sizeof bytes);
    struct storage_error error = {{0}};
    uint64_t last = 0;
    enum storage_status status = STORAGE_OK;
    /* Large ones until no large one fits, then smaller ones, so that every last page would be used up. */
    for (uint32_t size = sizeof bytes; size >= 10; size /= 5) {
        for (int i = 0;
             i < 100 && (status = testing_append(store, last + 1, 1, bytes, size, &error)) == STORAGE_OK;
             i++) {
            last++;
        }
        assert_int_equal(status, STORAGE_FULL);
    }
    assert_non_null(strstr(error.text, "map size"));
    assert_int_equal(testing_log_state(store).last.index, last);
    /* Small writes still go, room comes back by compaction, and then large ones go again. */
    const struct log_hard_state hard_state = {.term = 4, .vote = 1};
    const struct log_write write = {.hard_state = &hard_state};
    assert_ok(log_store_write(store, &write, &error), error);
    const struct log_write compaction = {.compact_to = last - 1, .compact_entries_max = 100};
    assert_ok(log_store_write(store, &compaction, &error), error);
    assert_ok(testing_append(store, last + 1, 4, bytes, sizeof bytes, &error), error);
    log_store_close(store);
    store = testing_open_log(*state, 512 * 1024);
    assert_int_equal(testing_log_state(store).last.index, last + 1);
    assert_int_equal(testing_log_state(store).hard_state.term, 4);
    log_store_close(store);
}

TEST_IN_DIRECTORY(pitfall_20_the_size_of_the_file_is_set_at_opening_and_stays)
{
    /* Growing it under open readers crashes; so it is full when it is full, until it is opened anew. */
    const size_t sizes[] = {1 << 20, 4 << 20};
    static const uint8_t bytes[10000];
    struct storage_error error;
    uint64_t index = 0;
    for (size_t i = 0; i < 2; i++) {
        struct log_store *store = testing_open_log(*state, sizes[i]);
        struct log_store_usage usage;
        log_store_get_usage(store, &usage);
        assert_int_equal(usage.map_bytes, sizes[i]);
        uint64_t before = index;
        while (testing_append(store, index + 1, 1, bytes, sizeof bytes, &error) == STORAGE_OK) {
            index++;
            assert_true(index < 1000);
        }
        assert_true(index > before + 50);
        log_store_get_usage(store, &usage);
        assert_int_equal(usage.map_bytes, sizes[i]);
        assert_true(usage.file_bytes <= sizes[i]);
        log_store_close(store);
    }
}

TEST_IN_DIRECTORY(pitfall_19_an_install_finds_room_in_a_full_log)
{
    struct storage_error error = {{0}};
    struct log_store *store = testing_open_log(*state, 4 * 1024 * 1024);
    static uint8_t bytes[3000];
    uint64_t last = 0;
    while (testing_append(store, last + 1, 1, bytes, sizeof bytes, &error) == STORAGE_OK) {
        last++;
    }
    assert_true(last > 100);
    const struct log_hard_state hard_state = {.term = 1};
    const struct log_write write = {.hard_state = &hard_state};
    assert_ok(log_store_write(store, &write, &error), error);
    assert_ok(install(store, 1, last - 10, &error), error);
    assert_ok(install(store, 1, last, &error), error);
    assert_int_equal(testing_log_state(store).last.index, last);
    for (int i = 0; i < 100; i++) {
        assert_ok(testing_append(store, ++last, 1, bytes, sizeof bytes, &error), error);
    }
    log_store_close(store);
}

TEST_IN_DIRECTORY(pitfall_19_an_install_that_finds_no_page_changes_nothing)
{
    /* Fuller than the log's own writes ever make it: somebody else's bytes, down to the last page, and
     * somebody who reads, so that no page that was freed can be used again. */
    struct storage_error error = {{0}};
    struct log_store *store = testing_open_log(*state, 1024 * 1024);
    static uint8_t bytes[100 * 1024];
    const struct log_hard_state hard_state = {.term = 1};
    const struct log_write write = {.hard_state = &hard_state};
    assert_ok(testing_append(store, 1, 1, "x", 1, &error), error);
    assert_ok(log_store_write(store, &write, &error), error);
    MDB_txn *reader = NULL;
    assert_int_equal(mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &reader), 0);
    for (uint32_t size = sizeof bytes; size >= 1024; size /= 2) {
        for (uint32_t i = 0;; i++) {
            char name[24];
            MDB_val key = {(size_t)snprintf(name, sizeof name, "%u-%u", size, i), name};

            storage_record_seal(bytes, name, 1, size - STORAGE_RECORD_HEAD_BYTES);
            MDB_val value = {size, bytes};
            MDB_txn *transaction = NULL;
            assert_int_equal(mdb_txn_begin(store->environment, NULL, 0, &transaction), 0);
            int result = mdb_put(transaction, store->state, &key, &value, 0);
            if (result == 0) {
                result = mdb_txn_commit(transaction);
            } else {
                mdb_txn_abort(transaction);
            }
            if (result != 0) {
                assert_int_equal(result, MDB_MAP_FULL);
                break;
            }
        }
    }
    assert_int_equal(install(store, 1, 1, &error), STORAGE_FULL);
    assert_non_null(strstr(error.text, "no room"));
    assert_int_equal(testing_log_state(store).base.index, 0);
    assert_int_equal(log_store_map_generation(store), 1);
    assert_int_equal(install(store, 1, 1, &error), STORAGE_FULL); /* it is not poisoned */
    mdb_txn_abort(reader);
    assert_ok(install(store, 1, 1, &error), error);
    assert_int_equal(testing_log_state(store).base.index, 1);
    assert_int_equal(log_store_map_generation(store), 2);
    log_store_close(store);
}
