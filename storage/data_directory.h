/* data_directory.h: the folder that holds everything a node knows.
 *
 * - <data>/LOCK: locked while a kvd uses the folder. LMDB itself would admit a second one.
 * - <data>/log/: the log environment.
 * - <data>/map-<generation>/: the map. The log environment names the live one; others are left-overs.
 * - <data>/map-<generation>.new/: its copy, during a compaction.
 * - <data>/admin.sock: a Unix socket, while a node runs (server/runtime/clients/admin_socket.h).
 *
 * Refused: a folder that cannot be written, one that another process has locked, and one on a network or
 * overlay filesystem, where LMDB's locks and mmap are not safe (pitfall 25).
 */
#ifndef DATA_DIRECTORY_H
#define DATA_DIRECTORY_H

#include "storage_status.h"

#include <stdbool.h>
#include <stdint.h>

struct data_directory;
struct log_store;
struct map;

#define DATA_DIRECTORY_ADMIN_SOCKET "admin.sock"
/* Where the other members were last seen. */
#define DATA_DIRECTORY_ADDRESSES "ADDRESSES"
/* An empty file, by which `kvd dev` says that the data will be thrown away. Then it may lie on an overlay. */
#define DATA_DIRECTORY_TEMPORARY "TEMPORARY"

/* Creates what is missing (mode 0700), syncs the parents of what it created, takes the lock. Then empties the
 * files that an interrupted first start has left unused (uncommitted_file.h), and removes what an interrupted
 * compaction has left. */
enum storage_status data_directory_open(const char *path, struct data_directory **directory,
                                        struct storage_error *error) STORAGE_MUST_CHECK;
void data_directory_close(struct data_directory *directory); /* releases the lock; NULL is allowed */

const char *data_directory_log_path(const struct data_directory *directory);
/* Valid until the next call. */
const char *data_directory_map_path(struct data_directory *directory, uint64_t generation);
/* Is there a map, whatever its number? */
enum storage_status data_directory_find_map(const struct data_directory *directory, bool *found,
                                            struct storage_error *error) STORAGE_MUST_CHECK;
/* Removes every map but this one: left-overs of an unfinished snapshot. */
enum storage_status data_directory_remove_other_maps(struct data_directory *directory, uint64_t generation,
                                                     struct storage_error *error) STORAGE_MUST_CHECK;

/* Are the files of this node still where its next start looks for them? STORAGE_FAILED: *error names one that
 * is not (storage_check_place()). `directory` and `map` may be NULL. Any thread. */
enum storage_status data_directory_check_places(const struct data_directory *directory,
                                                const struct log_store *log, const struct map *map,
                                                struct storage_error *error) STORAGE_MUST_CHECK;

/* No node starts in a directory that has this file. */
#define DATA_DIRECTORY_FENCE "FENCED"
enum storage_status data_directory_fence(const struct data_directory *directory,
                                         struct storage_error *error) STORAGE_MUST_CHECK;
enum storage_status data_directory_find_fence(const struct data_directory *directory, bool *found,
                                              struct storage_error *error) STORAGE_MUST_CHECK;

/* Such as "ext4", or "unknown". */
const char *data_directory_name_filesystem(const char *path);

#endif
