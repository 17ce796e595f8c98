/* disk_space.h: what a node does when its disk runs full. See disk_space.c. */
#ifndef DISK_SPACE_H
#define DISK_SPACE_H

#include "disk_job.h"
#include "map.h"
#include "node_view.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct disk_space {
    struct map_usage usage;              /* see find_usage() */
    uint64_t usage_mark;                 /* the sum of two indexes that only rise; 0: not asked yet */
    struct storage_space log, map;       /* as the last disk job reported it */
    uint64_t log_check_ms, map_check_ms; /* when to look for room again, if there was too little */
    uint64_t log_map_bytes;
    bool log_is_short;       /* the log takes too much of log-map-size */
    bool was_over_maxmemory; /* as the log has told */
    bool checkpoint_is_full; /* the last checkpoint found no room */
    uint64_t checkpoint_ms; /* while low: no checkpoint before this, so that not each deletion gets its own */
    struct map_room room_asked; /* the map's file was extended for this much */
    bool is_counting;           /* a slice of the map is being counted ... */
    uint64_t count_ms;          /* ... since then; else when the next one is due */
    uint64_t gives_back_ms;     /* until then, what was reserved in vain goes back to the disk */
    bool log_may_shrink;        /* a checkpoint was written meanwhile */
    uint64_t log_full_ms;       /* since then a write of the log finds no room, if it does */
    uint64_t hand_over_ms;      /* no attempt to hand over before this */
};

void disk_space_start(struct replica *replica);
/* At the end of this turn leadership may go to a node that has room. Commands that make the data grow wait
 * for that. */
bool disk_space_may_hand_over(const struct replica *replica);
/* The error for a command that makes the data grow, if there is no room for it; NULL: there is room. */
const char *disk_space_refuses_growth(const struct replica *replica);
/* The same for a value of this size, which comes in pieces. */
const char *disk_space_refuses_upload(const struct replica *replica, uint64_t bytes);
/* The data is larger than the setting maxmemory allows. Unlike a lack of room, some scripts may go on. */
bool disk_space_is_over_maxmemory(const struct replica *replica);
#define ERROR_MAXMEMORY      "OOM command not allowed when used memory > 'maxmemory'."
#define ERROR_EXEC_MAXMEMORY "EXECABORT Transaction discarded because of: " ERROR_MAXMEMORY
/* How much log and data there may be until growth is refused. */
void disk_space_fill_view(const struct replica *replica, struct node_view *view);
/* Another map is the live one now. */
void disk_space_on_map_replaced(struct replica *replica);
/* Takes note of the room that a disk job found. */
void disk_space_note_log(struct replica *replica, const struct disk_job *job);
void disk_space_note_map(struct replica *replica, const struct disk_job *job);
void disk_space_on_map_job_done(struct replica *replica, const struct disk_job *job);
void disk_space_on_counted(struct replica *replica, const struct disk_job *job);
/* `written`: false if the checkpoint found no room. */
void disk_space_note_checkpoint(struct replica *replica, bool written);
void disk_space_tick(struct replica *replica);
/* When to look for room again; UINT64_MAX: there is enough. */
uint64_t disk_space_log_check_ms(const struct replica *replica);
uint64_t disk_space_map_check_ms(const struct replica *replica);
/* The log has been full for a while, so it must keep nothing for members that are behind. */
bool disk_space_needs_whole_log(const struct replica *replica);
/* The log can hardly grow until a checkpoint was written. */
bool disk_space_waits_for_checkpoint(const struct replica *replica);
/* A checkpoint is due now, because it would free the room of deleted data. */
bool disk_space_wants_checkpoint(const struct replica *replica);
uint64_t disk_space_checkpoint_ms(const struct replica *replica); /* when it will be due */
bool disk_space_may_try_checkpoint(const struct replica *replica);
uint64_t disk_space_deadline_ms(const struct replica *replica);

#endif
