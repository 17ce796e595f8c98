/* disk_steps.h: keeps each checkpoint so small that it fits on the disk. See disk_steps.c. */
#ifndef DISK_STEPS_H
#define DISK_STEPS_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

#define ERROR_STEP_TOO_LARGE                                                                                 \
    "OOM command not allowed: the disks have too little room to save so many changes at once. Nothing was "  \
    "carried out. Delete or change less at once, or make room on the disks"

#define ERROR_STREAM_GAPS                                                                                    \
    "OOM command not allowed: the disks are full, and a gap inside a stream takes more room than it frees. " \
    "Use XTRIM or DEL, or make room on the disks"

/* All in bytes of the map's pages. */
struct step_limits {
    uint64_t room;     /* that a checkpoint of this node may take */
    uint64_t buffered; /* no further entry is applied while the changes in memory may take more */
    uint64_t entry;    /* an entry takes no more commands beyond this */
    uint64_t command;  /* a command that may take more is refused */
    uint64_t copy;     /* of the whole map: no change of what is there can take more */
    uint64_t spare;    /* of the least room, beyond what the deletions that free room need */
};

struct disk_steps {
    struct step_limits limits;
    uint64_t limits_until_ms; /* they are found anew after this */
    uint64_t wanted_bytes;    /* that the changes in memory may take ... */
    uint64_t wanted_mark;     /* ... before this entry; 0: not known */
    uint32_t failures_count;  /* of the last checkpoints, which found no room */
    uint32_t purge_doublings; /* of the time that the next purge may cover */
    bool is_purge_cut;        /* the one in flight leaves out some of the time that has passed */
};

const struct step_limits *disk_steps_limits(const struct replica *replica);
/* What this write may take of a checkpoint. It errs on the high side; but it is 0 if the room is ample. */
uint64_t disk_steps_guess(const struct replica *replica, const struct command_call *call);
/* The error for a deletion that may take room for good, when there is none to spare. Otherwise NULL. */
const char *disk_steps_refuse_gaps(const struct replica *replica, const struct command_call *call);
/* How many scattered keys an entry may remove. */
uint64_t disk_steps_keys_max(const struct replica *replica);
/* Up to which time one purge may remove what is due. `first_ms`: the earliest expiry. */
uint64_t disk_steps_purge_until_ms(struct replica *replica, uint64_t first_ms, uint64_t now_ms);
/* What the changes in memory may take of a checkpoint. */
uint64_t disk_steps_find_wanted_bytes(const struct replica *replica);
/* A purge was applied. `wanted_before`: those bytes when it began. */
void disk_steps_note_purge(struct replica *replica, uint64_t wanted_before);
/* No entry is applied until a checkpoint has made room. `ahead_bytes`: of entries that come before it. */
bool disk_steps_hold(const struct replica *replica, uint64_t ahead_bytes);
bool disk_steps_want_checkpoint(const struct replica *replica);
/* Called once in a turn. The vitals get this node's room, and how much it lacks. */
void disk_steps_tick(struct replica *replica);
/* `written`: false if the checkpoint found no room. True also for a map that replaces the old one. */
void disk_steps_note_checkpoint(struct replica *replica, bool written);

#endif
