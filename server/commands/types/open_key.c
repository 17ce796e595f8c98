/* open_key.c: see open_key.h. Sizes of pieces decide the form of trees, so they are part of the rules. */
#include "open_key.h"

#include "allocate.h"
#include "command_text.h"
#include "field_times.h"
#include "item_limits.h"
#include "key_access.h"
#include "map_node_record.h"
#include "map_pages.h"
#include "request_memory.h"
#include "storage_hash.h"
#include "stream.h"

#include <stdlib.h>

enum {
    PIECE_ITEMS = 4096,           /* between two pauses */
    PIECE_BYTES = 4 << 20,        /* ... of a range that is removed */
    FEW_ITEMS = 4,                /* are put one by one */
    SORTED_ITEM_WORK_BYTES = 256, /* in map_work_bytes(): of one among many that are put */
};

/* ---- from and to the key's record ---- */

static void begin(struct open_key *open, struct command_context *context, const struct argument *key,
                  enum collection_type type, const struct collection_value *value)
{
    open->context = context;
    open->key = key;
    open->expiry_ms = 0;
    open->home = (struct tree_home){
        .calls = &MAP_NODE_CALLS,
        .map = context->map,
        .database = context->database,
        .hash_seed = map_get_meta(context->map)->hash_seed,
        .sizes = collection_sizes(map_node_bytes(context->map)),
        .now_ms = key_expired_until_ms(context),
        .is_read_only = context->trial.is_on,
        .large_node_bytes = &context->items.large_node_bytes,
    };
    map_begin_lookups(context->map);
    open->it = (struct collection){.type = type}; /* the linter takes `open` for const, as its `home` is */
    collection_open(&open->it, &open->home, type, value);
    open->stored_tree = open->last_tree = open->it.nodes.id;
}

void open_key_begin_new(struct open_key *open, struct command_context *context, const struct argument *key,
                        enum collection_type type)
{
    begin(open, context, key, type, NULL);
}

void open_key_begin_found(struct open_key *open, struct command_context *context, const struct argument *key,
                          const struct map_value *value)
{
    struct collection_value found = {value->has_nodes, value->bytes, value->size};
    assert(map_type_is_collection(value->type));
    /* A write changes the map, which the leaf is borrowed from. One that is too large is damaged. */
    if (!found.has_nodes && (context->command->flags & COMMAND_WRITE) != 0) {
        found.size = found.size <= sizeof open->leaf ? found.size : 0;
        found.bytes = memcpy(open->leaf, found.bytes, found.size);
    }
    begin(open, context, key, (enum collection_type)value->type, &found);
    open->expiry_ms = key_own_expiry(value);
}

bool open_key_begin(struct open_key *open, struct command_context *context, const struct argument *key,
                    enum collection_type type)
{
    struct map_value value;
    if (!key_find(context, key, &value)) {
        open_key_begin_new(open, context, key, type);
    } else if (value.type == (enum map_value_type)type) {
        open_key_begin_found(open, context, key, &value);
    } else {
        context->refusal = ERROR_WRONG_TYPE;
        return false;
    }
    return true;
}

/* The map sees that a tree has died when its record goes. This is for one that has never had a record. */
static void follow_tree(struct open_key *open)
{
    const struct map_tree before = open->last_tree, none = {0};
    open->last_tree = open->it.nodes.id;
    if (!map_tree_is_same(before, open->last_tree) && !map_tree_is_same(before, open->stored_tree) &&
        !map_tree_is_same(before, none)) {
        map_drop_tree(open->home.map, open->home.database, before);
    }
}

/* False: nothing is to be stored. */
static bool make_record(struct open_key *open, struct map_value *record)
{
    struct command_context *context = open->context;
    context->trial.would_change = context->trial.is_on;
    if (context->trial.is_on || collection_is_damaged(&open->it)) {
        return false;
    }
    assert(context->refusal == NULL && context->database == open->home.database);
    follow_tree(open);
    open->stored_tree = open->last_tree;
    const struct collection_value value = collection_value(&open->it);
    *record = (struct map_value){.type = (enum map_value_type)open->it.type,
                                 .has_nodes = value.has_nodes,
                                 .expiry_ms = open->expiry_ms,
                                 .bytes = value.bytes,
                                 .size = value.size};
    return true;
}

void open_key_save(struct open_key *open)
{
    struct map_value record;
    if (make_record(open, &record)) {
        (void)(record.size == 0 ? key_delete(open->context, open->key)
                                : key_store_value(open->context, open->key, record));
    }
}

bool open_key_save_quietly(struct open_key *open, struct map_version version)
{
    struct map_value record;
    if (!make_record(open, &record)) {
        return false;
    }
    record.version = version;
    key_store_quietly(open->context, open->key, &record);
    return true;
}

void open_key_save_as(struct open_key *open, const char *event)
{
    if (!key_events_are_on(open->context)) {
        open_key_save(open);
    } else if (open_key_count(open) == 0) {
        key_events_add(open->context, key_event_class_of(VALUE_TYPES[open->it.type].event_letter), event,
                       open->key);
        open_key_save(open);
    } else {
        open_key_save(open); /* `new` comes first */
        key_events_add(open->context, key_event_class_of(VALUE_TYPES[open->it.type].event_letter), event,
                       open->key);
    }
}

void open_key_end(struct open_key *open)
{
    if (open->context->trial.is_on) {
        open->context->trial.would_change =
            open->context->trial.would_change || collection_is_damaged(&open->it);
    } else if (collection_is_damaged(&open->it)) {
        map_report_damage(open->home.map, open->home.database, open->key->bytes, open->key->size);
    } else {
        assert(map_tree_is_same(open->it.nodes.id, open->stored_tree)); /* what was changed was saved */
    }
    collection_close(&open->it);
}

/* ---- long work ---- */

/* Or if the draft has grown too large. The command ends as a trial does that has met a change. */
static void stop_if_abandoned(struct open_key *open)
{
    struct command_context *context = open->context;
    const bool is_abandoned = context->pause.is_abandoned != NULL && *context->pause.is_abandoned;
    if (is_abandoned || (context->memory != NULL && map_draft_is_on(context->map) &&
                         context->refusal == NULL && !request_memory_take(context, 0))) {
        context->trial.is_on = true;
        context->refusal = is_abandoned ? ERROR_ABANDONED : context->refusal;
        (void)tree_nodes_damaged(&open->it.nodes);
    }
}

void open_key_maybe_pause(struct open_key *open)
{
    follow_tree(open);
    if (open->context->pause.maybe != NULL) {
        map_add_work(open->home.map, open->it.nodes.small.size); /* the map sees only the work with nodes */
        open->context->pause.maybe(open->context->pause.context);
        stop_if_abandoned(open);
    }
}

bool open_key_has_room(struct open_key *open, uint64_t count)
{
    if (count > UINT32_MAX - open_key_count(open)) {
        open->context->refusal = "ERR the collection is full: 4294967295 elements are possible";
    }
    return open->context->refusal == NULL;
}

static size_t piece_of(uint64_t left)
{
    return left < PIECE_ITEMS ? (size_t)left : PIECE_ITEMS;
}

void open_key_insert(struct open_key *open, uint64_t position, const struct item *items, size_t count)
{
    stop_if_abandoned(open); /* the pause may have been that of another key */
    for (size_t done = 0; done < count && !collection_is_damaged(&open->it); done += PIECE_ITEMS) {
        collection_insert(&open->it, position + done, items + done, piece_of(count - done));
        open_key_maybe_pause(open);
    }
}

/* The numbers of the items, in groups by the first bits of their hashes, each in the order in which they
 * came. So those of one leaf are close to each other. The caller frees them. */
static uint32_t *order_by_hash(const struct open_key *open, const struct item *items, size_t count)
{
    enum { BITS = 12 };
    size_t begins[(1 << BITS) + 1] = {0};
    uint16_t *groups = allocate(count * sizeof *groups);
    uint32_t *order = allocate(count * sizeof *order);
    for (size_t i = 0; i < count; i++) {
        const uint64_t hash = storage_hash_key(open->home.hash_seed, items[i].a.bytes, items[i].a.size);
        groups[i] = (uint16_t)(hash >> (64 - BITS));
        begins[groups[i] + 1]++;
    }
    for (size_t group = 0; group < 1 << BITS; group++) {
        begins[group + 1] += begins[group];
    }
    for (size_t i = 0; i < count; i++) {
        order[begins[groups[i]]++] = (uint32_t)i;
    }
    free(groups);
    return order;
}

/* Pieces of these change different leaves, so that no leaf is written again and again. The caller frees
 * them. */
static struct item *group_by_hash(const struct open_key *open, const struct item *items, size_t count)
{
    uint32_t *order = order_by_hash(open, items, count);
    struct item *grouped = allocate(count * sizeof *grouped);
    for (size_t i = 0; i < count; i++) {
        grouped[i] = items[order[i]];
    }
    free(order);
    return grouped;
}

uint64_t open_key_add(struct open_key *open, const struct item *items, size_t count)
{
    uint64_t added = 0;
    if (open->it.type == COLLECTION_LIST) {
        open_key_insert(open, open_key_count(open), items, count);
        return count;
    }
    if (count <= FEW_ITEMS) {
        for (size_t i = 0; i < count; i++) {
            added += collection_put(&open->it, &items[i]) ? 1 : 0;
            follow_tree(open);
        }
        return added;
    }
    struct item *grouped =
        count > PIECE_ITEMS && open->it.type != COLLECTION_STREAM ? group_by_hash(open, items, count) : NULL;
    for (size_t done = 0; done < count; done += PIECE_ITEMS) {
        const struct item *piece = (grouped != NULL ? grouped : items) + done;
        added += collection_put_many(&open->it, piece, piece_of(count - done));
        map_add_work(open->home.map, piece_of(count - done) * SORTED_ITEM_WORK_BYTES);
        open_key_maybe_pause(open);
    }
    free(grouped);
    return added;
}

/* Returns the bytes of a range. *count is lowered to where they are more than `bytes_max`. */
static uint64_t measure(struct open_key *open, uint64_t first, uint64_t *count, uint64_t bytes_max)
{
    struct collection_walk walk;
    struct item item;
    uint64_t passed = 0, bytes = 0;
    collection_walk_begin(&walk, &open->it, first, false);
    collection_walk_expect(&walk, *count);
    for (; passed < *count && bytes <= bytes_max && collection_walk_next(&walk, &item); passed++) {
        bytes += item.a.size + item.b.size;
    }
    *count = passed;
    return bytes;
}

bool open_key_may_remove_bytes(struct open_key *open, uint64_t first, uint64_t count, uint64_t *bytes)
{
    if (open->it.items.bytes <= ITEMS_REMOVED_BYTES_MAX || count <= FEW_ITEMS) {
        return true;
    }
    while (count > 0 && items_may_remove_bytes(open->context, *bytes) && !collection_is_damaged(&open->it)) {
        uint64_t piece = piece_of(count);
        *bytes += measure(open, first, &piece, PIECE_BYTES);
        first += piece;
        count -= piece;
        open_key_maybe_pause(open);
    }
    return items_may_remove_bytes(open->context, *bytes);
}

void open_key_remove_in_pieces(struct open_key *open, uint64_t first, uint64_t count)
{
    while (count > 0 && !collection_is_damaged(&open->it)) {
        const uint64_t half = open_key_count(open) / 2; /* with more, it would be made anew */
        uint64_t piece = half == 0 ? 1 : piece_of(count < half ? count : half);
        if (piece > FEW_ITEMS && open->it.items.bytes > PIECE_BYTES) {
            (void)measure(open, first, &piece, PIECE_BYTES);
        }
        collection_remove_range(&open->it, first, piece);
        count -= piece;
        open_key_maybe_pause(open);
    }
}

/* Is it less work to make the collection anew of what stays? *bytes: of that. */
static bool is_made_anew(struct open_key *open, uint64_t first, uint64_t count, uint64_t *bytes)
{
    enum { STAYING_MAX = ITEMS_WRITTEN_MAX / 2 };
    const uint64_t all = open_key_count(open), staying = all - count;
    if (count <= staying || staying > STAYING_MAX) {
        return false;
    }
    *bytes = measure(open, 0, &(uint64_t){first}, ITEMS_BYTES_MAX) +
             measure(open, first + count, &(uint64_t){staying - first}, ITEMS_BYTES_MAX);
    return *bytes <= ITEMS_BYTES_MAX;
}

bool open_key_remove_range(struct open_key *open, uint64_t first, uint64_t count)
{
    struct command_context *context = open->context;
    uint64_t bytes = 0;
    if (is_made_anew(open, first, count, &bytes)) {
        if (!items_may_write(context, open_key_count(open) - count) || !items_may_read(context, bytes) ||
            !items_may_keep(context, open_key_count(open) - count,
                            2 * bytes)) { /* the copies, and the new tree */
            return false;
        }
        collection_remove_range(&open->it, first, count);
        follow_tree(open);
        return true;
    }
    const bool are_neighbours = open->it.type == COLLECTION_LIST || open->it.type == COLLECTION_STREAM;
    if (!items_may_remove(context, are_neighbours ? count / ITEMS_OF_LIST_PER_REMOVED : count) ||
        !open_key_may_remove_bytes(open, first, count, &(uint64_t){0})) {
        return false;
    }
    open_key_remove_in_pieces(open, first, count);
    return true;
}

/* A read that has missed a page runs again. Until then its lookups go on, to find what else is missing. */
static bool find(struct open_key *open, struct argument member, struct item *found)
{
    if (collection_is_damaged(&open->it) && map_gathers_pages(open->home.map)) {
        open->it.nodes.is_damaged = false;
    }
    return collection_find(&open->it, member, found);
}

bool open_key_look_up(struct open_key *open, struct argument member, struct item *found)
{
    return items_may_look_up(open->context, 1) && find(open, member, found);
}

bool open_key_look_up_all(struct open_key *open, struct item *items, size_t count)
{
    enum { ITEMS_AHEAD = 8 }; /* in that order they are spread all over the memory */
    if (!items_may_look_up(open->context, count)) {
        return false;
    }
    uint32_t *order = count > PIECE_ITEMS ? order_by_hash(open, items, count) : NULL;
    for (size_t i = 0; i < count && items_may_go_on(open->context); i++) {
        struct item *item = &items[order != NULL ? order[i] : i], found;
        if (order != NULL && i + ITEMS_AHEAD < count) {
            __builtin_prefetch(&items[order[i + ITEMS_AHEAD]]);
            __builtin_prefetch(items[order[i + ITEMS_AHEAD / 2]].a.bytes);
        }
        item->b = find(open, item->a, &found) ? found.b : (struct argument){0};
    }
    free(order);
    return open->context->refusal == NULL;
}

bool open_key_may_walk(struct open_key *open, uint64_t count)
{
    return items_may_look_at(open->context, count + open->it.due_count);
}

bool open_key_gather(struct open_key *open, uint64_t first, uint64_t count, bool backwards,
                     struct item_list *list)
{
    struct collection_walk walk;
    struct item item;
    if (count == 0 || !open_key_may_walk(open, count)) {
        return count == 0;
    }
    collection_walk_begin(&walk, &open->it, first, backwards);
    collection_walk_expect(&walk, count);
    for (; count > 0 && collection_walk_next(&walk, &item); count--) {
        const size_t bytes = item.a.size + item.b.size;
        if (!items_may_read(open->context, bytes) || !items_may_keep(open->context, 1, bytes)) {
            return false;
        }
        item_list_add(list, &item);
    }
    return true;
}

/* ---- whole keys ---- */

/* SORT and GEORADIUS store by an option. */
static const char *store_event(const struct command *command, enum collection_type type)
{
    return (command->flags & COMMAND_MAY_STORE) == 0 ? command->name
           : type == COLLECTION_LIST                 ? "sortstore"
                                                     : "georadiusstore";
}

bool open_key_replace(struct command_context *context, const struct argument *key, enum collection_type type,
                      const struct item *items, size_t count, uint64_t *stored)
{
    struct open_key open;
    if (!items_may_write(context, count)) {
        return false;
    }
    open_key_begin_new(&open, context, key, type);
    *stored = open_key_add(&open, items, count);
    if (*stored == 0) {
        open_key_save(&open);
    } else {
        open_key_save_as(&open, store_event(context->command, type));
    }
    open_key_end(&open);
    return true;
}

static bool copy_tree(struct command_context *context, const struct argument *from,
                      const struct map_value *value, uint8_t database, const struct argument *to)
{
    struct open_key source, copy;
    struct item_list list = {0};
    open_key_begin_found(&source, context, from, value);
    const uint64_t count = open_key_count(&source);
    const bool copies = items_may_write(context, count) && open_key_gather(&source, 0, count, false, &list);
    if (copies) {
        const struct item *items = item_list_finish(&list);
        context->database = database;
        open_key_begin_new(&copy, context, to, source.it.type);
        copy.expiry_ms = source.expiry_ms;
        (void)open_key_add(&copy, items, list.count);
        for (size_t i = 0; i < list.count && collection_has_times(&source.it); i++) {
            field_times_set(&copy.it, items[i].a, field_times_get(&source.it, items[i].a));
            open_key_maybe_pause(&copy);
        }
        if (source.it.root_has_head) {
            stream_copy_head(&source.it, &copy.it);
        }
        open_key_save(&copy);
        open_key_end(&copy);
    }
    open_key_end(&source);
    item_list_deinit(&list);
    return copies && context->refusal == NULL; /* it may have been abandoned in a pause */
}

bool open_key_copy(struct command_context *context, const struct argument *from,
                   const struct map_value *value, uint8_t database, const struct argument *to)
{
    const uint8_t own_database = context->database;
    bool copies = true;
    if (value->has_nodes) {
        copies = copy_tree(context, from, value, database, to);
    } else {
        context->database = database;
        key_store_value(context, to, *value);
    }
    context->database = own_database;
    return copies;
}
