/* blocking_rows.h: the rows of pops that may wait, sorted by name; opcodes 841.. See type_row.h. */
#define BLOCKING_FLAGS (COMMAND_WRITE | COMMAND_BLOCKS)
TYPE_ROW(blmove, 841, 6, BLOCKING_FLAGS | COMMAND_GROWS | COMMAND_NOSCRIPT, 1, 2, 1, command_blocking_pop,
         "list", "6.2.0", "O(log N)", "As LMOVE, but waits while the source is empty.",
         "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout", "RW access delete", NULL,
         .other_key_flags = "RW insert")
TYPE_ROW(blmpop, 842, -5, BLOCKING_FLAGS | COMMAND_TAKES_TURNS, 3, -1, 1, command_blocking_pop, "list",
         "7.0.0", "O(K + M + log N) for K keys and M elements that are returned",
         "As LMPOP, but waits while all these lists are empty.",
         "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", "RW access delete", NULL,
         .keys_count_at = 2)
TYPE_ROW(blpop, 843, -3, BLOCKING_FLAGS | COMMAND_NOSCRIPT, 1, -2, 1, command_blocking_pop, "list", "2.0.0",
         "O(K + log N) for K keys",
         "Removes the first element of the first of these lists that has any. Waits while none has.",
         "key [key ...] timeout", "RW access delete", NULL)
TYPE_ROW(brpop, 844, -3, BLOCKING_FLAGS | COMMAND_NOSCRIPT, 1, -2, 1, command_blocking_pop, "list", "2.0.0",
         "O(K + log N) for K keys",
         "Removes the last element of the first of these lists that has any. Waits while none has.",
         "key [key ...] timeout", "RW access delete", NULL)
TYPE_ROW(brpoplpush, 845, 4, BLOCKING_FLAGS | COMMAND_GROWS | COMMAND_NOSCRIPT, 1, 2, 1, command_blocking_pop,
         "list", "2.2.0", "O(log N)", "As RPOPLPUSH, but waits while the source is empty.",
         "source destination timeout", "RW access delete", NULL, .other_key_flags = "RW insert")
TYPE_ROW(bzmpop, 846, -5, BLOCKING_FLAGS | COMMAND_TAKES_TURNS, 3, -1, 1, command_blocking_pop, "sorted-set",
         "7.0.0", "O(log N) for each member", "As ZMPOP, but waits while all these sorted sets are empty.",
         "timeout numkeys key [key ...] <MIN | MAX> [COUNT count]", "RW access delete", NULL,
         .keys_count_at = 2)
TYPE_ROW(bzpopmax, 847, -3, BLOCKING_FLAGS | COMMAND_FAST | COMMAND_NOSCRIPT, 1, -2, 1, command_blocking_pop,
         "sorted-set", "5.0.0", "O(K + log N) for K keys",
         "Removes the highest member of the first of these sorted sets that has any. Waits while none has.",
         "key [key ...] timeout", "RW access delete", NULL)
TYPE_ROW(bzpopmin, 848, -3, BLOCKING_FLAGS | COMMAND_FAST | COMMAND_NOSCRIPT, 1, -2, 1, command_blocking_pop,
         "sorted-set", "5.0.0", "O(K + log N) for K keys",
         "Removes the lowest member of the first of these sorted sets that has any. Waits while none has.",
         "key [key ...] timeout", "RW access delete", NULL)
#undef BLOCKING_FLAGS
