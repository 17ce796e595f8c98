/* proposal_pace.c: how fast a leader proposes while a checkpoint is written.
 *
 * Until the checkpoint is done, everything that is applied must fit into the active table. If the disk is
 * slower than the clients, that room runs out. A leader that took writes until then would let all clients
 * wait for the rest of the checkpoint, perhaps longer than their time-out. So the first quarter of the table
 * is filled at full speed. The rest is filled so slowly that it lasts until the checkpoint is done.
 *
 * How long the checkpoint still takes is estimated: as long as the last one took, less the time so far. If it
 * takes longer, or is the first one, half of the time so far counts. So the room never quite runs out.
 *
 * The room is counted in bytes of log, by what has filled the table since the checkpoint began. So clients
 * that write the same keys again and again are not slowed down.
 */
#include "proposal_pace.h"

#include "checkpoint.h"
#include "replica_state.h"

enum {
    FREE_PARTS = 4,           /* the first quarter of the table is filled at full speed */
    LAST_TOOK_MS_MAX = 60000, /* a checkpoint that took longer may have stood still, and says nothing */
};

static uint64_t time_left_ms(const struct replica *replica)
{
    const struct checkpointing *checkpointing = replica->checkpointing;
    uint64_t last_ms = checkpointing->last_took_ms;
    uint64_t taken_ms = replica->now_ms - checkpointing->begun_ms;
    last_ms = last_ms < LAST_TOOK_MS_MAX ? last_ms : LAST_TOOK_MS_MAX;
    uint64_t left_ms = last_ms > taken_ms ? last_ms - taken_ms : 0;
    return left_ms > taken_ms / 2 ? left_ms : taken_ms / 2;
}

static bool is_on(const struct replica *replica)
{
    return replica->map != NULL && map_has_frozen(replica->map) && map_is_filled(replica->map, 1, FREE_PARTS);
}

bool proposal_pace_allows(const struct replica *replica)
{
    /* An entry that is due within this millisecond may leave. */
    return !is_on(replica) || replica->checkpointing->next_entry_us / 1000 <= replica->now_ms;
}

void proposal_pace_note(struct replica *replica, uint64_t bytes)
{
    if (!is_on(replica)) {
        return;
    }
    uint64_t *next_us = &replica->checkpointing->next_entry_us;
    uint64_t now_us = replica->now_ms * 1000;
    uint64_t delay_max_us = (uint64_t)replica->options.command_timeout_ms * 1000 / 2;
    uint64_t room = map_log_bytes_to_fill(replica->map);
    uint64_t delay_us = bytes * time_left_ms(replica) * 1000 / (room == 0 ? 1 : room);
    delay_us = delay_us > delay_max_us ? delay_max_us : delay_us; /* a very large value may wait no longer */
    *next_us = (*next_us > now_us ? *next_us : now_us) + delay_us;
}

uint64_t proposal_pace_deadline_ms(const struct replica *replica)
{
    return proposal_pace_allows(replica) ? UINT64_MAX : replica->checkpointing->next_entry_us / 1000;
}
