/* stream_rows.h: streams; opcodes 861.. See command_row.h. */
#ifndef STREAM_ROWS_H
#define STREAM_ROWS_H
#include "command_row.h"

#define OF_STREAMS .group = GROUP_STREAM
#define STREAM_ROW(name, opcode, run, flags, ...)                                                            \
    COMMAND_ROW(name, opcode, run, (flags) | COMMAND_COLLECTION, OF_STREAMS, __VA_ARGS__)

COMMAND_ODD_KEYS(command_xread_next_key);
COMMAND_KEY_USE(command_xgroup_key_use);
extern const struct command_key_word XREAD_KEY_WORDS[], XREADGROUP_KEY_WORDS[];
#endif

STREAM_ROW(xack, 861, command_xdel_or_xack, COMMAND_WRITE | COMMAND_FAST | COMMAND_ALLOW_FEED, .arity = -4,
           ONE_KEY(KEY_RW | KEY_UPDATE), .since = "5.0.0", .complexity = "O(log N) for each ID",
           .summary = "Acknowledges entries, so that they are no longer pending in a group.",
           .syntax = "key group id [id ...]", .example = "k g 1")
STREAM_ROW(xackdel, 862, command_xdelex_or_xackdel, COMMAND_WRITE | COMMAND_FAST, .arity = -6,
           ONE_KEY(KEY_RW | KEY_UPDATE | KEY_DELETE), .since = "8.2.0",
           .complexity = "O(log N) for each ID and group",
           .summary = "Acknowledges entries in a group, and removes them from the stream.",
           .syntax = "key group [KEEPREF | DELREF | ACKED] IDS numids id [id ...]", .example = "k g ids 1 1")
STREAM_ROW(xadd, 863, command_xadd, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_TAKES_TURNS,
           .arity = -5, ONE_KEY(KEY_RW | KEY_UPDATE), .cost = COST_TRIM, .tips = "nondeterministic_output",
           .since = "5.0.0", .complexity = "O(M + log N) for M entries that are trimmed",
           .summary = "Adds an entry to the end of a stream, and returns its ID.",
           .syntax =
               "key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [IDMPAUTO producer | IDMP producer token] "
               "[<MAXLEN | MINID> [= | ~] threshold [LIMIT count]] <* | id> field value [field value ...]",
           .example = "k * a 1")
STREAM_ROW(xautoclaim, 864, command_xautoclaim,
           COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS | COMMAND_ALLOW_FEED, .arity = -6,
           ONE_KEY(KEY_RW | KEY_DELETE), .tips = "nondeterministic_output", .cost = COST_DELIVERY,
           .since = "6.2.0", .complexity = "O(M log N) for a count of M",
           .summary = "Finds pending entries that have been idle for a minimum time, and gives them to a "
                      "consumer.",
           .syntax = "key group consumer min-idle-time start [COUNT count] [JUSTID]", .example = "k g c 0 0")
STREAM_ROW(xcfgset, 865, command_xcfgset, COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS, .arity = -2,
           ONE_KEY(KEY_RW | KEY_UPDATE), .since = "8.6.0", .complexity = "O(M + log N) for M tokens",
           .summary = "Sets how many tokens of XADD IDMP a stream remembers, and for how long.",
           .syntax = "key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]", .example = "k idmp-maxsize 1")
STREAM_ROW(xclaim, 866, command_xclaim,
           COMMAND_WRITE | COMMAND_FAST | COMMAND_TAKES_TURNS | COMMAND_ALLOW_FEED | COMMAND_REPEATS,
           .arity = -6, ONE_KEY(KEY_RW | KEY_UPDATE), .tips = "nondeterministic_output", .since = "5.0.0",
           .complexity = "O(log N) for each ID",
           .summary = "Gives the named pending entries to a consumer, if they have been idle for a minimum "
                      "time.",
           .syntax = "key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds] "
                     "[RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]",
           .example = "k g c 0 1")
STREAM_ROW(xdel, 867, command_xdel_or_xack, COMMAND_WRITE | COMMAND_FAST, .arity = -3,
           ONE_KEY(KEY_RW | KEY_DELETE), .since = "5.0.0", .complexity = "O(log N) for each ID",
           .summary = "Removes entries from a stream.", .syntax = "key id [id ...]", .example = "k 1")
STREAM_ROW(xdelex, 868, command_xdelex_or_xackdel, COMMAND_WRITE | COMMAND_FAST, .arity = -5,
           ONE_KEY(KEY_RW | KEY_DELETE), .since = "8.2.0", .complexity = "O(log N) for each ID and group",
           .summary = "Removes entries from a stream, with a choice of what happens if groups still need "
                      "them.",
           .syntax = "key [KEEPREF | DELREF | ACKED] IDS numids id [id ...]", .example = "k ids 1 1")
CONTAINER_ROW(xgroup, 869, COMMAND_XGROUP_SUBCOMMANDS,
              COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_ALLOW_FEED | COMMAND_COLLECTION,
              KEYS(2, 2, 1, KEY_RW | KEY_UPDATE), .key_use_of = command_xgroup_key_use, OF_STREAMS,
              .since = "5.0.0", .summary = "Manages consumer groups.")
STREAM_ROW(xidmprecord, 870, command_xidmprecord, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = 5,
           ONE_KEY(KEY_RW | KEY_UPDATE), .since = "8.6.2", .complexity = "O(log N)",
           .summary = "Records a token of XADD IDMP for an existing entry.",
           .syntax = "key producer token id", .example = "k p t 1")
CONTAINER_ROW(xinfo, 871, COMMAND_XINFO_SUBCOMMANDS, COMMAND_READ | COMMAND_COLLECTION,
              KEYS(2, 2, 1, KEY_RO | KEY_ACCESS), OF_STREAMS, .since = "5.0.0",
              .summary = "Describes streams, groups and consumers.")
STREAM_ROW(xlen, 872, command_xlen, COMMAND_READ | COMMAND_FAST, .arity = 2, ONE_KEY(KEY_RO),
           .since = "5.0.0", .complexity = "O(log N)", .summary = "Returns how many entries a stream has.",
           .syntax = "key", .example = "k")
STREAM_ROW(xnack, 873, command_xnack, COMMAND_WRITE | COMMAND_FAST | COMMAND_ALLOW_FEED, .arity = -7,
           ONE_KEY(KEY_RW | KEY_UPDATE), .since = "8.8.0", .complexity = "O(log N) for each ID",
           .summary = "Releases pending entries, so that any consumer can claim them at once.",
           .syntax = "key group <SILENT | FAIL | FATAL> IDS numids id [id ...] [RETRYCOUNT count] [FORCE]",
           .example = "k g fail ids 1 1")
STREAM_ROW(xpending, 874, command_xpending, COMMAND_READ, .arity = -3, ONE_KEY(KEY_RO | KEY_ACCESS),
           .tips = "nondeterministic_output", .since = "5.0.0",
           .complexity = "O(M log N) for M pending entries or consumers",
           .summary = "Lists or counts the pending entries of a group.",
           .syntax = "key group [[IDLE min-idle-time] start end count [consumer]]", .example = "k g")
STREAM_ROW(xrange, 875, command_xrange, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
           .since = "5.0.0", .complexity = "O(M + log N) for M entries that are returned",
           .summary = "Returns the entries between two IDs.", .syntax = "key start end [COUNT count]",
           .example = "k - +")
STREAM_ROW(xread, 876, command_xread, COMMAND_READ | COMMAND_BLOCKS, .arity = -4,
           .key_use = KEY_RO | KEY_ACCESS, .next_odd_key = command_xread_next_key,
           .key_words = XREAD_KEY_WORDS, .since = "5.0.0",
           .complexity = "O(M + log N) for M entries that are returned",
           .summary = "Returns the entries after the given IDs. With BLOCK, waits while there are none.",
           .syntax = "[COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
           .example = "streams k 0")
STREAM_ROW(xreadgroup, 877, command_xread,
           COMMAND_WRITE | COMMAND_BLOCKS | COMMAND_TAKES_TURNS | COMMAND_ALLOW_FEED, .arity = -7,
           .key_use = KEY_RO | KEY_ACCESS, .next_odd_key = command_xread_next_key,
           .key_words = XREADGROUP_KEY_WORDS, .cost = COST_DELIVERY, .since = "5.0.0",
           .complexity = "O(M log N) for M entries that are returned",
           .summary = "Delivers new entries to a consumer of a group, or returns its pending ones.",
           .syntax = "GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] "
                     "STREAMS key [key ...] id [id ...]",
           .example = "group g c streams k 0")
STREAM_ROW(xrevrange, 878, command_xrange, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
           .since = "5.0.0", .complexity = "O(M + log N) for M entries that are returned",
           .summary = "Returns the entries between two IDs, the newest first.",
           .syntax = "key end start [COUNT count]", .example = "k + -")
STREAM_ROW(xsetid, 879, command_xsetid, COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST, .arity = -3,
           ONE_KEY(KEY_RW | KEY_UPDATE), .since = "5.0.0", .complexity = "O(log N)",
           .summary = "Sets the last ID of a stream.",
           .syntax = "key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]",
           .example = "k 1")
STREAM_ROW(xtrim, 880, command_xtrim,
           COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING | COMMAND_ALLOW_FEED, .arity = -4,
           ONE_KEY(KEY_RW | KEY_DELETE), .tips = "nondeterministic_output", .since = "5.0.0",
           .complexity = "O(M + log N) for M entries that are removed",
           .summary = "Removes the oldest entries of a stream.",
           .syntax = "key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED]",
           .example = "k maxlen 1")
