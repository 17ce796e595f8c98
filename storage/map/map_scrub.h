/* map_scrub.h: slowly reads the whole map in LMDB, and so finds what a disk has altered (pitfall 27).
 *
 * LMDB 0.9 has no checksums of its own. The digest is kept up to date with each change, so it does not show
 * what changes by itself either.
 *
 * A pass walks the tables `data`, `scan` and `expiry` in slices, each in a read transaction of its own. It
 * checks:
 * - in `data`: the checksum of each value, over key, header and bytes;
 * - at a root: the checksum of each node of its tree, and that their sum is the root's;
 * - in `scan`: that each hash is that of its key; in `expiry`: that the key in `data` has this expiry,
 *   or the row is outdated;
 * - in all three: that a lookup finds each key where it stands, and that the indexes lack no key;
 * - at the end of `data`: the number of keys and expiries, and that the sum of all checksums is the digest.
 *
 * Checkpoints between the slices are accounted for (scrub_progress.h).
 *
 * A damaged value or index entry is reported, and the walk goes on: whoever needs it will notice it. An old
 * page without a stamp would not be noticed by anybody. So STORAGE_CORRUPT is returned, and the map must not
 * be served any more, if a sum is wrong although every value is sound, if a key is altered or is not found,
 * or if a table cannot be walked.
 */
#ifndef MAP_SCRUB_H
#define MAP_SCRUB_H

#include "map.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map_scrub_slice {
    uint64_t work_bytes; /* of values and nodes, and something for each */
    bool is_pass_over;   /* the next slice begins a new pass */
    bool is_damaged;
    bool is_altered_key; /* with STORAGE_CORRUPT: a wrong checksum explains it, so it is no old page */
    bool needs_pass;     /* after a suspect: it is damaged, but only a pass can say that no page is old */
    struct storage_error damage; /* if is_damaged: the first damage that this slice found */
};

/* Does about `work_bytes_max` of work, but one key or node at least. Any thread, but not at the same time as
 * map_checkpoint_write(). */
enum storage_status map_scrub_run(struct map *map, uint64_t work_bytes_max, struct map_scrub_slice *slice,
                                  struct storage_error *error) STORAGE_MUST_CHECK;

/* A slice for a node, which reads again before it believes in damage (suspicion.h). */
struct map_scrub_order {
    uint64_t work_bytes_max;
    bool reads_disk;            /* cached pages are dropped first */
    bool begins_pass;           /* a new one */
    bool knows_damage;          /* so it goes on behind damaged records */
    struct map_suspect suspect; /* with a key: only this record is checked, and the pass stays where it is */
};

/* As map_scrub_run(), but the next slice repeats one that has failed, or has found new damage. An altered key
 * counts as a damaged record, and ends the pass. */
enum storage_status map_scrub_check(struct map *map, const struct map_scrub_order *order,
                                    struct map_scrub_slice *slice,
                                    struct storage_error *error) STORAGE_MUST_CHECK;

#endif
