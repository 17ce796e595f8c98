/* backup_nodes.c: see backup_nodes.h. */
#include "backup_nodes.h"

#include "allocate.h"
#include "cluster_probe.h"
#include "minimum.h"
#include "status_command.h"

#include <stdlib.h>
#include <string.h>

enum {
    LOOK_AGAIN_MS = 200,
    NOTICE_MS_MAX = 2000, /* for a node that has met damage to say so. It may start anew for that */
    REPAIR_MS_MAX = 60 * 60 * 1000,
};

void backup_nodes_init(struct backup_nodes *nodes, const struct options *options, int cancel_fd)
{
    *nodes = (struct backup_nodes){.options = options, .cancel_fd = cancel_fd, .known = options->nodes};
    nodes->status = allocate_zeroed(1, sizeof *nodes->status);
    nodes->one = allocate_zeroed(1, sizeof *nodes->one);
}

void backup_nodes_deinit(struct backup_nodes *nodes)
{
    free(nodes->status);
    free(nodes->one);
}

static bool has(const struct endpoint_list *list, const struct endpoint *node)
{
    return endpoint_list_find(list, node) < list->count;
}

static uint64_t status_timeout_ms(const struct options *options)
{
    return options->timeout_given ? options->timeout_ms : STATUS_NODE_TIMEOUT_MS;
}

static const struct cluster_status_node *look_at(struct backup_nodes *nodes, const struct endpoint *address)
{
    cluster_probe_one(nodes->one, address, nodes->options->access, status_timeout_ms(nodes->options));
    return nodes->one;
}

static void look_at_all(struct backup_nodes *nodes)
{
    struct cluster_status *status = nodes->status;

    cluster_status_collect(status, &nodes->known, nodes->options->access, status_timeout_ms(nodes->options));
    const struct cluster_status_node *authority = cluster_status_authority(status->nodes, status->count);
    if (nodes->cluster_id[0] == '\0' && authority != NULL && strcmp(authority->status.role, "forming") != 0) {
        memcpy(nodes->cluster_id, authority->status.cluster_id, sizeof nodes->cluster_id);
    }
}

/* ---- another node -------------------------------------------------------------------------------- */

/* One that is well rather than one that is not, a follower rather than the leader, so that that one has the
 * less to do; of several the one that is furthest. */
static bool is_better(const struct cluster_status_node *node, const struct cluster_status_node *than)
{
    if (than == NULL || node->troubled != than->troubled) {
        return than == NULL || than->troubled;
    }
    if (node->is_standby != than->is_standby) { /* it is far away */
        return than->is_standby;
    }
    if (node->is_leader != than->is_leader) {
        return than->is_leader;
    }
    return node->status.applied_index > than->status.applied_index;
}

static bool is_of_cluster(const struct backup_nodes *nodes, const struct cluster_status_node *node)
{
    return node->reachable &&
           (nodes->cluster_id[0] == '\0' || strcmp(node->status.cluster_id, nodes->cluster_id) == 0);
}

/* No backup is better than one with wrong data. And a standby may answer DBSIZE though it lags. */
static bool may_stand_in(const struct backup_nodes *nodes, const struct cluster_status_node *node)
{
    return !has(&nodes->failed, &node->address) && !node->differs && !node->is_forgetful &&
           (nodes->options->stale || !node->is_standby);
}

static bool find_best(const struct backup_nodes *nodes, struct endpoint *address)
{
    const struct cluster_status_node *best = NULL;

    for (size_t i = 0; i < nodes->status->count; i++) {
        const struct cluster_status_node *node = &nodes->status->nodes[i];
        if (is_of_cluster(nodes, node) && (nodes->failed.count == 0 || may_stand_in(nodes, node)) &&
            is_better(node, best)) {
            best = node;
        }
    }
    if (best != NULL) {
        *address = best->address;
    }
    return best != NULL;
}

bool backup_nodes_choose_first(struct backup_nodes *nodes, struct endpoint *node)
{
    if (nodes->options->from_given) {
        *node = nodes->options->from;
        return true;
    }
    look_at_all(nodes);
    return find_best(nodes, node);
}

/* Without a leader, no node knows what is newest. But the one that has failed may have been the leader. */
static enum deadline_result await_another(struct backup_nodes *nodes, struct endpoint *node)
{
    const struct deadline deadline = deadline_in(nodes->options->timeout_ms, nodes->cancel_fd);
    enum deadline_result slept = DEADLINE_READY;
    struct endpoint best;

    while (slept == DEADLINE_READY) {
        look_at_all(nodes);
        if (!find_best(nodes, &best)) {
            return DEADLINE_PASSED;
        }
        if (nodes->options->stale || nodes->status->leader != NULL) {
            *node = best;
            return DEADLINE_READY;
        }
        slept = deadline_sleep(&deadline, LOOK_AGAIN_MS);
    }
    return slept;
}

/* ---- a node that repairs itself ------------------------------------------------------------------ */

/* In any other state it waits for people, or for nodes that may never come. */
static bool is_repairing(const struct cluster_status_node *node)
{
    const enum node_view_repair repair = node->status.repair;

    return node->reachable &&
           (repair == NODE_VIEW_CHECKING ||
            (node->status.leader_id != 0 && (repair == NODE_VIEW_COPYING || repair == NODE_VIEW_REJOINING)));
}

static bool find_repairing(struct backup_nodes *nodes, struct endpoint *address)
{
    for (size_t i = 0; i < nodes->failed.count; i++) {
        const struct endpoint *failed = &nodes->failed.items[i];
        if (!has(&nodes->awaited, failed) && is_repairing(look_at(nodes, failed))) {
            *address = *failed;
            return true;
        }
    }
    return false;
}

static enum deadline_result await_repair(struct backup_nodes *nodes, const struct endpoint *address,
                                         struct progress *progress)
{
    const struct deadline deadline = deadline_in(REPAIR_MS_MAX, nodes->cancel_fd);
    uint64_t seen_ms = deadline_clock_ms();
    char name[ENDPOINT_TEXT_BYTES_MAX];

    (void)endpoint_list_add(&nodes->awaited, address);
    for (;;) {
        progress_show(progress, deadline_clock_ms(), "repairing", "waiting for %s to repair itself",
                      endpoint_format(address, name));
        const enum deadline_result slept = deadline_sleep(&deadline, LOOK_AGAIN_MS);
        if (slept != DEADLINE_READY) {
            return slept;
        }
        const struct cluster_status_node *node = look_at(nodes, address);
        if (is_repairing(node)) {
            seen_ms = deadline_clock_ms();
        } else if (is_of_cluster(nodes, node) && node->status.repair == NODE_VIEW_REPAIR_NONE) {
            return DEADLINE_READY;
        } else if (deadline_clock_ms() - seen_ms >= nodes->options->timeout_ms + NOTICE_MS_MAX) {
            return DEADLINE_PASSED; /* not at once: it may be between two steps */
        }
    }
}

enum deadline_result backup_nodes_choose_next(struct backup_nodes *nodes, struct endpoint *node,
                                              bool was_reached, struct progress *progress)
{
    const struct options *options = nodes->options;

    if (endpoint_list_add(&nodes->failed, node) == nodes->failed.count) {
        return DEADLINE_PASSED; /* the list is full */
    }
    const enum deadline_result result = options->from_given ? DEADLINE_PASSED : await_another(nodes, node);
    if (result != DEADLINE_PASSED) {
        return result;
    }
    const struct deadline deadline =
        deadline_in(was_reached ? min_u64(options->timeout_ms, NOTICE_MS_MAX) : 0, nodes->cancel_fd);
    while (!find_repairing(nodes, node)) {
        const bool gives_no_status = nodes->one->answered && !nodes->one->reachable;
        const enum deadline_result slept =
            gives_no_status ? DEADLINE_PASSED : deadline_sleep(&deadline, LOOK_AGAIN_MS);
        if (slept != DEADLINE_READY) {
            return slept;
        }
    }
    return await_repair(nodes, node, progress);
}
