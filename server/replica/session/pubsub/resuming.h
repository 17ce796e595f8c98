/* resuming.h: a subscriber behind a gateway goes on at this node where it has stopped at another one.
 *
 * It gets nothing while its subscriptions are made again. Then the kept messages (kept_messages.h) go through
 * the delivery once more, in one *round* for all who wait, and new messages follow them. The gateway drops
 * what it has already passed on. A subscriber whose messages are not all kept is disconnected.
 */
#ifndef RESUMING_H
#define RESUMING_H

#include "client.h"

struct resuming {
    bool anybody_waits; /* for a round */
    uint64_t round_end; /* of the last one */
};

/* {0}: it does not resume. */
struct client_resuming {
    struct message_place place;
    /* The serial numbers of its round in the delivery. UINT64_MAX: it has none yet. */
    uint64_t round_begin, round_end;
    bool has_subscribed;
};

/* Before its subscriptions are made. Index 0: it has missed nothing, and only waits for the next call. */
void resuming_begin(struct replica_client *client, struct message_place place);
/* They are made. */
void resuming_note_subscribed(struct replica_client *client);
/* Its next request waits meanwhile. */
bool resuming_awaits_round(const struct replica_client *client);
bool resuming_is_over(const struct replica_client *client);
/* Begins a round if one is due. Returns how many subscribers had to be disconnected. */
uint32_t resuming_maybe_begin_round(struct replica *replica);

static inline bool resuming_takes(const struct client_resuming *own, const struct handout *handout)
{
    return handout->source < FROM_KEPT
               ? handout->serial >= own->round_end
               : handout->serial >= own->round_begin && handout->serial < own->round_end &&
                     !message_place_is_before(handout->last, own->place);
}

#endif
