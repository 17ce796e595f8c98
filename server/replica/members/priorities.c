/* priorities.c: the lead goes to the voter with the highest leader-priority.
 *
 * Elections know nothing of priorities, so any voter can win one. Afterwards the leader hands over to a voter
 * of a higher priority, when that has been fit without a break for leader-priority-delay. Fit means:
 *
 * - By its own word, in its vitals: it is not stopping, its disk has room, answers and is not damaged, and it
 *   applies entries in time. It is in touch with as many voters as the leader is.
 * - As the leader sees it: it answers heartbeats, has the right data, and its disk gets entries in time.
 *
 * In time: what was committed at one look is there at the next, a quarter of an election timeout later, or a
 * second if that is less. So clients do not wait long for the new leader to catch up. The handover begins
 * when vitals have just come, so it hardly ever goes to a node that has begun to stop, or stands still.
 *
 * The lead can only go to and fro if it falls to a lower priority again and again. Each such fall, and each
 * handover that fails, is a setback for the preferred node, and doubles its delay. Every member counts them
 * for itself, because the node that crashes forgets, and any other may lead next.
 *
 * An operator's transfer overrides priorities for a while. The leader that was asked says so in its vitals,
 * until it is restarted: then the maintenance is taken to be over.
 */
#include "priorities.h"

#include "membership.h"
#include "peers.h"
#include "replica_state.h"

#include <inttypes.h>

enum {
    LOOKS_PER_TIMEOUT = 4,
    LOOK_MS_MAX = 1000,      /* the shortest delay must not pass between two looks */
    SILENCE_MS = 2500,       /* members send vitals every second */
    SUCCESSOR_FIT_MS = 1500, /* time for a look and for vitals */
    SETBACKS_MAX = 9,        /* with the default delay of 10 s: 85 minutes */
    /* In delays: */
    CHOICE_DELAYS = 60,    /* an operator's choice holds for 10 minutes */
    FORGIVEN_DELAYS = 360, /* a node that has led for an hour has no setbacks any more */
};

static uint64_t priority_of(const struct replica *replica, const struct peer *peer)
{
    return peer->is_self ? replica->options.leader_priority : peer->priority.said.priority;
}

static uint64_t delay_ms(const struct replica *replica, const struct peer *peer)
{
    return replica->options.leader_priority_delay_ms << peer->priority.setbacks;
}

/* Of the time that began then; 0: it is over. */
static uint64_t left_ms(const struct replica *replica, uint64_t since_ms, uint64_t length_ms)
{
    return since_ms + length_ms > replica->now_ms ? since_ms + length_ms - replica->now_ms : 0;
}

/* ---- who is fit ---------------------------------------------------------------------------------- */

static bool has_trouble(const struct replica *replica)
{
    return replica->shutting_down || replica->is_low_on_space || replica->log_is_full || replica->is_damaged;
}

static uint8_t count_voters_in_touch(const struct replica *replica)
{
    uint8_t count = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (membership_is_voter(replica, peer->member.node_id) &&
            (peer->is_self || (peer->dialled && replica->now_ms - peer->heard_ms < SILENCE_MS))) {
            count++;
        }
    }
    return count;
}

void priorities_tell_own(struct replica *replica, struct bus_priority *own)
{
    struct priorities *priorities = replica->priorities;
    priorities->told_priority = replica->options.leader_priority;
    if (priorities->told_priority == 0 && priorities->chosen_term == 0) {
        *own = (struct bus_priority){0}; /* so its delay begins when it gets a priority */
        return;
    }
    *own = (struct bus_priority){
        .priority = (uint32_t)replica->options.leader_priority,
        .fit_ms = has_trouble(replica) ? 0 : replica->now_ms - priorities->unfit_ms,
        .voters_in_touch = count_voters_in_touch(replica),
        .chosen_term = priorities->chosen_term,
    };
}

void priorities_on_vitals(struct replica *replica, uint64_t node_id, const struct bus_priority *said)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL || peer->is_self || replica->raft == NULL) {
        return;
    }
    struct peer_priority *known = &peer->priority;
    if (replica->now_ms - known->heard_ms >= SILENCE_MS ||
        said->voters_in_touch < count_voters_in_touch(replica)) {
        known->unfit_ms = replica->now_ms;
    } else if (said->fit_ms < replica->now_ms - known->unfit_ms) {
        known->unfit_ms = replica->now_ms - said->fit_ms;
    }
    known->said = *said;
    known->heard_ms = replica->now_ms;
}

static bool follows_well(const struct replica *replica, const struct peer *peer,
                         const struct raft_peer_status *progress)
{
    return progress->state == RAFT_PROGRESS_REPLICATE &&
           progress->match_index >= replica->priorities->look_commit &&
           replica->now_ms - progress->there_ms < replica->options.election_timeout_ms && !peer->differs &&
           peer->breaks == peer->priority.breaks;
}

static void look(struct replica *replica, bool disk_hangs)
{
    struct priorities *priorities = replica->priorities;
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    if (priorities->look_ms == 0 || has_trouble(replica) || disk_hangs ||
        status.applied < priorities->look_commit) {
        priorities->unfit_ms = replica->now_ms;
    }
    for (uint32_t i = 0; i < status.peers_count; i++) {
        struct peer *peer = peers_find(replica, status.peers[i].id);
        if (peer != NULL && !follows_well(replica, peer, &status.peers[i])) {
            peer->priority.unfit_ms = replica->now_ms;
            peer->priority.breaks = peer->breaks;
        }
    }
    priorities->look_commit = status.commit;
    const uint64_t interval_ms = replica->options.election_timeout_ms / LOOKS_PER_TIMEOUT;
    priorities->look_ms = replica->now_ms + (interval_ms < LOOK_MS_MAX ? interval_ms : LOOK_MS_MAX);
}

/* ---- setbacks ------------------------------------------------------------------------------------ */

/* One counts in each delay at most. So a burst of elections does not cost a node the lead for an hour. */
static void note_setback(struct replica *replica, struct peer *peer)
{
    struct peer_priority *known = &peer->priority;
    known->unfit_ms = replica->now_ms;
    if (known->setbacks > 0 && left_ms(replica, known->setback_ms, delay_ms(replica, peer)) > 0) {
        return;
    }
    known->setbacks += known->setbacks < SETBACKS_MAX ? 1 : 0;
    known->setback_ms = replica->now_ms;
    replica_log(replica, REPLICA_LOG_INFO, "priority-delayed", "preferred=%" PRIu64 " delay_ms=%" PRIu64,
                peer->member.node_id, delay_ms(replica, peer));
}

static void follow_leader(struct replica *replica)
{
    struct priorities *priorities = replica->priorities;
    struct peer *leader = peers_find(replica, raft_leader(replica->raft));
    if (leader == NULL || raft_transferee(replica->raft) != RAFT_NODE_NONE) {
        return;
    }
    if (priorities->leader != leader->member.node_id) {
        struct peer *former = peers_find(replica, priorities->leader);
        if (former != NULL && !former->is_self &&
            priority_of(replica, former) > priority_of(replica, leader)) {
            note_setback(replica, former);
        }
        priorities->leader = leader->member.node_id;
        priorities->led_since_ms = replica->now_ms; /* also after a handover that has failed */
    }
    if (priorities->term != raft_get_term(replica->raft)) {
        priorities->term = raft_get_term(replica->raft);
        priorities->led_since_ms = replica->now_ms;
    }
    if (leader->is_self) {
        priorities->chosen_term = 0; /* the transfer has failed, or the lead has come back */
    }
    const uint64_t forgiven_ms = replica->options.leader_priority_delay_ms * FORGIVEN_DELAYS;
    if (left_ms(replica, priorities->led_since_ms, forgiven_ms) == 0) {
        leader->priority.setbacks = 0;
    }
}

void priorities_tick(struct replica *replica, bool disk_hangs)
{
    follow_leader(replica);
    if (replica->now_ms >= replica->priorities->look_ms) {
        look(replica, disk_hangs);
    }
}

/* ---- who is to lead ------------------------------------------------------------------------------ */

/* For a leader: only a leader sees whether the peer is fit. */
static uint64_t fit_since_ms(const struct replica *replica, const struct peer *peer)
{
    const uint64_t led_since_ms = replica->priorities->led_since_ms, unfit_ms = peer->priority.unfit_ms;
    return unfit_ms > led_since_ms ? unfit_ms : led_since_ms;
}

/* For how long the peer still has to be fit. */
static uint64_t wait_ms(const struct replica *replica, const struct peer *peer)
{
    return left_ms(replica, fit_since_ms(replica, peer), delay_ms(replica, peer));
}

/* The turn may not have noticed yet that this node leads. */
static bool is_known_to_lead(const struct replica *replica)
{
    return replica_can_propose(replica) && replica->priorities->leader == replica->options.node_id &&
           replica->priorities->term == raft_get_term(replica->raft);
}

/* What a voter needs to be considered, and when it counts as ready. */
struct demands {
    uint64_t above_priority;
    uint64_t fit_ms;  /* it has been fit for so long */
    uint64_t soon_ms; /* its wait ends within this time */
};

/* The highest of the voters that are ready soon, or else the one that is ready first. NULL: there is none, or
 * this node does not lead. */
static const struct peer *find_best(const struct replica *replica, struct demands demands)
{
    const struct peer *best = NULL;
    uint64_t best_ms = UINT64_MAX;
    for (uint32_t i = 0; i < replica->peers->count && is_known_to_lead(replica); i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->is_self || priority_of(replica, peer) <= demands.above_priority ||
            left_ms(replica, fit_since_ms(replica, peer), demands.fit_ms) > 0 ||
            !membership_is_voter(replica, peer->member.node_id)) {
            continue;
        }
        const uint64_t ms = wait_ms(replica, peer) > demands.soon_ms ? wait_ms(replica, peer) : 0;
        if (best == NULL || ms < best_ms ||
            (ms == best_ms && priority_of(replica, peer) > priority_of(replica, best))) {
            best = peer;
            best_ms = ms;
        }
    }
    return best;
}

/* A higher one that is nearly ready is waited for: that saves a handover. */
static const struct peer *find_preferred(const struct replica *replica)
{
    return find_best(replica, (struct demands){.above_priority = replica->options.leader_priority,
                                               .soon_ms = replica->options.leader_priority_delay_ms / 2});
}

/* Nothing has gone wrong since the last look and the last vitals. */
static bool is_still_fit(const struct peer *peer)
{
    return peer != NULL && peer->breaks == peer->priority.breaks && !peer->report.low_space;
}

uint64_t priorities_find_successor(const struct replica *replica)
{
    const struct peer *best = find_best(replica, (struct demands){.fit_ms = SUCCESSOR_FIT_MS});
    return is_still_fit(best) ? best->member.node_id : RAFT_NODE_NONE;
}

bool priorities_hand_over_to_successor(struct replica *replica)
{
    const uint64_t successor = priorities_find_successor(replica);
    return successor != RAFT_NODE_NONE && raft_transfer_leadership(replica->raft, successor);
}

void priorities_note_transfer(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (priority_of(replica, &replica->peers->list[i]) > 0) { /* else there is nothing to override */
            replica->priorities->chosen_term = raft_get_term(replica->raft) + 1;
        }
    }
}

/* For how long this node still leads by an operator's choice. */
static uint64_t choice_ms(const struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (replica->peers->list[i].priority.said.chosen_term == replica->priorities->term) {
            return left_ms(replica, replica->priorities->led_since_ms,
                           replica->options.leader_priority_delay_ms * CHOICE_DELAYS);
        }
    }
    return 0;
}

/* A change of the members, or a snapshot on its way, would have to begin again. */
static bool has_work_to_finish(const struct replica *replica)
{
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    for (uint32_t i = 0; i < status.peers_count; i++) {
        if (status.peers[i].snapshot_under_way && status.peers[i].recently_active) {
            return true;
        }
    }
    return !status.leader_ready || !membership_is_settled(replica);
}

void priorities_maybe_hand_over(struct replica *replica, uint64_t node_id)
{
    if (replica->priorities->told_priority != replica->options.leader_priority) {
        return; /* the others would go by the old priority, and count a setback */
    }
    const struct peer *best = find_preferred(replica);
    if (!is_still_fit(best) || wait_ms(replica, best) > 0 || best->member.node_id != node_id ||
        choice_ms(replica) > 0 || has_work_to_finish(replica) ||
        !replica_transfer_leadership(replica, node_id)) {
        return;
    }
    replica->priorities->leader = node_id; /* so it is a setback if it does not come to lead */
    replica_log(replica, REPLICA_LOG_INFO, "handing-over", "reason=priority to=%" PRIu64, node_id);
}

void priorities_fill_view(const struct replica *replica, struct node_view *view)
{
    const struct peer *best = find_preferred(replica);
    view->leader_priority = replica->options.leader_priority;
    view->preferred_id = view->preferred_wait_ms = 0;
    if (best != NULL) {
        const uint64_t fit_ms = wait_ms(replica, best), chosen_ms = choice_ms(replica);
        view->preferred_id = best->member.node_id;
        view->preferred_wait_ms = fit_ms > chosen_ms ? fit_ms : chosen_ms;
    }
}
