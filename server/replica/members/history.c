/* history.c: what the members did in each of the last seconds, added up.
 *
 * Each member says after each second what it did in it. Its word takes some time, so a second is shown when
 * the next one has ended. A member that has said nothing until then is not counted. If it may have
 * answered requests, the second is unknown: the sum of the others would pass for that of the cluster.
 */
#include "history.h"

#include "peers.h"
#include "replica_state.h"
#include "told_times.h"
#include "verdicts.h"

#include <assert.h>
#include <string.h>

void history_add(struct history *history, uint64_t second, uint64_t node_id, const struct bus_vitals *vitals)
{
    struct history_sum *sum = &history->sums[second % HISTORY_SUMS];
    assert(second >= history->shown_seconds);
    if (sum->second != second) { /* what an older one left there when this node stood still */
        *sum = (struct history_sum){.second = second};
    }
    if (sum->members == NODE_VIEW_MEMBERS_MAX) {
        return;
    }
    sum->ids[sum->members++] = node_id;
    sum->reads += vitals->reads.per_second;
    sum->writes += vitals->writes.per_second;
    told_times_add(&sum->read_times, vitals->reads.times);
    told_times_add(&sum->write_times, vitals->writes.times);
}

static bool has_counted(const struct history_sum *sum, uint64_t node_id)
{
    for (uint32_t i = 0; i < sum->members; i++) {
        if (sum->ids[i] == node_id) {
            return true;
        }
    }
    return false;
}

/* This node does not hear it, but another member does. So it runs, and it may get requests at any time. */
static bool is_heard_elsewhere(const struct replica *replica, const struct peer *peer)
{
    const struct heard_condition *all = replica->verdicts->heard;
    for (const struct heard_condition *heard = all; heard < all + PEERS_MAX; heard++) {
        for (uint32_t i = 0; heard->process_id != 0 && i < heard->condition.links_count; i++) {
            const struct member_link *link = &heard->condition.links[i];
            if (link->node_id == peer->member.node_id && link->is_open &&
                replica->now_ms - heard->heard_ms + link->silent_ms <= MEMBER_LINK_SILENCE_MS_MAX) {
                return replica->now_ms - peer->heard_ms > MEMBER_LINK_SILENCE_MS_MAX + HISTORY_SECOND_MS;
            }
        }
    }
    return false;
}

/* A member that was answering requests is taken to go on until it has failed. Without a leader, this node may
 * be the one that is cut off. */
static bool is_whole(const struct replica *replica, const struct history_sum *sum)
{
    const uint64_t leader_id = replica->raft == NULL ? 0 : raft_leader(replica->raft);
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        const struct node_view_vitals *said = &peer->vitals.said;
        if (peer->standing != PEER_MEMBER || has_counted(sum, peer->member.node_id)) {
            continue;
        }
        if (leader_id == 0 || leader_id == peer->member.node_id || peer->is_self ||
            is_heard_elsewhere(replica, peer) ||
            (said->reads_per_second + said->writes_per_second > 0 && !peers_has_failed(replica, peer))) {
            return false;
        }
    }
    return true;
}

static void append(struct node_view_history *shown, const struct node_view_second *second)
{
    if (shown->count == NODE_VIEW_SECONDS_MAX) {
        shown->count--;
        memmove(shown->seconds, shown->seconds + 1, shown->count * sizeof *second);
    }
    shown->seconds[shown->count++] = *second;
}

void history_show(struct replica *replica, uint64_t second, uint64_t wall_clock_ms)
{
    struct history *history = replica->history;
    if (second > history->shown_seconds + NODE_VIEW_SECONDS_MAX + HISTORY_SUMS) {
        /* This node stood still for a long time. All that was shown would be forgotten one by one. */
        history->shown_seconds = second - NODE_VIEW_SECONDS_MAX - HISTORY_SUMS;
    }
    while (history->shown_seconds < second) {
        struct history_sum *sum = &history->sums[history->shown_seconds % HISTORY_SUMS];
        struct node_view_second shown = {0};
        if (sum->members > 0 && sum->second == history->shown_seconds && is_whole(replica, sum)) {
            shown = (struct node_view_second){
                .known = true,
                .members = sum->members,
                .reads = sum->reads,
                .writes = sum->writes,
                .read_p99_us = told_times_p99_us(&sum->read_times),
                .write_p99_us = told_times_p99_us(&sum->write_times),
            };
        }
        if (sum->second <= history->shown_seconds) {
            memset(sum, 0, sizeof *sum);
        }
        if (shown.known || history->shown.count > 0) {
            append(&history->shown, &shown);
        }
        history->shown_seconds++;
    }
    history->shown.end_ms = wall_clock_ms;
}
