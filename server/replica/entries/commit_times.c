/* commit_times.c: measures the time from the proposal of an entry until a majority has it on disk.
 *
 * One entry is measured at a time, so that an entry costs next to nothing.
 */
#include "commit_times.h"

#include "replica_state.h"
#include "statistics.h"

void commit_times_begin(struct replica *replica, struct raft_entry_id id)
{
    struct statistics *statistics = replica->statistics;
    if (statistics->proposed.index == 0) {
        statistics->proposed = id;
        statistics->proposed_ns = statistics_clock_ns(replica);
    }
}

void commit_times_tick(struct replica *replica)
{
    struct statistics *statistics = replica->statistics;
    if (statistics->proposed.index == 0) {
        return;
    }
    if (raft_get_term(replica->raft) != statistics->proposed.term) {
        statistics->proposed.index = 0; /* it may be lost */
    } else if (raft_get_commit(replica->raft) >= statistics->proposed.index) {
        time_histogram_add(&statistics->commit_times, statistics_clock_ns(replica) - statistics->proposed_ns,
                           1);
        statistics->proposed.index = 0;
    }
}
