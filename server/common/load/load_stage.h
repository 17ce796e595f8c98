/* load_stage.h: the stages of a request that are timed. Reports have them in this order, so new ones go
 * last. */
#ifndef LOAD_STAGE_H
#define LOAD_STAGE_H

enum load_stage {
    STAGE_WRITE_QUEUE, /* a write, from its arrival until it begins */
    STAGE_BATCH,       /* at the leader: from an entry's first command until it is proposed */
    STAGE_SYNC,        /* a write of entries to the log */
    STAGE_NETWORK,     /* a round trip to the leader */
    STAGE_APPLY,       /* one turn's committed entries */
    STAGE_READ_QUEUE,
    STAGE_READ_INDEX, /* a round that confirms the leader */
    STAGE_COLD_READ,  /* the disk reads pages that commands wait for */
    STAGE_SCRIPT,     /* a script, behind which writes and other scripts wait */
    STAGE_CHECKPOINT, /* committed entries wait for one */
    STAGES_COUNT,
};

static inline const char *load_stage_name(enum load_stage stage)
{
    static const char *const NAMES[STAGES_COUNT] = {"write_queue", "batch",      "sync",       "network",
                                                    "apply",       "read_queue", "read_index", "cold_read",
                                                    "script",      "checkpoint"};

    return NAMES[stage];
}

#endif
