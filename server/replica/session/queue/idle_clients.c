/* idle_clients.c: the setting `timeout`: clients that do nothing for so long are closed.
 *
 * As in Redis, a client is idle while it sends nothing and takes no replies. Subscribers and monitors never
 * are, and nor is a client that waits for an answer: it is blocked or paused, or the cluster is slow.
 */
#include "client.h"
#include "replica_state.h"

enum { LOOK_INTERVAL_MS = 500 };

struct idle_clients {
    uint64_t look_ms;
};

static bool is_idle(const struct replica *replica, const struct replica_client *client)
{
    const struct client_info *info = &client->info;
    if (!client_is_connected(client) || client->cut_off || client->first_slot != client->end_slot ||
        info->is_monitor || client_info_is_subscriber(info)) {
        return false;
    }
    const uint64_t active_ms =
        info->last_command_ms > client->output_moved_ms ? info->last_command_ms : client->output_moved_ms;
    return replica->now_ms - active_ms > replica->options.idle_timeout_ms;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->options.idle_timeout_ms == 0 ? UINT64_MAX : replica->sessions->idle_clients->look_ms;
}

static void end_turn(struct replica *replica)
{
    if (replica->now_ms < deadline_ms(replica)) {
        return;
    }
    replica->sessions->idle_clients->look_ms = replica->now_ms + LOOK_INTERVAL_MS;
    FOR_EACH_CLIENT (client, replica) {
        if (is_idle(replica, client)) {
            replica_log(replica, REPLICA_LOG_DEBUG, "idle-client-closed", "client=%s", client->info.address);
            client_cut_off(replica, client);
        }
    }
}

const struct feature idle_clients_feature = {
    .node_bytes = sizeof(struct idle_clients), .end_turn = end_turn, .deadline_ms = deadline_ms};
