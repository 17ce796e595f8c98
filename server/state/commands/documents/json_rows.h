/* json_rows.h: the JSON commands. See command_row.h. A filter can tell of any value, so every write needs the
 * right to read its key. */
#include "command_row.h"

#ifndef JSON_ROWS_H
#define JSON_ROWS_H
extern const struct command_subcommand COMMAND_JSON_DEBUG_SUBCOMMANDS[];

#define JSON_ROW(name, opcode, run, flags, ...)                                                              \
    MODULE_ROW(json, name, opcode, run, (flags) | COMMAND_COLLECTION, .group = GROUP_JSON,                   \
               .cost = COST_DOCUMENT, .since = "8.0.0",                                                      \
               .complexity = "O(N) where N is the size of the document", __VA_ARGS__)
#define JSON_READS  (KEY_RO | KEY_ACCESS)
#define JSON_WRITES (KEY_RW | KEY_ACCESS | KEY_UPDATE)
#endif

JSON_ROW(arrappend, 521, command_json_insert, COMMAND_WRITE | COMMAND_GROWS, .arity = -4,
         ONE_KEY(JSON_WRITES), .summary = "Appends values to arrays.", .syntax = "key path value [value ...]",
         .example = "k $ 1")
JSON_ROW(arrindex, 522, command_json_arrindex, COMMAND_READ, .arity = -4, ONE_KEY(JSON_READS),
         .summary = "Finds a value in arrays.", .syntax = "key path value [start [stop]]", .example = "k $ 1")
JSON_ROW(arrinsert, 523, command_json_insert, COMMAND_WRITE | COMMAND_GROWS, .arity = -5,
         ONE_KEY(JSON_WRITES), .summary = "Inserts values into arrays.",
         .syntax = "key path index value [value ...]", .example = "k $ 0 1")
JSON_ROW(arrlen, 524, command_json_arrlen, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Counts the elements of arrays.", .syntax = "key [path]", .example = "k")
JSON_ROW(arrpop, 525, command_json_arrpop, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Removes and returns an element of arrays.", .syntax = "key [path [index]]",
         .example = "k")
JSON_ROW(arrtrim, 526, command_json_arrtrim, COMMAND_WRITE, .arity = 5, ONE_KEY(JSON_WRITES),
         .summary = "Keeps a range of arrays.", .syntax = "key path start stop", .example = "k $ 0 1")
JSON_ROW(clear, 527, command_json_clear, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Empties containers, and sets numbers to 0.", .syntax = "key [path]", .example = "k")
JSON_ROW(debug, 528, command_json_debug_help, COMMAND_READ, .arity = -2, KEYS(2, 2, 1, JSON_READS),
         .subcommands = COMMAND_JSON_DEBUG_SUBCOMMANDS, .summary = "About the size of documents.",
         .syntax = "", .example = "memory k")
JSON_ROW(del, 529, command_json_del, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "Removes values.", .syntax = "key [path]", .example = "k")
JSON_ROW(forget, 530, command_json_del, COMMAND_WRITE, .arity = -2, ONE_KEY(JSON_WRITES),
         .summary = "The same as JSON.DEL.", .syntax = "key [path]", .example = "k")
JSON_ROW(get, 531, command_json_get, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns values as JSON text.",
         .syntax = "key [INDENT indent] [NEWLINE newline] [SPACE space] [path [path ...]]", .example = "k $")
JSON_ROW(merge, 532, command_json_set, COMMAND_WRITE | COMMAND_GROWS, .arity = -4, ONE_KEY(JSON_WRITES),
         .summary = "Applies a merge patch.", .syntax = "key path value", .example = "k $ 1")
JSON_ROW(mget, 533, command_json_mget, COMMAND_READ, .arity = -3, KEYS(1, -2, 1, JSON_READS),
         .summary = "Returns the values at a path in several documents.", .syntax = "key [key ...] path",
         .example = "k k2 $")
JSON_ROW(mset, 534, command_json_mset, COMMAND_WRITE | COMMAND_GROWS, .arity = -4,
         KEYS(1, -1, 3, JSON_WRITES), .summary = "Sets values in several documents at once.",
         .syntax = "key path value [key path value ...]", .example = "k $ 1 k2 $ 2")
JSON_ROW(numincrby, 535, command_json_compute, COMMAND_WRITE | COMMAND_GROWS, .arity = 4,
         ONE_KEY(JSON_WRITES), .summary = "Adds to numbers.", .syntax = "key path value", .example = "k $ 1")
JSON_ROW(nummultby, 536, command_json_compute, COMMAND_WRITE | COMMAND_GROWS, .arity = 4,
         ONE_KEY(JSON_WRITES), .summary = "Multiplies numbers.", .syntax = "key path value",
         .example = "k $ 2")
JSON_ROW(objkeys, 537, command_json_objkeys, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns the names in objects.", .syntax = "key [path]", .example = "k")
JSON_ROW(objlen, 538, command_json_objlen, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Counts the members of objects.", .syntax = "key [path]", .example = "k")
JSON_ROW(resp, 539, command_json_resp, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Returns values as nested replies.", .syntax = "key [path]", .example = "k")
JSON_ROW(set, 540, command_json_set, COMMAND_WRITE | COMMAND_GROWS, .arity = -4, ONE_KEY(JSON_WRITES),
         .summary = "Sets a document, or values in it.", .syntax = "key path value [NX | XX]",
         .example = "k $ 1")
JSON_ROW(strappend, 541, command_json_strappend, COMMAND_WRITE | COMMAND_GROWS, .arity = -3,
         ONE_KEY(JSON_WRITES), .summary = "Appends to strings.", .syntax = "key [path] value",
         .example = "k $ \"a\"")
JSON_ROW(strlen, 542, command_json_strlen, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Counts the bytes of strings.", .syntax = "key [path]", .example = "k")
JSON_ROW(toggle, 543, command_json_toggle, COMMAND_WRITE, .arity = 3, ONE_KEY(JSON_WRITES),
         .summary = "Inverts booleans.", .syntax = "key path", .example = "k $")
JSON_ROW(type, 544, command_json_type, COMMAND_READ, .arity = -2, ONE_KEY(JSON_READS),
         .summary = "Tells the types of values.", .syntax = "key [path]", .example = "k")
