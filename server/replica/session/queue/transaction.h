/* transaction.h: what a connection gathers between MULTI and EXEC. See transaction.c. */
#ifndef SESSION_TRANSACTION_H
#define SESSION_TRANSACTION_H

#include "byte_buffer.h"
#include "command.h"

#include <stdbool.h>
#include <stdint.h>

/* Of one connection. */
struct transaction {
    uint64_t memory_bytes_max; /* request-memory */
    bool is_open;              /* MULTI came, and neither EXEC nor DISCARD since */
    bool is_aborted;           /* a command was refused, so EXEC will be too */
    bool has_write, has_script, has_clear, has_select, has_message; /* among the commands */
    bool only_publishes;                                            /* an EXEC in the log for its messages */
    bool is_once;                                                   /* ONCE is the first command */
    bool changes_checks;         /* of later requests: see pipeline_order.c */
    bool has_watched;            /* WATCH came, and nothing since that ends it: keys are watched */
    struct selection selection;  /* with has_select: by the last one */
    uint32_t count;              /* of the commands */
    struct byte_buffer commands; /* encoded, back to back */
    struct byte_buffer watched;  /* keys and their versions: transaction_walk.h */
};

/* A command that was found sound. NULL: it goes its usual way. Otherwise it is not carried out now, and this
 * is its answer: "+QUEUED" and the like, or the text of an error. */
const char *transaction_take(struct transaction *transaction, const struct command *command,
                             const struct argument *arguments, uint32_t count);
/* Gives each command of an EXEC that begins the database that will be selected when it runs. The arguments
 * are views of `bytes`. */
void transaction_enter(uint8_t *bytes, const struct argument *arguments, uint32_t count,
                       struct selection selection);
/* The commands since MULTI as one: *command, and its arguments, which are the caller's to free. They are
 * views of the transaction's bytes. */
struct argument *transaction_close(struct transaction *transaction, const struct command **command,
                                   uint32_t *count);
/* Forgets the commands. */
void transaction_reset(struct transaction *transaction);

#endif
