/* admin_socket.c: see admin_socket.h. */
#include "admin_socket.h"

#include "allocate.h"
#include "data_directory.h"
#include "unix_address.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LISTEN_BACKLOG = ADMIN_SOCKET_CLIENTS, OWNER_ONLY = 0600 };

static char *join(const char *directory, const char *name)
{
    const size_t size = strlen(directory) + strlen(name) + 2;
    char *path = allocate(size);
    (void)snprintf(path, size, "%s%s%s", directory, name[0] == '\0' ? "" : "/", name);
    return path;
}

static bool somebody_listens(const struct unix_address *address)
{
    const int file = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const int result = connect(file, (const struct sockaddr *)&address->address, sizeof address->address);
    const bool is_refused = result != 0 && errno == ECONNREFUSED;
    (void)close(file);
    return !is_refused;
}

/* Removes a socket that a killed node has left. False: something else is there, and errno says what. */
static bool clear_place(const char *path, const struct unix_address *address, bool is_ours)
{
    struct stat status;
    if (lstat(path, &status) != 0) {
        return true; /* nothing is there, or bind() will say what is wrong */
    }
    if (!S_ISSOCK(status.st_mode)) {
        errno = EEXIST;
        return false;
    }
    if (!is_ours && somebody_listens(address)) {
        errno = EADDRINUSE;
        return false;
    }
    return unlink(path) == 0;
}

/* The socket appears on the disk with its final mode. */
static int listen_at(const struct unix_address *address)
{
    const int file = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (file >= 0 && fchmod(file, OWNER_ONLY) == 0 &&
        bind(file, (const struct sockaddr *)&address->address, sizeof address->address) == 0 &&
        listen(file, LISTEN_BACKLOG) == 0) {
        return file;
    }
    const int problem = errno;
    if (file >= 0) {
        (void)close(file);
    }
    errno = problem;
    return -1;
}

static bool is_in_place(const struct admin_socket *admin)
{
    struct stat status;
    return lstat(admin->path, &status) == 0 && status.st_dev == admin->device &&
           status.st_ino == admin->inode;
}

static int take_place(struct admin_socket *admin, const struct unix_address *address, bool is_ours)
{
    struct stat status;
    const int file = clear_place(admin->path, address, is_ours) ? listen_at(address) : -1;
    if (file >= 0 && lstat(admin->path, &status) == 0) {
        admin->device = status.st_dev;
        admin->inode = status.st_ino;
    }
    return file;
}

void admin_socket_open(struct admin_socket *admin, const char *path, const char *data, char *problem,
                       size_t problem_bytes)
{
    const bool is_ours = path[0] == '\0'; /* nobody else has the data directory */
    struct unix_address address;
    *admin = (struct admin_socket){
        .file = -1, .path = is_ours ? join(data, DATA_DIRECTORY_ADMIN_SOCKET) : join(path, "")};
    if (unix_address_open(&address, admin->path)) {
        admin->file = take_place(admin, &address, is_ours);
        unix_address_close(&address);
    }
    problem[0] = '\0';
    if (admin->file >= 0) {
        return;
    }
    (void)snprintf(problem, problem_bytes,
                   "the administrator's socket cannot be %.500s: %s; set admin-socket to another place",
                   admin->path, errno == EEXIST ? "a file that is no socket is there" : strerror(errno));
    free(admin->path);
    admin->path = NULL;
}

int admin_socket_renew(struct admin_socket *admin)
{
    struct unix_address address;
    if (admin->path == NULL || is_in_place(admin) || !unix_address_open(&address, admin->path)) {
        return -1;
    }
    const int file = take_place(admin, &address, false);
    unix_address_close(&address);
    return file;
}

void admin_socket_close(struct admin_socket *admin)
{
    if (admin->path != NULL) {
        if (is_in_place(admin)) {
            (void)unlink(admin->path);
        }
        free(admin->path);
        admin->path = NULL;
    }
    if (admin->file >= 0) {
        (void)close(admin->file);
        admin->file = -1;
    }
}
