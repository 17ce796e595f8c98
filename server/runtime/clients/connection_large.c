/* connection_large.c: requests that are too large for client-memory.
 *
 * They share half of request-memory. Each reserves what it announces, and keeps that until it is answered. A
 * request for which there is no room waits in its socket. A client that has reserved memory and neither sends
 * nor reads loses it to one that waits.
 */
#include "connection_internal.h"

#include <string.h>

#include "request_sizes.h"

enum { SILENT_MS_MAX = 10 * 1000, WAIT_MS_MAX = 60 * 1000 };

static const char NO_MEMORY[] =
    "no memory for this request now: other large requests take this node's request-memory, try again later";

static void reserve(struct connection *connection, uint64_t bytes)
{
    connection->owner->large_bytes += bytes - connection->large.bytes;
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

/* True: another one has memory and waits for more. */
static bool refuse_silent_ones(const struct connection *waiting)
{
    const struct connections *owner = waiting->owner;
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
    const uint64_t argument = parser->bulk_size_known ? parser->bulk_size : 0,
                   bytes = parser->request_bytes + argument;
    const uint64_t others = owner->large_bytes - large->bytes;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (request_sizes_refuse_early(memory, argument, bytes, buffer) != NULL) {
        refuse(connection, buffer + strlen("ERR "));
    } else if (bytes <= COMMAND_REQUEST_BYTES_MAX || (large->is_arriving && bytes <= large->bytes)) {
        return;
    } else if (others == 0 ||
               others + bytes <= memory / (large->is_arriving ? 2 : 4)) { /* some may yet grow */
        reserve(connection, bytes);
    } else if ((refuse_silent_ones(connection) && large->is_arriving) ||
               (large->waits_until_ms != 0 && now_ms >= large->waits_until_ms)) {
        refuse(connection, NO_MEMORY);
    } else {
        large->waits_until_ms = large->waits_until_ms != 0 ? large->waits_until_ms : now_ms + WAIT_MS_MAX;
        connection->held_back = true;
    }
}
