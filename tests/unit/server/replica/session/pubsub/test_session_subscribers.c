/* test_session_subscribers.c: when messages leave, their order among replies, rights and limits. The forms of
 * replies are compared with Redis in tests/cluster/messages/test_messages_against_redis.py. */
#include "channels_testing.h"

#include "channels.h"
#include "notifications.h"
#include "unit_test.h"

static void hold_logs(struct cluster *cluster, bool hold)
{
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, hold);
    }
}

TEST(a_message_leaves_once_and_after_the_writes_before_it)
{
    static const struct {
        const char *lines[6], *replies;
    } WAYS[] = {
        {{"SET k v", "PUBLISH c m"}, "+OK\r\n:1\r\n"},
        {{"MULTI", "PUBLISH c m", "SET k v", "EXEC"}, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n+OK\r\n"},
        {{"WATCH w", "MULTI", "PUBLISH c m", "SET k v", "EXEC"},
         "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n+OK\r\n"},
        {{"EVAL \"redis.call('SET', 'k', 'v') return redis.call('PUBLISH', 'c', 'm')\" 0"}, ":1\r\n"},
        {{"EVAL \"return redis.call('PUBLISH', 'c', 'm')\" 0"}, ":1\r\n"},
        {{"MULTI", "EVAL \"return redis.call('PUBLISH', 'c', 'm')\" 0", "EXEC"},
         "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"},
    };
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *subscriber = subscriber_at(cluster_follower(cluster, 0));
    for (size_t i = 0; i < 3 * sizeof WAYS / sizeof WAYS[0]; i++) {
        struct cluster_client *client = plain_client(cluster_node(cluster, 1 + i % 3));
        hold_logs(cluster, true);
        cluster_send_lines(client, WAYS[i / 3].lines);
        cluster_expect_nothing(subscriber, 200);
        hold_logs(cluster, false);
        cluster_expect(client, WAYS[i / 3].replies);
        cluster_run(cluster, 200);
        cluster_expect(subscriber, MESSAGE("c", "m"));
    }
    cluster_crash(cluster_follower(cluster, 1));
    cluster_expect_nothing(subscriber, 500);
    cluster_destroy(cluster);
}

TEST(what_is_not_carried_out_publishes_nothing)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *subscriber = subscriber_at(leader), *client = plain_client(leader);
    ask(client, "WATCH k", "+OK\r\n");
    cluster_tell_leader(cluster, "SET k changed", "+OK");
    cluster_send_lines(client, LINES("MULTI", "PUBLISH c m", "EXEC", "MULTI", "PUBLISH c m", "DISCARD"));
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*-1\r\n+OK\r\n+QUEUED\r\n+OK\r\n");
    leader->clock_step_ns = 100 * 1000 * 1000;
    cluster_send(client, "EVAL \"redis.call('PUBLISH', 'c', 'm') while true do end\" 0");
    cluster_expect_prefix(client, "-ERR Script ran for too long");
    leader->clock_step_ns = 0;
    cluster_expect_nothing(subscriber, 200);
    for (int i = 0; i < 2; i++) {
        ask(client, "ONCE token 100 EVAL \"return redis.call('PUBLISH', 'c', 'm')\" 0", ":1\r\n");
    }
    cluster_run(cluster, 200);
    cluster_expect(subscriber, MESSAGE("c", "m"));
    cluster_destroy(cluster);
}

/* It meets a key whose time is over, and waits for the log. */
TEST(a_transaction_that_runs_again_publishes_once)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *subscriber = subscriber_at(node), *client = plain_client(node);
    ask(client, "SET k v PX 100", "+OK\r\n");
    hold_logs(cluster, true);
    cluster_run(cluster, 200);
    cluster_send_lines(client, LINES("MULTI", "PUBLISH c m", "GET k", "EXEC"));
    cluster_expect_nothing(subscriber, 100);
    hold_logs(cluster, false);
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$-1\r\n");
    cluster_send_lines(client, LINES("MULTI", "PUBLISH c n", "EXEC"));
    cluster_run(cluster, 100);
    cluster_expect(subscriber, MESSAGE("c", "m") MESSAGE("c", "n"));
    cluster_destroy(cluster);
}

TEST(the_script_of_a_subscriber_is_none_itself)
{
    struct cluster *cluster = cluster_create_led(1, 6);
    struct cluster_client *client = plain_client(cluster_find_leader(cluster));
    cluster_send_lines(client, LINES("HELLO 3", "SUBSCRIBE c"));
    cluster_run(cluster, 100);
    cluster_forget_received(client);
    ask(client, "EVAL \"return redis.call('PING')\" 0", "+PONG\r\n");
    cluster_destroy(cluster);
}

TEST(requests_behind_subscribe_are_judged_by_it)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_client *client = plain_client(cluster_follower(cluster, 0));
    cluster_send_lines(client, LINES("SET k v", "SUBSCRIBE c", "MULTI", "UNSUBSCRIBE", "GET k"));
    cluster_expect(client,
                   "+OK\r\n" SUBSCRIBED(
                       "c", "1") "-ERR Can't execute 'multi': only (P|S)SUBSCRIBE / "
                                 "(P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context\r\n"
                                 "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n$1\r\nv\r\n");
    cluster_send_lines(client, LINES("MULTI", "SUBSCRIBE c", "EXEC"));
    cluster_expect(client, "+OK\r\n-ERR Command not allowed inside a transaction\r\n"
                           "-EXECABORT Transaction discarded because of previous errors.\r\n");
    cluster_destroy(cluster);
}

TEST(own_messages_stand_between_whole_replies)
{
    struct cluster *cluster = cluster_create_led(1, 6);
    struct cluster_client *client = plain_client(cluster_find_leader(cluster));
    cluster_send_lines(client, LINES("HELLO 3", "SUBSCRIBE c"));
    cluster_run(cluster, 100);
    cluster_forget_received(client);
    cluster_send_lines(client,
                       LINES("MULTI", "PUBLISH c 1", "SET k v", "EXEC", "PUBLISH c 2", "UNSUBSCRIBE"));
    cluster_expect(
        client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n+OK\r\n"
                ">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n1\r\n:1\r\n"
                ">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n2\r\n>3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n");
    cluster_destroy(cluster);
}

TEST(who_loses_the_right_to_a_channel_is_closed_at_every_node)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_client *clients[2];
    cluster_tell_leader(cluster, "ACL SETUSER u on >p +@all &c &d", "+OK");
    for (uint32_t i = 0; i < 2; i++) {
        clients[i] = plain_client(cluster_follower(cluster, i));
        ask(clients[i], "AUTH u p", "+OK\r\n");
        cluster_send(clients[i], "SUBSCRIBE c e");
        cluster_expect_prefix(clients[i], "-NOPERM");
    }
    ask(clients[0], "SUBSCRIBE c", SUBSCRIBED("c", "1"));
    ask(clients[1], "SUBSCRIBE d", SUBSCRIBED("d", "1"));
    cluster_tell_leader(cluster, "ACL SETUSER u resetchannels &d", "+OK");
    cluster_run(cluster, 200);
    assert_true(clients[0]->ended_by_node);
    cluster_tell_leader(cluster, "PUBLISH d m", ":1");
    cluster_expect(clients[1], MESSAGE("d", "m"));
    struct cluster_client *unnamed = subscriber_at(cluster_follower(cluster, 0));
    cluster_tell_leader(cluster, "ACL SETUSER default >secret", "+OK");
    cluster_run(cluster, 200);
    assert_true(!unnamed->ended_by_node && !clients[1]->ended_by_node);
    cluster_destroy(cluster);
}

TEST(who_logs_in_as_somebody_without_the_right_is_closed)
{
    struct cluster *cluster = cluster_create_led(1, 8);
    struct cluster_client *client = plain_client(cluster_find_leader(cluster));
    cluster_tell_leader(cluster, "ACL SETUSER u on >p +@all", "+OK");
    cluster_send_lines(client, LINES("HELLO 3", "SUBSCRIBE c", "AUTH u p"));
    cluster_run(cluster, 200);
    assert_true(client->ended_by_node);
    cluster_destroy(cluster);
}

TEST(a_subscriber_that_does_not_read_is_closed_at_its_limit)
{
    enum { BYTES = 1 << 20, LIMIT = 16 }; /* times client_pending_bytes_max */
    struct cluster *cluster = cluster_create_led(1, 9);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *reader = subscriber_at(node), *publisher = plain_client(node), *deaf[300];
    for (size_t i = 0; i < 300; i++) {
        deaf[i] = subscriber_at(node);
        deaf[i]->takes_output = false;
    }
    for (unsigned i = 0; i <= LIMIT; i++) {
        assert_false(deaf[0]->ended_by_node);
        assert_in_range(messages_of(node).waiting_bytes, (uint64_t)i * BYTES,
                        (i + 1ULL) * BYTES); /* one copy */
        publish_numbered(publisher, i, BYTES);
        cluster_expect(publisher, ":301\r\n");
    }
    cluster_run(cluster, 10);
    assert_true(deaf[0]->ended_by_node && deaf[299]->ended_by_node);
    assert_int_equal(count_numbered(reader, 0), LIMIT + 1);
    assert_int_equal(messages_of(node).dropped_subscribers_total, 300);
    assert_in_range(messages_of(node).waiting_bytes, 0, 1000);
    cluster_destroy(cluster);
}

TEST(all_subscribers_together_have_a_limit)
{
    enum { BYTES = 1 << 20, EACH = 10, COUNT = 4 };
    struct cluster *cluster = cluster_create_led(1, 10);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *reader = subscriber_at(node), *publisher = plain_client(node);
    replica_options(node->replica)->pending_bytes_max = 4 << 20;
    replica_options(node->replica)->request_bytes_max = 64 << 20;
    for (int i = 0; i < COUNT; i++) { /* each has parcels of its own */
        struct cluster_client *deaf = plain_client(node);
        const char *const lines[COUNT] = {"PSUBSCRIBE c", "PSUBSCRIBE ?", "PSUBSCRIBE *", "PSUBSCRIBE c*"};
        cluster_send(deaf, lines[i]);
        deaf->takes_output = false;
    }
    cluster_run(cluster, 10);
    for (unsigned i = 0; i < EACH; i++) {
        publish_numbered(publisher, i, BYTES);
        cluster_expect_prefix(publisher, ":");
        assert_in_range(messages_of(node).waiting_bytes, 0, 21 << 20);
    }
    assert_true(cluster_has_event(node, "subscribers-too-slow"));
    assert_int_equal(count_numbered(reader, 0), EACH);
    cluster_destroy(cluster);
}

TEST(slow_patterns_take_many_turns_and_lose_nothing)
{
    enum { PATTERNS = 200, NAME_BYTES = 30000 };
    static char line[NAME_BYTES + 100];
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *from = cluster_node(cluster, 1), *to = cluster_node(cluster, 2);
    struct cluster_client *subscriber = plain_client(to), *publisher = plain_client(from);
    for (int i = 0; i < PATTERNS; i++) {
        (void)snprintf(line, sizeof line, "PSUBSCRIBE *aaaa%d", i);
        cluster_send(subscriber, line);
    }
    cluster_send(subscriber, "PSUBSCRIBE *a");
    cluster_run(cluster, 200);
    cluster_forget_received(subscriber);
    const uint64_t rounds = to->replica->channels->round;
    (void)snprintf(line, sizeof line, "PUBLISH %0*d #0#", NAME_BYTES, 0);
    memset(line + strlen("PUBLISH "), 'a', NAME_BYTES);
    ask(publisher, line, ":0\r\n"); /* it has not come to the last pattern */
    cluster_run_until(cluster, has_received, subscriber, 1000);
    assert_true(to->replica->channels->round - rounds > 10);
    assert_int_equal(count_numbered(subscriber, 0), 1);
    cluster_destroy(cluster);
}

/* The events take many turns, and steady writes would never let them end. */
TEST(publish_does_not_wait_for_events_that_meet_many_patterns)
{
    enum { PATTERNS = 2000, EVENTS = 1000 };
    char line[64];
    struct cluster *cluster = cluster_create_led(1, 13);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *subscriber = plain_client(node);
    for (int i = 0; i < PATTERNS; i++) {
        (void)snprintf(line, sizeof line, "PSUBSCRIBE __keyspace@0__:user:%d:*", i);
        cluster_send(subscriber, line);
    }
    cluster_run(cluster, 100);
    for (int i = 0; i < EVENTS; i++) {
        (void)snprintf(line, sizeof line, "__keyspace@0__:item:%d", i);
        channels_tell_here(
            node->replica,
            &(struct published){CHANNEL_PLAIN, argument_of_text(line), argument_of_text("set")},
            (struct flight_id){0}, true);
    }
    replica_end_turn(node->replica);
    const struct argument words[] = {argument_of_text("PUBLISH"), argument_of_text("c"),
                                     argument_of_text("m")};
    struct cluster_client *publisher = plain_client(node);
    replica_client_request(node->replica, publisher->client, words, 3);
    replica_end_turn(node->replica);
    assert_int_equal(node->replica->channels->published_total, 1);
    assert_true(node->replica->channels->delivery.logged_count > EVENTS / 2);
    cluster_expect(publisher, ":0\r\n");
    cluster_destroy(cluster);
}

TEST(applying_does_not_wait_for_the_messages_of_the_bus)
{
    struct cluster *cluster = cluster_create_led(3, 12);
    struct cluster_node *node = cluster_find_leader(cluster);
    ask(plain_client(node), "PSUBSCRIBE *", "*3\r\n$10\r\npsubscribe\r\n$1\r\n*\r\n:1\r\n");
    const struct published message = {CHANNEL_PLAIN, argument_of_text("c"), argument_of_text("m")};
    for (int i = 0; i < 100000; i++) {
        delivery_add(&node->replica->channels->delivery, &message);
    }
    node->replica->channels->is_behind = true;
    channels_tell_here(node->replica, &message, (struct flight_id){0}, true);
    assert_false(notifications_are_far_behind(node->replica));
    cluster_destroy(cluster);
}

TEST(names_and_subscriptions_have_limits)
{
    static char line[COMMAND_PATTERN_BYTES_MAX + 100];
    struct cluster *cluster = cluster_create_led(1, 12);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = plain_client(node);
    (void)snprintf(line, sizeof line, "PSUBSCRIBE a %0*d", COMMAND_PATTERN_BYTES_MAX + 1, 0);
    ask(client, line, "-ERR pattern is too long: 1025 bytes, at most 1024 are possible\r\n");
    for (int i = 0; i < CHANNELS_PATTERNS_MAX; i++) {
        (void)snprintf(line, sizeof line, "PSUBSCRIBE %d", i);
        cluster_send(client, line);
    }
    cluster_run(cluster, 100);
    cluster_forget_received(client);
    cluster_send(client, "PSUBSCRIBE 0 more");
    cluster_expect_prefix(client, "-ERR too many subscriptions at this node");
    ask(client, "PSUBSCRIBE 0", "*3\r\n$10\r\npsubscribe\r\n$1\r\n0\r\n:100000\r\n");
    ask(client, "RESET", "+RESET\r\n");
    assert_int_equal(messages_of(node).subscriptions + messages_of(node).subscribers, 0);
    cluster_destroy(cluster);
}

TEST(the_first_subscription_after_a_start_gets_the_message_behind_it)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *node = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    const uint64_t leader = cluster_find_leader(cluster)->id;
    cluster_crash(node);
    assert_true(cluster_start_node(node));
    cluster_link(cluster, node->id, other->id)->held = true;
    struct cluster_client *subscriber = plain_client(node), *publisher = plain_client(node);
    ask(publisher, "SET k v", "+OK\r\n");
    cluster_hold_links_to(cluster, node->id);
    cluster_send(subscriber, "SUBSCRIBE c");
    cluster_run(cluster, 5);
    cluster_send(publisher, "EVAL \"redis.call('SET', 'k', 'w') redis.call('PUBLISH', 'c', 'm')\" 0");
    cluster_run(cluster, 60);
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_heal(cluster);
    cluster_link(cluster, leader, node->id)->held = true;
    cluster_run(cluster, 150); /* it hears of the entry before it gets it */
    cluster_heal(cluster);
    cluster_expect(subscriber, SUBSCRIBED("c", "1") MESSAGE("c", "m"));
    cluster_destroy(cluster);
}

TEST(plain_clients_see_the_channels_of_all_nodes_and_others_those_of_their_own)
{
    struct cluster *cluster = cluster_create_led(3, 20);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *far = subscriber_at(cluster_follower(cluster, 0));
    struct cluster_client *plain = plain_client(leader), *other = cluster_connect(leader, 0);
    cluster_send(far, "PSUBSCRIBE p*");
    cluster_run(cluster, 200);
    ask(plain, "PUBSUB CHANNELS", "*1\r\n$1\r\nc\r\n");
    ask(plain, "PUBSUB CHANNELS d*", "*0\r\n");
    ask(plain, "PUBSUB NUMSUB c d", "*4\r\n$1\r\nc\r\n:1\r\n$1\r\nd\r\n:0\r\n");
    ask(plain, "PUBSUB NUMPAT", ":1\r\n");
    ask(other, "PUBSUB CHANNELS", "*0\r\n");
    ask(other, "PUBSUB NUMPAT", ":0\r\n");
    cluster_destroy(cluster);
}

TEST(the_idle_timeout_spares_subscribers_and_blocked_clients)
{
    struct cluster *cluster = cluster_create(1, 21);
    cluster->defaults.idle_timeout_ms = 1000;
    cluster_start_all(cluster);
    struct cluster_node *node = cluster_await_leader(cluster);
    struct cluster_client *subscriber = subscriber_at(node), *blocked = plain_client(node),
                          *idle = plain_client(node);
    cluster_send(blocked, "BLPOP list 0");
    ask(idle, "PING", "+PONG\r\n");
    cluster_run(cluster, 900);
    assert_false(idle->ended_by_node);
    cluster_run(cluster, 1000);
    assert_true(idle->ended_by_node);
    assert_false(subscriber->ended_by_node);
    assert_false(blocked->ended_by_node);
    cluster_destroy(cluster);
}
