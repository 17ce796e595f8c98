/* copy_weight.c: how much memory a command takes when it is applied, beyond its own bytes.
 *
 * The write buffer has its limit between entries. But the smallest entry has room for sixty EXPIRE commands,
 * and each may copy a value of 8 MiB into the buffer. So the leader, which makes the entries, looks at the
 * size of the values that a command copies. If the map has few large values, it skips these lookups and takes
 * all values for small ones.
 *
 * Values that are still on their way to the map count, too: from the moment when they are in a batch until it
 * is applied or lost. They are counted in a small table, by the hash of the key. Two keys may share a place,
 * and then a small value may count as a large one, which only makes an entry smaller.
 *
 * A change of an element copies a leaf, not its collection. Collections never make a transaction too heavy.
 *
 * The loop never waits for the disk here. A value that is not in memory counts as one of middle size.
 */
#include "command_cost.h"

#include "feeds.h"
#include "map_copy_cost.h"
#include "minimum.h"
#include "storage_hash.h"
#include "transaction_walk.h"

#include <assert.h>

enum {
    SMALL_VALUE_BYTES = 2048, /* larger ones have pages of their own */
    ARGUMENT_OF_COLLECTION_BYTES = 512,
    UNKNOWN_VALUE_BYTES = WEIGHT_OF_ENTRY_MAX / 16,
};

static uint8_t place_of(const struct argument *key)
{
    return (uint8_t)(storage_hash_key(0, key->bytes, key->size) % WEIGHT_PLACES);
}

/* The smallest n for which 2^n bytes are enough. */
static uint8_t size_of(uint64_t bytes)
{
    uint8_t n = 0;
    while (n < WEIGHT_SIZES - 1 && UINT64_C(1) << n < bytes) {
        n++;
    }
    return n;
}

/* Their values are not among the arguments. */
static bool makes_values(const struct command *command)
{
    return command->value_bytes != NULL || (command->flags & (COMMAND_COPIES | COMMAND_COLLECTION)) != 0;
}

static void note_one(struct large_values *coming, struct byte_buffer *counted,
                     const struct command_call *call, uint64_t weight)
{
    const struct argument *arguments = call->arguments;
    uint64_t largest = makes_values(call->command) ? weight : 0;
    if (call->command->value_bytes != NULL) {
        largest = max_u64(largest, call->command->value_bytes(arguments, call->count));
    }
    for (uint32_t i = 1; i < call->count; i++) {
        largest = arguments[i].size > largest ? arguments[i].size : largest;
    }
    if (!command_has_keys(call->command) || largest <= SMALL_VALUE_BYTES) {
        return;
    }
    for (uint32_t i = 0; (i = command_next_key(call->command, arguments, call->count, i)) != 0;) {
        const uint8_t place[] = {size_of(largest), place_of(&arguments[i])};
        coming->counts[place[0]][place[1]]++;
        byte_buffer_append(counted, place, sizeof place);
    }
}

void copy_weight_forget(struct large_values *coming, struct byte_buffer *counted)
{
    const uint8_t *places = byte_buffer_front(counted);
    for (size_t i = 0; i < byte_buffer_size(counted); i += 2) {
        assert(coming->counts[places[i]][places[i + 1]] > 0);
        coming->counts[places[i]][places[i + 1]]--;
    }
    byte_buffer_deinit(counted);
}

/* The largest value that the key may have by the time when the command is applied. */
static uint64_t largest_on_its_way(const struct large_values *coming, const struct argument *key)
{
    uint8_t place = place_of(key), n = WEIGHT_SIZES - 1;
    while (UINT64_C(1) << n > SMALL_VALUE_BYTES && coming->counts[n][place] == 0) {
        n--;
    }
    return UINT64_C(1) << n;
}

/* `unknown`: here and below, the size of a value that only the disk has. */
static uint64_t present_size(struct map *map, uint8_t database, const struct argument *key)
{
    uint64_t bytes = 0;
    if (map != NULL && !map_value_size(map, database, key->bytes, key->size, &bytes)) {
        return UNKNOWN_VALUE_BYTES;
    }
    return bytes;
}

/* The largest value that one of the keys has, or may have by then. */
static uint64_t largest_of_keys(struct map *map, const struct large_values *coming,
                                const struct command_call *call)
{
    uint64_t largest = 0;
    for (uint32_t i = 0; (i = command_next_key(call->command, call->arguments, call->count, i)) != 0;) {
        const uint64_t on_way = largest_on_its_way(coming, &call->arguments[i]);
        const uint64_t present = present_size(map, call->database, &call->arguments[i]);
        const uint64_t bytes = present > on_way ? present : on_way;
        largest = bytes > largest ? bytes : largest;
    }
    return largest;
}

static uint64_t weigh_one(struct map *map, const struct large_values *coming, const struct command_call *call)
{
    const struct command *command = call->command;
    const bool is_write = (command->flags & COMMAND_WRITE) != 0; /* a transaction has reads, too */
    if (!is_write || !command_has_keys(command) || command_only_replaces(command, call->count)) {
        return command->cost == COST_UPLOAD ? WEIGHT_OF_ENTRY_MAX : 0;
    }
    if ((command->flags & COMMAND_COPIES) != 0) {
        return largest_of_keys(map, coming, call);
    }
    if ((command->flags & COMMAND_COLLECTION) != 0) {
        return (uint64_t)(call->count - 2) * ARGUMENT_OF_COLLECTION_BYTES;
    }
    const struct argument *key = &call->arguments[command_first_key(command, call->arguments, call->count)];
    uint64_t largest = largest_on_its_way(coming, key), bytes;
    if (command->value_bytes != NULL) {
        bytes = command->value_bytes(call->arguments, call->count);
        largest = bytes > largest && bytes > present_size(map, call->database, key) ? bytes : largest;
    }
    if (largest > SMALL_VALUE_BYTES && command->cost != COST_PAYLOAD) {
        largest = min_u64(largest, command_cost_copied_bytes_max(map));
    }
    if (map == NULL || map_large_values_bytes(map) <= WEIGHT_OF_ENTRY_MAX) {
        return largest;
    }
    if (!map_copy_cost(map, call->database, key->bytes, key->size, &bytes)) {
        bytes = UNKNOWN_VALUE_BYTES;
    }
    return bytes > largest ? bytes : largest;
}

/* A transaction weighs what its writes do to large values. It may have many commands for small ones. */
static uint64_t weigh_transaction(struct map *map, const struct large_values *coming,
                                  const struct command_call *call)
{
    uint64_t weight = 0, of_collections = 0;
    FOR_EACH_COMMAND (walk, call) {
        const uint64_t of_one = weigh_one(map, coming, &walk.call);
        if ((walk.call.command->flags & COMMAND_COLLECTION) != 0) {
            of_collections += of_one;
        } else if (of_one > SMALL_VALUE_BYTES) {
            weight +=
                of_one < MAP_VALUE_BYTES_MAX ? of_one : MAP_VALUE_BYTES_MAX; /* it may be a collection */
        }
    }
    of_collections = of_collections < WEIGHT_OF_ENTRY_MAX ? of_collections : WEIGHT_OF_ENTRY_MAX;
    return weight > of_collections ? weight : of_collections;
}

uint64_t copy_weight_of_command(struct map *map, const struct large_values *coming,
                                const struct command_call *call)
{
    const uint64_t weight =
        transaction_is(call->command) ? weigh_transaction(map, coming, call) : weigh_one(map, coming, call);
    return feeds_exist(map) ? weight + feeds_added_bytes(map, call) : weight;
}

void copy_weight_note_command(struct map *map, struct large_values *coming, struct byte_buffer *counted,
                              const struct command_call *call, uint64_t weight)
{
    if (!transaction_is(call->command)) {
        note_one(coming, counted, call, weight);
        return;
    }
    FOR_EACH_COMMAND (walk, call) {
        const uint64_t of_one = weigh_one(map, coming, &walk.call);
        note_one(coming, counted, &walk.call, of_one);
    }
}
