/* admin_advice.c: see admin_advice.h. */
#include "admin_advice.h"

#include "access.h"
#include "client.h"
#include "command_categories.h"
#include "command_rows.h"
#include "command_text.h"
#include "pause.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { WORDS_BYTES_MAX = 64 };

/* ---- which commands ------------------------------------------------------------------------------ */

static bool is(const struct command_call *call, uint16_t opcode, const char *subcommand)
{
    return call->command->opcode == opcode && call->count > 1 &&
           command_word_is(&call->arguments[1], subcommand);
}

/* These are local commands, but they need a leader at the admin socket too. */
static bool needs_leader(const struct replica *replica, const struct command_call *call)
{
    static const char *const CHANGES[] = {"add", "address", "promote", "remove", "replace", "transfer"};

    for (size_t i = 0; i < sizeof CHANGES / sizeof *CHANGES; i++) {
        if (is(call, OPCODE_raft, CHANGES[i])) {
            return true;
        }
    }
    return call->command->opcode == OPCODE_gateway || (is(call, OPCODE_raft, "status") && call->count > 2) ||
           is(call, OPCODE_config, "unset") ||
           (is(call, OPCODE_client, "unpause") &&
            (pause_is_for_cluster(replica) || replica->sessions->pause->own.until_ms == 0));
}

static bool works_there(const struct replica *replica, const struct command_call *call,
                        const struct command_subcommand *subcommand)
{
    const bool administers =
        (command_categories(call->command, subcommand) >> COMMAND_CATEGORY_ADMIN & 1) != 0 ||
        is(call, OPCODE_memory, "purge") || is(call, OPCODE_feed, "list");

    return administers && command_is_local(call->command, call->arguments, call->count) &&
           !needs_leader(replica, call);
}

/* At a standalone port the leader runs these for all nodes. At the admin socket they are about one node. */
static const struct command *as_at_admin_socket(const struct command *command)
{
    return command->opcode == COMMAND_OPCODE_LED_CONFIG   ? command_by_opcode(OPCODE_config)
           : command->opcode == COMMAND_OPCODE_LED_CLIENT ? command_by_opcode(OPCODE_client)
                                                          : command;
}

/* ---- the text ------------------------------------------------------------------------------------ */

/* What follows "kvcli -s PATH". Arguments are not repeated: they may be secret, or not be text. */
static void write_words(const struct command_call *call, const struct command_subcommand *subcommand,
                        char words[WORDS_BYTES_MAX])
{
    if (is(call, OPCODE_raft, "backup")) {
        (void)snprintf(words, WORDS_BYTES_MAX, "backup --stale FILE");
        return;
    }
    (void)snprintf(words, WORDS_BYTES_MAX, "%s%s%s%s", call->command->name, subcommand == NULL ? "" : " ",
                   subcommand == NULL ? "" : subcommand->name,
                   call->count > (subcommand == NULL ? 1U : 2U) ? " ..." : "");
    for (char *at = words; *at != '\0'; at++) {
        *at = *at >= 'a' && *at <= 'z' ? (char)(*at - 'a' + 'A') : *at;
    }
}

const char *admin_advice_explain_down(const struct replica_client *client, const struct command_call *call,
                                      char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct replica *replica = client->replica;
    const struct command_call there = {as_at_admin_socket(call->command), call->arguments, call->count, 0};
    const struct command_subcommand *subcommand =
        there.count > 1 ? command_find_subcommand(there.command, &there.arguments[1]) : NULL;
    const char *path = replica->options.admin_socket;
    char words[WORDS_BYTES_MAX];

    if (client->info.is_administrator || client->kind == CLIENT_REMOTE ||
        !works_there(replica, &there, subcommand)) {
        return REPLICA_CLUSTERDOWN_ERROR;
    }
    const size_t used =
        (size_t)snprintf(buffer, COMMAND_ERROR_BYTES_MAX,
                         REPLICA_CLUSTERDOWN_ERROR ". Without a majority, node %" PRIu64
                                                   " runs this command only at its admin socket",
                         replica->options.node_id);
    if (replica->options.lacks_admin_socket) {
        (void)snprintf(buffer + used, COMMAND_ERROR_BYTES_MAX - used,
                       ". It has none: set admin-socket, and restart it");
    } else if (path[0] != '\0' && access_allows(client, call)) { /* others learn nothing about its files */
        write_words(&there, subcommand, words);
        (void)snprintf(buffer + used, COMMAND_ERROR_BYTES_MAX - used, ": kvcli -s %s %s", path, words);
    }
    return buffer;
}

const char *admin_advice_explain_slot(const struct replica_client *client, const struct slot *slot,
                                      char buffer[COMMAND_ERROR_BYTES_MAX])
{
    if (slot->command == NULL || slot->encoded == NULL ||
        ((slot->command->flags & COMMAND_LOCAL) == 0 && slot->command->subcommands == NULL &&
         as_at_admin_socket(slot->command) == slot->command)) {
        return REPLICA_CLUSTERDOWN_ERROR; /* a data command, which may be large, is not decoded for this */
    }
    struct argument_list arguments = {0}; /* the caller may be using the node's own list */
    uint16_t opcode;

    (void)command_codec_read(slot->encoded, command_codec_whole_size(slot->encoded), &opcode, &arguments);
    arguments.items[0] = command_name_argument(slot->command);
    const char *error = admin_advice_explain_down(
        client, &(struct command_call){slot->command, arguments.items, arguments.count, 0}, buffer);
    argument_list_deinit(&arguments);
    return error;
}
