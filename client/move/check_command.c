/* check_command.c: kvcli import --check. It changes nothing, neither in Redis nor in kvd. */
#include "allocate.h"
#include "change_listener.h"
#include "clock.h"
#include "cluster_status.h"
#include "file_passes.h"
#include "key_reader.h"
#include "keyspace.h"
#include "minimum.h"
#include "move_tasks.h"
#include "redis_settings.h"
#include "redis_shards.h"
#include "redis_users.h"
#include "replica_link.h"
#include "scratch_file.h"
#include "script_fence.h"

#include <stdlib.h>
#include <sys/statvfs.h>

enum {
    SCAN_MS = 45000,
    /* Cautious guesses. docs/benchmarks.md has the best case. */
    KEYS_PER_SECOND = 80000,
    BYTES_PER_SECOND = 30 << 20,
    STORED_KEY_BYTES = 64,
};

/* Applications do not send these, or kvd needs them in no form. */
static const char OF_OPERATORS[] =
    "psync sync replconf replicaof slaveof failover shutdown debug module migrate lolwut "
    "cluster config latency memory commandlog ft._list";

struct check {
    struct findings findings;
    struct wire *kvd;
    struct wire source;
    struct key_reader reader;
    uint64_t scan_until_ms, keys_count, scanned_count, writes_count, uptime_seconds;
};

static const struct answer *ask(struct check *check, const char *command, const char *word)
{
    const struct answer *answer = wire_ask(&check->source, "%s %s", command, word);
    wire_require(&check->source);
    if (answer_failed(answer)) {
        findings_add(&check->findings, NOT_CHECKED, "what the source refuses to tell",
                     "Check it by hand, if the server has it.", "%s %s", command, word);
    }
    return answer;
}

static void check_command(struct check *check, struct argument name, uint64_t calls)
{
    const struct argument container = {name.bytes, strcspn((const char *)name.bytes, "|:")};
    const struct answer *known = wire_ask_kvd(check->kvd, "COMMAND INFO %p", &name),
                        *flags = answer_at(answer_at(known, 0), 2);
    if (answer_failed(known)) {
        MOVE_FAIL(check->findings.move, "kvd refuses COMMAND: %s", known->text);
    }
    for (size_t i = 0; i < flags->count; i++) {
        check->writes_count += answer_is(&flags->elements[i], "write") ? calls : 0;
    }
    const unsigned module = redis_modules_of_command(container);
    if (flags->type == ANSWER_NIL && calls > 0 && module == 0 && !word_is_among(container, OF_OPERATORS)) {
        findings_add(&check->findings, WILL_FAIL, "commands that were used, and that kvd lacks",
                     "Find out who sends them. Sent to kvd, many name a replacement.", "%s: %lu calls",
                     QUOTED(name), calls);
    }
}

static void check_commands(struct check *check)
{
    const char *name = answer_text(ask(check, "INFO", "commandstats")), *end;
    while ((name = strstr(name, "\ncmdstat_")) != NULL && (end = strstr(name, ":calls=")) != NULL) {
        name += strlen("\ncmdstat_");
        check_command(check, (struct argument){(const uint8_t *)name, (size_t)(end - name)},
                      strtoull(end + strlen(":calls="), NULL, 10));
    }
    findings_add(&check->findings, NOT_CHECKED,
                 "options of commands, and commands from before the server's last start",
                 "An import tries all writes while it follows. Run your tests against kvd for the rest.",
                 "%s", check->source.name);
}

/* The code runs, and then fails on purpose, so kvd keeps nothing. */
static void check_library(struct check *check, const struct answer *library)
{
    const char *code = answer_text(answer_field(library, "library_code"));
    const size_t header = strcspn(code, "\n");
    char *trial = allocate_format("%.*s\nlocal function load(...) %s\nend load() kvcli_check()", (int)header,
                                  code, code + header);
    const char *error = answer_text(wire_ask_kvd(check->kvd, "FUNCTION LOAD REPLACE %s", trial));
    if (strstr(error, "kvcli_check") == NULL) {
        findings_add(&check->findings, WILL_FAIL, "function libraries that kvd refuses",
                     "Change them, or import with --skip-unfit.", "%s: %s",
                     answer_text(answer_field(library, "library_name")), error);
    }
    free(trial);
}

/* The users are copied from the first shard. */
static void check_setup(struct check *check, bool is_first_shard)
{
    const struct answer *answer = wire_ask(&check->source, "CONFIG GET *");
    redis_settings_check(&check->findings, check->kvd, answer);
    if (answer_failed(answer) || !move_has(check->findings.move, OPTION_CONFIG)) {
        findings_add(&check->findings, NOT_CHECKED,
                     answer_failed(answer) ? "settings, because CONFIG is refused" : "rename-command",
                     answer_failed(answer)
                         ? "Add --config redis.conf. The switch will need --writers-stopped."
                         : "Add --config redis.conf.",
                     "%s", check->source.name);
    }
    answer = ask(check, "ACL", "LIST");
    for (size_t i = 0; i < answer->count; i++) {
        redis_users_check(&check->findings, check->kvd, answer_text(&answer->elements[i]));
        if (is_first_shard) {
            redis_users_check_gateways(check->kvd, answer_text(&answer->elements[i]));
        }
    }
    if (ask(check, "FUNCTION", "LIST")->count > 0) {
        answer = wire_ask(&check->source, "FUNCTION LIST WITHCODE");
        for (size_t i = 0; i < answer->count; i++) {
            check_library(check, &answer->elements[i]);
        }
    }
}

static int64_t ahead_ms(const struct answer *time)
{
    return (int64_t)(answer_number(answer_at(time, 0)) * 1000 + answer_number(answer_at(time, 1)) / 1000 -
                     clock_read_ms(CLOCK_REALTIME));
}

static void check_kind(struct check *check, const struct answer *info)
{
    struct findings *findings = &check->findings;
    const char *name = check->source.name;
    if (info_is_of_replica(info)) {
        findings_add(
            findings, DIFFERS, "a source that is a replica",
            "An import can follow it, but not with --by-scan. The switch needs the URL of its primary.", "%s",
            name);
    }
    if (info_version(info) == 0 || info_after(info, "evicted_keys:")[0] == '\0') {
        findings_add(findings, NOT_CHECKED, "the version or evictions, which INFO leaves out",
                     "Ask the service.", "%s", name);
    } else if (script_fence_is_needed(info)) {
        findings_add(
            findings, DIFFERS, "scripts, which ignore min-replicas-to-write before Redis 6.2.7",
            "The switch takes EVAL and EVALSHA from all users there. Without ACL it needs --writers-stopped.",
            "%s", name);
    }
    if (info_version(info) != 0 && info_version(info) < REDIS_VERSION(7, 0, 0)) {
        findings_add(findings, DIFFERS, "expiries, which a server before Redis 7.0 sends as durations",
                     "A key lives longer by what the import was behind when it was written. kvcli diff names "
                     "such keys.",
                     "%s", name);
    }
}

/* It comes last, because the connection is a listener afterwards. */
static void check_following(struct check *check, const struct redis *redis)
{
    if (!replica_link_is_refused(&check->source, &redis->access)) {
        return;
    }
    struct change_listener listener = {.wire = check->source};
    change_listener_begin(&listener);
    check->source = listener.wire;
    if (change_listener_hears_all(&listener)) {
        findings_add(&check->findings, DIFFERS, "a source that refuses PSYNC",
                     "Import with --by-scan, or --psync-as NAME.", "%s", check->source.name);
    } else {
        findings_add(&check->findings, WILL_FAIL, "a source that refuses PSYNC, and may not tell of changes",
                     change_listener_advice(&listener), "%s", check->source.name);
    }
}

static void check_state(struct check *check, const struct shard *shard)
{
    struct findings *findings = &check->findings;
    const char *name = check->source.name;
    const struct answer *info = ask(check, "INFO", "default");
    check_kind(check, info);
    check->uptime_seconds = info_number(info, "uptime_in_seconds:");
    if (info_number(info, "evicted_keys:") > 0 &&
        info_after(info, "maxmemory_policy:noeviction")[0] == '\0') {
        findings_add(findings, WILL_FAIL, "a server that evicts keys",
                     "The data would grow in kvd. Name the caches with CONFIG SET cache-databases, and set "
                     "maxmemory and maxmemory-policy.",
                     "%s has evicted %lu", name, info_number(info, "evicted_keys:"));
    }
    const long long skew_ms =
        llabs(ahead_ms(wire_ask(&check->source, "TIME")) - ahead_ms(wire_ask_kvd(check->kvd, "TIME")));
    if (answer_failed(&check->source.answer) || answer_failed(&check->kvd->answer)) {
        findings_add(findings, NOT_CHECKED, "clocks, because TIME is refused", "Compare them by hand.", "%s",
                     name);
    } else if (skew_ms > 1000) {
        findings_add(findings, DIFFERS, "clocks",
                     "Keys would expire early or late by that much. Set the clocks.",
                     "%s is %lld ms away from kvd", name, skew_ms);
    }
    if (shard_is_changing(shard, &check->source)) {
        findings_add(findings, WILL_FAIL, "slots that are moving", "Finish the resharding first.", "%s",
                     name);
    }
}

static bool on_keys(void *context, const struct key_batch *batch)
{
    struct check *check = context;
    key_reader_read(&check->reader, batch);
    check->scanned_count += batch->count;
    move_show(check->findings.move, "checking", "Checking: %lu of %lu keys", check->scanned_count,
              check->keys_count);
    return deadline_clock_ms() < check->scan_until_ms;
}

static void check_keys(struct check *check, uint64_t time_ms)
{
    check->reader = (struct key_reader){.wire = &check->source, .sink = findings_sink(&check->findings)};
    check->scan_until_ms = deadline_clock_ms() + time_ms;
    if (answer_failed(ask(check, "SCAN", "0"))) {
        return;
    }
    check->keys_count += info_keys_count(keyspace_ask(&check->source));
    if (!key_reader_scan(&check->source, on_keys, check)) {
        wire_require(&check->source);
        findings_add(&check->findings, NOT_CHECKED, "the remaining keys",
                     "Allow more time with --timeout, or check an RDB file.", "%lu of %lu were read",
                     check->scanned_count, check->keys_count);
    }
}

static void check_server(struct check *check, struct move *move)
{
    struct findings *findings = &check->findings;
    struct redis redis;
    struct statvfs disk = {0};
    redis_find(&redis, move);
    for (uint32_t i = 0; i < redis.shards_count; i++) {
        shard_connect(&redis.shards[i], &check->source);
        check_state(check, &redis.shards[i]);
        check_commands(check);
        check_setup(check, i == 0);
        redis_modules_check_source(findings, &check->source);
        check_keys(check,
                   (move->options->timeout_given ? move->options->timeout_ms : SCAN_MS) / redis.shards_count);
        check_following(check, &redis);
        wire_deinit(&check->source);
    }
    const double share = (double)check->keys_count / (double)max_u64(check->scanned_count, 1);
    findings->keys_count = (uint64_t)((double)findings->keys_count * share);
    findings->bytes = (uint64_t)((double)findings->bytes * share);
    if (statvfs(scratch_file_directory(move), &disk) != 0 ||
        disk.f_bavail * disk.f_frsize < findings->bytes) {
        findings_add(findings, WILL_FAIL, "too little room for the spool",
                     "Choose another directory with --spool.", "%s has %s free", scratch_file_directory(move),
                     SIZE_TEXT(disk.f_bavail * disk.f_frsize));
    }
    move_say(move, "rate", "The source has had %lu writes a second since its start.",
             check->writes_count / max_u64(check->uptime_seconds, 1));
}

static void check_room(struct check *check, struct move *move)
{
    struct findings *findings = &check->findings;
    struct cluster_status *status = allocate_zeroed(1, sizeof *status);
    const uint64_t needed = findings->bytes + findings->keys_count * STORED_KEY_BYTES;
    struct wire node;
    wire_init(&node, move);
    cluster_status_collect(status, &move->nodes, move->options->access, 1000);
    for (size_t i = 0; i < status->count; i++) {
        (void)wire_open(&node, move->options->access, &status->nodes[i].address);
        const struct answer *info = wire_ask(&node, "INFO everything");
        const uint64_t limit = info_number(info, "maxmemory:"),
                       room = info_number(info, "raft_disk_free_bytes:");
        if (answer_failed(info)) {
            findings_add(findings, NOT_CHECKED, "the room on some nodes", "See kvcli status.", "%s",
                         info->text);
        } else if (room < 2 * needed || (limit != 0 && limit < needed)) {
            findings_add(findings, WILL_FAIL, "nodes with too little room",
                         "Add disk space for twice the data, or raise maxmemory.",
                         "%s has %s free, and maxmemory %s", node.name, SIZE_TEXT(room), SIZE_TEXT(limit));
        }
    }
    move_say(move, "size", "%lu keys need roughly %s on each node, and %lu s to import.",
             findings->keys_count, SIZE_TEXT(needed),
             1 + findings->keys_count / KEYS_PER_SECOND + findings->bytes / BYTES_PER_SECOND);
    wire_deinit(&node);
    free(status);
}

void check_source(struct move *move, struct wire *kvd)
{
    struct check check = {.findings = {.move = move}, .kvd = kvd};
    struct input_files files;
    bool has_size = move_options_is_url(move->argument);
    wire_reach_kvd(kvd);
    if (move_has(move, OPTION_CONFIG)) {
        redis_settings_check_file(&check.findings, kvd, move_option(move, OPTION_CONFIG));
    }
    if (has_size) {
        check_server(&check, move);
    } else if (move->argument != NULL) {
        input_files_open(&files, move);
        has_size = !file_passes_check(&files, &check.findings);
        input_files_require_latest(&files, move);
    }
    if (has_size) {
        check_room(&check, move);
    }
    redis_modules_check_kvd(&check.findings, kvd);
    const uint64_t failures = findings_print(&check.findings);
    if (failures > 0) {
        MOVE_FAIL(move, "findings that will fail: %lu", failures);
    }
    move_end(move, EXIT_CODE_OK, "Nothing was found that will fail.");
}
