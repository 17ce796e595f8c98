/* command_rows.h: every command of kvd, one row each, sorted by name; those of collections are in files of
 * their own. Define COMMAND_ROW and include this file.
 *
 * COMMAND_ROW(name, opcode, arity, flags, first key, last key, key step, function, check, group, since,
 * complexity, summary, syntax, key flags, tips, subcommands)
 *
 * Where the keys after the first have a specification of their own, the row goes on with `.other_key_flags`.
 * A write that came later goes on with the rules version that it needs: `NULL, .rules = 5)`. Where only some
 * of its options came later, `.rules_of = function` tells. A local command that came later has
 * `.rules_inside`, for it may stand in a transaction.
 *
 * Opcodes are on disk and travel between nodes: a number is never changed and never used again (the unit test
 * holds them). 101.. string, 201.. generic, 301.. server, 401.. connection, 451.. channels, 501.. cluster,
 * 601.. collections, 900.. kvd's own.
 *
 * No include guard: it is included several times.
 */

COMMAND_ROW(acl, 313, -2, COMMAND_TAKES_PASSWORDS | COMMAND_LOCAL | COMMAND_CONTAINER, 0, 0, 0, NULL, NULL,
            "server", "6.0.0", "Depends on the subcommand.", "Says who may do what.", "", NULL, NULL,
            COMMAND_ACL_SUBCOMMANDS)
COMMAND_ROW(append, 109, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_append, NULL,
            "string", "2.0.0", "O(1) amortised; kvd copies the value",
            "Adds bytes to the end of a value, or creates it.", "key value", "RW insert", NULL, NULL)
COMMAND_ROW(asking, 504, 1, COMMAND_LOCAL | COMMAND_FAST | COMMAND_CONNECTION, 0, 0, 0, command_asking, NULL,
            "cluster", "3.0.0", "O(1)", "Does nothing: slots never move between nodes of kvd.", "", NULL,
            NULL, NULL)
COMMAND_ROW(auth, 404, -2,
            COMMAND_TAKES_PASSWORDS | COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_NO_AUTH | COMMAND_CONNECTION,
            0, 0, 0, command_auth, NULL, "connection", "1.0.0", "O(1)", "Logs the connection in.",
            "[username] password", NULL, NULL, NULL)
COMMAND_ROW(bgrewriteaof, 316, 1, COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT, 0, 0, 0,
            command_bgrewriteaof, NULL, "server", "1.0.0", "O(1)",
            "Begins a checkpoint on this node, after which its log can be shortened.", "", NULL, NULL, NULL,
            .rules_inside = COMMAND_RULES_VERSION_OF_SAVING)
COMMAND_ROW(bgsave, 317, -1, COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT, 0, 0, 0, command_bgsave, NULL,
            "server", "1.0.0", "O(1)", "Begins a checkpoint on this node.", "[SCHEDULE]", NULL, NULL, NULL,
            .rules_inside = COMMAND_RULES_VERSION_OF_SAVING)
COMMAND_ROW(bitcount, 132, -2, COMMAND_READ, 1, 1, 1, command_bitcount, NULL, "bitmap", "2.6.0",
            "O(N) where N is the size of the value", "Counts the bits that are 1.",
            "key [start end [BYTE | BIT]]", "RO access", NULL, NULL)
COMMAND_ROW(bitfield, 135, -2, COMMAND_WRITE | COMMAND_GROWS, 1, 1, 1, command_bitfield,
            command_check_bitfield, "bitmap", "3.2.0", "O(1) for each operation; kvd copies the value",
            "Reads and changes integers of any width inside a value.",
            "key [GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] <SET encoding offset value | INCRBY "
            "encoding offset increment> ...]",
            "RW access update variable_flags", NULL, NULL, .value_bytes = command_bitfield_bytes, .rules = 5)
COMMAND_ROW(bitfield_ro, 136, -2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_bitfield,
            command_check_bitfield, "bitmap", "6.0.0", "O(1) for each operation",
            "Reads integers of any width inside a value.", "key [GET encoding offset ...]", "RO access", NULL,
            NULL)
COMMAND_ROW(bitop, 134, -4, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES, 2, -1, 1, command_bitop,
            command_check_bitop, "bitmap", "2.6.0", "O(N) where N is the size of all values",
            "Stores what AND, OR, XOR or NOT makes of values.", "operation destkey key [key ...]",
            "OW update", NULL, NULL, .other_key_flags = "RO access", .rules = 5)
COMMAND_ROW(bitpos, 133, -3, COMMAND_READ, 1, 1, 1, command_bitpos, NULL, "bitmap", "2.8.7",
            "O(N) where N is the size of the value", "Finds the first bit that is 0 or 1.",
            "key bit [start [end [BYTE | BIT]]]", "RO access", NULL, NULL)
COMMAND_ROW(client, 406, -2, COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_CONTAINER, 0, 0, 0, NULL, NULL,
            "connection", "2.4.0", "Depends on the subcommand.", "About the connections of this node.", "",
            NULL, NULL, COMMAND_CLIENT_SUBCOMMANDS)
COMMAND_ROW(cluster, 501, -2, COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_CONTAINER, 0, 0, 0, NULL, NULL,
            "cluster", "3.0.0", "Depends on the subcommand.",
            "Describes the cluster the way Redis Cluster does.", "", NULL, NULL, COMMAND_CLUSTER_SUBCOMMANDS)
COMMAND_ROW(command, 305, -1,
            COMMAND_LOCAL | COMMAND_CONTAINER | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, 0, 0, 0,
            command_command, NULL, "server", "2.8.13", "O(N) where N is the number of commands",
            "Describes all commands.", "", NULL, "nondeterministic_output_order", COMMAND_COMMAND_SUBCOMMANDS)
COMMAND_ROW(config, 306, -2, COMMAND_TAKES_PASSWORDS | COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_CONTAINER,
            0, 0, 0, NULL, NULL, "server", "2.0.0", "Depends on the subcommand.",
            "Tells what Redis tools ask a server's configuration for.", "", NULL, NULL,
            COMMAND_CONFIG_SUBCOMMANDS)
COMMAND_ROW(copy, 219, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, 2, 1,
            command_copy, command_check_copy, "generic", "6.2.0", "O(1); kvd copies the value",
            "Stores a key's value under another key as well.",
            "source destination [DB destination-db] [REPLACE]", "RO access", NULL, NULL,
            .other_key_flags = "OW update", .rules = 5, .rules_of = command_copy_rules)
COMMAND_ROW(dbsize, 301, 1, COMMAND_READ | COMMAND_FAST, 0, 0, 0, command_dbsize, NULL, "server", "1.0.0",
            "O(1)", "Counts the keys of the database.", "", NULL,
            "request_policy:all_shards response_policy:agg_sum", NULL)
COMMAND_ROW(decr, 106, 2, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_decr, NULL, "string",
            "1.0.0", "O(1)", "Subtracts one from an integer.", "key", "RW access update", NULL, NULL)
COMMAND_ROW(decrby, 108, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_decrby,
            command_check_decrby, "string", "1.0.0", "O(1)", "Subtracts a number from an integer.",
            "key decrement", "RW access update", NULL, NULL)
COMMAND_ROW(del, 201, -2, COMMAND_WRITE | COMMAND_REPLACES, 1, -1, 1, command_del, NULL, "generic", "1.0.0",
            "O(N) where N is the number of keys", "Removes keys.", "key [key ...]", "RM delete",
            "request_policy:multi_shard response_policy:agg_sum", NULL)
COMMAND_ROW(delex, 124, -2, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_delex, command_check_delex,
            "string", "8.4.0", "O(1), or O(N) with a digest, where N is the size of the value",
            "Removes a key if its value, or the value's digest, equals the given one or does not.",
            "key [IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest | IFDNE ifdne-digest]", "RW delete",
            NULL, NULL, .rules = 5)
COMMAND_ROW(delifeq, 126, 3, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_delifeq, NULL, "string",
            "Valkey 9.0.0", "O(1)", "Removes a key if it has this value.", "key value", "RM access delete",
            NULL, NULL, .rules = 5)
COMMAND_ROW(digest, 125, 2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_digest, NULL, "string", "8.4.0",
            "O(N) where N is the size of the value",
            "Returns the XXH3 hash of a value, as 16 hexadecimal digits.", "key", "RO access", NULL, NULL)
COMMAND_ROW(discard, 410, 1,
            COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ALLOW_BUSY,
            0, 0, 0, command_unwatch, NULL, "transactions", "2.0.0",
            "O(N) where N is the number of queued commands", "Forgets the commands since MULTI.", "", NULL,
            NULL, NULL)
COMMAND_ROW(dump, 224, 2, COMMAND_READ, 1, 1, 1, command_dump, NULL, "generic", "2.6.0",
            "O(N) where N is the size of the value", "Returns a value in the form that RESTORE takes.", "key",
            "RO access", "nondeterministic_output", NULL)
COMMAND_ROW(echo, 402, 2, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION,
            0, 0, 0, command_echo, NULL, "connection", "1.0.0", "O(1)", "Returns the message.", "message",
            NULL, NULL, NULL)
COMMAND_ROW(eval, 591, -3, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, 0, 0, 0,
            command_script_elsewhere, NULL, "scripting", "2.6.0", "Depends on the script", "Runs a script.",
            "script numkeys [key [key ...]] [arg [arg ...]]", NULL, NULL, NULL, .rules = 5)
COMMAND_ROW(eval_ro, 592, -3, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, 0, 0, 0,
            command_script_elsewhere, NULL, "scripting", "7.0.0", "Depends on the script",
            "Runs a script that writes nothing.", "script numkeys [key [key ...]] [arg [arg ...]]", NULL,
            NULL, NULL, .rules = 5)
COMMAND_ROW(evalsha, 593, -3, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, 0, 0, 0,
            command_script_elsewhere, NULL, "scripting", "2.6.0", "Depends on the script",
            "Runs a script that is known, by its SHA-1.", "sha1 numkeys [key [key ...]] [arg [arg ...]]",
            NULL, NULL, NULL, .rules = 5)
COMMAND_ROW(evalsha_ro, 594, -3, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, 0, 0, 0,
            command_script_elsewhere, NULL, "scripting", "7.0.0", "Depends on the script",
            "Runs a script that is known and writes nothing, by its SHA-1.",
            "sha1 numkeys [key [key ...]] [arg [arg ...]]", NULL, NULL, NULL, .rules = 5)
COMMAND_ROW(exec, 411, 1, COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE, 0, 0, 0,
            command_exec, NULL, "transactions", "1.2.0", "Depends on the commands in the transaction",
            "Carries out the commands since MULTI: all or none.", "", NULL, NULL, NULL)
COMMAND_ROW(exists, 202, -2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, -1, 1, command_exists, NULL,
            "generic", "1.0.0", "O(N) where N is the number of keys", "Counts how many of the keys exist.",
            "key [key ...]", "RO", "request_policy:multi_shard response_policy:agg_sum", NULL)
COMMAND_ROW(expire, 203, -3, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_expire, command_check_expire,
            "generic", "1.0.0", "O(1)", "Sets when a key expires, in seconds from now.",
            "key seconds [NX | XX | GT | LT]", "RW update", NULL, NULL)
COMMAND_ROW(expireat, 209, -3, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_expireat, command_check_expire,
            "generic", "1.2.0", "O(1)", "Sets when a key expires, as a Unix time in seconds.",
            "key unix-time-seconds [NX | XX | GT | LT]", "RW update", NULL, NULL)
COMMAND_ROW(expiretime, 211, 2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, 1, 1, command_expiretime,
            NULL, "generic", "7.0.0", "O(1)", "Tells when a key expires, as a Unix time in seconds.", "key",
            "RO access", NULL, NULL)
COMMAND_ROW(fcall, 597, -3, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, 0, 0, 0,
            command_script_elsewhere, NULL, "scripting", "7.0.0", "Depends on the function",
            "Calls a function.", "function numkeys [key [key ...]] [arg [arg ...]]", NULL, NULL, NULL,
            .rules = 5)
COMMAND_ROW(fcall_ro, 598, -3, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT, 0, 0, 0,
            command_script_elsewhere, NULL, "scripting", "7.0.0", "Depends on the function",
            "Calls a function that writes nothing.", "function numkeys [key [key ...]] [arg [arg ...]]", NULL,
            NULL, NULL, .rules = 5)
COMMAND_ROW(flushall, 302, -1, COMMAND_WRITE, 0, 0, 0, command_flushall, command_check_flush, "server",
            "1.0.0", "O(1)", "Removes all keys of all databases.", "[ASYNC | SYNC]", NULL,
            "request_policy:all_shards response_policy:all_succeeded", NULL)
COMMAND_ROW(flushdb, 303, -1, COMMAND_WRITE, 0, 0, 0, command_flushdb, command_check_flush, "server", "1.0.0",
            "O(1)", "Removes all keys of the database.", "[ASYNC | SYNC]", NULL,
            "request_policy:all_shards response_policy:all_succeeded", NULL)
COMMAND_ROW(function, 596, -2, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT | COMMAND_CONTAINER, 0,
            0, 0, NULL, NULL, "scripting", "7.0.0", "Depends on the subcommand.",
            "Keeps libraries of functions.", "", NULL, NULL, COMMAND_FUNCTION_SUBCOMMANDS, .rules = 5)
COMMAND_ROW(get, 101, 2, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_get, NULL, "string", "1.0.0", "O(1)",
            "Returns a value.", "key", "RO access", NULL, NULL)
COMMAND_ROW(getbit, 131, 3, COMMAND_READ | COMMAND_FAST, 1, 1, 1, command_getbit, NULL, "bitmap", "2.2.0",
            "O(1)", "Returns a bit of a value.", "key offset", "RO access", NULL, NULL)
COMMAND_ROW(getdel, 115, 2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TELLS_VALUE, 1, 1, 1, command_getdel, NULL,
            "string", "6.2.0", "O(1)", "Returns a value and removes it.", "key", "RW access delete", NULL,
            NULL)
COMMAND_ROW(
    getex, 116, -2, COMMAND_WRITE | COMMAND_FAST | COMMAND_TELLS_VALUE, 1, 1, 1, command_getex,
    command_check_getex, "string", "6.2.0", "O(1)", "Returns a value and sets or removes its expiry.",
    "key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST]",
    "RW access update", NULL, NULL)
COMMAND_ROW(getrange, 118, 4, COMMAND_READ, 1, 1, 1, command_getrange, command_check_getrange, "string",
            "2.4.0", "O(N) where N is the number of bytes that are returned", "Returns a part of a value.",
            "key start end", "RO access", NULL, NULL)
COMMAND_ROW(getset, 114, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TELLS_VALUE, 1, 1, 1,
            command_getset, NULL, "string", "1.0.0", "O(1)", "Sets a value and returns the old one.",
            "key value", "RW access update", NULL, NULL)
COMMAND_ROW(hello, 403, -1,
            COMMAND_TAKES_PASSWORDS | COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_FAST | COMMAND_NO_AUTH | COMMAND_CONNECTION,
            0, 0, 0, command_hello, NULL, "connection", "6.0.0", "O(1)",
            "Chooses the protocol version and names the connection.",
            "[protover [AUTH username password] [SETNAME clientname]]", NULL, NULL, NULL)
COMMAND_ROW(incr, 105, 2, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_incr, NULL, "string",
            "1.0.0", "O(1)", "Adds one to an integer.", "key", "RW access update", NULL, NULL)
COMMAND_ROW(incrby, 107, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_incrby,
            command_check_incrby, "string", "1.0.0", "O(1)", "Adds a number to an integer.", "key increment",
            "RW access update", NULL, NULL)
COMMAND_ROW(incrbyfloat, 121, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_incrbyfloat,
            command_check_incrbyfloat, "string", "2.6.0", "O(1)",
            "Adds a number to another one, either with or without decimals.", "key increment",
            "RW access update", NULL, NULL, .rules = 5)
COMMAND_ROW(info, 304, -1,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_DANGEROUS, 0, 0, 0,
            command_info, NULL, "server", "1.0.0", "O(1)", "Tells the node's state, in sections.",
            "[section [section ...]]", NULL,
            "nondeterministic_output request_policy:all_shards response_policy:special", NULL)
COMMAND_ROW(keys, 216, 2, COMMAND_READ | COMMAND_DANGEROUS, 0, 0, 0, command_keys, command_check_keys,
            "generic", "1.0.0", "O(N) where N is the number of keys that begin as the pattern does",
            "Returns all keys that match a pattern.", "pattern", NULL,
            "request_policy:all_shards nondeterministic_output_order", NULL)
COMMAND_ROW(lastsave, 318, 1,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ADMIN,
            0, 0, 0, command_lastsave, NULL, "server", "1.0.0", "O(1)",
            "Tells the Unix time of this node's last checkpoint.", "", NULL, "nondeterministic_output", NULL,
            .rules_inside = COMMAND_RULES_VERSION_OF_SAVING)
COMMAND_ROW(latency, 309, -2, COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_CONTAINER, 0, 0, 0, NULL, NULL,
            "server", "2.8.13", "Depends on the subcommand.", "About the time that commands take.", "", NULL,
            NULL, COMMAND_LATENCY_SUBCOMMANDS)
COMMAND_ROW(lcs, 122, -3, COMMAND_READ, 1, 2, 1, command_lcs, NULL, "string", "7.0.0",
            "O(N * M) where N and M are the sizes of the values",
            "Finds the longest common subsequence of two values.",
            "key1 key2 [LEN] [IDX] [MINMATCHLEN len] [WITHMATCHLEN]", "RO access", NULL, NULL)
COMMAND_ROW(memory, 310, -2, COMMAND_READ | COMMAND_LOOKS | COMMAND_CONTAINER, 2, 2, 1, NULL, NULL, "server",
            "4.0.0", "Depends on the subcommand.",
            "About the memory of this node, and the room that keys take.", "", "RO", NULL,
            COMMAND_MEMORY_SUBCOMMANDS)
COMMAND_ROW(mget, 103, -2, COMMAND_READ | COMMAND_FAST, 1, -1, 1, command_mget, NULL, "string", "1.0.0",
            "O(N) where N is the number of keys", "Returns several values.", "key [key ...]", "RO access",
            "request_policy:multi_shard", NULL)
COMMAND_ROW(monitor, 314, 1,
            COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_ADMIN, 0, 0, 0,
            command_monitor, NULL, "server", "1.0.0", "O(1)",
            "Shows from then on which commands this node carries out for its clients.", "", NULL, NULL, NULL)
COMMAND_ROW(move, 226, 3, COMMAND_TAKES_TURNS | COMMAND_WRITE | COMMAND_COPIES | COMMAND_FAST, 1, 1, 1,
            command_move, command_check_move, "generic", "1.0.0", "O(1); kvd copies the value",
            "Moves a key to another database, if it is not there.", "key db", "RW access update", NULL, NULL,
            .rules = 7)
COMMAND_ROW(mset, 104, -3, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS, 1, -1, 2, command_mset,
            command_check_pairs, "string", "1.0.1", "O(N) where N is the number of keys",
            "Sets several values at once.", "key value [key value ...]", "OW update",
            "request_policy:multi_shard response_policy:all_succeeded", NULL)
COMMAND_ROW(msetex, 123, -4, COMMAND_WRITE | COMMAND_GROWS, 2, -1, 2, command_msetex, command_check_msetex,
            "string", "8.4.0", "O(N) where N is the number of keys",
            "Sets several values at once, with one expiry for all.",
            "numkeys key value [key value ...] [NX | XX] [EX seconds | PX milliseconds | "
            "EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]",
            "OW update", "request_policy:multi_shard response_policy:all_succeeded", NULL, .keys_count_at = 1,
            .rules = 5)
COMMAND_ROW(msetnx, 117, -3, COMMAND_WRITE | COMMAND_GROWS, 1, -1, 2, command_msetnx, command_check_pairs,
            "string", "1.0.1", "O(N) where N is the number of keys",
            "Sets several values at once if none of the keys exists.", "key value [key value ...]",
            "OW insert", "request_policy:multi_shard response_policy:agg_min", NULL)
COMMAND_ROW(multi, 412, 1,
            COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ALLOW_BUSY,
            0, 0, 0, command_unwatch, NULL, "transactions", "1.2.0", "O(1)",
            "Begins a transaction: the commands that follow wait for EXEC.", "", NULL, NULL, NULL)
COMMAND_ROW(object, 221, -2, COMMAND_READ | COMMAND_LOOKS | COMMAND_CONTAINER, 2, 2, 1, NULL, NULL, "generic",
            "2.2.3", "Depends on the subcommand.", "About the form that values have.", "", "RO", NULL,
            COMMAND_OBJECT_SUBCOMMANDS)
COMMAND_ROW(once, 222, -3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_NOSCRIPT, 1, 1, 1, command_once,
            command_check_once, "generic", "kvd 0.1.0", "That of the command",
            "Carries out a write, or a transaction, unless that was done before with this token. Answers the "
            "same each time.",
            "token seconds [command [arg [arg ...]]]", "RW access insert", NULL, NULL, .rules = 5)
COMMAND_ROW(persist, 207, 2, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_persist, NULL, "generic", "2.2.0",
            "O(1)", "Removes a key's expiry.", "key", "RW update", NULL, NULL)
COMMAND_ROW(pexpire, 204, -3, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_pexpire, command_check_expire,
            "generic", "2.6.0", "O(1)", "Sets when a key expires, in milliseconds from now.",
            "key milliseconds [NX | XX | GT | LT]", "RW update", NULL, NULL)
COMMAND_ROW(pexpireat, 210, -3, COMMAND_WRITE | COMMAND_FAST, 1, 1, 1, command_pexpireat,
            command_check_expire, "generic", "2.6.0", "O(1)",
            "Sets when a key expires, as a Unix time in milliseconds.",
            "key unix-time-milliseconds [NX | XX | GT | LT]", "RW update", NULL, NULL)
COMMAND_ROW(pexpiretime, 212, 2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, 1, 1, command_pexpiretime,
            NULL, "generic", "7.0.0", "O(1)", "Tells when a key expires, as a Unix time in milliseconds.",
            "key", "RO access", NULL, NULL)
COMMAND_ROW(pfadd, 140, -2, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_pfadd, NULL,
            "hyperloglog", "2.8.9", "O(1) for each element", "Adds elements to a HyperLogLog, or creates it.",
            "key [element [element ...]]", "RW insert", NULL, NULL, .rules = 5)
COMMAND_ROW(pfcount, 141, -2, COMMAND_READ, 1, -1, 1, command_pfcount, NULL, "hyperloglog", "2.8.9",
            "O(N) where N is the number of keys",
            "Estimates how many different elements were added to HyperLogLogs together.", "key [key ...]",
            "RW access", NULL, NULL)
COMMAND_ROW(pfdebug, 143, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_ADMIN, 2, 2, 1, command_pfdebug, NULL,
            "hyperloglog", "2.8.9", "O(1)", "Shows the inside of a HyperLogLog; for tests.",
            "<ENCODING | GETREG | TODENSE> key", "RW access", NULL, NULL, .rules = 5)
COMMAND_ROW(pfmerge, 142, -2, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES, 1, -1, 1, command_pfmerge, NULL,
            "hyperloglog", "2.8.9", "O(N) where N is the number of keys", "Adds HyperLogLogs to another one.",
            "destkey [sourcekey [sourcekey ...]]", "RW access insert", NULL, NULL,
            .other_key_flags = "RO access", .rules = 5)
COMMAND_ROW(pfselftest, 144, 1, COMMAND_LOCAL | COMMAND_ADMIN, 0, 0, 0, command_pfselftest, NULL,
            "hyperloglog", "2.8.9", "O(1), about a millisecond",
            "Checks the estimates of HyperLogLogs on this node.", "", NULL, NULL, NULL)
COMMAND_ROW(ping, 401, -1, COMMAND_LOCAL | COMMAND_FAST | COMMAND_CONNECTION, 0, 0, 0, command_ping,
            command_check_ping, "connection", "1.0.0", "O(1)", "Answers PONG, or the message.", "[message]",
            NULL, "request_policy:all_shards response_policy:all_succeeded", NULL)
COMMAND_ROW(psetex, 113, 4, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS, 1, 1, 1, command_psetex,
            command_check_setex, "string", "2.6.0", "O(1)", "Sets a value that expires, in milliseconds.",
            "key milliseconds value", "OW update", NULL, NULL)
COMMAND_ROW(pttl, 206, 2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, 1, 1, command_pttl, NULL, "generic",
            "2.6.0", "O(1)", "Tells how many milliseconds a key still lives.", "key", "RO access",
            "nondeterministic_output", NULL)
COMMAND_ROW(quit, 407, -1,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            0, 0, 0, command_quit, NULL, "connection", "1.0.0", "O(1)",
            "Closes the connection after the replies.", "", NULL, NULL, NULL)
COMMAND_ROW(raft, 308, -2,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_CONTAINER | COMMAND_ADMIN | COMMAND_LOADING |
                COMMAND_STALE,
            0, 0, 0, NULL, NULL, "server", "kvd 0.1", "Depends on the subcommand.",
            "About the consensus between the nodes.", "", NULL, NULL, COMMAND_RAFT_SUBCOMMANDS)
COMMAND_ROW(randomkey, 220, 1, COMMAND_READ, 0, 0, 0, command_randomkey, NULL, "generic", "1.0.0", "O(1)",
            "Returns any of the keys.", "", NULL, "request_policy:all_shards nondeterministic_output", NULL)
COMMAND_ROW(readonly, 502, 1,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, 0, 0, 0,
            command_readonly, NULL, "cluster", "3.0.0", "O(1)", "Lets this connection read from a follower.",
            "", NULL, NULL, NULL)
COMMAND_ROW(readwrite, 503, 1,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, 0, 0, 0,
            command_readwrite, NULL, "cluster", "3.0.0", "O(1)", "Undoes READONLY.", "", NULL, NULL, NULL)
COMMAND_ROW(rename, 217, 3, COMMAND_WRITE | COMMAND_COPIES, 1, 2, 1, command_rename, NULL, "generic", "1.0.0",
            "O(1); kvd copies the value", "Gives a value another key.", "key newkey", "RW access delete",
            NULL, NULL, .other_key_flags = "OW update", .rules = 5)
COMMAND_ROW(renamenx, 218, 3, COMMAND_WRITE | COMMAND_COPIES | COMMAND_FAST, 1, 2, 1, command_renamenx, NULL,
            "generic", "1.0.0", "O(1); kvd copies the value",
            "Gives a value another key, if that is not there.", "key newkey", "RW access delete", NULL, NULL,
            .other_key_flags = "OW insert", .rules = 5)
COMMAND_ROW(reset, 408, 1,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            0, 0, 0, command_reset, NULL, "connection", "6.2.0", "O(1)",
            "Makes the connection as it was when it was new.", "", NULL, NULL, NULL)
COMMAND_ROW(restore, 225, -4, COMMAND_TAKES_TURNS | COMMAND_WRITE | COMMAND_GROWS | COMMAND_DANGEROUS, 1, 1,
            1, command_restore, command_check_restore, "generic", "2.6.0",
            "O(N) where N is the size of the value",
            "Creates a key from what DUMP returned, here or in Redis.",
            "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]", "OW update",
            NULL, NULL, .value_bytes = command_restore_bytes, .rules = 5, .rules_of = command_restore_rules)
COMMAND_ROW(role, 312, 1,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_FAST | COMMAND_ADMIN,
            0, 0, 0, command_role, NULL, "server", "2.8.12", "O(1)",
            "Tells whether this node leads, and who else is there.", "", NULL, NULL, NULL)
COMMAND_ROW(save, 319, 1, COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT, 0, 0, 0,
            command_save, NULL, "server", "1.0.0",
            "O(N) where N is the number of changes since the last checkpoint",
            "Writes a checkpoint on this node, and waits for it.", "", NULL, NULL, NULL,
            .rules_inside = COMMAND_RULES_VERSION_OF_SAVING)
COMMAND_ROW(scan, 208, -2, COMMAND_READ, 0, 0, 0, command_scan, command_check_scan, "generic", "2.8.0",
            "O(1) for a call, O(N) for all keys", "Walks through the keys.",
            "cursor [MATCH pattern] [COUNT count] [TYPE type]", NULL,
            "nondeterministic_output request_policy:special", NULL)
COMMAND_ROW(script, 595, -2, COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_RUNS_SCRIPT | COMMAND_CONTAINER, 0, 0,
            0, NULL, NULL, "scripting", "2.6.0", "Depends on the subcommand.",
            "Keeps scripts, and forgets them.", "", NULL, NULL, COMMAND_SCRIPT_SUBCOMMANDS, .rules = 5)
COMMAND_ROW(select, 405, 2,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, 0, 0, 0,
            command_select, NULL, "connection", "1.0.0", "O(1)",
            "Selects the database of the connection: 0 to 255.", "index", NULL, NULL, NULL,
            .rules_of = command_select_rules)
COMMAND_ROW(sentinel, 330, -2, COMMAND_LOCAL | COMMAND_CONTAINER | COMMAND_NOSCRIPT, 0, 0, 0, NULL, NULL,
            "server", "2.8.4", "Depends on the subcommand.",
            "Describes the cluster the way Redis Sentinel does.", "", NULL, NULL,
            COMMAND_SENTINEL_SUBCOMMANDS)
COMMAND_ROW(
    set, 102, -3, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS, 1, 1, 1, command_set, command_check_set,
    "string", "1.0.0", "O(1)", "Sets a value.",
    "key value [NX | XX | IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest | IFDNE ifdne-digest] "
    "[GET] [EX seconds | PX milliseconds | EXAT unix-time-seconds | "
    "PXAT unix-time-milliseconds | KEEPTTL]",
    "RW access update variable_flags", NULL, NULL, .rules_of = command_set_rules)
COMMAND_ROW(setbit, 130, 4, COMMAND_WRITE | COMMAND_GROWS, 1, 1, 1, command_setbit, command_check_setbit,
            "bitmap", "2.2.0", "O(1); kvd copies the value", "Sets a bit of a value and returns the old one.",
            "key offset value", "RW access update", NULL, NULL, .value_bytes = command_setbit_bytes,
            .rules = 5)
COMMAND_ROW(setex, 112, 4, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS, 1, 1, 1, command_setex,
            command_check_setex, "string", "2.0.0", "O(1)", "Sets a value that expires, in seconds.",
            "key seconds value", "OW update", NULL, NULL)
COMMAND_ROW(setnx, 111, 3, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, 1, 1, 1, command_setnx, NULL,
            "string", "1.0.0", "O(1)", "Sets a value if the key does not exist.", "key value", "OW insert",
            NULL, NULL)
COMMAND_ROW(setrange, 119, 4, COMMAND_WRITE | COMMAND_GROWS, 1, 1, 1, command_setrange,
            command_check_setrange, "string", "2.2.0", "O(1); kvd copies the value",
            "Overwrites a part of a value.", "key offset value", "RW update", NULL, NULL,
            .value_bytes = command_setrange_bytes, .rules = 5)
COMMAND_ROW(slowlog, 311, -2, COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_CONTAINER, 0, 0, 0, NULL, NULL,
            "server", "2.2.12", "Depends on the subcommand.", "About commands that took long.", "", NULL,
            NULL, COMMAND_SLOWLOG_SUBCOMMANDS)
COMMAND_ROW(strlen, 110, 2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, 1, 1, command_strlen, NULL,
            "string", "2.2.0", "O(1)", "Tells a value's size in bytes.", "key", "RO", NULL, NULL)
COMMAND_ROW(substr, 120, 4, COMMAND_READ, 1, 1, 1, command_getrange, command_check_getrange, "string",
            "1.0.0", "O(N) where N is the number of bytes that are returned",
            "Returns a part of a value, as GETRANGE does.", "key start end", "RO access", NULL, NULL)
COMMAND_ROW(swapdb, 315, 3, COMMAND_WRITE | COMMAND_FAST | COMMAND_DANGEROUS, 0, 0, 0, command_swapdb,
            command_check_swapdb, "server", "4.0.0", "O(1)", "Exchanges the keys of two databases.",
            "index1 index2", NULL, NULL, NULL, .rules = 7)
COMMAND_ROW(time, 307, 1, COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST,
            0, 0, 0, command_time, NULL, "server", "2.6.0", "O(1)", "Tells this node's clock.", "", NULL,
            "nondeterministic_output", NULL)
COMMAND_ROW(touch, 215, -2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, -1, 1, command_exists, NULL,
            "generic", "3.2.1", "O(N) where N is the number of keys", "Counts how many of the keys exist.",
            "key [key ...]", "RO", "request_policy:multi_shard response_policy:agg_sum", NULL)
COMMAND_ROW(ttl, 205, 2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, 1, 1, command_ttl, NULL, "generic",
            "1.0.0", "O(1)", "Tells how many seconds a key still lives.", "key", "RO access",
            "nondeterministic_output", NULL)
COMMAND_ROW(type, 213, 2, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, 1, 1, 1, command_type, NULL, "generic",
            "1.0.0", "O(1)", "Tells what kind of value a key has.", "key", "RO", NULL, NULL)
COMMAND_ROW(unlink, 214, -2, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_FAST, 1, -1, 1, command_del, NULL,
            "generic", "4.0.0", "O(N) where N is the number of keys", "Removes keys, as DEL does.",
            "key [key ...]", "RM delete", "request_policy:multi_shard response_policy:agg_sum", NULL)
COMMAND_ROW(unwatch, 413, 1,
            COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ALLOW_BUSY,
            0, 0, 0, command_unwatch, NULL, "transactions", "2.2.0", "O(1)", "Forgets all watched keys.", "",
            NULL, NULL, NULL)
COMMAND_ROW(wait, 415, 3, COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_CONNECTION, 0, 0, 0, command_wait, NULL,
            "generic", "3.0.0", "O(1)",
            "Waits until so many other nodes have this connection's writes on disk.", "numreplicas timeout",
            NULL, "request_policy:all_shards response_policy:agg_min", NULL)
COMMAND_ROW(waitaof, 416, 4, COMMAND_LOCAL | COMMAND_CONNECTION, 0, 0, 0, command_waitaof, NULL, "generic",
            "7.2.0", "O(1)",
            "Waits until this node, and so many others, have this connection's writes on disk.",
            "numlocal numreplicas timeout", NULL, "request_policy:all_shards response_policy:agg_min", NULL,
            .rules_inside = COMMAND_RULES_VERSION_OF_SAVING)
COMMAND_ROW(watch, 414, -2,
            COMMAND_READ | COMMAND_LOOKS | COMMAND_NOSCRIPT | COMMAND_FAST | COMMAND_ALLOW_BUSY, 1, -1, 1,
            command_watch, NULL, "transactions", "2.2.0", "O(1) for every key",
            "The next EXEC does nothing if one of the keys has changed by then.", "key [key ...]", "RO", NULL,
            NULL)

#include "pubsub_rows.h"

#include "type_row.h"

#include "blocking_rows.h"
#include "geo_rows.h"
#include "hash_rows.h"
#include "list_rows.h"
#include "set_rows.h"
#include "sort_rows.h"
#include "sorted_set_rows.h"
