/* test_gateway_clusters.c: which cluster a gateway serves. A script says who answers at each port. */
#include "backup_file.h"
#include "gateway.h"
#include "unit_test.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OWN_ID      "000000000000000a000000000000000a"
#define ORIGIN      " origin 0123456789abcdef"
#define OWN_UNTOLD  "+" OWN_ID " leader"
#define OWN         OWN_UNTOLD ORIGIN
#define COPY_UNTOLD "+000000000000000b000000000000000b leader"
#define COPY        COPY_UNTOLD ORIGIN
#define OTHER_COPY  "+000000000000000c000000000000000c leader" ORIGIN
#define SUCCESSOR   "+000000000000000d000000000000000d leader replaces " OWN_ID
#define STRANGER    "+000000000000000e000000000000000e leader node 1 origin fedcba9876543210"
#define NO_LEADER   "-CLUSTERDOWN The cluster is down"
#define SILENT      ""
#define FROZEN      "?" /* it takes the connection, and is silent */

enum { PORTS = 4, STANDBY = 3, LONG_MS = 20000 }; /* 1 and 2 are given, and 3 is a stored standby */

static struct {
    struct gateway *gateway;
    uint64_t now_ms;
    const char *answers[PORTS]; /* to GATEWAY NODES; NULL: the port is closed */
    struct wire {
        struct gateway_node *node;
        uint16_t port;
    } wires[2 * PORTS];
    uint16_t attached_port;
    struct replaced_clusters replaced;
    struct stored_members members;
    char log[4096];
} world;

static void *on_connect(void *context, struct gateway_node *node, const struct gateway_address *address)
{
    struct wire *wire = world.wires;
    (void)context;
    while (wire->node != NULL) {
        wire++;
    }
    *wire = (struct wire){node, address->port};
    return wire;
}

static void on_disconnect(void *context, void *connection)
{
    (void)context;
    ((struct wire *)connection)->node = NULL;
}

static void on_ready(void *context, void *connection)
{
    (void)context, (void)connection;
}

static void on_log(void *context, bool is_warning, const char *event, const struct gateway_address *node,
                   const char *reason)
{
    const size_t size = strlen(world.log);
    (void)context, (void)is_warning;
    (void)snprintf(world.log + size, sizeof world.log - size, "%s %s\n", event, reason == NULL ? "" : reason);
    world.attached_port = strcmp(event, "attached") == 0 ? node->port : world.attached_port;
}

static void on_replaced(void *context, const struct replaced_clusters *replaced)
{
    (void)context;
    world.replaced = *replaced;
}

static bool on_members(void *context, const struct stored_members *members)
{
    (void)context;
    world.members = *members;
    return true;
}

static bool has(struct argument bytes, const char *text)
{
    return bytes.size > 0 && memmem(bytes.bytes, bytes.size, text, strlen(text)) != NULL;
}

static void answer(const struct wire *wire)
{
    const char *line = world.answers[wire->port];
    if (line == NULL) {
        gateway_node_broken(wire->node, "Connection refused");
        return;
    }
    if (line[0] == '\0') {
        return;
    }
    gateway_node_set_present(wire->node, true);
    if (strcmp(line, FROZEN) == 0) {
        return;
    }
    struct byte_buffer *asked = gateway_node_output(wire->node), said = {0};
    if (has(argument_of_buffer(asked), "attach")) {
        byte_buffer_append(&said, "+OK\r\n", 5);
        frame_write(&said, FRAME_ATTACHED, 0, (const uint32_t[]){1, GATEWAY_LEVEL}, 2 * sizeof(uint32_t));
    } else if (has(argument_of_buffer(asked), "nodes")) {
        byte_buffer_append(&said, line, strlen(line));
        byte_buffer_append(&said, "\r\n", 2);
    } else if (byte_buffer_size(asked) > 0 && line[0] == '+') {
        char *members = NULL;
        assert_true(asprintf(&members, "%s standby node:%d", line + 1, STANDBY) > 0);
        frame_write(&said, FRAME_PONG, 0, &(struct frame_pong){.can_serve = 1}, sizeof(struct frame_pong));
        frame_write(&said, FRAME_NODES, 0, members, strlen(members));
        free(members);
    }
    byte_buffer_consume(asked, byte_buffer_size(asked));
    if (byte_buffer_size(&said) > 0) {
        gateway_node_input(wire->node, byte_buffer_front(&said), byte_buffer_size(&said));
    }
    byte_buffer_deinit(&said);
}

/* Returns the port that the gateway then uses; 0: none. */
static uint16_t run(uint64_t ms)
{
    for (const uint64_t end_ms = world.now_ms + ms; world.now_ms < end_ms;) {
        gateway_set_time(world.gateway, world.now_ms += 10);
        for (size_t i = 0; i < sizeof world.wires / sizeof *world.wires; i++) {
            if (world.wires[i].node != NULL) {
                answer(&world.wires[i]);
            }
        }
        gateway_end_turn(world.gateway);
        gateway_check(world.gateway);
    }
    return gateway_numbers(world.gateway)->is_ready ? world.attached_port : 0;
}

/* All connections break, and then these answer. */
static uint16_t meet(const char *first, const char *second, const char *standby)
{
    memset(world.answers, 0, sizeof world.answers);
    (void)run(200);
    memcpy(world.answers, (const char *[]){NULL, first, second, standby}, sizeof world.answers);
    world.log[0] = '\0';
    return run(LONG_MS);
}

static void restart(void)
{
    const struct gateway_options options = {.name = "test",
                                            .user = "",
                                            .password = "",
                                            .nodes_count = 2,
                                            .nodes = {{"node", 1}, {"node", 2}},
                                            .node_timeout_ms = 500,
                                            .leave_after_ms = GATEWAY_LEAVE_AFTER_MS,
                                            .close_after_ms = GATEWAY_CLOSE_AFTER_MS,
                                            .memory_bytes_max = 1 << 30,
                                            .clients_max = 100,
                                            .replaced = world.replaced,
                                            .members = world.members};
    const struct gateway_io io = {.connect = on_connect,
                                  .disconnect = on_disconnect,
                                  .node_ready = on_ready,
                                  .client_ready = on_ready,
                                  .log = on_log,
                                  .keep_replaced = on_replaced,
                                  .keep_members = on_members};
    if (world.gateway != NULL) {
        gateway_destroy(world.gateway);
    }
    world.gateway = gateway_create(&options, &io, world.now_ms);
}

static int set_up(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.now_ms = 1000;
    restart();
    return meet(OWN, NULL, NULL) == 1 ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    gateway_destroy(world.gateway);
    return 0;
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(a_stranger_is_not_followed_at_any_address)
{
    for (int i = 0; i < 2; i++) {
        assert_int_equal(meet(STRANGER, STRANGER, STRANGER), 0);
        assert_non_null(strstr(world.log, "To move the gateway on purpose"));
        assert_int_equal(meet(COPY_UNTOLD, NULL, NULL), 0);
        assert_int_equal(meet(STRANGER, OWN, NULL), 2);
        restart();
    }
}

CASE(what_a_stranger_has_replaced_is_not_noted)
{
    assert_int_equal(meet(STRANGER " replaces 000000000000000f000000000000000f", NULL, NULL), 0);
    assert_string_equal(world.replaced.ids, "");
}

CASE(a_copy_waits_for_all_that_may_be_members)
{
    assert_int_equal(meet(COPY, OWN, NULL), 2);
    assert_int_equal(meet(COPY, NO_LEADER, NULL), 0);
    assert_non_null(strstr(world.log, "its own may still run"));
    assert_int_equal(meet(COPY, "-WRONGPASS invalid username-password pair", NULL), 0);
    assert_int_equal(meet(COPY, NULL, NO_LEADER), 0);
    assert_int_equal(meet(COPY, NULL, OWN), 0);
    assert_int_equal(meet(COPY, OTHER_COPY, NULL), 0);
    assert_int_equal(meet(COPY, FROZEN, NULL), 0);
    assert_int_equal(meet(COPY, "-DENIED " GATEWAY_USERS_UNKNOWN, NULL), 0); /* it replays its log */
    assert_int_equal(meet(COPY, SILENT, STRANGER), 1);
}

CASE(the_new_nodes_of_a_copy_do_not_keep_the_gateway_from_it)
{
    assert_int_equal(
        meet(COPY_UNTOLD " node 2" ORIGIN, NO_LEADER, "-CLUSTERDOWN the cluster has not formed yet"), 1);
}

CASE(a_member_that_was_down_is_asked_again_when_a_copy_appears)
{
    assert_int_equal(meet(NULL, NULL, NULL), 0);
    world.answers[2] = SILENT; /* it has started, and waits for a leader */
    (void)run(100);
    world.answers[1] = COPY;
    assert_int_equal(run(3000), 0);
    world.answers[2] = OWN;
    assert_int_equal(run(LONG_MS), 2);
}

CASE(a_member_that_restarts_is_not_left_for_a_copy)
{
    for (int i = 0; i < 2; i++) {
        memcpy(world.answers, (const char *[]){NULL, NULL, COPY, NULL}, sizeof world.answers);
        assert_int_equal(run(4000), 0);
        world.answers[1] = FROZEN; /* it waits for a leader */
        assert_int_equal(run(2000), 0);
        world.answers[1] = NO_LEADER;
        assert_int_equal(run(2000), 0);
        world.answers[1] = NULL;
        assert_int_equal(run(4000), 0);
        world.answers[1] = OWN;
        assert_int_equal(run(2000), 1);
        restart();
    }
}

CASE(a_new_gateway_does_not_choose_between_two_clusters)
{
    world.members = (struct stored_members){0};
    restart();
    assert_int_equal(meet(OWN, STRANGER, NULL), 0);
    assert_non_null(strstr(world.log, "two clusters have answered"));
    assert_int_equal(meet(NULL, STRANGER, NULL), 0);
    assert_int_equal(meet(OWN, SUCCESSOR, NULL), 2);
}

CASE(two_takeovers_of_one_cluster_are_not_followed)
{
    assert_int_equal(meet(SUCCESSOR, OTHER_COPY " replaces " OWN_ID, NULL), 0);
    assert_int_equal(meet(SUCCESSOR, NULL, NULL), 1);
}

CASE(only_the_move_to_a_copy_closes_all_connections)
{
    static const char WRITE[] = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
    const struct gateway_peer peer = {.host = "10.0.0.2"};
    struct gateway_lane *idle = gateway_client_open(world.gateway, &peer, &world);
    assert_int_equal(meet(NULL, SUCCESSOR, NULL), 2);
    assert_false(gateway_client_is_over(idle));
    struct gateway_lane *writer = gateway_client_open(world.gateway, &peer, &world);
    gateway_client_input(writer, (const uint8_t *)WRITE, strlen(WRITE));
    (void)run(10);
    assert_int_equal(meet(COPY, NULL, NULL), 1);
    assert_true(gateway_client_is_over(idle) && has(gateway_client_output(writer), "-UNKNOWN"));
    gateway_client_sent(writer, gateway_client_output(writer).size);
    assert_true(gateway_client_is_over(writer));
    gateway_client_close(idle);
    gateway_client_close(writer);
}

CASE(a_site_that_was_taken_over_is_no_copy)
{
    assert_int_equal(meet(NO_LEADER, NULL, SUCCESSOR ORIGIN), STANDBY);
    assert_int_equal(meet(OWN, NULL, NULL), 0);
    restart();
    assert_int_equal(meet(OWN, NULL, NULL), 0);
    assert_int_equal(meet(OWN, COPY, NULL), 2); /* nor is it a member */
}

CASE(a_takeover_that_a_probe_has_found_is_noted)
{
    world.answers[2] = SUCCESSOR;
    for (int i = 0; i < 10000 && world.wires[2].node == NULL; i++) {
        (void)run(10);
    }
    assert_true(world.wires[2].node != NULL && world.wires[2].port == 2);
    answer(&world.wires[2]); /* just before the gateway loses its node */
    world.answers[1] = NULL;
    assert_int_equal(run(LONG_MS), 2);
    assert_string_equal(world.replaced.ids, OWN_ID "\n");
}

CASE(the_origin_outlives_a_node_that_tells_none_and_a_restart)
{
    assert_int_equal(meet(NULL, OWN_UNTOLD, NULL), 2);
    restart();
    assert_int_equal(meet(COPY, NULL, NULL), 1);
}

CASE(without_a_stored_origin_the_id_shows_a_copy)
{
    char copy[100];
    (void)snprintf(copy, sizeof copy, COPY_UNTOLD " origin %016" PRIx64,
                   backup_origin_of(&(struct map_meta){.hash_seed = 0xa}));
    world.members.origin[0] = '\0';
    restart();
    assert_int_equal(meet(STRANGER, COPY_UNTOLD, NULL), 0);
    assert_int_equal(meet(STRANGER, copy, NULL), 2);
}
