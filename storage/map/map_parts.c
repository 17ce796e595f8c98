/* map_parts.c: what each database holds, and what is done to a whole one: FLUSHDB, SWAPDB. */
#include "map_internal.h"

void map_use_part(struct map *map, struct map_part *part)
{
    if (!part->is_used) {
        part->is_used = true;
        map->used[map->used_count++] = part;
    }
}

struct write_buffer *map_draft_of(struct map *map, struct map_part *part)
{
    if (part->draft == NULL) {
        map_use_part(map, part);
        part->draft = write_buffer_create(false, map->store->page_bytes);
        part->draft_keys = part->is.keys;
    }
    return part->draft;
}

uint64_t map_keys(const struct map *map, unsigned database)
{
    const struct map_part *part = map_part_of(map, database);
    return map_visible_draft(map, part) != NULL ? part->draft_keys : part->is.keys;
}

uint64_t map_expiring_keys(const struct map *map, unsigned database)
{
    return map_part_of(map, database)->expiring_keys;
}

uint64_t map_all_keys(const struct map *map)
{
    return map->meta.key_count;
}

uint64_t map_digest(const struct map *map)
{
    return map->meta.digest;
}

void map_set_uses(struct map *map, struct key_uses *uses)
{
    map->uses = uses;
}

struct key_uses *map_uses(const struct map *map)
{
    return map->uses;
}

static void clear_in_draft(struct map *map, struct map_part *part)
{
    map_use_part(map, part);
    write_buffer_destroy(part->draft);
    part->draft = write_buffer_create(true, map->store->page_bytes);
    part->draft_keys = 0;
}

/* What is known of other parts is worth more than the room of what goes, unless that is most of it. */
static void forget_part(struct map *map, struct map_part *part)
{
    part->salt = hash_cache_new_salt(&map->hash_cache);
    if (part->is.keys >= map->meta.key_count / 2) {
        hash_cache_clear(&map->hash_cache);
    }
}

enum { CLEAR_WORK_BYTES = 256 }; /* in map_work_bytes() */

static void clear_part(struct map *map, struct map_part *part)
{
    map->store->checks.work += CLEAR_WORK_BYTES;
    forget_part(map, part);
    map_retire_buffer(map, part->active);
    map_use_part(map, part);
    part->active = write_buffer_create(true, map->store->page_bytes);
    map_change_sums(map, part, -part->is.keys, -part->expiring_keys, -part->is.digest);
}

void map_clear(struct map *map, unsigned database)
{
    struct map_part *part = map_part_of(map, database);
    assert(map->in_entry || map->is_drafting);
    if (map->is_drafting) {
        clear_in_draft(map, part);
        return;
    }
    map_forget_puts(map, map_moment(map) + 1);
    clear_part(map, part);
}

void map_clear_all(struct map *map)
{
    assert(map->in_entry || map->is_drafting);
    if (!map->is_drafting) {
        map_forget_puts(map, map_moment(map) + 1);
    }
    for (unsigned i = 0; i < map->used_count; i++) {
        if (map->is_drafting) {
            clear_in_draft(map, map->used[i]);
        } else {
            clear_part(map, map->used[i]);
        }
    }
}

void map_swap_databases(struct map *map, unsigned left, unsigned right)
{
    assert(left < MAP_DATABASES && right < MAP_DATABASES);
    assert(map->in_entry || map->is_drafting);
    uint8_t *const places = map->is_drafting ? map->draft_places : map->places;
    const uint8_t place = places[left];
    places[left] = places[right];
    places[right] = place;
    if (map->is_drafting) {
        return;
    }
    const unsigned both[] = {left, right};
    for (unsigned i = 0; i < 2 && left != right; i++) {
        struct map_database *moved = &map_part_of(map, both[i])->is;
        map->meta.digest -= map_database_digest(moved);
        moved->number = (uint8_t)both[i];
        moved->swapped_index = map->meta.applied_index + 1;
        map->meta.digest += map_database_digest(moved);
    }
}
