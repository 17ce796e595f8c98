/* gateway_waking.c: a gateway that stood still passes on no write of a connection that has closed meanwhile.
 *
 * Its client may have gone on elsewhere, and the old write would undo what was acknowledged there. The end of
 * a connection may lie behind requests that are still in the client's kernel. So the gateway first accepts
 * and reads for a moment, and sends no request. Then it asks all sockets.
 */
#include "gateway_internal.h"

enum { READING_MS = 50, ACCEPTING_MS_MAX = 1000 };

void waking_begin(struct gateway *gateway)
{
    gateway->waking_since_ms = gateway_is_waking(gateway) ? gateway->waking_since_ms : gateway->now_ms;
}

void waking_tick(struct gateway *gateway)
{
    const struct gateway_io *io = &gateway->io;
    const uint64_t passed_ms = gateway->now_ms - gateway->waking_since_ms;
    if (!gateway_is_waking(gateway) || passed_ms < READING_MS ||
        (passed_ms < ACCEPTING_MS_MAX && io->has_unaccepted != NULL && io->has_unaccepted(io->context))) {
        return;
    }
    gateway->waking_since_ms = 0;
    FOR_EACH_LANE (lane, gateway) {
        if (lane->connection == NULL || (lane->has_left && gateway->life == GATEWAY_RUNS) ||
            (io->has_hung_up != NULL && io->has_hung_up(lane->connection))) {
            lane->is_late = true;
            lane_mark_due(lane);
        }
    }
}

void waking_maybe_refuse(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    if (lane->is_late && flight_is_on(flight) && flight->has_write && flight->unsent_bytes > 0 &&
        !lane->puts_back && !locals_are_asked(lane)) {
        failover_refuse_rest(lane);
        lane_end(lane);
    }
}
