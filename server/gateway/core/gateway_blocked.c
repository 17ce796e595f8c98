/* gateway_blocked.c: after a failover, blocked clients are back in line before any other request leaves.
 *
 * Those that had reached a node bring their rank (wait_rank.h). The others get theirs in the order in which they
 * are sent. So all are sent as they came, though some have to restore their connections first.
 */
#include "gateway_internal.h"

enum { HOLD_MS_MAX = 1000 }; /* a client that takes no replies may never be restored */

static void set_next(struct gateway *gateway, struct gateway_lane *next)
{
    gateway->blocked.next = next;
    if (next != NULL) {
        lane_mark_due(next);
        return;
    }
    FOR_EACH_LANE (lane, gateway) {
        lane_mark_due(lane);
    }
}

void blocked_lanes_add(struct gateway_lane *lane)
{
    if (!lane->is_blocked) {
        lane->is_blocked = true;
        TAILQ_INSERT_TAIL(&lane->gateway->blocked.all, lane, of_blocked);
    }
}

void blocked_lanes_remove(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    if (gateway->blocked.next == lane) {
        set_next(gateway, TAILQ_NEXT(lane, of_blocked));
    }
    if (lane->is_blocked) {
        lane->is_blocked = false;
        lane->rank = (struct wait_rank){0};
        TAILQ_REMOVE(&gateway->blocked.all, lane, of_blocked);
    }
}

void blocked_lanes_send_again(struct gateway *gateway)
{
    gateway->blocked.until_ms = gateway->now_ms + HOLD_MS_MAX;
    set_next(gateway, TAILQ_FIRST(&gateway->blocked.all));
}

bool blocked_lanes_hold(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    if (gateway->blocked.next == lane && !flight_restores(&lane->flight)) {
        set_next(gateway, TAILQ_NEXT(lane, of_blocked));
        return false;
    }
    return gateway->blocked.next != NULL && lane->flight.order == FLIGHT_IS_UNCHECKED &&
           !flight_restores(&lane->flight);
}

void blocked_lanes_tick(struct gateway *gateway)
{
    if (gateway->blocked.next != NULL && gateway->now_ms >= gateway->blocked.until_ms) {
        set_next(gateway, NULL);
    }
}
