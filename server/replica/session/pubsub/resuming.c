/* resuming.c: see resuming.h. */
#include "resuming.h"

#include "channels.h"

void resuming_begin(struct replica_client *client, struct message_place place)
{
    *client->resuming =
        (struct client_resuming){.place = place, .round_begin = UINT64_MAX, .round_end = UINT64_MAX};
}

void resuming_note_subscribed(struct replica_client *client)
{
    struct client_resuming *own = client->resuming;
    if (own->place.index == 0) {
        *own = (struct client_resuming){0};
    } else if (own->round_end == UINT64_MAX) {
        own->has_subscribed = true;
        client->replica->sessions->resuming->anybody_waits = true;
    }
}

bool resuming_awaits_round(const struct replica_client *client)
{
    const struct client_resuming *own = client->resuming;
    return own->has_subscribed && own->round_end == UINT64_MAX && !client->closing;
}

bool resuming_is_over(const struct replica_client *client)
{
    return client->replica->channels->delivery.handed >= client->resuming->round_end;
}

/* A node that has just started skips the messages of old entries (relay.h). */
static bool is_due(const struct replica *replica)
{
    const struct resuming *resuming = replica->sessions->resuming;
    const struct channels *channels = replica->channels;
    return resuming->anybody_waits && channels->delivery.handed >= resuming->round_end &&
           channels->relay.confirmed != 0 && channels->delivery.applied_index >= channels->relay.old_index;
}

uint32_t resuming_maybe_begin_round(struct replica *replica)
{
    struct resuming *resuming = replica->sessions->resuming;
    const struct channels *channels = replica->channels;
    const uint64_t begin = channels->delivery.added;
    struct message_place first = {UINT64_MAX, 0};
    uint32_t closed_count = 0;
    if (!is_due(replica)) {
        return 0;
    }
    FOR_EACH_CLIENT (client, replica) {
        const struct message_place place = client->resuming->place;
        if (resuming_awaits_round(client) && message_place_is_before(place, channels->kept.first)) {
            client_cut_off(replica, client);
            closed_count++;
        } else if (resuming_awaits_round(client) && message_place_is_before(place, first)) {
            first = place;
        }
    }
    channels_repeat_kept(replica, first);
    resuming->anybody_waits = false;
    resuming->round_end = channels->delivery.added;
    FOR_EACH_CLIENT (client, replica) {
        if (resuming_awaits_round(client)) {
            client->resuming->round_begin = begin;
            client->resuming->round_end = resuming->round_end;
        }
    }
    replica_wake(replica);
    return closed_count;
}

const struct feature resuming_feature = {
    .node_bytes = sizeof(struct resuming),
    .client_bytes = sizeof(struct client_resuming),
    .is_busy = is_due,
};
