/* admin_socket.h: the administrator's way in: a Unix socket, in the data directory unless it is moved.
 *
 * Whoever can open it is the administrator. The system lets in the user that the node runs as, and root; kvd
 * asks for nothing more. So nobody is locked out by a forgotten password.
 */
#ifndef ADMIN_SOCKET_H
#define ADMIN_SOCKET_H

#include <stddef.h>
#include <sys/types.h>

/* Clients that it takes when all of `max-clients` are there. */
enum { ADMIN_SOCKET_CLIENTS = 16 };

struct admin_socket {
    int file;   /* listening and non-blocking; -1: none, or taken over */
    char *path; /* where it stands; NULL: nowhere */
    dev_t device;
    ino_t inode; /* what stands there, if it is still ours */
};

/* `path`: "" is in the data directory, which is locked. `problem` becomes "", or a sentence that says why
 * there is none. */
void admin_socket_open(struct admin_socket *admin, const char *path, const char *data, char *problem,
                       size_t problem_bytes);
/* Somebody has deleted or replaced it, perhaps with all of the data directory: a new listening socket stands
 * there then, and the caller owns it. -1: it is in its place, or the place cannot be taken now. */
int admin_socket_renew(struct admin_socket *admin);
/* Takes it off the disk, and closes the file if it is still here. Call it while the file still listens:
 * another node may take a place where nobody does. Twice, and {.file = -1}, are allowed. */
void admin_socket_close(struct admin_socket *admin);

#endif
