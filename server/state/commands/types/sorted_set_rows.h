/* sorted_set_rows.h: the commands of sorted sets; opcodes 751.. See command_row.h. */
#include "command_row.h"

TYPE_ROW(zadd, 751, command_zadd, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = -4,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_SORTED_SET, .since = "1.2.0",
         .complexity = "O(log N) for each member",
         .summary = "Adds members to a sorted set, or changes their scores.",
         .syntax = "key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]", .example = "k 1 a")
TYPE_ROW(zcard, 752, command_zcard, COMMAND_READ | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO),
         .group = GROUP_SORTED_SET, .since = "1.2.0", .complexity = "O(1)",
         .summary = "Counts the members of a sorted set.", .syntax = "key", .example = "k")
TYPE_ROW(zcount, 753, command_zcount, COMMAND_READ | COMMAND_FAST | COMMAND_TAKES_FLOATS, .arity = 4,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SORTED_SET, .since = "2.0.0", .complexity = "O(log N)",
         .summary = "Counts the members between two scores.", .syntax = "key min max", .example = "k 0 1")
TYPE_ROW(zdiff, 754, command_zdiff, COMMAND_READ, .arity = -3, KEYS(2, -1, 1, KEY_RO | KEY_ACCESS),
         .keys_count_at = 1, .group = GROUP_SORTED_SET, .since = "6.2.0",
         .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Returns the members of the first sorted set that are in none of the others.",
         .syntax = "numkeys key [key ...] [WITHSCORES]", .example = "1 k")
TYPE_ROW(zdiffstore, 755, command_zdiffstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -4,
         ONE_KEY(KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .keys_count_at = 2,
         .group = GROUP_SORTED_SET, .since = "6.2.0",
         .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Stores the members of the first sorted set that are in none of the others.",
         .syntax = "destination numkeys key [key ...]", .example = "k 1 k2")
TYPE_ROW(zincrby, 756, command_zincrby, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_FLOATS,
         .arity = 4, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_SORTED_SET, .since = "1.2.0",
         .complexity = "O(log N)", .summary = "Adds a number to the score of a member.",
         .syntax = "key increment member", .example = "k 1 a")
TYPE_ROW(zinter, 757, command_zinter, COMMAND_READ, .arity = -3, KEYS(2, -1, 1, KEY_RO | KEY_ACCESS),
         .keys_count_at = 1, .group = GROUP_SORTED_SET, .since = "6.2.0",
         .complexity = "O(M log N) for each set, where M is the size of the smallest",
         .summary = "Returns the members that are in all of the sorted sets.",
         .syntax = "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] "
                   "[WITHSCORES]",
         .example = "1 k")
TYPE_ROW(zintercard, 758, command_zintercard, COMMAND_READ, .arity = -3, KEYS(2, -1, 1, KEY_RO | KEY_ACCESS),
         .keys_count_at = 1, .group = GROUP_SORTED_SET, .since = "7.0.0",
         .complexity = "O(M log N) for each set, where M is the size of the smallest",
         .summary = "Counts the members that are in all of the sorted sets.",
         .syntax = "numkeys key [key ...] [LIMIT limit]", .example = "1 k")
TYPE_ROW(zinterstore, 759, command_zinterstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -4,
         ONE_KEY(KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .keys_count_at = 2,
         .cost = COST_INTERSECTION, .group = GROUP_SORTED_SET, .since = "2.0.0",
         .complexity = "O(M log N) for each set, where M is the size of the smallest",
         .summary = "Stores the members that are in all of the sorted sets.",
         .syntax = "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | "
                   "MIN | MAX>]",
         .example = "k 1 k2")
TYPE_ROW(zlexcount, 760, command_zlexcount, COMMAND_READ | COMMAND_FAST, .arity = 4,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SORTED_SET, .since = "2.8.9", .complexity = "O(log N)",
         .summary = "Counts the members in a lexicographic range.", .syntax = "key min max",
         .example = "k - +")
TYPE_ROW(zmpop, 761, command_zmpop, COMMAND_WRITE | COMMAND_TAKES_TURNS, .arity = -4,
         KEYS(2, -1, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .keys_count_at = 1, .group = GROUP_SORTED_SET,
         .since = "7.0.0", .complexity = "O(K + M log N) for K keys and M members that are returned",
         .summary = "Pops the members with the lowest or highest scores from the first sorted set that is "
                    "not empty.",
         .syntax = "numkeys key [key ...] <MIN | MAX> [COUNT count]", .example = "1 k min")
TYPE_ROW(zmscore, 762, command_zmscore, COMMAND_READ | COMMAND_FAST, .arity = -3,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SORTED_SET, .since = "6.2.0",
         .complexity = "O(log N) for each member", .summary = "Returns the scores of members.",
         .syntax = "key member [member ...]", .example = "k a")
TYPE_ROW(zpopmax, 763, command_zpopmax, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, .arity = -2,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "5.0.0",
         .complexity = "O(log N) for each member",
         .summary = "Removes the members with the highest scores, and returns them.", .syntax = "key [count]",
         .example = "k")
TYPE_ROW(zpopmin, 764, command_zpopmin, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, .arity = -2,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "5.0.0",
         .complexity = "O(log N) for each member",
         .summary = "Removes the members with the lowest scores, and returns them.", .syntax = "key [count]",
         .example = "k")
TYPE_ROW(zrandmember, 765, command_zrandmember, COMMAND_READ, .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "6.2.0", .complexity = "O(log N) for each member",
         .summary = "Returns random members of a sorted set.", .syntax = "key [count [WITHSCORES]]",
         .tips = "nondeterministic_output", .example = "k")
TYPE_ROW(zrange, 766, command_zrange, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "1.2.0",
         .complexity = "O(log N + M) where M is the number of members returned",
         .summary = "Returns the members between two ranks or two scores, or in a lexicographic range.",
         .syntax = "key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
         .example = "k 0 1")
TYPE_ROW(zrangebylex, 767, command_zrangebylex, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "2.8.9",
         .complexity = "O(log N + M) where M is the number of members returned",
         .summary = "Returns the members in a lexicographic range.",
         .syntax = "key min max [LIMIT offset count]", .example = "k - +")
TYPE_ROW(zrangebyscore, 768, command_zrangebyscore, COMMAND_READ | COMMAND_TAKES_FLOATS, .arity = -4,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SORTED_SET, .since = "1.0.5",
         .complexity = "O(log N + M) where M is the number of members returned",
         .summary = "Returns the members between two scores.",
         .syntax = "key min max [WITHSCORES] [LIMIT offset count]", .example = "k 0 1")
TYPE_ROW(zrangestore, 769, command_zrangestore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -5,
         KEYS(1, 2, 1, KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .group = GROUP_SORTED_SET,
         .since = "6.2.0", .complexity = "O(M log N) where M is the number of members stored",
         .summary = "Stores a range of a sorted set in another key.",
         .syntax = "destination source min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]",
         .example = "k k2 0 1")
TYPE_ROW(zrank, 770, command_zrank, COMMAND_READ | COMMAND_FAST, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "2.0.0", .complexity = "O(log N)",
         .summary = "Returns the rank of a member. The lowest score has rank 0.",
         .syntax = "key member [WITHSCORE]", .example = "k a")
TYPE_ROW(zrem, 771, command_zrem, COMMAND_WRITE | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, .arity = -3,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "1.2.0",
         .complexity = "O(log N) for each member", .summary = "Removes members from a sorted set.",
         .syntax = "key member [member ...]", .example = "k a")
TYPE_ROW(zremrangebylex, 772, command_zremrangebylex,
         COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, .arity = 4,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "2.8.9",
         .complexity = "O(M log N) where M is the number of members removed",
         .summary = "Removes the members in a lexicographic range.", .syntax = "key min max",
         .example = "k - +")
TYPE_ROW(zremrangebyrank, 773, command_zremrangebyrank,
         COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, .arity = 4,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "2.0.0",
         .complexity = "O(M log N) where M is the number of members removed",
         .summary = "Removes the members between two ranks.", .syntax = "key start stop", .example = "k 0 1")
TYPE_ROW(zremrangebyscore, 774, command_zremrangebyscore,
         COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING | COMMAND_TAKES_FLOATS, .arity = 4,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_SORTED_SET, .since = "1.2.0",
         .complexity = "O(M log N) where M is the number of members removed",
         .summary = "Removes the members between two scores.", .syntax = "key min max", .example = "k 0 1")
TYPE_ROW(zrevrange, 775, command_zrevrange, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "1.2.0",
         .complexity = "O(log N + M) where M is the number of members returned",
         .summary = "Returns the members between two ranks, the highest score first.",
         .syntax = "key start stop [WITHSCORES]", .example = "k 0 1")
TYPE_ROW(zrevrangebylex, 776, command_zrevrangebylex, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "2.8.9",
         .complexity = "O(log N + M) where M is the number of members returned",
         .summary = "Returns the members in a lexicographic range, in reverse order.",
         .syntax = "key max min [LIMIT offset count]", .example = "k + -")
TYPE_ROW(zrevrangebyscore, 777, command_zrevrangebyscore, COMMAND_READ | COMMAND_TAKES_FLOATS, .arity = -4,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SORTED_SET, .since = "2.2.0",
         .complexity = "O(log N + M) where M is the number of members returned",
         .summary = "Returns the members between two scores, the highest first.",
         .syntax = "key max min [WITHSCORES] [LIMIT offset count]", .example = "k 1 0")
TYPE_ROW(zrevrank, 778, command_zrevrank, COMMAND_READ | COMMAND_FAST, .arity = -3,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SORTED_SET, .since = "2.0.0", .complexity = "O(log N)",
         .summary = "Returns the rank of a member. The highest score has rank 0.",
         .syntax = "key member [WITHSCORE]", .example = "k a")
TYPE_ROW(zscan, 779, command_zscan, COMMAND_READ, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "2.8.0",
         .complexity = "O(log N) for each call, and O(1) for each member",
         .summary = "Returns the next members of a sorted set, and a cursor from which to continue.",
         .syntax = "key cursor [MATCH pattern] [COUNT count]", .tips = "nondeterministic_output",
         .example = "k 0")
TYPE_ROW(zscore, 780, command_zscore, COMMAND_READ | COMMAND_FAST, .arity = 3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SORTED_SET, .since = "1.2.0", .complexity = "O(log N)",
         .summary = "Returns the score of a member.", .syntax = "key member", .example = "k a")
TYPE_ROW(zunion, 781, command_zunion, COMMAND_READ, .arity = -3, KEYS(2, -1, 1, KEY_RO | KEY_ACCESS),
         .keys_count_at = 1, .group = GROUP_SORTED_SET, .since = "6.2.0",
         .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Returns the members that are in at least one of the sorted sets.",
         .syntax = "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] "
                   "[WITHSCORES]",
         .example = "1 k")
TYPE_ROW(zunionstore, 782, command_zunionstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -4,
         ONE_KEY(KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .keys_count_at = 2,
         .group = GROUP_SORTED_SET, .since = "2.0.0",
         .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Stores the members that are in at least one of the sorted sets.",
         .syntax = "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | "
                   "MIN | MAX>]",
         .example = "k 1 k2")
