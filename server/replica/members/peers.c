/* peers.c: the nodes that this one talks to, and the addresses of their clients' listeners.
 *
 * These are the members in effect, and two other kinds. A *leaving* node was a member until lately. For a
 * while it still hears that it was removed. A *newer* node knows a newer membership than we do, and may be a
 * member there, perhaps even the leader who will bring it to us. So we talk to it until we know (thesis
 * 4.2.2).
 */
#include "peers.h"

#include "replica_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* This is the year 10889. Anything beyond is no clock, and must not cause an overflow. */
#define CLOCK_MS_MAX (UINT64_C(1) << 48)

struct peer *peers_find(const struct replica *replica, uint64_t node_id)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (replica->peers->list[i].member.node_id == node_id) {
            return &replica->peers->list[i];
        }
    }
    return NULL;
}

void peers_write_hex_id(const struct replica *replica, uint64_t node_id, char hex_id[41])
{
    (void)snprintf(hex_id, 41, "%016" PRIx64 "%08" PRIx32 "%016" PRIx64, replica->identity.cluster_id[0],
                   (uint32_t)replica->identity.cluster_id[1], node_id);
}

bool peers_address_has_tls(const struct bus_listener_address *address)
{
    return strncmp(address->name, BUS_TLS_NAME_BEGIN, strlen(BUS_TLS_NAME_BEGIN)) == 0;
}

const struct bus_listener_address *peers_client_address(const struct replica *replica, uint64_t node_id,
                                                        uint32_t listener)
{
    if (listener >= replica->options.listeners_count) {
        return NULL;
    }
    const struct bus_listener_address *own = &replica->peers->listeners[listener];
    if (node_id == replica->options.node_id) {
        return own;
    }
    const struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL || !peer->hello_known) {
        return NULL;
    }
    const struct bus_listener_address *other = NULL;
    for (uint32_t i = 0; i < peer->hello.listeners_count; i++) {
        const struct bus_listener_address *address = &peer->hello.listeners[i];
        if (strcmp(address->name, own->name) == 0) {
            return address;
        }
        if (other == NULL && peers_address_has_tls(address) == peers_address_has_tls(own)) {
            other = address;
        }
    }
    return other; /* one that the client understands is better than none */
}

/* ---- who they are -------------------------------------------------------------------------------- */

static int compare_peers(const void *a, const void *b)
{
    uint64_t left = ((const struct peer *)a)->member.node_id;
    uint64_t right = ((const struct peer *)b)->member.node_id;
    return (left > right) - (left < right);
}

static void add(struct replica *replica, const struct replica_member *member, enum peer_standing standing)
{
    assert(replica->peers->count < PEERS_MAX);
    replica->peers->list[replica->peers->count++] = (struct peer){
        .member = *member,
        .standing = standing,
        .is_self = member->node_id == replica->options.node_id,
        .heard_ms = replica->now_ms,
    };
    qsort(replica->peers->list, replica->peers->count, sizeof replica->peers->list[0], compare_peers);
    replica->peers->generation++;
}

static void drop(struct replica *replica, struct peer *peer)
{
    size_t place = (size_t)(peer - replica->peers->list);
    assert(!peer->is_self);
    replica->peers->count--;
    memmove(peer, peer + 1, (replica->peers->count - place) * sizeof *peer);
    replica->peers->generation++;
}

static bool is_same_node(const struct replica_member *known, const struct replica_member *member)
{
    return known->node_id == member->node_id &&
           (known->disk_id == 0 || member->disk_id == 0 || known->disk_id == member->disk_id);
}

static void update(struct replica *replica, struct peer *peer, const struct replica_member *member)
{
    bool moved =
        strcmp(peer->member.bus_host, member->bus_host) != 0 || peer->member.bus_port != member->bus_port;
    bool is_known_by_another_disk = peer->member.disk_id != member->disk_id;
    peer->member = *member;
    peer->standing = PEER_MEMBER;
    if (moved || is_known_by_another_disk) {
        replica->peers->generation++;
    }
}

static uint64_t leaving_until_ms(const struct replica *replica)
{
    return replica->now_ms + (uint64_t)replica->options.election_timeout_ms * PEER_LEAVING_TIMEOUTS;
}

/* Nodes that are not members any more are leaving. */
static void let_go(struct replica *replica, const struct members *members)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        struct peer *peer = &replica->peers->list[i];
        if (peer->standing == PEER_MEMBER && members_find_const(members, peer->member.node_id) == NULL) {
            peer->standing = PEER_LEAVING;
            peer->until_ms = leaving_until_ms(replica);
        }
    }
}

/* Makes room by dropping a node that is no member. */
static void drop_one_of_no_standing(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (replica->peers->list[i].standing != PEER_MEMBER && !replica->peers->list[i].is_self) {
            drop(replica, &replica->peers->list[i]);
            return;
        }
    }
}

void peers_set_members(struct replica *replica, const struct members *members)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) { /* that was about the former membership */
        replica->peers->list[i].refused_us = replica->peers->list[i].removed_us = false;
    }
    let_go(replica, members);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct replica_member *member = &members->list[i];
        struct peer *peer = peers_find(replica, member->node_id);
        if (peer != NULL && !peer->is_self && !is_same_node(&peer->member, member)) {
            drop(replica, peer); /* another node with the same id: nothing that is known is true for it */
            peer = NULL;
        }
        if (peer == NULL) {
            if (replica->peers->count == PEERS_MAX) {
                drop_one_of_no_standing(replica);
            }
            add(replica, member, PEER_MEMBER);
        } else {
            update(replica, peer, member);
        }
    }
    if (peers_find(replica, replica->options.node_id) == NULL) {
        struct replica_member self = {.node_id = replica->options.node_id,
                                      .disk_id = replica->identity.disk_id};
        add(replica, &self, PEER_LEAVING);
    }
    replica->has_news = true;
    replica_wake(replica);
}

bool peers_add_newer(struct replica *replica, const struct bus_hello *hello)
{
    if (replica->peers->count == PEERS_MAX) {
        return false;
    }
    struct replica_member member = {.node_id = hello->from, .disk_id = hello->disk_id};
    memcpy(member.bus_host, hello->bus_host, sizeof member.bus_host);
    member.bus_port = hello->bus_port;
    add(replica, &member, PEER_NEWER);
    return true;
}

static bool is_over(const struct replica *replica, const struct peer *peer, uint64_t membership_index)
{
    switch (peer->standing) {
    case PEER_MEMBER:
        return false;
    case PEER_LEAVING:
        return replica->now_ms >= peer->until_ms;
    case PEER_NEWER:
        return peer->hello.membership_index <= membership_index ||
               (!peer->dialled && !peer->accepted && replica->now_ms >= peer->until_ms);
    }
    abort();
}

void peers_tick(struct replica *replica, uint64_t membership_index, bool is_settled)
{
    for (uint32_t i = replica->peers->count; i > 0; i--) {
        struct peer *peer = &replica->peers->list[i - 1];
        if (peer->standing == PEER_LEAVING && !is_settled) {
            peer->until_ms = leaving_until_ms(replica); /* the change may still be undone */
        }
        if (!peer->is_self && is_over(replica, peer, membership_index)) {
            drop(replica, peer);
        }
    }
}

/* The address from the address book. If there is none, the one that the node has told. */
bool peers_address(const struct peer *peer, struct replica_member *address)
{
    *address = peer->member;
    if (address->bus_port == 0 && peer->hello_known) {
        memcpy(address->bus_host, peer->hello.bus_host, sizeof address->bus_host);
        address->bus_port = peer->hello.bus_port;
    }
    return address->bus_port != 0;
}

static bool is_at(const struct replica_member *address, const char *host, uint16_t port)
{
    return address->bus_port == port && strcmp(address->bus_host, host) == 0;
}

bool peers_is_alone_at(const struct replica *replica, const struct replica_member *member,
                       const struct members *configured)
{
    const struct replica_member *own = members_find_const(configured, replica->options.node_id);
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        const bool announces_it = peer->is_self ? is_at(member, own->bus_host, own->bus_port)
                                                : is_at(member, peer->hello.bus_host, peer->hello.bus_port);
        const bool is_it = peer->member.node_id == member->node_id;
        const bool runs = peer->is_self || (peer->dialled && !peers_has_failed(replica, peer));
        if ((is_it || is_at(member, peer->member.bus_host, peer->member.bus_port)) &&
            (!runs || announces_it != is_it)) {
            return false;
        }
    }
    return true;
}

uint64_t replica_peers_generation(const struct replica *replica)
{
    return replica->peers->generation;
}

uint32_t replica_peers(const struct replica *replica, struct replica_member peers[REPLICA_PEERS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->is_self) {
            continue;
        }
        (void)peers_address(peer, &peers[count]);
        count++;
    }
    return count;
}

/* ---- their connections --------------------------------------------------------------------------- */

void peers_note_hello(struct replica *replica, struct peer *peer, const struct bus_hello *hello)
{
    if (peer->member.bus_port == 0 && (!peer->hello_known || peer->hello.bus_port != hello->bus_port ||
                                       strcmp(peer->hello.bus_host, hello->bus_host) != 0)) {
        replica->peers->generation++; /* now its address is known */
    }
    peer->heard_ms = replica->now_ms;
    peer->hello = *hello;
    peer->hello_known = true;
    peer->vitals.sent_here_ms = 0;
    peer->rival_process_id = 0;
    peer->has_forgotten = false;
    peer->refused_us = peer->removed_us = false;
    peer->until_ms = replica->now_ms + PEER_NEWER_MS;
    replica->has_news = true;
    replica_wake(replica);
}

void replica_on_peer_unreachable(struct replica *replica, uint64_t node_id)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL) {
        return;
    }
    replica->has_news = replica->has_news || peer->dialled;
    peer->dialled = false;
    peer->accepted = false;
    peer->breaks++;
    if (replica->raft != NULL) {
        raft_peer_unreachable(replica->raft, node_id);
    }
}

void peers_note_heard(struct replica *replica, uint64_t node_id)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer != NULL) {
        peer->heard_ms = replica->now_ms;
    }
}

bool peers_has_failed(const struct replica *replica, const struct peer *peer)
{
    return !peer->is_self &&
           replica->now_ms - peer->heard_ms > PEER_SILENCE_MS + replica->options.election_timeout_ms;
}

void replica_on_peer_contact(struct replica *replica, uint64_t node_id)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer != NULL) {
        peer->part_ms = replica->now_ms;
    }
    peers_note_heard(replica, node_id);
    if (replica->raft != NULL) {
        raft_peer_contact(replica->raft, node_id);
    }
}

void peers_note_message(struct replica *replica, uint64_t node_id, uint64_t wall_clock_ms)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL) {
        return;
    }
    peer->accepted = true; /* its messages come by the connection that it dialled */
    if (wall_clock_ms > 0 && wall_clock_ms <= CLOCK_MS_MAX) {
        peer->clock_known = true;
        peer->clock_ahead_ms = (int64_t)(wall_clock_ms - replica->now_ms);
    }
}

uint32_t peers_own_place(const struct replica *replica)
{
    uint32_t place = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        place = replica->peers->list[i].is_self ? i : place;
    }
    return place;
}
