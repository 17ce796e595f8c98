/* read_rounds.h: reads that wait for a read index (thesis 6.4).
 *
 * The reads that arrive in a turn share one *round*: at the end of the turn, one read index is asked for.
 * Each has an id that is never used again (pitfall 2), and answers only the reads that arrived before it.
 * When the round is confirmed and its index is applied, reads.c serves its reads. If it fails, because the
 * leader changed or did not answer, its reads go back to their clients' queues. Reads may be tried again
 * until their time is over.
 */
#ifndef READ_ROUNDS_H
#define READ_ROUNDS_H

#include "raft.h"
#include "read_run.h"

struct reader_list {
    struct reader *readers;          /* one without a client was taken out */
    uint32_t first, count, capacity; /* those before `first` were served */
};

void reader_list_append(struct reader_list *list, struct reader reader);
/* Ends the slot of a client that is gone. True: there is nothing more to do for it. */
bool reader_drop_if_closed(struct replica *replica, struct reader reader);
/* All go back to their clients' queues. Those of clients that are gone end. */
void reader_list_requeue(struct replica *replica, struct reader_list *list);

void read_rounds_add(struct replica *replica, struct replica_client *client, uint64_t number);
/* NULL: the request waits in no round. */
struct reader *read_rounds_find(struct replica *replica, const struct replica_client *client,
                                uint64_t number);
/* Once or more in a turn: begins a round for those who have come, if one may begin. */
void read_rounds_ask(struct replica *replica);
void read_rounds_on_result(struct replica *replica, const struct raft_read_result *result);
/* Ends rounds whose entries do not arrive. The Raft core ends those that are not confirmed. */
void read_rounds_expire(struct replica *replica);
void read_rounds_requeue(struct replica *replica);

/* The reads of the oldest round that can be served; NULL: there is none. The round ends when all are taken
 * from its list, and this is called again. */
struct reader_list *read_rounds_next(struct replica *replica);
bool read_rounds_have_next(const struct replica *replica);

#endif
