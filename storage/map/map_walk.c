/* map_walk.c: see map_walk.h. */
#include "map_walk.h"

#include "map_internal.h"
#include "map_pace.h"
#include "prefetch.h"

#include <string.h>

enum {
    BUFFER_STEP_WORK_BYTES = 24, /* a key that is passed: 0.04 to 0.07 microseconds (measured) */
    STORE_STEP_WORK_BYTES = 64,  /* 0.06 to 0.17 */
    PREFETCH_SLOTS = 8,
};

struct map_walk_state {
    struct map *map;
    const struct map_walk *walk;
    const struct map_part *part;
    const struct write_buffer *tables[MAP_TABLES_MAX];
    size_t tables_count;
};

/* `stored` becomes the value that users know. */
static bool map_walk_wants(const struct map_walk *walk, const struct map_name *name, struct map_value *stored,
                           struct map_key *key)
{
    return map_name_get_key(name->bytes, name->size, stored, key) && key->size >= walk->prefix_size &&
           (walk->prefix_size == 0 || memcmp(key->bytes, walk->prefix, walk->prefix_size) == 0) &&
           walk->wants(walk->context, key->bytes, key->size);
}

static void map_walk_slot(struct map_walk_state *state, size_t table, struct write_buffer_slot slot)
{
    const struct write_buffer_entry *entry = write_buffer_as_of(slot.entry, state->map->generation);
    if (entry == NULL || entry->deleted) {
        return;
    }
    const struct map_name name = {entry->key, entry->key_size, slot.hash};
    struct map_value value = write_buffer_value(entry);
    struct map_key key;
    if (map_walk_wants(state->walk, &name, &value, &key) &&
        !map_tables_know(state->map, state->tables, table, &name)) {
        state->walk->visit(state->walk->context, key.bytes, key.size, &value);
    }
}

static bool map_walk_table(struct map_walk_state *state, size_t table)
{
    for (size_t s = 0; s < SLOT_SEGMENTS; s++) {
        const struct slot_segment *segment = &state->tables[table]->segments[s];
        for (size_t i = 0; i < segment->slots_count; i++) {
            const struct write_buffer_slot slot = segment->slots[i];
            const size_t entries_count = segment->entries_count;
            if (i + PREFETCH_SLOTS < segment->slots_count) {
                prefetch_line(segment->slots[i + PREFETCH_SLOTS].entry);
            }
            if (slot.entry == NULL) {
                continue;
            }
            if (!pace_note(map_pace(state->map), BUFFER_STEP_WORK_BYTES)) {
                return false;
            }
            map_walk_slot(state, table, slot);
            if (segment->entries_count != entries_count) { /* a view has paused, and slots have moved */
                i = (size_t)(slot_segment_find(segment, slot.hash, slot.entry->key, slot.entry->key_size) -
                             segment->slots);
            }
        }
    }
    return true;
}

static bool map_walk_stored(void *context, const uint8_t *name, size_t name_size,
                            const struct map_record *record)
{
    struct map_walk_state *state = context;
    struct map *map = state->map;
    struct map_value value = record->value;
    struct map_key key;
    if (!pace_note(map_pace(state->map), STORE_STEP_WORK_BYTES)) {
        return false;
    }
    if (!map_walk_wants(state->walk, &(struct map_name){name, name_size, 0}, &value, &key)) {
        return true;
    }
    const struct map_name hashed = map_name_again(map, name, name_size);
    if (!map_tables_know(state->map, state->tables, state->tables_count, &hashed)) {
        state->walk->visit(state->walk->context, key.bytes, key.size, &value);
    }
    return true;
}

/* Names of short and of long keys that begin so. */
static bool map_walk_store(struct map_walk_state *state, uint8_t kind, size_t begin_bytes_max)
{
    const struct map_walk *walk = state->walk;
    uint8_t begin[MAP_NAME_BYTES_MAX] = {kind};
    const size_t size = walk->prefix_size < begin_bytes_max ? walk->prefix_size : begin_bytes_max;
    if (size > 0) {
        memcpy(begin + 1, walk->prefix, size);
    }
    return map_store_walk_names(state->map->store, map_part_number(state->map, state->part),
                                map_store_borrow(begin, 1 + size), map_walk_stored, state);
}

bool map_walk_keys(struct map *map, const struct map_walk *walk)
{
    struct map_walk_state state = {
        .map = map,
        .walk = walk,
        .part = map_part_of(map, walk->database),
    };
    state.tables_count = map_get_tables(map, state.part, state.tables);
    for (size_t i = 0; i < state.tables_count; i++) {
        if (!map_walk_table(&state, i)) {
            return false;
        }
    }
    return map_hides_store(map, state.part) ||
           ((walk->prefix_size > MAP_SHORT_KEY_BYTES_MAX ||
             map_walk_store(&state, MAP_NAME_OF_SHORT_KEY, MAP_SHORT_KEY_BYTES_MAX)) &&
            map_walk_store(&state, MAP_NAME_OF_LONG_KEY, MAP_LONG_KEY_BEGIN_BYTES));
}
