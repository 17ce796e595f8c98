/* command_cost.c: how long a write takes to apply. See command_cost.h. */
#include "command_cost.h"

#include "map_copy_cost.h"
#include "transaction_walk.h"

enum {
    ARGUMENT_REACH = 16,
    LARGE_ITEM_BYTES = 64 * 1024,
    COLD_KEY_REACH = 32 * 1024,
    RESTORE_PAYLOAD_AT = 3,
};

bool command_cost_has_long_step(const struct command_call *transaction, uint64_t turn_work)
{
    FOR_EACH_COMMAND (walk, transaction) {
        if ((walk.call.command->flags & (COMMAND_COLLECTION | COMMAND_FAST)) == COMMAND_COLLECTION ||
            command_cost_is_long(&walk.call, turn_work)) {
            return true;
        }
    }
    return false;
}

/* A short string or a small collection is copied as a whole, which takes next to no time. */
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
    const bool intersects = command->cost == COST_INTERSECTION;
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
    const struct command *command = call->command;
    /* Any number of these may answer the same one. */
    const bool may_repeat = (command->flags & COMMAND_TELLS_VALUE) != 0 || command->cost == COST_DELIVERY ||
                            command->cost == COST_FIELDS;
    const bool may_have_one =
        (may_repeat || (command->flags & COMMAND_COLLECTION) != 0) && map != NULL &&
        map_large_nodes_bytes(map) > (may_repeat ? LARGE_ITEM_BYTES : MAP_VALUE_BYTES_MAX);
    const uint64_t bytes = may_have_one ? write_cost_taken_item(map, call) : 0;
    return bytes < LARGE_ITEM_BYTES ? 0 : bytes;
}

static uint64_t reach_of_one(struct map *map, const struct command_call *call, uint64_t reach_max)
{
    const uint64_t flags = call->command->flags, copies = COMMAND_COPIES | COMMAND_TAKES_TURNS;
    const uint64_t named = (flags & COMMAND_COLLECTION) != 0 ? (uint64_t)call->count * ARGUMENT_REACH : 0;
    if (call->command->cost == COST_PAYLOAD && call->count > RESTORE_PAYLOAD_AT) {
        const struct argument *payload = &call->arguments[RESTORE_PAYLOAD_AT];
        return payload->size > 0 && payload->bytes[0] != 0 ? payload->size : 0; /* 0: a string */
    }
    const bool looks_at_keys = (flags & copies) == copies && named < reach_max && map != NULL;
    return named + (looks_at_keys ? reach_of_sources(map, call) : reach_of_large_item(map, call));
}

uint64_t command_cost_reach(struct map *map, const struct command_call *call, uint64_t reach_max)
{
    if (!transaction_is(call->command)) {
        return reach_of_one(map, call, reach_max);
    }
    uint64_t reach = 0;
    FOR_EACH_COMMAND (walk, call) {
        reach += reach < reach_max ? reach_of_one(map, &walk.call, reach_max) : 0;
    }
    return reach;
}
