/* pop_ticket.h: a blocking command as it goes into the log, with its ticket (blocking_pop.h).
 *
 * The ticket is u64 process id | u64 number | u64 left_ms | u64 answered_index | u8 is_insured;
 * little-endian. One with the number 0 has no command, and settles pops of its process (doubts.h). From rules
 * version 9 on, two of its fields say more:
 * - left_ms, unless 0, is an index: a snapshot may have hidden the pops behind answered_index up to there;
 * - is_insured: the leader has sent it, and has put the items back.
 */
#ifndef POP_TICKET_H
#define POP_TICKET_H

#include "blocking_pop.h"
#include "command_call.h"
#include "transaction_walk.h"
#include "waiting_lines.h"

enum { POP_TICKET_BYTES = 33 };

/* What a ticket tells beside its name. */
struct ticket_news {
    uint64_t left_ms; /* that its client may still wait */
    /* For doubts.h: */
    uint64_t answered_index; /* the replies of its process have left, up to this entry */
    bool is_insured;         /* its item goes back if that is never said of it */
};

/* `call` borrows the rest, and the arguments that it was made of. It must not move. */
struct ticketed_pop {
    struct command_call call;
    struct argument arguments[TRANSACTION_FIRST_COMMAND + 2];
    uint8_t ticket[POP_TICKET_BYTES];
};

/* What is in one. It borrows its arguments. */
struct pop_content {
    struct ticket ticket;
    struct ticket_news news;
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
void pop_ticket_write(struct ticketed_pop *pop, struct ticket ticket, const struct ticket_news *news,
                      const struct command_call *call, const uint8_t *encoded);
/* NULL: it has a sound command. Otherwise an error, and only the ticket is known. Either way
 * pop_ticket_end() follows. */
const char *pop_ticket_read(struct pop_content *content, const struct command_call *call);
void pop_ticket_end(struct pop_content *content);

#endif
