/* settling.c: see settling.h. */
#include "settling.h"

#include "batch.h"
#include "membership.h"
#include "peers.h"
#include "replica_state.h"

enum {
    WAITING_BYTES_MAX = 64 << 20
}; /* repetitions do not pile up beyond this, before a log that is stuck */

bool settling_can_send(const struct replica *replica)
{
    return replica->raft != NULL &&
           (replica_can_propose(replica) || replica_has_fresh_leader(replica) || replica->membership->left);
}

static void propose(struct replica *replica, const struct command_call *call)
{
    if (batch_bytes_on_way(replica) < WAITING_BYTES_MAX) {
        batch_add_write(replica, (struct requester){0}, call);
    }
}

void settling_send(struct replica *replica, const struct byte_buffer *settlement)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_SETTLE);
    const struct argument arguments[] = {
        command_name_argument(command),
        {.bytes = byte_buffer_front(settlement), .size = byte_buffer_size(settlement)}};
    const struct command_call call = {command, arguments, 2, 0};
    if (replica_can_propose(replica)) {
        propose(replica, &call);
        return;
    }
    struct raft_payload *payload = raft_payload_create((uint32_t)command_call_size(&call));
    const struct bus_message message = {.type = BUS_MESSAGE_COMMANDS,
                                        .commands = {.process_id = replica->process_id, .payload = payload}};
    payload->size = (uint32_t)command_call_size(&call);
    command_call_write(payload->bytes, &call);
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self &&
            (replica->membership->left || peer->member.node_id == raft_leader(replica->raft))) {
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
    raft_payload_unref(payload);
}

void settling_on_commands(struct replica *replica, const struct bus_commands *commands)
{
    struct argument_list arguments = {0};
    struct command_call call;
    if (commands->term == 0 && replica_can_propose(replica) &&
        command_call_read(commands->payload->bytes, commands->payload->size, &arguments, &call) > 0 &&
        call.command->opcode == COMMAND_OPCODE_SETTLE) {
        propose(replica, &call);
    }
    argument_list_deinit(&arguments);
}
