/* gateway_clusters.c: decides whether the gateway may serve the cluster that answers at an address.
 *
 * An address proves nothing, since it may have gone to somebody else. Only what the cluster says counts:
 * - One that has taken over from the gateway's own is served at once.
 * - A copy has the same origin. It may be a restore, or a staging copy beside the living original. So it is
 *   served only when nothing that may be a member of the gateway's own cluster has been there for a while.
 * - A stranger is never served.
 *
 * The rule is the same at a failover, and at a start with stored members. Without those, the first cluster
 * that the gateway attaches to becomes its own. Between two clusters with an equal claim it never chooses.
 */
#include "backup_file.h"
#include "gateway_internal.h"
#include "minimum.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAY_OUT                                                                                              \
    "To move the gateway on purpose, let nodes name only the new cluster, delete the state-file if there "   \
    "is one, and restart the gateway"
#define IS_STRANGER "it belongs to another cluster, which is not known to descend from the gateway's own. "
#define IS_COPY     "it belongs to a copy of the gateway's cluster, "

enum { GONE_MS = 5000 }; /* a node that restarts is back sooner */

static bool has_taken_over(const struct gateway *gateway, const char *line)
{
    struct replaced_clusters replaced = {{0}};
    (void)replaced_clusters_learn(&replaced, line, GATEWAY_REPLACES);
    return replaced_clusters_have(&replaced, gateway->cluster_id);
}

/* Stored members and nodes of 0.7.0 tell no origin. But a cluster that has begun empty has the first half of
 * its id as its hash seed. For any other cluster, this result fits no origin at all. */
static bool has_begun_with(const char *cluster_id, const char *origin)
{
    char digits[ORIGIN_DIGITS + 1];
    (void)snprintf(digits, sizeof digits, "%.*s", CLUSTER_ID_DIGITS / 2, cluster_id);
    const struct map_meta first = {.hash_seed = strtoull(digits, NULL, 16)};
    (void)snprintf(digits, sizeof digits, "%016" PRIx64, backup_origin_of(&first));
    return strcmp(digits, origin) == 0;
}

static enum finding find_kinship(const struct gateway_node *node, const char *line)
{
    const struct gateway *gateway = node->gateway;
    if (gateway->cluster_id[0] == '\0' || strcmp(node->cluster_id, gateway->cluster_id) == 0) {
        return FOUND_OWN;
    }
    if (has_taken_over(gateway, line)) {
        return FOUND_SUCCESSOR;
    }
    const bool has_same_origin = gateway->origin[0] != '\0'
                                     ? strcmp(node->origin, gateway->origin) == 0
                                     : has_begun_with(gateway->cluster_id, node->origin);
    return has_same_origin ? FOUND_COPY : FOUND_STRANGER;
}

/* Members that were down before a copy appeared may be back, as when the power returns to both. */
static void forget_silences(struct gateway *gateway)
{
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        if (gateway->candidates[i].found == FOUND_NOBODY) {
            gateway->candidates[i].found = FOUND_NOT_YET;
        }
    }
}

void clusters_note_answer(struct gateway_node *node, const char *line)
{
    struct gateway *gateway = node->gateway;
    struct candidate *candidate = &gateway->candidates[node->place];
    members_read_answer(node, line);
    node->found = find_kinship(node, line);
    if (gateway->numbers.is_ready) {
        return;
    }
    if (node->found != candidate->found && node->found == FOUND_COPY) {
        forget_silences(gateway);
    } else if (node->found != candidate->found && node->found == FOUND_STRANGER) {
        gateway->io.log(gateway->io.context, true, "other-cluster", &node->address, IS_STRANGER WAY_OUT);
    }
    candidate->found = node->found;
    memcpy(candidate->cluster_id, node->cluster_id, sizeof candidate->cluster_id);
}

void gateway_node_set_present(struct gateway_node *node, bool is_present)
{
    struct candidate *candidate = &node->gateway->candidates[node->place];
    node->is_present = is_present;
    if (is_present && candidate->found == FOUND_NOBODY) {
        candidate->found = FOUND_NOT_YET; /* a member may be back */
    }
}

/* Neither an error nor the reply to a login says which cluster is there. Nor does silence on an open
 * connection, or a failure of TLS. A node that has named its cluster is refused only if that is another. */
static bool may_be_member(const struct gateway_node *node, const char *reason)
{
    const bool is_there = node->is_present || node->has_no_leader || node->refuses_login ||
                          (node->has_sent_login && node->stage == NODE_IS_ASKED);
    const bool is_wiped = strstr(reason, "has not formed") != NULL;
    return is_there && !is_wiped && node->cluster_id[0] == '\0';
}

void clusters_note_failure(struct gateway_node *node, const char *reason)
{
    struct candidate *candidate = &node->gateway->candidates[node->place];
    if (node->found == FOUND_NOT_YET) {
        candidate->found = may_be_member(node, reason) ? FOUND_SOMEBODY : FOUND_NOBODY;
    }
    if (candidate->found == FOUND_SOMEBODY || candidate->found == FOUND_OWN) {
        candidate->seen_ms = node->gateway->now_ms;
    }
}

/* A gateway that has no cluster yet keeps both in mind, so that it does not take the one that stays up. */
static bool has_equal_claim(const struct gateway_node *node, const struct candidate *other)
{
    const struct gateway *gateway = node->gateway;
    return (gateway->cluster_id[0] == '\0' ? other->cluster_id[0] != '\0' : other->found == node->found) &&
           strcmp(other->cluster_id, node->cluster_id) != 0 &&
           !replaced_clusters_have(&gateway->options.replaced, other->cluster_id);
}

/* Whether the candidate at this place keeps the gateway from the copy. NULL: it does not. */
static const char *find_rival(const struct gateway_node *copy, uint32_t place)
{
    static const char OWN_MAY_RUN[] = IS_COPY "and its own may still run. After a restore, stop all old "
                                              "nodes and the standby. " WAY_OUT;
    switch (copy->gateway->candidates[place].found) {
    case FOUND_NOT_YET:
    case FOUND_SOMEBODY:
        return (copy->named_places >> place & 1) != 0 ? NULL : OWN_MAY_RUN;
    case FOUND_OWN:
    case FOUND_SUCCESSOR:
        return OWN_MAY_RUN;
    case FOUND_NOBODY:
    case FOUND_COPY:
    case FOUND_STRANGER:
        break;
    }
    return NULL;
}

static bool may_be_restarting(const struct gateway_node *copy)
{
    const struct gateway *gateway = copy->gateway;
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        const struct candidate *candidate = &gateway->candidates[i];
        if (candidate->found == FOUND_NOBODY && (copy->named_places >> i & 1) == 0 &&
            gateway->now_ms < max_u64(candidate->seen_ms, gateway->ready_ms) + GONE_MS) {
            return true;
        }
    }
    return false;
}

const char *clusters_find_objection(const struct gateway_node *node)
{
    const char *objection = node->found == FOUND_STRANGER ? IS_STRANGER WAY_OUT : NULL;
    for (uint32_t i = 0; i < node->gateway->candidates_count && objection == NULL; i++) {
        if (has_equal_claim(node, &node->gateway->candidates[i])) {
            objection =
                "two clusters have answered, and the gateway cannot tell which one is meant. " WAY_OUT;
        } else if (node->found == FOUND_COPY) {
            objection = find_rival(node, i);
        }
    }
    if (objection == NULL && node->found == FOUND_COPY && may_be_restarting(node)) {
        return IS_COPY "and its own may only be restarting";
    }
    return objection;
}

void clusters_note_attached(struct gateway *gateway)
{
    const struct gateway_node *node = gateway->node;
    if (node->found == FOUND_SUCCESSOR) {
        gateway->io.log(gateway->io.context, true, "cluster-changed", &node->address,
                        "this cluster has taken over from the one that the gateway used before");
    } else if (node->found == FOUND_COPY) {
        gateway->io.log(gateway->io.context, true, "cluster-changed", &node->address,
                        "this is a copy of the cluster that the gateway used before, of which no member "
                        "answers. The data may be older, so the gateway closes all connections");
        gateway_give_up(gateway);
    }
    memcpy(gateway->cluster_id, node->cluster_id, sizeof gateway->cluster_id);
    if (node->origin[0] != '\0') { /* otherwise it is as before: a takeover keeps it */
        memcpy(gateway->origin, node->origin, sizeof gateway->origin);
    }
}
