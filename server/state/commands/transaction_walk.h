/* transaction_walk.h: the commands between MULTI and EXEC as one command, and watched keys.
 *
 * Its first argument is empty, with three exceptions: what a script did has the script's reply there (none:
 * it has to be tried again), an EXEC that travels to the leader to be run has the watched keys, and a
 * blocking pop has its ticket. Then comes each command as command_codec.h writes it.
 *
 * The watched keys of a connection are {u16 size | u8 database | u8 zero | key | u64 index | u32 command}*,
 * with the version that the key had. If it was not there, `command` is UINT32_MAX and `index` a moment of the
 * map (map_was_put_since()). Since rules version 7 an entry without a key stands for its whole database,
 * which must not have changed places: `command` is UINT32_MAX - 1.
 */
#ifndef TRANSACTION_WALK_H
#define TRANSACTION_WALK_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    TRANSACTION_FIRST_COMMAND = 2,
    TRANSACTION_WATCHED_BYTES_MAX = 8 * 1024 * 1024, /* of one connection */
    TRANSACTION_OLD_WATCHED_BYTES_MAX = 128 * 1024,  /* before COMMAND_RULES_VERSION_OF_BUDGETS */
};

static inline bool transaction_is(const struct command *command)
{
    return (command->flags & COMMAND_TRANSACTION) != 0;
}

/* Walks the commands inside. */
struct transaction_walk {
    const struct argument *next;
    uint32_t left;
    bool is_alone; /* `call` is no transaction, and comes next */
    struct command_call call;
    struct argument_list arguments; /* of the call */
};

struct transaction_walk transaction_begin_walk(const struct argument *arguments, uint32_t count);
/* False: there are no more; the walk is over, and its memory is freed. */
bool transaction_walk_next(struct transaction_walk *walk);
void transaction_end_walk(struct transaction_walk *walk);
struct transaction_walk transaction_walk_all(const struct command_call *call);

/* `walk.call` is each command of a transaction, or else the one command. The loop may be left at any time. */
#define FOR_EACH_COMMAND(walk, call)                                                                         \
    for (struct transaction_walk walk                                                                        \
         __attribute__((cleanup(transaction_end_walk))) = transaction_walk_all(call);                        \
         transaction_walk_next(&walk);)

/* Such a transaction must not run twice. False for other commands. */
bool transaction_has_local_command(const struct command_call *call);

/* All keys in context->session.watched are as they were. */
bool transaction_is_unchanged(struct command_context *context);
/* True: it begins with ONCE or IMPORT STEP, which does not let it run again. The reply is written. */
bool transaction_answer_again(struct command_context *context);
/* What is known of the map since WATCH is enough for that. */
bool transaction_can_compare(const struct map *map, const struct byte_buffer *watched);
/* Looks at those that were absent, and notes that this holds until `moment` at least. */
void transaction_note_puts(const struct map *map, struct byte_buffer *watched, uint64_t moment);
uint32_t transaction_count_watched(const struct byte_buffer *watched);
bool transaction_watches(const struct command *command); /* WATCH */

/* The arguments of `transaction`, from `count` encoded commands that stand back to back. They point into
 * those bytes; the array is the caller's to free. */
struct argument *transaction_arguments(const struct command *transaction, struct argument first,
                                       const uint8_t *commands, uint32_t count);

#endif
