/* string_rows.h: the commands of strings, bitmaps and HyperLogLogs; opcodes 101.. See command_row.h. */
#ifndef STRING_ROWS_H
#define STRING_ROWS_H
#include "command_row.h"

COMMAND_CHECK(command_check_pairs);
uint64_t command_setrange_bytes(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_getrange);
COMMAND_CHECK(command_check_setrange);
COMMAND_CHECK(command_check_delex);
COMMAND_CHECK(command_check_msetex);
COMMAND_CHECK(command_check_set);
COMMAND_CHECK(command_check_setex);
COMMAND_CHECK(command_check_getex);
COMMAND_CHECK(command_check_incrby);
COMMAND_CHECK(command_check_increx);
COMMAND_CHECK(command_check_decrby);
COMMAND_CHECK(command_check_setbit);
uint64_t command_setbit_bytes(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_bitop);
uint32_t command_bitop_rules(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_bitfield);
uint64_t command_bitfield_bytes(const struct argument *arguments, uint32_t count);
COMMAND_KEY_USE(command_set_key_use);
COMMAND_KEY_USE(command_delex_key_use);
COMMAND_KEY_USE(command_bitfield_key_use);
#endif

COMMAND_ROW(append, 109, command_append, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_LARGE,
            .arity = 3, ONE_KEY(KEY_RW | KEY_INSERT), .group = GROUP_STRING, .since = "2.0.0",
            .complexity = "O(1)",
            .summary = "Appends bytes to a string, and creates the key if it is missing.",
            .syntax = "key value", .example = "k a")
COMMAND_ROW(bitcount, 132, command_bitcount, COMMAND_READ, .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS),
            .group = GROUP_BITMAP, .since = "2.6.0", .complexity = "O(N) where N is the size of the value",
            .summary = "Counts the bits of a string that are 1.", .syntax = "key [start end [BYTE | BIT]]",
            .example = "k")
COMMAND_ROW(bitfield, 135, command_bitfield, COMMAND_WRITE | COMMAND_GROWS, .arity = -2,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE | KEY_VARIES), .key_use_of = command_bitfield_key_use,
            .check = command_check_bitfield, .value_bytes = command_bitfield_bytes, .group = GROUP_BITMAP,
            .since = "3.2.0", .complexity = "O(1) for each operation",
            .summary = "Reads and changes integers at any bit offset in a string.",
            .syntax = "key [GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] <SET encoding offset value "
                      "| INCRBY encoding offset increment> ...]",
            .example = "k get u8 0")
COMMAND_ROW(bitfield_ro, 136, command_bitfield, COMMAND_READ | COMMAND_FAST, .arity = -2,
            ONE_KEY(KEY_RO | KEY_ACCESS), .key_use_of = command_bitfield_key_use,
            .check = command_check_bitfield, .group = GROUP_BITMAP, .since = "6.0.0",
            .complexity = "O(1) for each operation",
            .summary = "Reads integers at any bit offset in a string.",
            .syntax = "key [GET encoding offset ...]", .example = "k get u8 0")
COMMAND_ROW(bitop, 134, command_bitop, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES, .arity = -4,
            KEYS(2, -1, 1, KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS,
            .check = command_check_bitop, .rules_of = command_bitop_rules, .group = GROUP_BITMAP,
            .since = "2.6.0", .complexity = "O(N) where N is the size of all values",
            .summary = "Combines strings bit by bit with AND, OR, XOR, NOT, DIFF, DIFF1, ANDOR or ONE, and "
                       "stores the result.",
            .syntax = "operation destkey key [key ...]", .example = "and k k2")
COMMAND_ROW(bitpos, 133, command_bitpos, COMMAND_READ, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
            .group = GROUP_BITMAP, .since = "2.8.7", .complexity = "O(N) where N is the size of the value",
            .summary = "Returns the position of the first bit in a string that is 0, or that is 1.",
            .syntax = "key bit [start [end [BYTE | BIT]]]", .example = "k 1")
COMMAND_ROW(decr, 106, command_decr, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_STRING, .since = "1.0.0",
            .complexity = "O(1)", .summary = "Subtracts 1 from the integer in a key, and returns the result.",
            .syntax = "key", .example = "k")
COMMAND_ROW(decrby, 108, command_decrby, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = 3,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .check = command_check_decrby, .group = GROUP_STRING,
            .since = "1.0.0", .complexity = "O(1)",
            .summary = "Subtracts an integer from the integer in a key, and returns the result.",
            .syntax = "key decrement", .example = "k 1")
COMMAND_ROW(delex, 124, command_delex, COMMAND_WRITE | COMMAND_FAST, .arity = -2,
            ONE_KEY(KEY_RW | KEY_DELETE), .key_use_of = command_delex_key_use, .check = command_check_delex,
            .group = GROUP_STRING, .since = "8.4.0",
            .complexity = "O(1), or O(N) with a digest, where N is the size of the value",
            .summary = "Removes a key, optionally only if its value or digest matches, or does not match.",
            .syntax = "key [IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest | IFDNE ifdne-digest]",
            .example = "k")
COMMAND_ROW(delifeq, 126, command_delifeq, COMMAND_WRITE | COMMAND_FAST, .arity = 3,
            ONE_KEY(KEY_RM | KEY_ACCESS | KEY_DELETE), .group = GROUP_STRING, .since = "Valkey 9.0.0",
            .complexity = "O(1)", .summary = "Removes a key only if it holds the given string.",
            .syntax = "key value", .example = "k a")
COMMAND_ROW(digest, 125, command_digest, COMMAND_READ | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_STRING, .since = "8.4.0",
            .complexity = "O(N) where N is the size of the value",
            .summary = "Returns the XXH3 hash of a string, as 16 hexadecimal digits.", .syntax = "key",
            .example = "k")
COMMAND_ROW(get, 101, command_get, COMMAND_READ | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO | KEY_ACCESS),
            .group = GROUP_STRING, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the string in a key, or nil if the key is missing.", .syntax = "key",
            .example = "k")
COMMAND_ROW(getbit, 131, command_getbit, COMMAND_READ | COMMAND_FAST, .arity = 3,
            ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_BITMAP, .since = "2.2.0", .complexity = "O(1)",
            .summary = "Returns the bit at an offset in a string.", .syntax = "key offset", .example = "k 1")
COMMAND_ROW(getdel, 115, command_getdel, COMMAND_WRITE | COMMAND_FAST | COMMAND_TELLS_VALUE, .arity = 2,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_DELETE), .group = GROUP_STRING, .since = "6.2.0",
            .complexity = "O(1)", .summary = "Returns the string in a key, and removes the key.",
            .syntax = "key", .example = "k")
COMMAND_ROW(getex, 116, command_getex, COMMAND_WRITE | COMMAND_FAST | COMMAND_TELLS_VALUE, .arity = -2,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .check = command_check_getex, .group = GROUP_STRING,
            .since = "6.2.0", .complexity = "O(1)",
            .summary = "Returns the string in a key, and sets or removes the key's expiry.",
            .syntax = "key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                      "unix-time-milliseconds | PERSIST]",
            .example = "k")
COMMAND_ROW(getrange, 118, command_getrange, COMMAND_READ, .arity = 4, ONE_KEY(KEY_RO | KEY_ACCESS),
            .check = command_check_getrange, .group = GROUP_STRING, .since = "2.4.0",
            .complexity = "O(N) where N is the number of bytes that are returned",
            .summary = "Returns the bytes of a string between two offsets.", .syntax = "key start end",
            .example = "k 0 1")
COMMAND_ROW(getset, 114, command_getset,
            COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TELLS_VALUE | COMMAND_TAKES_LARGE,
            .stored_at = 2, .arity = 3, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_STRING,
            .since = "1.0.0", .complexity = "O(1)",
            .summary = "Stores a string in a key, and returns the previous one.", .syntax = "key value",
            .example = "k 1")
COMMAND_ROW(incr, 105, command_incr, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_STRING, .since = "1.0.0",
            .complexity = "O(1)", .summary = "Adds 1 to the integer in a key, and returns the result.",
            .syntax = "key", .example = "k")
COMMAND_ROW(incrby, 107, command_incrby, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = 3,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .check = command_check_incrby, .group = GROUP_STRING,
            .since = "1.0.0", .complexity = "O(1)",
            .summary = "Adds an integer to the integer in a key, and returns the result.",
            .syntax = "key increment", .example = "k 1")
COMMAND_ROW(incrbyfloat, 121, command_incrbyfloat,
            COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_FLOATS, .arity = 3,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .group = GROUP_STRING, .since = "2.6.0",
            .complexity = "O(1)",
            .summary = "Adds a floating-point number to the number in a key, and returns the result.",
            .syntax = "key increment", .example = "k 1")
COMMAND_ROW(increx, 127, command_increx, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = -2,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .check = command_check_increx,
            .rules = COMMAND_RULES_VERSION_OF_INCREX, .group = GROUP_STRING, .since = "8.8.0",
            .complexity = "O(1)", .summary = "Adds to the number in a key, with optional bounds and expiry.",
            .syntax = "key [NX | XX] [BYINT increment | BYFLOAT float] [LBOUND lowerbound] [UBOUND "
                      "upperbound] [SATURATE] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                      "unix-time-milliseconds | PERSIST] [ENX]",
            .example = "k")
COMMAND_ROW(lcs, 122, command_lcs, COMMAND_READ, .arity = -3, KEYS(1, 2, 1, KEY_RO | KEY_ACCESS),
            .group = GROUP_STRING, .since = "7.0.0",
            .complexity = "O(N * M) where N and M are the sizes of the values",
            .summary = "Finds the longest common subsequence of two strings.",
            .syntax = "key1 key2 [LEN] [IDX] [MINMATCHLEN len] [WITHMATCHLEN]", .example = "k k2")
COMMAND_ROW(mget, 103, command_mget, COMMAND_READ | COMMAND_FAST, .arity = -2,
            KEYS(1, -1, 1, KEY_RO | KEY_ACCESS), .group = GROUP_STRING, .since = "1.0.0",
            .complexity = "O(N) where N is the number of keys",
            .summary = "Returns the strings in several keys.", .syntax = "key [key ...]",
            .tips = "request_policy:multi_shard", .example = "k")
COMMAND_ROW(mset, 104, command_mset, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS | COMMAND_TAKES_LARGE,
            .stored_at = 2, .stored_step = 2, .arity = -3, KEYS(1, -1, 2, KEY_OW | KEY_UPDATE),
            .check = command_check_pairs, .group = GROUP_STRING, .since = "1.0.1",
            .complexity = "O(N) where N is the number of keys",
            .summary = "Stores strings in several keys atomically.", .syntax = "key value [key value ...]",
            .tips = "request_policy:multi_shard response_policy:all_succeeded", .example = "k 1")
COMMAND_ROW(msetex, 123, command_msetex, COMMAND_WRITE | COMMAND_GROWS | COMMAND_TAKES_LARGE, .arity = -4,
            KEYS(2, -1, 2, KEY_OW | KEY_UPDATE), .keys_count_at = 1, .check = command_check_msetex,
            .group = GROUP_STRING, .since = "8.4.0", .complexity = "O(N) where N is the number of keys",
            .summary = "Stores strings in several keys atomically, with one expiry for all.",
            .syntax = "numkeys key value [key value ...] [NX | XX] [EX seconds | PX milliseconds | EXAT "
                      "unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]",
            .tips = "request_policy:multi_shard response_policy:all_succeeded", .example = "1 k 1")
COMMAND_ROW(msetnx, 117, command_msetnx, COMMAND_WRITE | COMMAND_GROWS | COMMAND_TAKES_LARGE, .stored_at = 2,
            .stored_step = 2, .arity = -3, KEYS(1, -1, 2, KEY_OW | KEY_INSERT), .check = command_check_pairs,
            .group = GROUP_STRING, .since = "1.0.1", .complexity = "O(N) where N is the number of keys",
            .summary = "Stores strings in several keys atomically, but only if none of the keys exists.",
            .syntax = "key value [key value ...]",
            .tips = "request_policy:multi_shard response_policy:agg_min", .example = "k 1")
COMMAND_ROW(pfadd, 140, command_pfadd, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = -2,
            ONE_KEY(KEY_RW | KEY_INSERT), .cost = COST_DENSE, .group = GROUP_HYPERLOGLOG, .since = "2.8.9",
            .complexity = "O(1) for each element",
            .summary = "Adds elements to a HyperLogLog, or creates it.",
            .syntax = "key [element [element ...]]", .example = "k")
COMMAND_ROW(pfcount, 141, command_pfcount, COMMAND_READ, .arity = -2, KEYS(1, -1, 1, KEY_RW | KEY_ACCESS),
            .group = GROUP_HYPERLOGLOG, .since = "2.8.9", .complexity = "O(N) where N is the number of keys",
            .summary = "Estimates the number of distinct elements in a HyperLogLog, or in the union of "
                       "several.",
            .syntax = "key [key ...]", .example = "k")
COMMAND_ROW(pfdebug, 143, command_pfdebug,
            COMMAND_WRITE | COMMAND_GROWS | COMMAND_ADMIN | COMMAND_ALLOW_MULTI, .arity = 3,
            KEYS(2, 2, 1, KEY_RW | KEY_ACCESS), .cost = COST_DENSE, .group = GROUP_HYPERLOGLOG,
            .since = "2.8.9", .complexity = "O(1)",
            .summary = "Shows or converts the internal form of a HyperLogLog. It is meant for tests.",
            .syntax = "<ENCODING | GETREG | TODENSE> key", .example = "encoding k")
COMMAND_ROW(pfmerge, 142, command_pfmerge, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES, .arity = -2,
            KEYS(1, -1, 1, KEY_RW | KEY_ACCESS | KEY_INSERT), .other_key_use = KEY_RO | KEY_ACCESS,
            .cost = COST_DENSE, .group = GROUP_HYPERLOGLOG, .since = "2.8.9",
            .complexity = "O(N) where N is the number of keys",
            .summary = "Merges HyperLogLogs into the destination key.",
            .syntax = "destkey [sourcekey [sourcekey ...]]", .example = "k")
COMMAND_ROW(pfselftest, 144, command_pfselftest, COMMAND_LOCAL | COMMAND_ADMIN, .arity = 1,
            .group = GROUP_HYPERLOGLOG, .since = "2.8.9", .complexity = "O(1), about a millisecond",
            .summary = "Runs a self-test of the HyperLogLog code on this node.", .syntax = "")
COMMAND_ROW(psetex, 113, command_psetex,
            COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS | COMMAND_TAKES_LARGE, .stored_at = 3,
            .arity = 4, ONE_KEY(KEY_OW | KEY_UPDATE), .check = command_check_setex, .group = GROUP_STRING,
            .since = "2.6.0", .complexity = "O(1)",
            .summary = "Stores a string in a key that expires after the given milliseconds.",
            .syntax = "key milliseconds value", .example = "k 100000 1")
COMMAND_ROW(set, 102, command_set, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS | COMMAND_TAKES_LARGE,
            .stored_at = 2, .arity = -3, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE | KEY_VARIES),
            .key_use_of = command_set_key_use, .check = command_check_set, .group = GROUP_STRING,
            .since = "1.0.0", .complexity = "O(1)",
            .summary = "Stores a string in a key, optionally with a condition and an expiry.",
            .syntax = "key value [NX | XX | IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest | IFDNE "
                      "ifdne-digest] [GET] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                      "unix-time-milliseconds | KEEPTTL]",
            .example = "k 1")
COMMAND_ROW(setbit, 130, command_setbit, COMMAND_WRITE | COMMAND_GROWS, .arity = 4,
            ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .check = command_check_setbit,
            .value_bytes = command_setbit_bytes, .group = GROUP_BITMAP, .since = "2.2.0",
            .complexity = "O(1)",
            .summary = "Sets the bit at an offset in a string, and returns the previous bit.",
            .syntax = "key offset value", .example = "k 1 1")
COMMAND_ROW(setex, 112, command_setex, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_GROWS | COMMAND_TAKES_LARGE,
            .stored_at = 3, .arity = 4, ONE_KEY(KEY_OW | KEY_UPDATE), .check = command_check_setex,
            .group = GROUP_STRING, .since = "2.0.0", .complexity = "O(1)",
            .summary = "Stores a string in a key that expires after the given seconds.",
            .syntax = "key seconds value", .example = "k 100 1")
COMMAND_ROW(setnx, 111, command_setnx, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_LARGE,
            .stored_at = 2, .arity = 3, ONE_KEY(KEY_OW | KEY_INSERT), .group = GROUP_STRING, .since = "1.0.0",
            .complexity = "O(1)", .summary = "Stores a string in a key, unless the key exists.",
            .syntax = "key value", .example = "k 1")
COMMAND_ROW(setrange, 119, command_setrange, COMMAND_WRITE | COMMAND_GROWS | COMMAND_TAKES_LARGE, .arity = 4,
            ONE_KEY(KEY_RW | KEY_UPDATE), .check = command_check_setrange,
            .value_bytes = command_setrange_bytes, .group = GROUP_STRING, .since = "2.2.0",
            .complexity = "O(1)", .summary = "Overwrites the bytes of a string from an offset on.",
            .syntax = "key offset value", .example = "k 0 1")
COMMAND_ROW(strlen, 110, command_strlen, COMMAND_READ | COMMAND_LOOKS | COMMAND_TOUCHES | COMMAND_FAST,
            .arity = 2, ONE_KEY(KEY_RO), .group = GROUP_STRING, .since = "2.2.0", .complexity = "O(1)",
            .summary = "Returns the length of a string, in bytes.", .syntax = "key", .example = "k")
COMMAND_ROW(substr, 120, command_getrange, COMMAND_READ, .arity = 4, ONE_KEY(KEY_RO | KEY_ACCESS),
            .check = command_check_getrange, .group = GROUP_STRING, .since = "1.0.0",
            .complexity = "O(N) where N is the number of bytes that are returned",
            .summary = "Another name for GETRANGE.", .syntax = "key start end", .example = "k 0 1")
