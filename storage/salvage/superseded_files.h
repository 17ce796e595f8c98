/* superseded_files.h: decides whether the files in damaged/ may be deleted, once the node has data again.
 *
 * They may if they are of the same cluster: its new copy has all that they had committed. Files of another
 * cluster, or of an unknown one, may be the last copy of something. They go to set-aside/ (old_files.h).
 */
#ifndef SUPERSEDED_FILES_H
#define SUPERSEDED_FILES_H

#include "map_meta.h"

#include <stdbool.h>
#include <stdint.h>

/* `applied_index`: of the node's map. True: all folders of damaged/ are proven to be of this cluster. */
bool superseded_files_are_all(const char *data, const uint64_t cluster_id[2], uint64_t applied_index);

/* Of the newest map in a folder. False: none can be read. */
bool superseded_files_find_meta(const char *folder, struct map_meta *meta);

#endif
