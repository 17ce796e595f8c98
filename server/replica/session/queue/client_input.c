/* client_input.c: when a client's next request may be read. */
#include "client.h"
#include "pipeline_order.h"
#include "replica.h"
#include "replica_state.h"

/* Others may not keep the administrator from being heard. While requests wait because the cluster has no room
 * for them, or because their client takes no replies, further ones take less memory and time where they
 * are. */
inline bool client_has_room(const struct replica *replica, const struct replica_client *client)
{
    uint64_t bytes = client->pending_bytes + byte_buffer_size(&client->output);
    if (client->next_slot < client->end_slot &&
        (wait_reason_stops_input(client->waits_for) || client_output_is_full(replica, client, true))) {
        return false;
    }
    return bytes < replica->options.client_pending_bytes_max &&
           (replica->pending_bytes < replica->options.pending_bytes_max || client->info.is_administrator);
}

bool replica_client_wants_input(struct replica *replica, struct replica_client *client)
{
    if (client->closing || !pipeline_order_allows_input(client)) {
        return false;
    }
    if (replica->now_ms >= replica->input_ends_ms) {
        return false; /* what was read is answered; nothing more is read */
    }
    if (!client_has_room(replica, client) && client->link == NULL) { /* each lane is held back by itself */

        client->throttled = true;
        replica->sessions->anybody_throttled = true;
        return false;
    }
    return true;
}

/* Clients that had to wait for room are read again, if there is some. */
void clients_release_throttled(struct replica *replica)
{
    if (!replica->sessions->anybody_throttled) {
        return;
    }
    bool anybody = false;
    FOR_EACH_CLIENT (client, replica) {
        if (client->throttled && client_has_room(replica, client)) {
            client->throttled = false;
            client_mark_ready(replica, client);
        }
        anybody = anybody || client->throttled;
    }
    replica->sessions->anybody_throttled = anybody;
}
