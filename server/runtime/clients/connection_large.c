/* connection_large.c: requests that are too large for client-memory.
 *
 * They share a part of request-memory with those of gateways (request_sizes_have_room()). Each reserves what
 * it announces, and keeps that until it is answered. A request for which there is no room waits in its
 * socket. A client that has reserved memory and neither sends nor reads loses it to one that waits.
 */
#include "connection_internal.h"

#include "request_sizes.h"

enum { SILENT_MS_MAX = 10 * 1000, WAIT_MS_MAX = 60 * 1000 };

static const char NO_MEMORY[] =
    "no memory for this request now: other large requests take this node's request-memory, try again later";

static void reserve(struct connection *connection, uint64_t bytes)
{
    replica_large_requests(connection->owner->loop->replica)->bytes += bytes - connection->large.bytes;
    connection->large = (struct connection_large){.bytes = bytes, .is_arriving = bytes > 0};
}

void connection_release_large(struct connection *connection)
{
    reserve(connection, 0);
}

static void refuse(struct connection *connection, const char *text)
{
    replica_client_refuse_request(connection->owner->loop->replica, connection->client, text);
    resp_parser_skip(&connection->parser);
    connection_release_large(connection);
    connections_push_resume(connection);
}

bool connections_refuse_silent_ones(const struct connections *owner, const struct connection *waiting)
{
    bool other_waits = false;
    for (struct connection *other = TAILQ_FIRST(&owner->clients.all); other != NULL;
         other = TAILQ_NEXT(other, in_group)) {
        if (other != waiting && other->large.bytes > 0 && !other->large.is_arriving &&
            replica_client_takes_nothing_ms(owner->loop->replica, other->client) > SILENT_MS_MAX) {
            replica_client_cut_off(owner->loop->replica, other->client);
        }
        if (other == waiting || !other->large.is_arriving) {
            continue;
        }
        other_waits = other_waits || other->large.waits_until_ms != 0;
        if (!other->held_back &&
            owner->loop->now_ms - replica_client_info(other->client)->last_command_ms > SILENT_MS_MAX) {
            refuse(other, NO_MEMORY);
        }
    }
    return other_waits;
}

void connection_admit_large(struct connection *connection)
{
    const struct connections *owner = connection->owner;
    const struct resp_parser *parser = &connection->parser;
    struct connection_large *large = &connection->large;
    const uint64_t memory = replica_options(owner->loop->replica)->request_bytes_max,
                   now_ms = owner->loop->now_ms;
    const uint64_t bytes = parser->request_bytes + (parser->bulk_size_known ? parser->bulk_size : 0);
    const uint64_t others = replica_large_requests(owner->loop->replica)->bytes - large->bytes;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error = request_sizes_refuse_early(memory, parser, buffer);
    if (error != NULL) {
        refuse(connection, error);
    } else if (bytes <= COMMAND_REQUEST_BYTES_MAX || (large->is_arriving && bytes <= large->bytes)) {
        return;
    } else if (request_sizes_have_room(memory, others, bytes, large->is_arriving)) {
        reserve(connection, bytes);
        connections_arm_timer(connection->owner);
    } else if ((connections_refuse_silent_ones(owner, connection) && large->is_arriving) ||
               (large->waits_until_ms != 0 && now_ms >= large->waits_until_ms)) {
        refuse(connection, NO_MEMORY);
    } else {
        large->waits_until_ms = large->waits_until_ms != 0 ? large->waits_until_ms : now_ms + WAIT_MS_MAX;
        connection->held_back = true;
    }
}
