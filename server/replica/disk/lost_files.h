/* lost_files.h: notices that files of this node were deleted or moved while it runs. See lost_files.c. */
#ifndef LOST_FILES_H
#define LOST_FILES_H

#include "disk_job.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct lost_files {
    bool is_out;      /* the disk is asked */
    uint64_t next_ms; /* when to look again */
    uint64_t said_ms; /* when the log said it last */
};

void lost_files_start(struct replica *replica);
void lost_files_tick(struct replica *replica);
void lost_files_on_looked(struct replica *replica, const struct disk_job *job);
bool lost_files_are_lost(const struct replica *replica);
uint64_t lost_files_deadline_ms(const struct replica *replica);

#endif
