/* type_row.h: a row of the command table for a command of collections.
 *
 * TYPE_ROW(name, opcode, arity, flags, first key, last key, key step, function, group, since, complexity,
 * summary, syntax, key flags, tips, further fields)
 *
 * It is a COMMAND_ROW (command_rows.h) that needs the rules of collections. It has no check before the log:
 * which error Redis answers often depends on what the key holds.
 */
#ifndef TYPE_ROW_H
#define TYPE_ROW_H

#define TYPE_ROW(name, opcode, arity, flags, first, last, step, run, group, since, complexity, summary,      \
                 syntax, key_flags, tips, ...)                                                               \
    COMMAND_ROW(name, opcode, arity, (flags) | COMMAND_COLLECTION, first, last, step, run, NULL, group,      \
                since, complexity, summary, syntax, key_flags, tips, NULL,                                   \
                .rules = COMMAND_RULES_VERSION_OF_COLLECTIONS, ##__VA_ARGS__)

#endif
