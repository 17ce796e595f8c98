/* formation.c: how a new cluster forms (design section 4, "First start and empty disks").
 *
 * All initial members must agree:
 * 1. The member with the lowest id proposes. When all others have said hello, it stores {cluster id, disk id
 *    of each member} as PREPARED, and sends it to all (PROPOSE).
 * 2. Each member stores it as PREPARED, and says so (ACCEPT).
 * 3. When all have done that, the proposer stores FORMED, and says so (COMMIT). The others store it, too.
 *
 * Only FORMED nodes vote. The proposer asks for their votes at once: it has heard which versions all know.
 *
 * A node that meets a FORMED one stops proposing, and keeps what it has PREPARED. The cluster exists: either
 * this node belongs to it and hears COMMIT, or it is refused.
 *
 * With `id auto`, all of the first members may have lost their disks. They would form a new cluster, although
 * the old one lives in members that came later. Those dial the addresses that they know. So a node waits for
 * their hellos before it proposes or accepts, and forms nothing once it has heard one.
 *
 * Why this is safe: only FORMED nodes send COMMIT. The first of them is the proposer, and it has the ACCEPT
 * of every member for exactly this record. While it still proposes, it is not FORMED, so another proposal may
 * replace a PREPARED record. Each message counts only for the record that it carries.
 *
 * Lost messages: the proposer repeats PROPOSE, PREPARED members repeat ACCEPT to all, and FORMED nodes answer
 * ACCEPT with COMMIT.
 */
#include "formation.h"

#include "membership.h"
#include "peers.h"
#include "replica_state.h"

#include <inttypes.h>
#include <string.h>

/* A node that joins a cluster forms none. */
bool formation_is_proposer(const struct replica *replica)
{
    return replica->peers->list[0].is_self && replica->options.joins_count == 0; /* sorted by id */
}

static bool has_met_formed(const struct replica *replica)
{
    if (replica->formation->has_met_other) {
        return true;
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && peer->hello_known && peer->hello.formation == BUS_FORMATION_FORMED) {
            return true;
        }
    }
    return false;
}

/* With `id auto`, members of an existing cluster have knocked by then, even if they had to give up a dead
 * address first. That takes the bus two election timeouts (bus.c). */
static bool is_quiet_over(const struct replica *replica)
{
    return replica->options.id_source != REPLICA_ID_PROPOSED ||
           replica->now_ms - replica->started_ms >=
               FORMATION_QUIET_MS + 2 * (uint64_t)replica->options.election_timeout_ms;
}

static bool refuses_to_form(const struct replica *replica)
{
    return replica->options.forming_refusal != NULL && replica->options.joins_count == 0 &&
           replica->identity.formation == LOG_FORMATION_NONE;
}

static void fill_message(const struct log_identity *identity, enum bus_formation_step step,
                         struct bus_message *message)
{
    memset(message, 0, sizeof *message);
    message->type = BUS_MESSAGE_FORMATION;
    message->formation.step = step;
    message->formation.cluster_id[0] = identity->cluster_id[0];
    message->formation.cluster_id[1] = identity->cluster_id[1];
    message->formation.members_count = identity->members_count;
    for (uint32_t i = 0; i < identity->members_count; i++) {
        message->formation.members[i] = (struct bus_member){
            .node_id = identity->members[i].node_id,
            .disk_id = identity->members[i].disk_id,
        };
    }
}

static void send_step(struct replica *replica, uint64_t to, enum bus_formation_step step)
{
    struct bus_message message;
    fill_message(&replica->identity, step, &message);
    replica->io.send(replica->io.context, to, &message);
}

static void send_step_to_all(struct replica *replica, enum bus_formation_step step)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (!replica->peers->list[i].is_self) {
            send_step(replica, replica->peers->list[i].member.node_id, step);
        }
    }
}

static bool is_same_record(const struct log_identity *identity, const struct bus_formation *message)
{
    if (!bus_same_cluster(identity->cluster_id, message->cluster_id) ||
        identity->members_count != message->members_count) {
        return false;
    }
    for (uint32_t i = 0; i < identity->members_count; i++) {
        if (identity->members[i].node_id != message->members[i].node_id ||
            identity->members[i].disk_id != message->members[i].disk_id) {
            return false;
        }
    }
    return true;
}

void formation_store(struct replica *replica, const struct log_identity *identity)
{
    assert(!replica->formation->is_storing);
    struct disk_job *job = disk_job_create(DISK_JOB_IDENTITY, replica->options.log);
    job->identity = *identity;
    replica->formation->is_storing = true;
    replica_submit(replica, job);
}

static void store_formed(struct replica *replica)
{
    struct log_identity formed = replica->identity;
    formed.formation = LOG_FORMATION_FORMED;
    formation_store(replica, &formed);
}

/* ---- the proposer -------------------------------------------------------------------------------- */

/* False: a member has not said hello yet. */
static bool make_proposal(const struct replica *replica, struct log_identity *proposal)
{
    *proposal = replica->identity;
    proposal->formation = LOG_FORMATION_PREPARED;
    proposal->cluster_id[0] = replica->options.new_cluster_id[0];
    proposal->cluster_id[1] = replica->options.new_cluster_id[1];
    proposal->members_count = replica->peers->count;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && !peer->hello_known) {
            return false;
        }
        proposal->members[i] = (struct log_member){
            .node_id = peer->member.node_id,
            .disk_id = peer->is_self ? replica->identity.disk_id : peer->hello.disk_id,
        };
    }
    return true;
}

static bool has_same_disks(const struct log_identity *a, const struct log_identity *b)
{
    return a->members_count == b->members_count &&
           memcmp(a->members, b->members, a->members_count * sizeof a->members[0]) == 0;
}

static bool have_all_accepted(const struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (!replica->peers->list[i].is_self && !replica->peers->list[i].formation_accepted) {
            return false;
        }
    }
    return true;
}

static void propose(struct replica *replica)
{
    struct log_identity proposal;
    if (!is_quiet_over(replica)) {
        return;
    }
    if (has_met_formed(replica) || !make_proposal(replica, &proposal)) {
        return;
    }
    if (replica->identity.formation == LOG_FORMATION_PREPARED &&
        has_same_disks(&replica->identity, &proposal)) {
        if (have_all_accepted(replica)) {
            store_formed(replica);
        } else {
            send_step_to_all(replica, BUS_FORMATION_PROPOSE);
        }
        return;
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        replica->peers->list[i].formation_accepted = false;
    }
    formation_store(replica, &proposal);
}

/* ---- everybody ----------------------------------------------------------------------------------- */

void formation_start(struct replica *replica)
{
    replica->formation->next_ms = replica->now_ms;
    if (replica->identity.formation == LOG_FORMATION_FORMED || replica->options.joins_count > 0) {
        return;
    }
    replica_log(replica, REPLICA_LOG_INFO, "forming", "members=%u state=%s", replica->peers->count,
                replica->identity.formation == LOG_FORMATION_NONE ? "new" : "prepared");
}

void formation_note_hello(struct replica *replica, const struct bus_hello *hello)
{
    const struct log_identity *identity = &replica->identity;
    bool is_ours = identity->formation != LOG_FORMATION_NONE &&
                   bus_same_cluster(identity->cluster_id, hello->cluster_id);
    if (replica->options.id_source != REPLICA_ID_PROPOSED || identity->formation == LOG_FORMATION_FORMED ||
        hello->formation != BUS_FORMATION_FORMED || is_ours || replica->formation->has_met_other) {
        return;
    }
    replica->formation->has_met_other = true;
    replica_log(replica, REPLICA_LOG_WARNING, "cluster-exists",
                "cluster=%016" PRIx64 "%016" PRIx64 " member=%" PRIu64
                " reason=\"this node forms no new one; it joins when a member in its settings lets it\"",
                hello->cluster_id[0], hello->cluster_id[1], hello->from);
}

/* With `id auto`, an empty disk may also be that of a node which will join. */
static bool can_only_form(const struct replica *replica)
{
    struct log_identity proposal;
    return replica->options.id_source == REPLICA_ID_FIXED ||
           (is_quiet_over(replica) && !has_met_formed(replica) && make_proposal(replica, &proposal));
}

void formation_tick(struct replica *replica)
{
    if (replica->raft != NULL || replica->formation->is_storing ||
        replica->now_ms < replica->formation->next_ms) {
        return;
    }
    if (refuses_to_form(replica) && can_only_form(replica)) {
        replica_stop(replica, REPLICA_EXIT_USAGE, replica->options.forming_refusal);
        return;
    }
    replica->formation->next_ms = replica->now_ms + FORMATION_RETRY_MS;
    if (formation_is_proposer(replica)) {
        propose(replica);
    } else if (replica->identity.formation == LOG_FORMATION_PREPARED) {
        send_step_to_all(replica, BUS_FORMATION_ACCEPT);
    }
}

static void on_propose(struct replica *replica, uint64_t peer, const struct bus_formation *message)
{
    if (peer != replica->peers->list[0].member.node_id || message->members_count != replica->peers->count) {
        return;
    }
    struct log_identity proposal = replica->identity;
    proposal.formation = LOG_FORMATION_PREPARED;
    proposal.cluster_id[0] = message->cluster_id[0];
    proposal.cluster_id[1] = message->cluster_id[1];
    proposal.members_count = message->members_count;
    for (uint32_t i = 0; i < message->members_count; i++) {
        if (message->members[i].node_id != replica->peers->list[i].member.node_id ||
            (replica->peers->list[i].is_self && message->members[i].disk_id != replica->identity.disk_id)) {
            return; /* other members than ours, or not our disk */
        }
        proposal.members[i] = (struct log_member){
            .node_id = message->members[i].node_id,
            .disk_id = message->members[i].disk_id,
        };
    }
    if (replica->identity.formation == LOG_FORMATION_PREPARED &&
        is_same_record(&replica->identity, message)) {
        send_step(replica, peer, BUS_FORMATION_ACCEPT);
        return;
    }
    if (!has_met_formed(replica) && is_quiet_over(replica) && !refuses_to_form(replica)) {
        formation_store(replica, &proposal);
    }
}

void formation_on_message(struct replica *replica, uint64_t peer, const struct bus_formation *message)
{
    if (replica->formation->is_storing) {
        return; /* the message will be repeated */
    }
    bool same =
        replica->identity.formation != LOG_FORMATION_NONE && is_same_record(&replica->identity, message);
    bool formed = replica->identity.formation == LOG_FORMATION_FORMED;
    switch (message->step) {
    case BUS_FORMATION_PROPOSE:
        if (!formed) {
            on_propose(replica, peer, message);
        }
        break;
    case BUS_FORMATION_ACCEPT:
        if (formed && same) {
            send_step(replica, peer, BUS_FORMATION_COMMIT);
        } else if (same && formation_is_proposer(replica)) {
            peers_find(replica, peer)->formation_accepted = true;
            replica->formation->next_ms = replica->now_ms;
        }
        break;
    case BUS_FORMATION_COMMIT:
        if (!formed && same) {
            store_formed(replica);
        }
        break;
    }
}

void formation_on_stored(struct replica *replica, const struct log_identity *identity)
{
    replica->identity = *identity;
    replica->formation->next_ms = replica->now_ms;
    if (identity->formation != LOG_FORMATION_FORMED) {
        return;
    }
    replica_log(replica, REPLICA_LOG_INFO, identity->members_count == 0 ? "cluster-joined" : "cluster-formed",
                "cluster=%016llx%016llx members=%u", (unsigned long long)identity->cluster_id[0],
                (unsigned long long)identity->cluster_id[1], identity->members_count);
    if (replica->options.id_source == REPLICA_ID_WANTED) {
        replica_stop(replica, REPLICA_AGAIN, "it has its number");
        return;
    }
    if (formation_is_proposer(replica)) {
        send_step_to_all(replica, BUS_FORMATION_COMMIT);
    }
    membership_start(replica);
}
