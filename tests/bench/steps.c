/* steps.c: a load in which each client goes through the same steps, again and again.
 *
 *   steps PORT SECONDS CLIENTS IN-FLIGHT LINES REQUESTS [LINES REQUESTS]...
 *
 * A step sends its requests, and is over when so many lines have come. A client begins at a step of its own
 * if the environment has STEPS_ANYWHERE, and has IN-FLIGHT steps under way. It writes its number over each
 * "####". Prints the steps that were over in a second. An error ends it with 1.
 */
#include "allocate.h"
#include "byte_buffer.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { FIRST_STEP_AT = 5, EVENTS = 64, NUMBER_BYTES = 4 };

struct plan {
    char **steps; /* lines and requests in turn */
    uint64_t steps_count, in_flight, done_count;
};

struct client {
    int fd;
    char number[NUMBER_BYTES + 1];
    uint64_t sent, over; /* steps */
    uint64_t lines;      /* that have come of the next one */
    bool is_within_line;
};

static void fail(const char *what)
{
    (void)fprintf(stderr, "steps: %s\n", what);
    exit(EXIT_FAILURE);
}

static double now_seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void send_steps(const struct plan *plan, struct client *client)
{
    struct byte_buffer out = {0};
    for (; client->sent - client->over < plan->in_flight; client->sent++) {
        const char *requests = plan->steps[client->sent % plan->steps_count * 2 + 1];
        byte_buffer_append(&out, requests, strlen(requests));
    }
    for (uint8_t *at = out.bytes; at != NULL;) {
        at = memmem(at, out.end - (size_t)(at - out.bytes), "####", NUMBER_BYTES);
        at = at == NULL ? NULL : memcpy(at, client->number, NUMBER_BYTES);
    }
    if (out.end > 0 && send(client->fd, out.bytes, out.end, MSG_NOSIGNAL) != (ssize_t)out.end) {
        fail("the connection broke");
    }
    byte_buffer_deinit(&out);
}

static void take_replies(struct plan *plan, struct client *client)
{
    static char bytes[64 * 1024];
    const ssize_t size = recv(client->fd, bytes, sizeof bytes - 1, 0);
    if (size <= 0) {
        fail("the connection broke");
    }
    bytes[size] = '\0';
    for (ssize_t i = 0; i < size; i++) {
        if (!client->is_within_line && bytes[i] == '-') {
            fail(bytes + i);
        }
        client->is_within_line = bytes[i] != '\n';
        if (!client->is_within_line &&
            ++client->lines == strtoull(plan->steps[client->over % plan->steps_count * 2], NULL, 10)) {
            client->lines = 0;
            client->over++;
            plan->done_count++;
        }
    }
}

static int dial(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        fail("cannot connect");
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return fd;
}

int main(int count, char **arguments)
{
    if (count < FIRST_STEP_AT + 2 || (count - FIRST_STEP_AT) % 2 != 0) {
        fail("usage: steps PORT SECONDS CLIENTS IN-FLIGHT LINES REQUESTS [LINES REQUESTS]...");
    }
    struct plan plan = {.steps = arguments + FIRST_STEP_AT,
                        .steps_count = (uint64_t)(count - FIRST_STEP_AT) / 2,
                        .in_flight = strtoull(arguments[4], NULL, 10)};
    const size_t clients_count = strtoul(arguments[3], NULL, 10);
    struct client *clients = allocate_zeroed(clients_count, sizeof *clients);
    const int poller = epoll_create1(0);
    for (size_t i = 0; i < clients_count; i++) {
        struct client *client = &clients[i];
        client->fd = dial((uint16_t)strtoul(arguments[1], NULL, 10));
        client->sent = client->over = getenv("STEPS_ANYWHERE") != NULL ? i : 0;
        (void)snprintf(client->number, sizeof client->number, "%04u", (unsigned)(i % 10000));
        (void)epoll_ctl(poller, EPOLL_CTL_ADD, client->fd, &(struct epoll_event){EPOLLIN, {.ptr = client}});
    }
    const double begun = now_seconds(), seconds = strtod(arguments[2], NULL);
    for (size_t i = 0; i < clients_count; i++) {
        send_steps(&plan, &clients[i]);
    }
    while (now_seconds() < begun + seconds) {
        struct epoll_event events[EVENTS];
        const int ready = epoll_wait(poller, events, EVENTS, 10);
        for (int i = 0; i < ready; i++) {
            take_replies(&plan, events[i].data.ptr);
            send_steps(&plan, events[i].data.ptr);
        }
    }
    (void)printf("%.1f\n", (double)plan.done_count / (now_seconds() - begun));
    free(clients);
    return 0;
}
