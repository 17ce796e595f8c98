/* membership_change.c: RAFT ADD, PROMOTE, REMOVE, REPLACE, ADDRESS and TRANSFER, and nodes that ask to join.
 *
 * The leader checks each request, makes the new membership, and proposes it. The answer says what has begun,
 * or why nothing has. RAFT STATUS shows how far it is. TRYAGAIN means that the same request may succeed in a
 * moment.
 */
#include "membership_change.h"

#include "command_local.h"
#include "membership.h"
#include "peers.h"
#include "priorities.h"
#include "replica_state.h"
#include "versions.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* The membership to propose, and the answer. */
struct plan {
    struct raft_membership membership;
    struct members members;
    char text[512]; /* an error, or what has begun */
};

static bool fail(struct plan *plan, const char *format, ...) __attribute__((format(printf, 2, 3)));

static bool fail(struct plan *plan, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(plan->text, sizeof plan->text, format, arguments);
    va_end(arguments);
    return false;
}

/* ---- parts --------------------------------------------------------------------------------------- */

static bool begin_plan(const struct replica *replica, struct plan *plan)
{
    plan->membership = *raft_get_membership(replica->raft);
    plan->members = replica->membership->members;
    plan->text[0] = '\0';
    if (!membership_is_settled(replica)) {
        return fail(plan, "TRYAGAIN a change of the members is under way: wait until RAFT STATUS shows "
                          "membership:stable");
    }
    return true;
}

static bool have_one_address(const struct replica_member *one, const struct replica_member *other)
{
    return one->bus_port == other->bus_port && strcmp(one->bus_host, other->bus_host) == 0;
}

/* A new node may take the old one's place only if the old one is silent. */
static bool check_is_gone(const struct replica *replica, struct plan *plan, const struct replica_member *old)
{
    const struct peer *peer = peers_find(replica, old->node_id);
    return (peer != NULL && peers_has_failed(replica, peer)) ||
           fail(plan, "%s node %" PRIu64 " has the address %s:%u, and was heard of a moment ago",
                peer == NULL || peer->is_self || peer->dialled ? "ERR" : "TRYAGAIN", old->node_id,
                old->bus_host, (unsigned)old->bus_port);
}

/* True: this node reaches the member at its address, with its disk. */
static bool is_running(const struct replica *replica, const struct replica_member *member)
{
    const struct peer *peer = peers_find(replica, member->node_id);
    return peer != NULL && member->disk_id != 0 &&
           (peer->is_self || (peer->dialled && !peers_has_failed(replica, peer)));
}

/* The operator may not know of that member: a node that repairs itself takes the next id. */
static bool refuse_taken_id(struct plan *plan, const struct replica_member *owner, const char *what)
{
    return fail(plan, "ERR node %" PRIu64 " is a %s already, at %s:%u. For a new node, use the id %" PRIu64,
                owner->node_id, what, owner->bus_host, (unsigned)owner->bus_port,
                members_next_id(&plan->members));
}

static bool check_address(const struct replica *replica, struct plan *plan,
                          const struct replica_member *member)
{
    const struct replica_member *self =
        members_find_const(&replica->membership->members, replica->options.node_id);
    for (uint32_t i = 0; i < plan->members.count; i++) {
        const struct replica_member *other = &plan->members.list[i];
        if (other->node_id == member->node_id || !have_one_address(other, member)) {
            continue;
        }
        if (other->node_id != member->replaces) {
            return fail(plan, "ERR node %" PRIu64 " has the address %s:%u%s", other->node_id, other->bus_host,
                        (unsigned)other->bus_port,
                        is_running(replica, other) ? ", and runs there: choose another address"
                                                   : ". If its disk is lost, use kvcli replace");
        }
        if (!check_is_gone(replica, plan, other)) {
            return false;
        }
    }
    if (self != NULL && self->bus_port == 0 && member->node_id != self->node_id) {
        return fail(plan,
                    "ERR this node has no bus by which another one could reach it: start it again with "
                    "bus-listen, then send RAFT ADDRESS %" PRIu64 " HOST:PORT",
                    self->node_id);
    }
    return true;
}

/* What is known of a member that was just removed, such as how much of the log it has, is true for its disk
 * only. While that is still remembered, its id cannot be used with another disk. */
static bool check_id(const struct replica *replica, struct plan *plan, uint64_t node_id, uint64_t disk_id)
{
    const struct peer *peer = peers_find(replica, node_id);
    if (peer != NULL && peer->standing == PEER_LEAVING && peer->member.disk_id != disk_id) {
        return fail(
            plan, "TRYAGAIN node %" PRIu64 " was removed a moment ago: try again soon, or choose another id",
            node_id);
    }
    return true;
}

static bool add_learner(struct plan *plan, const struct replica_member *member)
{
    if (!raft_membership_set(&plan->membership, member->node_id, RAFT_MEMBER_LEARNER) ||
        !members_put(&plan->members, member)) {
        return fail(plan, "ERR a cluster has %d members at most: remove one first", RAFT_NODES_MAX);
    }
    return true;
}

static bool check_quorum(const struct replica *replica, struct plan *plan, raft_node_id coming)
{
    uint32_t alive;
    if (plan->membership.voters_count == 0) {
        return fail(plan, "ERR it is the last voter");
    }
    if (!membership_has_quorum(replica, &plan->membership, coming, &alive)) {
        return fail(
            plan,
            "ERR that would leave a cluster that cannot work: of its %u voters only %u are alive, and %u are "
            "needed. Bring nodes back, or remove those that are gone first",
            plan->membership.voters_count, alive, plan->membership.voters_count / 2 + 1);
    }
    return true;
}

/* No learner waits to replace this node any more. */
static void forget_replacements(struct members *members, uint64_t node_id)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].replaces == node_id) {
            members->list[i].replaces = RAFT_NODE_NONE;
        }
    }
}

static bool check_known(const struct plan *plan, uint64_t node_id, struct plan *said)
{
    if (members_find_const(&plan->members, node_id) == NULL) {
        return fail(said, "ERR node %" PRIu64 " is not a member", node_id);
    }
    return true;
}

static bool propose(struct replica *replica, struct plan *plan)
{
    switch (membership_propose(replica, &plan->membership, &plan->members)) {
    case RAFT_MEMBERSHIP_OK:
        return true;
    case RAFT_MEMBERSHIP_NOT_LEADER:
    case RAFT_MEMBERSHIP_TRANSFERRING:
        return fail(plan, "TRYAGAIN leadership is changing: try again in a moment");
    case RAFT_MEMBERSHIP_NOT_READY:
        return fail(plan,
                    "TRYAGAIN this leader is new and has not committed anything yet: try again in a moment");
    case RAFT_MEMBERSHIP_PENDING:
        return fail(plan, "TRYAGAIN a change of the members is under way: wait until RAFT STATUS shows "
                          "membership:stable");
    case RAFT_MEMBERSHIP_INVALID:
        return fail(plan, "ERR a cluster has %d members at most, those that leave included: remove one first",
                    RAFT_NODES_MAX);
    }
    return false;
}

/* ---- changes ------------------------------------------------------------------------------------- */

static bool parse_address(struct plan *plan, const struct command_change *change,
                          struct replica_member *member)
{
    if (!members_parse_address(change->address.bytes, change->address.size, member->bus_host,
                               &member->bus_port)) {
        return fail(plan, "ERR the address is not of the form HOST:PORT or [IPV6]:PORT");
    }
    return true;
}

static bool plan_add(const struct replica *replica, struct plan *plan, const struct command_change *change)
{
    struct replica_member member = {
        .node_id = change->node_id,
        .goal = change->is_standby      ? MEMBER_GOAL_STANDBY
                : change->stays_learner ? MEMBER_GOAL_NONE
                                        : MEMBER_GOAL_VOTER,
    };
    if (change->is_standby && versions_agreed(replica) < COMMAND_RULES_VERSION_OF_STANDBYS) {
        return fail(plan, "ERR a standby needs cluster version %d: run kvcli finalize first",
                    COMMAND_RULES_VERSION_OF_STANDBYS);
    }
    if (!parse_address(plan, change, &member)) {
        return false;
    }
    const struct replica_member *known = members_find_const(&plan->members, change->node_id);
    if (known != NULL && known->disk_id != 0 && known->bus_port != 0 && !have_one_address(known, &member)) {
        return refuse_taken_id(plan, known, "member");
    }
    if (known != NULL) {
        return fail(plan,
                    "ERR node %" PRIu64 " is a member already: see RAFT STATUS; PROMOTE makes a learner a "
                    "voter, ADDRESS changes where it is",
                    change->node_id);
    }
    if (!check_id(replica, plan, member.node_id, member.disk_id) || !check_address(replica, plan, &member) ||
        !add_learner(plan, &member)) {
        return false;
    }
    (void)snprintf(plan->text, sizeof plan->text,
                   "OK node %" PRIu64
                   " is being added as a %s%s. It begins when it is started with --id %" PRIu64
                   " --join and an empty data directory",
                   change->node_id, member.goal == MEMBER_GOAL_STANDBY ? "standby" : "learner",
                   member.goal != MEMBER_GOAL_VOTER ? "" : ", and becomes a voter when it has caught up",
                   change->node_id);
    return true;
}

static bool plan_promote(const struct replica *replica, struct plan *plan,
                         const struct command_change *change)
{
    (void)replica;
    if (!check_known(plan, change->node_id, plan)) {
        return false;
    }
    if (raft_membership_find(&plan->membership, change->node_id) != RAFT_MEMBER_LEARNER) {
        return fail(plan, "ERR node %" PRIu64 " is a voter already", change->node_id);
    }
    members_find(&plan->members, change->node_id)->goal = MEMBER_GOAL_VOTER;
    (void)snprintf(plan->text, sizeof plan->text, "OK node %" PRIu64 " becomes a voter when it has caught up",
                   change->node_id);
    return true;
}

static bool plan_remove(const struct replica *replica, struct plan *plan, const struct command_change *change)
{
    if (!check_known(plan, change->node_id, plan)) {
        return false;
    }
    bool is_voter = raft_membership_find(&plan->membership, change->node_id) == RAFT_MEMBER_VOTER;
    (void)raft_membership_set(&plan->membership, change->node_id, RAFT_MEMBER_NONE);
    if (is_voter && !check_quorum(replica, plan, RAFT_NODE_NONE)) {
        return false;
    }
    /* The member stays in the address book until the next change, because it still counts in the joint
     * configuration. */
    forget_replacements(&plan->members, change->node_id);
    membership_remember_removed(replica, &plan->members, change->node_id);
    (void)snprintf(plan->text, sizeof plan->text, "OK node %" PRIu64 " is being removed%s", change->node_id,
                   change->node_id == replica->options.node_id
                       ? ". It leads, and hands leadership over when the change is committed"
                       : "");
    return true;
}

/* Two nodes cannot take the same place. */
static bool check_place_is_free(struct plan *plan, const struct command_change *change)
{
    for (uint32_t i = 0; i < plan->members.count; i++) {
        const struct replica_member *other = &plan->members.list[i];
        if (other->replaces == change->node_id && other->node_id != change->other_id) {
            return fail(plan,
                        "ERR node %" PRIu64 " is to take the place of node %" PRIu64
                        " already: RAFT REMOVE %" PRIu64 " first",
                        other->node_id, change->node_id, other->node_id);
        }
    }
    return true;
}

static bool check_replaced(const struct replica *replica, struct plan *plan,
                           const struct command_change *change)
{
    struct plan after = *plan;
    if (change->node_id == change->other_id) {
        return fail(
            plan, "ERR the new node needs an id of its own: what the old disk promised is not known to a new "
                  "one");
    }
    if (!check_known(plan, change->node_id, plan) || !check_place_is_free(plan, change)) {
        return false;
    }
    if (raft_membership_find(&plan->membership, change->other_id) == RAFT_MEMBER_VOTER) {
        return fail(plan, "ERR node %" PRIu64 " is a voter already: RAFT REMOVE %" PRIu64 " is what is left",
                    change->other_id, change->node_id);
    }
    if (!raft_membership_set(&after.membership, change->node_id, RAFT_MEMBER_NONE) ||
        !raft_membership_set(&after.membership, change->other_id, RAFT_MEMBER_VOTER)) {
        return fail(plan, "ERR a cluster has %d members at most", RAFT_NODES_MAX);
    }
    if (!check_quorum(replica, &after, change->other_id)) { /* as if the new node were alive */
        memcpy(plan->text, after.text, sizeof plan->text);
        return false;
    }
    return true;
}

/* A voter leaves when the new node has caught up. A learner leaves at once, and the new node does what that
 * was to do. So a learner must be gone: a standby that runs keeps its copy until there is another one. */
static bool take_place(const struct replica *replica, struct plan *plan, struct replica_member gone,
                       struct replica_member *member)
{
    if (!check_is_gone(replica, plan, &gone)) {
        return false;
    }
    if (raft_membership_find(&plan->membership, gone.node_id) == RAFT_MEMBER_VOTER) {
        member->goal = MEMBER_GOAL_VOTER;
        member->replaces = gone.node_id;
        return true;
    }
    member->goal = gone.goal;
    member->replaces = gone.replaces;
    (void)raft_membership_set(&plan->membership, gone.node_id, RAFT_MEMBER_NONE);
    membership_remember_removed(replica, &plan->members, gone.node_id);
    members_remove(&plan->members, gone.node_id);
    return true;
}

static bool choose_role(const struct replica *replica, struct plan *plan, struct replica_member old,
                        struct replica_member *member)
{
    const bool is_learner = raft_membership_find(&plan->membership, old.node_id) == RAFT_MEMBER_LEARNER;
    const struct peer *peer = peers_find(replica, old.node_id);
    if (is_learner && old.goal != MEMBER_GOAL_VOTER && peer != NULL && peer->dialled) {
        return fail(plan,
                    "ERR node %" PRIu64 " is to stay a learner, and still runs: RAFT ADD %" PRIu64
                    " HOST:PORT %s, then RAFT REMOVE %" PRIu64,
                    old.node_id, member->node_id, old.goal == MEMBER_GOAL_STANDBY ? "STANDBY" : "LEARNER",
                    old.node_id);
    }
    if (is_learner && (old.goal != MEMBER_GOAL_VOTER || have_one_address(&old, member))) {
        return take_place(replica, plan, old, member);
    }
    member->goal = MEMBER_GOAL_VOTER;
    member->replaces = old.node_id;
    return true;
}

/* A member may take another's place, but only where it is. At another address, another node is meant. */
static bool check_new_id(const struct replica *replica, struct plan *plan,
                         const struct command_change *change)
{
    const struct replica_member *known = members_find_const(&plan->members, change->other_id);
    struct replica_member meant = {0};
    if (known == NULL || change->node_id == change->other_id) {
        return true;
    }
    const bool is_voter = raft_membership_find(&plan->membership, known->node_id) == RAFT_MEMBER_VOTER;
    return parse_address(plan, change, &meant) &&
           (have_one_address(known, &meant) || (!is_voter && !is_running(replica, known)) ||
            refuse_taken_id(plan, known, is_voter ? "voter" : "member"));
}

static bool plan_replace(const struct replica *replica, struct plan *plan,
                         const struct command_change *change)
{
    struct replica_member member = {.node_id = change->other_id};
    const struct replica_member *known = members_find_const(&plan->members, change->other_id);
    if (!check_known(plan, change->node_id, plan) || !check_new_id(replica, plan, change) ||
        !check_replaced(replica, plan, change)) {
        return false;
    }
    if (known != NULL) {
        member = *known;
    }
    if (!parse_address(plan, change, &member) ||
        !choose_role(replica, plan, *members_find(&plan->members, change->node_id), &member) ||
        !check_id(replica, plan, member.node_id, member.disk_id) || !check_address(replica, plan, &member) ||
        !add_learner(plan, &member)) {
        return false;
    }
    (void)snprintf(
        plan->text, sizeof plan->text,
        "OK node %" PRIu64 " takes the place of node %" PRIu64 " when it has caught up%s", change->other_id,
        change->node_id,
        member.disk_id != 0 ? "" : ". It begins when it is started with --join and an empty data directory");
    return true;
}

static bool plan_address(const struct replica *replica, struct plan *plan,
                         const struct command_change *change)
{
    if (!check_known(plan, change->node_id, plan)) {
        return false;
    }
    struct replica_member *member = members_find(&plan->members, change->node_id);
    if (!parse_address(plan, change, member) ||
        !(peers_is_alone_at(replica, member, &replica->membership->configured) ||
          check_address(replica, plan, member))) {
        return false;
    }
    (void)snprintf(plan->text, sizeof plan->text, "OK node %" PRIu64 " is reached at %s:%u from now on",
                   change->node_id, member->bus_host, (unsigned)member->bus_port);
    return true;
}

/* This is no change of the members. It is done at once, or not at all. */
static bool transfer(struct replica *replica, struct plan *plan, const struct command_change *change)
{
    if (change->node_id != RAFT_NODE_NONE &&
        raft_membership_find(&plan->membership, change->node_id) != RAFT_MEMBER_VOTER) {
        return fail(plan, "ERR node %" PRIu64 " is not a voter", change->node_id);
    }
    if (change->node_id == replica->options.node_id) {
        return fail(plan, "ERR node %" PRIu64 " leads already", change->node_id);
    }
    const bool is_begun = (change->node_id == RAFT_NODE_NONE && priorities_hand_over_to_successor(replica)) ||
                          raft_transfer_leadership(replica->raft, change->node_id);
    if (!is_begun) {
        return fail(plan, change->node_id == RAFT_NODE_NONE
                              ? "ERR there is nobody who could take over: no other voter is alive"
                              : "ERR that node cannot take over: nothing is heard of it");
    }
    priorities_note_transfer(replica);
    if (change->node_id == RAFT_NODE_NONE) {
        (void)snprintf(plan->text, sizeof plan->text, "OK leadership is being handed over");
    } else {
        (void)snprintf(plan->text, sizeof plan->text, "OK leadership is being handed to node %" PRIu64,
                       change->node_id);
    }
    return true;
}

static bool run(struct replica *replica, struct plan *plan, const struct command_change *change)
{
    if (change->kind == COMMAND_CHANGE_TRANSFER) {
        plan->membership = *raft_get_membership(replica->raft);
        return transfer(replica, plan, change);
    }
    if (!begin_plan(replica, plan)) {
        return false;
    }
    bool fits = false;
    switch (change->kind) {
    case COMMAND_CHANGE_ADD:
        fits = plan_add(replica, plan, change);
        break;
    case COMMAND_CHANGE_PROMOTE:
        fits = plan_promote(replica, plan, change);
        break;
    case COMMAND_CHANGE_REMOVE:
        fits = plan_remove(replica, plan, change);
        break;
    case COMMAND_CHANGE_REPLACE:
        fits = plan_replace(replica, plan, change);
        break;
    case COMMAND_CHANGE_ADDRESS:
        fits = plan_address(replica, plan, change);
        break;
    case COMMAND_CHANGE_TRANSFER:
    case COMMAND_CHANGE_NONE:
        break;
    }
    return fits && propose(replica, plan);
}

void membership_change_run(struct replica *replica, const struct command_change *change, struct reply *reply)
{
    struct plan plan = {0};
    bool begun = run(replica, &plan, change);
    replica_log(replica, begun ? REPLICA_LOG_INFO : REPLICA_LOG_WARNING,
                begun ? "change-begun" : "change-refused", "answer=\"%s\"", plan.text);
    if (begun) {
        reply_simple(reply, plan.text);
    } else {
        reply_error(reply, plan.text);
    }
}

/* ---- a node that joins --------------------------------------------------------------------------- */

/* The role that a node asks for. It applies unless the node was announced, or replaces another. */
static enum member_goal wish_of(const struct bus_hello *hello)
{
    return hello->joins_as_standby ? MEMBER_GOAL_STANDBY : MEMBER_GOAL_VOTER;
}

/* Nodes give up their logs one at a time. A replacement at the same address is this node's earlier try. */
static bool check_turn(struct plan *plan, const struct bus_hello *hello)
{
    const struct replica_member *first = members_find_replacement(&plan->members);
    return !hello->keeps_old_log || first == NULL ||
           (first->bus_port == hello->bus_port && strcmp(first->bus_host, hello->bus_host) == 0) ||
           fail(plan, "TRYAGAIN node %" PRIu64 " must first replace node %" PRIu64 ", or be removed",
                first->node_id, first->replaces);
}

/* The node's own data file may be the last sound one. */
static bool check_copy(const struct replica *replica, struct plan *plan, const struct bus_hello *hello)
{
    return !hello->keeps_old_log || raft_first_index(replica->raft) == 1 ||
           !(replica->serves_sound_keys || replica->is_aside) ||
           fail(plan, "TRYAGAIN the leader's data is damaged, so it cannot send a copy");
}

/* A node that has no id yet. */
static bool plan_numberless(const struct replica *replica, struct plan *plan, const struct bus_hello *hello)
{
    const struct members *members = &replica->membership->members;
    struct replica_member member = {.node_id = members_next_id(members), .goal = wish_of(hello)};
    if (hello->bus_port == 0) {
        return fail(plan, "ERR it does not tell where its bus is reached");
    }
    if (!check_turn(plan, hello) || !check_copy(replica, plan, hello)) {
        return false;
    }
    for (uint32_t i = 0; i < members->count; i++) {
        const struct replica_member *other = &members->list[i];
        if (other->bus_port != hello->bus_port || strcmp(other->bus_host, hello->bus_host) != 0) {
            continue;
        }
        if (other->disk_id == 0) { /* RAFT ADD or REPLACE has announced it */
            members_find(&plan->members, other->node_id)->disk_id = hello->disk_id;
            return true;
        }
        if (!take_place(replica, plan, *other, &member)) {
            return false;
        }
    }
    const struct command_change change = {.node_id = member.replaces, .other_id = member.node_id};
    if (member.replaces != RAFT_NODE_NONE && !check_replaced(replica, plan, &change)) {
        return false;
    }
    member.disk_id = hello->disk_id;
    memcpy(member.bus_host, hello->bus_host, sizeof member.bus_host);
    member.bus_port = hello->bus_port;
    return check_id(replica, plan, member.node_id, member.disk_id) && add_learner(plan, &member);
}

static bool plan_join(const struct replica *replica, struct plan *plan, const struct bus_hello *hello)
{
    const struct replica_member *known = members_find_const(&plan->members, hello->from);
    struct replica_member member = {.node_id = hello->from, .goal = wish_of(hello)};
    if (known != NULL && known->disk_id != 0) { /* that has happened since its hello was judged */
        return fail(plan, "ERR node %" PRIu64 " is a member, with another disk", hello->from);
    }
    if (known != NULL) { /* RAFT ADD or REPLACE has announced it */
        member = *known;
    }
    member.disk_id = hello->disk_id;
    if (member.bus_port == 0) {
        memcpy(member.bus_host, hello->bus_host, sizeof member.bus_host);
        member.bus_port = hello->bus_port;
    }
    if (member.bus_port == 0) {
        return fail(plan, "it does not tell where its bus is reached");
    }
    if (!check_address(replica, plan, &member)) {
        return false;
    }
    if (known != NULL) {
        return members_put(&plan->members, &member);
    }
    return check_id(replica, plan, member.node_id, member.disk_id) && add_learner(plan, &member);
}

void membership_change_join(struct replica *replica, const struct bus_hello *hello, char *reason,
                            size_t reason_bytes)
{
    struct plan plan = {0};
    bool fits = begin_plan(replica, &plan) &&
                (hello->from == RAFT_NODE_NONE ? plan_numberless : plan_join)(replica, &plan, hello);
    bool begun = fits && propose(replica, &plan);
    if (begun) {
        const struct replica_member *member = members_find_disk(&plan.members, hello->disk_id);
        replica_log(replica, REPLICA_LOG_INFO, "joining-node-added",
                    "member=%" PRIu64 " disk=%016" PRIx64 " replaces=%" PRIu64, member->node_id,
                    hello->disk_id, member->replaces);
    }
    const char *space = strchr(plan.text, ' ');
    (void)snprintf(reason, reason_bytes, "%s",
                   begun           ? "it is being added"
                   : space == NULL ? plan.text
                                   : space + 1);
}
