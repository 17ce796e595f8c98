/* json_rows.h: the JSON commands. See command_row.h. A filter can tell of any value, so every write needs the
 * right to read its key. */
#include "command_row.h"

#ifndef JSON_ROWS_H
#define JSON_ROWS_H
extern const struct command_subcommand COMMAND_JSON_DEBUG_SUBCOMMANDS[];

#define JSON_ROW(name, opcode, run, flags, ...)                                                              \
    MODULE_ROW(json, name, opcode, run, (flags) | COMMAND_COLLECTION, .group = GROUP_JSON,                   \
               .cost = COST_DOCUMENT, .since = "8.0.0",                                                      \
               .complexity = "At most O(N) where N is the size of the documents", __VA_ARGS__)
#define JSON_READS  (KEY_RO | KEY_ACCESS)
#define JSON_WRITES (KEY_RW | KEY_ACCESS | KEY_UPDATE)
#endif

JSON_ROW(arrappend, 521, command_json_insert, COMMAND_WRITE | COMMAND_GROWS, .arity = -4,
         ONE_KEY(JSON_WRITES), .summary = "Appends values to the arrays at a path.",
         .syntax = "key path value [value ...]", .example = "k $ 1")
JSON_ROW(arrindex, 522, command_json_arrindex, COMMAND_READ, .arity = -4, ONE_KEY(JSON_READS),
         .summary = "Returns the position of a value in the arrays at a path.",
         .syntax = "key path value [start [stop]]", .example = "k $ 1")
JSON_ROW(arrinsert, 523, command_json_insert, COMMAND_WRITE | COMMAND_GROWS, .arity = -5,
         ONE_KEY(JSON_WRITES), .summary = "Inserts values into the arrays at a path.",
         .syntax = "key path index value [value ...]", .example = "k $ 0 1")
JSON_ROW(arrlen, 524, command_json_arrlen, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Counts the elements of the arrays at a path.", .syntax = "key [path]", .example = "k")
JSON_ROW(arrpop, 525, command_json_arrpop, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Removes an element from the arrays at a path, and returns it.",
         .syntax = "key [path [index]]", .example = "k")
JSON_ROW(arrtrim, 526, command_json_arrtrim, COMMAND_WRITE, .arity = 5, ONE_KEY(JSON_WRITES),
         .summary = "Keeps only a range of elements in the arrays at a path.",
         .syntax = "key path start stop", .example = "k $ 0 1")
JSON_ROW(clear, 527, command_json_clear, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Empties the arrays and objects at a path, and sets the numbers there to 0.",
         .syntax = "key [path]", .example = "k")
JSON_ROW(debug, 528, command_json_debug_help, COMMAND_READ, .arity = -2, KEYS(2, 2, 1, JSON_READS),
         .subcommands = COMMAND_JSON_DEBUG_SUBCOMMANDS, .summary = "Reports the size of JSON values.",
         .syntax = "", .example = "memory k")
JSON_ROW(del, 529, command_json_del, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Removes the values at a path, or the whole document.", .syntax = "key [path]",
         .example = "k")
JSON_ROW(forget, 530, command_json_del, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Another name for JSON.DEL.", .syntax = "key [path]", .example = "k")
JSON_ROW(get, 531, command_json_get, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns the values at one or more paths as JSON text.",
         .syntax = "key [INDENT indent] [NEWLINE newline] [SPACE space] [path [path ...]]", .example = "k $")
JSON_ROW(merge, 532, command_json_set, COMMAND_WRITE | COMMAND_GROWS, .arity = -4, ONE_KEY(JSON_WRITES),
         .summary = "Applies a JSON merge patch to the values at a path.", .syntax = "key path value",
         .example = "k $ 1")
JSON_ROW(mget, 533, command_json_mget, COMMAND_READ, .arity = -3, KEYS(1, -2, 1, JSON_READS),
         .summary = "Returns the values at a path in several documents.", .syntax = "key [key ...] path",
         .example = "k k2 $")
JSON_ROW(mset, 534, command_json_mset, COMMAND_WRITE | COMMAND_GROWS, .arity = -4,
         KEYS(1, -1, 3, JSON_WRITES), .summary = "Sets values in several documents atomically.",
         .syntax = "key path value [key path value ...]", .example = "k $ 1 k2 $ 2")
JSON_ROW(numincrby, 535, command_json_compute, COMMAND_WRITE | COMMAND_GROWS, .arity = 4,
         ONE_KEY(JSON_WRITES), .summary = "Adds a number to the numbers at a path.",
         .syntax = "key path value", .example = "k $ 1")
JSON_ROW(nummultby, 536, command_json_compute, COMMAND_WRITE | COMMAND_GROWS, .arity = 4,
         ONE_KEY(JSON_WRITES), .summary = "Multiplies the numbers at a path by a number.",
         .syntax = "key path value", .example = "k $ 2")
JSON_ROW(objkeys, 537, command_json_objkeys, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns the member names of the objects at a path.", .syntax = "key [path]",
         .example = "k")
JSON_ROW(objlen, 538, command_json_objlen, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Counts the members of the objects at a path.", .syntax = "key [path]", .example = "k")
JSON_ROW(resp, 539, command_json_resp, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns the values at a path as nested arrays, instead of JSON text.",
         .syntax = "key [path]", .example = "k")
JSON_ROW(set, 540, command_json_set, COMMAND_WRITE | COMMAND_GROWS, .arity = -4, ONE_KEY(JSON_WRITES),
         .summary = "Stores a document, or sets the values at a path in it.",
         .syntax = "key path value [NX | XX]", .example = "k $ 1")
JSON_ROW(strappend, 541, command_json_strappend, COMMAND_WRITE | COMMAND_GROWS, .arity = -3,
         ONE_KEY(JSON_WRITES), .summary = "Appends text to the strings at a path.",
         .syntax = "key [path] value", .example = "k $ \"a\"")
JSON_ROW(strlen, 542, command_json_strlen, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns the length in bytes of the strings at a path.", .syntax = "key [path]",
         .example = "k")
JSON_ROW(toggle, 543, command_json_toggle, COMMAND_WRITE, .arity = 3, ONE_KEY(JSON_WRITES),
         .summary = "Inverts the booleans at a path.", .syntax = "key path", .example = "k $")
JSON_ROW(type, 544, command_json_type, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns the types of the values at a path.", .syntax = "key [path]", .example = "k")
