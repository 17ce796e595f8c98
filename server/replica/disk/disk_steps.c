/* disk_steps.c: keeps each checkpoint so small that it fits on the disk.
 *
 * A checkpoint copies a page for each scattered change, also for a deletion, and frees the old pages only
 * afterwards. It holds whole entries, and cannot be split. So one that is too large would never be written,
 * whatever is deleted later. Three limits prevent that. All are shares of the room that is left:
 *
 * - Each node applies an entry only while the changes in its memory are few. Otherwise it first writes a
 *   checkpoint. That holds for any entry, also when the log is replayed.
 * - The leader keeps its entries small, by a guess. It proposes no more than it can apply at once, so reads
 *   never wait behind them.
 * - One command, transaction or script cannot be split. If the guess is too high, the leader runs it on a
 *   draft and measures it (write_preflight.c). It is refused if it may not fit beside those few changes.
 *
 * The last two go by the member with the least room, unless that one is beyond such help.
 *
 * A step may still be too large: an older kvd has written the entry, or the disk has filled up since. Then
 * the node applies on, so that it serves reads and comes to a FLUSHALL, and says how much room it lacks.
 */
#include "disk_steps.h"

#include "command_rows.h"
#include "map_sizes.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "transaction_walk.h"
#include "vitals.h"
#include "write_cost.h"

enum {
    LIMITS_MS = 10,           /* to find them takes a system call */
    ROOM_BYTES_MIN = 1 << 20, /* with less, writes of a few keys would be refused */
    /* A range is looked at only below this. Above it, request-memory is the narrower limit. */
    RANGES_BYTES_MAX = 512 << 20,
    FAILURES_MAX = 3, /* a checkpoint's next try may find recycled pages, and sweeps less */
};

/* Nearly half of a large room, so that checkpoints stay large. An eighth of the reserve, so that most of that
 * is left for one command. */
static uint64_t share_of_buffers(uint64_t room, uint64_t reserve)
{
    return room / 2 - min_u64(room, reserve) / 8 * 3;
}

/* A member that has used up its reserve must not keep the others from working. */
static uint64_t find_least_room(const struct replica *replica, uint64_t own, uint64_t reserve)
{
    uint64_t least = own;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer_vitals *vitals = &replica->peers->list[i].vitals;
        if (vitals->room_bytes > reserve / 2 && replica->now_ms - vitals->heard_ms < PEER_SILENCE_MS) {
            least = min_u64(least, vitals->room_bytes);
        }
    }
    return max_u64(least, ROOM_BYTES_MIN);
}

const struct step_limits *disk_steps_limits(const struct replica *replica)
{
    struct disk_steps *steps = replica->disk_steps;
    if (replica->now_ms < steps->limits_until_ms) {
        return &steps->limits;
    }
    struct storage_space space;
    struct map_usage usage;
    map_get_space(replica->map, &space);
    map_get_usage(replica->map, &usage);
    /* If the space is low, a quota or a limit may keep the file from what the disk has left. */
    const uint64_t capacity = space.capacity_bytes + (space.low ? 0 : space.disk_free_bytes);
    const uint64_t room = capacity - min_u64(capacity, usage.used_bytes);
    const uint64_t least = find_least_room(replica, room, space.reserve_bytes);
    steps->limits = (struct step_limits){
        .room = room,
        .buffered = share_of_buffers(room, space.reserve_bytes),
        .entry = least / 2,
        .command = least - share_of_buffers(least, space.reserve_bytes),
        .copy = 2 * (usage.used_bytes + usage.buffer_bytes),
        .spare = least - min_u64(least, space.reserve_bytes / 4 * 3),
    };
    steps->limits_until_ms = replica->now_ms + LIMITS_MS;
    return &steps->limits;
}

static bool is_ample(const struct step_limits *limits)
{
    return limits->copy < limits->entry;
}

uint64_t disk_steps_guess(const struct replica *replica, const struct command_call *call)
{
    const struct step_limits *limits = disk_steps_limits(replica);
    if (is_ample(limits)) {
        return 0;
    }
    const enum range_guess ranges = limits->entry > RANGES_BYTES_MAX ? RANGES_IGNORED
                                    : replica->is_within_command     ? RANGES_WHOLE
                                                                     : RANGES_TRIED;
    return min_u64(write_cost_guess_pages(replica->map, call, ranges), limits->copy);
}

/* A stream's entries come in large leaves, and the first deletion inside one cuts it into small ones. So
 * scattered deletions make the file grow before it shrinks. The cut is part of the stored rules. */
const char *disk_steps_refuse_gaps(const struct replica *replica, const struct command_call *call)
{
    const struct step_limits *limits = disk_steps_limits(replica);
    if (limits->spare > 0 || is_ample(limits)) {
        return NULL;
    }
    bool makes_gap = false;
    FOR_EACH_COMMAND (walk, call) {
        const uint16_t opcode = walk.call.command->opcode;
        makes_gap |= opcode == OPCODE_xdel || opcode == OPCODE_xdelex || opcode == OPCODE_xackdel;
    }
    return makes_gap ? ERROR_STREAM_GAPS : NULL;
}

uint64_t disk_steps_keys_max(const struct replica *replica)
{
    return is_ample(disk_steps_limits(replica)) ? UINT64_MAX
                                                : disk_steps_limits(replica)->entry / KEY_PAGES_BYTES;
}

uint64_t disk_steps_find_wanted_bytes(const struct replica *replica)
{
    struct map_room wanted;
    map_get_room_wanted(replica->map, &wanted);
    return wanted.pages * map_page_bytes(replica->map);
}

/* A purge may remove 4,096 scattered fields of large hashes. Only its time can make it remove fewer. */
uint64_t disk_steps_purge_until_ms(struct replica *replica, uint64_t first_ms, uint64_t now_ms)
{
    enum { PURGE_BYTES_MAX = 128 << 20, SHORT_PURGE_MS = 4 };
    struct disk_steps *steps = replica->disk_steps;
    const uint64_t bytes = min_u64(map_nodes_bytes(replica->map), PURGE_BYTES_MAX);
    const uint64_t until_ms = first_ms + ((uint64_t)SHORT_PURGE_MS << steps->purge_doublings);
    steps->is_purge_cut = until_ms < now_ms && bytes > disk_steps_limits(replica)->command;
    return steps->is_purge_cut ? until_ms : now_ms;
}

/* One purge is in flight at a time. If it covered less time than its commit takes, expiry would fall behind
 * for good. So the time doubles while purges are small. */
void disk_steps_note_purge(struct replica *replica, uint64_t wanted_before)
{
    enum { DOUBLINGS_MAX = 8, SMALL_PART = 4 };
    struct disk_steps *steps = replica->disk_steps;
    const uint64_t wanted = disk_steps_find_wanted_bytes(replica);
    if (!steps->is_purge_cut || wanted > wanted_before + disk_steps_limits(replica)->command / SMALL_PART) {
        steps->purge_doublings = 0;
    } else if (wanted >= wanted_before && steps->purge_doublings < DOUBLINGS_MAX) {
        steps->purge_doublings++; /* not if a checkpoint has ended meanwhile, which hides the size */
    }
    steps->is_purge_cut = false;
}

static uint64_t wanted_bytes(const struct replica *replica)
{
    struct disk_steps *steps = replica->disk_steps;
    const uint64_t mark = map_get_meta(replica->map)->applied_index + 1;
    if (steps->wanted_mark != mark) {
        steps->wanted_bytes = disk_steps_find_wanted_bytes(replica);
        steps->wanted_mark = mark;
    }
    return steps->wanted_bytes;
}

static bool needs_help(const struct replica *replica)
{
    return replica->disk_steps->failures_count >= FAILURES_MAX;
}

bool disk_steps_hold(const struct replica *replica, uint64_t ahead_bytes)
{
    const bool is_first = ahead_bytes == 0 && map_is_clean(replica->map) && !map_has_frozen(replica->map);
    return !is_first && wanted_bytes(replica) + ahead_bytes > disk_steps_limits(replica)->buffered &&
           !needs_help(replica);
}

/* At half of the limit, so that applying can go on while it is written. */
bool disk_steps_want_checkpoint(const struct replica *replica)
{
    return wanted_bytes(replica) > disk_steps_limits(replica)->buffered / 2;
}

/* What has to be freed on the disk. It counts on no free page inside the file: they may not lie side by
 * side. A log that is low takes what is freed first: its reserve and up to three quarters more. */
static uint64_t find_lacking_bytes(const struct replica *replica)
{
    enum { LIST_PART = 128 }; /* the list of free pages grows with them */
    if (!needs_help(replica)) {
        return 0;
    }
    struct storage_space map, log;
    struct map_usage usage;
    map_get_space(replica->map, &map);
    log_store_get_space(replica->options.log, &log);
    map_get_usage(replica->map, &usage);
    const uint64_t wanted = wanted_bytes(replica), end = usage.file_bytes + wanted + wanted / LIST_PART;
    return end - min_u64(end, map.capacity_bytes + map.disk_free_bytes) + ROOM_BYTES_MIN +
           (log.low ? 2 * log.reserve_bytes : 0);
}

void disk_steps_tick(struct replica *replica)
{
    replica->vitals->own.room_bytes = disk_steps_limits(replica)->room;
    replica->vitals->own.lacking_bytes = find_lacking_bytes(replica);
}

/* A backup or a long read keeps pages from being used again. It ends, or is ended for that. So a failure
 * meanwhile does not count: the node must keep to its steps until it has tried with those pages. */
void disk_steps_note_checkpoint(struct replica *replica, bool written)
{
    struct disk_steps *steps = replica->disk_steps;
    if (written) {
        steps->failures_count = 0;
    } else if (!map_has_readers(replica->map) && steps->failures_count < FAILURES_MAX) {
        steps->failures_count++;
    }
    steps->limits_until_ms = steps->wanted_mark = 0;
}
