/* map_inspection.c: see map_inspection.h. */
#include "map_inspection.h"

#include "allocate.h"
#include "map_internal.h"
#include "map_subtrees.h"
#include "storage_error.h"
#include "storage_hash.h"

#include <stdlib.h>

struct count {
    uint64_t keys, digest;
};

static uint64_t hash_stored(const uint8_t *name, size_t name_size, struct map_value value)
{
    struct map_key key;
    return map_name_get_key(name, name_size, &value, &key) ? map_record_hash(key.bytes, key.size, &value) : 0;
}

/* Entries that `newer` hides do not count. */
static void count_buffer(struct count *count, const struct write_buffer *buffer,
                         const struct write_buffer *newer)
{
    const struct write_buffer_slot *slot = NULL;
    for (size_t i = 0; (slot = write_buffer_next(buffer, &i)) != NULL; i++) {
        const struct write_buffer_entry *entry = slot->entry;
        if (!entry->deleted &&
            (newer == NULL || write_buffer_find(newer, slot->hash, entry->key, entry->key_size) == NULL)) {
            count->keys++;
            count->digest += hash_stored(entry->key, entry->key_size, write_buffer_value(entry));
        }
    }
}

/* Returns what is wrong with a record of LMDB, or NULL. */
static const char *count_record(struct count *count, const struct map *map, const struct map_part *part,
                                MDB_val key, MDB_val value)
{
    struct map_record record;
    if (!map_name_is_one(key.mv_data, key.mv_size)) {
        return "damaged key";
    }
    if (!map_record_decode(value.mv_data, value.mv_size, &record)) {
        return "damaged header";
    }
    if (record.compressed.bytes != NULL && !codec_read_record(&map->store->codec, &key, &value, &record)) {
        return "damaged value";
    }
    const struct map_name name = map_name_again(map, key.mv_data, key.mv_size);
    if (!map_buffers_know(part, &name)) {
        count->keys++;
        count->digest += hash_stored(key.mv_data, key.mv_size, record.value);
    }
    return map_record_is_sound(key.mv_data, key.mv_size, &record) ? NULL : "damaged value";
}

/* Returns what is wrong with the part in LMDB, or NULL. */
static const char *walk_store(struct count *count, struct map *map, const struct map_part *part)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    const char *damage = NULL;
    int result = mdb_cursor_open(map->store->reading.transaction,
                                 map->store->parts[map_part_number(map, part)].data, &cursor);
    while (result == 0 && damage == NULL && (result = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
        damage = count_record(count, map, part, key, value);
    }
    mdb_cursor_close(cursor);
    return damage != NULL || result == MDB_NOTFOUND ? damage : mdb_strerror(result);
}

static void count_store(struct count *count, struct map *map, const struct map_part *part)
{
    const char *damage = walk_store(count, map, part);
    if (damage != NULL) {
        map_store_break(map->store, "failed while walking the map: %s", damage);
    }
}

bool map_has_damaged_record(struct map *map)
{
    struct count count = {0};
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        if (!map_hides_store(map, &map->parts[i]) && walk_store(&count, map, &map->parts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

void map_recount(struct map *map, uint64_t *key_count, uint64_t *digest)
{
    struct map_databases databases;
    struct map_meta meta = {0};
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        const struct map_part *part = &map->parts[i];
        const struct write_buffer *frozen = map_visible_frozen(part);
        struct count count = {0};
        count_buffer(&count, part->active, NULL);
        if (frozen != NULL) {
            count_buffer(&count, frozen, part->active);
        }
        if (!map_hides_store(map, part)) {
            count_store(&count, map, part);
        }
        databases.parts[i] = part->is;
        databases.parts[i].keys = count.keys;
        databases.parts[i].digest = count.digest;
    }
    map_databases_sum(&databases, &meta);
    *key_count = meta.key_count;
    *digest = meta.digest;
}

/* ---- trees ---- */

/* What was found of a tree, in one place. */
struct tree_sum {
    struct map_node_key key; /* of its node 0 */
    uint64_t roots, marks;
    uint64_t missing; /* the sums in roots, less the hashes of nodes */
};

struct tree_sums {
    struct map *map;
    struct tree_sum *list;
    size_t count, capacity;
    const char *wrong;
};

static struct tree_sum *sum_of(struct tree_sums *sums, const uint8_t *key)
{
    if (sums->count > 0 && map_node_is_same_tree(sums->list[sums->count - 1].key.bytes, key)) {
        return &sums->list[sums->count - 1];
    }
    if (sums->count == sums->capacity) {
        sums->capacity = 2 * sums->capacity + 64;
        sums->list = allocate_resized(sums->list, sums->capacity, sizeof *sums->list);
    }
    struct tree_sum *sum = &sums->list[sums->count++];
    *sum = (struct tree_sum){0};
    memcpy(sum->key.bytes, key, MAP_TREE_KEY_BYTES);
    return sum;
}

static void note_root(struct tree_sums *sums, unsigned part, struct map_tree tree, uint64_t nodes_sum)
{
    struct tree_sum *sum = sum_of(sums, map_node_make_key(part, tree, 0).bytes);
    sum->roots++;
    sum->missing += nodes_sum;
}

static void note_value(struct tree_sums *sums, unsigned part, const uint8_t *name, size_t name_size,
                       const struct map_value *stored)
{
    if (stored->has_nodes) {
        const struct map_root root = map_root_read(name, name_size, stored);
        struct map_node list = {0};
        struct map_subtree subtree;
        uint64_t own_sum = root.nodes_sum;
        if (root.has_subtrees) {
            (void)MAP_NODE_CALLS.get(sums->map, sums->map->parts[part].is.number, root.tree,
                                     MAP_SUBTREES_NODE, &list);
        }
        for (size_t i = 0; map_subtree_read(&list, i, &subtree); i++) {
            note_root(sums, part, subtree.tree, subtree.nodes_sum);
            own_sum -= subtree.nodes_sum;
        }
        note_root(sums, part, root.tree, own_sum);
    }
}

static void note_node(struct tree_sums *sums, const uint8_t *key, const struct map_node *node)
{
    struct tree_sum *sum = sum_of(sums, key);
    sum->marks += map_node_get_number(key) == 0 ? 1 : 0;
    if (map_node_get_number(key) > 0) {
        sum->missing -= map_node_hash(key, node->bytes, node->size);
    }
}

static bool knows_node(const struct write_buffer *table, const uint8_t *key)
{
    const struct map_tree tree = {storage_get_u64_big(key + 1), __builtin_bswap32(storage_get_u32(key + 9))};
    const uint64_t hash = map_node_place(tree, map_node_get_number(key));
    return table != NULL && table->nodes != NULL &&
           write_buffer_find(table->nodes, hash, key, MAP_NODE_KEY_BYTES) != NULL;
}

static void note_buffer(struct tree_sums *sums, unsigned part, const struct write_buffer *buffer,
                        const struct write_buffer *newer)
{
    const struct write_buffer_slot *slot = NULL;
    for (size_t i = 0; (slot = write_buffer_next(buffer, &i)) != NULL; i++) {
        const struct write_buffer_entry *entry = slot->entry;
        if (!entry->deleted &&
            (newer == NULL || write_buffer_find(newer, slot->hash, entry->key, entry->key_size) == NULL)) {
            const struct map_value value = write_buffer_value(entry);
            note_value(sums, part, entry->key, entry->key_size, &value);
        }
    }
    for (size_t i = 0; buffer->nodes != NULL && (slot = write_buffer_next(buffer->nodes, &i)) != NULL; i++) {
        if (!slot->entry->deleted && !knows_node(newer, slot->entry->key)) {
            const struct map_node node = write_buffer_node(slot->entry);
            note_node(sums, slot->entry->key, &node);
        }
    }
}

static void note_stored_roots(struct tree_sums *sums, const struct map *map, unsigned part)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    int result = mdb_cursor_open(map->store->reading.transaction, map->store->parts[part].data, &cursor);
    while (result == 0 && (result = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
        const struct map_name name = map_name_again(map, key.mv_data, key.mv_size);
        struct map_record record;
        if (!map_record_decode(value.mv_data, value.mv_size, &record) ||
            (record.value.has_nodes && !map_record_is_sound(name.bytes, name.size, &record))) {
            result = MDB_CORRUPTED;
        } else if (!map_buffers_know(&map->parts[part], &name)) {
            note_value(sums, part, name.bytes, name.size, &record.value);
        }
    }
    mdb_cursor_close(cursor);
    sums->wrong = result == MDB_NOTFOUND ? sums->wrong : "a key on the disk is damaged";
}

static void note_stored_nodes(struct tree_sums *sums, const struct map *map)
{
    struct live_nodes walk = {.store = &map->store->nodes};
    MDB_val key, value;
    int result = mdb_cursor_open(map->store->reading.transaction, walk.store->nodes, &walk.cursor);
    while (result == 0 && (result = node_store_next_live(&walk, &key, &value)) == 0) {
        const struct map_part *part = &map->parts[*(const uint8_t *)key.mv_data];
        struct map_node node;
        if (!codec_read_node(&map->store->codec, &key, &value, &node)) {
            result = MDB_CORRUPTED;
        } else if (!map_hides_store(map, part) && !knows_node(part->active, key.mv_data) &&
                   !knows_node(part->frozen, key.mv_data)) {
            note_node(sums, key.mv_data, &node);
        }
    }
    mdb_cursor_close(walk.cursor);
    sums->wrong = result == MDB_NOTFOUND ? sums->wrong : "a node on the disk is damaged";
}

static int compare_sums(const void *left, const void *right)
{
    return memcmp(left, right, MAP_TREE_KEY_BYTES);
}

static const char *judge_tree(const struct tree_sum *sum)
{
    if (sum->marks > 0) {
        return sum->roots > 0 ? "a key has a tree that is dead" : NULL;
    }
    if (sum->roots != 1) {
        return sum->roots == 0 ? "nodes belong to no key, and are not dead" : "two keys have the same tree";
    }
    return sum->missing != 0 ? "a root has not the sum of the hashes of its nodes" : NULL;
}

const char *map_check_trees(struct map *map)
{
    struct tree_sums sums = {.map = map};
    assert(!map->is_drafting);
    for (unsigned i = 0; i < map->used_count; i++) {
        const struct map_part *part = map->used[i];
        const unsigned number = map_part_number(map, part);
        note_buffer(&sums, number, part->active, NULL);
        if (map_visible_frozen(part) != NULL) {
            note_buffer(&sums, number, part->frozen, part->active);
        }
        if (!map_hides_store(map, part)) {
            note_stored_roots(&sums, map, number);
        }
    }
    note_stored_nodes(&sums, map);
    if (sums.count > 0) {
        qsort(sums.list, sums.count, sizeof *sums.list, compare_sums);
    }
    for (size_t i = 0; i < sums.count && sums.wrong == NULL; i++) {
        const struct tree_sum *sum = &sums.list[i];
        if (i + 1 < sums.count && compare_sums(sum, sum + 1) == 0) {
            sums.list[i + 1].roots += sum->roots;
            sums.list[i + 1].marks += sum->marks;
            sums.list[i + 1].missing += sum->missing;
        } else {
            sums.wrong = judge_tree(sum);
        }
    }
    free(sums.list);
    return sums.wrong;
}

uint64_t map_stored_nodes(const struct map *map)
{
    MDB_stat statistics = {0};
    const int result = mdb_stat(map->store->reading.transaction, map->store->nodes.nodes, &statistics);
    assert(result == 0);
    return statistics.ms_entries;
}

bool map_is_in_entry(const struct map *map)
{
    return map->in_entry;
}

struct map_value map_whole_value(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                                 const struct map_value *shown)
{
    struct map_value value = *shown;
    const bool is_there = value.bytes != NULL || map_get(map, database, key, key_size, &value);
    assert(is_there);
    return value;
}
