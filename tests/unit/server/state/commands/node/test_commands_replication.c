/* test_commands_replication.c */
#include "commands_testing.h"
#include "unit_test.h"

COMMANDS_TEST(role_names_the_leader_or_the_followers)
{
    struct commands_testing *testing = *state;
    struct node_view *node = &testing->node;
    node->applied_index = 70;
    node->commit_index = 75;
    node->members[0].match_index = 60;
    expect(testing, "ROLE", "*5\r\n$5\r\nslave\r\n$8\r\n10.0.0.1\r\n:7000\r\n$9\r\nconnected\r\n:70\r\n");
    node->members[0].is_leader = false;
    node->members[1].is_leader = true;
    expect(testing, "ROLE",
           "*3\r\n$6\r\nmaster\r\n:75\r\n*2\r\n*3\r\n$8\r\n10.0.0.1\r\n$4\r\n7000\r\n$2\r\n60\r\n"
           "*3\r\n$8\r\n10.0.0.3\r\n$4\r\n7002\r\n$1\r\n0\r\n");
    node->is_plain = true;
    expect(testing, "ROLE", "*3\r\n$6\r\nmaster\r\n:75\r\n*0\r\n");
}

COMMANDS_TEST(wait_checks_its_arguments)
{
    struct commands_testing *testing = *state;
    expect(testing, "WAIT x 0", "-ERR value is not an integer or out of range\r\n");
    expect(testing, "WAIT 0 x", "-ERR timeout is not an integer or out of range\r\n");
    expect(testing, "WAIT 0 -1", "-ERR timeout is negative\r\n");
}
