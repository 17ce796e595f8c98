/* early_news.h: members hear of an entry with a message while it is being committed.
 *
 * Its client is answered when all members have heard of it (relay.c). On a long link that would take a second
 * round trip. So the leader sends SOON with the entry, and members hold later messages from then on.
 *
 * The entry may never be committed. A member stops waiting when it applies an entry of a later term. And a
 * leader whose commit is late takes its word back; if the entry still comes, it is announced as any other.
 */
#ifndef EARLY_NEWS_H
#define EARLY_NEWS_H

#include "channels_codec.h"
#include "relay_links.h"

/* The entry has just been proposed. Returns the change that tells of it, for `of_entry`. */
uint64_t early_news_tell(struct replica *replica, struct relay *relay, struct raft_entry_id id);
void early_news_take(struct replica *replica, struct relay *relay, const struct channels_record *record);
/* Ends what was said or heard of entries that are lost or late. */
void early_news_follow_log(struct replica *replica, struct relay *relay);
/* An announced entry has not come in time. Later messages stop waiting for it. */
void early_news_give_up(struct relay *relay);
uint64_t early_news_deadline_ms(const struct relay *relay);

#endif
