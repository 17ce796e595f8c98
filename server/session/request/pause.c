/* pause.c: CLIENT PAUSE, as in Redis: for all requests, or for those that may write.
 *
 * It is about the clients of this node. What other nodes have sent here for theirs goes on, and so does what
 * was on its way when the pause began. Keys expire: that is for the whole cluster.
 *
 * Requests wait in the queue of their client, behind which all later ones keep their order. That is not the
 * cluster's time: when they go on, they may wait for a leader as long as others.
 *
 * The administrator's socket is not paused, so a pause can always be ended.
 */
#include "pause.h"

#include "client.h"
#include "replica_state.h"
#include "scripting.h"

#include "transaction_walk.h"

static const uint64_t LONGEST_MS = UINT64_C(365) * 24 * 3600 * 1000;

/* ---- which requests ------------------------------------------------------------------------------ */

static bool writes(struct replica *replica, const struct command_call *call)
{
    const struct command *command = call->command;
    if (command->subcommands != NULL) {
        const struct command_subcommand *subcommand =
            call->count < 2 ? NULL : command_find_subcommand(command, &call->arguments[1]);
        return subcommand != NULL && (subcommand->flags & COMMAND_WRITE) != 0;
    }
    return (command->flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) != 0 ||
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

/* ---- clients ------------------------------------------------------------------------------------- */

bool pause_holds(struct replica *replica, struct replica_client *client, const struct command_call *call)
{
    struct pause *pause = replica->sessions->pause;
    if (pause->until_ms == 0 && !client->is_paused) {
        return false;
    }
    const bool is_meant = pause->until_ms != 0 && client->kind != CLIENT_REMOTE &&
                          !client->info.is_administrator && !replica->shutting_down;
    /* A follower sends clients that know the cluster to the leader. */
    const bool runs_here =
        client->info.is_plain || replica_leads(replica) || (call->command->flags & COMMAND_PUBLISHES) != 0;
    const bool holds = is_meant && (pause->is_for_all || (runs_here && may_write(replica, call)));
    if (!holds && client->is_paused) {
        client_give_new_time(replica, client);
    }
    pause->clients_held += (uint32_t)holds - (uint32_t)client->is_paused;
    client->is_paused = holds;
    return holds;
}

/* ---- its time ------------------------------------------------------------------------------------ */

void pause_begin(struct replica *replica, uint64_t ms, bool is_for_all)
{
    struct pause *pause = replica->sessions->pause;
    const uint64_t until_ms = replica->now_ms + (ms < LONGEST_MS ? ms : LONGEST_MS);
    pause->until_ms = until_ms > pause->until_ms ? until_ms : pause->until_ms;
    pause->is_for_all = pause->is_for_all || is_for_all;
    replica_log(replica, REPLICA_LOG_INFO, "clients-paused", "what=%s ms=%llu",
                pause->is_for_all ? "all" : "writes",
                (unsigned long long)(pause->until_ms - replica->now_ms));
}

void pause_end(struct replica *replica)
{
    struct pause *pause = replica->sessions->pause;
    if (pause->until_ms != 0) {
        pause->until_ms = 0;
        pause->is_for_all = false;
        replica_wake(replica, WAKE_PAUSE);
        replica_log(replica, REPLICA_LOG_INFO, "clients-go-on", "held=%u", (unsigned)pause->clients_held);
    }
}

static void tick(struct replica *replica)
{
    if (replica->now_ms >= replica->sessions->pause->until_ms) {
        pause_end(replica);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->sessions->pause->until_ms == 0 ? UINT64_MAX : replica->sessions->pause->until_ms;
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    replica->sessions->pause->clients_held -= client->is_paused;
    client->is_paused = false;
}

const struct feature pause_feature = {
    .node_bytes = sizeof(struct pause), .close = on_close, .tick = tick, .deadline_ms = deadline_ms};
