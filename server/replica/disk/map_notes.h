/* map_notes.h: how the file REPAIRS keeps a note on the map until the next start. */
#ifndef MAP_NOTES_H
#define MAP_NOTES_H

#include "repair_record.h"
#include "replica_world.h"

/* `generation`: that of the live map. The caller stores the record. */
void map_notes_put(struct repair_record *record, uint64_t generation, enum map_note note);
/* For replica_options.map_note. */
enum map_note map_notes_get(const struct repair_record *record, uint64_t generation);

#endif
