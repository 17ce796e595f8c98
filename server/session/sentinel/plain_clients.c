/* plain_clients.c: a node without a majority sends its plain clients to others.
 *
 * For a plain client this node is the only one. Told -CLUSTERDOWN for each command, most libraries keep their
 * connection, and so stay with a node that is cut off while the others serve everybody. They look for another
 * one when the connection ends. So it does, after the answers to what they have asked, when this node has
 * known no leader for as long as it takes to call a silent member failed. Failovers are far shorter.
 *
 * Subscribers go too, at every listener: they would hear nothing here. Who only asks this node as a Sentinel
 * stays, and is told another member (sentinel.c).
 *
 * The node cannot know whether it is cut off or the others are gone. Who has to find out comes by the
 * administrator's socket or a listener for clients that know the cluster: those stay.
 */
#include "plain_clients.h"

#include "client.h"
#include "peers.h"
#include "replica_state.h"

enum { LOOK_AGAIN_MS = 1000 }; /* a client may have been on its way in */

static uint64_t end_ms(const struct replica *replica)
{
    return replica->leaderless_since_ms == 0
               ? UINT64_MAX
               : replica->leaderless_since_ms + PEER_SILENCE_MS + replica->options.election_timeout_ms;
}

bool plain_clients_are_taken(const struct replica *replica)
{
    return replica->now_ms < end_ms(replica);
}

static bool has_to_go(const struct replica_client *client, bool names_another)
{
    const struct client_info *info = &client->info;
    if (info->is_administrator || client->origin.process_id != 0) {
        return false;
    }
    return client_info_is_subscriber(info) || (info->is_sentinel ? !names_another : info->is_plain);
}

void plain_clients_tick(struct replica *replica)
{
    if (plain_clients_are_taken(replica)) {
        replica->plain_clients_look_ms = 0;
        return;
    }
    if (replica->now_ms < replica->plain_clients_look_ms) {
        return;
    }
    replica->plain_clients_look_ms = replica->now_ms + LOOK_AGAIN_MS;
    const bool names_another = sentinel_clients_are_taken(replica);
    for (struct replica_client *client = replica->sessions->clients_first; client != NULL;
         client = client->next) {
        if (has_to_go(client, names_another) && !client->closing) {
            client->closing = true;
            client_mark_ready(replica, client);
        }
    }
}

uint64_t plain_clients_deadline_ms(const struct replica *replica)
{
    return replica->plain_clients_look_ms != 0 ? replica->plain_clients_look_ms : end_ms(replica);
}
