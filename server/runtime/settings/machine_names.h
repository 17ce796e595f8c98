/* machine_names.h: the names by which clients may call this machine, for the certificate that a node makes.
 *
 * It asks no resolver, because that may block. The full name is the host name itself, or is in /etc/hosts.
 */
#ifndef MACHINE_NAMES_H
#define MACHINE_NAMES_H

#include <stddef.h>

enum { MACHINE_NAMES_MAX = 8, MACHINE_NAME_BYTES_MAX = 254 };

struct machine_names {
    char list[MACHINE_NAMES_MAX][MACHINE_NAME_BYTES_MAX]; /* loopback addresses, and valid DNS names */
    size_t count;
};

void machine_names_read(struct machine_names *names);

#endif
