/* map_puts.c: whether a key that is not there has been there meanwhile, for WATCH.
 *
 * A table keeps the version of the last put of a key also when the key is
 * removed again. So it is known until the tables go, because a checkpoint has ended or all was cleared.
 * Before that, those who hold a moment are told. A gateway's clients miss that while they are at another
 * node, so the map also keeps the hashes of its last puts.
 *
 * The moment after entry n is 2n + 1. map_clear() makes the map forget in the middle of an entry, and that is
 * the moment 2n. Whoever holds it has seen the entry's earlier puts, so any put of that entry counts.
 */
#include "map_internal.h"

uint64_t map_moment_after(uint64_t index)
{
    return 2 * index + 1;
}

uint64_t map_moment(const struct map *map)
{
    return map_moment_after(map->meta.applied_index);
}

bool map_knows_puts_since(const struct map *map, uint64_t moment)
{
    return moment >= map->puts.known_since;
}

bool map_was_swapped_since(const struct map *map, unsigned database, uint64_t moment)
{
    const struct map_part *part = map_part_of(map, database);
    return 2 * part->is.swapped_index > moment || part->is.number != database; /* ... or in the draft */
}

void map_note_put(struct map *map, const struct map_part *part, const struct map_name *name)
{
    map->puts.last[map->puts.count++ % MAP_LAST_PUTS] = (struct map_last_put){
        name->hash + map_part_number(map, part), map_moment_after(map->meta.applied_index + 1)};
}

/* Also true if they do not reach back to that moment. */
static bool is_among_last_puts(const struct map *map, uint64_t hash, uint64_t moment)
{
    for (uint64_t age = 1; age <= MAP_LAST_PUTS && moment >= map->puts.opened; age++) {
        const struct map_last_put *put = &map->puts.last[(map->puts.count - age) % MAP_LAST_PUTS];
        if (put->moment <= moment || put->hash == hash) {
            return put->moment > moment;
        }
    }
    return true;
}

bool map_was_put_since(const struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                       uint64_t moment)
{
    const struct map_part *part = map_part_of(map, database);
    const struct write_buffer *tables[MAP_TABLES_MAX];
    const struct write_buffer *draft = map_visible_draft(map, part);
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, bytes, key, key_size);
    if ((!map_knows_puts_since(map, moment) &&
         is_among_last_puts(map, name.hash + map_part_number(map, part), moment)) ||
        map_was_swapped_since(map, database, moment) || (draft != NULL && draft->cleared)) {
        return true;
    }
    for (size_t i = map_get_tables(map, part, tables); i > 0; i--) {
        const struct write_buffer_entry *entry =
            write_buffer_find(tables[i - 1], name.hash, name.bytes, name.size);
        const uint64_t index = entry == NULL ? 0 : entry->version_index;
        if (map_moment_after(index) > moment) {
            return true;
        }
    }
    return false;
}

void map_tell_before_forgetting(struct map *map, map_forgetting *tell, void *context)
{
    map->puts.tell = tell;
    map->puts.context = context;
}

void map_forget_puts(struct map *map, uint64_t moment)
{
    if (map->puts.tell != NULL) {
        map->puts.tell(map->puts.context, moment);
    }
    map->puts.known_since = moment > map->puts.known_since ? moment : map->puts.known_since;
}
