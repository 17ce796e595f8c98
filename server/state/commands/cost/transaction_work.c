/* transaction_work.c: how many bytes of values a transaction copies.
 *
 * A command that changes a part of a value copies all of it, or one piece of a large one. A thousand SETBITs
 * of one key copy it a thousand times.
 *
 * Collections are not copied. Their commands have limits of their own while they run (item_limits.h).
 *
 * The sizes of the values are kept in a hash table, as they are in the middle of the transaction. It has
 * twice as many places as the transaction has arguments, so it is never full.
 */
#include "command_cost.h"

#include "allocate.h"
#include "commands_databases.h"
#include "map_copy_cost.h"
#include "minimum.h"
#include "transaction_walk.h"

#include <stdlib.h>

struct place {
    uint32_t key;  /* half of its hash: keys in which it is the same are too rare to matter */
    uint32_t size; /* one more than the value has; 0: not looked at yet */
};

struct sizes {
    struct map *map;
    struct place *places;
    uint32_t count;
    uint64_t unknown_bytes;           /* of a value that only the disk has */
    uint8_t databases[MAP_DATABASES]; /* which one each was before the transaction: SWAPDB may be in it */
};

/* The caller sets it if it is 0. */
static uint32_t *place_of(const struct sizes *sizes, uint8_t database, const struct argument *key)
{
    enum { DATABASE_SHIFT = 56 };
    const uint64_t hash = map_hash_key(sizes->map, key->bytes, key->size) +
                          ((uint64_t)sizes->databases[database] << DATABASE_SHIFT);
    const uint32_t half = (uint32_t)(hash >> 32);
    uint32_t i = (uint32_t)(hash % sizes->count);
    while (sizes->places[i].size != 0 && sizes->places[i].key != half) {
        i = (i + 1) % sizes->count;
    }
    sizes->places[i].key = half;
    return &sizes->places[i].size;
}

static uint64_t size_of(const struct sizes *sizes, uint8_t database, const struct argument *key)
{
    uint32_t *place = place_of(sizes, database, key);
    uint64_t present = 0;
    if (*place == 0) {
        if (!map_record_size(sizes->map, sizes->databases[database], key->bytes, key->size, &present)) {
            present = sizes->unknown_bytes;
        }
        *place = (uint32_t)present + 1;
    }
    return *place - 1;
}

/* The value that it copies, or makes. */
static uint64_t work_of_write(const struct sizes *sizes, const struct command_call *call)
{
    const struct command *command = call->command;
    const struct argument *arguments = call->arguments;
    const uint32_t count = call->count;
    const bool replaces = command_only_replaces(command, count);
    uint64_t largest = command->value_bytes == NULL ? 0
                                                    : min_u64(command->value_bytes(arguments, count),
                                                              command_cost_copied_bytes_max(sizes->map));
    for (uint32_t i = 1; i < count; i++) {
        largest = arguments[i].size > largest ? arguments[i].size : largest;
    }
    for (uint32_t i = 0; !replaces && (i = command_next_key(command, arguments, count, i)) != 0;) {
        const uint64_t size = size_of(sizes, call->database, &arguments[i]);
        const uint64_t bytes = command->cost == COST_APPEND ? size + arguments[count - 1].size : size;
        largest = bytes > largest ? bytes : largest;
    }
    largest = largest < MAP_VALUE_BYTES_MAX ? largest : MAP_VALUE_BYTES_MAX;
    for (uint32_t i = 0; (i = command_next_key(command, arguments, count, i)) != 0;) {
        *place_of(sizes, command_target(call), &arguments[i]) = (uint32_t)largest + 1;
    }
    return largest;
}

static uint32_t count_arguments(const struct argument *arguments, uint32_t count)
{
    uint32_t all = 0;
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    while (transaction_walk_next(&walk)) {
        all += walk.call.count;
    }
    return all;
}

static uint64_t add_up(struct map *map, const struct argument *arguments, uint32_t count, uint32_t all,
                       uint64_t unknown_bytes)
{
    struct sizes sizes = {.map = map,
                          .places = allocate_zeroed((size_t)all * 2, sizeof *sizes.places),
                          .count = all * 2,
                          .unknown_bytes = unknown_bytes};
    for (uint32_t i = 0; i < MAP_DATABASES; i++) {
        sizes.databases[i] = (uint8_t)i;
    }
    uint64_t bytes = 0;
    uint8_t pair[2];
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    while (transaction_walk_next(&walk)) {
        if (command_swaps(&walk.call, pair)) {
            const uint8_t first = sizes.databases[pair[0]];
            sizes.databases[pair[0]] = sizes.databases[pair[1]];
            sizes.databases[pair[1]] = first;
        } else if ((walk.call.command->flags & (COMMAND_COLLECTION | COMMAND_WRITE)) == COMMAND_WRITE) {
            bytes += work_of_write(&sizes, &walk.call);
        }
    }
    free(sizes.places);
    return bytes;
}

uint64_t transaction_copied_bytes(struct map *map, const struct argument *arguments, uint32_t count)
{
    const uint32_t all = count_arguments(arguments, count);
    const uint64_t large = map_large_values_bytes(map);
    const uint64_t unknown = large < MAP_VALUE_BYTES_MAX ? large : MAP_VALUE_BYTES_MAX;
    return all == 0 ? 0 : add_up(map, arguments, count, all, unknown);
}
