/* bus_member.c: the connection that a member has dialled, once its handshake is over (bus_guest.c).
 *
 * A member may renew it, because the secret or a certificate has changed. Then what it has sent on the old
 * one is read to its end before anything on the new one, so nothing is lost and all stays in order.
 *
 * The old one may be dead, and then its end never comes. So it is closed when it is silent, but only after
 * the member has spoken on the new one: a member that is busy or far away uses the old one until our answer
 * arrives.
 */
#include "bus_internal.h"

enum { RENEWAL_MS = 100 }; /* how long the old connection may be silent, while the new one waits */

static void end_link(struct bus_peer *peer, struct bus_link **link)
{
    if (*link != NULL) {
        bus_link_close(*link);
        bus_let_go(peer->bus, *link);
        *link = NULL;
    }
}

void bus_member_drop(struct bus_peer *peer, const char *event, const char *reason)
{
    end_link(peer, &peer->accepted_before);
    end_link(peer, &peer->accepted);
    bus_peer_complain(peer, event, reason);
    replica_on_peer_unreachable(peer->bus->loop->replica, peer->member.node_id);
    if (peer->ready) {
        /* "Unreachable" was said of both connections, and ours stands still: what is sent arrives. */
        replica_on_peer_connected(peer->bus->loop->replica, peer->member.node_id, &peer->hello);
    }
}

void bus_member_stop(struct bus_peer *peer)
{
    end_link(peer, &peer->accepted_before);
    end_link(peer, &peer->accepted);
}

void bus_member_drop_outdated(struct bus_peer *peer)
{
    if (peer->accepted != NULL &&
        !bus_ways_allow(&peer->bus->ways, peer->accepted_way, &peer->accepted->transport)) {
        bus_member_drop(peer, "peer-not-accepted", BUS_OUTDATED);
    }
}

/* ---- what it says ---------------------------------------------------------------------------- */

/* It dialled us, and has something against our answer. We may never reach it ourselves to be told: what we
 * know of its address may be out of date. */
static void on_refused(struct bus_peer *peer, const struct bus_message *message)
{
    struct replica *replica = peer->bus->loop->replica;
    const bool is_believed = message->refused.code != BUS_REFUSAL_TAKEN_OVER ||
                             bus_ways_trust(&peer->bus->ways, peer->accepted_way);

    bus_member_drop(peer, "refused-by-peer", message->refused.reason);
    if (is_believed) {
        replica_on_refused(replica, peer->member.node_id, &message->refused);
    }
}

static void on_message(struct bus_link *link, const struct bus_message *message)
{
    struct bus_peer *peer = link->owner;

    const bool is_its_own = message->type != BUS_MESSAGE_RAFT || bus_is_raft_from(peer, message);
    if (bus_message_is_for_replica(message->type) && is_its_own) {
        replica_on_message(peer->bus->loop->replica, peer->member.node_id, message);
    } else if (message->type == BUS_MESSAGE_REFUSED) {
        on_refused(peer, message);
    } else {
        bus_member_drop(peer, "peer-not-understood",
                        "it said something that it may not say on this connection");
    }
}

static void on_partial(struct bus_link *link)
{
    const struct bus_peer *peer = link->owner;

    replica_on_peer_contact(peer->bus->loop->replica, peer->member.node_id);
}

static bool on_knock(struct bus_link *link)
{
    const struct bus_peer *peer = link->owner;

    if (peer->accepted_before == NULL) {
        return true;
    }
    if (link == peer->accepted) {
        bus_link_pause(link);
    }
    /* Not for ever: the old connection may have been made with a key that is withdrawn. */
    if (peer->accepted->paused && peer->bus->loop->now_ms < peer->accepted_ms + BUS_HANDSHAKE_MS) {
        bus_link_set_deadline(peer->accepted_before, RENEWAL_MS);
    }
    return !link->paused;
}

static void on_end(struct bus_link *link, enum bus_link_end end, const char *reason)
{
    struct bus_peer *peer = link->owner;

    if (link == peer->accepted_before) {
        end_link(peer, &peer->accepted_before);
        bus_link_resume(peer->accepted);
    } else if (end != BUS_LINK_GARBAGE && bus_guest_renews(peer)) {
        bus_member_stop(peer);
    } else {
        bus_member_drop(peer, end == BUS_LINK_GARBAGE ? "peer-not-understood" : "peer-disconnected", reason);
    }
}

static const struct bus_link_handlers handlers = {
    .on_knock = on_knock, .on_message = on_message, .on_partial = on_partial, .on_end = on_end};

/* ---- a new connection ------------------------------------------------------------------------ */

bool bus_member_renews(const struct bus_peer *peer, const struct bus_hello *hello)
{
    return hello->process_id != 0 && hello->process_id == peer->accepted_process;
}

void bus_member_take(struct bus_peer *peer, struct bus_link *link, const struct bus_hello *hello,
                     bool is_in_use)
{
    end_link(peer, &peer->accepted_before);
    if (peer->accepted != NULL) {
        peer->accepted_before = peer->accepted;
        bus_link_resume(peer->accepted_before);
        bus_link_set_deadline(peer->accepted_before, BUS_HANDSHAKE_MS);
    }
    bus_link_set_deadline(link, 0);
    peer->accepted = link;
    peer->accepted_ms = peer->bus->loop->now_ms;
    peer->accepted_process = hello->process_id;
    link->owner = peer;
    link->handlers = &handlers;
    link->body_bytes_max = BUS_FRAME_BYTES_MAX;
    if (is_in_use) {
        (void)on_knock(link); /* its first messages may have been read together with the proof */
    }
}
