/* test_disk_repair_waits.c: a node gives up nothing on a suspicion, or before a healthy copy is there. */
#include "flipped_bits.h"
#include "replica_state.h"
#include "report.h"
#include "unit_test.h"

enum { VALUE_BYTES = 20 };

#define DAMAGED "-" REPLICA_DAMAGED_ERROR "\r\n"

/* The keys a, b and c have values of A, B and C. */
static struct cluster *create(uint32_t count)
{
    struct cluster *cluster = cluster_create(count, 1);

    cluster->defaults.self_repair = true;
    cluster->defaults.scrub_rate = 0;
    cluster->defaults.checkpoint_idle_ms = 100;
    cluster->defaults.digest_interval = 4;
    cluster->defaults.cache_bytes_max = 1;
    cluster_start_all(cluster);
    cluster_tell_leader(cluster, "MSET a AAAAAAAAAAAAAAAAAAAA b BBBBBBBBBBBBBBBBBBBB c CCCCCCCCCCCCCCCCCCCC",
                        "+OK");
    cluster_tell_leader(cluster, "SET sound yes", "+OK");
    cluster_run(cluster, 1000);
    return cluster;
}

static char letter_of(const struct cluster_node *node)
{
    return (char)('A' + node->id - 1);
}

static void expect(struct cluster_node *node, const char *line, const char *reply)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);

    cluster_send(client, line);
    cluster_expect(client, reply);
    cluster_disconnect(client);
}

static bool has_state(struct cluster_node *node, const char *line)
{
    return strstr(cluster_ask(node, "RAFT STATUS"), line) != NULL;
}

static void end_without_repair(struct cluster *cluster)
{
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        assert_false(cluster_has_event(cluster_node(cluster, id), "repair-begun"));
        assert_int_equal(cluster_node(cluster, id)->maps_replaced, 0);
    }
    cluster_destroy(cluster);
}

/* Node 1 has a damaged key a, node 2 b, and node 3 c. All know it. */
static struct cluster *create_all_damaged(void)
{
    struct cluster *cluster = create(3);

    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);

        flip(node, "map-1", letter_of(node), VALUE_BYTES);
        map_note_damage(replica_map(node->replica), "a bit has flipped");
    }
    cluster_run(cluster, 5000);
    return cluster;
}

TEST(wrong_bytes_that_are_right_a_second_later_are_no_damage)
{
    struct cluster *cluster = create(3);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    char *path = allocate_format("%s/map-1/data.mdb", node->directory);
    const int file = open(path, O_RDWR | O_CLOEXEC);
    const size_t size = (size_t)lseek(file, 0, SEEK_END);
    char *sound = allocate(size);

    assert_int_equal(pread(file, sound, size, 0), size);
    flip(node, "map-1", 'A', VALUE_BYTES);
    cluster_send(client, "GET a");
    cluster_expect_nothing(client, 1500);
    assert_true(has_state(node, "\nrepair:checking\n"));
    assert_int_equal(pwrite(file, sound, size, 0), size);
    cluster_expect(client, "$20\r\nAAAAAAAAAAAAAAAAAAAA\r\n");
    assert_false(cluster_has_event(node, "damage-found"));
    assert_true(has_state(node, "\nrepair:none\n"));
    close(file);
    free(sound);
    free(path);
    end_without_repair(cluster);
}

TEST(nodes_that_are_all_damaged_serve_their_sound_keys)
{
    struct cluster *cluster = create_all_damaged();

    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        char read[] = "GET ?";

        read[4] = (char)('a' + id - 1);
        assert_true(has_state(node, "\nrepair:no-copy\n"));
        expect(node, read, DAMAGED);
        expect(node, "SET sound still", "+OK\r\n");
        expect(node, "GET sound", "$5\r\nstill\r\n");
    }
    end_without_repair(cluster);
}

TEST(a_script_that_meets_such_a_key_writes_nothing)
{
    struct cluster *cluster = create_all_damaged();
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    const char *script =
        "EVAL \"redis.call('SET', 'sound', 'no') return redis.pcall('MGET', 'a', 'b', 'c')\" 0";

    expect(leader, script, DAMAGED);
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET sound no", script, "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n" DAMAGED);
    expect(leader, "GET sound", "$3\r\nyes\r\n");
    end_without_repair(cluster);
}

TEST(a_node_that_cannot_apply_a_write_stops_there_and_the_others_go_on)
{
    struct cluster *cluster = create_all_damaged();
    struct cluster_node *first = cluster_await_leader(cluster), *other = cluster_follower(cluster, 0);
    const uint64_t applied = map_get_meta(replica_map(first->replica))->applied_index;
    char write[] = "APPEND ? !";

    write[7] = (char)('a' + first->id - 1);
    cluster_send(cluster_connect(first, CLUSTER_PLAIN_LISTENER), write);
    cluster_run(cluster, 5000);
    expect(other, "SET sound still", "+OK\r\n");
    memcpy(write, "STRLEN", 6);
    write[8] = '\0';
    expect(other, write, ":21\r\n");
    assert_int_equal(map_get_meta(replica_map(first->replica))->applied_index, applied);
    assert_true(!first->stopped && has_state(first, "\nrepair:no-copy\n"));
    end_without_repair(cluster);
}

TEST(a_lone_node_serves_its_sound_keys_until_a_write_meets_the_damage)
{
    struct cluster *cluster = create(1);
    struct cluster_node *node = cluster_node(cluster, 1);

    flip(node, "map-1", 'A', VALUE_BYTES);
    expect(node, "GET a", DAMAGED);
    expect(node, "GET sound", "$3\r\nyes\r\n");
    cluster_send(cluster_connect(node, CLUSTER_PLAIN_LISTENER), "APPEND a !");
    cluster_run(cluster, 1000);
    assert_true(node->stopped && node->stop_code == REPLICA_EXIT_CORRUPT);
    assert_non_null(strstr(node->stop_reason, "kvd salvage"));
    assert_null(strstr(node->stop_reason, "other members"));
    end_without_repair(cluster);
}

TEST(a_node_whose_digest_is_wrong_serves_nothing_though_no_copy_can_be_had)
{
    struct cluster *cluster = create_all_damaged();
    struct cluster_node *node = cluster_follower(cluster, 0);

    node->replica->differs = true;
    node->replica->reports->own.index = 0; /* or the next report would show that it agrees */
    cluster_run(cluster, 1000);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);

    cluster_send(client, "GET sound");
    cluster_expect_prefix(client, "-CLUSTERDOWN");
    end_without_repair(cluster);
}

/* The only healthy member is the one that needs the entry. */
TEST(a_leader_that_cannot_read_an_old_entry_sends_its_data_instead)
{
    struct cluster *cluster = create(3);
    struct cluster_node *leader = cluster_await_leader(cluster), *behind = cluster_follower(cluster, 0),
                        *lost = cluster_follower(cluster, 1);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);

    cluster_crash(behind);
    cluster_send_set(client, "large", 9000);
    cluster_expect(client, "+OK\r\n");
    expect(leader, "SET sound still", "+OK\r\n");
    cluster_run(cluster, 1000);
    flip(leader, "log", 'x', 9000);
    cluster_crash(lost);
    assert_true(cluster_start_node(behind));
    cluster_run(cluster, 15000);
    expect(behind, "STRLEN large", ":9000\r\n");
    expect(behind, "SET sound again", "+OK\r\n");
    assert_int_equal(leader->maps_replaced, 0);
    cluster_destroy(cluster);
}
