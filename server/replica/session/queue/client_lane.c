/* client_lane.c: what the queue does for a client that came through a gateway. */
#include "client.h"
#include "gateway_frames.h"

struct lane_mark client_mark(const struct replica_client *client, uint64_t number)
{
    const struct lane_mark bare = {.flags = client_is_chained(client, number) ? LANE_MARK_IS_CHAINED : 0};
    if (!client_is_lane(client)) {
        return client->kind == CLIENT_REMOTE ? client->origin.mark : bare;
    }
    const struct slot *slot = client_slot(client, number);
    struct lane_mark mark = client->lane.mark;
    mark.place = (uint16_t)(number - client->lane.first_slot);
    mark.protocol = (uint16_t)client->info.protocol;
    mark.flags = bare.flags | (slot->replies_alone ? LANE_MARK_REPLIES_ALONE : 0);
    const bool is_logged = (slot->command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0 ||
                           (client_must_log(client, number) && command_may_be_logged(slot->command));
    return is_logged ? mark : bare;
}

void client_note_answered(struct replica_client *client)
{
    if (client_takes_replies(client) && !client->lane.is_unanswered &&
        client->first_slot + 1 != client->lane.state_end) {
        byte_buffer_append(&client->output, &(char){NOTE_ANSWERED}, 1);
    }
}

void client_note_rewritten(struct replica_client *client, const struct command_call *call)
{
    struct byte_buffer request = {0};
    reply_bulks(&(struct reply){&request, 2}, call->arguments, call->count);
    frame_write_note(&client->output, NOTE_REWRITTEN, &request);
    byte_buffer_deinit(&request);
    client_count_output(client->replica, client);
    client_mark_ready(client->replica, client);
}
