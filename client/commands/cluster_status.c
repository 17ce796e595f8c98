/* cluster_status.c: the state of a whole cluster. */
#include "cluster_status.h"

#include "allocate.h"
#include "request.h"
#include "text.h"
#include "votes.h"

#include <assert.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- asking ---------------------------------------------------------------------------------- */

struct probe {
    struct cluster_status_node *node; /* its own; nobody else looks at it until the thread is joined */
    const struct node_access *access;
    uint64_t timeout_ms;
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
    text_append_escaped(&message, answer->text, answer->size < 200 ? answer->size : 200, false);
    snprintf(node->error, sizeof node->error, "%s", text_c_string(&message));
    byte_buffer_deinit(&message);
}

static void *probe_thread(void *argument)
{
    static const char *const words[] = {"RAFT", "STATUS"};
    struct probe *probe = argument;
    struct node_connection connection;
    struct byte_buffer request = {0};
    struct answer answer = {0};
    struct deadline deadline = deadline_in(probe->timeout_ms, -1);
    struct node_access access = *probe->access;
    access.clusters = NULL; /* the answer tells the same */
    node_connection_init(&connection);
    request_append_words(&request, words, 2);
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

const struct cluster_status_node *cluster_status_find(const struct cluster_status *status, uint64_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].id == id && id != 0) {
            return &status->nodes[i];
        }
    }
    return NULL;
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

/* The answer to believe about who is a member: a leader's, of the highest term; else that of the highest
 * term. */
static const struct cluster_status_node *nodes_authority(const struct cluster_status_node *nodes,
                                                         size_t count)
{
    const struct cluster_status_node *best = NULL;
    bool best_leads = false;
    for (size_t i = 0; i < count; i++) {
        bool leads = nodes[i].reachable && strcmp(nodes[i].status.role, "leader") == 0;
        bool better = best == NULL || (leads && !best_leads) ||
                      (leads == best_leads && nodes[i].status.term > best->status.term);
        if (nodes[i].reachable && better) {
            best = &nodes[i];
            best_leads = leads;
        }
    }
    return best;
}

/* Copies what answered, once per node, from `asked` to the status. */
static void status_take_reachable(struct cluster_status *status, const struct cluster_status_node *asked,
                                  size_t count)
{
    for (size_t i = 0; i < count; i++) {
        bool known = cluster_status_find(status, asked[i].id) != NULL;
        if (asked[i].reachable && !known && status->count < ENDPOINT_LIST_MAX) {
            status->nodes[status->count++] = asked[i];
        }
    }
}

/* Asks the members that have not answered under an address that was given, and adds them, reachable or not.
 */
static void status_add_members(struct cluster_status *status, struct cluster_status_node *asked,
                               size_t asked_count, const struct node_access *access, uint64_t timeout_ms)
{
    const struct cluster_status_node *authority = nodes_authority(status->nodes, status->count);
    struct cluster_status_node missing[NODE_STATUS_MEMBERS_MAX];
    size_t count = 0;
    size_t unasked = 0;
    memset(missing, 0, sizeof missing);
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
        if (missing[i].reachable && missing[i].id != ids[i]) {
            snprintf(missing[i].error, sizeof missing[i].error, "node %llu answers at its address",
                     (unsigned long long)missing[i].id);
            missing[i].id = ids[i];
            missing[i].reachable = false;
        }
        status->nodes[status->count++] = missing[i];
    }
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
        status->count > 0 && nodes_authority(status->nodes, status->count)->status.members_count > 0;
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

/* ---- judging --------------------------------------------------------------------------------- */

const char *cluster_health_name(enum cluster_health health)
{
    switch (health) {
    case CLUSTER_HEALTHY:
        return "healthy";
    case CLUSTER_DEGRADED:
        return "degraded";
    case CLUSTER_NO_LEADER:
        return "no_leader";
    case CLUSTER_UNREACHABLE:
        return "unreachable";
    }
    return "";
}

const char *cluster_digests_name(enum cluster_digests digests)
{
    switch (digests) {
    case CLUSTER_DIGESTS_NOT_COMPARABLE:
        return "not_comparable";
    case CLUSTER_DIGESTS_EQUAL:
        return "equal";
    case CLUSTER_DIGESTS_DIFFER:
        return "differ";
    }
    return "";
}

const struct cluster_status_node *cluster_status_closed_leader(const struct cluster_status *status)
{
    for (size_t i = 0; i < status->count; i++) {
        for (size_t k = 0; status->nodes[i].denied && k < status->count; k++) {
            const struct cluster_status_node *other = &status->nodes[k];
            if (other->reachable && other->status.leader_id == status->nodes[i].id) {
                return &status->nodes[i];
            }
        }
    }
    return NULL;
}

bool cluster_status_is_denied(const struct cluster_status *status)
{
    bool denied = false;
    for (size_t i = 0; i < status->count; i++) {
        denied = denied || status->nodes[i].denied;
    }
    return denied && status->health == CLUSTER_UNREACHABLE;
}

static bool nodes_same_cluster(const struct cluster_status_node *a, const struct cluster_status_node *b)
{
    return strcmp(a->status.cluster_id, b->status.cluster_id) == 0;
}

static void status_judge_digests(struct cluster_status *status)
{
    status->digests = CLUSTER_DIGESTS_NOT_COMPARABLE;
    status->digest_index = 0;
    for (size_t i = 0; i < status->count; i++) {
        for (size_t k = i + 1; k < status->count; k++) {
            const struct cluster_status_node *a = &status->nodes[i];
            const struct cluster_status_node *b = &status->nodes[k];
            bool comparable = a->reachable && b->reachable && nodes_same_cluster(a, b) &&
                              a->status.applied_index == b->status.applied_index &&
                              a->status.digest[0] != '\0';
            if (!comparable) {
                continue;
            }
            if (strcmp(a->status.digest, b->status.digest) != 0) {
                status->digests = CLUSTER_DIGESTS_DIFFER;
                status->digest_index = a->status.applied_index;
                return;
            }
            if (a->status.applied_index >= status->digest_index) {
                status->digests = CLUSTER_DIGESTS_EQUAL;
                status->digest_index = a->status.applied_index;
            }
        }
    }
}

static void node_set_state(struct cluster_status_node *node, bool troubled, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void node_set_state(struct cluster_status_node *node, bool troubled, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(node->state, sizeof node->state, format, arguments);
    va_end(arguments);
    node->troubled = troubled;
}

static void node_add_trouble(struct cluster_status_node *node, const char *words)
{
    size_t size = node->troubled ? strlen(node->state) : 0;
    snprintf(node->state + size, sizeof node->state - size, "%s%s", size > 0 ? ", " : "", words);
    node->troubled = true;
}

/* What a member may suffer from whatever its part in the cluster is. */
static void node_judge_data(struct cluster_status_node *node, const struct cluster_status_node *leader)
{
    node->damaged = node->reachable && node->status.damage[0] != '\0';
    node->low_on_space = node->reachable && node->status.low_space;
    node->differs = leader != NULL && node_status_names_differing(&leader->status, node->id);
    if (node->damaged) {
        node_add_trouble(node, "damaged");
    }
    if (node->differs) {
        node_add_trouble(node, "data differs");
    }
    if (node->is_forgetful) {
        node_add_trouble(node, "has lost writes");
    }
    if (node->low_on_space) {
        node_add_trouble(node, "low on space");
    }
}

/* It knows its lag best, if it answers. */
static void node_note_standby(struct cluster_status_node *node, const struct cluster_status_node *authority)
{
    const struct cluster_status_node *teller = node->reachable ? node : authority;
    const struct node_status_member *member =
        teller == NULL ? NULL : node_status_find_member(&teller->status, node->id);
    node->is_standby = member != NULL && member->is_standby;
    node->standby_lag_ms = node->is_standby ? member->lag_ms : 0;
}

static void node_judge(struct cluster_status_node *node, const struct cluster_status_node *leader,
                       const struct cluster_status_node *authority)
{
    bool leads = node->reachable && strcmp(node->status.role, "leader") == 0;
    node->is_leader = node == leader;
    node->lag = 0;
    node_note_standby(node, authority);
    if (leader != NULL && node->reachable && leader->status.commit_index > node->status.applied_index) {
        node->lag = leader->status.commit_index - node->status.applied_index;
    }
    if (!node->reachable) {
        node_set_state(node, true, node->answered ? "gives no status: %s" : "unreachable: %s", node->error);
    } else if (!nodes_same_cluster(node, authority)) {
        node_set_state(node, true,
                       strcmp(node->status.role, "forming") == 0 ? "is no member"
                                                                 : "belongs to another cluster");
        node->damaged = node->low_on_space = node->differs = node->is_forgetful = false;
        return;
    } else if (leads && !node->is_leader) {
        node_set_state(node, true, "leads an older term");
    } else if (strcmp(node->status.role, "forming") == 0) {
        node_set_state(node, true, "waits for all members to form the cluster");
    } else if (node->status.leader_id == 0) {
        node_set_state(node, true, "knows no leader");
    } else if (leader != NULL && node->status.leader_id != leader->id) {
        node_set_state(node, true, "follows node %llu", (unsigned long long)node->status.leader_id);
    } else {
        node_set_state(node, false, "ok");
    }
    node_judge_data(node, leader);
}

/* Each member judges for itself who comes to it. */
static bool status_names_forgetful(const struct cluster_status *status,
                                   const struct cluster_status_node *authority, uint64_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        if (node->reachable && nodes_same_cluster(node, authority) &&
            node_status_names_forgetful(&node->status, id)) {
            return true;
        }
    }
    return false;
}

/* A leader leads as long as nobody is known to be in a later term. */
static bool status_leads(const struct cluster_status *status, const struct cluster_status_node *authority)
{
    bool leads = authority != NULL && strcmp(authority->status.role, "leader") == 0;
    for (size_t i = 0; leads && i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        leads = !(node->reachable && nodes_same_cluster(node, authority) &&
                  node->status.term > authority->status.term);
    }
    return leads;
}

/* A member that does not answer us may answer the others. */
static bool status_has_heard_of(const struct cluster_status *status,
                                const struct cluster_status_node *authority, uint64_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        const struct node_status_member *member = node_status_find_member(&node->status, id);
        if (node->reachable && nodes_same_cluster(node, authority) && member != NULL && member->connected) {
            return true;
        }
    }
    return false;
}

/* "voter" and its like. Nodes that tell no members are taken for voters. */
static const char *member_kind(const struct cluster_status_node *authority,
                               const struct node_status_member *member)
{
    static const char *const kinds[] = {"voter", "learner", "outgoing", "none"};
    for (size_t i = 0; member != NULL && i < sizeof kinds / sizeof *kinds; i++) {
        if (strcmp(member->kind, kinds[i]) == 0) {
            return kinds[i];
        }
    }
    return member == NULL && authority->status.members_count > 0 ? "none" : "voter";
}

static void view_add(struct node_view *view, const struct cluster_status *status,
                     const struct cluster_status_node *node, const struct cluster_status_node *authority)
{
    const struct node_status_member *member = node_status_find_member(&authority->status, node->id);
    struct node_view_member *seen = &view->members[view->members_count++];
    seen->node_id = node->id;
    seen->connected = node->reachable || node->answered || status_has_heard_of(status, authority, node->id);
    seen->is_leader = node->id == view->leader_id;
    seen->kind = member_kind(authority, member);
    seen->disk_known = member == NULL || strcmp(member->goal, "join") != 0;
    seen->is_standby = node->is_standby;
    seen->standby_lag_ms = node->standby_lag_ms;
    seen->low_space = node->low_on_space;
    seen->differs = node->differs;
    seen->is_forgetful = node->is_forgetful;
    if (node->reachable) {
        seen->clock_skew_ms = node->status.clock_skew_ms;
        seen->damage = node->status.damage;
        seen->repair = node->status.repair;
        snprintf(seen->vitals.warnings, sizeof seen->vitals.warnings, "%.*s",
                 (int)sizeof seen->vitals.warnings - 1, node->status.warnings);
    }
}

/* What all have told, as one node would know it. */
static void status_fill_view(const struct cluster_status *status, const struct cluster_status_node *authority,
                             struct node_view *view)
{
    const struct cluster_status_node *leader =
        status->leader != NULL ? status->leader : cluster_status_closed_leader(status);
    view->formed = strcmp(authority->status.role, "forming") != 0;
    view->import_state = (enum import_state)authority->status.import_state;
    view->leader_id = leader != NULL ? leader->id : 0;
    view->write_obstacles = authority->status.write_obstacles;
    view->archive = authority->status.archive;
    view->wall_clock_ms = authority->status.wall_clock_ms;
    for (size_t i = 0; i < status->count && view->members_count < NODE_VIEW_MEMBERS_MAX; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        if (node->id != 0 && (!node->reachable || nodes_same_cluster(node, authority))) {
            view_add(view, status, node, authority);
        }
    }
}

static void status_compare_setting(struct cluster_status *status, const struct cluster_status_node *authority,
                                   const struct node_status_setting *setting)
{
    char values[JUDGEMENT_TEXT_BYTES_MAX / 2] = "";
    bool differs = false;
    for (size_t i = 0; i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        const char *value = node->reachable && nodes_same_cluster(node, authority)
                                ? node_status_find_setting(&node->status, setting->name)
                                : NULL;
        const size_t used = strlen(values);
        if (value != NULL) {
            differs = differs || strcmp(value, setting->value) != 0;
            snprintf(values + used, sizeof values - used, "%snode %llu: %s", used > 0 ? "; " : "",
                     (unsigned long long)node->id, value[0] != '\0' ? value : "not set");
        }
    }
    if (differs) {
        judgement_note_setting(&status->judgement, setting->name, values);
    }
}

static void status_judge_whole(struct cluster_status *status, const struct cluster_status_node *authority)
{
    struct node_view *view = allocate_zeroed(1, sizeof *view);
    if (authority != NULL) {
        status_fill_view(status, authority, view);
    }
    judgement_make(&status->judgement, view);
    for (size_t i = 0; authority != NULL && i < authority->status.settings_count; i++) {
        status_compare_setting(status, authority, &authority->status.settings[i]);
    }
    const struct votes votes = votes_count(view);
    status->has_majority = votes_margin(&votes) >= 0;
    status->quorum = votes.all_voters > 0 ? votes_quorum(&votes) : status->members_count / 2 + 1;
    free(view);
}

void cluster_status_judge(struct cluster_status *status)
{
    const struct cluster_status_node *authority = nodes_authority(status->nodes, status->count);
    bool leads = status_leads(status, authority);
    bool trouble = false;
    status->leader = leads ? authority : NULL;
    status->members_count = 0;
    status->members_up = 0;
    for (size_t i = 0; i < status->count; i++) {
        struct cluster_status_node *node = &status->nodes[i];
        node->is_forgetful = authority != NULL && status_names_forgetful(status, authority, node->id);
        node_judge(node, status->leader, authority);
        status->members_up += node->reachable && nodes_same_cluster(node, authority);
        trouble = trouble || node->troubled;
    }
    status->members_count = authority != NULL && authority->status.members_count > 0
                                ? authority->status.members_count
                                : status->count;
    status_judge_whole(status, authority);
    status_judge_digests(status);
    if (authority == NULL) {
        status->health = CLUSTER_UNREACHABLE;
    } else if (!leads) {
        status->health =
            cluster_status_closed_leader(status) != NULL ? CLUSTER_UNREACHABLE : CLUSTER_NO_LEADER;
    } else {
        bool well = !trouble && status->judgement.state == JUDGEMENT_OK &&
                    status->members_up >= status->members_count && status->digests != CLUSTER_DIGESTS_DIFFER;
        status->health = well ? CLUSTER_HEALTHY : CLUSTER_DEGRADED;
    }
}
