/* client_lane.c: what the queue does for a client that came through a gateway. */
#include "client.h"
#include "gateway_frames.h"
#include "rules.h"

struct lane_mark client_mark(const struct replica_client *client, uint64_t number)
{
    if (!client_is_lane(client)) {
        return client->origin.mark;
    }
    const struct slot *slot = client_slot(client, number);
    struct lane_mark mark = client->lane.mark;
    mark.place = (uint16_t)(number - client->lane.first_slot);
    mark.protocol = (uint16_t)client->info.protocol;
    mark.flags = slot->replies_alone ? LANE_MARK_REPLIES_ALONE : 0;
    if (client->lane.puts_back && rules_in_force(client->replica) >= COMMAND_RULES_VERSION_OF_KEPT_EXPIRIES) {
        mark.flags |= LANE_MARK_PUTS_BACK;
    }
    const bool is_logged = (slot->command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0 ||
                           (client_must_log(client, number) && command_may_be_logged(slot->command));
    return is_logged ? mark : (struct lane_mark){0};
}

void client_note_answered(struct replica_client *client)
{
    if (client_takes_replies(client) && !client->lane.is_unanswered &&
        client->first_slot + 1 != client->lane.state_end) {
        byte_buffer_append(&client->output, &(char){NOTE_ANSWERED}, 1);
    }
}

/* It frees the content. */
static void send_note(struct replica_client *client, char note, struct byte_buffer *content)
{
    frame_write_note(&client->output, note, content);
    byte_buffer_deinit(content);
    client_count_output(client->replica, client);
    client_mark_ready(client->replica, client);
}

void client_note_rewritten(struct replica_client *client, const struct command_call *call)
{
    struct byte_buffer request = {0};
    reply_bulks(&(struct reply){&request, 2}, call->arguments, call->count);
    send_note(client, NOTE_REWRITTEN, &request);
}

void client_note_rank(struct replica_client *client, struct wait_rank rank)
{
    if (client->lane.takes_rank && client_takes_replies(client)) {
        struct byte_buffer content = {0};
        byte_buffer_append(&content, &rank, sizeof rank);
        send_note(client, NOTE_RANK, &content);
    }
}
