/* map_snapshot.h: the content of a map as a stream of chunks (map_chunk.h), for a follower that is too far
 * behind or for a backup.
 *
 * A snapshot shows what was in LMDB when it was opened, without what is buffered, and without dead trees. So
 * its position, meta.applied_index, is that of the last checkpoint.
 *
 * Threads: a snapshot belongs to one thread, which need not be the map's. Meanwhile the map changes, and
 * checkpoints are written. All snapshots must be closed before the map (asserted).
 *
 * While a snapshot is open, LMDB cannot reuse the pages that it sees, and the file grows with every
 * checkpoint (pitfall 21). The caller watches that, and gives up before writes suffer.
 */
#ifndef MAP_SNAPSHOT_H
#define MAP_SNAPSHOT_H

#include "map.h"
#include "map_chunk.h"

struct map_snapshot;

enum storage_status map_snapshot_open(struct map *map, struct map_snapshot **snapshot,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
void map_snapshot_close(struct map_snapshot *snapshot); /* NULL is allowed */

/* Once, before the first chunk: `edit` changes a copy of this row, which the snapshot shows instead. */
void map_snapshot_edit_row(struct map_snapshot *snapshot, enum map_row_kind kind,
                           void (*edit)(uint8_t *row, size_t size));

/* Valid until the snapshot is closed. */
const struct map_meta *map_snapshot_get_meta(const struct map_snapshot *snapshot);
/* Keys that were read so far, of meta.key_count. */
uint64_t map_snapshot_keys_count(const struct map_snapshot *snapshot);

/* Writes the next chunk into `chunk`, which has room for `capacity` bytes. *size is 0 after the last one. All
 * chunks but the last one of each kind are filled to the capacity. MAP_CHUNK_BYTES_MAX is always enough; the
 * first chunk needs room for meta (asserted). After STORAGE_CORRUPT and STORAGE_FAILED the snapshot may only
 * be closed. */
enum storage_status map_snapshot_read(struct map_snapshot *snapshot, uint8_t *chunk, size_t capacity,
                                      size_t *size, struct storage_error *error) STORAGE_MUST_CHECK;

/* Bytes of the pages that cannot be reused because of this snapshot. At most: other readers may hold them
 * too. */
enum storage_status map_snapshot_get_pinned_bytes(const struct map_snapshot *snapshot, uint64_t *bytes,
                                                  struct storage_error *error) STORAGE_MUST_CHECK;
/* Those pages will soon leave checkpoints no room, on the disk or within the map's size. */
bool map_snapshot_fills_disk(const struct map_snapshot *snapshot);

#endif
