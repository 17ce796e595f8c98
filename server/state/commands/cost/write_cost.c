/* write_cost.c: see write_cost.h. One walk over the commands of a write looks up each key once at most.
 *
 * A write takes its arguments, and a copy of what it changes: of a string all of it or one piece, of a
 * collection some leaves for each element. Most commands name their elements. Others may come to any number
 * of them, as LTRIM and SUNIONSTORE do (COMMAND_TAKES_TURNS). If their keys are large, a dry run tells more:
 * a command counts what it will do before its first change (item_limits.h).
 *
 * A pop may come to an element of megabytes. It counts with the mean size of the key's elements; if that is
 * too low, the transaction's replies still have their limit. Those that ONCE keeps have none. So there it
 * counts as the largest value, as long as the map has so many bytes of large elements.
 */
#include "write_cost.h"

#include "blocking_pop.h"
#include "bloom_filter.h"
#include "command_categories.h"
#include "commands_databases.h"
#include "feeds.h"
#include "import_row.h"
#include "item_limits.h"
#include "json_cost.h"
#include "map_pace.h"
#include "map_sizes.h"
#include "minimum.h"
#include "open_key.h"
#include "open_string.h"
#include "rdb_value.h"
#include "transaction_walk.h"

enum {
    ARGUMENT_WORK = 16,
    COLD_KEY_WORK = 32 * 1024,
    UNTRIED_WORK_MAX = 4 << 20, /* a quarter of what a command may scan in documents */
    LARGE_ITEM_BYTES = 64 * 1024,
    PAYLOAD_AT = 3, /* in RESTORE */

    SMALL_VALUE_BYTES = 2048, /* larger ones have pages of their own */
    COPIED_PER_ITEM = 512,
    COPIED_PER_FILTER_ITEM = BLOOM_CHANGED_BYTES_MAX / 10, /* few filters have over 100 hashes */
    COLD_KEY_COPIED = ENTRY_COPIED_BYTES_MAX / 16,

    ARGUMENT_BYTES = 128,      /* beside its own: its place in a table, or in a leaf */
    CHANGED_ITEM_BYTES = 2048, /* a member of a sorted set that moves changes three leaves */
    COPIES_OF_BYTES = 4, /* a sorted set has its members twice, and a command may hold them twice more */
    COST_PER_STORED_BYTE = 64, /* with elements of one or two bytes */
    UNPACKED_PER_BYTE = 256,
    TEXT_PER_BYTE = 12,
    RANGE_BYTES = 8,              /* LREM notes where its matches are */
    MADE_VALUE_BYTES = 16 * 1024, /* a dense HyperLogLog */
    DRY_RUN_ITEMS_MAX = 4096,     /* a dry run that comes to more ends at once */
    DRY_RUN_BYTES_MAX = 1024 * 1024,
    COPIES_OF_LARGE_ITEM = 2, /* in the reply, whose buffer grows by doubling */
    COPIES_IN_FEED = 2,       /* its leaves may be half empty */
    MOVED_PARTS = 16,         /* of the limit: less than that may move without notice */

    ITEM_PAGES_BYTES = 4 * 4096, /* two leaves, and their neighbours */
    PAGES_PER_MEMORY = ITEM_PAGES_BYTES / CHANGED_ITEM_BYTES,
};

#define ANY_COST (UINT64_C(1) << 40) /* beyond every limit; sums of it do not overflow */

/* ---- keys ---- */

struct key_size {
    uint64_t bytes;        /* of a string, or of all items */
    uint64_t record_bytes; /* the part of these that a change of the key's record copies */
    uint64_t items_count;
    bool is_string, is_cold;
};

/* What the keys of one command hold. */
struct keys {
    struct key_size first;
    uint64_t largest;
    uint64_t work;   /* to copy its sources */
    uint64_t memory; /* if all is copied or changed */
    uint64_t popped; /* the most that it takes of one, if it is a blocking pop of several items */
};

struct guess {
    struct write_cost cost;
    struct map *map;
    const struct write_budget *budget;
    uint64_t added;            /* what earlier commands may have added to any value */
    uint64_t moved;            /* ... or given to any key */
    uint64_t large, large_max; /* bytes of large elements: that commands may come to, and that there are */
    uint64_t copied_items;     /* the leaves of collections, which count for one entry at most */
    uint64_t worst_work;       /* in documents */
    bool has_reply_limit;      /* a transaction, whose replies are dropped if they are too large */
    bool is_pop;               /* a blocking one, which cannot be tried first */
    bool shares_scans;         /* a transaction, whose JSON writes have one limit */
    bool is_once;              /* all nodes make the replies */
    bool copies_often;         /* so many commands that the strings which they copy may exceed the budget */
    bool has_keys;             /* `keys` are those of the command that is next */
    struct keys keys;
};

static struct key_size size_of_key(struct map *map, uint8_t database, const struct argument *key)
{
    if (!map_take_guess(map)) {
        return (struct key_size){.is_cold = true};
    }
    struct map_task task = {0}, *before = map_set_task(map, &task);
    struct key_size size = {.is_string = true};
    struct map_value value;
    if (key->size <= MAP_KEY_BYTES_MAX && map_look(map, database, key->bytes, key->size, &value)) {
        size = (struct key_size){value.size, value.size, value.has_nodes ? 0 : value.size / 2,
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
    (void)map_set_task(map, before);
    return task.stop == TASK_GOES_ON ? size : (struct key_size){.is_cold = true};
}

/* COPY and MOVE, and removals that answer no elements, hold no copies of single items. */
static uint64_t memory_per_item(const struct command *command)
{
    const bool changes_nodes =
        (command->flags & COMMAND_TAKES_TURNS) != 0 &&
        ((command->flags & COMMAND_COLLECTION) == 0 ||
         ((command->flags & COMMAND_COPIES) == 0 && (command->key_use & KEY_ACCESS) == 0));
    const bool has_no_scores =
        command->group == GROUP_SET || (command->flags & COMMAND_READS_BY_PATTERN) != 0;
    return changes_nodes ? RANGE_BYTES : has_no_scores ? ARGUMENT_BYTES : 2 * ARGUMENT_BYTES;
}

/* Elements are taken to be of their mean size. */
static uint64_t memory_of_pop(const struct blocking_pop *pop, struct key_size size)
{
    const uint64_t count = pop->count > 1 ? min_u64(pop->count, size.items_count) : 0;
    const uint64_t changed =
        pop->type == MAP_VALUE_SORTED_SET ? min_u64(count * CHANGED_ITEM_BYTES / 3, 3 * size.bytes) : 0;
    return count == 0 ? 0 : count * (size.bytes / size.items_count) + changed;
}

static struct keys look_up_keys(struct map *map, const struct command_call *call)
{
    const struct command *command = call->command;
    const bool intersects = command->cost == COST_INTERSECTION;
    struct keys keys = {0};
    struct blocking_pop pop;
    if ((command->flags & COMMAND_BLOCKS) == 0 || command->group == GROUP_STREAM ||
        blocking_pop_read(&pop, command, call->arguments, call->count) != NULL) {
        pop = (struct blocking_pop){0};
    }
    uint64_t count = 0, least = 0;
    for (uint32_t i = 0; (i = command_next_key(command, call->arguments, call->count, i)) != 0; count++) {
        const struct key_size size = size_of_key(map, call->database, &call->arguments[i]);
        /* A short string or a small collection is copied as a whole, which takes next to no time. */
        const uint64_t whole =
            (command->flags & COMMAND_COLLECTION) == 0 ? min_u64(size.record_bytes, size.bytes) : 0;
        const uint64_t work = size.is_cold ? COLD_KEY_WORK : size.bytes - whole;
        const uint64_t memory =
            size.is_cold     ? map_used_bytes(map) * COST_PER_STORED_BYTE
            : size.is_string ? size.bytes
                             : size.bytes * COPIES_OF_BYTES + size.items_count * memory_per_item(command);
        keys.first = count == 0 ? size : keys.first;
        keys.largest = max_u64(keys.largest, size.is_cold ? COLD_KEY_COPIED : size.bytes);
        least = count <= 1 ? work
                           : min_u64(least, work); /* an intersection looks up what its smallest source has */
        keys.work = intersects ? least * count : keys.work + work;
        keys.memory = min_u64(intersects ? max_u64(keys.memory, memory) : keys.memory + memory, ANY_COST);
        keys.popped = max_u64(keys.popped, memory_of_pop(&pop, size));
    }
    return keys;
}

static const struct keys *keys_of(struct guess *guess, const struct command_call *call)
{
    if (!guess->has_keys) {
        guess->keys = look_up_keys(guess->map, call);
        guess->has_keys = true;
    }
    return &guess->keys;
}

/* It may come to many more elements than it names. */
static bool has_any_items(const struct command_call *call)
{
    return (call->command->flags & COMMAND_TAKES_TURNS) != 0 && call->count > 2 &&
           (call->command->cost != COST_TRIM ||
            (call->arguments[2].size > 0 && call->arguments[2].bytes[0] >= 'A'));
}

/* It may answer or move an element that it does not name. */
static bool takes_item(const struct command *command)
{
    return (command->flags & COMMAND_COLLECTION) != 0 && command->cost != COST_TRIM &&
           ((command->flags & (COMMAND_TAKES_TURNS | COMMAND_BLOCKS)) != 0 || command->cost == COST_MOVE ||
            command->cost == COST_FIELDS);
}

/* For a pop and its like: the mean size of its first key's elements. For GETDEL and its like: that of the
 * string. 0 for a cold key. */
static uint64_t taken_item(struct guess *guess, const struct command_call *call)
{
    const struct key_size size = keys_of(guess, call)->first;
    return size.is_string          ? ((call->command->flags & COMMAND_TELLS_VALUE) != 0 ? size.bytes : 0)
           : size.items_count == 0 ? 0
                                   : size.bytes / size.items_count;
}

/* ---- work ---- */

/* A pop of a few bytes answers or moves a whole element. A pipeline of them must not all be in flight. */
static uint64_t large_item_taken(struct guess *guess, const struct command_call *call)
{
    const struct command *command = call->command;
    const bool tells_value = (command->flags & COMMAND_TELLS_VALUE) != 0;
    /* Any number of these may answer the same one. */
    const bool may_repeat = tells_value || command->cost == COST_DELIVERY || command->cost == COST_FIELDS;
    const bool may_have_one =
        (tells_value || takes_item(command)) &&
        map_large_nodes_bytes(guess->map) > (may_repeat ? LARGE_ITEM_BYTES : MAP_VALUE_BYTES_MAX);
    const uint64_t bytes = may_have_one ? taken_item(guess, call) : 0;
    return bytes < LARGE_ITEM_BYTES ? 0 : bytes;
}

static void add_work(struct guess *guess, const struct command_call *call)
{
    const uint64_t flags = call->command->flags, copies = COMMAND_COPIES | COMMAND_TAKES_TURNS;
    guess->cost.work += (flags & COMMAND_COLLECTION) != 0 ? (uint64_t)call->count * ARGUMENT_WORK : 0;
    if (call->command->cost == COST_PAYLOAD && call->count > PAYLOAD_AT) {
        const struct argument *payload = &call->arguments[PAYLOAD_AT];
        guess->cost.work += payload->size > 0 && payload->bytes[0] != 0 ? payload->size : 0; /* 0: a string */
    } else if ((flags & copies) == copies) {
        guess->cost.work += keys_of(guess, call)->work;
    } else {
        const uint64_t bytes = large_item_taken(guess, call);
        guess->cost.work += bytes;
        guess->cost.reply += bytes;
    }
}

/* ---- what it copies ---- */

/* An EXPIRE copies the key's record: a short string, or one that older rules have stored whole. If the map
 * has few large values, all of them fit into one entry, and nothing is looked up. */
static uint64_t copied_string(struct guess *guess, const struct command_call *call, uint64_t made)
{
    uint64_t bytes = min_u64(made, STRING_WHOLE_BYTES_MAX);
    const uint64_t all_large = map_large_values_bytes(guess->map);
    if (guess->copies_often || all_large > ENTRY_COPIED_BYTES_MAX) {
        const struct key_size size = keys_of(guess, call)->first;
        bytes = max_u64(bytes, size.is_cold ? COLD_KEY_COPIED : size.record_bytes);
        guess->cost.memory += !guess->copies_often ? 0
                              : size.is_cold       ? min_u64(all_large, MAP_VALUE_BYTES_MAX)
                                                   : bytes;
    }
    return call->command->cost == COST_PAYLOAD ? max_u64(bytes, made) : bytes;
}

static void add_copied(struct guess *guess, const struct command_call *call)
{
    const struct command *command = call->command;
    struct write_cost *cost = &guess->cost;
    uint64_t made = command->value_bytes != NULL ? command->value_bytes(call->arguments, call->count) : 0;
    if (!command_has_keys(command)) {
        made =
            command->cost == COST_UPLOAD || command_swaps(call, (uint8_t[2]){0}) ? ENTRY_COPIED_BYTES_MAX : 0;
        cost->copied += command->cost == COST_UPLOAD ? made : 0;
    } else if ((command->flags & COMMAND_COPIES) != 0) {
        made = max_u64(keys_of(guess, call)->largest, cost->largest);
        cost->copied += min_u64(made, MAP_VALUE_BYTES_MAX);
        cost->copies_count++;
    } else if ((command->flags & COMMAND_COLLECTION) != 0) {
        guess->copied_items += (uint64_t)(call->count - 2) *
                               (command->cost == COST_FILTER ? COPIED_PER_FILTER_ITEM : COPIED_PER_ITEM);
    } else if (!command_only_replaces(command, call->count)) {
        const uint64_t bytes = copied_string(guess, call, made);
        cost->copied += bytes > SMALL_VALUE_BYTES || guess->has_reply_limit ? bytes : SMALL_VALUE_BYTES;
    }
    cost->largest = max_u64(cost->largest, made);
}

/* ---- memory ---- */

/* It begins with counts that are close to their limits, so that it is refused if it would do much. */
static uint64_t memory_by_dry_run(struct map *map, const struct command_call *call)
{
    const struct command_items begin = {.looked_at =
                                            ITEMS_LOOKED_AT_MAX - ITEM_LOOKUP_WEIGHT * DRY_RUN_ITEMS_MAX,
                                        .bytes = ITEMS_BYTES_MAX - DRY_RUN_BYTES_MAX,
                                        .written = ITEMS_WRITTEN_MAX - DRY_RUN_ITEMS_MAX,
                                        .removed = ITEMS_REMOVED_MAX - DRY_RUN_ITEMS_MAX};
    struct command_context context = command_call_context(
        COMMAND_AS_ESTIMATE, call, &(struct reply){.protocol = 2}, map, map_get_meta(map)->log_time_ms);
    context.items = begin;
    struct map_task task = {0}, *before = map_set_task(map, &task);
    command_run(&context);
    (void)map_set_task(map, before);
    const struct command_items *end = &context.items;
    return context.refusal != NULL || task.stop != TASK_GOES_ON
               ? ANY_COST
               : (end->bytes - begin.bytes) * COPIES_OF_BYTES +
                     (1 + end->written - begin.written + end->removed - begin.removed) * CHANGED_ITEM_BYTES;
}

/* Beyond its arguments, for a command that names its elements, or takes one. */
static uint64_t memory_of_named(struct guess *guess, const struct command_call *call)
{
    const bool moves = call->command->cost == COST_MOVE;
    const uint64_t per_item =
        moves || call->command->cost == COST_FIELDS
            ? max_u64(MAP_VALUE_BYTES_MAX, min_u64(map_large_nodes_bytes(guess->map), PIECES_BYTES_MAX))
            : CHANGED_ITEM_BYTES;
    const uint64_t bytes = moves ? per_item : (call->count - 1) * per_item;
    return guess->cost.memory + bytes <= guess->budget->bytes_max / 4
               ? bytes
               : min_u64(bytes, keys_of(guess, call)->memory + guess->moved + (moves ? guess->added : 0));
}

/* Its payload may be compressed. In a stream, any number of entries may also share a long field. In a
 * JSON document, a float of two bytes may become over twenty digits. */
static uint64_t memory_of_restore(const struct command_call *call)
{
    const struct argument *payload = &call->arguments[call->count > PAYLOAD_AT ? PAYLOAD_AT : 0];
    const bool is_string = payload->size == 0 || payload->bytes[0] == 0;
    const uint64_t copies = is_string                                 ? 1
                            : rdb_type_is_stream(payload->bytes[0])   ? payload->size
                            : payload->bytes[0] == RDB_FORM_OF_MODULE ? TEXT_PER_BYTE
                                                                      : 1;
    return is_string ? 2 * call->command->value_bytes(call->arguments, call->count)
                     : min_u64(min_u64(payload->size * copies, ANY_COST) * UNPACKED_PER_BYTE, ANY_COST);
}

/* Beyond its arguments, for a command that may come to any number of elements. */
static uint64_t memory_of_any_number(struct guess *guess, const struct command_call *call)
{
    const uint64_t flags = call->command->flags;
    const bool copies = (flags & COMMAND_COPIES) != 0;
    const uint64_t from_others = guess->moved + (copies ? guess->added : 0);
    if (call->command->cost == COST_PAYLOAD) {
        guess->moved += memory_of_restore(call);
        return memory_of_restore(call);
    }
    const bool has_patterns =
        (flags & COMMAND_READS_BY_PATTERN) != 0 && call->count > 4; /* BY and GET come to other keys */
    uint64_t bytes = has_patterns ? ANY_COST : keys_of(guess, call)->memory;
    if (bytes > guess->budget->bytes_max / MOVED_PARTS && guess->budget->may_dry_run && guess->moved == 0 &&
        (flags & COMMAND_COLLECTION) != 0) { /* COPY of a string would write */
        bytes = min_u64(bytes, memory_by_dry_run(guess->map, call));
    }
    guess->moved += copies ? bytes : 0;
    return bytes + from_others;
}

/* Under ONCE. With a count or a list of fields, a read may answer the same element again and again. */
static uint64_t memory_of_kept_read(struct guess *guess, const struct command_call *call)
{
    const bool may_repeat = (call->command->flags & COMMAND_COLLECTION) != 0 && call->count > 2;
    return keys_of(guess, call)->memory + guess->moved + (may_repeat ? COMMAND_REPLY_BYTES_MAX : 0);
}

/* Of a write in a transaction. What XREADGROUP and XAUTOCLAIM deliver would be lost with the reply. */
static void add_memory_of_reply(struct guess *guess, const struct command_call *call)
{
    if (guess->large < guess->large_max && takes_item(call->command)) {
        const uint64_t bytes =
            guess->is_once ? keys_of(guess, call)->memory + guess->moved : taken_item(guess, call);
        guess->large = min_u64(guess->large + min_u64(bytes, PIECES_BYTES_MAX), guess->large_max);
    }
    if (call->command->cost == COST_DELIVERY) {
        guess->cost.memory +=
            min_u64(keys_of(guess, call)->memory + guess->moved + guess->added,
                    COMMAND_REPLY_BYTES_MAX + guess->budget->bytes_max / ITEMS_MEMORY_PARTS);
    }
}

static void add_memory(struct guess *guess, const struct command_call *call)
{
    const struct command *command = call->command;
    uint64_t *memory = &guess->cost.memory, own = call->count * (uint64_t)ARGUMENT_BYTES / 2;
    for (uint32_t i = 1; i < call->count; i++) {
        own += call->arguments[i].size;
    }
    *memory += own;
    if (guess->has_reply_limit) {
        add_memory_of_reply(guess, call);
    }
    if (command->cost == COST_DENSE) {
        *memory += MADE_VALUE_BYTES;
        guess->moved = max_u64(guess->moved, MADE_VALUE_BYTES);
    } else if (command->cost == COST_FILTER) { /* its present size says nothing: any item may make it grow */
        const uint64_t changed =
            own + min_u64((uint64_t)(call->count - 2) * BLOOM_CHANGED_BYTES_MAX, PIECES_BYTES_MAX);
        *memory += changed;
        guess->added += changed;
    } else if (command_swaps(call, (uint8_t[2]){0})) {
        guess->moved = ANY_COST;
    } else if (guess->is_pop && command->cost == COST_MOVE) { /* a guess that is too high would refuse it */
        *memory += taken_item(guess, call);
    } else if ((command->flags & COMMAND_BLOCKS) != 0 && command->cost != COST_MOVE) {
        /* It waits for items, so no dry run tells what it will find. Streams have delivery_limit.h. */
        *memory +=
            command->group == GROUP_STREAM || command->keys_count_at == 0 ? 0 : keys_of(guess, call)->popped;
    } else if (has_any_items(call)) {
        *memory += memory_of_any_number(guess, call);
    } else if ((command->flags & COMMAND_COLLECTION) != 0) {
        *memory += own + memory_of_named(guess, call);
        guess->added += own * COPIES_OF_BYTES;
    } else if (command->cost == COST_RENAME) {
        guess->moved += keys_of(guess, call)->memory;
    } else if ((command->flags & COMMAND_COPIES) != 0) {
        const uint64_t made =
            min_u64(keys_of(guess, call)->memory + guess->moved + guess->added, PIECES_BYTES_MAX);
        *memory += made;
        guess->moved = max_u64(guess->moved, made);
    } else if ((command->flags & COMMAND_TELLS_VALUE) != 0) {
        *memory += map_large_nodes_bytes(guess->map) > MAP_VALUE_BYTES_MAX ? taken_item(guess, call) : 0;
    } else if (command->value_bytes != NULL) {
        guess->moved = max_u64(guess->moved, command->value_bytes(call->arguments, call->count));
    }
    guess->added += (command->flags & (COMMAND_COLLECTION | COMMAND_COPIES)) == 0 ? own : 0; /* as SET */
    guess->moved = min_u64(guess->moved, ANY_COST);
}

/* ---- documents ---- */

static void add_documents(struct guess *guess, const struct command_call *call)
{
    const uint64_t pending = guess->added / COPIES_OF_BYTES + guess->moved;
    for (uint32_t i = 0; (i = command_next_key(call->command, call->arguments, call->count, i)) != 0;) {
        const bool needs_size = json_cost_needs_size(call, i);
        const struct key_size size =
            needs_size ? size_of_key(guess->map, call->database, &call->arguments[i]) : (struct key_size){0};
        const uint64_t unknown = !needs_size ? 0 : size.is_cold ? ANY_COST : pending;
        const struct json_cost likely = json_cost_guess(call, i, size.is_cold ? COLD_KEY_WORK : size.bytes);
        const struct json_cost most =
            unknown == 0 || guess->budget == NULL ? likely : json_cost_guess(call, i, size.bytes + unknown);
        guess->cost.work += likely.work;
        guess->worst_work +=
            max_u64(most.worst_work + (guess->shares_scans ? most.worst_scan : 0), likely.work);
        guess->copied_items += likely.copied;
        guess->cost.memory += most.memory;
        guess->moved = min_u64(guess->moved + most.growth, ANY_COST);
    }
    guess->added += command_call_size(call) * COPIES_OF_BYTES;
    guess->cost.memory += call->count * (uint64_t)ARGUMENT_WORK;
}

/* ---- the walk ---- */

static void add_command(struct guess *guess, const struct command_call *call)
{
    guess->has_keys = false;
    guess->is_once = guess->is_once || call->command->cost == COST_ONCE;
    if ((call->command->flags & COMMAND_WRITE) == 0) {
        guess->cost.memory += guess->is_once && guess->budget != NULL ? memory_of_kept_read(guess, call) : 0;
        return;
    }
    if (call->command->cost == COST_DOCUMENT) {
        add_documents(guess, call);
        return;
    }
    add_work(guess, call);
    add_copied(guess, call);
    if (guess->budget != NULL) {
        add_memory(guess, call);
    }
}

static void add_transaction(struct guess *guess, const struct command_call *call)
{
    const uint64_t bytes_max = guess->budget != NULL ? guess->budget->bytes_max : UINT64_MAX;
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    guess->is_pop = call->command->opcode == COMMAND_OPCODE_POP;
    guess->has_reply_limit = !guess->is_pop;
    guess->shares_scans = command_has_newer_json(guess->map) && !import_row_follows(guess->map);
    guess->cost.largest = command_call_size(call); /* it may copy what it has brought */
    guess->large_max = guess->budget != NULL ? map_large_nodes_bytes(guess->map) : 0;
    guess->copies_often = (uint64_t)walk.left * MAP_VALUE_BYTES_MAX > bytes_max;
    while (guess->cost.memory <= bytes_max && transaction_walk_next(&walk)) {
        add_command(guess, &walk.call);
    }
    transaction_end_walk(&walk);
    guess->cost.memory += guess->large * COPIES_OF_LARGE_ITEM;
}

struct write_cost write_cost_guess(struct map *map, const struct command_call *call,
                                   const struct write_budget *budget)
{
    struct guess guess = {
        .map = map, .budget = budget, .added = budget != NULL ? budget->pending_bytes * COPIES_OF_BYTES : 0};
    (transaction_is(call->command) ? add_transaction : add_command)(&guess, call);
    const uint64_t fed = feeds_exist(map) ? feeds_added_bytes(map, call) : 0;
    guess.cost.copied += min_u64(guess.copied_items, ENTRY_COPIED_BYTES_MAX) + fed;
    guess.cost.memory +=
        guess.is_pop || budget == NULL ? 0 : fed * COPIES_IN_FEED; /* a pop changes one key or two */
    guess.cost.moves_much = budget != NULL && guess.moved > budget->bytes_max / MOVED_PARTS;
    guess.cost.may_fail_late = budget != NULL && guess.worst_work > UNTRIED_WORK_MAX;
    return guess.cost;
}

/* ---- pages ---- */

static uint64_t pages_of_named(const struct command_call *call)
{
    const struct command *command = call->command;
    if ((command->flags & COMMAND_BLOCKS) != 0) { /* it takes from one of its keys */
        return KEY_PAGES_BYTES;
    }
    uint64_t keys = command->opcode == COMMAND_OPCODE_PURGE   ? COMMAND_PURGE_KEYS_MAX
                    : command->opcode == COMMAND_OPCODE_EVICT ? call->count
                                                              : 0;
    for (uint32_t i = 0; (i = command_next_key(command, call->arguments, call->count, i)) != 0;) {
        keys++;
    }
    const uint64_t items = (command->flags & COMMAND_COLLECTION) != 0 ? call->count - 1 : 0;
    return command->cost == COST_UPLOAD ? ANY_COST : keys * KEY_PAGES_BYTES + items * ITEM_PAGES_BYTES;
}

static uint64_t pages_of_range(struct map *map, const struct command_call *call, enum range_guess ranges)
{
    const struct command *command = call->command;
    const struct keys keys = look_up_keys(map, call);
    if ((command->flags & COMMAND_BLOCKS) != 0) { /* only the members of a sorted set are scattered */
        return command->group == GROUP_SORTED_SET ? keys.popped * PAGES_PER_MEMORY : 0;
    }
    const bool is_tried = ranges == RANGES_TRIED && keys.memory > ITEM_PAGES_BYTES && has_any_items(call) &&
                          (command->flags & COMMAND_COLLECTION) != 0;
    return is_tried ? min_u64(keys.memory, memory_by_dry_run(map, call) * PAGES_PER_MEMORY) : keys.memory;
}

uint64_t write_cost_guess_pages(struct map *map, const struct command_call *call, enum range_guess ranges)
{
    uint64_t bytes = 0;
    FOR_EACH_COMMAND (walk, call) {
        const struct command_call *one = &walk.call;
        if ((one->command->flags & COMMAND_WRITE) != 0) {
            const bool has_range = has_any_items(one) || one->command->cost == COST_DOCUMENT;
            bytes += pages_of_named(one) +
                     (has_range && ranges != RANGES_IGNORED ? pages_of_range(map, one, ranges) : 0);
        }
    }
    return bytes;
}

/* ---- replies ---- */

static struct reply_cost reply_of_key(const struct map *map, const struct command_call *call,
                                      struct key_size size)
{
    const uint64_t flags = call->command->flags;
    if (size.is_cold || (call->command->key_use & KEY_ACCESS) == 0) {
        return (struct reply_cost){.most = size.is_cold ? ANY_COST : 0};
    }
    if (size.is_string) {
        const bool is_whole =
            call->command->group == GROUP_STRING && (call->count == 2 || call->command->last_key < 0);
        return (struct reply_cost){.least = is_whole ? size.bytes : 0, .most = size.bytes};
    }
    const uint64_t whole = size.bytes + size.items_count * ARGUMENT_WORK;
    if ((flags & COMMAND_FAST) == 0 || size.items_count == 0) {
        return (struct reply_cost){.most = whole};
    }
    const uint64_t item = size.bytes / size.items_count + map_large_nodes_bytes(map);
    return (struct reply_cost){.most = min_u64(whole, call->count * item)};
}

struct reply_cost write_cost_guess_reply(struct map *map, const struct command_call *call)
{
    struct reply_cost sum = {0};
    FOR_EACH_COMMAND (walk, call) {
        const struct command_call *one = &walk.call;
        const uint64_t flags = one->command->flags;
        if ((flags & (COMMAND_READ | COMMAND_TELLS_VALUE)) == 0) {
            continue;
        }
        sum.most += command_has_keys(one->command) || (flags & COMMAND_FAST) != 0 ? 0 : ANY_COST;
        for (uint32_t i = 0; (i = command_next_key(one->command, one->arguments, one->count, i)) != 0;) {
            const struct reply_cost key =
                reply_of_key(map, one, size_of_key(map, one->database, &one->arguments[i]));
            sum = (struct reply_cost){sum.least + key.least, min_u64(sum.most + key.most, ANY_COST)};
        }
    }
    return sum;
}
