/* test_members_least_memory.c: writes keep to the request-memory of the smallest member. */
#include "replica_cluster.h"

#include "replica_state.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SMALL_BYTES = 32 << 20, USUAL_BYTES = 256 << 20 };

#define LARGE_WRITE "SETRANGE large 20000000 x"

static void make_small(struct cluster_node *node, struct replica_options *options)
{
    (void)node;
    options->request_bytes_max = SMALL_BYTES;
}

static void assert_limit(struct cluster *cluster, uint64_t bytes)
{
    cluster_run(cluster, 3000);
    for (uint64_t id = 1; id <= 3; id++) {
        const struct cluster_node *node = cluster_node(cluster, id);
        assert_true(!node->running || replica_write_bytes_max(node->replica) == bytes);
    }
    cluster_tell_leader(cluster, LARGE_WRITE, bytes == SMALL_BYTES ? "-ERR value is too long" : ":20000001");
}

static void restart(struct cluster_node *node)
{
    cluster_crash(node);
    assert_true(cluster_start_node(node));
}

static void test_the_limit_holds_while_the_small_member_is_down_and_others_restart(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *small = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    assert_limit(cluster, USUAL_BYTES);
    small->adjust = make_small;
    restart(small);
    assert_limit(cluster, SMALL_BYTES);
    cluster_crash(small);
    restart(leader);
    restart(other);
    assert_limit(cluster, SMALL_BYTES);
    small->adjust = NULL;
    assert_true(cluster_start_node(small));
    assert_limit(cluster, USUAL_BYTES);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

static void test_a_change_at_run_time_counts_and_members_that_are_alike_cost_no_entry(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "SET k 1", "+OK");
    const uint64_t index = cluster_status(leader).last.index;
    cluster_run(cluster, 5000);
    assert_int_equal(cluster_status(leader).last.index, index);
    replica_options(cluster_follower(cluster, 0)->replica)->request_bytes_max = SMALL_BYTES;
    assert_limit(cluster, SMALL_BYTES);
    assert_int_equal(cluster_status(leader).last.index, index + 1);
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_limit_holds_while_the_small_member_is_down_and_others_restart),
        cmocka_unit_test(test_a_change_at_run_time_counts_and_members_that_are_alike_cost_no_entry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
