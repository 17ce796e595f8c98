/* leader_commands.c: commands that the leader proposes by itself.
 *
 * Keys expire by log time, which moves only with entries. So when the earliest expiry is due, the leader
 * proposes a command that removes expired keys. And when the difference between the wall clock and log time
 * has changed, it proposes the new one. Likewise the least request-memory of the members.
 */
#include "leader_commands.h"

#include "batch.h"
#include "clocks.h"
#include "disk_steps.h"
#include "entry_codec.h"
#include "import_row.h"
#include "least_memory.h"
#include "map_pace.h"
#include "page_reads.h"
#include "replica_state.h"
#include "rules.h"
#include "shared_row.h"

#include <endian.h>

static void propose(struct replica *replica, uint16_t opcode, uint64_t number)
{
    const uint64_t bytes = htole64(number);
    const struct command *command = command_by_opcode(opcode);
    const struct argument arguments[] = {command_name_argument(command),
                                         {.bytes = (const uint8_t *)&bytes, .size = sizeof bytes}};
    batch_add_write(replica, (struct requester){0}, &(struct command_call){command, arguments, 2, 0});
}

bool leader_commands_propose_alone(struct replica *replica, uint16_t opcode, struct argument argument,
                                   uint32_t rules, struct raft_entry_id *id)
{
    const struct command *command = command_by_opcode(opcode);
    const struct argument arguments[] = {command_name_argument(command), argument};
    const struct command_call call = {command, arguments, 2, 0};
    const struct entry_header header = {.rules_version = (uint16_t)rules,
                                        .commands_count = 1,
                                        .clock_ms = map_get_meta(replica->map)->log_time_ms |
                                                    ENTRY_CLOCK_IS_LOG_TIME};
    const uint32_t size = (uint32_t)(ENTRY_HEADER_BYTES + command_call_size(&call));
    struct raft_payload *payload = raft_payload_create(size);
    payload->size = size;
    entry_codec_write_header(payload->bytes, &header);
    command_call_write(payload->bytes + ENTRY_HEADER_BYTES, &call);
    const bool is_proposed = raft_propose(replica->raft, payload, id) == RAFT_PROPOSE_OK;
    raft_payload_unref(payload);
    return is_proposed;
}

void leader_commands_set_clock(struct replica *replica)
{
    int64_t offset_ms;
    if (clocks_take_offset(replica, &offset_ms)) {
        propose(replica, COMMAND_OPCODE_CLOCK, (uint64_t)offset_ms);
    }
}

void leader_commands_store_memory(struct replica *replica)
{
    enum { AGAIN_MS = 1000 };
    const uint64_t bytes = least_memory_to_store(replica);
    if (bytes != shared_row_least_memory(replica->map) && replica_leads(replica) &&
        rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_BUDGETS &&
        replica->now_ms >= replica->batches->memory_again_ms) {
        replica->batches->memory_again_ms = replica->now_ms + AGAIN_MS;
        propose(replica, COMMAND_OPCODE_SHARE_MEMORY, bytes);
    }
}

/* False also if the disk has to be read first: then the replica has another turn when that is done. */
static bool find_next_expiry(const struct replica *replica, struct map_task *task, uint64_t *expiry_ms,
                             bool *is_by_wall_clock)
{
    if (!replica_leads(replica) || replica->batches->purge_in_flight || replica->batches->is_paused ||
        import_row_follows(replica->map)) {
        return false;
    }
    (void)map_set_task(replica->map, task);
    const bool is_found = map_next_expiry(replica->map, expiry_ms);
    if (is_by_wall_clock != NULL) {
        *is_by_wall_clock = is_found && map_has_wall_clock_expiry(replica->map);
    }
    (void)map_set_task(replica->map, NULL);
    return is_found;
}

void leader_commands_purge(struct replica *replica)
{
    struct page_wait *wait = &replica->page_reads->of_expiry;
    uint64_t expiry_ms;
    if (!page_wait_is_over(replica, wait)) {
        return;
    }
    struct map_task task = {.bytes_max = PAGE_WAIT_BYTES};
    const bool is_found = find_next_expiry(replica, &task, &expiry_ms, NULL);
    /* Also if it has found one: a missing page may have an earlier one. */
    page_wait_begin(replica, wait, &task.missing);
    if (!is_found) {
        return;
    }
    const uint64_t clock_ms = clocks_stamp_ms(replica);
    if (expiry_ms <= clock_ms) {
        propose(replica, COMMAND_OPCODE_PURGE, disk_steps_purge_until_ms(replica, expiry_ms, clock_ms));
        replica->batches->purge_in_flight = true;
    }
}

uint64_t leader_commands_deadline_ms(const struct replica *replica)
{
    struct map_task nobody = {0};
    uint64_t expiry_ms;
    bool is_by_wall_clock;
    if (!page_wait_is_over(replica, &replica->page_reads->of_expiry)) {
        return UINT64_MAX;
    }
    if (!find_next_expiry(replica, &nobody, &expiry_ms, &is_by_wall_clock)) {
        return nobody.stop != TASK_GOES_ON && !nobody.has_met_damage ? replica->now_ms + 1 : UINT64_MAX;
    }
    const uint64_t clock_ms = clocks_stamp_ms(replica);
    uint64_t wait_ms = expiry_ms > clock_ms ? expiry_ms - clock_ms : 0;
    /* A moment of the wall clock may come early because the clock is set. Nothing tells the replica, so it
     * looks. */
    if (wait_ms > CLOCK_LOOK_INTERVAL_MS && is_by_wall_clock) {
        wait_ms = CLOCK_LOOK_INTERVAL_MS;
    }
    return replica->now_ms + wait_ms;
}
