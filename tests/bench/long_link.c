/* long_link.c: hands connections on, and holds their bytes for a while in each direction.
 *
 *   long_link DELAY-US LISTEN-PORT:TARGET-PORT...
 *
 * All ports are on 127.0.0.1. It prints "ready" when it listens. Writes block: both ends must keep reading.
 */
#include "allocate.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

enum { SOCKETS_MAX = 256, PIECE_BYTES = 256 * 1024 };
#define SECOND_NS UINT64_C(1000000000)

struct piece {
    STAILQ_ENTRY(piece) link;
    uint64_t due_ns;
    int to;
    size_t size; /* 0: its sender has closed */
    char bytes[];
};

struct links {
    uint64_t delay_ns;
    struct pollfd polled[SOCKETS_MAX]; /* by descriptor; -1: it is not read */
    int other_end[SOCKETS_MAX];
    uint16_t target_port[SOCKETS_MAX]; /* of a listener; else 0 */
    bool has_ended[SOCKETS_MAX];       /* the end of the other side has arrived here */
    nfds_t count;
    STAILQ_HEAD(, piece) held; /* all have the same delay, so they are in order */
};

static uint64_t now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * SECOND_NS + (uint64_t)now.tv_nsec;
}

static struct sockaddr_in loopback(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void watch(struct links *links, int fd, int other_end)
{
    if (fd < 0 || fd >= SOCKETS_MAX) {
        (void)fputs("long_link: no more sockets\n", stderr);
        exit(EXIT_FAILURE);
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    for (; links->count <= (nfds_t)fd; links->count++) {
        links->polled[links->count].fd = -1;
    }
    links->polled[fd] = (struct pollfd){.fd = fd, .events = POLLIN};
    links->other_end[fd] = other_end;
    links->has_ended[fd] = false;
}

static void take_connection(struct links *links, int listener)
{
    const struct sockaddr_in target = loopback(links->target_port[listener]);
    const int near = accept(listener, NULL, NULL), far = socket(AF_INET, SOCK_STREAM, 0);
    if (near >= 0 && far >= 0 && connect(far, (const struct sockaddr *)&target, sizeof target) == 0) {
        watch(links, near, far);
        watch(links, far, near);
    } else {
        (void)close(near);
        (void)close(far);
    }
}

static void take_bytes(struct links *links, int fd)
{
    static char bytes[PIECE_BYTES];
    const ssize_t got = recv(fd, bytes, sizeof bytes, 0);
    const size_t size = got < 0 ? 0 : (size_t)got;
    struct piece *piece = allocate(sizeof *piece + size);
    *piece = (struct piece){.due_ns = now_ns() + links->delay_ns, .to = links->other_end[fd], .size = size};
    memcpy(piece->bytes, bytes, size);
    STAILQ_INSERT_TAIL(&links->held, piece, link);
    links->polled[fd].fd = size == 0 ? -1 : fd;
}

static void deliver(struct links *links, const struct piece *piece)
{
    if (piece->size > 0) {
        (void)send(piece->to, piece->bytes, piece->size, MSG_NOSIGNAL);
    } else if (links->has_ended[links->other_end[piece->to]]) {
        (void)close(links->other_end[piece->to]);
        (void)close(piece->to);
    } else {
        links->has_ended[piece->to] = true;
        (void)shutdown(piece->to, SHUT_RDWR);
    }
}

static void take_turn(struct links *links)
{
    struct piece *piece;
    while ((piece = STAILQ_FIRST(&links->held)) != NULL && piece->due_ns <= now_ns()) {
        STAILQ_REMOVE_HEAD(&links->held, link);
        deliver(links, piece);
        free(piece);
    }
    const uint64_t now = now_ns();
    const uint64_t wait_ns = piece == NULL ? SECOND_NS : piece->due_ns > now ? piece->due_ns - now : 0;
    const struct timespec wait = {(time_t)(wait_ns / SECOND_NS), (long)(wait_ns % SECOND_NS)};
    const nfds_t count = ppoll(links->polled, links->count, &wait, NULL) > 0 ? links->count : 0;
    for (int fd = 0; (nfds_t)fd < count; fd++) {
        if (links->polled[fd].fd >= 0 && links->polled[fd].revents != 0) {
            (links->target_port[fd] != 0 ? take_connection : take_bytes)(links, fd);
        }
    }
}

int main(int count, char **arguments)
{
    static struct links links;
    if (count < 3) {
        (void)fputs("usage: long_link DELAY-US LISTEN-PORT:TARGET-PORT...\n", stderr);
        return 2;
    }
    (void)prctl(PR_SET_TIMERSLACK, 1);
    links.delay_ns = strtoull(arguments[1], NULL, 10) * 1000;
    STAILQ_INIT(&links.held);
    for (int i = 2; i < count; i++) {
        char *rest;
        const struct sockaddr_in address = loopback((uint16_t)strtoul(arguments[i], &rest, 10));
        const int fd = socket(AF_INET, SOCK_STREAM, 0);
        watch(&links, fd, -1);
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        if (*rest != ':' || bind(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
            listen(fd, SOMAXCONN) != 0) {
            (void)fprintf(stderr, "long_link: cannot listen for %s\n", arguments[i]);
            return 1;
        }
        links.target_port[fd] = (uint16_t)strtoul(rest + 1, NULL, 10);
    }
    (void)puts("ready");
    (void)fflush(stdout);
    for (;;) {
        take_turn(&links);
    }
}
