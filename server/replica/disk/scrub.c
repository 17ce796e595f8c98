/* scrub.c: reads log and map again, slowly, to find what the disk has altered (pitfall 27; log_scrub.h,
 * map_scrub.h).
 *
 * A pass reads the log, then the map, in small slices. `scrub_rate` decides how far apart they are. Slices of
 * the map wait while the map's file is written. After each pass there is a pause.
 *
 * A slice that fails is repeated from the disk, until it reads well or counts as damage (suspicion.h). What a
 * request, a checkpoint or a stream meets takes the same way: it starts a *check*, which is a pass at full
 * speed, also if the scrub is off. If a lookup has met it, only that lookup is repeated.
 *
 * Damage is logged (`damage-found`) and shown by RAFT STATUS until it is repaired, or a pass finds none. What
 * the node does about it is for repair.c to decide.
 */
#include "scrub.h"

#include "minimum.h"
#include "replica.h"
#include "replica_state.h"
#include "snapshot.h"
#include "successor.h"

#include <stdio.h>
#include <string.h>

enum {
    SLICE_WORK_BYTES = 256 * 1024,
    CHECK_WORK_BYTES = 4 << 20,
    RETRY_MS = 50,
    RECURRENCE_MS = 5 * 1000, /* a request that has waited for a check runs again at once */
};

/* ---- what is known ---- */

void scrub_show_damage(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    const char *found = scrub->map.damage != SCRUB_SOUND ? scrub->map.found.text : scrub->log.found.text;
    const bool has_obstacle = found[0] != '\0' && scrub->obstacle.text[0] != '\0';

    (void)snprintf(scrub->damage.text, sizeof scrub->damage.text,
                   has_obstacle ? "%.280s. %.220s" : "%.511s%.0s", found, scrub->obstacle.text);
    if (scrub->lost.text[0] != '\0') {
        scrub->damage = scrub->lost;
    }
    replica->is_damaged = scrub->damage.text[0] != '\0';
}

static void say(struct replica *replica, enum replica_log_level level, const char *event, const char *what,
                const char *more)
{
    struct storage_error field = storage_without_advice(what);

    for (char *quote = field.text; (quote = strchr(quote, '"')) != NULL;) {
        *quote = '\'';
    }
    replica_log(replica, level, event, "what=\"%s\"%s", field.text, more);
}

void scrub_note_damage(struct replica *replica, struct scrub_part *part, enum scrub_damage damage,
                       const char *found)
{
    part->pass_found_damage = true;
    if (damage > part->damage) {
        say(replica, REPLICA_LOG_ERROR, "damage-found", found,
            " advice=\"this node's disk has failed: check it, and see kvcli status\"");
        part->damage = damage;
        part->found = storage_without_advice(found);
        replica->scrub->found_ms = replica->now_ms;
        scrub_show_damage(replica);
    }
}

static void forget_damage(struct replica *replica, struct scrub_part *part)
{
    if (part->damage != SCRUB_SOUND) {
        replica_log(replica, REPLICA_LOG_INFO, "damage-gone", "was=\"%s\"", part->found.text);
        part->damage = SCRUB_SOUND;
        part->found.text[0] = '\0';
        scrub_show_damage(replica);
    }
}

/* ---- checks ---- */

/* False: none is needed. What comes back after each check is damage that the scrub cannot see. */
static bool begin_check(struct replica *replica, struct scrub_part *part, const char *met)
{
    if (part->is_checked || part->damage != SCRUB_SOUND) {
        return false;
    }
    if (strcmp(part->met.text, met) != 0 || replica->now_ms - part->cleared_ms >= RECURRENCE_MS) {
        part->recurrence = (struct suspicion){0};
    }
    if (part == &replica->scrub->map &&
        suspicion_confirm(&part->recurrence, STORAGE_CORRUPT, replica->now_ms)) {
        scrub_note_damage(replica, part, SCRUB_RECORDS, met);
        return false;
    }
    say(replica, REPLICA_LOG_WARNING, "check-begun", met, "");
    (void)snprintf(part->met.text, sizeof part->met.text, "%s", met);
    part->is_checked = part->reads_disk = true;
    part->suspicion = (struct suspicion){0};
    replica->scrub->is_outdated = replica->scrub->is_out;
    replica->scrub->next_ms =
        replica->now_ms + (part->recurrence.failures_count > 1 ? SUSPICION_PAUSE_MS : 0);
    return true;
}

void scrub_check_map(struct replica *replica, const char *met, const struct map_suspect *suspect)
{
    struct replica_scrub *scrub = replica->scrub;

    if (begin_check(replica, &scrub->map, met)) {
        scrub->suspect = suspect != NULL ? *suspect : (struct map_suspect){0};
        scrub->begins_map = true;
    }
}

void scrub_check_log(struct replica *replica, const char *met, uint64_t from_index)
{
    if (begin_check(replica, &replica->scrub->log, met)) {
        replica->scrub->log_index = from_index;
    }
}

static void end_check(struct replica *replica, struct scrub_part *part)
{
    if (part->is_checked && part->damage == SCRUB_SOUND) {
        say(replica, REPLICA_LOG_WARNING, "check-found-nothing", part->met.text, "");
        part->cleared_ms = replica->now_ms;
    }
    part->is_checked = false;
}

static bool is_urgent(const struct scrub_part *part)
{
    return part->is_checked || part->suspicion.failures_count > 0;
}

bool scrub_is_checking(const struct replica *replica)
{
    const struct replica_scrub *scrub = replica->scrub;

    return (is_urgent(&scrub->log) && !scrub->log.is_held) || (is_urgent(&scrub->map) && !scrub->map.is_held);
}

/* New nodes get their data from the leader, so a node that cannot send it should not lead. */
void replica_on_map_damaged(struct replica *replica, const struct map *map, const char *damage)
{
    if (map == replica->map && !replica->stopping) {
        scrub_check_map(replica, damage, NULL);
        successor_hand_over(replica, "damage");
    }
}

/* ---- slices ---- */

/* A part that is held waits for the other's check. */
static bool is_map_next(const struct replica_scrub *scrub)
{
    if (is_urgent(&scrub->map) && is_urgent(&scrub->log)) {
        return !scrub->map.is_held;
    }
    return is_urgent(&scrub->map) || (scrub->is_in_map && !is_urgent(&scrub->log));
}

static uint64_t slice_bytes(const struct replica *replica, const struct scrub_part *part)
{
    /* Several slices a second, so that a slow scrub does not take rare large steps. */
    return part->is_checked ? CHECK_WORK_BYTES
                            : min_u64(replica->options.scrub_rate / 8 + 1, SLICE_WORK_BYTES);
}

/* A pass leaves newer entries to the next one. Otherwise it would never come to the map, while the log grows
 * faster than `scrub_rate`. */
static uint64_t next_log_index(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    struct log_store_state log;

    log_store_get_state(replica->options.log, &log);
    if (scrub->log_index == 0 || is_urgent(&scrub->log)) {
        scrub->log_end = log.last.index;
    }
    return scrub->log_index > scrub->log_end ? UINT64_MAX : scrub->log_index;
}

static void submit(struct replica *replica, bool is_of_map)
{
    struct replica_scrub *scrub = replica->scrub;
    struct scrub_part *part = is_of_map ? &scrub->map : &scrub->log;
    struct disk_job *job =
        disk_job_create(is_of_map ? DISK_JOB_MAP_SCRUB : DISK_JOB_LOG_SCRUB, replica->options.log);

    job->map = replica->map;
    job->scrub_from = is_of_map ? 0 : next_log_index(replica);
    job->scrub = (struct map_scrub_order){
        .work_bytes_max = slice_bytes(replica, part),
        .reads_disk = part->reads_disk,
        .begins_pass = scrub->begins_map,
        .knows_damage = part->damage != SCRUB_SOUND && !part->is_checked && !part->is_held,
        .suspect = scrub->suspect,
    };
    scrub->is_out = true;
    replica_submit(replica, job);
}

static uint64_t next_pass_ms(const struct replica *replica)
{
    return replica->options.scrub_rate > 0 ? replica->now_ms + replica->options.scrub_pause_ms : UINT64_MAX;
}

void scrub_start(struct replica *replica)
{
    replica->scrub->next_ms = next_pass_ms(replica);
}

void scrub_tick(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;

    if (scrub->is_out || replica->stopping || replica->now_ms < scrub->next_ms) {
        return;
    }
    const bool is_of_map = is_map_next(scrub);
    const bool can_wait = !is_urgent(is_of_map ? &scrub->map : &scrub->log);

    if (snapshot_is_taking_over(replica) || (can_wait && replica_is_repairing(replica)) ||
        (is_of_map && (replica->map_write != NULL || replica->lacks_map))) {
        scrub->next_ms = replica->now_ms + RETRY_MS;
        return;
    }
    submit(replica, is_of_map);
}

/* ---- their results ---- */

struct slice_result {
    enum storage_status status; /* STORAGE_CORRUPT for any wrong bytes */
    enum scrub_damage damage;
    const char *found;
};

static void plan_next(struct replica *replica, uint64_t work_bytes)
{
    struct replica_scrub *scrub = replica->scrub;
    const uint64_t rate = replica->options.scrub_rate;

    scrub->next_ms = is_urgent(&scrub->log) || is_urgent(&scrub->map) ? replica->now_ms
                     : rate == 0                                      ? UINT64_MAX
                                 : replica->now_ms + work_bytes * 1000 / rate + 1;
}

/* A block that could not be read may come back, and a map with a wrong sum has nothing more to show. */
static void on_confirmed(struct replica *replica, struct scrub_part *part, struct slice_result result)
{
    scrub_note_damage(replica, part, result.damage, result.found);
    part->is_checked = false;
    part->is_unreadable = result.status == STORAGE_UNREADABLE;
    part->is_held = part->is_unreadable || (part == &replica->scrub->map && result.damage == SCRUB_WHOLE);
    if (!part->is_held) {
        part->suspicion = (struct suspicion){0};
        part->reads_disk = false;
        plan_next(replica, 0);
    }
}

/* True: the pass goes on behind this slice. */
static bool judge(struct replica *replica, struct scrub_part *part, struct slice_result result)
{
    const bool is_known = result.status == STORAGE_CORRUPT && result.damage <= part->damage &&
                          !part->is_checked && !part->is_held;

    if (result.status == STORAGE_OK || is_known) {
        if (part->is_held) {
            forget_damage(replica, part);
            part->is_checked = true; /* the rest of the pass says whether that was all */
        }
        part->pass_found_damage |= is_known;
        part->suspicion = (struct suspicion){0};
        part->is_held = part->reads_disk = false;
        return true;
    }
    replica->scrub->next_ms = replica->now_ms + SUSPICION_PAUSE_MS;
    if (!suspicion_is_raised_by(result.status)) {
        say(replica, REPLICA_LOG_WARNING, "scrub-waits", result.found, "");
        return false;
    }
    if (!is_urgent(part)) {
        say(replica, REPLICA_LOG_WARNING, "check-begun", result.found, "");
    }
    part->reads_disk = true;
    if (suspicion_confirm(&part->suspicion, result.status, replica->now_ms)) {
        on_confirmed(replica, part, result);
    }
    return false;
}

static void end_part(struct replica *replica, struct scrub_part *part)
{
    if (!part->pass_found_damage) {
        forget_damage(replica, part);
    }
    end_check(replica, part);
    part->pass_found_damage = false;
}

/* False: the slice is of no use, because a check has set the pass to another place. */
static bool take_back(struct replica_scrub *scrub)
{
    const bool is_outdated = scrub->is_outdated;

    scrub->is_out = scrub->is_outdated = false;
    return !is_outdated;
}

void scrub_on_log_done(struct replica *replica, const struct disk_job *job)
{
    struct replica_scrub *scrub = replica->scrub;
    const struct log_scrub_slice *slice = &job->log_slice;
    const struct slice_result result = {slice->status, slice->is_beyond_entries ? SCRUB_WHOLE : SCRUB_RECORDS,
                                        slice->damage.text};

    if (!take_back(scrub) || !judge(replica, &scrub->log, result)) {
        return;
    }
    scrub->log_index = slice->next_index;
    if (scrub->log_index == 0) {
        scrub->is_in_map = true;
        end_part(replica, &scrub->log);
    }
    plan_next(replica, slice->work_bytes);
}

static struct slice_result map_result(const struct disk_job *job)
{
    if (job->status != STORAGE_OK) {
        return (struct slice_result){
            job->status, job->status == STORAGE_CORRUPT ? SCRUB_WHOLE : SCRUB_RECORDS, job->error.text};
    }
    return (struct slice_result){job->map_slice.is_damaged ? STORAGE_CORRUPT : STORAGE_OK, SCRUB_RECORDS,
                                 job->map_slice.damage.text};
}

static void on_suspect_read(struct replica *replica, const struct disk_job *job)
{
    struct replica_scrub *scrub = replica->scrub;

    if (judge(replica, &scrub->map, map_result(job))) {
        end_check(replica, &scrub->map);
    } else if (is_urgent(&scrub->map)) {
        return;
    }
    scrub->suspect.key_size = 0;
    scrub->map.is_checked = scrub->suspects_old_data = job->map_slice.needs_pass;
    plan_next(replica, 0);
}

void scrub_on_map_done(struct replica *replica, const struct disk_job *job)
{
    struct replica_scrub *scrub = replica->scrub;
    const struct slice_result result = map_result(job);

    if (!take_back(scrub)) {
        scrub->begins_map = true; /* it may have gone past damage, or to its end */
        return;
    }
    if (job->scrub.suspect.key_size > 0) {
        on_suspect_read(replica, job);
        return;
    }
    scrub->map.pass_found_damage &= !scrub->begins_map;
    scrub->begins_map = false;
    const bool goes_on = judge(replica, &scrub->map, result);

    scrub->suspects_old_data =
        is_urgent(&scrub->map) && (scrub->suspects_old_data || result.damage == SCRUB_WHOLE);
    if (!goes_on) {
        return;
    }
    if (!job->map_slice.is_pass_over) {
        plan_next(replica, job->map_slice.work_bytes);
        return;
    }
    end_part(replica, &scrub->map);
    replica_log(replica, REPLICA_LOG_DEBUG, "scrub-done", "sound=%s", replica->is_damaged ? "no" : "yes");
    scrub->is_in_map = scrub->suspects_old_data = false;
    scrub->passes_total++;
    scrub->next_ms = is_urgent(&scrub->log) ? replica->now_ms : next_pass_ms(replica);
}

/* The damage was in the former map, or in entries that are gone. */
void scrub_on_map_replaced(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;

    assert(!scrub->is_out);
    scrub->is_in_map = scrub->suspects_old_data = false;
    scrub->log_index = 0;
    scrub->suspect.key_size = 0;
    scrub->log = scrub->map = (struct scrub_part){0};
    scrub->next_ms = replica->options.scrub_rate > 0 ? scrub->next_ms : UINT64_MAX;
    scrub_show_damage(replica);
}

uint64_t scrub_deadline_ms(const struct replica *replica)
{
    return replica->scrub->is_out ? UINT64_MAX : replica->scrub->next_ms;
}
