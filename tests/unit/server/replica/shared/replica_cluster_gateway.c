/* replica_cluster_gateway.c: see replica_cluster_gateway.h. */
#include "replica_cluster_gateway.h"

#include "allocate.h"
#include "minimum.h"
#include "replica_cluster_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ATTACH_MS_MAX = 5000 };

static struct cluster_node *node_at(struct cluster *cluster, const struct gateway_address *address)
{
    return cluster_node(cluster, strtoull(address->host + strlen("node"), NULL, 10));
}

static void *on_connect(void *context, struct gateway_node *near, const struct gateway_address *address)
{
    struct cluster_gateway *gateway = context;
    struct cluster_wire *wire = allocate(sizeof *wire);
    *wire = (struct cluster_wire){
        .next = gateway->wires, .node = node_at(gateway->cluster, address), .near = near};
    gateway->wires = wire;
    return wire;
}

static void on_disconnect(void *context, void *connection)
{
    (void)context;
    ((struct cluster_wire *)connection)->near = NULL;
}

static void on_ready(void *context, void *connection)
{
    (void)context, (void)connection; /* each turn looks at all connections */
}

static void on_log(void *context, bool is_warning, const char *event, const struct gateway_address *address,
                   const char *reason)
{
    struct cluster_gateway *gateway = context;
    if (getenv("CLUSTER_TRACE") != NULL) {
        (void)fprintf(stderr, "%8llu gateway %d %s %s %s\n", (unsigned long long)gateway->cluster->now_ms,
                      is_warning, event, address == NULL ? "" : address->host, reason == NULL ? "" : reason);
    }
    if (address == NULL || strcmp(event, "attached") != 0) {
        return;
    }
    for (struct cluster_wire *wire = gateway->wires; wire != NULL; wire = wire->next) {
        if (wire->near != NULL && wire->node == node_at(gateway->cluster, address)) {
            gateway->attached = wire;
        }
    }
}

/* ---- turns. These functions return true if they have done something ---- */

static bool move_wire(struct cluster_wire *wire)
{
    if (wire->near == NULL) {
        const bool closes =
            !wire->is_cut && wire->far != NULL && wire->far->client != NULL && cluster_can_talk(wire->node);
        if (closes) {
            cluster_disconnect(wire->far);
        }
        return closes;
    }
    if (wire->far == NULL && cluster_can_talk(wire->node)) {
        wire->far = cluster_connect(wire->node, 0);
    }
    if (wire->far != NULL && byte_buffer_size(&wire->far->received) > 0) {
        if (!wire->loses_replies) {
            gateway_node_input(wire->near, byte_buffer_front(&wire->far->received),
                               byte_buffer_size(&wire->far->received));
        }
        cluster_forget_received(wire->far);
        return true;
    }
    if (wire->is_cut || !wire->node->running || (wire->far != NULL && wire->far->ended_by_node)) {
        gateway_node_broken(wire->near, "the connection broke");
        return true;
    }
    struct byte_buffer *output = gateway_node_output(wire->near);
    const size_t size = byte_buffer_size(output);
    if (wire->far == NULL || size == 0) {
        return false;
    }
    if (wire->holds_requests) {
        byte_buffer_append(&wire->held, byte_buffer_front(output), size);
    } else {
        cluster_send_bytes(wire->far, byte_buffer_front(output), size);
    }
    byte_buffer_consume(output, size);
    return true;
}

static bool move_application(struct cluster_client *client)
{
    const size_t input_size = byte_buffer_size(&client->input);
    if (input_size > 0 && gateway_client_wants_input(client->lane)) {
        gateway_client_input(client->lane, byte_buffer_front(&client->input), input_size);
        byte_buffer_consume(&client->input, input_size);
        return true;
    }
    const struct argument output = gateway_client_output(client->lane);
    if (output.size > 0 && client->takes_output) {
        byte_buffer_append(&client->received, output.bytes, output.size);
        gateway_client_sent(client->lane, output.size);
        return true;
    }
    client->ended_by_node = gateway_client_is_over(client->lane);
    if (client->ended_by_node) {
        cluster_leave_gateway(client);
    }
    return client->ended_by_node;
}

static bool maybe_take_turn(struct cluster_gateway *gateway)
{
    const struct cluster *cluster = gateway->cluster;
    gateway_set_time(gateway->core, cluster->now_ms);
    for (struct cluster_wire *wire = gateway->wires; wire != NULL; wire = wire->next) {
        gateway->has_input |= move_wire(wire);
    }
    for (struct cluster_client *client = cluster->clients; client != NULL; client = client->next) {
        if (client->gateway == gateway && client->lane != NULL && move_application(client)) {
            gateway->has_input = true;
        }
    }
    if (!gateway->has_input && gateway->deadline_ms > cluster->now_ms) {
        return false;
    }
    gateway->has_input = false;
    gateway_end_turn(gateway->core);
    gateway_check(gateway->core);
    gateway->deadline_ms = gateway_deadline_ms(gateway->core);
    return true;
}

bool cluster_move_gateways(struct cluster *cluster, uint64_t *next_ms)
{
    bool did = false;
    for (struct cluster_gateway *gateway = cluster->gateways; gateway != NULL; gateway = gateway->next) {
        did |= maybe_take_turn(gateway);
        *next_ms = min_u64(*next_ms, gateway->deadline_ms);
    }
    return did;
}

/* ---- coming and going ---- */

struct gateway_options cluster_gateway_options(const struct cluster_node *node)
{
    struct gateway_options options = {.name = "test",
                                      .user = "",
                                      .password = "",
                                      .nodes_count = 1,
                                      .nodes = {{.port = 7000}},
                                      .node_timeout_ms = 500,
                                      .leave_after_ms = GATEWAY_LEAVE_AFTER_MS,
                                      .close_after_ms = GATEWAY_CLOSE_AFTER_MS,
                                      .memory_bytes_max = 1 << 30,
                                      .clients_max = 100,
                                      .keeps_subscribers = true};
    (void)snprintf(options.nodes[0].host, sizeof options.nodes[0].host, "node%u", (unsigned)node->id);
    return options;
}

static bool is_ready(struct cluster *cluster, void *core)
{
    (void)cluster;
    return gateway_numbers(core)->is_ready != 0;
}

static struct cluster_gateway *start(struct cluster *cluster, struct gateway_options options,
                                     struct gateway_io io)
{
    struct cluster_gateway *gateway = allocate(sizeof *gateway);
    io.context = gateway;
    io.connect = on_connect;
    io.disconnect = on_disconnect;
    io.node_ready = io.client_ready = on_ready;
    io.log = on_log;
    for (size_t i = 0; i < sizeof options.secret; i++) {
        options.secret[i] = (uint8_t)cluster_random_below(cluster, UINT8_MAX);
    }
    *gateway = (struct cluster_gateway){.next = cluster->gateways, .cluster = cluster, .has_input = true};
    gateway->core = gateway_create(&options, &io, cluster->now_ms);
    cluster->gateways = gateway;
    cluster_run_until(cluster, is_ready, gateway->core, ATTACH_MS_MAX);
    return gateway;
}

struct cluster_gateway *cluster_start_gateway(struct cluster *cluster, struct gateway_options options)
{
    return start(cluster, options, (struct gateway_io){0});
}

static uint64_t clock_ns(void *context)
{
    return ((const struct cluster_gateway *)context)->cluster->now_ms * 1000000;
}

static uint64_t input_age_ns(void *connection)
{
    (void)connection;
    return 1000000;
}

static void measure_process(void *context, struct load_process *process)
{
    (void)context;
    *process = (struct load_process){.span_ms = 1000};
}

struct cluster_gateway *cluster_start_timed_gateway(struct cluster *cluster, struct gateway_options options)
{
    return start(cluster, options,
                 (struct gateway_io){
                     .clock_ns = clock_ns, .input_age_ns = input_age_ns, .measure_process = measure_process});
}

struct cluster_client *cluster_connect_to_gateway(struct cluster_gateway *gateway)
{
    struct cluster *cluster = gateway->cluster;
    struct cluster_client *client = allocate(sizeof *client);
    *client = (struct cluster_client){
        .next = cluster->clients, .node = gateway->attached->node, .gateway = gateway, .takes_output = true};
    gateway_set_time(gateway->core, cluster->now_ms);
    client->lane = gateway_client_open(gateway->core, &(struct gateway_peer){.host = "10.0.0.2"}, client);
    gateway->has_input = true;
    cluster->clients = client;
    return client;
}

void cluster_leave_gateway(struct cluster_client *client)
{
    if (client->lane != NULL) {
        gateway_set_time(client->gateway->core, client->gateway->cluster->now_ms);
        gateway_client_close(client->lane);
        client->gateway->has_input = true;
        client->lane = NULL;
    }
}

void cluster_gateways_destroy(struct cluster *cluster)
{
    for (struct cluster_client *client = cluster->clients; client != NULL; client = client->next) {
        cluster_leave_gateway(client);
    }
    while (cluster->gateways != NULL) {
        struct cluster_gateway *gateway = cluster->gateways;
        cluster->gateways = gateway->next;
        gateway_destroy(gateway->core);
        while (gateway->wires != NULL) {
            struct cluster_wire *wire = gateway->wires;
            gateway->wires = wire->next;
            byte_buffer_deinit(&wire->held);
            free(wire);
        }
        free(gateway);
    }
}
