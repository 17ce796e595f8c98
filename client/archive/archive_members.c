/* archive_members.c: see archive_members.h. */
#include "archive_members.h"

#include "allocate.h"
#include "cluster_probe.h"
#include "request.h"

#include <stdlib.h>
#include <string.h>

enum { ASK_MS = 5000 }; /* the log shows a new member, but its address for clients comes later */

void archive_members_init(struct archive_members *members, const struct options *options,
                          struct progress *progress)
{
    struct storage_error error;
    uint64_t given_hash = 0;
    *members = (struct archive_members){.options = options, .progress = progress};
    if (options->from_given) {
        return;
    }
    for (size_t i = 0; i < options->nodes.count; i++) {
        given_hash += stored_members_hash_address(options->nodes.items[i].host, options->nodes.items[i].port);
    }
    members->path = allocate_format("%s/members", options->arguments[0]);
    if (stored_members_load(&members->known, members->path, given_hash, &error) != STORAGE_OK) {
        progress_say(progress, "warning", "the archive asks only the given nodes: %s", error.text);
    }
}

void archive_members_deinit(struct archive_members *members)
{
    free(members->path);
}

/* ---- going back to them ---- */

/* NULL: there is none. */
static const struct cluster_status_node *find_other_cluster(const struct cluster_status *status,
                                                            const char *cluster_id)
{
    for (const struct cluster_status_node *node = status->nodes; node < status->nodes + status->count;
         node++) {
        if (node->reachable && strcmp(node->status.role, "forming") != 0 &&
            strcmp(node->status.cluster_id, cluster_id) != 0) {
            return node;
        }
    }
    return NULL;
}

/* Only what this very node says of replaced clusters counts. The archive learns nothing from a stranger. */
static bool leads_to_cluster(const struct archive_members *members, const struct endpoint *address,
                             bool takes_standby, uint64_t timeout_ms)
{
    struct known_clusters said = {.mutex = PTHREAD_MUTEX_INITIALIZER};
    struct node_access access = *members->options->access;
    const struct replaced_clusters given_up = known_clusters_get(access.clusters);
    struct cluster_status_node *node = allocate(sizeof *node);
    access.clusters = &said;
    cluster_probe_one(node, address, &access, timeout_ms);
    const struct node_status_member *self = node_status_find_member(&node->status, node->status.node_id);
    const bool is_ours = (takes_standby || self == NULL || !self->is_standby) && node->reachable &&
                         !replaced_clusters_have(&given_up, node->status.cluster_id) &&
                         (strcmp(node->status.cluster_id, members->known.cluster_id) == 0 ||
                          replaced_clusters_have(&said.replaced, members->known.cluster_id));
    free(node);
    return is_ours;
}

/* Among the known members, and then the given nodes. */
static bool find_cluster(const struct archive_members *members, const struct endpoint_list *left_out,
                         bool takes_standby, uint64_t timeout_ms, int cancel_fd, struct endpoint *address)
{
    const struct stored_members *known = &members->known;
    const struct endpoint_list *given = &members->options->nodes;
    for (size_t i = 0; known->count > 0 && i < known->count + given->count; i++) {
        const struct deadline at_once = deadline_in(0, cancel_fd);
        if (i < known->count) {
            *address = (struct endpoint){.port = known->list[i].port};
            (void)snprintf(address->host, sizeof address->host, "%s", known->list[i].host);
        } else {
            *address = given->items[i - known->count];
        }
        if (deadline_wait(&at_once, -1, 0) == DEADLINE_CANCELLED) {
            break;
        }
        if (endpoint_list_find(left_out, address) == left_out->count && !endpoint_is_socket(address) &&
            leads_to_cluster(members, address, takes_standby, timeout_ms)) {
            return true;
        }
    }
    return false;
}

/* A standby alone does not count: it outlives a restore of the other nodes. */
bool archive_members_try_return(struct archive_members *members, const struct cluster_status *status,
                                struct endpoint_list *nodes, uint64_t timeout_ms, int cancel_fd)
{
    static const struct endpoint_list none;
    const struct cluster_status_node *other = find_other_cluster(status, members->known.cluster_id);
    struct endpoint own;
    char name[ENDPOINT_TEXT_BYTES_MAX];
    if (other == NULL || members->known.count == 0 ||
        leads_to_cluster(members, &other->address, true, timeout_ms) ||
        !find_cluster(members, &none, false, timeout_ms, cancel_fd, &own)) {
        return false;
    }
    if (!members->has_warned) {
        progress_say(members->progress, "warning",
                     "%s belongs to another cluster, and the archive stays with its own. To leave that, stop "
                     "all its nodes, or change -c",
                     endpoint_format(&other->address, name));
    }
    members->has_warned = true;
    nodes->count = 0;
    (void)endpoint_list_add(nodes, &own);
    return true;
}

bool archive_members_try_add(const struct archive_members *members, const struct cluster_status *status,
                             struct endpoint_list *nodes, uint64_t timeout_ms, int cancel_fd)
{
    struct endpoint address;
    return status->leader == NULL && find_other_cluster(status, members->known.cluster_id) == NULL &&
           find_cluster(members, nodes, true, timeout_ms, cancel_fd, &address) &&
           endpoint_list_add(nodes, &address) < ENDPOINT_LIST_MAX;
}

/* ---- keeping them ---- */

static void keep(struct archive_members *members, const struct node_status *status)
{
    struct stored_members named = {.given_hash = members->known.given_hash};
    struct storage_error error;
    (void)snprintf(named.cluster_id, sizeof named.cluster_id, "%.*s", CLUSTER_ID_DIGITS, status->cluster_id);
    for (size_t i = 0; i < status->members_count; i++) {
        const struct node_status_member *member = &status->members[i];
        (void)stored_members_add(&named, member->address.host, member->address.port, member->is_standby);
    }
    if (stored_members_are_equal(&named, &members->known) && !members->has_failed) {
        return;
    }
    const bool had_failed = members->has_failed;
    members->known = named;
    members->has_failed = stored_members_save(&named, members->path, &error) != STORAGE_OK;
    if (members->has_failed && !had_failed) {
        progress_say(members->progress, "warning",
                     "after a restart, the archive may know only the given nodes: %s", error.text);
    }
}

void archive_members_follow(struct archive_members *members, struct node_connection *connection,
                            bool is_at_once, const struct deadline *deadline)
{
    static const char *const words[] = {"RAFT", "STATUS"};
    struct answer answer = {0};
    if (members->path == NULL || (!is_at_once && deadline_clock_ms() < members->asked_ms + ASK_MS)) {
        return;
    }
    struct node_status *status = allocate_zeroed(1, sizeof *status);
    members->asked_ms = deadline_clock_ms();
    if (request_ask(connection, words, 2, &answer, deadline) != NODE_CONNECTION_OK) {
        node_connection_close(connection);
    } else if (answer_has_text(&answer) && node_status_parse(status, answer.text, answer.size) &&
               status->members_count > 0) {
        keep(members, status);
    }
    answer_deinit(&answer);
    free(status);
}
