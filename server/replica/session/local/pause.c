/* pause.c: CLIENT PAUSE, as in Redis: for all requests, or for those that may write.
 *
 * Each node holds its own clients, for a pause of the cluster (shared_state.c) or of that node alone. A
 * leader that is paused removes no keys by itself (batches.is_paused).
 *
 * Writes that were on their way when the pause of one node began go on. Reads wait for them, so that all
 * reads during a pause see the same data.
 *
 * Requests wait in the queue of their client, behind which all later ones keep their order. That is not the
 * cluster's time: when they go on, they may wait for a leader as long as others. The requests of a client
 * that leaves meanwhile never run: it has timed out, and will send them again.
 *
 * The administrator's socket is not paused, so it can end a pause.
 */
#include "pause.h"

#include "batch.h"
#include "client.h"
#include "clocks.h"
#include "command_rows.h"
#include "minimum.h"
#include "patience.h"
#include "replica_state.h"
#include "scripting.h"
#include "shared_row.h"

#include "transaction_walk.h"

enum { SETTLE_LOOK_MS = 10 };

/* ---- which requests ------------------------------------------------------------------------------ */

static bool writes(struct replica *replica, const struct command_call *call)
{
    const struct command *command = call->command;
    if (command->subcommands != NULL) {
        const struct command_subcommand *subcommand =
            call->count < 2 ? NULL : command_find_subcommand(command, &call->arguments[1]);
        return subcommand != NULL && (subcommand->flags & COMMAND_WRITE) != 0;
    }
    /* Redis' PFCOUNT stores its estimate. */
    return (command->flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) != 0 || command->opcode == OPCODE_pfcount ||
           (command_runs_script(command) && !scripting_only_reads(replica, call->arguments, call->count));
}

static bool may_write(struct replica *replica, const struct command_call *call)
{
    FOR_EACH_COMMAND (walk, call) {
        if (writes(replica, &walk.call)) {
            return true;
        }
    }
    return false;
}

/* Unlike SCRIPT and FUNCTION, which must be able to end one. */
static bool is_script(const struct command *command)
{
    return command_runs_script(command) && command->subcommands == NULL;
}

static bool uses_data(const struct command_call *call)
{
    return command_runs_script(call->command)
               ? is_script(call->command)
               : !command_is_local(call->command, call->arguments, call->count);
}

/* ---- clients ------------------------------------------------------------------------------------- */

static bool is_meant(const struct replica_client *client)
{
    return client->kind == CLIENT_LOCAL && !client->info.is_administrator;
}

/* Operators, monitoring and failovers need commands that use no data. A backup begins with DBSIZE. */
static bool is_spared(const struct replica_client *client, const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;
    if (!client->info.is_plain || client->info.is_sentinel) {
        return !uses_data(call) || opcode == OPCODE_dbsize;
    }
    return !client_is_lane(client) && (opcode == OPCODE_gateway || opcode == OPCODE_auth);
}

static bool holds_all(const struct pause *pause, const struct replica_client *client,
                      const struct command_call *call)
{
    return (pause->own.is_for_all && !client->replica->shutting_down) ||
           (pause->cluster.is_for_all && !is_spared(client, call));
}

bool pause_holds(struct replica *replica, struct replica_client *client, const struct command_call *call)
{
    struct pause *pause = replica->sessions->pause;
    if (!replica->batches->is_paused && !client->is_paused) {
        return false;
    }
    /* A node that stops ends its own pause, but not the cluster's. */
    const bool is_on =
        (replica->shutting_down ? pause_is_for_cluster(replica) : replica->batches->is_paused) &&
        is_meant(client);
    /* A follower redirects the writes of clients that know the cluster, but may take scripts and messages. */
    const bool runs_here = client->info.is_plain || replica_leads(replica) ||
                           (call->command->flags & (COMMAND_PUBLISHES | COMMAND_RUNS_SCRIPT)) != 0 ||
                           transaction_is(call->command);
    const bool holds = is_on && (holds_all(pause, client, call) || (runs_here && may_write(replica, call)));
    if (client->has_hung_up && !client->lane.may_return_job && (holds || client->is_paused)) {
        client_cut_off(replica, client);
        return true;
    }
    if (!holds && client->is_paused) {
        patience_give_new_time(replica, client);
    }
    pause->clients_held += (uint32_t)holds - (uint32_t)client->is_paused;
    client->is_paused = holds;
    return holds || (is_on && pause->is_settling && uses_data(call));
}

static bool has_write_on_way(const struct replica_client *client)
{
    for (uint64_t number = client->first_slot; number < client->end_slot; number++) {
        const struct slot *slot = client_slot(client, number);
        if (slot_is_in_flight(slot) &&
            ((slot->command->flags & COMMAND_WRITE) != 0 || is_script(slot->command))) {
            return true;
        }
    }
    return false;
}

static bool is_settled(const struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        if (is_meant(client) && client->proposed_count + client->unlogged_count > 0 &&
            has_write_on_way(client)) {
            return false;
        }
    }
    return true;
}

/* ---- its time ------------------------------------------------------------------------------------ */

/* Call it when one of the two has changed. */
static void note_change(struct replica *replica)
{
    const struct pause *pause = replica->sessions->pause;
    const bool was_on = replica->batches->is_paused;
    replica->batches->all_are_paused = pause_is_for_cluster(replica);
    replica->batches->is_paused = pause->own.until_ms != 0 || pause_is_for_cluster(replica);
    replica_wake(replica);
    if (was_on && !replica->batches->is_paused) {
        replica_log(replica, REPLICA_LOG_INFO, "clients-go-on", "held=%u", (unsigned)pause->clients_held);
    }
}

static void log_begin(struct replica *replica, struct pause_span span, const char *where)
{
    replica_log(replica, REPLICA_LOG_INFO, "clients-paused", "what=%s ms=%llu where=%s",
                span.is_for_all ? "all" : "writes", (unsigned long long)(span.until_ms - replica->now_ms),
                where);
}

void pause_begin(struct replica *replica, uint64_t ms, bool is_for_all)
{
    struct pause *pause = replica->sessions->pause;
    pause->own.until_ms = max_u64(pause->own.until_ms, replica->now_ms + ms);
    pause->own.is_for_all = pause->own.is_for_all || is_for_all;
    pause->is_settling = !is_settled(replica);
    log_begin(replica, pause->own, "node");
    note_change(replica);
}

void pause_end(struct replica *replica)
{
    struct pause *pause = replica->sessions->pause;
    pause->own = (struct pause_span){0};
    pause->is_settling = false;
    note_change(replica);
}

/* It counts from the entry that was applied last, unless that is old. This node's reckoning of log time may
 * be a little ahead of the leader's, and must not end the pause early. */
static uint64_t left_ms(const struct replica *replica, uint64_t until_ms)
{
    const uint64_t reckoned_ms = max_u64(clocks_stamp_ms(replica), CLOCK_SKEW_MS_MAX) - CLOCK_SKEW_MS_MAX;
    const uint64_t now_ms = max_u64(map_get_meta(replica->map)->log_time_ms, reckoned_ms);
    return until_ms > now_ms ? until_ms - now_ms : 0;
}

/* CLIENT UNPAUSE for the cluster ends the pauses of single nodes, too. */
void pause_follow(struct replica *replica)
{
    struct pause *pause = replica->sessions->pause;
    const struct shared_pause shared = shared_row_pause(replica->map);
    const uint64_t ms =
        shared.cluster == replica->identity.cluster_id[0] ? left_ms(replica, shared.until_ms) : 0;
    pause->cluster = (struct pause_span){0};
    if (ms > 0) {
        pause->cluster = (struct pause_span){replica->now_ms + ms, shared.is_for_all};
        log_begin(replica, pause->cluster, "cluster");
    }
    if (shared.until_ms == 0) {
        pause_end(replica);
    } else {
        note_change(replica);
    }
}

bool pause_is_for_cluster(const struct replica *replica)
{
    return replica->sessions->pause->cluster.until_ms != 0;
}

static void tick(struct replica *replica)
{
    struct pause *pause = replica->sessions->pause;
    if (!replica->batches->is_paused) {
        return;
    }
    if (pause_is_for_cluster(replica) && (replica->now_ms >= pause->cluster.until_ms ||
                                          left_ms(replica, shared_row_pause(replica->map).until_ms) == 0)) {
        pause->cluster = (struct pause_span){0};
        note_change(replica);
    }
    if (pause->own.until_ms != 0 && replica->now_ms >= pause->own.until_ms) {
        pause_end(replica);
    } else if (pause->is_settling && is_settled(replica)) {
        pause->is_settling = false;
        replica_wake(replica);
    }
}

static uint64_t end_ms(struct pause_span span)
{
    return span.until_ms != 0 ? span.until_ms : UINT64_MAX;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct pause *pause = replica->sessions->pause;
    const uint64_t due_ms = min_u64(end_ms(pause->own), end_ms(pause->cluster));
    return pause->is_settling ? min_u64(due_ms, replica->now_ms + SETTLE_LOOK_MS) : due_ms;
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    replica->sessions->pause->clients_held -= client->is_paused;
    client->is_paused = false;
}

const struct feature pause_feature = {
    .node_bytes = sizeof(struct pause), .close = on_close, .tick = tick, .deadline_ms = deadline_ms};
