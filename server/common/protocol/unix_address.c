/* unix_address.c: see unix_address.h. */
#include "unix_address.h"

#include "allocate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int open_parent(const char *path, size_t size)
{
    char *parent = allocate_copy(path, size);
    const int file = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
    free(parent);
    return file;
}

bool unix_address_open(struct unix_address *address, const char *path)
{
    const char *slash = strrchr(path, '/');
    char *to = address->address.sun_path;
    const size_t room = sizeof address->address.sun_path;
    *address = (struct unix_address){.address.sun_family = AF_UNIX, .directory = -1};
    if (strlen(path) < room) {
        memcpy(to, path, strlen(path) + 1);
        return true;
    }
    if (slash == NULL) {
        errno = ENAMETOOLONG;
        return false;
    }
    address->directory = open_parent(path, (size_t)(slash - path) + 1);
    if (address->directory < 0) {
        return false;
    }
    if ((size_t)snprintf(to, room, "/proc/self/fd/%d%s", address->directory, slash) >= room) {
        unix_address_close(address);
        errno = ENAMETOOLONG;
        return false;
    }
    return true;
}

void unix_address_close(struct unix_address *address)
{
    const int problem = errno;
    if (address->directory >= 0) {
        (void)close(address->directory);
        address->directory = -1;
    }
    errno = problem;
}
