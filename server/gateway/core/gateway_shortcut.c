/* gateway_shortcut.c: messages that come without the log (server/replica/session/lanes/shortcut.h).
 *
 * One frame has all that a flight publishes for this gateway's subscribers. So either all of them have got
 * it, or none has. A flight that may have taken the shortcut is repeated as it was, under the next number.
 */
#include "gateway_internal.h"

/* False: the bytes would be in the middle of a reply. */
static bool pass_on(struct gateway_lane *lane, struct argument bytes)
{
    if (lane->is_over) {
        return true;
    }
    if (byte_buffer_size(&lane->replies) != lane->whole_bytes) {
        return false;
    }
    lane->credit_bytes += (uint32_t)bytes.size;
    lane->narrow_bytes += lane->is_narrow ? (uint32_t)bytes.size : 0;
    if (lane->whole_bytes > 0) { /* they stay in order, but would not survive a failover */
        byte_buffer_append(&lane->replies, bytes.bytes, bytes.size);
        lane->whole_bytes += bytes.size;
        lane->messages.is_unsure = true;
    } else {
        if (byte_buffer_size(&lane->output) == 0) {
            lane->client_moved_ms = lane->gateway->now_ms;
        }
        byte_buffer_append(&lane->output, bytes.bytes, bytes.size);
    }
    lane_mark_due(lane);
    return true;
}

bool shortcut_take_messages(struct gateway *gateway, struct frame frame)
{
    struct frame_messages head;
    struct argument bytes = {0};
    struct frame part;
    if (!frame_take_fixed(&frame.body, &head, sizeof head)) {
        return false;
    }
    seen_flights_add(&gateway->seen, &head, frame.lane);
    gateway->receipt.serial = head.serial != 0 ? head.serial : gateway->receipt.serial;
    while (frame_take(&frame.body, &part)) {
        struct gateway_lane *lane = part.lane < gateway->slots_count ? gateway->slots[part.lane].lane : NULL;
        bytes = part.body.size > 0 ? part.body : bytes;
        if (lane == NULL || lane->at_node == LANE_CLOSED) {
            return false;
        }
        gateway->receipt.bytes += bytes.size;
        if (!pass_on(lane, bytes)) {
            lane_drop(lane);
        }
    }
    return frame.body.size == 0;
}

void shortcut_send_receipt(struct gateway *gateway)
{
    if (gateway->receipt.serial != gateway->last_receipt.serial ||
        gateway->receipt.bytes - gateway->last_receipt.bytes >= GATEWAY_MESSAGES_BYTES_MAX / 4) {
        frame_write(&gateway->frames, FRAME_RECEIPT, 0, &gateway->receipt, sizeof gateway->receipt);
        gateway->last_receipt = gateway->receipt;
    }
}

void shortcut_prepare_repeat(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    if (!flight_is_on(flight) || flight->stage != FLIGHT_HAS_LEFT ||
        ((flight->head.flags & FLIGHT_ONLY_PUBLISHES) == 0 && lane->repeat.count == 0)) {
        return;
    }
    lane->repeat.number = flight->head.number + 1;
    lane->repeat.count = flight->head.count - flight->answered_count;
    if (lane->repeat.number % GATEWAY_FLIGHT_TRIES == 0) {
        lane_drop(lane);
    }
}
