/* old_rules.c: see old_rules.h.
 *
 * A node finds such rules in the data of an older release, in a restored backup, or in a cluster of 0.5.0
 * that was never finalized. It has them raised at once, with a write that needs the served rules and changes
 * nothing. Meanwhile it applies the log, and answers only commands that need no data.
 *
 * A leader of this release raises the rules even if a member is away. A leader of 0.5.0 cannot: it hands over
 * when it gets such a write. So a follower forwards nothing to it until all members have announced the served
 * rules. The leader may still be cut off from a member that the follower hears. So the follower waits
 * PAUSE_MS before it tries the next leader.
 */
#include "old_rules.h"

#include "internal_writes.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"
#include "versions.h"

#include <inttypes.h>

enum { WARNING_AFTER_MS = 5000, PAUSE_MS = 10 * 1000 };

struct old_rules {
    uint64_t raise_end; /* internal_writes_done_count() once the rules are raised */
    uint64_t since_ms;  /* a leader is known, and clients have to wait; 0: they do not */
    uint64_t term;      /* in which this node may forward to a leader of 0.5.0 */
    uint64_t pause_ms;  /* when it may do so in a later term */
    bool has_warned, may_forward;
};

static bool last_release_leads(const struct replica *replica)
{
    const struct peer *leader = peers_find(replica, raft_leader(replica->raft));
    return leader != NULL && !leader->is_self && leader->hello_known &&
           leader->hello.protocol_version == BUS_PROTOCOL_VERSION_MIN;
}

/* A new cluster gets its rules with its first write. But a node that has just joined looks like a new
 * cluster, and a leader of 0.5.0 may still go by older rules. */
bool old_rules_are_in_force(const struct replica *replica)
{
    const uint32_t in_force = rules_in_force(replica);
    return in_force < rules_served(replica) && replica->raft != NULL &&
           (in_force != COMMAND_RULES_VERSION_MIN || last_release_leads(replica));
}

bool old_rules_allow_forwarding(const struct replica *replica)
{
    return !old_rules_are_in_force(replica) || !last_release_leads(replica) ||
           (versions_announced(replica) >= rules_served(replica) &&
            replica->sessions->old_rules->term == raft_get_term(replica->raft));
}

bool old_rules_hold(const struct replica_client *client, const struct command_call *call)
{
    return old_rules_are_in_force(client->replica) && client->kind != CLIENT_INTERNAL &&
           !command_is_local(call->command, call->arguments, call->count);
}

/* kvd.memory came with the served rules. Without a size it changes nothing. */
static uint64_t send_raise(struct replica *replica)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_SHARE_MEMORY);
    const struct argument arguments[] = {command_name_argument(command), {0}};
    return internal_writes_add(replica, &(struct command_call){command, arguments, 2, 0});
}

static void follow_leader(struct replica *replica, struct old_rules *old)
{
    if (old->term != raft_get_term(replica->raft) && replica->now_ms >= old->pause_ms &&
        versions_announced(replica) >= rules_served(replica)) {
        old->term = raft_get_term(replica->raft);
        old->pause_ms = replica->now_ms + PAUSE_MS;
    }
    if (old->may_forward != old_rules_allow_forwarding(replica)) {
        old->may_forward = !old->may_forward;
        replica_wake(replica);
    }
}

static void tick(struct replica *replica)
{
    struct old_rules *old = replica->sessions->old_rules;
    if (!old_rules_are_in_force(replica) || raft_leader(replica->raft) == RAFT_NODE_NONE ||
        replica->shutting_down) {
        if (old->since_ms != 0) {
            old->since_ms = 0;
            replica_wake(replica);
        }
        return;
    }
    old->since_ms = old->since_ms == 0 ? replica->now_ms : old->since_ms;
    follow_leader(replica, old);
    if (replica_leads(replica) || versions_announced(replica) >= rules_served(replica)) {
        old->raise_end =
            internal_writes_done_count(replica) < old->raise_end ? old->raise_end : send_raise(replica);
    } else if (!old->has_warned && rules_in_force(replica) != COMMAND_RULES_VERSION_MIN &&
               replica->now_ms - old->since_ms >= WARNING_AFTER_MS) {
        old->has_warned = true;
        replica_log(replica, REPLICA_LOG_WARNING, "rules-too-old",
                    "version=%" PRIu32 " reason=\"this node serves no clients below cluster version %" PRIu32
                    ". Start all members with kvd 0.5.0 or later, or let this node lead\"",
                    rules_in_force(replica), rules_served(replica));
    }
}

const struct feature old_rules_feature = {.node_bytes = sizeof(struct old_rules), .tick = tick};
