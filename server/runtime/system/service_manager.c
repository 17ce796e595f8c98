/* service_manager.c: see service_manager.h. The protocol is that of sd_notify(3): a datagram to the socket
 * that NOTIFY_SOCKET names. */
#include "service_manager.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void tell(const char *text)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    const size_t size = path == NULL ? 0 : strlen(path);

    if (size == 0 || size >= sizeof address.sun_path) {
        return;
    }
    memcpy(address.sun_path, path, size);
    if (path[0] == '@') { /* a name without a file */
        address.sun_path[0] = '\0';
    }
    const int file = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (file >= 0) {
        (void)sendto(file, text, strlen(text), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                     (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size));
        (void)close(file);
    }
}

void service_manager_tell_ready(void)
{
    tell("READY=1");
}

void service_manager_tell_removed(void)
{
    tell("STATUS=removed from the cluster");
}
