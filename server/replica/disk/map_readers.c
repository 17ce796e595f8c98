/* map_readers.c: see map_readers.h. */
#include "map_readers.h"

#include "replica_state.h"

#include <stddef.h>

enum { PLACES = MAPS_RETIRED_MAX + 1 };

/* The place of this map, or a free one for NULL; -1: there is none. */
static int find(const struct replica *replica, const struct map *map)
{
    for (int i = 0; i < PLACES; i++) {
        if (replica->map_readers->list[i].map == map) {
            return i;
        }
    }
    return -1;
}

void map_readers_add(struct replica *replica)
{
    int place = find(replica, replica->map);
    place = place < 0 ? find(replica, NULL) : place;
    assert(place >= 0);
    replica->map_readers->list[place].map = replica->map;
    replica->map_readers->list[place].count++;
}

void map_readers_remove(struct replica *replica, const struct map *map)
{
    const int place = find(replica, map);
    assert(place >= 0 && replica->map_readers->list[place].count > 0);
    if (--replica->map_readers->list[place].count > 0) {
        return;
    }
    if (replica->map_readers->list[place].is_retired) {
        map_close(replica->map_readers->list[place].map);
    }
    replica->map_readers->list[place].map = NULL;
    replica->map_readers->list[place].is_retired = false;
}

bool map_readers_has(const struct replica *replica, const struct map *map)
{
    return find(replica, map) >= 0;
}

bool map_readers_can_retire(const struct replica *replica)
{
    uint32_t retired = 0;
    for (int i = 0; i < PLACES; i++) {
        retired += replica->map_readers->list[i].is_retired ? 1 : 0;
    }
    return retired < MAPS_RETIRED_MAX;
}

void map_readers_retire(struct replica *replica)
{
    const int place = find(replica, replica->map);
    if (place < 0) {
        map_close(replica->map);
    } else {
        replica->map_readers->list[place].is_retired = true;
    }
    replica->map = NULL;
}
