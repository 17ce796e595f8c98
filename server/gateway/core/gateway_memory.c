/* gateway_memory.c: keeps the gateway within client-memory.
 *
 * A request or reply is passed on only when it is whole. Many large ones at a time would each stop halfway,
 * and fill the memory. So when a third of it is used, they wait in a line, and come in one after the other.
 * Small ones never wait. Only a client that holds memory and does nothing is disconnected, or one that takes
 * too much alone.
 */
#include "gateway_internal.h"

enum {
    LARGE_REQUEST_BYTES = 64 * 1024,
    WINDOW_PARTS = 8,    /* of the memory: for replies that may come without asking */
    IDLE_MS_MAX = 250,   /* then the next one in the line has its turn */
    STUCK_MS_MAX = 2000, /* that a line waits for memory */
    LOOK_MS = 10,
};

static bool is_tight(const struct gateway *gateway)
{
    return gateway->numbers.memory_bytes + gateway->promised_bytes > gateway->options.memory_bytes_max / 3;
}

/* Its size is not known yet. It may take the other half. */
static bool has_room_for_one(const struct gateway *gateway)
{
    return gateway->numbers.memory_bytes < gateway->options.memory_bytes_max / 2;
}

bool memory_has_window(const struct gateway *gateway)
{
    return gateway->promised_bytes < gateway->options.memory_bytes_max / WINDOW_PARTS;
}

/* ---- the lines ---- */

bool memory_admits(struct gateway_lane *lane, enum memory_line kind)
{
    struct line_of_lanes *line = &lane->gateway->lines[kind];
    const bool is_large = kind == LINE_OF_REPLIES
                              ? byte_buffer_size(&lane->replies) >= GATEWAY_NARROW_BYTES / 2
                              : byte_buffer_size(&lane->input) >= LARGE_REQUEST_BYTES;
    if (!is_large || line->first == lane || !is_tight(lane->gateway)) {
        lane_leave_line(lane, kind);
        return true;
    }
    if (!lane->is_in_line[kind]) {
        line->turn_ms =
            line->first == NULL && TAILQ_EMPTY(&line->waiting) ? lane->gateway->now_ms : line->turn_ms;
        lane->is_in_line[kind] = true;
        TAILQ_INSERT_TAIL(&line->waiting, lane, of_line[kind]);
    }
    return false;
}

/* ---- clients that take too much ---- */

/* It reads nothing, or has stopped within a request. */
static bool is_stuck(const struct gateway_lane *lane)
{
    const bool owes_input = byte_buffer_size(&lane->input) >= LARGE_REQUEST_BYTES &&
                            !flight_is_on(&lane->flight) && !lane->is_in_line[LINE_OF_REQUESTS];
    return lane->gateway->now_ms - lane->client_moved_ms >= STUCK_MS_MAX &&
           (owes_input || byte_buffer_size(&lane->output) > 0);
}

/* False: there is none. */
static bool drop_largest(struct gateway *gateway, bool only_stuck)
{
    struct gateway_lane *largest = NULL;
    FOR_EACH_LANE (lane, gateway) {
        if ((!only_stuck || is_stuck(lane)) &&
            (largest == NULL || lane->counted_bytes > largest->counted_bytes)) {
            largest = lane;
        }
    }
    if (largest == NULL) {
        return false;
    }
    gateway->io.log(gateway->io.context, true, "client-dropped", NULL,
                    only_stuck ? "others wait for client-memory, and it has stopped reading or sending"
                               : "client-memory is full, and it took the most");
    lane_drop(largest);
    byte_buffer_deinit(&largest->output);
    lane_count_memory(largest);
    return true;
}

void memory_enforce(struct gateway *gateway)
{
    if (gateway->numbers.memory_bytes > gateway->options.memory_bytes_max) {
        (void)drop_largest(gateway, false);
    }
}

/* ---- the turn ---- */

static bool can_go_on(const struct gateway *gateway, const struct line_of_lanes *line)
{
    return !is_tight(gateway) || (line->first == NULL && (has_room_for_one(gateway) ||
                                                          gateway->now_ms - line->turn_ms >= STUCK_MS_MAX));
}

static void move_line(struct gateway *gateway, enum memory_line kind)
{
    struct line_of_lanes *line = &gateway->lines[kind];
    if (line->first != NULL && gateway->now_ms - line->first->arrival_ms >= IDLE_MS_MAX) {
        lane_end_turn(line->first);
    }
    while (!TAILQ_EMPTY(&line->waiting) && can_go_on(gateway, line)) {
        struct gateway_lane *next = TAILQ_FIRST(&line->waiting);
        if (!has_room_for_one(gateway) && drop_largest(gateway, true)) {
            continue;
        }
        lane_leave_line(next, kind);
        lane_mark_due(next);
        if (is_tight(gateway)) {
            line->first = next;
            next->arrival_ms = next->client_moved_ms = gateway->now_ms;
        }
    }
}

void memory_tick(struct gateway *gateway)
{
    move_line(gateway, LINE_OF_REPLIES);
    move_line(gateway, LINE_OF_REQUESTS);
}

uint64_t memory_deadline_ms(const struct gateway *gateway)
{
    uint64_t due_ms = UINT64_MAX;
    for (const struct line_of_lanes *line = gateway->lines; line < gateway->lines + MEMORY_LINES; line++) {
        if (!TAILQ_EMPTY(&line->waiting)) {
            due_ms = due_ms == gateway->now_ms || can_go_on(gateway, line) ? gateway->now_ms
                                                                           : gateway->now_ms + LOOK_MS;
        }
    }
    return due_ms;
}
