/* group_delivery.h: what a group delivers to a consumer that calls XREADGROUP. */
#ifndef GROUP_DELIVERY_H
#define GROUP_DELIVERY_H

#include "stream_read.h"
#include "stream_replies.h"

#define ERROR_TRIMMED                                                                                        \
    "TRIMMED the feed does not have all changes after this position: take its last ID, read the keys "       \
    "again, "                                                                                                \
    "and go on from that ID"

/* Replies with the consumer's pending entries behind `id`, or with new ones if that is STREAM_ID_MAX. Saves
 * the stream, and returns how many they are. */
uint64_t group_delivery_run(struct open_stream *open, const struct stream_read *read, struct stream_id id,
                            struct stream_budget *budget);
/* True: the stream is a feed, and entries that this consumer would get are gone. */
bool group_delivery_has_gap(struct stream *stream, const struct stream_group *group,
                            const struct stream_wish *wish);
/* True: a consumer that waits for this key would get entries now, or an error. */
bool group_delivery_is_due(const struct command_context *cause, uint8_t database, const struct argument *key,
                           const struct stream_wish *wish);
bool group_delivery_has_consumer(const struct command_context *cause, uint8_t database,
                                 const struct argument *key, const struct stream_read *read);
/* The consumer, if it is there, has asked just now. */
void group_delivery_note_seen(const struct command_context *cause, uint8_t database,
                              const struct argument *key, const struct stream_read *read);
/* A new entry was delivered to this read, whose client never got it. The next one gets it. False: somebody
 * has claimed, read or removed it since. The caller puts the group, and saves. */
bool group_delivery_undo(struct stream *stream, struct stream_group *group, const struct stream_read *read,
                         struct stream_id id);

#endif
