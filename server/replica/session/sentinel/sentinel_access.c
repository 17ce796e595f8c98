/* sentinel_access.c: what Sentinel's clients may ask.
 *
 * A listener for them has few commands, and none that touches data. Its subscribers hear the events of
 * sentinel_events.c and nothing that is published, so they need no rights on channels.
 *
 * With `sentinel-login no`, everybody may do there what a client needs to find the master. At a plain
 * listener that opens SENTINEL and nothing else.
 *
 * A plain listener is both a server and a Sentinel. StackExchange.Redis asks each server SENTINEL MASTERS,
 * and takes it for a Sentinel, with no database but 0, unless the answer is an error. redis-py needs an
 * answer to the same question. So only those get the error who have come for data. StackExchange.Redis shows
 * that before, by CONFIG GET databases and by its name in CLIENT SETINFO. It sends neither to what it expects
 * to be a Sentinel, and its users may turn off either.
 */
#include "sentinel_access.h"

#include "command_rows.h"
#include "command_text.h"
#include "replica_state.h"
#include "sentinel.h"

#include <string.h>

enum freedom {
    BY_RIGHTS,
    IF_OPEN,      /* by rights, or for everybody with `sentinel-login no` */
    IF_LOGGED_IN, /* as IF_OPEN, and for every user */
};

static const struct row {
    uint16_t opcode;
    enum freedom freedom;
} ROWS[] = {
    {OPCODE_sentinel, IF_OPEN},        {OPCODE_ping, IF_OPEN},
    {OPCODE_hello, IF_OPEN},           {OPCODE_role, IF_OPEN},
    {OPCODE_subscribe, IF_LOGGED_IN},  {OPCODE_unsubscribe, IF_LOGGED_IN},
    {OPCODE_psubscribe, IF_LOGGED_IN}, {OPCODE_punsubscribe, IF_LOGGED_IN},
    {OPCODE_auth, BY_RIGHTS},          {OPCODE_quit, BY_RIGHTS},
    {OPCODE_reset, BY_RIGHTS},         {OPCODE_client, BY_RIGHTS},
    {OPCODE_command, BY_RIGHTS},       {OPCODE_info, BY_RIGHTS},
};

static const struct row *find_row(const struct command *command)
{
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        if (ROWS[i].opcode == command->opcode) {
            return &ROWS[i];
        }
    }
    return NULL;
}

bool sentinel_access_knows(const struct command *command)
{
    return find_row(command) != NULL;
}

bool sentinel_access_may_listen(const struct replica_client *client)
{
    return client->replica->options.sentinel_is_open || !client->info.is_stranger;
}

/* Libraries do so when they connect. */
static bool names_itself(const struct command *command, const struct argument *arguments, uint32_t count)
{
    return command->opcode == OPCODE_client && count > 1 &&
           (command_word_is(&arguments[1], "setname") || command_word_is(&arguments[1], "setinfo"));
}

bool sentinel_access_is_free(const struct replica_client *client, const struct command *command,
                             const struct argument *arguments, uint32_t count)
{
    const bool is_open = client->replica->options.sentinel_is_open;
    if (!client->info.is_sentinel) {
        return is_open && command->opcode == OPCODE_sentinel;
    }
    const struct row *row = find_row(command);
    const enum freedom freedom = names_itself(command, arguments, count) ? IF_OPEN
                                 : row == NULL                           ? BY_RIGHTS
                                                                         : row->freedom;
    return freedom == IF_LOGGED_IN ? sentinel_access_may_listen(client) : freedom == IF_OPEN && is_open;
}

/* Users may add to the name. */
static bool names_stackexchange(const struct argument *name)
{
    static const char NAME[] = "SE.Redis";
    return name->size >= sizeof NAME - 1 && memcmp(name->bytes, NAME, sizeof NAME - 1) == 0;
}

void sentinel_access_note(struct replica_client *client, const struct command *command,
                          const struct argument *arguments, uint32_t count)
{
    const bool asks_for_databases = count == 3 && command->opcode == OPCODE_config &&
                                    command_word_is(&arguments[1], "get") &&
                                    command_word_is(&arguments[2], "databases");
    const bool names_library = count == 4 && names_itself(command, arguments, count) &&
                               command_word_is(&arguments[2], "lib-name") &&
                               names_stackexchange(&arguments[3]);
    if (client->info.is_plain && !client->info.is_sentinel && (asks_for_databases || names_library)) {
        client->sentinel->wants_none = true;
    }
}

const char *sentinel_access_refuses(const struct replica_client *client, const struct command *command,
                                    const struct argument *arguments, uint32_t count)
{
    return client->sentinel->wants_none && command->opcode == OPCODE_sentinel && count == 2 &&
                   command_word_is(&arguments[1], "masters")
               ? "ERR this connection uses the node as a server, not as a Sentinel: ask SENTINEL MASTERS on "
                 "a "
                 "new connection"
               : NULL;
}
