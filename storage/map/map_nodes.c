/* map_nodes.c: the nodes of trees in the layers of the map, and which trees are dead.
 *
 * A table keeps its nodes in a second table (write_buffer.h). There, node 0 of a tree is a *mark*: the tree
 * is dead. To set it is all that the map's thread does for a tree that dies. The checkpoint leaves the nodes
 * of such a tree out, and removes those on the disk (node_store.h).
 *
 * A new tree has this mark from its first node on, and loses it when a record gets its root. So no tree stays
 * behind that no key has, whatever a command does with it.
 *
 * Drafts have no marks and no hashes: they are never written.
 */
#include "map_internal.h"

#include "map_subtrees.h"
#include "prefetch.h"
#include "storage_error.h"
#include "storage_hash.h"

/* In map_work_bytes(). A small node in a table is only searched, or copied within the processor's cache. */
enum {
    STORED_NODE_WORK_BYTES = 128, /* beside its bytes */
    NODE_WORK_BYTES = 32,
    SMALL_NODE_BYTES = MAP_NODE_PIECE_BYTES - 1,
    SMALL_NODE_BYTES_PER_WORK = 16,
};

/* A small node of an older tree gets room to grow, so that it stays beside its key. */
enum { GROWING_NODE_BYTES_MAX = 512 };

#define DRAFT_TREE_ENTRY (UINT64_C(1) << 63) /* no entry has such an index */

/* How the tables know a node. */
struct node_name {
    struct map_node_key key;
    uint64_t hash;
};

static inline struct node_name name_node(const struct map *map, const struct map_part *part,
                                         struct map_tree tree, uint64_t number)
{
    return (struct node_name){map_node_make_key(map_part_number(map, part), tree, number),
                              map_node_place(tree, number)};
}

static inline struct write_buffer_entry *find_in(const struct write_buffer *table,
                                                 const struct node_name *name)
{
    return table == NULL || table->nodes == NULL
               ? NULL
               : write_buffer_find_node(table->nodes, name->hash, &name->key);
}

/* The table that takes the part's nodes. */
static struct write_buffer *nodes_of(struct map *map, struct map_part *part)
{
    assert(map->in_entry || map->is_drafting);
    return write_buffer_nodes(map->is_drafting ? map_draft_of(map, part) : map_active_of(map, part));
}

/* ---- dead trees ---- */

static void set_mark(struct write_buffer *nodes, const struct node_name *mark)
{
    write_buffer_put(nodes, mark->hash, mark->key.bytes, MAP_NODE_KEY_BYTES, &(struct map_value){0}, 0);
    nodes->dead_trees++;
}

static bool is_dead(const struct map *map, const struct map_part *part, struct map_tree tree)
{
    const struct node_name mark = name_node(map, part, tree, 0);
    const struct write_buffer_entry *entry = find_in(part->active, &mark);
    return entry != NULL && !entry->deleted;
}

static void kill_tree(struct map *map, struct map_part *part, struct map_tree tree)
{
    if (!is_dead(map, part, tree)) {
        const struct node_name mark = name_node(map, part, tree, 0);
        set_mark(nodes_of(map, part), &mark);
    }
}

static void keep_tree(struct map *map, struct map_part *part, struct map_tree tree)
{
    const struct node_name mark = name_node(map, part, tree, 0);
    const struct write_buffer_entry *entry = find_in(part->active, &mark);
    assert(tree.entry <= map->meta.applied_index + 1); /* it is no draft's */
    if (entry == NULL || !entry->deleted) {            /* the tombstone says that it has had its mark */
        struct write_buffer *nodes = nodes_of(map, part);
        nodes->dead_trees -= entry == NULL ? 0 : 1;
        write_buffer_delete(nodes, mark.hash, mark.key.bytes, MAP_NODE_KEY_BYTES);
    }
}

/* Marks a tree of this entry that has had no mark yet. */
static void maybe_begin_tree(struct map *map, struct map_part *part, struct map_tree tree)
{
    if (tree.entry == map->meta.applied_index + 1) {
        const struct node_name mark = name_node(map, part, tree, 0);
        if (find_in(part->active, &mark) == NULL) {
            set_mark(nodes_of(map, part), &mark);
        }
    }
}

bool map_has_dead_nodes(const struct map *map)
{
    return map->store->nodes.dead_count > 0;
}

/* ---- nodes ---- */

uint32_t map_node_bytes(const struct map *map)
{
    return map->node_bytes;
}

void map_begin_lookups(struct map *map)
{
    if (!(map->in_entry || map->is_drafting) || map->store->checks.cache.is_contended) {
        map->store->checked.round++;
    }
}

uint64_t map_mark(const struct map *map)
{
    return map->store->checks.work;
}

void map_release(struct map *map, uint64_t mark)
{
    plain_copies_release(&map->store->checks.copies, mark);
}

uint64_t map_copies_bytes(const struct map *map)
{
    return map->store->checks.copies.bytes;
}

static struct map_tree new_tree(struct map *map)
{
    if (map->is_drafting) {
        const uint64_t count = map->draft_trees_count++;
        return (struct map_tree){DRAFT_TREE_ENTRY | count >> 32, (uint32_t)count};
    }
    assert(map->in_entry && map->entry_trees_count < UINT32_MAX);
    return (struct map_tree){map->meta.applied_index + 1, map->entry_trees_count++};
}

static void count_work(struct map *map, size_t size)
{
    map->store->checks.work +=
        NODE_WORK_BYTES + (size <= SMALL_NODE_BYTES ? size / SMALL_NODE_BYTES_PER_WORK : size);
}

static bool find_stored(struct map *map, const struct node_name *name, struct map_node *node)
{
    bool was_checked = false;
    const bool is_there = map_store_find_node(map->store, &name->key, name->hash, node, &was_checked);
    if (was_checked) {
        count_work(map, node->size < SMALL_NODE_BYTES ? node->size : SMALL_NODE_BYTES);
    } else {
        map->store->checks.work += STORED_NODE_WORK_BYTES + (is_there ? node->size : 0);
    }
    return is_there;
}

static inline const struct write_buffer_entry *
find_buffered(const struct map *map, const struct map_part *part, const struct node_name *name)
{
    const struct write_buffer *draft = map_visible_draft(map, part);
    const struct write_buffer_entry *entry = find_in(draft, name);
    if (entry == NULL && (draft == NULL || !draft->cleared)) {
        entry = write_buffer_as_of(find_in(part->active, name), map->generation);
        entry = entry != NULL ? entry : find_in(map_visible_frozen(part), name);
    }
    return entry;
}

static inline bool find_node(struct map *map, const struct map_part *part, const struct node_name *name,
                             struct map_node *node)
{
    const struct write_buffer_entry *entry = find_buffered(map, part, name);
    if (entry == NULL) {
        return !map_hides_store(map, part) && find_stored(map, name, node);
    }
    count_work(map, entry->value_size);
    if (!entry->deleted) {
        *node = write_buffer_node(entry);
    }
    return !entry->deleted;
}

static bool get_node(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                     struct map_node *node)
{
    const struct map_part *part = map_part_of(map, database);
    const struct node_name name = name_node(map, part, tree, number);
    return number > 0 && find_node(map, part, &name, node);
}

static void mark_subtrees(struct map *map, struct map_part *part, struct map_tree owner, bool are_dead)
{
    const struct node_name name = name_node(map, part, owner, MAP_SUBTREES_NODE);
    struct map_subtree subtree;
    struct map_node list;
    if (find_node(map, part, &name, &list)) {
        for (size_t i = 0; map_subtree_read(&list, i, &subtree); i++) {
            (are_dead ? kill_tree : keep_tree)(map, part, subtree.tree);
        }
    }
}

void map_kill_tree(struct map *map, struct map_part *part, const struct map_root *root)
{
    kill_tree(map, part, root->tree);
    if (root->has_subtrees) {
        mark_subtrees(map, part, root->tree, true);
    }
}

void map_keep_tree(struct map *map, struct map_part *part, const struct map_root *root)
{
    keep_tree(map, part, root->tree);
    if (root->has_subtrees) {
        mark_subtrees(map, part, root->tree, false);
    }
}

void map_drop_tree(struct map *map, unsigned database, struct map_tree tree)
{
    assert(map->in_entry || map->is_drafting);
    if (!map->is_drafting) {
        kill_tree(map, map_part_of(map, database), tree); /* its subtrees have never lived */
    }
}

static bool reads_ahead(struct map *map)
{
    return page_checks_may_ask(&map->store->checks);
}

static bool ask_for_node(struct map *map, unsigned database, struct map_tree tree, uint64_t number)
{
    const struct map_part *part = map_part_of(map, database);
    const struct node_name name = name_node(map, part, tree, number);
    return find_buffered(map, part, &name) != NULL || map_hides_store(map, part) ||
           map_store_ask_for_node(map->store, &name.key);
}

static void count_change(struct map *map, struct map_part *part, struct map_tree tree, size_t size)
{
    if (tree.entry <= map->frozen_index) {
        nodes_of(map, part)->old_tree_changes++;
    }
    count_work(map, size);
    map->changes_since_freeze += map->is_drafting ? 0 : 1;
}

static struct write_buffer_entry *store_node(struct write_buffer *nodes, const struct node_name *name,
                                             const struct map_node *node, size_t spare)
{
    nodes->piece_bytes += node->size == MAP_NODE_PIECE_BYTES ? node->size : 0;
    return write_buffer_put_node(nodes, name->hash, &name->key, node, spare);
}

static uint64_t put_node(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                         const uint8_t *bytes, size_t size)
{
    struct map_part *part = map_part_of(map, database);
    const struct node_name name = name_node(map, part, tree, number);
    const uint64_t hash = map->is_drafting ? 0 : map_node_hash(name.key.bytes, bytes, size);
    assert(number > 0 && size <= MAP_NODE_BYTES_MAX);
    count_change(map, part, tree, size);
    if (!map->is_drafting) {
        maybe_begin_tree(map, part, tree);
    }
    const bool changes_subtrees =
        number == MAP_SUBTREES_NODE && !map->is_drafting && !is_dead(map, part, tree);
    if (changes_subtrees) {
        mark_subtrees(map, part, tree, true);
    }
    store_node(nodes_of(map, part), &name, &(struct map_node){bytes, size, hash},
               tree.entry <= map->meta.applied_index && size < GROWING_NODE_BYTES_MAX ? size / 4 : 0);
    if (changes_subtrees) {
        mark_subtrees(map, part, tree, false);
    }
    return hash;
}

/* The node's entry in the table that takes changes, copied there if need be. NULL: it cannot be read. */
static struct write_buffer_entry *own_node(struct map *map, struct map_part *part,
                                           const struct node_name *name)
{
    struct write_buffer *nodes = nodes_of(map, part);
    struct write_buffer_entry *entry = write_buffer_find_node(nodes, name->hash, &name->key);
    struct map_node node;
    if ((entry != NULL && !write_buffer_is_viewed(nodes, entry)) || !find_node(map, part, name, &node)) {
        return entry;
    }
    return store_node(nodes, name, &node, 0);
}

static uint64_t overwrite_node(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                               size_t at, const uint8_t *bytes, size_t size)
{
    struct map_part *part = map_part_of(map, database);
    const struct node_name name = name_node(map, part, tree, number);
    struct write_buffer_entry *entry = own_node(map, part, &name);
    if (entry == NULL) {
        assert(map_has_failed(map));
        return 0;
    }
    assert(number > 0 && at + size <= entry->value_size);
    count_change(map, part, tree, size);
    uint8_t *node = write_buffer_value_bytes(entry);
    if (map->is_drafting) {
        memcpy(node + at, bytes, size);
        return 0;
    }
    const uint64_t seed = map_node_seed(name.key.bytes);
    const uint64_t before = storage_hash_blocks(seed, node, entry->value_size, at, at + size);
    memcpy(node + at, bytes, size);
    const uint64_t more = storage_hash_blocks(seed, node, entry->value_size, at, at + size) - before;
    entry->content_hash += more;
    return more;
}

static void remove_node(struct map *map, unsigned database, struct map_tree tree, uint64_t number)
{
    struct map_part *part = map_part_of(map, database);
    const struct node_name name = name_node(map, part, tree, number);
    assert(number > 0);
    count_change(map, part, tree, 0);
    write_buffer_delete(nodes_of(map, part), name.hash, name.key.bytes, MAP_NODE_KEY_BYTES);
}

static void report_loss(struct map *map)
{
    if (!map_has_failed(map)) {
        map_store_break(map->store, "%s: a piece of a large value is missing. " STORAGE_DAMAGED_ADVICE,
                        map->store->directory);
    }
}

const struct map_node_calls MAP_NODE_CALLS = {
    .new_tree = new_tree,
    .get = get_node,
    .put = put_node,
    .remove = remove_node,
    .overwrite = overwrite_node,
    .reads_ahead = reads_ahead,
    .ask = ask_for_node,
    .report_loss = report_loss,
    .prefetch = map_prefetch_nodes,
    .mark = map_mark,
    .release = map_release,
};

/* ---- keys that may have trees ---- */

bool map_rename(struct map *map, unsigned database, const uint8_t *from, size_t from_size, const uint8_t *to,
                size_t to_size, struct map_version version)
{
    uint8_t root[MAP_ROOT_BYTES_MAX];
    struct map_value value;
    if (!map_get(map, database, from, from_size, &value)) {
        return false;
    }
    if (map_name_compare(from, from_size, to, to_size) == 0) {
        return map_put_expiry(map, database, from, from_size, version, value.expiry_ms);
    }
    value.version = version;
    if (value.has_nodes) { /* the tree dies with the old key, and lives again with the new one */
        value.bytes = memcpy(root, value.bytes, value.size);
        (void)map_delete(map, database, from, from_size);
        map_put(map, database, to, to_size, &value);
    } else {
        map_put(map, database, to, to_size, &value);
        (void)map_delete(map, database, from, from_size);
    }
    return true;
}

void map_report_damage(struct map *map, unsigned database, const uint8_t *key, size_t key_size)
{
    uint8_t name[MAP_NAME_BYTES_MAX];
    if (map_has_failed(map)) {
        return;
    }
    const size_t name_size = map_name_make(name, key, key_size);
    map_store_break(map->store,
                    "%s: the key with hash %016llx in database %u has a collection that cannot be read: a "
                    "node is missing or damaged. " STORAGE_DAMAGED_ADVICE,
                    map->store->directory, (unsigned long long)map_name_hash(0, name, name_size), database);
}
