/* command_cost.h: what a command costs, guessed before it runs.
 *
 * A command says what it does in one place, its row: by its flags, `cost` and `value_bytes`. Everything here
 * follows from that, from its arguments, and from the sizes of its keys. Nothing here knows a command by
 * name, and nothing waits for the disk.
 *
 * A cost has several parts, because each guards something else, and errs in another direction. Those that
 * only make a write wait take a key on the disk for a large one. Those that refuse it assume a small one.
 */
#ifndef COMMAND_COST_H
#define COMMAND_COST_H

#include "command_call.h"
#include "open_string.h"

/* It may come to many more elements than it names. */
static inline bool command_cost_has_any_items(const struct command_call *call)
{
    return (call->command->flags & COMMAND_TAKES_TURNS) != 0 && call->count > 2 &&
           (call->command->cost != COST_TRIM ||
            (call->arguments[2].size > 0 && call->arguments[2].bytes[0] >= 'A'));
}

/* A change of a part of a string copies no more than this, unless older rules have stored it. */
static inline uint64_t command_cost_copied_bytes_max(const struct map *map)
{
    return map != NULL && command_may_be_large(map) ? STRING_WHOLE_BYTES_MAX : MAP_VALUE_BYTES_MAX;
}

/* ---- the time of a write: command_cost.c ---- */

static inline bool command_cost_is_long(const struct command_call *call, uint64_t turn_work)
{
    enum { STEP_WORK_MAX = 16 * 1024 }; /* of one argument: mostly it is much less */
    return (uint64_t)call->count * STEP_WORK_MAX > turn_work || command_cost_has_any_items(call);
}

bool command_cost_has_long_step(const struct command_call *transaction, uint64_t turn_work);

/* It may need more than `turn_work`, in map_work_bytes(). So it pauses between its steps. */
static inline bool command_cost_takes_turns(const struct command_call *call, uint64_t turn_work)
{
    return command_cost_is_long(call, turn_work) ||
           ((call->command->flags & COMMAND_TRANSACTION) != 0 && command_cost_has_long_step(call, turn_work));
}

/* The bytes of the elements that it names or copies; it stops counting beyond `reach_max`. What removes a
 * range does not count: mostly that is little of a large key, and what is gone cannot be removed again. */
uint64_t command_cost_reach(struct map *map, const struct command_call *call, uint64_t reach_max);

/* ---- what a transaction copies: transaction_work.c ---- */

/* The most that its writes copy of values, without the elements of collections. */
uint64_t transaction_copied_bytes(struct map *map, const struct argument *arguments, uint32_t count);

/* ---- the memory of a request: write_cost.c ---- */

struct write_cost {
    bool may_exceed;
    /* It may give a large value to another key. Until it is applied, later guesses would be too low. */
    bool moves_much;
};

/* False: whatever its keys hold, it takes far less than the least request-memory, and moves nothing. */
static inline bool write_cost_depends_on_keys(const struct command_call *call)
{
    enum { FEW_ARGUMENTS = 1024 };
    const uint64_t flags = COMMAND_TRANSACTION | COMMAND_TAKES_TURNS | COMMAND_COPIES | COMMAND_TELLS_VALUE;
    return (call->command->flags & flags) != 0 || call->count > FEW_ARGUMENTS ||
           !command_has_keys(call->command) || call->command->cost == COST_FIELDS;
}

/* It errs on the high side. `pending_bytes`: of the requests before it that are not applied yet. `may_try`:
 * no command is half applied, so that trees can be read. */
struct write_cost write_cost_guess(struct map *map, const struct command_call *call, uint64_t pending_bytes,
                                   uint64_t bytes_max, bool may_try);
/* For a pop and its like: the mean size of its first key's elements. For GETDEL and its like: that of
 * the string. 0 for other commands, or a cold key. */
uint64_t write_cost_taken_item(struct map *map, const struct command_call *call);

/* ---- the memory of a log entry: copy_weight.c ---- */

/* An entry takes no more commands beyond this weight: that of the largest value. */
enum { WEIGHT_OF_ENTRY_MAX = MAP_VALUE_BYTES_MAX, WEIGHT_SIZES = 24, WEIGHT_PLACES = 256 };

/* The large values that are on their way to the map, counted by size (2^n bytes) and by the hash of their
 * key. */
struct large_values {
    uint32_t counts[WEIGHT_SIZES][WEIGHT_PLACES];
};

uint64_t copy_weight_of_command(struct map *map, const struct large_values *coming,
                                const struct command_call *call);
/* What the command, of this weight, brings is on its way to the map from now on; `counted` remembers it. */
void copy_weight_note_command(struct map *map, struct large_values *coming, struct byte_buffer *counted,
                              const struct command_call *call, uint64_t weight);
/* ... and is not any more. */
void copy_weight_forget(struct large_values *coming, struct byte_buffer *counted);

#endif
