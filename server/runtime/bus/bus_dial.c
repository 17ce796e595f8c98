/* bus_dial.c: one connection that this node dials, from its first packet to its end. What follows from how it
 * goes, bus_peer.c knows.
 */
#include "bus_internal.h"

#include "socket.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void bus_dial_stop(struct bus_dial *dial)
{
    if (dial->link != NULL) {
        bus_link_close(dial->link);
        bus_let_go(dial->peer->bus, dial->link);
        dial->link = NULL;
    }
}

static void fail(struct bus_dial *dial, const char *event, const char *reason)
{
    bus_dial_stop(dial);
    bus_peer_on_end(dial, &(struct bus_dial_end){.event = event, .reason = reason});
}

static void fail_in_tls(struct bus_dial *dial, const char *reason)
{
    bus_dial_stop(dial);
    bus_peer_on_end(dial, &(struct bus_dial_end){
                              .fault = BUS_WAY_FAULT_TLS, .event = "peer-without-tls", .reason = reason});
}

/* ---- the handshake --------------------------------------------------------------------------- */

static const struct bus_secret *secret_of(const struct bus_dial *dial)
{
    return bus_way_secret(&dial->peer->bus->ways, dial->way);
}

static bool is_greeting(const struct bus_dial *dial)
{
    return dial->link != NULL && dial->said_hello;
}

/* Two handshakes at once could end in another order at the member. So guesses give way to the name, and the
 * later of two guesses to the earlier. `dial` is about to say hello. */
static void maybe_stop_guess(struct bus_dial *dial)
{
    struct bus_peer *peer = dial->peer;

    if (!peer->ready && is_greeting(&peer->dialled)) {
        bus_dial_stop(&peer->hint.dial);
        if (peer->renewal.is_guess) {
            bus_dial_stop(&peer->renewal);
        }
    } else if (is_greeting(&peer->renewal) && is_greeting(&peer->hint.dial)) {
        bus_dial_stop(dial);
    }
}

static void on_connected(struct bus_link *link)
{
    struct bus_dial *dial = link->owner;
    const struct bus *bus = dial->peer->bus;
    struct bus_message message = {.type = BUS_MESSAGE_HELLO};

    if (!bus_ways_know_name(&bus->ways, &link->transport)) {
        fail_in_tls(dial, BUS_WRONG_NAME);
        return;
    }
    if (!bus_ways_may_reach(&bus->ways, &link->transport)) {
        fail(dial, "peer-not-accepted", BUS_OTHER_MACHINE);
        return;
    }
    dial->said_hello = true;
    maybe_stop_guess(dial);
    if (dial->link == NULL) {
        return;
    }
    replica_fill_hello(bus->loop->replica, dial->peer->member.node_id, &message.hello);
    dial->subject = bus_proof_on(&link->transport, bus->options.node_id, dial->peer->member.node_id);
    bus_proof_begin(secret_of(dial), &dial->subject, &message.hello);
    bus_link_queue(link, &message);
    bus_link_set_deadline(link, BUS_HANDSHAKE_MS);
}

/* Our proof leaves also before a refusal, which is believed of one that knows the secret only. */
static bool check_secret(struct bus_dial *dial, const struct bus_hello *hello, struct bus_message *refused)
{
    const struct bus_secret *secret = secret_of(dial);
    struct bus_message proof = {.type = BUS_MESSAGE_PROOF};

    if (!bus_proof_take_answer(secret, &dial->subject, hello)) {
        (void)bus_message_refuse(refused, BUS_REFUSAL_SECRET,
                                 "Node %" PRIu64 " does not know the cluster secret of node %" PRIu64 ".",
                                 dial->peer->member.node_id, dial->peer->bus->options.node_id);
        return false;
    }
    if (secret->size > 0) {
        bus_proof_make(secret, BUS_PROOF_DIALLER, &dial->subject, proof.proof);
        bus_link_queue(dial->link, &proof);
    }
    return true;
}

static bool check_hello(struct bus_dial *dial, const struct bus_hello *hello, struct bus_message *refused)
{
    const struct replica_member *member = &dial->peer->member;

    if (!check_secret(dial, hello, refused)) {
        return false;
    }
    if (hello->from != member->node_id) {
        (void)bus_message_refuse(refused, BUS_REFUSAL_ADDRESS,
                                 "%s:%u is node %" PRIu64 ", not node %" PRIu64 ".", member->bus_host,
                                 member->bus_port, hello->from, member->node_id);
        return false;
    }
    return bus_check_hello(dial->peer->bus, secret_of(dial), hello, refused);
}

static void on_hello(struct bus_dial *dial, const struct bus_hello *hello)
{
    struct bus_message refused = {0};

    if (check_hello(dial, hello, &refused)) {
        bus_link_set_deadline(dial->link, 0);
        bus_peer_on_greeted(dial, hello);
        return;
    }
    bus_refuse(dial->peer->bus, dial->link, &refused);
    dial->link = NULL;
    bus_peer_on_end(dial, &(struct bus_dial_end){.is_refusal = true,
                                                 .event = "peer-not-accepted",
                                                 .reason = refused.refused.reason});
}

/* News of a takeover stops this node for good, so it counts only with a proof of the secret. */
static bool is_believable(const struct bus_dial *dial, const struct bus_refused *refused)
{
    if (refused->code != BUS_REFUSAL_TAKEN_OVER) {
        return !dial->is_guess && !bus_hint_explains(dial->peer, refused); /* anybody may answer a guess */
    }
    const struct bus_proof_subject subject = bus_proof_of_takeover(&dial->subject, refused);

    /* At a hint, it may be a copy. */
    return dial != &dial->peer->hint.dial && bus_ways_trust(&dial->peer->bus->ways, dial->way) &&
           bus_proof_check(secret_of(dial), BUS_PROOF_TAKEOVER, &subject, dial->takeover_proof);
}

static void on_refused(struct bus_dial *dial, const struct bus_message *message)
{
    struct replica *replica = dial->peer->bus->loop->replica;
    uint64_t node_id = dial->peer->member.node_id;
    enum bus_refusal code = message->refused.code;
    const bool is_believed = is_believable(dial, &message->refused);
    char reason[BUS_REASON_BYTES_MAX + 32];

    (void)snprintf(reason, sizeof reason, "%s: %s", bus_refusal_name(code), message->refused.reason);
    const struct bus_dial_end end = {
        .fault = code == BUS_REFUSAL_SECRET ? BUS_WAY_FAULT_SECRET : BUS_WAY_FAULT_NONE,
        .is_refusal = true,
        .is_copy = bus_hint_is_told_of_copy(&message->refused),
        .event = code == BUS_REFUSAL_NOT_YET ? NULL : "refused-by-peer",
        .reason = reason,
    };

    bus_dial_stop(dial);
    bus_peer_on_end(dial, &end);
    if (is_believed) {
        replica_on_refused(replica, node_id, &message->refused);
    }
}

static void on_message(struct bus_link *link, const struct bus_message *message)
{
    struct bus_dial *dial = link->owner;
    struct bus_peer *peer = dial->peer;
    bool is_in_use = (peer->ready && dial == &peer->dialled) || dial == &peer->parting;

    if (message->type == BUS_MESSAGE_REFUSED) {
        on_refused(dial, message);
    } else if (message->type == BUS_MESSAGE_HELLO && !is_in_use) {
        on_hello(dial, &message->hello);
    } else if (message->type == BUS_MESSAGE_PROOF && !is_in_use) {
        memcpy(dial->takeover_proof, message->proof, BUS_PROOF_BYTES);
    } else if (is_in_use && bus_message_is_urgent(message) && bus_is_raft_from(peer, message)) {
        replica_on_message(peer->bus->loop->replica, peer->member.node_id, message);
    } else {
        fail(dial, "peer-not-understood", "it said something that it may not say on this connection");
    }
}

static void on_partial(struct bus_link *link)
{
    (void)link; /* only what is short comes this way */
}

static void on_end(struct bus_link *link, enum bus_link_end how, const char *reason)
{
    struct bus_dial *dial = link->owner;
    const struct bus_peer *peer = dial->peer;
    bool was_in_use = peer->ready && dial == &peer->dialled;

    if (how == BUS_LINK_NO_TLS) {
        fail_in_tls(dial, reason);
        return;
    }
    fail(dial,
         was_in_use                ? "peer-disconnected"
         : how == BUS_LINK_GARBAGE ? "peer-not-understood"
                                   : "peer-unreachable",
         reason);
}

static const struct bus_link_handlers handlers = {
    .on_connected = on_connected, .on_message = on_message, .on_partial = on_partial, .on_end = on_end};

void bus_dial_begin(struct bus_dial *dial, uint32_t way)
{
    struct bus_peer *peer = dial->peer;
    struct bus *bus = peer->bus;
    if (!dial->is_guess) {
        dial->address = peer->known.addresses[peer->next_address % peer->known.count];
    }
    bool in_progress;
    int file = socket_connect(&dial->address, &in_progress);

    dial->way = way;
    dial->said_hello = false;
    memset(dial->takeover_proof, 0, BUS_PROOF_BYTES);
    if (file < 0) {
        fail(dial, "peer-unreachable", strerror(errno));
        return;
    }
    socket_prepare_member(file, bus->user_timeout_ms);
    /* Also when it stands already: the first writable event comes from the loop, not from within here. */
    dial->link = bus_link_create(bus->loop, &handlers, dial, bus_way_transport(&bus->ways, way, file), true,
                                 BUS_HANDSHAKE_BYTES_MAX);
    bus_link_set_deadline(dial->link, bus->user_timeout_ms);
}
