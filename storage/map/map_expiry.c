/* map_expiry.c: which key expires first, in all parts and layers, and purging in that order.
 *
 * Expiries are of two kinds, by log time and by the wall clock (map_meta.h). Each kind has an order of its
 * own: expiry, then database, then name. The wall clock's offset says which of the two first ones is due
 * first.
 *
 * Each layer gives its first key of a kind. If a newer layer knows that key, the older layer skips it for
 * good: newer layers never forget a key. So every node purges the same keys in the same order, whatever its
 * checkpoints have written by then (pitfall 30).
 */
#include "map_internal.h"

struct map_expiry {
    uint64_t expiry_ms;
    struct map_part *part;
    const uint8_t *name;
    size_t name_size;
};

void map_set_clock_offset(struct map *map, int64_t offset_ms)
{
    assert(map->in_entry);
    assert(offset_ms >= -MAP_CLOCK_OFFSET_MS_MAX && offset_ms <= MAP_CLOCK_OFFSET_MS_MAX);
    map->meta.clock_offset_ms = offset_ms;
}

static uint64_t due_ms(const struct map *map, const struct map_expiry *expiry)
{
    return map_expiry_due_ms(expiry->expiry_ms, map->meta.clock_offset_ms);
}

/* ---- the layers ---- */

static bool map_expiry_is_before(const struct map_expiry *left, const struct map_expiry *right)
{
    if (left->expiry_ms != right->expiry_ms) {
        return left->expiry_ms < right->expiry_ms;
    }
    if (left->part != right->part) {
        return left->part->is.number < right->part->is.number;
    }
    return map_name_compare(left->name, left->name_size, right->name, right->name_size) < 0;
}

/* The first entry that `newer` does not hide. */
static bool map_expiry_of_buffer(const struct map *map, struct write_buffer *buffer,
                                 const struct write_buffer *newer, enum map_expiry_kind kind,
                                 struct map_expiry *expiry)
{
    const struct write_buffer_entry *entry = NULL;
    while ((entry = write_buffer_first_expiry(buffer, kind)) != NULL) {
        const struct map_name name = map_name_again(map, entry->key, entry->key_size);
        if (newer == NULL || write_buffer_find(newer, name.hash, name.bytes, name.size) == NULL) {
            expiry->expiry_ms = entry->expiry_ms;
            expiry->name = name.bytes;
            expiry->name_size = name.size;
            return true;
        }
        write_buffer_skip_expiry(buffer, kind);
    }
    return false;
}

static bool map_expiry_of_store(struct map *map, enum map_expiry_kind kind, struct map_expiry *expiry)
{
    const unsigned number = map_part_number(map, expiry->part);
    const struct map_store_place *place = map_store_get_expiry(map->store, number, kind);
    while (place->found) {
        const struct map_name name = map_name_again(map, place->name, place->name_size);
        if (!map_buffers_know(expiry->part, &name)) {
            break;
        }
        place = map_store_next_expiry(map->store, number, kind);
    }
    expiry->expiry_ms = place->number;
    expiry->name = place->name;
    expiry->name_size = place->name_size;
    return place->found;
}

static void keep_earlier(struct map_expiry *first, bool *found, const struct map_expiry *candidate)
{
    if (!*found || map_expiry_is_before(candidate, first)) {
        *first = *candidate;
        *found = true;
    }
}

static void map_expiry_first_of_part(struct map *map, struct map_part *part, enum map_expiry_kind kind,
                                     struct map_expiry *first, bool *found)
{
    struct map_expiry candidate = {.part = part};
    struct write_buffer *frozen = map_visible_frozen(part);
    if (map_expiry_of_buffer(map, part->active, NULL, kind, &candidate)) {
        keep_earlier(first, found, &candidate);
    }
    if (frozen != NULL && map_expiry_of_buffer(map, frozen, part->active, kind, &candidate)) {
        keep_earlier(first, found, &candidate);
    }
    if (!map_hides_store(map, part) && map_expiry_of_store(map, kind, &candidate)) {
        keep_earlier(first, found, &candidate);
    }
}

static bool map_expiry_first_of(struct map *map, enum map_expiry_kind kind, struct map_expiry *first)
{
    bool found = false;
    for (unsigned i = 0; i < map->used_count; i++) {
        if (map->used[i]->expiring_keys > 0) {
            map_expiry_first_of_part(map, map->used[i], kind, first, &found);
        }
    }
    return found && !map_has_failed(map);
}

static bool map_expiry_first(struct map *map, struct map_expiry *first)
{
    struct map_expiry moment;
    bool found = map_expiry_first_of(map, MAP_EXPIRY_LOG_TIME, first);
    if (map_expiry_first_of(map, MAP_EXPIRY_WALL_CLOCK, &moment) &&
        (!found || due_ms(map, &moment) < due_ms(map, first))) {
        *first = moment;
        found = true;
    }
    return found;
}

bool map_next_expiry(struct map *map, uint64_t *next_ms)
{
    struct map_expiry first;
    if (!map_expiry_first(map, &first)) {
        return false;
    }
    *next_ms = due_ms(map, &first);
    return true;
}

bool map_has_wall_clock_expiry(struct map *map)
{
    struct map_expiry moment;
    return map_expiry_first_of(map, MAP_EXPIRY_WALL_CLOCK, &moment);
}

size_t map_purge(struct map *map, uint64_t until_ms, size_t keys_max, map_spare *spare, void *context)
{
    assert(map->in_entry);
    size_t purged = 0;
    struct map_expiry first;
    while (purged < keys_max && map_expiry_first(map, &first) && due_ms(map, &first) <= until_ms) {
        struct map_record record;
        const struct map_name name = map_name_again(map, first.name, first.name_size);
        if (!map_find(map, first.part, &name, &record) || record.value.expiry_ms != first.expiry_ms) {
            map_break_index(map, "expiry");
            break;
        }
        struct map_key key;
        const bool is_spared = spare != NULL &&
                               map_record_get_key(name.bytes, name.size, &record.value, &key) &&
                               spare(context, first.part->is.number, key.bytes, key.size, &record.value);
        const bool is_done = is_spared || map_remove(map, first.part, &name);
        assert(is_done || map_has_failed(map));
        purged++;
    }
    return purged;
}
