/* replica_cluster_disks.c: the disk queues of the nodes of replica_cluster. */
#include "replica_cluster_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

void cluster_hold_disk(struct cluster_node *node, enum disk_queue queue, bool hold)
{
    node->held[queue] = hold;
}

void cluster_hold_logs(struct cluster *cluster, bool hold)
{
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, hold);
    }
}

void cluster_hold_reports(struct cluster_node *node, enum disk_queue queue, bool hold)
{
    node->held_report[queue] = hold;
}

struct disk_job *cluster_first_job(struct cluster_node *node, enum disk_queue queue)
{
    return node->disk.queues[queue];
}

static void plan(struct cluster_node *node, enum disk_queue queue)
{
    struct cluster *cluster = node->cluster;
    node->disk_due_ms[queue] = cluster->now_ms + cluster->disk_ms_min +
                               cluster_random_below(cluster, cluster->disk_ms_max - cluster->disk_ms_min + 1);
}

void cluster_submit_job(void *context, struct disk_job *job)
{
    struct cluster_node *node = context;
    if (node->disk.queues[job->queue] == NULL) {
        plan(node, job->queue);
    }
    world_disk_add(&node->disk, job);
}

bool cluster_run_job(struct cluster_node *node, enum disk_queue queue, enum storage_status status)
{
    struct disk_job *job = world_disk_next(&node->disk, (int)queue);
    if (job == NULL) {
        return false;
    }
    node->disk.done[queue]++;
    if (status != STORAGE_OK) {
        job->status = status;
        (void)snprintf(job->error.text, sizeof job->error.text, "made to fail");
    } else if (node->room != CLUSTER_DISK_FULL || !world_disk_refuses(job)) {
        disk_job_run(job);
    }
    job->space.low = job->space.low || status == STORAGE_FULL || node->room != CLUSTER_DISK_ROOMY;
    return true;
}

bool cluster_report_job(struct cluster_node *node, enum disk_queue queue)
{
    if (node->disk.done[queue] == 0) {
        return false;
    }
    plan(node, queue);
    replica_set_time(node->replica, node->cluster->now_ms, cluster_node_wall_ms(node));
    world_disk_give_back(&node->disk, (int)queue, node->replica);
    node->has_input = true;
    return true;
}

/* When the queue moves on: now, if that is in the past. UINT64_MAX: not by itself. */
static uint64_t next_step_ms(const struct cluster_node *node, int queue)
{
    bool is_held = node->disk.done[queue] == 0 ? node->held[queue] : node->held_report[queue];
    return node->disk.queues[queue] == NULL || is_held ? UINT64_MAX : node->disk_due_ms[queue];
}

void cluster_move_disks(struct cluster_node *node)
{
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        while (next_step_ms(node, queue) <= node->cluster->now_ms) {
            if (!cluster_report_job(node, (enum disk_queue)queue)) {
                (void)cluster_run_job(node, (enum disk_queue)queue, STORAGE_OK);
                plan(node, (enum disk_queue)queue);
            }
        }
    }
}

bool cluster_is_job_due(const struct cluster_node *node, uint64_t *next_ms)
{
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        uint64_t step_ms = next_step_ms(node, queue);
        if (step_ms <= node->cluster->now_ms) {
            return true;
        }
        *next_ms = step_ms < *next_ms ? step_ms : *next_ms;
    }
    return false;
}
