/* map.c: applying, and looking up through the layers (map_internal.h).
 *
 * Every change updates key count and digest: the hash of the replaced value is subtracted, that of the new
 * one is added. The hash of the replaced value comes from the hash cache, or from the value's header.
 *
 * The hash cache never knows a root. Whoever replaces one needs its bytes, which name the tree that dies.
 */
#include "map_internal.h"

#include "allocate.h"
#include "lmdb_environment.h"
#include "storage_bytes.h"

#include <stdlib.h>

enum {
    KEY_WORK_BYTES = 256, /* in map_work_bytes(), beside the bytes of the value */
};

static enum storage_status read_rows(struct map *map, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    for (int kind = 0; kind < MAP_ROWS_COUNT && status == STORAGE_OK; kind++) {
        MDB_val record;
        struct map_row row;
        status = map_store_read_row(map->store, map->store->reading.transaction, (enum map_row_kind)kind,
                                    &record, &row, error);
        if (status == STORAGE_OK) {
            map->rows[kind].begun_index = row.begun_index;
            map_row_append(&map->rows[kind], row.bytes, row.size);
        }
    }
    return status;
}

static void release_rows(struct map_row_share rows[MAP_ROWS_COUNT])
{
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        map_row_release(&rows[kind]);
    }
}

static void open_parts(struct map *map, const struct map_databases *databases)
{
    map->parts = allocate_zeroed(MAP_DATABASES, sizeof *map->parts);
    map->nothing = write_buffer_create(false, map->store->page_bytes);
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        struct map_part *part = &map->parts[i];
        part->is = databases->parts[i];
        part->expiring_keys = map->store->parts[i].expiring_count;
        part->active = map->nothing;
        part->salt = hash_cache_new_salt(&map->hash_cache);
        map->places[part->is.number] = (uint8_t)i;
        if (part->is.keys > 0) {
            map_use_part(map, part);
        }
    }
}

enum storage_status map_open(const struct map_options *options, struct map **map, struct storage_error *error)
{
    struct map *opened = allocate_zeroed(1, sizeof *opened);
    struct map_databases databases;
    const struct map_store_options store = {.directory = options->directory,
                                            .map_bytes = options->map_bytes,
                                            .hash_seed = options->hash_seed,
                                            .reserve_bytes = options->reserve_bytes,
                                            .reserve_starts_small = options->reserve_starts_small,
                                            .dirty_bytes_max = options->dirty_bytes_max,
                                            .checks = options->checks,
                                            .compression = {options->compression, options->node_bytes != 0}};
    enum storage_status status = map_store_open(&store, &opened->store, &opened->meta, &databases, error);
    if (status == STORAGE_OK) {
        status = read_rows(opened, error);
    }
    if (status != STORAGE_OK) {
        release_rows(opened->rows);
        map_store_close(opened->store);
        free(opened);
        return status;
    }
    hash_cache_init(&opened->hash_cache, options->buffer_bytes_max, opened->meta.key_count);
    open_parts(opened, &databases);
    opened->durable_index = opened->meta.applied_index;
    opened->puts.known_since = opened->puts.opened = map_moment(opened);
    opened->frozen_index = opened->meta.applied_index;
    opened->buffer_bytes_max = options->buffer_bytes_max;
    opened->replay_ms = options->replay_ms;
    opened->paces_syncs = options->paces_syncs;
    opened->node_bytes = options->node_bytes;
    opened->generation = MAP_GENERATION_LIVE;
    page_checks_init_pace(&opened->store->checks, options->node_bytes, 0);
    *map = opened;
    return STORAGE_OK;
}

static void close_parts(struct map *map)
{
    for (unsigned i = 0; i < map->used_count; i++) {
        const struct map_part *part = map->used[i];
        if (part->active != map->nothing) {
            write_buffer_destroy(part->active);
        }
        write_buffer_destroy(part->frozen);
        write_buffer_destroy(part->draft);
    }
    write_buffer_destroy(map->nothing);
    free(map->parts);
}

void map_close(struct map *map)
{
    if (map == NULL) {
        return;
    }
    close_parts(map);
    while (map->retired != NULL) {
        struct write_buffer *next = map->retired->next_retired;
        write_buffer_destroy(map->retired);
        map->retired = next;
    }
    hash_cache_deinit(&map->hash_cache);
    release_rows(map->rows);
    release_rows(map->checkpoint.rows);
    map_store_close(map->store);
    free(map);
}

const struct map_meta *map_get_meta(const struct map *map)
{
    return &map->meta;
}

uint64_t map_durable_index(const struct map *map)
{
    return map->durable_index;
}

/* ---- names ---- */

struct map_name map_name_key(const struct map *map, uint8_t bytes[MAP_NAME_BYTES_MAX], const uint8_t *key,
                             size_t key_size)
{
    return map_name_again(map, bytes, map_name_make(bytes, key, key_size));
}

uint64_t map_hash_key(const struct map *map, const uint8_t *key, size_t key_size)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    return map_name_key(map, bytes, key, key_size).hash;
}

/* The value of a long key as it is stored, with the key before it. */
static uint8_t *join_key(const uint8_t *key, size_t key_size, struct map_value *value)
{
    const size_t before = MAP_LONG_KEY_HEAD_BYTES + key_size;
    uint8_t *joined = allocate(before + value->size);
    storage_put_u16(joined, (uint16_t)key_size);
    memcpy(joined + MAP_LONG_KEY_HEAD_BYTES, key, key_size);
    if (value->size > 0) {
        memcpy(joined + before, value->bytes, value->size);
    }
    value->bytes = joined;
    value->size += before;
    return joined;
}

static uint64_t hash_stored(const struct map_name *name, const struct map_value *stored)
{
    struct map_value value = *stored;
    struct map_key key;
    const bool is_sound = map_name_get_key(name->bytes, name->size, &value, &key);
    assert(is_sound);
    return map_record_hash(key.bytes, key.size, &value);
}

/* ---- looking up ---- */

bool map_buffers_know(const struct map_part *part, const struct map_name *name)
{
    return write_buffer_find(part->active, name->hash, name->bytes, name->size) != NULL ||
           (part->frozen != NULL &&
            write_buffer_find(part->frozen, name->hash, name->bytes, name->size) != NULL);
}

void map_prefetch_place(const struct map *map, unsigned database, uint64_t hash)
{
    const struct map_part *part = map_part_of(map, database);
    hash_cache_prefetch(&map->hash_cache, hash);
    write_buffer_prefetch_place(part->active, hash);
    if (part->frozen != NULL) {
        write_buffer_prefetch_place(part->frozen, hash);
    }
}

const struct write_buffer_entry *map_find_entry(const struct map *map, const struct map_part *part,
                                                const struct map_name *name)
{
    const struct write_buffer *draft = map_visible_draft(map, part);
    const struct write_buffer *frozen = map_visible_frozen(part);
    const struct write_buffer_entry *entry;
    if (draft != NULL) {
        entry = write_buffer_find(draft, name->hash, name->bytes, name->size);
        if (entry != NULL || draft->cleared) {
            return entry;
        }
    }
    entry = map_find_in(map, part->active, name);
    if (entry == NULL && frozen != NULL) {
        entry = write_buffer_find(frozen, name->hash, name->bytes, name->size);
    }
    return entry;
}

bool map_find(struct map *map, const struct map_part *part, const struct map_name *name,
              struct map_record *record)
{
    const struct write_buffer_entry *entry = map_find_entry(map, part, name);
    if (entry == NULL) {
        return !map_hides_store(map, part) && map_store_find(map->store, map_part_number(map, part),
                                                             name->bytes, name->size, name->hash, record);
    }
    if (entry->deleted) {
        return false;
    }
    record->value = write_buffer_value(entry);
    record->hash = entry->content_hash;
    record->compressed.bytes = NULL;
    return true;
}

static bool get_bytes(struct map *map, struct map_record *record)
{
    return record->compressed.bytes == NULL ||
           (record->value.bytes = map_store_decompress(map->store, record->compressed, record->hash)) != NULL;
}

uint64_t map_work_bytes(const struct map *map)
{
    return map->store->checks.work;
}

void map_add_work(struct map *map, uint64_t bytes)
{
    map->store->checks.work += bytes;
}

static void count_work(struct map *map, size_t key_size, size_t value_size)
{
    map->store->checks.work += KEY_WORK_BYTES + key_size + value_size;
}

static bool look_up(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool needs_bytes,
                    struct map_value *value)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    struct map_record record;
    struct map_key found;
    const struct map_name name = map_name_key(map, bytes, key, key_size);
    count_work(map, key_size, 0);
    if (!map_find(map, map_part_of(map, database), &name, &record) ||
        (needs_bytes && !get_bytes(map, &record)) ||
        !map_name_get_key(name.bytes, name.size, &record.value, &found)) {
        return false;
    }
    *value = record.value;
    return true;
}

bool map_get(struct map *map, unsigned database, const uint8_t *key, size_t key_size, struct map_value *value)
{
    const bool is_there = look_up(map, database, key, key_size, true, value);
    map->store->checks.work += is_there ? value->size : 0;
    return is_there;
}

bool map_look(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
              struct map_value *value)
{
    return look_up(map, database, key, key_size, false, value);
}

/* Takes a key out of the sums. */
static inline void subtract(struct map *map, struct map_part *part, struct hash_cache_value replaced)
{
    assert((part->is.keys > 0 && part->expiring_keys >= replaced.expires) || map_has_failed(map));
    map_change_sums(map, part, (uint64_t)-1, (uint64_t) - (int64_t)replaced.expires, -replaced.content_hash);
}

static inline void add(struct map *map, struct map_part *part, struct hash_cache_key cache_key,
                       const struct map_value *stored, uint64_t content_hash)
{
    const struct hash_cache_value value = {content_hash, stored->expiry_ms != 0};
    map->changes_since_freeze++;
    map_change_sums(map, part, 1, value.expires, content_hash);
    if (stored->has_nodes) {
        hash_cache_forget(&map->hash_cache, cache_key);
    } else {
        hash_cache_put(&map->hash_cache, cache_key, value);
    }
}

/* ---- drafts ---- */

void map_draft_on(struct map *map)
{
    assert(!map->is_drafting && !(map->in_entry && map->has_draft));
    if (!map->has_draft) {
        map_begin_lookups(map);
        memcpy(map->draft_places, map->places, sizeof map->places);
    }
    map->has_draft = map->is_drafting = true;
}

bool map_draft_is_on(const struct map *map)
{
    return map->is_drafting;
}

bool map_has_draft(const struct map *map)
{
    return map->has_draft;
}

void map_draft_off(struct map *map)
{
    assert(map->is_drafting);
    map->is_drafting = false;
}

void map_draft_drop(struct map *map)
{
    assert(!map->is_drafting);
    for (unsigned i = 0; i < map->used_count && map->has_draft; i++) {
        if (map->used[i]->draft != NULL) {
            map_retire_buffer(map, map->used[i]->draft);
        }
        map->used[i]->draft = NULL;
    }
    map->has_draft = false;
}

/* True: the key was there. `value` is NULL: it is removed. */
static bool put_in_draft(struct map *map, struct map_part *part, const struct map_name *name,
                         const struct map_value *value)
{
    struct map_record record;
    const bool was_there = map_find(map, part, name, &record);
    struct write_buffer *draft = map_draft_of(map, part);
    part->draft_keys += (uint64_t)((value != NULL) - was_there);
    if (value != NULL) {
        draft->created_count += was_there ? 0 : 1;
        write_buffer_put(draft, name->hash, name->bytes, name->size, value, 0);
    } else if (was_there) {
        write_buffer_delete(draft, name->hash, name->bytes, name->size);
    }
    return was_there;
}

/* ---- applying ---- */

void map_begin_entry(struct map *map, uint64_t index, uint64_t term, uint64_t log_time_ms)
{
    assert(!map->in_entry);
    assert(index == map->meta.applied_index + 1);
    assert(term >= map->meta.applied_term);
    map_begin_lookups(map);
    map->entry_trees_count = 0;
    map->in_entry = true;
    map->entry_term = term;
    if (log_time_ms > map->meta.log_time_ms) {
        map->meta.log_time_ms = log_time_ms;
    }
}

void map_end_entry(struct map *map, size_t log_bytes)
{
    assert(map->in_entry);
    map->in_entry = false;
    map->meta.applied_index++;
    map->meta.applied_term = map->entry_term;
    map->meta.first_part_keys = map->parts[0].is.keys;
    map->meta.first_part_digest = map->parts[0].is.digest;
    map->bytes_since_freeze += log_bytes;
    plain_copies_release(&map->store->checks.copies, 0);
}

void map_set_rules_version(struct map *map, uint32_t rules_version)
{
    assert(map->in_entry);
    map->meta.rules_version = rules_version;
}

void map_set_membership(struct map *map, const uint8_t *bytes, size_t size)
{
    assert(map->in_entry);
    assert(size <= MAP_MEMBERSHIP_BYTES_MAX);
    if (size > 0) {
        memcpy(map->meta.membership, bytes, size);
    }
    map->meta.membership_size = (uint32_t)size;
}

void map_append_row(struct map *map, enum map_row_kind kind, const uint8_t *bytes, size_t size)
{
    assert(map->in_entry);
    map_row_append(&map->rows[kind], bytes, size);
    map->rows[kind].has_changed = true;
}

void map_replace_row(struct map *map, enum map_row_kind kind, const uint8_t *bytes, size_t size)
{
    assert(map->in_entry);
    map_row_release(&map->rows[kind]);
    map->rows[kind].begun_index = map->meta.applied_index + 1;
    map_append_row(map, kind, bytes, size);
}

struct map_row map_get_row(const struct map *map, enum map_row_kind kind)
{
    return map_row_get(&map->rows[kind]);
}

/* What a write replaces. */
struct replaced {
    struct hash_cache_value value;
    bool has_nodes;
    struct map_root root; /* if it has nodes */
};

static bool read_replaced(struct map *map, struct map_part *part, const struct map_name *name,
                          struct replaced *replaced)
{
    struct map_record record;
    const struct write_buffer_entry *entry = map_find_entry(map, part, name);
    if (entry != NULL && !entry->deleted) {
        record = (struct map_record){.value = write_buffer_value(entry), .hash = entry->content_hash};
    } else if (entry != NULL || map_hides_store(map, part) ||
               !map_store_find(map->store, map_part_number(map, part), name->bytes, name->size, name->hash,
                               &record)) {
        return false;
    } else if (!record.value.has_nodes) {
        map_remember_neighbours(map, part, name, &record);
    }
    replaced->value = map_cached_value(&record);
    if (record.value.has_nodes) {
        replaced->has_nodes = true;
        replaced->root = map_root_read(name->bytes, name->size, &record.value);
    }
    return true;
}

/* False: the key is not there. */
static inline bool find_replaced(struct map *map, struct map_part *part, const struct map_name *name,
                                 struct hash_cache_key cache_key, struct replaced *replaced)
{
    replaced->has_nodes = false;
    return hash_cache_find(&map->hash_cache, cache_key, &replaced->value) ||
           read_replaced(map, part, name, replaced);
}

/* A key gets this value, and one of the two has nodes. */
static void change_tree(struct map *map, struct map_part *part, const struct map_name *name,
                        const struct replaced *replaced, const struct map_value *stored)
{
    const struct map_root root =
        stored->has_nodes ? map_root_read(name->bytes, name->size, stored) : (struct map_root){0};
    if (replaced->has_nodes && stored->has_nodes && map_tree_is_same(replaced->root.tree, root.tree)) {
        return;
    }
    if (replaced->has_nodes) {
        map_kill_tree(map, part, &replaced->root);
    }
    if (stored->has_nodes) {
        map_keep_tree(map, part, &root);
    }
}

static void put(struct map *map, struct map_part *part, const struct map_name *name,
                const struct map_value *stored)
{
    const struct hash_cache_key cache_key = map_cache_key(map, part, name);
    const uint64_t content_hash = hash_stored(name, stored);
    struct replaced replaced;
    map_count_change(map, part, name, stored);
    const bool was_there = find_replaced(map, part, name, cache_key, &replaced);
    if (replaced.has_nodes || stored->has_nodes) {
        change_tree(map, part, name, &replaced, stored); /* it may wait for the disk */
    }
    if (was_there) {
        subtract(map, part, replaced.value);
    } else {
        map_active_of(map, part)->created_count++;
    }
    add(map, part, cache_key, stored, content_hash);
    map_note_put(map, part, name);
    write_buffer_put(map_active_of(map, part), name->hash, name->bytes, name->size, stored, content_hash);
}

void map_put(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
             const struct map_value *value)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, bytes, key, key_size);
    struct map_part *part = map_part_of(map, database);
    struct map_value stored = *value;
    assert(map->in_entry || map->is_drafting);
    assert(value->size <= MAP_VALUE_BYTES_MAX);
    assert(!value->has_nodes || (map_type_may_have_nodes(value->type) && map_root_fits(value->size)));
    count_work(map, key_size, value->size);
    uint8_t *joined = map_name_is_long(name.bytes) ? join_key(key, key_size, &stored) : NULL;
    if (map->is_drafting) {
        (void)put_in_draft(map, part, &name, &stored);
    } else {
        put(map, part, &name, &stored);
    }
    free(joined);
}

static void draft_expiry(struct map *map, struct map_part *part, const struct map_name *name,
                         const struct map_value *stored)
{
    struct write_buffer_entry *drafted =
        part->draft == NULL ? NULL : write_buffer_find(part->draft, name->hash, name->bytes, name->size);
    if (drafted != NULL) {
        write_buffer_set_header(part->draft, drafted, stored->version, stored->expiry_ms, 0);
    } else {
        (void)put_in_draft(map, part, name, stored);
    }
}

bool map_put_expiry(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                    struct map_version version, uint64_t expiry_ms)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, bytes, key, key_size);
    struct map_part *part = map_part_of(map, database);
    struct map_record record;
    assert(map->in_entry || map->is_drafting);
    if (!map_find(map, part, &name, &record) || !get_bytes(map, &record)) {
        return false;
    }
    const struct hash_cache_value replaced = map_cached_value(&record);
    count_work(map, key_size, record.value.size);
    record.value.version = version;
    record.value.expiry_ms = expiry_ms;
    if (map->is_drafting) {
        draft_expiry(map, part, &name, &record.value);
        return true;
    }
    map_note_put(map, part, &name);
    const uint64_t content_hash = hash_stored(&name, &record.value);
    map_count_change(map, part, &name, &record.value);
    subtract(map, part, replaced);
    add(map, part, map_cache_key(map, part, &name), &record.value, content_hash);
    struct write_buffer *active = map_active_of(map, part);
    struct write_buffer_entry *entry = write_buffer_find(active, name.hash, name.bytes, name.size);
    if (entry != NULL && !write_buffer_is_viewed(active, entry)) {
        write_buffer_set_header(active, entry, version, expiry_ms, content_hash);
    } else {
        write_buffer_put(active, name.hash, name.bytes, name.size, &record.value, content_hash);
    }
    return true;
}

bool map_remove(struct map *map, struct map_part *part, const struct map_name *name)
{
    const struct hash_cache_key cache_key = map_cache_key(map, part, name);
    struct replaced replaced;
    count_work(map, name->size, 0);
    if (!find_replaced(map, part, name, cache_key, &replaced)) {
        return false;
    }
    map_count_change(map, part, name, NULL);
    if (replaced.has_nodes) {
        map_kill_tree(map, part, &replaced.root);
    }
    subtract(map, part, replaced.value);
    map->changes_since_freeze++;
    hash_cache_forget(&map->hash_cache, cache_key);
    write_buffer_delete(map_active_of(map, part), name->hash, name->bytes, name->size);
    return true;
}

bool map_delete(struct map *map, unsigned database, const uint8_t *key, size_t key_size)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, bytes, key, key_size);
    struct map_part *part = map_part_of(map, database);
    assert(map->in_entry || map->is_drafting);
    if (map->is_drafting) {
        count_work(map, key_size, 0);
        return put_in_draft(map, part, &name, NULL);
    }
    return map_remove(map, part, &name);
}
