/* blocking_rows.h: the pops that may wait; opcodes 841.. See command_row.h. */
#ifndef BLOCKING_ROWS_H
#define BLOCKING_ROWS_H
#include "command_row.h"

enum { POP_LAST = 1, POP_MANY = 2, POP_MOVES = 4, POP_NAMES_ENDS = 8 }; /* bits of `variant` */
#endif

TYPE_ROW(blmove, 841, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_GROWS, .arity = 6,
         KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_RW | KEY_INSERT,
         .cost = COST_MOVE, .variant = POP_MOVES | POP_NAMES_ENDS, .group = GROUP_LIST, .since = "6.2.0",
         .complexity = "O(log N)",
         .summary = "Moves an element from one list to another, like LMOVE, but waits while the source is "
                    "empty.",
         .syntax = "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout",
         .example = "k k2 left right 0.001")
TYPE_ROW(blmpop, 842, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_TAKES_TURNS, .arity = -5,
         KEYS(3, -1, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .keys_count_at = 2, .variant = POP_MANY,
         .group = GROUP_LIST, .since = "7.0.0",
         .complexity = "O(K + M + log N) for K keys and M elements that are returned",
         .summary = "Pops elements like LMPOP, but waits while all the lists are empty.",
         .syntax = "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", .example = "0.001 1 k left")
TYPE_ROW(blpop, 843, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS, .arity = -3,
         KEYS(1, -2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_LIST, .since = "2.0.0",
         .complexity = "O(K + log N) for K keys",
         .summary = "Pops the first element of the first list that is not empty. Waits while all are empty.",
         .syntax = "key [key ...] timeout", .example = "k 0.001")
TYPE_ROW(brpop, 844, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS, .arity = -3,
         KEYS(1, -2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .variant = POP_LAST, .group = GROUP_LIST,
         .since = "2.0.0", .complexity = "O(K + log N) for K keys",
         .summary = "Pops the last element of the first list that is not empty. Waits while all are empty.",
         .syntax = "key [key ...] timeout", .example = "k 0.001")
TYPE_ROW(brpoplpush, 845, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_GROWS, .arity = 4,
         KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_RW | KEY_INSERT,
         .cost = COST_MOVE, .variant = POP_MOVES, .group = GROUP_LIST, .since = "2.2.0",
         .complexity = "O(log N)",
         .summary = "Moves an element like RPOPLPUSH, but waits while the source is empty.",
         .syntax = "source destination timeout", .example = "k k2 0.001")
TYPE_ROW(bzmpop, 846, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_TAKES_TURNS, .arity = -5,
         KEYS(3, -1, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .keys_count_at = 2, .variant = POP_MANY,
         .group = GROUP_SORTED_SET, .since = "7.0.0",
         .complexity = "O(K + M log N) for K keys and M members that are returned",
         .summary = "Pops members like ZMPOP, but waits while all the sorted sets are empty.",
         .syntax = "timeout numkeys key [key ...] <MIN | MAX> [COUNT count]", .example = "0.001 1 k min")
TYPE_ROW(bzpopmax, 847, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_FAST, .arity = -3,
         KEYS(1, -2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .variant = POP_LAST, .group = GROUP_SORTED_SET,
         .since = "5.0.0", .complexity = "O(K + log N) for K keys",
         .summary = "Pops the member with the highest score from the first sorted set that is not empty. "
                    "Waits while all are empty.",
         .syntax = "key [key ...] timeout", .example = "k 0.001")
TYPE_ROW(bzpopmin, 848, command_blocking_pop, COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_FAST, .arity = -3,
         KEYS(1, -2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "5.0.0",
         .complexity = "O(K + log N) for K keys",
         .summary = "Pops the member with the lowest score from the first sorted set that is not empty. "
                    "Waits while all are empty.",
         .syntax = "key [key ...] timeout", .example = "k 0.001")
