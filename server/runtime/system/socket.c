/* socket.c: the system calls around sockets. An option that cannot be set is not an error: nothing depends on
 * it. */
#include "socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { LISTEN_BACKLOG = 1024 };

static void set_option(int file, int level, int name, int value)
{
    (void)setsockopt(file, level, name, &value, sizeof value);
}

static int listen_at(const struct resolved_address *address)
{
    int file = socket(address->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (file < 0) {
        return -1;
    }
    set_option(file, SOL_SOCKET, SO_REUSEADDR, 1);
    if (address->address.ss_family == AF_INET6) {
        set_option(file, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    }
    if (bind(file, (const struct sockaddr *)&address->address, address->size) == 0 &&
        listen(file, LISTEN_BACKLOG) == 0) {
        return file;
    }
    int problem = errno;

    (void)close(file);
    errno = problem;
    return -1;
}

/* For every interface, [::] is tried first: it takes IPv4 too. */
static int listen_at_any(uint16_t port)
{
    struct resolved resolved;

    resolver_resolve_now("::", port, true, &resolved);
    int file = resolved.problem == 0 ? listen_at(&resolved.addresses[0]) : -1;

    if (file < 0 && (resolved.problem != 0 || errno == EAFNOSUPPORT || errno == EADDRNOTAVAIL)) {
        resolver_resolve_now("0.0.0.0", port, true, &resolved);
        file = listen_at(&resolved.addresses[0]);
    }
    return file;
}

void socket_stop_listening(int file)
{
    (void)shutdown(file, SHUT_RD); /* Linux takes it as the end of listen() */
}

bool socket_listen_again(int file)
{
    return listen(file, LISTEN_BACKLOG) == 0;
}

int socket_listen(const char *host, uint16_t port, char *problem, size_t problem_bytes)
{
    struct resolved resolved = {0};
    int file = -1;

    if (*host == '\0') {
        file = listen_at_any(port);
    } else {
        resolver_resolve_now(host, port, false, &resolved);
        if (resolved.problem != 0) {
            (void)snprintf(problem, problem_bytes, "Cannot listen on %s:%u: the name is not known here (%s).",
                           host, port, gai_strerror(resolved.problem));
            return -1;
        }
        for (uint32_t i = 0; i < resolved.count && file < 0; i++) {
            file = listen_at(&resolved.addresses[i]);
        }
    }
    if (file < 0) {
        const char *hint = errno == EADDRINUSE      ? " (another program, perhaps another kvd, listens there)"
                           : errno == EADDRNOTAVAIL ? " (this machine does not have that address)"
                           : errno == EACCES        ? " (ports below 1024 need a privilege)"
                                                    : "";

        (void)snprintf(problem, problem_bytes, "Cannot listen on %s:%u: %s%s.", *host == '\0' ? "*" : host,
                       port, strerror(errno), hint);
    }
    return file;
}

int socket_connect(const struct resolved_address *address, bool *in_progress)
{
    int file = socket(address->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    *in_progress = false;
    if (file < 0) {
        return -1;
    }
    if (connect(file, (const struct sockaddr *)&address->address, address->size) == 0) {
        return file;
    }
    if (errno == EINPROGRESS) {
        *in_progress = true;
        return file;
    }
    int problem = errno;

    (void)close(file);
    errno = problem;
    return -1;
}

void socket_prepare_client(int file)
{
    set_option(file, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(file, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(file, IPPROTO_TCP, TCP_KEEPIDLE, 60);
    set_option(file, IPPROTO_TCP, TCP_KEEPINTVL, 20);
    set_option(file, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

void socket_prepare_member(int file, uint32_t user_timeout_ms)
{
    set_option(file, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(file, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(file, IPPROTO_TCP, TCP_KEEPIDLE, 2);
    set_option(file, IPPROTO_TCP, TCP_KEEPINTVL, 1);
    set_option(file, IPPROTO_TCP, TCP_KEEPCNT, 5);
    set_option(file, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)user_timeout_ms);
}

static void format_address(const struct sockaddr_storage *address, socklen_t size, char *to, size_t to_bytes)
{
    char host[INET6_ADDRSTRLEN + 24], port[8];

    if (address->ss_family == AF_UNIX) {
        (void)snprintf(to, to_bytes, "unix:0");
        return;
    }
    if (getnameinfo((const struct sockaddr *)address, size, host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
        (void)snprintf(to, to_bytes, "?");
        return;
    }
    /* A client that came by IPv4 to an IPv6 listener. */
    const char *shown = strncmp(host, "::ffff:", 7) == 0 && strchr(host, '.') != NULL ? host + 7 : host;

    (void)snprintf(to, to_bytes, strchr(shown, ':') != NULL ? "[%s]:%s" : "%s:%s", shown, port);
}

static void format_unix_peer(int file, char *to, size_t to_bytes)
{
    struct ucred who = {.uid = (uid_t)-1};
    socklen_t size = sizeof who;

    (void)getsockopt(file, SOL_SOCKET, SO_PEERCRED, &who, &size);
    (void)snprintf(to, to_bytes, "unix-uid-%u:%u", (unsigned)who.uid, (unsigned)who.pid);
}

/* Also after a reset, when getpeername() fails: what the peer sent before can still be read. SO_PEERNAME
 * wants to be told the size of the address, which is that of our own. */
static bool find_peer(int file, struct sockaddr_storage *address, socklen_t *size)
{
    return getpeername(file, (struct sockaddr *)address, size) == 0 ||
           (getsockname(file, (struct sockaddr *)address, size) == 0 &&
            getsockopt(file, SOL_SOCKET, SO_PEERNAME, address, size) == 0);
}

void socket_format_peer(int file, char *to, size_t to_bytes)
{
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof address;

    if (!find_peer(file, &address, &size)) {
        (void)snprintf(to, to_bytes, "?");
        return;
    }
    if (address.ss_family == AF_UNIX) {
        format_unix_peer(file, to, to_bytes);
        return;
    }
    format_address(&address, size, to, to_bytes);
}

void socket_format_local(int file, char *to, size_t to_bytes)
{
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof address;

    if (getsockname(file, (struct sockaddr *)&address, &size) != 0) {
        (void)snprintf(to, to_bytes, "?");
        return;
    }
    format_address(&address, size, to, to_bytes);
}

uint16_t socket_local_port(int file)
{
    union {
        struct sockaddr_in6 six;
        struct sockaddr_in four;
        struct sockaddr any;
    } address;
    socklen_t size = sizeof address;

    memset(&address, 0, sizeof address);
    if (getsockname(file, &address.any, &size) != 0) {
        return 0;
    }
    return ntohs(address.any.sa_family == AF_INET6 ? address.six.sin6_port : address.four.sin_port);
}

bool socket_is_from_here(int file)
{
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof address;

    if (!find_peer(file, &address, &size)) {
        return false;
    }
    if (address.ss_family == AF_INET6) {
        const struct in6_addr *host = &((const struct sockaddr_in6 *)(const void *)&address)->sin6_addr;

        return IN6_IS_ADDR_LOOPBACK(host) ||
               (IN6_IS_ADDR_V4MAPPED(host) && host->s6_addr[12] == IN_LOOPBACKNET);
    }
    const struct sockaddr_in *ipv4 = (const struct sockaddr_in *)(const void *)&address;

    return address.ss_family == AF_INET && ntohl(ipv4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

void socket_format_peer_ip(int file, char to[SOCKET_IP_BYTES_MAX])
{
    char address[SOCKET_IP_BYTES_MAX + sizeof "[]:65535"];
    socket_format_peer(file, address, sizeof address);
    const char *colon = strrchr(address, ':');
    const int bracket = address[0] == '[';
    const int size = colon == NULL ? 0 : (int)(colon - address) - 2 * bracket;
    (void)snprintf(to, SOCKET_IP_BYTES_MAX, "%.*s", size, address + bracket);
}

size_t socket_unread_bytes(int file)
{
    int bytes = 0;
    return ioctl(file, FIONREAD, &bytes) == 0 ? (size_t)bytes : 0;
}

uint32_t socket_round_trip_ms(int file)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    return getsockopt(file, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_rtt / 1000 : 0;
}

bool socket_has_hung_up(int file)
{
    return poll(&(struct pollfd){.fd = file, .events = POLLRDHUP}, 1, 0) > 0;
}

/* The end carries an ACK, and no data. But if we have sent something since, or less than a round trip before,
 * the last ACK may be for that. And while output waits for room at the other side, each probe of the kernel
 * gets one. */
uint64_t socket_silence_before_end_ms(int file)
{
    struct tcp_info info = {0};
    int output_bytes = 0;

    if (ioctl(file, TIOCOUTQ, &output_bytes) != 0 || output_bytes > 0 ||
        getsockopt(file, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}) != 0 ||
        info.tcpi_last_data_sent < info.tcpi_last_data_recv + info.tcpi_rtt / 1000 ||
        info.tcpi_last_data_recv < info.tcpi_last_ack_recv) {
        return 0;
    }
    return info.tcpi_last_data_recv - info.tcpi_last_ack_recv;
}

uint64_t socket_input_age_ms(int file)
{
    struct tcp_info info = {0};

    return getsockopt(file, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}) == 0
               ? info.tcpi_last_data_recv
               : 0;
}
