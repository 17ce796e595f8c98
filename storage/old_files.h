/* old_files.h: the folders in which a data directory keeps a log and maps that it does not use, and the way
 * back for one of them.
 *
 * A node moves its files to damaged/N-TIME (repair_record.h), and removes them when it has a new copy
 * (superseded_files.h). When an operator takes one folder back, all others go to set-aside/, which kvd never
 * removes.
 *
 * The caller holds the directory's lock.
 */
#ifndef OLD_FILES_H
#define OLD_FILES_H

#include "repair_record.h"

#define OLD_FILES_SET_ASIDE "set-aside"

struct old_folders {
    char **paths; /* sorted */
    uint32_t count, capacity;
};

/* old_files_deinit() follows in any case. */
enum storage_status old_files_list(const char *data, struct old_folders *folders,
                                   struct storage_error *error) STORAGE_MUST_CHECK;
void old_files_deinit(struct old_folders *folders);

/* `named` is the folder as an operator writes it: as a path, or below the data directory. */
bool old_files_is_named(const char *data, const char *folder, const char *named);

/* The highest generation below `end` of the maps in a folder; 0: there is none. */
enum storage_status old_files_find_map(const char *folder, uint64_t end, uint64_t *generation,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

/* To open a log changes it. So that is done with a copy, in the data directory. There is one at most. */
char *old_files_copy_path(const char *data); /* the caller frees it */
enum storage_status old_files_copy_log(const char *data, const char *folder,
                                       struct storage_error *error) STORAGE_MUST_CHECK;
enum storage_status old_files_remove_copy(const char *data, struct storage_error *error) STORAGE_MUST_CHECK;

struct old_files_return {
    const char *data, *folder;
    uint64_t map_generation;
    uint64_t set_id; /* the setting `id` */
    uint64_t now_s;
};

/* Makes the copy the live log, and the folder's map the live one. What was live is set aside. The copy's new
 * name is the commit point: until then the folder is whole, and no start uses anything of it. */
enum storage_status old_files_take_back(const struct old_files_return *order, struct repair_record *repairs,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

/* If a cluster has added the stand-in log, the next start would give up the live one for it. */
enum storage_status old_files_remove_stand_in(const char *data,
                                              struct storage_error *error) STORAGE_MUST_CHECK;

/* Moves all folders of damaged/ to set-aside/. */
enum storage_status old_files_set_aside(const char *data, struct storage_error *error) STORAGE_MUST_CHECK;

#endif
