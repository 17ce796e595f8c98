/* logged_way.c: see logged_way.h. */
#include "logged_way.h"

#include "channels.h"
#include "gateway_table.h"

static bool may_lack_subscriptions(const struct replica *replica)
{
    const struct relay *relay = &replica->channels->relay;
    if (!replica_can_propose(replica) && !replica_has_fresh_leader(replica)) {
        return true; /* the table of gateways may be old */
    }
    if (relay_knows_all(replica, relay)) {
        return false;
    }
    FOR_EACH_GATEWAY (gateway, replica->gateways) {
        if (!relay_knows(replica, relay, gateway->is.node_id)) {
            return true;
        }
    }
    return false;
}

/* Once in a millisecond. */
static void look(struct replica *replica)
{
    struct channels *channels = replica->channels;
    if (channels->looked_ms != replica->now_ms && may_lack_subscriptions(replica)) {
        relay_expect_gateways(replica, &channels->relay);
    }
    channels->looked_ms = replica->now_ms;
}

bool logged_way_expects_gateways(const struct replica *replica)
{
    return replica->now_ms < replica->channels->relay.expects_gateways_until_ms;
}

bool logged_way_is_needed(struct replica *replica, const struct published *message)
{
    if (!gateway_table_has_any(replica->gateways)) {
        return false;
    }
    look(replica);
    return logged_way_expects_gateways(replica) ||
           (replica->channels->table.gateway_interests_count > 0 &&
            (message == NULL || channels_may_reach_gateway(replica, message)));
}

/* What this node has yet to hand out must not be overtaken. A follower hears of that in time only from
 * members that reach it. */
bool logged_way_has_shortcut(struct replica *replica)
{
    const struct channels *channels = replica->channels;
    if (!gateway_table_has_any(replica->gateways) ||
        (!replica_is_leader(replica) && !relay_knows_all(replica, &channels->relay))) {
        return false;
    }
    look(replica);
    channels_follow_log(replica);
    return !logged_way_expects_gateways(replica) && channels_have_room(replica) && !channels->relay.has_gap &&
           delivery_is_empty(&channels->delivery) && !delivery_awaits_entry(&channels->delivery);
}

/* Only a leader knows that its table of gateways is the newest. */
void logged_way_note_gateways_here(struct replica *replica, size_t count)
{
    const struct map_meta *meta = replica_can_propose(replica) ? map_get_meta(replica->map) : NULL;
    if (meta != NULL && meta->applied_term == raft_get_term(replica->raft) &&
        meta->applied_index >= raft_get_commit(replica->raft) && count == replica->gateways->by_id.count) {
        replica->channels->relay.expects_gateways_until_ms = 0;
    }
}

void logged_way_note_lost_gateway(struct replica *replica)
{
    relay_tell_of_lost_gateway(replica, &replica->channels->relay);
}

void logged_way_end_turn(struct replica *replica)
{
    if (gateway_table_has_any(replica->gateways)) {
        replica->channels->relay.gateway_heard_ms = 0;
        look(replica);
    }
}
