/* test_storage_hash_cache.c: it may forget, but what it says is true. getpagesize() and madvise() are
 * defined here in place of the C library's. */
#include "hash_cache.h"
#include "storage_hash.h"
#include "storage_testing.h"
#include "unit_test.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { KEYS = 20000, MANY_BYTES = 64 * 1024 * 1024 };

static struct hash_cache_key key_of(const struct hash_cache *cache, uint32_t number)
{
    uint64_t hash = storage_hash_key(7, (const uint8_t *)&number, sizeof number);
    return hash_cache_key(cache, 0, hash, (const uint8_t *)&number, sizeof number);
}

/* The system's pages may be larger than those here. */
static size_t page_bytes = 4096;
static const struct hash_cache *watched;

int getpagesize(void)
{
    return (int)page_bytes;
}

int madvise(void *address, size_t size, int advice)
{
    assert_true(advice != MADV_DONTNEED || watched == NULL ||
                (size_t)((uint8_t *)address - (uint8_t *)watched->buckets) % page_bytes == 0);
    return (int)syscall(SYS_madvise, address, size, advice);
}

static void put(struct hash_cache *cache, uint32_t number, uint64_t content_hash)
{
    hash_cache_put(cache, key_of(cache, number),
                   (struct hash_cache_value){content_hash, content_hash % 3 == 0});
}

/* How many of the keys are known. What is said of each must be what `contents` has; 0: it is not there. */
static uint32_t check_all(const struct hash_cache *cache, const uint64_t *contents)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < KEYS; i++) {
        struct hash_cache_value value;
        if (hash_cache_find(cache, key_of(cache, i), &value)) {
            assert_int_not_equal(contents[i], 0);
            assert_int_equal(value.content_hash, contents[i]);
            assert_int_equal(value.expires, contents[i] % 3 == 0);
            count++;
        }
    }
    return count;
}

static void run_history(size_t bytes_max, uint64_t seed)
{
    static uint64_t contents[KEYS];
    struct hash_cache cache;
    uint64_t random = seed;
    memset(contents, 0, sizeof contents);
    hash_cache_init(&cache, bytes_max, 0);
    for (uint32_t i = 0; i < 10 * KEYS; i++) {
        uint32_t number = (uint32_t)testing_random_below(&random, KEYS);
        if (testing_random_below(&random, 5) == 0) {
            hash_cache_forget(&cache, key_of(&cache, number));
            contents[number] = 0;
        } else {
            contents[number] = testing_random(&random) | 1;
            put(&cache, number, contents[number]);
        }
        if (testing_random_below(&random, 6 * KEYS) == 0) {
            hash_cache_clear(&cache);
            memset(contents, 0, sizeof contents);
        }
        if (testing_random_below(&random, 100) == 0) {
            hash_cache_release_some(&cache);
        }
        if (i % KEYS == 0) {
            (void)check_all(&cache, contents);
        }
    }
    (void)check_all(&cache, contents);
    hash_cache_deinit(&cache);
}

TEST(what_it_says_is_true_in_much_memory_and_in_little)
{
    const size_t bytes[] = {0, 1000, 2048, 5000, 100 * 1000, MANY_BYTES};
    for (size_t i = 0; i < sizeof bytes / sizeof bytes[0]; i++) {
        for (uint64_t seed = 1; seed <= 5; seed++) {
            run_history(bytes[i], seed);
        }
    }
}

TEST(nearly_all_keys_are_remembered_in_some_fifty_bytes_each)
{
    static uint64_t contents[KEYS];
    struct hash_cache cache;
    hash_cache_init(&cache, MANY_BYTES, 0);
    for (uint32_t i = 0; i < KEYS; i++) {
        contents[i] = i + 1;
        put(&cache, i, contents[i]);
    }
    assert_true(check_all(&cache, contents) > KEYS / 100 * 95);
    assert_true(hash_cache_bytes(&cache) < (size_t)KEYS * 55);
    hash_cache_clear(&cache);
    memset(contents, 0, sizeof contents);
    assert_int_equal(check_all(&cache, contents), 0);
    assert_true(hash_cache_is_stale(&cache));
    for (int calls = 0; calls < 2; calls++) { /* 16 MiB each */
        hash_cache_release_some(&cache);
    }
    assert_false(hash_cache_is_stale(&cache));
    assert_true(hash_cache_bytes(&cache) < 4096);
    hash_cache_deinit(&cache);
}

TEST(memory_is_given_back_in_whole_pages_of_the_system)
{
    struct hash_cache cache;
    hash_cache_init(&cache, MANY_BYTES, 0);
    watched = &cache;
    for (page_bytes = 4096; page_bytes <= 65536; page_bytes *= 4) {
        for (uint32_t i = 0; i < KEYS; i++) {
            put(&cache, i, i);
        }
        hash_cache_clear(&cache);
        while (hash_cache_is_stale(&cache)) {
            hash_cache_release_some(&cache);
        }
    }
    watched = NULL;
    page_bytes = 4096;
    hash_cache_deinit(&cache);
}

TEST(memory_has_a_limit)
{
    enum { BYTES = 100 * 1000 };
    struct hash_cache cache;
    hash_cache_init(&cache, BYTES, 0);
    for (uint32_t i = 0; i < KEYS; i++) {
        put(&cache, i, i);
        struct hash_cache_value value; /* the newest takes another one's place */
        assert_true(hash_cache_find(&cache, key_of(&cache, i), &value));
        assert_int_equal(value.content_hash, i);
    }
    assert_true(hash_cache_bytes(&cache) <= BYTES);
    assert_true(hash_cache_bytes(&cache) > BYTES / 2);
    hash_cache_deinit(&cache);
}

TEST(keys_in_the_same_place_are_told_apart)
{
    struct hash_cache cache;
    struct hash_cache_value value;
    const struct hash_cache_key first = {.secret_hash = 2, .place = 5},
                                second = {.secret_hash = 4, .place = 5};
    hash_cache_init(&cache, MANY_BYTES, 0);
    hash_cache_put(&cache, first, (struct hash_cache_value){11, true});
    assert_false(hash_cache_find(&cache, second, &value));
    hash_cache_put(&cache, second, (struct hash_cache_value){12, false});
    assert_true(hash_cache_find(&cache, first, &value));
    assert_int_equal(value.content_hash, 11);
    hash_cache_deinit(&cache);
}
