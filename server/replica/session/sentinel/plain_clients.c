/* plain_clients.c: a node without a majority sends its plain clients to others.
 *
 * For a plain client this node is the only one. Told -CLUSTERDOWN for each command, most libraries keep their
 * connection, and so stay with a node that is cut off while the others serve everybody. They look for another
 * one when the connection ends. So it does, after the answers to what they have asked, when this node has
 * known no leader for as long as it takes to call a silent member failed. Failovers are far shorter.
 *
 * The same holds for a node that has been repairing itself for so long (repair.h).
 *
 * Subscribers go too, at every listener: they would hear nothing here. Who only asks this node as a Sentinel
 * stays, if it can be told another member (sentinel.c).
 *
 * The node cannot know whether it is cut off or the others are gone. Who has to find out comes by the
 * administrator's socket or a listener for clients that know the cluster: those stay.
 */
#include "plain_clients.h"

#include "client.h"
#include "replica_state.h"
#include "sentinel.h"

enum { LOOK_AGAIN_MS = 1000 }; /* a client may have been on its way in */

struct plain_clients {
    uint64_t look_ms; /* when those that came meanwhile are sent away; 0: nobody is */
};

static bool has_to_go(const struct replica_client *client, bool names_another)
{
    const struct client_info *info = &client->info;
    if (info->is_administrator || client->kind == CLIENT_REMOTE) {
        return false;
    }
    return client_info_is_subscriber(info) || (info->is_sentinel ? !names_another : info->is_plain);
}

static void end_turn(struct replica *replica)
{
    if (plain_clients_are_taken(replica)) {
        replica->sessions->plain_clients->look_ms = 0;
        return;
    }
    if (replica->now_ms < replica->sessions->plain_clients->look_ms) {
        return;
    }
    replica->sessions->plain_clients->look_ms = replica->now_ms + LOOK_AGAIN_MS;
    const bool names_another = sentinel_clients_are_taken(replica);
    FOR_EACH_CLIENT (client, replica) {
        if (has_to_go(client, names_another) && !client->closing) {
            client_send_gateway_away(replica, client);
            client->closing = true;
            client_mark_ready(replica, client);
        }
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->sessions->plain_clients->look_ms != 0 ? replica->sessions->plain_clients->look_ms
                                                          : sentinel_gives_up_ms(replica);
}

const struct feature plain_clients_feature = {
    .node_bytes = sizeof(struct plain_clients), .end_turn = end_turn, .deadline_ms = deadline_ms};
