/* map_store_need.c: the most pages that a checkpoint can take; see map_store_need() in map_store.h.
 *
 * A transaction takes a page for one of three reasons:
 *
 * - It copies a page before it changes it, and each page only once. So the copies in a table are at most the
 *   pages of that table. A put changes one leaf. A removal changes two, for a leaf that is nearly empty takes
 *   a record from its neighbour. The branches above them change too.
 * - It splits a page. A put splits one leaf at most, and a removal none. Each old page may be full, as after
 *   a restore, and then the first put splits it. Further splits need half a page of new bytes each, which is
 *   what write_buffer.page_bytes counts.
 * - A large value gets pages of its own.
 *
 * Few neighbours change, and few old pages split. Those pages are unlikely. A checkpoint that lacks room is
 * tried all the same (space_reserve.h), or deletions would often wait for room that they do not need.
 *
 * Pages that it frees, as FLUSHALL does, count for nothing here. Which free pages it may use, and the list
 * of them, are the affair of space_reserve.h.
 */
#include "map_store.h"

#include "minimum.h"
#include "node_checkpoint.h"

#include <string.h>

/* For a change in `expiry`, where the keys of one time may be a tree: the leaf, the root and a leaf of that
 * tree, and a neighbour or a split. Other branches in such trees are shared by many changes. */
enum { PAGES_PER_EXPIRY = 4, LIKELY_PAGES_PER_EXPIRY = 3 };

/* For the tables of one checkpoint, in pages. */
struct tally {
    uint64_t pages;
    uint64_t unlikely_pages; /* of these */
    uint64_t optional_pages;
    /* In `expiry` and `outdated`, where the sum of all parts has a limit. */
    uint64_t expiry_pages, likely_expiry_pages, optional_expiry_pages;
    uint64_t expiry_puts, optional_expiry_puts;
    uint64_t expiry_leaves;
    uint64_t value_bytes_max;
};

static uint64_t pages_for(const struct map_store *store, uint64_t bytes)
{
    return (bytes + store->page_bytes - 1) / store->page_bytes;
}

/* Scattered deletions leave free pages that lie alone. Those are room for all but large records. */
static uint64_t run_for(const struct map_store *store, uint64_t bytes)
{
    return bytes <= store->page_bytes / 2 ? 1 : bytes / store->page_bytes + 2;
}

static void add_pages(struct tally *tally, uint64_t most, uint64_t likely)
{
    tally->pages += most;
    tally->unlikely_pages += most - min_u64(likely, most);
}

/* Copies of so many leaves, of the neighbours of some, and of their branches. Each of those may split, even
 * in a removal: that can give it a longer key. */
static void add_copies(struct tally *tally, const struct lmdb_tree *tree, uint64_t branches,
                       uint64_t changed_leaves, uint64_t neighbours)
{
    const uint64_t likely = min_u64(changed_leaves, tree->leaves_count);
    const uint64_t most = min_u64(changed_leaves + neighbours, tree->leaves_count);

    add_pages(tally, most + 2 * min_u64(most * tree->levels, branches),
              likely + min_u64(likely * tree->levels, branches));
}

/* Splits among so many old leaves, and large values. */
static void add_values(struct tally *tally, const struct map_store *store, const struct write_buffer *table,
                       uint64_t leaves)
{
    const uint64_t puts = min_u64(table->puts_count, table->entries_count);
    const uint64_t shared = pages_for(store, table->shared_page_bytes);

    add_pages(tally, min_u64(puts, leaves + shared), shared);
    tally->pages += pages_for(store, table->own_page_bytes);
    tally->value_bytes_max = max_u64(tally->value_bytes_max, table->value_bytes_max);
}

static uint64_t name_pages(const struct map_store *store, const struct write_buffer *table)
{
    return pages_for(store, table->page_bytes - table->shared_page_bytes - table->own_page_bytes);
}

/* A key changes `scan` only if it comes or goes. */
static void add_old_keys(struct tally *tally, const struct map_store *store, unsigned number,
                         const struct write_buffer *table)
{
    const struct map_store_part *part = &store->parts[number];
    const uint64_t deleted = min_u64(table->deletes_count, table->entries_count);
    const uint64_t created = min_u64(table->created_count, table->entries_count);
    const uint64_t scan_changes = min_u64(created + deleted, table->entries_count);

    add_copies(tally, &store->reading.data[number], part->data_branches, table->entries_count, deleted);
    add_copies(tally, &store->reading.scan[number], part->scan_branches, scan_changes, deleted);
    add_pages(tally, min_u64(created, part->scan_leaves), 0);
}

/* With ample room a checkpoint also removes an outdated row for each change, and all at the front. */
static void add_expiries(struct tally *tally, const struct map_store *store, unsigned number,
                         const struct write_buffer *table)
{
    const struct map_store_part *part = &store->parts[number];
    const struct lmdb_tree *expiry = &store->reading.expiry[number],
                           *outdated = &store->reading.outdated[number];
    const uint64_t removals = min_u64(table->entries_count, part->expiring_count);
    const uint64_t changes = table->expiring_count + removals;
    const uint64_t urgent = min_u64(outdated_rows_count_urgent(changes), outdated->records_count);
    const uint64_t branches = min_u64((changes + urgent) * expiry->levels, part->expiry_branches);

    tally->expiry_pages += (changes + urgent) * PAGES_PER_EXPIRY + 2 * branches;
    tally->likely_expiry_pages += (changes + urgent) * LIKELY_PAGES_PER_EXPIRY + branches;
    tally->optional_expiry_pages +=
        (min_u64(changes, outdated->records_count) + outdated->leaves_count) * PAGES_PER_EXPIRY;
    tally->expiry_puts += table->expiring_count;
    tally->optional_expiry_puts += removals;
    tally->expiry_leaves += expiry->leaves_count;
}

/* Beyond node_checkpoint_copied_pages(). The nodes of new trees all follow one old leaf. */
static void add_nodes(struct tally *tally, const struct map_store *store, const struct write_buffer *nodes)
{
    const uint64_t changed =
        min_u64(min_u64(nodes->old_tree_changes, nodes->entries_count), store->nodes.leaves);

    add_values(tally, store, nodes, changed + 1);
    tally->pages += name_pages(store, nodes);
    add_pages(tally, min_u64(nodes->deletes_count, changed), 0);
    add_pages(tally, min_u64(changed * store->nodes.levels, store->nodes.branch_pages), 0);
}

static void add_part(struct tally *tally, const struct map_store *store, unsigned number,
                     const struct write_buffer *table)
{
    /* A name takes new room if its key is new or expires, and less than a page then. Others may get an
     * outdated row. */
    const uint64_t names = name_pages(store, table);
    const uint64_t new_names = min_u64(names, table->created_count + table->expiring_count);

    tally->pages += new_names;
    add_values(tally, store, table, table->cleared ? 0 : store->parts[number].data_leaves);
    if (!table->cleared) {
        add_old_keys(tally, store, number, table);
        add_expiries(tally, store, number, table);
        tally->optional_pages += min_u64(names - new_names, store->parts[number].expiring_count);
    }
    if (table->nodes != NULL) {
        add_nodes(tally, store, table->nodes);
    }
}

/* Each old page is copied once, and split once before new bytes pay for that. Instead of its split, a leaf of
 * `expiry` may give the keys of two times a page each. A put adds a leaf, and a branch above it at most. */
static uint64_t limit_expiry_pages(const struct map_store *store, const struct tally *tally, uint64_t pages,
                                   uint64_t puts)
{
    const uint64_t old = store->expiry_pages_max;
    return min_u64(pages, old + min_u64(2 * puts, old + tally->expiry_leaves));
}

/* Every turn asks, and few clusters use more than Redis' 16 databases. */
static unsigned tables_end(const struct write_buffer *const *tables)
{
    enum { USUAL = 16 };
    static const struct write_buffer *const NONE[MAP_DATABASES - USUAL];
    return memcmp(tables + USUAL, NONE, sizeof NONE) == 0 ? USUAL : MAP_DATABASES;
}

struct space_need map_store_need(const struct map_store *store, const struct write_buffer *const *tables,
                                 const struct map_row_share *rows)
{
    const uint64_t page = store->page_bytes;
    struct tally tally = {.pages = node_checkpoint_copied_pages(&store->nodes, tables)};
    for (unsigned i = 0, end = tables_end(tables); i < end; i++) {
        if (tables[i] != NULL) {
            add_part(&tally, store, i, tables[i]);
        }
    }
    const uint64_t expiry = limit_expiry_pages(store, &tally, tally.expiry_pages, tally.expiry_puts);
    const uint64_t ample_expiry =
        limit_expiry_pages(store, &tally, tally.expiry_pages + tally.optional_expiry_pages,
                           tally.expiry_puts + tally.optional_expiry_puts);
    add_pages(&tally, expiry, min_u64(tally.likely_expiry_pages, store->expiry_pages_max));
    struct space_need need = {
        .pages = tally.pages + MAP_MEMBERSHIP_BYTES_MAX / page + 1 + SPACE_SMALL_PAGES,
        .unlikely_pages = tally.unlikely_pages,
        .run_pages = run_for(store, MAP_RECORD_HEAD_BYTES + tally.value_bytes_max),
        .optional_pages = tally.optional_pages + ample_expiry - expiry,
    };
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        const uint64_t bytes = MAP_ROW_HEAD_BYTES + (uint64_t)rows[kind].size;
        if (rows[kind].has_changed) {
            need.pages += bytes / page + 2;
            need.run_pages = max_u64(need.run_pages, run_for(store, bytes));
        }
    }
    return need;
}
