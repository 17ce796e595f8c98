/* script_call.c: see script_call.h. */
#include "script_call.h"

#include "command_hints.h"
#include "modules.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

struct called {
    const struct command *command;
    uint64_t flags;
    int arity;
};

/* False: there is no such command or subcommand. */
static bool find(const struct map *map, const struct argument *words, uint32_t count, struct called *called)
{
    const struct command *command = command_find(words[0].bytes, words[0].size);
    if (command == NULL || modules_hide(map, command)) {
        return false;
    }
    *called = (struct called){.command = command, .flags = command->flags, .arity = command->arity};
    if (command->subcommands == NULL || count < 2) {
        return true;
    }
    const struct command_subcommand *row = command->subcommands;
    while (row->name != NULL && (strlen(row->name) != words[1].size ||
                                 strncasecmp(row->name, (const char *)words[1].bytes, words[1].size) != 0)) {
        row++;
    }
    called->flags = row->flags | (command->flags & COMMAND_WRITE);
    called->arity = row->arity;
    return row->name != NULL;
}

static const char *explain_unknown(const struct argument *words, uint32_t count,
                                   char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct command *command = command_find(words[0].bytes, words[0].size);
    const char *hint = command == NULL || command->subcommands == NULL || count < 2
                           ? command_hint(&words[0])
                           : command_hint_for_subcommand(command->name, &words[1]);
    (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR Unknown Redis command called from script%s%s",
                   hint == NULL ? "" : ". ", hint == NULL ? "" : hint);
    return buffer;
}

/* LASTSAVE, which is fast, is only in the category of those for administrators. */
static bool is_forbidden(uint64_t flags)
{
    return (flags & (COMMAND_NOSCRIPT | COMMAND_NO_AUTH)) != 0 ||
           (flags & (COMMAND_ADMIN | COMMAND_FAST)) == COMMAND_ADMIN;
}

const struct command *script_call_find(const struct map *map, const struct script_call *call)
{
    struct called called;
    const char *error = NULL;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    int count = (int)call->arguments_count;
    if (!find(map, call->arguments, call->arguments_count, &called)) {
        error = explain_unknown(call->arguments, call->arguments_count, buffer);
    } else if (called.arity >= 0 ? count != called.arity : count < -called.arity) {
        error = "ERR Wrong number of args calling Redis command from script";
    } else if (is_forbidden(called.flags)) {
        error = "ERR This Redis command is not allowed from script";
    } else if (call->read_only && (called.flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) != 0) {
        error = "ERR Write commands are not allowed from read-only scripts.";
    } else {
        error = command_validate(called.command, call->arguments, call->arguments_count, buffer);
    }
    if (error != NULL) {
        reply_error(call->reply, error);
        return NULL;
    }
    return called.command;
}

bool script_call_is_known(const struct argument *arguments, uint32_t count)
{
    struct called called;
    return find(NULL, arguments, count, &called);
}
