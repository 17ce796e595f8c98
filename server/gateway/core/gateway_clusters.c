/* gateway_clusters.c: decides whether the gateway may leave its cluster for an unrelated one.
 *
 * A given address may lead to another cluster because the operator has wiped or restored the nodes, or has
 * moved a name. But it may also have gone to a stranger. So the gateway's own cluster comes first. Another
 * one is served only if no member may still be there, and if it has taken a member's place or stands behind a
 * name. The rule is the same at the start and at a failover.
 */
#include "gateway_internal.h"

#include <string.h>

#define WAY_OUT "To use this one, change nodes or delete the state-file, and restart the gateway"

static bool is_name(const char *host)
{
    return strchr(host, ':') == NULL && host[strspn(host, "0123456789.")] != '\0';
}

static bool is_in_cluster_of(const struct gateway_node *node, uint32_t place)
{
    return place == node->place || (node->named_places >> place & 1) != 0;
}

/* A load balancer or NAT stands for a member, also while the gateway uses an address that it has learnt. */
void clusters_note_answer(struct gateway_node *node, const char *line)
{
    struct candidate *candidate = &node->gateway->candidates[node->place];
    node->named_places = members_find_places(node->gateway, line);
    memcpy(candidate->alias_of, node->cluster_id, sizeof candidate->alias_of);
    if (node->place >= node->gateway->options.nodes_count || is_name(node->address.host) ||
        (node->named_places >> node->place & 1) != 0) {
        candidate->alias_of[0] = '\0';
    }
}

/* A standby without a leader stays so until the operator acts. */
static bool may_be_own(const struct gateway_node *other, uint32_t place)
{
    const struct candidate *candidate = &other->gateway->candidates[place];
    if (candidate->node != NULL && candidate->node->stage == NODE_CAN_SERVE) {
        return !candidate->node->is_unrelated;
    }
    return !is_in_cluster_of(other, place) &&
           (candidate->last_try == TRY_NONE ||
            (candidate->last_try == TRY_NO_LEADER && candidate->is_member && !candidate->is_standby));
}

const char *clusters_find_objection(const struct gateway_node *node)
{
    const struct gateway *gateway = node->gateway;
    bool is_meant = is_name(node->address.host);
    if (!node->is_unrelated) {
        return NULL;
    }
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        if (may_be_own(node, i)) {
            return "it belongs to another cluster, and the gateway's own may still run. " WAY_OUT;
        }
        is_meant |= gateway->candidates[i].is_member && is_in_cluster_of(node, i);
    }
    return is_meant ? NULL : "it belongs to another cluster, which may be a stranger. " WAY_OUT;
}

void clusters_tell_of_others(const struct gateway_node *chosen)
{
    const struct gateway *gateway = chosen->gateway;
    for (uint32_t i = 0; i < gateway->candidates_count && !chosen->is_unrelated; i++) {
        const struct gateway_node *node = gateway->candidates[i].node;
        if (node != NULL && node->is_unrelated) {
            gateway->io.log(gateway->io.context, true, "other-cluster", &node->address,
                            "the gateway stays with its own cluster. " WAY_OUT);
        }
    }
}
