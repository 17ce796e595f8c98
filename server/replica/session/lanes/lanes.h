/* lanes.h: the clients of a gateway, at its node. Each is a standalone client whose bytes come and go in
 * frames.
 */
#ifndef LANES_H
#define LANES_H

#include "node_lane.h"

/* False: the frame breaks the protocol. */
bool lanes_take_frame(struct gateway_link *link, struct frame frame);
void lanes_parse_held(struct links *links);
/* False: the request that was just parsed does not fit what the gateway has announced. */
bool lanes_expect_request(const struct node_lane *lane);
/* The request that is arriving will get an error. After a failover, a gateway takes MULTI, PING and their
 * like for accepted if a write behind them has run. So the flight ends here if that could mislead it. */
void lanes_note_refusal(struct node_lane *lane);
/* `lane` is the `connection` of its client. */
void lanes_mark_ready(struct node_lane *lane);
/* If the last request of its flight is answered, and has asked for that or was refused. */
void lanes_maybe_send_state(struct node_lane *lane);
/* Its gateway has got a key, so its lanes get tokens. */
void lanes_mark_all_ready(struct gateway_link *link);
/* Moves replies to the link's output. */
bool lanes_can_flush(const struct gateway_link *link);
void lanes_flush(struct gateway_link *link);
/* Sends FRAME_GO for the flights that have room now. */
void lanes_admit(struct replica *replica);
/* Its client was closed. */
void lanes_free(struct node_lane *lane);
void lanes_close_all(struct gateway_link *link);
/* Asserts what must hold of links, lanes and the table of gateways between two turns. */
void lanes_check(const struct replica *replica);

#endif
