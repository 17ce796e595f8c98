/* sentinel_access.c: what Sentinel's clients may ask.
 *
 * A listener for them has few commands, and none that touches data. Its subscribers hear the events of
 * sentinel_events.c and nothing that is published, so they need no rights on channels.
 *
 * With `sentinel-login no`, everybody may do there what a client needs to find the master. At a plain
 * listener that opens SENTINEL and nothing else.
 */
#include "sentinel_access.h"

#include "command_text.h"
#include "replica_state.h"

#include <string.h>

enum freedom {
    BY_RIGHTS,
    IF_OPEN,      /* by rights, or for everybody with `sentinel-login no` */
    IF_LOGGED_IN, /* as IF_OPEN, and for every user */
};

static const struct row {
    const char *name;
    enum freedom freedom;
} ROWS[] = {
    {"sentinel", IF_OPEN},        {"ping", IF_OPEN},
    {"hello", IF_OPEN},           {"role", IF_OPEN},
    {"subscribe", IF_LOGGED_IN},  {"unsubscribe", IF_LOGGED_IN},
    {"psubscribe", IF_LOGGED_IN}, {"punsubscribe", IF_LOGGED_IN},
    {"auth", BY_RIGHTS},          {"quit", BY_RIGHTS},
    {"reset", BY_RIGHTS},         {"client", BY_RIGHTS},
    {"command", BY_RIGHTS},       {"info", BY_RIGHTS},
};

static const struct row *find_row(const struct command *command)
{
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        if (strcmp(ROWS[i].name, command->name) == 0) {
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
    return strcmp(command->name, "client") == 0 && count > 1 &&
           (command_word_is(&arguments[1], "setname") || command_word_is(&arguments[1], "setinfo"));
}

bool sentinel_access_is_free(const struct replica_client *client, const struct command *command,
                             const struct argument *arguments, uint32_t count)
{
    const bool is_open = client->replica->options.sentinel_is_open;
    if (!client->info.is_sentinel) {
        return is_open && command->opcode == COMMAND_OPCODE_SENTINEL;
    }
    const struct row *row = find_row(command);
    const enum freedom freedom = names_itself(command, arguments, count) ? IF_OPEN
                                 : row == NULL                           ? BY_RIGHTS
                                                                         : row->freedom;
    return freedom == IF_LOGGED_IN ? sentinel_access_may_listen(client) : freedom == IF_OPEN && is_open;
}
