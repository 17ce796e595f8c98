/* test_entries_proposal_pace.c: writes while a checkpoint takes its time, and how long it may take. */
#include "checkpoint.h"
#include "map_internal.h"
#include "proposal_pace.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum { WRITERS = 20, BUFFER_BYTES = 4 << 20 };

/* Clients that write one value after the other, each to a new key, or always to the same ones. */
struct writers {
    struct cluster_client *clients[WRITERS];
    uint64_t sent_ms[WRITERS];
    uint64_t longest_ms; /* that one of them has waited */
    uint32_t written;
    bool same_keys;
};

static void send_next(struct writers *writers, struct cluster *cluster, int i)
{
    char key[32];
    uint32_t number = writers->same_keys ? writers->written % 100 : writers->written;
    (void)snprintf(key, sizeof key, "key:%d:%u", i, (unsigned)number);
    cluster_send_set(writers->clients[i], key, 100);
    writers->sent_ms[i] = cluster->now_ms;
    writers->written++;
}

static void begin(struct writers *writers, struct cluster *cluster)
{
    for (int i = 0; i < WRITERS; i++) {
        writers->clients[i] = cluster_connect(cluster_find_leader(cluster), 0);
        send_next(writers, cluster, i);
    }
}

static void write_for(struct writers *writers, struct cluster *cluster, uint64_t ms)
{
    for (uint64_t end_ms = cluster->now_ms + ms; cluster->now_ms < end_ms;) {
        cluster_run(cluster, 1);
        for (int i = 0; i < WRITERS; i++) {
            struct cluster_client *client = writers->clients[i];
            uint64_t waited_ms = cluster->now_ms - writers->sent_ms[i];
            writers->longest_ms = waited_ms > writers->longest_ms ? waited_ms : writers->longest_ms;
            if (byte_buffer_size(&client->received) > 0) {
                assert_string_equal(cluster_received(client), "+OK\r\n");
                cluster_forget_received(client);
                send_next(writers, cluster, i);
            }
        }
    }
}

/* The leader's first checkpoint has begun, and its disk is slow. */
static struct cluster *create_with_slow_disk(struct writers *writers)
{
    struct cluster *cluster = cluster_create(3, 7);
    cluster->map_buffer_bytes_max = BUFFER_BYTES;
    cluster->defaults.checkpoint_log_bytes = 1 << 30;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_hold_disk(leader, DISK_QUEUE_MAP, true);
    begin(writers, cluster);
    const struct disk_job *job = NULL;
    for (int i = 0; i < 1000 && (job == NULL || job->kind != DISK_JOB_CHECKPOINT); i++) {
        if (job != NULL) { /* room for it */
            assert_true(cluster_run_job(leader, DISK_QUEUE_MAP, STORAGE_OK));
            assert_true(cluster_report_job(leader, DISK_QUEUE_MAP));
        }
        write_for(writers, cluster, 10);
        job = cluster_first_job(leader, DISK_QUEUE_MAP);
    }
    assert_non_null(job);
    return cluster;
}

TEST(test_a_slow_checkpoint_slows_all_down_rather_than_stopping_them)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    const struct map *map = replica_map(cluster_find_leader(cluster)->replica);
    uint64_t limit_ms = 1000;
    /* Nobody may wait for as long as the checkpoint takes; some always get on. */
    for (int second = 0; second < 15; second++) {
        uint32_t before = writers.written;
        write_for(&writers, cluster, 1000);
        assert_true(writers.written > before);
        assert_false(map_is_full(map));
    }
    assert_true(writers.longest_ms < limit_ms);
    assert_true(map_is_filled(map, 3, 4)); /* they came near to it */
    cluster_hold_disk(cluster_find_leader(cluster), DISK_QUEUE_MAP, false);
    write_for(&writers, cluster, 100);
    uint32_t before = writers.written;
    write_for(&writers, cluster, 100);
    assert_true(writers.written - before > 100); /* at full speed again */
    cluster_destroy(cluster);
}

/* Room for it, and memory that the last one has left behind: also where the next one is due at once. */
TEST(test_what_follows_a_checkpoint_comes_before_the_next_one)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    struct cluster_node *leader = cluster_find_leader(cluster);
    write_for(&writers, cluster, 100);
    cluster_run(cluster, 2 * cluster->defaults.checkpoint_idle_ms); /* nobody writes: another one is due */
    assert_int_equal(cluster_first_job(leader, DISK_QUEUE_MAP)->kind, DISK_JOB_CHECKPOINT);
    const enum disk_job_kind next[] = {DISK_JOB_MAP_ROOM, DISK_JOB_CHECKPOINT};
    for (int i = 0; i < 2; i++) {
        assert_true(cluster_run_job(leader, DISK_QUEUE_MAP, STORAGE_OK));
        assert_true(cluster_report_job(leader, DISK_QUEUE_MAP));
        cluster_run(cluster, 10);
        assert_non_null(cluster_first_job(leader, DISK_QUEUE_MAP));
        assert_int_equal(cluster_first_job(leader, DISK_QUEUE_MAP)->kind, next[i]);
    }
    cluster_destroy(cluster);
}

/* The second one is expected to take as long as the first: what there is room for is spread over it. */
TEST(test_room_is_spread_over_the_time_that_the_last_checkpoint_took)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    struct cluster_node *leader = cluster_find_leader(cluster);
    const struct map *map = replica_map(leader->replica);
    write_for(&writers, cluster, 12000);
    uint64_t durable = map_durable_index(map);
    while (map_durable_index(map) == durable) {
        (void)cluster_run_job(leader, DISK_QUEUE_MAP, STORAGE_OK);
        (void)cluster_report_job(leader, DISK_QUEUE_MAP);
        write_for(&writers, cluster, 1);
    }
    while (!map_has_frozen(map)) {
        write_for(&writers, cluster, 1);
    }
    writers.longest_ms = 0;
    uint32_t written[4];
    for (int part = 0; part < 4; part++) {
        uint32_t before = writers.written;
        write_for(&writers, cluster, 2500);
        written[part] = writers.written - before;
    }
    assert_false(map_is_full(map));
    assert_true(written[3] >
                written[1] / 3); /* beside the first part, which fills the quarter that is free */
    assert_true(writers.longest_ms < 200);
    cluster_destroy(cluster);
}

/* Only how long the disk took for the last one says how long this one may take, not what it had to wait
 * for. */
TEST(test_waiting_for_room_is_not_taken_for_a_slow_disk)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    struct cluster_node *leader = cluster_find_leader(cluster);
    for (int i = 0; i < 30; i++) {
        assert_true(cluster_run_job(leader, DISK_QUEUE_MAP, STORAGE_FULL));
        assert_true(cluster_report_job(leader, DISK_QUEUE_MAP));
        while (cluster_first_job(leader, DISK_QUEUE_MAP) == NULL) {
            cluster_run(cluster, 10);
        }
    }
    uint64_t waited_ms = cluster->now_ms - leader->replica->checkpointing->begun_ms;
    assert_true(waited_ms < 100);
    cluster_run(cluster, 50);
    while (leader->replica->checkpointing->frozen != NULL) {
        (void)cluster_run_job(leader, DISK_QUEUE_MAP, STORAGE_OK);
        (void)cluster_report_job(leader, DISK_QUEUE_MAP);
        cluster_run(cluster, 1);
    }
    assert_in_range(leader->replica->checkpointing->last_took_ms, 50, 200);
    cluster_destroy(cluster);
}

/* Time is told in milliseconds, and a small entry is due after microseconds. */
TEST(test_small_entries_do_not_wait_for_the_clock)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    struct replica *leader = cluster_find_leader(cluster)->replica;
    while (!map_is_filled(replica_map(leader), 1, 4)) {
        write_for(&writers, cluster, 1);
    }
    cluster_run(cluster, 1000); /* until nothing is due */
    assert_true(proposal_pace_allows(leader));
    uint64_t due_us = leader->checkpointing->next_entry_us;
    uint32_t count = 0;
    for (; proposal_pace_allows(leader) && count < 100000; count++) {
        proposal_pace_note(leader, 100);
    }
    assert_in_range(count, 2, 99999); /* several at once, but not without an end */
    assert_true(leader->checkpointing->next_entry_us > due_us);
    assert_true(proposal_pace_deadline_ms(leader) > leader->now_ms);
    cluster_destroy(cluster);
}

TEST(test_writing_the_same_keys_is_not_slowed_down)
{
    struct writers writers = {.same_keys = true};
    struct cluster *cluster = cluster_create(3, 7);
    cluster->map_buffer_bytes_max = BUFFER_BYTES;
    cluster->defaults.checkpoint_log_bytes = 1 << 18;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    begin(&writers, cluster);
    write_for(&writers, cluster, 1000);
    cluster_hold_disk(leader, DISK_QUEUE_MAP, true);
    while (!map_has_frozen(replica_map(leader->replica))) {
        write_for(&writers, cluster, 100);
    }
    uint32_t before = writers.written;
    write_for(&writers, cluster, 1000);
    uint32_t first = writers.written - before;
    write_for(&writers, cluster, 8000);
    before = writers.written;
    write_for(&writers, cluster, 1000);
    assert_in_range(writers.written - before, first - first / 10, first + first / 10);
    cluster_destroy(cluster);
}

static uint32_t part_due(struct cluster_node *node)
{
    struct disk_job *job = cluster_first_job(node, DISK_QUEUE_MAP);
    assert_int_equal(job->kind, DISK_JOB_CHECKPOINT);
    return atomic_load(&job->checkpoint->sync.part_due);
}

/* A checkpoint that nobody waits for leaves the disk to others; the fuller the other table, the less. */
TEST(test_a_checkpoint_is_due_when_half_of_the_table_is_filled)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    struct cluster_node *leader = cluster_find_leader(cluster);
    const struct map *map = replica_map(leader->replica);
    uint32_t last = 0;
    while (!map_is_filled(map, 1, 2)) {
        write_for(&writers, cluster, 20);
        uint32_t due = part_due(leader);
        assert_true(due >= last);
        assert_in_range(due, map_filled_part(map) * 7 / 4, PACED_SYNC_WHOLE);
        last = due;
    }
    write_for(&writers, cluster, 20);
    assert_int_equal(part_due(leader), PACED_SYNC_WHOLE);
    cluster_destroy(cluster);
}

TEST(test_a_checkpoint_is_due_when_somebody_waits_for_it)
{
    struct writers writers = {0};
    struct cluster *cluster = create_with_slow_disk(&writers);
    struct cluster_node *leader = cluster_find_leader(cluster);
    assert_in_range(part_due(leader), 0, PACED_SYNC_WHOLE / 2);
    replica_begin_shutdown(leader->replica);
    cluster_run(cluster, 1);
    assert_int_equal(part_due(leader), PACED_SYNC_WHOLE);
    cluster_destroy(cluster);
}
