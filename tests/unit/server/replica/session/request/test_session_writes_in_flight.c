/* test_session_writes_in_flight.c: a read waits for a write to its key, however many keys came after it. */
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void a_read_waits_behind_thousands_of_other_keys(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *reader = cluster_connect(leader, 0), *writer = cluster_connect(leader, 0);
    cluster_tell_leader(cluster, "SET k old", "+OK");
    cluster_send(writer, "DEL k");
    for (int i = 0; i < 500; i++) {
        char line[100];
        (void)snprintf(line, sizeof line, "DEL a%d b%d c%d d%d e%d f%d", i, i, i, i, i, i);
        cluster_send(writer, line);
    }
    cluster_send(reader, "GET k");
    cluster_expect(reader, "$-1\r\n");
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_read_waits_behind_thousands_of_other_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
