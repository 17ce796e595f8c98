/* set_rows.h: the commands of sets; opcodes 701.. See command_row.h. */
#include "command_row.h"

TYPE_ROW(sadd, 701, command_sadd, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING,
         .arity = -3, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(log N) for each member", .summary = "Adds members to a set.",
         .syntax = "key member [member ...]", .example = "k a")
TYPE_ROW(scard, 702, command_scard, COMMAND_READ | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO),
         .group = GROUP_SET, .since = "1.0.0", .complexity = "O(1)",
         .summary = "Counts the members of a set.", .syntax = "key", .example = "k")
TYPE_ROW(sdiff, 703, command_sdiff, COMMAND_READ, .arity = -2, KEYS(1, -1, 1, KEY_RO | KEY_ACCESS),
         .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Returns the members of the first set that are in none of the others.",
         .syntax = "key [key ...]", .tips = "nondeterministic_output_order", .example = "k")
TYPE_ROW(sdiffstore, 704, command_sdiffstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -3,
         KEYS(1, -1, 1, KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .group = GROUP_SET,
         .since = "1.0.0", .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Stores the members of the first set that are in none of the others.",
         .syntax = "destination key [key ...]", .example = "k k2")
TYPE_ROW(sinter, 705, command_sinter, COMMAND_READ, .arity = -2, KEYS(1, -1, 1, KEY_RO | KEY_ACCESS),
         .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(M log N) for each set, where M is the size of the smallest",
         .summary = "Returns the members that are in all of the sets.", .syntax = "key [key ...]",
         .tips = "nondeterministic_output_order", .example = "k")
TYPE_ROW(sintercard, 706, command_sintercard, COMMAND_READ, .arity = -3, KEYS(2, -1, 1, KEY_RO | KEY_ACCESS),
         .keys_count_at = 1, .group = GROUP_SET, .since = "7.0.0",
         .complexity = "O(M log N) for each set, where M is the size of the smallest",
         .summary = "Counts the members that are in all of the sets.",
         .syntax = "numkeys key [key ...] [LIMIT limit]", .example = "1 k")
TYPE_ROW(sinterstore, 707, command_sinterstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -3,
         KEYS(1, -1, 1, KEY_RW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .cost = COST_INTERSECTION,
         .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(M log N) for each set, where M is the size of the smallest",
         .summary = "Stores the members that are in all of the sets.", .syntax = "destination key [key ...]",
         .example = "k k2")
TYPE_ROW(sismember, 708, command_sismember, COMMAND_READ | COMMAND_FAST, .arity = 3, ONE_KEY(KEY_RO),
         .group = GROUP_SET, .since = "1.0.0", .complexity = "O(log N)",
         .summary = "Tells whether a value is a member of a set.", .syntax = "key member", .example = "k a")
TYPE_ROW(smembers, 709, command_smembers, COMMAND_READ, .arity = 2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SET, .since = "1.0.0", .complexity = "O(N) where N is the number of members",
         .summary = "Returns all members of a set.", .syntax = "key", .tips = "nondeterministic_output_order",
         .example = "k")
TYPE_ROW(smismember, 710, command_smismember, COMMAND_READ | COMMAND_FAST, .arity = -3,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_SET, .since = "6.2.0",
         .complexity = "O(log N) for each member",
         .summary = "Tells for each value whether it is a member of a set.",
         .syntax = "key member [member ...]", .example = "k a")
TYPE_ROW(smove, 711, command_smove, COMMAND_WRITE | COMMAND_FAST, .arity = 4,
         KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_RW | KEY_INSERT,
         .group = GROUP_SET, .since = "1.0.0", .complexity = "O(log N)",
         .summary = "Moves a member from one set to another.", .syntax = "source destination member",
         .example = "k k2 a")
TYPE_ROW(spop, 712, command_spop, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, .arity = -2,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(log N) for each member",
         .summary = "Removes random members from a set, and returns them.", .syntax = "key [count]",
         .tips = "nondeterministic_output", .example = "k")
TYPE_ROW(srandmember, 713, command_srandmember, COMMAND_READ, .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SET, .since = "1.0.0", .complexity = "O(log N) for each member",
         .summary = "Returns random members of a set.", .syntax = "key [count]",
         .tips = "nondeterministic_output", .example = "k")
TYPE_ROW(srem, 714, command_srem, COMMAND_WRITE | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, .arity = -3,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(log N) for each member", .summary = "Removes members from a set.",
         .syntax = "key member [member ...]", .example = "k a")
TYPE_ROW(sscan, 715, command_sscan, COMMAND_READ, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_SET, .since = "2.8.0",
         .complexity = "O(log N) for each call, and O(1) for each member",
         .summary = "Returns the next members of a set, and a cursor from which to continue.",
         .syntax = "key cursor [MATCH pattern] [COUNT count]", .tips = "nondeterministic_output",
         .example = "k 0")
TYPE_ROW(sunion, 716, command_sunion, COMMAND_READ, .arity = -2, KEYS(1, -1, 1, KEY_RO | KEY_ACCESS),
         .group = GROUP_SET, .since = "1.0.0",
         .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Returns the members that are in at least one of the sets.", .syntax = "key [key ...]",
         .tips = "nondeterministic_output_order", .example = "k")
TYPE_ROW(sunionstore, 717, command_sunionstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -3,
         KEYS(1, -1, 1, KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .group = GROUP_SET,
         .since = "1.0.0", .complexity = "O(N log N) where N is the number of members of all sets",
         .summary = "Stores the members that are in at least one of the sets.",
         .syntax = "destination key [key ...]", .example = "k k2")
