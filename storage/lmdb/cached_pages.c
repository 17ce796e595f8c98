/* cached_pages.c: see cached_pages.h. */
#include "cached_pages.h"

#include "lmdb_environment.h"
#include "page_owners.h"
#include "storage_file.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

/* To close lock.mdb would release the locks that LMDB holds on it. */
static enum storage_status drop_file(void *context, const char *path, const char *name,
                                     struct storage_error *error)
{
    const int file = strcmp(name, "lock.mdb") == 0 ? -1 : open(path, O_RDONLY | O_CLOEXEC);

    (void)context;
    (void)error;
    if (file >= 0) {
        (void)posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    }
    storage_close_file(file);
    return STORAGE_OK;
}

void cached_pages_drop(MDB_env *environment, const char *directory)
{
    const uint8_t *mapped = environment == NULL ? NULL : page_owners_get_file(environment);
    struct storage_error ignored;

    if (mapped != NULL) { /* the kernel keeps the pages that a process has mapped */
        uint64_t file_bytes = 0, map_bytes = 0;

        lmdb_environment_get_usage(environment, &file_bytes, &map_bytes);
        (void)madvise((void *)(uintptr_t)mapped, map_bytes, MADV_DONTNEED);
    }
    (void)!storage_visit_directory(directory, drop_file, NULL, &ignored);
}
