/* item_draw.h: random items of a hash, a set or a sorted set.
 *
 * Every node has to draw the same items for a write, and so do a script and its entry in the log. So the
 * numbers come from what these agree on: log time, the key, how many items and bytes it has, a seed, and how
 * many draws the seed has had. The last two count since COMMAND_RULES_VERSION_OF_DRAWS. Without them, a
 * member that is put back at once is drawn again.
 *
 * The seed is the map's digest before the entry. A script does not know that, for the scripts before it may
 * leave in an entry of their own while it runs. So it gets a seed from the leader, which goes into the log.
 *
 * A read is its node's own affair, unless ONCE keeps its answer. It adds a number that each read changes.
 */
#ifndef ITEM_DRAW_H
#define ITEM_DRAW_H

#include "open_key.h"

/* Adds so many different items to the list: no more than there are. False: it is beyond the limits. */
bool item_draw_different(struct open_key *open, uint64_t count, struct item_list *list);

/* The whole of SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. */
void item_draw_command(struct command_context *context, enum collection_type type);

/* COMMAND_OPCODE_SEED */
void item_draw_take_seed(struct command_context *context);

#endif
