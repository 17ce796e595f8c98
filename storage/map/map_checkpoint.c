/* map_checkpoint.c: how full the active tables are, how frozen ones get to the disk or back, and what memory
 * and disk space all of it takes.
 */
#include "map_internal.h"

#include "lmdb_environment.h"
#include "lmdb_insides.h"
#include "minimum.h"
#include "node_checkpoint.h"

#include <malloc.h>
#include <pthread.h>
#include <string.h>
#include <time.h>

enum {
    THAW_BYTES_MAX = 8 * 1024 * 1024,
    THAW_KEYS_MAX = 20000,
    PACED_BYTES_MIN = 4 * 1024 * 1024, /* a checkpoint of less disturbs nobody */
    /* A byte of log counts for no more bytes of the table, else a few copies of large values
     * (map_sizes.h) would make the next ones look just as large. */
    TABLE_BYTES_MAX = 16,
    NODE_TABLE_BYTES_MAX = 64, /* the same for nodes: one small item changes a whole leaf or more */
    OUTGROWN_BYTES_MIN = 4 * 1024 * 1024,
    RELEASE_BYTES = 4 * 1024 * 1024,
    HURRIED_RELEASE_BYTES = 32 * 1024 * 1024,
    RETIRED_BYTES_MIN = 1024 * 1024,       /* smaller tables are freed at once */
    RETIRED_BYTES_MORE = 20 * 1024 * 1024, /* than two full tables: beyond that, so are all */
    /* How long a restart takes to apply a change again, on one processor: of a key that the table does not
     * know yet, and of another one. Measured with 3.5 million keys, and with 100,000. */
    NEW_KEY_NS = 600,
    KNOWN_KEY_NS = 300,
    /* So much of that is allowed by default, or so much for each REPLAY_PAGES if that is more. */
    REPLAY_MS = 750,
    REPLAY_PAGES = 200000,
};

uint64_t map_bytes_since_freeze(const struct map *map)
{
    return map->bytes_since_freeze;
}

/* Of all tables of a kind. */
struct tables_size {
    uint64_t entries, bytes, filled_bytes, page_bytes;
    uint64_t nodes_filled_bytes; /* of filled_bytes */
};

static void count_table(struct tables_size *size, const struct write_buffer *table)
{
    size->entries += table->entries_count;
    size->bytes += write_buffer_bytes(table);
    size->filled_bytes += write_buffer_filled_bytes(table);
    size->page_bytes += table->page_bytes;
    if (table->nodes != NULL) {
        size->entries += table->nodes->entries_count;
        size->page_bytes += table->nodes->page_bytes;
        size->nodes_filled_bytes += write_buffer_filled_bytes(table->nodes);
    }
}

static struct tables_size size_of_active(const struct map *map)
{
    struct tables_size size = {0};
    count_table(&size, map->nothing);
    for (unsigned i = 0; i < map->used_count; i++) {
        if (map->used[i]->active != map->nothing) {
            count_table(&size, map->used[i]->active);
        }
    }
    return size;
}

static struct tables_size size_of_frozen(const struct map *map)
{
    struct tables_size size = {0};
    for (unsigned i = 0; i < map->used_count; i++) {
        if (map->used[i]->frozen != NULL) {
            count_table(&size, map->used[i]->frozen);
        }
    }
    return size;
}

static uint64_t replay_part(const struct map *map, uint64_t entries, uint64_t changes)
{
    const uint64_t pages = max_u64(map->store->reading.used_bytes / map->store->page_bytes, REPLAY_PAGES);
    const uint64_t whole =
        (map->replay_ms == 0 ? REPLAY_MS : map->replay_ms) * 1000000 / REPLAY_PAGES * pages;
    const uint64_t new_keys = entries < changes ? entries : changes;
    return (new_keys * NEW_KEY_NS + (changes - new_keys) * KNOWN_KEY_NS) * PACED_SYNC_WHOLE / whole;
}

uint64_t map_replay_part(const struct map *map)
{
    return replay_part(map, size_of_active(map).entries, map->changes_since_freeze);
}

uint64_t map_frozen_replay_part(const struct map *map)
{
    return replay_part(map, size_of_frozen(map).entries, map->checkpoint.is_begun ? map->frozen_changes : 0);
}

bool map_has_outgrown_store(const struct map *map)
{
    return max_u64(map->bytes_since_freeze, size_of_active(map).filled_bytes) >
           max_u64(map->store->reading.used_bytes, OUTGROWN_BYTES_MIN);
}

bool map_is_clean(const struct map *map)
{
    return map->frozen_index == map->meta.applied_index;
}

bool map_has_frozen(const struct map *map)
{
    return map->checkpoint.is_begun;
}

bool map_is_filled(const struct map *map, uint32_t part, uint32_t parts)
{
    assert(part > 0 && part <= parts);
    return size_of_active(map).filled_bytes >= map->buffer_bytes_max / parts * part;
}

uint32_t map_filled_part(const struct map *map)
{
    const uint64_t filled = size_of_active(map).filled_bytes;
    return filled >= map->buffer_bytes_max ? PACED_SYNC_WHOLE
                                           : (uint32_t)(filled * PACED_SYNC_WHOLE / map->buffer_bytes_max);
}

uint64_t map_log_bytes_to_fill(const struct map *map)
{
    const struct tables_size size = size_of_active(map);
    const uint64_t filled = size.filled_bytes, of_nodes = size.nodes_filled_bytes;
    const uint64_t least = (filled - of_nodes) / TABLE_BYTES_MAX + of_nodes / NODE_TABLE_BYTES_MAX;
    uint64_t left = filled < map->buffer_bytes_max ? map->buffer_bytes_max - filled : 0;
    const uint64_t log_bytes = map->bytes_since_freeze > least ? map->bytes_since_freeze : least;
    return (uint64_t)((double)left * (double)log_bytes / (double)filled);
}

bool map_is_freeze_due(const struct map *map)
{
    return map_is_filled(map, 1, 1);
}

bool map_is_full(const struct map *map)
{
    return map->checkpoint.is_begun && map_is_freeze_due(map);
}

static bool is_oversized(const struct map *map, uint64_t bytes)
{
    return bytes > 2 * (uint64_t)map->buffer_bytes_max + RETIRED_BYTES_MORE;
}

bool map_frozen_is_oversized(const struct map *map)
{
    return is_oversized(map, size_of_frozen(map).bytes);
}

static struct space_need frozen_need(const struct map *map)
{
    return map_store_need(map->store, map->checkpoint.tables, map->checkpoint.rows);
}

uint8_t *map_renew_row(struct map *map, enum map_row_kind kind, size_t size)
{
    struct map_row_share *const row = &map->rows[kind];
    assert(!map->in_entry);
    map_row_release(row);
    row->begun_index = map->meta.applied_index;
    row->has_changed = true;
    return map_row_extend(row, size);
}

/* The record of databases, from the first keys in another one than 0 on. */
static void note_databases(struct map *map)
{
    uint8_t bytes[MAP_DATABASES_ROW_BYTES_MAX];
    struct map_row_share *const row = &map->rows[MAP_ROW_DATABASES];
    const size_t size = map_databases_write(&map->checkpoint.databases, bytes);
    const bool has_others = size > MAP_DATABASE_ROW_BYTES || (size > 0 && bytes[0] != 0);
    if (row->size == 0 && !has_others) {
        return;
    }
    map_row_release(row);
    row->begun_index = map->meta.applied_index;
    map_row_append(row, bytes, size);
    row->has_changed = true;
}

static void freeze_rows(struct map *map)
{
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        map->checkpoint.rows[kind] = map_row_share(&map->rows[kind]);
        map->rows[kind].has_changed = false;
    }
}

static void thaw_rows(struct map *map)
{
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        struct map_row_share *frozen = &map->checkpoint.rows[kind];
        map->rows[kind].has_changed =
            map->rows[kind].has_changed || (frozen->has_changed && !map->checkpoint.written);
        map_row_release(frozen);
    }
}

static void freeze_parts(struct map *map)
{
    struct map_checkpoint *checkpoint = &map->checkpoint;
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        struct map_part *part = &map->parts[i];
        part->frozen = part->active == map->nothing ? NULL : part->active;
        part->active = map->nothing;
        checkpoint->tables[i] = part->frozen;
        checkpoint->databases.parts[i] = part->is;
    }
}

struct map_checkpoint *map_freeze(struct map *map)
{
    assert(!map->in_entry);
    assert(!map->checkpoint.is_begun);
    freeze_parts(map);
    note_databases(map);
    map_keep_counts(map);
    map->frozen_index = map->meta.applied_index;
    map->frozen_bytes = map->bytes_since_freeze;
    map->bytes_since_freeze = 0;
    map->frozen_changes = map->changes_since_freeze;
    map->changes_since_freeze = 0;
    map->checkpoint.store = map->store;
    map->checkpoint.is_begun = true;
    map->checkpoint.meta = map->meta;
    freeze_rows(map);
    map->checkpoint.need = frozen_need(map);
    map->checkpoint.written = false;
    map->checkpoint.is_paced = map->paces_syncs && size_of_frozen(map).page_bytes >= PACED_BYTES_MIN;
    atomic_store(&map->checkpoint.sync.part_due, 0);
    atomic_store(&map->checkpoint.sync.paused_us, 0);
    return &map->checkpoint;
}

uint64_t map_checkpoint_index(const struct map_checkpoint *checkpoint)
{
    return checkpoint->meta.applied_index;
}

enum storage_status map_checkpoint_write(struct map_checkpoint *checkpoint, struct storage_error *error)
{
    clockid_t clock = 0;
    assert(checkpoint->is_begun && !checkpoint->written);
    (void)pthread_getcpuclockid(pthread_self(), &clock);
    atomic_store(&checkpoint->writer_clock, clock);
    if (checkpoint->is_paced) {
        paced_sync_begin(&checkpoint->sync);
    }
    const struct map_store_changes changes = {.tables = checkpoint->tables,
                                              .databases = &checkpoint->databases,
                                              .rows = checkpoint->rows,
                                              .meta = &checkpoint->meta};
    /* If a read has failed, what was applied since is not to be trusted. map_store_write() refuses it. */
    enum storage_status status = map_store_write(checkpoint->store, &changes, &checkpoint->need, error);
    if (status == STORAGE_OK && checkpoint->echo != NULL) {
        checkpoint->echo(checkpoint->echo_context, &changes);
    }
    paced_sync_end();
    atomic_store(&checkpoint->writer_clock, 0);
    atomic_store(&checkpoint->store->full_count,
                 status == STORAGE_FULL ? atomic_load(&checkpoint->store->full_count) + 1 : 0);
    checkpoint->written = status == STORAGE_OK;
    return status;
}

void map_checkpoint_set_part_due(struct map_checkpoint *checkpoint, uint32_t part)
{
    atomic_store_explicit(&checkpoint->sync.part_due, part, memory_order_relaxed);
}

uint64_t map_checkpoint_paused_ms(const struct map_checkpoint *checkpoint)
{
    return atomic_load_explicit(&checkpoint->sync.paused_us, memory_order_relaxed) / 1000;
}

uint64_t map_checkpoint_progress(const struct map *map)
{
    const clockid_t clock = atomic_load(&map->checkpoint.writer_clock);
    struct timespec used;
    return clock != 0 && clock_gettime(clock, &used) == 0
               ? (uint64_t)used.tv_sec * 1000000000 + (uint64_t)used.tv_nsec
               : 0;
}

void map_checkpoint_try_again(struct map *map, struct map_checkpoint *checkpoint)
{
    assert(checkpoint == &map->checkpoint && checkpoint->is_begun && !checkpoint->written);
    map_store_renew(map->store, map->durable_index);
    node_checkpoint_note_room(&map->store->nodes, false);
    checkpoint->need = frozen_need(map);
}

/* Adds what only the older table knows to the newer one. */
static void merge_tables(struct write_buffer *newer, const struct write_buffer *older)
{
    size_t place = 0;
    const struct write_buffer_slot *slot;
    for (; (slot = write_buffer_next(older, &place)) != NULL; place++) {
        const struct write_buffer_entry *entry = slot->entry;
        if (write_buffer_find(newer, slot->hash, entry->key, entry->key_size) != NULL) {
            continue;
        }
        if (entry->deleted) {
            write_buffer_delete(newer, slot->hash, entry->key, entry->key_size);
        } else {
            const struct map_value value = write_buffer_value(entry);
            write_buffer_put(newer, slot->hash, entry->key, entry->key_size, &value, entry->content_hash);
        }
    }
    newer->cleared = older->cleared;
    newer->dead_trees += older->dead_trees;
    newer->stored_growth += older->stored_growth;
    newer->is_uncounted |= older->is_uncounted;
    newer->created_count += older->created_count;
    newer->old_tree_changes += older->old_tree_changes;
    if (older->nodes != NULL) {
        merge_tables(write_buffer_nodes(newer), older->nodes);
    }
}

static void thaw_part(struct map *map, struct map_part *part)
{
    if (part->frozen == NULL) {
        return;
    }
    if (part->active == map->nothing) {
        part->active = part->frozen;
    } else {
        if (!part->active->cleared) { /* which would hide it all */
            merge_tables(part->active, part->frozen);
        }
        map_retire_buffer(map, part->frozen);
    }
    part->frozen = NULL;
}

static void end_checkpoint(struct map *map)
{
    thaw_rows(map);
    memset(map->checkpoint.tables, 0, sizeof map->checkpoint.tables);
    map->checkpoint.is_begun = false;
}

static bool is_thaw_quick(const struct map *map)
{
    struct tables_size frozen = {0}, active = {0};
    for (unsigned i = 0; i < map->used_count; i++) {
        const struct write_buffer *table = map_visible_frozen(map->used[i]);
        if (table != NULL) {
            count_table(&frozen, table);
            count_table(&active, map->used[i]->active);
        }
    }
    return frozen.bytes + active.bytes <= THAW_BYTES_MAX && frozen.entries <= THAW_KEYS_MAX;
}

bool map_thaw(struct map *map, struct map_checkpoint *checkpoint)
{
    assert(checkpoint == &map->checkpoint && checkpoint->is_begun && !checkpoint->written);
    if (!is_thaw_quick(map) || map->views.count > 0) {
        return false;
    }
    map_forget_puts(map, map_moment(map));
    for (unsigned i = 0; i < map->used_count; i++) {
        thaw_part(map, map->used[i]);
    }
    end_checkpoint(map);
    map->frozen_index = map->durable_index;
    map->bytes_since_freeze += map->frozen_bytes;
    map->changes_since_freeze += map->frozen_changes;
    node_checkpoint_note_room(&map->store->nodes, false);
    map_store_renew(map->store, map->durable_index);
    return true;
}

void map_checkpoint_finish(struct map *map, struct map_checkpoint *checkpoint)
{
    assert(checkpoint == &map->checkpoint && checkpoint->is_begun && checkpoint->written);
    map_forget_puts(map, map_moment_after(checkpoint->meta.applied_index));
    map_store_renew(map->store, checkpoint->meta.applied_index);
    for (unsigned i = 0; i < map->used_count; i++) {
        if (map->used[i]->frozen != NULL) {
            map_retire_buffer(map, map->used[i]->frozen);
            map->used[i]->frozen = NULL;
        }
    }
    end_checkpoint(map);
    node_checkpoint_note_room(&map->store->nodes, true);
    map->durable_index = checkpoint->meta.applied_index;
}

void map_replace_store(struct map *map, struct map_store *store)
{
    assert(!map->in_entry && atomic_load(&map->store->snapshots_count) == 0);
    assert(store->reading.applied_index == map->durable_index && map->store->next.transaction == NULL);
    page_checks_init_pace(&store->checks, map->node_bytes, map_work_bytes(map));
    map->store = map->checkpoint.store = store;
    if (map->checkpoint.is_begun) {
        map->checkpoint.need = frozen_need(map);
    }
}

static uint64_t retired_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (const struct write_buffer *retired = map->retired; retired != NULL;
         retired = retired->next_retired) {
        bytes += write_buffer_bytes(retired);
    }
    return bytes;
}

/* One command may fill a database and empty it again and again. Tables are then freed as they come. */
void map_retire_buffer(struct map *map, struct write_buffer *buffer)
{
    if (buffer == map->nothing) {
        return;
    }
    if (buffer->views_count > 0) {
        buffer->is_retired = true;
        map->views.retired_bytes += write_buffer_bytes(buffer);
        return;
    }
    if (write_buffer_bytes(buffer) < RETIRED_BYTES_MIN || is_oversized(map, retired_bytes(map))) {
        write_buffer_destroy(buffer);
        return;
    }
    buffer->next_retired = map->retired;
    map->retired = buffer;
}

bool map_has_retired_memory(const struct map *map)
{
    return map->retired != NULL || hash_cache_is_stale(&map->hash_cache);
}

void map_free_retired_memory(struct map *map)
{
    const uint64_t left = retired_bytes(map); /* if it is very much, the next request may need it */
    const bool hurries = left / 2 > HURRIED_RELEASE_BYTES && is_oversized(map, left);
    const size_t bytes = hurries ? HURRIED_RELEASE_BYTES : RELEASE_BYTES;
    plain_copies_release(&map->store->checks.copies, 0);
    hash_cache_release_some(&map->hash_cache);
    for (size_t released = 0; map->retired != NULL && released < bytes;) {
        struct write_buffer *next = map->retired->next_retired;
        released += write_buffer_destroy_some(&map->retired, bytes - released);
        map->retired = map->retired == NULL ? next : map->retired;
    }
    if (hurries) {
        (void)malloc_trim(0); /* a large block cannot use what is free inside the heap */
    }
}

void map_shrink_cache(struct map *map)
{
    if (hash_cache_is_too_large(&map->hash_cache, map->meta.key_count)) {
        hash_cache_clear(&map->hash_cache);
    }
}

void map_free_spare_pages(struct map *map)
{
    bool has_more = true;
    for (int round = 0; round < SPARE_PAGES_ROUNDS_MAX && has_more; round++) {
        has_more = lmdb_insides_free_spare_pages(map->store->environment, map->store->meta);
    }
}

void map_get_usage(const struct map *map, struct map_usage *usage)
{
    usage->buffer_bytes = size_of_active(map).bytes + size_of_frozen(map).bytes;
    usage->hash_cache_bytes = hash_cache_bytes(&map->hash_cache);
    usage->retired_bytes = retired_bytes(map) + map->views.retired_bytes;
    usage->used_bytes = map->store->reading.used_bytes;
    usage->stored_bytes = map_stored_bytes(map);
    usage->file_bytes = map->store->reading.file_bytes;
    usage->map_bytes = map->store->reading.map_bytes;
}

void map_get_room_wanted(const struct map *map, struct map_room *room)
{
    const struct write_buffer *tables[MAP_DATABASES] = {NULL};
    for (unsigned i = 0; i < map->used_count; i++) {
        tables[map_part_number(map, map->used[i])] = map->used[i]->active;
    }
    struct space_need need = map_store_need(map->store, tables, map->rows);
    *room = (struct map_room){.pages = need.pages, .run_pages = need.run_pages};
    if (map->checkpoint.is_begun) {
        need = frozen_need(map);
        room->pages += need.pages;
        room->run_pages = need.run_pages > room->run_pages ? need.run_pages : room->run_pages;
    }
}

enum storage_status map_reserve_room(struct map *map, const struct map_room *room,
                                     struct storage_error *error)
{
    const struct space_need need = {.pages = room->pages, .run_pages = room->run_pages};
    map_store_evict_freed_pages(map->store);
    const enum storage_status status = map_store_reserve(map->store, &need, error);
    return status == STORAGE_OK && room->gives_back
               ? space_reserve_give_back(&map->store->space, &need, error)
               : status;
}

void map_get_space(const struct map *map, struct storage_space *space)
{
    space_reserve_get(&map->store->space, space);
}

enum storage_status map_check_place(const struct map *map, struct storage_error *error)
{
    return lmdb_environment_check_place(map->store->environment, map->store->directory, error);
}
