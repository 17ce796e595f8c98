/* salvage_source.h: the files that `kvd salvage` reads: those in use, or old ones (old_files.h). */
#ifndef SALVAGE_SOURCE_H
#define SALVAGE_SOURCE_H

#include "salvaged_log.h"
#include "salvaged_map.h"

struct salvage_source {
    char *folder;
    struct salvaged_log *log; /* NULL: it cannot be read */
    struct salvaged_map *map; /* the same */
    char *map_path;           /* NULL: there is none */
    bool is_scattered;        /* only a search through all pages can find keys (scattered_keys.h) */
    bool is_old;              /* the node has given these files up */
    bool may_differ;          /* REPAIRS says that the map must never be served, as after a wrong digest */
    bool has_lost_writes;     /* REPAIRS says so of the log */
    struct storage_error log_problem, map_problem;
    struct log_entry_id end; /* of what it has; 0: nothing */
};

/* Keeps a node from starting. *lock is -1 if no node has ever run there. STORAGE_LOCKED: one runs. */
enum storage_status salvage_source_lock(const char *data, int *lock,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

/* Takes the folder that `from` names. Without that, the files in use, or else the old ones that reach
 * furthest. Prints the others. STORAGE_CORRUPT: nothing can be read. STORAGE_INCOMPATIBLE: there are no such
 * files. salvage_source_close() follows in any case. */
enum storage_status salvage_source_choose(const char *data, const char *from, struct salvage_source *source,
                                          struct storage_error *error) STORAGE_MUST_CHECK;
void salvage_source_close(struct salvage_source *source);

#endif
