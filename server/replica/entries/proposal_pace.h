/* proposal_pace.h: how fast a leader proposes while a checkpoint is written. See proposal_pace.c. */
#ifndef PROPOSAL_PACE_H
#define PROPOSAL_PACE_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* True: the next entry may leave now. */
bool proposal_pace_allows(const struct replica *replica);
/* An entry of so many bytes leaves now. */
void proposal_pace_note(struct replica *replica, uint64_t bytes);
uint64_t proposal_pace_deadline_ms(const struct replica *replica);

#endif
