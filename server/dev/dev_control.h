/* dev_control.h: how orders reach `kvd dev`: from its terminal, or by a Unix socket from `kvd dev ORDER`.
 *
 * On the socket, an order is one line. The reply is the exit code as one digit, and then text. Only root and
 * the user who runs the cluster are served.
 */
#ifndef DEV_CONTROL_H
#define DEV_CONTROL_H

#include "dev_orders.h"

#include <sys/queue.h>

struct dev_control {
    struct dev_story *story;
    struct event *listener, *terminal;
    bool reads_terminal;             /* on standard input */
    char typed[DEV_ORDER_BYTES_MAX]; /* an order from there that has to wait; "": none */
    LIST_HEAD(, dev_caller) callers;
    bool wants_stop;
};

void dev_control_init(struct dev_control *control, struct dev_story *story, bool reads_terminal);
void dev_control_deinit(struct dev_control *control);
/* After each turn of the loop: it tries the orders that wait. */
void dev_control_follow(struct dev_control *control);

/* `kvd dev ORDER`. Returns its exit code. */
int dev_control_send(const struct dev_options *options);

#endif
