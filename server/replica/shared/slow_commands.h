/* slow_commands.h: remembers commands that took long, for SLOWLOG and LATENCY. See slow_commands.c. */
#ifndef SLOW_COMMANDS_H
#define SLOW_COMMANDS_H

#include "client_info.h"
#include "command_statistics.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* A command has run for so long. `client`: who gets the reply, or NULL. */
void slow_commands_note(const struct replica *replica, struct command_statistics *commands,
                        const struct command_context *context, const struct client_info *client,
                        uint64_t microseconds);
/* The slow log wants commands of which nobody would say that they are slow: all have to be timed. */
bool slow_commands_want_quick_ones(const struct replica *replica);
void slow_commands_deinit(struct command_slow_log *log);

#endif
