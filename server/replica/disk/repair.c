/* repair.c: see repair.h. */
#include "repair.h"

#include "compaction.h"
#include "map_sizes.h"
#include "membership.h"
#include "minimum.h"
#include "repair_sources.h"
#include "replica_state.h"
#include "report.h"
#include "scrub.h"
#include "snapshot.h"
#include "successor.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    REPAIR_LOOK_MS = 50,
    REPAIR_SOURCE_MS = 10 * 1000, /* a member that has sent nothing by then may be unable to */
    REPAIR_FAILURES_MAX = 3,      /* of copies in a row, before a pause */
    REPAIR_PAUSE_MS = 60 * 1000,
    REPAIR_ROOM_PAUSE_MS = 10 * 60 * 1000, /* the copy may be smaller than it seems */
    REPAIR_MORE_ROOM_PARTS = 8,
};

/* ---- how things stand ---- */

static bool can_repair(const struct replica *replica)
{
    return replica->options.self_repair && !replica->is_alone;
}

/* A snapshot would mend it. */
static bool needs_copy(const struct replica *replica)
{
    return replica->scrub->map.damage != SCRUB_SOUND || replica->scrub->log.damage == SCRUB_RECORDS ||
           replica->differs;
}

/* What the map has in memory is of no use, whatever its file is like. */
static bool needs_restart(const struct replica *replica)
{
    return replica->is_stuck || replica->has_lost_checkpoint;
}

static bool can_serve(const struct replica *replica)
{
    const struct replica_scrub *scrub = replica->scrub;

    return !needs_restart(replica) && !replica->differs && scrub->map.damage != SCRUB_WHOLE &&
           !scrub->suspects_old_data && !(replica->repair->was_met && scrub->map.is_checked);
}

static uint64_t free_bytes(const struct replica *replica)
{
    struct storage_space space;

    log_store_get_space(replica->options.log, &space);
    return space.disk_free_bytes;
}

static bool is_paused(const struct replica *replica)
{
    const struct repair *repair = replica->repair;

    return replica->now_ms < repair->retry_ms &&
           (repair->room_wanted_bytes == 0 || free_bytes(replica) < repair->room_wanted_bytes);
}

static bool can_get_copy(const struct replica *replica, uint64_t index)
{
    return can_repair(replica) && repair_sources_find(replica, index, RAFT_NODE_NONE) != RAFT_NODE_NONE &&
           !is_paused(replica) && !replica->repair->awaits_reading;
}

bool repair_is_in_sight(const struct replica *replica)
{
    return can_get_copy(replica, 0);
}

static void note_map(struct replica *replica, enum map_note note)
{
    const enum map_note noted = replica->repair->noted;
    const bool is_known = noted == note || (noted == MAP_NOTE_OUTDATED && note == MAP_NOTE_DAMAGED);

    if (!is_known && replica->options.self_repair) {
        replica->repair->noted = note;
        replica->io.note_map(replica->io.context, note);
    }
}

/* ---- copies that fail ---- */

static void pause_for_room(struct replica *replica, uint64_t wanted_bytes)
{
    struct storage_error *obstacle = &replica->scrub->obstacle;

    replica->repair->retry_ms = replica->now_ms + REPAIR_ROOM_PAUSE_MS;
    replica->repair->room_wanted_bytes = wanted_bytes;
    (void)snprintf(obstacle->text, sizeof obstacle->text,
                   "A new copy needs about %" PRIu64 " MiB of free space", (wanted_bytes >> 20) + 1);
    replica_log(replica, REPLICA_LOG_WARNING, "repair-waits", "reason=\"%s\"", obstacle->text);
    scrub_show_damage(replica);
}

static void follow_failed_loads(struct replica *replica)
{
    struct repair *repair = replica->repair;
    const struct snapshots *snapshots = replica->snapshots;
    struct storage_error *obstacle = &replica->scrub->obstacle;
    const bool has_failed = snapshots->failed_loads_total != repair->failed_loads_total;

    repair->failed_loads_total = snapshots->failed_loads_total;
    if (!has_failed || repair->step != REPAIR_COPYING) {
        return;
    }
    repair->source = RAFT_NODE_NONE;
    if (snapshots->lacked_room) {
        const uint64_t room = free_bytes(replica);

        pause_for_room(replica,
                       max_u64(room + room / REPAIR_MORE_ROOM_PARTS + 1, map_used_bytes(replica->map)));
    } else if (++repair->failures_count >= REPAIR_FAILURES_MAX) {
        repair->retry_ms = can_serve(replica) ? replica->now_ms + REPAIR_PAUSE_MS : 0;
        repair->room_wanted_bytes = 0;
        (void)snprintf(obstacle->text, sizeof obstacle->text, "New copies fail: %.200s",
                       snapshots->failure.text);
        scrub_show_damage(replica);
    }
}

/* A node that can serve does not step aside, and fill its disk, for a copy that will hardly fit. */
static void check_room(struct replica *replica)
{
    if (replica->repair->retry_ms == 0 && can_serve(replica) &&
        free_bytes(replica) < map_used_bytes(replica->map)) {
        pause_for_room(replica, map_used_bytes(replica->map));
    }
}

/* ---- the steps ---- */

static void step_aside(struct replica *replica)
{
    if (replica->repair->step == REPAIR_NONE) {
        replica->repair->step = REPAIR_DRAINING;
        replica->repair->begun_ms = replica->now_ms;
        replica->is_aside = true;
        replica->serves_sound_keys = false;
        compaction_cancel(replica);
        replica_wake(replica);
    }
}

/* The node serves again, with the map that it has. */
static void step_back(struct replica *replica)
{
    if (replica->repair->step == REPAIR_COPYING) {
        raft_regain_state(replica->raft);
    }
    if (needs_copy(replica)) {
        replica_log(replica, REPLICA_LOG_WARNING, "serving-sound-keys",
                    "reason=\"no new copy can be had now\"");
    }
    replica->repair->step = REPAIR_NONE;
    replica->repair->source = RAFT_NODE_NONE;
    replica->repair->was_met = replica->is_aside = false;
    map_forget_damage(replica->map);
    note_map(replica, MAP_NOTE_USABLE);
    replica_wake(replica);
}

static void stop_applying(struct replica *replica)
{
    struct repair *repair = replica->repair;
    const uint64_t applied = max_u64(map_get_meta(replica->map)->applied_index + replica->is_stuck,
                                     raft_first_index(replica->raft) - 1);

    repair->step = REPAIR_COPYING;
    repair->index_min = max_u64(max_u64(repair->index_min, applied), 1);
    repair->source_since_ms = replica->now_ms;
    raft_lose_state(replica->raft);
}

/* Until a copy is wanted, the node goes on applying, and leads if nobody else can. So it is up to date if the
 * check finds nothing, or its digest is right again. */
static void drain(struct replica *replica, bool has_writes)
{
    const bool is_late = replica->now_ms - replica->repair->begun_ms >= replica->options.command_timeout_ms;

    successor_hand_over(replica, "damage");
    if (needs_restart(replica) && replica_leads(replica)) {
        replica_hand_over(replica, "damage"); /* to one that is damaged too, but can apply */
    }
    const bool is_drained = !(has_writes && !replica->is_stuck) && !replica_is_leader(replica);
    const bool cannot_hand_over = replica->is_stuck && replica_leads(replica);

    if (!replica_is_applying(replica) &&
        ((needs_copy(replica) && can_repair(replica)) || needs_restart(replica)) &&
        (is_late || is_drained || cannot_hand_over)) {
        stop_applying(replica);
    }
}

/* The healthy members may be behind, and so unable to win an election. After a start, this node can take an
 * older copy, and apply its own log to it. */
static void maybe_take_older_copy(struct replica *replica)
{
    const uint64_t base = max_u64(raft_first_index(replica->raft) - 1, 1);

    if (!replica->lacks_map && replica->scrub->log.damage == SCRUB_SOUND && can_get_copy(replica, base)) {
        replica_try_restart(replica, STORAGE_PART_MAP, RESTART_DAMAGED, replica->scrub->damage.text);
    }
}

/* False: the node stops. One whose vote is needed tries once more. */
static bool begin_repair(struct replica *replica)
{
    if (repair_sources_are_majority(replica) && !replica->io.may_repair(replica->io.context)) {
        replica_stop(replica, REPLICA_EXIT_CORRUPT, "the data is damaged. " STORAGE_FAILING_DISK_ADVICE);
        return false;
    }
    replica->repair->has_begun = true;
    replica_log(replica, REPLICA_LOG_WARNING, "repair-begun", "part=data");
    return true;
}

static void ask_for_copy(struct replica *replica)
{
    struct repair *repair = replica->repair;
    const uint64_t asked_ms = replica->now_ms - repair->source_since_ms;

    if (!can_get_copy(replica, repair->index_min)) {
        repair->source = RAFT_NODE_NONE;
        if (asked_ms < REPAIR_NEWS_MS + replica->options.election_timeout_ms) {
            return;
        }
        if (can_serve(replica)) {
            step_back(replica);
        } else if (repair->is_stuck_at_read && !repair_is_in_sight(replica)) {
            replica_try_restart(replica, STORAGE_PART_MAP, RESTART_SUSPECTED, replica->scrub->damage.text);
        } else {
            maybe_take_older_copy(replica);
        }
    } else if ((!repair_sources_include(replica, repair->source, repair->index_min) ||
                asked_ms >= REPAIR_SOURCE_MS) &&
               replica->now_ms >= replica->snapshots->retry_ms &&
               (repair->has_begun || begin_repair(replica))) {
        repair->source = repair_sources_find(replica, repair->index_min, repair->source);
        repair->source_since_ms = replica->now_ms;
    }
}

/* The check has found nothing, or what it had found has passed. */
static void end_false_alarm(struct replica *replica)
{
    if (needs_restart(replica)) {
        note_map(replica, MAP_NOTE_USABLE);
        if (!replica->shutting_down) { /* otherwise it ends as it was asked to */
            replica_stop_for_storage(replica, STORAGE_PART_MAP, STORAGE_CORRUPT,
                                     replica->scrub->map.met.text);
        }
    } else {
        step_back(replica);
    }
}

/* Without repairs, a node ends when it cannot go on. A lone one serves what it can, as nobody else will. */
static bool must_end(const struct replica *replica)
{
    const struct replica_scrub *scrub = replica->scrub;
    const bool is_lost =
        needs_restart(replica) || scrub->map.damage == SCRUB_WHOLE || replica->repair->blocked_since_ms != 0;

    return !can_repair(replica) && (scrub->map.damage != SCRUB_SOUND || scrub->log.damage != SCRUB_SOUND) &&
           (is_lost || (replica->repair->was_met && !replica->options.self_repair));
}

/* A disk that cannot be read may come back, so a supervisor may start the node again. */
static void end_for_damage(struct replica *replica)
{
    const struct replica_scrub *scrub = replica->scrub;
    const struct scrub_part *part = scrub->map.damage != SCRUB_SOUND ? &scrub->map : &scrub->log;

    replica_stop_for_damage(replica, part->is_unreadable ? REPLICA_EXIT_DISK : REPLICA_EXIT_CORRUPT,
                            part->found.text);
}

static void go_on_aside(struct replica *replica, bool has_writes)
{
    struct repair *repair = replica->repair;

    if (replica->snapshots->state != SNAPSHOT_NONE && repair->step == REPAIR_COPYING) {
        repair->source = replica->snapshots->from;
        repair->source_since_ms = replica->now_ms;
    } else if (!needs_copy(replica) && !scrub_is_checking(replica)) {
        end_false_alarm(replica);
    } else if (needs_copy(replica) && can_serve(replica) && !repair_is_in_sight(replica)) {
        step_back(replica);
    } else if (repair->step == REPAIR_DRAINING) {
        drain(replica, has_writes);
    } else if (needs_copy(replica)) {
        if (replica->scrub->map.damage != SCRUB_SOUND && !replica->differs) {
            note_map(replica, MAP_NOTE_DAMAGED);
        }
        ask_for_copy(replica);
    }
}

/* When the disks of all nodes come back, the first one that notices looks like a healthy source. So a block
 * must still be unreadable after help has appeared. */
static void follow_unreadable(struct replica *replica)
{
    struct repair *repair = replica->repair;
    const struct scrub_part *part = replica->scrub->map.is_held ? &replica->scrub->map : &replica->scrub->log;

    if (part->is_held && repair_sources_find(replica, 0, RAFT_NODE_NONE) == RAFT_NODE_NONE) {
        repair->helpless_ms = replica->now_ms;
    }
    repair->awaits_reading =
        part->is_held && part->is_unreadable && part->suspicion.last_ms <= repair->helpless_ms;
}

/* The copy must be as new as the moment of the verdict, so that it covers damaged entries. */
static void follow_verdict(struct replica *replica)
{
    struct repair *repair = replica->repair;
    struct replica_scrub *scrub = replica->scrub;

    if (replica->differs && can_repair(replica)) {
        scrub_note_damage(replica, &scrub->map, SCRUB_RECORDS, "its data differs from that of a majority");
        note_map(replica, MAP_NOTE_DIFFERS);
    } else if (scrub->map.damage == SCRUB_WHOLE && can_repair(replica)) {
        /* At once: after a crash it would give old values again. */
        note_map(replica, replica->lacks_map ? MAP_NOTE_DAMAGED : MAP_NOTE_OUTDATED);
    }
    follow_unreadable(replica);
    if (!needs_copy(replica)) {
        repair->index_min = repair->step == REPAIR_COPYING ? repair->index_min : 0;
        repair->retry_ms = repair->room_wanted_bytes = repair->failures_count = 0;
        repair->has_begun = false;
        scrub->obstacle.text[0] = '\0';
        return;
    }
    if (repair->index_min == 0 && !replica->lacks_map) {
        repair->index_min = max_u64(raft_get_commit(replica->raft), 1);
    }
    if (scrub->log.damage == SCRUB_RECORDS) {
        repair->index_min = max_u64(repair->index_min, repair->unread_index);
    }
    if (can_repair(replica) && replica->snapshots->state == SNAPSHOT_NONE) {
        check_room(replica);
    }
}

static void check_before_serving(struct replica *replica, const char *met)
{
    scrub_check_map(replica, met, NULL);
    replica->scrub->suspects_old_data = true;
    step_aside(replica);
}

static void maybe_check_without_stamps(struct replica *replica)
{
    if (map_has_lost_stamps(replica->map)) {
        check_before_serving(replica, "the stamps of the data file's pages are missing or damaged");
    }
}

void repair_on_map_replaced(struct replica *replica)
{
    struct repair *repair = replica->repair;

    if (repair->has_begun || replica->lacks_map || replica->differs) {
        replica_log(replica, REPLICA_LOG_WARNING, "repaired", "part=data ms=%" PRIu64,
                    replica->now_ms - repair->begun_ms);
        note_map(replica, MAP_NOTE_REPLACED);
    }
    if (repair->step != REPAIR_NONE) {
        replica->reports->own.index = 0; /* that digest was of the old map */
    }
    *repair = (struct repair){.failed_loads_total = repair->failed_loads_total,
                              .is_in_doubt = repair->is_in_doubt,
                              .ends_doubt = repair->ends_doubt};
    replica->differs = replica->lacks_map = replica->has_lost_checkpoint = false;
    replica->is_aside = replica->serves_sound_keys = false;
    maybe_check_without_stamps(replica);
}

/* ---- what work meets ---- */

bool repair_check_map(struct replica *replica)
{
    const char *met = map_damage(replica->map);

    if (map_error(replica->map) != NULL) {
        replica_stop_for_storage(replica, STORAGE_PART_MAP, STORAGE_CORRUPT, map_error(replica->map));
    } else if (met != NULL && replica->serves_sound_keys && !needs_restart(replica)) {
        replica->scrub->map.pass_found_damage = true;
        map_forget_damage(replica->map);
    } else if (met != NULL && !replica->repair->was_met) {
        replica->repair->was_met = true;
        scrub_check_map(replica, met, map_damage_suspect(replica->map));
        step_aside(replica);
    }
    return met == NULL || !replica->stopping;
}

bool repair_on_unread_entry(struct replica *replica, const struct disk_job *job)
{
    struct repair *repair = replica->repair;

    if (job->read.peer == replica->options.node_id && repair->blocked_since_ms == 0) {
        repair->blocked_since_ms = replica->now_ms;
    }
    repair->unread_ms = replica->now_ms;
    if (!suspicion_is_raised_by(job->status)) {
        replica_log(replica, REPLICA_LOG_WARNING, "log-not-read", "reason=\"%s\"", job->error.text);
        return false;
    }
    repair->unread_index = max_u64(repair->unread_index, job->read.first_index);
    scrub_check_log(replica, job->error.text, job->read.first_index);
    if (replica->scrub->log.damage == SCRUB_SOUND) {
        return false;
    }
    if (!replica->options.self_repair) {
        end_for_damage(replica);
    } else if (repair->blocked_since_ms != 0) {
        replica_hand_over(replica, "damage");
    }
    return job->status == STORAGE_CORRUPT && replica->scrub->map.damage == SCRUB_SOUND &&
           repair->step == REPAIR_NONE && !can_get_copy(replica, repair->unread_index) &&
           replica->now_ms - replica->scrub->found_ms >= REPAIR_NEWS_MS;
}

/* ---- the start, and each turn ---- */

void repair_start(struct replica *replica, bool is_in_doubt)
{
    const char *met = "this node has met damage before it started";

    replica->repair->is_in_doubt = is_in_doubt;
    replica->repair->noted = replica->options.map_note;
    if (raft_is_in_doubt(replica->raft)) {
        replica_log(replica, REPLICA_LOG_WARNING, "log-in-doubt", "last=%" PRIu64,
                    raft_last_index(replica->raft));
    }
    if (replica->lacks_map) {
        scrub_note_damage(replica, &replica->scrub->map, SCRUB_WHOLE, map_damage(replica->map));
        replica->repair->was_met = true;
        step_aside(replica);
        stop_applying(replica);
    } else if (replica->options.map_note != MAP_NOTE_USABLE) {
        check_before_serving(replica, met);
        /* A damaged key would hide the wrong sum from this check. */
        if (replica->options.map_note == MAP_NOTE_OUTDATED) {
            scrub_note_damage(replica, &replica->scrub->map, SCRUB_WHOLE,
                              "its data file gave old values before this node started");
        }
    } else if (replica->options.suspected_part == STORAGE_PART_MAP) {
        scrub_check_map(replica, met, NULL);
    } else if (replica->options.suspected_part == STORAGE_PART_LOG) {
        scrub_check_log(replica, met, 0);
    }
    if (!replica->is_aside) {
        maybe_check_without_stamps(replica);
    }
}

static enum bus_repair find_state(const struct replica *replica)
{
    const struct repair *repair = replica->repair;
    const bool is_needed = replica->scrub->map.damage != SCRUB_SOUND || repair->step != REPAIR_NONE ||
                           repair->blocked_since_ms != 0;
    const bool lacks_room = repair->room_wanted_bytes != 0 && is_paused(replica);

    if (!needs_copy(replica) || !can_repair(replica) || !(is_needed || lacks_room)) {
        return scrub_is_checking(replica) ? BUS_REPAIR_CHECKING
               : repair->is_in_doubt      ? BUS_REPAIR_IN_DOUBT
                                          : BUS_REPAIR_NONE;
    }
    if (lacks_room) {
        return BUS_REPAIR_NO_ROOM;
    }
    return repair->step == REPAIR_DRAINING || replica->snapshots->state != SNAPSHOT_NONE ||
                   can_get_copy(replica, repair->index_min)
               ? BUS_REPAIR_COPYING
               : BUS_REPAIR_NO_COPY;
}

bool repair_has_data_again(const struct replica *replica)
{
    return members_find_const(&replica->membership->members, replica->options.node_id) != NULL &&
           replica->snapshots->state == SNAPSHOT_NONE &&
           map_get_meta(replica->map)->applied_index >= membership_index(replica);
}

static void follow_clients(struct replica *replica)
{
    const bool cannot_answer = replica->is_aside || replica->repair->blocked_since_ms != 0 ||
                               (replica->options.has_old_files && !repair_has_data_again(replica));

    if (!cannot_answer) {
        replica->unanswering_since_ms = 0;
    } else if (replica->unanswering_since_ms == 0) {
        replica->unanswering_since_ms = replica->now_ms;
    }
}

void repair_tick(struct replica *replica, bool has_writes)
{
    struct repair *repair = replica->repair;

    if (replica->snapshots->state != SNAPSHOT_INSTALLING && !replica->stopping) {
        follow_failed_loads(replica);
        follow_verdict(replica);
        if (must_end(replica)) {
            end_for_damage(replica);
            return;
        }
        if (!can_serve(replica) ||
            (needs_copy(replica) && !replica->shutting_down && can_get_copy(replica, repair->index_min))) {
            step_aside(replica);
        }
        if (repair->step != REPAIR_NONE) {
            go_on_aside(replica, has_writes);
        }
    }
    if (repair->step == REPAIR_NONE) {
        replica->serves_sound_keys =
            replica->options.self_repair && replica->scrub->map.damage != SCRUB_SOUND;
        repair_sources_send_copies(replica);
    }
    follow_clients(replica);
    report_set_repair(replica, (struct report_of_repair){
                                   .state = find_state(replica),
                                   .cannot_answer = replica->unanswering_since_ms != 0,
                                   .source = replica->snapshots->state == SNAPSHOT_NONE ? repair->source : 0,
                                   .wanted_index = repair->index_min,
                               });
}

uint64_t repair_deadline_ms(const struct replica *replica)
{
    return replica->repair->step == REPAIR_NONE ? UINT64_MAX : replica->now_ms + REPAIR_LOOK_MS;
}
