/* item_draw.h: random items of a hash, a set or a sorted set.
 *
 * Every node has to draw the same items for a write, and so do a script and its entry in the log. So the
 * numbers come from what these agree on: log time, the key, and how many items and bytes it has. A read
 * is its node's own affair, unless ONCE keeps its answer. It adds a number that each read changes.
 */
#ifndef ITEM_DRAW_H
#define ITEM_DRAW_H

#include "open_key.h"

/* Adds so many different items to the list: no more than there are. False: it is beyond the limits. */
bool item_draw_different(struct open_key *open, uint64_t count, struct item_list *list);

/* The whole of SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. */
void item_draw_command(struct command_context *context, enum collection_type type);

#endif
