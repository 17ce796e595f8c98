/* sim_gateway.c: see sim_gateway.h. */
#include "sim_gateway.h"

#include "sim_connection.h"
#include "sim_node.h"

#include <inttypes.h>
#include <stdlib.h>

enum { TURN_US = 100, BREAKS_PER_MILLE = 15, LATE_US = 4000, OUTAGE_MS = 3600000 };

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

void sim_gateway_wake(struct sim_gateway *gateway)
{
    gateway_set_time(gateway->core, 1 + gateway->sim->now_us / 1000);
    wake_at(gateway, gateway->sim->now_us + TURN_US);
}

static bool breaks(const struct sim_gateway *gateway)
{
    return gateway->sim->faults_may_begin && sim_random_chance(&gateway->sim->random, BREAKS_PER_MILLE);
}

static void on_end(void *owner)
{
    struct sim_gateway_line *line = owner;
    if (line->node != NULL) {
        sim_gateway_wake(line->gateway);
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
        sim_gateway_wake(line->gateway);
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
        sim_random_below(&sim->random, 3) > 0) {
        line->connection = sim_connection_open(sim, NULL, sim->nodes[address->port], false);
        line->connection->is_plain = sim_random_below(&sim->random, 2) == 0;
        line->connection->owner = line;
        line->connection->on_bytes = on_bytes;
        line->connection->on_end = on_end;
    }
    return gateway->lines = line;
}

static void disconnect(void *context, void *connection)
{
    struct sim *sim = ((struct sim_gateway *)context)->sim;
    struct sim_gateway_line *line = connection;
    if (line->connection != NULL && line->gateway->after_turn != NULL) {
        byte_buffer_move(&line->late, gateway_node_output(line->node));
        sim_after(sim, sim_around(sim, (uint64_t)LATE_US << sim_random_below(&sim->random, 5)), on_late, line,
                  0);
        sim_after(sim, sim_around(sim, (uint64_t)(uint64_t)LATE_US << sim_random_below(&sim->random, 9)),
                  on_late, line, 1);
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
    struct sim *sim = ((struct sim_gateway *)context)->sim;
    (void)is_warning;
    sim_trace(sim, NULL, SIM_TRACE_COMMANDS, "a gateway says %s of node %d: %s", event,
              node == NULL ? 0 : node->port + 1, reason == NULL ? "" : reason);
}

static void on_turn(void *target, uint64_t timer)
{
    struct sim_gateway *gateway = target;
    if (timer != gateway->timer) {
        return;
    }
    sim_gateway_wake(gateway);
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
            send_all(line, gateway_node_output(line->node));
        }
        at = &line->next;
    }
    gateway->after_turn(gateway);
    if (!gateway_has_stopped(gateway->core)) {
        wake_at(gateway, gateway_deadline_ms(gateway->core) * 1000);
    }
}

void sim_gateway_start(struct sim_gateway *gateway)
{
    struct sim *sim = gateway->sim;
    const struct gateway_io io = {gateway, connect_to, disconnect, note_ready, note_ready, write_log};
    struct gateway_options options = {.name = "simulated",
                                      .user = "",
                                      .password = "",
                                      .nodes_count = sim->nodes_count,
                                      .node_timeout_ms = sim_random_between(&sim->random, 200, 600),
                                      .outage_timeout_ms = OUTAGE_MS,
                                      .memory_bytes_max = UINT64_MAX,
                                      .clients_max = UINT64_MAX};
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        options.nodes[i].port = (uint16_t)i;
    }
    for (size_t i = 0; i < sizeof options.secret; i++) {
        options.secret[i] = (uint8_t)sim_random_next(&sim->random);
    }
    gateway->core = gateway_create(&options, &io, 1 + sim->now_us / 1000);
    gateway->wake_us = UINT64_MAX;
    sim_gateway_wake(gateway);
}

void sim_gateway_deinit(struct sim_gateway *gateway)
{
    gateway->after_turn = NULL;
    gateway_destroy(gateway->core);
    for (struct sim_gateway_line *line = gateway->lines, *next; line != NULL; line = next) {
        next = line->next;
        byte_buffer_deinit(&line->late);
        free(line);
    }
}
