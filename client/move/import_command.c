/* import_command.c: kvcli import of a file or a server, and --abort. */
#include "allocate.h"
#include "copier.h"
#include "file_passes.h"
#include "follower.h"
#include "key_removal.h"
#include "key_tokens.h"
#include "keyspace.h"
#include "left_out.h"
#include "move_tasks.h"
#include "scratch_file.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <unistd.h>

struct source {
    uint64_t identity;
    bool follows;
    /* Of a single server, or NULL. Its primary or its replica may continue an import. */
    const struct shard *shard;
    const struct answer *info;
    unsigned modules; /* that a server offers, or a file uses */
};

/* With the first patterns of --skip. */
static void write_plan(const struct move *move, uint64_t identity, size_t skips_count,
                       char plan[POSITION_TEXT_BYTES])
{
    const char *const *skips = move->options->move.skips;
    const uint64_t databases[] = {move->database, move->database_in_kvd};
    uint64_t hash = move->has_one_database ? storage_hash_chain(0, databases, sizeof databases) : 0;
    for (size_t i = 0; i < skips_count; i++) {
        hash += storage_hash_chain(0, skips[i], strlen(skips[i]));
    }
    (void)snprintf(plan, POSITION_TEXT_BYTES, "%lu %zu %lu", identity, skips_count, hash);
}

/* Patterns may be added. One that is left out would bring half of a key. */
static void continue_plan(struct move *move, struct wire *kvd, const struct source *source, const char *plan)
{
    const char *found = positions_get(&kvd->answer, "plan");
    const bool has_moved =
        source->shard != NULL && positions_share_history(&kvd->answer, source->shard->name, source->info);
    const uint64_t identity = has_moved ? strtoull(found, NULL, 10) : source->identity;
    char earlier[POSITION_TEXT_BYTES] = "";
    for (size_t count = 0; count <= move->options->move.skips_count && strcmp(earlier, found) != 0; count++) {
        write_plan(move, identity, count, earlier);
    }
    if (strcmp(earlier, found) != 0) {
        MOVE_FAIL(
            move,
            "another import is open. Continue it with the same source, --database, --replace and --skip (new "
            "patterns come last), "
            "or end it with kvcli import --abort.");
    }
    move_say(move, "continuing", "Continuing the open import.");
    if (strcmp(earlier, plan) != 0) {
        struct steps steps;
        if (!move_has(move, OPTION_REPLACE)) {
            steps_init(&steps, move, "skipped");
            key_removal_of_skipped(&steps);
        }
        (void)positions_set(kvd, "plan", earlier, plan);
    }
}

static uint64_t count_keys(struct wire *kvd)
{
    do {
        (void)wire_ask_kvd(kvd, "DBSIZE");
    } while (answer_failed(keyspace_ask(kvd)));
    return info_keys_count(&kvd->answer);
}

/* In all databases. */
static bool is_empty(struct wire *kvd)
{
    do {
        (void)wire_ask_kvd(kvd, "DBSIZE");
        (void)wire_demand(kvd, "INFO keyspace");
    } while (kvd->is_broken);
    return info_keys_count(&kvd->answer) == 0;
}

/* An import that follows closes all of kvd. */
static void spare_other_databases(struct move *move, struct wire *kvd)
{
    if (move->has_one_database && !move_has(move, OPTION_CLOSE_ALL) && !is_empty(kvd)) {
        MOVE_FAIL(
            move,
            "kvd has keys in other databases. Until this import ends, those take no writes either, "
            "and nothing expires. To accept that, add --close-all. An RDB file is imported without it.");
    }
}

/* For the switch. */
static void note_database(struct move *move, struct wire *kvd)
{
    char note[POSITION_TEXT_BYTES];
    if (move->has_one_database) {
        (void)snprintf(note, sizeof note, "%lu %lu", move->database, move->database_in_kvd);
        (void)positions_set(kvd, "database", NULL, note);
    }
}

static void begin(struct move *move, struct wire *kvd, const struct source *source,
                  char plan[POSITION_TEXT_BYTES])
{
    const bool follows = source->follows;
    const struct answer *status = positions_ask(kvd);
    const bool needs_empty = !move_has(move, OPTION_REPLACE), is_open = !positions_state_is(status, "closed");
    move->waits_for_kvd = true;
    if (move->has_one_database) {
        move_say(move, "skipped", "Function libraries belong to no database, so they are not copied.");
    }
    write_plan(move, source->identity, move->options->move.skips_count, plan);
    if (is_open && positions_get(status, "plan")[0] != '\0') {
        continue_plan(move, kvd, source, plan);
        (void)positions_set(kvd, "copy", "", COPY_BEGUN); /* kvcli 0.6.0 may have begun it */
        left_out_note_options(kvd);
        return;
    }
    if (is_open && positions_get(status, "switch")[0] != '\0') {
        MOVE_FAIL(move, "a switch back is unfinished, or has closed kvd. kvcli import --abort ends it.");
    }
    if (needs_empty && count_keys(kvd) > 0) {
        MOVE_FAIL(move, "%s is not empty. %s", move->has_one_database ? "that database of kvd" : "kvd",
                  follows && move->has_one_database ? "If its keys may go, run FLUSHDB there first."
                  : follows                         ? "If its keys may go, run FLUSHALL there first."
                            : "With --replace, the keys of the file overwrite those of the same name.");
    }
    if (follows) {
        spare_other_databases(move, kvd);
    }
    redis_modules_set(kvd, source->modules);
    positions_begin(kvd, follows);
    if (follows && count_keys(kvd) > 0) {
        (void)wire_ask_kvd(kvd, "IMPORT END plan %s", "");
        MOVE_FAIL(move, "kvd is not empty: a client has just written to it");
    }
    (void)positions_set(kvd, "copy", "", COPY_BEGUN);
    if (!positions_set(kvd, "plan", "", plan)) {
        MOVE_FAIL(move, "another import has just begun");
    }
    if (is_empty(kvd)) {
        left_out_forget(kvd);
    }
    left_out_note_options(kvd);
}

void import_from_file(struct move *move, struct wire *kvd)
{
    char plan[POSITION_TEXT_BYTES];
    struct findings findings = {.move = move};
    struct input_files files;
    struct steps steps;
    uint64_t identity = move_has(move, OPTION_REPLACE);
    wire_reach_kvd(kvd);
    input_files_open(&files, move);
    const bool has_commands = file_passes_check(&files, &findings);
    input_files_require_latest(&files, move);
    if (findings_print(&findings) > 0 && (has_commands || !move_has(move, OPTION_SKIP_UNFIT))) {
        MOVE_FAIL(move, "some keys do not fit, so nothing was imported. Leave them out with %s.",
                  has_commands ? "--skip PATTERN" : "--skip-unfit");
    }
    redis_modules_check_kvd(&findings, kvd);
    if (findings_print(&findings) > 0) {
        MOVE_FAIL(move, "nothing was imported");
    }
    if (has_commands && move_has(move, OPTION_REPLACE)) {
        MOVE_FAIL(move, "an append-only file needs an empty kvd, so it takes no --replace");
    }
    for (uint32_t i = 0; i < files.count; i++) {
        identity = storage_hash_chain(identity, files.items[i].bytes.bytes, files.items[i].bytes.size);
    }
    begin(move, kvd,
          &(struct source){.identity = identity, .follows = has_commands, .modules = findings.types}, plan);
    steps_init(&steps, move, "file");
    file_passes_import(&files, has_commands, &steps);
    if (!files.is_salvaged) {
        (void)positions_set(kvd, "copy", COPY_BEGUN, COPY_WHOLE);
    }
    const uint64_t errors_count = positions_tell_errors(move, positions_ask(kvd));
    if (answer_failed(wire_ask_kvd(kvd, "IMPORT END plan %s", plan))) {
        MOVE_FAIL(move, "cannot end the import: %s", kvd->answer.text);
    }
    if (errors_count > 0) {
        MOVE_FAIL(move, "the import has ended, but %lu writes failed, so their keys are wrong", errors_count);
    }
    move_end(move, EXIT_CODE_OK, "Imported %s. kvd has %lu keys%s.", move->argument, count_keys(kvd),
             move->has_one_database ? " in that database" : "");
}

/* What cannot work fails before kvd is closed. INFO is the wire's last reply afterwards. */
static void try_source(struct shard_job *job, struct wire *primary)
{
    const struct shard *shard = job->shard;
    const bool scans = job->scans;
    struct move *move = primary->move;
    shard_require_steady(shard, primary);
    if (scans) {
        struct change_listener listener = {0};
        shard_connect(shard, &listener.wire);
        change_listener_begin(&listener);
        copier_require_changes(&listener);
        wire_deinit(&listener.wire);
    } else if (replica_link_is_refused(primary, &shard->redis->access)) {
        MOVE_FAIL(move, "%s refuses PSYNC. Use --by-scan, or --psync-as NAME.", primary->name);
    } else {
        redis_modules_require_replay(primary);
        job->dialect = redis_modules_ask_dialect(primary);
    }
    if (info_is_of_replica(wire_ask(primary, "INFO"))) {
        move_say(move, "warning", "%s is a replica. %s", primary->name,
                 scans ? "A copy by --by-scan cannot be switched: for that, import from its primary."
                       : "The switch will need the URL of its primary.");
    }
    wire_require(primary);
}

/* If kvd has keys, their applications rely on its settings. */
static void move_settings(const struct redis *redis, struct wire *kvd)
{
    struct wire source;
    shard_connect(redis->shards, &source);
    key_tokens_move_settings(&source, kvd, is_empty(kvd));
    wire_deinit(&source);
}

/* kvd has fewer forms of the modules' commands than Redis, so more of these would fail. */
static void tell_new_errors(struct move *move, const struct answer *status, uint64_t *shown_count)
{
    const struct answer *errors = answer_field(status, "first-errors");
    for (; *shown_count < errors->count; ++*shown_count) {
        const char *error = answer_text(&errors->elements[*shown_count]);
        move_say(move, "error", "Failed in kvd: %s", error);
        if (redis_modules_of_command(word_next(&error)) != 0 && !move_has(move, OPTION_BY_SCAN)) {
            MOVE_FAIL(move,
                      "that key is wrong now. Continue with --by-scan, which copies it as it is by then.");
        }
    }
}

/* Once all shards are marked for a scan, a switch needs a new copy of all keys. So the writes that have
 * failed until then count no more. */
static void note_repair(const struct redis *redis, struct wire *kvd)
{
    char note[POSITION_TEXT_BYTES];
    for (uint32_t i = 0; i < redis->shards_count; i++) {
        struct steps steps;
        steps_init(&steps, redis->move, redis->shards[i].name);
        steps_mark(&steps, PHASE_BY_SCAN, 0, 0);
        steps.position.id[0] = '\0';
        steps_finish(&steps);
        wire_deinit(&steps.wire);
    }
    (void)snprintf(note, sizeof note, "%lu", answer_number(answer_field(positions_ask(kvd), "errors")));
    (void)positions_set(kvd, "repaired", NULL, note);
}

void import_from_server(struct move *move, struct wire *kvd)
{
    enum { LOOK_MS = 100, LOOKS_PER_SHARD_CHECK = 10 };
    char plan[POSITION_TEXT_BYTES];
    struct redis redis;
    const bool scans = move_has(move, OPTION_BY_SCAN);
    unsigned modules = 0;
    redis_find(&redis, move);
    struct shard_job *jobs = allocate_zeroed(redis.shards_count, sizeof *jobs);
    struct wire *primaries = allocate_zeroed(redis.shards_count, sizeof *primaries);
    for (uint32_t i = 0; i < redis.shards_count; i++) {
        shard_connect(&redis.shards[i], &primaries[i]);
        jobs[i].shard = &redis.shards[i];
        jobs[i].scans = scans;
        modules |= redis_modules_probe(&primaries[i]);
        try_source(&jobs[i], &primaries[i]);
    }
    if (!scans) {
        close(scratch_file_open(move)); /* a wrong --spool fails before kvd is closed */
    }
    begin(move, kvd,
          &(struct source){redis.identity, true, redis.is_cluster ? NULL : redis.shards, &primaries[0].answer,
                           modules},
          plan);
    note_database(move, kvd);
    move_settings(&redis, kvd);
    if (scans && answer_number(answer_field(positions_ask(kvd), "errors")) > 0) {
        note_repair(&redis, kvd);
    }
    uint64_t errors_shown = positions_repaired_count(positions_ask(kvd));
    for (uint32_t i = 0; i < redis.shards_count; i++) {
        jobs[i].version = info_version(&primaries[i].answer);
        replica_link_init(&jobs[i].link, &redis.shards[i]);
        (void)move_start_thread(move, scans ? copier_run : follower_run, &jobs[i]);
    }
    for (uint64_t looks = 1;; looks++) {
        move_sleep(LOOK_MS);
        const struct answer *status = positions_ask(kvd);
        tell_new_errors(move, status, &errors_shown);
        positions_end_if_closed(move, status);
        shard_jobs_show(jobs, redis.shards_count);
        for (uint32_t i = 0; redis.is_cluster && looks % LOOKS_PER_SHARD_CHECK == 0 && i < redis.shards_count;
             i++) {
            if (!primaries[i].is_broken || shard_open(&redis.shards[i], &primaries[i])) {
                shard_require_steady(&redis.shards[i], &primaries[i]);
            }
        }
    }
}

void import_abort(struct move *move, struct wire *kvd)
{
    const struct answer *status = positions_ask(kvd);
    char *found = allocate_format("%s", positions_get(status, "switch"));
    const char *last = positions_switch_is(status, SWITCH_IS_BACK) ? found : "";
    if (positions_state_is(status, "closed")) {
        move_end(move, EXIT_CODE_OK, "No import is open.");
    }
    if (positions_get(status, "plan")[0] != '\0' && found[0] != '\0' &&
        !positions_switch_is(status, SWITCH_ASKS) && !move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(move, "a switch is unfinished, so Redis may be closed. Run kvcli switch URL --abort first, "
                        "or add --anyway.");
    }
    if (positions_were_cut_short(status)) {
        (void)positions_set(kvd, POSITION_REST, "", "1");
    }
    if (!positions_set(kvd, "switch", found, last) ||
        answer_failed(wire_ask_kvd(kvd, "IMPORT END switch %s", last))) {
        MOVE_FAIL(move, "the import has just changed. Try again.");
    }
    move_end(move, EXIT_CODE_OK, "The import has ended. kvd takes writes, and keeps its %lu keys.",
             count_keys(kvd));
}
