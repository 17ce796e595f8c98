/* test_storage_spare_pages.c: LMDB frees the pages that it has kept, and its file stays as it is. */
#include "storage_testing.h"
#include "unit_test.h"

#include <malloc.h>

enum { KEYS = 24000, VALUE_BYTES = 1000, MIB = 1024 * 1024 };

static size_t allocated_bytes(void)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    extern size_t __sanitizer_get_current_allocated_bytes(void);
    return __sanitizer_get_current_allocated_bytes();
#else
    return mallinfo2().uordblks;
#endif
}

static uint64_t hash_of_file(const char *directory)
{
    static uint64_t words[8192];
    char path[512];
    uint64_t hash = 0;
    snprintf(path, sizeof path, "%s/data.mdb", directory);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    for (size_t count; (count = fread(words, 8, 8192, file)) > 0;) {
        for (size_t i = 0; i < count; i++) {
            hash = hash * 31 + words[i];
        }
    }
    fclose(file);
    return hash;
}

static void fill(struct map *map)
{
    static const uint8_t zeros[VALUE_BYTES];
    for (uint32_t i = 0; i < KEYS; i++) {
        testing_put(map, &i, sizeof i, zeros, sizeof zeros, 0);
    }
    testing_checkpoint(map);
    while (map_has_retired_memory(map)) {
        map_free_retired_memory(map);
    }
}

TEST_IN_DIRECTORY(the_map_frees_the_pages_of_a_large_checkpoint)
{
    struct map *map = testing_open_map(*state, 4 * (size_t)TESTING_MAP_BYTES);
    const size_t before = allocated_bytes();
    for (int round = 0; round < 2; round++) {
        fill(map);
        const uint64_t file = hash_of_file(*state);
        assert_true(allocated_bytes() > before + (size_t)KEYS * VALUE_BYTES);
        map_free_spare_pages(map);
        assert_true(allocated_bytes() < before + MIB);
        assert_int_equal(hash_of_file(*state), file);
        testing_assert_counts(map);
    }
    map_close(map);
}

TEST_IN_DIRECTORY(the_log_frees_the_pages_of_a_large_write)
{
    static const uint8_t zeros[VALUE_BYTES];
    static struct log_entry entries[KEYS];
    struct storage_error error = {{0}};
    struct log_store *log = testing_open_log(*state, 4 * (size_t)TESTING_MAP_BYTES);
    const size_t before = allocated_bytes();
    for (uint64_t i = 0; i < KEYS; i++) {
        entries[i] = (struct log_entry){
            .id = {.term = 1, .index = i + 1}, .type = 2, .bytes = zeros, .size = sizeof zeros};
    }
    assert_ok(log_store_write(log, &(struct log_write){.entries = entries, .entries_count = KEYS}, &error),
              error);
    const uint64_t file = hash_of_file(*state);
    assert_true(allocated_bytes() > before + (size_t)KEYS * VALUE_BYTES);
    log_store_free_spare_pages(log);
    assert_true(allocated_bytes() < before + MIB);
    assert_int_equal(hash_of_file(*state), file);
    assert_ok(testing_append(log, KEYS + 1, 1, zeros, sizeof zeros, &error), error);
    log_store_close(log);
}
