/* disk_space.c: what a node does when its disk runs full (design section 4, "Disk faults"; pitfall 19).
 *
 * Log and map reserve room on the disk before they write, and keep a reserve beyond that (space_reserve.h).
 * When one of the reserves is not whole, the node is *low on space*. It goes on, and uses the reserve:
 * - A leader refuses commands that make the data grow if it is low itself, or if fewer than a majority of the
 *   voters have room. Deletions go on, and checkpoints follow soon, so that they make room.
 *   They go in steps that fit (disk_steps.c).
 * - A leader that is low hands leadership over, if a majority of the voters has room.
 * - The log keeps only the entries that members still lack, and not even those if it stays full.
 *
 * A write that finds no room waits and is tried again. Nothing is lost: what it would promise is not said
 * before it is on disk. A follower that is low goes on while others have room. When its reserve is used up,
 * it waits for room on its disk: deletions cannot help, because they stand in the log behind the write that
 * has no room. A node that is low looks for room again and again, so all of this ends by itself.
 *
 * The writes that made it low may have been refused halfway. So meanwhile, and for a minute afterwards, map
 * and log give back to the disk what they do not need.
 *
 * A new node has small reserves. It looks at the disk now and then, so that it takes the full ones, or is
 * low, before a large write comes. The log's reserve follows that of the map, for deletions must fit into it.
 *
 * A log that takes too much of log-map-size, because a checkpoint hangs, counts as low on space, too. When
 * the data takes too much of data-map-size, growth is refused and checkpoints follow soon.
 *
 * maxmemory is a limit that users choose, with the rules of Redis. What is stored counts for it, and not the
 * pages: those stay half empty when keys go. Only what a checkpoint has measured counts: changes in memory
 * may replace as much as they add. When they might go beyond it, one follows soon. The keys in the map of an
 * older kvd are counted first, in slices. Until then its pages count. A cluster with caches knows the size
 * after each write, and refuses nothing while it can evict (caches.c).
 *
 * This is the only file that decides whether there is room for a command.
 */
#include "disk_space.h"

#include "caches.h"
#include "disk_steps.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "report.h"
#include "scrub.h"
#include "shared_row.h"
#include "snapshot.h"
#include "successor.h"

#include <stdio.h>
#include <string.h>

enum {
    CHECK_INTERVAL_MS = 250,
    GIVE_BACK_MS = 60 * 1000,
    CHECKPOINT_INTERVAL_MS = 20, /* while low: many small checkpoints find room where a large one does not */
    ROOM_STEP_PAGES = 256, /* reserved beyond what the map asks for, so that not every key needs a job */
    ROOM_STEP_SHARE = 16,  /* and such a share of it */
    LOG_SHARES = 16, /* of log-map-size; the log is short from above _SHORT of them until below _ENOUGH */
    LOG_SHARES_SHORT = 12,
    LOG_SHARES_ENOUGH = 10, /* above half: so much may be kept for members that are behind (persist.c) */
    MAP_SHARES = 3,         /* of data-map-size: one is for data */
    LIMIT_SHARES = 64, /* of maxmemory: changes of less than one get no checkpoint of their own below it */
    COUNT_PAGES = 64,  /* in one slice */
    COUNT_PAUSE_FACTOR = 8, /* a pause is so many times as long as the slice before it */
};

/* Each text begins like that of Redis: clients look at the first word. */
static const char MAP_ERROR[] =
    "OOM command not allowed: the data takes a third of 'data-map-size'. Remove keys, "
    "or start the nodes with a larger one";
static const char LOG_ERROR[] =
    "OOM command not allowed: the log takes three quarters of 'log-map-size', for the data is not written to "
    "disk as fast as it comes: a disk that hangs, perhaps. It goes on when there is room";
static const char DISK_ERROR[] =
    "OOM command not allowed: too few nodes have room left on their disks (RAFT STATUS "
    "shows low_space). Remove keys, or make room on the disks";

/* ---- what is known ------------------------------------------------------------------------------- */

static void note_change(struct replica *replica)
{
    const struct disk_space *space = replica->disk_space;
    replica->is_low_on_space = space->log.low || space->map.low || space->log_is_short;
    replica_wake(replica);
    report_send_to_all(replica);
}

static bool has_log_outgrown_reserve(const struct disk_space *space)
{
    return space->log.is_small && space->map.reserve_bytes > space->log.reserve_bytes;
}

static void note(struct replica *replica, struct storage_space *known, const struct storage_space *found,
                 const char *store)
{
    bool was_low = known->low;
    *known = *found;
    if (has_log_outgrown_reserve(replica->disk_space)) {
        log_store_outgrow_reserve(replica->options.log);
    }
    if (found->low == was_low) {
        return;
    }
    replica->disk_space->gives_back_ms = replica->now_ms + GIVE_BACK_MS;
    replica_log(replica, found->low ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO,
                found->low ? "low-space" : "low-space-ended", "store=%s room_bytes=%llu disk_free_bytes=%llu",
                store, (unsigned long long)found->room_bytes, (unsigned long long)found->disk_free_bytes);
    note_change(replica);
}

void disk_space_start(struct replica *replica)
{
    struct storage_space found;
    log_store_get_space(replica->options.log, &found);
    note(replica, &replica->disk_space->log, &found, "log");
    map_get_space(replica->map, &found);
    note(replica, &replica->disk_space->map, &found, "map");
}

/* The log must keep what the map on disk lacks. So a checkpoint that hangs fills the log, and a full log can
 * write nothing more: no deletions, and soon no votes. That is reported in time. */
static void note_log_size(struct replica *replica)
{
    struct log_store_usage usage;
    log_store_get_usage(replica->options.log, &usage);
    replica->disk_space->log_map_bytes = usage.map_bytes;
    uint64_t share = usage.map_bytes / LOG_SHARES;
    bool was_short = replica->disk_space->log_is_short;
    bool is_short = usage.entries_bytes > share * (was_short ? LOG_SHARES_ENOUGH : LOG_SHARES_SHORT);
    if (is_short == was_short) {
        return;
    }
    replica->disk_space->log_is_short = is_short;
    replica_log(replica, is_short ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO,
                is_short ? "log-is-short" : "log-is-short-ended", "log_bytes=%llu log_map_bytes=%llu",
                (unsigned long long)usage.entries_bytes, (unsigned long long)usage.map_bytes);
    note_change(replica);
}

void disk_space_note_log(struct replica *replica, const struct disk_job *job)
{
    note_log_size(replica);
    if (job->status == STORAGE_FULL && job->sequence > 0 && !replica->log_is_full) {
        replica_log(replica, REPLICA_LOG_WARNING, "log-write-waits",
                    "reason=\"no room for it\" room_bytes=%llu", (unsigned long long)job->space.room_bytes);
        replica->disk_space->log_full_ms = replica->now_ms;
    }
    if (job->sequence > 0) {
        replica->log_is_full = job->status == STORAGE_FULL;
    }
    /* Room for a write that only makes some is not yet room for the one that waits. */
    struct storage_space found = job->space;
    found.low = found.low || replica->log_is_full;
    note(replica, &replica->disk_space->log, &found, "log");
    /* A write that only made room is followed at once, by another such write or by the one that waits for
     * room. */
    bool made_room = job->sequence == 0 && (job->write.compact_to > 0 || replica->log_is_full);
    replica->disk_space->log_may_shrink &= made_room || job->sequence > 0;
    replica->disk_space->log_check_ms = replica->now_ms + (made_room ? 0 : CHECK_INTERVAL_MS);
}

void disk_space_note_map(struct replica *replica, const struct disk_job *job)
{
    /* Nor is room for a few pages room for a checkpoint that waits. */
    struct storage_space found = job->space;
    found.low = found.low || replica->disk_space->checkpoint_is_full;
    note(replica, &replica->disk_space->map, &found, "map");
    replica->disk_space->map_check_ms = replica->now_ms + CHECK_INTERVAL_MS;
}

void disk_space_on_map_replaced(struct replica *replica)
{
    struct storage_space found;
    replica->disk_space->checkpoint_is_full = false;
    replica->disk_space->room_asked = (struct map_room){0};
    map_get_space(replica->map, &found);
    note(replica, &replica->disk_space->map, &found, "map");
}

/* ---- commands ------------------------------------------------------------------------------------ */

/* Every write asks, so the map is asked once for each entry and checkpoint. */
static const struct map_usage *find_usage(const struct replica *replica)
{
    struct disk_space *space = replica->disk_space;
    const uint64_t mark = 1 + map_get_meta(replica->map)->applied_index + map_durable_index(replica->map);
    if (space->usage_mark != mark) {
        map_get_usage(replica->map, &space->usage);
        space->usage_mark = mark;
    }
    return &space->usage;
}

/* What compression saves is no room: another member may not compress. */
static uint64_t counted_bytes(const struct map_usage *usage)
{
    return max_u64(usage->used_bytes, usage->stored_bytes);
}

/* A checkpoint that does not fit into the map's file could not be written by any node, so growth is refused
 * before that. LMDB copies the pages that it changes, and the pages of the last checkpoint may not be free
 * before the next one is done. So at worst there are three copies of each page. Changes in memory take up to
 * twice their size on pages. */
static bool is_map_short(const struct replica *replica)
{
    const struct map_usage *usage = find_usage(replica);
    return counted_bytes(usage) + 2 * (usage->buffer_bytes + replica->pending_bytes) >
           usage->map_bytes / MAP_SHARES;
}

static uint64_t data_bytes(const struct replica *replica)
{
    uint64_t bytes;
    return map_exact_bytes(replica->map, &bytes) ? bytes : find_usage(replica)->stored_bytes;
}

/* What the leader has said may be older than a CONFIG SET for all nodes. */
static bool leader_has_room(const struct replica *replica)
{
    const struct peer *leader =
        replica->raft == NULL ? NULL : peers_find(replica, raft_leader(replica->raft));
    return leader != NULL && !leader->is_self &&

           leader->vitals.maxmemory.settings == shared_row_changes(replica->map) + 1 &&
           (leader->vitals.maxmemory.bytes == 0 || data_bytes(replica) <= leader->vitals.maxmemory.bytes);
}

static bool is_above_own_maxmemory(const struct replica *replica)
{
    const uint64_t limit = replica->options.data_bytes_max;
    return limit != 0 && replica->map != NULL && data_bytes(replica) > limit && !caches_make_room(replica);
}

bool disk_space_is_over_maxmemory(const struct replica *replica)
{
    return is_above_own_maxmemory(replica) && !leader_has_room(replica);
}

/* The next checkpoint may find the data on the other side of it. */
static bool may_cross_maxmemory(const struct replica *replica)
{
    const uint64_t limit = replica->options.data_bytes_max;
    uint64_t exact_bytes;
    if (limit == 0 || map_exact_bytes(replica->map, &exact_bytes)) {
        return false;
    }
    const struct map_usage *usage = find_usage(replica);
    return usage->stored_bytes > limit || (usage->stored_bytes + 2 * usage->buffer_bytes > limit &&
                                           usage->buffer_bytes > limit / LIMIT_SHARES);
}

static void tell_of_maxmemory(struct replica *replica)
{
    const bool is_over = disk_space_is_over_maxmemory(replica);
    if (is_over != replica->disk_space->was_over_maxmemory) {
        replica->disk_space->was_over_maxmemory = is_over;
        replica_log(replica, is_over ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO,
                    is_over ? "over-maxmemory" : "over-maxmemory-ended", "data_bytes=%llu maxmemory=%llu",
                    (unsigned long long)data_bytes(replica),
                    (unsigned long long)replica->options.data_bytes_max);
    }
}

void disk_space_fill_view(const struct replica *replica, struct node_view *view)
{
    struct map_usage map;
    struct log_store_usage log;
    map_get_usage(replica->map, &map);
    log_store_get_usage(replica->options.log, &log);
    /* What is empty on the pages takes room in the file, too. */
    const uint64_t share = map.map_bytes / MAP_SHARES + map.stored_bytes;
    view->data_bytes = data_bytes(replica); /* as writes see it: a checkpoint's thread may know more */
    view->is_above_own_maxmemory = is_above_own_maxmemory(replica);
    view->has_caches = replica->caches->uses.caches != 0;
    view->data_limit_bytes = share > counted_bytes(&map) ? share - counted_bytes(&map) : 1;
    if (replica->options.data_bytes_max != 0 && replica->options.data_bytes_max < view->data_limit_bytes &&
        !caches_make_room(replica)) {
        view->data_limit_bytes = replica->options.data_bytes_max;
    }
    view->log_limit_bytes = log.map_bytes / LOG_SHARES * LOG_SHARES_SHORT;
}

/* `bytes`: it also needs so much room, if it has said how much it has. */
static bool is_low(const struct replica *replica, raft_node_id id, uint64_t bytes)
{
    if (id == replica->options.node_id) {
        return replica->is_low_on_space || (bytes > 0 && disk_steps_limits(replica)->room < bytes);
    }
    const struct peer *peer = peers_find(replica, id);
    return peer != NULL &&
           (peer->report.low_space || (peer->vitals.room_bytes != 0 && peer->vitals.room_bytes < bytes));
}

/* True for no voters: a node that has just joined does not know them yet. */
static bool has_room(const struct replica *replica, const raft_node_id *voters, uint32_t count,
                     uint64_t bytes)
{
    uint32_t with_room = 0;
    for (uint32_t i = 0; i < count; i++) {
        with_room += is_low(replica, voters[i], bytes) ? 0 : 1;
    }
    return count == 0 || with_room > count / 2;
}

/* More than half of the voters have room, as far as this node knows. While the voters change, this must hold
 * for the old ones and for the new ones. */
static bool has_majority_room(const struct replica *replica, uint64_t bytes)
{
    const struct raft_membership *members = raft_get_membership(replica->raft);
    return has_room(replica, members->voters, members->voters_count, bytes) &&
           has_room(replica, members->outgoing, members->outgoing_count, bytes);
}

/* Asked by the leader, and by other nodes before they send it a command. */
const char *disk_space_refuses_growth(const struct replica *replica)
{
    if (replica->map == NULL) {
        return NULL;
    }
    if (is_map_short(replica)) {
        return MAP_ERROR;
    }
    if ((replica->is_low_on_space && replica_leads(replica)) || !has_majority_room(replica, 0)) {
        return replica->disk_space->log_is_short ? LOG_ERROR : DISK_ERROR;
    }
    return NULL;
}

/* Pieces that were written in vain would leave the files larger. Meanwhile the log may grow by two thirds of
 * them, and small reserves become whole. */
const char *disk_space_refuses_upload(const struct replica *replica, uint64_t bytes)
{
    const struct disk_space *space = replica->disk_space;
    const uint64_t reserves =
        space->map.full_reserve_bytes + space->log.full_reserve_bytes - space->log.reserve_bytes;
    return has_majority_room(replica, bytes + bytes / 3 * 2 + reserves) ? NULL : DISK_ERROR;
}

/* ---- leadership ---------------------------------------------------------------------------------- */

bool disk_space_may_hand_over(const struct replica *replica)
{
    return replica->is_low_on_space && replica_leads(replica) && has_majority_room(replica, 0) &&
           replica->now_ms >= replica->disk_space->hand_over_ms;
}

static void maybe_hand_over(struct replica *replica)
{
    if (!disk_space_may_hand_over(replica)) {
        return;
    }
    replica_wake(replica); /* some requests waited for this */
    replica->disk_space->hand_over_ms = replica->now_ms + 2 * (uint64_t)replica->options.election_timeout_ms;
    uint64_t successor = successor_find(replica);
    if (successor != RAFT_NODE_NONE && raft_transfer_leadership(replica->raft, successor)) {
        replica_log(replica, REPLICA_LOG_WARNING, "handing-over", "reason=low-space to=%llu",
                    (unsigned long long)successor);
    }
}

/* ---- the map's file ------------------------------------------------------------------------------ */

static bool gives_back(const struct replica *replica)
{
    return replica->is_low_on_space || replica->now_ms < replica->disk_space->gives_back_ms;
}

/* Extends the map's file before a checkpoint needs it. So a full disk is noticed while commands can still be
 * refused. */
static void maybe_reserve_for_map(struct replica *replica)
{
    struct disk_space *space = replica->disk_space;
    struct map_room wanted;
    if (replica->map_write != NULL || snapshot_will_replace_map(replica)) {
        return;
    }
    map_get_room_wanted(replica->map, &wanted);
    const bool may_check = replica->now_ms >= space->map_check_ms;
    bool is_due = space->map.low
                      ? may_check
                      : (space->map.is_small && may_check) || wanted.pages > space->room_asked.pages ||
                            wanted.run_pages > space->room_asked.run_pages;
    if (!is_due) {
        return;
    }
    struct disk_job *job = disk_job_create(DISK_JOB_MAP_ROOM, replica->options.log);
    job->map = replica->map;
    job->room = wanted;
    job->room.pages += wanted.pages / ROOM_STEP_SHARE + ROOM_STEP_PAGES;
    job->room.gives_back = gives_back(replica);
    space->room_asked = job->room;
    replica_submit(replica, job);
}

void disk_space_on_map_job_done(struct replica *replica, const struct disk_job *job)
{
    if (job->status != STORAGE_OK && job->status != STORAGE_FULL) {
        replica_note_map_failure(replica, job->status, job->error.text);
        return;
    }
    disk_space_note_map(replica, job);
}

static uint64_t count_due_ms(const struct replica *replica)
{
    const struct disk_space *space = replica->disk_space;
    return space->is_counting || map_is_counted(replica->map) || snapshot_will_replace_map(replica)
               ? UINT64_MAX
               : space->count_ms;
}

static void maybe_count(struct replica *replica)
{
    if (replica->now_ms < count_due_ms(replica)) {
        return;
    }
    struct disk_job *job = disk_job_create(DISK_JOB_MAP_COUNT, replica->options.log);
    job->map = replica->map;
    job->room.pages = COUNT_PAGES;
    replica->disk_space->is_counting = true;
    replica->disk_space->count_ms = replica->now_ms;
    replica_submit(replica, job);
}

/* The disk is left to others between two slices, unless writes wait for the count. */
void disk_space_on_counted(struct replica *replica, const struct disk_job *job)
{
    struct disk_space *space = replica->disk_space;
    const uint64_t took_ms = replica->now_ms - space->count_ms;
    space->is_counting = false;
    space->usage_mark = 0;
    space->count_ms =
        replica->now_ms + (disk_space_is_over_maxmemory(replica) ? 0 : 1 + took_ms * COUNT_PAUSE_FACTOR);
    if (job->status != STORAGE_OK) { /* it has only read, so it can be tried again */
        space->count_ms = replica->now_ms + SUSPICION_PAUSE_MS;
    }
    if (suspicion_is_raised_by(job->status)) {
        scrub_check_map(replica, job->error.text, NULL);
    }
}

void disk_space_note_checkpoint(struct replica *replica, bool written)
{
    if (!written && !replica->disk_space->checkpoint_is_full) {
        replica_log(replica, REPLICA_LOG_WARNING, "checkpoint-waits",
                    "reason=\"no room for it\" room_bytes=%llu",
                    (unsigned long long)replica->disk_space->map.room_bytes);
    }
    replica->disk_space->checkpoint_is_full = !written;
    replica->disk_space->usage_mark = 0; /* one that only removes dead nodes moves no index */
    replica->disk_space->checkpoint_ms = replica->now_ms + CHECKPOINT_INTERVAL_MS;
    if (written) {
        replica->disk_space->room_asked = (struct map_room){0}; /* the checkpoint has used it */
        replica->disk_space->log_may_shrink = gives_back(replica);
    }
}

bool disk_space_needs_whole_log(const struct replica *replica)
{
    return replica->log_is_full &&
           replica->now_ms - replica->disk_space->log_full_ms >= replica->options.election_timeout_ms;
}

bool disk_space_waits_for_checkpoint(const struct replica *replica)
{
    return replica->disk_space->log_is_short || replica->log_is_full;
}

/* Deleted data takes its room until a checkpoint was written without it. No other checkpoint may be due soon:
 * a cluster that waits for room writes little. */
static bool wants_room(const struct replica *replica)
{
    return replica->is_low_on_space || is_map_short(replica) || may_cross_maxmemory(replica);
}

bool disk_space_wants_checkpoint(const struct replica *replica)
{
    return replica->now_ms >= disk_space_checkpoint_ms(replica);
}

/* ---- the turn ------------------------------------------------------------------------------------ */

void disk_space_tick(struct replica *replica)
{
    if (replica->stopping) {
        return;
    }
    tell_of_maxmemory(replica);
    maybe_hand_over(replica);
    maybe_reserve_for_map(replica);
    maybe_count(replica);
    disk_steps_tick(replica);
}

uint64_t disk_space_log_check_ms(const struct replica *replica)
{
    return replica->disk_space->log.low || replica->log_is_full || replica->disk_space->log_is_short ||
                   replica->disk_space->log_may_shrink || has_log_outgrown_reserve(replica->disk_space)
               ? replica->disk_space->log_check_ms
               : UINT64_MAX;
}

/* After each checkpoint, room on the disk and in memory is reserved for the next one before that is written
 * (map_reserve_room()). While there is little room, checkpoints do not wait for this: they make room. */
bool disk_space_may_try_checkpoint(const struct replica *replica)
{
    const struct disk_space *space = replica->disk_space;
    return replica->map_write == NULL && (space->map.low || space->room_asked.pages > 0) &&
           (!space->checkpoint_is_full || replica->now_ms >= space->map_check_ms);
}

uint64_t disk_space_map_check_ms(const struct replica *replica)
{
    const struct disk_space *space = replica->disk_space;
    return space->map.low || space->map.is_small || space->checkpoint_is_full ? space->map_check_ms
                                                                              : UINT64_MAX;
}

uint64_t disk_space_checkpoint_ms(const struct replica *replica)
{
    return wants_room(replica) ? replica->disk_space->checkpoint_ms : UINT64_MAX;
}

uint64_t disk_space_deadline_ms(const struct replica *replica)
{
    const uint64_t count_ms = count_due_ms(replica), hand_over_ms = replica->disk_space->hand_over_ms;
    const bool hands_over =
        replica->is_low_on_space && replica_leads(replica) && has_majority_room(replica, 0);
    return hands_over && hand_over_ms < count_ms ? hand_over_ms : count_ms;
}
