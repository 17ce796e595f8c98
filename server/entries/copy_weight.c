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
#include "copy_weight.h"

#include "replica_state.h"

#include "map_copy_cost.h"
#include "storage_hash.h"
#include "transaction_walk.h"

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

static void note_one(struct replica *replica, struct byte_buffer *counted, const struct command_call *call,
                     uint64_t weight)
{
    const struct argument *arguments = call->arguments;
    uint64_t largest = makes_values(call->command) ? weight : 0;
    for (uint32_t i = 1; i < call->count; i++) {
        largest = arguments[i].size > largest ? arguments[i].size : largest;
    }
    if (call->command->first_key == 0 || largest <= SMALL_VALUE_BYTES) {
        return;
    }
    for (uint32_t i = 0; (i = command_next_key(call->command, arguments, call->count, i)) != 0;) {
        const uint8_t place[] = {size_of(largest), place_of(&arguments[i])};
        replica->large_values->counts[place[0]][place[1]]++;
        byte_buffer_append(counted, place, sizeof place);
    }
}

void copy_weight_forget(struct replica *replica, struct byte_buffer *counted)
{
    const uint8_t *places = byte_buffer_front(counted);
    for (size_t i = 0; i < byte_buffer_size(counted); i += 2) {
        assert(replica->large_values->counts[places[i]][places[i + 1]] > 0);
        replica->large_values->counts[places[i]][places[i + 1]]--;
    }
    byte_buffer_deinit(counted);
}

/* The largest value that the key may have by the time when the command is applied. */
static uint64_t largest_on_its_way(const struct replica *replica, const struct argument *key)
{
    uint8_t place = place_of(key), n = WEIGHT_SIZES - 1;
    while (UINT64_C(1) << n > SMALL_VALUE_BYTES && replica->large_values->counts[n][place] == 0) {
        n--;
    }
    return UINT64_C(1) << n;
}

/* `unknown`: here and below, the size of a value that only the disk has. */
static uint64_t present_size(const struct replica *replica, uint8_t database, const struct argument *key,
                             uint64_t unknown)
{
    uint64_t bytes = 0;
    if (replica->map != NULL && !map_value_size(replica->map, database, key->bytes, key->size, &bytes)) {
        return unknown;
    }
    return bytes;
}

/* The largest value that one of the keys has, or may have by then. */
static uint64_t largest_of_keys(const struct replica *replica, const struct command_call *call,
                                uint64_t unknown)
{
    uint64_t largest = 0;
    for (uint32_t i = 0; (i = command_next_key(call->command, call->arguments, call->count, i)) != 0;) {
        const uint64_t coming = largest_on_its_way(replica, &call->arguments[i]);
        const uint64_t present = present_size(replica, call->database, &call->arguments[i], unknown);
        const uint64_t bytes = present > coming ? present : coming;
        largest = bytes > largest ? bytes : largest;
    }
    return largest;
}

static uint64_t weigh_one(const struct replica *replica, const struct command_call *call, uint64_t unknown)
{
    const struct command *command = call->command;
    const bool is_write = (command->flags & COMMAND_WRITE) != 0; /* a transaction has reads, too */
    if (!is_write || command->first_key == 0 || command_only_replaces(command, call->count)) {
        return 0;
    }
    if ((command->flags & COMMAND_COPIES) != 0) {
        return largest_of_keys(replica, call, unknown);
    }
    if ((command->flags & COMMAND_COLLECTION) != 0) {
        return (uint64_t)(call->count - 2) * ARGUMENT_OF_COLLECTION_BYTES;
    }
    const struct argument *key = &call->arguments[command->first_key];
    uint64_t largest = largest_on_its_way(replica, key), bytes;
    if (command->value_bytes != NULL) {
        bytes = command->value_bytes(call->arguments, call->count);
        largest =
            bytes > largest && bytes > present_size(replica, call->database, key, unknown) ? bytes : largest;
    }
    if (replica->map == NULL || map_large_values_bytes(replica->map) <= WEIGHT_OF_ENTRY_MAX) {
        return largest;
    }
    if (!map_copy_cost(replica->map, call->database, key->bytes, key->size, &bytes)) {
        bytes = unknown;
    }
    return bytes > largest ? bytes : largest;
}

/* A transaction weighs what its writes do to large values. It may have many commands for small ones. */
static uint64_t weigh_transaction(const struct replica *replica, const struct command_call *call,
                                  uint64_t unknown)
{
    uint64_t weight = 0, of_collections = 0;
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    while (transaction_walk_next(&walk)) {
        const uint64_t of_one = weigh_one(replica, &walk.call, unknown);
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

uint64_t copy_weight_of_command(const struct replica *replica, const struct command_call *call)
{
    return transaction_is(call->command) ? weigh_transaction(replica, call, UNKNOWN_VALUE_BYTES)
                                         : weigh_one(replica, call, UNKNOWN_VALUE_BYTES);
}

bool copy_weight_is_too_much(const struct replica *replica, const struct command_call *transaction)
{
    return weigh_transaction(replica, transaction, 0) > COMMAND_SOURCES_BYTES_MAX;
}

void copy_weight_note_command(struct replica *replica, struct byte_buffer *counted,
                              const struct command_call *call, uint64_t weight)
{
    if (!transaction_is(call->command)) {
        note_one(replica, counted, call, weight);
        return;
    }
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    while (transaction_walk_next(&walk)) {
        const uint64_t of_one = weigh_one(replica, &walk.call, UNKNOWN_VALUE_BYTES);
        note_one(replica, counted, &walk.call, of_one);
    }
}
