/* salvaged_map.c: see salvaged_map.h.
 *
 * The new map is loaded from a stream, as a snapshot is, so all is checked once more on its way. A stream
 * begins with the count and sum of its keys. So the file is read twice.
 */
#include "salvaged_map.h"

#include "allocate.h"
#include "key_sorter.h"
#include "map_chunk.h"
#include "map_internal.h"
#include "minimum.h"
#include "salvaged_keys.h"
#include "storage_error.h"

#include <stdlib.h>

enum { ALL_ROWS = (1U << MAP_ROWS_COUNT) - 1, TREES_SORT_BYTES = 4 << 20 };

struct salvaged_map {
    char *directory;
    struct salvaged_file file;
    bool has_meta;
    struct map_meta meta;
    struct map_databases databases;
    MDB_val rows[MAP_ROWS_COUNT]; /* copies of their records */
    uint32_t lost_rows;
};

/* ---- the table `meta` ---- */

static bool is_named(const MDB_val *key, const char *name)
{
    return key->mv_size == strlen(name) && memcmp(key->mv_data, name, key->mv_size) == 0;
}

/* The checksum covers the record's name, so its key may be damaged. */
static bool take_record(struct salvaged_map *map, const MDB_val *value)
{
    struct storage_error ignored;
    struct map_row row;
    if (!map->has_meta &&
        map_meta_decode(value->mv_data, value->mv_size, "", &map->meta, &ignored) == STORAGE_OK) {
        map->has_meta = true;
        return true;
    }
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        if (map->rows[kind].mv_data == NULL &&
            map_row_decode(value->mv_data, value->mv_size, "", (enum map_row_kind)kind, &row, &ignored) ==
                STORAGE_OK) {
            map->rows[kind] = (MDB_val){value->mv_size, allocate_copy(value->mv_data, value->mv_size)};
            return true;
        }
    }
    return false;
}

/* The rows that a damaged record with this key may have been. */
static uint32_t rows_of(const MDB_val *key)
{
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        if (is_named(key, map_row_name((enum map_row_kind)kind))) {
            return 1U << kind;
        }
    }
    return 0;
}

static void take_records(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct salvaged_map *map = context;
    map->lost_rows |= leaf->is_flawed && !leaf->is_adopted ? ALL_ROWS : 0;
    for (size_t i = 0; i < leaf->count; i++) {
        MDB_val key = {0}, value;
        if ((!lmdb_raw_get(leaf, i, &key, &value) || !take_record(map, &value)) && !leaf->is_adopted) {
            map->lost_rows |= rows_of(&key);
        }
    }
}

static void read_rows(struct salvaged_map *map)
{
    const struct lmdb_raw_table table = lmdb_raw_find_table(map->file.raw, "meta", false);
    struct lmdb_raw_walk walk = {.visit = take_records, .context = map};
    const MDB_val *record = &map->rows[MAP_ROW_DATABASES];
    struct storage_error ignored;
    struct map_row row = {0};
    lmdb_raw_walk(map->file.raw, &table, &walk);
    const bool has_one_leaf = table.root == 0; /* its record is lost, and the leaf was adopted */
    map->lost_rows |= walk.lost_pages > 0 && !has_one_leaf ? ALL_ROWS : 0;
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        map->lost_rows &= map->rows[kind].mv_data != NULL ? ~(1U << kind) : ALL_ROWS;
    }
    if ((record->mv_data != NULL && map_row_decode(record->mv_data, record->mv_size, "", MAP_ROW_DATABASES,
                                                   &row, &ignored) != STORAGE_OK) ||
        !map_databases_read(&map->databases, &map->meta, &row)) {
        map->lost_rows |= 1U << MAP_ROW_DATABASES;
        map_databases_init(&map->databases, &map->meta);
    }
    map_databases_sum(&map->databases, &map->meta);
}

static enum storage_status open_checkpoint(const char *directory, bool is_older, struct salvaged_map **map,
                                           struct storage_error *error)
{
    struct salvaged_map *opened = allocate_zeroed(1, sizeof *opened);
    opened->directory = allocate_format("%s", directory);
    enum storage_status status = lmdb_raw_open(directory, is_older, &opened->file.raw, error);
    if (status == STORAGE_OK) {
        read_rows(opened);
        opened->file.hash_seed = opened->meta.hash_seed;
        opened->file.nodes = lmdb_raw_find_table(opened->file.raw, "nodes", false);
    }
    if (status == STORAGE_OK && !opened->has_meta) {
        status = storage_fail(error, STORAGE_CORRUPT,
                              "%s/data.mdb has lost the record that says what it holds", directory);
    }
    if (status != STORAGE_OK) {
        salvaged_map_close(opened);
        return status;
    }
    *map = opened;
    return STORAGE_OK;
}

enum storage_status salvaged_map_open(const char *directory, struct salvaged_map **map,
                                      struct storage_error *error)
{
    struct storage_error ignored;
    const enum storage_status status = open_checkpoint(directory, false, map, error);
    return status == STORAGE_CORRUPT && open_checkpoint(directory, true, map, &ignored) == STORAGE_OK
               ? STORAGE_OK
               : status;
}

void salvaged_map_close(struct salvaged_map *map)
{
    if (map == NULL) {
        return;
    }
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        free(map->rows[kind].mv_data);
    }
    codec_deinit(&map->file.codec);
    lmdb_raw_close(map->file.raw);
    free(map->directory);
    free(map);
}

const struct map_meta *salvaged_map_get_meta(const struct salvaged_map *map)
{
    return &map->meta;
}

uint32_t salvaged_map_lost_rows(const struct salvaged_map *map)
{
    return map->lost_rows;
}

/* ---- the first reading ---- */

struct copying {
    struct salvaged_map *map;
    const struct salvaged_copy *copy;
    struct map_databases kept;
    bool is_strict[MAP_DATABASES];
    unsigned part;
    uint64_t done_count, named_count;
    struct map *made;

    struct map_loader *loader;
    struct key_sorter *trees;
    struct map_chunk_chain chain;
    enum map_chunk_kind kind;
    size_t body_size;
    uint8_t chunk[MAP_CHUNK_BYTES_MAX];
    enum storage_status status; /* after a failure nothing more is written */
    struct storage_error *error;
};

static void show_progress(struct copying *copying, const char *doing, uint64_t total)
{
    copying->copy->progress(copying->copy->context, doing, ++copying->done_count, total);
}

static void count_key(void *context, const struct salvaged_key *key)
{
    struct copying *copying = context;
    (void)key;
    show_progress(copying, "checking keys", copying->map->meta.key_count);
}

static void judge_part(struct copying *copying, unsigned part)
{
    const struct map_database *right = &copying->map->databases.parts[part];
    struct salvage_marks *marks = copying->copy->marks;
    struct salvage_database *database = &marks->databases[right->number];
    const struct salvaged_keys plain = {
        .file = &copying->map->file, .part = part, .visit = count_key, .context = copying};
    const uint64_t done_before = copying->done_count;
    struct salvaged_keys keys = plain;
    if (right->keys > 0 || (copying->map->lost_rows & 1U << MAP_ROW_DATABASES) != 0) {
        salvaged_keys_walk(&keys);
    }
    if (keys.seen_count != right->keys ||
        (keys.stored_sum != right->digest && keys.computed_sum != right->digest)) {
        copying->done_count = done_before;
        keys = plain;
        keys.is_strict = copying->is_strict[part] = true;
        salvaged_keys_walk(&keys);
        database->is_doubted = keys.may_have_old_page || !keys.has_damage;
        database->is_unchecked = database->was_hit = true;
    }
    marks->has_damage |= keys.kept.keys != right->keys || keys.kept.digest != right->digest;
    copying->kept.parts[part] = *right;
    copying->kept.parts[part].keys = keys.kept.keys;
    copying->kept.parts[part].digest = keys.kept.digest;
}

/* ---- the second reading ---- */

static void end_chunk(struct copying *copying)
{
    if (copying->body_size > 0 && copying->status == STORAGE_OK) {
        map_chunk_seal(&copying->chain, copying->chunk, copying->kind, copying->body_size);
        copying->status = map_loader_add(copying->loader, copying->chunk,
                                         MAP_CHUNK_HEAD_BYTES + copying->body_size, copying->error);
    }
    copying->body_size = 0;
}

static void put_bytes(struct copying *copying, enum map_chunk_kind kind, const uint8_t *bytes, size_t size)
{
    enum { ROOM = MAP_CHUNK_BYTES_MAX - MAP_CHUNK_HEAD_BYTES };
    for (size_t at = 0, step; at < size; at += step) {
        if (kind != copying->kind || copying->body_size == ROOM) {
            end_chunk(copying);
        }
        step = min_u64(size - at, ROOM - copying->body_size);
        memcpy(copying->chunk + MAP_CHUNK_HEAD_BYTES + copying->body_size, bytes + at, step);
        copying->kind = kind;
        copying->body_size += step;
    }
}

/* A long key is in what is stored, and does not stand before it. */
static void put_record(struct copying *copying, enum map_chunk_kind kind, struct map_key key,
                       const MDB_val *stored)
{
    uint8_t head[MAP_CHUNK_RECORD_HEAD_BYTES];
    storage_put_u16(head, (uint16_t)key.size);
    storage_put_u32(head + 2, (uint32_t)stored->mv_size);
    put_bytes(copying, kind, head, sizeof head);
    put_bytes(copying, kind, key.bytes, key.size > MAP_SHORT_KEY_BYTES_MAX ? 0 : key.size);
    put_bytes(copying, kind, stored->mv_data, stored->mv_size);
}

static void put_key(void *context, const struct salvaged_key *found)
{
    struct copying *copying = context;
    struct map_value value = found->record.value;
    struct map_key key;
    const bool is_sound = map_record_get_key(found->name.mv_data, found->name.mv_size, &value, &key);
    assert(is_sound);
    put_record(copying, MAP_CHUNK_RECORDS, key, &found->stored);
    if (found->is_doubted) {
        salvage_marks_set(copying->copy->marks, copying->kept.parts[copying->part].number, key,
                          SALVAGE_DOUBTED);
    }
    show_progress(copying, "copying keys", copying->map->meta.key_count);
}

static void note_tree(void *context, struct map_tree tree)
{
    struct copying *copying = context;
    uint8_t number[sizeof(uint64_t)];
    storage_put_u64_big(number, tree.number);
    const struct key_sorter_pair pair = {(uint8_t)copying->part, tree.entry, number, sizeof number};
    if (copying->status == STORAGE_OK) {
        copying->status = key_sorter_add(copying->trees, &pair, copying->error);
    }
}

static void put_node(void *context, const MDB_val *key, const MDB_val *stored)
{
    put_record(context, MAP_CHUNK_NODES, (struct map_key){key->mv_data, key->mv_size}, stored);
    show_progress(context, "copying parts of large values", 0);
}

static void put_trees(struct copying *copying)
{
    struct key_sorter_pair pair;
    bool found = true;
    copying->done_count = 0;
    if (copying->status == STORAGE_OK) {
        copying->status = key_sorter_sort(copying->trees, copying->error);
    }
    while (copying->status == STORAGE_OK && found) {
        copying->status = key_sorter_next(copying->trees, &pair, &found, copying->error);
        if (copying->status == STORAGE_OK && found) {
            const struct map_tree tree = {pair.number, (uint32_t)storage_get_u64_big(pair.name)};
            (void)salvaged_keys_walk_tree(&copying->map->file, pair.part, tree, put_node, copying);
        }
    }
}

static void put_rows(struct copying *copying)
{
    struct map_meta meta = copying->map->meta;
    uint8_t record[STORAGE_RECORD_HEAD_BYTES + MAP_META_FIXED_BYTES + MAP_MEMBERSHIP_BYTES_MAX];
    uint8_t databases[MAP_DATABASES_ROW_BYTES_MAX];
    meta.first_part_keys = copying->kept.parts[0].keys;
    meta.first_part_digest = copying->kept.parts[0].digest;
    put_bytes(copying, MAP_CHUNK_META, record, map_meta_encode(record, &meta));
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        MDB_val stored = copying->map->rows[kind];
        if (kind == MAP_ROW_DATABASES) {
            const struct map_row row = {meta.applied_index, databases,
                                        map_databases_write(&copying->kept, databases)};
            const bool is_needed =
                stored.mv_size > 0 || row.size > (meta.first_part_keys > 0 ? MAP_DATABASE_ROW_BYTES : 0);
            map_row_encode(record, MAP_ROW_DATABASES, &row);
            stored = (MDB_val){is_needed ? MAP_ROW_HEAD_BYTES + row.size : 0, record};
        }
        put_bytes(copying, (enum map_chunk_kind)(MAP_CHUNK_SCRIPTS + kind), stored.mv_data, stored.mv_size);
    }
}

static void put_all(struct copying *copying)
{
    uint8_t end[MAP_CHUNK_END_BYTES];
    struct map_database all = {0};
    put_rows(copying);
    copying->done_count = 0;
    for (unsigned part = 0; part < MAP_DATABASES && copying->status == STORAGE_OK; part++) {
        struct salvaged_keys keys = {.file = &copying->map->file,
                                     .part = part,
                                     .is_strict = copying->is_strict[part],
                                     .visit = put_key,
                                     .visit_tree = note_tree,
                                     .context = copying};
        copying->part = part;
        if (copying->kept.parts[part].keys > 0) {
            salvaged_keys_walk(&keys);
        }
        all.keys += keys.kept.keys;
        all.digest += keys.kept.digest;
    }
    put_trees(copying);
    storage_put_u64(end, all.keys);
    storage_put_u64(end + sizeof(uint64_t), all.digest);
    put_bytes(copying, MAP_CHUNK_END, end, sizeof end);
    end_chunk(copying);
    if (copying->status == STORAGE_CORRUPT) {
        copying->status =
            storage_fail(copying->error, STORAGE_UNREADABLE,
                         "%s/data.mdb has not given the same bytes twice. Copy the data directory "
                         "to a sound disk, for example with ddrescue, and salvage the copy",
                         copying->map->directory);
    }
    copying->done_count = 0;
    for (bool is_finished = false; copying->status == STORAGE_OK && !is_finished;) {
        copying->status = map_loader_finish(copying->loader, &is_finished, copying->error);
        show_progress(copying, "building the indexes, step", 0);
    }
}

/* ---- the names of lost keys ---- */

static void check_name(void *context, const MDB_val *name)
{
    struct copying *copying = context;
    const unsigned database = copying->kept.parts[copying->part].number;
    const struct map_name known = map_name_again(copying->made, name->mv_data, name->mv_size);
    struct map_record record;
    if (!map_find(copying->made, map_part_of(copying->made, database), &known, &record) &&
        salvage_marks_lose_name(copying->copy->marks, database, name->mv_data, name->mv_size)) {
        copying->named_count++;
    }
    show_progress(copying, "looking for the names of lost keys", 0);
}

static void name_lost_keys(struct copying *copying, unsigned part)
{
    const struct map_database *right = &copying->map->databases.parts[part];
    const uint64_t kept_count = copying->kept.parts[part].keys;
    if (kept_count == right->keys && !copying->is_strict[part]) {
        return;
    }
    copying->part = part;
    copying->named_count = copying->done_count = 0;
    salvaged_keys_walk_names(&copying->map->file, part, check_name, copying);
    copying->copy->marks->databases[right->number].unnamed_count =
        right->keys - min_u64(right->keys, kept_count + copying->named_count);
    copying->copy->marks->databases[right->number].was_hit = true;
}

enum storage_status salvaged_map_copy(struct salvaged_map *map, const struct salvaged_copy *copy,
                                      struct map **made, struct storage_error *error)
{
    struct copying *copying = allocate_zeroed(1, sizeof *copying);
    copying->map = map;
    copying->copy = copy;
    copying->error = error;
    copying->status = map_loader_create(&copy->loader, &copying->loader, error);
    copying->trees = key_sorter_create(copy->loader.directory, TREES_SORT_BYTES);
    for (unsigned part = 0; part < MAP_DATABASES && copying->status == STORAGE_OK; part++) {
        judge_part(copying, part);
    }
    put_all(copying);
    key_sorter_destroy(copying->trees);
    map_loader_destroy(copying->loader);
    const enum storage_status status =
        copying->status != STORAGE_OK ? copying->status : map_open(&copy->map, made, error);
    copying->made = status == STORAGE_OK ? *made : NULL;
    for (unsigned part = 0; part < MAP_DATABASES && status == STORAGE_OK; part++) {
        name_lost_keys(copying, part);
    }
    free(copying);
    return status;
}
