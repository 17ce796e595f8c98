/* idle_clients.c: see idle_clients.h.
 *
 * As in Redis, a client is idle while it sends nothing and takes no replies. Subscribers and monitors never
 * are, and nor is a client that waits for an answer: it is blocked or paused, or the cluster is slow.
 */
#include "idle_clients.h"

#include "client.h"
#include "replica_state.h"

enum { LOOK_INTERVAL_MS = 500 };

static bool is_idle(const struct replica *replica, const struct replica_client *client)
{
    const struct client_info *info = &client->info;
    if (client->connection == NULL || client->cut_off || client->first_slot != client->end_slot ||
        info->is_monitor || client_info_is_subscriber(info)) {
        return false;
    }
    const uint64_t active_ms =
        info->last_command_ms > client->output_moved_ms ? info->last_command_ms : client->output_moved_ms;
    return replica->now_ms - active_ms > replica->options.idle_timeout_ms;
}

void idle_clients_tick(struct replica *replica)
{
    if (replica->now_ms < idle_clients_deadline_ms(replica)) {
        return;
    }
    replica->idle_clients_look_ms = replica->now_ms + LOOK_INTERVAL_MS;
    for (struct replica_client *client = replica->sessions->clients_first; client != NULL;
         client = client->next) {
        if (is_idle(replica, client)) {
            replica_log(replica, REPLICA_LOG_DEBUG, "idle-client-closed", "client=%s", client->info.address);
            client_cut_off(replica, client);
        }
    }
}

uint64_t idle_clients_deadline_ms(const struct replica *replica)
{
    return replica->options.idle_timeout_ms == 0 ? UINT64_MAX : replica->idle_clients_look_ms;
}
