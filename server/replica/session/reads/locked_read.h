/* locked_read.h: a read that waits for its pages in the middle of its lookups, as a task. Meanwhile the map
 * is locked (task.h): other reads go on, and writes wait. There is one such read at a time. */
#ifndef LOCKED_READ_H
#define LOCKED_READ_H

#include "read_run.h"

bool locked_read_may_begin(const struct replica *replica);
/* Runs it as far as it gets. `draws`: those of its earlier tries; NULL: it has had none. */
void locked_read_begin(struct replica *replica, struct reader reader, const uint64_t *draws);
void locked_read_go_on(struct replica *replica);   /* once in a turn */
void locked_read_abandon(struct replica *replica); /* its client gets an error */

#endif
