/* sim_gateway.c: see sim_gateway.h. */
#include "sim_gateway.h"

#include "sim_entries.h"
#include "sim_large.h"

#include "gateway_internal.h"
#include "minimum.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { FIRST, SECOND, THIRD, GATEWAYS };
enum {
    TURN_US = 100,
    BREAKS_PER_MILLE = 15,
    LATE_US = 4000,
    OUTAGE_MS = 3600000,
    SILENT_US = 199000,
    GRAIN_US = 1000
};

/* Whose requests a flight has, and the number of its first one. */
struct sim_flight {
    struct sim_connection *connection;
    uint64_t first;
};

struct sim_gateway {
    struct sim *sim;
    struct gateway *core;               /* NULL: it is not started */
    struct sim_gateway_watcher watcher; /* {0}: none */
    uint32_t upload_bytes;
    uint32_t cut_nodes;
    struct sim_gateway_line *lines; /* all that it had */
    struct sim_connection *clients; /* that have a lane */
    struct sim_flight *flights;     /* by number */
    size_t flights_count;
    uint64_t applied;             /* the most that a node had when it sent something that has arrived */
    uint64_t heard_us, silent_us; /* when its node last sent something, and last was silent */
    uint64_t attached_us, timer, wake_us, woken_us;
    bool is_destroyed;
};

struct done_request {
    const struct done_request *next;
    const struct sim_connection *connection;
    uint64_t number;
};

struct sim_gateways {
    const struct done_request *done;
    struct sim_gateway list[GATEWAYS];
    bool are_stopped;
};

/* A connection to a node. */
struct sim_gateway_line {
    struct sim_gateway_line *next;
    struct sim_gateway *gateway;
    struct gateway_node *node;         /* NULL: the gateway has closed it */
    struct sim_connection *connection; /* NULL: the node was down */
    struct byte_buffer late;           /* arrives after that */
};

static void on_turn(void *target, uint64_t timer);

static void wake_at(struct sim_gateway *gateway, uint64_t time_us)
{
    const uint64_t now_us = gateway->sim->now_us;
    if (time_us < gateway->wake_us) {
        gateway->wake_us = time_us;
        sim_after(gateway->sim, time_us > now_us ? time_us - now_us : 1, on_turn, gateway, ++gateway->timer);
    }
}

/* Before an input for its core. A turn follows soon. */
static void wake(struct sim_gateway *gateway)
{
    gateway->woken_us = gateway->sim->now_us;
    gateway_set_time(gateway->core, 1 + gateway->sim->now_us / 1000);
    wake_at(gateway, gateway->sim->now_us + TURN_US);
}

/* ---- towards the nodes ---- */

static bool breaks(const struct sim_gateway *gateway)
{
    return gateway->sim->faults_may_begin && sim_random_chance(&gateway->sim->random, BREAKS_PER_MILLE);
}

static void on_end(void *owner)
{
    struct sim_gateway_line *line = owner;
    if (line->node != NULL) {
        if (line->connection != NULL) {
            line->connection->is_broken = true;
        }
        wake(line->gateway);
        gateway_node_broken(line->node, "the connection broke");
    }
}

static void on_bytes(void *owner)
{
    struct sim_gateway_line *line = owner;
    struct byte_buffer *input = &line->connection->reader.input;
    if (breaks(line->gateway)) {
        on_end(line);
    }
    if (line->node != NULL) {
        wake(line->gateway);
        if (line->node == line->gateway->core->node) {
            line->gateway->heard_us = line->gateway->sim->now_us;
        }
        line->gateway->applied = max_u64(line->gateway->applied, line->connection->applied);
        gateway_node_input(line->node, byte_buffer_front(input), byte_buffer_size(input));
    }
    byte_buffer_deinit(input);
}

static void send_all(const struct sim_gateway_line *line, struct byte_buffer *bytes)
{
    if (byte_buffer_size(bytes) > 0) {
        sim_connection_send(line->connection, byte_buffer_front(bytes), byte_buffer_size(bytes));
    }
    byte_buffer_deinit(bytes);
}

/* Before the output is taken from the core. */
static void show_output(const struct sim_gateway_line *line)
{
    const struct sim_gateway_watcher *watcher = &line->gateway->watcher;
    if (watcher->owner != NULL) {
        watcher->on_output(watcher->owner, line->connection,
                           argument_of_buffer(gateway_node_output(line->node)));
    }
}

static void on_late(void *target, uint64_t closes)
{
    struct sim_gateway_line *line = target;
    send_all(line, &line->late);
    if (closes != 0) {
        sim_connection_close(line->connection);
    }
}

static void *connect_to(void *context, struct gateway_node *node, const struct gateway_address *address)
{
    struct sim_gateway *gateway = context;
    struct sim *sim = gateway->sim;
    struct sim_gateway_line *line = sim_allocate(sizeof *line);
    *line = (struct sim_gateway_line){.next = gateway->lines, .gateway = gateway, .node = node};
    /* Some tries fail, so that it comes to followers, too. */
    if (address->host[0] == '\0' && sim->nodes[address->port]->state != SIM_NODE_DOWN &&
        (gateway->cut_nodes >> address->port & 1) == 0 && sim_random_below(&sim->random, 3) > 0) {
        line->connection = sim_connection_open(sim->nodes[address->port], NULL);
        line->connection->is_plain = sim_random_below(&sim->random, 2) == 0;
        line->connection->is_from_gateway = true;
        line->connection->upload_bytes = gateway->upload_bytes;
        sim_connection_tell(line->connection, line, on_bytes, on_end);
    }
    return gateway->lines = line;
}

static void disconnect(void *context, void *connection)
{
    struct sim_gateway *gateway = context;
    struct sim *sim = gateway->sim;
    struct sim_gateway_line *line = connection;
    if (line->connection != NULL && !gateway->is_destroyed) {
        show_output(line);
        byte_buffer_move(&line->late, gateway_node_output(line->node));
        sim_after(sim, sim_around(sim, (uint64_t)LATE_US << sim_random_below(&sim->random, 5)), on_late, line,
                  0);
        sim_after(sim, sim_around(sim, (uint64_t)LATE_US << sim_random_below(&sim->random, 9)), on_late, line,
                  1);
    }
    line->node = NULL;
}

static void note_ready(void *context, void *connection)
{
    (void)context, (void)connection; /* each turn looks at all */
}

static void write_log(void *context, bool is_warning, const char *event, const struct gateway_address *node,
                      const char *reason)
{
    struct sim_gateway *gateway = context;
    (void)is_warning;
    gateway->attached_us = strcmp(event, "attached") == 0 ? gateway->sim->now_us : gateway->attached_us;
    sim_trace(gateway->sim, NULL, SIM_TRACE_COMMANDS, "gateway %d says %s of node %d: %s",
              (int)(gateway - gateway->sim->gateways->list) + 1, event, node == NULL ? 0 : node->port + 1,
              reason == NULL ? "" : reason);
}

const struct sim_connection *sim_gateway_link(const struct sim_gateway *gateway)
{
    return gateway_is_attached(gateway->core)
               ? ((const struct sim_gateway_line *)gateway->core->node->connection)->connection
               : NULL;
}

/* ---- towards the clients ---- */

void sim_gateway_accept(struct sim_connection *connection, const char *host)
{
    struct sim_gateway *gateway = connection->gateway;
    struct gateway_peer peer = {.flags = ORIGIN_IS_LOCAL};
    (void)snprintf(peer.host, sizeof peer.host, "%s", host == NULL ? "" : host);
    wake(gateway);
    connection->lane = gateway_client_open(gateway->core, &peer, connection);
    connection->passed_us = gateway->sim->now_us;
    connection->may_get_errors =
        gateway->watcher.owner != NULL && gateway->core->options.outage_timeout_ms != 0;
    connection->next_live = gateway->clients;
    gateway->clients = connection;
}

void sim_gateway_on_bytes(struct sim_connection *connection, const uint8_t *bytes, size_t size)
{
    if (connection->lane != NULL) {
        wake(connection->gateway);
        gateway_client_input(connection->lane, bytes, size);
    }
}

static uint64_t count_replies(const struct sim_connection *connection, struct argument output)
{
    uint64_t count = 0;
    size_t size = 0;
    for (size_t at = 0; at < output.size; at += size) {
        const struct argument rest = {output.bytes + at, output.size - at};
        if (reply_scanner_feed(&(struct reply_scanner){0}, rest, &size) != REPLY_SCAN_WHOLE) {
            sim_fail(connection->sim, SIM_HISTORY, "a gateway gives half a reply to connection %" PRIu64,
                     connection->number);
        }
        count += rest.bytes[0] != '>';
    }
    return count;
}

/* Also those that the gateway still holds. */
static uint64_t count_answered(const struct sim_connection *connection)
{
    return connection->passed_count +
           count_replies(connection, argument_of_buffer(&connection->lane->output));
}

static void pass_replies(struct sim_connection *connection)
{
    const struct argument output = gateway_client_output(connection->lane);
    const uint64_t count = count_replies(connection, output); /* a push ends no wait */
    connection->passed_count += count;
    connection->passed_us = count > 0 ? connection->sim->now_us : connection->passed_us;
    if (output.size > 0) {
        sim_connection_reply(connection, output.bytes, output.size, connection->gateway->applied);
        gateway_client_sent(connection->lane, output.size);
    }
}

static void close_lane(struct sim_connection *connection)
{
    gateway_client_close(connection->lane);
    connection->lane = NULL;
}

void sim_gateway_on_fin(struct sim_connection *connection)
{
    if (connection->lane == NULL) {
        return;
    }
    wake(connection->gateway);
    pass_replies(connection);
    connection->left_us = connection->sim->now_us;
    if (connection->is_reset) {
        close_lane(connection);
    } else {
        gateway_client_end_of_input(connection->lane);
    }
}

/* The numbers are right only for a client that gets a reply to each request. */
static void note_flight(struct sim_gateway *gateway, struct sim_connection *connection)
{
    const struct flight *flight = &connection->lane->flight;
    const uint64_t answered_count = (uint64_t)flight->answered_count + connection->lane->has_answered_multi;
    if (flight_is_on(flight) && flight->stage != FLIGHT_IS_NEW && !flight_restores(flight) &&
        count_answered(connection) >= answered_count) {
        gateway->flights = sim_grow_to(gateway->flights, flight->head.number, &gateway->flights_count,
                                       sizeof *gateway->flights);
        gateway->flights[flight->head.number] =
            (struct sim_flight){connection, count_answered(connection) - answered_count};
    }
}

static void serve_clients(struct sim_gateway *gateway)
{
    const struct sim_connection *link = sim_gateway_link(gateway);
    if (gateway->sim->now_us >= gateway->heard_us + SILENT_US) {
        gateway->silent_us = gateway->sim->now_us;
    }
    /* The wait behind the commands of an outage is a part of it. */
    const uint64_t outage_us =
        max_u64(sim_gateway_unready_us(gateway), gateway->core->order.draining_ms * 1000);
    const uint64_t troubled_us = max_u64(gateway->silent_us, outage_us) + GRAIN_US;
    for (struct sim_connection **at = &gateway->clients, *connection; (connection = *at) != NULL;) {
        if (connection->lane == NULL) {
            *at = connection->next_live;
            continue;
        }
        connection->node = link != NULL ? link->node : connection->node;
        connection->may_get_errors |= connection->client_closed && troubled_us >= connection->passed_us;
        pass_replies(connection);
        note_flight(gateway, connection);
        if (gateway_client_is_over(connection->lane)) {
            close_lane(connection);
            connection->closed_us = gateway->sim->now_us;
            sim_connection_end(connection);
        }
        at = &connection->next_live;
    }
}

/* ---- turns ---- */

static void on_turn(void *target, uint64_t timer)
{
    struct sim_gateway *gateway = target;
    if (timer != gateway->timer) {
        return;
    }
    gateway_set_time(gateway->core, 1 + gateway->sim->now_us / 1000);
    gateway->wake_us = UINT64_MAX;
    gateway_end_turn(gateway->core);
    gateway_check(gateway->core);
    for (struct sim_gateway_line **at = &gateway->lines, *line; (line = *at) != NULL;) {
        if (line->connection == NULL) {
            on_end(line);
            *at = line->next;
            free(line);
            continue;
        }
        if (line->node != NULL && byte_buffer_size(gateway_node_output(line->node)) > 0 && breaks(gateway)) {
            on_end(line);
        }
        if (line->node != NULL) {
            show_output(line);
            send_all(line, gateway_node_output(line->node));
        }
        at = &line->next;
    }
    serve_clients(gateway);
    if (gateway->watcher.owner != NULL) {
        gateway->watcher.on_turn(gateway->watcher.owner, gateway_numbers(gateway->core)->is_ready != 0);
    }
    if (!gateway_has_stopped(gateway->core)) {
        wake_at(gateway, gateway_deadline_ms(gateway->core) * 1000);
    }
}

/* `settings` NULL: it never gives up waiting. */
static void start(struct sim *sim, uint32_t number, const struct sim_gateway_settings *settings)
{
    struct sim_gateway *gateway = &sim->gateways->list[number];
    const struct gateway_io io = {gateway, connect_to, disconnect, note_ready, note_ready, .log = write_log};
    struct gateway_options options = {.name = "simulated",
                                      .user = "",
                                      .password = "",
                                      .nodes_count = sim->nodes_count,
                                      .node_timeout_ms = sim_random_between(&sim->random, 200, 600),
                                      .leave_after_ms = GATEWAY_LEAVE_AFTER_MS,
                                      .outage_timeout_ms = OUTAGE_MS,
                                      .memory_bytes_max = UINT64_MAX,
                                      .clients_max = UINT64_MAX,
                                      .keeps_subscribers = number != FIRST};
    if (settings != NULL) {
        options.leave_after_ms = settings->leave_after_ms;
        options.outage_timeout_ms = settings->outage_timeout_ms;
        options.close_after_ms = settings->close_after_ms;
        options.has_raised_timeouts = settings->has_raised_timeouts;
    } else if (sim->knobs.impatient_clients > 0 && sim->knobs.gateway_clients == 0) {
        /* As by default, an outage drops the writes of clients that have left. It may close workers too. */
        options.leave_after_ms = options.node_timeout_ms;
        options.outage_timeout_ms = 0;
        options.close_after_ms = OUTAGE_MS;
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        options.nodes[i].port = (uint16_t)i;
    }
    for (size_t i = 0; i < sizeof options.secret; i++) {
        options.secret[i] = (uint8_t)sim_random_next(&sim->random);
    }
    gateway->sim = sim;
    gateway->upload_bytes = number == SECOND && sim->knobs.large_clients > 0 ? SIM_LARGE_UPLOAD_BYTES : 0;
    gateway->core = gateway_create(&options, &io, 1 + sim->now_us / 1000);
    gateway->wake_us = UINT64_MAX;
    wake(gateway);
}

void sim_gateway_cut(struct sim_gateway *gateway, uint32_t nodes)
{
    gateway->cut_nodes = nodes;
    for (struct sim_gateway_line *line = gateway->lines; line != NULL; line = line->next) {
        if (line->connection != NULL && (nodes >> line->connection->node->number & 1) != 0) {
            on_end(line);
        }
    }
}

uint64_t sim_gateway_attached_us(const struct sim_gateway *gateway)
{
    return gateway->attached_us;
}

uint64_t sim_gateway_heard_us(const struct sim_gateway *gateway)
{
    return gateway->heard_us;
}

uint64_t sim_gateway_unready_us(const struct sim_gateway *gateway)
{
    return gateway->core->numbers.is_ready ? gateway->core->unready_ms * 1000 : gateway->sim->now_us;
}

bool sim_gateway_is_quiet(const struct sim_connection *connection)
{
    const struct sim_gateway *gateway = connection->gateway;
    const struct sim_connection *link = sim_gateway_link(gateway);
    const uint64_t now_us = gateway->sim->now_us;
    return link != NULL && link->handle != NULL && link->to_client_us < now_us &&
           gateway->woken_us + TURN_US < now_us && !flight_is_on(&connection->lane->flight);
}

bool sim_gateway_holds_for_blocked(const struct sim_gateway *gateway)
{
    uint32_t held_count = 0;
    FOR_EACH_LANE (lane, gateway->core) {
        const struct flight *flight = &lane->flight;
        const bool is_blocked = (flight_next_traits(flight) & REQUEST_BLOCKS) != 0 &&
                                flight->stage == FLIGHT_HAS_LEFT && flight->unsent_bytes == 0;
        if (flight_is_on(flight) && !is_blocked && (!flight->is_held || flight->exec_due_ms != 0)) {
            return false;
        }
        held_count += flight_is_on(flight) && flight->is_held;
    }
    return held_count > 0 && gateway->core->numbers.is_ready && flights_have_room(gateway->core);
}

uint64_t sim_gateway_timeout_ms(const struct sim_gateway *gateway)
{
    return gateway->core->options.node_timeout_ms;
}

/* ---- all of them ---- */

static struct sim_gateways *all_of(struct sim *sim)
{
    if (sim->gateways == NULL) {
        sim->gateways = sim_keep(sim, sizeof *sim->gateways);
    }
    return sim->gateways;
}

struct sim_gateway *sim_gateway_get(struct sim *sim, bool is_second)
{
    struct sim_gateway *gateway = &all_of(sim)->list[is_second];
    if (sim->gateways->are_stopped) {
        return NULL;
    }
    if (gateway->core == NULL) {
        start(sim, is_second ? SECOND : FIRST, NULL);
    }
    return gateway;
}

struct sim_gateway *sim_gateway_start_third(struct sim *sim, const struct sim_gateway_settings *settings,
                                            const struct sim_gateway_watcher *watcher)
{
    struct sim_gateway *gateway = &all_of(sim)->list[THIRD];
    gateway->watcher = *watcher;
    start(sim, THIRD, settings);
    return gateway;
}

void sim_gateways_stop(struct sim *sim)
{
    all_of(sim)->are_stopped = true;
    for (struct sim_gateway *gateway = sim->gateways->list; gateway < sim->gateways->list + GATEWAYS;
         gateway++) {
        if (gateway->core != NULL) {
            wake(gateway);
            gateway_begin_stop(gateway->core);
        }
    }
}

uint64_t sim_gateways_count_clients(struct sim *sim)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < GATEWAYS; i++) {
        struct gateway *core = all_of(sim)->list[i].core;
        count += core == NULL ? 0 : gateway_numbers(core)->clients;
    }
    return count;
}

bool sim_gateways_have_stopped(struct sim *sim)
{
    for (uint32_t i = 0; i < GATEWAYS; i++) {
        const struct gateway *core = all_of(sim)->list[i].core;
        if (core != NULL && !gateway_has_stopped(core)) {
            return false;
        }
    }
    return true;
}

static void note_place(void *context, const struct sim_logged *logged)
{
    const struct sim_gateway *gateway = context;
    const struct lane_mark *mark = &logged->mark;
    if (mark->gateway != 0 && mark->gateway == gateway->core->id && mark->flight < gateway->flights_count &&
        gateway->flights[mark->flight].connection != NULL) {
        const struct sim_flight *flight = &gateway->flights[mark->flight];
        sim_connection_note_place(flight->connection, flight->first + mark->place, logged->place);
    }
}

void sim_gateway_note_done(const struct sim_connection *connection)
{
    struct sim *sim = connection->sim;
    struct done_request *done = sim_keep(sim, sizeof *done);
    *done = (struct done_request){sim->gateways->done, connection, connection->answers_count - 1};
    sim->gateways->done = done;
}

void sim_gateways_find_places(struct sim *sim)
{
    for (size_t i = 0; i < GATEWAYS; i++) {
        if (all_of(sim)->list[i].core != NULL) {
            sim_entries_walk(sim, note_place, &sim->gateways->list[i]);
        }
    }
    for (const struct done_request *done = all_of(sim)->done; done != NULL; done = done->next) {
        if (sim_connection_place(done->connection, done->number).index == 0) {
            sim_fail(sim, SIM_HISTORY,
                     "connection %" PRIu64 " was told -DONE of a request that is not in the log",
                     done->connection->number);
        }
    }
}

static void destroy(struct sim_gateway *gateway)
{
    gateway->is_destroyed = true;
    for (struct sim_connection *client = gateway->clients; client != NULL; client = client->next_live) {
        if (client->lane != NULL) {
            close_lane(client);
        }
    }
    gateway_destroy(gateway->core);
    for (struct sim_gateway_line *line = gateway->lines, *next; line != NULL; line = next) {
        next = line->next;
        byte_buffer_deinit(&line->late);
        free(line);
    }
    free(gateway->flights);
}

void sim_gateways_destroy(struct sim *sim)
{
    for (size_t i = 0; i < GATEWAYS; i++) {
        if (all_of(sim)->list[i].core != NULL) {
            destroy(&sim->gateways->list[i]);
        }
    }
}
