/* long_writes.c: writes that take long to apply go into the log one after the other.
 *
 * A write waits for all that is before it in the log. Fifty SUNIONSTOREs are a short entry, and would hold
 * everybody for seconds. So each node lets only so much of such work be on its way. The other long writes
 * wait with their clients, and short ones pass them.
 *
 * The *reach* of a write is a guess at its work: the bytes of the elements that it names or copies. It
 * decides only when a write leaves. What removes a range does not count: mostly that is little of a large
 * key, and what is gone cannot be removed again.
 */
#include "long_writes.h"

#include "command_functions.h"
#include "map_copy_cost.h"
#include "replica_state.h"
#include "set_commands.h"
#include "sorted_set_commands.h"
#include "transaction_walk.h"
#include "write_cost.h"

enum {
    REACH_ON_WAY_MAX = 256 * 1024, /* some 10 ms; one more write may go beyond it */
    LONG_REACH_MIN = 8 * 1024,
    ARGUMENT_REACH = 16,
    LARGE_ITEM_BYTES = 64 * 1024,
    COLD_KEY_REACH = 32 * 1024, /* the loop does not wait for the disk here */
    RESTORE_PAYLOAD_AT = 3,
};

/* A string or a small collection is copied as a whole, which takes next to no time. */
static uint64_t reach_of_key(struct map *map, const struct command_call *call, const struct argument *key)
{
    uint64_t bytes = 0, whole = 0;
    if (!map_value_size(map, call->database, key->bytes, key->size, &bytes)) {
        return COLD_KEY_REACH;
    }
    if ((call->command->flags & COMMAND_COLLECTION) == 0) {
        (void)map_record_size(map, call->database, key->bytes, key->size, &whole);
    }
    return bytes > whole ? bytes - whole : 0;
}

/* An intersection looks up what its smallest source has. */
static uint64_t reach_of_sources(struct map *map, const struct command_call *call)
{
    const struct command *command = call->command;
    const bool intersects = command->run == command_sinterstore || command->run == command_zinterstore;
    uint64_t sum = 0, least = 0, count = 0;
    uint32_t i = intersects ? command_first_key(command, call->arguments, call->count) : 0;
    while ((i = command_next_key(command, call->arguments, call->count, i)) != 0) {
        const uint64_t reach = reach_of_key(map, call, &call->arguments[i]);
        least = count++ == 0 || reach < least ? reach : least;
        sum += reach;
    }
    return intersects ? least * count : sum;
}

/* A pop of a few bytes answers or moves a whole element. A pipeline of them must not all be on their way. */
static uint64_t reach_of_large_item(struct map *map, const struct command_call *call)
{
    const bool may_have_one = (call->command->flags & COMMAND_COLLECTION) != 0 && map != NULL &&
                              map_large_nodes_bytes(map) > MAP_VALUE_BYTES_MAX;
    const uint64_t bytes = may_have_one ? write_cost_taken_item(map, call) : 0;
    return bytes < LARGE_ITEM_BYTES ? 0 : bytes;
}

static uint64_t reach_of_one(struct map *map, const struct command_call *call)
{
    const uint32_t flags = call->command->flags, copies = COMMAND_COPIES | COMMAND_TAKES_TURNS;
    const uint64_t named = (flags & COMMAND_COLLECTION) != 0 ? (uint64_t)call->count * ARGUMENT_REACH : 0;
    if (call->command->run == command_restore && call->count > RESTORE_PAYLOAD_AT) {
        const struct argument *payload = &call->arguments[RESTORE_PAYLOAD_AT];
        return payload->size > 0 && payload->bytes[0] != 0 ? payload->size : 0; /* 0: a string */
    }
    const bool looks_at_keys = (flags & copies) == copies && named < REACH_ON_WAY_MAX && map != NULL;
    return named + (looks_at_keys ? reach_of_sources(map, call) : reach_of_large_item(map, call));
}

static uint64_t reach_of(struct map *map, const struct command_call *call)
{
    if (!transaction_is(call->command)) {
        return reach_of_one(map, call);
    }
    uint64_t reach = 0;
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    while (transaction_walk_next(&walk)) {
        reach += reach < REACH_ON_WAY_MAX ? reach_of_one(map, &walk.call) : 0;
    }
    return reach;
}

bool long_writes_hold(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    const uint64_t reach = reach_of(client->replica->map, call);
    struct slot *slot = client_slot(client, number);
    slot->reach = reach < LONG_REACH_MIN ? 0 : reach < REACH_ON_WAY_MAX ? (uint32_t)reach : REACH_ON_WAY_MAX;
    return slot->reach > 0 && client->replica->sessions->reach_on_way >= REACH_ON_WAY_MAX;
}
