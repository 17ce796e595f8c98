/* unproven.c: who gets in by a connection that proves neither the cluster secret nor a member's certificate.
 *
 * handshake.c believes what a hello says, even that an unknown node is a member by a newer membership. That
 * is right after a proof, and in a cluster that serves its whole machine anyway. Two cases are left:
 *
 * - The cluster is getting its secret (`old-secret-file none`), so its bus may face the network. Only the
 *   present members get in, each by the ids of its cluster and its disk.
 * - The cluster has no secret, so its bus is on loopback, but clients need a password. Nodes of the cluster
 *   get in by its id. A new node gets in if an administrator has announced it, or if it repairs itself.
 *
 * These ids are random. No refusal tells a member's disk or a whole cluster id, and clients see them only
 * after their login. But whoever takes the address of a dead member hears them in the hellos of the others.
 * Only a proof keeps that one out.
 */
#include "membership.h"
#include "peers.h"
#include "replica.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool knows_cluster(const struct replica *replica, const struct bus_hello *hello)
{
    return replica->identity.formation != LOG_FORMATION_NONE &&
           bus_same_cluster(hello->cluster_id, replica->identity.cluster_id);
}

/* ---- while the cluster gets its secret ----------------------------------------------------------- */

static bool is_present_member(const struct replica *replica, const struct bus_hello *hello)
{
    return knows_cluster(replica, hello) && hello->disk_id != 0 &&
           members_name_disk(&replica->membership->members, hello->from, hello->disk_id);
}

/* It must hear why it is refused, or it would not stop. */
static bool is_former_member(const struct replica *replica, const struct bus_hello *hello)
{
    const struct members *members = &replica->membership->members;
    return knows_cluster(replica, hello) ? members_was_removed(members, hello->from, hello->disk_id)
                                         : members_find_forced(members, hello->cluster_id) != NULL;
}

bool replica_check_hello_of_member(struct replica *replica, const struct bus_hello *hello,
                                   struct bus_message *refused)
{
    if (is_present_member(replica, hello)) {
        return replica_check_hello(replica, hello, refused);
    }
    if (is_former_member(replica, hello) && !replica_check_hello(replica, hello, refused)) {
        return false;
    }
    return bus_message_refuse(refused, BUS_REFUSAL_SECRET,
                              "Without the cluster secret, node %" PRIu64
                              " lets in only its present members. Give the other node the same secret "
                              "(secret-file).",
                              replica->options.node_id);
}

/* ---- without a secret ---------------------------------------------------------------------------- */

/* Of the members at the address that the hello tells: one that has come, or one that is only announced. */
static const struct replica_member *find_at_address(const struct replica *replica,
                                                    const struct bus_hello *hello, bool has_come)
{
    const struct members *members = &replica->membership->members;
    for (const struct replica_member *at = members->list; at < members->list + members->count; at++) {
        if ((at->disk_id != 0) == has_come && at->bus_port == hello->bus_port &&
            strcmp(at->bus_host, hello->bus_host) == 0) {
            return at;
        }
    }
    return NULL;
}

/* Once the leader has noted its disk, it still has to hear that it was added. */
static bool is_announced(const struct replica *replica, const struct bus_hello *hello)
{
    const struct members *members = &replica->membership->members;
    if (hello->from != RAFT_NODE_NONE) {
        return members_name_disk(members, hello->from, 0) ||
               members_name_disk(members, hello->from, hello->disk_id);
    }
    return find_at_address(replica, hello, false) != NULL ||
           members_find_disk(members, hello->disk_id) != NULL;
}

/* The damage may have hit the cluster's id too. Then the node needs the address of a silent member, and a
 * map of this cluster. A damaged log alone proves nothing: anybody can make one. */
static bool repairs_itself(const struct replica *replica, const struct bus_hello *hello)
{
    const struct replica_member *former = find_at_address(replica, hello, true);
    const struct peer *peer = former == NULL ? NULL : peers_find(replica, former->node_id);
    return hello->keeps_old_log && hello->from == RAFT_NODE_NONE && peer != NULL && !peer->is_self &&
           !peer->dialled && replica->raft != NULL &&
           hello->members_hash == map_get_meta(replica->map)->hash_seed;
}

/* The node asks again, so it joins as soon as it is announced. */
static bool refuse_unannounced(const struct replica *replica, const struct bus_hello *hello,
                               struct bus_message *refused)
{
    const struct replica_member *former = find_at_address(replica, hello, true);
    const bool is_ipv6 = strchr(hello->bus_host, ':') != NULL;
    char verb[32] = "add";
    if (former != NULL) {
        (void)snprintf(verb, sizeof verb, "replace %" PRIu64, former->node_id);
    }
    return bus_message_refuse(
        refused, BUS_REFUSAL_NOT_A_MEMBER,
        "the cluster has a password and no secret, so an administrator must announce a new node: "
        "kvcli %s %" PRIu64 " %s%s%s:%u%s (see docs/releases.md, 0.8.0)",
        verb, hello->from != RAFT_NODE_NONE ? hello->from : members_next_id(&replica->membership->members),
        is_ipv6 ? "[" : "", hello->bus_host, is_ipv6 ? "]" : "", (unsigned)hello->bus_port,
        former == NULL && hello->joins_as_standby ? " standby" : "");
}

/* A new leader may have a password in its log that it has not applied yet. */
static bool may_lack_users(const struct replica *replica)
{
    return replica_leads(replica) && map_get_meta(replica->map)->applied_term != raft_get_term(replica->raft);
}

bool replica_check_hello_without_secret(struct replica *replica, const struct bus_hello *hello,
                                        struct bus_message *refused)
{
    if (!replica_check_hello(replica, hello, refused)) {
        return false;
    }
    if (replica->identity.formation != LOG_FORMATION_FORMED || knows_cluster(replica, hello) ||
        (hello->joining && (is_announced(replica, hello) || repairs_itself(replica, hello)))) {
        return true;
    }
    if (replica_wants_login(replica)) {
        return refuse_unannounced(replica, hello, refused);
    }
    return !hello->joining || !may_lack_users(replica) ||
           bus_message_refuse(refused, BUS_REFUSAL_NOT_A_MEMBER, "the leader does not know the users yet");
}
