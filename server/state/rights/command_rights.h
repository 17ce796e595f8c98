/* command_rights.h: which commands may be run, as +get, -@all, +config|get and +select|0 say it.
 *
 * The rules are kept in their order, as they were given. What is said again takes the place of what was
 * said before; that and what has no effect are all that is left out. So the list means the same to every
 * version of kvd, also to one with more commands, or with more of them in a category. Rules may name
 * commands of Redis that kvd does not have (known_commands.h): they have no effect until it does.
 *
 * For the check there is a bit for each command and subcommand of the table.
 */
#ifndef COMMAND_RIGHTS_H
#define COMMAND_RIGHTS_H

#include "byte_buffer.h"
#include "command.h"

#include <stdbool.h>
#include <stdint.h>

enum command_rule_kind {
    COMMAND_RULE_CATEGORY,       /* "@read" */
    COMMAND_RULE_COMMAND,        /* "get", "config|get" */
    COMMAND_RULE_FIRST_ARGUMENT, /* "select|0": the command, which is refused otherwise, with this argument */
};

struct command_rule {
    char *name; /* lower case, but for the first argument */
    enum command_rule_kind kind;
    bool allows;
    const struct command *command; /* FIRST_ARGUMENT: NULL if kvd does not have it */
};

struct command_rights {
    bool begins_with_all; /* +@all, or -@all */
    struct command_rule *rules;
    uint32_t rules_count;
    uint64_t allowed[COMMAND_NUMBERS_MAX / 64]; /* by command_number() */
};

enum command_rights_result {
    COMMAND_RIGHTS_OK,
    COMMAND_RIGHTS_SYNTAX,     /* not the form of such a rule */
    COMMAND_RIGHTS_UNKNOWN,    /* no such command, subcommand or category */
    COMMAND_RIGHTS_SUBCOMMAND, /* a first argument of a subcommand: "+config|get|port" */
};

void command_rights_deinit(struct command_rights *rights);
/* `rule` begins with + or -. */
enum command_rights_result command_rights_apply(struct command_rights *rights, const struct argument *rule)
    __attribute__((warn_unused_result));
/* A rule that a newer kvd took, and this one does not know. It has no effect here. False: it names a
 * category, and those are the same for all. */
bool command_rights_keep(struct command_rights *rights, const struct argument *rule);
/* "-@all +@read -get", as ACL GETUSER tells it. The same rules make the same rights. */
void command_rights_write(const struct command_rights *rights, struct byte_buffer *to);

/* arguments[0] is the command's name; `subcommand` is what arguments[1] names, or NULL. */
bool command_rights_allow(const struct command_rights *rights, const struct command *command,
                          const struct command_subcommand *subcommand, const struct argument *arguments,
                          uint32_t count);

#endif
