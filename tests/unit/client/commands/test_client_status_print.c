/* test_client_status_print.c: a cluster as a table and as JSON. */
#include "status_print.h"
#include "text.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* These nodes tell no verdict, as those of 0.6.0. */
#define UNCHECKED "the links between the nodes were not checked: that needs kvd 0.7.0 on all of them."

static struct cluster_status *make_status(void)
{
    struct cluster_status *status = calloc(1, sizeof *status);
    assert_non_null(status);
    for (unsigned i = 0; i < 3; i++) {
        struct cluster_status_node *node = &status->nodes[i];
        node->id = i + 1;
        node->reachable = i < 2;
        node->address = (struct endpoint){.host = "127.0.0.1", .port = (uint16_t)(7000 + i)};
        node->status = (struct node_status){.node_id = i + 1,
                                            .role = "follower",
                                            .term = 3,
                                            .leader_id = 2,
                                            .commit_index = 9007199254740993u,
                                            .applied_index = 9007199254740993u - (i == 0 ? 7 : 0),
                                            .uptime_ms = 3723000,
                                            .digest = "ab",
                                            .members_count = 3};
    }
    strcpy(status->nodes[1].status.role, "leader");
    strcpy(status->nodes[2].error, "connection refused");
    status->count = 3;
    cluster_status_judge(status);
    return status;
}

TEST(the_table_is_readable_at_a_glance)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status_print_table(&text, status, false, 0);
    assert_string_equal(
        text_c_string(&text),
        "NODE  ADDRESS         ROLE      TERM            COMMIT           APPLIED  LAG  KEYS  UPTIME  STATE\n"
        "1     127.0.0.1:7000  follower     3  9007199254740993  9007199254740986    7     0   1h02m  ok\n"
        "2     127.0.0.1:7001  LEADER       3  9007199254740993  9007199254740993    0     0   1h02m  ok\n"
        "3     127.0.0.1:7002  -            -                 -                 -    -     -       -  "
        "unreachable: connection refused\n"
        "\n"
        "degraded: 2 of 3 nodes are up (a quorum is 2), node 2 leads term 3; no two nodes were at the same "
        "index, "
        "digests not compared\n" UNCHECKED "\n");
    byte_buffer_deinit(&text);
    free(status);
}

TEST(releases_are_shown_while_they_differ)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    strcpy(status->nodes[0].status.version, "0.6.0");
    strcpy(status->nodes[1].status.version, "0.6.0");
    status_print_table(&text, status, false, 0);
    assert_null(strstr(text_c_string(&text), "RELEASE"));
    byte_buffer_consume(&text, byte_buffer_size(&text));
    strcpy(status->nodes[1].status.version, "0.5.0");
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "UPTIME  RELEASE  STATE\n"));
    assert_non_null(strstr(text_c_string(&text), "1h02m  0.6.0    ok\n2 "));
    assert_non_null(strstr(text_c_string(&text), "1h02m  0.5.0    ok\n3 "));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(what_to_do_stands_below_and_in_json)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    strcpy(status->nodes[0].status.damage, "log entry 7 is damaged");
    status->nodes[0].status.low_space = true;
    cluster_status_judge(status);
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "1h02m  damaged, low on space\n"));
    assert_non_null(
        strstr(text_c_string(&text),
               "digests not compared\n"
               "node 1 is damaged. Found: log entry 7 is damaged. Replace node 1: kvcli replace 1 "
               "NEW-ID HOST:PORT.\n"
               "node 1 is low on space. Remove keys, or free space on the disk of node 1.\n"));
    byte_buffer_consume(&text, byte_buffer_size(&text));
    status_print_json(&text, status);
    const char *json = text_c_string(&text);
    assert_non_null(strstr(json,
                           "\"advice\":[\"node 1 is damaged. Found: log entry 7 is damaged. Replace node 1: "
                           "kvcli replace 1 NEW-ID HOST:PORT.\",\"node 1 is low on space. Remove keys, or "
                           "free space on the disk of node 1.\",\"" UNCHECKED "\"],\"leader_id\":2"));
    assert_non_null(
        strstr(json, "\"damage\":\"log entry 7 is damaged\",\"low_space\":true,\"differs\":false}"));
    assert_non_null(strstr(json, "\"damage\":null,\"low_space\":false,\"differs\":false}"));
    assert_non_null(strstr(json, "\"damage\":null,\"low_space\":null,\"differs\":false}"));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(priorities_are_shown_if_there_are_any)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status->nodes[0].status.leader_priority = 20;
    status->nodes[1].status.preferred_id = 1;
    status->nodes[1].status.preferred_wait_ms = 79200;
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "ROLE      PRIORITY  TERM"));
    assert_non_null(strstr(text_c_string(&text), "follower        20     3"));
    assert_non_null(strstr(text_c_string(&text), "LEADER           0     3"));
    assert_non_null(
        strstr(text_c_string(&text), "\nnode 1 is preferred: it takes over in 1m20s, if it stays"));
    byte_buffer_consume(&text, byte_buffer_size(&text));
    status_print_json(&text, status);
    assert_non_null(strstr(text_c_string(&text), "\"preferred_id\":1,\"preferred_wait_ms\":79200,"));
    assert_non_null(strstr(text_c_string(&text), "\"role\":\"follower\",\"leader_priority\":20,"));
    assert_non_null(strstr(text_c_string(&text), "\"role\":null,\"leader_priority\":null,"));
    status->nodes[1].status.preferred_id = 3; /* which is down */
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "\nnode 3 is preferred, but it is not healthy\n"));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(a_node_that_waits_for_its_id_shows_none)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status->nodes[0].id = INT64_MAX;
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "\n-     127.0.0.1:7000"));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(lines_are_cut_at_the_terminals_edge)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status->nodes[0].status.low_space = true;
    cluster_status_judge(status);
    status_print_table(&text, status, false, 20);
    const char *line = text_c_string(&text);
    for (const char *end = strchr(line, '\n'); end != NULL; line = end + 1, end = strchr(line, '\n')) {
        assert_true(end - line <= 20);
    }
    byte_buffer_deinit(&text);
    free(status);
}

TEST(colours_are_there_when_asked_for)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status_print_table(&text, status, true, 0);
    assert_non_null(strstr(text_c_string(&text), "\033[31m3 "));
    assert_non_null(strstr(text_c_string(&text), "\033[1m2 "));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(summaries_say_how_it_stands)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status->nodes[2].reachable = true;
    cluster_status_judge(status);
    status_print_table(&text, status, false, 0);
    assert_non_null(
        strstr(text_c_string(&text), "healthy: 3 of 3 nodes are up, node 2 leads term 3; digests are equal"));
    strcpy(status->nodes[2].status.digest, "cd");
    cluster_status_judge(status);
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "DIGESTS DIFFER at index 9007199254740993"));
    status->nodes[1].reachable = false;
    cluster_status_judge(status);
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "no leader: 2 of 3 nodes are up, a quorum is 2"));
    strcpy(status->nodes[0].status.membership, "joint");
    strcpy(status->nodes[2].status.membership, "joint");
    cluster_status_judge(status);
    status_print_table(&text, status, false, 0);
    assert_non_null(
        strstr(text_c_string(&text), "no leader: 2 of 3 nodes are up, and the voters are changing"));
    status->nodes[0].reachable = false;
    status->nodes[2].reachable = false;
    cluster_status_judge(status);
    status_print_table(&text, status, false, 0);
    assert_non_null(strstr(text_c_string(&text), "unreachable: no kvd answers at the addresses asked"));
    byte_buffer_deinit(&text);
    free(status);
}

TEST(json_is_one_line_with_exact_numbers)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status_print_json(&text, status);
    const char *json = text_c_string(&text);
    assert_memory_equal(json, "{\"health\":\"degraded\",\"summary\":\"degraded: 2 of 3", 48);
    assert_non_null(strstr(json, "\"advice\":[\"" UNCHECKED "\"],"));
    assert_non_null(strstr(json,
                           "\"leader_id\":2,\"term\":3,\"preferred_id\":null,\"preferred_wait_ms\":null,"
                           "\"members_count\":3,\"members_up\":2,\"quorum\":2,"
                           "\"digests\":\"not_comparable\",\"digest_index\":null,\"nodes\":["));
    assert_non_null(
        strstr(json, "\"commit_index\":9007199254740993,\"applied_index\":9007199254740986,\"lag\":7,"));
    assert_non_null(strstr(json,
                           "{\"id\":3,\"address\":\"127.0.0.1:7002\",\"reachable\":false,\"up\":false,"
                           "\"state\":\"unreachable: connection refused\",\"is_leader\":false,\"role\":null,"
                           "\"leader_priority\":null,\"term\":null,"));
    assert_string_equal(strchr(json, '\n'), "\n");
    byte_buffer_deinit(&text);
    free(status);
}

TEST(a_bucket_without_a_known_backup_is_shown)
{
    struct cluster_status *status = make_status();
    struct byte_buffer text = {0};
    status_print_json(&text, status);
    assert_non_null(strstr(text_c_string(&text), "\"offsite_behind_ms\":null,\"offsite_unconfirmed\":false"));
    byte_buffer_consume(&text, byte_buffer_size(&text));
    status->nodes[1].status.offsite_unconfirmed = 1;
    status_print_json(&text, status);
    assert_non_null(strstr(text_c_string(&text), "\"offsite_behind_ms\":null,\"offsite_unconfirmed\":true"));
    byte_buffer_consume(&text, byte_buffer_size(&text));
    status_print_table(&text, status, false, 80);
    assert_non_null(strstr(text_c_string(&text),
                           "\nobject storage: no backup is known to have arrived\n"
                           "Look at the output of kvcli archive, kvcli upload or kvd-backup.\n"));
    byte_buffer_deinit(&text);
    free(status);
}
