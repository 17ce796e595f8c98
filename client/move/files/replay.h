/* replay.h: passes the writes of an append-only file or a primary on to kvd, in a form that kvd takes. */
#ifndef REPLAY_H
#define REPLAY_H

#include "redis_modules.h"
#include "redis_shards.h"
#include "steps.h"

struct replay {
    struct steps *steps;       /* NULL: it only checks */
    struct findings *findings; /* NULL: what does not fit ends kvcli */
    const struct shard *shard; /* NULL: it is a file */
    uint64_t database;
    bool is_in_transaction;
    bool claims_deleted; /* before Redis 7.0, XCLAIM also moves a pending entry whose entry is deleted */
    struct dialect dialect;
    /* private */
    struct wire kvd;
    struct command_list commands;
};

/* The caller sets the first fields afterwards. */
void replay_init(struct replay *replay, struct move *move);
void replay_deinit(struct replay *replay);
void replay_command(struct replay *replay, const struct argument *words, uint32_t count);

#endif
