/* apply_command.h: runs one command of the entry that is being applied, and answers its client. */
#ifndef APPLY_COMMAND_H
#define APPLY_COMMAND_H

#include "application.h"
#include "replica_state.h"

static inline uint64_t apply_turn_work(const struct replica *replica)
{
    const uint64_t work = replica->options.apply_work_per_turn;
    return work == 0 ? APPLY_WORK_PER_TURN : work;
}

static inline bool apply_has_time(const struct replica *replica)
{
    return map_work_bytes(replica->map) < replica->application->work_end;
}

/* `number`: the command's place in the entry; 0 for a read. False: it has met damage, and has no reply. */
bool apply_command(struct replica *replica, const struct command_call *call, struct requester requester,
                   uint32_t number, bool is_read);

#endif
