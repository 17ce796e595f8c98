/* connection_backlog.c: clients that send a long pipeline and take no replies before all of it is sent.
 *
 * If they were not read, both sides would wait for ever. So whoever is held back and takes nothing is read
 * on. Its requests wait as it sent them, which is the shortest form: their replies may be a thousand times as
 * long. Whoever takes replies, or waits for the cluster, is slowed down by TCP. Whoever waits for items is
 * read on, too: otherwise nobody would see that it has gone. For that, some of what stands behind a blocking
 * command is read at once, before an item is taken. So is what has piled up while the node was out of
 * touch with the cluster (late_writes.h).
 *
 * When these backlogs have no more room, the largest one is refused: from then on the client's requests are
 * counted and thrown away. When it reads at last, it gets its earlier replies, and an error for each of these
 * requests, so that no library waits for more or takes the error for a broken connection. Then it is closed:
 * what it sends later may rely on what was refused.
 */
#include "connection_internal.h"

#include "socket.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    LOOK_MS = 20,         /* also how long a client takes nothing before it is read on */
    REFUSE_MS = 5000,     /* ... and before it is refused, when there is no room */
    QUIET_LOOKS = 5,      /* after so many without a byte, a refused client has sent all */
    SLICE_BYTES = 1 << 20 /* counted at once */
};

enum {
    BUSY_BYTES = 8 * 1024,      /* less than TCP sends at once when it has a backlog */
    AHEAD_BYTES_MAX = 16 << 20, /* more than the socket buffers of both sides usually hold */
};

void connections_arm_timer(struct connections *owner)
{
    const struct timeval in = {0, LOOK_MS * 1000};
    if (!evtimer_pending(&owner->backlog_timer, NULL) && evtimer_add(&owner->backlog_timer, &in) != 0) {
        abort();
    }
}

static bool has_room(const struct connections *owner)
{
    return owner->backlog_bytes < owner->backlog_bytes_max;
}

void connection_note_read(struct connection *connection, size_t size)
{
    struct connection_flow *flow = &connection->flow;
    const uint64_t now_ms = connection->owner->loop->now_ms;
    if (now_ms - flow->since_ms > LOOK_MS) {
        flow->since_ms = now_ms;
        flow->bytes = 0;
    }
    flow->bytes += size;
    flow->busy_ms = flow->bytes >= BUSY_BYTES ? now_ms : flow->busy_ms;
}

static bool is_read_ahead(const struct connection *connection)
{
    return connection->owner->loop->now_ms < connection->flow.ahead_until_ms && has_room(connection->owner) &&
           byte_buffer_size(&connection->input) < AHEAD_BYTES_MAX;
}

/* The timer begins to read one that is held back. */
bool connection_read_ahead(void *context)
{
    struct connection *connection = context;
    struct connection_flow *flow = &connection->flow;
    const int file = replica_client_info(connection->client)->file_descriptor;
    if (socket_unread_bytes(file) >= BUSY_BYTES) {
        flow->busy_ms = connection->owner->loop->now_ms;
    }
    if (flow->busy_ms != 0) {
        flow->ahead_until_ms = flow->busy_ms + 2 * ((uint64_t)LOOK_MS + socket_round_trip_ms(file));
    }
    return is_read_ahead(connection) || connection->on_resume_list;
}

bool connection_is_read_on(struct connection *connection)
{
    if (connection->held_back) {
        connections_arm_timer(connection->owner);
    }
    const bool has_little = byte_buffer_size(&connection->input) < SLICE_BYTES;
    if (connection->is_refused) {
        return has_little;
    }
    return has_room(connection->owner) && (connection->reads_on || is_read_ahead(connection) ||
                                           (has_little && replica_client_asks_for_items(connection->client)));
}

static void begin_refusal(struct connection *connection)
{
    struct connections *owner = connection->owner;
    const struct client_info *info = replica_client_info(connection->client);
    struct log_fields fields = {0};
    log_fields_add_number(&fields, "client", info->id);
    log_fields_add_text(&fields, "address", info->address);
    log_event(owner->loop->log, REPLICA_LOG_WARNING, "client-backlog-limit", fields.text);
    connection->is_refused = true;
    connection_release_large(connection);
    connections_push_resume(connection);
}

/* A refused client may have been told all before its last requests are here. */
static void look_at_refused(struct connection *connection)
{
    if (connection->refused_count == 0 && ++connection->quiet_looks >= QUIET_LOOKS) {
        connection->input_ended = true;
        connections_push_resume(connection);
    }
}

/* Returns for how long it has taken nothing. */
static uint64_t look_at_held(struct connection *connection)
{
    const struct connections *owner = connection->owner;
    const uint64_t nothing_ms = replica_client_takes_nothing_ms(owner->loop->replica, connection->client);
    connection->reads_on = connection->reads_on || nothing_ms >= LOOK_MS;
    io_client_set_reading(connection->socket, connection_is_read_on(connection));
    return nothing_ms;
}

static void on_timer(evutil_socket_t file, short what, void *context)
{
    struct connections *owner = context;
    struct connection *largest = NULL;
    (void)file;
    (void)what;
    loop_begin_turn(owner->loop);
    for (struct connection *c = TAILQ_FIRST(&owner->clients.all); c != NULL; c = TAILQ_NEXT(c, in_group)) {
        const bool is_held = c->held_back && !c->input_ended;
        if (is_held || c->large.bytes > 0) {
            connections_arm_timer(owner);
        }
        if (!is_held) {
            continue;
        }
        if (c->is_refused) {
            look_at_refused(c);
        } else if (c->large.waits_until_ms != 0) {
            connections_push_resume(c);
        } else if (look_at_held(c) >= REFUSE_MS &&
                   (largest == NULL || c->backlog_counted > largest->backlog_counted)) {
            largest = c;
        }
    }
    if (replica_large_requests(owner->loop->replica)->lane_waits) {
        (void)connections_refuse_silent_ones(owner, NULL);
    }
    if (largest != NULL && !has_room(owner)) {
        begin_refusal(largest);
    }
}

void connections_init_backlogs(struct connections *connections)
{
    if (evtimer_assign(&connections->backlog_timer, connections->loop->base, on_timer, connections) != 0) {
        abort();
    }
}

void connections_deinit_backlogs(struct connections *connections)
{
    (void)evtimer_del(&connections->backlog_timer);
}

/* ---- refused ones ---------------------------------------------------------------------------- */

/* Returns how many bytes were understood. */
static size_t count_requests(struct connection *connection, const uint8_t *bytes, size_t size)
{
    struct resp_parser *parser = &connection->parser;
    size_t at = 0;
    while (at < size) {
        size_t consumed = 0;
        const bool was_counted = parser->skipping;
        switch (resp_parser_feed(parser, bytes + at, size - at, &consumed)) {
        case RESP_PARSER_REQUEST:
            connection->refused_count += !was_counted && parser->arguments_count > 0;
            break;
        case RESP_PARSER_NEED_MORE:
            if (parser->skipping || size - at <= CONNECTION_INPUT_BYTES_FREE) {
                return at + consumed;
            }
            resp_parser_skip(parser);
            connection->refused_count++;
            break;
        case RESP_PARSER_ERROR:
            if (parser->skipping) { /* too large; the rest is thrown away */
                connection->refused_count++;
                break;
            }
            connection->input_ended = true;
            return size;
        case RESP_PARSER_FORBIDDEN:
            connection->input_ended = true;
            return size;
        }
        at += consumed;
    }
    return at;
}

void connection_refuse(struct connection *connection)
{
    struct connections *owner = connection->owner;
    struct replica *replica = owner->loop->replica;
    const size_t size = byte_buffer_size(&connection->input);
    const size_t some = size < SLICE_BYTES ? size : SLICE_BYTES;
    const size_t counted = count_requests(connection, byte_buffer_front(&connection->input), some);
    char text[200];
    byte_buffer_consume(&connection->input, counted);
    (void)snprintf(
        text, sizeof text,
        "not carried out: pipeline-memory (%llu bytes) is full of requests of clients that take no "
        "replies; send fewer at once, or raise it",
        (unsigned long long)owner->backlog_bytes_max);
    while (connection->refused_count > 0 && !loop_share_is_over(owner->loop) &&
           replica_client_wants_input(replica, connection->client)) {
        replica_client_refuse_request(replica, connection->client, text);
        connection->refused_count--;
    }
    connection->quiet_looks = 0;
    connection->held_back = connection->refused_count > 0 || !connection->input_ended;
    if (some < size || (connection->refused_count > 0 && loop_share_is_over(owner->loop))) {
        connections_push_resume(connection);
    }
}
