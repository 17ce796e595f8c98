/* transaction_rows.h: transactions, ONCE and scripts; most opcodes are 410.. and 591.. See command_row.h. */
#ifndef TRANSACTION_ROWS_H
#define TRANSACTION_ROWS_H
#include "command_row.h"

enum { SCRIPT_BY_TEXT, SCRIPT_BY_SHA1, SCRIPT_BY_FUNCTION }; /* `variant` of EVAL and its like */

void command_transaction(struct command_context *context);
void command_ticketed_pop(struct command_context *context);
void command_read_transaction(struct command_context *context);
void command_effects(struct command_context *context);
uint32_t command_rules_of_transaction(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_once);
void command_add_scripts(struct command_context *context);
void command_replace_scripts(struct command_context *context);
#endif

COMMAND_ROW(discard, 410, command_unwatch,
            COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_FAST | COMMAND_ALLOW_BUSY,
            .arity = 1, .group = GROUP_TRANSACTIONS, .since = "2.0.0",
            .complexity = "O(N) where N is the number of queued commands",
            .summary = "Abandons a transaction, and drops the commands queued since MULTI.", .syntax = "")
COMMAND_ROW(eval, 591, command_script_elsewhere, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT,
            .arity = -3, .variant = SCRIPT_BY_TEXT, .group = GROUP_SCRIPTING, .since = "2.6.0",
            .complexity = "Depends on the script", .summary = "Runs a Lua script.",
            .syntax = "script numkeys [key [key ...]] [arg [arg ...]]", .example = "return(1) 0")
COMMAND_ROW(eval_ro, 592, command_script_elsewhere,
            COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT | COMMAND_ONLY_READS, .arity = -3,
            .variant = SCRIPT_BY_TEXT, .group = GROUP_SCRIPTING, .since = "7.0.0",
            .complexity = "Depends on the script", .summary = "Runs a Lua script that may only read.",
            .syntax = "script numkeys [key [key ...]] [arg [arg ...]]", .example = "return(1) 0")
COMMAND_ROW(evalsha, 593, command_script_elsewhere, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT,
            .arity = -3, .variant = SCRIPT_BY_SHA1, .group = GROUP_SCRIPTING, .since = "2.6.0",
            .complexity = "Depends on the script", .summary = "Runs a stored Lua script, named by its SHA-1.",
            .syntax = "sha1 numkeys [key [key ...]] [arg [arg ...]]",
            .example = "0000000000000000000000000000000000000000 0")
COMMAND_ROW(evalsha_ro, 594, command_script_elsewhere,
            COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT | COMMAND_ONLY_READS, .arity = -3,
            .variant = SCRIPT_BY_SHA1, .group = GROUP_SCRIPTING, .since = "7.0.0",
            .complexity = "Depends on the script",
            .summary = "Runs a stored Lua script that may only read, named by its SHA-1.",
            .syntax = "sha1 numkeys [key [key ...]] [arg [arg ...]]",
            .example = "0000000000000000000000000000000000000000 0")
COMMAND_ROW(exec, 411, command_exec,
            COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_SKIP_SLOWLOG,
            .arity = 1, .group = GROUP_TRANSACTIONS, .since = "1.2.0",
            .complexity = "Depends on the commands in the transaction",
            .summary = "Executes the commands queued since MULTI, as one atomic step.", .syntax = "")
COMMAND_ROW(fcall, 597, command_script_elsewhere, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT,
            .arity = -3, .variant = SCRIPT_BY_FUNCTION, .group = GROUP_SCRIPTING, .since = "7.0.0",
            .complexity = "Depends on the function", .summary = "Calls a function of a loaded library.",
            .syntax = "function numkeys [key [key ...]] [arg [arg ...]]", .example = "a 0")
COMMAND_ROW(fcall_ro, 598, command_script_elsewhere,
            COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT | COMMAND_ONLY_READS, .arity = -3,
            .variant = SCRIPT_BY_FUNCTION, .group = GROUP_SCRIPTING, .since = "7.0.0",
            .complexity = "Depends on the function", .summary = "Calls a function that may only read.",
            .syntax = "function numkeys [key [key ...]] [arg [arg ...]]", .example = "a 0")
CONTAINER_ROW(function, 596, COMMAND_FUNCTION_SUBCOMMANDS,
              COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, .group = GROUP_SCRIPTING,
              .since = "7.0.0", .summary = "Manages libraries of Lua functions.")
CONTAINER_ROW(import, 892, COMMAND_IMPORT_SUBCOMMANDS, COMMAND_WRITE | COMMAND_ADMIN | COMMAND_NOSCRIPT,
              .group = GROUP_SERVER, .since = "kvd 0.4",
              .summary = "Tracks an import, so that each write of the source is applied exactly once. kvcli "
                         "import uses it.")
COMMAND_ROW(multi, 412, command_unwatch,
            COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ALLOW_BUSY,
            .arity = 1, .group = GROUP_TRANSACTIONS, .since = "1.2.0", .complexity = "O(1)",
            .summary = "Starts a transaction. The following commands are queued until EXEC.", .syntax = "")
COMMAND_ROW(once, 222, command_once, COMMAND_WRITE | COMMAND_GROWS | COMMAND_NOSCRIPT | COMMAND_CARRIES_DUMP,
            .arity = -3, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_INSERT), .check = command_check_once,
            .cost = COST_ONCE, .group = GROUP_GENERIC, .since = "kvd 0.1.0",
            .complexity = "The cost of the command that it executes",
            .summary = "Executes a write or a transaction only once for a token. A retry with that token "
                       "returns the first reply.",
            .syntax = "token seconds [command [arg [arg ...]]]", .example = "k 1 incr k2")
CONTAINER_ROW(script, 595, COMMAND_SCRIPT_SUBCOMMANDS, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT,
              .group = GROUP_SCRIPTING, .since = "2.6.0", .summary = "Manages the stored Lua scripts.")
COMMAND_ROW(unwatch, 413, command_unwatch,
            COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_FAST | COMMAND_ALLOW_BUSY,
            .arity = 1, .group = GROUP_TRANSACTIONS, .since = "2.2.0", .complexity = "O(1)",
            .summary = "Stops watching all keys.", .syntax = "")
COMMAND_ROW(watch, 414, command_watch,
            COMMAND_SETS_CONNECTION | COMMAND_READ | COMMAND_LOOKS | COMMAND_NOSCRIPT | COMMAND_FAST |
                COMMAND_ALLOW_BUSY,
            .arity = -2, KEYS(1, -1, 1, KEY_RO), .group = GROUP_TRANSACTIONS, .since = "2.2.0",
            .complexity = "O(1) for each key",
            .summary = "Watches keys, so that the next EXEC executes nothing if one of them has changed.",
            .syntax = "key [key ...]", .example = "k")
