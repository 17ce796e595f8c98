/* sort_rows.h: SORT and SORT_RO; opcodes 821.. See command_row.h. */
#ifndef SORT_ROWS_H
#define SORT_ROWS_H
#include "command_row.h"

COMMAND_ODD_KEYS(command_sort_stored_at);
/* The position of the word BY or GET by which this command, which may be any, reads keys that no argument
 * names; 0: there is none. */
uint32_t command_reads_unnamed_keys(const struct command *command, const struct argument *arguments,
                                    uint32_t count);
#endif

TYPE_ROW(sort, 821, command_sort,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_DANGEROUS | COMMAND_COPIES | COMMAND_TAKES_TURNS |
             COMMAND_MAY_CHANGE_NOTHING | COMMAND_READS_BY_PATTERN | COMMAND_MAY_STORE,
         .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS), .other_key_use = KEY_OW | KEY_UPDATE,
         .next_odd_key = command_sort_stored_at, .group = GROUP_GENERIC, .since = "1.0.0",
         .complexity = "O(N log N) where N is the number of elements",
         .summary = "Sorts the elements of a list, set or sorted set, and returns or stores them.",
         .syntax = "key [BY by-pattern] [LIMIT offset count] [GET get-pattern [GET get-pattern ...]] "
                   "[ASC | DESC] [ALPHA] [STORE destination]",
         .example = "k")
TYPE_ROW(sort_ro, 822, command_sort_ro, COMMAND_READ | COMMAND_DANGEROUS | COMMAND_READS_BY_PATTERN,
         .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_GENERIC, .since = "7.0.0",
         .complexity = "O(N log N) where N is the number of elements",
         .summary = "Returns the sorted elements of a list, set or sorted set.",
         .syntax = "key [BY by-pattern] [LIMIT offset count] [GET get-pattern [GET get-pattern ...]] "
                   "[ASC | DESC] [ALPHA]",
         .example = "k")
