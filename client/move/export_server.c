/* export_server.c: kvcli export URL. It makes sure that the target can take a copy, and runs the copier. */
#include "copier.h"
#include "key_reader.h"
#include "key_tokens.h"
#include "keyspace.h"
#include "move_tasks.h"
#include "redis_modules.h"

/* The record is whole only while no import is open. */
static void check_kvd(struct move *move, struct wire *kvd, struct left_out *record)
{
    const struct answer *status = positions_ask(kvd);
    left_out_read(record, status);
    if (!positions_state_is(status, "closed")) {
        MOVE_FAIL(move, "an import or a switch back is open in kvd, so Redis may have newer data. If it has "
                        "none, run kvcli import --abort first.");
    }
    if (strstr(answer_text(wire_ask_kvd(kvd, "CLIENT LIST")), " name=" COPIER_EXPORT_NAME " ") != NULL &&
        !move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(move, "another kvcli export is running. If its machine is gone, add --anyway.");
    }
}

/* True: an import has given its database another number, which is *in_kvd. It must be the only import. */
static bool find_renumbered(struct move *move, const struct left_out *record, uint64_t *in_kvd)
{
    for (int number = 0; number < MAP_DATABASES; number++) {
        const int origin = record->origins[number];
        if (origin == LEFT_OUT_NO_ORIGIN || origin == number) {
            continue;
        }
        if (record->databases_count > 1) {
            MOVE_FAIL(move,
                      "several databases were imported one by one, such as database %d of Redis into "
                      "database %d of "
                      "kvd. Name the one of kvd that is to go back with --database.",
                      origin, number);
        }
        *in_kvd = (uint64_t)number;
        return true;
    }
    return false;
}

/* For an export, --database is kvd's and --into is Redis'. By default they reverse those of the import.
 * Databases that have kept their numbers need neither: all of kvd goes back, and the record guards the rest
 * of Redis. */
static void choose_databases(struct move *move, const struct left_out *record)
{
    const uint64_t into = move->database_in_kvd;
    uint64_t in_kvd = move->database;
    if (!move->has_one_database &&
        (move_has(move, OPTION_REPLACE_ALL) || !find_renumbered(move, record, &in_kvd))) {
        return;
    }
    const int origin = record->origins[in_kvd];
    if (origin == LEFT_OUT_NO_ORIGIN && record->is_imported[in_kvd] && !move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(move,
                  "for an export, --database names a database of kvd, and the import gave database %lu of "
                  "Redis another number there. Name that one, or add --anyway.",
                  in_kvd);
    }
    move->has_one_database = true;
    move->database_in_kvd = in_kvd;
    move->database = move_has(move, OPTION_INTO)    ? into
                     : origin == LEFT_OUT_NO_ORIGIN ? in_kvd
                                                    : (uint64_t)origin;
    move_say(
        move, "database",
        "Database %lu of kvd goes to database %lu of Redis. Function libraries belong to no database, so "
        "they are not copied.",
        in_kvd, move->database);
}

struct lack {
    struct wire *target;
    const char *probe; /* a read, because a server that refuses writes would seem to lack it */
    const char *need;
};

static bool refuse_keys(void *context, const struct key_batch *batch)
{
    const struct lack *lack = context;
    struct move *move = lack->target->move;
    for (size_t i = 0; i < batch->count; i++) {
        if (!move_skips(move, batch->names[i].a)) {
            MOVE_FAIL(move,
                      "%s cannot take the key %s: %s. Nothing was changed. --skip PATTERN leaves keys out.",
                      lack->target->name, QUOTED(batch->names[i].a), lack->need);
        }
    }
    move_show(move, "checking", "Looking for keys that %s cannot take", lack->target->name);
    return true;
}

/* Otherwise --replace would delete the target's keys for a copy that cannot be finished. */
static void check_type(struct wire *kvd, enum map_value_type type, struct lack lack)
{
    if (!redis_modules_knows(lack.target, lack.probe)) {
        wire_require(lack.target);
        (void)key_reader_scan_type(kvd, value_type(type)->name, refuse_keys, &lack);
        wire_require(kvd);
    }
}

static void check_target(struct move *move, struct wire *kvd, const struct redis *redis,
                         struct left_keys *left)
{
    struct wire target;
    shard_connect(&redis->shards[0], &target);
    const uint64_t keys_count = info_keys_count(keyspace_ask(&target));
    const struct answer *info = wire_demand(&target, "INFO");
    const char *problem = NULL;
    wire_require(&target);
    if (info_after(info, "maxmemory_policy:")[0] == '\0') {
        move_say(move, "warning", "%s does not tell whether it evicts keys. It needs noeviction.",
                 target.name);
    }
    if (redis->is_cluster || info_number(info, "redis_version:") < 7) {
        problem = "is a Redis Cluster, or older than Redis 7.0. Export to a file.";
    } else if (info_is_of_replica(info)) {
        problem = "is a replica. Export to its primary.";
    } else if (keys_count > 0 && !move_replaces(move)) {
        problem = "is not empty. --replace overwrites or deletes all its keys, except those that an import "
                  "left out.";
    } else if (keys_count > 0 && left->record.was_cut_short && !move_has(move, OPTION_ANYWAY)) {
        problem = "may have keys that kvd never got, because an import was cut short or had failed writes. "
                  "--anyway keeps all keys that kvd lacks, even those that were deleted in kvd, and "
                  "overwrites the others. --replace-all deletes all keys that kvd lacks.";
    } else if (info_number(info, "maxmemory:") > 0 &&
               info_after(info, "maxmemory_policy:noeviction")[0] == '\0' && !move_has(move, OPTION_ANYWAY)) {
        problem = "may evict keys. Set its maxmemory-policy to noeviction, or add --anyway.";
    } else if (answer_is(answer_at(wire_ask(&target, "CONFIG GET min-replicas-to-write"), 1), "1000")) {
        problem = "is still closed by the switch. Once no application writes to it, run CONFIG SET "
                  "min-replicas-to-write 0 "
                  "and CONFIG REWRITE there and on its replicas.";
    }
    if (problem != NULL) {
        MOVE_FAIL(move, "%s %s", target.name, problem);
    }
    if (keys_count > 0) {
        check_type(kvd, MAP_VALUE_JSON, (struct lack){&target, "JSON.GET", "it needs the module for JSON"});
        check_type(
            kvd, MAP_VALUE_BLOOM,
            (struct lack){&target, "BF.SCANDUMP", "Bloom filters need Redis 8 or Redis Stack, not Valkey"});
    }
    left_keys_find_unfit(left, &target);
    key_tokens_move_settings(kvd, &target, !move->has_one_database && left->record.databases_count == 0);
    wire_deinit(&target);
}

void export_to_server(struct move *move, struct wire *kvd)
{
    struct redis redis;
    struct shard_job job = {.exports = true, .scans = true};
    check_kvd(move, kvd, &job.left.record);
    choose_databases(move, &job.left.record);
    if (move_has(move, OPTION_REPLACE_ALL)) {
        job.left.record = (struct left_out){0};
    }
    redis_find(&redis, move);
    job.shard = &redis.shards[0];
    job.refuses_other_databases = move->has_one_database && !move_has(move, OPTION_DATABASE);
    if (move->has_one_database) {
        copier_look_for_other_databases(kvd, job.refuses_other_databases);
    }
    check_target(move, kvd, &redis, &job.left);
    move->waits_for_kvd = true;
    (void)move_start_thread(move, copier_run, &job);
    for (;;) {
        move_sleep(PROGRESS_DRAW_MS);
        shard_jobs_show(&job, 1);
    }
}
