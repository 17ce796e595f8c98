/* test_channels_relay.c: messages between members: when a subscription is confirmed, and that no gap goes
 * unnoticed. */
#include "channels_testing.h"

#include "channels.h"
#include "page_reads.h"
#include "relay_stream.h"
#include "unit_test.h"

TEST(a_message_reaches_every_node_and_all_subscribers_count)
{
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

TEST(pubsub_counts_the_cluster_for_plain_clients_and_the_node_for_cluster_clients)
{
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

TEST(a_message_goes_only_where_somebody_listens)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    (void)subscriber_at(cluster_node(cluster, 2));
    cluster_run(cluster, 500);
    cluster_link(cluster, 1, 2)->held = cluster_link(cluster, 1, 3)->held = true;
    cluster_send(cluster_connect(cluster_node(cluster, 1), 0), "PUBLISH c m");
    cluster_run(cluster, 10);
    assert_int_equal(cluster_count_frames(cluster_link(cluster, 1, 2), BUS_MESSAGE_CHANNELS), 1);
    assert_int_equal(cluster_count_frames(cluster_link(cluster, 1, 3), BUS_MESSAGE_CHANNELS), 0);
    cluster_destroy(cluster);
}

TEST(a_flood_of_messages_shares_frames)
{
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

TEST(a_subscription_is_confirmed_when_all_members_know_it)
{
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

TEST(a_silent_member_is_waited_for_once)
{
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

TEST(the_wait_for_a_frozen_leader_passes_along_with_the_election)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster), *here = cluster_follower(cluster, 0);
    (void)subscriber_at(leader);
    cluster_run(cluster, 1000);
    cluster_pause(leader);
    cluster_run(cluster, 1500);
    struct cluster_client *publisher = plain_client(here);
    cluster_send(publisher, "PUBLISH c m");
    cluster_run(cluster, 500);
    assert_true(cluster_received(publisher)[0] == ':');
    cluster_destroy(cluster);
}

TEST(a_restart_disturbs_no_subscriber_of_other_nodes)
{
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

TEST(who_may_have_missed_a_message_is_closed_and_nobody_else)
{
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

TEST(who_was_confirmed_without_a_member_is_closed_when_that_has_published)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *away = cluster_follower(cluster, 0), *here = cluster_find_leader(cluster);
    cluster_run(cluster, 500);
    cluster_isolate(cluster, away->id);
    struct cluster_client *client = subscriber_at(here);
    assert_string_equal(cluster_ask(away, "PUBLISH c m"), ":0\r\n");
    cluster_heal(cluster);
    cluster_run(cluster, 5000);
    assert_true(client->ended_by_node);
    cluster_destroy(cluster);
}

TEST(a_node_that_has_applied_nothing_acknowledges_no_message)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *away = cluster_follower(cluster, 0);
    cluster_isolate(cluster, away->id);
    assert_int_equal(map_get_meta(away->replica->map)->applied_index, 0);
    assert_non_null(strstr(cluster_ask(away, "PUBLISH c m"), "-CLUSTERDOWN"));
    cluster_heal(cluster);
    assert_string_equal(cluster_ask(away, "PUBLISH c m"), ":0\r\n");
    cluster_destroy(cluster);
}

static struct cluster_client *listener_at(struct cluster_node *node, const char *request)
{
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, request);
    cluster_run_until(node->cluster, has_received, client, 5000);
    return client;
}

TEST(only_the_subscribers_of_a_missed_message_are_closed)
{
    struct cluster *cluster = cluster_create_led(3, 10);
    struct cluster_node *away = cluster_follower(cluster, 0), *here = cluster_find_leader(cluster);
    struct cluster_client *stay[] = {subscriber_at(here), listener_at(here, "SSUBSCRIBE d"),
                                     listener_at(here, "PSUBSCRIBE c*"), NULL, NULL};
    struct cluster_client *go[] = {listener_at(here, "SUBSCRIBE d"), listener_at(here, "PSUBSCRIBE d*")};
    assert_string_equal(cluster_ask(away, "PUBLISH c m"), ":2\r\n");
    assert_string_equal(cluster_ask(away, "PUBLISH e m"), ":0\r\n");
    cluster_run(cluster, 200);
    stay[3] = listener_at(here, "SUBSCRIBE e");
    cluster_isolate(cluster, away->id);
    assert_string_equal(cluster_ask(away, "PUBLISH d m"), ":2\r\n");
    cluster_run(cluster, 10000);
    stay[4] = listener_at(here, "SUBSCRIBE d");
    cluster_heal(cluster);
    cluster_run(cluster, 3000);
    for (size_t i = 0; i < sizeof stay / sizeof stay[0]; i++) {
        assert_false(stay[i]->ended_by_node);
    }
    assert_true(go[0]->ended_by_node && go[1]->ended_by_node);
    cluster_destroy(cluster);
}

TEST(all_are_closed_if_too_many_channels_have_a_gap)
{
    enum { NAME_BYTES = 60 * 1000 };
    static char request[NAME_BYTES + 32];
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *away = cluster_follower(cluster, 0);
    struct cluster_client *client = subscriber_at(cluster_find_leader(cluster));
    cluster_isolate(cluster, away->id);
    assert_string_equal(cluster_ask(away, "PUBLISH c m"), ":1\r\n");
    for (int i = 0; i <= RECENT_CHANNELS_BYTES_MAX / NAME_BYTES; i++) {
        (void)snprintf(request, sizeof request, "PUBLISH %0*d m", NAME_BYTES, i);
        assert_string_equal(cluster_ask(away, request), ":0\r\n");
    }
    cluster_heal(cluster);
    cluster_run(cluster, 5000);
    assert_true(client->ended_by_node);
    cluster_destroy(cluster);
}

TEST(a_gap_before_the_confirmation_closes_who_has_a_message)
{
    struct cluster *cluster = cluster_create_led(3, 12);
    struct cluster_node *from = cluster_follower(cluster, 0), *here = cluster_follower(cluster, 1);
    struct cluster_client *begun = cluster_connect(here, 0), *later = cluster_connect(here, 0);
    cluster_run(cluster, 500);
    cluster_link(cluster, here->id, from->id)->held = true;
    cluster_send(begun, "SUBSCRIBE c");
    cluster_send(later, "SUBSCRIBE d");
    cluster_run(cluster, 20);
    assert_string_equal(cluster_ask(here, "PUBLISH c 1"), ":1\r\n");
    assert_string_equal(cluster_ask(from, "PUBLISH c 2"), ":0\r\n");
    assert_string_equal(cluster_ask(from, "PUBLISH d 2"), ":0\r\n");
    cluster_link(cluster, from->id, here->id)->cut = true; /* a lost frame ends the session */
    cluster_run(cluster, 150);
    cluster_link(cluster, from->id, here->id)->cut = false;
    assert_string_equal(cluster_ask(from, "PUBLISH e 3"), ":0\r\n");
    cluster_run(cluster, 150);
    cluster_link(cluster, here->id, from->id)->held = false;
    cluster_expect(later, SUBSCRIBED("d", "1"));
    assert_true(begun->ended_by_node && !later->ended_by_node);
    cluster_destroy(cluster);
}

TEST(a_publisher_is_answered_when_the_nodes_of_its_subscribers_have_the_message)
{
    struct cluster *cluster = cluster_create_led(3, 13);
    struct cluster_node *from = cluster_follower(cluster, 0), *to = cluster_follower(cluster, 1);
    struct cluster_client *subscriber = subscriber_at(to), *publisher = cluster_connect(from, 0);
    cluster_link(cluster, from->id, to->id)->held = true;
    ask(publisher, "PUBLISH d m", ":0\r\n");
    cluster_send_lines(publisher, LINES("PUBLISH c m", "QUIT"));
    cluster_expect_nothing(publisher, 500);
    assert_false(publisher->ended_by_node);
    cluster_link(cluster, from->id, to->id)->held = false;
    cluster_expect(publisher, ":1\r\n+OK\r\n");
    cluster_expect(subscriber, MESSAGE("c", "m"));
    cluster_destroy(cluster);
}

TEST(a_publisher_that_never_stops_gets_its_replies)
{
    struct cluster *cluster = cluster_create_led(3, 14);
    struct cluster_client *publisher = cluster_connect(cluster_node(cluster, 1), 0);
    (void)subscriber_at(cluster_node(cluster, 2));
    cluster->delay_ms_min = cluster->delay_ms_max = 5;
    for (int i = 0; i < 200; i++) {
        cluster_send(publisher, "PUBLISH c m");
        cluster_run(cluster, 1);
    }
    assert_in_range(count_in(publisher, ':'), 150, 195);
    cluster_destroy(cluster);
}

#define PUBLISH_BY_SCRIPT(text) "EVAL \"return redis.call('PUBLISH', 'c', '" text "')\" 0"

/* The subscriber's node has no news from the leader, and the publisher's has. */
static struct cluster_client *publish_past_a_lagging_node(struct cluster *cluster)
{
    struct cluster_node *from = cluster_follower(cluster, 0), *to = cluster_follower(cluster, 1);
    struct cluster_client *subscriber = subscriber_at(to), *publisher = plain_client(from);
    cluster_link(cluster, cluster_find_leader(cluster)->id, to->id)->held = true;
    ask(publisher, PUBLISH_BY_SCRIPT("1"), ":1\r\n");
    ask(publisher, "PUBLISH c 2", ":1\r\n");
    return subscriber;
}

TEST(a_message_in_the_log_is_neither_overtaken_nor_dropped)
{
    struct cluster *cluster = cluster_create_led(3, 15);
    struct cluster_client *subscriber = publish_past_a_lagging_node(cluster);
    cluster_send(subscriber, "UNSUBSCRIBE c");
    cluster_expect_nothing(subscriber, 200);
    cluster_heal(cluster);
    cluster_expect(subscriber,
                   MESSAGE("c", "1") MESSAGE("c", "2") "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n");
    cluster_destroy(cluster);
}

TEST(subscribers_are_closed_if_their_node_does_not_get_that_entry)
{
    struct cluster *cluster = cluster_create_led(3, 16);
    struct cluster_client *subscriber = publish_past_a_lagging_node(cluster);
    cluster_expect_nothing(subscriber, 4000);
    assert_false(subscriber->ended_by_node);
    cluster_expect_nothing(subscriber, 2000);
    assert_true(subscriber->ended_by_node);
    struct cluster_client *later = subscriber_at(subscriber->node);
    cluster_heal(cluster);
    cluster_expect_nothing(later, 2000);
    cluster_destroy(cluster);
}

TEST(a_script_does_not_overtake_the_messages_of_its_connection)
{
    struct cluster *cluster = cluster_create_led(3, 17);
    struct cluster_node *from = cluster_follower(cluster, 0), *to = cluster_follower(cluster, 1);
    struct cluster_client *subscriber = subscriber_at(to), *publisher = plain_client(from);
    cluster_link(cluster, from->id, to->id)->held = true;
    cluster_send_lines(publisher, LINES("SET k v", "PUBLISH c 1", "MULTI", "SET k w", "PUBLISH c 2", "EXEC"));
    cluster_send(publisher, PUBLISH_BY_SCRIPT("3"));
    cluster_expect_nothing(subscriber, 500);
    cluster_heal(cluster);
    cluster_expect(subscriber, MESSAGE("c", "1") MESSAGE("c", "2") MESSAGE("c", "3"));
    cluster_destroy(cluster);
}

TEST(a_message_that_was_given_up_does_not_follow_a_later_one)
{
    struct cluster *cluster = cluster_create_led(3, 17);
    struct cluster_node *from = cluster_follower(cluster, 0), *to = cluster_follower(cluster, 1);
    struct cluster_client *subscriber = subscriber_at(to), *publisher = plain_client(from);
    ask(publisher, "SET k v", "+OK\r\n");
    cluster_link(cluster, from->id, to->id)->held = true;
    ask(publisher, "PUBLISH c 1", ":1\r\n");
    cluster_send(publisher, PUBLISH_BY_SCRIPT("2"));
    cluster_expect(subscriber, MESSAGE("c", "2"));
    cluster_heal(cluster);
    cluster_expect_nothing(subscriber, 500);
    assert_true(subscriber->ended_by_node);
    cluster_destroy(cluster);
}

TEST(a_node_that_catches_up_hands_out_no_old_message)
{
    struct cluster *cluster = cluster_create_led(3, 18);
    struct cluster_node *leader = cluster_find_leader(cluster), *late = cluster_follower(cluster, 0);
    cluster_crash(late);
    assert_string_equal(cluster_ask(leader, PUBLISH_BY_SCRIPT("1")), ":0\r\n");
    assert_true(cluster_start_node(late));
    cluster_hold_disk(late, DISK_QUEUE_LOG, true);
    struct cluster_client *subscriber = subscriber_at(late);
    cluster_hold_disk(late, DISK_QUEUE_LOG, false);
    assert_string_equal(cluster_ask(leader, PUBLISH_BY_SCRIPT("2")), ":1\r\n");
    cluster_expect(subscriber, MESSAGE("c", "2"));
    cluster_destroy(cluster);
}

TEST(a_new_subscriber_gets_no_message_that_a_script_had_for_nobody)
{
    struct cluster *cluster = cluster_create_led(3, 20);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *late = cluster_follower(cluster, 0);
    cluster_run(cluster, 500);
    cluster_hold_disk(late, DISK_QUEUE_LOG, true);
    assert_string_equal(cluster_ask(leader, PUBLISH_BY_SCRIPT("1")), ":0\r\n");
    struct cluster_client *subscriber = cluster_connect(late, 0);
    cluster_send(subscriber, "SUBSCRIBE c");
    cluster_run(cluster, 10);
    cluster_hold_disk(late, DISK_QUEUE_LOG, false);
    cluster_run(cluster, 500);
    assert_string_equal(cluster_received(subscriber), SUBSCRIBED("c", "1"));
    cluster_destroy(cluster);
}

TEST(subscribers_stay_while_their_node_is_slow_to_apply_that_entry)
{
    struct cluster *cluster = cluster_create_led(3, 21);
    struct cluster_node *slow = cluster_follower(cluster, 0);
    struct cluster_client *subscriber = subscriber_at(slow);
    slow->replica->page_reads->locks_count++; /* as a long read does */
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), PUBLISH_BY_SCRIPT("1")), ":1\r\n");
    cluster_expect_nothing(subscriber, 7000);
    slow->replica->page_reads->locks_count--;
    assert_string_equal(cluster_ask(slow, "PUBLISH c 2"), ":1\r\n");
    cluster_expect(subscriber, MESSAGE("c", "1") MESSAGE("c", "2"));
    cluster_destroy(cluster);
}

TEST(a_backup_begins_when_the_reply_to_publish_has_left)
{
    struct cluster *cluster = cluster_create_led(3, 22);
    struct cluster_node *from = cluster_find_leader(cluster), *to = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(from, 0);
    (void)subscriber_at(to);
    cluster_link(cluster, from->id, to->id)->held = true;
    cluster_send_lines(client, LINES("PUBLISH c m", "RAFT BACKUP"));
    cluster_run(cluster, 500);
    assert_int_equal(from->backups_count, 0);
    cluster_heal(cluster);
    cluster_expect(client, ":1\r\n");
    cluster_run(cluster, 500);
    assert_int_equal(from->backups_count, 1);
    cluster_end_backup(from, true);
    cluster_destroy(cluster);
}

TEST(writes_and_messages_of_a_pipeline_share_entries)
{
    enum { COUNT = 100 };
    struct cluster *cluster = cluster_create_led(3, 19);
    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_client *subscriber = subscriber_at(cluster_node(cluster, 1));
        struct cluster_client *publisher = plain_client(cluster_node(cluster, id));
        const uint64_t before = map_get_meta(cluster_node(cluster, id)->replica->map)->applied_index;
        for (unsigned i = 0; i < COUNT; i++) {
            cluster_send(publisher, "SET k v");
            publish_numbered(publisher, i, 10);
        }
        cluster_run(cluster, 2000);
        assert_int_equal(count_in(publisher, ':'), COUNT);
        assert_int_equal(count_numbered(subscriber, 0), COUNT);
        assert_in_range(map_get_meta(cluster_node(cluster, id)->replica->map)->applied_index - before, 1,
                        COUNT / 10);
    }
    cluster_destroy(cluster);
}

TEST(publishers_wait_for_a_slow_member_and_entries_do_not)
{
    enum { COUNT = 12, BYTES = 500 * 1000 };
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
    assert_in_range(messages_of(from).published_total, 1, 3);
    /* The member hears no heartbeats and asks. The answer is one more frame, without a piece. */
    assert_in_range(cluster_count_frames(link, BUS_MESSAGE_CHANNELS), 1,
                    RELAY_WINDOW_BYTES / RELAY_PIECE_BYTES_MAX + 1);
    assert_in_range(cluster_link_bytes(link), 1, RELAY_WINDOW_BYTES + RELAY_PIECE_BYTES_MAX / 16);
    assert_string_equal(cluster_ask(from, "SET k v"), "+OK\r\n");
    link->held = false;
    cluster_run(cluster, 2000);
    assert_int_equal(count_in(publisher, ':'), COUNT);
    assert_int_equal(count_numbered(subscriber, 0), COUNT);
    cluster_destroy(cluster);
}

TEST(publishers_wait_while_a_node_has_no_time_to_write_to_its_subscribers)
{
    enum { COUNT = 40, BYTES = 100 * 1000 };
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
/* It takes five seconds. The leader's messages and answers are behind it. */
TEST(a_large_entry_on_a_slow_link_disconnects_no_subscriber)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *subscribers[] = {subscriber_at(leader), subscriber_at(follower)};
    struct cluster_client *publishers[] = {cluster_connect(leader, 0), cluster_connect(follower, 0)};
    struct cluster_link *link = cluster_link(cluster, leader->id, follower->id);
    cluster_run(cluster, 500);
    link->held = true;
    cluster_send_set(cluster_connect(leader, 0), "large", 1000 * 1000);
    for (int step = 0; step < 100; step++) {
        cluster_run(cluster, 50);
        replica_on_peer_contact(follower->replica, leader->id);
        if (step < 2) {
            cluster_send(publishers[step], "PUBLISH c m");
        }
    }
    link->held = false;
    cluster_run(cluster, 1000);
    for (int i = 0; i < 2; i++) {
        assert_false(subscribers[i]->ended_by_node);
        cluster_expect(subscribers[i], MESSAGE("c", "m") MESSAGE("c", "m"));
        cluster_expect(publishers[i], ":2\r\n");
    }
    cluster_destroy(cluster);
}

TEST(no_gap_goes_unnoticed)
{
    unsigned closed = 0, received = 0;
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
