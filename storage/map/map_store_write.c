/* map_store_write.c: a checkpoint: the tables of all parts that have changed and their meta, in one durable
 * transaction (pitfall 11).
 *
 * Keys are written in key order, so that neighbours in `data` are written while their page is at hand. Then
 * come the indexes (index_checkpoint.h), and last the nodes (node_checkpoint.h).
 */
#include "map_store.h"

#include "allocate.h"
#include "free_pages.h"
#include "index_checkpoint.h"
#include "lmdb_environment.h"
#include "lmdb_insides.h"
#include "map_structure.h"
#include "minimum.h"
#include "node_checkpoint.h"
#include "page_tail.h"
#include "read_ahead.h"
#include "stamped_reads.h"
#include "storage_bytes.h"
#include "storage_hash.h"
#include "storage_lmdb_error.h"

#include <stdlib.h>
#include <sys/mman.h>

enum {
    ENTRIES_AHEAD = 8,        /* how early entries are fetched into the processor's cache */
    RUN_KEYS_MIN = 64,        /* so many new keys in a row are worth a page_tail */
    FREED_PAGES_MIN = 256,    /* fewer are neither recycled at once nor evicted */
    EVICTED_STRETCH_MIN = 16, /* pages: each call takes a while, and few pages lie in shorter stretches */
    EVICTED_AT_ONCE = 256,    /* pages: a call may hold up the other threads */
};

struct checkpoint_writer {
    struct map_store *store;
    const struct map_store_part *part;
    unsigned number; /* of the part */
    MDB_txn *transaction;
    MDB_cursor *data;
    struct write_guard guards[MAP_TABLE_NODES];
    bool cleared; /* the tables were emptied: no key was there before */
    /* The keys to write, in their order. Those that are new or removed are then collected at the front: they
     * change `scan`. */
    struct write_buffer_sorted *sorted;
    size_t sorted_count;
    size_t scan_changes_count;
    struct write_buffer_sorted *expiry_changes;
    uint32_t expiry_changes_count, expiry_changes_capacity;
    size_t run_end; /* up to here new keys follow each other, with no old one between them */
    struct page_tail tail;
    uint64_t hash_seed;
    uint32_t rules_version;
    struct scrub_sum *changed;
    struct stored_count *stored;
    struct compressor *compressor;
};

static void note_expiry_change(struct checkpoint_writer *writer, const struct write_buffer_entry *entry,
                               uint64_t old_ms)
{
    const uint64_t times[] = {old_ms, entry->deleted ? 0 : entry->expiry_ms};
    for (size_t i = 0; i < 2 && times[0] != times[1]; i++) {
        if (times[i] != 0) {
            writer->expiry_changes =
                allocate_reserve(writer->expiry_changes, &writer->expiry_changes_capacity,
                                 writer->expiry_changes_count + 1, sizeof *writer->expiry_changes);
            writer->expiry_changes[writer->expiry_changes_count++] =
                (struct write_buffer_sorted){.entry = entry, .digits = times[i]};
        }
    }
}

static int checkpoint_put(struct checkpoint_writer *writer, const struct write_buffer_entry *entry,
                          MDB_val name)
{
    const struct map_record record = {.value = write_buffer_value(entry), .hash = entry->content_hash};
    return compressor_put_record(writer->compressor, writer->data, 0, writer->number, name, &record);
}

static void checkpoint_note_sums(struct checkpoint_writer *writer, const struct write_buffer_entry *entry,
                                 const struct map_record *old)
{
    struct map_record record = {0};
    if (!entry->deleted) {
        record.value = write_buffer_value(entry);
        record.hash = entry->content_hash;
    }
    scrub_progress_note_change(&writer->store->scrub, writer->number, entry->key, entry->key_size, old,
                               entry->deleted ? NULL : &record, writer->changed);
    stored_bytes_note_change(writer->stored, writer->number, entry->key, entry->key_size,
                             old == NULL ? NULL : &old->value, entry->deleted ? NULL : &record.value);
}

static bool lies_before(const struct write_buffer_entry *entry, const MDB_val *name)
{
    return map_name_compare(entry->key, entry->key_size, name->mv_data, name->mv_size) < 0;
}

/* The first place after this one whose key is not before `name`. */
static size_t find_run_end(const struct checkpoint_writer *writer, size_t place, const MDB_val *name)
{
    size_t begin = place + 1, end = writer->sorted_count;
    while (begin < end && begin - place < RUN_KEYS_MIN) { /* most runs are short */
        if (!lies_before(writer->sorted[begin].entry, name)) {
            return begin;
        }
        begin++;
    }
    while (begin < end) {
        const size_t middle = begin + (end - begin) / 2;
        if (lies_before(writer->sorted[middle].entry, name)) {
            begin = middle + 1;
        } else {
            end = middle;
        }
    }
    return begin;
}

/* For a new key. If many new ones follow before the next old one, they are to fill their pages. */
static int checkpoint_begin_run(struct checkpoint_writer *writer, size_t place, MDB_val key)
{
    MDB_val value;
    int result = mdb_cursor_get(writer->data, &key, &value, MDB_SET_RANGE);
    result = result != 0 ? result : write_guard_check_cursor(&writer->guards[MAP_TABLE_DATA], writer->data);
    if (result != 0) {
        writer->run_end = writer->sorted_count; /* nothing follows */
        return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
    }
    writer->run_end = find_run_end(writer, place, &key);
    return writer->run_end - place < RUN_KEYS_MIN
               ? MDB_SUCCESS
               : page_tail_set_aside(&writer->tail, &writer->guards[MAP_TABLE_DATA], writer->data, key, value,
                                     writer->store->page_bytes);
}

/* MDB_NOTFOUND: the key is new. */
static int checkpoint_find_old(struct checkpoint_writer *writer, MDB_val key, struct map_record *old)
{
    MDB_val value;
    if (writer->cleared) {
        return MDB_NOTFOUND;
    }
    int result = write_guard_check(&writer->guards[MAP_TABLE_DATA], &key, NULL);

    result = result != 0 ? result : mdb_cursor_get(writer->data, &key, &value, MDB_SET);
    result =
        result != 0 ? result : write_guard_check_old_value(&writer->guards[MAP_TABLE_DATA], &key, &value);
    if (result == 0) {
        result = map_record_decode(value.mv_data, value.mv_size, old) ? MDB_SUCCESS : MDB_CORRUPTED;
    }
    return result;
}

/* Puts or removes one key, and notes what that changes in the indexes. */
static int checkpoint_write_entry(struct checkpoint_writer *writer, size_t place)
{
    const struct write_buffer_entry *entry = writer->sorted[place].entry;
    const MDB_val name = map_store_borrow(entry->key, entry->key_size);
    struct map_record old = {0};
    int result = checkpoint_find_old(writer, name, &old);
    const bool present = result == 0;
    if (result == MDB_NOTFOUND) {
        if (entry->deleted) {
            return MDB_SUCCESS;
        }
        result = place < writer->run_end ? MDB_SUCCESS : checkpoint_begin_run(writer, place, name);
    }
    if (result != 0) {
        return result;
    }
    if (present == entry->deleted) {
        writer->sorted[writer->scan_changes_count++] = (struct write_buffer_sorted){
            .entry = entry,
            .digits = map_name_hash(writer->hash_seed, entry->key, entry->key_size),
        };
    }
    checkpoint_note_sums(writer, entry, present ? &old : NULL);
    compressor_note_old_record(writer->compressor, writer->number, name.mv_size, &old);
    note_expiry_change(writer, entry, old.value.expiry_ms);
    return entry->deleted ? write_guard_delete(&writer->guards[MAP_TABLE_DATA], writer->data)
                          : checkpoint_put(writer, entry, name);
}

static int add_dirty_page(const struct checkpoint_writer *writer, size_t more_bytes)
{
    return dirty_pages_add(&writer->store->dirty, writer->transaction,
                           writer->store->page_bytes + more_bytes);
}

static int checkpoint_write_entries(struct checkpoint_writer *writer)
{
    const size_t count = writer->sorted_count;
    struct read_ahead_list ahead =
        node_checkpoint_list_ahead(&writer->guards[MAP_TABLE_DATA], writer->sorted, count);
    int result = mdb_cursor_open(writer->transaction, writer->part->data, &writer->data);
    for (size_t i = 0; i < count && result == 0; i++) {
        if (i + ENTRIES_AHEAD < count) { /* in key order they are anywhere in memory */
            write_buffer_prefetch(writer->sorted[i + ENTRIES_AHEAD].entry);
        }
        read_ahead_in_list(&ahead, i);
        if (i == writer->run_end) {
            result = page_tail_put_back(&writer->tail, writer->data);
        }
        result = result != 0 ? result : add_dirty_page(writer, writer->sorted[i].entry->value_size);
        result = result != 0 ? result : checkpoint_write_entry(writer, i);
    }
    if (result == 0) {
        result = page_tail_put_back(&writer->tail, writer->data);
    }
    lmdb_close_cursor(&writer->data);
    page_tail_deinit(&writer->tail);
    return result;
}

static int checkpoint_write_scan(struct checkpoint_writer *writer)
{
    const struct index_checkpoint index = {
        writer->store, writer->transaction, writer->number, MAP_TABLE_SCAN, &writer->guards[MAP_TABLE_SCAN],
        NULL};
    writer->sorted = write_buffer_sort_by_digits(writer->sorted, writer->scan_changes_count);
    return index_checkpoint_write(&index, writer->sorted, writer->scan_changes_count);
}

/* The copy of a compaction has no outdated rows. */
static int checkpoint_write_expiry(struct checkpoint_writer *writer)
{
    struct write_guard *guard = &writer->guards[MAP_TABLE_EXPIRY];
    struct outdated_checkpoint outdated = {
        .store = writer->store, .transaction = writer->transaction, .part = writer->number, .index = guard};
    const struct index_checkpoint index = {
        writer->store, writer->transaction, writer->number, MAP_TABLE_EXPIRY, guard, &outdated};
    uint32_t count = writer->expiry_changes_count;
    int result = MDB_SUCCESS;

    writer->expiry_changes = write_buffer_sort_by_digits(writer->expiry_changes, count);
    if (writer->cleared) {
        result = outdated_checkpoint_clear(&outdated);
    } else if (writer->rules_version >= OUTDATED_RULES_VERSION && writer->store->front == NULL) {
        result = outdated_checkpoint_write(&outdated, writer->expiry_changes, &count);
    }
    return result != 0 ? result : index_checkpoint_write(&index, writer->expiry_changes, count);
}

static int checkpoint_write_rows(struct map_store *store, MDB_txn *transaction,
                                 const struct map_row_share *rows)
{
    int result = MDB_SUCCESS;
    for (int kind = 0; kind < MAP_ROWS_COUNT && result == 0; kind++) {
        MDB_val record = {MAP_ROW_HEAD_BYTES + rows[kind].size, NULL};
        const struct map_row row = map_row_get(&rows[kind]);
        if (rows[kind].has_changed) {
            result = map_store_reserve_row(store, transaction, (enum map_row_kind)kind, &record);
        }
        if (record.mv_data != NULL && result == 0) {
            map_row_encode(record.mv_data, (enum map_row_kind)kind, &row);
        }
    }
    return result;
}

/* One part of the map. */
static int checkpoint_write_part(struct checkpoint_writer *writer, const struct write_buffer *table,
                                 uint64_t keys)
{
    const struct copy_front *front = writer->store->front;
    const unsigned data = copy_table_of(writer->number, COPY_DATA);
    MDB_stat statistics;
    int result = MDB_SUCCESS;
    writer->cleared = table->cleared;
    writer->sorted = write_buffer_sort(table);
    writer->sorted_count = copy_front_count(front, data, writer->sorted, table->entries_count);
    if (table->cleared) {
        const MDB_dbi tables[] = {writer->part->data, writer->part->expiry, writer->part->scan};
        writer->stored->parts[writer->number] = 0;
        writer->compressor->saved.of_parts[writer->number] = 0;
        for (size_t i = 0; i < 3 && result == 0; i++) {
            result = copied_pages_drop(&writer->store->copied, tables[i]);
        }
    }
    for (enum map_table i = MAP_TABLE_DATA; i < MAP_TABLE_NODES && !table->cleared && result == 0; i++) {
        result = map_structure_open_guard(writer->store, i, writer->number, &writer->guards[i]);
    }
    result = result != 0 ? result : checkpoint_write_entries(writer);
    result = result != 0 ? result : checkpoint_write_scan(writer);
    free(writer->sorted);
    result = result != 0 ? result : checkpoint_write_expiry(writer);
    free(writer->expiry_changes);
    result = result != 0 ? result : mdb_stat(writer->transaction, writer->part->data, &statistics);
    return result == 0 && copy_front_has_table(front, data) && statistics.ms_entries != keys ? MDB_CORRUPTED
                                                                                             : result;
}

static int checkpoint_write_nodes(const struct checkpoint_writer *writer,
                                  const struct write_buffer *const *tables)
{
    struct node_checkpoint nodes = {
        .store = &writer->store->nodes,
        .transaction = writer->transaction,
        .tables = tables,
        .front = writer->store->front,
        .page_bytes = writer->store->page_bytes,
        .compressor = writer->compressor,
        .dirty = &writer->store->dirty,
        .copied = &writer->store->copied,
        .scrub = &writer->store->scrub,
        .changed = writer->changed,
    };
    int result = map_structure_open_guard(writer->store, MAP_TABLE_NODES, 0, &nodes.guard);

    result =
        result != 0 ? result : map_structure_open_guard(writer->store, MAP_TABLE_DEAD, 0, &nodes.dead_guard);
    return result != 0 ? result : node_checkpoint_write(&nodes);
}

/* Writes everything, but does not commit. */
static int checkpoint_write_all(struct map_store *store, MDB_txn *transaction,
                                const struct map_store_changes *changes, struct scrub_sum *changed,
                                struct stored_count *stored)
{
    struct compressor compressor;
    struct checkpoint_writer first = {
        .store = store,
        .transaction = transaction,
        .hash_seed = changes->meta->hash_seed,
        .rules_version = changes->meta->rules_version,
        .changed = changed,
        .stored = stored,
        .compressor = &compressor,
    };
    compressor_init(&compressor, store->compression, changes->meta->rules_version, store->page_bytes);
    int result = saved_pages_get(transaction, store->meta, &compressor.saved);
    store->dirty.bytes = store->dirty.earlier_bytes = 0;
    store->copied.transaction = transaction;
    store->copied.owners = store->owners;
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        struct checkpoint_writer writer = first;
        writer.part = &store->parts[i];
        writer.number = i;
        if (changes->tables[i] != NULL) {
            result = checkpoint_write_part(&writer, changes->tables[i], changes->databases->parts[i].keys);
        }
    }
    result = result != 0 ? result : checkpoint_write_nodes(&first, changes->tables);
    result = result != 0 ? result : saved_pages_put(transaction, store->meta, &compressor.saved);
    compressor_deinit(&compressor);
    if (result == 0) {
        result = stored_bytes_put(transaction, store->meta, stored, changes->meta->applied_index);
    }
    if (result == 0) {
        result = checkpoint_write_rows(store, transaction, changes->rows);
    }
    result = result != 0 ? result : map_structure_put_count(store, transaction, changes->meta->applied_index);
    return result != 0 ? result : map_store_put_meta(store, transaction, changes->meta);
}

/* Fails if an earlier failure has left the store, or what is on the disk, in doubt. */
static enum storage_status map_store_refuse_write(const struct map_store *store, struct storage_error *error)
{
    const char *broken = map_store_error(store);
    if (broken != NULL) {
        return storage_fail(error, STORAGE_FAILED, "%s", broken);
    }
    if (atomic_load(&store->write_failed)) {
        return storage_fail(
            error, STORAGE_FAILED,
            "%s: an earlier checkpoint failed and its outcome on disk is unknown: nothing more is written. "
            "Restart the node once the disk is sound",
            store->directory);
    }
    return STORAGE_OK;
}

static enum storage_status map_store_fail_write(struct map_store *store, int result, const char *doing,
                                                struct storage_error *error)
{
    enum storage_status status = storage_fail_lmdb(error, result, store->directory, doing);
    if (status != STORAGE_FULL) {
        atomic_store(&store->write_failed, true);
    }
    return status;
}

static enum storage_status note_reserved(struct map_store *store, enum storage_status status)
{
    if (status != STORAGE_OK && status != STORAGE_FULL) {
        atomic_store(&store->write_failed, true);
    }
    return status;
}

enum storage_status map_store_reserve(struct map_store *store, const struct space_need *need,
                                      struct storage_error *error)
{
    const enum storage_status status = map_store_refuse_write(store, error);
    return status != STORAGE_OK ? status
                                : note_reserved(store, space_reserve_ensure(&store->space, need, error));
}

static void evict_stretch(void *context, uint64_t page, uint64_t count)
{
    const struct map_store *store = context;
    const uintptr_t file = (uintptr_t)page_owners_get_file(store->environment);
    if (count < EVICTED_STRETCH_MIN) {
        return;
    }
    for (uint64_t done = 0; done < count; done += EVICTED_AT_ONCE) {
        const uint64_t piece = min_u64(count - done, EVICTED_AT_ONCE);
        (void)madvise((void *)(file + (page + done) * store->page_bytes), piece * store->page_bytes,
                      MADV_PAGEOUT);
    }
}

void map_store_evict_freed_pages(struct map_store *store)
{
    MDB_txn *transaction = NULL;
    if (store->freed_by == 0 || atomic_load(&store->snapshots_count) > 0 || /* they may read these pages */
        mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction) != 0) {
        return;
    }
    (void)free_pages_visit(transaction, store->freed_by, evict_stretch, store);
    mdb_txn_abort(transaction);
    store->freed_by = 0;
}

/* Notes whether transaction `id`, which was just committed, has freed many pages. */
static void map_store_note_freed(struct map_store *store, size_t id)
{
    MDB_txn *transaction = NULL;
    uint64_t bytes = 0;
    if (mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction) == 0) {
        (void)free_pages_bytes(transaction, id, &bytes);
        mdb_txn_abort(transaction);
    }
    store->freed_by = bytes < FREED_PAGES_MIN * store->page_bytes ? 0 : id;
}

/* Writes `meta` once more, as it is: LMDB does not commit a transaction that has written nothing. */
static int map_store_commit_unchanged(struct map_store *store)
{
    MDB_txn *transaction = NULL;
    char name[] = MAP_META_NAME;
    MDB_val key = {sizeof name - 1, name};
    MDB_val value;
    int result = mdb_txn_begin(store->environment, NULL, 0, &transaction);
    if (result != 0) {
        return result;
    }
    result = stamped_get(transaction, store->meta, &key, &value);
    if (result == 0) {
        uint8_t *copy = allocate(value.mv_size);
        memcpy(copy, value.mv_data, value.mv_size);
        value.mv_data = copy;
        result = mdb_put(transaction, store->meta, &key, &value, 0);
        free(copy);
    }
    if (result != 0) {
        mdb_txn_abort(transaction);
        return result;
    }
    return copied_pages_commit(&(struct copied_pages){.transaction = transaction});
}

/* Lets the next checkpoint use the pages that the last one has freed. LMDB reuses freed pages only in the
 * next transaction but one, so this is a transaction that changes nothing. Without it the file, and its part
 * of the page cache, would grow to three times the data instead of twice. STORAGE_FULL: there is no room even
 * for this. */
static enum storage_status map_store_recycle_pages(struct map_store *store, struct storage_error *error)
{
    const struct space_need need = {.pages = SPACE_SMALL_PAGES};
    enum storage_status status = map_store_reserve(store, &need, error);
    if (status != STORAGE_OK) {
        return status;
    }
    int result = map_store_commit_unchanged(store);
    if (result == 0) {
        return STORAGE_OK;
    }
    return map_store_fail_write(store, result, "freeing pages of the map", error);
}

/* There is no room now, but the next try may find the pages that are recycled here. */
static enum storage_status map_store_give_up(struct map_store *store, struct storage_error *error)
{
    struct storage_error second;
    const enum storage_status status = map_store_recycle_pages(store, &second);
    if (status == STORAGE_OK || status == STORAGE_FULL) {
        return STORAGE_FULL;
    }
    *error = second;
    return status;
}

/* May begin a trial (space_reserve.h). `error` then says what is lacking, in case that fails. */
static enum storage_status map_store_make_room(struct map_store *store,
                                               const struct write_buffer *const *tables,
                                               const struct space_need *need, struct storage_error *error)
{
    struct space_need less = *need;
    enum storage_status status = map_store_reserve(store, need, error);
    /* To count what is not written takes a while. But who removes a tree to make room must get it. */
    const uint64_t dead_pages =
        status == STORAGE_FULL ? node_checkpoint_dead_bytes(tables) / store->page_bytes : 0;
    if (dead_pages > 0) {
        assert(dead_pages < need->pages);
        less.pages -= dead_pages;
        status = map_store_reserve(store, &less, error);
    }
    if (status == STORAGE_FULL && less.unlikely_pages > 0) {
        status = note_reserved(store, space_reserve_begin_trial(&store->space, &less, error));
    }
    return status == STORAGE_FULL ? map_store_give_up(store, error) : status;
}

enum storage_status map_store_write(struct map_store *store, const struct map_store_changes *changes,
                                    const struct space_need *need, struct storage_error *error)
{
    enum storage_status status = map_store_refuse_write(store, error);
    if (status != STORAGE_OK) {
        return status;
    }
    MDB_txn *transaction = NULL;
    struct scrub_sum changed = {0};
    struct stored_count stored = store->stored.count;
    size_t id = 0;
    int result = map_structure_prepare(store, changes->tables);

    result = result != 0 ? result : lmdb_environment_clear_readers(store->environment);
    if (result == 0) {
        status = map_store_make_room(store, changes->tables, need, error);
        if (status != STORAGE_OK) {
            return status;
        }
        result = mdb_txn_begin(store->environment, NULL, 0, &transaction);
    }
    if (result == 0) {
        id = mdb_txn_id(transaction);
        result = checkpoint_write_all(store, transaction, changes, &changed, &stored);
        lmdb_insides_end_transaction(transaction);
        if (result == 0) {
            result = copied_pages_commit(&store->copied);
        } else {
            mdb_txn_abort(transaction);
        }
    }
    if (space_reserve_end_trial(&store->space) && result == MDB_MAP_FULL) {
        return map_store_give_up(store, error);
    }
    if (result == 0) {
        const struct write_buffer *scrubbed = changes->tables[store->scrub.part];
        scrub_progress_note_commit(&store->scrub, scrubbed != NULL && scrubbed->cleared, &changed);
        map_store_note_freed(store, id);
        status = store->freed_by == 0 ? STORAGE_OK : map_store_recycle_pages(store, error);
        stored_bytes_take(&store->stored, &stored);
        if (status != STORAGE_OK && status != STORAGE_FULL) {
            return status;
        }
        result = map_structure_follow_checkpoint(store);
    }
    if (result == 0) {
        /* If this fails, map_store_renew() tries again, and reports it. */
        const enum storage_status ignored = map_store_begin_reading(store, &store->next, error);
        (void)ignored;
        return STORAGE_OK;
    }
    return map_store_fail_write(store, result, "writing a checkpoint of the map", error);
}
