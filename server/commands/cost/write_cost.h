/* write_cost.h: the most memory that a write may take when applied, guessed before it goes into the log.
 *
 * The guess is quick, and errs on the high side. It goes by the sizes that the keys have in this map, and
 * never waits for the disk: a key that is not in memory may have any size.
 */
#ifndef WRITE_COST_H
#define WRITE_COST_H

#include "command_call.h"

struct write_cost {
    bool may_exceed;
    /* It may give a large value to another key. Until it is applied, later guesses would be too low. */
    bool moves_much;
};

/* HGETDEL, HGETEX: each field may have a large value. */
bool write_cost_answers_fields(const struct command *command);

/* False: whatever its keys hold, it takes far less than the least request-memory, and moves nothing. */
static inline bool write_cost_depends_on_keys(const struct command_call *call)
{
    enum { FEW_ARGUMENTS = 1024 };
    const uint32_t flags = COMMAND_TRANSACTION | COMMAND_TAKES_TURNS | COMMAND_COPIES;
    return (call->command->flags & flags) != 0 || call->count > FEW_ARGUMENTS ||
           call->command->first_key == 0 || write_cost_answers_fields(call->command);
}

/* `pending_bytes`: of the requests before it that are not applied yet. `may_try`: no command is half
 * applied, so that trees can be read. */
struct write_cost write_cost_guess(struct map *map, const struct command_call *call, uint64_t pending_bytes,
                                   uint64_t bytes_max, bool may_try);

/* For a pop and its like: the mean size of its first key's elements. 0 for other commands, or a cold key. */
uint64_t write_cost_taken_item(struct map *map, const struct command_call *call);

#endif
