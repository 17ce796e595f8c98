/* node_lane.c: see node_lane.h. */
#include "node_lane.h"

#include "request_sizes.h"
#include "resuming.h"

void link_note_output(const struct gateway_link *link)
{
    client_count_output(link->client->replica, link->client);
    client_mark_ready(link->client->replica, link->client);
}

void link_send_frame(const struct gateway_link *link, enum frame_kind kind, uint16_t lane,
                     struct argument body)
{
    if (link->client->open && !link->client->closing) {
        frame_write(&link->client->output, kind, lane, body.bytes, body.size);
        link_note_output(link);
    }
}

void lane_restart_parser(struct node_lane *lane)
{
    resp_parser_deinit(&lane->parser);
    resp_parser_init(&lane->parser, &REQUEST_LIMITS);
}

bool lane_is_behind(const struct replica_client *client)
{
    return byte_buffer_size(&client->output) > 0 || client_mail_bytes(client) > 0 ||
           byte_buffer_size(&client->held) > 0 || client->closing || !resuming_is_over(client);
}
