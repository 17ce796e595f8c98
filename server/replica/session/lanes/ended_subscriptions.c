/* ended_subscriptions.c: see ended_subscriptions.h. */
#include "ended_subscriptions.h"

#include "channels.h"
#include "logged_way.h"
#include "shortcut.h"

/* In a link's `ended_subscriptions`, by their serial numbers. */
struct ended {
    struct channel *channel;
    uint64_t serial;
};

void ended_subscriptions_note_sent(struct node_lane *lane)
{
    struct argument channels = argument_of_buffer(&lane->ended_subscriptions);
    if (channels.size == 0) {
        return;
    }
    struct ended ended = {.serial = shortcut_ask_for_receipt(lane->link)};
    while (frame_take_fixed(&channels, &ended.channel, sizeof(struct channel *))) {
        byte_buffer_append(&lane->link->ended_subscriptions, &ended, sizeof ended);
    }
    byte_buffer_deinit(&lane->ended_subscriptions);
}

static void forget_up_to(struct gateway_link *link, uint64_t serial)
{
    struct argument all = argument_of_buffer(&link->ended_subscriptions);
    struct ended ended;
    while (frame_take_fixed(&all, &ended, sizeof ended) && ended.serial <= serial) {
        channels_forget_ended(link->client->replica, ended.channel, link->is.id);
        byte_buffer_consume(&link->ended_subscriptions, sizeof ended);
    }
    byte_buffer_trim(&link->ended_subscriptions, 0);
}

void ended_subscriptions_note_receipt(struct gateway_link *link)
{
    forget_up_to(link, link->shortcut.received);
}

void ended_subscriptions_note_closed(struct gateway_link *link)
{
    if (byte_buffer_size(&link->ended_subscriptions) > 0) {
        logged_way_note_lost_gateway(link->client->replica);
        forget_up_to(link, UINT64_MAX);
    }
}
