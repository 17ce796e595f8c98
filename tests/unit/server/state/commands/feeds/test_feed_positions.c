/* test_feed_positions.c: a reader of a change feed is told when it has missed changes. */
#include "replica_cluster.h"
#include "unit_test.h"

#define CREATE           "FEED CREATE changes PREFIX k"
#define READ_FROM_BEFORE "XREAD STREAMS changes 1-0" /* a time, which needs no entry */

TEST(a_position_from_before_a_new_or_flushed_feed_is_refused)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    cluster_tell_leader(cluster, CREATE, "+OK");
    cluster_tell_leader(cluster, READ_FROM_BEFORE, "-TRIMMED");
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_tell_leader(cluster, "FLUSHDB", "+OK");
    cluster_tell_leader(cluster, READ_FROM_BEFORE, "-TRIMMED");
    cluster_destroy(cluster);
}
