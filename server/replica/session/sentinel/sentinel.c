/* sentinel.c: which node Sentinel's clients are told to use.
 *
 * No answer can lose a write: a port passes it on to the leader, or does not run it (role_ports.h).
 * What matters is that the node which is named serves. So this node names
 *
 * - the leader, while it hears of it;
 * - else itself: commands wait here for the next leader, and a dead one would cost the client errors;
 * - another member, once it sends its plain clients away (plain_clients.c). Clients take the first answer
 *   that they get, and several give up after a nil or an error;
 * - nobody, if that guess would be a role port: a follower's takes no writes. The node then closes its
 *   Sentinel ports, and clients ask the next one.
 *
 * Clients check the role of what they are told. A role port tells the node's real one, so there each node has
 * one address, as with Redis. Where there is none, the master is a standalone port, which always says
 * `master`, and a replica is a replica port, which always says `slave`.
 */
#include "sentinel.h"

#include "client.h"
#include "membership.h"
#include "minimum.h"
#include "peers.h"
#include "plain_clients.h"
#include "replica_state.h"
#include "standby.h"
#include "suspicion.h"

enum { GUESS_MS = 1000 }; /* for so long one guess is named */

/* ---- addresses ----------------------------------------------------------------------------------- */

/* Of a peer that has not said hello there are none. */
static const struct bus_plain_listeners *listeners_of(const struct replica *replica, const struct peer *peer)
{
    return peer->is_self ? &replica->options.plain : &peer->hello.plain;
}

static enum sentinel_role role_of(const struct bus_plain_address *address)
{
    return address->is_sentinel  ? SENTINEL_FOR_QUESTIONS
           : address->is_replica ? SENTINEL_FOR_READERS
           : address->tells_role ? SENTINEL_FOR_ROLES
                                 : SENTINEL_FOR_DATA;
}

/* Among the listeners of its kind. */
static uint32_t place_of(const struct bus_plain_listeners *plain, const struct bus_plain_address *address)
{
    uint32_t place = 0;
    for (const struct bus_plain_address *before = plain->list; before < address; before++) {
        place += role_of(before) == role_of(address) && before->has_tls == address->has_tls;
    }
    return place;
}

/* Of those of one kind, the one at this place, or the last. NULL: there is none. */
static const struct bus_plain_address *find_alike(const struct bus_plain_listeners *plain,
                                                  enum sentinel_role role, bool has_tls, uint32_t place)
{
    const struct bus_plain_address *found = NULL;
    for (uint32_t i = 0, seen = 0; i < plain->count && seen <= place; i++) {
        if (role_of(&plain->list[i]) == role && plain->list[i].has_tls == has_tls) {
            found = &plain->list[i];
            seen++;
        }
    }
    return found;
}

/* Only the one that pairs up with this standalone port. No replica is better than one in another network:
 * most clients then read from the master. */
static const struct bus_plain_address *find_replica_port(const struct bus_plain_listeners *plain,
                                                         const struct bus_plain_address *standalone)
{
    const uint32_t place = place_of(plain, standalone);
    const struct bus_plain_address *found =
        find_alike(plain, SENTINEL_FOR_READERS, standalone->has_tls, place);
    return found != NULL && place_of(plain, found) == place ? found : NULL;
}

/* The administrator counts as a client of the first one. */
static const struct bus_plain_address *find_door(const struct replica *replica,
                                                 const struct client_info *client)
{
    const struct bus_plain_listeners *own = &replica->options.plain;
    const uint32_t number = client->listener - replica->options.listeners_count;
    return &own->list[number < own->count ? number : 0];
}

/* Some clients can use TLS for data and not for sentinels. */
static bool gets_tls(const struct bus_plain_listeners *own, const struct bus_plain_address *door)
{
    const bool has_alike = find_alike(own, SENTINEL_FOR_DATA, door->has_tls, 0) != NULL ||
                           find_alike(own, SENTINEL_FOR_ROLES, door->has_tls, 0) != NULL;
    return has_alike ? door->has_tls : !door->has_tls;
}

/* A client is told of listeners like the one that it came by, and at the same place among them: that is the
 * same network. */
static const struct bus_plain_address *find_address(const struct replica *replica,
                                                    const struct client_info *client, const struct peer *peer,
                                                    enum sentinel_role role)
{
    const struct bus_plain_listeners *own = &replica->options.plain, *theirs = listeners_of(replica, peer);
    const struct bus_plain_address *door = find_door(replica, client);
    const uint32_t place = place_of(own, door);
    if (role == SENTINEL_FOR_QUESTIONS) {
        return find_alike(theirs, role_of(door), door->has_tls, place);
    }
    const bool has_tls = gets_tls(own, door);
    const struct bus_plain_address *role_port = find_alike(theirs, SENTINEL_FOR_ROLES, has_tls, place);
    const struct bus_plain_address *standalone = find_alike(theirs, SENTINEL_FOR_DATA, has_tls, place);
    if (role_port != NULL) {
        return role == SENTINEL_FOR_READERS && peer == sentinel_master(replica) ? NULL : role_port;
    }
    return role == SENTINEL_FOR_READERS && standalone != NULL ? find_replica_port(theirs, standalone)
                                                              : standalone;
}

bool sentinel_has_role_port(const struct replica *replica, const struct client_info *client,
                            const struct peer *peer)
{
    const struct bus_plain_address *address = find_address(replica, client, peer, SENTINEL_FOR_DATA);
    return address != NULL && address->tells_role;
}

bool sentinel_can_name(const struct replica *replica, const struct peer *peer)
{
    return listeners_of(replica, peer)->count > 0 &&
           ((peer->standing == PEER_MEMBER && !standby_is(peer)) || peer->is_self);
}

static bool is_down(const struct replica *replica, const struct peer *peer)
{
    return !peer->is_self && (!(peer->dialled || peer->accepted) || peers_has_failed(replica, peer));
}

bool sentinel_describe(const struct replica *replica, const struct client_info *client,
                       const struct peer *peer, enum sentinel_role role, struct sentinel_view_node *node)
{
    const struct bus_plain_address *address = find_address(replica, client, peer, role);
    if (address == NULL) {
        return false;
    }
    *node = (struct sentinel_view_node){
        .host = address->host,
        .port = address->port,
        .is_down = is_down(replica, peer),
        .silent_ms = peer->is_self ? 0 : replica->now_ms - peer->heard_ms,
        .applied_index = peer->is_self && replica->map != NULL ? map_get_meta(replica->map)->applied_index
                                                               : peer->vitals.said.applied_index,
    };
    peers_write_hex_id(replica, peer->member.node_id, node->hex_id);
    return true;
}

/* Not while it repairs itself. */
static bool answers(const struct replica *replica, const struct peer *peer)
{
    return peer->is_self ? replica->unanswering_since_ms == 0
                         : !peer->report.cannot_answer && peer->report.repair != BUS_REPAIR_COPYING;
}

/* ---- the master ---------------------------------------------------------------------------------- */

static bool votes(const struct replica *replica, const struct peer *peer)
{
    return replica->raft != NULL && membership_is_voter(replica, peer->member.node_id);
}

static bool has_role_port(const struct replica *replica, const struct peer *peer)
{
    const struct bus_plain_listeners *theirs = listeners_of(replica, peer);
    return find_alike(theirs, SENTINEL_FOR_ROLES, false, 0) != NULL ||
           find_alike(theirs, SENTINEL_FOR_ROLES, true, 0) != NULL;
}

/* This node cannot know which of the others serve. But a majority of them has one among the first few: of
 * three voters that is the first, of five one of two. These take turns, so that a client which asks again
 * finds it. NULL: it knows of no other that takes writes in every role. */
static const struct peer *guess(const struct replica *replica)
{
    const struct peer *others[PEERS_MAX];
    uint32_t count = 0, voters = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        voters += votes(replica, peer);
        if (!peer->is_self && votes(replica, peer) && sentinel_can_name(replica, peer) &&
            answers(replica, peer) && !has_role_port(replica, peer)) {
            others[count++] = peer;
        }
    }
    const uint32_t enough =
        voters - votes(replica, peers_find(replica, replica->options.node_id)) - voters / 2;
    const uint32_t few = enough == 0 ? 1 : enough;
    return count == 0 ? NULL : others[replica->now_ms / GUESS_MS % (few < count ? few : count)];
}

uint64_t sentinel_gives_up_ms(const struct replica *replica)
{
    const uint64_t patience_ms = PEER_SILENCE_MS + replica->options.election_timeout_ms;
    const bool needs_leader = replica->leaderless_since_ms != 0 && !standby_serves_stale_reads(replica);
    return min_u64(needs_leader ? replica->leaderless_since_ms + patience_ms : UINT64_MAX,
                   replica->unanswering_since_ms != 0
                       ? replica->unanswering_since_ms + SUSPICION_WRONG_MS + patience_ms
                       : UINT64_MAX);
}

bool plain_clients_are_taken(const struct replica *replica)
{
    return replica->now_ms < sentinel_gives_up_ms(replica);
}

bool sentinel_clients_are_taken(const struct replica *replica)
{
    return plain_clients_are_taken(replica) || !sentinel_master(replica)->is_self;
}

const struct peer *sentinel_master(const struct replica *replica)
{
    const struct peer *other = replica_has_fresh_leader(replica)
                                   ? peers_find(replica, raft_leader(replica->raft))
                               : plain_clients_are_taken(replica) ? NULL
                                                                  : guess(replica);
    return other != NULL && sentinel_can_name(replica, other) ? other
                                                              : peers_find(replica, replica->options.node_id);
}

void sentinel_describe_master(const struct replica *replica, const struct client_info *client,
                              struct sentinel_view_node *node)
{
    const struct peer *self = peers_find(replica, replica->options.node_id);
    /* The other may have no listener with TLS, or none without. */
    const bool is_found =
        sentinel_describe(replica, client, sentinel_master(replica), SENTINEL_FOR_DATA, node) ||
        sentinel_describe(replica, client, self, SENTINEL_FOR_DATA, node);
    assert(is_found);
    node->is_down = false; /* else clients do not try it */
}

/* ---- replicas ------------------------------------------------------------------------------------ */

/* A learner may still be loading. */
bool sentinel_serves_readers(const struct replica *replica, const struct peer *peer)
{
    return plain_clients_are_taken(replica) && votes(replica, peer) && sentinel_can_name(replica, peer) &&
           !is_down(replica, peer) && answers(replica, peer);
}

/* If there is no other, the master's node is its own replica: some clients connect to nothing else. */
static void fill_replicas(const struct replica *replica, const struct client_info *client,
                          struct sentinel_view *view)
{
    const struct peer *master = sentinel_master(replica);
    for (uint32_t i = 0; i < replica->peers->count && view->replicas_count < SENTINEL_VIEW_NODES_MAX; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer != master && sentinel_serves_readers(replica, peer)) {
            view->replicas_count += sentinel_describe(replica, client, peer, SENTINEL_FOR_READERS,
                                                      &view->replicas[view->replicas_count]);
        }
    }
    if (view->replicas_count == 0) {
        view->replicas_count =
            sentinel_describe(replica, client, master, SENTINEL_FOR_READERS, &view->replicas[0]);
        view->replicas[0].is_down = false;
        view->is_own_replica = true;
    }
}

/* ---- the view ------------------------------------------------------------------------------------ */

static void fill_others(const struct replica *replica, const struct client_info *client,
                        struct sentinel_view *view)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        voters += votes(replica, peer);
        view->voters_up += votes(replica, peer) && !is_down(replica, peer);
        if (!peer->is_self && sentinel_can_name(replica, peer) &&
            view->sentinels_count < SENTINEL_VIEW_NODES_MAX) {
            view->sentinels_count += sentinel_describe(replica, client, peer, SENTINEL_FOR_QUESTIONS,
                                                       &view->sentinels[view->sentinels_count]);
        }
    }
    view->quorum = voters / 2 + 1;
    /* Then it is likely this node that is cut off. Redisson forgets the Sentinels that are called down. */
    for (uint32_t i = 0; view->voters_up < view->quorum && i < view->sentinels_count; i++) {
        view->sentinels[i].is_down = false;
    }
}

void sentinel_fill_view(const struct replica *replica, const struct client_info *client,
                        struct sentinel_view *view)
{
    *view = (struct sentinel_view){0};
    if (!client->is_plain || replica->options.plain.count == 0) {
        return;
    }
    sentinel_describe_master(replica, client, &view->master);
    view->followed = view->master;
    view->name = replica->options.sentinel_master_name;
    peers_write_hex_id(replica, replica->options.node_id, view->own_hex_id);
    view->term = replica->seen.term;
    view->election_timeout_ms = replica->options.election_timeout_ms;
    view->down_after_ms = PEER_SILENCE_MS + view->election_timeout_ms;
    view->is_open = replica->options.sentinel_is_open;
    view->has_leader = replica->leaderless_since_ms == 0;
    fill_others(replica, client, view);
    fill_replicas(replica, client, view);
    const struct peer *last = peers_find(replica, replica->last_leader_known);
    if (client->expects_role && !view->has_leader && last != NULL) {
        (void)sentinel_describe(replica, client, last, SENTINEL_FOR_DATA, &view->followed);
    }
}

void sentinel_answer(struct replica *replica, const struct client_info *client, struct sentinel_view *view)
{
    struct sentinel *told = replica->sessions->sentinel;
    sentinel_fill_view(replica, client, view);
    if (view->name != NULL && sentinel_master(replica)->is_self) {
        told->has_named_itself = true;
        told->stood_in_ms = replica_leads(replica) ? told->stood_in_ms : replica->now_ms;
    }
}

const struct bus_plain_address *sentinel_standalone_address(const struct replica *replica,
                                                            const struct client_info *client,
                                                            const struct peer *peer)
{
    const struct bus_plain_address *door = find_door(replica, client);
    const struct bus_plain_address *alike = find_address(replica, client, peer, SENTINEL_FOR_QUESTIONS);
    return alike != NULL && !door->is_replica ? alike
                                              : find_address(replica, client, peer, SENTINEL_FOR_DATA);
}
