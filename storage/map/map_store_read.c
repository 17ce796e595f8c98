/* map_store_read.c: lookups and cursors in the map's environment; see map_store.h.
 *
 * Every answer rests on checked bytes:
 * - A record has a checksum, and lies on a leaf of its table (page_owners.h).
 * - A key is missing only if `scan` lacks it too. The two tables share no page.
 * - A range, or a node that is left out, lies between two checked records (lmdb_cursor.h).
 * - A row of `scan` has the hash of its name, and a row of `expiry` the time that is in `data`, unless it is
 *   outdated.
 *
 * Each lookup first asks whether its pages are in memory, if page_checks_begin() says so. A large value is
 * found without a look at its pages, so these are asked for afterwards.
 */
#include "map_store.h"

#include "allocate.h"
#include "lmdb_page.h"
#include "prefetch.h"
#include "storage_bytes.h"
#include "storage_error.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    LARGE_VALUE_BYTES = 32 * 1024, /* its pages are always checked, which is quick beside its checksum */
    KEYS_PER_LEAF_AHEAD = 32,      /* a walk reads ahead about as far as it has come */
    CHECKED_BYTES_PER_WORK = 8,    /* of a large value, in map_work_bytes() */
};

static void map_store_break_key(struct map_store *store, const uint8_t *name, size_t name_size,
                                const char *what)
{
    map_store_break(store, "%s: the key with hash %016llx %s. " STORAGE_DAMAGED_ADVICE, store->directory,
                    (unsigned long long)map_name_hash(0, name, name_size), what);
}

static void break_index(struct map_store *store, const char *index)
{
    map_store_break(store, "%s: the index \"%s\" of the map disagrees with its data. " STORAGE_DAMAGED_ADVICE,
                    store->directory, index);
}

/* After a lookup that has found nothing. `was_sound`: the map knew of no damage before it. */
static void maybe_note_suspect(struct map_store *store, bool was_sound, bool is_node, unsigned part,
                               const MDB_val *key)
{
    if (was_sound && store->damage[0] != '\0') {
        store->suspect = (struct map_suspect){.is_node = is_node, .part = part, .key_size = key->mv_size};
        memcpy(store->suspect.key, key->mv_data, key->mv_size);
    }
}

static bool is_broken(const struct map_store *store)
{
    return atomic_load_explicit(&store->broken, memory_order_relaxed);
}

static int get_in_tree(const struct lmdb_tree *tree, const MDB_val *key, MDB_val *value)
{
    return lmdb_tree_get(tree, key, value, &(const uint8_t *){NULL});
}

/* ---- pages ---- */

static bool need_bytes(struct map_store *store, bool is_checked, const void *bytes, size_t size)
{
    return size == 0 || (!is_checked && size < LARGE_VALUE_BYTES) ||
           page_checks_need_bytes(&store->checks, bytes, size);
}

static bool need_way(struct map_store *store, bool is_checked, const struct lmdb_tree *tree, MDB_val key)
{
    return !is_checked || page_checks_need_way(&store->checks, tree, &(struct lmdb_target){.key = key});
}

/* For a cursor that goes from this target to what follows. */
static bool need_step(struct map_store *store, const struct lmdb_tree *tree, struct lmdb_target target)
{
    target.goes_on = true;
    return !is_broken(store) &&
           (!page_checks_begin(&store->checks) || page_checks_need_way(&store->checks, tree, &target));
}

bool map_store_ask(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                   uint64_t hash)
{
    const struct lmdb_target target = {.key = map_store_borrow(name, name_size)};
    MDB_val value;

    if (!page_checks_ask_way(&store->checks, &store->shown->data[part], &target)) {
        return false;
    }
    return get_in_tree(&store->shown->data[part], &target.key, &value) == 0
               ? value.mv_size == 0 || page_checks_ask_bytes(&store->checks, value.mv_data, value.mv_size)
               : page_checks_ask_way(&store->checks, &store->shown->scan[part],
                                     &(struct lmdb_target){.key = {sizeof hash, &hash}});
}

bool map_store_ask_for_node(struct map_store *store, const struct map_node_key *key)
{
    const struct lmdb_target target = {.key = node_store_borrow(key->bytes)};
    MDB_val value;

    return page_checks_ask_way(&store->checks, &store->shown->nodes, &target) &&
           (get_in_tree(&store->shown->nodes, &target.key, &value) != 0 || value.mv_size == 0 ||
            page_checks_ask_bytes(&store->checks, value.mv_data, value.mv_size));
}

const uint8_t *map_store_decompress(struct map_store *store, struct compressed compressed, uint64_t hash)
{
    const uint8_t *bytes =
        plain_copies_get(&store->checks.copies, &store->codec, compressed, hash, &store->checks.work);

    if (bytes == NULL) {
        map_store_break(store, "%s: a value cannot be decompressed. " STORAGE_DAMAGED_ADVICE,
                        store->directory);
    }
    return bytes;
}

/* ---- keys ---- */

static bool decode(struct map_store *store, const uint8_t *name, size_t name_size, const MDB_val *stored,
                   struct map_record *record)
{
    if (!lmdb_tree_check_value(&store->shown->nodes, stored) ||
        !map_record_decode(stored->mv_data, stored->mv_size, record)) {
        map_store_break_key(store, name, name_size, "has a damaged header");
        return false;
    }
    if (!map_record_is_sound(name, name_size, record)) {
        map_store_break_key(store, name, name_size, "has a damaged value (wrong checksum)");
        return false;
    }
    store->checks.work += stored->mv_size > store->page_bytes ? stored->mv_size / CHECKED_BYTES_PER_WORK : 0;
    return true;
}

/* NULL: this key was not looked up ahead of time, or its leaf may have left memory since. */
static const struct map_store_prefetched *find_prefetched(struct map_store *store,
                                                          const struct lmdb_tree *tree, uint64_t hash,
                                                          const MDB_val *key, bool is_checked)
{
    const struct map_store_prefetched *found = map_store_prefetched(store, hash);

    return found->hash == hash && found->tree == tree && found->shown_count == store->shown_count &&
                   (!is_checked || page_cache_knows(&store->checks.cache, found->leaf)) &&
                   found->key.mv_size == key->mv_size &&
                   memcmp(found->key.mv_data, key->mv_data, key->mv_size) == 0 &&
                   lmdb_tree_has_leaf(tree, found->leaf, found->leaf)
               ? found
               : NULL;
}

/* For a key that `data` seems to lack. Other keys may have its hash. */
static void check_missing_key(struct map_store *store, unsigned part, const MDB_val *name, uint64_t hash,
                              bool is_checked)
{
    const MDB_val key = {sizeof hash, &hash};
    struct map_store_cursor cursor = {0};
    MDB_val value;

    if (!need_way(store, is_checked, &store->shown->scan[part], key) ||
        get_in_tree(&store->shown->scan[part], &key, &value) == MDB_NOTFOUND) {
        return;
    }
    for (map_store_seek_scan(store, part, &cursor, hash); cursor.place.found && cursor.place.number == hash;
         map_store_next_scan(store, part, &cursor)) {
        if (map_name_compare(cursor.place.name, cursor.place.name_size, name->mv_data, name->mv_size) == 0) {
            break_index(store, "scan");
        }
    }
    map_store_close_cursor(&cursor);
}

/* After a page was missed, no key is found, even if it is in memory. Else a key could be absent for one
 * lookup of a command, and there for the next. */
bool map_store_find(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                    uint64_t hash, struct map_record *record)
{
    if (is_broken(store)) {
        return false;
    }
    const MDB_val key = map_store_borrow(name, name_size);
    const bool is_checked = page_checks_begin(&store->checks);
    const struct map_store_prefetched *found =
        find_prefetched(store, &store->shown->data[part], hash, &key, is_checked);
    MDB_val value = found != NULL ? found->value : (MDB_val){0};

    store->lookups_total++;
    if (found == NULL && !need_way(store, is_checked, &store->shown->data[part], key)) {
        return false;
    }
    const int result = found != NULL ? MDB_SUCCESS : get_in_tree(&store->shown->data[part], &key, &value);
    const bool was_sound = store->damage[0] == '\0';

    if (result == 0 && need_bytes(store, is_checked, value.mv_data, value.mv_size) &&
        !page_checks_are_stopped(&store->checks) && decode(store, name, name_size, &value, record)) {
        return true;
    }
    if (result == MDB_NOTFOUND) {
        check_missing_key(store, part, &key, hash, is_checked);
    } else if (result != 0) {
        map_store_break_lmdb(store, result, "reading a key");
    }
    maybe_note_suspect(store, was_sound, false, part, &key);
    return false;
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

/* ---- nodes ---- */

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

/* As mdb_get(). A walk often comes to the next node, which may lie on the same leaf. */
static int get_node(struct map_store *store, const MDB_val *key, uint64_t place, bool is_checked,
                    MDB_val *value)
{
    const uint64_t step = map_node_get_number(key->mv_data) - store->last_node.number;

    if (is_checked || (step != 1 && step != UINT64_MAX) ||
        store->last_node.shown_count != store->shown_count) {
        store->last_node.leaf = NULL;
    }
    store->last_node.number += step;
    store->last_node.shown_count = store->shown_count;
    const struct map_store_prefetched *found =
        find_prefetched(store, &store->shown->nodes, place, key, false);
    if (found == NULL) {
        return lmdb_tree_get(&store->shown->nodes, key, value, &store->last_node.leaf);
    }
    *value = found->value;
    return MDB_SUCCESS;
}

/* MAP_NODE_DAMAGED also if its pages are missed. */
static enum map_node_form check_node(struct map_store *store, const MDB_val *key, const MDB_val *value,
                                     bool is_checked, struct map_node *node)
{
    if (!need_bytes(store, is_checked, value->mv_data, value->mv_size)) {
        return MAP_NODE_DAMAGED;
    }
    prefetch_bytes(value->mv_data, value->mv_size < store->page_bytes ? value->mv_size : 0);
    const enum map_node_form form =
        lmdb_tree_check_value(&store->shown->nodes, value)
            ? map_node_check(key->mv_data, key->mv_size, value->mv_data, value->mv_size, node)
            : MAP_NODE_DAMAGED;
    if (form == MAP_NODE_DAMAGED) {
        map_store_break(store,
                        "%s: a node of a collection is damaged (wrong checksum). " STORAGE_DAMAGED_ADVICE,
                        store->directory);
    }
    return form;
}

static bool decompress_node(struct map_store *store, struct map_node *node)
{
    const struct compressed compressed = map_node_open_compressed(node);

    node->bytes = map_store_decompress(store, compressed, node->hash);
    return node->bytes != NULL;
}

/* A piece that is left out reads as zeros. So the nodes on both sides of it are checked. */
static int check_missing_node(struct map_store *store, const MDB_val *key, bool is_checked)
{
    struct lmdb_cursor cursor;
    struct map_node node;
    int result = need_step(store, &store->shown->nodes, (struct lmdb_target){.key = *key})
                     ? lmdb_cursor_seek(&cursor, &store->shown->nodes, key, NULL)
                     : MDB_NOTFOUND;

    while (result == 0 &&
           check_node(store, &cursor.key, &cursor.value, is_checked, &node) != MAP_NODE_DAMAGED) {
        const int order = memcmp(cursor.key.mv_data, key->mv_data, MAP_NODE_KEY_BYTES);

        result = order < 0 ? lmdb_cursor_next(&cursor) : order == 0 ? MDB_CORRUPTED : MDB_NOTFOUND;
    }
    return result == 0 ? MDB_NOTFOUND : result;
}

bool map_store_find_node(struct map_store *store, const struct map_node_key *key, uint64_t place,
                         struct map_node *node, bool *was_checked)
{
    if (is_broken(store)) {
        return false;
    }
    struct map_store_checked_node *known = map_store_known_node(store, place);
    const bool is_known = map_store_find_known_node(store, key, place) != NULL;

    *was_checked = is_known && known->round == store->checked.round;
    if (*was_checked) {
        const bool is_compressed = known->is_compressed;

        *node = known->node; /* its page may have left memory since */
        return (!store->checks.cache.is_contended || need_bytes(store, true, node->bytes, node->size)) &&
               (!is_compressed || decompress_node(store, node));
    }
    const MDB_val wanted = node_store_borrow(key->bytes);
    const bool is_checked = page_checks_begin(&store->checks);
    MDB_val value;
    int result = MDB_SUCCESS;

    store->lookups_total++;
    if (!need_way(store, is_checked, &store->shown->nodes, wanted)) {
        return false;
    }
    if (is_known && !is_checked &&
        storage_get_u64(known->node.bytes - MAP_NODE_HEAD_BYTES) == known->node.hash) {
        value =
            map_store_borrow(known->node.bytes - MAP_NODE_HEAD_BYTES, MAP_NODE_HEAD_BYTES + known->node.size);
    } else {
        result = get_node(store, &wanted, place, is_checked, &value);
    }
    const bool was_sound = store->damage[0] == '\0';
    const enum map_node_form form =
        result == 0 ? check_node(store, &wanted, &value, is_checked, node) : MAP_NODE_DAMAGED;
    if (form != MAP_NODE_DAMAGED) {
        prefetch_next_page(store, node->bytes);
        *known =
            (struct map_store_checked_node){store->checked.round, *key, form == MAP_NODE_COMPRESSED, *node};
        return form == MAP_NODE_PLAIN || decompress_node(store, node);
    }
    if ((result == MDB_NOTFOUND ? check_missing_node(store, &wanted, is_checked) : result) == MDB_CORRUPTED) {
        map_store_break_lmdb(store, MDB_CORRUPTED, "reading a node of a collection");
    }
    maybe_note_suspect(store, was_sound && result != MDB_NOTFOUND, true, 0, &wanted);
    return false;
}

/* ---- the indexes ---- */

static const struct map_store_place NO_PLACE = {0};

void map_store_close_cursor(struct map_store_cursor *cursor)
{
    free(cursor->lmdb);
    *cursor = (struct map_store_cursor){0};
}

/* A closed cursor goes to this key, or to the one before it. An open one goes on. False: a page is missed,
 * and it stays where it is; or there is damage, and it is closed. */
static bool move_in_index(struct map_store *store, const struct lmdb_tree *tree,
                          struct map_store_cursor *cursor, MDB_val key)
{
    const struct map_store_cursor before = *cursor;
    const struct lmdb_target target = {.key = key,
                                       .value = map_store_borrow(before.place.name, before.place.name_size)};

    if (!need_step(store, tree, target)) {
        return false;
    }
    if (cursor->lmdb != before.lmdb || cursor->place.name != before.place.name) {
        return true; /* another caller has moved it while this one waited */
    }
    struct lmdb_cursor *at = before.lmdb != NULL ? before.lmdb : allocate(sizeof *at);
    const int result = before.lmdb != NULL ? lmdb_cursor_next(at) : lmdb_cursor_seek(at, tree, &key, NULL);

    *cursor = (struct map_store_cursor){.lmdb = at};
    if (result == 0 && at->key.mv_size == sizeof(uint64_t) &&
        map_name_is_one(at->value.mv_data, at->value.mv_size)) {
        cursor->place = (struct map_store_place){
            .found = true,
            .number = tree->has_integer_keys ? storage_get_u64(at->key.mv_data)
                                             : storage_get_u64_big(at->key.mv_data),
            .name = at->value.mv_data,
            .name_size = at->value.mv_size,
        };
    } else if (result != MDB_NOTFOUND) {
        map_store_break(store, "%s: an index of the map holds a damaged key. " STORAGE_DAMAGED_ADVICE,
                        store->directory);
        map_store_close_cursor(cursor);
        return false;
    }
    return true;
}

static void move_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor, uint64_t hash)
{
    struct map_store_place *place = &cursor->place;

    if (!move_in_index(store, &store->shown->scan[part], cursor, (MDB_val){sizeof hash, &hash})) {
        *place = NO_PLACE;
    } else if (place->found &&
               place->number != map_name_hash(store->hash_seed, place->name, place->name_size)) {
        break_index(store, "scan");
        *place = NO_PLACE;
    }
}

void map_store_seek_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor,
                         uint64_t hash)
{
    map_store_close_cursor(cursor);
    move_scan(store, part, cursor, hash);
    while (cursor->place.found && cursor->place.number < hash) {
        map_store_next_scan(store, part, cursor);
    }
}

void map_store_next_scan(struct map_store *store, unsigned part, struct map_store_cursor *cursor)
{
    assert(cursor->place.found);
    move_scan(store, part, cursor, cursor->place.number);
}

static bool move_expiry(struct map_store *store, unsigned part, struct map_store_cursor *cursor,
                        uint64_t from)
{
    uint8_t bytes[8];

    storage_put_u64_big(bytes, from);
    return move_in_index(store, &store->shown->expiry[part], cursor, (MDB_val){sizeof bytes, bytes});
}

static bool need_outdated_runs(struct map_store *store, const struct lmdb_tree *table, struct expiry_row row)
{
    uint8_t room[MAP_NAME_BYTES_MAX];
    bool has_all = true;

    if (table->records_count == 0 || row.name.mv_size > OUTDATED_NAME_BYTES_MAX) {
        return true;
    }
    store->checks.work += (uint64_t)OUTDATED_RUNS * PACE_LOOKUP;
    const bool is_checked = page_checks_begin(&store->checks);
    for (unsigned run = 0; run < OUTDATED_RUNS; run++) {
        has_all = need_way(store, is_checked, table, outdated_rows_make_key(room, run, row)) && has_all;
    }
    return has_all;
}

/* Skips an outdated row. False: a page is missed, or the row is damaged. The row of a damaged key stands, so
 * that other keys go on expiring. */
static bool check_expiry_row(struct map_store *store, unsigned part, struct map_store_cursor *cursor)
{
    const struct map_store_place place = cursor->place;
    const struct expiry_row row = {place.number, map_store_borrow(place.name, place.name_size)};
    const uint64_t hash = map_name_hash(store->hash_seed, place.name, place.name_size);
    const bool went_on = !page_checks_are_stopped(&store->checks);
    struct map_record record;

    if (!need_outdated_runs(store, &store->shown->outdated[part], row)) {
        return false;
    }
    if (outdated_rows_find(&store->shown->outdated[part], row) < OUTDATED_RUNS) {
        return cursor->place.name != place.name || move_expiry(store, part, cursor, place.number);
    }
    if (map_store_find(store, part, place.name, place.name_size, hash, &record)
            ? record.value.expiry_ms == place.number
            : went_on && map_task_pass_damage(store->checks.task)) {
        cursor->checked_hash = hash;
        cursor->is_checked =
            cursor->place.name == place.name; /* another caller may have moved it meanwhile */
        return true;
    }
    if (!page_checks_are_stopped(&store->checks)) {
        break_index(store, "expiry");
    }
    return false;
}

const struct map_store_place *map_store_get_expiry(struct map_store *store, unsigned part,
                                                   enum map_expiry_kind kind)
{
    struct map_store_cursor *const cursor = &store->parts[part].expiry_cursors[kind];
    const struct map_store_place *place = &cursor->place;
    const uint64_t first = kind == MAP_EXPIRY_WALL_CLOCK ? MAP_EXPIRY_IS_WALL_CLOCK : 0;
    bool goes_on = true;

    while (goes_on && (cursor->lmdb == NULL || place->found)) {
        if (cursor->lmdb == NULL) {
            goes_on = move_expiry(store, part, cursor, first);
        } else if (!cursor->is_checked ||
                   cursor->checked_hash != map_name_hash(store->hash_seed, place->name, place->name_size)) {
            goes_on = check_expiry_row(store, part, cursor);
        } else if (place->number < first) {
            goes_on = move_expiry(store, part, cursor, place->number);
        } else {
            return map_expiry_kind(place->number) == kind ? place : &NO_PLACE;
        }
    }
    return &NO_PLACE;
}

const struct map_store_place *map_store_next_expiry(struct map_store *store, unsigned part,
                                                    enum map_expiry_kind kind)
{
    struct map_store_cursor *const cursor = &store->parts[part].expiry_cursors[kind];

    assert(cursor->place.found);
    return move_expiry(store, part, cursor, cursor->place.number) ? map_store_get_expiry(store, part, kind)
                                                                  : &NO_PLACE;
}

/* ---- names in their order ---- */

/* `passed`: names that the walk has come to so far. MDB_NOTFOUND also if a page is missed. */
static int move_in_data(struct map_store *store, unsigned part, struct lmdb_cursor *cursor, size_t passed,
                        MDB_val from)
{
    const struct lmdb_target target = {.key = from, .leaves_ahead = passed / KEYS_PER_LEAF_AHEAD};

    if ((passed == 0 || lmdb_cursor_ends_leaf(cursor)) &&
        !need_step(store, &store->shown->data[part], target)) {
        return MDB_NOTFOUND;
    }
    const int result = passed == 0 ? lmdb_cursor_seek(cursor, &store->shown->data[part], &from, NULL)
                                   : lmdb_cursor_next(cursor);
    return result == 0 && !map_name_is_one(cursor->key.mv_data, cursor->key.mv_size) ? MDB_CORRUPTED : result;
}

/* The checksum of a long key covers the key, but not the name that is made of it. */
static bool is_named_right(const uint8_t *name, size_t size, struct map_value value)
{
    uint8_t right[MAP_NAME_BYTES_MAX];
    struct map_key key;

    return !map_name_is_long(name) ||
           (map_record_get_key(name, size, &value, &key) &&
            map_name_compare(right, map_name_make(right, key.bytes, key.size), name, size) == 0);
}

bool map_store_walk_names(struct map_store *store, unsigned part, MDB_val begin, map_store_visit *visit,
                          void *context)
{
    struct lmdb_cursor cursor;
    size_t passed = 0;
    int result = move_in_data(store, part, &cursor, passed, begin);

    for (; result == 0; result = move_in_data(store, part, &cursor, ++passed, cursor.key)) {
        const uint8_t *name = cursor.key.mv_data;
        const size_t size = cursor.key.mv_size;
        const int order =
            map_name_compare(name, size < begin.mv_size ? size : begin.mv_size, begin.mv_data, begin.mv_size);
        const bool is_on_leaf = cursor.value.mv_data == name + size;
        struct map_record record;
        const bool is_sound = (is_on_leaf || need_bytes(store, page_checks_begin(&store->checks),
                                                        cursor.value.mv_data, cursor.value.mv_size)) &&
                              decode(store, name, size, &cursor.value, &record);

        if (is_sound && !is_named_right(name, size, record.value)) {
            result = MDB_CORRUPTED;
            break;
        }
        if (order > 0 || (!is_sound && (store->damage[0] != '\0' || !page_checks_may_ask(&store->checks)))) {
            return true;
        }
        if (is_sound && order == 0 && !visit(context, name, size, &record)) {
            return false;
        }
    }
    if (result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "walking the map");
    }
    return true;
}
