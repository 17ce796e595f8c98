/* sim_connection.c: see sim_connection.h. */
#include "sim_connection.h"

#include "plain_clients.h"
#include "sim_forced.h"
#include "sim_gateway.h"
#include "sim_memory.h"
#include "sim_witness.h"

#include "command.h"

#include <stdlib.h>
#include <string.h>

enum { DELAY_US_MAX = 8000, REQUESTS_PER_TURN_MAX = 40, SLOW_US = 300000, RESETS_PER_MILLE = 500 };

/* A piece of a stream on its way. */
struct piece {
    struct sim_connection *connection;
    bool to_node;
    uint64_t applied; /* to the client: by the node */
    size_t size;
    uint8_t bytes[];
};

struct sim_connections {
    struct sim_connection *all, *live;
    uint64_t count;
};

/* As the file descriptors of a process: the replica asks for a socket by its number alone. */
static const struct sim_connections *sockets;

static uint64_t draw_delay(struct sim *sim)
{
    return sim_around(sim, sim->knobs.delay_us < DELAY_US_MAX ? sim->knobs.delay_us : DELAY_US_MAX);
}

/* ---- bytes on their way -------------------------------------------------------------------------- */

static void on_piece(void *target, uint64_t number)
{
    struct piece *piece = target;
    struct sim_connection *connection = piece->connection;
    (void)number;
    if (piece->to_node && connection->gateway != NULL) {
        sim_gateway_on_bytes(connection, piece->bytes, piece->size);
    } else if (piece->to_node) {
        if (connection->node->incarnation == connection->incarnation && !connection->node_closed &&
            connection->node->state != SIM_NODE_DOWN) {
            byte_buffer_append(&connection->input, piece->bytes, piece->size);
            connection->starved = false;
            sim_node_wake(connection->node);
        }
    } else if (!connection->client_closed || connection->is_overheard) {
        byte_buffer_append(&connection->reader.input, piece->bytes, piece->size);
        connection->applied = piece->applied;
        connection->on_bytes(connection->owner);
    }
    free(piece);
}

static void send_piece(struct sim_connection *connection, bool to_node, const uint8_t *bytes, size_t size,
                       uint64_t applied)
{
    struct sim *sim = connection->sim;
    struct piece *piece = sim_allocate(sizeof *piece + size);
    uint64_t *last_us = to_node ? &connection->to_node_us : &connection->to_client_us;
    uint64_t arrive_us = sim->now_us + draw_delay(sim);
    piece->connection = connection;
    piece->to_node = to_node;
    piece->applied = applied;
    piece->size = size;
    memcpy(piece->bytes, bytes, size);
    *last_us = arrive_us > *last_us ? arrive_us : *last_us;
    sim_after(sim, *last_us - sim->now_us, on_piece, piece, 0);
}

/* In one or two pieces. */
static void send_bytes(struct sim_connection *connection, bool to_node, const uint8_t *bytes, size_t size,
                       uint64_t applied)
{
    struct sim *sim = connection->sim;
    size_t first = size > 1 && sim_random_chance(&sim->random, 300)
                       ? sim_random_between(&sim->random, 1, size - 1)
                       : size;
    send_piece(connection, to_node, bytes, first, applied);
    if (first < size) {
        send_piece(connection, to_node, bytes + first, size - first, applied);
    }
}

/* ---- the client's side --------------------------------------------------------------------------- */

struct sim_connection *sim_connection_open(struct sim_node *node, struct sim_gateway *gateway)
{
    static const struct resp_limits request_limits = {64 << 10, 1 << 20, 16 << 20, 16 << 20, 0};
    static const struct answer_limits answer_limits = {COMMAND_REPLY_BYTES_MAX, 100000};
    struct sim *sim = node->sim;
    struct sim_connection *connection = sim_allocate(sizeof *connection);
    connection->sim = sim;
    connection->gateway = gateway;
    connection->node = node;
    connection->incarnation = node->incarnation;
    connection->number = ++sim->connections->count;
    connection->is_read = true;
    resp_parser_init(&connection->parser, &request_limits);
    answer_reader_init(&connection->reader, &answer_limits);
    connection->next = sim->connections->all;
    sim->connections->all = connection;
    if (gateway == NULL) {
        connection->next_live = sim->connections->live;
        sim->connections->live = connection;
    }
    return connection;
}

void sim_connection_tell(struct sim_connection *connection, void *owner, void (*on_bytes)(void *owner),
                         void (*on_end)(void *owner))
{
    connection->owner = owner;
    connection->on_bytes = on_bytes;
    connection->on_end = on_end;
}

void sim_connection_send(struct sim_connection *connection, const uint8_t *bytes, size_t size)
{
    send_bytes(connection, true, bytes, size, 0);
}

struct sim_place sim_connection_place(const struct sim_connection *connection, uint64_t request)
{
    return request < connection->places_count ? connection->places[request] : (struct sim_place){0};
}

bool sim_connection_is_off_cluster(const struct sim_connection *connection)
{
    return connection->gateway == NULL && !connection->node->counts;
}

bool sim_connection_has_lost_node(const struct sim_connection *connection)
{
    return connection->gateway == NULL &&
           (!connection->node->counts || connection->node->incarnation != connection->incarnation);
}

static void on_fin(void *target, uint64_t number)
{
    struct sim_connection *connection = target;
    (void)number;
    if (connection->gateway != NULL) {
        sim_gateway_on_fin(connection);
    } else if (connection->node->incarnation == connection->incarnation &&
               connection->node->state != SIM_NODE_DOWN) {
        connection->fin_arrived = true;
        sim_node_wake(connection->node);
    }
}

/* The end comes behind all that was sent. */
void sim_connection_close(struct sim_connection *connection)
{
    struct sim *sim = connection->sim;
    uint64_t arrive_us = sim->now_us + draw_delay(sim);
    connection->client_closed = true;
    connection->is_reset = sim_random_chance(&sim->random, RESETS_PER_MILLE);
    arrive_us = arrive_us > connection->to_node_us ? arrive_us : connection->to_node_us;
    sim_after(sim, arrive_us - sim->now_us, on_fin, connection, 0);
}

/* The node's side is gone. */
static void on_end(void *target, uint64_t number)
{
    struct sim_connection *connection = target;
    (void)number;
    if (!connection->client_closed) {
        connection->on_end(connection->owner);
    }
}

void sim_connection_reply(struct sim_connection *connection, const uint8_t *bytes, size_t size,
                          uint64_t applied)
{
    send_bytes(connection, false, bytes, size, applied);
}

void sim_connection_end(struct sim_connection *connection)
{
    struct sim *sim = connection->sim;
    const uint64_t end_us = sim->now_us + draw_delay(sim);
    sim_after(sim, (end_us > connection->to_client_us ? end_us : connection->to_client_us) - sim->now_us,
              on_end, connection, 0);
}

/* ---- the node's side ----------------------------------------------------------------------------- */

static bool is_of(const struct sim_connection *connection, const struct sim_node *node)
{
    return connection->node == node && connection->incarnation == node->incarnation &&
           !connection->node_closed;
}

struct sim_connection *sim_connection_next_at(const struct sim_node *node, const struct sim_connection *after)
{
    struct sim_connection *next = after == NULL ? node->sim->connections->live : after->next_live;
    while (next != NULL && (!is_of(next, node) || next->handle == NULL)) {
        next = next->next_live;
    }
    return next;
}

static bool has_input(const struct sim_connection *connection)
{
    bool has_request = byte_buffer_size(&connection->input) > 0 && !connection->starved;
    bool has_end = connection->fin_arrived && !connection->end_told;
    return !connection->accepted || connection->takes_again ||
           (connection->is_read && (has_request || has_end));
}

bool sim_connection_node_has_input(const struct sim_node *node)
{
    for (const struct sim_connection *connection = node->sim->connections->live; connection != NULL;
         connection = connection->next_live) {
        if (is_of(connection, node) && has_input(connection)) {
            return true;
        }
    }
    return false;
}

bool sim_connection_has_hung_up(int file_descriptor)
{
    const struct sim_connection *connection = sockets->live;
    while (connection != NULL && connection->number != (uint64_t)file_descriptor) {
        connection = connection->next_live;
    }
    return connection == NULL || connection->fin_arrived;
}

/* Only a gateway sends more than a node reads in a few turns. */
bool sim_connection_read_ahead(void *context)
{
    const struct sim_connection *connection = context;
    return connection->is_from_gateway && has_input(connection);
}

bool sim_connection_has_unaccepted(void *node)
{
    const struct sim_connection *connection = sockets->live;
    while (connection != NULL && (!is_of(connection, node) || connection->accepted)) {
        connection = connection->next_live;
    }
    return connection != NULL;
}

static void accept_connection(struct sim_connection *connection)
{
    struct client_info info = {.id = connection->number,
                               .listener = 0,
                               .file_descriptor = (int)connection->number,
                               .is_plain = connection->is_plain,
                               .upload_bytes = connection->upload_bytes};
    (void)snprintf(info.address, sizeof info.address, "10.0.0.1:%u", (unsigned)(connection->number & 0xffff));
    connection->accepted = true;
    connection->handle = replica_client_open(connection->node->replica, &info, connection);
}

static void close_node_side(struct sim_connection *connection)
{
    if (connection->handle != NULL) {
        replica_client_close(connection->node->replica, connection->handle);
        connection->handle = NULL;
    }
    connection->node_closed = true;
}

static void take_output(struct sim_connection *connection)
{
    struct sim *sim = connection->sim;
    while (!connection->slow) { /* a subscriber's comes in pieces */
        struct byte_buffer *output = replica_client_output(connection->handle);
        size_t size = byte_buffer_size(output);
        if (size == 0) {
            return;
        }
        const struct sim_node *node = connection->node;
        sim_forced_check_replies(node, output);
        sim_memory_ignore(true); /* what is on the wire has left the node */
        sim_connection_reply(
            connection, byte_buffer_front(output), size,
            sim_node_raft(node) == NULL ? 0 : map_get_meta(replica_map(node->replica))->applied_index);
        sim_memory_ignore(false);
        replica_client_sent(connection->node->replica, connection->handle, size);
        sim_note(sim, 11, size);
    }
}

static void on_quick_again(void *target, uint64_t number)
{
    struct sim_connection *connection = target;
    (void)number;
    connection->slow = false;
    if (is_of(connection, connection->node) && connection->node->state != SIM_NODE_DOWN) {
        connection->takes_again = true;
        sim_node_wake(connection->node);
    }
}

void sim_connection_on_ready(struct sim_connection *connection)
{
    struct sim *sim = connection->sim;
    if (connection->handle == NULL) {
        return;
    }
    connection->met_outage |= !plain_clients_are_taken(connection->node->replica);
    if (connection->is_plain && sim_witness_closes(connection->handle) &&
        (connection->met_outage || connection->drops_invalidations)) {
        connection->is_sent_away = true;
    }
    if (connection->client_is_slow && !connection->slow && sim_random_chance(&sim->random, 200)) {
        connection->slow = true;
        sim_after(sim, sim_around(sim, SLOW_US), on_quick_again, connection, 0);
    }
    take_output(connection);
    if (!connection->is_read && replica_client_wants_input(connection->node->replica, connection->handle)) {
        connection->is_read = true;
        if (byte_buffer_size(&connection->input) > 0 || connection->fin_arrived) {
            sim_node_wake(connection->node);
        }
    }
}

static void read_requests(struct sim_connection *connection)
{
    struct replica *replica = connection->node->replica;
    connection->starved = false;
    for (uint32_t i = 0; i < REQUESTS_PER_TURN_MAX && byte_buffer_size(&connection->input) > 0; i++) {
        if (!replica_client_wants_input(replica, connection->handle)) {
            connection->is_read = false; /* until the replica says otherwise */
            return;
        }
        size_t consumed = 0;
        enum resp_parser_result result =
            resp_parser_feed(&connection->parser, byte_buffer_front(&connection->input),
                             byte_buffer_size(&connection->input), &consumed);
        if (result == RESP_PARSER_NEED_MORE) {
            connection->starved = true; /* until more arrives */
            return;
        }
        if (result != RESP_PARSER_REQUEST) {
            sim_fail(connection->sim, SIM_CORRECTNESS, "a request was not understood: %s",
                     connection->parser.error);
        }
        replica_client_request(replica, connection->handle, connection->parser.arguments,
                               connection->parser.arguments_count);
        byte_buffer_consume(&connection->input, consumed);
    }
}

/* All requests have been read. As in clients/connection.c: a client that may still be there gets the answers
 * to all that it asked; of one that is certainly gone everything is forgotten. */
static void read_end(struct sim_connection *connection)
{
    if (connection->is_reset) {
        close_node_side(connection);
    } else if (!connection->end_told) {
        connection->end_told = true;
        if (connection->is_overheard) {
            replica_client_end_of_input(connection->node->replica, connection->handle);
        } else { /* its last request is cut short */
            replica_client_protocol_error(connection->node->replica, connection->handle, "the end");
        }
    }
}

/* Connections that nobody has to do with any more leave the list. */
static void forget_dead(struct sim *sim)
{
    struct sim_connection **at = &sim->connections->live;
    while (*at != NULL) {
        struct sim_connection *connection = *at;
        if (connection->node_closed || connection->incarnation != connection->node->incarnation) {
            *at = connection->next_live;
            byte_buffer_deinit(&connection->input);
        } else {
            at = &connection->next_live;
        }
    }
}

void sim_connection_node_reads(struct sim_node *node)
{
    struct sim *sim = node->sim;
    for (struct sim_connection *connection = sim->connections->live; connection != NULL;
         connection = connection->next_live) {
        if (!is_of(connection, node)) {
            continue;
        }
        if (!connection->accepted) {
            accept_connection(connection);
        }
        if (connection->handle == NULL ||
            sim_random_chance(&sim->random, sim->knobs.partial_turns_per_mille)) {
            continue;
        }
        if (connection->takes_again) {
            connection->takes_again = false;
            take_output(connection);
        }
        if (connection->is_read) {
            read_requests(connection);
        }
        if (connection->is_read && connection->fin_arrived &&
            (connection->starved || byte_buffer_size(&connection->input) == 0)) {
            read_end(connection);
        }
    }
    forget_dead(sim);
}

void sim_connection_node_closes(struct sim_node *node)
{
    for (struct sim_connection *connection = node->sim->connections->live; connection != NULL;
         connection = connection->next_live) {
        if (is_of(connection, node) && connection->handle != NULL &&
            replica_client_is_closing(connection->handle) &&
            byte_buffer_size(replica_client_output(connection->handle)) == 0) {
            close_node_side(connection);
            sim_after(node->sim, draw_delay(node->sim), on_end, connection, 0);
        }
    }
}

void sim_connection_node_ended(struct sim_node *node)
{
    struct sim *sim = node->sim;
    for (struct sim_connection *connection = sim->connections->live; connection != NULL;
         connection = connection->next_live) {
        if (is_of(connection, node)) {
            connection->handle = NULL; /* replica_destroy() closes it */
            connection->node_closed = true;
            sim_connection_end(connection);
        }
    }
    forget_dead(sim);
}

void sim_connection_note_place(struct sim_connection *connection, uint64_t request, struct sim_place place)
{
    connection->places =
        sim_grow_to(connection->places, request, &connection->places_count, sizeof *connection->places);
    connection->places[request] = place;
}

/* ---- all of them --------------------------------------------------------------------------------- */

void sim_connection_create_all(struct sim *sim)
{
    sockets = sim->connections = sim_allocate(sizeof *sim->connections);
}

void sim_connection_forget(const struct sim_event *event)
{
    if (event->fire == on_piece) {
        free(event->target);
    }
}

void sim_connection_destroy_all(struct sim *sim)
{
    while (sim->connections->all != NULL) {
        struct sim_connection *connection = sim->connections->all;
        sim->connections->all = connection->next;
        resp_parser_deinit(&connection->parser);
        answer_reader_deinit(&connection->reader);
        byte_buffer_deinit(&connection->input);
        byte_buffer_deinit(&connection->requests);
        free(connection->places);
        free(connection);
    }
    free(sim->connections);
}
