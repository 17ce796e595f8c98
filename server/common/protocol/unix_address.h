/* unix_address.h: the address of a Unix socket, by its path. An address has room for 107 bytes; a path may be
 * longer. */
#ifndef UNIX_ADDRESS_H
#define UNIX_ADDRESS_H

#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>

struct unix_address {
    struct sockaddr_un address; /* for bind() and connect(), until unix_address_close() */
    int directory;              /* -1: none; else the address names the socket by this open file */
};

/* False: errno says why, and nothing is open. */
bool unix_address_open(struct unix_address *address, const char *path) __attribute__((warn_unused_result));
void unix_address_close(struct unix_address *address); /* errno stays */

#endif
