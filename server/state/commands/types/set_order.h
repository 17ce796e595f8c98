/* set_order.h: the order in which members of a set are answered.
 *
 * Redis keeps a small set of integers sorted, and applications have come to rely on it.
 */
#ifndef SET_ORDER_H
#define SET_ORDER_H

#include "node_bytes.h"

enum { SET_ORDER_MEMBERS_MAX = 512 };

/* Sorts them by their value if all are integers, and they are not too many. */
void set_order_sort(struct item *members, size_t count);

#endif
