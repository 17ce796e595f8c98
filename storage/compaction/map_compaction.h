/* map_compaction.h: makes the file of a map small again, while the map is read and written.
 *
 * LMDB reuses free pages, but never gives them back. So the records are copied to a new file, in
 * "<data>/map-<generation>.new", and that file takes the place of the old one.
 *
 * 1. The copy is made in steps, between checkpoints. No read transaction lasts longer than a step, so the old
 *    file does not grow. Pages are filled, and dead trees are left out.
 * 2. Each checkpoint is written to the copy too, as far as that has come (copy_front.h). So nothing is left
 *    to catch up with, however fast the map changes. A whole copy stays equal to the map.
 * 3. The map goes over to the copy. Its write buffers stay as they are.
 * 4. The new file is renamed to the old one. No checkpoint is written between 3 and 4, so a crash finds the
 *    same content under that name, whichever file it is. The next start removes the folder of the copy.
 *
 * Threads: step() and end() belong to the thread that writes checkpoints. The others belong to the map's
 * thread, while the writing one does not use the map.
 */
#ifndef MAP_COMPACTION_H
#define MAP_COMPACTION_H

#include "map.h"

struct map_compaction;

struct map_compaction_progress {
    uint64_t copied_bytes; /* counted much like map_usage.stored_bytes */
    bool is_whole;
};

/* What the map's file takes on the disk: its pages, and the room that is reserved behind them. */
uint64_t map_compaction_disk_bytes(const struct map *map);

/* Does not touch the disk, so a checkpoint may be running. One at a time for a map. */
struct map_compaction *map_compaction_create(struct map *map);
/* Before the map is closed. Without map_compaction_end() files are left as by a crash. NULL is allowed. */
void map_compaction_destroy(struct map_compaction *compaction);

/* Copies about so many more bytes. STORAGE_FULL: the disk would have too little room left for the node.
 * After any failure, here or in a checkpoint before, the copy is removed, and the map goes on unharmed. */
enum storage_status map_compaction_step(struct map_compaction *compaction, uint64_t bytes,
                                        struct map_compaction_progress *progress,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

enum map_compaction_switch {
    MAP_COMPACTION_SWITCHED, /* map_compaction_end() has to come before the next checkpoint */
    MAP_COMPACTION_IS_READ,  /* a view has the old file: try again later */
    MAP_COMPACTION_NOT_WHOLE /* the next step says why */
};
/* Between entries, while no lookup is paused, no snapshot is open, and no other thread uses the map. Ends
 * what was borrowed from the map. */
enum map_compaction_switch map_compaction_switch(struct map_compaction *compaction) STORAGE_MUST_CHECK;

/* After a switch: puts the new file in its place, and frees the old one. If that fails, no checkpoint is
 * written any more: stop the process. Without a switch: removes the copy, and never fails. */
enum storage_status map_compaction_end(struct map_compaction *compaction,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

#endif
