/* test_channels_relay.c: messages between members: when a subscription is confirmed, and that no gap goes
 * unnoticed. */
#include "channels_testing.h"

#include "relay_stream.h"

static void a_message_reaches_every_node_and_all_subscribers_count(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *subscribers[3], *patterned = cluster_connect(cluster_node(cluster, 2), 0);
    for (uint64_t id = 1; id <= 3; id++) {
        subscribers[id - 1] = subscriber_at(cluster_node(cluster, id));
    }
    ask(patterned, "PSUBSCRIBE ?", "*3\r\n$10\r\npsubscribe\r\n$1\r\n?\r\n:1\r\n");
    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        assert_string_equal(cluster_ask(node, "PUBLISH c m"), ":4\r\n");
        for (int i = 0; i < 3; i++) {
            cluster_expect(subscribers[i], MESSAGE("c", "m"));
        }
        cluster_expect(patterned, "*4\r\n$8\r\npmessage\r\n$1\r\n?\r\n$1\r\nc\r\n$1\r\nm\r\n");
        assert_string_equal(cluster_ask(node, "SPUBLISH c m"), ":0\r\n");
    }
    cluster_disconnect(patterned);
    cluster_crash(cluster_node(cluster, 3));
    cluster_run(cluster, 100);
    assert_string_equal(cluster_ask(cluster_node(cluster, 1), "PUBLISH c m"), ":2\r\n");
    cluster_destroy(cluster);
}

static void pubsub_counts_the_cluster_for_plain_clients_and_the_node_for_cluster_clients(void **state)
{
    (void)state;
    static const char *const QUESTIONS[][3] = {
        /* with the answers for a subscriber, and for none */
        {"PUBSUB NUMSUB c", "*2\r\n$1\r\nc\r\n:1\r\n", "*2\r\n$1\r\nc\r\n:0\r\n"},
        {"PUBSUB SHARDNUMSUB s", "*2\r\n$1\r\ns\r\n:1\r\n", "*2\r\n$1\r\ns\r\n:0\r\n"},
        {"PUBSUB CHANNELS", "*1\r\n$1\r\nc\r\n", "*0\r\n"},
        {"PUBSUB SHARDCHANNELS", "*1\r\n$1\r\ns\r\n", "*0\r\n"},
        {"PUBSUB NUMPAT", ":1\r\n", ":0\r\n"},
    };
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *subscriber = subscriber_at(cluster_node(cluster, 2));
    ask(subscriber, "PSUBSCRIBE ?", "*3\r\n$10\r\npsubscribe\r\n$1\r\n?\r\n:2\r\n");
    ask(subscriber, "SSUBSCRIBE s", "*3\r\n$10\r\nssubscribe\r\n$1\r\ns\r\n:1\r\n");
    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        struct cluster_client *plain = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        for (size_t i = 0; i < sizeof QUESTIONS / sizeof QUESTIONS[0]; i++) {
            ask(plain, QUESTIONS[i][0], QUESTIONS[i][1]);
            assert_string_equal(cluster_ask(node, QUESTIONS[i][0]), QUESTIONS[i][id == 2 ? 1 : 2]);
        }
    }
    cluster_destroy(cluster);
}

static void a_message_goes_only_where_somebody_listens(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 2);
    (void)subscriber_at(cluster_node(cluster, 2));
    cluster_run(cluster, 500);
    cluster_link(cluster, 1, 2)->held = cluster_link(cluster, 1, 3)->held = true;
    assert_string_equal(cluster_ask(cluster_node(cluster, 1), "PUBLISH c m"), ":1\r\n");
    assert_int_equal(cluster_count_frames(cluster_link(cluster, 1, 2), BUS_MESSAGE_CHANNELS), 1);
    assert_int_equal(cluster_count_frames(cluster_link(cluster, 1, 3), BUS_MESSAGE_CHANNELS), 0);
    cluster_destroy(cluster);
}

static void a_flood_of_messages_shares_frames(void **state)
{
    (void)state;
    enum { MESSAGES = 20 };
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_client *subscriber = subscriber_at(cluster_node(cluster, 2));
    struct cluster_client *publisher = cluster_connect(cluster_node(cluster, 1), 0);
    struct cluster_link *link = cluster_link(cluster, 1, 2);
    cluster_run(cluster, 500);
    link->held = true;
    for (int i = 0; i < MESSAGES; i++) {
        cluster_send(publisher, "PUBLISH c m");
        cluster_settle(cluster);
    }
    cluster_run(cluster, 2);
    assert_int_equal(cluster_count_frames(link, BUS_MESSAGE_CHANNELS), RELAY_FLOOD_FRAMES + 1);
    link->held = false;
    cluster_run(cluster, 10);
    assert_int_equal(strlen(cluster_received(subscriber)), MESSAGES * strlen(MESSAGE("c", "m")));
    cluster_destroy(cluster);
}

static void a_subscription_is_confirmed_when_all_members_know_it(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *here = cluster_follower(cluster, 0), *last = cluster_follower(cluster, 1);
    struct cluster_client *client = cluster_connect(here, 0);
    cluster_run(cluster, 500);
    cluster_link(cluster, here->id, last->id)->held = true;
    cluster_send_lines(client, LINES("SUBSCRIBE c", "SUBSCRIBE d", "QUIT"));
    cluster_expect_nothing(client, 500);
    assert_false(client->ended_by_node);
    assert_string_equal(cluster_ask(here, "PUBLISH d m"),
                        ":1\r\n"); /* the second did not wait for the first */
    cluster_link(cluster, here->id, last->id)->held = false;
    cluster_expect(client, SUBSCRIBED("c", "1") SUBSCRIBED("d", "2") MESSAGE("d", "m") "+OK\r\n");
    cluster_destroy(cluster);
}

static void a_silent_member_is_waited_for_once(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *here = cluster_find_leader(cluster);
    cluster_pause(cluster_follower(cluster, 0));
    (void)subscriber_at(here);
    for (int i = 0; i < 20; i++) {
        cluster_run(cluster, 333);
        struct cluster_client *client = cluster_connect(here, 0);
        cluster_send(client, "SUBSCRIBE c");
        cluster_run(cluster, 50);
        assert_string_equal(cluster_received(client), SUBSCRIBED("c", "1"));
    }
    cluster_destroy(cluster);
}

static void a_restart_disturbs_no_subscriber_of_other_nodes(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *stays = cluster_node(cluster, 1), *goes = cluster_node(cluster, 2);
    struct cluster_client *old = subscriber_at(stays);
    assert_string_equal(cluster_ask(stays, "PUBLISH d m"), ":0\r\n");
    for (int i = 0; i < 3; i++) {
        cluster_crash(goes);
        cluster_run(cluster, 100);
        assert_true(cluster_start_node(goes));
        struct cluster_client *publisher = cluster_connect(goes, 0), *early = cluster_connect(goes, 0);
        cluster_send(publisher, "PUBLISH c m"); /* before it has heard of anybody */
        cluster_send(early, "SUBSCRIBE e");
        cluster_expect(publisher, ":1\r\n");
        cluster_expect(old, MESSAGE("c", "m"));
        cluster_expect(early, SUBSCRIBED("e", "1"));
        assert_string_equal(cluster_ask(stays, "PUBLISH e m"), ":1\r\n");
        cluster_expect(early, MESSAGE("e", "m"));
    }
    cluster_destroy(cluster);
}

static void who_may_have_missed_a_message_is_closed_and_nobody_else(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *from = cluster_node(cluster, 1), *to = cluster_node(cluster, 2);
    struct cluster_client *there = subscriber_at(to), *here = subscriber_at(from), *other = plain_client(to);
    struct cluster_client *third = subscriber_at(cluster_node(cluster, 3));
    cluster_reset_link(cluster, 1, 2); /* nothing was ever published */
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_ask(from, "PUBLISH c 1"), ":3\r\n");
    cluster_expect(there, MESSAGE("c", "1"));
    cluster_link(cluster, 1, 2)->held = true;
    assert_string_equal(cluster_ask(from, "PUBLISH c 2"), ":3\r\n");
    cluster_reset_link(cluster, 1, 2);
    cluster_heal(cluster);
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_ask(from, "PUBLISH c 3"), ":2\r\n");
    assert_true(there->ended_by_node && cluster_has_event(to, "subscribers-missed-messages peer=1 closed=1"));
    assert_string_equal(cluster_received(there), "");
    cluster_expect(here, MESSAGE("c", "1") MESSAGE("c", "2") MESSAGE("c", "3"));
    cluster_expect(third, MESSAGE("c", "1") MESSAGE("c", "2") MESSAGE("c", "3"));
    ask(other, "PING", "+PONG\r\n");
    cluster_destroy(cluster);
}

static void who_was_confirmed_without_a_member_is_closed_when_that_has_published(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *away = cluster_follower(cluster, 0), *here = cluster_find_leader(cluster);
    cluster_isolate(cluster, away->id);
    struct cluster_client *client = subscriber_at(here);
    assert_string_equal(cluster_ask(away, "PUBLISH c m"), ":0\r\n");
    cluster_heal(cluster);
    cluster_run(cluster, 5000);
    assert_true(client->ended_by_node);
    cluster_destroy(cluster);
}

static void publishers_wait_for_a_slow_member_and_entries_do_not(void **state)
{
    enum { COUNT = 12, BYTES = 500 * 1000 };
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *from = cluster_find_leader(cluster), *to = cluster_follower(cluster, 0);
    struct cluster_client *subscriber = subscriber_at(to), *publisher = cluster_connect(from, 0);
    struct cluster_link *link = cluster_link(cluster, from->id, to->id);
    cluster_run(cluster, 500);
    link->held = true;
    for (unsigned i = 0; i < COUNT; i++) {
        publish_numbered(publisher, i, BYTES);
    }
    cluster_run(cluster, 200);
    assert_in_range(count_in(publisher, ':'), 1, 3);
    assert_in_range(cluster_count_frames(link, BUS_MESSAGE_CHANNELS), 1,
                    RELAY_WINDOW_BYTES / RELAY_PIECE_BYTES_MAX);
    assert_string_equal(cluster_ask(from, "SET k v"), "+OK\r\n");
    link->held = false;
    cluster_run(cluster, 2000);
    assert_int_equal(count_in(publisher, ':'), COUNT);
    assert_int_equal(count_numbered(subscriber, 0), COUNT);
    cluster_destroy(cluster);
}

static void publishers_wait_while_a_node_has_no_time_to_write_to_its_subscribers(void **state)
{
    enum { COUNT = 40, BYTES = 100 * 1000 };
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *slow = cluster_node(cluster, 1), *other = cluster_node(cluster, 2);
    for (uint64_t id = 1; id <= 2; id++) {
        struct cluster_client *subscriber = subscriber_at(slow);
        struct cluster_client *publisher = cluster_connect(cluster_node(cluster, id), 0);
        replica_set_subscribers_lag(slow->replica, true);
        for (unsigned i = 0; i < COUNT; i++) {
            publish_numbered(publisher, i, BYTES);
        }
        cluster_run(cluster, 5000);
        assert_in_range(count_in(publisher, ':'), 1, COUNT / 2);
        struct cluster_client *late = cluster_connect(other, 0);
        ask(late, "SUBSCRIBE d", SUBSCRIBED("d", "1"));
        assert_string_equal(cluster_ask(slow, "PUBLISH e m"), ":0\r\n");
        replica_set_subscribers_lag(slow->replica, false);
        cluster_run(cluster, 2000);
        assert_int_equal(count_numbered(subscriber, 0), COUNT);
        cluster_disconnect(subscriber);
    }
    cluster_destroy(cluster);
}

/* Frames are lost and connections break. What a subscriber gets from its confirmation on has no gap. */
static void no_gap_goes_unnoticed(void **state)
{
    unsigned closed = 0, received = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct cluster *cluster = cluster_create_led(3, seed);
        struct cluster_client *publisher = cluster_connect(cluster_node(cluster, 1), 0);
        unsigned number = 0;
        cluster->delay_ms_max = 20;
        for (int round = 0; round < 12; round++) {
            struct cluster_client *subscriber = cluster_connect(cluster_node(cluster, 2), 0);
            const unsigned first = number;
            cluster->drop_per_mille = round % 2 == 0 ? 0 : 50;
            cluster_send(subscriber, "SUBSCRIBE c");
            cluster_run_until(cluster, has_received, subscriber, 20000);
            for (int i = 0; i < 20; i++) {
                publish_numbered(publisher, number++, 10 + cluster_random_below(cluster, 30000));
                cluster_run(cluster, cluster_random_below(cluster, 30));
                if (cluster_random_below(cluster, 100) == 0) {
                    cluster_reset_link(cluster, 1 + (uint64_t)i % 2, 2 - (uint64_t)i % 2);
                }
            }
            cluster->drop_per_mille = 0;
            cluster_run(cluster, 5000);
            const unsigned count = count_numbered(subscriber, first);
            assert_true(count == 20 || subscriber->ended_by_node);
            closed += subscriber->ended_by_node;
            received += count == 20;
            cluster_disconnect(subscriber);
        }
        cluster_destroy(cluster);
    }
    assert_true(closed > 10 && received > 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_reaches_every_node_and_all_subscribers_count),
        cmocka_unit_test(pubsub_counts_the_cluster_for_plain_clients_and_the_node_for_cluster_clients),
        cmocka_unit_test(a_message_goes_only_where_somebody_listens),
        cmocka_unit_test(a_flood_of_messages_shares_frames),
        cmocka_unit_test(a_subscription_is_confirmed_when_all_members_know_it),
        cmocka_unit_test(a_silent_member_is_waited_for_once),
        cmocka_unit_test(a_restart_disturbs_no_subscriber_of_other_nodes),
        cmocka_unit_test(who_may_have_missed_a_message_is_closed_and_nobody_else),
        cmocka_unit_test(who_was_confirmed_without_a_member_is_closed_when_that_has_published),
        cmocka_unit_test(publishers_wait_for_a_slow_member_and_entries_do_not),
        cmocka_unit_test(publishers_wait_while_a_node_has_no_time_to_write_to_its_subscribers),
        cmocka_unit_test(no_gap_goes_unnoticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
