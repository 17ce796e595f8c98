/* salvaged_keys.c: see salvaged_keys.h. */
#include "salvaged_keys.h"

#include "allocate.h"
#include "map_subtrees.h"

#include <stdio.h>
#include <stdlib.h>

static struct lmdb_raw_table find_table(const struct salvaged_file *file, const char *kind, unsigned part)
{
    char name[16];
    (void)snprintf(name, sizeof name, part == 0 ? "%s" : "%s.%u", kind, part);
    return lmdb_raw_find_table(file->raw, name, strcmp(kind, "scan") == 0);
}

/* ---- the index ---- */

struct names_walk {
    uint64_t hash_seed;
    void (*visit)(void *context, const MDB_val *name);
    void *context;
};

static void take_name(void *context, const MDB_val *hash, const MDB_val *name)
{
    const struct names_walk *walk = context;
    if (hash->mv_size == sizeof(uint64_t) && map_name_is_one(name->mv_data, name->mv_size) &&
        map_name_hash(walk->hash_seed, name->mv_data, name->mv_size) == storage_get_u64(hash->mv_data)) {
        walk->visit(walk->context, name);
    }
}

static void take_names(void *context, const struct lmdb_raw_leaf *leaf)
{
    for (size_t i = 0; i < leaf->count; i++) {
        lmdb_raw_visit_values(leaf, i, take_name, context);
    }
}

void salvaged_keys_walk_names(struct salvaged_file *file, unsigned part,
                              void (*visit)(void *context, const MDB_val *name), void *context)
{
    const struct lmdb_raw_table scan = find_table(file, "scan", part);
    struct names_walk walk = {file->hash_seed, visit, context};
    lmdb_raw_walk(file->raw, &scan, &(struct lmdb_raw_walk){.visit = take_names, .context = &walk});
}

struct name_search {
    MDB_val name;
    bool is_found;
};

static void compare_name(void *context, const MDB_val *name)
{
    struct name_search *search = context;
    search->is_found |=
        map_name_compare(name->mv_data, name->mv_size, search->name.mv_data, search->name.mv_size) == 0;
}

static bool is_in_index(const struct salvaged_file *file, const struct lmdb_raw_table *scan, MDB_val name)
{
    if (!map_name_is_one(name.mv_data, name.mv_size)) {
        return false;
    }
    uint64_t hash = map_name_hash(file->hash_seed, name.mv_data, name.mv_size);
    const MDB_val key = {sizeof hash, &hash};
    struct name_search search = {.name = name};
    struct names_walk walk = {file->hash_seed, compare_name, &search};
    lmdb_raw_walk(file->raw, scan,
                  &(struct lmdb_raw_walk){.first = key, .last = key, .visit = take_names, .context = &walk});
    return search.is_found;
}

/* ---- trees ---- */

struct tree_walk {
    struct salvaged_file *file;
    struct map_node_key last; /* that was found */
    uint64_t sum;
    void (*visit)(void *context, const MDB_val *key, const MDB_val *stored);
    void *context;
};

static void take_nodes(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct tree_walk *walk = context;
    for (size_t i = 0; i < leaf->count; i++) {
        struct map_node node;
        MDB_val key, stored;
        if (lmdb_raw_get_key(leaf, i, &key) && key.mv_size == MAP_NODE_KEY_BYTES &&
            map_node_is_same_tree(key.mv_data, walk->last.bytes) &&
            memcmp(key.mv_data, walk->last.bytes, MAP_NODE_KEY_BYTES) > 0 &&
            lmdb_raw_get(leaf, i, &key, &stored) &&
            codec_read_node(&walk->file->codec, &key, &stored, &node)) {
            memcpy(walk->last.bytes, key.mv_data, MAP_NODE_KEY_BYTES);
            walk->sum += node.hash;
            if (walk->visit != NULL) {
                walk->visit(walk->context, &key, &stored);
            }
        }
    }
}

uint64_t salvaged_keys_walk_tree(struct salvaged_file *file, unsigned part, struct map_tree tree,
                                 void (*visit)(void *context, const MDB_val *key, const MDB_val *stored),
                                 void *context)
{
    struct map_node_key first = map_node_make_key(part, tree, 0),
                        last = map_node_make_key(part, tree, UINT64_MAX);
    struct tree_walk walk = {.file = file, .last = first, .visit = visit, .context = context};
    lmdb_raw_walk(file->raw, &file->nodes,
                  &(struct lmdb_raw_walk){.first = {sizeof first.bytes, first.bytes},
                                          .last = {sizeof last.bytes, last.bytes},
                                          .visit = take_nodes,
                                          .context = &walk});
    return walk.sum;
}

/* `context`: gets a copy of the node that lists the subtrees. */
static void copy_subtrees(void *context, const MDB_val *key, const MDB_val *stored)
{
    MDB_val *list = context;
    if (map_node_get_number(key->mv_data) == MAP_SUBTREES_NODE) {
        list->mv_size = stored->mv_size - MAP_NODE_HEAD_BYTES;
        list->mv_data = allocate_copy((const uint8_t *)stored->mv_data + MAP_NODE_HEAD_BYTES, list->mv_size);
    }
}

static bool take_trees(const struct salvaged_keys *keys, const struct map_root *root)
{
    MDB_val copy = {0};
    struct map_subtree subtree;
    uint64_t sum = salvaged_keys_walk_tree(keys->file, keys->part, root->tree,
                                           root->has_subtrees ? copy_subtrees : NULL, &copy);
    const struct map_node list = {.bytes = copy.mv_data, .size = copy.mv_size};
    for (size_t i = 0; map_subtree_read(&list, i, &subtree); i++) {
        sum += salvaged_keys_walk_tree(keys->file, keys->part, subtree.tree, NULL, NULL);
    }
    if (sum == root->nodes_sum && keys->visit_tree != NULL) {
        keys->visit_tree(keys->context, root->tree);
        for (size_t i = 0; map_subtree_read(&list, i, &subtree); i++) {
            keys->visit_tree(keys->context, subtree.tree);
        }
    }
    free(copy.mv_data);
    return sum == root->nodes_sum;
}

/* ---- keys ---- */

struct keys_walk {
    struct salvaged_keys *keys;
    struct lmdb_raw_table scan;
    uint8_t last[MAP_NAME_BYTES_MAX], long_name[MAP_NAME_BYTES_MAX];
    size_t last_size;
};

/* The checksum of a long key covers the key, but not its name. So that is made anew. */
static bool read_key(struct keys_walk *walk, const struct lmdb_raw_leaf *leaf, size_t number,
                     struct salvaged_key *key)
{
    struct map_key whole;
    if (!lmdb_raw_get(leaf, number, &key->name, &key->stored) ||
        !map_name_is_one(key->name.mv_data, key->name.mv_size) ||
        !codec_read_record(&walk->keys->file->codec, &key->name, &key->stored, &key->record)) {
        return false;
    }
    struct map_value value = key->record.value;
    if (map_name_is_long(key->name.mv_data) &&
        map_record_get_key(key->name.mv_data, key->name.mv_size, &value, &whole)) {
        key->name = (MDB_val){map_name_make(walk->long_name, whole.bytes, whole.size), walk->long_name};
    }
    return true;
}

/* Either its hash is still right, or all that the hash is made of. */
static void count_damaged(struct salvaged_keys *keys, const struct lmdb_raw_leaf *leaf, size_t number)
{
    MDB_val name, stored;
    struct map_record record;
    struct map_key key;
    keys->has_damage = true;
    keys->seen_count++;
    if (!lmdb_raw_get(leaf, number, &name, &stored) || stored.mv_size < MAP_RECORD_HEAD_BYTES) {
        return;
    }
    keys->stored_sum +=
        storage_get_u64((const uint8_t *)stored.mv_data + MAP_RECORD_HEAD_BYTES - sizeof(uint64_t));
    if (map_name_is_one(name.mv_data, name.mv_size) &&
        map_record_decode(stored.mv_data, stored.mv_size, &record) && record.compressed.bytes == NULL &&
        map_record_get_key(name.mv_data, name.mv_size, &record.value, &key)) {
        keys->computed_sum += map_record_hash(key.bytes, key.size, &record.value);
    }
}

static void take_key(struct keys_walk *walk, struct salvaged_key *key)
{
    struct salvaged_keys *keys = walk->keys;
    uint8_t *copy = NULL;
    if (map_name_compare(key->name.mv_data, key->name.mv_size, walk->last, walk->last_size) <= 0) {
        keys->may_have_old_page = true;
        return;
    }
    memcpy(walk->last, key->name.mv_data, key->name.mv_size);
    walk->last_size = key->name.mv_size;
    keys->seen_count++;
    keys->stored_sum += key->record.hash;
    keys->computed_sum += key->record.hash;
    if (key->record.value.has_nodes) { /* its nodes take the place of its bytes */
        key->stored.mv_data = copy = allocate_copy(key->stored.mv_data, key->stored.mv_size);
        key->record.value.bytes = copy + MAP_RECORD_HEAD_BYTES;
    }
    const struct map_root root =
        copy == NULL ? (struct map_root){0} : map_root_read(walk->last, walk->last_size, &key->record.value);
    if (copy == NULL || take_trees(keys, &root)) {
        keys->kept.keys++;
        keys->kept.digest += key->record.hash;
        keys->visit(keys->context, key);
    }
    free(copy);
}

enum leaf_state { LEAF_SOUND, LEAF_DAMAGED, LEAF_MISPLACED };

static enum leaf_state judge_leaf(struct keys_walk *walk, const struct lmdb_raw_leaf *leaf)
{
    enum leaf_state state = leaf->is_flawed ? LEAF_DAMAGED : LEAF_SOUND;
    size_t sound_count = 0;
    for (size_t i = 0; i < leaf->count; i++) {
        struct salvaged_key key;
        if (!read_key(walk, leaf, i, &key)) {
            state = LEAF_DAMAGED;
        } else if (!lmdb_raw_is_in_bounds(leaf, &key.name)) {
            return LEAF_MISPLACED;
        } else {
            sound_count++;
        }
    }
    return sound_count == 0 && leaf->count > 1 ? LEAF_MISPLACED : state;
}

static void take_keys(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct keys_walk *walk = context;
    struct salvaged_keys *keys = walk->keys;
    struct salvaged_key key;
    if (leaf->is_adopted &&
        (!read_key(walk, leaf, 0, &key) || !is_in_index(keys->file, &walk->scan, key.name))) {
        return;
    }
    const enum leaf_state state = keys->is_strict ? judge_leaf(walk, leaf) : LEAF_SOUND;
    keys->has_damage |= state != LEAF_SOUND;
    keys->may_have_old_page |= leaf->is_adopted || state == LEAF_MISPLACED;
    for (size_t i = 0; i < leaf->count && state != LEAF_MISPLACED; i++) {
        key.is_doubted = state == LEAF_DAMAGED;
        if (read_key(walk, leaf, i, &key)) {
            take_key(walk, &key);
        } else {
            count_damaged(keys, leaf, i);
        }
    }
}

void salvaged_keys_walk(struct salvaged_keys *keys)
{
    const struct lmdb_raw_table data = find_table(keys->file, "data", keys->part);
    struct keys_walk own = {.keys = keys, .scan = find_table(keys->file, "scan", keys->part)};
    struct lmdb_raw_walk walk = {.visit = take_keys, .context = &own};
    lmdb_raw_walk(keys->file->raw, &data, &walk);
    keys->has_damage |= walk.lost_pages > 0;
    keys->may_have_old_page |= walk.strange_pages > 0;
}
