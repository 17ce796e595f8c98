/* repair_log.c: see repair_log.h. */
#include "repair_log.h"

#include "join.h"
#include "membership.h"
#include "repair.h"
#include "repair_sources.h"
#include "replica_state.h"
#include "scrub.h"
#include "successor.h"

#include <inttypes.h>
#include <stdio.h>

/* The node can still write its log, so it helps the cluster until that can do without it. Another node may
 * have found damage at the same time. */
static void maybe_leave_log(struct replica *replica)
{
    const struct replica_scrub *scrub = replica->scrub;

    if (scrub->log.damage != SCRUB_WHOLE || !replica->options.self_repair ||
        replica->repair->awaits_reading || replica->now_ms - scrub->found_ms < REPAIR_NEWS_MS ||
        !repair_sources_are_majority(replica) || !membership_is_settled(replica) ||
        members_find_replacement(&replica->membership->members) != NULL) {
        return;
    }
    successor_hand_over(replica, "damage");
    if (replica_has_fresh_leader(replica)) {
        replica_try_restart(replica, STORAGE_PART_LOG, RESTART_DAMAGED, scrub->log.found.text);
    }
}

void repair_show_wait(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    const char *reason = replica->join->wait_reason;

    if (replica->options.damaged_log != NULL) {
        (void)snprintf(scrub->obstacle.text, sizeof scrub->obstacle.text, "It is not added yet: %s",
                       reason[0] != '\0' ? reason : "no member has answered");
        scrub_note_damage(replica, &scrub->log, SCRUB_WHOLE, replica->options.damaged_log);
        scrub_show_damage(replica);
    }
}

const char *repair_trust_log(struct replica *replica)
{
    if (replica->raft == NULL || !raft_is_in_doubt(replica->raft)) {
        return "this node has no doubt about its log";
    }
    replica_log(replica, REPLICA_LOG_WARNING, "log-trusted", "last=%" PRIu64, raft_last_index(replica->raft));
    raft_end_doubt(replica->raft);
    return NULL;
}

/* The node has its data again, and has replaced its old member. */
static bool is_back(const struct replica *replica)
{
    return repair_has_data_again(replica) && membership_is_settled(replica) &&
           members_find_const(&replica->membership->members, replica->options.node_id)->goal !=
               MEMBER_GOAL_VOTER;
}

void repair_log_tick(struct replica *replica)
{
    struct repair *repair = replica->repair;

    if (repair->is_in_doubt && !raft_is_in_doubt(replica->raft)) {
        repair->is_in_doubt = false;
        repair->ends_doubt = true;
        replica_log(replica, REPLICA_LOG_INFO, "doubt-ended", "last=%" PRIu64,
                    raft_last_index(replica->raft));
    }
    if (replica->options.has_old_files && repair->step == REPAIR_NONE && is_back(replica)) {
        replica->options.has_old_files = false;
        replica->io.remove_old_files(replica->io.context);
        replica_log(replica, REPLICA_LOG_WARNING, "repaired", "part=log");
    }
    if (replica->now_ms - repair->unread_ms > 2 * (uint64_t)SUSPICION_PAUSE_MS) {
        repair->blocked_since_ms = 0;
    }
    maybe_leave_log(replica);
}
