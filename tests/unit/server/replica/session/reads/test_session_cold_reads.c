/* test_session_cold_reads.c: reads, scripts and writes whose pages are not in memory. */
#include "map_internal.h"
#include "page_reads.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FILL                                                                                                 \
    "EVAL \"for i = 1, 3000 do local m = string.format('%060d', i) redis.call('RPUSH', 'l', m) "             \
    "redis.call('HSET', 'h', i, m) redis.call('SADD', 's', m) redis.call('ZADD', 'z', i, i) "                \
    "if i <= 300 then redis.call('SET', 'k' .. i, m:rep(i % 50), 'EX', 100000) end end "                     \
    "return redis.call('HEXPIRE', 'h', 100000, 'FIELDS', 2, 7, 2007)[1]\" 0"

static void forget_pages(struct cluster *cluster)
{
    cluster_tell_leader(cluster, "SET checkpoint 1", "+OK");
    cluster_run(cluster, 500);
}

static struct cluster *make(uint32_t nodes, uint64_t seed, bool is_cold)
{
    struct cluster *cluster = cluster_create(nodes, seed);
    cluster->defaults.checkpoint_idle_ms = 50;
    cluster->defaults.command_timeout_ms = 1000;
    cluster->data_is_cold = is_cold;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, FILL, ":1");
    forget_pages(cluster);
    return cluster;
}

/* The leader's disk reads no page until it is let go. */
static struct cluster_client *send_and_hold(struct cluster *cluster, const char *line)
{
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    cluster_hold_disk(client->node, DISK_QUEUE_PAGES, true);
    cluster_send(client, line);
    cluster_expect_nothing(client, 50);
    assert_non_null(cluster_first_job(client->node, DISK_QUEUE_PAGES));
    return client;
}

/* The disk takes so long for each job. */
static void read_slowly(struct cluster_client *client, uint64_t ms, uint64_t jobs_max)
{
    for (uint64_t i = 0; i < jobs_max && cluster_received(client)[0] == '\0'; i++) {
        (void)cluster_run_job(client->node, DISK_QUEUE_PAGES, STORAGE_OK);
        cluster_run(client->node->cluster, ms);
    }
}

static const char *const READS[] = {
    "GET k49",
    "MGET k1 k99 none k200",
    "EXISTS k3 k4",
    "LRANGE l 0 -1",
    "LINDEX l 1500",
    "LPOS l none",
    "HMGET h 1 1000 2007 none",
    "HTTL h FIELDS 1 none",
    "SISMEMBER s none",
    "SINTERCARD 2 s s",
    "ZRANGE z 0 -1 REV",
    "ZRANGEBYSCORE z 100 2900",
    "ZRANK z 2500",
    "ZINTER 2 z z",
    "ZDIFF 2 z s",
    "SORT_RO z BY k* ALPHA GET h*->f LIMIT 0 9",
    "DUMP l",
    "OBJECT ENCODING l",
    "DBSIZE",
    "KEYS k299",
    "SADD s 000000000000000000000000000000000000000000000000000000000007",
    "EVAL_RO \"local c = redis.call return {#c('HGETALL', 'h'), #c('SMEMBERS', 's'), #c('KEYS', '*')}\" 0",
};

static const char *const WRITES[] = {
    "APPEND k49 x",
    "RENAME k48 k47",
    "DEL k1 k100 k200 h",
    "COPY z other",
    "ZREMRANGEBYRANK z 10 1200",
    "LTRIM l 5 2000",
    "LREM l 0 none",
    "SUNIONSTORE other s s",
    "HDEL h 7 1000 2000",
    "HPERSIST h FIELDS 1 2007",
    "ZADD z 5 2000 2500 7",
    "LMOVE l other RIGHT LEFT",
    "SORT z BY k* ALPHA STORE other",
    "ZPOPMAX z 700",
    "BLPOP l 1",
    "MOVE h 1",
};

static void expect_same(struct cluster *warm, struct cluster *cold, const char *line)
{
    char *expected = strdup(cluster_ask(cluster_find_leader(warm), line));
    forget_pages(cold);
    assert_string_equal(cluster_ask(cluster_find_leader(cold), line), expected);
    free(expected);
}

TEST(test_commands_answer_the_same_as_from_memory)
{
    struct cluster *warm = make(1, 1, false), *cold = make(3, 1, true);
    for (size_t i = 0; i < sizeof READS / sizeof READS[0]; i++) {
        const uint64_t jobs = cluster_find_leader(cold)->replica->page_reads->jobs_done;
        expect_same(warm, cold, READS[i]);
        assert_true(cluster_find_leader(cold)->replica->page_reads->jobs_done > jobs);
    }
    for (size_t i = 0; i < sizeof WRITES / sizeof WRITES[0]; i++) {
        expect_same(warm, cold, WRITES[i]);
    }
    cluster_assert_equal(cold);
    cluster_destroy(warm);
    cluster_destroy(cold);
}

TEST(test_a_cold_read_holds_up_nobody_and_sees_what_was_written_meanwhile)
{
    struct cluster *cluster = make(3, 2, true);
    struct cluster_client *reader = send_and_hold(cluster, "MGET checkpoint k7");
    cluster_tell_leader(cluster, "SET checkpoint 2", "+OK");
    cluster_tell_leader(cluster, "SET k7 new", "+OK");
    cluster_tell_leader(cluster, "GET k7", "$3");
    cluster_hold_disk(reader->node, DISK_QUEUE_PAGES, false);
    cluster_expect(reader, "*2\r\n$1\r\n2\r\n$3\r\nnew\r\n");
    cluster_destroy(cluster);
}

TEST(test_large_reads_and_pipelines_ask_for_many_pages_at_once)
{
    static const char *const LINES[] = {
        "LRANGE l 0 -1",
        "HGETALL h",
        "HSCAN h 0 COUNT 3000",
        "SINTERCARD 2 s s",
        "SRANDMEMBER s 3",
        "RANDOMKEY",
        "KEYS *",
        "SCAN 0 COUNT 300",
        "GET k11\r\nGET k51\r\nGET k91\r\nGET k131\r\nGET k171\r\nGET k211\r\nGET k251"};
    static const uint64_t JOBS_MAX[] = {15, 15, 15, 20, 20, 15, 40, 40, 8};
    struct cluster *cluster = make(1, 3, true);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    const struct page_reads *reads = client->node->replica->page_reads;
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        forget_pages(cluster);
        const uint64_t before = reads->jobs_done, held_up_ms = reads->held_up_ms;
        cluster_send(client, LINES[i]);
        cluster_run(cluster, 500);
        assert_true(strchr("*:$", cluster_received(client)[0]) != NULL &&
                    cluster_received(client)[0] != '\0');
        cluster_forget_received(client);
        assert_in_range(reads->jobs_done - before, 1, JOBS_MAX[i]);
        assert_int_equal(reads->held_up_ms, held_up_ms);
    }
    cluster_destroy(cluster);
}

static void expect_no_error_behind(const char *line, const char *reply)
{
    struct cluster *cluster = make(3, 4, true);
    const uint64_t term = cluster_status(cluster_find_leader(cluster)).term, begun_ms = cluster->now_ms;
    struct cluster_client *remover = send_and_hold(cluster, line);
    struct cluster_client *others[3];
    static const char *const LINES[] = {"INCR n", "LLEN l", "INCR m"}, *const REPLIES[] = {
                                                                           ":1\r\n", ":3000\r\n", ":1\r\n"};
    for (size_t i = 0; i < 3; i++) {
        others[i] =
            cluster_connect(i < 2 ? remover->node : cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
        cluster_send(others[i], LINES[i]);
    }
    assert_string_equal(cluster_ask(remover->node, "PING"), "+PONG\r\n");
    read_slowly(remover, 2 * (uint64_t)cluster->defaults.election_timeout_ms, 1000);
    assert_true(cluster->now_ms - begun_ms > cluster->defaults.command_timeout_ms);
    cluster_expect(remover, reply);
    cluster_hold_disk(remover->node, DISK_QUEUE_PAGES, false);
    for (size_t i = 0; i < 3; i++) {
        cluster_expect(others[i], REPLIES[i]);
    }
    assert_int_equal(cluster_status(remover->node).term, term);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_nobody_gets_an_error_while_a_slow_disk_makes_progress)
{
    expect_no_error_behind("ZREMRANGEBYRANK z 0 999", ":1000\r\n");           /* is tried on a draft first */
    expect_no_error_behind("ZREM z 1 400 800 1200 1600 2000 2400", ":7\r\n"); /* is applied at once */
}

TEST(test_a_disk_that_hangs_ends_reads_and_the_leadership)
{
    struct cluster *cluster = make(3, 5, true);
    struct cluster_client *reader = send_and_hold(cluster, "GET k7");
    cluster_expect(reader, "-CLUSTERDOWN The cluster is down\r\n");
    cluster_run(cluster,
                (uint64_t)cluster->defaults.election_timeout_ms * (DISK_STALL_ELECTION_TIMEOUTS + 1));
    assert_ptr_not_equal(cluster_await_leader(cluster), reader->node);
    cluster_tell_leader(cluster, "STRLEN k7", ":420");
    cluster_destroy(cluster);
}

TEST(test_a_checkpoint_ends_only_when_no_lookup_has_paused)
{
    struct cluster *cluster = make(1, 6, true);
    struct cluster_node *node = cluster_find_leader(cluster);
    cluster_hold_disk(node, DISK_QUEUE_MAP, true);
    forget_pages(cluster);
    assert_true(map_has_frozen(replica_map(node->replica)));
    struct cluster_client *writer = send_and_hold(cluster, "ZPOPMIN z");
    cluster_hold_disk(node, DISK_QUEUE_MAP, false);
    cluster_run(cluster, 200);
    assert_true(map_has_frozen(replica_map(node->replica)));
    cluster_hold_disk(node, DISK_QUEUE_PAGES, false);
    cluster_expect(writer, "*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
    cluster_run(cluster, 200);
    assert_false(map_has_frozen(replica_map(node->replica)));
    cluster_destroy(cluster);
}

TEST(test_writes_wait_without_an_error_for_a_checkpoint_that_gets_ahead)
{
    struct cluster *cluster = make(1, 11, false);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *writer = cluster_connect(node, 0);
    struct map *map = replica_map(node->replica);
    cluster_hold_disk(node, DISK_QUEUE_MAP, true);
    while (!map_is_full(map)) {
        cluster_send_set(writer, "large", cluster->map_buffer_bytes_max);
        cluster_expect(writer, "+OK\r\n");
    }
    cluster_send(writer, "SET k v");
    map->checkpoint.writer_clock = CLOCK_THREAD_CPUTIME_ID; /* as if this thread wrote it */
    cluster_expect_nothing(writer, 5 * (uint64_t)cluster->defaults.command_timeout_ms);
    map->checkpoint.writer_clock = 0;
    cluster_expect_prefix(writer, "-CLUSTERDOWN"); /* it gets ahead no more */
    cluster_destroy(cluster);
}

/* Its SETNAME must not run twice. */
TEST(test_a_read_that_locks_the_map_lets_reads_pass_and_writes_wait)
{
    struct cluster *cluster = make(1, 7, true);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *reader = cluster_connect(node, 0), *writer = cluster_connect(node, 0);
    cluster_hold_disk(node, DISK_QUEUE_MAP, true);
    cluster_tell_leader(cluster, "SET checkpoint 2", "+OK");
    cluster_hold_disk(node, DISK_QUEUE_PAGES, true);
    cluster_send_lines(reader, (const char *const[]){"MULTI", "CLIENT GETNAME", "CLIENT SETNAME a",
                                                     "STRLEN k7", "GET checkpoint", "EXEC", NULL});
    cluster_run(cluster, 50);
    cluster_forget_received(reader);
    cluster_send(writer, "SET checkpoint 3");
    cluster_expect_nothing(writer, 100);
    cluster_hold_disk(node, DISK_QUEUE_PAGES, false);
    cluster_expect(reader, "*4\r\n$-1\r\n+OK\r\n:420\r\n$1\r\n2\r\n");
    cluster_expect(writer, "+OK\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_read_whose_pages_would_not_fit_into_memory_locks_the_map)
{
    struct cluster *cluster = make(1, 8, true);
    struct cluster_node *node = cluster_find_leader(cluster);
    const uint64_t held_up_ms = node->replica->page_reads->held_up_ms;
    replica_options(node->replica)->request_bytes_max = 16 * 1024;
    cluster_tell_leader(cluster, "LPOS l none", "$-1");
    assert_true(node->replica->page_reads->held_up_ms > held_up_ms);
    cluster_destroy(cluster);
}

TEST(test_a_tenth_of_the_time_in_which_a_script_waits_for_the_disk_counts)
{
    struct cluster *cluster = make(1, 9, true);
    cluster_find_leader(cluster)->clock_step_ns = 1;
    struct cluster_client *client =
        send_and_hold(cluster, "EVAL \"return #redis.call('LINDEX', 'l', 1500)\" 0");
    client->node->clock_ns += UINT64_C(20) * 1000 * 1000 * 1000;
    cluster_hold_disk(client->node, DISK_QUEUE_PAGES, false);
    cluster_expect(client, ":60\r\n");
    cluster_run(cluster, 200);
    client = send_and_hold(
        cluster,
        "EVAL \"redis.call('SET', 'checkpoint', 5) return redis.pcall('ZREMRANGEBYRANK', 'z', 0, 999)\" 0");
    client->node->clock_ns += UINT64_C(60) * 1000 * 1000 * 1000;
    cluster_hold_disk(client->node, DISK_QUEUE_PAGES, false);
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_received(client), "Script ran for too long"));
    client->node->clock_step_ns = 0;
    cluster_tell_leader(cluster, "GET checkpoint", "$1\r\n1");
    cluster_tell_leader(cluster, "ZCARD z", ":3000");
    cluster_destroy(cluster);
}

/* The node ends in the middle of a lookup, after 0, 3, 6, ... reads of the disk. */
TEST(test_a_watched_key_whose_page_comes_too_late_does_not_count_as_changed)
{
    struct cluster *cluster = make(1, 12, true);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "WATCH k7\r\nMULTI\r\nSET a 1");
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n");
    forget_pages(cluster);
    cluster_hold_disk(client->node, DISK_QUEUE_PAGES, true);
    cluster_send(client, "EXEC");
    cluster_expect_nothing(client, 50);
    client->node->clock_ns += UINT64_C(60) * 1000 * 1000 * 1000;
    cluster_hold_disk(client->node, DISK_QUEUE_PAGES, false);
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_received(client), "-ERR The transaction ran for too long"));
    cluster_tell_leader(cluster, "EXISTS a", ":0");
    cluster_destroy(cluster);
}

TEST(test_a_transaction_is_not_refused_because_its_values_might_be_large)
{
    struct cluster *cluster = make(1, 13, true);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    char line[64];
    cluster_send(client, "MULTI");
    for (int i = 1; i <= 300; i++) {
        (void)snprintf(line, sizeof line, "RENAME k%d r%d", i, i);
        cluster_send(client, line);
    }
    cluster_send(client, "EXEC");
    cluster_run(cluster, 1000);
    assert_non_null(strstr(cluster_received(client), "*300\r\n+OK\r\n"));
    cluster_destroy(cluster);
}

TEST(test_a_command_may_be_given_up_at_any_page)
{
    char line[200];
    struct cluster *cluster = make(1, 10, true);
    struct cluster_node *node = cluster_node(cluster, 1);
    for (size_t i = 0; i < sizeof WRITES / sizeof WRITES[0] * 4; i++) {
        const bool is_script = i % 4 < 3;
        (void)snprintf(line, sizeof line, "%s%s",
                       is_script ? "EVAL \"redis.pcall(unpack(ARGV)) return redis.call('HGETALL', 'h')\" 0 "
                                 : "",
                       WRITES[i / 4]);
        forget_pages(cluster);
        read_slowly(send_and_hold(cluster, line), 5, is_script ? i % 4 * 3 : 4);
        cluster_crash(node);
        cluster_hold_disk(node, DISK_QUEUE_PAGES, false);
        assert_true(cluster_start_node(node));
        (void)cluster_await_leader(cluster);
        if (!is_script) {
            cluster_tell_leader(cluster, "FLUSHALL", "+OK");
            cluster_tell_leader(cluster, FILL, ":1");
        }
    }
    cluster_destroy(cluster);
}

/* Otherwise it would never run while such writes keep coming. */
TEST(test_a_script_keeps_its_place_while_a_write_waits_for_the_disk)
{
    struct cluster *cluster = make(1, 2, true);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *cold = cluster_connect(leader, 0), *script = cluster_connect(leader, 0),
                          *later = cluster_connect(leader, 0);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, true);
    cluster_hold_disk(leader, DISK_QUEUE_PAGES, true);
    cluster_send(cold, "ZPOPMIN z");
    cluster_run(cluster, 50);
    cluster_send(script, "EVAL \"return redis.call('INCR', 'n')\" 0");
    cluster_run(cluster, 10);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, false);
    cluster_run(cluster, 10);
    for (int jobs = 0; jobs < 20 && !leader->replica->is_within_command; jobs++) {
        (void)cluster_run_job(leader, DISK_QUEUE_PAGES, STORAGE_OK);
        cluster_run(cluster, 1);
    }
    assert_true(leader->replica->is_within_command);
    cluster_send(later, "INCR n");
    cluster_run(cluster, 10);
    cluster_hold_disk(leader, DISK_QUEUE_PAGES, false);
    cluster_expect(script, ":1\r\n");
    cluster_expect(later, ":2\r\n");
    cluster_destroy(cluster);
}
