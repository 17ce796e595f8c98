/* link_time.c: see link_time.h. */
#include "link_time.h"

#include "membership.h"
#include "minimum.h"
#include "replica_state.h"
#include "statistics.h"

enum {
    LONG_US = 300,
    MINUTE_MS = 60 * 1000,
    CHANGE_US = 2000, /* more than an idle machine needs to wake up */
    CHANGE_ROUNDS = 4,
};

static void forget(struct link_time *link)
{
    link->least_us[0] = link->least_us[1] = link->minute_end_ms = 0;
    link->slow_count = 0;
}

/* No load explains rounds that are slow while nothing else is in flight. */
static void look_for_change(struct replica *replica, uint64_t us)
{
    struct link_time *link = replica->link_time;

    if (us < 2 * link_time_round_trip_us(replica) + CHANGE_US) {
        link->slow_count = 0;
    } else if (link->was_idle && ++link->slow_count == CHANGE_ROUNDS) {
        forget(link);
    }
}

/* A minute without rounds does not count, so an idle follower keeps what it knows. */
static void note_round(struct replica *replica, uint64_t us)
{
    struct link_time *link = replica->link_time;
    statistics_note_stage(replica, STAGE_READ_INDEX, us * 1000);
    look_for_change(replica, us);
    if (replica->now_ms >= link->minute_end_ms) {
        link->minute_end_ms = replica->now_ms + MINUTE_MS;
        link->least_us[1] = link->least_us[0] == 0 ? us : link->least_us[0];
        link->least_us[0] = us;
    }
    link->least_us[0] = min_u64(link->least_us[0], us);
}

void link_time_follow(struct replica *replica)
{
    struct link_time *link = replica->link_time;
    const struct raft_rounds rounds = raft_get_rounds(replica->raft);
    if (link->term != raft_get_term(replica->raft) || link->leader != raft_leader(replica->raft) ||
        link->members_index != membership_index(replica)) {
        forget(link);
        link->members_index = membership_index(replica);
        link->term = raft_get_term(replica->raft);
        link->leader = raft_leader(replica->raft);
        link->seen_round = rounds.begun;
        link->timed_round = 0;
    }
    if (link->timed_round != 0 && rounds.confirmed >= link->timed_round) {
        note_round(replica, max_u64(1, replica_now_us(replica) - link->timed_since_us));
        link->timed_round = 0;
    }
    if (link->timed_round == 0 && rounds.begun > link->seen_round) {
        link->timed_round = rounds.begun;
        link->was_idle =
            replica->pending_bytes == 0 && raft_get_commit(replica->raft) == raft_last_index(replica->raft);
        link->timed_since_us = replica_now_us(replica);
    }
    link->seen_round = rounds.begun;
}

uint64_t link_time_round_trip_us(const struct replica *replica)
{
    return min_u64(replica->link_time->least_us[0], replica->link_time->least_us[1]);
}

bool link_time_is_long(const struct replica *replica)
{
    return link_time_round_trip_us(replica) > LONG_US;
}

bool link_time_allows_next(struct replica *replica, uint64_t last_us)
{
    if (!link_time_is_long(replica)) {
        return false;
    }
    const uint64_t due_us = last_us + link_time_round_trip_us(replica) / LINK_TIME_FACTOR;
    if (replica_now_us(replica) >= due_us) {
        return true;
    }
    replica->link_time->due_ms = min_u64(link_time_deadline_ms(replica), (due_us + 999) / 1000);
    return false;
}

uint64_t link_time_deadline_ms(const struct replica *replica)
{
    return replica->link_time->due_ms > replica->now_ms ? replica->link_time->due_ms : UINT64_MAX;
}
