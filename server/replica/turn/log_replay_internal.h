/* log_replay_internal.h: for log_salvage.c, which looks at the state between two entries. */
#ifndef LOG_REPLAY_INTERNAL_H
#define LOG_REPLAY_INTERNAL_H

#include "look_ahead.h"
#include "replica.h"

struct log_replay {
    struct replica *replica;
    enum replica_exit stopped_with;
    struct raft_entry expected[LOOK_AHEAD_COMMANDS]; /* see `given` of struct look_ahead */
};

#endif
