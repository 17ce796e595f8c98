/* test_commands_damaged_map.c: whatever fault the data file has, a command answers as on a sound one, or
 * meets the damage. Also after a checkpoint has written over the damaged pages. */
#include "commands_testing.h"
#include "disk_faults.h"
#include "map_compaction.h"
#include "map_internal.h"
#include "map_pace.h"
#include "map_scrub.h"
#include "map_snapshot.h"
#include "storage_hash.h"
#include "storage_testing.h"
#include "unit_test.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { KEYS = 400, ITEMS = 150, ANSWERS_MAX = 4096, DATABASES = 2, FAULTS = 240 };

struct scene {
    struct commands_testing *testing;
    char *sound, *copy, *file;
    char *older, *older_file; /* the map before its last checkpoints */
    uint64_t answers[ANSWERS_MAX], index, applied_index, start_ms;
    size_t next;
    int long_keys;   /* they make the trees of LMDB deep */
    int more_rounds; /* of writes and checkpoints */
    bool is_learning, sends;
};

static void compare(struct scene *scene, uint64_t answer, bool counts, const char *what)
{
    assert_true(scene->next < ANSWERS_MAX);
    if (scene->is_learning) {
        scene->answers[scene->next] = answer;
    } else if (counts && map_error(scene->testing->map) == NULL && scene->answers[scene->next] != answer) {
        print_error("a wrong answer to %.40s\n", what);
        _exit(FAULT_WRONG); /* before a crash can hide it */
    }
    scene->next++;
}

/* Reads go on after one of them has met damage. So each has to notice it by itself. */
__attribute__((format(printf, 3, 4))) static void ask(struct scene *scene, bool is_write, const char *format,
                                                      ...)
{
    struct commands_testing *testing = scene->testing;
    struct map_task task = {.is_final = is_write};
    char line[8192];
    va_list arguments;

    if (map_error(testing->map) != NULL) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    (void)map_set_task(testing->map, &task);
    const char *reply = commands_run(testing, line);
    (void)map_set_task(testing->map, NULL);
    assert_true(!scene->is_learning || reply[0] != '-');
    compare(scene, storage_hash_chain(0, reply, byte_buffer_size(&testing->out)), task.stop == TASK_GOES_ON,
            line);
}

/* Both databases have the same keys. Many of them expire at one time, a few at another, and some alone. */
static void write_some(struct scene *scene, int step)
{
    for (int database = 0; database < DATABASES; database++) {
        scene->testing->client.selection.database = (uint8_t)database;
        for (int i = 0; i < (database == 0 ? KEYS : KEYS / 4); i += step) {
            if (step > 1 && i % 3 == 0) {
                ask(scene, true, "DEL key:%d", i);
            } else {
                ask(scene, true, "SET key:%d %0*d PX %d", i, i % 50 == 1 ? 5000 + step : 8, step + database,
                    i % 7 > 1    ? 1000
                    : i % 7 == 0 ? 2000 + i
                                 : 3000 + i / 30);
            }
        }
        ask(scene, true, "SET %0600d long", step);
        ask(scene, true, "SET wall:%d v PXAT %" PRIu64, step, scene->start_ms + 1500);
        for (int i = 0; i < ITEMS && database == 0; i += step) {
            ask(scene, true, "HSET hash field:%d %040d", i, step);
            ask(scene, true, "RPUSH list %040d", i);
            ask(scene, true, "SADD set %040d", i + step);
            ask(scene, true, "ZADD sorted %d %040d", step, i);
            ask(scene, true, "XADD stream %d-%d f %040d", step, i, i);
        }
        for (int i = 0; i < scene->long_keys && database == 0; i += step) {
            for (int next = i; next < i + (step < 20 ? 1 : step / 2); next++) {
                ask(scene, true, step < 20 ? "SET %0480d v PX 4000" : "DEL %0480d", next);
            }
        }
        ask(scene, true, "DEL dead");
        ask(scene, true, "SETRANGE dead 70000 text");
        ask(scene, true, "SETRANGE pieces %d text", 65536 * (step % 5 + 1));
    }
}

static void read_all(struct scene *scene)
{
    static const char *const READS[] = {"KEYS *",
                                        "KEYS key:2*",
                                        "KEYS key:3?",
                                        "KEYS zzz*",
                                        "SCAN 0 COUNT 9999",
                                        "SCAN 2147483648 COUNT 20",
                                        "DBSIZE",
                                        "HGETALL hash",
                                        "HGET hash field:77",
                                        "HGET hash none",
                                        "LRANGE list 0 -1",
                                        "SMEMBERS set",
                                        "ZRANGE sorted 0 -1 WITHSCORES",
                                        "XRANGE stream - +",
                                        "BITCOUNT pieces",
                                        "PTTL key:51",
                                        "STRLEN key:101",
                                        "TYPE key:151",
                                        "EXISTS key:201 none wall:1"};

    for (int database = 0; database < DATABASES; database++) {
        scene->testing->client.selection.database = (uint8_t)database;
        for (size_t i = 0; i < sizeof READS / sizeof READS[0]; i++) {
            ask(scene, false, "%s", READS[i]);
        }
        for (int i = 0; i < (database == 0 ? KEYS : KEYS / 4) + 10; i++) {
            ask(scene, false, "GET key:%d", i);
        }
        for (int i = 0; i < scene->long_keys && database == 0; i++) {
            ask(scene, false, "GET %0480d", i);
        }
        ask(scene, false, "GET %0600d", 1);
    }
}

/* False: it has met damage. */
static bool try_snapshot(struct map *map, uint64_t *hash)
{
    static uint8_t chunk[MAP_CHUNK_BYTES_MAX];
    struct map_snapshot *snapshot = NULL;
    struct storage_error error;
    enum storage_status status = map_snapshot_open(map, &snapshot, &error);

    for (size_t size = 1; status == STORAGE_OK && size > 0;) {
        status = map_snapshot_read(snapshot, chunk, sizeof chunk, &size, &error);
        *hash = storage_hash_chain(*hash, chunk, status == STORAGE_OK ? size : 0);
    }
    map_snapshot_close(snapshot);
    return status == STORAGE_OK;
}

/* False: it has met damage. */
static bool try_checkpoint(struct map *map)
{
    struct storage_error error = {{0}};

    if (map_error(map) != NULL) {
        return false;
    }
    struct map_checkpoint *checkpoint = map_freeze(map);
    const enum storage_status status = map_checkpoint_write(checkpoint, &error);

    if (status != STORAGE_CORRUPT) {
        assert_ok(status, error);
        map_checkpoint_finish(map, checkpoint);
    }
    return status == STORAGE_OK;
}

static enum fault_outcome play(struct scene *scene)
{
    struct map *map = scene->testing->map;

    scene->next = 0;
    scene->testing->index = scene->index;
    read_all(scene);

    uint64_t hash = 0;
    const bool is_sent = scene->sends && try_snapshot(map, &hash);

    compare(scene, hash, is_sent, "a snapshot");

    write_some(scene, 29);
    const bool is_written = try_checkpoint(map);
    if (is_written) {
        read_all(scene);
        for (int i = 0; i < 30; i++) {
            (void)testing_purge(map, scene->start_ms + 5000, 20);
            compare(scene, map_digest(map), true, "a purge");
        }
    }
    return !is_written || map_damage(map) != NULL ? FAULT_FOUND : FAULT_HARMLESS;
}

/* False: it is damaged. A node finds by its log that a map is too old. */
static bool open_copy(struct scene *scene)
{
    const struct map_options options = {
        .directory = scene->copy, .map_bytes = (size_t)1 << 40, .hash_seed = 42, .buffer_bytes_max = 1 << 20};
    struct storage_error error = {{0}};
    const enum storage_status status = map_open(&options, &scene->testing->map, &error);

    if (status != STORAGE_CORRUPT) {
        assert_ok(status, error);
    }
    return status == STORAGE_OK && map_get_meta(scene->testing->map)->applied_index > 0;
}

static enum fault_outcome look(void *context, uint64_t seed)
{
    struct scene *scene = context;
    const bool is_running = seed % 2 == 0;

    scene->sends = seed % 3 == 0;

    disk_faults_copy(scene->sound, scene->copy);
    assert_true(!is_running || open_copy(scene));
    disk_faults_damage(scene->file, &seed);
    return is_running || open_copy(scene) ? play(scene) : FAULT_FOUND;
}

static void close_map(struct scene *scene)
{
    map_close(scene->testing->map);
    scene->testing->map = NULL;
}

/* Old copies of most pages lie in the file. */
static void begin_scene(struct scene *scene, struct commands_testing *testing)
{
    scene->testing = testing;
    scene->is_learning = scene->sends = true;
    scene->start_ms = testing->log_time_ms;
    scene->sound = temp_directory_join(testing->directory, "map-1");
    scene->copy = temp_directory_join(testing->directory, "copy");
    scene->file = temp_directory_join(scene->copy, "data.mdb");
    testing->may_change_unnoticed = true;
    scene->older = temp_directory_join(testing->directory, "older");
    scene->older_file = temp_directory_join(scene->older, "data.mdb");
    for (int round = 0; round < 2 + scene->more_rounds; round++) {
        if (round == scene->more_rounds) {
            disk_faults_copy(scene->sound, scene->older);
        }
        write_some(scene, round == 0 ? 1 : 10 + round);
        testing_checkpoint(testing->map);
    }
    scene->index = testing->index;
    scene->applied_index = map_get_meta(testing->map)->applied_index;
    close_map(scene);
    disk_faults_copy(scene->sound, scene->copy);
    assert_true(open_copy(scene));
    assert_int_equal(play(scene), FAULT_HARMLESS);
    close_map(scene);
    scene->is_learning = false;
}

static void end_scene(struct scene *scene)
{
    scene->testing->map = testing_open_map(scene->sound, TESTING_MAP_BYTES); /* for the teardown */
    free(scene->sound);
    free(scene->copy);
    free(scene->file);
    free(scene->older);
    free(scene->older_file);
}

COMMANDS_TEST(no_fault_of_the_data_file_gives_a_wrong_answer)
{
    static struct scene scene;

    begin_scene(&scene, *state);
    disk_faults_try_all(look, &scene, disk_faults_count(FAULTS));
    end_scene(&scene);
}

COMMANDS_TEST(nor_does_one_in_compressed_values)
{
    static struct scene scene;
    struct commands_testing *testing = *state;

    testing->map->store->compression.takes_all = true;
    begin_scene(&scene, testing);
    disk_faults_try_all(look, &scene, disk_faults_count(FAULTS) / 2);
    end_scene(&scene);
}

/* A checkpoint does not read all their branches. */
COMMANDS_TEST(nor_does_one_in_deep_trees)
{
    static struct scene scene = {.long_keys = KEYS};

    begin_scene(&scene, *state);
    disk_faults_try_all(look, &scene, disk_faults_count(FAULTS) / 2);
    end_scene(&scene);
}

COMMANDS_TEST(a_snapshot_does_not_leave_out_the_users_if_their_name_is_altered)
{
    static uint8_t content[1 << 20];
    struct commands_testing *testing = *state;
    char *path = temp_directory_join(testing->directory, "map-1/data.mdb");
    const int file = open(path, O_RDWR | O_CLOEXEC);

    testing_begin(testing->map);
    map_replace_row(testing->map, MAP_ROW_USERS, (const uint8_t *)"row", 3);
    map_end_entry(testing->map, 1);
    testing_checkpoint(testing->map);
    assert_true(try_snapshot(testing->map, &(uint64_t){0}) && read(file, content, sizeof content) > 0);
    assert_int_equal(pwrite(file, "w", 1, (uint8_t *)memmem(content, sizeof content, "users", 5) - content),
                     1);
    assert_false(try_snapshot(testing->map, &(uint64_t){0}));
    (void)close(file);
    free(path);
}

static bool scrub_finds_damage(struct map *map)
{
    struct map_scrub_slice slice = {0};
    struct storage_error error;

    while (!slice.is_pass_over && !slice.is_damaged) {
        if (map_scrub_run(map, 100000, &slice, &error) != STORAGE_OK) {
            return true;
        }
    }
    return slice.is_damaged;
}

/* At its worst, the old content is that of the same leaf. So a leaf takes that of one with the same first
 * key, from this word on. */
static void take_older_leaf(const struct scene *scene, size_t word, uint64_t *random)
{
    enum { PAGE = 4096, PAGES_MAX = 512 };
    static uint16_t pages[PAGES_MAX][PAGE / 2];
    const int file = open(scene->file, O_RDWR | O_CLOEXEC);

    assert_true(read(file, pages, sizeof pages) > 0);
    for (int tries = 0; tries < 1000000; tries++) {
        const uint64_t to = testing_random_below(random, PAGES_MAX),
                       from = testing_random_below(random, PAGES_MAX);

        if (from < to && pages[to][5] == 2 && pages[from][5] == 2 &&
            memcmp(&pages[to][pages[to][8] / 2 + 3], &pages[from][pages[from][8] / 2 + 3], 10) == 0) {
            assert_int_equal(pwrite(file, &pages[from][word], PAGE - 2 * word, (off_t)(to * PAGE + 2 * word)),
                             PAGE - 2 * word);
            break;
        }
    }
    (void)close(file);
}

enum { STAMP_WORD = 4 };

static enum fault_outcome look_at_page_with_right_stamp(void *context, uint64_t seed)
{
    struct scene *scene = context;

    disk_faults_copy(scene->sound, scene->copy);
    take_older_leaf(scene, STAMP_WORD + 1, &seed);
    return !open_copy(scene) || scrub_finds_damage(scene->testing->map) ? FAULT_FOUND
           : play(scene) == FAULT_HARMLESS                              ? FAULT_HARMLESS
                                                                        : FAULT_WRONG;
}

COMMANDS_TEST(the_scrub_finds_an_old_page_that_no_stamp_shows)
{
    static struct scene scene;

    begin_scene(&scene, *state);
    disk_faults_try_all(look_at_page_with_right_stamp, &scene, FAULTS / 4);
    end_scene(&scene);
}

/* False: it has met damage. */
static bool try_compaction(struct map *map)
{
    struct map_compaction *compaction = map_compaction_create(map);
    struct map_compaction_progress progress = {0};
    struct storage_error error = {{0}};
    enum storage_status status = STORAGE_OK;

    while (status == STORAGE_OK && !progress.is_whole) {
        status = map_compaction_step(compaction, 20000, &progress, &error);
    }
    if (status != STORAGE_CORRUPT) {
        assert_ok(status, error);
        assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_SWITCHED);
    }
    assert_ok(map_compaction_end(compaction, &error), error);
    map_compaction_destroy(compaction);
    return status == STORAGE_OK;
}

/* The old pages come back after a restart, or while the map is open, as when the page cache drops the good
 * ones. An old head shows an earlier checkpoint, for which a node has its log. */
static enum fault_outcome look_at_old_pages(void *context, uint64_t seed)
{
    struct scene *scene = context;
    const bool is_running = seed % 2 == 0, compacts = seed % 5 < 2;

    scene->sends = seed % 3 == 0;
    disk_faults_copy(scene->sound, scene->copy);
    assert_true(!is_running || open_copy(scene));
    for (int count = seed % 7 == 0 ? 4 : 1; count > 0; count--) {
        if (testing_random_below(&seed, 3) == 0) {
            take_older_leaf(scene, STAMP_WORD, &seed);
        } else {
            disk_faults_keep_old_page(scene->file, scene->older_file, &seed);
        }
    }
    return (is_running || open_copy(scene)) &&
                   map_get_meta(scene->testing->map)->applied_index == scene->applied_index &&
                   (!compacts || try_compaction(scene->testing->map))
               ? play(scene)
               : FAULT_FOUND;
}

COMMANDS_TEST(no_page_that_has_kept_its_older_content_gives_a_wrong_answer)
{
    static struct scene scene = {.more_rounds = 4, .long_keys = KEYS / 4};

    begin_scene(&scene, *state);
    disk_faults_try_all(look_at_old_pages, &scene, disk_faults_count(FAULTS) / 2);
    end_scene(&scene);
}
