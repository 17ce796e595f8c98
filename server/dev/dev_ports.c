/* dev_ports.c: see dev_ports.h. */
#include "dev_ports.h"

#include "dev_output.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define CONTROL_NAME "kvd-dev-"

/* The buses lie above all other ports, and below 32768, where those of outgoing connections begin. */
enum { FREE_FIRST = 13000, FREE_STEP = 100, FREE_COUNT = 97 };

bool dev_ports_parse_host(const char *text, struct dev_hosts *hosts)
{
    char bare[INET6_ADDRSTRLEN];
    struct in6_addr six;
    struct in_addr four;
    text = strcmp(text, "localhost") == 0 ? "127.0.0.1" : text + (text[0] == '[');
    (void)snprintf(bare, sizeof bare, "%.*s", (int)strcspn(text, "]"), text);
    const bool is_six = inet_pton(AF_INET6, bare, &six) == 1;
    if (!is_six && inet_pton(AF_INET, bare, &four) != 1) {
        return false;
    }
    const bool is_any = is_six ? IN6_IS_ADDR_UNSPECIFIED(&six) : four.s_addr == INADDR_ANY;
    (void)snprintf(hosts->listening, sizeof hosts->listening, is_six ? "[%s]" : "%s", bare);
    const char *loopback = is_six ? "[::1]" : "127.0.0.1";
    memmove(hosts->reached, is_any ? loopback : hosts->listening,
            strlen(is_any ? loopback : hosts->listening) + 1);
    return true;
}

static socklen_t make_control_address(unsigned first, struct sockaddr_un *address)
{
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    const int size = snprintf(address->sun_path + 1, sizeof address->sun_path - 1, CONTROL_NAME "%u", first);
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)size);
}

/* `is_choosy`: nobody may have the port bound, even without listening. Otherwise the connections that an
 * earlier cluster has just closed are no obstacle. */
static bool hold(struct dev_ports *ports, const char *host, unsigned port, bool is_choosy)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    const int before = !is_choosy, after = 1;
    struct addrinfo *found;
    char bare[INET6_ADDRSTRLEN], service[16];
    host += host[0] == '[';
    (void)snprintf(bare, sizeof bare, "%.*s", (int)strcspn(host, "]"), host);
    (void)snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(bare, service, &hints, &found) != 0) {
        errno = EADDRNOTAVAIL;
        return false;
    }
    const int file = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool is_held = file >= 0 &&
                         setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &before, sizeof before) == 0 &&
                         bind(file, found->ai_addr, found->ai_addrlen) == 0 &&
                         setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &after, sizeof after) == 0;
    if (file >= 0) {
        ports->files[ports->files_count++] = file;
    }
    freeaddrinfo(found);
    return is_held;
}

/* Returns the port that it could not get, with errno set, or 0. */
static unsigned hold_all(struct dev_ports *ports, bool is_choosy)
{
    static const enum dev_port kinds[DEV_NODE_PORTS + 1] = {DEV_PORT_CLUSTER,  DEV_PORT_PLAIN, DEV_PORT_HTTP,
                                                            DEV_PORT_SENTINEL, DEV_PORT_ROLE,  DEV_PORT_BUS,
                                                            DEV_PORT_GATEWAY};
    struct sockaddr_un address;
    const socklen_t size = make_control_address(ports->first, &address);
    ports->control = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (ports->control < 0 || bind(ports->control, (struct sockaddr *)&address, size) != 0 ||
        listen(ports->control, SOMAXCONN) != 0) {
        return ports->first;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        for (unsigned node = 1; node <= (kinds[i] == DEV_PORT_GATEWAY ? 1 : ports->nodes_count); node++) {
            const unsigned port = dev_ports_of(ports, kinds[i], node);
            if (!hold(ports, kinds[i] == DEV_PORT_BUS ? DEV_BUS_HOST : ports->hosts.listening, port,
                      is_choosy)) {
                return port;
            }
        }
    }
    return 0;
}

static unsigned try_take(struct dev_ports *ports, unsigned first, bool is_choosy)
{
    ports->first = first;
    const unsigned failed = hold_all(ports, is_choosy);
    const int reason = errno;
    if (failed != 0) {
        dev_ports_release(ports);
    }
    errno = reason;
    return failed;
}

static bool fail_to_listen(const struct dev_ports *ports, unsigned port)
{
    return dev_output_fail("cannot listen on %s:%u: %s", ports->hosts.listening, port, strerror(errno));
}

bool dev_ports_take(struct dev_ports *ports, unsigned first)
{
    const unsigned failed = try_take(ports, first, false);
    if (failed != 0 && errno == EADDRINUSE) {
        return dev_output_fail("port %u is taken: is another cluster running?", failed);
    }
    return failed == 0 || fail_to_listen(ports, failed);
}

bool dev_ports_take_free(struct dev_ports *ports, bool prefers_usual)
{
    if (prefers_usual && try_take(ports, DEV_USUAL_PORT, false) == 0) {
        return true;
    }
    /* After many short runs, all blocks have connections that were just closed. So there is a second pass. */
    for (unsigned i = 0; i < 2 * FREE_COUNT; i++) {
        const unsigned first = FREE_FIRST + ((unsigned)getpid() + i) % FREE_COUNT * FREE_STEP;
        const unsigned failed = try_take(ports, first, i < FREE_COUNT);
        if (failed == 0 || errno != EADDRINUSE) {
            return failed == 0 || fail_to_listen(ports, failed);
        }
    }
    return dev_output_fail("there are no free ports from %d on. Name others with --port", FREE_FIRST);
}

void dev_ports_release(struct dev_ports *ports)
{
    while (ports->files_count > 0) {
        (void)close(ports->files[--ports->files_count]);
    }
    if (ports->control >= 0) {
        (void)close(ports->control);
    }
    ports->control = -1;
}

int dev_ports_connect_control(unsigned first)
{
    struct sockaddr_un address;
    const socklen_t size = make_control_address(first, &address);
    const int file = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (file >= 0 && connect(file, (struct sockaddr *)&address, size) != 0) {
        (void)close(file);
        return -1;
    }
    return file;
}

unsigned dev_ports_find_running(unsigned *firsts, unsigned room)
{
    FILE *sockets = fopen("/proc/net/unix", "re");
    char line[512];
    unsigned count = 0;
    while (sockets != NULL && fgets(line, sizeof line, sockets) != NULL) {
        const char *name = strstr(line, " @" CONTROL_NAME);
        if (name != NULL && strstr(line, " 00010000 ") != NULL && count++ < room) { /* it listens */
            firsts[count - 1] = (unsigned)strtoul(name + strlen(" @" CONTROL_NAME), NULL, 10);
        }
    }
    if (sockets != NULL) {
        (void)fclose(sockets);
    }
    return count;
}
