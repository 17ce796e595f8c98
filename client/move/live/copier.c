/* copier.c: see copier.h. */
#include "copier.h"

#include "key_pages.h"
#include "key_pieces.h"
#include "key_reader.h"
#include "keyspace.h"
#include "minimum.h"
#include "rdb_pass.h"
#include "server_error.h"

#include <stdlib.h>

enum {
    BATCH_KEYS = 1000,
    LARGE_COPIES_MAX = 3, /* then a large key waits for the switch, or until it is quiet */
    LARGE_QUIET_MS = 60000,
    IDLE_MS = 20,
    RETRY_MS = 500,
};

struct copier {
    struct shard_job *job;
    struct move *move;
    struct wire source, kvd;
    struct steps steps; /* its wire leads to the target */
    struct change_listener listener;
    struct key_pieces pieces;
    struct key_reader reader;
    struct name_set databases; /* that have had keys; without names */
    struct name_set large, streams;
    bool takes_large;
    uint64_t silent_changes;
    bool lacks_counts;            /* Redis has no INFO commandstats */
    struct answer write_commands; /* of Redis, if that is the target */
    int64_t foreign_writes;
    bool owns_functions;              /* it may delete the target's libraries */
    struct answer functions;          /* as they were copied */
    char answered[POSITION_ID_BYTES]; /* the last position of the switch */
};

static bool is_connected(const struct copier *copier)
{
    return !copier->source.is_broken && !copier->listener.wire.is_broken &&
           !(copier->job->exports && copier->steps.wire.is_broken);
}

static bool is_well(const struct copier *copier)
{
    return is_connected(copier) && !copier->listener.has_gap;
}

/* Finishes all writes, so that the caller can read from the target. */
static struct wire *target_of(struct copier *copier)
{
    steps_finish(&copier->steps);
    if (!copier->job->exports) {
        (void)wire_ask_kvd(&copier->steps.wire, "DBSIZE");
    }
    return &copier->steps.wire;
}

/* ---- keys ---- */

static bool on_key(void *context, const struct moved_key *key, enum map_value_type type, bool is_large)
{
    struct copier *copier = context;
    if (type == MAP_VALUE_STREAM) {
        name_set_add(&copier->streams, key->database, key->name)->is_large = is_large;
    }
    if (is_large && !copier->takes_large) {
        struct named_key *large = name_set_add(&copier->large, key->database, key->name);
        large->is_dirty = true;
        large->changed_ms = deadline_clock_ms();
    }
    return !is_large || copier->takes_large;
}

static void copy_batch(struct copier *copier, const struct key_batch *batch)
{
    struct item_list names = {0};
    left_keys_sift(&copier->job->left, &copier->source, &copier->steps, batch, &names);
    key_reader_read(&copier->reader,
                    &(struct key_batch){batch->database, item_list_finish(&names), names.count});
    item_list_deinit(&names);
}

static void copy_changed(struct copier *copier)
{
    struct name_set *changed = &copier->listener.changed;
    change_listener_catch_up(&copier->listener);
    if (changed->first == NULL) {
        return;
    }
    const struct answer *info = keyspace_ask(&copier->source);
    FOR_EACH_DATABASE (database, info) {
        (void)name_set_add(&copier->databases, database.number, argument_of_text(""));
    }
    while (changed->first != NULL && is_well(copier)) {
        struct item_list names = {0};
        for (; changed->first != NULL && names.count < BATCH_KEYS; name_set_remove_first(changed)) {
            item_list_add(&names, &(struct item){.a = changed->first->name});
        }
        struct key_batch batch = {.names = item_list_finish(&names), .count = names.count};
        for (const struct named_key *one = copier->databases.first; one != NULL; one = one->next) {
            batch.database = one->database;
            copy_batch(copier, &batch);
        }
        item_list_deinit(&names);
        copier->job->behind = changed->table.count;
    }
}

static void copy_large(struct copier *copier, bool is_last_time)
{
    uint64_t waiting_count = 0;
    copier->takes_large = true;
    for (struct named_key *key = copier->large.first; key != NULL && is_well(copier); key = key->next) {
        const uint64_t began_ms = deadline_clock_ms();
        key->copies_count = began_ms - key->changed_ms > LARGE_QUIET_MS ? 0 : key->copies_count;
        if (key->is_dirty && (is_last_time || key->copies_count < LARGE_COPIES_MAX)) {
            key->is_dirty = false;
            key_reader_read(&copier->reader,
                            &(struct key_batch){key->database, &(struct item){.a = key->name}, 1});
            steps_finish(&copier->steps);
            key->changed_ms = deadline_clock_ms();
            if (++key->copies_count == LARGE_COPIES_MAX && !is_last_time) {
                move_say(copier->move, "deferred",
                         "%s is large and busy. It waits for the switch, and adds about %.1f s to the pause.",
                         QUOTED(key->name), (double)(key->changed_ms - began_ms) / 1000);
            }
        }
        waiting_count += key->is_dirty;
    }
    copier->takes_large = false;
    copier->job->behind = waiting_count;
}

static void copy_groups(struct copier *copier, const struct named_key *stream)
{
    const struct moved_key key = {.database = stream->database, .name = stream->name};
    const struct key_sink *sink = &copier->reader.sink;
    struct wire *target = target_of(copier);
    wire_select(target, key.database);
    (void)wire_ask(target, "XINFO GROUPS %p", &key.name);
    struct answer groups = wire_keep(target);
    copier->listener.has_gap |= target->is_broken;
    for (size_t i = 0; i < groups.count; i++) {
        const struct argument name = answer_bytes(answer_field(&groups.elements[i], "name"));
        steps_add(&copier->steps, key.database, "XGROUP DESTROY %p %p", &key.name, &name);
    }
    if (!answer_failed(&groups)) {
        sink->begin(sink->context, &key);
        copier->pieces.exists = true;
        wire_select(&copier->source, key.database);
        key_pages_read_groups(&copier->source, key.name, sink);
    }
    answer_deinit(&groups);
}

/* A first copy leaves the target's own libraries alone. */
static void copy_functions(struct copier *copier)
{
    const struct answer *dump = wire_ask(&copier->source, "FUNCTION DUMP");
    const struct argument payload = answer_bytes(dump);
    const bool has_left_some = copier->job->left.record.has_libraries;
    if (argument_compare(payload, answer_bytes(&copier->functions)) == 0 || copier->source.is_broken) {
        return;
    }
    answer_deinit(&copier->functions);
    copier->functions = wire_keep(&copier->source);
    dump = &copier->functions;
    if (has_left_some && !copier->move->has_one_database) {
        left_keys_take_libraries(&copier->job->left, &copier->source, target_of(copier));
    }
    if (!is_connected(copier)) {
        answer_deinit(&copier->functions);
    } else if (!answer_failed(dump)) {
        const bool adds = !copier->owns_functions || has_left_some || copier->job->shard->redis->is_cluster;
        words_format(&copier->steps.words, "FUNCTION RESTORE %p %s", &payload, adds ? "REPLACE" : "FLUSH");
        rdb_pass_load_code(&copier->steps);
        copier->owns_functions = true;
    } else if (!server_error_begins(dump, "ERR unknown command")) {
        move_say(copier->move, "skipped", "Function libraries are not copied: %s", dump->text);
        if (!copier->job->exports) {
            left_out_note_libraries(copier->move);
        }
    }
}

/* ---- changes without a notification ---- */

/* Modules spell their commands in either case. */
static int64_t calls_of(const struct answer *info, struct argument name)
{
    char line[128];
    (void)snprintf(line, sizeof line, "\ncmdstat_%.*s:calls=", (int)name.size, (const char *)name.bytes);
    const char *found = strcasestr(answer_text(info), line);
    return found == NULL ? 0 : strtoll(found + strlen(line), NULL, 10);
}

/* Clients may have been pointed at Redis by hand, while kvd was down. Then Redis has newer data. The count
 * falls if Redis restarts. */
static void refuse_foreign_writes(struct copier *copier, const struct answer *info)
{
    int64_t count = -(int64_t)copier->steps.sent_count;
    for (size_t i = 0; i < copier->write_commands.count; i++) {
        const struct argument name = answer_bytes(&copier->write_commands.elements[i]);
        if (!word_is_among(name, "flushall flushdb swapdb function|restore") &&
            redis_modules_of_command(name) == 0) {
            count += calls_of(info, name);
        }
    }
    for (const char *names = REDIS_MODULES_WRITES; *names != '\0';) { /* ACL CAT may leave them out */
        count += calls_of(info, word_next(&names));
    }
    if (count > copier->foreign_writes) {
        MOVE_FAIL(copier->move,
                  "someone else writes to %s, so it may have newer data than kvd. The export has stopped.",
                  copier->steps.wire.name);
    }
    copier->foreign_writes = count;
}

/* Redis counts them: SWAPDB, a flush without tracking, and all that happens to the target. */
static void look_for_silent_changes(struct copier *copier)
{
    struct wire *redis = copier->job->exports ? target_of(copier) : &copier->source;
    const struct answer *info = wire_ask(redis, "INFO commandstats");
    uint64_t count = info_number(info, "cmdstat_swapdb:calls=") +
                     info_number(info, "cmdstat_flushall:calls=") +
                     info_number(info, "cmdstat_flushdb:calls=");
    if (info_after(info, "cmdstat_")[0] == '\0' && !redis->is_broken && !copier->lacks_counts) {
        copier->lacks_counts = true;
        move_say(copier->move, "warning",
                 "%s does not count its commands, so kvcli cannot notice %s there. Compare with kvcli diff "
                 "before a switch.",
                 redis->name, copier->job->exports ? "other writers" : "a SWAPDB");
    }
    if (copier->job->exports && !answer_failed(info)) {
        refuse_foreign_writes(copier, info);
        count += info_number(wire_ask(redis, "INFO stats"), "evicted_keys:");
    }
    copier->listener.has_gap |= count != copier->silent_changes;
    copier->silent_changes = count;
}

/* Keys that expire may be gone on one side only. */
static bool lacks_keys(const struct answer *info, const struct answer *other)
{
    FOR_EACH_DATABASE (database, other) {
        char line[64];
        (void)snprintf(line, sizeof line, "db%lu:keys=", database.number);
        if (info_number(info, line) + database.expiring_count < database.keys_count) {
            return true;
        }
    }
    return false;
}

static bool have_other_sizes(struct copier *copier)
{
    const struct answer *source = keyspace_ask(&copier->source);
    const struct answer *target = keyspace_ask(target_of(copier));
    return !copier->job->shard->redis->is_cluster && !move_has(copier->move, OPTION_SKIP) &&
           !copier->pieces.drops_misfits &&
           ((copier->job->left.count == 0 && lacks_keys(source, target)) || lacks_keys(target, source));
}

/* ---- a pass ---- */

static bool may_remove(const struct copier *copier, uint64_t database, struct argument name)
{
    return shard_has_key(copier->job->shard, name) && !move_skips(copier->move, name) &&
           !left_keys_has(&copier->job->left, database, name);
}

static bool remove_extra_keys(void *context, const struct key_batch *batch)
{
    struct copier *copier = context;
    struct item_list list = {0};
    for (size_t i = 0; i < batch->count; i++) {
        if (may_remove(copier, batch->database, batch->names[i].a)) {
            item_list_add(&list, &batch->names[i]);
        }
    }
    const struct item *names = item_list_finish(&list);
    if (list.count > 0) {
        (void)name_set_add(&copier->databases, batch->database, argument_of_text(""));
        wire_select(&copier->source, batch->database);
    }
    for (size_t i = 0; i < list.count; i++) {
        wire_add(&copier->source, "EXISTS %p", &names[i].a);
    }
    for (size_t i = 0; i < list.count; i++) {
        if (answer_number(wire_take(&copier->source)) == 0 && !copier->source.is_broken) {
            steps_delete(&copier->steps, batch->database, names[i].a);
        }
    }
    item_list_deinit(&list);
    steps_finish(&copier->steps);
    change_listener_catch_up(&copier->listener);
    return is_well(copier);
}

static bool copy_found_keys(void *context, const struct key_batch *batch)
{
    enum { WAITING_BYTES_MAX = 16 << 20 }; /* until then, changed keys wait for the end of the pass */
    struct copier *copier = context;
    (void)name_set_add(&copier->databases, batch->database, argument_of_text(""));
    copy_batch(copier, batch);
    copier->job->done += batch->count;
    change_listener_catch_up(&copier->listener);
    if (copier->listener.changed.bytes > WAITING_BYTES_MAX) {
        copy_changed(copier);
    }
    return is_well(copier);
}

static void make_pass(struct copier *copier)
{
    look_for_silent_changes(copier);
    change_listener_catch_up(&copier->listener);
    copier->listener.has_gap = false;
    name_set_clear(&copier->listener.changed);
    name_set_clear(&copier->large);
    name_set_clear(&copier->streams);
    copier->job->done = 0;
    copier->job->total = info_keys_count(keyspace_ask(&copier->source));
    copier->job->phase = JOB_COPIES;
    copy_functions(copier);
    if (!key_reader_scan(target_of(copier), remove_extra_keys, copier) ||
        !key_reader_scan(&copier->source, copy_found_keys, copier)) {
        copier->listener.has_gap = true;
    }
}

/* ---- following ---- */

/* XREADGROUP and XACK send no notification, so all groups are copied again. So are Bloom filters. */
static void copy_the_rest(struct copier *copier)
{
    for (const struct named_key *stream = copier->streams.first; stream != NULL; stream = stream->next) {
        if (stream->is_large) {
            copy_groups(copier, stream);
        } else {
            (void)name_set_add(&copier->listener.changed, 0, stream->name);
        }
    }
    if (copier->listener.misses_filters &&
        !key_reader_scan_type(&copier->source, value_type(MAP_VALUE_BLOOM)->name, copy_found_keys, copier)) {
        copier->listener.has_gap = true;
    }
    copy_changed(copier);
    copy_large(copier, true);
    copy_functions(copier);
    if (is_well(copier) && (!change_listener_hears_all(&copier->listener) || have_other_sizes(copier))) {
        make_pass(copier);
        copy_large(copier, true);
    }
}

/* True: a switch is waiting for this round. After the final round it waits for the outcome of the switch,
 * because clients may already be writing to the target. */
static bool read_request(struct copier *copier, char request[POSITION_ID_BYTES])
{
    for (;; move_sleep(IDLE_MS)) {
        const struct answer *status = positions_ask(&copier->kvd);
        const bool is_open = !positions_state_is(status, "closed"),
                   is_fenced = positions_switch_is(status, SWITCH_FENCED);
        const bool has_finished = position_begins_with(copier->answered, SWITCH_FENCED);
        (void)snprintf(request, POSITION_ID_BYTES, "%s", positions_get(status, "switch"));
        if (positions_switch_is(status, SWITCH_IS_BACK) && (is_open || has_finished)) {
            move_end(copier->move, has_finished ? EXIT_CODE_OK : EXIT_CODE_SERVER_ERROR,
                     has_finished ? "The switch back is done."
                                  : "kvd was switched back by way of another export");
        }
        if (copier->job->exports && positions_state_is(status, "following") &&
            positions_get(status, "plan")[0] != '\0') {
            MOVE_FAIL(copier->move, "an import has begun in kvd, so the export has stopped");
        }
        const bool is_new = strcmp(request, copier->answered) != 0;
        if (!is_open || !is_fenced || is_new) {
            return is_open && is_new && (is_fenced || positions_switch_is(status, SWITCH_ASKS));
        }
    }
}

void copier_look_for_other_databases(struct wire *kvd, bool refuses)
{
    struct move *move = kvd->move;
    const struct answer *info = wire_ask_kvd(kvd, "INFO keyspace");
    FOR_EACH_DATABASE (database, info) {
        if (database.number != move->database_in_kvd && refuses) {
            MOVE_FAIL(
                move,
                "kvd has keys in database %lu, but the way back of the import leads only from its database "
                "%lu to database %lu of Redis. To export only that one, add --database %lu.",
                database.number, move->database_in_kvd, move->database, move->database_in_kvd);
        } else if (database.number != move->database_in_kvd) {
            move_say(move, "warning", "The keys in database %lu of kvd are not exported.", database.number);
        }
    }
}

static void run_round(struct copier *copier)
{
    char request[POSITION_ID_BYTES];
    const bool is_asked = read_request(copier, request);
    const bool is_last = is_asked && position_begins_with(request, SWITCH_FENCED);
    if (copier->job->refuses_other_databases) {
        copier_look_for_other_databases(&copier->kvd, true);
    }
    if (copier->listener.has_gap) {
        const uint64_t pass_began_ms = deadline_clock_ms();
        make_pass(copier);
        copier->job->is_deaf = copier->listener.way > LISTENS_IN_DOUBT;
        if (is_well(copier) && !change_listener_hears_all(&copier->listener)) {
            move_say(copier->move, "warning",
                     "%she switch copies all keys again. That has taken %.1f s: allow it with --timeout.",
                     copier->job->is_deaf ? "T" : "Unless a notification comes, t",
                     (double)(deadline_clock_ms() - pass_began_ms) / 1000);
        }
    } else if (copier->job->exports) {
        look_for_silent_changes(copier); /* it may have waited long for kvd */
    }
    const uint64_t began_ms = deadline_clock_ms();
    copy_changed(copier);
    copy_large(copier, is_last);
    if (is_last && is_well(copier)) {
        copy_the_rest(copier);
    }
    steps_finish(&copier->steps);
    look_for_silent_changes(copier);
    if (!is_well(copier)) {
        return;
    }
    copier->job->current_ms = began_ms;
    copier->job->phase = JOB_FOLLOWS;
    if (is_asked) {
        memcpy(copier->answered, request, sizeof request);
        memcpy(copier->steps.position.id, request, sizeof request);
        steps_finish(&copier->steps);
    }
    if (is_asked && copier->job->exports) {
        (void)positions_set(&copier->kvd, "export", NULL, request);
    }
}

static void begin_export(struct copier *copier)
{
    struct wire *source = &copier->source, *target = &copier->steps.wire;
    (void)wire_ask_kvd(source, "CLIENT SETNAME " COPIER_EXPORT_NAME);
    (void)wire_ask_kvd(source, "DBSIZE");
    const uint64_t ours = info_keys_count(keyspace_ask(source));
    left_keys_survey(&copier->job->left, source, target);
    const uint64_t all = info_keys_count(keyspace_ask(target)),
                   theirs = all - min_u64(copier->job->left.count, all);
    if (source->is_broken) {
        return;
    }
    if (2 * ours < theirs && !move_has(copier->move, OPTION_ANYWAY)) {
        MOVE_FAIL(copier->move,
                  "kvd has only %lu keys, and %s has %lu. To delete the rest there, use %s --anyway.", ours,
                  target->name, theirs,
                  move_has(copier->move, OPTION_REPLACE_ALL) ? "--replace-all" : "--replace");
    }
    copier->reader.wants_tokens = copier->steps.takes_tokens = redis_modules_knows(target, "XCFGSET");
    answer_deinit(&copier->functions);
    answer_deinit(&copier->write_commands);
    const bool tells = wire_ask(target, "ACL CAT write")->count > 0;
    if (!tells && wire_ask_kvd(source, "ACL CAT write")->count == 0) {
        MOVE_FAIL(copier->move, "kvcli needs ACL CAT to notice other writers, and kvd refuses it: %s",
                  answer_text(&source->answer));
    }
    copier->write_commands = wire_keep(tells ? target : source);
}

void copier_require_changes(const struct change_listener *listener)
{
    struct move *move = listener->wire.move;
    if (!change_listener_hears_all(listener) && !listener->wire.is_broken && !move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(move, "kvcli cannot follow %s. %s", listener->wire.name, change_listener_advice(listener));
    }
}

/* Returns one that is broken, or NULL. */
static struct wire *open_wires(struct copier *copier)
{
    struct shard_job *job = copier->job;
    struct wire *source = &copier->source, *listener = &copier->listener.wire;
    steps_finish(&copier->steps);
    if (job->exports) {
        if (!shard_open(job->shard, &copier->steps.wire)) {
            return &copier->steps.wire;
        }
        wire_break(listener, "it listens anew");
        wire_reach_kvd(listener);
        begin_export(copier);
    } else if (shard_open(job->shard, source) && !answer_failed(wire_demand(source, "DBSIZE")) &&
               !answer_failed(keyspace_ask(source))) {
        shard_job_guard_keys(job, info_keys_count(&source->answer));
        (void)wire_open(listener, &job->shard->redis->access, &source->connection.peer);
    } else {
        return source;
    }
    change_listener_begin(&copier->listener);
    copier_require_changes(&copier->listener);
    return listener->is_broken ? listener : NULL;
}

void *copier_run(void *context)
{
    struct shard_job *job = context;
    struct move *move = job->shard->redis->move;
    struct copier copier = {.job = job, .move = move, .foreign_writes = INT64_MAX};
    wire_init(&copier.source, move);
    wire_init(&copier.kvd, move);
    wire_init(&copier.listener.wire, move);
    steps_init(&copier.steps, move, job->exports ? NULL : job->shard->name);
    copier.owns_functions = copier.steps.position.place.phase != PHASE_NONE || move_replaces(move);
    steps_mark(&copier.steps, PHASE_BY_SCAN, move_random(), 0);
    copier.steps.position.id[0] = '\0';
    copier.pieces = (struct key_pieces){
        .steps = &copier.steps, .replaces = true, .drops_misfits = move_has(move, OPTION_SKIP_UNFIT)};
    copier.reader = (struct key_reader){.wire = &copier.source,
                                        .sink = key_pieces_sink(&copier.pieces),
                                        .wants = on_key,
                                        .context = &copier,
                                        .wants_tokens = true};
    for (bool has_told = false;; move_sleep(RETRY_MS)) {
        struct wire *broken = open_wires(&copier);
        if (broken != NULL && broken->is_denied) {
            wire_require(broken);
        } else if (broken != NULL && !has_told) {
            move_say(move, "waiting", "Waiting for %s", broken->error);
        }
        has_told = broken != NULL;
        for (; broken == NULL && is_connected(&copier); move_sleep(IDLE_MS)) {
            run_round(&copier);
        }
        if (broken == NULL) {
            const struct wire *lost = copier.source.is_broken          ? &copier.source
                                      : copier.listener.wire.is_broken ? &copier.listener.wire
                                                                       : &copier.steps.wire;
            move_say(move, "waiting", "The copy starts again, because of %s", lost->error);
        }
        job->phase = JOB_WAITS;
    }
}
