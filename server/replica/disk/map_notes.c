/* map_notes.c: see map_notes.h. */
#include "map_notes.h"

void map_notes_put(struct repair_record *record, uint64_t generation, enum map_note note)
{
    record->is_outdated = note == MAP_NOTE_OUTDATED;
    record->damaged_map = note == MAP_NOTE_DAMAGED || record->is_outdated ? generation : 0;
    record->bad_map = note == MAP_NOTE_DIFFERS ? generation : record->bad_map;
}

enum map_note map_notes_get(const struct repair_record *record, uint64_t generation)
{
    if (record->damaged_map != generation) {
        return MAP_NOTE_USABLE;
    }
    return record->is_outdated ? MAP_NOTE_OUTDATED : MAP_NOTE_DAMAGED;
}
