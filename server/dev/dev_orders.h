/* dev_orders.h: what a person or a script can tell a running `kvd dev`, such as "kill leader". */
#ifndef DEV_ORDERS_H
#define DEV_ORDERS_H

#include "dev_story.h"

/* The first three are the exit codes of `kvd dev ORDER`. */
enum dev_outcome { DEV_DONE, DEV_REFUSED, DEV_MISSPELLED, DEV_NOT_YET, DEV_WANTS_STOP };

enum { DEV_ORDER_BYTES_MAX = 256 };

/* Writes its reply, in whole lines. DEV_NOT_YET: it has done nothing, so give it again later. */
enum dev_outcome dev_orders_run(struct dev_story *story, const char *line, FILE *reply);
/* It is an order, whatever a cluster would say to it. Otherwise it writes why not. */
bool dev_orders_check(const char *line, FILE *reply);
void dev_orders_print_help(FILE *to);

#endif
