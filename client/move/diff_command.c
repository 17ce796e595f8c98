/* diff_command.c: kvcli diff. It looks each key of the other side up in kvd, and keeps a hash of its name.
 * Then it scans kvd for the rest. Against a server, a key that differs is a *suspect*, and is read again. */
#include "allocate.h"
#include "clock.h"
#include "file_passes.h"
#include "key_digest.h"
#include "key_reader.h"
#include "move_tasks.h"
#include "rdb_pass.h"
#include "redis_shards.h"
#include "storage_hash.h"

#include <stdlib.h>

enum { BATCH_KEYS = 5000, LOOKS = 3, CATCH_UP_MS = 5000, COPIER_MS = 200, SHOWN_MAX = 1000 };

struct diff {
    struct move *move;
    struct wire *kvd;
    struct redis redis; /* without shards: it is a file */
    uint32_t shard;     /* that is being compared */
    struct wire primary;
    uint64_t slack_ms;
    struct byte_buffer seen; /* hashes */
    /* Keys that wait for the next batch: of a file, or suspects. */
    struct item_list names;
    uint64_t database;
    struct key_digests of_file;
    uint64_t keys_count, different_count, busy_count;
};

static uint64_t hash_of(uint64_t database, struct argument name)
{
    return storage_hash_key(database * UINT64_C(0x9e3779b97f4a7c15), name.bytes, name.size);
}

static int compare_hashes(const void *left, const void *right)
{
    const uint64_t *one = left, *other = right;
    return (*one > *other) - (*one < *other);
}

static void note_seen(struct diff *diff, const struct key_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        byte_buffer_append(&diff->seen, &(uint64_t){hash_of(batch->database, batch->names[i].a)},
                           sizeof(uint64_t));
        diff->keys_count += !move_skips(diff->move, batch->names[i].a);
    }
    move_show(diff->move, "comparing", "Comparing: %lu keys", diff->keys_count);
}

static void free_digests(struct key_digest *digests, const struct key_batch *batch)
{
    key_digests_clear(digests, batch->count);
    free(digests);
}

/* The caller frees them. A database that a server lacks has no keys. */
static struct key_digest *read_digests(const struct diff *diff, struct wire *wire,
                                       const struct key_batch *batch, uint64_t now_ms)
{
    struct key_digests digests = {.results = allocate_zeroed(batch->count, sizeof *digests.results),
                                  .now_ms = now_ms};
    do {
        (wire == diff->kvd ? wire_reach_kvd : wire_require)(wire);
        if (wire == diff->kvd ? batch->database < MAP_DATABASES
                              : wire->database == batch->database ||
                                    !answer_failed(wire_ask(wire, "SELECT %lu", batch->database))) {
            key_reader_read(&(struct key_reader){.wire = wire, .sink = key_digests_sink(&digests)}, batch);
        }
    } while (wire->is_broken);
    return digests.results;
}

static void report(struct diff *diff, struct argument name, const char *how, bool is_busy)
{
    if (++*(is_busy ? &diff->busy_count : &diff->different_count) <= SHOWN_MAX) {
        move_say(diff->move, is_busy ? "busy" : "differs", "%s in database %lu %s", QUOTED(name),
                 diff->database, is_busy ? "is busy" : how);
    }
}

/* ---- suspects ---- */

static void await_import(struct diff *diff)
{
    const char *source = diff->redis.shards[diff->shard].name;
    const struct answer *info = wire_ask(&diff->primary, "INFO replication"),
                        *status = positions_ask(diff->kvd);
    const struct deadline deadline = deadline_in(CATCH_UP_MS, -1);
    if (!positions_state_is(status, "following") ||
        position_read(positions_get(status, source)).place.phase != PHASE_COMMANDS) {
        move_sleep(COPIER_MS);
        return;
    }
    while (!positions_have_reached(positions_ask(diff->kvd), source, info) &&
           deadline_remaining_ms(&deadline) > 0) {
        move_sleep(2);
    }
}

/* A key differs if neither side has changed between the last two looks. */
static void settle_suspects(struct diff *diff, const struct key_batch *batch)
{
    struct key_digest *ours[LOOKS] = {0}, *theirs[LOOKS] = {0};
    bool *was_equal = allocate_zeroed(batch->count, sizeof *was_equal);
    for (size_t look = 0, left = batch->count; look < LOOKS && left > 0; look++) {
        const uint64_t now_ms = clock_read_ms(CLOCK_REALTIME);
        theirs[look] = read_digests(diff, &diff->primary, batch, now_ms);
        await_import(diff);
        ours[look] = read_digests(diff, diff->kvd, batch, now_ms);
        for (size_t i = 0; i < batch->count; i++) {
            const char *how = key_digest_compare(&ours[look][i], &theirs[look][i], diff->slack_ms);
            left -= how == NULL && !was_equal[i];
            was_equal[i] |= how == NULL;
            if (!was_equal[i] && look + 1 == LOOKS) {
                report(diff, batch->names[i].a, how,
                       key_digest_compare(&ours[look][i], &ours[look - 1][i], 0) != NULL ||
                           key_digest_compare(&theirs[look][i], &theirs[look - 1][i], COPIER_MS / 2) != NULL);
            }
        }
    }
    for (size_t look = 0; look < LOOKS; look++) {
        free_digests(ours[look], batch);
        free_digests(theirs[look], batch);
    }
    free(was_equal);
}

/* Keys that only kvd has have zeros in `of_file`. */
static void settle_with_file(struct diff *diff, const struct key_batch *batch)
{
    struct key_digest *ours = read_digests(diff, diff->kvd, batch, diff->of_file.now_ms),
                      *theirs = diff->of_file.results;
    diff->of_file.now_ms = clock_read_ms(CLOCK_REALTIME);
    for (size_t i = 0; i < batch->count; i++) {
        const char *how = key_digest_compare(&ours[i], &theirs[i], diff->slack_ms);
        const bool has_expired = ours[i].type == 0 && theirs[i].expiry_ms != 0 &&
                                 theirs[i].expiry_ms <= diff->of_file.now_ms + diff->slack_ms;
        if (how != NULL && !has_expired) {
            report(diff, batch->names[i].a, how, false);
        }
    }
    key_digests_clear(theirs, batch->count);
    free_digests(ours, batch);
}

static void settle(struct diff *diff)
{
    const struct key_batch batch = {diff->database, item_list_finish(&diff->names), diff->names.count};
    if (batch.count > 0) {
        (diff->redis.shards_count > 0 ? settle_suspects : settle_with_file)(diff, &batch);
    }
    item_list_deinit(&diff->names);
}

static void add_waiting(struct diff *diff, uint64_t database, struct argument name)
{
    if (database != diff->database || diff->names.count == BATCH_KEYS) {
        settle(diff);
    }
    diff->database = database;
    item_list_add(&diff->names, &(struct item){.a = name});
}

/* ---- the two scans ---- */

static bool on_their_keys(void *context, const struct key_batch *batch)
{
    struct diff *diff = context;
    const uint64_t now_ms = clock_read_ms(CLOCK_REALTIME);
    struct key_digest *theirs = read_digests(diff, &diff->primary, batch, now_ms);
    struct key_digest *ours = read_digests(diff, diff->kvd, batch, now_ms);
    note_seen(diff, batch);
    for (size_t i = 0; i < batch->count; i++) {
        if (key_digest_compare(&ours[i], &theirs[i], diff->slack_ms) != NULL) {
            add_waiting(diff, batch->database, batch->names[i].a);
        }
    }
    free_digests(ours, batch);
    free_digests(theirs, batch);
    return true;
}

static bool on_our_keys(void *context, const struct key_batch *batch)
{
    struct diff *diff = context;
    const size_t count = byte_buffer_size(&diff->seen) / sizeof(uint64_t);
    for (size_t i = 0; i < batch->count; i++) {
        const struct argument name = batch->names[i].a;
        const uint64_t hash = hash_of(batch->database, name);
        if ((diff->redis.shards_count == 0 || shard_has_key(&diff->redis.shards[diff->shard], name)) &&
            (count == 0 || bsearch(&hash, diff->seen.bytes, count, sizeof hash, compare_hashes) == NULL)) {
            add_waiting(diff, batch->database, name);
            diff->keys_count += !move_skips(diff->move, name);
        }
    }
    move_show(diff->move, "scanning", "Looking for keys that only kvd has");
    return true;
}

static void scan_kvd(struct diff *diff)
{
    if (byte_buffer_size(&diff->seen) > 0) {
        qsort(diff->seen.bytes, byte_buffer_size(&diff->seen) / sizeof(uint64_t), sizeof(uint64_t),
              compare_hashes);
    }
    (void)wire_ask_kvd(diff->kvd, "DBSIZE");
    (void)key_reader_scan(diff->kvd, on_our_keys, diff);
    wire_require(diff->kvd);
    settle(diff);
    byte_buffer_deinit(&diff->seen);
}

static void compare_libraries(struct diff *diff)
{
    const struct answer *theirs = wire_ask(&diff->primary, "FUNCTION LIST WITHCODE");
    const struct answer *ours = wire_ask_kvd(diff->kvd, "FUNCTION LIST WITHCODE");
    for (size_t i = 0; i < theirs->count; i++) {
        const struct argument code = answer_bytes(answer_field(&theirs->elements[i], "library_code"));
        bool is_there = false;
        for (size_t k = 0; k < ours->count; k++) {
            is_there |=
                argument_compare(code, answer_bytes(answer_field(&ours->elements[k], "library_code"))) == 0;
        }
        if (!is_there) {
            diff->different_count++;
            move_say(diff->move, "differs", "The library %s is missing or different in kvd",
                     QUOTED(answer_bytes(answer_field(&theirs->elements[i], "library_name"))));
        }
    }
}

static void compare_with_server(struct diff *diff)
{
    redis_find(&diff->redis, diff->move);
    for (; diff->shard < diff->redis.shards_count; diff->shard++) {
        struct wire *primary = &diff->primary;
        shard_connect(&diff->redis.shards[diff->shard], primary);
        if (!diff->move->has_one_database) {
            compare_libraries(diff);
        }
        (void)key_reader_scan(primary, on_their_keys, diff);
        wire_require(primary);
        scan_kvd(diff);
        wire_deinit(primary);
    }
}

static void on_key_of_file(void *context, const struct moved_key *key)
{
    struct diff *diff = (struct diff *)(void *)((char *)context - offsetof(struct diff, of_file));
    struct moved_key numbered = *key;
    note_seen(diff, &(struct key_batch){key->database, &(struct item){.a = key->name}, 1});
    add_waiting(diff, key->database, key->name);
    numbered.index = diff->names.count - 1;
    key_digests_sink(context).begin(context, &numbered);
}

static void compare_with_file(struct diff *diff)
{
    struct input_files files;
    struct key_sink sink = key_digests_sink(&diff->of_file);
    input_files_open(&files, diff->move);
    if (file_passes_check(&files, &(struct findings){.move = diff->move})) {
        MOVE_FAIL(diff->move, "%s is an append-only file. Load it into a Redis, and compare with that.",
                  diff->move->argument);
    }
    diff->of_file = (struct key_digests){.results = allocate_zeroed(BATCH_KEYS, sizeof(struct key_digest)),
                                         .now_ms = clock_read_ms(CLOCK_REALTIME)};
    sink.begin = on_key_of_file;
    rdb_pass_read(&(struct rdb_pass){.move = diff->move, .file = &files.items[0]}, &sink, NULL);
    settle(diff);
    scan_kvd(diff);
}

void diff_keys(struct move *move, struct wire *kvd)
{
    struct diff diff = {.move = move, .kvd = kvd, .slack_ms = 1000};
    if (move_has(move, OPTION_SLACK) &&
        !options_parse_duration(move_option(move, OPTION_SLACK), &diff.slack_ms)) {
        move_end(move, EXIT_CODE_USAGE, "--slack needs a time such as 5s or 1ms");
    }
    wire_reach_kvd(kvd);
    (move_options_is_url(move->argument) ? compare_with_server : compare_with_file)(&diff);
    move_end(move, diff.different_count > 0 ? EXIT_CODE_SERVER_ERROR : EXIT_CODE_OK,
             "%lu keys compared: %lu differ, %lu are too busy to tell.", diff.keys_count,
             diff.different_count, diff.busy_count);
}
