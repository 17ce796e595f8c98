/* command_rows.h: all commands that clients can send. See command_row.h. */
#include "blocking_rows.h"
#include "bloom_rows.h"
#include "feed_rows.h"
#include "geo_rows.h"
#include "hash_rows.h"
#include "json_rows.h"
#include "key_rows.h"
#include "list_rows.h"
#include "node_rows.h"
#include "pubsub_rows.h"
#include "set_rows.h"
#include "sort_rows.h"
#include "sorted_set_rows.h"
#include "stream_rows.h"
#include "string_rows.h"
#include "transaction_rows.h"

#ifndef COMMAND_ROWS_H
#define COMMAND_ROWS_H
extern const struct command_subcommand COMMAND_COMMAND_SUBCOMMANDS[];
void command_docs(struct command_context *context);
#endif

COMMAND_ROW(command, 305, command_command,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, .arity = -1,
            .subcommands = COMMAND_COMMAND_SUBCOMMANDS, .group = GROUP_SERVER, .since = "2.8.13",
            .complexity = "O(N) where N is the number of commands", .summary = "Describes all commands.",
            .syntax = "", .tips = "nondeterministic_output_order")
