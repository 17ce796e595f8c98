/* test_client_status_advice.c: what somebody is told to do. */
#include "byte_buffer.h"
#include "status_advice.h"
#include "text.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Voters, of whom the first leads. */
static struct cluster_status *make_status(unsigned nodes)
{
    struct cluster_status *status = calloc(1, sizeof *status);
    assert_non_null(status);
    for (unsigned i = 0; i < nodes; i++) {
        struct cluster_status_node *node = &status->nodes[i];
        node->id = i + 1;
        node->reachable = true;
        node->status = (struct node_status){.node_id = i + 1, .role = "follower", .term = 3, .leader_id = 1};
    }
    strcpy(status->nodes[0].status.role, "leader");
    status->nodes[0].status.members_count = nodes;
    status->count = nodes;
    for (unsigned i = 0; i < nodes; i++) {
        status->nodes[0].status.members[i] = (struct node_status_member){.id = i + 1, .kind = "voter"};
    }
    return status;
}

static void leader_names(struct cluster_status *status, uint64_t id)
{
    struct node_status *leader = &status->nodes[0].status;
    leader->differing[leader->differing_count++] = id;
}

/* These nodes tell no verdict, as those of 0.6.0. test_client_cluster_status.c checks the line about that. */
static void take_line(void *context, const char *line)
{
    if (strstr(line, "were not checked") == NULL) {
        text_append(context, line);
        text_append(context, "\n");
    }
}

/* Judges, and frees. */
static void expect_advice(struct cluster_status *status, const char *expected)
{
    struct byte_buffer text = {0};
    cluster_status_judge(status);
    status_advice_each(status, take_line, &text);
    assert_string_equal(text_c_string(&text), expected);
    byte_buffer_deinit(&text);
    free(status);
}

TEST(who_is_well_needs_none)
{
    expect_advice(make_status(3), "");
}

TEST(who_follows_soon_needs_none)
{
    struct cluster_status *status = make_status(3);
    status->nodes[2].status.leader_id = 0;
    expect_advice(status, "");
}

/* The rules are those of the nodes: server/common/view/judgement.h. */
TEST(each_problem_has_a_line)
{
    struct cluster_status *status = make_status(4);
    strcpy(status->nodes[2].status.damage, "log entry 7: wrong checksum");
    status->nodes[0].status.low_space = true;
    status->nodes[1].reachable = false;
    status->nodes[3].status.clock_skew_ms = -5000;
    leader_names(status, 2);
    expect_advice(
        status,
        "node 1 is low on space, and leads: commands that make the data grow are refused. Remove keys, or "
        "free space on the disk of node 1.\n"
        "node 2 holds other data than the others. Replace node 2: kvcli replace 2 NEW-ID HOST:PORT.\n"
        "node 3 is damaged. Found: log entry 7: wrong checksum. Replace node 3: kvcli replace 3 NEW-ID "
        "HOST:PORT.\n"
        "node 2 does not answer. Start node 2 again. If its disk is lost, replace it: kvcli replace 2 NEW-ID "
        "HOST:PORT. If it runs at a new address: kvcli address 2 HOST:PORT.\n"
        "the clock of node 4 is 5000 ms away from those of the others. Set the clock of node 4.\n");
}

TEST(the_longest_finding_fits)
{
    struct cluster_status *status = make_status(3);
    struct byte_buffer text = {0};
    memset(status->nodes[2].status.damage, 'd', NODE_STATUS_TEXT_BYTES_MAX - 1);
    cluster_status_judge(status);
    status_advice_each(status, take_line, &text);
    assert_non_null(strstr(text_c_string(&text), status->nodes[2].status.damage));
    assert_non_null(strstr(text_c_string(&text), "kvcli replace 3 NEW-ID HOST:PORT.\n"));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(a_node_that_only_the_others_reach_is_not_to_be_started)
{
    struct cluster_status *status = make_status(3);
    status->nodes[1].reachable = false;
    status->nodes[0].status.members[1].connected = true;
    expect_advice(status, "");
}

TEST(without_a_majority_it_says_what_is_missing)
{
    struct cluster_status *status = make_status(4);
    struct node_status *left = &status->nodes[0].status;
    struct byte_buffer text = {0};
    strcpy(left->role, "follower");
    left->leader_id = 0;
    strcpy(left->members[3].kind, "learner");
    status->nodes[1].reachable = status->nodes[2].reachable = status->nodes[3].reachable = false;
    cluster_status_judge(status);
    assert_int_equal(status->health, CLUSTER_NO_LEADER);
    status_advice_each(status, take_line, &text);
    assert_memory_equal(text_c_string(&text), "down: 1 of 3 voting nodes answers, 2 are needed. Start ", 55);
    assert_null(strstr(text_c_string(&text), "kvcli replace"));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(what_nodes_warn_of_is_said_and_they_stay_healthy)
{
    struct cluster_status *status = make_status(3);
    strcpy(status->nodes[0].status.warnings, "no-login-by-certificate,something-new");
    strcpy(status->nodes[2].status.warnings, "no-login-by-certificate");
    cluster_status_judge(status);
    assert_int_equal(status->health, CLUSTER_HEALTHY);
    expect_advice(status, "nodes 1, 3: tls-auth-clients-user does nothing, because clients are not asked for "
                          "a certificate: set "
                          "tls-auth-clients optional.\n");
}

static void says_of(struct cluster_status *status, unsigned node, unsigned member, const char *problem)
{
    struct node_status *said = &status->nodes[node - 1].status;
    said->members[said->members_count] = (struct node_status_member){.id = member};
    strcpy(said->members[said->members_count++].problem, problem);
}

TEST(members_that_do_not_find_each_other_say_why)
{
    struct cluster_status *status = make_status(4);
    status->nodes[0].status.members_count = 0;
    status->nodes[3].reachable = false;
    says_of(status, 1, 2, "");
    says_of(status, 1, 3, "its certificate has expired");
    says_of(status, 1, 4, "Connection refused"); /* which is away, as everybody can see */
    says_of(status, 2, 3, "its certificate has expired");
    says_of(status, 3, 1, "Connection refused");
    const char *lines =
        "node 4 does not answer. Start node 4 again. If its disk is lost, replace it: kvcli "
        "replace 4 NEW-ID HOST:PORT. If it runs at a new address: kvcli address 4 HOST:PORT.\n"
        "node 3 cannot connect to node 1: Connection refused\n"
        "nodes 1, 2 cannot connect to node 3: its certificate has expired\n";
    expect_advice(status, lines);
}

TEST(only_files_that_are_mostly_free_are_worth_a_compaction)
{
    static const uint64_t megabytes[][2] = {{1124, 100}, {3000, 1000}, {60, 1}, {522, 10}}; /* file, used */
    struct cluster_status *status = make_status(4);
    for (size_t i = 0; i < 4; i++) {
        status->nodes[i].status.data_file_bytes = megabytes[i][0] << 20;
        status->nodes[i].status.data_used_bytes = megabytes[i][1] << 20;
    }
    status->nodes[2].status.data_disk_bytes = status->nodes[3].status.data_disk_bytes = UINT64_C(1034) << 20;
    expect_advice(status, "kvcli compact would free up to 2.0 GiB of disk space on nodes 1, 4\n");
}
