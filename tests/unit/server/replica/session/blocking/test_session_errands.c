/* test_session_errands.c: the commands that a node sends for itself. */
#include "errands.h"
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* As when a gateway attaches just before a learner is added. */
static void test_one_that_a_member_may_not_know_waits_and_holds_up_no_write(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_partly(2, 1, 1);
    struct cluster_node *leader = cluster_await_leader(cluster), *learner = cluster_node(cluster, 2);
    cluster_tell_leader(cluster, "RAFT ADD 2 node2:17000 LEARNER", "+OK");
    const struct command *command = command_by_opcode(COMMAND_OPCODE_GATEWAY);
    const struct argument arguments[] = {command_name_argument(command), argument_of_text("")};
    (void)errands_add(leader->replica, &(struct command_call){command, arguments, 2, 0});
    cluster_tell_leader(cluster, "SET k v", "+OK");
    assert_int_equal(errands_left_count(leader->replica), 1);

    learner->join = 1;
    assert_true(cluster_start_node(learner));
    cluster_run(cluster, 3000);
    assert_int_equal(errands_left_count(leader->replica), 0);
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_that_a_member_may_not_know_waits_and_holds_up_no_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
