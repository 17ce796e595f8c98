/* hash_rows.h: the commands of hashes; opcodes 601.. See command_row.h. */
#include "command_row.h"

TYPE_ROW(hdel, 601, command_hdel, COMMAND_WRITE | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING, .arity = -3,
         ONE_KEY(KEY_RW | KEY_DELETE), .group = GROUP_HASH, .since = "2.0.0",
         .complexity = "O(log N) for each field", .summary = "Removes fields from a hash.",
         .syntax = "key field [field ...]", .example = "k a")
TYPE_ROW(hexists, 602, command_hexists, COMMAND_READ | COMMAND_FAST, .arity = 3, ONE_KEY(KEY_RO),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(log N)",
         .summary = "Tells whether a hash has a field.", .syntax = "key field", .example = "k a")
TYPE_ROW(hexpire, 617, command_hexpire, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, .arity = -6,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field",
         .summary = "Sets when fields of a hash expire, in seconds from now.",
         .syntax = "key seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
         .example = "k 100 fields 1 a")
TYPE_ROW(hexpireat, 618, command_hexpireat, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, .arity = -6,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field",
         .summary = "Sets when fields of a hash expire, as a Unix time in seconds.",
         .syntax = "key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
         .example = "k 9000000000 fields 1 a")
TYPE_ROW(hexpiretime, 619, command_hexpiretime, COMMAND_READ | COMMAND_FAST, .arity = -5,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field",
         .summary = "Returns when fields of a hash expire, as a Unix time in seconds.",
         .syntax = "key FIELDS numfields field [field ...]", .example = "k fields 1 a")
TYPE_ROW(hget, 603, command_hget, COMMAND_READ | COMMAND_FAST, .arity = 3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(log N)",
         .summary = "Returns the value of a field of a hash.", .syntax = "key field", .example = "k a")
TYPE_ROW(hgetall, 604, command_hgetall, COMMAND_READ, .arity = 2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(N) where N is the number of fields",
         .summary = "Returns all fields of a hash, and their values.", .syntax = "key",
         .tips = "nondeterministic_output_order", .example = "k")
TYPE_ROW(hgetdel, 620, command_hgetdel, COMMAND_WRITE | COMMAND_FAST, .arity = -5,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .cost = COST_FIELDS, .group = GROUP_HASH,
         .since = "8.0.0", .complexity = "O(log N) for each field",
         .summary = "Returns the values of fields of a hash, and removes those fields.",
         .syntax = "key FIELDS numfields field [field ...]", .example = "k fields 1 a")
TYPE_ROW(hgetex, 621, command_hgetex, COMMAND_WRITE | COMMAND_FAST | COMMAND_REPEATS, .arity = -5,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .cost = COST_FIELDS, .group = GROUP_HASH,
         .since = "8.0.0", .complexity = "O(log N) for each field",
         .summary = "Returns the values of fields of a hash, and sets or removes their expiry.",
         .syntax = "key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                   "unix-time-milliseconds | PERSIST] FIELDS numfields field [field ...]",
         .example = "k fields 1 a")
TYPE_ROW(hincrby, 605, command_hincrby, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = 4,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_HASH, .since = "2.0.0",
         .complexity = "O(log N)", .summary = "Adds an integer to the value of a field.",
         .syntax = "key field increment", .example = "k a 1")
TYPE_ROW(hincrbyfloat, 606, command_hincrbyfloat,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_FLOATS, .arity = 4,
         ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_HASH, .since = "2.6.0",
         .complexity = "O(log N)", .summary = "Adds a floating-point number to the value of a field.",
         .syntax = "key field increment", .example = "k a 1")
TYPE_ROW(hkeys, 607, command_hkeys, COMMAND_READ, .arity = 2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(N) where N is the number of fields",
         .summary = "Returns the names of all fields of a hash.", .syntax = "key",
         .tips = "nondeterministic_output_order", .example = "k")
TYPE_ROW(hlen, 608, command_hlen, COMMAND_READ | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(1)",
         .summary = "Counts the fields of a hash.", .syntax = "key", .example = "k")
TYPE_ROW(hmget, 609, command_hmget, COMMAND_READ | COMMAND_FAST, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(log N) for each field",
         .summary = "Returns the values of several fields of a hash.", .syntax = "key field [field ...]",
         .example = "k a")
TYPE_ROW(hmset, 610, command_hmset, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_LARGE,
         .stored_at = 3, .stored_step = 2, .arity = -4, ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH,
         .since = "2.0.0", .complexity = "O(log N) for each field",
         .summary = "Sets fields of a hash like HSET, but replies OK.",
         .syntax = "key field value [field value ...]", .example = "k a 1")
TYPE_ROW(hpersist, 622, command_hpersist, COMMAND_WRITE | COMMAND_FAST, .arity = -5,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field", .summary = "Removes the expiry of fields of a hash.",
         .syntax = "key FIELDS numfields field [field ...]", .example = "k fields 1 a")
TYPE_ROW(hpexpire, 623, command_hpexpire, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, .arity = -6,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field",
         .summary = "Sets when fields of a hash expire, in milliseconds from now.",
         .syntax = "key milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
         .example = "k 100000 fields 1 a")
TYPE_ROW(hpexpireat, 624, command_hpexpireat, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS, .arity = -6,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field",
         .summary = "Sets when fields of a hash expire, as a Unix time in milliseconds.",
         .syntax = "key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]",
         .example = "k 9000000000000 fields 1 a")
TYPE_ROW(hpexpiretime, 625, command_hpexpiretime, COMMAND_READ | COMMAND_FAST, .arity = -5,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_HASH, .since = "7.4.0",
         .complexity = "O(log N) for each field",
         .summary = "Returns when fields of a hash expire, as a Unix time in milliseconds.",
         .syntax = "key FIELDS numfields field [field ...]", .example = "k fields 1 a")
TYPE_ROW(hpttl, 626, command_hpttl, COMMAND_READ | COMMAND_FAST, .arity = -5, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "7.4.0", .complexity = "O(log N) for each field",
         .summary = "Returns the milliseconds until fields of a hash expire.",
         .syntax = "key FIELDS numfields field [field ...]", .tips = "nondeterministic_output",
         .example = "k fields 1 a")
TYPE_ROW(hrandfield, 611, command_hrandfield, COMMAND_READ, .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "6.2.0", .complexity = "O(log N) for each field",
         .summary = "Returns random fields of a hash.", .syntax = "key [count [WITHVALUES]]",
         .tips = "nondeterministic_output", .example = "k")
TYPE_ROW(hscan, 612, command_hscan, COMMAND_READ, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "2.8.0",
         .complexity = "O(log N) for each call, and O(1) for each field",
         .summary = "Returns the next fields of a hash, and a cursor from which to continue.",
         .syntax = "key cursor [MATCH pattern] [COUNT count] [NOVALUES]", .tips = "nondeterministic_output",
         .example = "k 0")
TYPE_ROW(hset, 613, command_hset, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_LARGE,
         .stored_at = 3, .stored_step = 2, .arity = -4, ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH,
         .since = "2.0.0", .complexity = "O(log N) for each field",
         .summary = "Sets fields of a hash, and returns how many of them are new.",
         .syntax = "key field value [field value ...]", .example = "k a 1")
TYPE_ROW(hsetex, 627, command_hsetex, COMMAND_WRITE | COMMAND_FAST | COMMAND_GROWS | COMMAND_TAKES_LARGE,
         .stored_at = 5, .stored_step = 2, .arity = -6, ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_HASH,
         .since = "8.0.0", .complexity = "O(log N) for each field",
         .summary = "Sets fields of a hash together with their expiry.",
         .syntax = "key [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                   "unix-time-milliseconds | KEEPTTL] FIELDS numfields field value [field value ...]",
         .example = "k fields 1 a 1")
TYPE_ROW(hsetnx, 614, command_hsetnx,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_MAY_CHANGE_NOTHING | COMMAND_TAKES_LARGE,
         .stored_at = 3, .arity = 4, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_HASH, .since = "2.0.0",
         .complexity = "O(log N)", .summary = "Sets a field of a hash, unless the field exists.",
         .syntax = "key field value", .example = "k a 1")
TYPE_ROW(hstrlen, 615, command_hstrlen, COMMAND_READ | COMMAND_FAST, .arity = 3, ONE_KEY(KEY_RO),
         .group = GROUP_HASH, .since = "3.2.0", .complexity = "O(log N)",
         .summary = "Returns the length of a field's value.", .syntax = "key field", .example = "k a")
TYPE_ROW(httl, 628, command_httl, COMMAND_READ | COMMAND_FAST, .arity = -5, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "7.4.0", .complexity = "O(log N) for each field",
         .summary = "Returns the seconds until fields of a hash expire.",
         .syntax = "key FIELDS numfields field [field ...]", .tips = "nondeterministic_output",
         .example = "k fields 1 a")
TYPE_ROW(hvals, 616, command_hvals, COMMAND_READ, .arity = 2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_HASH, .since = "2.0.0", .complexity = "O(N) where N is the number of fields",
         .summary = "Returns all values of a hash.", .syntax = "key", .tips = "nondeterministic_output_order",
         .example = "k")
