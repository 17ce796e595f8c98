/* write_preflight.c: what the cost of a write (write_cost.h) decides before it goes into the log.
 *
 * Memory. All nodes must carry out what is in the log, whatever it takes. So a write that may take more than
 * request-memory goes the way of scripts: the leader runs it on a draft, as an EXEC. There its memory is
 * measured, and it is refused as a whole if that is too much.
 *
 * Disk. The same holds for a write whose checkpoint may not fit on the disks (disk_steps.c).
 *
 * Work. A write waits for all that is before it in the log. Fifty SUNIONSTOREs are a short entry, and would
 * hold everybody for seconds. So each node lets only so much of such work be in flight. The other long writes
 * wait with their clients, and short ones pass them.
 *
 * Reads wait while a write is applied, but not for a draft. So a write that may be refused after long work
 * is tried there too. If it is refused, the log gets only its error.
 */
#include "write_preflight.h"

#include "admission.h"
#include "client.h"
#include "disk_steps.h"
#include "feeds.h"
#include "led_requests.h"
#include "long_reads.h"
#include "minimum.h"
#include "pipeline_order.h"
#include "replica_state.h"
#include "request_sizes.h"
#include "transaction_walk.h"
#include "write_cost.h"

enum {
    WORK_IN_FLIGHT_MAX = 256 * 1024, /* some 10 ms; one more write may go beyond it */
    LONG_WORK_MIN = 8 * 1024,
};

/* Not a pop that waits for items, and nothing that is too large for a transaction. */
static bool can_be_led(const struct replica *replica, const struct command_call *call)
{
    const uint64_t bytes_max =
        request_whole_bytes_max(replica_write_bytes_max(replica)) + REQUEST_OTHER_BYTES;
    return call->command->opcode != COMMAND_OPCODE_POP &&
           command_call_size(call) <= bytes_max + COMMAND_CODEC_HEADER_BYTES + call->count * sizeof(uint32_t);
}

/* `excess`: the error if it cannot be tried there; NULL: that of the memory. */
static enum wait_reason begin_on_draft(struct replica *replica, const struct request *request,
                                       const char *excess)
{
    if (map_frozen_is_oversized(replica->map) && replica->map_write != NULL) {
        return WAIT_DISKS; /* its draft needs the memory that the checkpoint frees */
    }
    struct request_memory memory = {.bytes_max = replica_write_bytes_max(replica)};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal = can_be_led(replica, &request->call)
                              ? admission_refuses(replica, &request->call, buffer)
                          : excess != NULL ? excess
                                           : request_memory_exceed(&memory);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    led_requests_wrap(request->client, request->number, &request->call);
    replica_wake(replica);
    return WAIT_TURN; /* it begins again, as what it is now */
}

/* An upload was checked before its first piece. A large RESTORE keeps to the limit by itself. */
static bool is_exempt(const struct replica *replica, const struct request *request)
{
    return request->slot->detour == DETOUR_UPLOAD ||
           (request->call.command->cost == COST_PAYLOAD && !can_be_led(replica, &request->call));
}

static bool may_exceed_disks(const struct replica *replica, const struct request *request)
{
    const uint64_t bytes = disk_steps_guess(replica, &request->call);
    return bytes > 0 && bytes > disk_steps_limits(replica)->command &&
           request->client->kind != CLIENT_INTERNAL && !is_exempt(replica, request);
}

bool write_preflight_holds(struct replica *replica, const struct request *request, enum wait_reason *result)
{
    struct replica_client *client = request->client;
    const uint64_t number = request->number;
    const bool may_not_fit = may_exceed_disks(replica, request);
    const bool needs_budget =
        (write_cost_needs_budget(&request->call) || feeds_exist(replica->map) || may_not_fit) &&
        client->kind != CLIENT_INTERNAL;
    *result = WAIT_ORDER;
    if (!needs_budget && !write_cost_may_be_long(&request->call)) {
        return false;
    }
    if (needs_budget && !pipeline_order_allows(client, number, STEP_MEASURE)) {
        return true;
    }
    const struct write_budget budget = {.bytes_max = replica_write_bytes_max(replica),
                                        .pending_bytes =
                                            number == client->first_slot ? 0 : client->pending_bytes,
                                        .may_dry_run = !replica->is_within_command};
    const struct write_cost cost = write_cost_guess(
        replica->map, &request->call, needs_budget && !is_exempt(replica, request) ? &budget : NULL);
    if (cost.moves_much) {
        pipeline_order_note(client, number, MARK_LARGE_MOVE);
    }
    if (cost.memory > budget.bytes_max || may_not_fit ||
        (cost.may_fail_late && can_be_led(replica, &request->call))) {
        *result = begin_on_draft(replica, request, may_not_fit ? ERROR_STEP_TOO_LARGE : NULL);
        return true;
    }
    struct slot *slot = client_slot(client, number);
    slot->work = cost.work < LONG_WORK_MIN ? 0 : (uint32_t)min_u64(cost.work, WORK_IN_FLIGHT_MAX);
    if (slot->work > 0 && replica->sessions->work_in_flight >= WORK_IN_FLIGHT_MAX) {
        *result = WAIT_ROOM;
        return true;
    }
    *result = WAIT_OUTPUT;
    return cost.reply > 0 && long_reads_hold_reply(replica, cost.reply);
}
