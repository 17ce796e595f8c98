/* fan_out.c: one publisher and many subscribers of one channel, for messages.py.
 *
 *     fan_out CHANNEL SUBSCRIBERS MESSAGE_BYTES PORT...
 *
 * The publisher is at the first port of 127.0.0.1, the subscribers at all ports in turn. When they have
 * subscribed it prints "ready". Each line "PIPELINE MILLISECONDS" of its input is a run, after which it
 * prints how many messages were delivered, and in how many seconds. The publisher sends so many at once, and
 * again when they are answered. A run ends when every subscriber has every byte; a wrong count ends the
 * program.
 */
#include "byte_buffer.h"
#include "reply.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum {
    PIPELINES_AHEAD = 64, /* of what the subscribers have read, on average */
    EVENTS_MAX = 256,
    SILENCE_MS_MAX = 30000,
    PUBLISHER = UINT32_MAX, /* in place of a subscriber's number */
};

struct fan {
    int poll, publisher, *subscribers;
    uint32_t count;
    struct byte_buffer request;
    char reply[24];
    size_t reply_bytes, message_bytes;
    /* Since the start: */
    uint64_t published, answered_bytes, received_bytes, *received_by;
};

static void check(bool is_so, const char *what)
{
    if (!is_so) {
        (void)fprintf(stderr, "fan_out: %s (%s)\n", what, strerror(errno));
        exit(1);
    }
}

static double now_s(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static unsigned long number_of(const char *text)
{
    return strtoul(text, NULL, 10);
}

static int open_connection(const struct fan *fan, const char *port, uint32_t number)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)number_of(port)),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int file = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = number};
    check(file >= 0 && connect(file, (const struct sockaddr *)&to, sizeof to) == 0 &&
              setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
              epoll_ctl(fan->poll, EPOLL_CTL_ADD, file, &event) == 0,
          "cannot connect");
    return file;
}

static void send_all(int file, const struct byte_buffer *bytes)
{
    const size_t size = byte_buffer_size(bytes);
    check(send(file, byte_buffer_front(bytes), size, MSG_NOSIGNAL) == (ssize_t)size, "cannot send");
}

/* `text`: NULL for none. */
static void write_words(struct byte_buffer *to, const char *name, const char *channel, const char *text)
{
    struct reply words = {to, 2};
    reply_array(&words, text == NULL ? 2 : 3);
    reply_bulk_text(&words, name);
    reply_bulk_text(&words, channel);
    if (text != NULL) {
        reply_bulk_text(&words, text);
    }
}

static void subscribe(struct fan *fan, const char *channel, char **ports, uint32_t ports_count)
{
    struct byte_buffer request = {0};
    char reply[256];
    write_words(&request, "subscribe", channel, NULL);
    const size_t size = byte_buffer_size(&request) + strlen(":1\r\n");
    check(size <= sizeof reply, "the channel's name is too long");
    for (uint32_t i = 0; i < fan->count; i++) {
        fan->subscribers[i] = open_connection(fan, ports[i % ports_count], i);
        send_all(fan->subscribers[i], &request);
        check(recv(fan->subscribers[i], reply, size, MSG_WAITALL) == (ssize_t)size && reply[0] == '*',
              "cannot subscribe");
    }
    byte_buffer_deinit(&request);
}

static void receive(struct fan *fan, uint32_t number)
{
    static char bytes[256 * 1024];
    const ssize_t size =
        recv(number == PUBLISHER ? fan->publisher : fan->subscribers[number], bytes, sizeof bytes, 0);
    check(size > 0, "a connection has ended");
    if (number != PUBLISHER) {
        fan->received_by[number] += (uint64_t)size;
        fan->received_bytes += (uint64_t)size;
        return;
    }
    for (ssize_t i = 0; i < size; i++) {
        check(bytes[i] == fan->reply[fan->answered_bytes++ % fan->reply_bytes], "PUBLISH has a wrong answer");
    }
}

static void run(struct fan *fan, uint64_t pipeline, double seconds)
{
    struct byte_buffer requests = {0};
    for (uint64_t i = 0; i < pipeline; i++) {
        byte_buffer_append(&requests, byte_buffer_front(&fan->request), byte_buffer_size(&fan->request));
    }
    const uint64_t before = fan->published, bytes_of_one = fan->message_bytes * fan->count;
    const double begin_s = now_s();
    for (;;) {
        const uint64_t missing = fan->published * bytes_of_one - fan->received_bytes;
        const bool is_answered = fan->answered_bytes == fan->published * fan->reply_bytes;
        const bool is_over = now_s() - begin_s >= seconds;
        if (is_answered && is_over && missing == 0) {
            break;
        }
        if (is_answered && !is_over && missing < PIPELINES_AHEAD * pipeline * bytes_of_one) {
            send_all(fan->publisher, &requests);
            fan->published += pipeline;
        }
        struct epoll_event events[EVENTS_MAX];
        const int count = epoll_wait(fan->poll, events, EVENTS_MAX, SILENCE_MS_MAX);
        check(count > 0, "messages are missing");
        for (int i = 0; i < count; i++) {
            receive(fan, events[i].data.u32);
        }
    }
    for (uint32_t i = 0; i < fan->count; i++) {
        check(fan->received_by[i] == fan->published * fan->message_bytes,
              "a subscriber has too little or too much");
    }
    printf("%llu %.6f\n", (unsigned long long)(fan->published - before) * fan->count, now_s() - begin_s);
    byte_buffer_deinit(&requests);
}

int main(int count, char **words)
{
    check(count >= 5 && number_of(words[2]) > 0, "usage: fan_out CHANNEL SUBSCRIBERS MESSAGE_BYTES PORT...");
    static struct fan fan;
    fan.poll = epoll_create1(0);
    fan.count = (uint32_t)number_of(words[2]);
    fan.subscribers = calloc(fan.count, sizeof *fan.subscribers);
    fan.received_by = calloc(fan.count, sizeof *fan.received_by);
    char *text = calloc(number_of(words[3]) + 1, 1), line[64];
    check(fan.subscribers != NULL && fan.received_by != NULL && text != NULL, "no memory");
    memset(text, 'x', number_of(words[3]));
    write_words(&fan.request, "PUBLISH", words[1], text);
    free(text);
    fan.message_bytes = byte_buffer_size(&fan.request); /* "message" is as long */
    fan.reply_bytes = (size_t)snprintf(fan.reply, sizeof fan.reply, ":%u\r\n", (unsigned)fan.count);
    fan.publisher = open_connection(&fan, words[4], PUBLISHER);
    subscribe(&fan, words[1], words + 4, (uint32_t)count - 4);
    puts("ready");
    while (fflush(stdout) == 0 && fgets(line, sizeof line, stdin) != NULL) {
        char *rest;
        const uint64_t pipeline = strtoul(line, &rest, 10);
        check(pipeline > 0, "a run is PIPELINE MILLISECONDS");
        run(&fan, pipeline, (double)number_of(rest) / 1000);
    }
    return 0;
}
