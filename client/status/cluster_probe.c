/* cluster_probe.c: asks all nodes for their status. See cluster_status.h. */
#include "cluster_probe.h"

#include "allocate.h"
#include "minimum.h"
#include "request.h"
#include "text.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct probe {
    struct cluster_status_node *node; /* its own; nobody else looks at it until the thread is joined */
    const struct node_access *access;
    uint64_t timeout_ms;
    bool reads;
};

static void probe_take_answer(struct cluster_status_node *node, const struct answer *answer)
{
    bool text = answer->type == ANSWER_STRING || answer->type == ANSWER_VERBATIM;
    node->answered = true;
    if (text && node_status_parse(&node->status, answer->text, answer->size)) {
        node->reachable = true;
        node->id = node->status.node_id;
        return;
    }
    if (answer->type != ANSWER_ERROR) {
        snprintf(node->error, sizeof node->error, "its answer cannot be understood");
        return;
    }
    node->denied = node_access_is_refused(answer);
    struct byte_buffer message = {0};
    text_append_escaped(&message, answer->text, min_u64(answer->size, sizeof node->error), false);
    snprintf(node->error, sizeof node->error, "%s", text_c_string(&message));
    byte_buffer_deinit(&message);
}

static void *probe_thread(void *argument)
{
    static const char *const words[] = {"RAFT", "STATUS", "READ"};
    struct probe *probe = argument;
    struct node_connection connection;
    struct byte_buffer request = {0};
    struct answer answer = {0};
    struct deadline deadline = deadline_in(probe->timeout_ms, -1);
    struct node_access access = *probe->access;
    access.clusters = NULL; /* the answer tells the same */
    node_connection_init(&connection);
    request_append_words(&request, words, probe->reads ? 3 : 2);
    enum node_connection_result result =
        node_access_open(&access, &connection, &probe->node->address, &deadline, &answer);
    if (result == NODE_CONNECTION_OK) {
        result = node_connection_send(&connection, byte_buffer_front(&request), byte_buffer_size(&request),
                                      &deadline);
    }
    if (result == NODE_CONNECTION_OK || result == NODE_CONNECTION_ANSWERED) {
        result = node_connection_receive(&connection, &answer, &deadline);
    }
    if (result == NODE_CONNECTION_OK) {
        probe_take_answer(probe->node, &answer);
        if (probe->node->reachable && probe->access->clusters != NULL) {
            (void)known_clusters_admit(probe->access->clusters, answer.text);
        }
    } else {
        probe->node->answered = probe->node->denied = result == NODE_CONNECTION_DENIED;
        snprintf(probe->node->error, sizeof probe->node->error, "%s", connection.error);
    }
    answer_deinit(&answer);
    byte_buffer_deinit(&request);
    node_connection_deinit(&connection);
    return NULL;
}

static void leave_out_replaced(struct cluster_status_node *nodes, size_t count,
                               struct known_clusters *clusters)
{
    const struct replaced_clusters replaced = known_clusters_get(clusters);
    for (size_t i = 0; i < count; i++) {
        if (nodes[i].reachable && replaced_clusters_have(&replaced, nodes[i].status.cluster_id)) {
            nodes[i].reachable = false;
            snprintf(nodes[i].error, sizeof nodes[i].error, REPLACED_CLUSTERS_PROBLEM);
        }
    }
}

/* Asks all at once; those that have no address are left alone. */
static void status_probe(struct cluster_status_node *nodes, size_t count, const struct node_access *access,
                         uint64_t timeout_ms)
{
    struct probe probes[ENDPOINT_LIST_MAX];
    pthread_t threads[ENDPOINT_LIST_MAX];
    bool started[ENDPOINT_LIST_MAX];
    assert(count <= ENDPOINT_LIST_MAX);
    for (size_t i = 0; i < count; i++) {
        probes[i] = (struct probe){.node = &nodes[i], .access = access, .timeout_ms = timeout_ms};
        started[i] =
            nodes[i].address.port != 0 && pthread_create(&threads[i], NULL, probe_thread, &probes[i]) == 0;
        if (!started[i]) {
            snprintf(nodes[i].error, sizeof nodes[i].error,
                     nodes[i].address.port == 0 ? "its address is not known" : "cannot start a thread");
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (started[i]) {
            pthread_join(threads[i], NULL);
        }
    }
    if (access->clusters != NULL) {
        leave_out_replaced(nodes, count, access->clusters);
    }
}

static struct cluster_status_node *nodes_find_address(struct cluster_status_node *nodes, size_t count,
                                                      const struct endpoint *address)
{
    for (size_t i = 0; i < count; i++) {
        if (endpoint_equal(&nodes[i].address, address)) {
            return &nodes[i];
        }
    }
    return NULL;
}

/* One that waits to rejoin may have no id, or an outdated one. It stands for the member at its address. */
static uint64_t find_id(const struct cluster_status_node *node, const struct cluster_status_node *authority)
{
    for (size_t i = 0; cluster_status_waits_to_rejoin(node) && i < authority->status.members_count; i++) {
        if (endpoint_equal(&authority->status.members[i].address, &node->address)) {
            return authority->status.members[i].id;
        }
    }
    return node->id;
}

/* Copies what answered, once per node, from `asked` to the status. */
static void status_take_reachable(struct cluster_status *status, const struct cluster_status_node *asked,
                                  size_t count)
{
    const struct cluster_status_node *authority = cluster_status_authority(asked, count);
    for (size_t i = 0; i < count; i++) {
        const uint64_t id = find_id(&asked[i], authority);
        const struct cluster_status_node *known = cluster_status_find(status, id);
        const bool is_new = known == NULL || (id == NODE_VIEW_NO_ID &&
                                              strcmp(known->status.disk_id, asked[i].status.disk_id) != 0);
        if (asked[i].reachable && is_new && status->count < ENDPOINT_LIST_MAX) {
            status->nodes[status->count] = asked[i];
            status->nodes[status->count++].id = id;
        }
    }
}

/* Asks the members that have not answered under an address that was given, and adds them, reachable or not.
 */
static void status_add_members(struct cluster_status *status, struct cluster_status_node *asked,
                               size_t asked_count, const struct node_access *access, uint64_t timeout_ms)
{
    const struct cluster_status_node *authority = cluster_status_authority(status->nodes, status->count);
    struct cluster_status_node *missing = allocate_zeroed(NODE_STATUS_MEMBERS_MAX, sizeof *missing);
    size_t count = 0;
    size_t unasked = 0;
    for (int failed = 0; failed < 2;
         failed++) { /* first those to be asked, then those that were asked in vain */
        for (size_t i = 0; authority != NULL && i < authority->status.members_count; i++) {
            const struct node_status_member *member = &authority->status.members[i];
            struct cluster_status_node *before = nodes_find_address(asked, asked_count, &member->address);
            bool in_vain = before != NULL && !before->reachable;
            if (cluster_status_find(status, member->id) == NULL && in_vain == (failed == 1)) {
                missing[count].address = member->address;
                missing[count].id = member->id;
                missing[count].answered = in_vain && before->answered;
                missing[count].denied = in_vain && before->denied;
                snprintf(missing[count].error, sizeof missing[count].error, "%s",
                         in_vain ? before->error : "");
                count++;
            }
        }
        unasked = failed == 0 ? count : unasked;
    }
    uint64_t ids[NODE_STATUS_MEMBERS_MAX];
    for (size_t i = 0; i < count; i++) {
        ids[i] = missing[i].id;
    }
    status_probe(missing, unasked, access, timeout_ms);
    for (size_t i = 0; i < count && status->count < ENDPOINT_LIST_MAX; i++) {
        if (cluster_status_waits_to_rejoin(&missing[i])) {
            missing[i].id = ids[i];
        } else if (missing[i].reachable && missing[i].id != ids[i]) {
            snprintf(missing[i].error, sizeof missing[i].error, "node %llu answers at its address",
                     (unsigned long long)missing[i].id);
            missing[i].id = ids[i];
            missing[i].reachable = false;
        }
        status->nodes[status->count++] = missing[i];
    }
    free(missing);
}

static int nodes_compare(const void *a, const void *b)
{
    const struct cluster_status_node *left = a;
    const struct cluster_status_node *right = b;
    uint64_t left_id = left->id == 0 ? UINT64_MAX : left->id;
    uint64_t right_id = right->id == 0 ? UINT64_MAX : right->id;
    return (left_id > right_id) - (left_id < right_id);
}

void cluster_status_collect(struct cluster_status *status, struct endpoint_list *nodes,
                            const struct node_access *access, uint64_t timeout_ms)
{
    size_t asked_count = nodes->count;
    struct cluster_status_node *asked = allocate_zeroed(asked_count, sizeof *asked);
    memset(status, 0, sizeof *status);
    for (size_t i = 0; i < asked_count; i++) {
        asked[i].address = nodes->items[i];
    }
    status_probe(asked, asked_count, access, timeout_ms);
    status_take_reachable(status, asked, asked_count);
    bool members_known =
        status->count > 0 && cluster_status_authority(status->nodes, status->count)->status.members_count > 0;
    status_add_members(status, asked, asked_count, access, timeout_ms);
    for (size_t i = 0; !members_known && i < asked_count && status->count < ENDPOINT_LIST_MAX; i++) {
        if (!asked[i].reachable) {
            status->nodes[status->count++] = asked[i];
        }
    }
    free(asked);
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].reachable) {
            endpoint_list_add(nodes, &status->nodes[i].address);
        }
    }
    qsort(status->nodes, status->count, sizeof status->nodes[0], nodes_compare);
    cluster_status_judge(status);
}

void cluster_probe_one(struct cluster_status_node *node, const struct endpoint *address,
                       const struct node_access *access, uint64_t timeout_ms)
{
    memset(node, 0, sizeof *node);
    node->address = *address;
    (void)probe_thread(&(struct probe){node, access, timeout_ms, false});
}

/* A node of 0.5.0 does not know this form, and says ERR. kvcli still shows its status. */
void cluster_status_try_read(struct cluster_status *status, const struct node_access *access)
{
    if (status->health != CLUSTER_HEALTHY || judgement_has(&status->judgement, "paused", 0)) {
        return;
    }
    struct cluster_status_node *witness = &status->nodes[status->witness - status->nodes];
    struct cluster_status_node *again = allocate_zeroed(1, sizeof *again);

    again->address = witness->address;
    /* A read at a standby waits for its lag, and says nothing of the leader. */
    (void)probe_thread(&(struct probe){again, access, JUDGEMENT_STALLED_MS, !witness->is_standby});
    if (!again->reachable && strncmp(again->error, "ERR ", strlen("ERR ")) != 0) {
        memcpy(status->read_error, again->error, sizeof status->read_error);
    } else if (again->reachable && again->id == witness->id &&
               strcmp(again->status.verdict, witness->status.verdict) != 0) {
        /* While kvcli waited for a member that hangs, the cluster has noticed it too. */
        witness->status = again->status;
    }
    cluster_status_judge(status);
    free(again);
}
