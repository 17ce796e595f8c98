/* map_damage.c: what the map knows of its own damage ("Failures" in map.h), and the slices of the scrub that
 * a node can repeat from the disk to confirm it (map_scrub.h).
 */
#include "map_internal.h"

#include "cached_pages.h"
#include "map_scrub.h"
#include "map_structure.h"
#include "storage_error.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <stdio.h>

const char *map_error(const struct map *map)
{
    return map_store_error(map->store);
}

const char *map_damage(const struct map *map)
{
    return map->store->damage[0] == '\0' ? NULL : map->store->damage;
}

bool map_has_lost_stamps(const struct map *map)
{
    return page_stamps_are_lost(map->store->stamps);
}

void map_note_damage(struct map *map, const char *damage)
{
    if (map_damage(map) == NULL) {
        (void)snprintf(map->store->damage, sizeof map->store->damage, "%s", damage);
    }
}

void map_forget_damage(struct map *map)
{
    assert(map_error(map) == NULL);
    map->store->damage[0] = '\0';
    map->store->suspect.key_size = 0;
}

const struct map_suspect *map_damage_suspect(const struct map *map)
{
    return &map->store->suspect;
}

void map_break_index(struct map *map, const char *index)
{
    if (map_has_failed(map)) {
        return;
    }
    map_store_break(map->store,
                    "%s: the index \"%s\" of the map disagrees with its data. " STORAGE_DAMAGED_ADVICE,
                    map->store->directory, index);
}

/* ---- slices that are repeated ---- */

static int look_up(const struct map_store *store, enum map_table table, unsigned part, MDB_val key,
                   MDB_val *value)
{
    struct lmdb_tree tree;
    int result = map_structure_open_tree(store, table, part, &tree);

    result = result != 0 ? result : lmdb_tree_get(&tree, &key, value, &(const uint8_t *){NULL});
    return result == 0 && !lmdb_tree_check_value(&tree, value) ? MDB_CORRUPTED : result;
}

static bool is_sound(const struct map_suspect *suspect, const MDB_val *key, MDB_val *value)
{
    struct codec codec = {0};
    const bool can_be_read = suspect->is_node
                                 ? codec_read_node(&codec, key, value, &(struct map_node){0})
                                 : codec_read_record(&codec, key, value, &(struct map_record){0});

    codec_deinit(&codec);
    return can_be_read;
}

/* Repeats the lookup that has met damage. A key is missing only if `scan` lacks it too. */
static enum storage_status check_suspect(struct map_store *store, const struct map_suspect *suspect,
                                         struct map_scrub_slice *slice, struct storage_error *error)
{
    const MDB_val key = map_store_borrow(suspect->key, suspect->key_size);
    uint64_t hash = map_name_hash(store->hash_seed, suspect->key, suspect->key_size);
    MDB_val value;
    int result = map_structure_follow(store);

    if (result == 0) {
        result =
            look_up(store, suspect->is_node ? MAP_TABLE_NODES : MAP_TABLE_DATA, suspect->part, key, &value);
    }
    slice->is_damaged = result == 0 && !is_sound(suspect, &key, &value);
    if (result == MDB_NOTFOUND && !suspect->is_node) {
        result = look_up(store, MAP_TABLE_SCAN, suspect->part, (MDB_val){sizeof hash, &hash}, &value);
        slice->needs_pass = result == 0;
    }
    slice->needs_pass |= result == MDB_CORRUPTED;
    slice->is_damaged |= slice->needs_pass;
    if (slice->is_damaged) {
        (void)storage_fail(&slice->damage, STORAGE_CORRUPT, "%s/data.mdb: the %s with hash %016llx %s",
                           store->directory, suspect->is_node ? "node of a collection" : "key",
                           (unsigned long long)map_name_hash(0, suspect->key, suspect->key_size),
                           slice->needs_pass ? "is not where it should be"
                                             : "has a damaged value (wrong checksum)");
    }
    return slice->is_damaged || result == 0 || result == MDB_NOTFOUND
               ? STORAGE_OK
               : storage_fail_lmdb(error, result, store->directory, "reading a key again");
}

enum storage_status map_scrub_check(struct map *map, const struct map_scrub_order *order,
                                    struct map_scrub_slice *slice, struct storage_error *error)
{
    struct map_store *store = map->store;

    *slice = (struct map_scrub_slice){0};
    if (order->reads_disk) {
        cached_pages_drop(store->environment, store->directory);
    }
    if (order->suspect.key_size > 0) {
        return check_suspect(store, &order->suspect, slice, error);
    }
    if (order->begins_pass) {
        store->scrub = (struct scrub_progress){0};
    }
    const struct scrub_progress before = store->scrub;
    enum storage_status status = map_scrub_run(map, order->work_bytes_max, slice, error);

    if (status == STORAGE_CORRUPT && slice->is_altered_key) {
        *slice = (struct map_scrub_slice){.is_pass_over = true, .is_damaged = true, .damage = *error};
        store->scrub = (struct scrub_progress){0};
        status = STORAGE_OK;
    }
    if (status != STORAGE_OK || (slice->is_damaged && !order->knows_damage)) {
        store->scrub = before;
    }
    return status;
}
