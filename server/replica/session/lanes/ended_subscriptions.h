/* ended_subscriptions.h: a subscription's messages go through the log until its gateway knows of its end.
 *
 * The reply to UNSUBSCRIBE may be lost in a failover, and so may a FRAME_CLOSE. The gateway then makes the
 * subscription again, and gets the log's messages since its last one. Any that took another way would be
 * missing among these.
 *
 * So the node asks for a receipt behind that reply or frame (shortcut.h). Until it comes, the channel keeps
 * an interest that counts no receiver (channel_table.h).
 */
#ifndef ENDED_SUBSCRIPTIONS_H
#define ENDED_SUBSCRIPTIONS_H

#include "node_lane.h"

/* The replies or the FRAME_CLOSE for this lane's ended subscriptions have been written to the link. */
void ended_subscriptions_note_sent(struct node_lane *lane);
/* Forgets those for which a receipt has come. */
void ended_subscriptions_note_receipt(struct gateway_link *link);
/* After its lanes have ended. */
void ended_subscriptions_note_closed(struct gateway_link *link);

#endif
