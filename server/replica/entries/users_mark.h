/* users_mark.h: which users a command was judged by.
 *
 * Whether a client may do something is judged when its command begins, by the users of this node's map. That
 * has to be true for the place where the command stands in the log, too:
 * - The leader lets no clients' commands leave while its log may hold a change of users that it has not
 *   applied (sealing_propose()).
 * - When a node applies a change, what has not left is given back, and judged anew (batch_judge_anew()).
 * - Commands that travel to the leader name the users that they were judged by, and the leader takes them
 *   only if its own are the same. So when their node applies a change, those of which nothing was heard are
 *   in no log, and are judged anew (forwarding_judge_anew()).
 *
 * A pause or a setting for all nodes (shared_row.h) decides who may do what, too. It counts as a change of
 * users here.
 */
#ifndef USERS_MARK_H
#define USERS_MARK_H

#include "bus_message.h"

#include <stdbool.h>

struct replica;

/* The users of this node's map. They are the same on nodes that have the same mark. */
struct bus_users_mark users_mark(const struct replica *replica);
bool users_mark_is(struct bus_users_mark mark, struct bus_users_mark other);

#endif
