/* clocks.c: log time, the wall clock, and the clocks of the members.
 *
 * *Log time* decides when durations are over. It moves evenly, never back, and does not follow changes of a
 * clock. The leader stamps entries with its monotonic clock plus the difference to log time that it found
 * when it took over.
 *
 * The *wall clock* decides when moments have come. It is log time plus an offset, which is a part of the map.
 * When the clock was set, the leader changes the offset through the log (kvd.clock).
 *
 * A new leader must know log time. Followers hear it from the leader, as soon as the leader knows it and then
 * every second, and continue it with their own monotonic clocks. A node that has just started hears it from
 * any node that knows it.
 *
 * If all nodes were stopped, nobody knows it, and time has passed by the wall clock. So the new leader stamps
 * its first entries with wall clock time, and each node subtracts the offset when it applies them. The leader
 * does not need to know the offset, which may still change in entries that it has not applied. When it has
 * applied all entries of earlier terms, it knows log time.
 *
 * Until COMMAND_RULES_VERSION_OF_DURATIONS is in force, there is no separate log time: it is the wall clock,
 * and the offset is 0.
 */
#include "clocks.h"

#include "entry_codec.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"

#include "command.h"

#include <stdlib.h>

#define LOG_TIME_MS_MAX (UINT64_C(1) << 48)

enum { SAID_AGAIN_MS = 500 }; /* the leader tells its log time every second */

/* For median_offset_ms(): the clock to prefer. */
#define OWN_CLOCK     0
#define EARLIER_CLOCK (-(INT64_C(1) << 60))

/* Log time goes by the clocks that come with Raft's messages: of the followers, only the leader hears. People
 * are told by what members say of themselves, too (vitals.c). */
enum audience { FOR_LOG_TIME, FOR_PEOPLE };

/* How far the peer's clock is ahead of ours. Its clock is continued from the last message, ours is as it is
 * now. So a jump of our clock is noticed at once, before anything is stamped with it. False: not known. */
static bool find_offset(const struct replica *replica, const struct peer *peer, enum audience audience,
                        int64_t *offset_ms)
{
    const bool is_told = audience == FOR_PEOPLE && peer->vitals.said.known;
    const int64_t ahead_ms = is_told ? peer->vitals.clock_ahead_ms : peer->clock_ahead_ms;
    *offset_ms = peer->is_self ? 0 : ahead_ms - (int64_t)(replica->wall_clock_ms - replica->now_ms);
    return peer->is_self || peer->clock_known || is_told;
}

static int compare_offsets(const void *a, const void *b)
{
    int64_t left = *(const int64_t *)a;
    int64_t right = *(const int64_t *)b;
    return (left > right) - (left < right);
}

/* The median of the members' clocks, ours included, as an offset from ours. If their number is even, the one
 * of the two middle clocks that is nearer to `near_ms` counts. */
static int64_t median_offset_ms(const struct replica *replica, enum audience audience, int64_t near_ms)
{
    int64_t offsets[PEERS_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        const bool counts = peer->is_self || peer->standing == PEER_MEMBER; /* away or not */
        count += counts && find_offset(replica, peer, audience, &offsets[count]) ? 1 : 0;
    }
    qsort(offsets, count, sizeof offsets[0], compare_offsets);
    if (count % 2 == 1) {
        return offsets[count / 2];
    }
    int64_t low = offsets[count / 2 - 1];
    int64_t high = offsets[count / 2];
    return near_ms <= low + (high - low) / 2 ? low : high;
}

int64_t clocks_skew_ms(const struct replica *replica)
{
    return -median_offset_ms(replica, FOR_PEOPLE, OWN_CLOCK);
}

int64_t clocks_member_skew_ms(const struct replica *replica, const struct peer *peer)
{
    int64_t offset_ms;
    const bool is_known = find_offset(replica, peer, FOR_PEOPLE, &offset_ms);
    return is_known ? offset_ms - median_offset_ms(replica, FOR_PEOPLE, OWN_CLOCK) : 0;
}

/* Our own clock. If that is too far from the median, the median counts. */
static uint64_t wall_clock_ms(const struct replica *replica, int64_t near_ms)
{
    int64_t offset_ms = median_offset_ms(replica, FOR_LOG_TIME, near_ms);
    if (llabs(offset_ms) <= CLOCK_SKEW_MS_MAX) {
        return replica->wall_clock_ms;
    }
    return replica->wall_clock_ms + (uint64_t)offset_ms;
}

static void maybe_warn(struct replica *replica)
{
    if (replica->now_ms - replica->clocks->warned_ms < CLOCK_WARNING_INTERVAL_MS &&
        replica->clocks->warned_ms != 0) {
        return;
    }
    int64_t skew_ms = clocks_skew_ms(replica);
    if (llabs(skew_ms) > CLOCK_SKEW_MS_MAX) {
        replica->clocks->warned_ms = replica->now_ms;
        replica_log(replica, REPLICA_LOG_WARNING, "clock-skew",
                    "skew_ms=%lld advice=\"this node's clock is far from the members' median; check its time "
                    "service\"",
                    (long long)skew_ms);
    }
}

/* ---- log time ------------------------------------------------------------------------------------ */

static bool knows_durations(const struct replica *replica)
{
    return rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_DURATIONS;
}

/* The wall clock for a node that does not know log time. If two clocks differ, nobody can say which is right.
 * By the earlier one, no lock expires too soon. */
static uint64_t resuming_clock_ms(const struct replica *replica)
{
    return wall_clock_ms(replica, knows_durations(replica) ? EARLIER_CLOCK : OWN_CLOCK);
}

uint64_t clocks_stamp_ms(const struct replica *replica)
{
    const struct clocks *clocks = replica->clocks;
    const struct map_meta *meta = map_get_meta(replica->map);
    const uint64_t now_ms =
        clocks->knows_log_time
            ? replica->now_ms + (uint64_t)clocks->log_time_ahead_ms
            : map_expiry_due_ms(resuming_clock_ms(replica) | MAP_EXPIRY_IS_WALL_CLOCK, meta->clock_offset_ms);
    return now_ms > meta->log_time_ms ? now_ms : meta->log_time_ms;
}

uint64_t clocks_entry_ms(const struct replica *replica)
{
    return replica->clocks->knows_log_time ? clocks_stamp_ms(replica) | ENTRY_CLOCK_IS_LOG_TIME
                                           : resuming_clock_ms(replica);
}

uint64_t clocks_told_ms(const struct replica *replica)
{
    return replica->clocks->knows_log_time ? clocks_stamp_ms(replica) : 0;
}

static void set_log_time(struct replica *replica, uint64_t log_time_ms)
{
    replica->clocks->log_time_ahead_ms = (int64_t)(log_time_ms - replica->now_ms);
    replica->clocks->knows_log_time = true;
}

/* A message that has waited for seconds, as in the socket of a frozen node, has a much earlier time too. But
 * only a leader that really has that time says the same in its next message. */
static bool is_said_again(struct replica *replica, uint64_t said_ms)
{
    struct clocks *clocks = replica->clocks;
    const int64_t ahead_ms = (int64_t)(said_ms - replica->now_ms);
    if (clocks->doubted_ms == 0 || llabs(ahead_ms - clocks->doubted_ahead_ms) >= SAID_AGAIN_MS) {
        clocks->doubted_ms = replica->now_ms;
        clocks->doubted_ahead_ms = ahead_ms;
    }
    return replica->now_ms - clocks->doubted_ms >= SAID_AGAIN_MS;
}

/* Follows the log time of the leader. Each message is late by its time on the way, so one that is later than
 * our own reckoning is nearer to the truth and replaces it. If no message is later for long, our clock is too
 * fast, and each message moves our reckoning back a little. That is more than clocks drift. A much earlier
 * time comes from a leader that took over without knowing our log time. It replaces ours, too. */
void clocks_on_state(struct replica *replica, uint64_t node_id, const struct bus_state *state)
{
    struct clocks *clocks = replica->clocks;
    const uint64_t said_ms = state->log_time_ms;
    if (replica->raft == NULL || said_ms == 0 || said_ms > LOG_TIME_MS_MAX ||
        (clocks->knows_log_time && node_id != raft_leader(replica->raft))) {
        return;
    }
    const uint64_t own_ms = replica->now_ms + (uint64_t)clocks->log_time_ahead_ms;
    const bool is_much_earlier = clocks->knows_log_time && said_ms + CLOCK_DELAY_MS_MAX < own_ms;
    if (is_much_earlier && !is_said_again(replica, said_ms)) {
        return;
    }
    clocks->doubted_ms = 0;
    if (!clocks->knows_log_time || said_ms > own_ms || is_much_earlier) {
        set_log_time(replica, said_ms);
    } else if (said_ms < own_ms) {
        clocks->log_time_ahead_ms--;
    }
}

/* True: this node leads, and has applied all entries of earlier terms. */
static bool leader_has_caught_up(const struct replica *replica)
{
    return replica_leads(replica) && map_get_meta(replica->map)->applied_term == raft_get_term(replica->raft);
}

bool clocks_tick(struct replica *replica)
{
    const struct clocks *clocks = replica->clocks;
    const uint64_t log_time_ms = clocks_stamp_ms(replica);
    const bool knew_it = clocks->knows_log_time;
    if (knew_it ? log_time_ms > replica->now_ms + (uint64_t)clocks->log_time_ahead_ms
                : knows_durations(replica) && leader_has_caught_up(replica)) {
        set_log_time(replica, log_time_ms);
    }
    maybe_warn(replica);
    return clocks->knows_log_time != knew_it;
}

/* ---- the wall clock ------------------------------------------------------------------------------ */

bool clocks_take_offset(struct replica *replica, int64_t *taken_ms)
{
    if (!replica->clocks->knows_log_time || replica->now_ms < replica->clocks->set_next_ms ||
        !leader_has_caught_up(replica)) {
        return false;
    }
    const int64_t before_ms = map_get_meta(replica->map)->clock_offset_ms;
    const uint64_t log_time_ms = clocks_stamp_ms(replica);
    /* If two clocks differ, the one that has decided so far goes on deciding. It is not for the present
     * leader to say that the other one is wrong. */
    const int64_t near_ms = (int64_t)(log_time_ms + (uint64_t)before_ms - replica->wall_clock_ms);
    const int64_t offset_ms = (int64_t)(wall_clock_ms(replica, near_ms) - log_time_ms);
    if (llabs(offset_ms - before_ms) < CLOCK_OFFSET_MS_MIN) {
        return false;
    }
    replica->clocks->set_next_ms = replica->now_ms + CLOCK_LOOK_INTERVAL_MS;
    if (llabs(offset_ms - before_ms) >= CLOCK_SKEW_MS_MAX) {
        replica_log(replica, REPLICA_LOG_INFO, "clock-set", "by_ms=%lld", (long long)(offset_ms - before_ms));
    }
    *taken_ms = offset_ms;
    return true;
}
