/* returning_clients.c: whether the next entry waits for clients that were just answered.
 *
 * Most of them send their next command at once. An entry that left in that moment would have only the
 * commands of the other clients. From then on two groups of clients would take turns, with entries half as
 * large, and each entry costs a commit on every node. So the loop looks at the sockets again, with short
 * pauses, until nearly as many commands have come as writes were answered, or several turns in a row have
 * brought none. The wait makes 1.3 times as many SETs with 10 clients, and 1.1 times with 50 (measured).
 */
#include "returning_clients.h"

#include "apply.h"
#include "batch.h"
#include "replica_state.h"

enum {
    LARGE_BYTES = 256 * 1024, /* such an entry is worth a commit of its own, and takes long to apply */
    TURNS_PER_IDLE_TURN = 15, /* in all, for each one that may bring nothing */
    BEFORE_EXEC_MAX = 4,      /* requests of each client, in the mean */
    LATE_PART = 50,           /* one command in so many is not waited for */
};

static bool is_large(const struct batch *batch)
{
    return batch_commands_bytes(batch) >= LARGE_BYTES;
}

/* Whether clients are answered in this turn. One client alone is not waited for: its next command leaves when
 * it comes. */
static bool are_answered_now(struct replica *replica)
{
    const struct batch *answered = replica->batches->in_flight.first;
    return answered != NULL && answered->id.index <= raft_get_commit(replica->raft) && !is_large(answered) &&
           (answered->waiters_count > 1 || replica->batches->unsealed.first != NULL) && !apply_waits(replica);
}

static uint32_t count_answered(const struct replica *replica)
{
    uint32_t count = 0;
    for (const struct batch *batch = replica->batches->in_flight.first;
         batch != NULL && batch->id.index <= raft_get_commit(replica->raft); batch = batch->next) {
        count += batch->clients_writes;
    }
    return count;
}

static bool may_wait(const struct replica *replica)
{
    const struct batch *next = replica->batches->unsealed.first;
    return replica->options.gather_idle_turns > 0 && replica_leads(replica) &&
           (next == NULL || (next->next == NULL && !is_large(next)));
}

void returning_clients_tick(struct replica *replica)
{
    struct returning_clients *returning = replica->returning_clients;
    const uint64_t arrived = returning->arrived;
    if (!may_wait(replica)) {
        returning->are_awaited = false;
    } else if (returning->are_awaited) {
        const uint32_t idle_turns_max = replica->options.gather_idle_turns;
        returning->turns++;
        returning->idle_turns = arrived > returning->arrived_before ? 0 : returning->idle_turns + 1;
        returning->arrived_before = arrived;
        returning->are_awaited = arrived < returning->arrived_when_back &&
                                 returning->idle_turns < idle_turns_max &&
                                 returning->turns < idle_turns_max * TURNS_PER_IDLE_TURN;
    } else if (are_answered_now(replica)) {
        returning->are_awaited = true;
        returning->turns = returning->idle_turns = 0;
        returning->arrived_before = arrived;
        const uint32_t answered = count_answered(replica);
        returning->arrived_when_back = arrived + answered - answered / LATE_PART;
        returning->spare =
            replica->options.leader_reads_lease != 0 ? (uint64_t)answered * BEFORE_EXEC_MAX : 0;
    }
}

/* Under a lease such reads are answered at once, so the EXEC comes in time for the next entry. */
void returning_clients_await_exec(struct replica *replica)
{
    struct returning_clients *returning = replica->returning_clients;
    if (returning->spare > 0) {
        returning->spare--;
        returning->arrived_when_back++;
        returning->turns -= returning->turns > 0;
    }
}
