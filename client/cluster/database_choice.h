/* database_choice.h: which database commands are for, as SELECT and its like have chosen it.
 *
 * A connection begins with database 0. So each new one has to select the wanted one before a command is sent.
 * What was selected within MULTI is gone with a connection that breaks before EXEC.
 */
#ifndef DATABASE_CHOICE_H
#define DATABASE_CHOICE_H

#include "answer.h"
#include "command_list.h"
#include "node_connection.h"

#include <stdbool.h>
#include <stddef.h>

enum { DATABASE_CHOICE_MAX = 255 };

struct database_choice {
    unsigned wanted;   /* by the commands to come */
    unsigned selected; /* in the present connection */
    unsigned before;   /* in_transaction: what was wanted at its begin */
    bool in_transaction;
};

/* "0" to "255". */
bool database_choice_parse(const char *text, unsigned *database);
/* Whether a command with this name can have to do with it. */
bool database_choice_depends_on(const char *name, size_t size);
/* Whether it chooses a database whatever was selected: SELECT and RESET. */
bool database_choice_is_made_by(const struct command_argument *name);
void database_choice_note_answer(struct database_choice *choice, const struct command_argument *arguments,
                                 size_t count, const struct answer *answer);
void database_choice_note_disconnect(struct database_choice *choice);
/* Selects the wanted one, unless that is done. NODE_CONNECTION_DENIED: *denial is what the node answered; the
 * caller deinits it, and closes the connection. */
enum node_connection_result database_choice_apply(struct database_choice *choice,
                                                  struct node_connection *connection,
                                                  const struct deadline *deadline, struct answer *denial)
    __attribute__((warn_unused_result));

#endif
