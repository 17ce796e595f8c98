/* test_gateway.c: the core of a gateway in virtual time. The test plays its node. */
#include "gateway.h"

#include "request_sizes.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FIRST, SECOND, THIRD, FOURTH, CLIENTS, MINUTE_MS = 60000, FROZEN_MS = 2000, TURN_MS = 100 };

struct scene {
    struct gateway *gateway;
    struct gateway_node *node;
    struct gateway_lane *clients[CLIENTS];
    uint64_t now_ms, flights[CLIENTS];
    struct byte_buffer sent; /* the requests that the node has got */
    bool has_hung_up, has_unaccepted;
};

static void *on_connect(void *context, struct gateway_node *node, const struct gateway_address *address)
{
    (void)address;
    return ((struct scene *)context)->node = node;
}

static void ignore(void *context, void *connection)
{
    (void)context, (void)connection;
}

static void on_log(void *context, bool is_warning, const char *event, const struct gateway_address *node,
                   const char *reason)
{
    (void)context, (void)is_warning, (void)event, (void)node, (void)reason;
}

static bool has_hung_up(void *connection)
{
    return ((const struct scene *)connection)->has_hung_up;
}

static bool has_unaccepted(void *context)
{
    return ((const struct scene *)context)->has_unaccepted;
}

static void turn(const struct scene *scene)
{
    gateway_end_turn(scene->gateway);
    gateway_check(scene->gateway);
}

static void pass_time(struct scene *scene, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += TURN_MS) {
        scene->now_ms += TURN_MS;
        gateway_set_time(scene->gateway, scene->now_ms);
        turn(scene);
    }
}

/* ---- the node ---- */

static void send_frame(const struct scene *scene, enum frame_kind kind, uint16_t client, const void *body,
                       size_t size)
{
    struct byte_buffer frame = {0};
    frame_write(&frame, kind, client, body, size);
    gateway_node_input(scene->node, byte_buffer_front(&frame), byte_buffer_size(&frame));
    byte_buffer_deinit(&frame);
    turn(scene);
}

/* A '.' ends each reply. */
static void answer(const struct scene *scene, uint16_t client, const char *replies)
{
    send_frame(scene, FRAME_DATA, client, replies, strlen(replies));
}

static void begin_attaching(struct scene *scene)
{
    static const char *const LINES[] = {"+cluster leader\r\n", "+OK\r\n"};
    pass_time(scene, TURN_MS);
    for (size_t i = 0; i < sizeof LINES / sizeof *LINES; i++) {
        gateway_node_input(scene->node, (const uint8_t *)LINES[i], strlen(LINES[i]));
        turn(scene);
    }
    byte_buffer_deinit(gateway_node_output(scene->node));
}

static void send_kept(const struct scene *scene, uint16_t client, const char *reply)
{
    struct byte_buffer body = {0};
    byte_buffer_append(&body, &scene->flights[client], sizeof(uint64_t));
    byte_buffer_append(&body, &(struct kept_reply){0, (uint32_t)strlen(reply)}, sizeof(struct kept_reply));
    byte_buffer_append(&body, reply, strlen(reply));
    send_frame(scene, FRAME_KEPT, client, byte_buffer_front(&body), byte_buffer_size(&body));
    byte_buffer_deinit(&body);
}

static void end_attaching(const struct scene *scene, uint32_t level)
{
    send_frame(scene, FRAME_ATTACHED, 0, (const uint32_t[]){1, level}, 2 * sizeof(uint32_t));
}

static void fail_over(struct scene *scene, uint32_t level)
{
    gateway_node_broken(scene->node, "");
    begin_attaching(scene);
    end_attaching(scene, level);
}

/* Since the last call. */
static const char *sent(struct scene *scene)
{
    struct byte_buffer *output = gateway_node_output(scene->node);
    struct resp_parser parser;
    struct frame frame;
    resp_parser_init(&parser, &REQUEST_LIMITS);
    byte_buffer_deinit(&scene->sent);
    for (size_t size = 0; byte_buffer_size(output) > 0; byte_buffer_consume(output, size)) {
        assert_int_equal(
            resp_parser_feed(&parser, byte_buffer_front(output), byte_buffer_size(output), &size),
            RESP_PARSER_REQUEST);
        for (struct argument rest = parser.arguments[0]; frame_take(&rest, &frame);) {
            if (frame.kind == FRAME_FLIGHT) {
                memcpy(&scene->flights[frame.lane], frame.body.bytes, sizeof(uint64_t));
            } else if (frame.kind == FRAME_DATA || frame.kind == FRAME_APPEND) {
                byte_buffer_append(&scene->sent, frame.body.bytes, frame.body.size);
            }
        }
    }
    resp_parser_deinit(&parser);
    byte_buffer_append(&scene->sent, "", 1);
    return (const char *)byte_buffer_front(&scene->sent);
}

/* ---- the applications ---- */

static void receive(const struct scene *scene, uint16_t client, const char *requests)
{
    gateway_client_input(scene->clients[client], (const uint8_t *)requests, strlen(requests));
}

static void ask(const struct scene *scene, uint16_t client, const char *requests)
{
    receive(scene, client, requests);
    turn(scene);
}

/* Its next replies are lines that begin with these words, and it has no others. */
static void expect(const struct scene *scene, uint16_t client, const char *words)
{
    for (size_t size; (size = strcspn(words, " ")) > 0; words += size + (words[size] == ' ')) {
        const struct argument output = gateway_client_output(scene->clients[client]);
        assert_true(output.size > size);
        assert_memory_equal(output.bytes, words, size);
        const uint8_t *end = memchr(output.bytes, '\n', output.size);
        gateway_client_sent(scene->clients[client], (size_t)(end - output.bytes) + 1);
    }
    assert_int_equal(gateway_client_output(scene->clients[client]).size, 0);
}

static int set_up(void **state)
{
    struct scene *scene = *state = calloc(1, sizeof *scene);
    const struct gateway_options options = {.name = "test",
                                            .user = "",
                                            .password = "",
                                            .nodes_count = 1,
                                            .node_timeout_ms = 500,
                                            .leave_after_ms = GATEWAY_LEAVE_AFTER_MS,
                                            .close_after_ms = MINUTE_MS,
                                            .memory_bytes_max = 1 << 30,
                                            .clients_max = CLIENTS,
                                            .keeps_subscribers = true};
    scene->gateway = gateway_create(&options,
                                    &(struct gateway_io){scene, on_connect, ignore, ignore, ignore, on_log,
                                                         has_hung_up, has_unaccepted, .keep_replaced = NULL},
                                    0);
    begin_attaching(scene);
    end_attaching(scene, GATEWAY_LEVEL);
    for (int i = 0; i < CLIENTS; i++) {
        scene->clients[i] = gateway_client_open(scene->gateway, &(struct gateway_peer){0}, scene);
    }
    turn(scene);
    return 0;
}

static int tear_down(void **state)
{
    struct scene *scene = *state;
    for (int i = 0; i < CLIENTS; i++) {
        gateway_client_close(scene->clients[i]);
    }
    gateway_destroy(scene->gateway);
    byte_buffer_deinit(&scene->sent);
    free(scene);
    return 0;
}

/* ---- outages ---- */

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(a_write_runs_although_an_equal_one_was_abandoned)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "INCR n\n");
    assert_string_equal(sent(scene), "INCR n\n");
    gateway_node_broken(scene->node, "");
    ask(scene, FIRST, "INCR dropped\n");
    begin_attaching(scene);
    gateway_client_end_of_input(scene->clients[FIRST]);
    ask(scene, SECOND, "INCR n\n");
    send_kept(scene, FIRST, ":1\r\n");
    end_attaching(scene, GATEWAY_LEVEL);
    assert_string_equal(sent(scene), "INCR n\n");
    expect(scene, SECOND, "");
}

CASE(after_a_minute_only_a_write_that_was_never_sent_closes_its_connection)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "GET n\nMULTI\nINCR n\nEXEC\nGET n\n");
    ask(scene, SECOND, "GET n\n");
    gateway_node_broken(scene->node, "");
    ask(scene, FIRST, "\r\n*0\r\nINCR unsent\n");
    ask(scene, THIRD, "INCR unsent\n");
    pass_time(scene, MINUTE_MS - TURN_MS);
    assert_false(gateway_client_is_over(scene->clients[THIRD]));
    pass_time(scene, 1000);
    for (int i = 0; i <= THIRD; i++) {
        expect(scene, (uint16_t)i, "");
        assert_int_equal(gateway_client_is_over(scene->clients[i]), i == THIRD);
    }

    gateway_begin_stop(scene->gateway);
    gateway_give_up(scene->gateway);
    pass_time(scene, TURN_MS);
    expect(scene, FIRST, "-UNKNOWN -UNKNOWN -UNKNOWN -UNKNOWN -CLUSTERDOWN -CLUSTERDOWN");
    assert_true(gateway_client_is_over(scene->clients[FIRST]));
    assert_int_equal(gateway_numbers(scene->gateway)->unknown_total, 1);
}

CASE(a_blocking_command_is_closed_after_a_minute_of_the_outage_and_its_own_timeout)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "BRPOP jobs 40\n");
    for (int i = 0; i < 300; i++) { /* half a minute before the outage does not count as a part of it */
        pass_time(scene, TURN_MS);
        send_frame(scene, FRAME_PONG, 0, &(struct frame_pong){.can_serve = 1}, sizeof(struct frame_pong));
    }
    gateway_node_broken(scene->node, "");
    ask(scene, SECOND, "XREADGROUP GROUP g c BLOCK 70000 STREAMS s >\n");
    ask(scene, THIRD, "ONCE token 60 BLMOVE a b LEFT LEFT 0\n");
    ask(scene, FOURTH, "WAIT 1 80000\nINCR n\n");
    static const uint16_t ORDER[] = {FIRST, SECOND, FOURTH};
    pass_time(scene, MINUTE_MS - 10000 + 500);
    for (size_t i = 0; i < sizeof ORDER / sizeof *ORDER; i++) {
        pass_time(scene, 9000);
        assert_false(gateway_client_is_over(scene->clients[ORDER[i]]));
        pass_time(scene, 1000);
        assert_true(gateway_client_is_over(scene->clients[ORDER[i]]));
        expect(scene, ORDER[i], "");
    }
    assert_false(gateway_client_is_over(scene->clients[THIRD]));
}

CASE(a_connection_closes_if_the_next_node_refuses_its_open_multi)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "MULTI\n");
    answer(scene, FIRST, "+OK\r\n.");
    fail_over(scene, GATEWAY_LEVEL);
    ask(scene, FIRST, "INCR n\n");
    assert_string_equal(sent(scene), "MULTI\n");
    answer(scene, FIRST, "-NOPERM\r\n.");
    assert_string_equal(sent(scene), "");
    expect(scene, FIRST, "+OK");
    assert_true(gateway_client_is_over(scene->clients[FIRST]));
}

CASE(a_multi_gets_its_early_reply_also_while_its_connection_is_restored)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "AUTH secret\n");
    answer(scene, FIRST, "+OK\r\n.");
    expect(scene, FIRST, "+OK");
    fail_over(scene, GATEWAY_LEVEL);
    ask(scene, FIRST, "MULTI\n");
    assert_null(strstr(sent(scene), "MULTI"));
    pass_time(scene, 10000);
    expect(scene, FIRST, "+OK");
    assert_false(gateway_client_is_over(scene->clients[FIRST]));
}

CASE(a_multi_whose_reply_has_come_without_its_note_gets_no_second_one)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "MULTI\n");
    (void)sent(scene);
    answer(scene, FIRST, "+OK\r\n");
    send_frame(scene, FRAME_PONG, 0, &(struct frame_pong){0}, sizeof(struct frame_pong));
    answer(scene, FIRST, ".");
    expect(scene, FIRST, "+OK");
}

CASE(no_second_reply_follows_unknown)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "INCR n\nINCR m\n");
    (void)sent(scene);
    gateway_node_broken(scene->node, "");
    gateway_begin_stop(scene->gateway);
    pass_time(scene, MINUTE_MS);
    gateway_give_up(scene->gateway);
    begin_attaching(scene);
    send_kept(scene, FIRST, ":1\r\n");
    end_attaching(scene, GATEWAY_LEVEL);
    expect(scene, FIRST, "-UNKNOWN -UNKNOWN");
    assert_string_equal(sent(scene), "");
}

CASE(a_gateway_that_stops_in_an_outage_still_answers_what_has_arrived)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "INCR n\n");
    (void)sent(scene);
    gateway_node_broken(scene->node, "");
    ask(scene, SECOND, "INCR unsent\n");
    gateway_begin_stop(scene->gateway);
    pass_time(scene, 4000);
    assert_false(gateway_client_is_over(scene->clients[SECOND]));
    begin_attaching(scene);
    send_kept(scene, FIRST, ":1\r\n");
    end_attaching(scene, GATEWAY_LEVEL);
    expect(scene, FIRST, ":1");
}

CASE(a_gateway_that_has_to_stop_answers_unknown)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "PUBLISH c m\n");
    fail_over(scene, GATEWAY_LEVEL);
    ask(scene, SECOND, "EVAL slow 0\n");
    gateway_begin_stop(scene->gateway);
    gateway_give_up(scene->gateway);
    turn(scene);
    expect(scene, FIRST, "-UNKNOWN");
    expect(scene, SECOND, "-UNKNOWN");
}

/* ---- subscriptions ---- */

CASE(what_may_publish_waits_for_earlier_subscriptions_only)
{
    static const char *const CASES[][2] = {
        {"PUBLISH b m\n", "."},     {"SPUBLISH b m\n", "."},      {"EVAL x 0\n", "."},
        {"PUBSUB NUMSUB b\n", "."}, {"ONCE t 1 EVAL x 0\n", "."}, {"MULTI\nPUBLISH b m\nEXEC\n", "..."}};
    struct scene *scene = *state;
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        ask(scene, FIRST, "SUBSCRIBE a\nSUBSC");
        ask(scene, FIRST, "RIBE b\n");
        ask(scene, SECOND, CASES[i][0]);
        ask(scene, FIRST, "SUBSCRIBE later\n");
        answer(scene, FIRST, ".");
        assert_string_equal(sent(scene), "SUBSCRIBE a\nSUBSCRIBE b\nSUBSCRIBE later\n");
        answer(scene, FIRST, ".");
        assert_string_equal(sent(scene), CASES[i][0]);
        answer(scene, FIRST, ".");
        answer(scene, SECOND, CASES[i][1]);
    }
}

CASE(a_node_of_an_older_level_gets_no_request)
{
    struct scene *scene = *state;
    fail_over(scene, GATEWAY_LEVEL - 1);
    assert_false(gateway_numbers(scene->gateway)->is_ready);
}

CASE(a_write_waits_for_a_subscription_to_events_and_is_not_passed)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "PSUBSCRIBE __key*\n");
    ask(scene, THIRD, "SET k v\n");
    ask(scene, SECOND, "GET k\n");
    assert_string_equal(sent(scene), "PSUBSCRIBE __key*\n");
    answer(scene, FIRST, ".");
    assert_string_equal(sent(scene), "SET k v\nGET k\n");
}

CASE(the_order_holds_through_a_failover)
{
    struct scene *scene = *state;
    ask(scene, SECOND, "SUBSCRIBE a\nSUBSCRIBE b\n");
    answer(scene, SECOND, ".");
    ask(scene, FIRST, "PUBLISH b m\n");
    fail_over(scene, GATEWAY_LEVEL);
    assert_string_equal(sent(scene), "*2\r\n$9\r\nsubscribe\r\n$1\r\na\r\n");
    answer(scene, SECOND, ".");
    assert_string_equal(sent(scene), "SUBSCRIBE b\n");
    answer(scene, SECOND, ".");
    assert_string_equal(sent(scene), "PUBLISH b m\n");
}

CASE(the_kept_reply_to_a_message_waits_until_all_nodes_know_of_it)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "PUBLISH a m\n");
    ask(scene, SECOND, "INCR n\n");
    (void)sent(scene);
    gateway_node_broken(scene->node, "");
    begin_attaching(scene);
    send_kept(scene, FIRST, ":1\r\n");
    send_kept(scene, SECOND, ":2\r\n");
    end_attaching(scene, GATEWAY_LEVEL);
    send_frame(scene, FRAME_PONG, 0, &(struct frame_pong){.can_serve = 1, .is_announcing = 1},
               sizeof(struct frame_pong));
    expect(scene, FIRST, "");
    expect(scene, SECOND, ":2");
    send_frame(scene, FRAME_PONG, 0, &(struct frame_pong){.can_serve = 1}, sizeof(struct frame_pong));
    expect(scene, FIRST, ":1");
}

CASE(two_clients_do_not_wait_for_each_other)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "TIME\nPUBLISH b m\nSUBSCRIBE a\n");
    ask(scene, SECOND, "TIME\nPUBLISH a m\nSUBSCRIBE b\n");
    answer(scene, SECOND, ".");
    answer(scene, FIRST, ".");
    assert_string_equal(sent(scene), "TIME\nTIME\nPUBLISH b m\nSUBSCRIBE a\n");
    answer(scene, FIRST, "..");
    assert_string_equal(sent(scene), "PUBLISH a m\nSUBSCRIBE b\n");
}

CASE(a_subscriber_that_does_not_read_holds_up_nobody)
{
    static const char MESSAGE[] = ">3\r\n+message\r\n+a\r\n+text\r\n";
    struct scene *scene = *state;
    for (size_t bytes = 0; bytes < (size_t)2 * GATEWAY_WINDOW_BYTES; bytes += strlen(MESSAGE)) {
        answer(scene, FIRST, MESSAGE);
    }
    ask(scene, FIRST, "SUBSCRIBE b\n");
    ask(scene, FIRST, "SUBSCRIBE c\n");
    ask(scene, SECOND, "PUBLISH c m\n");
    assert_string_equal(sent(scene), "SUBSCRIBE b\nSUBSCRIBE c\nPUBLISH c m\n");
}

CASE(nor_does_one_that_is_blocked_or_not_logged_in)
{
    struct scene *scene = *state;
    send_frame(scene, FRAME_NEEDS_LOGIN, SECOND, NULL, 0);
    ask(scene, FIRST, "BLPOP jobs 0\nSUBSCRIBE a\n");
    ask(scene, SECOND, "AUTH wrong\nSUBSCRIBE a\n");
    ask(scene, THIRD, "PUBLISH a m\n");
    assert_string_equal(sent(scene), "BLPOP jobs 0\nAUTH wrong\nPUBLISH a m\n");
}

/* ---- the order of arrival ---- */

CASE(unsubscribe_passes_no_message_of_the_same_turn)
{
    struct scene *scene = *state;
    receive(scene, SECOND, "PUBLISH a m\n");
    ask(scene, FIRST, "UNSUBSCRIBE a\n");
    assert_string_equal(sent(scene), "PUBLISH a m\nUNSUBSCRIBE a\n");
}

CASE(unsubscribe_passes_no_message_that_waits)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "SUBSCRIBE a\n");
    ask(scene, THIRD, "PUBLISH a m\n");
    ask(scene, SECOND, "PUNSUBSCRIBE\n");
    ask(scene, FIRST, "UNSUBSCRIBE a\n");
    ask(scene, FOURTH, "GET k\n");
    assert_string_equal(sent(scene), "SUBSCRIBE a\nGET k\n");
    fail_over(scene, GATEWAY_LEVEL);
    assert_string_equal(sent(scene), "SUBSCRIBE a\nGET k\n");
    answer(scene, FIRST, ".");
    assert_string_equal(sent(scene), "PUBLISH a m\nPUNSUBSCRIBE\nUNSUBSCRIBE a\n");
}

CASE(unsubscribe_passes_a_message_for_other_channels_and_so_holds_up_no_read)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "SUBSCRIBE a\n");
    ask(scene, THIRD, "PUBLISH requests m\nSET k v\n");
    ask(scene, FIRST, "UNSUBSCRIBE b c\nSUNSUBSCRIBE d\nSUBSCRIBE e\n");
    ask(scene, SECOND, "UNSUBSCRIBE f\n");
    ask(scene, FOURTH, "GET other\n");
    assert_string_equal(
        sent(scene), "SUBSCRIBE a\nUNSUBSCRIBE b c\nSUNSUBSCRIBE d\nSUBSCRIBE e\nUNSUBSCRIBE f\nGET other\n");
}

/* Celery subscribes, and then looks for its result. */
CASE(no_read_passes_a_subscribe_behind_an_unsubscribe_that_waits)
{
    static const char *const PAIRS[][2] = {
        {"PUBLISH c m\n", "UNSUBSCRIBE b c\n"},
        {"PUBLISH c m\n", "UNSUBSCRIBE\n"},
        {"PUBLISH c m\n", "PUNSUBSCRIBE c*\n"},
        {"EVAL x 1 k\n", "UNSUBSCRIBE b\n"},
        {"PUBLISH c m\nSET k v\n", "UNSUBSCRIBE __keyspace@0__:k\n"},
    };
    struct scene *scene = *state;
    char rest[128];
    for (size_t i = 0; i < sizeof PAIRS / sizeof *PAIRS; i++) {
        ask(scene, FIRST, "SUBSCRIBE a\n");
        ask(scene, THIRD, PAIRS[i][0]);
        ask(scene, FIRST, "UNSUBSCRIBE other\n");
        (void)sent(scene);
        ask(scene, FIRST, PAIRS[i][1]);
        ask(scene, FIRST, "SUBSCRIBE result\n");
        ask(scene, FOURTH, "GET result\n");
        assert_string_equal(sent(scene), "");

        answer(scene, FIRST, ".");
        (void)snprintf(rest, sizeof rest, "%sSUBSCRIBE result\nGET result\n", PAIRS[i][1]);
        assert_non_null(strstr(sent(scene), rest));
        answer(scene, FIRST, "...");
        answer(scene, THIRD, strstr(PAIRS[i][0], "SET") != NULL ? ".." : ".");
        answer(scene, FOURTH, ".");
    }
}

CASE(a_script_that_waits_holds_up_only_the_keys_that_it_may_write)
{
    struct scene *scene = *state;
    ask(scene, FIRST, "SUBSCRIBE a\n");
    ask(scene, SECOND, "EVAL_RO x 0\n");
    ask(scene, THIRD, "ONCE t 1 EVAL x 1 k\n");
    ask(scene, FOURTH, "GET other\nMULTI\n");
    assert_string_equal(sent(scene), "SUBSCRIBE a\nGET other\n");
    answer(scene, FOURTH, ".");
    assert_string_equal(sent(scene), "MULTI\n");
    answer(scene, FOURTH, ".");
    ask(scene, FOURTH, "GET k\nEXEC\n");
    assert_string_equal(sent(scene), "");
    answer(scene, FIRST, ".");
    assert_string_equal(sent(scene), "EVAL_RO x 0\nONCE t 1 EVAL x 1 k\nGET k\nEXEC\n");
}

CASE(requests_are_sent_again_in_the_order_of_their_arrival)
{
    struct scene *scene = *state;
    ask(scene, THIRD, "MULTI\n");
    answer(scene, THIRD, ".");
    ask(scene, FOURTH, "BLPOP q 0\n");
    ask(scene, THIRD, "SREM k a\nEXEC\n");
    ask(scene, SECOND, "SADD k a\n");
    ask(scene, THIRD, "SCARD k\n");
    fail_over(scene, GATEWAY_LEVEL);
    ask(scene, FIRST, "EVAL push 1 other\n");
    assert_string_equal(sent(scene), "MULTI\nBLPOP q 0\n");
    fail_over(scene, GATEWAY_LEVEL);
    answer(scene, THIRD, ".");
    assert_string_equal(sent(scene), "MULTI\nBLPOP q 0\nSREM k a\nEXEC\nSADD k a\nEVAL push 1 other\n");
}

/* ---- a gateway that stood still ---- */

CASE(it_refuses_the_writes_of_connections_that_have_closed)
{
    struct scene *scene = *state;
    pass_time(scene, TURN_MS);
    ask(scene, FIRST, "INCR sent\n");
    scene->now_ms += FROZEN_MS;
    gateway_set_time(scene->gateway, scene->now_ms);
    ask(scene, FIRST, "SET k old\n");
    ask(scene, SECOND, "SET k open\n");
    ask(scene, THIRD, "GET k\n");
    gateway_client_end_of_input(scene->clients[FIRST]);
    gateway_client_end_of_input(scene->clients[THIRD]);
    pass_time(scene, TURN_MS);
    answer(scene, FIRST, ":1\r\n.");
    expect(scene, FIRST, ":1 -CLUSTERDOWN");
    receive(scene, FOURTH, "SET k later\n");
    gateway_client_end_of_input(scene->clients[FOURTH]);
    turn(scene);
    assert_string_equal(sent(scene), "INCR sent\nSET k open\nGET k\nSET k later\n");
}

CASE(also_of_those_that_it_has_not_accepted_or_read)
{
    struct scene *scene = *state;
    gateway_client_close(scene->clients[FIRST]);
    scene->has_unaccepted = scene->has_hung_up = true;
    scene->now_ms += FROZEN_MS;
    pass_time(scene, (uint64_t)2 * TURN_MS);
    scene->clients[FIRST] = gateway_client_open(scene->gateway, &(struct gateway_peer){0}, scene);
    scene->has_unaccepted = false;
    turn(scene);
    ask(scene, FIRST, "MULTI\nSET k old\nEXEC\n");
    expect(scene, FIRST, "-CLUSTERDOWN -CLUSTERDOWN -CLUSTERDOWN");
    assert_string_equal(sent(scene), "");
}

CASE(an_unknown_command_may_wait_too)
{
    struct scene *scene = *state;
    receive(scene, FIRST, "SUBSCRIBE a\n");
    receive(scene, SECOND, "NOSUCH x\n");
    turn(scene);
    turn(scene);
    assert_non_null(strstr(sent(scene), "NOSUCH x"));
}
