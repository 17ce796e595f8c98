/* map_damage.c: what the map knows of its own damage. See "Failures" in map.h. */
#include "map_internal.h"

#include "storage_error.h"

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
