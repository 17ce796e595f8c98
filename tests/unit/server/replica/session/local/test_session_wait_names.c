/* test_session_wait_names.c: CLIENT LIST says why a request waits. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

enum trouble { NO_TROUBLE, SLOW_FOLLOWERS, PAUSED, OTHER_WRITER, NO_LEADER };

static const struct {
    enum trouble trouble;
    const char *lines[4], *field;
} CASES[] = {
    {NO_TROUBLE, {"GET k"}, NULL},
    {NO_TROUBLE, {"BLPOP q 0", "GET k"}, " wait=blocked\n"},
    {PAUSED, {"SET k v"}, " wait=pause\n"},
    {SLOW_FOLLOWERS, {"GET k"}, " wait=read\n"},
    {SLOW_FOLLOWERS, {"SET k v", "PING", "GET k"}, " wait=commit\n"},
    {SLOW_FOLLOWERS, {"SET k v", "INFO"}, " wait=commit,pipeline\n"},
    {SLOW_FOLLOWERS, {"BLPOP q 0", "PING"}, " wait=commit,pipeline\n"},
    {NO_LEADER, {"EVAL \"return 1\" 0"}, " wait=leader\n"},
    {OTHER_WRITER, {"GET k"}, " wait=earlier-write\n"},
    {OTHER_WRITER, {"EVAL \"return 1\" 0"}, " wait=script\n"},
};

TEST(each_wait_has_its_name)
{
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct cluster *cluster = cluster_create_led(3, 1);
        struct cluster_node *leader = cluster_find_leader(cluster);
        const enum trouble trouble = CASES[i].trouble;

        cluster_tell_leader(cluster, "SET first 1", "+OK");
        if (trouble == PAUSED) {
            cluster_tell_leader(cluster, "CLIENT PAUSE 9000 WRITE", "+OK");
        } else if (trouble != NO_TROUBLE) {
            cluster_hold_links_to(cluster, leader->id);
        }
        if (trouble == OTHER_WRITER) {
            cluster_send(cluster_connect(leader, CLUSTER_PLAIN_LISTENER), "SET k other");
            cluster_run(cluster, 2);
        }
        cluster_run(cluster, trouble == NO_LEADER ? 5000 : 0);
        cluster_send_lines(cluster_connect(leader, CLUSTER_PLAIN_LISTENER), CASES[i].lines);
        cluster_run(cluster, 20);
        const char *list = cluster_ask(leader, "CLIENT LIST");
        if (CASES[i].field == NULL ? strstr(list, "wait=") != NULL : strstr(list, CASES[i].field) == NULL) {
            fail_msg("case %zu: %s", i, list);
        }
        cluster_destroy(cluster);
    }
}
