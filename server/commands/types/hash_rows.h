/* hash_rows.h: the rows of hashes, sorted by name; opcodes 601.. See type_row.h. */
TYPE_ROW(hdel, 601, -3, COMMAND_WRITE | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1, command_hdel,
         "hash", "2.0.0", "O(log N) for each field", "Removes fields from a hash.", "key field [field ...]",
         "RW delete", NULL)
TYPE_ROW(hexists, 602, 3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hexists, "hash", "2.0.0", "O(log N)",
         "Tells whether a hash has a field.", "key field", "RO", NULL)
TYPE_ROW(hexpire, 617, -6, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, 1, 1, 1, command_hexpire, "hash",
         "7.4.0", "O(log N) for each field", "Lets fields expire after some seconds.",
         "key seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]", "RW update", NULL)
TYPE_ROW(hexpireat, 618, -6, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, 1, 1, 1, command_hexpireat, "hash",
         "7.4.0", "O(log N) for each field", "Lets fields expire at a Unix time in seconds.",
         "key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]", "RW update", NULL)
TYPE_ROW(hexpiretime, 619, -5, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hexpiretime, "hash", "7.4.0",
         "O(log N) for each field", "Tells when fields expire, as a Unix time in seconds.",
         "key FIELDS numfields field [field ...]", "RO access", NULL)
TYPE_ROW(hget, 603, 3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hget, "hash", "2.0.0", "O(log N)",
         "Returns the value of a field.", "key field", "RO access", NULL)
TYPE_ROW(hgetall, 604, 2, COMMAND_READ, 1, 1, 1, command_hgetall, "hash", "2.0.0",
         "O(N) where N is the number of fields", "Returns all fields of a hash, and their values.", "key",
         "RO access", "nondeterministic_output_order")
TYPE_ROW(hgetdel, 620, -5, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_hgetdel, "hash", "8.0.0",
         "O(log N) for each field", "Returns the values of fields, and removes them.",
         "key FIELDS numfields field [field ...]", "RW access delete", NULL)
TYPE_ROW(hgetex, 621, -5, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_hgetex, "hash", "8.0.0",
         "O(log N) for each field", "Returns the values of fields, and changes their expiry.",
         "key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | "
         "PERSIST] FIELDS numfields field [field ...]",
         "RW access update", NULL)
TYPE_ROW(hincrby, 605, 4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_hincrby, "hash",
         "2.0.0", "O(log N)", "Adds to the integer in a field.", "key field increment", "RW access update",
         NULL)
TYPE_ROW(hincrbyfloat, 606, 4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_hincrbyfloat,
         "hash", "2.6.0", "O(log N)", "Adds to the number in a field.", "key field increment",
         "RW access update", NULL)
TYPE_ROW(hkeys, 607, 2, COMMAND_READ, 1, 1, 1, command_hkeys, "hash", "2.0.0",
         "O(N) where N is the number of fields", "Returns all fields of a hash.", "key", "RO access",
         "nondeterministic_output_order")
TYPE_ROW(hlen, 608, 2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hlen, "hash", "2.0.0", "O(1)",
         "Counts the fields of a hash.", "key", "RO", NULL)
TYPE_ROW(hmget, 609, -3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hmget, "hash", "2.0.0",
         "O(log N) for each field", "Returns the values of fields.", "key field [field ...]", "RO access",
         NULL)
TYPE_ROW(hmset, 610, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_hmset, "hash",
         "2.0.0", "O(log N) for each field", "Sets fields of a hash, and answers OK.",
         "key field value [field value ...]", "RW update", NULL)
TYPE_ROW(hpersist, 622, -5, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_hpersist, "hash", "7.4.0",
         "O(log N) for each field", "Removes the expiry of fields.", "key FIELDS numfields field [field ...]",
         "RW update", NULL)
TYPE_ROW(hpexpire, 623, -6, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, 1, 1, 1, command_hpexpire, "hash",
         "7.4.0", "O(log N) for each field", "Lets fields expire after some milliseconds.",
         "key milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]", "RW update", NULL)
TYPE_ROW(hpexpireat, 624, -6, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, 1, 1, 1, command_hpexpireat,
         "hash", "7.4.0", "O(log N) for each field", "Lets fields expire at a Unix time in milliseconds.",
         "key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]", "RW update",
         NULL)
TYPE_ROW(hpexpiretime, 625, -5, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hpexpiretime, "hash", "7.4.0",
         "O(log N) for each field", "Tells when fields expire, as a Unix time in milliseconds.",
         "key FIELDS numfields field [field ...]", "RO access", NULL)
TYPE_ROW(hpttl, 626, -5, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hpttl, "hash", "7.4.0",
         "O(log N) for each field", "Tells in how many milliseconds fields expire.",
         "key FIELDS numfields field [field ...]", "RO access", "nondeterministic_output")
TYPE_ROW(hrandfield, 611, -2, COMMAND_READ, 1, 1, 1, command_hrandfield, "hash", "6.2.0",
         "O(log N) for each field", "Returns random fields of a hash.", "key [count [WITHVALUES]]",
         "RO access", "nondeterministic_output")
TYPE_ROW(hscan, 612, -3, COMMAND_READ, 1, 1, 1, command_hscan, "hash", "2.8.0",
         "O(log N) for each call, and O(1) for each field", "Walks through the fields of a hash.",
         "key cursor [MATCH pattern] [COUNT count] [NOVALUES]", "RO access", "nondeterministic_output")
TYPE_ROW(hset, 613, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_hset, "hash", "2.0.0",
         "O(log N) for each field", "Sets fields of a hash.", "key field value [field value ...]",
         "RW update", NULL)
TYPE_ROW(hsetex, 627, -6, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, 1, 1, 1, command_hsetex, "hash",
         "8.0.0", "O(log N) for each field", "Sets fields and their expiry.",
         "key [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
         "unix-time-milliseconds | KEEPTTL] FIELDS numfields field value [field value ...]",
         "RW update", NULL)
TYPE_ROW(hsetnx, 614, 4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, 1, 1, 1,
         command_hsetnx, "hash", "2.0.0", "O(log N)", "Sets a field that a hash does not have yet.",
         "key field value", "RW insert", NULL)
TYPE_ROW(hstrlen, 615, 3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_hstrlen, "hash", "3.2.0", "O(log N)",
         "Returns the length of a field's value.", "key field", "RO", NULL)
TYPE_ROW(httl, 628, -5, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_httl, "hash", "7.4.0",
         "O(log N) for each field", "Tells in how many seconds fields expire.",
         "key FIELDS numfields field [field ...]", "RO access", "nondeterministic_output")
TYPE_ROW(hvals, 616, 2, COMMAND_READ, 1, 1, 1, command_hvals, "hash", "2.0.0",
         "O(N) where N is the number of fields", "Returns all values of a hash.", "key", "RO access",
         "nondeterministic_output_order")
