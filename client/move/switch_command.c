/* switch_command.c: kvcli switch. It needs only Redis and IMPORT, and may be killed at any moment.
 *
 * kvd opens only by an IMPORT END that names the position of this attempt. Whoever opens Redis again changes
 * that position first. So the two never both take writes, even if an END arrives late.
 */
#include "allocate.h"
#include "fence.h"
#include "interrupt.h"
#include "keyspace.h"
#include "move_tasks.h"
#include "positions.h"
#include "write_watch.h"

#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { BEHIND_MS_MAX = 1000, PAUSE_MS_MAX = 8000, QUIET_MS = 5000, LOOK_MS = 5 };

struct attempt {
    struct move *move;
    struct wire *kvd;
    struct redis redis; /* without shards: it switches back */
    struct fence fence;
    struct interrupt interrupt;
    char position[POSITION_TEXT_BYTES];
    struct answer notes; /* IMPORT STATUS, once the settings are noted */
    bool may_have_ended;
    bool is_shared; /* Redis has keys in databases that are not imported */
};

static const struct answer *read_status(struct attempt *attempt)
{
    const struct answer *status = positions_ask(attempt->kvd);
    (void)snprintf(attempt->position, sizeof attempt->position, "%s", positions_get(status, "switch"));
    return status;
}

static void advance(struct attempt *attempt, const char *word)
{
    char next[POSITION_TEXT_BYTES] = "";
    if (word != NULL) {
        (void)snprintf(next, sizeof next, "%s %lu", word, move_random());
    }
    if (!positions_set(attempt->kvd, "switch", attempt->position, next)) {
        attempt->move->undo = NULL;
        MOVE_FAIL(attempt->move,
                  "the import has ended, or another kvcli has taken the switch over. See kvcli status.");
    }
    memcpy(attempt->position, next, sizeof next);
}

static void pause_for(const struct attempt *attempt, uint64_t milliseconds)
{
    const struct deadline deadline = deadline_in(milliseconds, attempt->interrupt.fd);
    if (deadline_wait(&deadline, -1, 0) == DEADLINE_CANCELLED) {
        move_end(attempt->move, EXIT_CODE_INTERRUPTED, "interrupted");
    }
}

/* ---- waiting for kvcli import or export ---- */

static bool has_caught_up(struct attempt *attempt)
{
    const struct answer *status = positions_ask(attempt->kvd);
    for (uint32_t i = 0; i < attempt->redis.shards_count; i++) {
        const char *source = attempt->redis.shards[i].name;
        const struct position position = position_read(positions_get(status, source));
        if (strcmp(position.id, attempt->position) != 0 &&
            !positions_have_reached(status, source, &attempt->fence.servers[i].answer)) {
            return false;
        }
    }
    return attempt->redis.shards_count > 0 || strcmp(positions_get(status, "export"), attempt->position) == 0;
}

/* `word`: SWITCH_ASKS or SWITCH_FENCED. */
static void catch_up(struct attempt *attempt, const char *word)
{
    const struct options *options = attempt->move->options;
    const bool is_strict = strcmp(word, SWITCH_ASKS) == 0 && !move_has(attempt->move, OPTION_ANYWAY);
    const uint64_t time_ms = is_strict                ? BEHIND_MS_MAX
                             : options->timeout_given ? options->timeout_ms
                                                      : PAUSE_MS_MAX;
    advance(attempt, word);
    for (uint32_t i = 0; i < attempt->redis.shards_count; i++) {
        struct wire *primary = &attempt->fence.servers[i];
        shard_require_steady(&attempt->redis.shards[i], primary);
        (void)wire_demand(primary, "INFO replication");
        wire_require(primary);
    }
    for (const struct deadline deadline = deadline_in(time_ms, -1); !has_caught_up(attempt);
         pause_for(attempt, LOOK_MS)) {
        if (deadline_remaining_ms(&deadline) == 0) {
            MOVE_FAIL(attempt->move,
                      "kvcli %s is not running, or is over %.1f s behind. %s allows more time.",
                      attempt->redis.shards_count > 0 ? "import" : "export", (double)time_ms / 1000,
                      is_strict ? "--anyway" : "--timeout");
        }
    }
    const bool insists = move_has(attempt->move, OPTION_ANYWAY);
    if ((!insists || strcmp(word, SWITCH_FENCED) == 0) &&
        positions_tell_errors(attempt->move, &attempt->kvd->answer) > 0 && !insists) {
        MOVE_FAIL(attempt->move,
                  "some writes have failed in kvd, so their keys are wrong. --anyway switches all the same.");
    }
}

/* False: the command of --then has failed. */
static bool run_then(struct attempt *attempt)
{
    const char *command = move_option(attempt->move, OPTION_THEN);
    char shell[] = "/bin/sh", flag[] = "-c", *text = allocate_format("%s", command != NULL ? command : "");
    int status = -1;
    pid_t child;
    interrupt_end(&attempt->interrupt);
    (void)signal(SIGPIPE, SIG_DFL);
    if (command != NULL &&
        posix_spawn(&child, shell, NULL, NULL, (char *[]){shell, flag, text, NULL}, environ) == 0) {
        waitpid(child, &status, 0);
    }
    (void)signal(SIGPIPE, SIG_IGN);
    free(text);
    return command == NULL || status == 0;
}

/* ---- to kvd ---- */

static void open_redis(struct attempt *attempt, bool is_import_open)
{
    if (is_import_open) {
        advance(attempt, SWITCH_UNDOING);
    }
    (void)positions_ask(attempt->kvd);
    struct answer status = wire_keep(attempt->kvd);
    if (!fence_open(&attempt->redis, &status) && !move_has(attempt->move, OPTION_ANYWAY)) {
        MOVE_FAIL(attempt->move, "the switch is not undone everywhere. Run it with --abort; --anyway ignores "
                                 "servers that are gone.");
    }
    if (is_import_open) {
        fence_forget(attempt->kvd, &status);
        advance(attempt, NULL);
    }
    answer_deinit(&status);
}

static void undo_switch(void *context)
{
    struct attempt *attempt = context;
    if (wire_try_kvd(attempt->kvd)) {
        open_redis(attempt, true);
    } else if (attempt->may_have_ended || attempt->notes.count == 0) {
        move_end(attempt->move, EXIT_CODE_UNKNOWN,
                 "Redis may be closed. When kvd is back, run the switch again, or with --abort.");
    } else if (!fence_open(&attempt->redis, &attempt->notes)) {
        return;
    }
    move_say(attempt->move, "undone", "Nothing was switched. Redis is as it was.");
}

static void catch_up_without_fence(struct attempt *attempt)
{
    const uint32_t count = attempt->redis.shards_count;
    struct write_watch *watches = allocate_zeroed(count, sizeof *watches);
    for (uint32_t i = 0; i < count; i++) {
        const char *position = positions_get(positions_ask(attempt->kvd), attempt->redis.shards[i].name);
        watches[i] = (struct write_watch){.primary = &attempt->fence.servers[i],
                                          .is_shared = attempt->is_shared,
                                          .is_scanned = position_read(position).place.phase == PHASE_BY_SCAN};
        write_watch_begin(&watches[i], &attempt->redis);
    }
    move_say(attempt->move, "warning",
             "Redis is not closed: what it takes after the switch is lost. Waiting for 5 s without a write.");
    pause_for(attempt, QUIET_MS);
    for (uint32_t i = 0; i < count; i++) {
        write_watch_look(&watches[i]);
    }
    catch_up(attempt, SWITCH_FENCED);
    for (uint32_t i = 0; i < count; i++) {
        write_watch_end(&watches[i]);
    }
    free(watches);
}

/* `imported`: the position of `database`. */
static void look_for_other_databases(struct attempt *attempt, const char *imported)
{
    attempt->move->has_one_database = false;
    for (uint32_t i = 0; i < attempt->redis.shards_count && imported[0] != '\0'; i++) {
        const struct answer *keyspace = keyspace_ask(&attempt->fence.servers[i]);
        FOR_EACH_DATABASE (database, keyspace) {
            attempt->is_shared |= database.number != strtoull(imported, NULL, 10);
        }
    }
}

/* The import may follow a replica of this server, or its former primary. */
static bool is_followed(const struct attempt *attempt, const struct answer *status)
{
    const struct redis *redis = &attempt->redis;
    bool is = strtoull(positions_get(status, "plan"), NULL, 10) == redis->identity;
    if (!is && !redis->is_cluster) {
        struct wire primary;
        shard_connect(redis->shards, &primary);
        is = positions_share_history(status, redis->shards->name, wire_ask(&primary, "INFO replication"));
        wire_deinit(&primary);
    }
    return is;
}

static void hand_over(struct attempt *attempt, bool was_interrupted)
{
    struct move *move = attempt->move;
    move->undo = undo_switch;
    move->undo_context = attempt;
    if (!was_interrupted) {
        catch_up(attempt, SWITCH_ASKS);
    }
    advance(attempt, SWITCH_FENCING);
    if (move_has(move, OPTION_WRITERS_STOPPED)) {
        catch_up_without_fence(attempt);
    } else {
        fence_prepare(&attempt->fence, attempt->kvd);
        (void)positions_ask(attempt->kvd);
        attempt->notes = wire_keep(attempt->kvd);
        fence_close(&attempt->fence, &attempt->notes);
        move_say(move, "fenced", "Redis is closed for writes.");
        catch_up(attempt, SWITCH_FENCED);
        fence_require_closed(&attempt->fence);
    }
    attempt->may_have_ended = true;
    if (answer_failed(wire_ask_kvd(attempt->kvd, "IMPORT END switch %s", attempt->position))) {
        MOVE_FAIL(move, "kvd refuses to end the import: %s", attempt->kvd->answer.text);
    }
    move->undo = NULL;
}

void switch_to_kvd(struct move *move, struct wire *kvd)
{
    struct attempt attempt = {.move = move, .kvd = kvd};
    redis_find(&attempt.redis, move);
    const struct answer *status = read_status(&attempt);
    const bool is_open = positions_state_is(status, "following"),
               is_fenced = positions_switch_is(status, SWITCH_FENCED);
    if (move_has(move, OPTION_ABORT) && positions_get(status, "plan")[0] != '\0') {
        if (!is_open && is_fenced) {
            MOVE_FAIL(move, "the switch is done, and kvd may have newer data. The way back is kvcli export.");
        }
        open_redis(&attempt, is_open);
        move_end(move, EXIT_CODE_OK, "Redis has the settings that it had before this import.");
    }
    if ((!is_open && !is_fenced) || !is_followed(&attempt, status)) {
        MOVE_FAIL(move, "kvd does not follow this server. Start kvcli import, and use the same URL here.");
    }
    if (positions_switch_is(status, SWITCH_UNDOING)) {
        MOVE_FAIL(move, "an earlier switch is half undone. Run it with --abort first.");
    }
    fence_init(&attempt.fence, &attempt.redis);
    interrupt_begin(&attempt.interrupt);
    look_for_other_databases(&attempt, positions_get(status, "database"));
    if (is_open && attempt.is_shared && !move_has(move, OPTION_WRITERS_STOPPED) &&
        !move_has(move, OPTION_CLOSE_ALL)) {
        MOVE_FAIL(move,
                  "Redis has keys in databases that were not imported, and the switch would close them too. "
                  "To leave Redis open, use --writers-stopped. To close it, add --close-all.");
    }
    if (is_open) {
        hand_over(&attempt, is_fenced || positions_switch_is(status, SWITCH_FENCING));
    } else if (!move_has(move, OPTION_WRITERS_STOPPED)) {
        fence_require_closed(&attempt.fence);
    }
    move_say(move, "opened", "kvd takes writes.");
    const bool has_worked = run_then(&attempt);
    if (!attempt.is_shared || !move_has(move, OPTION_WRITERS_STOPPED)) {
        fence_dismiss_clients(&attempt.fence);
    }
    if (!has_worked) {
        MOVE_FAIL(move,
                  "the switch is done, but the command of --then has failed. Point the clients at kvd.");
    }
    move_end(move, EXIT_CODE_OK, "The switch is done.");
}

/* ---- back ---- */

static void undo_switch_back(void *context)
{
    struct attempt *attempt = context;
    if (!wire_try_kvd(attempt->kvd) ||
        answer_failed(wire_ask_kvd(attempt->kvd, "IMPORT END switch %s", attempt->position))) {
        move_end(attempt->move, EXIT_CODE_UNKNOWN,
                 "kvd may be closed. Run the switch again, or kvcli import --abort.");
    }
    move_say(attempt->move, "undone", "Nothing was switched. kvd takes writes as before.");
}

static void dismiss_clients_of_kvd(struct move *move)
{
    struct wire node;
    wire_init(&node, move);
    for (size_t i = 0; i < move->nodes.count; i++) {
        (void)wire_open(&node, move->options->access, &move->nodes.items[i]);
        (void)wire_ask(&node, "CLIENT KILL TYPE normal");
        (void)wire_ask(&node, "CLIENT KILL TYPE pubsub");
    }
    wire_deinit(&node);
}

void switch_back(struct move *move, struct wire *kvd)
{
    struct attempt attempt = {.move = move, .kvd = kvd};
    interrupt_begin(&attempt.interrupt);
    positions_begin(kvd, false);
    const struct answer *status = read_status(&attempt);
    if (positions_get(status, "plan")[0] != '\0') {
        MOVE_FAIL(move, "an import is open, so there is nothing to switch back");
    }
    if (!positions_switch_is(status, SWITCH_IS_BACK)) {
        move->undo = undo_switch_back;
        move->undo_context = &attempt;
        catch_up(&attempt, SWITCH_ASKS);
        positions_begin(kvd, true);
        move_say(move, "fenced", "kvd is closed for writes.");
        catch_up(&attempt, SWITCH_FENCED);
        advance(&attempt, SWITCH_IS_BACK);
        move->undo = NULL;
    }
    const bool has_worked = run_then(&attempt);
    dismiss_clients_of_kvd(move);
    if (!has_worked) {
        MOVE_FAIL(move,
                  "Redis has all data, but the command of --then has failed. Point the clients at Redis.");
    }
    move_end(move, EXIT_CODE_OK, "The switch back is done. kvd stays closed until kvcli import --abort.");
}
