/* raft_lease.c: see raft_lease.h. */
#include "raft_lease.h"

#include "minimum.h"
#include "raft_internal.h"

#include <string.h>

enum {
    WANTED_MS = 1000, /* after the last read */
    RENEW_PARTS = 3,  /* of a lease: so often it is renewed */
    ROUNDING_MS = 3,  /* three clocks count whole milliseconds */
};

static uint64_t with_margin(uint64_t ms)
{
    return ms == 0 ? 0 : ms + ms / 4 + ROUNDING_MS;
}

static uint32_t left_until(const struct raft *raft, uint64_t until_ms)
{
    return until_ms <= raft->now_ms
               ? 0
               : (uint32_t)min_u64(until_ms - raft->now_ms, with_margin(raft->config.lease_ms_max));
}

void raft_lease_init(struct raft *raft)
{
    if (raft->hard_state.term > 0) {
        raft->lease.given_until_ms = raft->now_ms + with_margin(raft->config.lease_ms_max);
    }
}

void raft_lease_end(struct raft *raft)
{
    memset(raft->lease.rounds, 0, sizeof raft->lease.rounds);
    raft->lease.wanted_until_ms = 0;
    for (uint32_t i = 0; i < raft->slots_count; i++) {
        raft->progress[i].lease_until_ms = 0;
    }
}

/* ---- the leader ------------------------------------------------------------------------------ */

bool raft_lease_holds(struct raft *raft, uint32_t wanted_ms, uint64_t now_ms)
{
    struct raft_lease *lease = &raft->lease;
    raft_assert(now_ms >= raft->now_ms && wanted_ms > 0 && wanted_ms <= raft->config.lease_ms_max);
    if (raft->role != RAFT_LEADER || lease->is_given_up || raft->log.commit < raft->noop_index ||
        raft_configuration_is_alone(raft) || (raft->quorum.voters & raft_quorum_bit(RAFT_SLOT_SELF)) == 0) {
        return false;
    }
    lease->wanted_ms = wanted_ms;
    lease->wanted_until_ms = raft->now_ms + WANTED_MS;
    uint64_t until_ms[RAFT_SLOTS_MAX] = {[RAFT_SLOT_SELF] = RAFT_NEVER_MS};
    for (uint32_t i = 1; i < raft->slots_count; i++) {
        until_ms[i] = raft->progress[i].lease_until_ms;
    }
    return now_ms < raft_quorum_value(&raft->quorum, until_ms);
}

void raft_lease_on_round(struct raft *raft, uint64_t round)
{
    struct raft_lease *lease = &raft->lease;
    if (raft->now_ms < lease->wanted_until_ms) {
        lease->asked_ms = raft->now_ms;
        lease->rounds[round % RAFT_LEASE_ROUNDS] =
            (struct raft_lease_round){round, raft->now_ms + lease->wanted_ms, lease->wanted_ms};
    }
}

uint32_t raft_lease_asked_ms(const struct raft *raft, uint64_t round)
{
    const struct raft_lease_round *asked = &raft->lease.rounds[round % RAFT_LEASE_ROUNDS];
    return asked->round == round ? asked->length_ms : 0;
}

void raft_lease_on_answer(struct raft *raft, uint32_t slot, uint64_t round)
{
    const struct raft_lease_round *asked = &raft->lease.rounds[round % RAFT_LEASE_ROUNDS];
    uint64_t *until_ms = &raft->progress[slot].lease_until_ms;
    *until_ms = asked->round == round ? max_u64(*until_ms, asked->until_ms) : *until_ms;
}

uint64_t raft_lease_renew_ms(const struct raft *raft)
{
    const struct raft_lease *lease = &raft->lease;
    const uint64_t due_ms = lease->asked_ms + 1 + lease->wanted_ms / RENEW_PARTS;
    return max_u64(due_ms, raft->now_ms) < lease->wanted_until_ms ? due_ms : RAFT_NEVER_MS;
}

uint32_t raft_lease_give_up(struct raft *raft)
{
    raft->lease.is_given_up = true;
    raft_lease_end(raft);
    return left_until(raft, raft->lease.waits_until_ms);
}

/* ---- the others ------------------------------------------------------------------------------ */

void raft_lease_give(struct raft *raft, const struct raft_message *message)
{
    raft->lease.given_until_ms =
        max_u64(raft->lease.given_until_ms, raft->now_ms + with_margin(message->lease_ms));
}

uint32_t raft_lease_left_ms(const struct raft *raft)
{
    return left_until(raft, raft->lease.given_until_ms);
}

void raft_lease_on_campaign(struct raft *raft, const struct raft_message *order)
{
    struct raft_lease *lease = &raft->lease;
    lease->is_given_up = false;
    lease->is_successor = order != NULL;
    /* A leader that is no voter takes no lease, so a single voter has given none. */
    const uint32_t ms = order != NULL                       ? order->lease_ms
                        : raft_configuration_is_alone(raft) ? 0
                                                            : raft_lease_left_ms(raft);
    lease->waits_until_ms = ms == 0 ? 0 : raft->now_ms + ms;
}

void raft_lease_on_vote(struct raft *raft, const struct raft_message *vote)
{
    struct raft_lease *lease = &raft->lease;
    if (!lease->is_successor && vote->lease_ms > 0) {
        lease->waits_until_ms = max_u64(lease->waits_until_ms, raft->now_ms + vote->lease_ms);
    }
}
