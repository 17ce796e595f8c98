/* steps.h: writes commands in transactions of about 1 MiB. One is in flight while the next is built.
 *
 * In kvd each is a step of IMPORT, and counts exactly once through any failure. Its producer *marks* places
 * from which it can repeat its commands. After a restart it begins at `position.place`, and the commands that
 * are done already are dropped here.
 *
 * In Redis, and for a pull, `source` is NULL: there are no positions. After a break, the caller copies
 * everything again.
 */
#ifndef STEPS_H
#define STEPS_H

#include "positions.h"

struct step {
    struct byte_buffer requests;
    struct step_command *commands;
    uint32_t count, capacity;
    struct position end;
};

struct steps {
    struct wire wire;
    const char *source;
    struct position position;           /* after the last command */
    struct words words;                 /* the command that is being built */
    bool is_in_transaction;             /* of the source: a step ends here only if it has to */
    uint64_t sent_count;                /* of commands to Redis */
    bool keeps_references;              /* the target knows XCLAIM ... KEEPREF */
    bool takes_tokens;                  /* the target knows XADD IDMP */
    uint64_t token_seconds, tokens_max; /* what its streams begin with; 0: unknown */
    struct byte_buffer named_streams;   /* for key_tokens.c */
    /* private */
    bool has_told_of_claims;
    uint64_t dropped_until;
    uint64_t database_max; /* that Redis is known to have */
    char stored[POSITION_TEXT_BYTES], sent[POSITION_TEXT_BYTES];
    struct step built, flying;
    uint64_t replies_count; /* 0: nothing is in flight */
};

/* Takes the source over: another kvcli that writes to it will stop. */
void steps_init(struct steps *steps, struct move *move, const char *source);
/* Opens the wire to kvd. With a source, steps_init() does it. */
void steps_reach_kvd(struct steps *steps);
void steps_mark(struct steps *steps, enum position_phase phase, uint64_t offset, uint64_t database);
/* Some commands after this mark were done by an earlier kvcli. */
static inline bool steps_are_resuming(const struct steps *steps)
{
    return steps->dropped_until > 0;
}

/* Both add steps->words. Formats are those of words.h. */
void steps_add_words(struct steps *steps, uint64_t database);
void steps_add(struct steps *steps, uint64_t database, const char *format, ...) MOVE_FORMAT(3);
/* In place of a command that is not needed now, but may be after a restart. */
static inline void steps_add_nothing(struct steps *steps)
{
    steps->position.place.done_count++;
}
/* It does not count for the position, so it must be harmless to repeat. */
void steps_delete(struct steps *steps, uint64_t database, struct argument key);
/* Runs steps->words between two steps; it may run twice. For FUNCTION and SCRIPT. */
const struct answer *steps_run_alone(struct steps *steps);
/* Returns when everything is stored, with the position. The caller may then use the wire. */
void steps_finish(struct steps *steps);

#endif
