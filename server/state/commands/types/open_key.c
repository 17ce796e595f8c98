/* open_key.c: see open_key.h. Sizes of pieces decide the form of trees, so they are part of the rules. */
#include "open_key.h"

#include "allocate.h"
#include "collection_bulk.h"
#include "command_text.h"
#include "field_times.h"
#include "item_limits.h"
#include "key_access.h"
#include "map_node_record.h"
#include "map_pages.h"
#include "minimum.h"
#include "prefetch.h"
#include "request_memory.h"
#include "storage_hash.h"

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
    key_make_home(context, &open->home);
    open->it = (struct collection){.type = type}; /* the linter takes `open` for const, as its `home` is */
    collection_open(&open->it, &open->home, type, value);
    open->stored_tree = open->last_tree = open->it.nodes.id;
}

void open_key_begin_new(struct open_key *open, struct command_context *context, const struct argument *key,
                        enum collection_type type)
{
    begin(open, context, key, type, NULL);
}

inline void open_key_begin_found(struct open_key *open, struct command_context *context,
                                 const struct argument *key, const struct map_value *value)
{
    struct collection_value found = {value->has_nodes, value->bytes, value->size};
    assert(map_type_is_collection(value->type));
    /* The leaf must outlive a change of the map, and a release. One that is too large is damaged. */
    if (!found.has_nodes &&
        ((context->command->flags & COMMAND_WRITE) != 0 || map_copies_bytes(context->map) > 0)) {
        found.size = found.size <= sizeof open->leaf ? found.size : 0;
        found.bytes = memcpy(open->leaf, found.bytes, found.size);
    }
    begin(open, context, key, (enum collection_type)value->type, &found);
    open->expiry_ms = key_own_expiry(value);
}

bool open_key_begin(struct open_key *open, struct command_context *context, const struct argument *key,
                    enum collection_type type)
{
    const uint64_t mark = map_mark(context->map);
    struct map_value value;
    if (!key_find(context, key, &value)) {
        open_key_begin_new(open, context, key, type);
    } else if (value.type == (enum map_value_type)type) {
        open_key_begin_found(open, context, key, &value);
        map_release(context->map, mark);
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

/* The command has run out of memory or time, and all its changes are thrown away. */
static bool is_dropped(const struct command_context *context)
{
    return map_task_is_stopped(context->map) || (context->refusal != NULL && map_draft_is_on(context->map));
}

/* False: nothing is to be stored. */
static bool make_record(struct open_key *open, struct map_value *record)
{
    struct command_context *context = open->context;
    command_end_as(context, open->home.is_read_only ? COMMAND_WOULD_CHANGE : COMMAND_DONE);
    if (is_dropped(context) || !tree_nodes_may_change(&open->it.nodes)) {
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
        key_events_add(open->context, key_event_class_of(value_type(open->it.type)->event_letter), event,
                       open->key);
        open_key_save(open);
    } else {
        open_key_save(open); /* `new` comes first */
        key_events_add(open->context, key_event_class_of(value_type(open->it.type)->event_letter), event,
                       open->key);
    }
}

void open_key_end(struct open_key *open)
{
    if (open->home.is_read_only) { /* if it is damaged, the write will say so */
        command_end_as(open->context, collection_is_usable(&open->it) ? COMMAND_DONE : COMMAND_WOULD_CHANGE);
    } else if (collection_is_damaged(&open->it)) {
        map_report_damage(open->home.map, open->home.database, open->key->bytes, open->key->size);
    } else {
        assert(map_tree_is_same(open->it.nodes.id, open->stored_tree) || !collection_is_usable(&open->it) ||
               is_dropped(open->context)); /* what was changed was saved */
    }
    collection_close(&open->it);
}

/* ---- long work ---- */

void open_key_maybe_pause(struct open_key *open)
{
    struct command_context *context = open->context;
    follow_tree(open);
    map_add_work(context->map, open->it.nodes.small.size); /* the map sees only the work with nodes */
    if (!map_yield(context->map)) {
        context->refusal = ERROR_ABANDONED;
        (void)tree_nodes_stop(&open->it.nodes);
    } else if (map_draft_is_on(context->map) && !request_memory_take(context, 0)) {
        (void)tree_nodes_stop(&open->it.nodes);
    }
}

bool open_key_has_room(struct open_key *open, uint64_t count)
{
    if (count > UINT32_MAX - open_key_count(open)) {
        open->context->refusal = "ERR the collection is full: 4294967295 elements are possible";
    }
    return open->context->refusal == NULL;
}

bool open_key_are_many(const struct map *map, uint64_t count)
{
    enum { TEST_BYTES_PER_ITEM = 8 }; /* so many members with scores never fit into one node */
    const uint32_t test_bytes = map_node_bytes(map);
    return count > (test_bytes != 0 ? test_bytes / TEST_BYTES_PER_ITEM : PIECE_ITEMS) &&
           command_may_be_large(map);
}

static size_t piece_of(uint64_t left)
{
    return left < PIECE_ITEMS ? (size_t)left : PIECE_ITEMS;
}

void open_key_insert(struct open_key *open, uint64_t position, const struct item *items, size_t count)
{
    for (size_t done = 0; done < count && collection_is_usable(&open->it); done += PIECE_ITEMS) {
        collection_insert(&open->it, position + done, items + done, piece_of(count - done));
        open_key_maybe_pause(open);
    }
}

/* The numbers of the items, in groups by the first bits of their hashes, each in the order in which they
 * came. So those of one leaf are close to each other. The caller frees them. */
static uint32_t *order_by_hash(const struct open_key *open, const struct item *items, size_t count)
{
    enum { BITS = 12, AHEAD = 16 };
    size_t begins[(1 << BITS) + 1] = {0};
    uint16_t *groups = allocate(count * sizeof *groups);
    uint32_t *order = allocate(count * sizeof *order);
    for (size_t i = 0; i < count; i++) {
        prefetch_line(items[min_u64(i + AHEAD, count - 1)].a.bytes);
        const uint64_t hash = storage_hash_key(open->home.hash_seed, items[i].a.bytes, items[i].a.size);
        groups[i] = (uint16_t)(hash >> (64 - BITS));
        begins[groups[i] + 1]++;
        (void)pace_note(open->home.pace, PACE_STEP + items[i].a.size);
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

/* The items that a piece of `order` names. Such pieces change different leaves, so that no leaf is written
 * again and again. */
static const struct item *pick(const struct item *items, const uint32_t *order, size_t count,
                               struct item *room)
{
    for (size_t i = 0; i < count; i++) {
        room[i] = items[order[i]];
    }
    for (size_t i = 0; i < count; i++) {
        prefetch_line(room[i].a.bytes);
    }
    return room;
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
    uint32_t *order =
        count > PIECE_ITEMS && open->it.type != COLLECTION_STREAM ? order_by_hash(open, items, count) : NULL;
    struct item *room = order == NULL ? NULL : allocate(PIECE_ITEMS * sizeof *room);
    for (size_t done = 0; done < count && collection_is_usable(&open->it); done += PIECE_ITEMS) {
        const struct item *piece =
            order == NULL ? items + done : pick(items, order + done, piece_of(count - done), room);
        added += collection_put_many(&open->it, piece, piece_of(count - done));
        map_add_work(open->home.map, piece_of(count - done) * SORTED_ITEM_WORK_BYTES);
        open_key_maybe_pause(open);
    }
    free(room);
    free(order);
    return added;
}

/* `order`: NULL if they are taken as they come. */
static void fill_order(struct open_key *open, enum collection_order which, const struct item *items,
                       const uint32_t *order, size_t count)
{
    struct item *room = allocate(PIECE_ITEMS * sizeof *room);
    for (size_t done = 0; done < count && collection_is_usable(&open->it); done += PIECE_ITEMS) {
        const size_t size = piece_of(count - done);
        collection_fill(&open->it, which,
                        order == NULL ? items + done : pick(items, order + done, size, room), size);
        map_add_work(open->home.map, size * SORTED_ITEM_WORK_BYTES);
        open_key_maybe_pause(open);
    }
    free(room);
}

uint64_t open_key_fill(struct open_key *open, const struct item *items, size_t count)
{
    if (open->it.type != COLLECTION_SORTED_SET || !open_key_are_many(open->home.map, count)) {
        return open_key_add(open, items, count);
    }
    uint32_t *order = order_by_hash(open, items, count);
    fill_order(open, COLLECTION_ITEMS, items, NULL, count);
    fill_order(open, COLLECTION_MEMBERS, items, order, count);
    free(order);
    return count;
}

/* Returns the bytes of a range. *count is lowered to where they are more than `bytes_max`. */
static uint64_t measure(struct open_key *open, uint64_t first, uint64_t *count, uint64_t bytes_max)
{
    struct collection_walk walk;
    struct item item;
    uint64_t passed = 0, bytes = 0;
    collection_walk_begin(&walk, &open->it, first, false);
    collection_walk_pass(&walk, *count);
    for (; passed < *count && bytes <= bytes_max && collection_walk_next(&walk, &item); passed++) {
        bytes += item.a.size + item.b.size;
        (void)pace_note(open->home.pace, PACE_STEP);
    }
    *count = passed;
    return bytes;
}

bool open_key_may_remove_bytes(struct open_key *open, uint64_t first, uint64_t count, uint64_t *bytes)
{
    if (open->it.items.bytes <= ITEMS_REMOVED_BYTES_MAX || count <= FEW_ITEMS ||
        !items_are_limited(open->context)) {
        return true;
    }
    while (count > 0 && items_may_remove_bytes(open->context, *bytes) && collection_is_usable(&open->it)) {
        uint64_t piece = piece_of(count);
        *bytes += measure(open, first, &piece, PIECE_BYTES);
        first += piece;
        count -= piece;
        open_key_maybe_pause(open);
    }
    return items_may_remove_bytes(open->context, *bytes);
}

/* Of two members with their scores. */
static int compare_scored(const struct item *left, const struct item *right)
{
    const int order = argument_compare(left->b, right->b);
    return order != 0 ? order : argument_compare(left->a, right->a);
}

static bool is_between(void *context, const struct item *item)
{
    const struct item *ends = context;
    return compare_scored(item, &ends[0]) >= 0 && compare_scored(item, &ends[1]) <= 0;
}

static bool is_among_next(void *context, const struct item *item)
{
    uint64_t *left = context;
    (void)item;
    return *left > 0 && (*left)-- > 0;
}

/* The members of a large range are in nearly all leaves of their order. So it passes each leaf once. */
static void sift_sorted_set(struct open_key *open, uint64_t first, uint64_t count)
{
    struct collection *it = &open->it;
    struct item_list ends = {0};
    struct collection_walk walk;
    struct item item;
    for (uint64_t i = 0; i < 2; i++) {
        collection_walk_begin(&walk, it, first + i * (count - 1), false);
        item_list_add(&ends, collection_walk_next(&walk, &item) ? &item : &(struct item){0});
    }
    struct item *bounds = item_list_finish(&ends);
    for (uint64_t at = 0; at < it->members.count; open_key_maybe_pause(open)) {
        at = collection_sift(it, COLLECTION_MEMBERS, at, is_between, bounds);
    }
    while (count > 0 && collection_sift(it, COLLECTION_ITEMS, first, is_among_next, &count) != UINT64_MAX) {
        open_key_maybe_pause(open);
    }
    item_list_deinit(&ends);
}

void open_key_remove_in_pieces(struct open_key *open, uint64_t first, uint64_t count)
{
    enum { SIFTED_PART = 32 };
    if (open->it.type == COLLECTION_SORTED_SET && count > open_key_count(open) / SIFTED_PART &&
        open_key_are_many(open->home.map, count)) {
        sift_sorted_set(open, first, count);
        return;
    }
    while (count > 0 && collection_is_usable(&open->it)) {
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
    if (count <= staying || staying > STAYING_MAX || (staying > 0 && open->it.nodes.has_large_items)) {
        return false;
    }
    *bytes = measure(open, 0, &(uint64_t){first}, ITEMS_BYTES_MAX) +
             measure(open, first + count, &(uint64_t){staying - first}, ITEMS_BYTES_MAX);
    return *bytes <= ITEMS_BYTES_MAX;
}

/* collection_remove_range() does the same without pauses. */
static void make_anew(struct open_key *open, uint64_t first, uint64_t count)
{
    const uint64_t all = open_key_count(open);
    struct item_list list = {0};
    struct collection_walk walk;
    struct item item;
    for (uint64_t i = 0; i < all - count && pace_note(open->home.pace, PACE_STEP); i++) {
        if (i == 0 || i == first) {
            collection_walk_begin(&walk, &open->it, i == first ? first + count : 0, false);
        }
        if (collection_walk_next(&walk, &item)) {
            item_list_add(&list, &item);
        }
    }
    collection_remove_range(&open->it, 0, all);
    follow_tree(open);
    (void)open_key_fill(open, item_list_finish(&list), list.count);
    item_list_deinit(&list);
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
        if (open_key_are_many(context->map, open_key_count(open) - count)) {
            make_anew(open, first, count);
        } else {
            collection_remove_range(&open->it, first, count);
        }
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
    if (open->it.nodes.state == TREE_STOPPED && map_gathers_pages(open->home.map)) {
        open->it.nodes.state = TREE_USABLE;
    }
    return collection_find(&open->it, member, found);
}

bool open_key_look_up(struct open_key *open, struct argument member, struct item *found)
{
    return items_may_look_up(open->context, 1) && find(open, member, found);
}

/* Copies of compressed leaves must not pile up. Beyond a limit, a value has a size but no bytes. */
static struct argument find_value(struct open_key *open, struct argument member)
{
    struct map *map = open->home.map;
    const uint64_t mark = map_mark(map), before = map_copies_bytes(map);
    struct item found;
    const bool is_there = find(open, member, &found);
    if (map_copies_bytes(map) > before && (before > PIECE_BYTES || map_node_bytes(map) != 0)) {
        map_release(map, mark);
        return (struct argument){NULL, is_there ? 1 : 0};
    }
    return is_there ? found.b : (struct argument){0};
}

bool open_key_need_value(struct open_key *open, struct item *item)
{
    if (item->b.bytes != NULL || item->b.size == 0) {
        return map_need_again(open->home.map, item->b.bytes, item->b.size);
    }
    const uint64_t counted = open->context->items.large_node_bytes; /* all members must count alike */
    const bool is_there = find(open, item->a, item);
    open->context->items.large_node_bytes = counted;
    return is_there;
}

bool open_key_look_up_all(struct open_key *open, struct item *items, size_t count)
{
    enum { ITEMS_AHEAD = 8 }; /* in that order they are spread all over the memory */
    if (!items_may_look_up(open->context, count)) {
        return false;
    }
    uint32_t *order = count > PIECE_ITEMS ? order_by_hash(open, items, count) : NULL;
    for (size_t i = 0;
         i < count && items_may_go_on(open->context) && items_may_work(open->context, PACE_LOOKUP); i++) {
        struct item *item = &items[order != NULL ? order[i] : i];
        if (order != NULL && i + ITEMS_AHEAD < count) {
            prefetch_line(&items[order[i + ITEMS_AHEAD]]);
            prefetch_line(items[order[i + ITEMS_AHEAD / 2]].a.bytes);
        }
        item->b = find_value(open, item->a);
    }
    free(order);
    return open->context->refusal == NULL;
}

bool open_key_may_walk(struct open_key *open, uint64_t count)
{
    return items_may_look_at(open->context, count + open->it.due_count);
}

bool open_key_keep(struct open_key *open, const struct item *item, struct item_list *list)
{
    const struct pieces a =
        open_key_bytes(open, open->it.type == COLLECTION_LIST ? item->a : (struct argument){0});
    const struct pieces b = open_key_bytes(open, item->b);
    const struct pieces *large = a.home != NULL ? &a : b.home != NULL ? &b : NULL;
    struct byte_buffer room = {0};
    struct item whole = *item;
    if (!items_may_keep(open->context, 1,
                        item->a.size + item->b.size + (large != NULL ? 2 * large->size : 0)) ||
        (large != NULL && !items_may_read(open->context, large->size))) {
        return false;
    }
    if (large != NULL) {
        *(large == &a ? &whole.a : &whole.b) = pieces_join(large, &room);
    }
    list->pace = open->home.pace;
    item_list_add(list, &whole);
    byte_buffer_deinit(&room);
    return true;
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
    if (count > PIECE_ITEMS && open->context->memory != NULL) {
        item_list_expect(list, count, open->it.items.bytes / open->it.items.count,
                         open->context->memory->bytes_max);
    }
    collection_walk_pass(&walk, count);
    for (; count > 0 && collection_walk_next(&walk, &item); count--) {
        if (!items_may_read(open->context, item.a.size + item.b.size) || !open_key_keep(open, &item, list)) {
            return false;
        }
    }
    return true;
}
