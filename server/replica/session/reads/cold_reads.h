/* cold_reads.h: reads whose pages are not in memory. See cold_reads.c. */
#ifndef COLD_READS_H
#define COLD_READS_H

#include "read_run.h"

/* Runs a read whose turn it is. False: it waits, and is tried again when cold_reads_wait() is false. */
bool cold_reads_try(struct replica *replica, struct reader *reader);
/* For a reader that has `cold`. */
bool cold_reads_wait(const struct replica *replica, const struct reader *reader);
/* The reader is not tried again. */
void cold_reads_forget(struct replica *replica, struct reader *reader);

#endif
