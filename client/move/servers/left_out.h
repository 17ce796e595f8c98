/* left_out.h: what imports have left in Redis, so that the way back does not delete it.
 *
 * The record is a few positions (positions.h). It lasts until an import begins in an empty kvd.
 *
 * | source             | position                                                            |
 * | left keys PATTERN  | 1. It was given to --skip                                           |
 * | left database INTO | the number of --database, which became this database of kvd         |
 * | left unfit BYTES   | 1. Keys did not fit, while the nodes had this much request-memory   |
 * | left libraries     | 1. Some or all function libraries were not copied                   |
 * | left rest          | 1. An earlier import was cut short, so any key may be left          |
 */
#ifndef LEFT_OUT_H
#define LEFT_OUT_H

#include "map_databases.h"
#include "positions.h"

enum { LEFT_OUT_NO_ORIGIN = -1 };

/* {0}: nothing was left out. */
struct left_out {
    char **patterns;
    uint32_t patterns_count, patterns_capacity;
    uint32_t databases_count;        /* that were imported one by one. Then all others were left out */
    int origins[MAP_DATABASES];      /* by kvd's number: that of Redis, or LEFT_OUT_NO_ORIGIN */
    bool is_imported[MAP_DATABASES]; /* by Redis' number */
    uint64_t unfit_memory;           /* the least of those BYTES; 0: all keys did fit */
    bool has_libraries;
    bool was_cut_short; /* so any key may be left */
};

/* ---- while an import is open ---- */

void left_out_forget(struct wire *kvd);
/* --skip and --database. */
void left_out_note_options(struct wire *kvd);
/* These two use a connection of their own. */
void left_out_note_unfit_keys(struct move *move);
void left_out_note_libraries(struct move *move);

/* ---- for an export ---- */

/* From IMPORT STATUS. It lasts as long as kvcli runs. */
void left_out_read(struct left_out *record, const struct answer *status);
/* By its name, or by its database in Redis. It does not know the keys that did not fit. */
bool left_out_has(const struct left_out *record, uint64_t database, struct argument key);

#endif
