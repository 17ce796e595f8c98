/* repair.c: see repair.h. */
#include "repair.h"

#include "checkpoint.h"
#include "compaction.h"
#include "membership.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "report.h"
#include "scrub.h"
#include "snapshot.h"
#include "successor.h"

#include <inttypes.h>

enum {
    REPAIR_LOOK_MS = 50,
    REPAIR_SOURCE_MS = 10 * 1000, /* a member that has sent nothing by then may be unable to */
    REPAIR_NEWS_MS = 2500,        /* until the others have told how they are */
    REPAIR_FAILED_SNAPSHOTS_MAX = 20,
};

/* ---- who has a healthy copy ---- */

static bool is_healthy(const struct replica *replica, const struct peer *peer)
{
    return peer != NULL && !peer->is_self && peer->dialled && !peers_has_failed(replica, peer) &&
           !peer->differs && !peer->vitals.said.is_damaged && peer->report.repair != BUS_REPAIR_COPYING &&
           peer->report.repair != BUS_REPAIR_NO_COPY;
}

static bool has_copy(const struct replica *replica, const struct peer *peer, uint64_t index)
{
    return is_healthy(replica, peer) && peer->hello.protocol_version >= BUS_PROTOCOL_VERSION_OF_REPAIRS &&
           (peer->member.node_id == raft_leader(replica->raft) || peer->state.index >= index);
}

static bool can_send_copy(const struct replica *replica, const struct peer *peer)
{
    return has_copy(replica, peer, replica->repair->index_min);
}

static bool others_are_majority(const struct replica *replica)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];

        count += is_healthy(replica, peer) && membership_is_voter(replica, peer->member.node_id);
    }
    return count > raft_get_membership(replica->raft)->voters_count / 2;
}

/* The leader if possible, and `tried` only if there is no other. RAFT_NODE_NONE: there is none. */
static uint64_t find_source(const struct replica *replica, uint64_t tried)
{
    uint64_t source = RAFT_NODE_NONE;

    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const uint64_t id = replica->peers->list[i].member.node_id;

        if (can_send_copy(replica, &replica->peers->list[i]) &&
            (source == RAFT_NODE_NONE || source == tried ||
             (id == raft_leader(replica->raft) && id != tried))) {
            source = id;
        }
    }
    return source;
}

static void send_copies(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        struct peer *peer = &replica->peers->list[i];
        const uint64_t index = peer->report.wanted_index;

        if (index == 0 || index > map_get_meta(replica->map)->applied_index || replica->is_damaged ||
            snapshot_is_taking_over(replica)) {
            continue;
        }
        if (map_durable_index(replica->map) < index) {
            checkpoint_ask(replica, index);
        } else {
            peer->report.wanted_index = 0; /* it asks again if this fails */
            snapshot_send(replica, peer->member.node_id);
        }
    }
}

/* ---- the steps ---- */

static void begin_copying(struct replica *replica)
{
    struct repair *repair = replica->repair;
    const uint64_t applied = max_u64(map_get_meta(replica->map)->applied_index + replica->is_stuck,
                                     raft_first_index(replica->raft) - 1);

    repair->step = REPAIR_COPYING;
    repair->index_min = max_u64(max_u64(repair->index_min, applied), 1);
    repair->failed_before = replica->snapshots->failed_loads_total;
    repair->source_since_ms = replica->now_ms;
    raft_lose_state(replica->raft);
}

void repair_begin(struct replica *replica, const char *damage, uint64_t index)
{
    struct repair *repair = replica->repair;

    repair->index_min = max_u64(repair->index_min, index);
    if (repair->step != REPAIR_NONE || replica->stopping) {
        return;
    }
    if (!replica->lacks_map && (!replica->options.self_repair || replica->is_alone ||
                                !replica->io.give_up_map(replica->io.context))) {
        replica_stop(replica, REPLICA_EXIT_CORRUPT, damage);
        return;
    }
    map_note_damage(replica->map, damage);
    scrub_note_damage(replica, map_damage(replica->map));
    compaction_cancel(replica);
    repair->step = REPAIR_DRAINING;
    repair->begun_ms = replica->now_ms;
    replica_log(replica, REPLICA_LOG_WARNING, "repair-begun", "part=data");
    replica_wake(replica);
}

static void drain(struct replica *replica, bool has_writes)
{
    const uint64_t successor = replica_leads(replica) ? successor_find(replica) : RAFT_NODE_NONE;
    const bool is_late = replica->now_ms - replica->repair->begun_ms >= replica->options.command_timeout_ms;

    if (successor != RAFT_NODE_NONE && replica_transfer_leadership(replica, successor)) {
        replica_log(replica, REPLICA_LOG_WARNING, "handing-over", "reason=damage to=%" PRIu64, successor);
    }
    if (!replica_is_applying(replica) && (is_late || (!has_writes && !replica_is_leader(replica)))) {
        begin_copying(replica);
    }
}

/* The healthy members may be behind, and so unable to win an election. After a start, this node can take an
 * older copy, and apply its own log to it. */
static void maybe_take_older_copy(struct replica *replica)
{
    const uint64_t base = max_u64(raft_first_index(replica->raft) - 1, 1);
    const uint64_t due_ms =
        replica->repair->source_since_ms + REPAIR_NEWS_MS + replica->options.election_timeout_ms;

    for (uint32_t i = 0; i < replica->peers->count && !replica->lacks_map && replica->now_ms >= due_ms; i++) {
        if (has_copy(replica, &replica->peers->list[i], base)) {
            replica_try_restart_without(replica, STORAGE_PART_MAP, "only an older copy of the data is left");
        }
    }
}

static void ask_for_copy(struct replica *replica)
{
    struct repair *repair = replica->repair;

    if (replica->snapshots->failed_loads_total - repair->failed_before >= REPAIR_FAILED_SNAPSHOTS_MAX) {
        replica_stop(replica, REPLICA_EXIT_CORRUPT,
                     "the data is damaged, and no new copy could be stored. " STORAGE_DAMAGED_ADVICE);
    } else if (replica->snapshots->state != SNAPSHOT_NONE) {
        repair->source = replica->snapshots->from;
        repair->source_since_ms = replica->now_ms;
    } else if (!can_send_copy(replica, peers_find(replica, repair->source)) ||
               replica->now_ms - repair->source_since_ms >= REPAIR_SOURCE_MS) {
        const uint64_t before = repair->source;

        repair->source = find_source(replica, before);
        if (repair->source == RAFT_NODE_NONE && before == RAFT_NODE_NONE) {
            maybe_take_older_copy(replica);
        } else {
            repair->source_since_ms = replica->now_ms;
        }
    }
}

void repair_on_map_replaced(struct replica *replica)
{
    struct repair *repair = replica->repair;

    if (repair->step != REPAIR_NONE) {
        replica_log(replica, REPLICA_LOG_WARNING, "repaired", "part=data ms=%" PRIu64,
                    replica->now_ms - repair->begun_ms);
        replica->reports->own.index = 0; /* that digest was of the old map */
    }
    repair->step = REPAIR_NONE;
    repair->index_min = repair->source = 0;
    replica->differs = replica->lacks_map = false;
}

bool repair_check_map(struct replica *replica)
{
    if (map_error(replica->map) != NULL) {
        replica_stop_for_storage(replica, STORAGE_PART_MAP, STORAGE_CORRUPT, map_error(replica->map));
    } else if (map_damage(replica->map) != NULL) {
        repair_begin(replica, map_damage(replica->map), 0);
    }
    return map_damage(replica->map) == NULL || !replica->stopping;
}

/* Every answer is checked anyway. So a node goes on with what the scrub has found, until a member can
 * help. */
static void maybe_begin(struct replica *replica)
{
    const struct replica_scrub *scrub = replica->scrub;

    if (!replica->options.self_repair || replica->shutting_down ||
        (!replica->differs && scrub->found.text[0] == '\0') ||
        find_source(replica, RAFT_NODE_NONE) == RAFT_NODE_NONE) {
        return;
    }
    if (scrub->is_log_unusable) {
        /* Only a majority can add it again. Another node may have found damage at the same time. */
        if (replica->now_ms - scrub->found_ms >= REPAIR_NEWS_MS && others_are_majority(replica)) {
            replica_try_restart_without(replica, STORAGE_PART_LOG, scrub->found.text);
        }
    } else {
        repair_begin(replica,
                     replica->differs ? "its data differs from that of a majority" : scrub->found.text,
                     raft_get_commit(replica->raft));
    }
}

/* ---- the log ---- */

void repair_start(struct replica *replica, bool is_in_doubt)
{
    replica->repair->is_in_doubt = is_in_doubt;
    if (raft_is_in_doubt(replica->raft)) {
        replica_log(replica, REPLICA_LOG_WARNING, "log-in-doubt", "last=%" PRIu64,
                    raft_last_index(replica->raft));
    }
    if (replica->lacks_map) {
        repair_begin(replica, map_damage(replica->map), 0);
        begin_copying(replica);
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

/* Whether the node, under its new id, has the data and has replaced its old member. */
static bool is_back(const struct replica *replica)
{
    const struct replica_member *self =
        members_find_const(&replica->membership->members, replica->options.node_id);

    return self != NULL && self->goal != MEMBER_GOAL_VOTER && membership_is_settled(replica) &&
           map_get_meta(replica->map)->applied_index >= membership_index(replica);
}

static void follow_log(struct replica *replica)
{
    struct repair *repair = replica->repair;

    if (repair->is_in_doubt && !raft_is_in_doubt(replica->raft)) {
        repair->is_in_doubt = false;
        repair->ends_doubt = true;
        replica_log(replica, REPLICA_LOG_INFO, "doubt-ended", "last=%" PRIu64,
                    raft_last_index(replica->raft));
    }
    if (replica->options.has_old_files && replica->snapshots->state == SNAPSHOT_NONE &&
        repair->step == REPAIR_NONE && is_back(replica)) {
        replica->options.has_old_files = false;
        replica->io.remove_old_files(replica->io.context);
        replica_log(replica, REPLICA_LOG_WARNING, "repaired", "part=log");
    }
}

/* ---- the turn ---- */

static struct report_of_repair describe_repair(const struct replica *replica)
{
    const struct repair *repair = replica->repair;

    if (repair->step == REPAIR_NONE) {
        return (struct report_of_repair){.state =
                                             repair->is_in_doubt ? BUS_REPAIR_IN_DOUBT : BUS_REPAIR_NONE};
    }
    return (struct report_of_repair){
        .state = repair->step == REPAIR_COPYING && repair->source == RAFT_NODE_NONE ? BUS_REPAIR_NO_COPY
                                                                                    : BUS_REPAIR_COPYING,
        .source = replica->snapshots->state == SNAPSHOT_NONE ? repair->source : RAFT_NODE_NONE,
        .wanted_index = repair->index_min,
    };
}

void repair_tick(struct replica *replica, bool has_writes)
{
    const struct repair *repair = replica->repair;

    follow_log(replica);
    if (repair->step == REPAIR_NONE) {
        maybe_begin(replica);
        send_copies(replica);
    }
    if (repair->step == REPAIR_DRAINING && replica->snapshots->state != SNAPSHOT_INSTALLING) {
        drain(replica, has_writes && !replica->is_stuck);
    }
    if (repair->step == REPAIR_COPYING) {
        ask_for_copy(replica);
    }
    report_set_repair(replica, describe_repair(replica));
}

uint64_t repair_deadline_ms(const struct replica *replica)
{
    return replica->repair->step == REPAIR_NONE ? UINT64_MAX : replica->now_ms + REPAIR_LOOK_MS;
}
