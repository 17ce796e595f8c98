/* list_history.h: could one server have given these replies to a few commands on one list?
 *
 * Equal commands cannot be told apart in the log, so this searches for an order. A command without a reply
 * may run at any time after it was sent, or never.
 *
 * Items are the digits 1 to 9, and a list is the number that they spell: 12 has 1 at its head, and 0 is
 * empty.
 */
#ifndef LIST_HISTORY_H
#define LIST_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

enum { LIST_CALLS_MAX = 16 };

struct list_state {
    uint64_t items, pushes_count;
};

struct list_call {
    enum list_verb { LIST_PUSH, LIST_POP, LIST_READ } verb; /* RPUSH, LPOP, LRANGE */
    uint32_t item;
    enum { LIST_UNKNOWN, LIST_DONE, LIST_NOT_DONE } outcome;
    uint64_t reply;
    uint32_t after; /* a bit for each call that comes before it, if that one is LIST_DONE */
};

struct list_history {
    struct list_call calls[LIST_CALLS_MAX];
    uint32_t count;
    struct list_state end;
};

/* Returns the reply; 0 for nil. */
uint64_t list_history_run(struct list_state *state, enum list_verb verb, uint32_t item);
bool list_history_has_order(const struct list_history *history);

#endif
