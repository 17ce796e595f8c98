/* relay.h: what members tell each other about channels: who listens, and messages. See relay.c. */
#ifndef RELAY_H
#define RELAY_H

#include "early_news.h"
#include "relay_links.h"

/* The number of the channel's subscribers here has changed, of those behind this gateway or behind none. */
void relay_tell_interest(struct replica *replica, struct relay *relay, const struct channel *channel,
                         struct channel_gateway gateway);
/* relay_expect_gateways(), at all members. */
void relay_tell_of_lost_gateway(struct replica *replica, struct relay *relay);
/* A member whose subscribers are not known here is told of the gap later. relay_publish() does this
 * itself. */
void relay_note_message(const struct replica *replica, struct relay *relay, const struct published *message,
                        bool is_shortcut);
/* Also if it goes to nobody. These two return the change that has to be confirmed before the publisher gets
 * its answer; 0: none. */
uint64_t relay_publish(struct replica *replica, struct relay *relay, const struct published *message,
                       relay_members to);
/* A client of this node has a message in the entry `message_index`, or users have changed there. `early`: the
 * change that has told of it already (early_news.h); 0: none. */
uint64_t relay_announce_entry(struct replica *replica, struct relay *relay, uint64_t early);
/* False: publishers should wait. */
bool relay_has_room(const struct relay *relay);
bool relay_has_unsent(const struct relay *relay);

void relay_on_frame(struct replica *replica, struct relay *relay, uint64_t node_id,
                    const struct bus_channels *frame);
/* Sends, gives up who is silent, and raises relay->confirmed. `is_handed`: this node keeps up with the
 * messages that come. */
void relay_end_turn(struct replica *replica, struct relay *relay, bool is_handed);
uint64_t relay_deadline_ms(const struct relay *relay);

#endif
