/* key_rows.h: the commands about keys and databases; most opcodes are 201.. See command_row.h. */
#ifndef KEY_ROWS_H
#define KEY_ROWS_H
#include "command_row.h"

void command_clock(struct command_context *context);
COMMAND_CHECK(command_check_expire);
void command_purge(struct command_context *context);
COMMAND_CHECK(command_check_flush);
COMMAND_CHECK(command_check_copy);
COMMAND_CHECK(command_check_move);
COMMAND_CHECK(command_check_swapdb);
uint64_t command_restore_bytes(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_restore);
COMMAND_CHECK(command_check_keys);
COMMAND_CHECK(command_check_scan);
#endif

COMMAND_ROW(copy, 219, command_copy,
            COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS | COMMAND_RENEWS_KEY,
            .arity = -3, KEYS(1, 2, 1, KEY_RO | KEY_ACCESS), .other_key_use = KEY_OW | KEY_UPDATE,
            .check = command_check_copy, .group = GROUP_GENERIC, .since = "6.2.0",
            .complexity = "O(N) where N is the size of the value",
            .summary = "Copies a key's value to another key.",
            .syntax = "source destination [DB destination-db] [REPLACE]", .example = "k k2")
COMMAND_ROW(dbsize, 301, command_dbsize, COMMAND_READ | COMMAND_FAST, .arity = 1, .group = GROUP_SERVER,
            .since = "1.0.0", .complexity = "O(1)", .summary = "Counts the keys of the database.",
            .syntax = "", .tips = "request_policy:all_shards response_policy:agg_sum")
COMMAND_ROW(del, 201, command_del, COMMAND_WRITE | COMMAND_REPLACES, .arity = -2,
            KEYS(1, -1, 1, KEY_RM | KEY_DELETE), .group = GROUP_GENERIC, .since = "1.0.0",
            .complexity = "O(1) for each key. The space of a large value is freed in the background",
            .summary = "Removes keys, and returns how many existed.", .syntax = "key [key ...]",
            .tips = "request_policy:multi_shard response_policy:agg_sum", .example = "k")
COMMAND_ROW(dump, 224, command_dump, COMMAND_READ, .arity = 2, ONE_KEY(KEY_RO | KEY_ACCESS),
            .cost = COST_PAYLOAD, .group = GROUP_GENERIC, .since = "2.6.0",
            .complexity = "O(N) where N is the size of the value",
            .summary = "Returns a key's value in serialized form, for RESTORE.", .syntax = "key",
            .tips = "nondeterministic_output", .example = "k")
COMMAND_ROW(exists, 202, command_exists, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, .arity = -2,
            KEYS(1, -1, 1, KEY_RO), .group = GROUP_GENERIC, .since = "1.0.0",
            .complexity = "O(N) where N is the number of keys",
            .summary = "Counts how many of the keys exist.", .syntax = "key [key ...]",
            .tips = "request_policy:multi_shard response_policy:agg_sum", .example = "k")
COMMAND_ROW(expire, 203, command_expire, COMMAND_WRITE | COMMAND_FAST, .arity = -3,
            ONE_KEY(KEY_RW | KEY_UPDATE), .check = command_check_expire, .group = GROUP_GENERIC,
            .since = "1.0.0", .complexity = "O(1)",
            .summary = "Sets when a key expires, in seconds from now.",
            .syntax = "key seconds [NX | XX | GT | LT]", .example = "k 100")
COMMAND_ROW(expireat, 209, command_expireat, COMMAND_WRITE | COMMAND_FAST, .arity = -3,
            ONE_KEY(KEY_RW | KEY_UPDATE), .check = command_check_expire, .group = GROUP_GENERIC,
            .since = "1.2.0", .complexity = "O(1)",
            .summary = "Sets when a key expires, as a Unix time in seconds.",
            .syntax = "key unix-time-seconds [NX | XX | GT | LT]", .example = "k 9000000000")
COMMAND_ROW(expiretime, 211, command_expiretime, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_GENERIC, .since = "7.0.0", .complexity = "O(1)",
            .summary = "Returns when a key expires, as a Unix time in seconds.", .syntax = "key",
            .example = "k")
COMMAND_ROW(flushall, 302, command_flushall, COMMAND_WRITE | COMMAND_CLEARS, .arity = -1,
            .check = command_check_flush, .group = GROUP_SERVER, .since = "1.0.0",
            .complexity = "O(1). The space is freed in the background",
            .summary = "Removes all keys of all databases.", .syntax = "[ASYNC | SYNC]",
            .tips = "request_policy:all_shards response_policy:all_succeeded")
COMMAND_ROW(flushdb, 303, command_flushdb, COMMAND_WRITE | COMMAND_CLEARS, .arity = -1,
            .check = command_check_flush, .group = GROUP_SERVER, .since = "1.0.0",
            .complexity = "O(1). The space is freed in the background",
            .summary = "Removes all keys of the selected database.", .syntax = "[ASYNC | SYNC]",
            .tips = "request_policy:all_shards response_policy:all_succeeded")
COMMAND_ROW(
    keys, 216, command_keys, COMMAND_READ | COMMAND_DANGEROUS, .arity = 2, .check = command_check_keys,
    .group = GROUP_GENERIC, .since = "1.0.0",
    .complexity = "O(N) where N is the number of keys that start with the text before the first wildcard",
    .summary = "Returns all keys that match a pattern.", .syntax = "pattern",
    .tips = "request_policy:all_shards nondeterministic_output_order")
COMMAND_ROW(move, 226, command_move, COMMAND_TAKES_TURNS | COMMAND_WRITE | COMMAND_COPIES | COMMAND_FAST,
            .arity = 3, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .check = command_check_move,
            .group = GROUP_GENERIC, .since = "1.0.0", .complexity = "O(N) where N is the size of the value",
            .summary = "Moves a key to another database, unless it exists there.", .syntax = "key db",
            .example = "k 1")
CONTAINER_ROW(object, 221, COMMAND_OBJECT_SUBCOMMANDS, COMMAND_READ | COMMAND_LOOKS, KEYS(2, 2, 1, KEY_RO),
              .group = GROUP_GENERIC, .since = "2.2.3", .summary = "Inspects a key's encoding and use.")
COMMAND_ROW(persist, 207, command_persist, COMMAND_WRITE | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_GENERIC, .since = "2.2.0", .complexity = "O(1)",
            .summary = "Removes a key's expiry.", .syntax = "key", .example = "k")
COMMAND_ROW(pexpire, 204, command_pexpire, COMMAND_WRITE | COMMAND_FAST, .arity = -3,
            ONE_KEY(KEY_RW | KEY_UPDATE), .check = command_check_expire, .group = GROUP_GENERIC,
            .since = "2.6.0", .complexity = "O(1)",
            .summary = "Sets when a key expires, in milliseconds from now.",
            .syntax = "key milliseconds [NX | XX | GT | LT]", .example = "k 100000")
COMMAND_ROW(pexpireat, 210, command_pexpireat, COMMAND_WRITE | COMMAND_FAST, .arity = -3,
            ONE_KEY(KEY_RW | KEY_UPDATE), .check = command_check_expire, .group = GROUP_GENERIC,
            .since = "2.6.0", .complexity = "O(1)",
            .summary = "Sets when a key expires, as a Unix time in milliseconds.",
            .syntax = "key unix-time-milliseconds [NX | XX | GT | LT]", .example = "k 9000000000000")
COMMAND_ROW(pexpiretime, 212, command_pexpiretime, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_GENERIC, .since = "7.0.0", .complexity = "O(1)",
            .summary = "Returns when a key expires, as a Unix time in milliseconds.", .syntax = "key",
            .example = "k")
COMMAND_ROW(pttl, 206, command_pttl, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_GENERIC, .since = "2.6.0", .complexity = "O(1)",
            .summary = "Returns the milliseconds until a key expires.", .syntax = "key",
            .tips = "nondeterministic_output", .example = "k")
COMMAND_ROW(randomkey, 220, command_randomkey, COMMAND_READ, .arity = 1, .group = GROUP_GENERIC,
            .since = "1.0.0", .complexity = "O(1)", .summary = "Returns a random key of the database.",
            .syntax = "", .tips = "request_policy:all_shards nondeterministic_output")
COMMAND_ROW(rename, 217, command_rename, COMMAND_WRITE | COMMAND_COPIES, .arity = 3,
            KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_OW | KEY_UPDATE,
            .cost = COST_RENAME, .group = GROUP_GENERIC, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Renames a key, and overwrites any key that has the new name.", .syntax = "key newkey",
            .example = "k k2")
COMMAND_ROW(renamenx, 218, command_renamenx, COMMAND_WRITE | COMMAND_COPIES | COMMAND_FAST, .arity = 3,
            KEYS(1, 2, 1, KEY_RW | KEY_ACCESS | KEY_DELETE), .other_key_use = KEY_OW | KEY_INSERT,
            .cost = COST_RENAME, .group = GROUP_GENERIC, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Renames a key, unless a key with the new name exists.", .syntax = "key newkey",
            .example = "k k2")
COMMAND_ROW(restore, 225, command_restore,
            COMMAND_TAKES_TURNS | COMMAND_WRITE | COMMAND_GROWS | COMMAND_DANGEROUS | COMMAND_RENEWS_KEY |
                COMMAND_CARRIES_DUMP | COMMAND_TAKES_LARGE,
            .arity = -4, ONE_KEY(KEY_OW | KEY_UPDATE), .check = command_check_restore, .cost = COST_PAYLOAD,
            .value_bytes = command_restore_bytes, .group = GROUP_GENERIC, .since = "2.6.0",
            .complexity = "O(N) where N is the size of the value",
            .summary = "Creates a key from a value that DUMP has serialized, in kvd or in Redis.",
            .syntax = "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
            .example = "k 0 a")
NAMED_ROW(restore_asking, "restore-asking", 893, command_restore,
          COMMAND_TAKES_TURNS | COMMAND_WRITE | COMMAND_GROWS | COMMAND_DANGEROUS | COMMAND_RENEWS_KEY |
              COMMAND_CARRIES_DUMP | COMMAND_ASKING | COMMAND_TAKES_LARGE,
          .arity = -4, ONE_KEY(KEY_OW | KEY_UPDATE), .check = command_check_restore, .cost = COST_PAYLOAD,
          .value_bytes = command_restore_bytes, .group = GROUP_SERVER, .since = "3.0.0",
          .complexity = "O(N) where N is the size of the value",
          .summary = "The form of RESTORE that MIGRATE sends in a Redis Cluster.",
          .syntax = "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
          .example = "k 0 a")
COMMAND_ROW(scan, 208, command_scan, COMMAND_READ, .arity = -2, .check = command_check_scan,
            .group = GROUP_GENERIC, .since = "2.8.0",
            .complexity = "O(M) for a call with a COUNT of M, and O(N) for all N keys",
            .summary = "Returns the next keys of the database, and a cursor from which to continue.",
            .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
            .tips = "nondeterministic_output request_policy:special")
COMMAND_ROW(select, 405, command_select,
            COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_CONNECTION,
            .arity = 2, .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Selects the database of the connection: 0 to 255.", .syntax = "index")
COMMAND_ROW(swapdb, 315, command_swapdb, COMMAND_WRITE | COMMAND_FAST | COMMAND_DANGEROUS, .arity = 3,
            .check = command_check_swapdb, .group = GROUP_SERVER, .since = "4.0.0", .complexity = "O(1)",
            .summary = "Swaps the contents of two databases.", .syntax = "index1 index2")
COMMAND_ROW(
    touch, 215, command_exists, COMMAND_READ | COMMAND_LOOKS | COMMAND_TOUCHES | COMMAND_FAST, .arity = -2,
    KEYS(1, -1, 1, KEY_RO), .group = GROUP_GENERIC, .since = "3.2.1",
    .complexity = "O(N) where N is the number of keys",
    .summary = "Counts how many of the keys exist. In a cache database, this counts as a use of them.",
    .syntax = "key [key ...]", .tips = "request_policy:multi_shard response_policy:agg_sum", .example = "k")
COMMAND_ROW(ttl, 205, command_ttl, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, .arity = 2,
            ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_GENERIC, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the seconds until a key expires.", .syntax = "key",
            .tips = "nondeterministic_output", .example = "k")
COMMAND_ROW(type, 213, command_type, COMMAND_READ | COMMAND_LOOKS | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO),
            .group = GROUP_GENERIC, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the type of a key's value.", .syntax = "key", .example = "k")
COMMAND_ROW(unlink, 214, command_del, COMMAND_WRITE | COMMAND_REPLACES | COMMAND_FAST, .arity = -2,
            KEYS(1, -1, 1, KEY_RM | KEY_DELETE), .group = GROUP_GENERIC, .since = "4.0.0",
            .complexity = "O(1) for each key. The space of a large value is freed in the background",
            .summary = "Removes keys. In kvd, it is the same as DEL.", .syntax = "key [key ...]",
            .tips = "request_policy:multi_shard response_policy:agg_sum", .example = "k")
