/* gateway_polls.c: which earlier flights may have the reply to a worker that polls.
 *
 * Repeated polls are not in the log (server/replica/session/blocking/polling.h). A node names the present
 * flight when it claims an item. But a move that cannot be undone is claimed without its node, so its reply
 * is kept for a flight that has timed out.
 */
#include "gateway_internal.h"
#include "storage_hash.h"

#include <string.h>

/* Of the first unanswered request. Never 0. */
static uint64_t hash_request(const struct gateway_lane *lane)
{
    const struct flight_request *request = &lane->flight.requests[lane->flight.answered_count];
    return storage_hash_key(0, byte_buffer_front(&lane->input), request->size) | 1;
}

static bool has_nil(const struct gateway_lane *lane)
{
    const char *nil = lane->state.protocol == 3 ? "_\r\n" : "*-1\r\n";
    return lane->whole_bytes == strlen(nil) &&
           memcmp(byte_buffer_front(&lane->replies), nil, strlen(nil)) == 0;
}

void polls_note_reply(struct gateway_lane *lane)
{
    const bool has_timed_out = lane->flight.head.count == 1 && flight_blocks(&lane->flight) && has_nil(lane);
    const uint64_t hash = has_timed_out ? hash_request(lane) : 0;
    if (hash != lane->poll.hash) {
        lane->poll = (struct lane_poll){hash, lane->flight.head.number};
    }
}

bool polls_go_on_since(const struct gateway_lane *lane, uint64_t flight)
{
    return (flight_next_traits(&lane->flight) & REQUEST_BLOCKS) != 0 && flight >= lane->poll.first_flight &&
           hash_request(lane) == lane->poll.hash;
}
