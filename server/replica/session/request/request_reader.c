/* request_reader.c: takes requests from a client's bytes, whether these came by a socket or through a
 * gateway. */
#include "client.h"
#include "lanes.h"
#include "pipeline_order.h"
#include "replica.h"
#include "replica_state.h"

static bool hand_over(struct replica_client *client, const struct resp_parser *parser,
                      struct argument request)
{
    const bool has_password =
        replica_client_request(client->replica, client, parser->arguments, parser->arguments_count);

    if (has_password) {
        resp_parser_wipe(parser, request.bytes, request.size);
    }
    return has_password;
}

/* A large request is not copied: the smaller rest behind it is. */
static bool hand_over_with_memory(struct replica_client *client, const struct resp_parser *parser,
                                  struct argument request, struct byte_buffer *buffer)
{
    struct byte_buffer lent = *buffer;
    const uint8_t *rest = request.bytes + request.size,
                  *end = byte_buffer_front(&lent) + byte_buffer_size(&lent);

    assert(request.bytes >= byte_buffer_front(&lent) && rest <= end);
    *buffer = (struct byte_buffer){0};
    byte_buffer_append(buffer, rest, (size_t)(end - rest));
    client->lent = &lent;
    const bool has_password = hand_over(client, parser, request);
    client->lent = NULL;
    byte_buffer_deinit(&lent);
    return has_password;
}

/* The error closes the connection, which would end a blocked pop before it. So the bytes are parsed again
 * when all is answered. That is impossible if the request's beginning was thrown away. */
static struct client_read take_error(struct replica_client *client, struct resp_parser *parser, bool is_whole)
{
    if (parser->skipping) {
        replica_client_refuse_request(client->replica, client, parser->error);
        return (struct client_read){.result = CLIENT_READ_TOO_LARGE};
    }
    if (is_whole && client->first_slot != client->end_slot) {
        resp_parser_deinit(parser);
        pipeline_order_note(client, client->end_slot - 1, MARK_INPUT);
        return (struct client_read){.result = CLIENT_READ_HELD};
    }
    replica_client_protocol_error(client->replica, client, parser->error);
    return (struct client_read){.result = CLIENT_READ_BAD};
}

struct client_read replica_client_read(struct replica_client *client, struct resp_parser *parser,
                                       struct argument input, struct byte_buffer *buffer)
{
    struct replica *replica = client->replica;
    const bool is_whole = !parser->skipping;
    size_t size = 0;

    if (!replica_client_wants_input(replica, client)) {
        return (struct client_read){.result = CLIENT_READ_HELD};
    }
    parser->is_stranger = replica_client_is_stranger(client);
    switch (resp_parser_feed(parser, input.bytes, input.size, &size)) {
    case RESP_PARSER_REQUEST:
        break;
    case RESP_PARSER_NEED_MORE:
        return (struct client_read){CLIENT_READ_NEEDS_MORE, false, size};
    case RESP_PARSER_ERROR:
        return take_error(client, parser, is_whole);
    case RESP_PARSER_FORBIDDEN:
        return (struct client_read){.result = CLIENT_READ_FORBIDDEN};
    }
    if (parser->arguments_count == 0) {
        return (struct client_read){CLIENT_READ_REQUEST, false, size};
    }
    if (client_is_lane(client) && !lanes_expect_request(client->lane.own)) {
        return (struct client_read){.result = CLIENT_READ_FORBIDDEN};
    }
    const struct argument request = {input.bytes, size};
    client->info.query_bytes = client->info.last_query_bytes = input.size;
    if (size > COMMAND_REQUEST_BYTES_MAX && input.bytes[0] == '*' && input.size < 2 * size) {
        return (struct client_read){CLIENT_READ_LARGE, hand_over_with_memory(client, parser, request, buffer),
                                    0};
    }
    return (struct client_read){CLIENT_READ_REQUEST, hand_over(client, parser, request), size};
}
