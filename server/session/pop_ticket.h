/* pop_ticket.h: a blocking command as it goes into the log, with its ticket (blocking_pop.h).
 *
 * The ticket is u64 process id | u64 number | u64 milliseconds that it may still wait; little-endian.
 */
#ifndef POP_TICKET_H
#define POP_TICKET_H

#include "blocking_pop.h"
#include "command_call.h"
#include "transaction_walk.h"
#include "waiting_lines.h"

enum { POP_TICKET_BYTES = 24 };

/* `call` borrows the rest, and the arguments that it was made of. It must not move. */
struct ticketed_pop {
    struct command_call call;
    struct argument arguments[TRANSACTION_FIRST_COMMAND + 2];
    uint8_t ticket[POP_TICKET_BYTES];
};

/* What is in one. It borrows its arguments. */
struct pop_content {
    struct ticket ticket;
    uint64_t left_ms;
    struct blocking_pop pop;
    struct argument token; /* of ONCE */
    bool is_once;
    struct transaction_walk walk;
};

bool pop_ticket_is_needed_inside(const struct command_call *call);

/* True: a blocking command by itself, or behind ONCE without MULTI. */
static inline bool pop_ticket_is_needed(const struct command_call *call)
{
    return transaction_is(call->command) ? pop_ticket_is_needed_inside(call)
                                         : (call->command->flags & COMMAND_BLOCKS) != 0;
}

/* `call`: such a one, and `encoded` is the same as bytes. NULL: the ticket's client waits no more. */
void pop_ticket_write(struct ticketed_pop *pop, struct ticket ticket, uint64_t left_ms,
                      const struct command_call *call, const uint8_t *encoded);
/* NULL: it has a sound command. Otherwise an error, and only the ticket is known. Either way
 * pop_ticket_end() follows. */
const char *pop_ticket_read(struct pop_content *content, const struct command_call *call);
void pop_ticket_end(struct pop_content *content);

#endif
