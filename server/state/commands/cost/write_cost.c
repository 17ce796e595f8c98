/* write_cost.c: the most memory that a write may take when it is applied. See command_cost.h.
 *
 * A write takes its arguments, and a copy of what it changes: of a string all of it, of a collection some
 * leaves for each element. Most commands name their elements. Others may come to any number of them, as LTRIM
 * and SUNIONSTORE do (COMMAND_TAKES_TURNS). If their keys are large, they are run as a trial, which ends at
 * the first change. A command counts what it will do before that (item_limits.h).
 *
 * A pop may come to an element of megabytes. It counts with the mean size of the key's elements; if that is
 * too low, the transaction's replies still have their limit. Those that ONCE keeps have none. So there it
 * counts as the largest value, as long as the map has so many bytes of large elements.
 */

#include "blocking_pop.h"
#include "command_categories.h"
#include "command_cost.h"
#include "commands_databases.h"
#include "feeds.h"
#include "item_limits.h"
#include "map_copy_cost.h"
#include "map_pages.h"
#include "minimum.h"
#include "open_key.h"
#include "open_string.h"
#include "rdb_stream.h"
#include "transaction_walk.h"

enum {
    ARGUMENT_BYTES = 128,      /* beside its own: its place in a table, or in a leaf */
    CHANGED_ITEM_BYTES = 2048, /* a member of a sorted set that moves changes three leaves */
    COPIES_OF_BYTES = 4, /* a sorted set has its members twice, and a command may hold them twice more */
    COST_PER_STORED_BYTE = 64, /* with elements of one or two bytes */
    UNPACKED_PER_BYTE = 256,
    RANGE_BYTES = 8,              /* LREM notes where its matches are */
    MADE_VALUE_BYTES = 16 * 1024, /* a dense HyperLogLog */
    TRIAL_ITEMS_MAX = 4096,       /* a trial that comes to more ends at once */
    TRIAL_BYTES_MAX = 1024 * 1024,
    COPIES_OF_LARGE_ITEM = 2, /* in the reply, whose buffer grows by doubling */
    COPIES_IN_FEED = 2,       /* its leaves may be half empty */
    MOVED_PARTS = 16,         /* of the limit: less than that may move without notice */
};

#define ANY_COST (UINT64_C(1) << 40) /* beyond every limit; sums of it do not overflow */

struct guess {
    struct map *map;
    uint64_t bytes_max;
    uint64_t cost;
    uint64_t added;            /* what earlier commands may have added to any collection */
    uint64_t moved;            /* ... or given to any key */
    uint64_t large, large_max; /* bytes of large elements: that commands may come to, and that there are */
    bool may_try;
    bool has_reply_limit; /* a transaction, whose replies are dropped if they are too large */
    bool is_pop;          /* a blocking one, which cannot be tried first */
    bool is_once;         /* all nodes make the replies */
};

struct key_size {
    uint64_t bytes, items_count;
    bool is_string, is_unknown;
};

static struct key_size size_of_key(struct map *map, uint8_t database, const struct argument *key)
{
    const struct key_size unknown = {.bytes = map_used_bytes(map), .is_unknown = true};
    if (!map_take_guess(map)) {
        return unknown;
    }
    struct page_waiter nobody_waits = {0};
    struct page_waiter *before = map_set_waiter(map, &nobody_waits);
    struct key_size size = {.is_string = true};
    struct map_value value;
    if (key->size <= MAP_KEY_BYTES_MAX && map_look(map, database, key->bytes, key->size, &value)) {
        size = (struct key_size){.bytes = value.size,
                                 .items_count = value.has_nodes ? 0 : value.size / 2,
                                 .is_string = !map_type_is_collection(value.type)};
        if (size.is_string) {
            size.bytes = string_size(&value);
        } else if (value.has_nodes) {
            const struct tree_home home = {
                .calls = &MAP_NODE_CALLS, .map = map, .database = database, .is_read_only = true};
            struct collection it;
            collection_open(&it, &home, (enum collection_type)value.type,
                            &(struct collection_value){true, value.bytes, value.size});
            size.bytes = it.items.bytes;
            size.items_count = it.items.count;
            collection_close(&it);
        }
    }
    (void)map_set_waiter(map, before);
    return nobody_waits.has_missed ? unknown : size;
}

/* If all that its keys hold is copied or changed. */
static uint64_t cost_of_keys(const struct guess *guess, const struct command_call *call)
{
    const struct command *command = call->command;
    /* COPY and MOVE, and removals that answer no elements, hold no copies of single items. */
    const bool changes_nodes =
        (command->flags & COMMAND_TAKES_TURNS) != 0 && command_may_be_large(guess->map) &&
        ((command->flags & COMMAND_COLLECTION) == 0 ||
         ((command->flags & COMMAND_COPIES) == 0 && (command->key_use & KEY_ACCESS) == 0));
    const bool has_no_scores =
        command->group == GROUP_SET || (command->flags & COMMAND_READS_BY_PATTERN) != 0;
    const uint64_t item_bytes = changes_nodes   ? RANGE_BYTES
                                : has_no_scores ? ARGUMENT_BYTES
                                                : 2 * ARGUMENT_BYTES;
    uint64_t cost = 0;
    for (uint32_t i = 0;
         cost < ANY_COST && (i = command_next_key(call->command, call->arguments, call->count, i)) != 0;) {
        const struct key_size size = size_of_key(guess->map, call->database, &call->arguments[i]);
        const uint64_t of_key = size.is_unknown ? size.bytes * COST_PER_STORED_BYTE
                                : size.is_string
                                    ? size.bytes
                                    : size.bytes * COPIES_OF_BYTES + size.items_count * item_bytes;
        cost = command->cost == COST_INTERSECTION ? max_u64(cost, of_key) : cost + of_key;
    }
    return min_u64(cost, ANY_COST);
}

/* It begins with counts that are close to their limits, so that it is refused if it would do much. */
static uint64_t cost_by_trial(const struct guess *guess, const struct command_call *call)
{
    const struct command_items begin = {.looked_at =
                                            ITEMS_LOOKED_AT_MAX - ITEM_LOOKUP_WEIGHT * TRIAL_ITEMS_MAX,
                                        .bytes = ITEMS_BYTES_MAX - TRIAL_BYTES_MAX,
                                        .written = ITEMS_WRITTEN_MAX - TRIAL_ITEMS_MAX,
                                        .removed = ITEMS_REMOVED_MAX - TRIAL_ITEMS_MAX};
    struct command_context context = {
        .command = call->command,
        .arguments = call->arguments,
        .arguments_count = call->count,
        .reply = &(struct reply){.protocol = 2},
        .database = call->database,
        .map = guess->map,
        .log_time_ms = map_get_meta(guess->map)->log_time_ms,
        .items = begin,
        .write.passes_import = true,
        .trial.is_on = true,
        .trial.counts_change = true,
    };
    struct page_waiter nobody_waits = {0};
    struct page_waiter *before = map_set_waiter(guess->map, &nobody_waits);
    command_run(&context);
    (void)map_set_waiter(guess->map, before);
    const struct command_items *end = &context.items;
    return context.refusal != NULL || nobody_waits.has_missed
               ? ANY_COST
               : (end->bytes - begin.bytes) * COPIES_OF_BYTES +
                     (1 + end->written - begin.written + end->removed - begin.removed) * CHANGED_ITEM_BYTES;
}

/* It waits for items, so no trial tells what it will find. Elements are taken to be of their mean size. */
static uint64_t cost_of_pop(const struct guess *guess, const struct command_call *call)
{
    struct blocking_pop pop;
    uint64_t most = 0;
    if (call->command->group == GROUP_STREAM) {
        return 0; /* it has a fixed limit: delivery_limit.h */
    }
    if (blocking_pop_read(&pop, call->command, call->arguments, call->count) != NULL || pop.count <= 1) {
        return 0;
    }
    for (uint32_t i = 0; i < pop.keys_count; i++) {
        const struct key_size size = size_of_key(guess->map, call->database, &pop.keys[i]);
        const uint64_t count = min_u64(pop.count, size.items_count);
        const uint64_t changed =
            pop.type == MAP_VALUE_SORTED_SET ? min_u64(count * CHANGED_ITEM_BYTES / 3, 3 * size.bytes) : 0;
        const uint64_t cost = count == 0 ? 0 : count * (size.bytes / size.items_count) + changed;
        most = cost > most ? cost : most;
    }
    return most;
}

static uint64_t bytes_of_arguments(const struct command_call *call)
{
    uint64_t bytes = 0;
    for (uint32_t i = 1; i < call->count; i++) {
        bytes += call->arguments[i].size;
    }
    return bytes;
}

static uint64_t largest_item(const struct guess *guess)
{
    return max_u64(MAP_VALUE_BYTES_MAX, min_u64(map_large_nodes_bytes(guess->map), PIECES_BYTES_MAX));
}

/* Beyond its arguments, for a command that names its elements, or takes one. */
static uint64_t cost_of_named(const struct guess *guess, const struct command_call *call)
{
    const bool moves = call->command->cost == COST_MOVE;
    const uint64_t per_item = call->command->cost == COST_FIELDS ? largest_item(guess) : CHANGED_ITEM_BYTES;
    const uint64_t cost = moves ? largest_item(guess) : (call->count - 1) * per_item;
    return guess->cost + cost <= guess->bytes_max / 4
               ? cost
               : min_u64(cost, cost_of_keys(guess, call) + guess->moved + (moves ? guess->added : 0));
}

/* Its payload may be compressed. In a stream, any number of entries may also share a long field. */
static uint64_t cost_of_restore(const struct command_call *call)
{
    const struct argument *payload = &call->arguments[call->count > 3 ? 3 : 0];
    const bool is_string = payload->size == 0 || payload->bytes[0] == 0;
    const uint64_t copies = !is_string && rdb_type_is_stream(payload->bytes[0]) ? payload->size : 1;
    return is_string ? 2 * call->command->value_bytes(call->arguments, call->count)
                     : min_u64(min_u64(payload->size * copies, ANY_COST) * UNPACKED_PER_BYTE, ANY_COST);
}

/* The same for one that may come to any number of them. */
static uint64_t cost_of_any_number(struct guess *guess, const struct command_call *call)
{
    const bool copies = (call->command->flags & COMMAND_COPIES) != 0;
    const uint64_t from_others = guess->moved + (copies ? guess->added : 0);
    if (call->command->cost == COST_PAYLOAD) {
        guess->moved += cost_of_restore(call);
        return cost_of_restore(call);
    }
    uint64_t cost = cost_of_keys(guess, call);
    if ((call->command->flags & COMMAND_READS_BY_PATTERN) != 0) {
        cost = call->count > 4 ? ANY_COST : cost; /* BY and GET come to other keys */
    }
    const bool can_try =
        guess->may_try && (call->command->flags & COMMAND_COLLECTION) != 0; /* COPY of a string would write */
    if (cost > guess->bytes_max / MOVED_PARTS && can_try && guess->moved == 0) {
        cost = min_u64(cost, cost_by_trial(guess, call));
    }
    guess->moved += copies ? cost : 0;
    return cost + from_others;
}

/* It may answer or move an element that it does not name. */
static bool takes_item(const struct command *command)
{
    return (command->flags & COMMAND_COLLECTION) != 0 && command->cost != COST_TRIM &&
           ((command->flags & (COMMAND_TAKES_TURNS | COMMAND_BLOCKS)) != 0 || command->cost == COST_MOVE ||
            command->cost == COST_FIELDS);
}

static void add_large_item(struct guess *guess, const struct command_call *call)
{
    if (guess->large < guess->large_max && takes_item(call->command)) {
        const uint64_t bytes = guess->is_once ? cost_of_keys(guess, call) + guess->moved
                                              : write_cost_taken_item(guess->map, call);
        guess->large = min_u64(guess->large + min_u64(bytes, PIECES_BYTES_MAX), guess->large_max);
    }
}

/* Under ONCE. With a count or a list of fields, it may answer the same element again and again. */
static uint64_t cost_of_kept_reply(const struct guess *guess, const struct command_call *call)
{
    const bool may_repeat = (call->command->flags & COMMAND_COLLECTION) != 0 && call->count > 2;
    return cost_of_keys(guess, call) + guess->moved + (may_repeat ? COMMAND_REPLY_BYTES_MAX : 0);
}

/* What XREADGROUP and XAUTOCLAIM deliver would be lost with the reply. */
static void add_deliveries(struct guess *guess, const struct command_call *call)
{
    if (guess->has_reply_limit && call->command->cost == COST_DELIVERY) {
        guess->cost +=
            min_u64(cost_of_keys(guess, call) + guess->moved + guess->added, COMMAND_REPLY_BYTES_MAX);
    }
}

static void add_command(struct guess *guess, const struct command_call *call)
{
    const uint64_t flags = call->command->flags;
    const uint64_t own = bytes_of_arguments(call) + call->count * (uint64_t)ARGUMENT_BYTES / 2;
    uint8_t pair[2];
    guess->is_once = guess->is_once || call->command->cost == COST_ONCE;
    if ((flags & COMMAND_WRITE) == 0) {
        guess->cost += guess->is_once ? cost_of_kept_reply(guess, call) : 0;
        return;
    }
    guess->cost += own;
    add_large_item(guess, call);
    add_deliveries(guess, call);
    if (call->command->cost == COST_DENSE) {
        guess->cost += MADE_VALUE_BYTES;
        guess->moved = guess->moved < MADE_VALUE_BYTES ? MADE_VALUE_BYTES : guess->moved;
    } else if (command_swaps(call, pair)) {
        guess->moved = ANY_COST;
    } else if (guess->is_pop &&
               call->command->cost == COST_MOVE) { /* a guess that is too high would refuse it */
        guess->cost += write_cost_taken_item(guess->map, call);
    } else if ((flags & COMMAND_BLOCKS) != 0 && call->command->cost != COST_MOVE) {
        guess->cost += cost_of_pop(guess, call);
    } else if (command_cost_has_any_items(call)) {
        guess->cost += cost_of_any_number(guess, call);
    } else if ((flags & COMMAND_COLLECTION) != 0) {
        guess->cost += own + cost_of_named(guess, call);
        guess->added += own * COPIES_OF_BYTES;
    } else if (call->command->cost == COST_RENAME) {
        guess->moved += cost_of_keys(guess, call);
    } else if ((flags & COMMAND_COPIES) != 0) {
        const uint64_t made = min_u64(cost_of_keys(guess, call) + guess->moved, PIECES_BYTES_MAX);
        guess->cost += made;
        guess->moved = max_u64(guess->moved, made);
    } else if ((flags & COMMAND_TELLS_VALUE) != 0) {
        guess->cost += map_large_nodes_bytes(guess->map) > MAP_VALUE_BYTES_MAX
                           ? write_cost_taken_item(guess->map, call)
                           : 0;
    } else if (call->command->value_bytes != NULL) {
        guess->moved = max_u64(guess->moved, call->command->value_bytes(call->arguments, call->count));
    }
    guess->moved = min_u64(guess->moved, ANY_COST);
}

struct write_cost write_cost_guess(struct map *map, const struct command_call *call, uint64_t pending_bytes,
                                   uint64_t bytes_max, bool may_try)
{
    struct guess guess = {.map = map,
                          .is_pop = call->command->opcode == COMMAND_OPCODE_POP,
                          .may_try = may_try,
                          .bytes_max = bytes_max,
                          .added = pending_bytes * COPIES_OF_BYTES};
    if (!transaction_is(call->command)) {
        add_command(&guess, call);
    } else {
        struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
        const bool may_copy_much = (uint64_t)walk.left * MAP_VALUE_BYTES_MAX > bytes_max;
        if (!guess.is_pop) {
            guess.large_max = map_large_nodes_bytes(map);
            guess.has_reply_limit = true;
        }
        while (guess.cost <= bytes_max && transaction_walk_next(&walk)) {
            add_command(&guess, &walk.call);
        }
        transaction_end_walk(&walk);
        if (may_copy_much && guess.cost <= bytes_max) {
            guess.cost += transaction_copied_bytes(map, call->arguments, call->count);
        }
    }
    if (feeds_exist(map) && !guess.is_pop) { /* that changes one key or two */
        guess.cost += feeds_added_bytes(map, call) * COPIES_IN_FEED;
    }
    return (struct write_cost){.may_exceed = guess.cost + guess.large * COPIES_OF_LARGE_ITEM > bytes_max,
                               .moves_much = guess.moved > bytes_max / MOVED_PARTS};
}

uint64_t write_cost_taken_item(struct map *map, const struct command_call *call)
{
    const bool tells_value = (call->command->flags & COMMAND_TELLS_VALUE) != 0;
    const uint32_t at = tells_value || takes_item(call->command)
                            ? command_first_key(call->command, call->arguments, call->count)
                            : 0;
    const struct key_size size =
        at == 0 ? (struct key_size){0} : size_of_key(map, call->database, &call->arguments[at]);
    return size.is_string && tells_value             ? size.bytes
           : size.is_string || size.items_count == 0 ? 0
                                                     : size.bytes / size.items_count;
}
