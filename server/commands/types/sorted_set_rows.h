/* sorted_set_rows.h: the rows of sorted sets, sorted by name; opcodes 751... See type_row.h. */
TYPE_ROW(zadd, 751, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_zadd, "sorted-set",
         "1.2.0", "O(log N) for each member", "Adds members to a sorted set, or changes their scores.",
         "key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]", "RW update", NULL)
TYPE_ROW(zcard, 752, 2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zcard, "sorted-set", "1.2.0", "O(1)",
         "Counts the members of a sorted set.", "key", "RO", NULL)
TYPE_ROW(zcount, 753, 4, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zcount, "sorted-set", "2.0.0",
         "O(log N)", "Counts the members between two scores.", "key min max", "RO access", NULL)
TYPE_ROW(zdiff, 754, -3, COMMAND_READ, 2, -1, 1, command_zdiff, "sorted-set", "6.2.0",
         "O(N log N) where N is the number of members of all sets",
         "Returns the members of the first sorted set that are in none of the others.",
         "numkeys key [key ...] [WITHSCORES]", "RO access", NULL, .keys_count_at = 1)
TYPE_ROW(zdiffstore, 755, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, 1, 1,
         command_zdiffstore, "sorted-set", "6.2.0", "O(N log N) where N is the number of members of all sets",
         "Stores what ZDIFF returns.", "destination numkeys key [key ...]", "OW update", NULL,
         .other_key_flags = "RO access", .keys_count_at = 2)
TYPE_ROW(zincrby, 756, 4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_zincrby,
         "sorted-set", "1.2.0", "O(log N)", "Adds to the score of a member.", "key increment member",
         "RW access update", NULL)
TYPE_ROW(zinter, 757, -3, COMMAND_READ, 2, -1, 1, command_zinter, "sorted-set", "6.2.0",
         "O(M log N) for each set, where M is the size of the smallest",
         "Returns the members that all sorted sets have.",
         "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] [WITHSCORES]",
         "RO access", NULL, .keys_count_at = 1)
TYPE_ROW(zintercard, 758, -3, COMMAND_READ, 2, -1, 1, command_zintercard, "sorted-set", "7.0.0",
         "O(M log N) for each set, where M is the size of the smallest",
         "Counts the members that all sorted sets have.", "numkeys key [key ...] [LIMIT limit]", "RO access",
         NULL, .keys_count_at = 1)
TYPE_ROW(zinterstore, 759, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, 1, 1,
         command_zinterstore, "sorted-set", "2.0.0",
         "O(M log N) for each set, where M is the size of the smallest", "Stores what ZINTER returns.",
         "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>]",
         "OW update", NULL, .other_key_flags = "RO access", .keys_count_at = 2)
TYPE_ROW(zlexcount, 760, 4, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zlexcount, "sorted-set", "2.8.9",
         "O(log N)", "Counts the members between two strings.", "key min max", "RO access", NULL)
TYPE_ROW(zmpop, 761, -4, COMMAND_WRITE | COMMAND_TAKES_TURNS, 2, -1, 1, command_zmpop, "sorted-set", "7.0.0",
         "O(log N) for each member",
         "Removes the lowest or highest members from the first sorted set that has any, and returns them.",
         "numkeys key [key ...] <MIN | MAX> [COUNT count]", "RW access delete", NULL, .keys_count_at = 1)
TYPE_ROW(zmscore, 762, -3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zmscore, "sorted-set", "6.2.0",
         "O(log N) for each member", "Returns the scores of members.", "key member [member ...]", "RO access",
         NULL)
TYPE_ROW(zpopmax, 763, -2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, 1, 1, 1, command_zpopmax,
         "sorted-set", "5.0.0", "O(log N) for each member",
         "Removes the members with the highest scores, and returns them.", "key [count]", "RW access delete",
         NULL)
TYPE_ROW(zpopmin, 764, -2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, 1, 1, 1, command_zpopmin,
         "sorted-set", "5.0.0", "O(log N) for each member",
         "Removes the members with the lowest scores, and returns them.", "key [count]", "RW access delete",
         NULL)
TYPE_ROW(zrandmember, 765, -2, COMMAND_READ, 1, 1, 1, command_zrandmember, "sorted-set", "6.2.0",
         "O(log N) for each member", "Returns random members of a sorted set.", "key [count [WITHSCORES]]",
         "RO access", "nondeterministic_output")
TYPE_ROW(zrange, 766, -4, COMMAND_READ, 1, 1, 1, command_zrange, "sorted-set", "1.2.0",
         "O(log N + M) where M is the number of members returned",
         "Returns the members between two ranks, scores or strings.",
         "key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]", "RO access", NULL)
TYPE_ROW(zrangebylex, 767, -4, COMMAND_READ, 1, 1, 1, command_zrangebylex, "sorted-set", "2.8.9",
         "O(log N + M) where M is the number of members returned", "Returns the members between two strings.",
         "key min max [LIMIT offset count]", "RO access", NULL)
TYPE_ROW(zrangebyscore, 768, -4, COMMAND_READ, 1, 1, 1, command_zrangebyscore, "sorted-set", "1.0.5",
         "O(log N + M) where M is the number of members returned", "Returns the members between two scores.",
         "key min max [WITHSCORES] [LIMIT offset count]", "RO access", NULL)
TYPE_ROW(zrangestore, 769, -5, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, 2, 1,
         command_zrangestore, "sorted-set", "6.2.0", "O(M log N) where M is the number of members stored",
         "Stores what ZRANGE returns.",
         "destination source min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]", "OW update", NULL,
         .other_key_flags = "RO access")
TYPE_ROW(zrank, 770, -3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zrank, "sorted-set", "2.0.0",
         "O(log N)", "Returns the rank of a member, from the lowest score on.", "key member [WITHSCORE]",
         "RO access", NULL)
TYPE_ROW(zrem, 771, -3, COMMAND_WRITE | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1, command_zrem,
         "sorted-set", "1.2.0", "O(log N) for each member", "Removes members from a sorted set.",
         "key member [member ...]", "RW delete", NULL)
TYPE_ROW(zremrangebylex, 772, 4, COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_zremrangebylex, "sorted-set", "2.8.9", "O(M log N) where M is the number of members removed",
         "Removes the members between two strings.", "key min max", "RW delete", NULL)
TYPE_ROW(zremrangebyrank, 773, 4, COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_zremrangebyrank, "sorted-set", "2.0.0",
         "O(M log N) where M is the number of members removed", "Removes the members between two ranks.",
         "key start stop", "RW delete", NULL)
TYPE_ROW(zremrangebyscore, 774, 4, COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_zremrangebyscore, "sorted-set", "1.2.0",
         "O(M log N) where M is the number of members removed", "Removes the members between two scores.",
         "key min max", "RW delete", NULL)
TYPE_ROW(zrevrange, 775, -4, COMMAND_READ, 1, 1, 1, command_zrevrange, "sorted-set", "1.2.0",
         "O(log N + M) where M is the number of members returned",
         "Returns the members between two ranks, from the highest score on.", "key start stop [WITHSCORES]",
         "RO access", NULL)
TYPE_ROW(zrevrangebylex, 776, -4, COMMAND_READ, 1, 1, 1, command_zrevrangebylex, "sorted-set", "2.8.9",
         "O(log N + M) where M is the number of members returned",
         "Returns the members between two strings, the last one first.", "key max min [LIMIT offset count]",
         "RO access", NULL)
TYPE_ROW(zrevrangebyscore, 777, -4, COMMAND_READ, 1, 1, 1, command_zrevrangebyscore, "sorted-set", "2.2.0",
         "O(log N + M) where M is the number of members returned",
         "Returns the members between two scores, the highest first.",
         "key max min [WITHSCORES] [LIMIT offset count]", "RO access", NULL)
TYPE_ROW(zrevrank, 778, -3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zrevrank, "sorted-set", "2.0.0",
         "O(log N)", "Returns the rank of a member, from the highest score on.", "key member [WITHSCORE]",
         "RO access", NULL)
TYPE_ROW(zscan, 779, -3, COMMAND_READ, 1, 1, 1, command_zscan, "sorted-set", "2.8.0",
         "O(log N) for each call, and O(1) for each member", "Walks through the members of a sorted set.",
         "key cursor [MATCH pattern] [COUNT count]", "RO access", "nondeterministic_output")
TYPE_ROW(zscore, 780, 3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_zscore, "sorted-set", "1.2.0",
         "O(log N)", "Returns the score of a member.", "key member", "RO access", NULL)
TYPE_ROW(zunion, 781, -3, COMMAND_READ, 2, -1, 1, command_zunion, "sorted-set", "6.2.0",
         "O(N log N) where N is the number of members of all sets",
         "Returns the members that any of the sorted sets has.",
         "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] [WITHSCORES]",
         "RO access", NULL, .keys_count_at = 1)
TYPE_ROW(zunionstore, 782, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, 1, 1,
         command_zunionstore, "sorted-set", "2.0.0",
         "O(N log N) where N is the number of members of all sets", "Stores what ZUNION returns.",
         "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>]",
         "OW update", NULL, .other_key_flags = "RO access", .keys_count_at = 2)
