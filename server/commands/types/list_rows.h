/* list_rows.h: the rows of lists, sorted by name; opcodes 651.. See type_row.h. */
TYPE_ROW(lindex, 651, 3, COMMAND_READ, 1, 1, 1, command_lindex, "list", "1.0.0", "O(log N)",
         "Returns the element at a position of a list.", "key index", "RO access", NULL)
TYPE_ROW(linsert, 652, 5, COMMAND_WRITE | COMMAND_GROWS, 1, 1, 1, command_linsert, "list", "2.2.0",
         "O(N) where N is the position of the pivot", "Inserts an element before or after another one.",
         "key <BEFORE | AFTER> pivot element", "RW insert", NULL)
TYPE_ROW(llen, 653, 2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_llen, "list", "1.0.0", "O(1)",
         "Counts the elements of a list.", "key", "RO", NULL)
TYPE_ROW(lmove, 654, 5, COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING, 1, 2, 1, command_lmove,
         "list", "6.2.0", "O(log N)",
         "Moves an element from an end of one list to an end of another, and returns it.",
         "source destination <LEFT | RIGHT> <LEFT | RIGHT>", "RW access delete", NULL,
         .other_key_flags = "RW insert")
TYPE_ROW(lmpop, 655, -4, COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 2, -1, 1,
         command_lmpop, "list", "7.0.0", "O(K + M + log N) for K keys and M elements that are returned",
         "Removes elements from the first of these lists that has any, and returns them.",
         "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", "RW access delete", NULL, .keys_count_at = 1)
TYPE_ROW(lpop, 656, -2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1, 1,
         1, command_lpop, "list", "1.0.0", "O(M + log N) for M elements",
         "Removes the first elements of a list, and returns them.", "key [count]", "RW access delete", NULL)
TYPE_ROW(lpos, 657, -3, COMMAND_READ, 1, 1, 1, command_lpos, "list", "6.0.6",
         "O(N) where N is the number of elements that are compared",
         "Returns the positions of an element in a list.",
         "key element [RANK rank] [COUNT num-matches] [MAXLEN len]", "RO access", NULL)
TYPE_ROW(lpush, 658, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_lpush, "list",
         "1.0.0", "O(M + log N) for M elements", "Adds elements at the beginning of a list.",
         "key element [element ...]", "RW insert", NULL)
TYPE_ROW(lpushx, 659, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_lpushx, "list", "2.2.0", "O(M + log N) for M elements",
         "Adds elements at the beginning of a list that exists.", "key element [element ...]", "RW insert",
         NULL)
TYPE_ROW(lrange, 660, 4, COMMAND_READ, 1, 1, 1, command_lrange, "list", "1.0.0",
         "O(M + log N) for M elements", "Returns a range of a list.", "key start stop", "RO access", NULL)
TYPE_ROW(lrem, 661, 4, COMMAND_WRITE | COMMAND_TAKES_TURNS, 1, 1, 1, command_lrem, "list", "1.0.0",
         "O(1) for each element that is compared, and O(log N) for each that is removed",
         "Removes the elements of a list that are equal to this one.", "key count element", "RW delete", NULL)
TYPE_ROW(lset, 662, 4, COMMAND_WRITE | COMMAND_GROWS, 1, 1, 1, command_lset, "list", "1.0.0", "O(log N)",
         "Replaces the element at a position of a list.", "key index element", "RW update", NULL)
TYPE_ROW(ltrim, 663, 4, COMMAND_WRITE | COMMAND_TAKES_TURNS, 1, 1, 1, command_ltrim, "list", "1.0.0",
         "O(M + log N) for M elements that are removed", "Keeps only a range of a list.", "key start stop",
         "RW delete", NULL)
TYPE_ROW(rpop, 664, -2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1, 1,
         1, command_rpop, "list", "1.0.0", "O(M + log N) for M elements",
         "Removes the last elements of a list, and returns them.", "key [count]", "RW access delete", NULL)
TYPE_ROW(rpoplpush, 665, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING, 1, 2, 1,
         command_rpoplpush, "list", "1.2.0", "O(log N)",
         "Moves the last element of one list to the beginning of another, and returns it.",
         "source destination", "RW access delete", NULL, .other_key_flags = "RW insert")
TYPE_ROW(rpush, 666, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_rpush, "list",
         "1.0.0", "O(M + log N) for M elements", "Adds elements at the end of a list.",
         "key element [element ...]", "RW insert", NULL)
TYPE_ROW(rpushx, 667, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_rpushx, "list", "2.2.0", "O(M + log N) for M elements",
         "Adds elements at the end of a list that exists.", "key element [element ...]", "RW insert", NULL)
