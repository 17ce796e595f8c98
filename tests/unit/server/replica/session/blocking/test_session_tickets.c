/* test_session_tickets.c: a push and its pop are one step, also beside nodes that are dead or slow. */
#include "held_jobs.h"

#include "unit_test.h"
#include "waiters_row.h"

/* ---- one step ---- */

TEST(no_command_comes_between_a_push_and_its_pop)
{
    static const char *const LATER[][2] = {{"DEL q", ":1\r\n:0\r\n"},      {"LPOP q", ":1\r\n$-1\r\n"},
                                           {"LLEN q", ":1\r\n:0\r\n"},     {"PEXPIRE q 1", ":1\r\n:0\r\n"},
                                           {"BLPOP q 0.05", ":1\r\n" NIL}, {"FLUSHALL", ":1\r\n+OK\r\n"}};
    struct cluster *cluster = create(state, 1);
    for (size_t i = 0; i < 3 * sizeof LATER / sizeof LATER[0]; i++) {
        struct cluster_client *client = waiting(cluster_node(cluster, 1 + i % 3), "BLPOP q 0");
        pipeline(cluster, LINES("RPUSH q x", LATER[i / 3][0]), LATER[i / 3][1]);
        cluster_expect(client, POPPED("q", "x"));
    }
    end_with(cluster, "");
}

TEST(a_transaction_serves_nobody_before_its_end)
{
    struct cluster *cluster = create(state, 2);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLPOP q 1");
    pipeline(cluster, LINES("MULTI", "RPUSH q x", "DEL q", "EXEC"),
             "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:1\r\n");
    cluster_expect(client, NIL);
    end_with(cluster, "");
}

#define PUSHES(item) "EVAL \"return redis.call('rpush', 'q', '" item "')\" 0"

TEST(scripts_of_one_entry_see_the_pops_between_them)
{
    struct cluster *cluster = create(state, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *first = waiting(leader, "BLPOP q 0"), *second = waiting(leader, "BLPOP q 0");
    const uint64_t index = cluster_last_index(leader);
    pipeline(cluster, LINES(PUSHES("a"), PUSHES("b"), PUSHES("c"), PUSHES("d")), ":1\r\n:1\r\n:1\r\n:2\r\n");
    assert_int_equal(cluster_last_index(leader), index + 1);
    cluster_expect(first, POPPED("q", "a"));
    cluster_expect(second, POPPED("q", "b"));
    end_with(cluster, "cd");
}

TEST(a_pop_that_is_too_large_for_a_draft_ends_the_round)
{
    struct cluster *cluster = create(state, 4);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLMPOP 0 1 q LEFT COUNT 100000");
    pipeline(cluster, LINES(PUSHES("a"), PUSHES("b")), ":1\r\n:1\r\n");
    cluster_expect(client, "*2\r\n$1\r\nq\r\n*1\r\n$1\r\na\r\n");
    end_with(cluster, "b");
}

TEST(a_waiter_that_would_take_very_much_keeps_to_request_memory)
{
    struct cluster *cluster = create_with_rules(1, 31, 0);
    struct cluster_node *node = cluster_find_leader(cluster);
    pipeline(cluster, LINES("EVAL \"for i = 1, 18 do redis.call('rpush', 'p', string.rep('x', 1e6)) end\" 0"),
             "$-1\r\n");
    replica_options(node->replica)->request_bytes_max = 8 << 20;
    struct cluster_client *client = waiting(node, "BLMPOP 0 1 q LEFT COUNT 100");
    pipeline(cluster, LINES("RENAME p q"), "+OK\r\n");
    cluster_expect_prefix(client, "-ERR the request needs more than 8 MiB");
    pipeline(cluster, LINES("LLEN q"), ":18\r\n");
    cluster_destroy(cluster);
}

TEST(a_waiter_that_gets_an_error_leaves_the_item_to_the_next)
{
    struct cluster *cluster = create(state, 5);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *wrong = waiting(node, "BRPOPLPUSH q started 0"),
                          *next = waiting(node, "BLPOP q 0");
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_expect_prefix(wrong, "-WRONGTYPE");
    cluster_expect(next, POPPED("q", "x"));
    assert_non_null(strstr(cluster_ask(node, "INFO errorstats"), "errorstat_WRONGTYPE:count=1\r\n"));
    end_with(cluster, "");
}

TEST(a_waiter_that_loses_its_permission_gets_no_item)
{
    struct cluster *cluster = create(state, 6);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *refused = waiting(node, "BLPOP q 0"), *allowed = waiting(node, "BRPOP q 0");
    pipeline(cluster, LINES("ACL SETUSER default -blpop", "RPUSH q x"), "+OK\r\n:1\r\n");
    cluster_expect_prefix(refused, "-NOPERM");
    cluster_expect(allowed, POPPED("q", "x"));
    end_with(cluster, "");
}

/* ---- nodes that are dead or slow ---- */

TEST(waiters_of_a_dead_node_swallow_nothing)
{
    for (int leads = 0; leads < 2; leads++) {
        struct cluster *cluster = create(state, 7);
        struct cluster_node *node = leads ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        (void)waiting(node, "BLPOP q 0");
        (void)waiting(node, "BLMOVE q p LEFT RIGHT 0");
        (void)waiting(node, "ONCE t 600 BLMPOP 0 1 q LEFT COUNT 2");
        cluster_crash(node);
        pipeline(cluster, LINES("RPUSH q a b c d e"), ":5\r\n");
        cluster_run(cluster, cluster->defaults.election_timeout_ms);
        pipeline(cluster, LINES("LLEN q", "EXISTS p t"), ":5\r\n:0\r\n");
        end_with(cluster, "abcde");
    }
}

TEST(a_signal_that_expires_reaches_the_waiter_of_a_frozen_leader)
{
    for (uint64_t ms = 100; ms <= 10000; ms *= 10) {
        struct cluster *cluster = create(state, 8);
        struct cluster_client *client = waiting(cluster_find_leader(cluster), "BLPOP q 0");
        cluster_pause(client->node);
        pipeline(cluster,
                 LINES("EVAL \"redis.call('lpush', 'q', 1) return redis.call('pexpire', 'q', 1)\" 0"),
                 ":1\r\n");
        cluster_run(cluster, ms);
        cluster_resume(client->node);
        cluster_expect(client, POPPED("q", "1"));
        end_with(cluster, "");
    }
}

TEST(a_waiter_that_may_have_missed_its_signal_does_not_wait_for_ever)
{
    struct cluster *cluster = create(state, 9);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *endless = waiting(node, "BLPOP q 0"), *timed = waiting(node, "BLPOP q 600");
    cluster_pause(node);
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_run(cluster, SILENCE_MS);
    pipeline(cluster, LINES("DEL q"), ":1\r\n");
    cluster_resume(node);
    cluster_run(cluster, 1000);
    assert_true(endless->ended_by_node);
    pipeline(cluster, LINES("RPUSH q y"), ":1\r\n");
    cluster_expect(timed, POPPED("q", "y"));
    end_with(cluster, "");
}

TEST(an_item_goes_back_if_the_timeout_could_not_wait_for_the_log)
{
    struct cluster *cluster = create(state, 10);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLMOVE q p LEFT LEFT 0.1");
    cluster_hold_links_to(cluster, client->node->id);
    pipeline(cluster, LINES("RPUSH q x", "LLEN p"), ":1\r\n:1\r\n");
    cluster_expect_prefix(client, "-UNKNOWN");
    cluster_heal(cluster);
    end_with(cluster, "x");
}

TEST(a_move_is_undone_that_was_claimed_unseen_after_its_error)
{
    struct cluster *cluster = create(state, 23);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = waiting(node, "BLMOVE q p LEFT LEFT 0.2");
    cluster_hold_links_to(cluster, node->id);
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    (void)waiting(node, "BLPOP other 1");
    assert_int_equal(
        TAILQ_FIRST(&cluster_find_leader(cluster)->replica->waiters->processes)->counts[POP_CLAIMED], 1);
    cluster_expect_prefix(client, "-UNKNOWN");
    cluster_heal(cluster);
    end_with(cluster, "x");
}

TEST(a_move_whose_item_is_taken_is_answered_by_a_node_that_comes_back)
{
    struct cluster *cluster = create(state, 27);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLMOVE q p LEFT LEFT 0");
    cluster_pause(client->node);
    pipeline(cluster, LINES("RPUSH q x y", "LPOP p"), ":2\r\n$1\r\nx\r\n");
    cluster_run(cluster, SILENCE_MS);
    cluster_resume(client->node);
    cluster_expect(client, "$1\r\nx\r\n");
    end_with(cluster, "y");
}

TEST(a_move_whose_item_is_taken_is_not_repeated_with_its_token)
{
    static const char MOVE[] = "ONCE t 600 BLMOVE q p LEFT LEFT 0";
    for (uint64_t ms = 0; ms <= SILENCE_MS; ms += SILENCE_MS) {
        struct cluster *cluster = create(state, 28);
        struct cluster_node *node = waiting(cluster_follower(cluster, 0), MOVE)->node;
        cluster_crash(node);
        pipeline(cluster, LINES("RPUSH q x y", "LPOP p"), ":2\r\n$1\r\nx\r\n");
        cluster_run(cluster, ms);
        pipeline(cluster, LINES(MOVE), "$1\r\nx\r\n");
        assert_true(cluster_start_node(node));
        end_with(cluster, "y");
    }
}

TEST(two_moves_that_wait_with_one_token_take_one_item)
{
    static const char MOVE[] = "ONCE t 600 BLMOVE q p LEFT LEFT 0";
    static const char *const PUSHES[] = {"RPUSH q x y",
                                         "EVAL \"return redis.call('rpush', 'q', 'x', 'y')\" 0"};
    for (int i = 0; i < 2; i++) {
        struct cluster *cluster = create(state, 30);
        struct cluster_client *first = waiting(cluster_follower(cluster, 0), MOVE);
        cluster_pause(first->node);
        struct cluster_client *retry = waiting(cluster_follower(cluster, 1), MOVE);
        pipeline(cluster, LINES(PUSHES[i], "EVAL \"return redis.call('llen', 'p')\" 0", "DEL p"),
                 ":2\r\n:1\r\n:1\r\n");
        cluster_expect(retry, "$1\r\nx\r\n");
        cluster_resume(first->node);
        cluster_expect(first, "$1\r\nx\r\n");
        end_with(cluster, "y");
    }
}

TEST(a_move_that_has_happened_unseen_gets_no_nil)
{
    static const char MOVE[] = "BLMOVE q p LEFT LEFT 0.1";
    struct cluster *cluster = create(state, 31);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), MOVE);
    cluster_hold_links_to(cluster, client->node->id);
    pipeline(cluster, LINES("RPUSH q x y", "LPOP p"), ":2\r\n$1\r\nx\r\n");
    cluster_expect_nothing(client, 1000);
    cluster_heal(cluster);
    cluster_expect(client, "$1\r\nx\r\n");
    end_with(cluster, "y");
}

TEST(the_timeout_of_a_move_that_feeds_a_waiter_waits_for_the_log)
{
    struct cluster *cluster = create(state, 29);
    struct cluster_client *next = waiting(cluster_find_leader(cluster), "BLPOP p 0");
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLMOVE q p LEFT LEFT 0.1");
    cluster_hold_links_to(cluster, client->node->id);
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_expect(next, POPPED("p", "x"));
    cluster_expect_nothing(client, 500);
    cluster_heal(cluster);
    cluster_expect(client, "$1\r\nx\r\n");
    end_with(cluster, "");
}

TEST(the_timeout_of_a_move_with_a_token_waits_for_the_log)
{
    struct cluster *cluster = create(state, 32);
    struct cluster_client *client =
        waiting(cluster_follower(cluster, 0), "ONCE t 600 BLMOVE q p LEFT LEFT 0.1");
    cluster_hold_links_to(cluster, client->node->id);
    pipeline(cluster, LINES("RPUSH q x", "DEL p"), ":1\r\n:1\r\n");
    cluster_expect_nothing(client, 500);
    cluster_heal(cluster);
    cluster_expect(client, "$1\r\nx\r\n");
    end_with(cluster, "");
}

TEST(a_node_that_is_disconnected_soon_gets_no_offers)
{
    struct cluster *cluster = create(state, 25);
    cluster_crash(waiting(cluster_follower(cluster, 0), "BLPOP q 0")->node);
    cluster_run(cluster, cluster->defaults.election_timeout_ms);
    pipeline(cluster, LINES("RPUSH q x", "DEL q"), ":1\r\n:1\r\n");
    end_with(cluster, "");
}

TEST(an_offer_that_was_withdrawn_unseen_does_not_make_its_node_late)
{
    struct cluster *cluster = create(state, 26);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *idle = waiting(node, "BLPOP other 0"), *next = waiting(node, "BLPOP p 0"),
                          *leaver = waiting(node, "BLPOP q 0");
    cluster_hold_links_to(cluster, node->id);
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_run(cluster, 20);
    cluster_disconnect(leaver);
    cluster_run(cluster, 20);
    cluster_heal(cluster);
    cluster_cut(cluster, node->id, cluster_find_leader(cluster)->id); /* a claim would come too late anyway */
    cluster_run(cluster, 20);
    cluster_heal(cluster);
    cluster_run(cluster, SILENCE_MS);
    cluster_hold_links_to(cluster, node->id);
    pipeline(cluster, LINES("RPUSH p y"), ":1\r\n");
    cluster_run(cluster, 20);
    cluster_heal(cluster);
    cluster_expect(next, POPPED("p", "y"));
    cluster_run(cluster, 100);
    assert_false(idle->ended_by_node);
    cluster_disconnect(idle);
    end_with(cluster, "x");
}

TEST(only_as_many_offers_are_passed_on_as_others_ask_for)
{
    struct cluster *cluster = create(state, 27);
    struct cluster_node *leader = cluster_find_leader(cluster), *frozen = cluster_follower(cluster, 0);
    for (int i = 0; i < 10; i++) {
        (void)waiting(frozen, "BLPOP q 0");
    }
    cluster_pause(frozen);
    pipeline(cluster, LINES("RPUSH q a b c d e"), ":5\r\n");
    const uint64_t sequence = leader->replica->waiters->sequence;
    pop(connect_plain(leader), POPPED("q", "a"));
    assert_int_equal(leader->replica->waiters->sequence - sequence, 3); /* the pop, the verdict, one offer */
    end_with(cluster, "bcde");
}

/* ---- the table ---- */

TEST(a_full_table_refuses_pops_and_keeps_the_items)
{
    struct cluster *cluster = create(state, 20);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLPOP q 0");
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->replica->waiters->bytes_max = 0;
    }
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_expect_prefix(client, "-OOM blocking commands");
    cluster_run(cluster, 50);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->replica->waiters->bytes_max = WAITERS_BYTES_MAX;
    }
    end_with(cluster, "x");
}

/* True: it was read, and then it is written as it was. */
static bool is_read_back(const uint8_t *row, size_t size)
{
    struct waiters copy = {0};
    uint8_t again[1024];
    waiters_init(&copy, 1);
    const bool is_read = waiters_row_read(&copy, row, size);
    if (is_read) {
        assert_int_equal(waiters_row_size(&copy), size);
        waiters_row_write(&copy, again);
        assert_memory_equal(again, row, size);
    }
    waiters_clear(&copy);
    return is_read;
}

TEST(a_damaged_row_is_refused_or_read_as_it_is)
{
    struct cluster *cluster = create(state, 21);
    struct cluster_node *leader = cluster_find_leader(cluster), *frozen = cluster_follower(cluster, 0);
    uint8_t row[1024];
    size_t refused = 0;
    (void)pop_unread(cluster, leader);
    (void)waiting(leader, "ONCE t 60 BZPOPMIN y z 0");
    (void)waiting(frozen, "BLPOP p 0");
    cluster_pause(frozen);
    pipeline(cluster, LINES("RPUSH p x"), ":1\r\n");
    const size_t size = waiters_row_size(leader->replica->waiters);
    assert_in_range(size, 400, sizeof row);
    waiters_row_write(leader->replica->waiters, row);
    assert_true(is_read_back(row, size));
    for (size_t bit = 0; bit < 8 * size; bit++) {
        row[bit / 8] ^= (uint8_t)(1 << bit % 8);
        (void)is_read_back(row, size);
        row[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    for (size_t cut = 1; cut < size; cut++) {
        refused += !is_read_back(row, cut);
    }
    assert_int_equal(refused, size - 1 - 4); /* but before each of the waiters */
    cluster_destroy(cluster);
}

TEST_GROUP("lose", NULL, NULL)
TEST_GROUP("put-back", use_put_back, NULL)
