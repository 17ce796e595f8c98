/* outdated_rows.h: rows of `expiry` that no longer count, but are not removed yet.
 *
 * A key that gets a new expiry needs a new row, which usually lands on the same page as other new ones. But
 * its old row may be anywhere, and to remove it would cost a page of its own. So the checkpoint only names
 * that row in the table `outdated`. Later checkpoints remove such rows in their order, many from each page.
 *
 * | key | run (1), expiry (8, big-endian), name | value | checksum of the key (8) |
 *
 * The table has a few sorted runs. Each checkpoint adds to only one of them, and so copies few of its pages.
 * A part of the map has the table from its first outdated row on.
 *
 * Whoever reads `expiry` skips these rows, and needs no look at their keys for that. So nodes may differ in
 * them, and still purge the same keys.
 */
#ifndef OUTDATED_ROWS_H
#define OUTDATED_ROWS_H

#include "lmdb_cursor.h"
#include "map_name.h"

enum {
    OUTDATED_RULES_VERSION = 11,
    OUTDATED_RUNS = 8,
    OUTDATED_HEAD_BYTES = 9,
    OUTDATED_NAME_BYTES_MAX = MAP_NAME_BYTES_MAX - OUTDATED_HEAD_BYTES, /* other rows are removed at once */
};

struct expiry_row {
    uint64_t expiry_ms;
    MDB_val name;
};

/* Where the checkpoints of one part go on. It is not stored: any place is right. */
struct outdated_progress {
    unsigned run;       /* that was added to last */
    uint64_t expiry_ms; /* of the row that was removed last */
    size_t name_size;
    uint8_t name[OUTDATED_NAME_BYTES_MAX];
};

/* Even with little room, a checkpoint removes so many rows at the front. Then they do not pile up. */
static inline uint64_t outdated_rows_count_urgent(uint64_t expiry_changes)
{
    return (expiry_changes + 3) / 4;
}

MDB_val outdated_rows_make_key(uint8_t room[MAP_NAME_BYTES_MAX], unsigned run, struct expiry_row row);
uint64_t outdated_rows_checksum(MDB_val key);

/* The run that names this row. OUTDATED_RUNS: none does, or its record is damaged. The damage then shows
 * because the row disagrees with its key. */
unsigned outdated_rows_find(const struct lmdb_tree *table, struct expiry_row row);
/* For a record of `expiry`. */
bool outdated_rows_have(const struct lmdb_tree *table, const MDB_val *key, const MDB_val *value);

/* Up to *count rows of all runs, in their order, from this one on. Names are borrowed. An LMDB result. */
int outdated_rows_list(const struct lmdb_tree *table, struct expiry_row from, struct expiry_row *rows,
                       size_t *count);

#endif
