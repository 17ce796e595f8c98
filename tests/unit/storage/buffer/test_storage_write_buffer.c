/* test_storage_write_buffer.c: one table of the write buffer: order, growth, expiry. */
#include "map_record.h"
#include "storage_hash.h"
#include "storage_testing.h"
#include "unit_test.h"
#include "write_buffer.h"

static struct map_value make_value(const void *bytes, size_t size, uint64_t expiry_ms)
{
    return (struct map_value){.type = MAP_VALUE_STRING, .expiry_ms = expiry_ms, .bytes = bytes, .size = size};
}

static void put(struct write_buffer *buffer, uint64_t hash, const char *key, const char *text,
                uint64_t expiry_ms)
{
    struct map_value value = make_value(text, strlen(text), expiry_ms);
    write_buffer_put(buffer, hash, (const uint8_t *)key, strlen(key), &value, hash);
}

static struct write_buffer_entry *find(struct write_buffer *buffer, uint64_t hash, const char *key)
{
    return write_buffer_find(buffer, hash, (const uint8_t *)key, strlen(key));
}

TEST(slots_stay_in_order_while_the_table_grows)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    uint64_t random = 1;
    uint64_t hashes[3000];
    char key[32];
    for (size_t i = 0; i < 3000; i++) {
        /* Some hashes lie close together, some are at the very ends. */
        hashes[i] = i % 3 == 0   ? testing_random_below(&random, 50)
                    : i % 3 == 1 ? UINT64_MAX - testing_random_below(&random, 50)
                                 : testing_random(&random);
        snprintf(key, sizeof key, "%d", (int)i);
        put(buffer, hashes[i], key, "v", 0);
    }
    assert_int_equal(buffer->entries_count, 3000);
    for (size_t i = 0; i < 3000; i++) {
        snprintf(key, sizeof key, "%d", (int)i);
        assert_non_null(find(buffer, hashes[i], key));
        assert_null(find(buffer, hashes[i], "absent"));
    }
    size_t slot = write_buffer_seek(buffer, 0);
    size_t count = 0;
    const struct write_buffer_slot *before = NULL;
    const struct write_buffer_slot *found = NULL;
    while ((found = write_buffer_next(buffer, &slot)) != NULL) {
        if (before != NULL) {
            assert_true(before->hash < found->hash ||
                        (before->hash == found->hash &&
                         map_name_compare(before->entry->key, before->entry->key_size, found->entry->key,
                                          found->entry->key_size) < 0));
        }
        before = found;
        count++;
        slot++;
    }
    assert_int_equal(count, 3000);
    for (size_t i = 0; i < 3000; i += 7) {
        slot = write_buffer_seek(buffer, hashes[i]);
        assert_int_equal(write_buffer_next(buffer, &slot)->hash, hashes[i]);
    }
    write_buffer_destroy(buffer);
}

static size_t count_segments_that_grew(const struct write_buffer *buffer, size_t *slots_counts)
{
    size_t grew = 0;
    for (size_t i = 0; i < SLOT_SEGMENTS; i++) {
        size_t now = buffer->segments[i].slots_count;
        grew += now != slots_counts[i] ? 1 : 0;
        slots_counts[i] = now;
    }
    return grew;
}

/* The loop is not to stand still while all of a large table is laid out anew. */
TEST(a_table_grows_bit_by_bit)
{
    enum { KEYS = 200000, WINDOW = KEYS / 100 };
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    size_t slots_counts[SLOT_SEGMENTS] = {0}, grown = 0, grown_of_window = 0;
    uint64_t random = 7;
    char key[32];
    (void)count_segments_that_grew(buffer, slots_counts);
    for (size_t i = 0; i < KEYS; i++) {
        uint64_t hash = testing_random(&random);
        snprintf(key, sizeof key, "%d", (int)i);
        put(buffer, hash, key, "v", 0);
        size_t grew = count_segments_that_grew(buffer, slots_counts);
        assert_true(grew <= 1);
        grown_of_window = i % WINDOW == 0 ? grew : grown_of_window + grew;
        grown += grew;
        if (i > KEYS / 4) {
            assert_true(grown_of_window <= SLOT_SEGMENTS / 3);
            assert_true(slots_counts[hash >> (64 - SLOT_SEGMENT_BITS)] < buffer->slots_count / 16);
        }
    }
    assert_true(grown > 5 * SLOT_SEGMENTS);
    assert_true(buffer->slots_count < 3 * KEYS);
    write_buffer_destroy(buffer);
}

TEST(keys_of_one_hash_are_kept_apart)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    char key[32];
    for (int i = 0; i < 200; i++) {
        snprintf(key, sizeof key, "%d", i);
        put(buffer, UINT64_MAX, key, key, 0);
    }
    for (int i = 0; i < 200; i++) {
        snprintf(key, sizeof key, "%d", i);
        const struct write_buffer_entry *entry = find(buffer, UINT64_MAX, key);
        assert_int_equal(entry->value_size, strlen(key));
        assert_memory_equal(write_buffer_value(entry).bytes, key, strlen(key));
    }
    write_buffer_destroy(buffer);
}

TEST(sorting_gives_all_entries_by_key)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    assert_null(write_buffer_sort(buffer));
    put(buffer, 3, "b", "", 0);
    put(buffer, 1, "ba", "", 0);
    put(buffer, 2, "", "", 0);
    write_buffer_delete(buffer, 9, (const uint8_t *)"a\xff", 2);
    struct write_buffer_sorted *sorted = write_buffer_sort(buffer);
    assert_ptr_equal(sorted[0].entry, find(buffer, 2, ""));
    assert_ptr_equal(sorted[1].entry, find(buffer, 9, "a\xff"));
    assert_ptr_equal(sorted[2].entry, find(buffer, 3, "b"));
    assert_ptr_equal(sorted[3].entry, find(buffer, 1, "ba"));
    free(sorted);
    write_buffer_destroy(buffer);
}

/* Most keys begin alike, some go on with zeros or end there, some are of another kind. */
static size_t make_odd_key(uint64_t *random, uint8_t *key)
{
    static const char *const beginnings[] = {"user:000", "user:000", "user:000", "user:00", "a", "zz", ""};
    const char *beginning = beginnings[testing_random_below(random, 7)];
    size_t size = strlen(beginning);
    size_t more = testing_random_below(random, 12);
    memcpy(key, beginning, size);
    for (size_t i = 0; i < more; i++) {
        key[size++] = (uint8_t)(testing_random_below(random, 3) * 0x7f); /* 0, 0x7f, 0xfe */
    }
    return size;
}

TEST(keys_of_all_kinds_are_sorted)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct write_buffer *buffer = write_buffer_create(false, 4096);
        uint64_t random = seed;
        uint8_t key[32];
        for (int i = 0; i < 500; i++) {
            size_t size = make_odd_key(&random, key);
            write_buffer_delete(buffer, storage_hash_key(seed, key, size), key, size);
        }
        struct write_buffer_sorted *sorted = write_buffer_sort(buffer);
        for (size_t i = 1; i < buffer->entries_count; i++) {
            const struct write_buffer_entry *left = sorted[i - 1].entry, *right = sorted[i].entry;
            assert_true(map_name_compare(left->key, left->key_size, right->key, right->key_size) < 0);
        }
        free(sorted);
        write_buffer_destroy(buffer);
    }
}

TEST(tombstones_stay_and_may_come_to_life)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    put(buffer, 5, "k", "value", 10);
    write_buffer_delete(buffer, 5, (const uint8_t *)"k", 1);
    assert_true(find(buffer, 5, "k")->deleted);
    assert_null(write_buffer_first_expiry(buffer, MAP_EXPIRY_LOG_TIME));
    put(buffer, 5, "k", "again", 10);
    assert_false(find(buffer, 5, "k")->deleted);
    assert_int_equal(write_buffer_first_expiry(buffer, MAP_EXPIRY_LOG_TIME)->expiry_ms, 10);
    assert_int_equal(buffer->entries_count, 1);
    write_buffer_destroy(buffer);
}

TEST(overwriting_in_place_costs_no_memory)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    put(buffer, 5, "k", "0123456789", 0);
    size_t bytes = write_buffer_bytes(buffer);
    for (int i = 0; i < 10000; i++) {
        put(buffer, 5, "k", i % 2 == 0 ? "short" : "9876543210", 0);
    }
    assert_int_equal(write_buffer_bytes(buffer), bytes);
    write_buffer_destroy(buffer);
}

TEST(large_values_give_their_memory_back)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    uint8_t *bytes = calloc(1, MAP_VALUE_BYTES_MAX);
    for (size_t i = 0; i < 50; i++) {
        struct map_value value = make_value(bytes, 1000000 + i * 100000, 0);
        write_buffer_put(buffer, 5, (const uint8_t *)"k", 1, &value, 0);
    }
    assert_true(write_buffer_bytes(buffer) < 10 * 1000000);
    put(buffer, 5, "k", "small", 0);
    assert_true(write_buffer_bytes(buffer) < 100000);
    struct map_value value = make_value(bytes, MAP_VALUE_BYTES_MAX, 0);
    write_buffer_put(buffer, 5, (const uint8_t *)"k", 1, &value, 0);
    write_buffer_delete(buffer, 5, (const uint8_t *)"k", 1);
    assert_true(write_buffer_bytes(buffer) < 100000);
    free(bytes);
    write_buffer_destroy(buffer);
}

TEST(growing_by_little_does_not_copy_each_time)
{
    /* APPEND of one byte, over and over. */
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    uint8_t bytes[20000] = {0};
    for (size_t size = 1; size < sizeof bytes; size++) {
        struct map_value value = make_value(bytes, size, 0);
        write_buffer_put(buffer, 5, (const uint8_t *)"k", 1, &value, 0);
    }
    assert_true(write_buffer_bytes(buffer) < 400000);
    write_buffer_destroy(buffer);
}

TEST(expiries_come_in_the_order_of_time_and_key)
{
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    uint64_t random = 9;
    char key[32];
    /* Each key changes its expiry a few times. */
    for (int round = 0; round < 8; round++) {
        for (int i = 0; i < 500; i++) {
            snprintf(key, sizeof key, "%d", i);
            put(buffer, (uint64_t)i, key, "v", testing_random_below(&random, 20));
        }
    }
    size_t expiring = buffer->expiring_count;
    assert_int_equal(buffer->heaps[MAP_EXPIRY_LOG_TIME].count, expiring);
    uint64_t time = 0;
    const struct write_buffer_entry *before = NULL;
    const struct write_buffer_entry *entry = NULL;
    size_t count = 0;
    while ((entry = write_buffer_first_expiry(buffer, MAP_EXPIRY_LOG_TIME)) != NULL) {
        assert_true(entry->expiry_ms >= time);
        if (before != NULL && entry->expiry_ms == time) {
            assert_true(map_name_compare(before->key, before->key_size, entry->key, entry->key_size) < 0);
        }
        time = entry->expiry_ms;
        before = entry;
        snprintf(key, sizeof key, "%.*s", (int)entry->key_size, (const char *)entry->key);
        write_buffer_delete(buffer, strtoull(key, NULL, 10), (const uint8_t *)key, strlen(key));
        count++;
    }
    assert_int_equal(count, expiring);
    write_buffer_destroy(buffer);
}

static uint64_t first_of(const uint64_t *expiries, size_t count, enum map_expiry_kind kind, size_t *key)
{
    uint64_t first = 0;
    for (size_t i = 0; i < count; i++) {
        if (expiries[i] != 0 && map_expiry_kind(expiries[i]) == kind && (first == 0 || expiries[i] < first)) {
            first = expiries[i];
            *key = i;
        }
    }
    return first;
}

static void check_first_expiry(const struct write_buffer *buffer, const uint64_t *expiries, size_t count,
                               enum map_expiry_kind kind)
{
    size_t first_key = 0;
    const uint64_t first = first_of(expiries, count, kind, &first_key);
    const struct write_buffer_entry *entry = write_buffer_first_expiry(buffer, kind);
    assert_int_equal(entry == NULL ? 0 : entry->expiry_ms, first);
    if (entry != NULL) {
        char key[8];
        snprintf(key, sizeof key, "%d", (int)first_key);
        assert_int_equal(entry->key_size, strlen(key));
        assert_memory_equal(entry->key, key, strlen(key));
    }
}

TEST(expiries_may_change_in_every_way)
{
    enum { KEYS = 100 };
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    uint64_t expiries[KEYS] = {0}, random = 3;
    for (uint64_t step = 0; step < 20000; step++) {
        size_t i = testing_random_below(&random, KEYS);
        /* No two are the same, so the order of keys does not matter; later, earlier, of the other kind, or
         * none at all. */
        uint64_t expiry_ms = (testing_random_below(&random, 1000) << 32) + step + 1;
        expiry_ms |= testing_random_below(&random, 2) == 0 ? MAP_EXPIRY_IS_WALL_CLOCK : 0;
        char key[8];
        snprintf(key, sizeof key, "%d", (int)i);
        switch (testing_random_below(&random, 8)) {
        case 0:
            write_buffer_delete(buffer, i, (const uint8_t *)key, strlen(key));
            expiries[i] = 0;
            break;
        case 1:
            put(buffer, i, key, "v", 0);
            expiries[i] = 0;
            break;
        case 2: {
            struct write_buffer_entry *entry = find(buffer, i, key);
            if (entry != NULL && !entry->deleted) {
                write_buffer_set_header(buffer, entry, write_buffer_value(entry).version, expiry_ms, 0);
                expiries[i] = expiry_ms;
            }
            break;
        }
        default:
            put(buffer, i, key, "v", expiry_ms);
            expiries[i] = expiry_ms;
            break;
        }
        check_first_expiry(buffer, expiries, KEYS, MAP_EXPIRY_LOG_TIME);
        check_first_expiry(buffer, expiries, KEYS, MAP_EXPIRY_WALL_CLOCK);
        assert_int_equal(buffer->heaps[0].count + buffer->heaps[1].count, buffer->expiring_count);
    }
    /* Skipped one by one, they come in their order. */
    for (enum map_expiry_kind kind = 0; kind < MAP_EXPIRY_KINDS; kind++) {
        const struct write_buffer_entry *entry;
        uint64_t before = 0;
        while ((entry = write_buffer_first_expiry(buffer, kind)) != NULL) {
            assert_true(entry->expiry_ms > before);
            before = entry->expiry_ms;
            write_buffer_skip_expiry(buffer, kind);
        }
    }
    assert_true(buffer->expiring_count > KEYS / 2);
    write_buffer_destroy(buffer);
}

TEST(a_table_is_destroyed_bit_by_bit)
{
    static char text[100001]; /* large values: allocations of their own */
    char key[32];
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    memset(text, 'x', sizeof text - 1);
    for (size_t i = 0; i < 20000; i++) {
        snprintf(key, sizeof key, "%d", (int)i);
        put(buffer, i << 48, key, i % 200 == 0 ? text : "a value of some bytes", 0);
    }
    size_t before = write_buffer_bytes(buffer), steps = 1;
    assert_true(before > 12000000);
    while (write_buffer_destroy_some(&buffer, 2000000) > 0 && buffer != NULL) {
        size_t now = write_buffer_bytes(buffer);
        assert_true(now < before && before - now < 2000000 + 1100000); /* and a last piece */
        before = now;
        steps++;
    }
    assert_in_range(steps, 4, 8);
}

/* Each is an allocation of its own then: a million at once kept the loop for 200 ms. */
TEST(values_that_have_outgrown_their_place_are_given_back_bit_by_bit)
{
    enum { KEYS = 50000, STEP_BYTES = 4 * 1024 * 1024, VALUES_PER_STEP_MAX = 5000 };
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    for (int longer = 0; longer < 2; longer++) {
        for (uint64_t i = 0; i < KEYS; i++) {
            char key[32];
            snprintf(key, sizeof key, "%d", (int)i);
            put(buffer, i << 48, key, longer ? "a value that has become longer than it was" : "a value", 0);
        }
    }
    size_t steps = 0, all_bytes = buffer->outside_bytes;
    while (buffer != NULL) {
        const size_t before = buffer->outside_bytes;
        (void)write_buffer_destroy_some(&buffer, STEP_BYTES);
        const size_t left = buffer == NULL ? 0 : buffer->outside_bytes;
        assert_true((before - left) / (all_bytes / KEYS) <= VALUES_PER_STEP_MAX);
        steps++;
    }
    assert_true(steps > KEYS / VALUES_PER_STEP_MAX);
}

/* ---- values of all sizes, which may be pieces of others in the same table ---- */

enum { MODEL_KEYS = 60, MODEL_BYTES_MAX = 70000 };

struct model_value {
    uint8_t *bytes; /* NULL: deleted, or never written */
    size_t size;
};

static size_t model_key(size_t number, uint8_t *key)
{
    static const size_t sizes[] = {1, 5, 6, 7, 8, 9, 100, 509, MAP_SHORT_KEY_BYTES_MAX};
    const size_t size = number == 0 ? 0 : sizes[number % 9];
    memset(key, (int)number, size);
    return size;
}

static struct map_value choose_value(const struct write_buffer_entry *source, uint64_t *random)
{
    /* What is in an entry, a pointer, and the largest values with room behind their keys. */
    static const size_t sizes[] = {0,     1,     7,     8,     9,     16,    40,    1000,           65520,
                                   65527, 65528, 65529, 65534, 65535, 65536, 65537, MODEL_BYTES_MAX};
    static uint8_t bytes[MODEL_BYTES_MAX];
    if (source != NULL && !source->deleted && source->value_size > 0 &&
        testing_random_below(random, 2) == 0) {
        const struct map_value other = write_buffer_value(source);
        const size_t from = testing_random_below(random, other.size);
        return make_value(other.bytes + from, testing_random_below(random, other.size - from + 1), 0);
    }
    memset(bytes, (int)testing_random(random), sizeof bytes);
    return make_value(bytes, sizes[testing_random_below(random, 17)], 0);
}

TEST(values_of_all_sizes_take_each_others_place)
{
    uint64_t random = 11;
    uint8_t key[MAP_SHORT_KEY_BYTES_MAX];
    struct model_value model[MODEL_KEYS] = {{0}};
    struct write_buffer *buffer = write_buffer_create(false, 4096);
    for (int step = 0; step < 20000; step++) {
        const size_t i = testing_random_below(&random, MODEL_KEYS), size = model_key(i, key);
        const size_t other_size = model_key(testing_random_below(&random, MODEL_KEYS), key);
        const struct write_buffer_entry *other =
            write_buffer_find(buffer, storage_hash_key(3, key, other_size), key, other_size);
        (void)model_key(i, key);
        const uint64_t hash = storage_hash_key(3, key, size);
        free(model[i].bytes);
        model[i].bytes = NULL;
        if (testing_random_below(&random, 10) == 0) {
            write_buffer_delete(buffer, hash, key, size);
        } else {
            const struct map_value value = choose_value(other, &random);
            model[i] = (struct model_value){.bytes = malloc(value.size + 1), .size = value.size};
            memcpy(model[i].bytes, value.bytes, value.size);
            write_buffer_put(buffer, hash, key, size, &value, 0);
        }
        const struct write_buffer_entry *entry = write_buffer_find(buffer, hash, key, size);
        assert_int_equal(entry->deleted, model[i].bytes == NULL);
        if (!entry->deleted) {
            assert_int_equal(write_buffer_value(entry).size, model[i].size);
            assert_memory_equal(write_buffer_value(entry).bytes, model[i].bytes, model[i].size);
        }
    }
    for (size_t i = 0; i < MODEL_KEYS; i++) { /* and none has changed another one */
        const size_t size = model_key(i, key);
        const struct write_buffer_entry *entry =
            write_buffer_find(buffer, storage_hash_key(3, key, size), key, size);
        assert_memory_equal(entry->deleted ? key : write_buffer_value(entry).bytes,
                            entry->deleted ? key : model[i].bytes, entry->deleted ? 0 : model[i].size);
        free(model[i].bytes);
    }
    write_buffer_destroy(buffer);
}
