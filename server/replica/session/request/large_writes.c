/* large_writes.c: writes that may take more than request-memory.
 *
 * All nodes must carry out what is in the log, whatever it takes. So a write that may be too large
 * (command_cost.h) goes the way of scripts: the leader runs it on a draft, as an EXEC.
 * There its memory is measured, and it is refused as a whole if that is too much. A single command is wrapped
 * into such an EXEC, and its client gets the reply without the array around it.
 */
#include "large_writes.h"

#include "client.h"
#include "command_cost.h"
#include "feeds.h"
#include "replica_state.h"
#include "request_sizes.h"
#include "transaction_walk.h"

#include <stdlib.h>
#include <string.h>

struct client_large_writes {
    uint64_t moves_end; /* large writes from here on wait for those before */
};

const struct feature large_writes_feature = {.client_bytes = sizeof(struct client_large_writes)};

bool large_writes_can_be_led(const struct replica *replica, const struct command_call *call)
{
    const uint64_t bytes_max =
        request_whole_bytes_max(replica_write_bytes_max(replica)) + REQUEST_OTHER_BYTES;
    return call->command->opcode != COMMAND_OPCODE_POP &&
           command_call_size(call) <= bytes_max + COMMAND_CODEC_HEADER_BYTES + call->count * sizeof(uint32_t);
}

enum large_write large_writes_judge(struct replica_client *client, uint64_t number,
                                    const struct command_call *call)
{
    const struct replica *replica = client->replica;
    if (!(write_cost_depends_on_keys(call) || feeds_exist(replica->map)) || client->kind == CLIENT_INTERNAL) {
        return LARGE_WRITE_NO;
    }
    if (client->first_slot < client->large_writes->moves_end && client->large_writes->moves_end <= number) {
        return LARGE_WRITE_UNKNOWN;
    }
    if (client_slot(client, number)->is_uploaded ||
        (call->command->cost == COST_PAYLOAD && !large_writes_can_be_led(replica, call))) {
        return LARGE_WRITE_NO; /* it was judged before its upload, or keeps to the limit by itself */
    }
    const uint64_t before = number == client->first_slot ? 0 : client->pending_bytes;
    const struct write_cost cost = write_cost_guess(
        replica->map, call, before, replica_write_bytes_max(replica), !replica->is_within_command);
    if (cost.moves_much) {
        client->large_writes->moves_end = number + 1;
    }
    /* Its draft needs the memory that the checkpoint frees. */
    return !cost.may_exceed                                                      ? LARGE_WRITE_NO
           : map_frozen_is_oversized(replica->map) && replica->map_write != NULL ? LARGE_WRITE_UNKNOWN
                                                                                 : LARGE_WRITE_MAYBE;
}

void large_writes_lead(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct slot *slot = client_slot(client, number);
    struct command_call led = *call;
    struct byte_buffer inner = {0}, encoded = {0};
    struct argument *arguments = NULL;
    led.command = command_by_opcode(COMMAND_OPCODE_LED_TRANSACTION);
    slot->replies_alone = !transaction_is(call->command);
    if (slot->replies_alone) {
        command_call_write(byte_buffer_reserve(&inner, command_call_size(call)), call);
        arguments = transaction_arguments(led.command, (struct argument){0}, byte_buffer_front(&inner), 1);
        led.arguments = arguments;
        led.count = TRANSACTION_FIRST_COMMAND + 1;
    }
    const size_t size = command_call_size(&led);
    command_call_write(byte_buffer_reserve(&encoded, size), &led);
    free(arguments);
    byte_buffer_deinit(&inner);
    memcpy(client_replace_encoded(slot, size), byte_buffer_front(&encoded), size);
    byte_buffer_deinit(&encoded);
    slot->command = led.command;
}
