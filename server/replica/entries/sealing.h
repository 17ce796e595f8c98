/* sealing.h: when a batch becomes an entry, and when followers hear that it is committed. */
#ifndef SEALING_H
#define SEALING_H

struct replica;

/* Proposes the batches that may leave now. */
void sealing_propose(struct replica *replica);
/* The same for the first batch alone. There is one. */
void sealing_propose_first(struct replica *replica);

#endif
