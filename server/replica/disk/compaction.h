/* compaction.h: RAFT COMPACT: gives the free pages of the data file back to the disk. See compaction.c. */
#ifndef COMPACTION_H
#define COMPACTION_H

#include "disk_job.h"
#include "node_view.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum compaction_state {
    COMPACTION_NONE, /* since the start */
    COMPACTION_COPYING,
    COMPACTION_WAITING,   /* the copy is whole, and the old file is still being read */
    COMPACTION_SWITCHING, /* the map has the new file, which is being renamed */
    COMPACTION_DONE,
    COMPACTION_FAILED,
};

struct compaction {
    enum compaction_state state;
    struct map_compaction *files; /* NULL: none runs */
    uint64_t index;               /* it begins when the map on disk has this entry */
    bool is_out;                  /* a disk job is running ... */
    uint64_t step_ms;             /* ... since then; else when the next step is due */
    uint64_t begun_ms, old_disk_bytes;
    struct map_compaction_progress progress;
    struct storage_error failure; /* why it ends, or has ended, without a switch; else "" */
};

/* Begins one, unless one runs. NULL, or why it cannot. */
const char *compaction_begin(struct replica *replica);
void compaction_cancel(struct replica *replica);
/* Before the other parts give the disk their jobs for the map: the switch needs a moment without any. */
void compaction_tick(struct replica *replica);
void compaction_on_step(struct replica *replica, const struct disk_job *job);
void compaction_on_ended(struct replica *replica, const struct disk_job *job);
void compaction_fill_view(const struct replica *replica, struct node_view *view);
uint64_t compaction_deadline_ms(const struct replica *replica);

#endif
