/* shortcut.h: messages between the gateways of one node need no log.
 *
 * A flight that only publishes goes straight to the gateways of its subscribers, in one frame for each. Its
 * requests run when those gateways have sent a receipt, and then send nothing more. So a message that is
 * acknowledged needs no node any longer.
 *
 * Without a receipt in time, the flight goes through the log like any other. So does one that its gateway
 * repeats after a failover. Gateways drop these second copies (server/gateway/core/gateway_shortcut.c).
 */
#ifndef SHORTCUT_H
#define SHORTCUT_H

#include "node_lane.h"

/* The lane's input is a whole flight with FLIGHT_ONLY_PUBLISHES. True: it waits for receipts, and then comes
 * into the list `held`. False: it can be parsed now. */
bool shortcut_holds(struct node_lane *lane);
/* Its flight is answered, or its client closed. */
void shortcut_forget(struct node_lane *lane);
/* Returns its serial number. When it comes, the gateway has all that is in the link's output now. */
uint64_t shortcut_ask_for_receipt(struct gateway_link *link);
/* A FRAME_RECEIPT. False: it is broken. */
bool shortcut_take_receipt(struct gateway_link *link, struct argument body);
void shortcut_note_closed(struct gateway_link *link);
void shortcut_tick(struct replica *replica);
uint64_t shortcut_deadline_ms(const struct replica *replica);
void shortcut_deinit(struct replica *replica);

#endif
