/* join.c: how a node with an empty directory joins a cluster.
 *
 * It asks a member at an address from its settings. A member that does not lead sends it to the leader. The
 * leader adds it as a learner, with the disk and the address that it told. The node asks again until it hears
 * that it is a member. Then it knows the cluster's id, the leader sends it the log, and the log tells it
 * everything else.
 *
 * It goes on asking until it has read in the log who the members are: the entry that made it a member may
 * have been undone.
 *
 * A node may come without an id (`id auto`). Then the leader chooses one that nobody had, and adds the node
 * by its disk. If a member with the same address is gone, the node takes its place. It hears its id only when
 * the entry is committed, so no two nodes ever have the same.
 *
 * The configured members propose ids for a new cluster. Whether there is one already, a node with an empty
 * directory learns in this way:
 * 1. It begins as a member that forms the cluster (formation.c), which needs all of them.
 * 2. If one of them refuses it, there is a cluster. It starts again, and asks for an id.
 * 3. If all others say that they have no cluster, it goes back to forming one.
 *
 * An empty disk gets a vote only with its new id, and only when it has caught up. So no write is forgotten,
 * however many disks are lost: without a majority there is no leader who could add a node.
 */
#include "join.h"

#include "formation.h"
#include "membership.h"
#include "membership_change.h"
#include "peers.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define OTHER_CLUSTER "the node that answers belongs to another cluster"

enum {
    JOIN_RETRY_MS = 200,
    JOIN_TRY_MS_MAX = 15000, /* the runtime gives up before this */
    JOIN_REDIRECTS_MAX = 4,  /* after so many in a row, another member is asked */
    JOIN_MEMBER_RETRY_MS = 1000,
    JOIN_FORGOTTEN_ELECTION_TIMEOUTS = 6,
    JOIN_ASKING_MS_MIN = 3000, /* where addresses are mixed up, a node would start again all the time */
};

/* ---- asking -------------------------------------------------------------------------------------- */

/* RAFT ADD has announced this node, but the entry that added it with its disk was undone. */
static bool is_announced_only(const struct replica *replica)
{
    return members_name_disk(&replica->membership->members, replica->options.node_id, 0);
}

/* The time at which this node takes itself for forgotten. It was never a member for certain, and has heard of
 * no leader for long. The entry that added it may have been undone, while the leader believes that the node
 * knows a newer membership. */
static uint64_t forgotten_ms(const struct replica *replica)
{
    if (replica->membership->was_here || replica->leaderless_since_ms == 0) {
        return UINT64_MAX;
    }
    return replica->leaderless_since_ms +
           (uint64_t)JOIN_FORGOTTEN_ELECTION_TIMEOUTS * replica->options.election_timeout_ms;
}

static bool may_join(const struct replica *replica)
{
    return replica->options.joins_count > 0 && !replica->formation->is_storing && !replica->shutting_down;
}

bool join_is_wanted(const struct replica *replica)
{
    return may_join(replica) &&
           (replica->identity.formation != LOG_FORMATION_FORMED || replica->membership->members.count == 0 ||
            is_announced_only(replica) || (replica->join->again && !replica->membership->was_here) ||
            replica->now_ms >= forgotten_ms(replica));
}

void join_start(struct replica *replica)
{
    struct join *join = replica->join;
    assert(replica->options.joins_count <= RAFT_NODES_MAX);
    for (uint32_t i = 0; i < replica->options.joins_count; i++) {
        join->addresses[i] = replica->options.joins[i];
    }
    replica->options.joins = NULL;
    join->next_ms = replica->now_ms;
    if (join_is_wanted(replica)) {
        replica_log(replica, REPLICA_LOG_INFO, "joining", "by=%s:%u", join->addresses[0].bus_host,
                    (unsigned)join->addresses[0].bus_port);
    }
}

/* A node that repairs itself cannot rely on its settings: the members that they name may be long gone. Those
 * of today call it. Nobody calls a stray copy of a node, or one that was removed. */
void join_note_hello(struct replica *replica, const struct bus_hello *hello)
{
    struct replica_member *address = &replica->join->caller;

    if (replica->options.joins_callers && hello->formation == BUS_FORMATION_FORMED && !hello->joining &&
        hello->bus_port != 0) {
        memcpy(address->bus_host, hello->bus_host, sizeof address->bus_host);
        address->bus_port = hello->bus_port;
    }
}

bool replica_take_join_target(struct replica *replica, struct replica_member *target)
{
    struct join *join = replica->join;
    if (!join_is_wanted(replica) || replica->stopping || replica->now_ms < join->next_ms) {
        return false;
    }
    *target = join->sent_to.bus_port != 0 ? join->sent_to
              : join->asks_caller         ? join->caller
                                  : join->addresses[join->next_address % replica->options.joins_count];
    join->next_ms = replica->now_ms + JOIN_TRY_MS_MAX;
    return true;
}

/* The entry that made this node a member may be in no other log. Then nobody will come to undo it here. */
void join_on_unknown(struct replica *replica)
{
    replica->join->again = true;
}

uint64_t join_deadline_ms(const struct replica *replica)
{
    if (join_is_wanted(replica)) {
        return replica->join->next_ms;
    }
    return may_join(replica) ? forgotten_ms(replica) : UINT64_MAX;
}

/* Logs each new reason once, for the address that is asked. */
static void say(struct replica *replica, const char *event, const char *reason)
{
    struct join *join = replica->join;
    char *last =
        join->said[join->asks_caller ? RAFT_NODES_MAX : join->next_address % replica->options.joins_count];
    char said[sizeof join->said[0]];
    (void)snprintf(said, sizeof said, "%s %s", event, reason);
    if (strcmp(said, last) != 0) {
        memcpy(last, said, sizeof said);
        replica_log(replica, REPLICA_LOG_INFO, event, "reason=\"%s\"", reason);
    }
}

static void ask_another(struct replica *replica)
{
    struct join *join = replica->join;
    join->sent_to = (struct replica_member){0};
    join->redirects = 0;
    join->next_address += !join->asks_caller;
    join->asks_caller = !join->asks_caller && join->caller.bus_port != 0;
    join->next_ms = replica->now_ms + JOIN_RETRY_MS;
}

void replica_on_join_failed(struct replica *replica, const char *reason)
{
    say(replica, "join-not-reached", reason);
    replica->join->without_cluster = 0; /* this one may have a cluster */
    ask_another(replica);
}

/* True: it can be asked again soon. One without an id may ask members that are too old to give it one. */
static bool may_pass(const struct replica *replica, enum bus_refusal code)
{
    return code == BUS_REFUSAL_NOT_A_MEMBER || code == BUS_REFUSAL_MEMBERS ||
           (code == BUS_REFUSAL_VERSION && replica->options.id_source == REPLICA_ID_WANTED);
}

/* Some refusals may pass by themselves. After any other, an operator has to act, and the node stops: it has
 * promised nothing yet. */
void replica_on_join_refused(struct replica *replica, enum bus_refusal code, const char *reason)
{
    if (may_pass(replica, code)) {
        replica_on_join_failed(replica, reason);
        return;
    }
    replica_stop(replica, REPLICA_EXIT_REFUSED, reason);
}

static void take_cluster(struct replica *replica, const uint64_t cluster_id[2], uint64_t node_id)
{
    struct log_identity identity = replica->identity;
    identity.node_id = node_id;
    identity.formation = LOG_FORMATION_FORMED;
    identity.cluster_id[0] = cluster_id[0];
    identity.cluster_id[1] = cluster_id[1];
    identity.members_count = 0; /* the log has them */
    formation_store(replica, &identity);
}

bool join_instead_of_forming(struct replica *replica, enum bus_refusal code, const char *reason)
{
    bool has_cluster = code == BUS_REFUSAL_DISK || code == BUS_REFUSAL_CLUSTER ||
                       code == BUS_REFUSAL_REMOVED || code == BUS_REFUSAL_NOT_A_MEMBER ||
                       code == BUS_REFUSAL_ADDRESS;
    if (replica->options.id_source != REPLICA_ID_PROPOSED ||
        replica->identity.formation == LOG_FORMATION_FORMED || !has_cluster) {
        return false;
    }
    replica_stop(replica, REPLICA_AGAIN_ASKING, reason);
    return true;
}

/* A node with a damaged log may have the last copy of its cluster's data. Zeros: not known. */
static bool are_other_clusters(const uint64_t one[2], const uint64_t other[2])
{
    return (one[0] | one[1]) != 0 && (other[0] | other[1]) != 0 && !bus_same_cluster(one, other);
}

/* Counts those that have no cluster. All of them, one after the other: there is none to join. */
static void note_cluster(struct replica *replica, const uint64_t cluster_id[2])
{
    struct join *join = replica->join;
    bool has_cluster = cluster_id[0] != 0 || cluster_id[1] != 0;
    join->without_cluster = has_cluster ? 0 : join->without_cluster + 1;
    if (replica->options.id_source == REPLICA_ID_WANTED && replica->options.may_form &&
        join->without_cluster >= replica->options.joins_count &&
        replica->now_ms - replica->started_ms >= JOIN_ASKING_MS_MIN) {
        replica_stop(replica, REPLICA_AGAIN, "no other member has a cluster yet");
    }
}

/* The id counts from the next start on. A node that has prepared this cluster hears in this way that it was
 * formed, and keeps what it knows of the others. */
static void take_number(struct replica *replica, const struct bus_join_answer *answer)
{
    struct log_identity identity = replica->identity;
    if (replica->options.id_source != REPLICA_ID_WANTED) {
        return;
    }
    replica_log(replica, REPLICA_LOG_INFO, "numbered", "number=%" PRIu64, answer->node_id);
    if (identity.formation != LOG_FORMATION_PREPARED ||
        !bus_same_cluster(identity.cluster_id, answer->cluster_id)) {
        take_cluster(replica, answer->cluster_id, answer->node_id);
        return;
    }
    identity.node_id = answer->node_id;
    identity.formation = LOG_FORMATION_FORMED;
    formation_store(replica, &identity);
}

static void wait_for(struct replica *replica, const char *reason, const uint64_t cluster_id[2])
{
    say(replica, "join-waits", reason);
    (void)snprintf(replica->join->wait_reason, sizeof replica->join->wait_reason, "%s", reason);
    ask_another(replica); /* this one may be waiting for a cluster itself */
    note_cluster(replica, cluster_id);
}

void replica_on_join_answer(struct replica *replica, const struct bus_join_answer *answer)
{
    struct join *join = replica->join;
    if (!join_is_wanted(replica)) {
        return;
    }
    if (are_other_clusters(replica->options.old_cluster_id, answer->cluster_id)) {
        wait_for(replica, OTHER_CLUSTER, answer->cluster_id); /* a leader of 0.6.0 does not see that */
        return;
    }
    replica->membership->asked_anew =
        replica->membership->asked_anew || replica->identity.formation == LOG_FORMATION_FORMED;
    switch (answer->step) {
    case BUS_JOIN_ADDED:
        ask_another(replica); /* while DNS is stale, the leader finds this node only when it is asked */
        join->again = false;
        join->next_ms = replica->now_ms + JOIN_MEMBER_RETRY_MS;
        if (replica->identity.formation != LOG_FORMATION_FORMED) {
            say(replica, "join-accepted", "the cluster has added this node");
            take_cluster(replica, answer->cluster_id, replica->options.node_id);
        }
        return;
    case BUS_JOIN_WAIT:
        wait_for(replica, answer->reason, answer->cluster_id);
        return;
    case BUS_JOIN_NUMBER:
        take_number(replica, answer);
        return;
    case BUS_JOIN_ASK:
        if (++join->redirects > JOIN_REDIRECTS_MAX) {
            ask_another(replica);
            return;
        }
        join->sent_to = (struct replica_member){.bus_port = answer->bus_port};
        memcpy(join->sent_to.bus_host, answer->bus_host, sizeof join->sent_to.bus_host);
        join->next_ms = replica->now_ms;
        return;
    }
}

/* ---- being asked --------------------------------------------------------------------------------- */

bool join_needs_shorter_log(const struct replica *replica)
{
    return replica->membership->members.forced_count > 0 && raft_first_index(replica->raft) == 1 &&
           map_get_meta(replica->map)->hash_seed != replica->identity.cluster_id[0] &&
           replica->io.send_snapshot != NULL;
}

static void wait_because(struct bus_join_answer *answer, const char *reason)
{
    answer->step = BUS_JOIN_WAIT;
    (void)snprintf(answer->reason, sizeof answer->reason, "%s", reason);
}

static void send_on(struct replica *replica, struct bus_join_answer *answer)
{
    const struct peer *leader =
        replica->raft == NULL ? NULL : peers_find(replica, raft_leader(replica->raft));
    struct replica_member address;
    if (leader == NULL || leader->is_self || !peers_address(leader, &address)) {
        wait_because(answer, "no leader is known");
        return;
    }
    answer->step = BUS_JOIN_ASK;
    memcpy(answer->bus_host, address.bus_host, sizeof answer->bus_host);
    answer->bus_port = address.bus_port;
}

/* Its disk is in the address book: that is what it has instead of an id. */
static void answer_known_disk(const struct replica *replica, const struct replica_member *member,
                              struct bus_join_answer *answer)
{
    if (!membership_is_settled(replica)) {
        wait_because(answer, "it is being added");
        return;
    }
    answer->step = BUS_JOIN_NUMBER;
    answer->node_id = member->node_id;
}

void replica_on_join_request(struct replica *replica, const struct bus_hello *hello,
                             struct bus_join_answer *answer)
{
    const struct replica_member *member =
        hello->from != RAFT_NODE_NONE ? NULL
                                      : members_find_disk(&replica->membership->members, hello->disk_id);
    *answer = (struct bus_join_answer){0};
    if (replica->identity.formation == LOG_FORMATION_FORMED) {
        answer->cluster_id[0] = replica->identity.cluster_id[0];
        answer->cluster_id[1] = replica->identity.cluster_id[1];
    }
    if (replica->raft == NULL || replica->membership->members.count == 0) {
        wait_because(answer, "the node that was asked is not a member of a cluster yet");
    } else if (hello->keeps_old_log && are_other_clusters(hello->cluster_id, answer->cluster_id)) {
        wait_because(answer, OTHER_CLUSTER);
    } else if (member != NULL) {
        answer_known_disk(replica, member, answer);
    } else if (members_name_disk(&replica->membership->members, hello->from, hello->disk_id)) {
        answer->step = BUS_JOIN_ADDED;
    } else if (!replica_leads(replica)) {
        send_on(replica, answer);
    } else if (join_needs_shorter_log(replica)) {
        wait_because(answer, "the leader writes a checkpoint first");
    } else {
        char reason[BUS_REASON_BYTES_MAX + 1];
        membership_change_join(replica, hello, reason, sizeof reason);
        wait_because(answer, reason);
    }
}
