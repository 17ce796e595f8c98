/* write_cost.h: what a write costs, guessed before it runs.
 *
 * A command says what it does in one place, its row: by its flags, `cost` and `value_bytes`. The cost follows
 * from that, from its arguments, and from the sizes of its keys. Nothing here knows a command by name, and
 * nothing waits for the disk.
 */
#ifndef WRITE_COST_H
#define WRITE_COST_H

#include "command_call.h"

/* A log entry takes no more commands when they copy so much. The write buffer has its limit only between
 * entries, and a short command may copy a value of this size. */
enum { ENTRY_COPIED_BYTES_MAX = MAP_VALUE_BYTES_MAX };

/* All in bytes. The size of a key that is not in memory is unknown, so each field has its own default. */
struct write_cost {
    /* Of the elements that it names or copies. What removes a range does not count: mostly that is little of
     * a large key, and what is gone cannot be removed again. */
    uint64_t work;
    uint64_t reply;        /* of the large elements and strings that it answers without naming them */
    uint64_t copied;       /* into the write buffer, beside its own bytes */
    uint64_t largest;      /* value that it may give to a key */
    uint32_t copies_count; /* of its commands that copy whole keys, which earlier writes may yet fill */
    uint64_t disk;         /* of a checkpoint; left to the caller: write_cost_guess_pages() */
    /* Only with a budget: */
    uint64_t memory;    /* the most that it may take while it is applied. It errs on the high side */
    bool moves_much;    /* to other keys. Until it is applied, later guesses of memory would be too low */
    bool may_fail_late; /* it may work for long, only to be refused at a limit */
};

/* To guess memory takes more lookups, and a dry run if the guess is close to the limit. */
struct write_budget {
    uint64_t bytes_max;
    uint64_t pending_bytes; /* of the requests before it that are not applied yet */
    bool may_dry_run;       /* no command is half applied, so trees can be read */
};

/* False: whatever its keys hold, it takes far less than the least request-memory, and moves nothing. */
static inline bool write_cost_needs_budget(const struct command_call *call)
{
    enum { FEW_ARGUMENTS = 1024, FEW_FILTER_ARGUMENTS = 8 };
    const uint64_t flags = COMMAND_TRANSACTION | COMMAND_TAKES_TURNS | COMMAND_COPIES | COMMAND_TELLS_VALUE;
    return (call->command->flags & flags) != 0 ||
           call->count > (call->command->cost == COST_FILTER ? FEW_FILTER_ARGUMENTS : FEW_ARGUMENTS) ||
           !command_has_keys(call->command) || call->command->cost == COST_FIELDS ||
           call->command->cost == COST_DOCUMENT;
}

/* For a write that needs no budget. False: its `work` is little, and its `reply` is 0. */
static inline bool write_cost_may_be_long(const struct command_call *call)
{
    enum { FEW_ARGUMENTS = 256 };
    const uint64_t flags = call->command->flags;
    return (flags & (COMMAND_TRANSACTION | COMMAND_TAKES_TURNS | COMMAND_BLOCKS)) != 0 ||
           ((flags & COMMAND_COLLECTION) != 0 &&
            (call->count > FEW_ARGUMENTS || call->command->cost != COST_PLAIN));
}

/* `budget` may be NULL. With one, the guess ends when it is exceeded. */
struct write_cost write_cost_guess(struct map *map, const struct command_call *call,
                                   const struct write_budget *budget);

/* What a command counts for that may come to any number of elements: those that it names, all of its keys,
 * or what a dry run finds. */
enum range_guess { RANGES_IGNORED, RANGES_WHOLE, RANGES_TRIED };
enum { KEY_PAGES_BYTES = 8 * 4096 }; /* leaves of the keys and of both indexes, neighbours and branches */

/* Bytes of the pages that a checkpoint copies for it, if all its changes are scattered. */
uint64_t write_cost_guess_pages(struct map *map, const struct command_call *call, enum range_guess ranges);

/* How large the values in a reply will be, by what its keys hold now. */
struct reply_cost {
    uint64_t least; /* of whole strings */
    uint64_t most;  /* also of parts of strings, of elements, and of keys that are not in memory */
};
struct reply_cost write_cost_guess_reply(struct map *map, const struct command_call *call);

#endif
