/* commands_scripting.c: SCRIPT and FUNCTION, as far as the table tells of them, and what they leave in the
 * log. The session runs them, and EVAL and its like (server/replica/session/scripts/scripting.c).
 */
#include "transaction_rows.h"

void command_add_scripts(struct command_context *context)
{
    map_append_row(context->map, MAP_ROW_SCRIPTS, context->arguments[1].bytes, context->arguments[1].size);
}

void command_replace_scripts(struct command_context *context)
{
    map_replace_row(context->map, MAP_ROW_SCRIPTS, context->arguments[1].bytes, context->arguments[1].size);
}

#define TO_ALL_NODES     "request_policy:all_nodes response_policy:all_succeeded"
#define TO_ALL_SHARDS    "request_policy:all_shards response_policy:all_succeeded"
#define TO_ONE_THAT_RUNS "request_policy:all_shards response_policy:one_succeeded"

const struct command_subcommand COMMAND_SCRIPT_SUBCOMMANDS[] = {
    {"debug", 3, COMMAND_NOSCRIPT, command_script_elsewhere, "Only NO is possible: there is no debugger.",
     "NO", NULL},
    {"exists", -3, COMMAND_NOSCRIPT, command_script_elsewhere, "Tells which of the scripts are known.",
     "sha1 [sha1 ...]", "request_policy:all_shards response_policy:agg_logical_and"},
    {"flush", -2, COMMAND_NOSCRIPT, command_script_elsewhere, "Forgets all scripts.", "[ASYNC | SYNC]",
     TO_ALL_NODES},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL},
    {"kill", 2, COMMAND_NOSCRIPT | COMMAND_ALLOW_BUSY, command_script_elsewhere,
     "Ends the script that runs. Nothing of it is kept.", "", TO_ONE_THAT_RUNS},
    {"load", 3, COMMAND_NOSCRIPT | COMMAND_STALE, command_script_elsewhere,
     "Keeps a script on all nodes, for EVALSHA.", "script", TO_ALL_NODES},
    {NULL, 0, 0, NULL, NULL, NULL, NULL},
};

const struct command_subcommand COMMAND_FUNCTION_SUBCOMMANDS[] = {
    {"delete", 3, COMMAND_WRITE | COMMAND_NOSCRIPT, command_script_elsewhere, "Removes a library.",
     "library-name", TO_ALL_SHARDS},
    {"dump", 2, COMMAND_NOSCRIPT, command_script_elsewhere, "Returns all libraries, for FUNCTION RESTORE.",
     "", NULL},
    {"flush", -2, COMMAND_WRITE | COMMAND_NOSCRIPT, command_script_elsewhere, "Removes all libraries.",
     "[ASYNC | SYNC]", TO_ALL_SHARDS},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL},
    {"kill", 2, COMMAND_NOSCRIPT | COMMAND_ALLOW_BUSY, command_script_elsewhere,
     "Ends the function that runs. Nothing of it is kept.", "", TO_ONE_THAT_RUNS},
    {"list", -2, COMMAND_NOSCRIPT, command_script_elsewhere, "Tells of the libraries and their functions.",
     "[LIBRARYNAME library-name-pattern] [WITHCODE]", "nondeterministic_output_order"},
    {"load", -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_NOSCRIPT, command_script_elsewhere,
     "Keeps a library of functions on all nodes.", "[REPLACE] function-code", TO_ALL_SHARDS},
    {"restore", -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_NOSCRIPT, command_script_elsewhere,
     "Takes in the libraries of FUNCTION DUMP.", "serialized-value [FLUSH | APPEND | REPLACE]",
     TO_ALL_SHARDS},
    {"stats", 2, COMMAND_NOSCRIPT | COMMAND_ALLOW_BUSY, command_script_elsewhere,
     "Tells which function runs, and how many there are.", "",
     "nondeterministic_output request_policy:all_shards response_policy:special"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL},
};
