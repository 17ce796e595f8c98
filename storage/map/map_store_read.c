/* map_store_read.c: lookups and cursors in the map's environment; see map_store.h.
 *
 * Each has its pages checked before LMDB touches them, if page_checks_begin() says so. LMDB finds a large
 * value without a look at its pages, so these are checked afterwards.
 */
#include "map_store.h"

#include "lmdb_environment.h"
#include "lmdb_page.h"
#include "prefetch.h"
#include "storage_bytes.h"
#include "storage_error.h"

enum {
    LARGE_VALUE_BYTES = 32 * 1024, /* its pages are always checked, which is quick beside its checksum */
    KEYS_PER_LEAF_AHEAD = 32,      /* a walk reads ahead about as far as it has come */
};

static void map_store_break_key(struct map_store *store, const uint8_t *name, size_t name_size,
                                const char *what)
{
    map_store_break(store, "%s: the key with hash %016llx %s. " STORAGE_DAMAGED_ADVICE, store->directory,
                    (unsigned long long)map_name_hash(0, name, name_size), what);
}

/* ---- pages ---- */

/* How much of a stored value is read. */
static size_t bytes_needed(const uint8_t *name, const MDB_val *stored, enum map_store_check check)
{
    const size_t key = map_name_is_long(name) ? MAP_LONG_KEY_HEAD_BYTES + MAP_KEY_BYTES_MAX : 0;
    const size_t small = MAP_RECORD_HEAD_BYTES + key + MAP_STORE_SMALL_VALUE_BYTES;
    return check == MAP_STORE_CHECK_ALL || stored->mv_size < small ? stored->mv_size : small;
}

static bool need_bytes(struct map_store *store, bool is_checked, const void *bytes, size_t size)
{
    return size == 0 || (!is_checked && size < LARGE_VALUE_BYTES) ||
           page_checks_need_bytes(&store->checks, bytes, size);
}

bool map_store_ask(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                   enum map_store_check check)
{
    struct lmdb_target target = {.key = map_store_borrow(name, name_size)};
    MDB_val value;
    return page_checks_ask_way(&store->checks, &store->shown->data[part], &target) &&
           (mdb_get(store->shown->transaction, store->parts[part].data, &target.key, &value) != 0 ||
            value.mv_size == 0 ||
            page_checks_ask_bytes(&store->checks, value.mv_data, bytes_needed(name, &value, check)));
}

bool map_store_ask_for_node(struct map_store *store, const struct map_node_key *key)
{
    struct lmdb_target target = {.key = node_store_borrow(key->bytes)};
    MDB_val value;
    return page_checks_ask_way(&store->checks, &store->shown->nodes, &target) &&
           (mdb_get(store->shown->transaction, store->nodes.nodes, &target.key, &value) != 0 ||
            value.mv_size == 0 || page_checks_ask_bytes(&store->checks, value.mv_data, value.mv_size));
}

/* ---- lookups ---- */

/* A long key must be before its value, even if nobody checks the hash. */
static bool has_form(const uint8_t *name, size_t name_size, const MDB_val *stored, struct map_record *record)
{
    struct map_key key;
    if (!map_record_decode(stored->mv_data, stored->mv_size, record)) {
        return false;
    }
    struct map_value value = record->value;
    return map_record_get_key(name, name_size, &value, &key);
}

static bool decode(struct map_store *store, const uint8_t *name, size_t name_size, const MDB_val *stored,
                   enum map_store_check check, struct map_record *record)
{
    if (!has_form(name, name_size, stored, record)) {
        map_store_break_key(store, name, name_size, "has a damaged header");
        return false;
    }
    if ((check == MAP_STORE_CHECK_ALL || record->value.size <= MAP_STORE_SMALL_VALUE_BYTES ||
         record->value.has_nodes) &&
        !map_record_is_sound(name, name_size, record)) {
        map_store_break_key(store, name, name_size, "has a damaged value (wrong checksum)");
        return false;
    }
    return true;
}

bool map_store_decode(struct map_store *store, const uint8_t *name, size_t name_size, const MDB_val *stored,
                      enum map_store_check check, struct map_record *record)
{
    const bool is_on_leaf = stored->mv_data == name + name_size;
    return (is_on_leaf || need_bytes(store, page_checks_begin(&store->checks), stored->mv_data,
                                     bytes_needed(name, stored, check))) &&
           decode(store, name, name_size, stored, check, record);
}

/* As lmdb_tree_get(). */
static int get_record(struct map_store *store, const struct lmdb_tree *tree, uint64_t hash,
                      const MDB_val *key, MDB_val *value)
{
    const struct map_store_prefetched *found = map_store_prefetched(store, hash);
    if (found->hash != hash || found->tree != tree || found->shown_count != store->shown_count ||
        found->key.mv_size != key->mv_size || memcmp(found->key.mv_data, key->mv_data, key->mv_size) != 0) {
        return lmdb_tree_get(tree, key, value);
    }
    *value = found->value;
    return MDB_SUCCESS;
}

/* After a page was missed, no key is found, even if it is in memory. Else a key could be absent for one
 * lookup of a command, and there for the next. */
bool map_store_find(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                    uint64_t hash, enum map_store_check check, struct map_record *record)
{
    if (atomic_load_explicit(&store->broken, memory_order_relaxed)) {
        return false;
    }
    store->lookups_total++;
    MDB_val key = map_store_borrow(name, name_size);
    MDB_val value;
    const bool is_checked = page_checks_begin(&store->checks);
    if (is_checked &&
        !page_checks_need_way(&store->checks, &store->shown->data[part], &(struct lmdb_target){.key = key})) {
        return false;
    }
    int result = get_record(store, &store->shown->data[part], hash, &key, &value);
    if (result == MDB_INCOMPATIBLE) {
        result = mdb_get(store->shown->transaction, store->parts[part].data, &key, &value);
    }
    if (result == 0) {
        return need_bytes(store, is_checked, value.mv_data, bytes_needed(name, &value, check)) &&
               !page_checks_are_stopped(&store->checks) &&
               decode(store, name, name_size, &value, check, record);
    }
    if (result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "reading a key");
    }
    return false;
}

/* A walk often comes to one page after the other, but the processor does not fetch beyond a page by
 * itself. */
static void prefetch_next_page(struct map_store *store, const uint8_t *node)
{
    enum { PAGE_BYTES = 4096 };
    const uintptr_t page = (uintptr_t)node / PAGE_BYTES;
    const intptr_t step = (intptr_t)(page - store->last_node.page);
    store->last_node.page = page;
    for (size_t at = 0; (step == 1 || step == -1) && at < PAGE_BYTES; at += CACHE_LINE_BYTES) {
        prefetch_line(node - (uintptr_t)node % PAGE_BYTES + step * PAGE_BYTES + at);
    }
}

/* As mdb_get(). A walk often comes to the next node, which needs no search. */
static int get_node(struct map_store *store, const struct map_node_key *key, uint64_t place, MDB_val *value)
{
    const uint64_t step = map_node_get_number(key->bytes) - store->last_node.number;
    const bool has_place = store->checked.round != 0 && store->last_node.cursor_round == store->checked.round;
    MDB_cursor **cursor = &store->last_node.cursor;
    MDB_txn *transaction = store->shown->transaction;
    MDB_val found;
    store->last_node.number += step;
    if (has_place && (step == 1 || step == UINT64_MAX) &&
        mdb_cursor_get(*cursor, &found, value, step == 1 ? MDB_NEXT : MDB_PREV) == 0 &&
        found.mv_size == MAP_NODE_KEY_BYTES && memcmp(found.mv_data, key->bytes, MAP_NODE_KEY_BYTES) == 0) {
        return MDB_SUCCESS;
    }
    found = node_store_borrow(key->bytes);
    int result = step == 1 || step == UINT64_MAX
                     ? MDB_INCOMPATIBLE
                     : get_record(store, &store->shown->nodes, place, &found, value);
    if (result != MDB_INCOMPATIBLE) {
        store->last_node.cursor_round = 0;
        return result;
    }
    result = *cursor == NULL ? mdb_cursor_open(transaction, store->nodes.nodes, cursor)
                             : mdb_cursor_renew(transaction, *cursor);
    result = result != 0 ? result : mdb_cursor_get(*cursor, &found, value, MDB_SET);
    store->last_node.cursor_round = result == 0 ? store->checked.round : 0;
    return result;
}

bool map_store_find_node(struct map_store *store, const struct map_node_key *key, uint64_t place,
                         struct map_node *node, bool *was_checked)
{
    if (atomic_load_explicit(&store->broken, memory_order_relaxed)) {
        return false;
    }
    struct map_store_checked_node *known = map_store_known_node(store, place);
    const bool is_known = map_store_find_known_node(store, key, place) != NULL;
    *was_checked = is_known && known->round == store->checked.round;
    if (*was_checked) {
        *node = known->node; /* its page may have left memory since */
        return !store->checks.cache.is_contended || need_bytes(store, true, node->bytes, node->size);
    }
    store->lookups_total++;
    MDB_val wanted = node_store_borrow(key->bytes), value;
    const bool is_checked = page_checks_begin(&store->checks);
    if (is_checked &&
        !page_checks_need_way(&store->checks, &store->shown->nodes, &(struct lmdb_target){.key = wanted})) {
        return false;
    }
    int result = MDB_SUCCESS;
    if (is_checked) {
        result = mdb_get(store->shown->transaction, store->nodes.nodes, &wanted, &value);
    } else if (is_known) {
        value =
            map_store_borrow(known->node.bytes - MAP_NODE_HEAD_BYTES, MAP_NODE_HEAD_BYTES + known->node.size);
    } else {
        result = get_node(store, key, place, &value);
    }
    if (result == 0 && !need_bytes(store, is_checked, value.mv_data, value.mv_size)) {
        return false;
    }
    if (result == 0 && value.mv_size < store->page_bytes) {
        prefetch_bytes(value.mv_data, value.mv_size);
    }
    if (result == 0 && !map_node_decode(key->bytes, MAP_NODE_KEY_BYTES, value.mv_data, value.mv_size, node)) {
        map_store_break(store,
                        "%s: a node of a collection is damaged (wrong checksum). " STORAGE_DAMAGED_ADVICE,
                        store->directory);
        return false;
    }
    if (result == 0) {
        prefetch_next_page(store, node->bytes);
        *known = (struct map_store_checked_node){store->checked.round, *key, *node};
    } else if (result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "reading a node of a collection");
    }
    return result == 0;
}

size_t map_store_get_neighbours(const struct map_store *store, const uint8_t *place,
                                struct map_store_neighbour neighbours[MAP_STORE_NEIGHBOURS_MAX])
{
    struct lmdb_leaf leaf;
    size_t count = 0;
    if (!lmdb_leaf_open(&leaf, place, store->page_bytes)) {
        return 0;
    }
    for (size_t i = 0; i < leaf.records_count && count < MAP_STORE_NEIGHBOURS_MAX; i++) {
        MDB_val key;
        MDB_val value;
        struct map_store_neighbour *neighbour = &neighbours[count];
        if (lmdb_leaf_get(&leaf, i, &key, &value) && map_name_is_one(key.mv_data, key.mv_size) &&
            map_record_decode(value.mv_data, value.mv_size, &neighbour->record)) {
            neighbour->name = key.mv_data;
            neighbour->name_size = key.mv_size;
            count += map_record_is_sound(key.mv_data, key.mv_size, &neighbour->record) ? 1 : 0;
        }
    }
    return count;
}

/* ---- cursors ---- */

static const struct map_store_place NO_PLACE = {0};

void map_store_close_cursor(struct map_store_cursor *cursor)
{
    lmdb_close_cursor(&cursor->lmdb);
    *cursor = (struct map_store_cursor){0};
}

/* For a cursor that goes from this key, or from this name of it, to what follows. */
static bool need_step(struct map_store *store, const struct lmdb_tree *tree, MDB_val key,
                      const struct map_store_place *place)
{
    const struct lmdb_target target = {
        .key = key, .value = map_store_borrow(place->name, place->name_size), .goes_on = true};
    return !page_checks_begin(&store->checks) || page_checks_need_way(&store->checks, tree, &target);
}

/* Opens the cursor if need be, moves it, and returns where it stands. */
static struct map_store_place *map_store_move(struct map_store *store, struct map_store_cursor *cursor,
                                              MDB_dbi table, bool is_scan, MDB_val key, MDB_cursor_op step)
{
    struct map_store_place *place = &cursor->place;
    MDB_val value = {0};
    int result = cursor->lmdb != NULL ? 0 : mdb_cursor_open(store->shown->transaction, table, &cursor->lmdb);
    result = result != 0 ? result : mdb_cursor_get(cursor->lmdb, &key, &value, step);
    *place = (struct map_store_place){0};
    if (result != 0 && result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "walking an index of the map");
    } else if (result == 0 && (key.mv_size != 8 || !map_name_is_one(value.mv_data, value.mv_size))) {
        map_store_break(store, "%s: an index of the map holds a damaged key. " STORAGE_DAMAGED_ADVICE,
                        store->directory);
    } else if (result == 0) {
        *place = (struct map_store_place){
            .found = true,
            .number = is_scan ? storage_get_u64(key.mv_data) : storage_get_u64_big(key.mv_data),
            .name = value.mv_data,
            .name_size = value.mv_size,
        };
    }
    return place;
}

static void move_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor, uint64_t hash,
                      MDB_cursor_op step)
{
    struct map_store_part *const tables = &store->parts[part];
    const MDB_val key = {sizeof hash, &hash};
    if (need_step(store, &store->shown->scan[part], key, &cursor->place)) {
        (void)map_store_move(store, cursor, tables->scan, true, key, step);
    } else {
        cursor->place = NO_PLACE;
    }
}

void map_store_seek_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor,
                         uint64_t hash)
{
    move_scan(store, part, cursor, hash, MDB_SET_RANGE);
}

void map_store_next_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor)
{
    assert(cursor->place.found);
    move_scan(store, part, cursor, cursor->place.number, MDB_NEXT);
}

/* If a page is missed, the cursor stays where it is. */
static const struct map_store_place *move_expiry(struct map_store *store, unsigned part,
                                                 enum map_expiry_kind kind, uint64_t from, MDB_cursor_op step)
{
    struct map_store_part *const tables = &store->parts[part];
    struct map_store_cursor *const cursor = &tables->expiry_cursors[kind];
    const struct map_store_cursor before = *cursor;
    uint8_t bytes[8];
    const MDB_val key = {sizeof bytes, bytes};
    storage_put_u64_big(bytes, from);
    if (!need_step(store, &store->shown->expiry[part], key, &before.place)) {
        return &NO_PLACE;
    }
    if (cursor->lmdb != before.lmdb || cursor->place.name != before.place.name) {
        return &cursor->place; /* another caller has moved it while this one waited */
    }
    struct map_store_place *place = map_store_move(store, cursor, tables->expiry, false, key, step);
    place->found = place->found && map_expiry_kind(place->number) == kind;
    return place;
}

const struct map_store_place *map_store_get_expiry(struct map_store *store, unsigned part,
                                                   enum map_expiry_kind kind)
{
    const struct map_store_cursor *const cursor = &store->parts[part].expiry_cursors[kind];
    const uint64_t first = kind == MAP_EXPIRY_WALL_CLOCK ? MAP_EXPIRY_IS_WALL_CLOCK : 0;
    return cursor->lmdb != NULL ? &cursor->place : move_expiry(store, part, kind, first, MDB_SET_RANGE);
}

const struct map_store_place *map_store_next_expiry(struct map_store *store, unsigned part,
                                                    enum map_expiry_kind kind)
{
    const struct map_store_place *place = &store->parts[part].expiry_cursors[kind].place;
    assert(place->found);
    return move_expiry(store, part, kind, place->number, MDB_NEXT);
}

/* For a key that a cursor has returned. */
static bool is_followed_on_leaf(const struct map_store *store, const MDB_val *key)
{
    struct lmdb_leaf leaf;
    MDB_val last, value;
    return lmdb_leaf_open(&leaf, key->mv_data, store->page_bytes) && leaf.records_count > 0 &&
           lmdb_leaf_get(&leaf, leaf.records_count - 1, &last, &value) && last.mv_data != key->mv_data;
}

/* `passed`: names that the walk has come to so far. MDB_NOTFOUND also if a page is missed. */
static int move_in_data(struct map_store *store, unsigned part, MDB_cursor *cursor, size_t passed,
                        MDB_val *key, MDB_val *value)
{
    const struct lmdb_target target = {
        .key = *key, .goes_on = true, .leaves_ahead = passed / KEYS_PER_LEAF_AHEAD};
    if ((passed == 0 || !is_followed_on_leaf(store, key)) && page_checks_begin(&store->checks) &&
        !page_checks_need_way(&store->checks, &store->shown->data[part], &target)) {
        return MDB_NOTFOUND;
    }
    return mdb_cursor_get(cursor, key, value, passed == 0 ? MDB_SET_RANGE : MDB_NEXT);
}

bool map_store_walk_names(struct map_store *store, unsigned part, MDB_val begin,
                          bool (*visit)(void *context, const uint8_t *name, size_t name_size,
                                        const MDB_val *stored),
                          void *context)
{
    if (atomic_load_explicit(&store->broken, memory_order_relaxed)) {
        return true;
    }
    MDB_val key = begin, value;
    MDB_cursor *cursor = NULL;
    bool goes_on = true;
    size_t passed = 0;
    int result = mdb_cursor_open(store->shown->transaction, store->parts[part].data, &cursor);
    if (result == 0) {
        result = move_in_data(store, part, cursor, passed, &key, &value);
    }
    while (result == 0 && key.mv_size >= begin.mv_size &&
           memcmp(key.mv_data, begin.mv_data, begin.mv_size) == 0) {
        goes_on = visit(context, key.mv_data, key.mv_size, &value);
        if (!goes_on) {
            break;
        }
        result = move_in_data(store, part, cursor, ++passed, &key, &value);
    }
    if (result != 0 && result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "walking the map");
    }
    lmdb_close_cursor(&cursor);
    return goes_on;
}
