/* scattered_keys.c: see scattered_keys.h. */
#include "scattered_keys.h"

#include "codec.h"
#include "lmdb_raw.h"
#include "storage_error.h"

struct gathering {
    const struct salvaged_copy *copy;
    struct map *map;
    struct codec codec;
    uint64_t leaves_count;
    enum storage_status status;
    struct storage_error *error;
};

static void begin_entry(struct map *map)
{
    map_begin_entry(map, map_get_meta(map)->applied_index + 1, 1, 0);
}

static bool is_newer(struct map_version one, struct map_version other)
{
    return one.index != other.index ? one.index > other.index : one.command > other.command;
}

/* An empty string stands for a tree, so that no older value takes its place. */
static void take_key(struct gathering *gathering, struct map_key key, struct map_value value)
{
    struct salvage_marks *marks = gathering->copy->marks;
    struct map_value known;
    if (map_look(gathering->map, 0, key.bytes, key.size, &known) && !is_newer(value.version, known.version)) {
        return;
    }
    if (value.has_nodes) {
        salvage_marks_set(marks, 0, key, SALVAGE_LOST);
        value = (struct map_value){.type = MAP_VALUE_STRING, .version = value.version};
    } else if (salvage_marks_get(marks, 0, key) == SALVAGE_LOST) {
        salvage_marks_set(marks, 0, key, SALVAGE_SOUND);
    }
    map_put(gathering->map, 0, key.bytes, key.size, &value);
}

static void take_leaf(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct gathering *gathering = context;
    for (size_t i = 0; i < leaf->count && gathering->status == STORAGE_OK; i++) {
        struct map_record record;
        struct map_key key;
        MDB_val name, stored;
        if (lmdb_raw_get(leaf, i, &name, &stored) && map_name_is_one(name.mv_data, name.mv_size) &&
            codec_read_record(&gathering->codec, &name, &stored, &record) &&
            map_record_get_key(name.mv_data, name.mv_size, &record.value, &key) &&
            record.value.type != MAP_VALUE_UPLOAD) {
            take_key(gathering, key, record.value);
        }
        if (map_is_freeze_due(gathering->map)) {
            map_end_entry(gathering->map, 0);
            gathering->status = salvage_marks_save_map(gathering->map, gathering->error);
            begin_entry(gathering->map);
        }
    }
    gathering->copy->progress(gathering->copy->context, "searching pages for keys", ++gathering->leaves_count,
                              0);
}

enum storage_status scattered_keys_copy(const char *directory, uint32_t rules_version,
                                        const struct salvaged_copy *copy, struct map **made,
                                        struct storage_error *error)
{
    struct gathering gathering = {.copy = copy, .error = error};
    struct lmdb_raw *file = NULL;
    gathering.status = lmdb_raw_open(directory, false, &file, error);
    if (gathering.status == STORAGE_OK) {
        gathering.status = map_open(&copy->map, &gathering.map, error);
    }
    if (gathering.status == STORAGE_OK) {
        copy->marks->has_damage = copy->marks->databases[0].is_doubted = true;
        begin_entry(gathering.map);
        map_set_rules_version(gathering.map, rules_version);
        lmdb_raw_visit_any_leaves(file, take_leaf, &gathering);
        map_end_entry(gathering.map, 0);
    }
    if (gathering.status == STORAGE_OK && map_all_keys(gathering.map) == 0) {
        gathering.status = storage_fail(
            error, STORAGE_CORRUPT, "%s/data.mdb has no keys left. Salvage another node, or restore a backup",
            directory);
    }
    codec_deinit(&gathering.codec);
    lmdb_raw_close(file);
    if (gathering.status != STORAGE_OK) {
        map_close(gathering.map);
        return gathering.status;
    }
    *made = gathering.map;
    return STORAGE_OK;
}
