/* logged_way.c: see logged_way.h. */
#include "logged_way.h"

#include "channels.h"
#include "gateway_table.h"
#include "rules.h"

static bool has_gateways(const struct replica *replica)
{
    return !TAILQ_EMPTY(&replica->gateways->gateways);
}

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

bool logged_way_is_needed(struct replica *replica, const struct published *message)
{
    const struct channels *channels = replica->channels;
    if (!has_gateways(replica) || rules_in_force(replica) < COMMAND_RULES_VERSION_OF_LONE_MESSAGES) {
        return false;
    }
    look(replica);
    return replica->now_ms < channels->relay.expects_gateways_until_ms ||
           (channels->table.gateway_interests_count > 0 &&
            (message == NULL || channels_may_reach_gateway(replica, message)));
}

void logged_way_note_lost_gateway(struct replica *replica)
{
    relay_tell_of_lost_gateway(replica, &replica->channels->relay);
}

void logged_way_end_turn(struct replica *replica)
{
    if (has_gateways(replica)) {
        look(replica);
    }
}
