/* gateway_messages.c: a subscriber gets each message of the log once, also through a failover.
 *
 * A lane remembers the place of the last message that it has passed on. The next node sends the messages
 * again from there (server/replica/session/pubsub/resuming.h). One message may come by several subscriptions,
 * so the lane also remembers by which ones it has come.
 */
#include "gateway_internal.h"

#include <string.h>

static void move_to(struct lane_messages *messages, struct message_place place)
{
    if (message_place_is_before(messages->place, place)) {
        messages->place = place;
        byte_buffer_consume(&messages->passed, byte_buffer_size(&messages->passed));
    }
}

void messages_take_note(struct gateway_lane *lane, struct argument note)
{
    struct lane_messages *messages = &lane->messages;
    memcpy(&messages->next, note.bytes + 1, sizeof messages->next);
    if (messages->next.subscription == 0) {
        messages->is_unsure |= lane->whole_bytes > 0;
        move_to(messages, messages->next.stamp.place);
    }
}

static bool has_passed(const struct lane_messages *messages, uint32_t subscription)
{
    for (size_t at = 0; at < byte_buffer_size(&messages->passed); at += sizeof subscription) {
        if (memcmp(byte_buffer_front(&messages->passed) + at, &subscription, sizeof subscription) == 0) {
            return true;
        }
    }
    return false;
}

bool messages_is_new(struct gateway_lane *lane)
{
    struct lane_messages *messages = &lane->messages;
    const struct place_note note = messages->next;
    messages->next.subscription = 0;
    if (message_place_is_before(note.stamp.place, messages->place)) {
        return false;
    }
    if (message_place_is_before(messages->place, note.stamp.place)) {
        move_to(messages, note.stamp.place);
        messages->may_repeat = false;
    } else if (messages->may_repeat && has_passed(messages, note.subscription)) {
        return false;
    }
    byte_buffer_append(&messages->passed, &(uint32_t){note.subscription}, sizeof(uint32_t));
    messages->is_unsure |= lane->whole_bytes > 0;
    return !seen_flights_has(&lane->gateway->seen, note.stamp.flight);
}

bool messages_take_place(struct gateway *gateway, struct argument body)
{
    struct message_place place;
    uint16_t number;
    if (!frame_take_fixed(&body, &place, sizeof place)) {
        return false;
    }
    while (frame_take_fixed(&body, &number, sizeof number)) {
        if (number < gateway->slots_count && gateway->slots[number].lane != NULL) {
            gateway->slots[number].lane->messages.is_behind = true;
        }
    }
    FOR_EACH_LANE (lane, gateway) {
        struct lane_messages *messages = &lane->messages;
        if (!messages->is_behind && messages->place.index != 0 && messages->lost_ms == 0 &&
            byte_buffer_size(&lane->replies) == 0) {
            move_to(messages, place);
        }
        messages->is_behind = false;
    }
    return true;
}

void messages_forget(struct gateway_lane *lane)
{
    byte_buffer_deinit(&lane->messages.passed);
    lane->messages = (struct lane_messages){0};
}

void messages_begin_failover(struct gateway_lane *lane)
{
    struct lane_messages *messages = &lane->messages;
    if (lane->subscriptions.by_name.count == 0 || subscription_set_only_invalidates(&lane->subscriptions)) {
        messages_forget(lane);
    } else if (messages->place.index != 0) {
        lane->has_lost_state |= messages->is_unsure;
        messages->next.subscription = 0;
        messages->may_repeat = true;
        messages->lost_ms = messages->lost_ms != 0 ? messages->lost_ms : lane->gateway->linked_ms;
    }
}

bool messages_are_lost(const struct gateway_lane *lane)
{
    return lane->messages.lost_ms != 0 && lane->gateway->now_ms - lane->messages.lost_ms > MESSAGES_RESUME_MS;
}

void messages_note_loss(struct gateway_lane *lane)
{
    if (messages_are_lost(lane)) {
        messages_forget(lane);
        lane->has_missed_messages = true;
    }
}
