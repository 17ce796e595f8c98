/* set_rows.h: the rows of sets, sorted by name; opcodes 701.. See type_row.h. */
TYPE_ROW(sadd, 701, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_sadd, "set", "1.0.0", "O(log N) for each member", "Adds members to a set.",
         "key member [member ...]", "RW insert", NULL)
TYPE_ROW(scard, 702, 2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_scard, "set", "1.0.0", "O(1)",
         "Counts the members of a set.", "key", "RO", NULL)
TYPE_ROW(sdiff, 703, -2, COMMAND_READ, 1, -1, 1, command_sdiff, "set", "1.0.0",
         "O(N log N) where N is the number of members of all sets",
         "Returns the members of the first set that are in none of the others.", "key [key ...]", "RO access",
         "nondeterministic_output_order")
TYPE_ROW(sdiffstore, 704, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, -1, 1,
         command_sdiffstore, "set", "1.0.0", "O(N log N) where N is the number of members of all sets",
         "Stores what SDIFF returns.", "destination key [key ...]", "OW update", NULL,
         .other_key_flags = "RO access")
TYPE_ROW(sinter, 705, -2, COMMAND_READ, 1, -1, 1, command_sinter, "set", "1.0.0",
         "O(M log N) for each set, where M is the size of the smallest",
         "Returns the members that all sets have.", "key [key ...]", "RO access",
         "nondeterministic_output_order")
TYPE_ROW(sintercard, 706, -3, COMMAND_READ, 2, -1, 1, command_sintercard, "set", "7.0.0",
         "O(M log N) for each set, where M is the size of the smallest",
         "Counts the members that all sets have.", "numkeys key [key ...] [LIMIT limit]", "RO access", NULL,
         .keys_count_at = 1)
TYPE_ROW(sinterstore, 707, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, -1, 1,
         command_sinterstore, "set", "1.0.0", "O(M log N) for each set, where M is the size of the smallest",
         "Stores what SINTER returns.", "destination key [key ...]", "RW update", NULL,
         .other_key_flags = "RO access")
TYPE_ROW(sismember, 708, 3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_sismember, "set", "1.0.0",
         "O(log N)", "Tells whether a set has a member.", "key member", "RO", NULL)
TYPE_ROW(smembers, 709, 2, COMMAND_READ, 1, 1, 1, command_smembers, "set", "1.0.0",
         "O(N) where N is the number of members", "Returns all members of a set.", "key", "RO access",
         "nondeterministic_output_order")
TYPE_ROW(smismember, 710, -3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_smismember, "set", "6.2.0",
         "O(log N) for each member", "Tells which of these members a set has.", "key member [member ...]",
         "RO access", NULL)
TYPE_ROW(smove, 711, 4, COMMAND_WRITE | COMMAND_FAST, 1, 2, 1, command_smove, "set", "1.0.0", "O(log N)",
         "Moves a member from one set to another.", "source destination member", "RW access delete", NULL,
         .other_key_flags = "RW insert")
TYPE_ROW(spop, 712, -2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, 1, 1, 1, command_spop, "set",
         "1.0.0", "O(log N) for each member", "Removes random members from a set, and returns them.",
         "key [count]", "RW access delete", "nondeterministic_output")
TYPE_ROW(srandmember, 713, -2, COMMAND_READ, 1, 1, 1, command_srandmember, "set", "1.0.0",
         "O(log N) for each member", "Returns random members of a set.", "key [count]", "RO access",
         "nondeterministic_output")
TYPE_ROW(srem, 714, -3, COMMAND_WRITE | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1, command_srem,
         "set", "1.0.0", "O(log N) for each member", "Removes members from a set.", "key member [member ...]",
         "RW delete", NULL)
TYPE_ROW(sscan, 715, -3, COMMAND_READ, 1, 1, 1, command_sscan, "set", "2.8.0",
         "O(log N) for each call, and O(1) for each member", "Walks through the members of a set.",
         "key cursor [MATCH pattern] [COUNT count]", "RO access", "nondeterministic_output")
TYPE_ROW(sunion, 716, -2, COMMAND_READ, 1, -1, 1, command_sunion, "set", "1.0.0",
         "O(N log N) where N is the number of members of all sets",
         "Returns the members that any of the sets has.", "key [key ...]", "RO access",
         "nondeterministic_output_order")
TYPE_ROW(sunionstore, 717, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, -1, 1,
         command_sunionstore, "set", "1.0.0", "O(N log N) where N is the number of members of all sets",
         "Stores what SUNION returns.", "destination key [key ...]", "OW update", NULL,
         .other_key_flags = "RO access")
