/* gateway_input.c: the unanswered requests of a lane: when they have come, and a cursor to look at them. */
#include "gateway_internal.h"

#include <string.h>

static struct arrival arrival_at(const struct gateway_lane *lane, size_t place)
{
    struct arrival arrival;
    memcpy(&arrival, byte_buffer_front(&lane->order.arrivals) + place * sizeof arrival, sizeof arrival);
    return arrival;
}

/* The place of the one that has completed the first `size` bytes of its input. */
static size_t find_arrival(const struct gateway_lane *lane, size_t size)
{
    size_t low = 0, high = byte_buffer_size(&lane->order.arrivals) / sizeof(struct arrival);
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (arrival_at(lane, middle).received_bytes + byte_buffer_size(&lane->input) <
            lane->order.received_bytes + size) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct arrival input_arrival(const struct gateway_lane *lane, size_t size)
{
    return arrival_at(lane, find_arrival(lane, size));
}

void input_drop_old_arrivals(struct gateway_lane *lane)
{
    byte_buffer_consume(&lane->order.arrivals, find_arrival(lane, 1) * sizeof(struct arrival));
}

struct input_cursor input_begin(const struct gateway_lane *lane)
{
    return (struct input_cursor){.at = lane->order.received_bytes - byte_buffer_size(&lane->input),
                                 .mode = lane->mode};
}

bool input_next(struct gateway_lane *lane, struct input_cursor *cursor, struct command_call *call,
                unsigned *traits)
{
    const uint64_t end = lane->order.received_bytes;
    const size_t size = end - cursor->at;
    assert(size <= byte_buffer_size(&lane->input));
    struct argument rest = {byte_buffer_front(&lane->input) + (byte_buffer_size(&lane->input) - size), size};
    if (cursor->lacking_end == end || !request_traits_try_parse(&lane->gateway->parser, &rest, call)) {
        cursor->lacking_end = end;
        return false;
    }
    cursor->at = end - rest.size;
    *traits = request_traits_find(&cursor->mode, call);
    return true;
}
