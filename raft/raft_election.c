/* raft_election.c: see raft_election.h. */
#include "raft_election.h"

#include "minimum.h"
#include "raft_assert.h"
#include "raft_doubt.h"
#include "raft_internal.h"
#include "raft_message.h"
#include "raft_role.h"

enum {
    GIVE_WAY_TIMEOUTS = 3, /* election timeouts, at most */
    GIVE_WAY_PARTS = 10,   /* of an election timeout, until it is looked again */
    SPREAD_PARTS = 5,      /* of an election timeout: followers give a silent leader up within one of them */
    VOTE_PARTS = 2,        /* of an election timeout: for a vote that nobody has refused */
};

/* ---- timers ---------------------------------------------------------------------------------- */

void raft_election_reset_timer(struct raft *raft)
{
    uint64_t timeout = raft->config.election_timeout_ms;
    raft_assert(timeout > 0);
    raft->election.deadline_ms = raft->now_ms + timeout + raft_random_below(&raft->random, timeout);
}

void raft_election_await_leader(struct raft *raft)
{
    uint64_t timeout = raft->config.election_timeout_ms;
    raft->election.deadline_ms =
        raft->now_ms + timeout + raft_random_below(&raft->random, 1 + (timeout - 1) / SPREAD_PARTS);
}

void raft_election_note_backlog(struct raft *raft)
{
    raft->election.backlog_end = raft->log.commit;
    raft->election.gives_way_until_ms =
        raft->now_ms + (uint64_t)GIVE_WAY_TIMEOUTS * raft->config.election_timeout_ms;
}

void raft_election_calm(struct raft *raft)
{
    raft->election.hurried = false;
    raft->election.link_broke = false;
    raft->election.has_yielded = false;
    raft->election.hurry_deadline_ms = RAFT_NEVER_MS;
    raft->election.hurry_terms = 0;
}

/* The scale of all hurried waiting: twice as long after each term that brought no leader, up to the election
 * timeout, so that slow disks, which make candidates split the vote, do not do so for ever. */
static uint64_t hurry_scale_ms(const struct raft *raft)
{
    uint64_t scale = raft->config.unreachable_delay_ms;
    for (uint32_t i = 0; i < raft->election.hurry_terms && scale < raft->config.election_timeout_ms; i++) {
        scale *= 2;
    }
    return min_u64(scale, raft->config.election_timeout_ms);
}

/* Never 0: what is tried again and again must not keep the caller busy. */
static uint64_t random_delay(struct raft *raft)
{
    return 1 + raft_random_below(&raft->random, hurry_scale_ms(raft));
}

void raft_election_hurry(struct raft *raft)
{
    raft_assert(raft->leader == RAFT_NODE_NONE);
    if (!raft_configuration_may_campaign(raft)) {
        return;
    }
    raft->election.hurried = true;
    raft->election.hurry_deadline_ms = raft->now_ms + random_delay(raft);
}

/* A vote needs a round trip and two disk writes. A hurried node lets it take its time, or slow links and
 * disks would spoil one after the other. */
static void maybe_await_vote(struct raft *raft)
{
    if (raft->election.hurried) {
        uint64_t least_ms = raft->config.election_timeout_ms / VOTE_PARTS, scale = hurry_scale_ms(raft);
        raft->election.hurry_deadline_ms =
            raft->now_ms + (scale > least_ms ? scale : least_ms) + random_delay(raft);
    }
}

/* A candidate was refused: the vote may be split, and then nothing more will come of it. */
static void maybe_repeat_soon(struct raft *raft)
{
    if (raft->election.hurried) {
        raft->election.hurry_deadline_ms = min_u64(
            raft->election.hurry_deadline_ms, raft->now_ms + hurry_scale_ms(raft) / 2 + random_delay(raft));
    }
}

void raft_election_note_new_term(struct raft *raft)
{
    raft->election.has_yielded = false;
    if (raft->election.hurried) {
        raft->election.hurry_terms++;
    }
}

uint64_t raft_election_deadline_ms(const struct raft *raft)
{
    raft_assert(raft->role != RAFT_LEADER);
    raft_assert(raft->election.hurried || raft->election.hurry_deadline_ms == RAFT_NEVER_MS);
    return min_u64(raft->election.deadline_ms, raft->election.hurry_deadline_ms);
}

/* ---- campaigns ------------------------------------------------------------------------------- */

static void ask_for_votes(struct raft *raft, enum raft_message_type type, uint64_t term, bool force)
{
    uint32_t voters = raft->quorum.voters | raft->quorum.outgoing;
    for (uint32_t i = 1; i < raft->slots_count; i++) {
        if ((voters & ~raft->election.granted & raft_quorum_bit(i)) == 0) {
            continue;
        }
        struct raft_message request = raft_new_message(raft, type, raft->progress[i].id);
        request.term = term;
        request.log = raft_log_last(&raft->log);
        request.force = force;
        raft_send(raft, &request);
    }
}

/* `order`: the leader's TIMEOUT_NOW, or NULL. */
static void campaign(struct raft *raft, const struct raft_message *order)
{
    raft_become_candidate(raft);
    raft_lease_on_campaign(raft, order);
    raft_election_reset_timer(raft);
    maybe_await_vote(raft);
    ask_for_votes(raft, RAFT_MESSAGE_VOTE, raft->hard_state.term, order != NULL);
}

static bool has_won(const struct raft *raft)
{
    const uint32_t granted = raft->election.granted, voters = raft->quorum.voters | raft->quorum.outgoing;
    const uint32_t doubting =
        raft->election.doubting | (raft_is_in_doubt(raft) ? raft_quorum_bit(RAFT_SLOT_SELF) : 0);

    return raft_quorum_is_reached(&raft->quorum, (voters & ~granted) == 0 ? granted : granted & ~doubting);
}

static void maybe_win_pre_vote(struct raft *raft)
{
    raft_assert(raft->role == RAFT_PRE_CANDIDATE);
    if (has_won(raft)) {
        campaign(raft, NULL);
    } else if (raft_quorum_is_lost(&raft->quorum, raft->election.refused)) {
        raft_become_follower(raft, raft->hard_state.term);
    }
}

static void maybe_win_vote(struct raft *raft)
{
    raft_assert(raft->role == RAFT_CANDIDATE);
    if (has_won(raft) && raft_hard_state_is_durable(raft)) {
        raft_become_leader(raft);
    } else if (raft_quorum_is_lost(&raft->quorum, raft->election.refused)) {
        raft_become_follower(raft, raft->hard_state.term);
    }
}

/* Thesis 9.6: asks first, and raises the term only when the election could be won. */
static void pre_campaign(struct raft *raft)
{
    raft_become_pre_candidate(raft);
    raft_election_reset_timer(raft);
    ask_for_votes(raft, RAFT_MESSAGE_PRE_VOTE, raft->hard_state.term + 1, false);
    maybe_win_pre_vote(raft); /* a single voter wins at once */
}

/* Asks again those who have not granted yet; grants stay, or a delay shorter than the round trip
 * would forget each answer before the next comes. The election timeout starts afresh. */
static void pre_campaign_again(struct raft *raft)
{
    raft_assert(raft->election.hurried);
    if (raft->role != RAFT_PRE_CANDIDATE) {
        pre_campaign(raft);
        return;
    }
    raft->election.refused = 0;
    ask_for_votes(raft, RAFT_MESSAGE_PRE_VOTE, raft->hard_state.term + 1, false);
}

/* Neither with a disk that hangs (pitfall 16), nor without a vote or a state. */
static bool could_lead(const struct raft *raft)
{
    return !raft_disk_is_stalled(raft) && !raft->lacks_state && raft_configuration_may_campaign(raft);
}

/* A leader serves nobody before it has applied again what it had applied before its start. After all nodes
 * were killed, each has another part of its log to apply, and the one with the least should lead. */
static bool gives_way(const struct raft *raft)
{
    return raft->log.applied < raft->election.backlog_end &&
           raft->now_ms < raft->election.gives_way_until_ms && !raft_configuration_is_alone(raft);
}

void raft_election_tick(struct raft *raft)
{
    raft_assert(raft->role != RAFT_LEADER);
    struct raft_election *election = &raft->election;
    bool timed_out = raft->now_ms >= election->deadline_ms;
    bool hurry_due = raft->now_ms >= election->hurry_deadline_ms;
    if (timed_out && raft->leader != RAFT_NODE_NONE) {
        raft_forget_leader(raft);
        raft_election_hurry(raft); /* the others may wait for the leader a moment longer, and not listen */
    }
    if (hurry_due) {
        election->hurry_deadline_ms = raft->now_ms + random_delay(raft);
    }
    if (!could_lead(raft)) {
        if (!raft_configuration_may_campaign(raft)) {
            raft_election_calm(raft); /* a snapshot may have taken it out in the middle of a hurry */
        }
        if (timed_out) {
            raft_election_reset_timer(raft);
        }
        return;
    }
    if (timed_out && gives_way(raft)) {
        election->deadline_ms =
            raft->now_ms + 1 +
            raft_random_below(&raft->random, raft->config.election_timeout_ms / GIVE_WAY_PARTS + 1);
    } else if (timed_out) {
        pre_campaign(raft);
    } else if (hurry_due) {
        pre_campaign_again(raft);
    }
}

void raft_election_campaign_by_force(struct raft *raft, const struct raft_message *order)
{
    raft_assert(raft->role != RAFT_LEADER);
    if (could_lead(raft)) {
        campaign(raft, order);
    }
}

void raft_election_on_persisted(struct raft *raft)
{
    if (raft->role != RAFT_CANDIDATE || !raft_hard_state_is_durable(raft)) {
        return;
    }
    raft_assert(raft->hard_state.vote == raft->config.id);
    raft->election.granted |= raft_quorum_bit(RAFT_SLOT_SELF); /* counts if it is a voter */
    maybe_win_vote(raft);
}

void raft_election_on_leader_unreachable(struct raft *raft)
{
    raft_assert(raft->role == RAFT_FOLLOWER);
    raft_assert(raft->leader != RAFT_NODE_NONE);
    raft_forget_leader(raft);
    raft_election_hurry(raft);
    raft->election.link_broke = raft->election.hurried;
}

/* A leader that an answer unseats may have met a candidate that came too late. Its followers would wait for
 * it. A follower that is asked to vote has missed the leader too, and may be the only one who can win. */
void raft_election_on_newer_term(struct raft *raft, const struct raft_message *message)
{
    bool is_answer =
        message->type == RAFT_MESSAGE_APPEND_RESPONSE || message->type == RAFT_MESSAGE_HEARTBEAT_RESPONSE;
    bool is_election = message->type == RAFT_MESSAGE_VOTE && !message->force;
    bool hurries = raft->role == RAFT_LEADER ? is_answer : is_election && raft->leader != RAFT_NODE_NONE;
    raft_become_follower(raft, message->term);
    if (hurries) {
        raft_election_hurry(raft);
    }
}

void raft_election_maybe_note_leader_gone(struct raft *raft, const struct raft_message *message)
{
    if (message->from != raft->term_leader || raft->role == RAFT_LEADER) {
        return;
    }
    /* A leader neither asks for votes nor grants them: it ignores who asks. */
    bool asks = message->type == RAFT_MESSAGE_PRE_VOTE && message->term > raft->hard_state.term;
    bool grants = message->type == RAFT_MESSAGE_PRE_VOTE_RESPONSE && !message->reject &&
                  message->term == raft->hard_state.term + 1;
    if (!asks && !grants) {
        return;
    }
    raft->term_leader_gone = true;
    if (raft->leader != RAFT_NODE_NONE) {
        raft_forget_leader(raft);
        raft_election_hurry(raft);
    }
}

/* ---- answers to others ----------------------------------------------------------------------- */

/* Who may vote is decided by the candidate's configuration, not by the voter's (thesis 4.1): a voter looks
 * at log and term only, be the candidate a stranger to it. Thesis 4.2.3: a server that hears from a current
 * leader does not vote. */
static bool is_sticky(const struct raft *raft)
{
    if (raft->role == RAFT_LEADER) {
        return true; /* check-quorum keeps this honest */
    }
    return raft->leader != RAFT_NODE_NONE &&
           raft->now_ms - raft->leader_contact_ms < raft->config.election_timeout_ms;
}

bool raft_election_is_ignored(const struct raft *raft, const struct raft_message *message)
{
    raft_assert(message->type == RAFT_MESSAGE_PRE_VOTE || message->type == RAFT_MESSAGE_VOTE);
    /* Who is behind in terms gets an answer, or it would never learn (pitfall 15). */
    if (message->term < raft->hard_state.term || message->force) {
        return false;
    }
    return is_sticky(raft);
}

static bool could_vote_for(const struct raft *raft, raft_node_id candidate)
{
    raft_node_id vote = raft->hard_state.vote;
    return vote == candidate || (vote == RAFT_NODE_NONE && raft->leader == RAFT_NODE_NONE);
}

/* Of two nodes that grant each other's pre-vote, exactly one has the better claim. */
static bool has_better_claim(const struct raft *raft, const struct raft_message *rival)
{
    struct raft_entry_id last = raft_log_last(&raft->log);
    return rival->log.term == last.term && rival->log.index == last.index && raft->config.id < rival->from;
}

/* A hurried node gives way to one that it has granted a pre-vote. If both went on, they would split the vote.
 * It does so once in a term: the other may not hear any answer, and ask for ever. */
static void maybe_yield(struct raft *raft, const struct raft_message *rival)
{
    struct raft_election *election = &raft->election;
    if (!election->hurried || election->has_yielded ||
        (raft->role == RAFT_PRE_CANDIDATE && has_better_claim(raft, rival))) {
        return;
    }
    if (raft->role == RAFT_PRE_CANDIDATE) {
        raft_become_follower(raft, raft->hard_state.term);
    }
    uint64_t until_ms = raft->now_ms + hurry_scale_ms(raft) + random_delay(raft);
    election->has_yielded = true;
    election->hurry_deadline_ms =
        until_ms > election->hurry_deadline_ms ? until_ms : election->hurry_deadline_ms;
}

static void fill_answer(const struct raft *raft, struct raft_message *response, bool grant,
                        struct raft_entry_id last)
{
    response->force = grant && raft_doubt_weakens_vote(raft, last);
    response->reject = !grant || response->force;
}

void raft_election_on_pre_vote(struct raft *raft, const struct raft_message *message)
{
    uint64_t term = raft->hard_state.term;
    bool may = message->term > term || (message->term == term && could_vote_for(raft, message->from));
    bool grant = may && raft_log_is_up_to_date(&raft->log, message->log);
    struct raft_message response = raft_new_message(raft, RAFT_MESSAGE_PRE_VOTE_RESPONSE, message->from);
    fill_answer(raft, &response, grant, message->log);
    if (grant) {
        response.term = message->term; /* of the election that it would vote in */
        maybe_yield(raft, message);
    }
    raft_send(raft, &response);
}

void raft_election_on_vote(struct raft *raft, const struct raft_message *message)
{
    raft_assert(message->term <= raft->hard_state.term);
    bool grant = message->term == raft->hard_state.term && could_vote_for(raft, message->from) &&
                 raft_log_is_up_to_date(&raft->log, message->log);
    if (grant) {
        raft_assert(raft->role != RAFT_LEADER && raft->role != RAFT_CANDIDATE);
        if (raft->role == RAFT_PRE_CANDIDATE) {
            raft_become_follower(raft, raft->hard_state.term);
        }
        if (raft->hard_state.vote != message->from) {
            raft->hard_state.vote = message->from;
            raft->hard_state_dirty = true;
        }
        raft_election_reset_timer(raft); /* thesis 3.4 */
        maybe_await_vote(raft);
    }
    struct raft_message response = raft_new_message(raft, RAFT_MESSAGE_VOTE_RESPONSE, message->from);
    fill_answer(raft, &response, grant, message->log);
    response.lease_ms = grant ? raft_lease_left_ms(raft) : 0;
    raft_send(raft, &response);
}

/* Counts an answer; false if this node has answered already. */
static bool count_answer(struct raft *raft, const struct raft_message *message)
{
    uint32_t bit = raft_quorum_bit(raft_find_slot(raft, message->from));
    if (((raft->election.granted | raft->election.refused) & bit) != 0) {
        return false;
    }
    if (raft_message_refuses(message)) {
        raft->election.refused |= bit;
    } else {
        raft->election.doubting |= message->reject ? bit : 0;
        raft->election.granted |= bit;
    }
    return true;
}

void raft_election_on_pre_vote_response(struct raft *raft, const struct raft_message *message)
{
    uint64_t answered_term = raft->hard_state.term + (raft_message_refuses(message) ? 0 : 1);
    if (raft->role != RAFT_PRE_CANDIDATE || message->term != answered_term) {
        return;
    }
    if (count_answer(raft, message)) {
        maybe_win_pre_vote(raft);
    }
}

void raft_election_on_vote_response(struct raft *raft, const struct raft_message *message)
{
    if (raft->role != RAFT_CANDIDATE || message->term != raft->hard_state.term) {
        return;
    }
    if (!count_answer(raft, message)) {
        return;
    }
    if (raft_message_refuses(message)) {
        maybe_repeat_soon(raft);
    }
    raft_lease_on_vote(raft, message);
    maybe_win_vote(raft);
}

void raft_election_check_invariants(const struct raft *raft)
{
    const struct raft_election *election = &raft->election;
    uint32_t slots = (uint32_t)((UINT64_C(1) << raft->slots_count) - 1);
    raft_assert((election->granted & election->refused) == 0);
    raft_assert(((election->granted | election->refused) & ~slots) == 0);
    raft_assert(!election->hurried || (raft->leader == RAFT_NODE_NONE && raft->role != RAFT_LEADER));
    raft_assert(election->hurried || (!election->link_broke && !election->has_yielded));
    raft_assert(election->hurried == (election->hurry_deadline_ms != RAFT_NEVER_MS));
    raft_assert(raft->role == RAFT_PRE_CANDIDATE || raft->role == RAFT_CANDIDATE ||
                (election->granted | election->refused) == 0);
    raft_assert(raft->role != RAFT_CANDIDATE || raft->hard_state.vote == raft->config.id);
}
