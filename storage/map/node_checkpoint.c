/* node_checkpoint.c: see node_checkpoint.h.
 *
 * Nodes are written in the order of their keys. The mark of a dead tree (map_nodes.c) comes before its nodes.
 */
#include "node_checkpoint.h"

#include "lmdb_cursor.h"
#include "lmdb_environment.h"
#include "minimum.h"
#include "page_fill.h"
#include "page_tail.h"
#include "stamped_reads.h"
#include "storage_bytes.h"

#include <assert.h>
#include <stdlib.h>

enum {
    /* A sweep removes so many nodes, of so many trees. It removes more when the checkpoint writes nodes, so
     * that it keeps up with any load. */
    SWEEP_NODES = 100000,
    SWEEP_TREES = 2048,
    UPLOAD_BYTES = 8 << 20, /* of pieces: the next table will be full soon, so the sweep only keeps up */
    SWEEP_SHIFT_MAX = 20,
    SWEEP_SHIFT_AGAIN = 8, /* once a checkpoint has found room: a few trees */
    SWEEP_SHIFT_STEP = 2,
    /* The pages between the ends of a dead tree are freed one by one, and LMDB uses the copy of one for the
     * next. At each end it keeps a copy of the page, and of its neighbour. */
    SWEEP_PAGES_PER_TREE = 4,
    DEAD_ROWS_PER_PAGE = 16, /* at least */
    RUN_NODES_MIN = 32,      /* so many new nodes in a row are worth a page_tail */
    ENTRIES_AHEAD = 8,       /* how early entries are fetched into the processor's cache */
};

static const struct write_buffer *nodes_in(const struct write_buffer *table)
{
    return table == NULL || table->nodes == NULL || table->nodes->entries_count == 0 ? NULL : table->nodes;
}

static bool is_cleared(const struct write_buffer *table)
{
    return table != NULL && table->cleared;
}

static bool is_mark(const struct write_buffer_entry *entry)
{
    return map_node_get_number(entry->key) == 0;
}

/* The place after the last node of the tree whose mark is at this one. */
static size_t skip_tree(const struct write_buffer_sorted *sorted, size_t count, size_t place)
{
    const uint8_t *const mark = sorted[place].entry->key;
    while (place < count && map_node_is_same_tree(mark, sorted[place].entry->key)) {
        place++;
    }
    return place;
}

/* ---- how much ---- */

struct node_work {
    uint64_t entries, deaths, piece_bytes; /* of the tables */
    uint64_t changed_leaves;               /* the nodes of a part's new trees all follow one old leaf */
    uint64_t sweep_nodes, sweep_trees;
};

static struct node_work plan_work(const struct node_store *store, const struct write_buffer *const *tables)
{
    struct node_work work = {0};
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        const struct write_buffer *nodes = nodes_in(tables[i]);
        work.entries += nodes == NULL ? 0 : nodes->entries_count;
        work.changed_leaves += nodes == NULL ? 0 : min_u64(nodes->entries_count, nodes->old_tree_changes + 1);
        work.piece_bytes += nodes == NULL ? 0 : nodes->piece_bytes;
        work.deaths += (nodes == NULL ? 0 : nodes->dead_trees) + (is_cleared(tables[i]) ? 1 : 0);
    }
    work.deaths = store->leaves == 0 ? 0 : work.deaths;
    work.sweep_nodes = (work.piece_bytes > UPLOAD_BYTES ? 0 : SWEEP_NODES) + 2 * work.entries;
    work.sweep_trees =
        min_u64(1 + ((SWEEP_TREES + work.entries) >> store->sweep_shift), store->dead_count + work.deaths);
    return work;
}

uint64_t node_checkpoint_copied_pages(const struct node_store *store,
                                      const struct write_buffer *const *tables)
{
    if (store->leaves == 0 && store->dead_count == 0) {
        return 0;
    }
    const struct node_work work = plan_work(store, tables);
    const uint64_t leaves =
        min_u64(work.changed_leaves + work.sweep_trees * SWEEP_PAGES_PER_TREE, store->leaves);
    const uint64_t dead_leaves = work.deaths + work.sweep_trees / DEAD_ROWS_PER_PAGE + 1;
    return leaves + min_u64(leaves * store->levels, store->branch_pages) +
           min_u64(dead_leaves * SWEEP_PAGES_PER_TREE, store->dead_pages);
}

static uint64_t dead_bytes_of(const struct write_buffer *nodes)
{
    struct write_buffer_sorted *sorted = write_buffer_sort(nodes);
    const uint8_t *dead = NULL; /* the last mark */
    uint64_t bytes = 0;
    for (size_t i = 0; i < nodes->entries_count; i++) {
        const struct write_buffer_entry *entry = sorted[i].entry;
        if (is_mark(entry)) {
            dead = entry->deleted ? NULL : entry->key;
        } else if (dead != NULL && map_node_is_same_tree(dead, entry->key)) {
            bytes += write_buffer_page_bytes(nodes, entry->key_size, entry->value_size);
        }
    }
    free(sorted);
    return bytes;
}

uint64_t node_checkpoint_dead_bytes(const struct write_buffer *const *tables)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        const struct write_buffer *nodes = nodes_in(tables[i]);
        bytes += nodes == NULL || nodes->dead_trees == 0 ? 0 : dead_bytes_of(nodes);
    }
    return bytes;
}

void node_checkpoint_note_room(struct node_store *store, bool was_enough)
{
    store->sweep_shift = !was_enough ? SWEEP_SHIFT_MAX
                         : store->sweep_shift > SWEEP_SHIFT_STEP
                             ? (unsigned)min_u64(store->sweep_shift - SWEEP_SHIFT_STEP, SWEEP_SHIFT_AGAIN)
                             : 0;
}

static int put_dead(const struct node_checkpoint *checkpoint, const uint8_t *first_key,
                    const uint8_t *last_key)
{
    struct dead_trees trees = node_store_name_dead(first_key, last_key);
    struct write_guard guard = checkpoint->dead_guard; /* a copy, because these keys do not ascend */
    const int result = write_guard_check(&guard, &(MDB_val){MAP_TREE_KEY_BYTES, trees.first.bytes}, NULL);

    return result != 0 ? result : node_store_put_dead(checkpoint->store, checkpoint->transaction, &trees);
}

/* ---- parts that were cleared ---- */

/* The last node of the part that has this one. Then the cursor stands there. */
static int find_last_of_part(MDB_cursor *cursor, uint8_t part, MDB_val *key)
{
    const struct map_node_key next_part = {.bytes = {(uint8_t)(part + 1)}};
    MDB_val value;
    int result =
        part == MAP_DATABASES - 1 ? MDB_NOTFOUND : node_store_seek(cursor, next_part.bytes, key, &value);
    if (result == 0 || result == MDB_NOTFOUND) {
        result = stamped_cursor_get(cursor, key, &value, result == 0 ? MDB_PREV : MDB_LAST);
    }
    const bool is_sound =
        result == 0 && key->mv_size == MAP_NODE_KEY_BYTES && *(const uint8_t *)key->mv_data == part;
    return is_sound ? MDB_SUCCESS : result == 0 || result == MDB_NOTFOUND ? MDB_CORRUPTED : result;
}

/* All trees on the disk of the parts that were cleared are dead. *others: there are nodes of other parts. */
static int kill_parts(const struct node_checkpoint *checkpoint, MDB_cursor *cursor, bool *others)
{
    int result = MDB_SUCCESS;
    for (unsigned part = 0; part < MAP_DATABASES && result == 0; part++) {
        struct map_node_key first = {.bytes = {(uint8_t)part}};
        MDB_val key, value;
        result = node_store_seek(cursor, first.bytes, &key, &value);
        if (result != 0) {
            break;
        }
        part = first.bytes[0] = *(const uint8_t *)key.mv_data;
        if (!is_cleared(checkpoint->tables[part])) {
            *others = true;
        } else if ((result = find_last_of_part(cursor, first.bytes[0], &key)) == 0) {
            result = put_dead(checkpoint, first.bytes, key.mv_data);
        }
    }
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

static int clear_parts(const struct node_checkpoint *checkpoint)
{
    MDB_cursor *cursor = NULL;
    bool any = false, others = false;
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        any = any || is_cleared(checkpoint->tables[i]);
    }
    if (!any || checkpoint->store->leaves == 0) {
        return MDB_SUCCESS;
    }
    int result = mdb_cursor_open(checkpoint->transaction, checkpoint->store->nodes, &cursor);
    if (result != 0) {
        return result;
    }
    result = kill_parts(checkpoint, cursor, &others);
    mdb_cursor_close(cursor);
    if (result == 0 && !others) { /* this is faster than to sweep */
        checkpoint->compressor->saved.of_nodes = 0;
        result = copied_pages_drop(checkpoint->copied, checkpoint->store->nodes);
        result = result != 0 ? result : copied_pages_drop(checkpoint->copied, checkpoint->store->dead);
    }
    return result;
}

/* ---- the nodes of one part ---- */

struct node_writer {
    struct node_checkpoint *checkpoint;
    MDB_cursor *cursor;
    const struct write_buffer_sorted *sorted;
    size_t count;
    size_t run_end; /* up to here new nodes follow each other, with no old one between them */
    struct page_tail tail;
    struct page_fill fill;
};

static int seek(const struct node_checkpoint *checkpoint, MDB_cursor *cursor, const uint8_t *from,
                MDB_val *key, MDB_val *value)
{
    const int result = node_store_seek(cursor, from, key, value);

    return result != 0 ? result : write_guard_check_cursor(&checkpoint->guard, cursor);
}

/* A tree that has never come to the disk needs no row. */
static int kill_tree(const struct node_writer *writer, const uint8_t *mark)
{
    MDB_val key, value;
    const int result = seek(writer->checkpoint, writer->cursor, mark, &key, &value);
    if (result != 0 || !map_node_is_same_tree(mark, key.mv_data)) {
        return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
    }
    return put_dead(writer->checkpoint, mark, mark);
}

/* For a new node; the cursor is at the next old one, `key`. If many new ones come before that, they are to
 * fill their pages. */
static int begin_run(struct node_writer *writer, size_t place, MDB_val key, MDB_val value)
{
    size_t end = place + 1;
    while (end < writer->count && memcmp(writer->sorted[end].entry->key, key.mv_data, key.mv_size) < 0 &&
           !map_node_is_same_tree(writer->sorted[end].entry->key, key.mv_data)) {
        end++;
    }
    writer->run_end = end;
    writer->fill = (struct page_fill){0};
    return end - place < RUN_NODES_MIN
               ? MDB_SUCCESS
               : page_tail_set_aside(&writer->tail, &writer->checkpoint->guard, writer->cursor, key, value,
                                     writer->checkpoint->page_bytes);
}

static int maybe_fill_page(struct node_writer *writer, size_t place, size_t value_size)
{
    const struct write_buffer_entry *next =
        place + 1 < writer->run_end ? writer->sorted[place + 1].entry : NULL;
    if (next == NULL || next->deleted || is_mark(next)) {
        writer->fill = (struct page_fill){0};
        return MDB_SUCCESS;
    }
    return page_fill_prepare(&writer->fill, writer->cursor,
                             node_store_borrow(writer->sorted[place].entry->key), value_size,
                             node_store_borrow(next->key));
}

static int write_node(struct node_writer *writer, size_t place)
{
    struct node_checkpoint *checkpoint = writer->checkpoint;
    const struct write_buffer_entry *entry = writer->sorted[place].entry;
    MDB_val key = node_store_borrow(entry->key), old = {0};

    if (write_guard_check(&checkpoint->guard, &key, NULL) != 0) {
        return MDB_CORRUPTED;
    }
    int result =
        place < writer->run_end ? MDB_NOTFOUND : seek(checkpoint, writer->cursor, entry->key, &key, &old);
    const bool is_there = result == 0 && memcmp(key.mv_data, entry->key, MAP_NODE_KEY_BYTES) == 0;
    if (is_there && old.mv_size < MAP_NODE_HEAD_BYTES) {
        return MDB_CORRUPTED;
    }
    if (is_there) {
        result = write_guard_check_old_value(&checkpoint->guard, &key, &old);
    } else if (result == 0 && !entry->deleted) {
        result = begin_run(writer, place, key, old);
    } else if (result == MDB_NOTFOUND && place >= writer->run_end) {
        writer->run_end = writer->count; /* nothing follows */
        writer->fill = (struct page_fill){0};
    }
    if (result != 0 && result != MDB_NOTFOUND) {
        return result;
    }
    scrub_progress_note_node(checkpoint->scrub, entry->key,
                             is_there ? compressor_note_old_node(checkpoint->compressor, &key, &old) : 0,
                             entry->deleted ? 0 : entry->content_hash, checkpoint->changed);
    if (entry->deleted) {
        return is_there ? write_guard_delete(&checkpoint->guard, writer->cursor) : MDB_SUCCESS;
    }
    const struct prepared_node node = compressor_prepare_node(
        checkpoint->compressor, node_store_borrow(entry->key), write_buffer_node(entry));
    result = maybe_fill_page(writer, place, node.stored_size);
    return result != 0 ? result : compressor_put_node(checkpoint->compressor, writer->cursor, 0, &node);
}

static MDB_val name_at(const void *sorted, size_t place, uint8_t room[sizeof(uint64_t)])
{
    const struct write_buffer_entry *entry = ((const struct write_buffer_sorted *)sorted)[place].entry;
    (void)room;
    return (MDB_val){entry->key_size, (void *)(uintptr_t)entry->key};
}

struct read_ahead_list node_checkpoint_list_ahead(const struct write_guard *guard,
                                                  const struct write_buffer_sorted *sorted, size_t count)
{
    return (struct read_ahead_list){.tree = &guard->tree, .key_at = name_at, .list = sorted, .count = count};
}

static int write_entries(struct node_writer *writer)
{
    struct read_ahead_list ahead =
        node_checkpoint_list_ahead(&writer->checkpoint->guard, writer->sorted, writer->count);
    int result = MDB_SUCCESS;
    for (size_t i = 0; i < writer->count && result == 0; i++) {
        const struct write_buffer_entry *entry = writer->sorted[i].entry;
        if (i + ENTRIES_AHEAD < writer->count) {
            write_buffer_prefetch(writer->sorted[i + ENTRIES_AHEAD].entry);
        }
        read_ahead_in_list(&ahead, i);
        if (i >= writer->run_end && (result = page_tail_put_back(&writer->tail, writer->cursor)) != 0) {
            break;
        }
        if (!is_mark(entry)) {
            const struct node_checkpoint *checkpoint = writer->checkpoint;
            result = dirty_pages_add(checkpoint->dirty, checkpoint->transaction,
                                     checkpoint->page_bytes + entry->value_size);
            result = result != 0 ? result : write_node(writer, i);
        } else if (!entry->deleted) {
            result = kill_tree(writer, entry->key);
            i = skip_tree(writer->sorted, writer->count, i) - 1;
        }
    }
    return result != 0 ? result : page_tail_put_back(&writer->tail, writer->cursor);
}

static int write_part(struct node_checkpoint *checkpoint, const struct write_buffer *nodes)
{
    struct node_writer writer = {.checkpoint = checkpoint};
    int result = mdb_cursor_open(checkpoint->transaction, checkpoint->store->nodes, &writer.cursor);
    if (result != 0) {
        return result;
    }
    struct write_buffer_sorted *sorted = write_buffer_sort(nodes);
    writer.sorted = sorted;
    writer.count = copy_front_count(checkpoint->front, COPY_NODES, sorted, nodes->entries_count);
    result = write_entries(&writer);
    mdb_cursor_close(writer.cursor);
    page_tail_deinit(&writer.tail);
    free(sorted);
    return result;
}

/* ---- sweeping ---- */

/* Removes at most *left of their nodes. MDB_NOTFOUND: they have no more. */
static int sweep_trees(struct node_checkpoint *checkpoint, MDB_cursor *nodes, const struct dead_trees *trees,
                       uint64_t *left)
{
    struct read_ahead_walk ahead = {.tree = checkpoint->guard.tree, .skips_values = true};
    MDB_val key, value;
    int result = seek(checkpoint, nodes, trees->first.bytes, &key, &value);
    while (result == 0) {
        if (key.mv_size != MAP_NODE_KEY_BYTES) {
            return MDB_CORRUPTED;
        }
        if (memcmp(key.mv_data, trees->last.bytes, MAP_NODE_KEY_BYTES) > 0) {
            return MDB_NOTFOUND;
        }
        if (*left == 0) {
            break;
        }
        (*left)--;
        read_ahead_in_walk(&ahead, &key, &value);
        result = write_guard_check(&checkpoint->guard, &key, NULL);
        result = result != 0 ? result : write_guard_check_old_value(&checkpoint->guard, &key, &value);
        if (result == 0) {
            (void)compressor_note_old_node(checkpoint->compressor, &key, &value);
            result = write_guard_delete(&checkpoint->guard, nodes);
        }
        result = result != 0 ? result : seek(checkpoint, nodes, trees->first.bytes, &key, &value);
    }
    return result;
}

/* A living node with an altered key may seem to belong to the dead tree beside it. */
static int check_edge(const struct lmdb_tree *tree, const struct map_node_key *edge)
{
    const MDB_val key = node_store_borrow(edge->bytes);
    struct lmdb_cursor cursor;
    struct map_node node;
    int result = lmdb_cursor_seek(&cursor, tree, &key, NULL);

    for (int side = 0; side < 2 && result == 0; side++) {
        result = map_node_check(cursor.key.mv_data, cursor.key.mv_size, cursor.value.mv_data,
                                cursor.value.mv_size, &node) != MAP_NODE_DAMAGED
                     ? lmdb_cursor_next(&cursor)
                     : MDB_CORRUPTED;
    }
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

static int sweep(struct node_checkpoint *checkpoint, struct node_work work)
{
    MDB_cursor *dead = NULL, *nodes = NULL;
    int result = mdb_cursor_open(checkpoint->transaction, checkpoint->store->dead, &dead);
    result =
        result != 0 ? result : mdb_cursor_open(checkpoint->transaction, checkpoint->store->nodes, &nodes);
    for (uint64_t i = 0; i < work.sweep_trees && work.sweep_nodes > 0 && result == 0; i++) {
        struct dead_trees trees;
        MDB_val key, value;
        result = stamped_cursor_get(dead, &key, &value, MDB_FIRST);
        result = result != 0 ? result : write_guard_check_cursor(&checkpoint->dead_guard, dead);
        result = result != 0 ? result : node_store_decode_dead(&key, &value, &trees);
        result = result != 0 ? result : check_edge(&checkpoint->guard.tree, &trees.first);
        result = result != 0 ? result : check_edge(&checkpoint->guard.tree, &trees.last);
        checkpoint->guard.leaf = NULL;
        if (result == 0 &&
            (result = sweep_trees(checkpoint, nodes, &trees, &work.sweep_nodes)) == MDB_NOTFOUND) {
            result = write_guard_delete(&checkpoint->dead_guard, dead);
        }
    }
    lmdb_close_cursor(&nodes);
    lmdb_close_cursor(&dead);
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

int node_checkpoint_write(struct node_checkpoint *checkpoint)
{
    const struct node_work work = plan_work(checkpoint->store, checkpoint->tables);
    int result = clear_parts(checkpoint);
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        const struct write_buffer *nodes = nodes_in(checkpoint->tables[i]);
        result = nodes == NULL ? MDB_SUCCESS : write_part(checkpoint, nodes);
    }
    return result != 0 || work.sweep_trees == 0 ? result : sweep(checkpoint, work);
}
