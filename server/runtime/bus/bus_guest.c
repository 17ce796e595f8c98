/* bus_guest.c: connections that others made to us, while they are strangers: until their handshake is over.
 *
 * A stranger costs at most a small buffer for a few seconds; when there are too many, the oldest has to go.
 */
#include "bus_internal.h"

#include "client_info.h"

#include "socket.h"

#include "allocate.h"
#include "stream_wire.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum {
    TLS_FIRST_BYTE = 0x16, /* of a handshake; a frame of the bus begins with another */
    NAME_BYTES_MAX = BUS_HOST_BYTES_MAX + 40,
};

/* Trouble with somebody who is not known to be a member; anybody can cause it, so not too often. */
static void complain_of_stranger(const struct bus_guest *guest, const char *reason)
{
    struct bus *bus = guest->bus;
    struct log_fields fields = {0};
    uint64_t left_out;

    if (!strangers_take(&bus->strangers, guest->hello.from, guest->address, reason, bus->loop->now_ms,
                        &left_out)) {
        return;
    }
    log_fields_add_text(&fields, "address", guest->address);
    log_fields_add_text(&fields, "reason", reason);
    if (left_out > 0) {
        log_fields_add_number(&fields, "left_out", left_out); /* the same, since the last line */
    }
    log_event(bus->loop->log, REPLICA_LOG_WARNING, "stranger-on-the-bus", fields.text);
}

/* ---- guests ---------------------------------------------------------------------------------- */

/* Takes the guest out of the list; its link is the caller's. */
static struct bus_link *release(struct bus_guest *guest)
{
    struct bus_guest **at = &guest->bus->guests;
    struct bus_link *link = guest->link;

    while (*at != guest) {
        at = &(*at)->next;
    }
    *at = guest->next;
    guest->bus->guests_count--;
    free(guest);
    return link;
}

/* It was to renew the connection of a member, and that has ended meanwhile. */
static void give_up_renewal(const struct bus_guest *guest, const char *reason)
{
    struct bus_peer *peer = guest->renews ? bus_find_peer(guest->bus, guest->hello.from) : NULL;

    if (peer != NULL && peer->accepted == NULL) {
        bus_member_drop(peer, "peer-disconnected", reason);
    }
}

static void send_away(struct bus_guest *guest, const char *reason)
{
    struct bus *bus = guest->bus;

    complain_of_stranger(guest, reason);
    give_up_renewal(guest, reason);
    struct bus_link *link = release(guest);

    bus_link_close(link);
    bus_let_go(bus, link);
}

static void maybe_prove_takeover(const struct bus_guest *guest, const struct bus_refused *refused)
{
    if (refused->code == BUS_REFUSAL_TAKEN_OVER && guest->secret.size > 0 &&
        guest->hello.protocol_version >= BUS_PROTOCOL_VERSION_OF_PROVEN_TAKEOVERS) {
        const struct bus_proof_subject subject = bus_proof_of_takeover(&guest->subject, refused);
        struct bus_message proof = {.type = BUS_MESSAGE_PROOF};

        bus_proof_make(&guest->secret, BUS_PROOF_TAKEOVER, &subject, proof.proof);
        bus_link_queue(guest->link, &proof);
    }
}

static void refuse(struct bus_guest *guest, const struct bus_message *refused)
{
    struct bus *bus = guest->bus;
    struct bus_peer *peer = bus_find_peer(bus, guest->hello.from);

    if (refused->refused.code == BUS_REFUSAL_NOT_YET) {
        /* It is told, and comes again. */
    } else if (peer != NULL) {
        bus_peer_complain(peer, "peer-not-accepted", refused->refused.reason);
    } else {
        complain_of_stranger(guest, refused->refused.reason);
    }
    give_up_renewal(guest, refused->refused.reason);
    maybe_prove_takeover(guest, &refused->refused);
    bus_refuse(bus, release(guest), refused);
}

/* The handshake of one that asks to join is over: it gets its answer, and that is all. */
static void answer_joining(struct bus_guest *guest)
{
    struct bus *bus = guest->bus;
    struct bus_message answer = {.type = BUS_MESSAGE_JOIN_ANSWER};

    replica_on_join_request(bus->loop->replica, &guest->hello, &answer.join_answer);
    struct bus_peer *peer = bus_find_peer(bus, guest->hello.from);
    if (peer != NULL && !peer->ready) {
        bus_peer_dial_origin(peer, guest->link);
    }
    bus_refuse(bus, release(guest), &answer);
}

/* It brings a snapshot: whether it may, the replica says when it knows which. */
static void await_snapshot(struct bus_guest *guest)
{
    guest->brings_snapshot = true;
    guest->link->body_bytes_max = STREAM_FRAME_BYTES_MAX;
}

static void on_snapshot_begin(struct bus_guest *guest, const struct bus_snapshot_begin *begin)
{
    struct bus *bus = guest->bus;
    struct bus_message end = {.type = BUS_MESSAGE_SNAPSHOT_END};
    const char *reason = "another snapshot is being loaded";

    if (bus->options.receive_snapshot == NULL || bus->arriving != NULL ||
        !replica_accept_snapshot(bus->loop->replica, guest->hello.from, begin, &bus->arriving_generation,
                                 &reason)) {
        (void)snprintf(end.snapshot_end.reason, sizeof end.snapshot_end.reason, "%s", reason);
        bus_refuse(bus, release(guest), &end);
        return;
    }
    bus->arriving_upto = begin->upto;
    bus->arriving = release(guest);
    bus_link_pause(bus->arriving);
}

/* Its secret may be allowed no more since its hello. Then the connection has to be renewed soon. */
static uint32_t get_way(const struct bus_guest *guest)
{
    return bus_ways_find(&guest->bus->ways, guest->link->transport.tls != NULL, &guest->secret);
}

/* The handshake is over: from now on this is the member's connection, in the place of an older one. */
static void welcome(struct bus_guest *guest)
{
    if (guest->hello.joining) {
        answer_joining(guest);
        return;
    }
    if (guest->hello.snapshot) {
        await_snapshot(guest);
        return;
    }
    struct bus *bus = guest->bus;
    struct bus_hello hello = guest->hello;
    struct bus_peer *peer = bus_find_peer(bus, hello.from);

    if (peer != NULL && peer->accepted != NULL && !bus_member_renews(peer, &hello)) {
        bus_member_drop(peer, "peer-disconnected", "it has connected anew");
    }
    replica_on_peer_hello(bus->loop->replica, hello.from, &hello);
    bus_add_peers(bus);
    peer = bus_find_peer(bus, hello.from);
    if (peer == NULL) {
        send_away(guest, "there is no room for another node");
        return;
    }
    uint32_t way = get_way(guest);
    bool has_sent_proof = guest->secret.size > 0;

    bus_member_take(peer, release(guest), &hello, has_sent_proof);
    bus_peer_see_way(peer, way);
    bus_peer_hurry(peer);
}

/* Takes the secret that the dialler's mark is of. False: this node does not allow it, or not without TLS. */
static bool take_secret(struct bus_guest *guest)
{
    const struct bus_ways *ways = &guest->bus->ways;

    for (uint32_t i = 0; i < ways->secrets.count; i++) {
        if (bus_proof_check(&ways->secrets.list[i], BUS_PROOF_MARK, &guest->subject, guest->hello.proof)) {
            guest->secret = ways->secrets.list[i];
            return get_way(guest) != BUS_WAY_NONE;
        }
    }
    return false;
}

/* "Node 3 at 192.0.2.3:17000". A node that has still to join has no id. */
static void name_node(uint64_t id, const char *host, uint16_t port, char name[NAME_BYTES_MAX])
{
    char number[32] = "A node without an id";

    if (id != RAFT_NODE_NONE) {
        (void)snprintf(number, sizeof number, "Node %" PRIu64, id);
    }
    (void)snprintf(name, NAME_BYTES_MAX, "%s at %s:%u", number, host, (unsigned)port);
}

static void explain_refusal(const struct bus_guest *guest, struct bus_message *refused)
{
    const struct bus_ways *ways = &guest->bus->ways;
    const struct bus_hello *theirs = &guest->hello;
    struct bus_hello own;
    char guest_name[NAME_BYTES_MAX], own_name[NAME_BYTES_MAX];

    replica_fill_hello(guest->bus->loop->replica, RAFT_NODE_NONE, &own);
    name_node(theirs->from, theirs->bus_host, theirs->bus_port, guest_name);
    name_node(own.from, own.bus_host, own.bus_port, own_name);
    if (ways->only_tls && guest->link->transport.tls == NULL) {
        (void)bus_message_refuse(refused, BUS_REFUSAL_SECRET,
                                 "%s comes without TLS. %s takes no such members.", guest_name, own_name);
    } else if (!bus_ways_have_secret(ways)) {
        (void)bus_message_refuse(refused, BUS_REFUSAL_SECRET,
                                 "%s has a cluster secret. %s has none: set the same one on all members.",
                                 guest_name, own_name);
    } else {
        (void)bus_message_refuse(
            refused, BUS_REFUSAL_SECRET,
            "%s has %s. %s has a cluster secret, and all members need the same one.", guest_name,
            bus_proof_is_absent(theirs->proof) ? "no cluster secret" : "another cluster secret", own_name);
    }
}

/* The secret first: who does not know it learns nothing else about the cluster. */
static bool check_hello(struct bus_guest *guest, struct bus_message *refused)
{
    if (!bus_ways_know_name(&guest->bus->ways, &guest->link->transport)) {
        (void)bus_message_refuse(refused, BUS_REFUSAL_SECRET, "Node %" PRIu64 ": " BUS_WRONG_NAME ".",
                                 guest->hello.from);
        return false;
    }
    if (!bus_ways_may_reach(&guest->bus->ways, &guest->link->transport)) {
        return bus_message_refuse(refused, BUS_REFUSAL_SECRET, "Node %" PRIu64 ": " BUS_OTHER_MACHINE ".",
                                  guest->hello.from);
    }
    if (!take_secret(guest)) {
        explain_refusal(guest, refused);
        return false;
    }
    return bus_check_hello(guest->bus, &guest->secret, &guest->hello, refused);
}

static void on_hello(struct bus_guest *guest, const struct bus_hello *hello)
{
    struct bus *bus = guest->bus;
    struct bus_message refused = {0}, answer = {.type = BUS_MESSAGE_HELLO};

    guest->hello = *hello;
    /* The mark is for whom it looks for. If that is another node, it is told so, and not that its secret is
     * wrong. */
    guest->subject = bus_proof_on(&guest->link->transport, hello->from, hello->to);
    memcpy(guest->subject.dialler_nonce, hello->nonce, BUS_NONCE_BYTES);
    if (!check_hello(guest, &refused)) {
        refuse(guest, &refused);
        return;
    }
    guest->subject.acceptor = bus->options.node_id;
    replica_fill_hello(bus->loop->replica, hello->from, &answer.hello);
    answer.hello.from = bus->options.node_id; /* also when neither side has an id yet */

    bool has_secret = guest->secret.size > 0;
    struct bus_link *link = guest->link;

    bus_proof_answer(&guest->secret, &guest->subject, &answer.hello);
    guest->said_hello = true;
    bus_link_queue(link, &answer);
    if (!has_secret) {
        welcome(guest);
    }
    if (!link->closed && !link->close_when_sent) {
        bus_link_flush(link);
    }
}

static void on_proof(struct bus_guest *guest, const uint8_t proof[BUS_PROOF_BYTES])
{
    struct bus_message refused;

    if (bus_proof_check(&guest->secret, BUS_PROOF_DIALLER, &guest->subject, proof)) {
        welcome(guest);
        return;
    }
    (void)bus_message_refuse(&refused, BUS_REFUSAL_SECRET,
                             "Node %" PRIu64 " does not know the cluster secret.", guest->hello.from);
    refuse(guest, &refused);
}

static void on_message(struct bus_link *link, const struct bus_message *message)
{
    struct bus_guest *guest = link->owner;

    if (message->type == BUS_MESSAGE_HELLO && !guest->said_hello) {
        on_hello(guest, &message->hello);
    } else if (message->type == BUS_MESSAGE_SNAPSHOT_BEGIN && guest->brings_snapshot) {
        on_snapshot_begin(guest, &message->snapshot_begin);
    } else if (message->type == BUS_MESSAGE_PROOF && guest->said_hello && !guest->brings_snapshot) {
        on_proof(guest, message->proof);
    } else if (message->type == BUS_MESSAGE_REFUSED) {
        send_away(guest, message->refused.reason);
    } else {
        send_away(guest, "it did not say hello");
    }
}

static void on_partial(struct bus_link *link)
{
    (void)link; /* the deadline stands */
}

static void on_end(struct bus_link *link, enum bus_link_end end, const char *reason)
{
    (void)end;
    send_away(link->owner, reason);
}

static bool begins_tls(const struct bus_link *link)
{
    uint8_t byte = 0;

    return recv(link->transport.file, &byte, 1, MSG_PEEK) == 1 && byte == TLS_FIRST_BYTE;
}

/* Whoever begins with a handshake of TLS gets one. But they take time, which members and clients need too. */
static bool on_knock(struct bus_link *link)
{
    struct bus_guest *guest = link->owner;
    struct bus *bus = guest->bus;

    if (link->is_secured || (link->transport.tls == NULL && !begins_tls(link))) {
        return true;
    }
    if (bus->ways.tls == NULL) {
        send_away(guest, "it begins with TLS, which this node does not take from members");
        return false;
    }
    if (link->transport.tls == NULL) {
        bus_link_encrypt(link, bus->ways.tls);
    }
    return bus->handshakes++ < BUS_HANDSHAKES_PER_TURN;
}

static const struct bus_link_handlers handlers = {
    .on_knock = on_knock, .on_message = on_message, .on_partial = on_partial, .on_end = on_end};

/* The one that has to go for another: one from the same host if many are, so that it keeps nobody else out.
 */
static struct bus_guest *find_oldest(struct bus *bus, const char *address)
{
    const size_t size = client_host_size(address);
    struct bus_guest *oldest = NULL;
    uint32_t count = 0;

    for (struct bus_guest *guest = bus->guests; guest != NULL; guest = guest->next) {
        if (client_host_size(guest->address) == size && memcmp(guest->address, address, size) == 0) {
            oldest = oldest == NULL ? guest : oldest;
            count++;
        }
    }
    return count >= BUS_GUESTS_MAX / 4 ? oldest : bus->guests;
}

void bus_guest_open(struct bus *bus, int file)
{
    struct bus_guest *guest = allocate_zeroed(1, sizeof *guest);
    struct bus_guest **last = &bus->guests;

    socket_prepare_member(file, bus->user_timeout_ms);
    socket_format_peer(file, guest->address, sizeof guest->address);
    if (bus->guests_count >= BUS_GUESTS_MAX) {
        send_away(find_oldest(bus, guest->address), "too many connections that have not said hello");
    }
    guest->bus = bus;
    guest->link =
        bus_link_create(bus->loop, &handlers, guest, transport_plain(file), false, BUS_HANDSHAKE_BYTES_MAX);
    bus_link_set_deadline(guest->link, BUS_HANDSHAKE_MS);
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = guest;
    bus->guests_count++;
}

void bus_guest_stop_all(struct bus *bus)
{
    struct bus_guest *next;

    for (struct bus_guest *guest = bus->guests; guest != NULL; guest = next) {
        next = guest->next;
        bus_link_destroy(guest->link);
        free(guest);
    }
    bus->guests = NULL;
    bus->guests_count = 0;
}

bool bus_guest_renews(const struct bus_peer *peer)
{
    for (struct bus_guest *guest = peer->bus->guests; guest != NULL; guest = guest->next) {
        if (guest->said_hello && guest->hello.from == peer->member.node_id && !guest->hello.snapshot &&
            !guest->hello.joining && bus_member_renews(peer, &guest->hello)) {
            guest->renews = true;
            return true;
        }
    }
    return false;
}
