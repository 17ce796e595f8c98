/* gateway_probe.c: finds out whether the gateway could log in again, before a failover needs that.
 *
 * While all is well, it now and then connects to all nodes as it would at a failover. It does so at once when
 * its node says that passwords may have changed.
 *
 * The answers also show whether an address of the options still leads to the cluster. The addresses cannot
 * show that: a name or a load balancer may stand for a member.
 */
#include "gateway_internal.h"
#include "minimum.h"
#include "storage_hash.h"

#include <string.h>

enum {
    PROBE_MS = 2000, /* for all answers */
    INTERVAL_MS = 60 * 1000,
    TROUBLED_INTERVAL_MS = 5000,
};

void probe_note_logins(struct gateway *gateway, uint64_t logins)
{
    struct gateway_probe *probe = &gateway->probe;
    probe->is_due |= probe->logins != 0 && probe->logins != logins;
    probe->logins = logins;
}

static bool is_at_given(const struct gateway *gateway)
{
    return gateway->node->place < gateway->options.nodes_count;
}

/* A restart would leave it only those addresses, and it tells its node whether they are enough. */
static bool watches_given(const struct gateway *gateway)
{
    return gateway->io.list_cas != NULL && !gateway->keeps_members;
}

bool probe_is_lost_at_restart(const struct gateway *gateway)
{
    return gateway->needs_learnt && watches_given(gateway);
}

void probe_note_attached(struct gateway *gateway)
{
    gateway->probe = (struct gateway_probe){.ended_ms = gateway->now_ms};
    gateway->needs_learnt &= !is_at_given(gateway);
}

void probe_note_members(struct gateway *gateway, const char *line)
{
    struct gateway_probe *probe = &gateway->probe;
    const uint64_t hash = storage_hash_key(0, (const uint8_t *)line, strlen(line));
    if (watches_given(gateway) && !is_at_given(gateway)) {
        probe->is_due |= hash != probe->members_hash;
        probe->members_hash = hash;
    }
}

/* Another node may just be down, or new. */
void probe_note_failure(struct gateway_node *node, const char *reason)
{
    struct gateway *gateway = node->gateway;
    const struct gateway_address *own = &gateway->node->address;
    const bool is_own = own->port == node->address.port && strcmp(own->host, node->address.host) == 0;
    if ((!node->refuses_login && (!is_own || node->has_no_leader)) ||
        strstr(reason, GATEWAY_USERS_UNKNOWN) != NULL) {
        return;
    }
    if (!gateway->numbers.is_locked_out) {
        gateway->io.log(gateway->io.context, true, "cannot-log-in-again", &node->address, reason);
    }
    gateway->lockout = node->refuses_login ? GATEWAY_LOCKOUT_LOGIN : GATEWAY_LOCKOUT_CONNECTION;
    gateway->numbers.is_locked_out = gateway->probe.was_refused = true;
}

static void end(struct gateway *gateway)
{
    struct gateway_probe *probe = &gateway->probe;
    if (gateway->numbers.is_locked_out && !probe->was_refused && probe->was_let_in) {
        gateway->numbers.is_locked_out = false;
        gateway->io.log(gateway->io.context, false, "can-log-in-again", NULL, NULL);
    }
    if (probe->was_let_in) { /* otherwise nobody has said which cluster is there */
        gateway->needs_learnt = !probe->has_reached_given;
    }
    probe->begun_ms = 0;
    probe->ended_ms = gateway->now_ms;
}

enum probe_step probe_tick(struct gateway *gateway)
{
    struct gateway_probe *probe = &gateway->probe;
    if (probe->begun_ms == 0) {
        const uint64_t interval_ms = gateway->numbers.is_locked_out || probe_is_lost_at_restart(gateway)
                                         ? TROUBLED_INTERVAL_MS
                                         : INTERVAL_MS;
        if (gateway->now_ms - probe->ended_ms < (probe->is_due ? PROBE_MS : interval_ms)) {
            return PROBE_RESTS;
        }
        *probe = (struct gateway_probe){
            .begun_ms = gateway->now_ms, .logins = probe->logins, .members_hash = probe->members_hash};
        return PROBE_BEGINS;
    }
    bool awaits_answer = false;
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        const struct gateway_node *node = gateway->candidates[i].node;
        probe->was_let_in |= node != NULL && node->stage == NODE_CAN_SERVE;
        probe->has_reached_given |= i < gateway->options.nodes_count && node != NULL &&
                                    node->stage == NODE_CAN_SERVE &&
                                    strcmp(node->cluster_id, gateway->cluster_id) == 0;
        awaits_answer |= node != NULL && node->stage != NODE_CAN_SERVE;
    }
    if (awaits_answer && gateway->now_ms - probe->begun_ms < PROBE_MS) {
        return PROBE_GOES_ON;
    }
    end(gateway);
    return PROBE_RESTS;
}
