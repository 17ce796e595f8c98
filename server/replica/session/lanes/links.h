/* links.h: the connections of gateways, at their node.
 *
 * Whenever this node cannot serve a lane or cannot tell an outcome, it closes the whole link. That is
 * always safe: the gateway attaches again, and learns every outcome from the table.
 */
#ifndef LINKS_H
#define LINKS_H

#include "lanes.h"

/* False: this node stops, or is no member. */
bool links_are_taken(const struct replica *replica);
/* The client becomes a link. It gets FRAME_ATTACHED when the log has the record. */
void links_open(struct replica_client *client, const struct gateway_record *record);
/* A request of the gateway. True: it held a password. */
bool links_take_frames(struct gateway_link *link, const struct argument *arguments, uint32_t count);
/* At the end of a turn. False: there are no links. */
bool links_flush(struct replica *replica);
/* "<cluster id> <leader or follower> <host> <port> <host> <port> ...", with the ports that this client can
 * reach. */
void links_describe_nodes(const struct replica_client *client, struct byte_buffer *text);
void links_fill_view(const struct replica *replica, struct node_view *view);

#endif
