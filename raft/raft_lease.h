/* raft_lease.h: reads without a round, for as long as no other leader can serve anybody (thesis 6.4.1).
 *
 * Followers vote as they always do. It is the next leader who waits:
 * - A round may ask for a lease. When a majority has answered it, the leader has the lease, counted from the
 *   start of the round.
 * - A vote says how much is left of the leases that the voter has given. A node that starts may have given
 *   the longest one just before.
 * - The winner commits nothing until the longest of these, and of its own, has passed. So it serves no read.
 * - A leader that hands over takes no lease for the rest of its term. Its successor waits only for what the
 *   leader itself still waits for.
 * - A change of members ends the lease: other majorities count then.
 *
 * Whoever gives a lease adds a quarter. So all clocks may run up to a tenth too fast or too slow.
 */
#ifndef RAFT_LEASE_H
#define RAFT_LEASE_H

#include "raft.h"

enum { RAFT_LEASE_ROUNDS = 128 }; /* an answer to an older round gives no lease */

struct raft_lease {
    uint64_t given_until_ms; /* to any leader */
    uint64_t waits_until_ms; /* candidate and leader: for the leases of earlier leaders; 0: for none */
    bool is_successor;       /* of a leader that has handed over */

    /* Leader: */
    uint32_t wanted_ms;       /* how long a lease each round asks for, ... */
    uint64_t wanted_until_ms; /* ... until then */
    uint64_t asked_ms;        /* when the last of these began */
    bool is_given_up;         /* for this term */
    struct raft_lease_round {
        uint64_t round, until_ms;
        uint32_t length_ms;
    } rounds[RAFT_LEASE_ROUNDS];
};

void raft_lease_init(struct raft *raft);
/* Its role or its members have changed. */
void raft_lease_end(struct raft *raft);

/* Leader: a round has begun; how long a lease its messages ask for (0: none); a follower has answered it. */
void raft_lease_on_round(struct raft *raft, uint64_t round);
uint32_t raft_lease_asked_ms(const struct raft *raft, uint64_t round);
void raft_lease_on_answer(struct raft *raft, uint32_t slot, uint64_t round);
/* Leader: when a round has to begin, so that the lease goes on. */
uint64_t raft_lease_renew_ms(const struct raft *raft);
/* Leader: it hands over. Returns how long its successor has to wait. */
uint32_t raft_lease_give_up(struct raft *raft);

/* Follower: it answers the round of this message. */
void raft_lease_give(struct raft *raft, const struct raft_message *message);
/* For a vote. */
uint32_t raft_lease_left_ms(const struct raft *raft);
/* Candidate. `order`: the TIMEOUT_NOW that has made it one, or NULL. */
void raft_lease_on_campaign(struct raft *raft, const struct raft_message *order);
void raft_lease_on_vote(struct raft *raft, const struct raft_message *vote);

#endif
