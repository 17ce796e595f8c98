/* request_plan.c: see request_plan.h. */
#include "request_plan.h"

#include "commands_databases.h"
#include "node_rows.h"
#include "once.h"
#include "pop_ticket.h"
#include "pubsub_rows.h"
#include "transaction_rows.h"

static uint64_t subcommand_flags(const struct command_call *call)
{
    const struct command_subcommand *subcommand =
        call->count > 1 ? command_find_subcommand(call->command, &call->arguments[1]) : NULL;
    return subcommand == NULL ? 0 : subcommand->flags;
}

static uint8_t find_local_needs(const struct command *command)
{
    switch (command->opcode) {
    case OPCODE_ping:
    case OPCODE_echo:
    case OPCODE_unwatch:
        return 0;
    case OPCODE_time:
        return NEEDS_CLOCK;
    case OPCODE_pubsub:
        return NEEDS_NODE | NEEDS_SUBSCRIBERS;
    case OPCODE_wait:
    case OPCODE_waitaof:
        return NEEDS_NODE | NEEDS_EVENT;
    default:
        return NEEDS_NODE;
    }
}

static struct request_plan plan_local(const struct command_call *call)
{
    const uint64_t flags = call->command->flags, own = subcommand_flags(call);
    struct request_plan plan = {ROUTE_LOCAL, find_local_needs(call->command), 0};

    if ((flags & COMMAND_PUBLISHES) != 0) {
        return (struct request_plan){ROUTE_LOCAL, NEEDS_SUBSCRIBERS, CHANGES_CHANNELS};
    }
    if (command_selects(call, &(struct selection){0})) {
        return (struct request_plan){ROUTE_LOCAL, 0, CHANGES_DATABASE};
    }
    if ((own & COMMAND_ONLY_ASKS) != 0) {
        return plan;
    }
    if (((flags | own) & COMMAND_ADMIN) != 0 && (own & COMMAND_SETS_CONNECTION) == 0) {
        plan.changes |= CHANGES_NODE;
    }
    if ((flags & (COMMAND_SETS_CONNECTION | COMMAND_NO_AUTH | COMMAND_SUBSCRIBES)) != 0) {
        plan.changes |= CHANGES_CONNECTION;
    }
    return plan;
}

/* The leader also runs ACL SETUSER, CLIENT PAUSE and CONFIG SET in this way, alone or in an EXEC. */
static struct request_plan plan_script(const struct command_call *call)
{
    struct request_plan plan = {ROUTE_SCRIPT, NEEDS_DATA | NEEDS_SUBSCRIBERS, CHANGES_DATA};

    if (transaction_is(call->command) || call->command->subcommands != NULL) {
        plan.changes |= CHANGES_RIGHTS;
        if ((subcommand_flags(call) & COMMAND_ALLOW_BUSY) != 0) {
            plan.needs = 0; /* SCRIPT KILL */
        }
    }
    return plan;
}

/* A gateway sees ONCE as it was sent. A node has made a transaction of it. */
static uint8_t find_needs_of_once(const struct command_call *call)
{
    const struct command_call inner = once_unwrap(*call);
    const bool blocks = inner.command != NULL && command_arity_fits(inner.command->arity, inner.count) &&
                        pop_ticket_may_wait(&inner);

    return NEEDS_DATA | NEEDS_SUBSCRIBERS | (blocks ? NEEDS_EVENT : 0);
}

bool request_plan_shares_commits(const struct command *command)
{
    return command_runs_script(command) && !transaction_is(command);
}

inline struct request_plan request_plan_make(const struct command_call *call)
{
    const struct command *command = call->command;

    if (command_runs_script(command)) {
        return plan_script(call);
    }
    if (command_is_local(command, call->arguments, call->count)) {
        return plan_local(call);
    }
    const uint8_t needs = pop_ticket_is_needed(call) ? NEEDS_DATA | NEEDS_EVENT : NEEDS_DATA;
    if ((command->flags & COMMAND_WRITE) != 0) {
        return (struct request_plan){ROUTE_WRITE, once_is(command) ? find_needs_of_once(call) : needs,
                                     CHANGES_DATA};
    }
    return (struct request_plan){ROUTE_READ, needs,
                                 (command->flags & COMMAND_SETS_CONNECTION) != 0 ? CHANGES_CONNECTION : 0};
}
