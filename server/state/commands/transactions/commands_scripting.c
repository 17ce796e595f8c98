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
    {"debug", 3, COMMAND_NOSCRIPT, command_script_elsewhere,
     "Accepts only NO, because kvd has no script debugger.", "NO", NULL, NULL},
    {"exists", -3, COMMAND_NOSCRIPT, command_script_elsewhere,
     "Tells for each SHA-1 whether its script is stored.", "sha1 [sha1 ...]",
     "request_policy:all_shards response_policy:agg_logical_and", "O(1) for each SHA-1"},
    {"flush", -2, COMMAND_NOSCRIPT, command_script_elsewhere, "Removes all stored scripts.", "[ASYNC | SYNC]",
     TO_ALL_NODES, "O(N) where N is the number of scripts"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"kill", 2, COMMAND_NOSCRIPT | COMMAND_ALLOW_BUSY, command_script_elsewhere,
     "Stops the running script. None of its writes are kept.", "", TO_ONE_THAT_RUNS, NULL},
    {"load", 3, COMMAND_NOSCRIPT | COMMAND_STALE, command_script_elsewhere,
     "Stores a script on all nodes, and returns its SHA-1 for EVALSHA.", "script", TO_ALL_NODES,
     "O(N) where N is the size of the script"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};

const struct command_subcommand COMMAND_FUNCTION_SUBCOMMANDS[] = {
    {"delete", 3, COMMAND_WRITE | COMMAND_NOSCRIPT, command_script_elsewhere,
     "Removes a library and its functions.", "library-name", TO_ALL_SHARDS,
     "O(N) where N is the size of the libraries"},
    {"dump", 2, COMMAND_NOSCRIPT, command_script_elsewhere,
     "Returns all libraries in serialized form, for FUNCTION RESTORE.", "", NULL,
     "O(N) where N is the size of the libraries"},
    {"flush", -2, COMMAND_WRITE | COMMAND_NOSCRIPT, command_script_elsewhere, "Removes all libraries.",
     "[ASYNC | SYNC]", TO_ALL_SHARDS, "O(N) where N is the size of the libraries"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"kill", 2, COMMAND_NOSCRIPT | COMMAND_ALLOW_BUSY, command_script_elsewhere,
     "Stops the running function. None of its writes are kept.", "", TO_ONE_THAT_RUNS, NULL},
    {"list", -2, COMMAND_NOSCRIPT, command_script_elsewhere, "Lists the libraries and their functions.",
     "[LIBRARYNAME library-name-pattern] [WITHCODE]", "nondeterministic_output_order",
     "O(N) where N is the size of the libraries"},
    {"load", -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_NOSCRIPT, command_script_elsewhere,
     "Stores a library of functions on all nodes.", "[REPLACE] function-code", TO_ALL_SHARDS,
     "O(N) where N is the size of the libraries"},
    {"restore", -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_NOSCRIPT, command_script_elsewhere,
     "Loads the libraries that FUNCTION DUMP has serialized.", "serialized-value [FLUSH | APPEND | REPLACE]",
     TO_ALL_SHARDS, "O(N) where N is the size of the libraries"},
    {"stats", 2, COMMAND_NOSCRIPT | COMMAND_ALLOW_BUSY, command_script_elsewhere,
     "Returns the running function, and the number of libraries and functions.", "",
     "nondeterministic_output request_policy:all_shards response_policy:special",
     "O(N) where N is the number of libraries"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
