/* bloom_rows.h: the commands of Bloom filters; opcodes 561.. See command_row.h. */
#include "command_row.h"

MODULE_ROW(bf, add, 561, command_bf_add,
           COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING | COMMAND_FAST | COMMAND_COLLECTION,
           .arity = 3, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .cost = COST_FILTER, .group = GROUP_BLOOM,
           .since = "8.0.0",
           .complexity = "O(K) for each item, where K is the number of hashes of all sub-filters",
           .summary = "Adds an item to a Bloom filter, and creates the filter if it is missing.",
           .syntax = "key item", .example = "k a")
MODULE_ROW(bf, card, 562, command_bf_card, COMMAND_READ | COMMAND_FAST | COMMAND_COLLECTION, .arity = 2,
           ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_BLOOM, .since = "8.0.0", .complexity = "O(1)",
           .summary = "Counts the items that were added to a Bloom filter.", .syntax = "key", .example = "k")
MODULE_ROW(bf, exists, 563, command_bf_exists, COMMAND_READ | COMMAND_FAST | COMMAND_COLLECTION, .arity = 3,
           ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_BLOOM, .since = "8.0.0",
           .complexity = "O(K) for each item, where K is the number of hashes of all sub-filters",
           .summary = "Tells whether an item may have been added to a Bloom filter.", .syntax = "key item",
           .example = "k a")
MODULE_ROW(bf, info, 564, command_bf_info, COMMAND_READ | COMMAND_FAST | COMMAND_COLLECTION, .arity = -2,
           ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_BLOOM, .since = "8.0.0", .complexity = "O(1)",
           .summary = "Returns a Bloom filter's capacity, size, number of items and expansion rate.",
           .syntax = "key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]", .example = "k")
MODULE_ROW(bf, insert, 565, command_bf_insert,
           COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING | COMMAND_COLLECTION, .arity = -4,
           ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .cost = COST_FILTER, .group = GROUP_BLOOM,
           .since = "8.0.0",
           .complexity = "O(K) for each item, where K is the number of hashes of all sub-filters",
           .summary = "Adds items to a Bloom filter. If the filter is missing, creates it with the given "
                      "options.",
           .syntax = "key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] "
                     "ITEMS item [item ...]",
           .example = "k capacity 1000000 items a b")
MODULE_ROW(bf, loadchunk, 566, command_bf_loadchunk, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COLLECTION,
           .arity = 4, ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .cost = COST_FILTER, .group = GROUP_BLOOM,
           .since = "8.0.0", .complexity = "O(N) where N is the size of the chunk",
           .summary = "Loads one chunk that BF.SCANDUMP has returned.", .syntax = "key cursor data",
           .example = "k 2 a")
MODULE_ROW(bf, madd, 567, command_bf_add,
           COMMAND_WRITE | COMMAND_GROWS | COMMAND_MAY_CHANGE_NOTHING | COMMAND_COLLECTION, .arity = -3,
           ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .cost = COST_FILTER, .group = GROUP_BLOOM,
           .since = "8.0.0",
           .complexity = "O(K) for each item, where K is the number of hashes of all sub-filters",
           .summary = "Adds several items to a Bloom filter, and creates the filter if it is missing.",
           .syntax = "key item [item ...]", .example = "k a b")
MODULE_ROW(bf, mexists, 568, command_bf_exists, COMMAND_READ | COMMAND_COLLECTION, .arity = -3,
           ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_BLOOM, .since = "8.0.0",
           .complexity = "O(K) for each item, where K is the number of hashes of all sub-filters",
           .summary = "Tells for each item whether it may have been added to a Bloom filter.",
           .syntax = "key item [item ...]", .example = "k a b")
MODULE_ROW(bf, reserve, 569, command_bf_reserve,
           COMMAND_WRITE | COMMAND_GROWS | COMMAND_FAST | COMMAND_COLLECTION, .arity = -4,
           ONE_KEY(KEY_RW | KEY_ACCESS | KEY_UPDATE), .cost = COST_FILTER, .group = GROUP_BLOOM,
           .since = "8.0.0", .complexity = "O(1)",
           .summary = "Creates an empty Bloom filter with an error rate and a capacity.",
           .syntax = "key error capacity [EXPANSION expansion] [NONSCALING]", .example = "k 0.01 1000000")
MODULE_ROW(bf, scandump, 570, command_bf_scandump, COMMAND_READ | COMMAND_COLLECTION, .arity = 3,
           ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_BLOOM, .since = "8.0.0",
           .complexity = "O(N) where N is the size of the chunk",
           .summary = "Returns the next chunk of a Bloom filter, for BF.LOADCHUNK.", .syntax = "key cursor",
           .example = "k 0")
