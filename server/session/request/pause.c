/* pause.c: CLIENT PAUSE, as in Redis: for all requests, or for those that may write.
 *
 * It is about the clients of this node. What other nodes have sent here for theirs goes on. A leader that is
 * paused removes no keys by itself (batches.is_paused).
 *
 * Writes that were on their way when the pause began go on. Reads wait for them, so that all reads during a
 * pause see the same data.
 *
 * Requests wait in the queue of their client, behind which all later ones keep their order. That is not the
 * cluster's time: when they go on, they may wait for a leader as long as others. The requests of a client
 * that leaves meanwhile never run: it has timed out, and will send them again.
 *
 * The administrator's socket is not paused, so a pause can always be ended.
 */
#include "pause.h"

#include "batch.h"
#include "client.h"
#include "command_rows.h"
#include "minimum.h"
#include "replica_state.h"
#include "scripting.h"

#include "transaction_walk.h"

static const uint64_t LONGEST_MS = UINT64_C(365) * 24 * 3600 * 1000;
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
    return client->kind == CLIENT_LOCAL && !client->info.is_administrator && !client->replica->shutting_down;
}

bool pause_holds(struct replica *replica, struct replica_client *client, const struct command_call *call)
{
    struct pause *pause = replica->sessions->pause;
    if (pause->until_ms == 0 && !client->is_paused) {
        return false;
    }
    const bool is_on = pause->until_ms != 0 && is_meant(client);
    /* A follower sends clients that know the cluster to the leader. */
    const bool runs_here =
        client->info.is_plain || replica_leads(replica) || (call->command->flags & COMMAND_PUBLISHES) != 0;
    const bool holds = is_on && (pause->is_for_all || (runs_here && may_write(replica, call)));
    if (client->has_hung_up && (holds || client->is_paused)) {
        client_cut_off(replica, client);
        return true;
    }
    if (!holds && client->is_paused) {
        client_give_new_time(replica, client);
    }
    pause->clients_held += (uint32_t)holds - (uint32_t)client->is_paused;
    client->is_paused = holds;
    return holds || (is_on && pause->is_settling && uses_data(call));
}

static bool has_write_on_way(const struct replica_client *client)
{
    for (uint64_t number = client->first_slot; number < client->end_slot; number++) {
        const struct slot *slot = client_slot(client, number);
        if ((slot->state == SLOT_PROPOSED || slot->state == SLOT_READING) &&
            ((slot->command->flags & COMMAND_WRITE) != 0 || is_script(slot->command))) {
            return true;
        }
    }
    return false;
}

static bool is_settled(const struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        if (is_meant(client) && client->proposed_count + client->reading_count > 0 &&
            has_write_on_way(client)) {
            return false;
        }
    }
    return true;
}

/* ---- its time ------------------------------------------------------------------------------------ */

void pause_begin(struct replica *replica, uint64_t ms, bool is_for_all)
{
    struct pause *pause = replica->sessions->pause;
    pause->until_ms = max_u64(pause->until_ms, replica->now_ms + min_u64(ms, LONGEST_MS));
    pause->is_for_all = pause->is_for_all || is_for_all;
    pause->is_settling = !is_settled(replica);
    replica->batches->is_paused = true;
    replica_log(replica, REPLICA_LOG_INFO, "clients-paused", "what=%s ms=%llu",
                pause->is_for_all ? "all" : "writes",
                (unsigned long long)(pause->until_ms - replica->now_ms));
}

void pause_end(struct replica *replica)
{
    struct pause *pause = replica->sessions->pause;
    if (pause->until_ms != 0) {
        *pause = (struct pause){.clients_held = pause->clients_held};
        replica->batches->is_paused = false;
        replica_wake(replica, WAKE_PAUSE);
        replica_log(replica, REPLICA_LOG_INFO, "clients-go-on", "held=%u", (unsigned)pause->clients_held);
    }
}

static void tick(struct replica *replica)
{
    struct pause *pause = replica->sessions->pause;
    if (replica->now_ms >= pause->until_ms) {
        pause_end(replica);
    } else if (pause->is_settling && is_settled(replica)) {
        pause->is_settling = false;
        replica_wake(replica, WAKE_PAUSE);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct pause *pause = replica->sessions->pause;
    if (pause->until_ms == 0) {
        return UINT64_MAX;
    }
    return pause->is_settling ? min_u64(pause->until_ms, replica->now_ms + SETTLE_LOOK_MS) : pause->until_ms;
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    replica->sessions->pause->clients_held -= client->is_paused;
    client->is_paused = false;
}

const struct feature pause_feature = {
    .node_bytes = sizeof(struct pause), .close = on_close, .tick = tick, .deadline_ms = deadline_ms};
