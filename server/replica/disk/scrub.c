/* scrub.c: reads log and map again, slowly, to find what the disk has altered (pitfall 27; log_scrub.h,
 * map_scrub.h).
 *
 * A pass reads the log, then the map, in small slices. `scrub_rate` decides how far apart they are. Slices of
 * the map wait while the map's file is written. After each pass there is a pause.
 *
 * Damage is logged (`damage-found`) and shown by RAFT STATUS until it is repaired (repair.h), or a pass finds
 * none. Without a repair the node goes on, because every entry and value is checked again when it is used. To
 * stop would take a healthy copy of all other data away from the cluster, perhaps on two nodes at once.
 *
 * There is one exception. No check of a single value notices an old page, so a map with a wrong sum is not
 * served any more.
 *
 * A snapshot or a backup that meets damage ends. A leader then hands over, so that another node can send what
 * it could not.
 */
#include "scrub.h"

#include "replica.h"
#include "replica_state.h"
#include "snapshot.h"

#include <stdio.h>
#include <string.h>

enum { SLICE_WORK_BYTES = 256 * 1024, RETRY_MS = 50 };

static bool is_on(const struct replica *replica)
{
    return replica->options.scrub_rate > 0;
}

static uint64_t slice_bytes(const struct replica *replica)
{
    /* Several slices a second, so that a slow scrub does not take rare large steps. */
    uint64_t bytes = replica->options.scrub_rate / 8 + 1;
    return bytes < SLICE_WORK_BYTES ? bytes : SLICE_WORK_BYTES;
}

static void submit(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    struct disk_job *job =
        disk_job_create(scrub->is_in_map ? DISK_JOB_MAP_SCRUB : DISK_JOB_LOG_SCRUB, replica->options.log);
    job->map = replica->map;
    job->scrub_from = scrub->log_index;
    job->scrub_bytes_max = slice_bytes(replica);
    scrub->is_out = true;
    replica_submit(replica, job);
}

void scrub_start(struct replica *replica)
{
    replica->scrub->next_ms = is_on(replica) ? replica->now_ms + replica->options.scrub_pause_ms : UINT64_MAX;
}

void scrub_tick(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    if (scrub->is_out || replica->stopping || replica->now_ms < scrub->next_ms) {
        return;
    }
    if (snapshot_will_replace_map(replica) || (scrub->is_in_map && replica->map_write != NULL)) {
        scrub->next_ms = replica->now_ms + RETRY_MS;
        return;
    }
    submit(replica);
}

void scrub_show_damage(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    scrub->damage = scrub->lost.text[0] != '\0' ? scrub->lost : scrub->found;
    replica->is_damaged = scrub->damage.text[0] != '\0';
}

/* "": there is none. */
static void set_damage(struct replica *replica, const char *damage)
{
    struct storage_error *known = &replica->scrub->found;
    (void)snprintf(known->text, sizeof known->text, "%s", damage);
    replica->scrub->is_log_unusable &= damage[0] != '\0';
    scrub_show_damage(replica);
}

void scrub_note_damage(struct replica *replica, const char *sentences)
{
    const struct storage_error what = storage_without_advice(sentences);
    const char *damage = what.text;
    struct replica_scrub *scrub = replica->scrub;
    scrub->pass_found_damage = true;
    if (strcmp(scrub->found.text, damage) != 0) {
        struct storage_error field = what;

        for (char *quote = field.text; (quote = strchr(quote, '"')) != NULL;) {
            *quote = '\'';
        }
        replica_log(
            replica, REPLICA_LOG_ERROR, "damage-found",
            "what=\"%s\" advice=\"this node's disk altered what was written: check it, or replace the node\"",
            field.text);
    }
    if (scrub->found.text[0] == '\0') {
        scrub->found_ms = replica->now_ms;
        set_damage(replica, damage);
    }
}

/* New nodes get their data from the leader, so a node with damaged data should not lead. */
void replica_on_map_damaged(struct replica *replica, const struct map *map, const char *damage)
{
    if (map == replica->map && !replica->stopping) {
        scrub_note_damage(replica, damage);
        replica_hand_over(replica, "damage");
    }
}

static void end_pass(struct replica *replica)
{
    struct replica_scrub *scrub = replica->scrub;
    if (!scrub->pass_found_damage && map_damage(replica->map) == NULL && scrub->found.text[0] != '\0') {
        replica_log(replica, REPLICA_LOG_INFO, "damage-gone", "was=\"%s\"", scrub->found.text);
        set_damage(replica, "");
    }
    replica_log(replica, REPLICA_LOG_DEBUG, "scrub-done", "sound=%s",
                scrub->pass_found_damage ? "no" : "yes");
    scrub->pass_found_damage = false;
    scrub->passes_total++;
    scrub->next_ms = replica->now_ms + replica->options.scrub_pause_ms;
}

static void plan_next(struct replica *replica, uint64_t work_bytes)
{
    replica->scrub->next_ms = replica->now_ms + work_bytes * 1000 / replica->options.scrub_rate + 1;
}

void scrub_on_log_done(struct replica *replica, const struct disk_job *job)
{
    struct replica_scrub *scrub = replica->scrub;
    scrub->is_out = false;
    if (job->log_slice.is_damaged) {
        scrub->is_log_unusable |= job->log_slice.is_beyond_entries;
        scrub_note_damage(replica, job->log_slice.damage.text);
    }
    scrub->log_index = job->log_slice.next_index;
    scrub->is_in_map = scrub->log_index == 0;
    plan_next(replica, job->log_slice.work_bytes);
}

void scrub_on_map_done(struct replica *replica, const struct disk_job *job)
{
    struct replica_scrub *scrub = replica->scrub;
    scrub->is_out = false;
    if (job->status != STORAGE_OK) {
        replica_note_map_failure(replica, job->status, job->error.text);
        return;
    }
    if (job->map_slice.is_damaged) {
        scrub_note_damage(replica, job->map_slice.damage.text);
    }
    plan_next(replica, job->map_slice.work_bytes);
    if (job->map_slice.is_pass_over) {
        scrub->is_in_map = false;
        end_pass(replica);
    }
}

void scrub_on_map_replaced(struct replica *replica)
{
    assert(!replica->scrub->is_out);
    replica->scrub->is_in_map = false;
    replica->scrub->log_index = 0;
    set_damage(replica, ""); /* it was in the former map, or in entries that are gone */
    replica->scrub->pass_found_damage = false;
}

uint64_t scrub_deadline_ms(const struct replica *replica)
{
    return replica->scrub->is_out ? UINT64_MAX : replica->scrub->next_ms;
}
