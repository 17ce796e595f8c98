/* gateway_story.c: see gateway_story.h. */
#include "gateway_story.h"

#include "gateway_table.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "story.h"

#include <stdio.h>

enum {
    LOST_SECONDS = 5, /* with a leader: more than a gateway needs to find another node */
    SHOWN_SECONDS = 3600,
};

static bool is_attached(const struct replica *replica, const struct gateway_record *gateway)
{
    const struct peer *peer = peers_find(replica, gateway->node_id);
    return gateway->process_id == replica->process_id ||
           (peer != NULL && peer->hello_known && peer->hello.process_id == gateway->process_id &&
            !peers_has_failed(replica, peer));
}

static void show(struct node_view *view, const struct gateway_record *gateway)
{
    size_t at = min_u64(view->gateways_count++, NODE_VIEW_GATEWAYS_MAX);
    for (; at > 0 && strcmp(view->gateways[at - 1].name, gateway->name) > 0; at--) {
        if (at < NODE_VIEW_GATEWAYS_MAX) {
            view->gateways[at] = view->gateways[at - 1];
        }
    }
    if (at < NODE_VIEW_GATEWAYS_MAX) {
        view->gateways[at] = (struct node_view_gateway){gateway->name, gateway->node_id};
    }
}

static bool is_lost(const struct known_gateway *gateway)
{
    return gateway->seen.node_id != 0 && gateway->seen.missed_seconds >= LOST_SECONDS;
}

static void tell(struct replica *replica, enum replica_log_level level, const char *kind,
                 const struct known_gateway *gateway)
{
    struct node_view_happening happening = {.kind = kind, .node = gateway->seen.node_id};

    (void)snprintf(happening.gateway, sizeof happening.gateway, "%s", gateway->is.name);
    story_tell(replica, happening);
    replica_log(replica, level, kind, "name=%s", gateway->is.name);
}

/* A gateway that was started again has its old name, and a higher id. */
static void maybe_tell_back(struct replica *replica, const struct gateway_record *attached)
{
    FOR_EACH_GATEWAY (lost, replica->gateways) {
        if (is_lost(lost) && attached->id >= lost->is.id && strcmp(attached->name, lost->is.name) == 0) {
            lost->seen.node_id = attached->node_id;
            tell(replica, REPLICA_LOG_INFO, "gateway-back", lost);
            lost->seen.node_id = 0;
        }
    }
}

void gateway_story_note_attached(struct replica *replica, uint32_t id)
{
    gateway_table_find(replica->gateways, id)->seen.node_id = replica->options.node_id;
}

void gateway_story_follow(struct replica *replica)
{
    const bool can_judge = replica_leads(replica) || replica_has_fresh_leader(replica);
    bool has_lost = false;

    FOR_EACH_GATEWAY (gateway, replica->gateways) {
        has_lost |= is_lost(gateway);
    }
    FOR_EACH_GATEWAY (gateway, replica->gateways) {
        if (is_attached(replica, &gateway->is)) {
            if (has_lost) {
                maybe_tell_back(replica, &gateway->is);
            }
            gateway->seen = (struct gateway_sighting){.node_id = gateway->is.node_id};
        } else if (gateway->seen.missed_seconds == SHOWN_SECONDS) {
            gateway->seen.node_id = 0;
        } else if (gateway->seen.node_id != 0 && can_judge &&
                   ++gateway->seen.missed_seconds == LOST_SECONDS) {
            tell(replica, REPLICA_LOG_WARNING, "gateway-lost", gateway);
        }
    }
}

void gateway_story_fill_view(const struct replica *replica, struct node_view *view)
{
    FOR_EACH_GATEWAY (gateway, replica->gateways) {
        if (is_attached(replica, &gateway->is)) {
            show(view, &gateway->is);
        } else if (is_lost(gateway) && view->lost_gateways_count < NODE_VIEW_LOST_GATEWAYS_MAX) {
            view->lost_gateways[view->lost_gateways_count++] = gateway->is.name;
        }
    }
}
