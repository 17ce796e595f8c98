/* test_commands_compression.c: a map that compresses is like one that does not, but for its size. */
#include "commands_testing.h"
#include "map_compaction.h"
#include "map_internal.h"
#include "map_pace.h"
#include "map_scrub.h"
#include "map_sizes.h"
#include "storage_snapshots.h"
#include "unit_test.h"

#include <lz4.h>
#include <malloc.h>
#include <unistd.h>

enum { ITEMS = 400, ITEM_BYTES = 3000, TWINS = 3 };

/* By enum compression. */
static struct commands_testing *twins[TWINS];
static uint64_t copies_bytes_max, decompressed_count;

/* In place of the library's, to see how many copies a command holds. */
int LZ4_decompress_safe(const char *source, char *to, int size, int capacity)
{
    const uint64_t bytes = map_copies_bytes(twins[COMPRESSION_LZ4]->map);

    copies_bytes_max = bytes > copies_bytes_max ? bytes : copies_bytes_max;
    decompressed_count++;
    return LZ4_decompress_safe_partial(source, to, size, capacity, capacity);
}

static void set_rules(uint32_t version)
{
    for (int i = 0; i < TWINS; i++) {
        twins[i]->index = testing_begin(twins[i]->map);
        map_set_rules_version(twins[i]->map, version);
        map_end_entry(twins[i]->map, 1);
    }
}

static int setup(void **state)
{
    for (int i = 0; i < TWINS; i++) {
        (void)commands_testing_setup(state);
        twins[i] = *state;
        twins[i]->map->store->compression.method = (enum compression)i;
    }
    set_rules(COMPRESSED_RULES_VERSION);
    return 0;
}

static int teardown(void **state)
{
    for (int i = TWINS - 1; i >= 0; i--) {
        *state = twins[i];
        (void)commands_testing_teardown(state);
    }
    return 0;
}

__attribute__((format(printf, 1, 2))) static void run(const char *format, ...)
{
    static char line[60000];
    va_list arguments;

    va_start(arguments, format);
    assert_in_range(vsnprintf(line, sizeof line, format, arguments), 1, sizeof line - 1);
    va_end(arguments);
    const char *wanted = commands_run(twins[0], line);

    assert_int_not_equal(wanted[0], '-');
    for (int i = 1; i < TWINS; i++) {
        const char *reply = commands_run(twins[i], line);

        assert_int_equal(byte_buffer_size(&twins[i]->out), byte_buffer_size(&twins[0]->out));
        assert_int_equal(memcmp(reply, wanted, byte_buffer_size(&twins[0]->out)), 0);
        assert_int_equal(map_copies_bytes(twins[i]->map), 0);
    }
}

static void assert_same_sizes(struct map *map)
{
    struct map *plain = twins[COMPRESSION_NONE]->map;

    assert_int_equal(map_digest(map), map_digest(plain));
    assert_int_equal(map_stored_bytes(map), map_stored_bytes(plain));
    assert_int_equal(map_large_values_bytes(map), map_large_values_bytes(plain));
    assert_int_equal(map_large_nodes_bytes(map), map_large_nodes_bytes(plain));
}

static void save(void)
{
    for (int i = 0; i < TWINS; i++) {
        testing_checkpoint(twins[i]->map);
        assert_same_sizes(twins[i]->map);
    }
}

static void fill(void)
{
    for (int i = 0; i < ITEMS; i++) {
        run("SET %d %0*d EX 1000", i, ITEM_BYTES, i);
        run("SADD set%d %01500d", i, 0);
        run("RPUSH numbers %d", i);
        run("RPUSH list %0*d", ITEM_BYTES, i);
        run("HSET hash %d %0*d", i, ITEM_BYTES, i);
        run("SADD set %d%0*d", i, ITEM_BYTES, i);
        run("ZADD sorted %d %d%0*d", i, i, ITEM_BYTES, i);
        run("XADD stream 1-%d f %0*d", i, ITEM_BYTES, i);
        run("APPEND long %0*d", ITEM_BYTES, i);
    }
    save();
}

static const char *all_names(const char *prefix)
{
    static char names[ITEMS * 10];

    for (int i = 0, size = 0; i < ITEMS; i++) {
        size += sprintf(names + size, " %s%d", prefix, i);
    }
    return names;
}

static bool is_compressed(const struct map *map)
{
    return map->store->reading.used_bytes < twins[COMPRESSION_NONE]->map->store->reading.used_bytes / 4;
}

static void compact(struct map *map)
{
    struct map_compaction *compaction = map_compaction_create(map);
    struct map_compaction_progress progress = {0};
    struct storage_error error = {{0}};

    while (!progress.is_whole) {
        assert_ok(map_compaction_step(compaction, 4 << 20, &progress, &error), error);
    }
    assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_SWITCHED);
    assert_ok(map_compaction_end(compaction, &error), error);
    map_compaction_destroy(compaction);
}

static bool scrub_finds_damage(struct map *map)
{
    struct map_scrub_slice slice = {0};
    struct storage_error error = {{0}};

    while (!slice.is_pass_over && !slice.is_damaged) {
        assert_ok(map_scrub_run(map, UINT64_MAX, &slice, &error), error);
    }
    return slice.is_damaged;
}

#define WITH_TWINS(name) TEST_WITH(name, setup, teardown)

WITH_TWINS(long_commands_answer_the_same_and_hold_few_copies)
{
    static const struct {
        const char *line, *prefix_of_names;
    } COMMANDS[] = {
        {"MGET", ""},
        {"SUNION", "set"},
        {"ZUNION 400", "set"},
        {"HTTL hash FIELDS 400", ""},
        {"BITOP OR bits", ""},
        {"LRANGE list 0 -1", NULL},
        {"LPOS list x", NULL},
        {"HGETALL hash", NULL},
        {"SINTER set set", NULL},
        {"ZINTER 2 set sorted", NULL},
        {"ZRANGE sorted 0 -1 REV", NULL},
        {"XRANGE stream - +", NULL},
        {"XREAD STREAMS stream 0", NULL},
        {"GET long", NULL},
        {"BITCOUNT long", NULL},
        {"DUMP list", NULL},
        {"DUMP stream", NULL},
        {"SORT numbers BY * GET *", NULL},
        {"COPY hash copy", NULL},
        {"COPY long longer", NULL},
        {"LTRIM list 100 300", NULL},
        {"HSET hash", ""},
        {"HDEL hash", ""},
        {"DEL", ""},
    };

    fill();
    run("XGROUP CREATE stream g 0");
    run("XREADGROUP GROUP g c STREAMS stream >");
    save();
    assert_true(is_compressed(twins[COMPRESSION_LZ4]->map) && is_compressed(twins[COMPRESSION_ZSTD]->map));
    run("HMGET hash%s none", all_names(""));
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++) {
        copies_bytes_max = 0;
        run("%s%s", COMMANDS[i].line,
            COMMANDS[i].prefix_of_names == NULL ? "" : all_names(COMMANDS[i].prefix_of_names));
        if (copies_bytes_max > ITEMS * ITEM_BYTES / 3) {
            fail_msg("%s holds %llu bytes", COMMANDS[i].line, (unsigned long long)copies_bytes_max);
        }
    }
    save();
    run("FLUSHALL");
    save();
}

WITH_TWINS(hmget_reads_values_again_that_it_cannot_hold)
{
    for (int i = 0; i < ITEMS; i += 2) {
        run("HSET hash %d %050000d", i, i);
    }
    save();
    copies_bytes_max = 0;
    run("HMGET hash%s", all_names(""));
    assert_in_range(copies_bytes_max, 1, 5 << 20);
}

/* It goes on with its operations, though nobody will see the reply. */
WITH_TWINS(a_bitfield_that_was_stopped_holds_few_copies)
{
    struct commands_testing *testing = twins[COMPRESSION_LZ4];
    struct map_task task = {.stop = TASK_GOES_ON, .is_quick = true};
    char line[ITEMS * 20] = "BITFIELD_RO long";

    for (int i = 0; i < ITEMS; i++) {
        run("APPEND long %0*d", ITEM_BYTES, i);
        (void)sprintf(line + strlen(line), " GET u8 #%d", i * ITEM_BYTES);
    }
    save();
    copies_bytes_max = 0;
    testing->map->store->checks.pause_work = 100000;
    (void)map_set_task(testing->map, &task);
    (void)commands_run(testing, line);
    (void)map_set_task(testing->map, NULL);
    assert_int_equal(task.stop, TASK_TOO_LONG);
    assert_in_range(copies_bytes_max, 0, 10000);
}

WITH_TWINS(reads_of_many_streams_hold_few_copies_and_no_freed_one)
{
    char ids[2][2 * ITEMS + 1] = {{0}};

    for (size_t i = 0; i < ITEMS; i++) {
        run("XGROUP CREATE s%zu g 0 MKSTREAM", i);
        for (int entry = 1; entry <= 8; entry++) {
            run("XADD s%zu 1-%d f %0500d", i, entry, entry);
        }
        strcpy(ids[0] + 2 * i, " 0");
        strcpy(ids[1] + 2 * i, " >");
    }
    save();
    copies_bytes_max = 0;
    run("XREAD STREAMS%s%s", all_names("s"), ids[0]);
    assert_in_range(copies_bytes_max, 1, 10000);
    twins[COMPRESSION_LZ4]->map->store->compression.takes_all = true; /* each yield frees the copies */
    (void)mallopt(M_PERTURB, 165);
    run("XREADGROUP GROUP g c STREAMS%s%s", all_names("s"), ids[1]);
    (void)mallopt(M_PERTURB, 0);
}

WITH_TWINS(who_needs_no_bytes_decompresses_nothing)
{
    run("MSET a %0500d b %0500d", 1, 2);
    save();
    decompressed_count = 0;
    run("STRLEN a");
    run("OBJECT ENCODING a");
    run("OBJECT REFCOUNT a");
    run("SCAN 0 TYPE string");
    run("KEYS *");
    run("SET b 1");
    assert_int_equal(decompressed_count, 0);
    run("EXPIRE a 100");
    run("GET a");
    assert_int_equal(decompressed_count, 1);
}

WITH_TWINS(snapshots_are_plain_and_are_compressed_when_loaded)
{
    fill();
    struct testing_chunks *plain = testing_take_snapshot(twins[0]->map, MAP_CHUNK_BYTES_MAX);
    struct testing_chunks *other = testing_take_snapshot(twins[COMPRESSION_ZSTD]->map, MAP_CHUNK_BYTES_MAX);
    char *path = temp_directory_join(twins[0]->directory, "map-2");
    const struct map_loader_options options = {
        .directory = path, .map_bytes = TESTING_MAP_BYTES, .compression = COMPRESSION_LZ4};
    struct storage_error error = {{0}};
    struct map_loader *loader = NULL;

    assert_int_equal(plain->size, other->size);
    assert_int_equal(memcmp(plain->bytes, other->bytes, plain->size), 0);
    assert_ok(testing_load_chunks(plain, &options, &loader, &error), error);
    map_loader_destroy(loader);
    struct map *loaded = testing_open_map(path, TESTING_MAP_BYTES);

    assert_true(is_compressed(loaded));
    assert_same_sizes(loaded);
    assert_false(scrub_finds_damage(loaded));
    map_close(loaded);
    testing_chunks_free(plain);
    testing_chunks_free(other);
    free(path);
}

WITH_TWINS(older_rules_store_plain_values_and_a_compaction_converts_them)
{
    struct map *map = twins[COMPRESSION_LZ4]->map;

    set_rules(COMPRESSED_RULES_VERSION - 1);
    fill();
    compact(map);
    decompressed_count = 0;
    assert_false(scrub_finds_damage(map));
    assert_int_equal(decompressed_count, 0);
    set_rules(COMPRESSED_RULES_VERSION);
    save();
    for (int method = TWINS - 1; method >= 0; method--) {
        map->store->compression.method = (enum compression)method;
        compact(map);
        assert_int_equal(is_compressed(map), method != COMPRESSION_NONE);
        assert_same_sizes(map);
        testing_assert_counts(map);
    }
}

static void flip(struct map *map, const uint8_t *byte)
{
    const uint8_t other = *byte ^ 2;

    assert_int_equal(pwrite(map->store->checks.cache.file, &other, 1, byte - map->store->checks.cache.begin),
                     1);
}

WITH_TWINS(each_altered_byte_is_found)
{
    struct map *map = twins[COMPRESSION_LZ4]->map;
    const struct lmdb_tree *trees[] = {&map->store->reading.data[0], &map->store->reading.nodes};
    struct lmdb_cursor first;

    run("SET a %03000d", 1);
    run("RPUSH list %03000d", 1);
    save();
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(lmdb_cursor_seek(&first, trees[i], NULL, NULL), 0);
        assert_in_range(first.value.mv_size, 1, 100);
        for (size_t at = 0; at < first.value.mv_size; at++) {
            struct map_task task = {0};

            flip(map, (uint8_t *)first.value.mv_data + at);
            map->store->checks.task = &task;
            (void)commands_run(twins[COMPRESSION_LZ4], i == 0 ? "STRLEN a" : "LINDEX list 0");
            map->store->checks.task = NULL;
            assert_int_not_equal(task.stop, TASK_GOES_ON);
            map->store->scrub = (struct scrub_progress){0};
            assert_true(scrub_finds_damage(map));
            flip(map, (uint8_t *)first.value.mv_data + at);
        }
    }
}

/* A client chooses all bytes of the pieces of a long string. */
TEST(a_plain_node_may_look_like_a_compressed_one)
{
    const struct map_node_key key = map_node_make_key(0, (struct map_tree){1, 0}, 1);
    const uint8_t block[] = {COMPRESSION_LZ4, 1, 0, 0, 0x10, 'x'};
    uint8_t stored[MAP_NODE_COMPRESSED_HEAD_BYTES + sizeof block];
    struct map_node node;

    map_node_encode_compressed(stored, key.bytes, 7, (struct compressed){block, sizeof block});
    assert_int_equal(map_node_check(key.bytes, sizeof key, stored, sizeof stored, &node),
                     MAP_NODE_COMPRESSED);
    storage_put_u64(stored, map_node_hash(key.bytes, node.bytes, node.size));
    assert_int_equal(map_node_check(key.bytes, sizeof key, stored, sizeof stored, &node), MAP_NODE_PLAIN);
}
