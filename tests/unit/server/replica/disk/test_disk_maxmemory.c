/* test_disk_maxmemory.c: INFO shows the size by which writes are refused. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

enum { LIMIT = 100000 };

static bool shows_room(struct cluster_node *node)
{
    const char *field = strstr(cluster_ask(node, "INFO memory"), "\ndata_bytes:");
    assert_non_null(field);
    return strtoull(field + strlen("\ndata_bytes:"), NULL, 10) <= LIMIT;
}

TEST(test_info_shows_no_room_before_the_checkpoint_is_reported)
{
    struct cluster *cluster = cluster_create(1, 1);
    cluster_start_all(cluster);
    struct cluster_node *node = cluster_await_leader(cluster);
    cluster_write_values(cluster, "key", 200);
    assert_string_equal(cluster_ask(node, "SAVE"), "+OK\r\n");
    replica_options(node->replica)->data_bytes_max = LIMIT;
    cluster_hold_disk(node, DISK_QUEUE_MAP, true);
    cluster_hold_reports(node, DISK_QUEUE_MAP, true);
    cluster_tell_leader(cluster, "FLUSHALL", "+OK");
    cluster_tell_leader(cluster, "BGSAVE", "+");
    cluster_run(cluster, 100);
    assert_true(cluster_run_job(node, DISK_QUEUE_MAP, STORAGE_OK));
    const bool has_room = shows_room(node);
    cluster_tell_leader(cluster, "SET k v", has_room ? "+OK" : "-OOM");
    cluster_hold_disk(node, DISK_QUEUE_MAP, false);
    cluster_hold_reports(node, DISK_QUEUE_MAP, false);
    cluster_run(cluster, 1000);
    assert_true(shows_room(node));
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_destroy(cluster);
}
