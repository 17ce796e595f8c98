/* storage_file.h: the few things that storage does to folders, each durable when it returns, and to plain
 * files beside LMDB's. */
#ifndef STORAGE_FILE_H
#define STORAGE_FILE_H

#include "storage_status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Creates the folder (mode 0700) and its parents as far as they are missing, and syncs the parent of each
 * folder it created, so that a power cut does not take the new name away; that of the folder itself also when
 * it was there, for whoever created it may have died, or met an error, before it was synced. (Not where it is
 * the root of a filesystem, or where the parent may not be read: then others created it.) */
enum storage_status storage_create_directory(const char *path,
                                             struct storage_error *error) STORAGE_MUST_CHECK;

/* Makes the names in a folder durable. */
enum storage_status storage_sync_directory(const char *path, struct storage_error *error) STORAGE_MUST_CHECK;

/* Makes the name of a file or folder durable. */
enum storage_status storage_sync_parent(const char *path, struct storage_error *error) STORAGE_MUST_CHECK;

/* Is there a file or folder of this name? STORAGE_FAILED: nobody can tell. */
enum storage_status storage_find(const char *path, bool *is_there,
                                 struct storage_error *error) STORAGE_MUST_CHECK;

/* Calls visit() for each file and folder in a folder, until it does not return STORAGE_OK. `name` is the last
 * part of `path`. */
typedef enum storage_status storage_visit(void *context, const char *path, const char *name,
                                          struct storage_error *error);
enum storage_status storage_visit_directory(const char *directory, storage_visit *visit, void *context,
                                            struct storage_error *error) STORAGE_MUST_CHECK;

/* Removes a folder and the plain files in it (no folders below it), then syncs its parent. */
enum storage_status storage_remove_directory(const char *path,
                                             struct storage_error *error) STORAGE_MUST_CHECK;

/* The room on the disk of this file or folder, for users other than root. UINT64_MAX: nobody can tell. */
uint64_t storage_free_bytes(const char *path);

/* A new file in this folder that has no name, and is gone with its descriptor. */
enum storage_status storage_open_nameless(const char *directory, int *file,
                                          struct storage_error *error) STORAGE_MUST_CHECK;
void storage_close_file(int file); /* -1 is allowed */

/* Is the open file still the one that has this name? STORAGE_FAILED: it was deleted, moved or replaced, or
 * another filesystem hides it. The process can go on with it, and the next one will not find it. */
enum storage_status storage_check_place(int file, const char *path,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

/* Has the kernel begin to write what is dirty, so that a later sync has little left to do. A sync of
 * gigabytes holds up the commits of everybody on the same disk for seconds (measured). It promises nothing,
 * and may fail. */
void storage_start_writing_back(int file);

/* fallocate(): blocks for this part of a file. 0, or an errno; EOPNOTSUPP: the filesystem cannot. After
 * ENOSPC the file may have got some of them. */
int storage_allocate_blocks(int file, int mode, uint64_t from, uint64_t to);

/* All of it, however many calls that takes. `path` is for the sentence. A full disk is STORAGE_FULL; a file
 * that ends early is STORAGE_FAILED. Nothing is durable yet. */
enum storage_status storage_write_at(int file, const uint8_t *bytes, size_t size, uint64_t offset,
                                     const char *path, struct storage_error *error) STORAGE_MUST_CHECK;
enum storage_status storage_read_at(int file, uint8_t *bytes, size_t size, uint64_t offset, const char *path,
                                    struct storage_error *error) STORAGE_MUST_CHECK;
/* The same for who can do without. 0; ENODATA: the file ends early; or another errno. */
int storage_write_all(int file, const uint8_t *bytes, size_t size, uint64_t offset);
int storage_read_all(int file, uint8_t *bytes, size_t size, uint64_t offset);

/* A small file as a whole. One that is missing is empty. The text ends with a zero byte, and is cut at
 * `room`. */
enum storage_status storage_read_text(const char *path, char *text, size_t room,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
/* For reading and writing. If root makes the file, it gets the owner of its `directory`. -1: see errno. */
int storage_open_or_create(const char *path, const char *directory);
/* Atomic and durable. The file keeps its owner. If root makes a new one, it gets its directory's. */
enum storage_status storage_replace_text(const char *path, const char *text,
                                         struct storage_error *error) STORAGE_MUST_CHECK;

#endif
