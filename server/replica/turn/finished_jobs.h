/* finished_jobs.h: hands each finished disk job to the part that made it. */
#ifndef FINISHED_JOBS_H
#define FINISHED_JOBS_H

struct replica;

/* Ends a checkpoint that was written while the map was locked (page_reads.h), if it is not any more. */
void finished_jobs_catch_up(struct replica *replica);

#endif
