/* handshake.c: who this node says it is, and whether it believes what others say they are.
 *
 * A member is its node id *and* its disk (pitfall 28). A node with the id of a member but another disk has
 * lost what it promised, and is refused. So is a node of another cluster.
 *
 * Members change. If a node is no member by our address book, its membership index decides. If it knows a
 * newer membership than we do, it may be a member, and is heard. If it knows nothing newer than a committed
 * membership here, it was removed, and is told so.
 *
 * Only one process may run on a disk. If two run on copies of one directory, the one that came first stays.
 * But after a power cut, the end of a process may not have been noticed, and its successor must not be locked
 * out. So a second process first has to wait until the first one has been silent for a while. It is refused
 * for good if the first one still speaks.
 */
#include "handshake.h"

#include "formation.h"
#include "join.h"
#include "judgement.h"
#include "membership.h"
#include "old_cluster.h"
#include "peers.h"
#include "promises.h"
#include "replica_state.h"
#include "report.h"
#include "versions.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    /* Members send each other something every second (report.c). */
    PROCESS_GONE_MS = 2500,  /* a process that is silent for so long is gone */
    PROCESS_LIVES_MS = 1500, /* messages from before its end have arrived by then */
};

/* FNV-1a over the ids, in ascending order. It tells whether two nodes are configured with the same
 * members. */
uint64_t handshake_hash_members(const struct members *members)
{
    uint64_t hash = 14695981039346656037ULL;
    for (uint32_t i = 0; i < members->count; i++) {
        for (int byte = 0; byte < 8; byte++) {
            hash = (hash ^ ((members->list[i].node_id >> (8 * byte)) & 0xff)) * 1099511628211ULL;
        }
    }
    return hash;
}

void replica_fill_hello(const struct replica *replica, uint64_t peer, struct bus_hello *hello)
{
    const struct replica_member *self =
        members_find_const(&replica->membership->configured, replica->options.node_id);
    memset(hello, 0, sizeof *hello);
    versions_fill_hello(replica, hello);
    hello->from = replica->options.node_id;
    hello->to = peer;
    if (peer == RAFT_NODE_NONE && replica->options.id_source == REPLICA_ID_WANTED) {
        hello->from = RAFT_NODE_NONE;
    }
    hello->disk_id = replica->identity.disk_id;
    hello->cluster_id[0] = replica->identity.cluster_id[0];
    hello->cluster_id[1] = replica->identity.cluster_id[1];
    hello->formation = (enum bus_formation_state)replica->identity.formation;
    hello->members_hash = replica->membership->configured_hash;
    hello->listeners_count = replica->options.listeners_count;
    memcpy(hello->listeners, replica->peers->listeners, sizeof hello->listeners);
    hello->plain = replica->options.plain;
    hello->membership_index = membership_index(replica);
    hello->joining = peer == RAFT_NODE_NONE;
    hello->keeps_old_log = hello->joining && replica->options.damaged_log != NULL;
    if (hello->keeps_old_log && hello->formation == BUS_FORMATION_NONE) {
        memcpy(hello->cluster_id, replica->options.old_cluster_id, sizeof hello->cluster_id);
        hello->members_hash = replica->options.old_hash_seed;
    }
    hello->joins_as_standby = hello->joining && replica->options.joins_as_standby != 0;
    memcpy(hello->bus_host, self->bus_host, sizeof hello->bus_host);
    hello->bus_port = self->bus_port;
    hello->process_id = replica->process_id;
    hello->request_bytes_max = replica_request_bytes_max(replica);
    report_fill_hello_state(replica, &hello->state);
}

/* ---- judging ------------------------------------------------------------------------------------- */

/* Any member tells an old node that its cluster was replaced. The successor does so only at its own
 * address: at another one, it may be a copy. */
static bool check_replaced(struct replica *replica, const struct bus_hello *hello,
                           struct bus_message *refused)
{
    const struct members_forced *forced =
        members_find_forced(&replica->membership->members, hello->cluster_id);
    if (hello->formation != BUS_FORMATION_FORMED || forced == NULL) {
        return true;
    }
    const bool takes_successor = !hello->joining && forced->node_id != replica->options.node_id;
    const bool seeks_successor = hello->to == forced->node_id;
    (void)bus_message_refuse(
        refused, takes_successor || seeks_successor ? BUS_REFUSAL_TAKEN_OVER : BUS_REFUSAL_CLUSTER,
        "node %" PRIu64 " belongs to cluster %016" PRIx64 ", whose majority was given up: "
        "of what node %" PRIu64 " had (entry %" PRIu64 " of term %" PRIu64 ") cluster %016" PRIx64
        " was made. That cluster lacks later writes, and takes this node only with an empty data directory",
        hello->from, hello->cluster_id[0], forced->node_id, forced->last.index, forced->last.term,
        replica->identity.cluster_id[0]);
    refused->refused.successor = takes_successor ? forced->node_id : RAFT_NODE_NONE;
    if (refused->refused.code == BUS_REFUSAL_TAKEN_OVER) {
        old_cluster_note_visit(replica, hello);
    }
    return false;
}

static bool check_cluster(const struct replica *replica, const struct bus_hello *hello,
                          struct bus_message *refused)
{
    const struct log_identity *identity = &replica->identity;
    if (hello->formation != BUS_FORMATION_FORMED ||
        bus_same_cluster(hello->cluster_id, identity->cluster_id)) {
        return true;
    }
    return bus_message_refuse(refused, BUS_REFUSAL_CLUSTER,
                              "node %" PRIu64 " belongs to cluster %016" PRIx64
                              ", this is cluster %016" PRIx64 ": its data directory is of another cluster",
                              hello->from, hello->cluster_id[0], identity->cluster_id[0]);
}

/* A member may spell its own address in another way than the address book does. */
static bool has_address_of(const struct peer *peer, const struct bus_hello *hello)
{
    return (hello->bus_port == peer->member.bus_port &&
            strcmp(hello->bus_host, peer->member.bus_host) == 0) ||
           (hello->bus_port == peer->hello.bus_port && strcmp(hello->bus_host, peer->hello.bus_host) == 0);
}

/* An operator who adds a node may not know that a member has taken its id, in a repair. A member that is
 * silent may have lost its machine, but only the operator can tell. */
static bool refuse_taken_id(const struct replica *replica, const struct peer *owner,
                            struct bus_message *refused)
{
    const struct replica_member *member = &owner->member;
    const uint64_t free_id = members_next_id(&replica->membership->members);
    char otherwise[160] = "";
    if (peers_has_failed(replica, owner)) {
        (void)snprintf(otherwise, sizeof otherwise,
                       ". Node %" PRIu64
                       " is down. If this node is to take its place, first run: kvcli replace %" PRIu64
                       " %" PRIu64 " HOST:PORT",
                       member->node_id, member->node_id, free_id);
    }
    return bus_message_refuse(
        refused, BUS_REFUSAL_DISK,
        "the id %" PRIu64 " belongs to another node, at %s:%u. Start this one with --id %" PRIu64
        ", --join and an empty data directory%s",
        member->node_id, member->bus_host, (unsigned)member->bus_port, free_id, otherwise);
}

/* The refusal does not name the member's disk: see unproven.c. */
static bool check_disk(const struct replica *replica, const struct peer *peer, const struct bus_hello *hello,
                       struct bus_message *refused)
{
    const struct replica_member *member = &peer->member;
    if (member->disk_id == hello->disk_id) {
        return true;
    }
    if (hello->bus_port != 0 && member->bus_port != 0 && !has_address_of(peer, hello)) {
        return refuse_taken_id(replica, peer, refused);
    }
    return bus_message_refuse(
        refused, BUS_REFUSAL_DISK,
        "node %" PRIu64 " is known with another disk than %016" PRIx64
        ": its data directory was emptied or replaced, so it may have forgotten votes and writes that it "
        "confirmed. Put the old one back to rejoin, or start the empty one under a new id with --join and "
        "send the leader RAFT REPLACE %" PRIu64 " NEW-ID HOST:PORT",
        hello->from, hello->disk_id, hello->from);
}

/* True: by its own address book, this node is a member with its disk. A node that joins is none while it
 * reads the old log, where it may find members of long ago. */
static bool is_member(const struct replica *replica)
{
    return members_name_disk(&replica->membership->members, replica->options.node_id,
                             replica->identity.disk_id);
}

/* True: the address book remembers that this disk was removed, and no change is under way that may be
 * undone. */
static bool is_remembered(const struct replica *replica, const struct bus_hello *hello)
{
    return membership_is_settled(replica) &&
           members_was_removed(&replica->membership->members, hello->from, hello->disk_id);
}

/* True: the node was removed. This is known from a committed membership that is not older than what the node
 * knows, or the address book remembers it. An uncommitted removal may still be undone. A node that was
 * removed itself hears of nothing newer, so it says nothing about others. */
static bool is_removed(const struct replica *replica, const struct bus_hello *hello)
{
    uint64_t committed_index = membership_committed_index(replica);
    bool is_committed = committed_index > 0 && committed_index == membership_index(replica);
    return (is_committed && is_member(replica) && hello->membership_index <= committed_index) ||
           is_remembered(replica, hello);
}

static bool refuse_removed(const struct replica *replica, const struct bus_hello *hello,
                           struct bus_message *refused)
{
    return bus_message_refuse(refused, BUS_REFUSAL_REMOVED,
                              "node %" PRIu64 " was removed from cluster %016" PRIx64
                              ". It can come back with an empty data directory: kvd --join",
                              hello->from, replica->identity.cluster_id[0]);
}

/* The node belongs to the cluster, but is no member by our address book. */
static bool check_stranger(const struct replica *replica, const struct bus_hello *hello,
                           struct bus_message *refused)
{
    if (hello->formation == BUS_FORMATION_FORMED && is_removed(replica, hello)) {
        return refuse_removed(replica, hello, refused);
    }
    return bus_message_refuse(refused, BUS_REFUSAL_NOT_A_MEMBER,
                              "node %" PRIu64 " " JUDGEMENT_NO_MEMBER " %016" PRIx64 " (yet)", hello->from,
                              replica->identity.cluster_id[0]);
}

/* True: we are connected to this member, and another process with the same disk greeted us there. */
static bool is_rival(const struct peer *peer, const struct bus_hello *hello)
{
    return peer != NULL && peer->dialled && peer->hello.disk_id == hello->disk_id && hello->process_id != 0 &&
           peer->hello.process_id != 0 && peer->hello.process_id != hello->process_id;
}

static bool check_process(struct replica *replica, const struct bus_hello *hello, struct bus_message *refused)
{
    struct peer *peer = peers_find(replica, hello->from);
    if (!is_rival(peer, hello) || replica->now_ms - peer->heard_ms >= PROCESS_GONE_MS) {
        return true;
    }
    if (peer->rival_process_id != hello->process_id) {
        peer->rival_process_id = hello->process_id;
        peer->rival_since_ms = replica->now_ms;
    }
    if (peer->heard_ms < peer->rival_since_ms + PROCESS_LIVES_MS) {
        return bus_message_refuse(refused, BUS_REFUSAL_ADDRESS,
                                  "node %" PRIu64 " is connected by another process: wait until that is gone",
                                  hello->from);
    }
    struct replica_member address;
    (void)peers_address(peer, &address);
    return bus_message_refuse(
        refused, BUS_REFUSAL_DISK,
        "node %" PRIu64 " runs already, at %s:%u, from a directory with the same disk id "
        "%016" PRIx64 ": one of the two is a copy. Only one may run. Start this one with an empty "
        "data directory under a new id, with --join",
        hello->from, address.bus_host, (unsigned)address.bus_port, hello->disk_id);
}

static bool check_promises(struct replica *replica, const struct bus_hello *hello,
                           struct bus_message *refused)
{
    struct peer *peer = peers_find(replica, hello->from);
    /* A process that we know has forgotten nothing. It may have promised more since its hello, and the new
     * hello may arrive late, because it comes by another connection. */
    if (hello->snapshot ||
        (peer != NULL && peer->hello_known && peer->hello.process_id == hello->process_id)) {
        return true;
    }
    bool kept = promises_check_hello(replica, hello, refused);
    /* The hello may be the late one of a process that has ended, and whose successor is connected. */
    if (!kept && peer != NULL && !peer->dialled && !peer->accepted) {
        peer->has_forgotten = true;
    }
    return kept;
}

static bool check_against_formed(struct replica *replica, const struct bus_hello *hello,
                                 struct bus_message *refused)
{
    if (!check_cluster(replica, hello, refused) || !check_promises(replica, hello, refused) ||
        !check_process(replica, hello, refused)) {
        return false;
    }
    const struct peer *peer = peers_find(replica, hello->from);
    if (hello->formation == BUS_FORMATION_FORMED && hello->membership_index > membership_index(replica)) {
        return true; /* it may be a member there, with this disk */
    }
    if (peer == NULL) {
        return check_stranger(replica, hello, refused);
    }
    if (peer->standing == PEER_MEMBER && peer->member.disk_id == 0) {
        return bus_message_refuse(refused, BUS_REFUSAL_NOT_A_MEMBER,
                                  "node %" PRIu64 " has not asked to join yet: start it with --join",
                                  hello->from);
    }
    return check_disk(replica, peer, hello, refused);
}

/* Whether a node may ask to join. join.c decides what it is told. */
static bool check_joining(struct replica *replica, const struct bus_hello *hello, struct bus_message *refused)
{
    if ((hello->from == replica->options.node_id || hello->from == RAFT_NODE_NONE) &&
        hello->disk_id == replica->identity.disk_id) {
        /* An operator may give the same list of addresses to all nodes. */
        return bus_message_refuse(refused, BUS_REFUSAL_NOT_A_MEMBER, "that is this node itself");
    }
    if (hello->from == replica->options.node_id) {
        return bus_message_refuse(refused, BUS_REFUSAL_ADDRESS,
                                  "the node that it asks has the id %" PRIu64 " too: choose another one (id)",
                                  hello->from);
    }
    if (replica->identity.formation != LOG_FORMATION_FORMED) {
        return true;
    }
    /* If it were added, it would read in the log that its disk was removed, and leave again and again. */
    if (is_remembered(replica, hello)) {
        return refuse_removed(replica, hello, refused);
    }
    if (!check_promises(replica, hello, refused)) {
        return false; /* it was a member before, and has lost even that */
    }
    /* Only the leader checks the disk. Another node may be behind, and know the id with the disk of a former
     * member. It sends the joining node to the leader. */
    const struct peer *peer = peers_find(replica, hello->from);
    return check_cluster(replica, hello, refused) &&
           (peer == NULL || peer->standing != PEER_MEMBER || peer->member.disk_id == 0 ||
            !replica_leads(replica) || check_disk(replica, peer, hello, refused));
}

/* It has no id yet, or has not heard that it was added: whoever looks for it will find it soon. */
static bool refuse_until_joined(struct bus_message *refused)
{
    return bus_message_refuse(refused, BUS_REFUSAL_NOT_YET, "this node waits to be told that it may join");
}

/* Judges the hello of an initial member before the cluster is formed. */
static bool check_forming(const struct replica *replica, const struct bus_hello *hello,
                          struct bus_message *refused)
{
    const struct peer *peer = peers_find(replica, hello->from);
    if (replica->options.joins_count > 0) {
        return refuse_until_joined(refused);
    }
    if (peer == NULL) {
        return bus_message_refuse(refused, BUS_REFUSAL_NOT_A_MEMBER,
                                  "node %" PRIu64 " is not among the members that node %" PRIu64
                                  " was configured with",
                                  hello->from, replica->options.node_id);
    }
    if (hello->formation == BUS_FORMATION_FORMED) {
        return true; /* its cluster exists, and decides whether we belong to it */
    }
    if (hello->members_hash != replica->membership->configured_hash) {
        return bus_message_refuse(
            refused, BUS_REFUSAL_MEMBERS,
            "node %" PRIu64 " and node %" PRIu64
            " were configured with different initial members: they must be the same on all nodes",
            hello->from, replica->options.node_id);
    }
    if (peer->hello_known && (peer->accepted || peer->dialled) && peer->hello.disk_id != hello->disk_id) {
        return bus_message_refuse(
            refused, BUS_REFUSAL_DISK,
            "another node with id %" PRIu64 " is already connected: ids must be different", hello->from);
    }
    return true;
}

/* True: a node that was removed looks for one that was removed, too, and whose address this one has. If all
 * that it knows have gone in that way, nobody else can tell it. */
static bool is_out_of_date(const struct replica *replica, const struct bus_hello *hello)
{
    const struct log_identity *identity = &replica->identity;
    return identity->formation == LOG_FORMATION_FORMED && hello->formation == BUS_FORMATION_FORMED &&
           bus_same_cluster(hello->cluster_id, identity->cluster_id) && replica->raft != NULL &&
           peers_find(replica, hello->from) == NULL && peers_find(replica, hello->to) == NULL &&
           is_removed(replica, hello);
}

static bool check_identity(struct replica *replica, const struct bus_hello *hello,
                           struct bus_message *refused)
{
    if (hello->from == RAFT_NODE_NONE && (!hello->joining || hello->disk_id == 0)) {
        return bus_message_refuse(refused, BUS_REFUSAL_NOT_A_MEMBER, "a node without an id can only join");
    }
    if (hello->joining && hello->to == RAFT_NODE_NONE) {
        return check_joining(replica, hello, refused);
    }
    if (hello->to != replica->options.node_id || hello->from == replica->options.node_id) {
        if (is_out_of_date(replica, hello)) {
            return refuse_removed(replica, hello, refused);
        }
        if (replica->options.id_source == REPLICA_ID_WANTED) {
            return refuse_until_joined(refused);
        }
        const struct replica_member *self =
            members_find_const(&replica->membership->configured, replica->options.node_id);
        return bus_message_refuse(refused, BUS_REFUSAL_ADDRESS,
                                  "this is node %" PRIu64 ", at %s:%u; node %" PRIu64
                                  " came looking for node %" PRIu64 " here: check the addresses and ids",
                                  replica->options.node_id, self->bus_host, (unsigned)self->bus_port,
                                  hello->from, hello->to);
    }
    if (replica->identity.formation == LOG_FORMATION_FORMED) {
        return check_against_formed(replica, hello, refused);
    }
    return check_forming(replica, hello, refused);
}

bool replica_check_hello(struct replica *replica, const struct bus_hello *hello, struct bus_message *refused)
{
    formation_note_hello(replica, hello);
    join_note_hello(replica, hello);
    return versions_check_bus(hello, refused) && check_replaced(replica, hello, refused) &&
           check_identity(replica, hello, refused) && versions_check_rules(replica, hello, refused);
}

/* ---- connections --------------------------------------------------------------------------------- */

void replica_on_peer_connected(struct replica *replica, uint64_t node_id, const struct bus_hello *hello)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer != NULL) {
        peer->dialled = true;
        peers_note_hello(replica, peer, hello);
        replica->formation->next_ms = replica->now_ms;
        report_send(replica, peer);
    }
}

void replica_on_peer_hello(struct replica *replica, uint64_t node_id, const struct bus_hello *hello)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL && peers_add_newer(replica, hello)) {
        peer = peers_find(replica, node_id);
    }
    if (peer != NULL) {
        peer->accepted = true;
        peers_note_hello(replica, peer, hello);
        replica->formation->next_ms = replica->now_ms;
    }
}

/* ---- being judged -------------------------------------------------------------------------------- */

/* *members_refuse: more than half of the members have refused this node. *voters_removed: more than half of
 * the voters have said that it was removed. */
static void count_refusals(const struct replica *replica, bool *members_refuse, bool *voters_removed)
{
    uint32_t refusals = 0, members = 0, voters = 0, removals = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        bool is_member = peer->standing == PEER_MEMBER;
        bool is_voter =
            is_member && replica->raft != NULL && membership_is_voter(replica, peer->member.node_id);
        members += is_member ? 1 : 0;
        voters += is_voter ? 1 : 0;
        refusals += is_member && peer->refused_us ? 1 : 0;
        removals += is_voter && peer->removed_us ? 1 : 0;
    }
    *members_refuse = refusals > members / 2;
    *voters_removed = removals > voters / 2;
}

/* True: another node than the one that refused us knows a newer membership than we do, and talks to us. */
static bool is_claimed(const struct replica *replica, uint64_t refuser)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->member.node_id != refuser && (peer->dialled || peer->accepted) &&
            peer->hello.membership_index > membership_index(replica)) {
            return true;
        }
    }
    return false;
}

/* A new node stops when one member says that it does not belong to the cluster. A formed one stops only when
 * a majority of the members says so: a single one may be wrong.
 *
 * It is different with "removed". A member says that only if it knows a committed membership that is newer
 * than ours, or remembers that our disk has lost something (promises.c). So one member is enough, if we were
 * a member by what we know. But a node may have been removed and added again: then that member may be behind,
 * and is not believed as long as we are connected with another that knows more than we do.
 *
 * A node that joins may not have read yet that it was added. It may also meet members that are behind,
 * perhaps even a majority of the old voters that it knows. So it asks to be added again, and then hears the
 * truth. If it cannot ask, because it was started without addresses, and hears of no leader, a majority of
 * the voters must say that it was removed.
 *
 * A first member that has not heard of the end of the formation knows no voters, and believes any member. */
static bool is_removed_by(const struct replica *replica, uint64_t refuser, bool voters_removed)
{
    return replica->identity.formation == LOG_FORMATION_PREPARED ||
           (replica->membership->was_here && !is_claimed(replica, refuser)) ||
           (voters_removed && replica->options.joins_count == 0 && replica->leaderless_since_ms != 0);
}

/* With two members, there is nobody else to ask. */
static bool is_one_of_two(const struct replica *replica)
{
    return replica->membership->members.count == 2 && is_member(replica);
}

void replica_on_refused(struct replica *replica, uint64_t node_id, const struct bus_refused *refused)
{
    enum bus_refusal code = refused->code;
    const char *reason = refused->reason;
    struct peer *peer = peers_find(replica, node_id);
    if (code == BUS_REFUSAL_TAKEN_OVER && peer != NULL) {
        if (old_cluster_on_news(replica, peer,
                                refused->successor != RAFT_NODE_NONE ? refused->successor : node_id)) {
            return;
        }
        code = BUS_REFUSAL_CLUSTER;
    }
    if (refused->has_lost_writes && peer != NULL) {
        replica_try_restart(replica, STORAGE_PART_LOG, RESTART_LOST_WRITES,
                            "its disk has lost writes that it had confirmed");
    }
    if (join_instead_of_forming(replica, code, reason)) {
        return;
    }
    if (replica->membership->left && replica->shutting_down) {
        return; /* it knows, and ends when its clients have their replies and jobs */
    }
    if (code == BUS_REFUSAL_NOT_A_MEMBER) {
        join_on_unknown(replica);
    }
    if (peer == NULL ||
        (code != BUS_REFUSAL_DISK && code != BUS_REFUSAL_CLUSTER && code != BUS_REFUSAL_REMOVED) ||
        (code == BUS_REFUSAL_REMOVED && join_is_wanted(replica))) {
        return; /* a joining node was never a member for certain, and asks again */
    }
    peer->removed_us = code == BUS_REFUSAL_REMOVED;
    peer->refused_us = code != BUS_REFUSAL_REMOVED;
    bool members_refuse, voters_removed;
    count_refusals(replica, &members_refuse, &voters_removed);
    bool is_out = code == BUS_REFUSAL_REMOVED && is_removed_by(replica, node_id, voters_removed);
    bool is_refused = code != BUS_REFUSAL_REMOVED && (replica->identity.formation != LOG_FORMATION_FORMED ||
                                                      (is_member(replica) && members_refuse));
    if (is_out) {
        replica_note_removed(replica);
    }
    if (is_out || is_refused || (code == BUS_REFUSAL_DISK && is_one_of_two(replica))) {
        replica_stop(replica, REPLICA_EXIT_REFUSED, reason);
    }
}
