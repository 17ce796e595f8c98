/* map_scrub.c: see map_scrub.h. */
#include "map_scrub.h"

#include "allocate.h"
#include "lmdb_page.h"
#include "map_internal.h"
#include "map_structure.h"
#include "map_subtrees.h"
#include "storage_bytes.h"
#include "storage_hash.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_WORK_BYTES = 256, LOOKUP_WORK_BYTES = 4096 };

/* One slice. */
struct walk {
    struct map_store *store;
    struct scrub_progress *progress;
    MDB_txn *transaction;
    struct lmdb_tree trees[MAP_TABLE_OUTDATED + 1]; /* of the part that the pass is at */
    struct map_scrub_slice *slice;
    uint64_t work_bytes_max;
    struct map_meta *meta;
    struct map_databases *databases;
    struct codec codec;
};

_Static_assert((int)SCRUB_DATA == MAP_TABLE_DATA && (int)SCRUB_SCAN == MAP_TABLE_SCAN &&
                   (int)SCRUB_EXPIRY == MAP_TABLE_EXPIRY,
               "both name the tables of a part");

static bool look_up_in(const struct walk *walk, enum map_table table, const MDB_val *key, MDB_val *value)
{
    return lmdb_tree_get(&walk->trees[table], key, value, &(const uint8_t *){NULL}) == 0 &&
           lmdb_tree_check_value(&walk->trees[table], value);
}

static bool is_slice_over(const struct walk *walk)
{
    return walk->slice->work_bytes >= walk->work_bytes_max;
}

/* ---- damage -------------------------------------------------------------------------------------- */

static void report(struct walk *walk, const char *what, const uint8_t *name, size_t name_size)
{
    walk->progress->found_damage = true;
    if (walk->slice->is_damaged) {
        return;
    }
    walk->slice->is_damaged = true;
    (void)storage_fail(&walk->slice->damage, STORAGE_CORRUPT, "%s/data.mdb: the key with hash %016llx %s",
                       walk->store->directory,
                       (unsigned long long)(name_size == 0 ? 0 : map_name_hash(0, name, name_size)), what);
}

static enum storage_status fail(const struct walk *walk, const char *what, struct storage_error *error)
{
    return storage_fail(error, STORAGE_CORRUPT, "%s: found by scrubbing: %s. " STORAGE_DAMAGED_ADVICE,
                        walk->store->directory, what);
}

static enum storage_status fail_lmdb(const struct walk *walk, int result, struct storage_error *error)
{
    return storage_fail_lmdb(error, result, walk->store->directory, "scrubbing the map");
}

/* ---- trees --------------------------------------------------------------------------------------- */

static void begin_tree(struct scrub_progress *progress, struct map_tree tree)
{
    progress->is_in_tree = true;
    progress->node = map_node_make_key(progress->part, tree, 0);
    progress->sum.nodes = 0;
}

/* The root at the pass's position, as it is now. False: that key has none. */
static bool find_root(const struct walk *walk, struct map_root *root, struct map_node *subtrees)
{
    struct scrub_progress *progress = walk->progress;
    MDB_val key = {progress->position_size, progress->position}, value;
    struct map_record record;
    if (!look_up_in(walk, MAP_TABLE_DATA, &key, &value) ||
        !map_record_decode(value.mv_data, value.mv_size, &record) || !record.value.has_nodes ||
        !map_record_is_sound(progress->position, progress->position_size, &record)) {
        return false;
    }
    *root = map_root_read(progress->position, progress->position_size, &record.value);
    const struct map_node_key list = map_node_make_key(progress->part, root->tree, MAP_SUBTREES_NODE);
    key = node_store_borrow(list.bytes);
    if (!root->has_subtrees || !look_up_in(walk, MAP_TABLE_NODES, &key, &value) ||
        !map_node_decode(list.bytes, sizeof list.bytes, value.mv_data, value.mv_size, subtrees)) {
        *subtrees = (struct map_node){0};
    }
    return true;
}

static bool is_in(const struct scrub_progress *progress, struct map_tree tree)
{
    return map_node_is_same_tree(map_node_make_key(progress->part, tree, 0).bytes, progress->node.bytes);
}

/* The key's own tree comes first, then its subtrees. `root` has the sum of one of them alone. next->number
 * is 0 after the last. False: the key has lost the tree that the pass is in. */
static bool find_tree(const struct walk *walk, struct map_root *root, struct map_subtree *next)
{
    struct map_node list;
    struct map_subtree subtree;
    if (!find_root(walk, root, &list)) {
        return false;
    }
    for (size_t i = 0; map_subtree_read(&list, i, &subtree); i++) {
        if (is_in(walk->progress, subtree.tree)) {
            *root = (struct map_root){.tree = subtree.tree, .nodes_sum = subtree.nodes_sum};
            (void)map_subtree_read(&list, i + 1, next);
            return true;
        }
        root->nodes_sum -= subtree.nodes_sum;
    }
    (void)map_subtree_read(&list, 0, next);
    return is_in(walk->progress, root->tree);
}

static enum storage_status check_node(struct walk *walk, MDB_val key, const MDB_val *value,
                                      struct storage_error *error)
{
    struct scrub_progress *progress = walk->progress;
    struct map_node node;
    MDB_val found, plain = *value;
    const bool is_sound = codec_read_node(&walk->codec, &key, &plain, &node);
    walk->slice->work_bytes += KEY_WORK_BYTES + plain.mv_size;
    if (!is_sound) {
        report(walk, "has a damaged node (wrong checksum)", progress->position, progress->position_size);
        progress->is_in_tree = false; /* its sum says nothing */
        return STORAGE_OK;
    }
    if (!look_up_in(walk, MAP_TABLE_NODES, &key, &found) || found.mv_data != value->mv_data) {
        return fail(walk, "a node of a collection is not found by who looks for it", error);
    }
    progress->sum.nodes += node.hash;
    memcpy(progress->node.bytes, key.mv_data, MAP_NODE_KEY_BYTES);
    return STORAGE_OK;
}

static enum storage_status check_nodes(struct walk *walk, const struct map_root *root,
                                       struct storage_error *error)
{
    struct scrub_progress *progress = walk->progress;
    const struct map_node_key next =
        map_node_make_key(progress->part, root->tree, map_node_get_number(progress->node.bytes) + 1);
    const MDB_val first = node_store_borrow(next.bytes);
    struct lmdb_cursor cursor;
    int result = lmdb_cursor_seek(&cursor, &walk->trees[MAP_TABLE_NODES], &first, NULL);

    while (result == 0 &&
           map_name_compare(cursor.key.mv_data, cursor.key.mv_size, next.bytes, sizeof next.bytes) < 0) {
        result = lmdb_cursor_next(&cursor);
    }
    while (result == 0 && cursor.key.mv_size == MAP_NODE_KEY_BYTES &&
           map_node_is_same_tree(cursor.key.mv_data, next.bytes)) {
        const enum storage_status status = check_node(walk, cursor.key, &cursor.value, error);
        if (status != STORAGE_OK || !progress->is_in_tree || is_slice_over(walk)) {
            return status;
        }
        result = lmdb_cursor_next(&cursor);
    }
    if (result != 0 && result != MDB_NOTFOUND) {
        return fail_lmdb(walk, result, error);
    }
    progress->is_in_tree = false;
    return progress->sum.nodes == root->nodes_sum ? STORAGE_OK
                                                  : fail(walk,
                                                         "the nodes of a collection are not those that were "
                                                         "written: some are missing, old or too many",
                                                         error);
}

/* Goes on in the tree that the pass is in, if any, until its end or that of the slice. */
static enum storage_status check_tree(struct walk *walk, struct storage_error *error)
{
    enum storage_status status;
    do {
        struct map_root root;
        struct map_subtree next = {0};
        if (!walk->progress->is_in_tree || !find_tree(walk, &root, &next)) {
            walk->progress->is_in_tree = false;
            return STORAGE_OK;
        }
        status = check_nodes(walk, &root, error);
        if (!walk->progress->is_in_tree && next.number != 0) {
            begin_tree(walk->progress, next.tree);
        }
    } while (status == STORAGE_OK && !is_slice_over(walk));
    return status;
}

/* ---- keys and indexes ---------------------------------------------------------------------------- */

/* A lookup needs the branches of the tree and the order of its records; the walk from leaf to leaf does not.
 * If they are damaged, a key that the walk finds reads as absent. */
static enum storage_status check_place(struct walk *walk, const MDB_val *key, const MDB_val *value,
                                       struct storage_error *error)
{
    MDB_val stored;

    if (look_up_in(walk, (enum map_table)walk->progress->table, key, &stored) &&
        (walk->progress->table != SCRUB_DATA || stored.mv_data == value->mv_data)) {
        return STORAGE_OK;
    }
    return fail(walk, "a key is not found by who looks for it, for the tree or the key itself is altered",
                error);
}

/* A wrong checksum may come from an altered key. Then `scan` does not have this key, and the right one reads
 * as absent. */
static bool is_key_altered(struct walk *walk, const uint8_t *name, size_t name_size)
{
    uint64_t hash = map_name_hash(walk->meta->hash_seed, name, name_size);
    MDB_val value;

    return !look_up_in(walk, MAP_TABLE_SCAN, &(MDB_val){sizeof hash, &hash}, &value);
}

static enum storage_status check_data(struct walk *walk, const MDB_val *key, const MDB_val *value,
                                      struct storage_error *error)
{
    const uint8_t *name = key->mv_data;
    struct scrub_progress *progress = walk->progress;
    struct map_record record;
    MDB_val plain = *value;
    if (!map_name_is_one(key->mv_data, key->mv_size)) {
        return fail(walk, "a key has not the form of one", error);
    }
    const bool is_sound = codec_read_record(&walk->codec, key, &plain, &record);
    walk->slice->work_bytes += plain.mv_size;
    if (!is_sound) {
        if (is_key_altered(walk, name, key->mv_size)) {
            return fail(walk, "a key is altered", error);
        }
        report(walk, "has a damaged value (wrong checksum)", name, key->mv_size);
        return STORAGE_OK;
    }

    progress->sum.digest += record.hash;
    progress->sum.keys++;
    progress->sum.unmet_rows += scrub_progress_unmet_rows(progress, name, key->mv_size, &record);
    progress->sum.expiring += record.value.expiry_ms != 0 ? 1 : 0;
    if (record.value.has_nodes) {
        begin_tree(progress, map_root_read(name, key->mv_size, &record.value).tree);
    }
    return STORAGE_OK;
}

static void check_scan(struct walk *walk, const MDB_val *key, const MDB_val *value)
{
    if (key->mv_size != 8 || !map_name_is_one(value->mv_data, value->mv_size) ||
        map_name_hash(walk->meta->hash_seed, value->mv_data, value->mv_size) !=
            storage_get_u64(key->mv_data)) {
        report(walk, "is damaged in the index \"scan\"", value->mv_data, value->mv_size);
    } else {
        walk->progress->sum.unmet_rows -= storage_get_u64(key->mv_data);
    }
}

static void check_expiry(struct walk *walk, const MDB_val *key, const MDB_val *value)
{
    MDB_val stored_key = *value;
    MDB_val stored;
    struct map_record record;
    walk->slice->work_bytes += LOOKUP_WORK_BYTES;
    if (outdated_rows_have(&walk->trees[MAP_TABLE_OUTDATED], key, value)) {
        return;
    }
    walk->progress->sum.unmet_rows--;
    if (key->mv_size != 8 || !map_name_is_one(value->mv_data, value->mv_size) ||
        !look_up_in(walk, MAP_TABLE_DATA, &stored_key, &stored) ||
        !map_record_decode(stored.mv_data, stored.mv_size, &record) ||
        record.value.expiry_ms != storage_get_u64_big(key->mv_data)) {
        report(walk, "is damaged in the index \"expiry\"", value->mv_data, value->mv_size);
    }
}

static enum storage_status check(struct walk *walk, const MDB_val *key, const MDB_val *value,
                                 struct storage_error *error)
{
    walk->slice->work_bytes += KEY_WORK_BYTES + key->mv_size;

    enum storage_status status = check_place(walk, key, value, error);
    if (status != STORAGE_OK) {
        return status;
    }
    switch (walk->progress->table) {
    case SCRUB_DATA:
        return check_data(walk, key, value, error);
    case SCRUB_SCAN:
        check_scan(walk, key, value);
        break;
    case SCRUB_EXPIRY:
        check_expiry(walk, key, value);
        break;
    }
    return STORAGE_OK;
}

/* ---- the walk ------------------------------------------------------------------------------------ */

/* The pass has gone by this record. */
static bool is_behind(const struct scrub_progress *progress, const struct lmdb_cursor *cursor)
{
    const MDB_val *name = progress->table == SCRUB_DATA ? &cursor->key : &cursor->value;

    if (progress->table != SCRUB_DATA && cursor->key.mv_size == sizeof progress->number &&
        storage_get_u64(cursor->key.mv_data) != progress->number) {
        return progress->table == SCRUB_SCAN
                   ? storage_get_u64(cursor->key.mv_data) < progress->number
                   : memcmp(cursor->key.mv_data, &progress->number, sizeof progress->number) < 0;
    }
    return map_name_compare(name->mv_data, name->mv_size, progress->position, progress->position_size) <= 0;
}

/* The first place after the last one that was checked. */
static int seek(struct walk *walk, struct lmdb_cursor *cursor)
{
    struct scrub_progress *progress = walk->progress;
    const MDB_val position = {progress->position_size, progress->position};
    const MDB_val number = {sizeof progress->number, &progress->number};
    const MDB_val *key = !progress->has_begun ? NULL : progress->table == SCRUB_DATA ? &position : &number;
    int result = lmdb_cursor_seek(cursor, &walk->trees[progress->table], key, &position);

    while (result == 0 && progress->has_begun && is_behind(progress, cursor)) {
        result = lmdb_cursor_next(cursor);
    }
    return result;
}

/* Where to go on. False: this place cannot be remembered. */
static bool remember(struct scrub_progress *progress, const MDB_val *key, const MDB_val *value)
{
    const bool is_data = progress->table == SCRUB_DATA;
    const MDB_val *place = is_data ? key : value;
    if (place->mv_size == 0 || place->mv_size > sizeof progress->position ||
        (!is_data && key->mv_size != sizeof progress->number)) {
        return false;
    }
    memcpy(progress->position, place->mv_data, place->mv_size);
    progress->position_size = place->mv_size;
    if (!is_data) {
        memcpy(&progress->number, key->mv_data, sizeof progress->number);
    }
    progress->has_begun = true;
    return true;
}

/* At the end of `data`. */
static enum storage_status check_sum(struct walk *walk, struct storage_error *error)
{
    const struct scrub_sum *sum = &walk->progress->sum;
    const struct map_database *is = &walk->databases->parts[walk->progress->part];
    enum storage_status status = STORAGE_OK;
    for (int kind = 0; kind < MAP_ROWS_COUNT && status == STORAGE_OK; kind++) {
        MDB_val record;
        struct map_row row;
        status =
            map_store_read_row(walk->store, walk->transaction, (enum map_row_kind)kind, &record, &row, error);
    }
    if (status != STORAGE_OK || walk->progress->found_damage) {
        return status;
    }
    if (sum->keys != is->keys || sum->digest != is->digest) {
        return fail(walk,
                    "the keys on the disk are not those that were written: some are missing or too many",
                    error);
    }
    if (sum->expiring + walk->trees[MAP_TABLE_OUTDATED].records_count !=
            walk->trees[MAP_TABLE_EXPIRY].records_count ||
        sum->keys != walk->trees[MAP_TABLE_SCAN].records_count) {
        return fail(walk, "an index has not as many keys as it should", error);
    }
    return STORAGE_OK;
}

/* The first part from this one on that has a record in any of its tables. */
static unsigned find_part(const struct walk *walk, unsigned number)
{
    for (; number < MAP_DATABASES; number++) {
        for (enum map_table table = MAP_TABLE_DATA; table < MAP_TABLE_NODES; table++) {
            struct lmdb_tree tree;

            if (map_structure_open_tree(walk->store, table, number, &tree) != 0 || tree.records_count > 0 ||
                walk->databases->parts[number].keys > 0) {
                return number;
            }
        }
    }
    return number;
}

static enum storage_status end_table(struct walk *walk, struct storage_error *error)
{
    struct scrub_progress *progress = walk->progress;
    enum storage_status status = STORAGE_OK;
    progress->has_begun = false;
    switch (progress->table) {
    case SCRUB_DATA:
        status = check_sum(walk, error);
        progress->table = SCRUB_SCAN;
        break;
    case SCRUB_SCAN:
        progress->table = SCRUB_EXPIRY;
        break;
    case SCRUB_EXPIRY:
        if (progress->sum.unmet_rows != 0 && !progress->found_damage) {
            status = fail(walk, "an index has not the keys that it should", error);
        }
        *progress = (struct scrub_progress){.part = find_part(walk, progress->part + 1)};
        if (progress->part == MAP_DATABASES) {
            progress->part = 0;
            walk->slice->is_pass_over = true;
            page_stamps_trust(walk->store->stamps);
        }
        break;
    }
    return status;
}

/* A leaf that is out of order may be an old page. But one altered key has the same effect. */
static bool has_altered_record(struct walk *walk, const struct lmdb_cursor *cursor)
{
    const struct lmdb_path *path = &cursor->keys;
    const uint8_t *page = path->tree.levels == 0 ? NULL : path->levels[path->tree.levels - 1].page;
    struct lmdb_leaf leaf = {0};
    struct map_record record;
    MDB_val key, value;

    if (page != NULL && lmdb_leaf_open(&leaf, page + walk->store->page_bytes - 1, walk->store->page_bytes)) {
        for (size_t i = 0; i < leaf.records_count; i++) {
            if (lmdb_leaf_get(&leaf, i, &key, &value) &&
                !codec_read_record(&walk->codec, &key, &value, &record)) {
                return true;
            }
        }
    }
    return false;
}

static enum storage_status walk_table(struct walk *walk, struct lmdb_cursor *cursor,
                                      struct storage_error *error)
{
    enum storage_status status = check_tree(walk, error);
    if (status != STORAGE_OK || (walk->slice->work_bytes > 0 && is_slice_over(walk))) {
        return status;
    }
    int result = seek(walk, cursor);
    while (result == 0) {
        status = check(walk, &cursor->key, &cursor->value, error);
        if (status != STORAGE_OK) {
            return status;
        }
        if (!remember(walk->progress, &cursor->key, &cursor->value)) {
            return end_table(walk, error); /* the damage is reported, but there is no place to go on from */
        }
        status = check_tree(walk, error);
        if (status != STORAGE_OK || is_slice_over(walk)) {
            return status;
        }
        result = lmdb_cursor_next(cursor);
    }
    return result == MDB_NOTFOUND ? end_table(walk, error) : fail_lmdb(walk, result, error);
}

static enum storage_status run(struct walk *walk, struct storage_error *error)
{
    const bool is_in_data = walk->progress->table == SCRUB_DATA;
    struct lmdb_cursor cursor = {0};
    const enum storage_status status = walk_table(walk, &cursor, error);

    walk->slice->is_altered_key =
        status == STORAGE_CORRUPT && is_in_data && has_altered_record(walk, &cursor);
    return status;
}

/* Each pass begins with the branches and the free pages. */
static int begin_slice(struct walk *walk)
{
    const struct scrub_progress *progress = walk->progress;
    const bool is_first = progress->part == 0 && progress->table == SCRUB_DATA && !progress->has_begun;
    int result = is_first ? map_structure_check(walk->store) : map_structure_follow(walk->store);

    for (enum map_table table = MAP_TABLE_DATA; table <= MAP_TABLE_OUTDATED && result == 0; table++) {
        result = map_structure_open_tree(walk->store, table, progress->part, &walk->trees[table]);
    }
    return result != 0 ? result
                       : mdb_txn_begin(walk->store->environment, NULL, MDB_RDONLY, &walk->transaction);
}

enum storage_status map_scrub_run(struct map *map, uint64_t work_bytes_max, struct map_scrub_slice *slice,
                                  struct storage_error *error)
{
    *slice = (struct map_scrub_slice){0};
    struct walk walk = {.store = map->store,
                        .progress = &map->store->scrub,
                        .slice = slice,
                        .work_bytes_max = work_bytes_max,
                        .meta = allocate(sizeof *walk.meta),
                        .databases = allocate(sizeof *walk.databases)};
    bool found_meta = false;
    int result = begin_slice(&walk);
    if (result != 0) {
        free(walk.meta);
        free(walk.databases);
        return fail_lmdb(&walk, result, error);
    }
    enum storage_status status =
        map_store_read_meta(walk.store, walk.transaction, walk.meta, &found_meta, error);
    if (status == STORAGE_OK && !found_meta) {
        status = fail(&walk, "the meta record is missing", error);
    }
    if (status == STORAGE_OK) {
        status = map_store_read_databases(walk.store, walk.transaction, walk.meta, walk.databases, error);
    }
    if (status == STORAGE_OK) {
        walk.progress->hash_seed = walk.meta->hash_seed;
        status = run(&walk, error);
    }

    mdb_txn_abort(walk.transaction);
    codec_deinit(&walk.codec);
    free(walk.meta);
    free(walk.databases);
    return status;
}
