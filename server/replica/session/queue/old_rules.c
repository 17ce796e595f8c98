/* old_rules.c: see old_rules.h.
 *
 * A node finds such rules in the data of an older release, in a restored backup, or in a cluster of 0.6.0
 * that was never finalized. It has them raised at once, with a write that changes nothing. Meanwhile it
 * applies the log, and answers only commands that need no data.
 *
 * A leader of this release raises the rules even if a member is away. A leader of 0.6.0 needs all members,
 * and one of them may still run 0.5.0. So a follower forwards nothing to it until all members have announced
 * the served rules.
 */
#include "old_rules.h"

#include "internal_writes.h"
#include "key_rows.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"
#include "versions.h"

#include <inttypes.h>

enum { WARNING_AFTER_MS = 5000, PAUSE_MS = 1000 };

struct old_rules {
    uint64_t raise_end; /* internal_writes_done_count() once the rules are raised */
    uint64_t since_ms;  /* a leader is known, and clients have to wait; 0: they do not */
    uint64_t again_ms;  /* the next try waits until then: the leader may miss a member that this node hears */
    bool has_warned, may_forward;
};

static bool last_release_leads(const struct replica *replica)
{
    const struct peer *leader = peers_find(replica, raft_leader(replica->raft));
    return leader != NULL && !leader->is_self && leader->hello_known &&
           leader->hello.protocol_version == BUS_PROTOCOL_VERSION_MIN;
}

/* A new cluster gets its rules with its first write. But a node that has just joined looks like a new
 * cluster, and a leader of 0.6.0 may still go by older rules. */
bool old_rules_are_in_force(const struct replica *replica)
{
    const uint32_t in_force = rules_in_force(replica);
    return in_force < rules_served(replica) && replica->raft != NULL &&
           (in_force != COMMAND_RULES_VERSION_MIN || last_release_leads(replica));
}

bool old_rules_allow_forwarding(const struct replica *replica)
{
    return !old_rules_are_in_force(replica) || !last_release_leads(replica) ||
           versions_announced(replica) >= rules_served(replica);
}

bool old_rules_hold(const struct replica_client *client, const struct command_call *call)
{
    return old_rules_are_in_force(client->replica) && client->kind != CLIENT_INTERNAL &&
           !command_is_local(call->command, call->arguments, call->count);
}

/* A leader of 0.6.0 answers SWAPDB 1 1 with its newest rules, which are the served ones. A leader of this
 * release brings those with any write, and goes further only for SWAPDB 0 0. So the way back stays open. */
static void maybe_raise(struct replica *replica, struct old_rules *old)
{
    const struct command *command = command_by_opcode(OPCODE_swapdb);
    const struct argument one = argument_of_text("1"),
                          arguments[] = {command_name_argument(command), one, one};
    if (internal_writes_done_count(replica) >= old->raise_end && replica->now_ms >= old->again_ms) {
        old->raise_end = internal_writes_add(replica, &(struct command_call){command, arguments, 3, 0});
        old->again_ms = replica->now_ms + PAUSE_MS;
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
    if (old->may_forward != old_rules_allow_forwarding(replica)) {
        old->may_forward = !old->may_forward;
        replica_wake(replica);
    }
    if (replica_leads(replica) || versions_announced(replica) >= rules_served(replica)) {
        maybe_raise(replica, old);
    } else if (!old->has_warned && rules_in_force(replica) != COMMAND_RULES_VERSION_MIN &&
               replica->now_ms - old->since_ms >= WARNING_AFTER_MS) {
        old->has_warned = true;
        replica_log(replica, REPLICA_LOG_WARNING, "rules-too-old",
                    "version=%" PRIu32 " reason=\"this node serves no clients below cluster version %" PRIu32
                    ". Start all members with kvd 0.6.0 or later, or let this node lead\"",
                    rules_in_force(replica), rules_served(replica));
    }
}

const struct feature old_rules_feature = {.node_bytes = sizeof(struct old_rules), .tick = tick};
