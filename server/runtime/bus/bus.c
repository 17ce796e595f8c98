/* bus.c: the members and their connections, together. */
#include "allocate.h"
#include "bus_internal.h"
#include "node_view.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    USER_TIMEOUT_MS_MIN = 1000,
    USER_TIMEOUT_MS_MAX = 30000,
    OUTDATED_S = 10, /* how long connections may take to be renewed */
};

struct bus_peer *bus_find_peer(const struct bus *bus, uint64_t node_id)
{
    struct bus_peer *peer = bus->peers;

    while (peer != NULL && peer->member.node_id != node_id) {
        peer = peer->next;
    }
    return peer;
}

bool bus_is_raft_from(const struct bus_peer *peer, const struct bus_message *message)
{
    return message->type == BUS_MESSAGE_RAFT && message->raft.from == peer->member.node_id &&
           message->raft.to == peer->bus->options.node_id;
}

bool bus_check_hello(const struct bus *bus, const struct bus_secret *secret, const struct bus_hello *hello,
                     struct bus_message *refused)
{
    struct replica *replica = bus->loop->replica;

    if (secret->size == 0 && bus_ways_have_secret(&bus->ways)) {
        return replica_check_hello_of_member(replica, hello, refused);
    }
    if (secret->size == 0 && !bus->ways.tls_is_proof) {
        return replica_check_hello_without_secret(replica, hello, refused);
    }
    return replica_check_hello(replica, hello, refused);
}

const char *bus_refusal_name(enum bus_refusal code)
{
    switch (code) {
    case BUS_REFUSAL_VERSION:
        return "version";
    case BUS_REFUSAL_NOT_A_MEMBER:
        return "not-a-member";
    case BUS_REFUSAL_CLUSTER:
    case BUS_REFUSAL_TAKEN_OVER:
        return "cluster";
    case BUS_REFUSAL_DISK:
        return "disk";
    case BUS_REFUSAL_SECRET:
        return "secret";
    case BUS_REFUSAL_MEMBERS:
        return "members";
    case BUS_REFUSAL_ADDRESS:
        return "address";
    case BUS_REFUSAL_NOT_YET:
        return "not-yet";
    case BUS_REFUSAL_REMOVED:
        return "removed";
    }
    return "unknown";
}

/* Last words are a kindness: when too many want them, the oldest go without. */
void bus_let_go(struct bus *bus, struct bus_link *link)
{
    uint32_t open = 0;

    link->next = bus->leaving;
    bus->leaving = link;
    for (; link != NULL; link = link->next) {
        open += !link->closed;
        if (open > BUS_LEAVING_MAX) {
            bus_link_close(link);
        }
    }
}

void bus_refuse(struct bus *bus, struct bus_link *link, const struct bus_message *refused)
{
    bus_link_queue(link, refused);
    bus_link_close_when_sent(link);
    bus_let_go(bus, link);
}

static void free_closed(struct bus *bus)
{
    struct bus_link **at = &bus->leaving;

    while (*at != NULL) {
        struct bus_link *link = *at;

        if (link->closed) {
            *at = link->next;
            bus_link_destroy(link);
        } else {
            at = &link->next;
        }
    }
}

/* ---- peers ----------------------------------------------------------------------------------- */

static void open_peer(struct bus *bus, const struct replica_member *member)
{
    struct bus_peer *peer = allocate_zeroed(1, sizeof *peer);

    peer->bus = bus;
    peer->member = *member;
    peer->wanted = true;
    peer->next = bus->peers;
    bus->peers = peer;
    bus_peer_start(peer);
}

static void free_peer(struct bus_peer *peer)
{
    struct bus_peer **at = &peer->bus->peers;

    while (*at != peer) {
        at = &(*at)->next;
    }
    *at = peer->next;
    free(peer);
}

/* By the same id, but with another disk: nothing that was agreed with the one holds for the other. */
static bool is_another(const struct replica_member *known, const struct replica_member *member)
{
    return known->disk_id != 0 && member->disk_id != 0 && known->disk_id != member->disk_id;
}

/* Adds and moves; marks those that are wanted. */
static void take_peers(struct bus *bus)
{
    struct replica_member members[REPLICA_PEERS_MAX];
    uint32_t count = replica_peers(bus->loop->replica, members);

    for (struct bus_peer *peer = bus->peers; peer != NULL; peer = peer->next) {
        peer->wanted = false;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct bus_peer *peer = bus_find_peer(bus, members[i].node_id);

        if (peer != NULL && is_another(&peer->member, &members[i])) {
            bus_peer_part(peer);
            free_peer(peer);
            peer = NULL;
        }
        if (peer == NULL) {
            open_peer(bus, &members[i]);
        } else {
            peer->wanted = true;
            bus_peer_move(peer, &members[i]);
        }
    }
}

void bus_add_peers(struct bus *bus)
{
    if (bus->generation != replica_peers_generation(bus->loop->replica)) {
        take_peers(bus);
    }
}

static void follow_peers(struct bus *bus)
{
    uint64_t generation = replica_peers_generation(bus->loop->replica);
    struct bus_peer *peer, *next;

    if (bus->generation == generation) {
        return;
    }
    take_peers(bus);
    bus->generation = generation;
    for (peer = bus->peers; peer != NULL; peer = next) {
        next = peer->next;
        if (!peer->wanted) {
            struct log_fields fields = {0};

            log_fields_add_number(&fields, "peer", peer->member.node_id);
            log_event(bus->loop->log, REPLICA_LOG_INFO, "peer-dropped", fields.text);
            bus_peer_part(peer);
            free_peer(peer);
        }
    }
}

/* ---- ways ------------------------------------------------------------------------------------ */

static void on_outdated(evutil_socket_t file, short what, void *context)
{
    struct bus *bus = context;

    (void)file;
    (void)what;
    loop_begin_turn(bus->loop);
    for (struct bus_peer *peer = bus->peers; peer != NULL; peer = peer->next) {
        bus_member_drop_outdated(peer);
        bus_peer_drop_outdated(peer);
    }
}

void bus_set_ways(struct bus *bus, const struct bus_ways *ways)
{
    if (bus != NULL && !bus_ways_are_same(ways, bus->ways_changed ? &bus->next_ways : &bus->ways)) {
        bus_ways_release(&bus->next_ways);
        bus->next_ways = bus_ways_hold(ways);
        bus->ways_changed = true;
    }
}

struct bus_ways bus_hold_way(const struct bus *bus, uint64_t node_id)
{
    struct bus_peer *peer = bus_find_peer(bus, node_id);
    bool is_connected = peer != NULL && peer->ready && peer->dialled.way != BUS_WAY_NONE;

    return bus_ways_hold_one(&bus->ways, is_connected ? peer->dialled.way : bus_ways_best(&bus->ways));
}

void bus_locate(const struct bus *bus, uint64_t node_id, struct replica_member *member)
{
    const struct bus_peer *peer = bus_find_peer(bus, node_id);
    char ip[SOCKET_IP_BYTES_MAX] = "";
    if (peer != NULL && peer->ready && (peer->known.count > 0 || peer->hint.is_in_use)) {
        socket_format_peer_ip(peer->dialled.link->transport.file, ip);
    }
    if (ip[0] != '\0') {
        (void)snprintf(member->bus_host, sizeof member->bus_host, "%s", ip);
        member->bus_port = peer->hint.is_in_use ? peer->hint.address.bus_port : member->bus_port;
    }
}

/* By the worse of the two connections. */
static void fill_member(const struct bus *bus, const struct bus_peer *peer, struct node_view_member *member)
{
    uint32_t way = peer->accepted_way > peer->dialled.way ? peer->accepted_way : peer->dialled.way;
    const struct bus_secret *secret = way == BUS_WAY_NONE ? NULL : bus_way_secret(&bus->ways, way);

    member->bus_problem = peer->ready ? NULL : peer->problem;
    member->is_refused = member->bus_problem != NULL && peer->is_refused;
    if (secret != NULL && peer->ready && peer->accepted != NULL) {
        member->bus_tls = bus_way_is_encrypted(way) ? "yes" : "no";
        member->bus_secret = secret->size == 0 ? "no" : secret == &bus->ways.secrets.list[0] ? "yes" : "old";
    }
}

void bus_fill_view(const struct bus *bus, struct node_view *view)
{
    for (uint32_t i = 0; bus != NULL && i < view->members_count; i++) {
        const struct bus_peer *peer = bus_find_peer(bus, view->members[i].node_id);

        if (peer != NULL) {
            fill_member(bus, peer, &view->members[i]);
        }
    }
}

/* Apart from the turn: connections may fail at once, and the replica is told. */
static void follow_ways(struct bus *bus)
{
    const struct timeval in = {OUTDATED_S, 0};
    struct bus_ways before = bus->ways;

    if (!bus->ways_changed) {
        return;
    }
    bus->ways_changed = false;
    bus->ways = bus->next_ways;
    bus->next_ways = (struct bus_ways){0};
    bus_join_follow_ways(&bus->join, &before);
    for (struct bus_peer *peer = bus->peers; peer != NULL; peer = peer->next) {
        bus_peer_follow_ways(peer, &before);
    }
    bus_ways_release(&before);
    if (event_add(&bus->outdated, &in) != 0) {
        abort();
    }
}

static void on_accepted(void *context, int file, uint32_t number)
{
    (void)number;
    bus_guest_open(context, file);
}

struct bus *bus_create(struct loop *loop, struct resolver *resolver, const struct bus_options *options,
                       const struct bus_ways *ways, int listening_file)
{
    struct bus *bus = allocate_zeroed(1, sizeof *bus);

    bus->loop = loop;
    bus->join.bus = bus;
    bus->resolver = resolver;
    bus->options = *options;
    bus->ways = bus_ways_hold(ways);
    bus->user_timeout_ms = 2 * options->election_timeout_ms;
    if (bus->user_timeout_ms < USER_TIMEOUT_MS_MIN) {
        bus->user_timeout_ms = USER_TIMEOUT_MS_MIN;
    } else if (bus->user_timeout_ms > USER_TIMEOUT_MS_MAX) {
        bus->user_timeout_ms = USER_TIMEOUT_MS_MAX;
    }
    if (evtimer_assign(&bus->outdated, loop->base, on_outdated, bus) != 0) {
        abort();
    }
    listener_start(&bus->listener, loop, listening_file, 0, on_accepted, bus);
    bus->generation = UINT64_MAX;
    follow_peers(bus);
    return bus;
}

void bus_destroy(struct bus *bus)
{
    if (bus == NULL) {
        return;
    }
    listener_stop(&bus->listener);
    (void)event_del(&bus->outdated);
    bus_join_stop(&bus->join);
    if (bus->arriving != NULL) {
        bus_link_close(bus->arriving);
        bus_let_go(bus, bus->arriving);
        replica_on_snapshot_failed(bus->loop->replica, "this node stops");
    }
    while (bus->peers != NULL) {
        bus_peer_stop(bus->peers);
        free_peer(bus->peers);
    }
    bus_guest_stop_all(bus);
    for (struct bus_link *link = bus->leaving; link != NULL; link = link->next) {
        bus_link_close(link);
    }
    free_closed(bus);
    bus_ways_release(&bus->ways);
    bus_ways_release(&bus->next_ways);
    free(bus);
}

/* Urgent messages use the connection that the member dialled, if the same process is at both connections.
 * They use a renewed one only after the member has spoken on it, because our answer may never arrive. */
static bool takes_urgent(const struct bus_peer *peer)
{
    return peer->accepted != NULL && peer->accepted_process == peer->hello.process_id &&
           (peer->accepted_before == NULL || peer->accepted->paused);
}

void bus_send(struct bus *bus, uint64_t node_id, const struct bus_message *message)
{
    struct bus_peer *peer = bus == NULL ? NULL : bus_find_peer(bus, node_id);

    if (peer == NULL || !peer->ready) {
        return;
    }
    bool apart = bus_message_is_urgent(message) && takes_urgent(peer);
    struct bus_link *link = apart ? peer->accepted : peer->dialled.link;

    if (byte_buffer_size(&link->output) > (apart ? BUS_URGENT_BYTES_MAX : BUS_OUTPUT_BYTES_MAX) &&
        message->type == BUS_MESSAGE_RAFT) {
        if (peer->dropped_messages++ == 0) {
            struct log_fields fields = {0};

            log_fields_add_number(&fields, "peer", node_id);
            log_event(bus->loop->log, REPLICA_LOG_WARNING, "peer-too-slow", fields.text);
        }
        return;
    }
    peer->dropped_messages = 0;
    bus_link_queue(link, message);
}

size_t bus_queued_bytes(struct bus *bus, uint64_t node_id)
{
    const struct bus_peer *peer = bus == NULL ? NULL : bus_find_peer(bus, node_id);

    return peer == NULL || !peer->ready ? 0 : byte_buffer_size(&peer->dialled.link->output);
}

static void hand_snapshot_over(struct bus *bus)
{
    struct bus_link *link = bus->arriving;

    if (link == NULL) {
        return;
    }
    bus->arriving = NULL;
    struct transport transport = bus_link_take_transport(link);

    bus->options.receive_snapshot(bus->options.receive_context, transport, byte_buffer_front(&link->input),
                                  byte_buffer_size(&link->input), bus->arriving_upto,
                                  bus->arriving_generation);
    bus_let_go(bus, link);
}

void bus_send_now(struct bus *bus)
{
    for (struct bus_peer *peer = bus->peers; peer != NULL; peer = peer->next) {
        if (peer->accepted != NULL) {
            bus_link_send_now(peer->accepted);
        }
        if (peer->dialled.link != NULL) {
            bus_link_send_now(peer->dialled.link);
        }
    }
}

void bus_flush(struct bus *bus)
{
    bus->handshakes = 0;
    for (struct bus_peer *peer = bus->peers; peer != NULL; peer = peer->next) {
        if (peer->accepted != NULL) {
            bus_link_flush(peer->accepted);
        }
        if (peer->dialled.link != NULL) {
            bus_link_flush(peer->dialled.link);
        }
    }
    hand_snapshot_over(bus);
    follow_ways(bus);
    follow_peers(bus);
    bus_join_continue(&bus->join);
    free_closed(bus);
}
