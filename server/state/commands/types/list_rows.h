/* list_rows.h: the commands of lists; opcodes 651.. See command_row.h. */
#include "command_row.h"

TYPE_ROW(lindex, 651, command_lindex, COMMAND_READ, .arity = 3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_LIST, .since = "1.0.0", .complexity = "O(log N)",
         .summary = "Returns the element at a position of a list.", .syntax = "key index", .example = "k 0")
TYPE_ROW(linsert, 652, command_linsert, COMMAND_WRITE | COMMAND_GROWS | COMMAND_TAKES_LARGE, .stored_at = 4,
         .arity = 5, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_LIST, .since = "2.2.0",
         .complexity = "O(N) where N is the position of the pivot",
         .summary = "Inserts an element before or after another one.",
         .syntax = "key <BEFORE | AFTER> pivot element", .example = "k before a b")
TYPE_ROW(llen, 653, command_llen, COMMAND_READ | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO),
         .group = GROUP_LIST, .since = "1.0.0", .complexity = "O(1)",
         .summary = "Counts the elements of a list.", .syntax = "key", .example = "k")
TYPE_ROW(lmove, 654, command_lmove, COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING, .arity = 5,
         KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_RW | KEY_INSERT,
         .cost = COST_MOVE, .group = GROUP_LIST, .since = "6.2.0", .complexity = "O(log N)",
         .summary = "Moves an element from an end of one list to an end of another, and returns it.",
         .syntax = "source destination <LEFT | RIGHT> <LEFT | RIGHT>", .example = "k k2 left right")
TYPE_ROW(lmpop, 655, command_lmpop, COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING,
         .arity = -4, KEYS(2, -1, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .keys_count_at = 1,
         .group = GROUP_LIST, .since = "7.0.0",
         .complexity = "O(K + M + log N) for K keys and M elements that are returned",
         .summary = "Pops elements from the first list that is not empty.",
         .syntax = "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", .example = "1 k left")
TYPE_ROW(lpop, 656, command_lpop,
         COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, .arity = -2,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_LIST, .since = "1.0.0",
         .complexity = "O(M + log N) for M elements",
         .summary = "Removes the first elements of a list, and returns them.", .syntax = "key [count]",
         .example = "k")
TYPE_ROW(lpos, 657, command_lpos, COMMAND_READ, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_LIST, .since = "6.0.6",
         .complexity = "O(N) where N is the number of elements that are compared",
         .summary = "Returns the positions of an element in a list.",
         .syntax = "key element [RANK rank] [COUNT num-matches] [MAXLEN len]", .example = "k a")
TYPE_ROW(lpush, 658, command_lpush, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_LARGE,
         .stored_at = 2, .stored_step = 1, .arity = -3, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_LIST,
         .since = "1.0.0", .complexity = "O(M + log N) for M elements",
         .summary = "Adds elements at the beginning of a list.", .syntax = "key element [element ...]",
         .example = "k a")
TYPE_ROW(lpushx, 659, command_lpushx,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING | COMMAND_TAKES_LARGE,
         .stored_at = 2, .stored_step = 1, .arity = -3, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_LIST,
         .since = "2.2.0", .complexity = "O(M + log N) for M elements",
         .summary = "Adds elements at the beginning of a list, but only if the list exists.",
         .syntax = "key element [element ...]", .example = "k a")
TYPE_ROW(lrange, 660, command_lrange, COMMAND_READ, .arity = 4, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_LIST, .since = "1.0.0", .complexity = "O(M + log N) for M elements",
         .summary = "Returns the elements of a list between two positions.", .syntax = "key start stop",
         .example = "k 0 1")
TYPE_ROW(lrem, 661, command_lrem, COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_TAKES_LARGE, .arity = 4,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_LIST, .since = "1.0.0",
         .complexity = "O(1) for each element that is compared, and O(log N) for each that is removed",
         .summary = "Removes elements that equal a given value from a list.", .syntax = "key count element",
         .example = "k 0 a")
TYPE_ROW(lset, 662, command_lset, COMMAND_WRITE | COMMAND_GROWS | COMMAND_TAKES_LARGE, .stored_at = 3,
         .arity = 4, ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_LIST, .since = "1.0.0",
         .complexity = "O(log N)", .summary = "Replaces the element at a position of a list.",
         .syntax = "key index element", .example = "k 0 a")
TYPE_ROW(ltrim, 663, command_ltrim, COMMAND_WRITE | COMMAND_TAKES_TURNS, .arity = 4,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_LIST, .since = "1.0.0",
         .complexity = "O(M + log N) for M elements that are removed",
         .summary = "Keeps only the elements of a list between two positions.", .syntax = "key start stop",
         .example = "k 0 1")
TYPE_ROW(rpop, 664, command_rpop,
         COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, .arity = -2,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_LIST, .since = "1.0.0",
         .complexity = "O(M + log N) for M elements",
         .summary = "Removes the last elements of a list, and returns them.", .syntax = "key [count]",
         .example = "k")
TYPE_ROW(rpoplpush, 665, command_rpoplpush, COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING,
         .arity = 3, KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_RW | KEY_INSERT,
         .cost = COST_MOVE, .group = GROUP_LIST, .since = "1.2.0", .complexity = "O(log N)",
         .summary = "Moves the last element of one list to the beginning of another, and returns it.",
         .syntax = "source destination", .example = "k k2")
TYPE_ROW(rpush, 666, command_rpush, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_LARGE,
         .stored_at = 2, .stored_step = 1, .arity = -3, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_LIST,
         .since = "1.0.0", .complexity = "O(M + log N) for M elements",
         .summary = "Adds elements at the end of a list.", .syntax = "key element [element ...]",
         .example = "k a")
TYPE_ROW(rpushx, 667, command_rpushx,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING | COMMAND_TAKES_LARGE,
         .stored_at = 2, .stored_step = 1, .arity = -3, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_LIST,
         .since = "2.2.0", .complexity = "O(M + log N) for M elements",
         .summary = "Adds elements at the end of a list, but only if the list exists.",
         .syntax = "key element [element ...]", .example = "k a")
