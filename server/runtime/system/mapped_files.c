/* mapped_files.c: see mapped_files.h. A line of /proc/self/maps is
 *
 *   BEGIN-END RIGHTS OFFSET DEVICE INODE PATH
 */
#include "mapped_files.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool take_line(const char *line, uintptr_t address, char *path, size_t path_bytes, uint64_t *offset)
{
    char *at = NULL;
    const uintptr_t begin = strtoull(line, &at, 16);
    const uintptr_t end = *at == '-' ? strtoull(at + 1, &at, 16) : 0;
    const char *after_rights = address >= begin && address < end ? strchr(at + 1, ' ') : NULL;
    const char *name = strchr(line, '/');

    if (after_rights == NULL || name == NULL || strlen(name) >= path_bytes) {
        return false;
    }
    *offset = strtoull(after_rights, NULL, 16) + (address - begin);
    memcpy(path, name, strlen(name) + 1);
    return true;
}

bool mapped_files_find(const void *address, char *path, size_t path_bytes, uint64_t *offset)
{
    static char piece[4096], line[PATH_MAX + 128];
    const int file = open("/proc/self/maps", O_RDONLY | O_CLOEXEC);
    bool is_found = false;
    size_t size = 0;

    if (file < 0) {
        return false;
    }
    for (ssize_t count; !is_found && (count = read(file, piece, sizeof piece)) > 0;) {
        for (ssize_t i = 0; i < count && !is_found; i++) {
            if (piece[i] == '\n') {
                line[size] = '\0';
                is_found = take_line(line, (uintptr_t)address, path, path_bytes, offset);
                size = 0;
            } else if (size < sizeof line - 1) {
                line[size++] = piece[i];
            }
        }
    }
    (void)close(file);
    return is_found;
}
