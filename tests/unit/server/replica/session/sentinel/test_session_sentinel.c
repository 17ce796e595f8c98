/* test_session_sentinel.c: which node Sentinel's clients are told to use, and what they may ask. */
#include "plain_clients.h"
#include "sentinel_cluster.h"
#include "unit_test.h"

#define ADDRESS "SENTINEL get-master-addr-by-name shop"
#define NOAUTH  "-NOAUTH Authentication required."

static void assert_has(const char *reply, const char *part)
{
    if (strstr(reply, part) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, reply);
    }
}

TEST(every_node_names_the_leader_by_the_clients_network)
{
    static const struct {
        uint32_t listener;
        const char *host;
        int port, sentinel_port;
    } cases[] = {{PLAIN, "in", 6379, 6379},
                 {PLAIN_OUTSIDE, "out", 6380, 6380},
                 {PLAIN_TLS, "tls", 6381, 6381},
                 {SENTINEL, "in", 6379, 26379},
                 {SENTINEL_OUTSIDE, "out", 6380, 26380},
                 {SENTINEL_TLS, "tls", 6381, 26381},
                 {CLUSTER_ADMIN_LISTENER, "in", 6379, 6379}};
    struct cluster *cluster = sentinel_cluster(3, 1, sentinel_listen);
    const unsigned leader = (unsigned)cluster_find_leader(cluster)->id;
    for (unsigned id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
            assert_string_equal(sentinel_ask(node, cases[i].listener, ADDRESS),
                                sentinel_text("*2 %s%u %d", cases[i].host, leader, cases[i].port));
            const char *others = sentinel_ask(node, cases[i].listener, "SENTINEL sentinels shop");
            assert_memory_equal(others, "*2 ", 3);
            assert_has(others,
                       sentinel_text(" ip %s%u port %d ", cases[i].host, id % 3 + 1, cases[i].sentinel_port));
            assert_null(strstr(others, sentinel_text(" ip %s%u ", cases[i].host, id)));
        }
        assert_string_equal(sentinel_ask(node, SENTINEL, "SENTINEL slaves shop"),
                            "*0"); /* no replica ports */
        assert_has(sentinel_ask(node, 0, ADDRESS), "-ERR SENTINEL is answered at");
        assert_has(sentinel_ask(node, SENTINEL, "SENTINEL ckquorum shop"), "+OK 3 usable");
    }
    cluster_destroy(cluster);
}

TEST(a_node_names_itself_between_two_leaders)
{
    struct cluster *cluster = sentinel_cluster(3, 2, sentinel_listen);
    struct cluster_node *old = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    cluster_crash(old);
    cluster_run(cluster, 5);
    assert_null(cluster_find_leader(cluster));
    assert_int_equal(sentinel_named(node), node->id);
    const struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_run(cluster, 100);
    assert_int_equal(sentinel_named(node), leader->id);
    const char *others = sentinel_ask(node, SENTINEL, "SENTINEL sentinels shop");
    assert_has(others, " flags sentinel ");
    assert_has(strstr(others, sentinel_text(" ip in%u ", (unsigned)old->id)),
               " flags s_down,sentinel,disconnected ");
    cluster_destroy(cluster);
}

TEST(a_node_that_is_cut_off_names_another)
{
    struct cluster *cluster = sentinel_cluster(3, 3, sentinel_listen);
    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        struct cluster_client *asks = cluster_connect(node, SENTINEL);
        cluster_isolate(cluster, id);
        cluster_run(cluster, SENT_AWAY_MS);
        const uint64_t named = sentinel_named(node);
        assert_int_not_equal(named, id);
        for (int second = 0; second < 3; second++) { /* its clients do not jump to and fro */
            cluster_run(cluster, 1000);
            assert_int_equal(sentinel_named(node), named);
        }
        assert_has(sentinel_say(asks, "SENTINEL masters"), " flags master ");
        assert_has(sentinel_say(asks, "SENTINEL ckquorum shop"), "-NOQUORUM 1 usable");
        cluster_heal(cluster);
        cluster_run(cluster, 3000);
        assert_int_equal(sentinel_named(node), cluster_find_leader(cluster)->id);
    }
    cluster_destroy(cluster);
}

/* Redisson forgets those that are called down, and would have nobody left to ask. */
TEST(a_node_that_is_cut_off_leaves_its_clients_another_sentinel)
{
    struct cluster *cluster = sentinel_cluster(3, 3, sentinel_listen);
    struct cluster_client *asks = cluster_connect(cluster_node(cluster, 1), SENTINEL);
    cluster_isolate(cluster, 1);
    for (int ms = 0; ms < 2 * SENT_AWAY_MS; ms += 100) {
        cluster_run(cluster, 100);
        assert_has(sentinel_say(asks, "SENTINEL sentinels shop"), " flags sentinel ");
    }
    cluster_destroy(cluster);
}

TEST(who_asks_again_finds_the_majority_whichever_two_of_five_are_cut_off)
{
    struct cluster *cluster = sentinel_cluster(5, 4, sentinel_listen);
    for (uint64_t other = 2; other <= 5; other++) {
        cluster_isolate(cluster, 1);
        cluster_isolate(cluster, other);
        cluster_run(cluster, SENT_AWAY_MS);
        const uint64_t first = sentinel_named(cluster_node(cluster, 1));
        cluster_run(cluster, 1000);
        const uint64_t second = sentinel_named(cluster_node(cluster, 1));
        assert_true(first != 1 && second != 1 && (first != other || second != other));
        cluster_heal(cluster);
        cluster_run(cluster, 3000);
    }
    cluster_destroy(cluster);
}

/* Its clients must ask the next one. */
TEST(a_node_that_knows_no_other_address_answers_no_more)
{
    struct cluster *cluster = sentinel_cluster(3, 5, sentinel_listen);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_crash(node);
    cluster_isolate(cluster, node->id);
    assert_true(cluster_start_node(node));
    struct cluster_client *client = cluster_connect(node, SENTINEL);
    cluster_run(cluster, SENT_AWAY_MS);
    assert_false(sentinel_clients_are_taken(node->replica));
    assert_null(client->client);
    cluster_destroy(cluster);
}

/* As one of an older version, too. */
static void listen_but_for_node_1(struct cluster_node *node, struct replica_options *options)
{
    if (node->id != 1) {
        sentinel_listen(node, options);
        options->plain.count--; /* no TLS for data */
    }
}

TEST(a_leader_without_a_plain_listener_is_not_named)
{
    struct cluster *cluster = sentinel_cluster(3, 6, listen_but_for_node_1);
    (void)replica_transfer_leadership(cluster_find_leader(cluster)->replica, 1);
    cluster_run(cluster, 1000);
    assert_int_equal(cluster_find_leader(cluster)->id, 1);
    assert_int_equal(sentinel_named(cluster_node(cluster, 2)), 2);
    assert_has(sentinel_ask(cluster_node(cluster, 2), PLAIN, "SENTINEL master shop"),
               " num-slaves 0 num-other-sentinels 1 quorum 2 ");
    assert_string_equal(sentinel_ask(cluster_node(cluster, 2), SENTINEL_TLS, ADDRESS), "*2 in2 6379");
    assert_has(sentinel_ask(cluster_node(cluster, 1), CLUSTER_ADMIN_LISTENER, ADDRESS),
               "-ERR SENTINEL is answered at");
    cluster_destroy(cluster);
}

TEST(a_listener_for_sentinels_has_no_data)
{
    struct cluster *cluster = sentinel_cluster(1, 7, sentinel_listen);
    struct cluster_node *node = cluster_node(cluster, 1);
    static const char *const unknown[] = {"GET a",   "SET a 1",     "MULTI",          "EVAL x 0",
                                          "MONITOR", "RAFT STATUS", "ONCE t 1 INCR a"};
    for (size_t i = 0; i < sizeof unknown / sizeof *unknown; i++) {
        assert_has(sentinel_ask(node, SENTINEL, unknown[i]), "-ERR unknown command");
    }
    assert_string_equal(sentinel_ask(node, SENTINEL, "ROLE"), "*2 sentinel *1 shop");
    assert_has(sentinel_ask(node, SENTINEL, "INFO"),
               " master0:name=shop,status=ok,address=in1:6379,slaves=0,sentinels=1");
    assert_null(strstr(sentinel_ask(node, SENTINEL, "INFO all"), "Keyspace"));
    assert_null(strstr(sentinel_ask(node, PLAIN, "INFO sentinel"), "sentinel"));
    struct cluster_client *client = cluster_connect(node, PLAIN);
    assert_string_equal(sentinel_say(client, "MULTI"),
                        "+OK"); /* older members could not read it in the log */
    assert_string_equal(sentinel_say(client, ADDRESS), "-ERR Command not allowed inside a transaction");
    cluster_destroy(cluster);
}

static void listen_with_password(struct cluster_node *node, struct replica_options *options)
{
    sentinel_listen(node, options);
    memset(options->default_password, 'a', sizeof options->default_password - 1);
    options->sentinel_is_open = node->id == 1;
}

TEST(questions_need_a_login_unless_they_are_opened)
{
    struct cluster *cluster = sentinel_cluster(3, 8, listen_with_password);
    static const struct {
        const char *line;
        uint32_t listener;
        bool is_opened;
    } cases[] = {{ADDRESS, SENTINEL, true},        {"PING", SENTINEL, true},
                 {"HELLO 3", SENTINEL, true},      {"CLIENT SETNAME a", SENTINEL, true},
                 {"CLIENT LIST", SENTINEL, false}, {"CLIENT KILL ID 1", SENTINEL, false},
                 {"INFO", SENTINEL, false},        {ADDRESS, PLAIN, true},
                 {"PING", PLAIN, false},           {"HELLO 3", PLAIN, false},
                 {"GET a", PLAIN, false},          {"ONCE t 1 SENTINEL myid", PLAIN, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (uint64_t id = 1; id <= 2; id++) {
            struct cluster_client *client = cluster_connect(cluster_node(cluster, id), cases[i].listener);
            cluster_send(client, cases[i].line);
            cluster_run(cluster, 200);
            const char *reply = sentinel_take(client);
            const bool is_right = id == 1 && cases[i].is_opened ? reply[0] != '-' && reply[0] != '\0'
                                                                : strncmp(reply, NOAUTH, 7) == 0;
            if (!is_right) {
                fail_msg("%s at node %d: %s", cases[i].line, (int)id, reply);
            }
        }
    }
    cluster_destroy(cluster);
}

enum { REPLICA = PLAIN_TLS + 1 };

/* Only in the first network. */
static void listen_for_readers(struct cluster_node *node, struct replica_options *options)
{
    sentinel_listen(node, options);
    struct bus_plain_address *added = &options->plain.list[options->plain.count++];
    *added = options->plain.list[0];
    added->port = 6382;
    added->is_replica = true;
}

/* `ids` has a bit for each node. */
static void assert_replicas(struct cluster_node *asked, unsigned ids)
{
    const char *reply = sentinel_ask(asked, SENTINEL, "SENTINEL replicas shop");
    assert_null(strstr(reply, "s_down"));
    for (unsigned id = 1; id <= 3; id++) {
        assert_int_equal(strstr(reply, sentinel_text(" ip in%u port 6382 ", id)) != NULL, ids >> id & 1);
    }
}

TEST(followers_are_named_by_ports_that_say_slave)
{
    struct cluster *cluster = sentinel_cluster(3, 1, listen_for_readers);
    const unsigned leader = (unsigned)cluster_find_leader(cluster)->id;
    for (unsigned id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        assert_replicas(node, ~(1U << leader));
        assert_has(sentinel_ask(node, PLAIN, "SENTINEL master shop"), " num-slaves 2 ");
        assert_string_equal(sentinel_ask(node, SENTINEL_OUTSIDE, "SENTINEL replicas shop"), "*0");
        assert_string_equal(sentinel_ask(node, SENTINEL_TLS, "SENTINEL replicas shop"), "*0");
        assert_has(sentinel_ask(node, REPLICA, "ROLE"), sentinel_text("slave in%u :6379 connected", leader));
        assert_has(sentinel_ask(node, REPLICA, "INFO replication"),
                   sentinel_text("role:slave master_host:in%u master_port:6379 ", leader));
        assert_has(sentinel_ask(node, REPLICA, "HELLO"), " mode standalone role replica ");
        assert_has(sentinel_ask(node, PLAIN, "ROLE"), "master");
    }
    cluster_destroy(cluster);
}

TEST(readers_are_sent_only_to_nodes_that_serve)
{
    struct cluster *cluster = sentinel_cluster(3, 2, listen_for_readers);
    struct cluster_node *lost = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    struct cluster_client *listens = cluster_connect(other, SENTINEL);
    (void)sentinel_say(listens, "SUBSCRIBE +slave +sdown");
    cluster_isolate(cluster, lost->id);
    cluster_run(cluster, SENT_AWAY_MS);
    assert_replicas(other, 1U << other->id);
    assert_replicas(lost, 1U << sentinel_named(lost));
    assert_has(sentinel_take(listens), sentinel_text("+sdown slave in%u:6382 ", (unsigned)lost->id));
    cluster_heal(cluster);
    cluster_run(cluster, 3000);
    assert_replicas(other, 1U << other->id | 1U << lost->id);
    assert_has(sentinel_take(listens), sentinel_text("+slave slave in%u:6382 ", (unsigned)lost->id));
    cluster_destroy(cluster);
}

TEST(a_single_node_is_its_own_replica)
{
    struct cluster *cluster = sentinel_cluster(1, 3, listen_for_readers);
    assert_replicas(cluster_node(cluster, 1), 1U << 1);
    cluster_destroy(cluster);
}
