/* running_script.c: what other clients can do about a script that takes long: see it, end it, and be told
 * that the node is busy.
 *
 * kvd needs no -BUSY: reads go on beside a script, and its time is limited. busy-reply-threshold is for those
 * who prefer an error to a wait, as Redis gives it. It holds for requests that arrive at the leader, and for
 * the plain clients of the nodes that have it set too: the leader tells them (remote_scripts.c). The
 * administrator's socket is always served, and so are Sentinel's clients.
 */
#include "scripting.h"
#include "scripting_internal.h"

#include "remote_scripts.h"
#include "replica_state.h"

#include "command_rows.h"
#include "command_text.h"
#include "script_commands.h"

#include <string.h>

static const struct command_subcommand *find_subcommand(const struct command *command,
                                                        const struct argument *arguments, uint32_t count)
{
    return command->subcommands == NULL || count != 2 ? NULL
                                                      : command_find_subcommand(command, &arguments[1]);
}

static bool is_function(const struct running_script *running)
{
    return running->count > 0 && running->command->variant == SCRIPT_BY_FUNCTION;
}

bool running_script_is_asked_for(struct replica *replica, const struct slot *slot)
{
    if (slot->command->subcommands == NULL || transaction_is(slot->command)) {
        return false;
    }
    const struct argument_list *arguments = client_decode(replica, slot->command, slot->encoded);
    const struct command_subcommand *subcommand =
        find_subcommand(slot->command, arguments->items, arguments->count);
    return subcommand != NULL && (subcommand->flags & COMMAND_ALLOW_BUSY) != 0;
}

void running_script_answer(struct scripting *scripting, const struct argument *subcommand,
                           struct reply *reply)
{
    const struct running_script *running = &scripting->running;
    assert(scripting->task.is_paused);
    if (command_word_is(subcommand, "kill") && scripting->job.has_no_timeout) { /* only a large write */
        reply_error(reply, ERROR_NOT_BUSY);
        return;
    }
    if (command_word_is(subcommand, "kill")) {
        scripting->job.is_killed = true;
        reply_simple(reply, "OK");
        return;
    }
    const struct script_request call = {.arguments = running->arguments, .count = running->count};
    script_commands_write_stats(&scripting->state.store, is_function(running) ? &call : NULL,
                                scripting->replica->now_ms - running->begun_ms, reply);
}

enum script_busy running_script_find_busy(const struct replica *replica)
{
    const struct scripting *scripting = replica->sessions->scripting;
    const struct running_script *running = &scripting->running;
    const uint64_t threshold_ms = replica->options.busy_reply_ms;
    if (running->count == 0 || scripting->job.is_killed || threshold_ms == 0 ||
        replica->now_ms - running->begun_ms < threshold_ms) {
        return SCRIPT_NOT_BUSY;
    }
    return is_function(running) ? SCRIPT_BUSY_WITH_FUNCTION : SCRIPT_BUSY_WITH_EVAL;
}

/* The client whose script it is waits for it, with all that it sends behind. */
static enum script_busy find_busy_for(const struct replica_client *client)
{
    const struct replica *replica = client->replica;
    if (client->info.is_administrator || client->info.is_sentinel) {
        return SCRIPT_NOT_BUSY;
    }
    if (replica->sessions->scripting->running.count > 0) {
        return client == replica->sessions->scripting->client ? SCRIPT_NOT_BUSY
                                                              : running_script_find_busy(replica);
    }
    return client->info.is_plain && !client->info.expects_replica && !client->forwards_scripts
               ? remote_scripts_busy_leader(replica)
               : SCRIPT_NOT_BUSY;
}

static bool is_allowed(enum script_busy busy, const struct command *command, const struct argument *arguments,
                       uint32_t count)
{
    const struct command_subcommand *subcommand = find_subcommand(command, arguments, count);
    if (subcommand == NULL) {
        return (command->flags & (COMMAND_ALLOW_BUSY | COMMAND_NO_AUTH)) != 0;
    }
    const bool kills_other_kind = strcmp(subcommand->name, "kill") == 0 &&
                                  (command->opcode == OPCODE_function) != (busy == SCRIPT_BUSY_WITH_FUNCTION);
    return (subcommand->flags & COMMAND_ALLOW_BUSY) != 0 && !kills_other_kind;
}

const char *scripting_refuses_as_busy(const struct replica_client *client, const struct command *command,
                                      const struct argument *arguments, uint32_t count)
{
    const enum script_busy busy = find_busy_for(client);
    if (busy == SCRIPT_NOT_BUSY || is_allowed(busy, command, arguments, count)) {
        return NULL;
    }
    return busy == SCRIPT_BUSY_WITH_FUNCTION
               ? "BUSY Redis is busy running a script. You can only call FUNCTION KILL."
               : "BUSY Redis is busy running a script. You can only call SCRIPT KILL.";
}
