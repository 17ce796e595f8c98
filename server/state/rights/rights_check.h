/* rights_check.h: may this user run this command with these arguments?
 *
 * Asked for every command of every client, also for those between MULTI and EXEC (when they are queued, and
 * again at EXEC) and for those that a script calls. It has to be quick: one test for users who may do
 * everything; else a bit for the command, and patterns only for those who may not name every key.
 */
#ifndef RIGHTS_CHECK_H
#define RIGHTS_CHECK_H

#include "command_call.h"
#include "user.h"

#include <stdbool.h>
#include <stdint.h>

enum rights_reason { RIGHTS_COMMAND, RIGHTS_KEY, RIGHTS_CHANNEL, RIGHTS_DATABASE };

/* What was refused. Valid as long as the arguments. */
struct rights_denial {
    enum rights_reason reason;
    const struct command *command;
    const struct command_subcommand *subcommand; /* or NULL */
    struct argument object;                      /* the key, the channel, or what names the database */
    const char *option; /* "BY", "GET": the object is its pattern, for which every key has to be readable */
};

/* Everything is allowed. */
static inline bool rights_are_full(const struct user *user)
{
    const struct user_selector *root = &user->selectors[0];
    return root->all_keys && !root->is_confined && root->all_channels && root->commands.begins_with_all &&
           root->commands.rules_count == 0;
}

/* False: *denial says what. The command inside of ONCE is looked at,
 * too. *steps is 0 before the first command of a request (see pattern_list_matches()). */
bool rights_check(const struct user *user, const struct command_call *call, uint64_t *steps,
                  struct rights_denial *denial) __attribute__((warn_unused_result));

/* Whether any of its selectors lets the user read this key, whatever the command. */
bool rights_check_reading(const struct user *user, uint8_t database, const struct argument *key)
    __attribute__((warn_unused_result));

/* For messages: a channel's name, or a pattern, which has to be among the user's as it is. */
bool rights_check_channel(const struct user *user, const struct argument *channel, bool is_pattern)
    __attribute__((warn_unused_result));

/* "config|set": for error texts and ACL LOG. */
enum { RIGHTS_NAME_BYTES_MAX = 64 };
void rights_write_name(const struct command *command, const struct command_subcommand *subcommand,
                       char to[RIGHTS_NAME_BYTES_MAX]);

/* Where the denial happened: each has its own words, as in Redis. */
enum rights_place {
    RIGHTS_AT_COMMAND, /* a client's command, or one that is queued since MULTI */
    RIGHTS_AT_EXEC,    /* it was queued, but its user may not do that any more */
    RIGHTS_IN_SCRIPT,
};
/* The error's text, code included: "NOPERM this user has no permissions to run the 'get' command". */
void rights_write_error(const struct rights_denial *denial, enum rights_place place, struct byte_buffer *to);

#endif
