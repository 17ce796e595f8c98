/* export_server.c: kvcli export URL. It makes sure that the target can take a copy, and runs the copier. */
#include "copier.h"
#include "key_reader.h"
#include "key_tokens.h"
#include "keyspace.h"
#include "move_tasks.h"
#include "redis_modules.h"

static void check_kvd(struct move *move, struct wire *kvd)
{
    if (!positions_state_is(positions_ask(kvd), "closed")) {
        MOVE_FAIL(move, "an import or a switch back is open in kvd, so Redis may have newer data. If it has "
                        "none, run kvcli import --abort first.");
    }
    if (strstr(answer_text(wire_ask_kvd(kvd, "CLIENT LIST")), " name=" COPIER_EXPORT_NAME " ") != NULL &&
        !move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(move, "another kvcli export is running. If its machine is gone, add --anyway.");
    }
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

static void check_target(struct move *move, struct wire *kvd, const struct redis *redis)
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
    } else if (keys_count > 0 && !move_has(move, OPTION_REPLACE)) {
        problem = "is not empty. --replace overwrites or deletes all its keys.";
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
    key_tokens_move_settings(kvd, &target, true);
    wire_deinit(&target);
}

void export_to_server(struct move *move, struct wire *kvd)
{
    struct redis redis;
    redis_find(&redis, move);
    check_kvd(move, kvd);
    check_target(move, kvd, &redis);
    struct shard_job job = {.shard = &redis.shards[0], .exports = true, .scans = true};
    move->waits_for_kvd = true;
    (void)move_start_thread(move, copier_run, &job);
    for (;;) {
        move_sleep(PROGRESS_DRAW_MS);
        shard_jobs_show(&job, 1);
    }
}
