/* gateway_locals.c: completes a transaction that has run, and whose node was lost before it answered.
 *
 * Only the node with the connection runs local commands, such as INFO, WAIT and CLIENT SETNAME. The reply
 * that the other nodes keep has an error in their places. So the gateway holds that reply back, and sends the
 * transaction to the next node with nothing but these commands. They touch no data, so they may run twice.
 * Their answers take the places of the errors.
 */
#include "commands_databases.h"
#include "gateway_internal.h"
#include "number_parse.h"
#include "transaction_rows.h"

#include <assert.h>
#include <string.h>

/* Takes a whole reply from the front of `bytes`. Empty: there is none. */
static struct argument take_reply(struct argument *bytes)
{
    struct argument reply = {bytes->bytes, 0};
    if (reply_scanner_feed(&(struct reply_scanner){0}, *bytes, &reply.size) == REPLY_SCAN_WHOLE) {
        *bytes = (struct argument){bytes->bytes + reply.size, bytes->size - reply.size};
    }
    return reply;
}

/* Takes the first line of an array. False: `reply` is not one with so many items. */
static bool take_head(struct argument *reply, size_t count)
{
    const uint8_t *end = reply->size > 0 ? memchr(reply->bytes, '\r', reply->size) : NULL;
    uint64_t number;
    if (end == NULL || reply->bytes[0] != '*' || (size_t)(end - reply->bytes) + 2 > reply->size ||
        !number_parse_uint64(reply->bytes + 1, (size_t)(end - reply->bytes) - 1, &number) ||
        number != count) {
        return false;
    }
    *reply = (struct argument){end + 2, reply->size - (size_t)(end + 2 - reply->bytes)};
    return true;
}

struct selected {
    struct byte_buffer requests, is_asked; /* as `prepared` and `is_asked` of the lane */
    uint32_t count;
};

/* False: a command changes the form of the replies behind it, as HELLO and SUBSCRIBE do. */
static bool select_requests(struct gateway_lane *lane, struct selected *selected)
{
    bool is_inside = false;
    for (struct argument rest = argument_of_buffer(&lane->prepared); rest.size > 0;) {
        const uint8_t *begin = rest.bytes;
        const struct command_call call = request_traits_parse(&lane->gateway->parser, &rest);
        if (call.command == NULL || (call.command->flags & (COMMAND_NO_AUTH | COMMAND_SUBSCRIBES)) != 0) {
            return false;
        }
        const bool is_multi = call.command->opcode == OPCODE_multi;
        const bool is_asked =
            is_inside && (request_needs_its_node(&call) || command_selects(&call, &(struct selection){0}));
        if (is_inside) {
            byte_buffer_append(&selected->is_asked, &is_asked, sizeof is_asked);
        }
        if (is_multi || is_asked) {
            byte_buffer_append(&selected->requests, begin, (size_t)(rest.bytes - begin));
            selected->count++;
        }
        is_inside |= is_multi;
    }
    return is_inside;
}

bool locals_begin(struct gateway_lane *lane, struct argument kept)
{
    const unsigned traits = flight_next_traits(&lane->flight);
    struct selected selected = {0};
    struct argument items = kept;
    assert(!locals_are_asked(lane));
    const bool begins =
        (traits & (REQUEST_HAS_LOCALS | REQUEST_IS_SILENT | REQUEST_IS_NOT_REPEATED)) == REQUEST_HAS_LOCALS &&
        select_requests(lane, &selected) && take_head(&items, byte_buffer_size(&selected.is_asked));
    if (begins) {
        assert(lane->flight.answered_count + 1 == lane->flight.head.count);
        lane_state_end_exec(lane, false);
        byte_buffer_append(&lane->kept_exec, kept.bytes, kept.size);
        byte_buffer_move(&lane->is_asked, &selected.is_asked);
        byte_buffer_deinit(&lane->prepared);
        byte_buffer_move(&lane->prepared, &selected.requests);
        lane->prepared_count = selected.count;
    }
    byte_buffer_deinit(&selected.requests);
    byte_buffer_deinit(&selected.is_asked);
    return begins;
}

/* An answer that is kept stays: the node of the connection made it at the right time. */
static bool merge(const struct gateway_lane *lane, struct argument answers, struct byte_buffer *to)
{
    const size_t count = byte_buffer_size(&lane->is_asked);
    struct argument items = argument_of_buffer(&lane->kept_exec);
    if (!take_head(&answers, lane->prepared_count - 1) || !take_head(&items, count)) {
        return false;
    }
    reply_array(&(struct reply){to, 2}, count);
    for (size_t i = 0; i < count; i++) {
        const struct argument item = take_reply(&items);
        const struct argument answer =
            byte_buffer_front(&lane->is_asked)[i] != 0 ? take_reply(&answers) : item;
        if (item.size == 0 || answer.size == 0) {
            return false;
        }
        const struct argument *better = item.bytes[0] == '-' ? &answer : &item;
        byte_buffer_append(to, better->bytes, better->size);
    }
    return true;
}

bool locals_complete(struct gateway_lane *lane)
{
    struct argument rest = {byte_buffer_front(&lane->replies), lane->whole_bytes};
    struct byte_buffer whole = {0};
    bool is_merged = false;
    assert(locals_are_asked(lane));
    for (struct argument reply; (reply = take_reply(&rest)).size > 0;) {
        if (is_merged || reply.bytes[0] == '>') { /* a message */
            byte_buffer_append(&whole, reply.bytes, reply.size);
        } else if (merge(lane, reply, &whole)) {
            is_merged = true;
        } else {
            break;
        }
    }
    if (is_merged) {
        byte_buffer_move(&lane->output, &whole);
        byte_buffer_consume(&lane->replies, lane->whole_bytes);
        lane->whole_bytes = 0;
        byte_buffer_deinit(&lane->kept_exec);
        byte_buffer_deinit(&lane->is_asked);
    }
    byte_buffer_deinit(&whole);
    return is_merged;
}
