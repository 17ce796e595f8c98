/* load_client.h: one connection of the load: requests go out in order, and each reply is timed.
 *
 * The time of a request runs from the moment that its sender names, which is the moment that it was due and
 * not the one at which there was room for it. Replies are not kept: a value is counted and dropped as it
 * arrives, whatever its size. What is not a reply to what was sent, or is an error, is refused.
 */
#ifndef LOAD_CLIENT_H
#define LOAD_CLIENT_H

#include "byte_buffer.h"

#include <stdbool.h>
#include <stdint.h>

enum load_kind { LOAD_READ, LOAD_WRITE, LOAD_OTHER };
enum { LOAD_KINDS = 3, LOAD_LINE_BYTES = 256, LOAD_JOB_BYTES_MIN = 8, LOAD_JOB_BYTES_MAX = 40 };

struct load_pending {
    uint64_t due_ns;
    enum load_kind kind;
    bool has_array;
    uint32_t joined_count; /* of other requests that are answered with it */
    uint64_t values_left;  /* replies, and the elements of arrays in them, that are still to come */
};

struct load_client {
    int fd;
    bool wants_write; /* registered for it */
    bool is_dirty;
    struct byte_buffer output;
    struct load_pending *pending; /* a ring */
    uint32_t pending_first;
    uint32_t pending_count;
    uint32_t pending_capacity;
    int64_t
        integer_min; /* smaller integers are refused, from the first array in the replies to a request on */
    uint64_t skip_bytes; /* of a value and its line end, that are still to come */
    uint32_t line_size;
    char line[LOAD_LINE_BYTES];
    bool is_taking;               /* its request takes a job, which the next one finishes */
    char job[LOAD_JOB_BYTES_MAX]; /* the last value with the size of a job's name, and its line end */
    size_t job_size;
    bool is_in_job;
};

/* `is_missing`: a read that found nothing. */
typedef void load_reply_function(void *context, const struct load_pending *request, bool is_missing);

/* Takes over a connected, non-blocking socket. */
void load_client_init(struct load_client *client, int fd, uint32_t pending_capacity);
void load_client_deinit(struct load_client *client);
bool load_client_has_room(const struct load_client *client);
/* Queues a request; needs room. `value` is a bulk string as it travels, see load_value(). */
void load_client_set(struct load_client *client, uint64_t due_ns, uint64_t key,
                     const struct byte_buffer *value);
void load_client_get(struct load_client *client, uint64_t due_ns, uint64_t key);
/* `count` keys from `first` on with the same value: one request. */
void load_client_mset(struct load_client *client, uint64_t due_ns, uint64_t first, uint32_t count,
                      const struct byte_buffer *value);
/* Commands as they travel, with so many replies, sent and timed as one request. Wherever they have "key:" and
 * twelve zeros, those become the key. Twelve nines become a random number. */
void load_client_commands(struct load_client *client, uint64_t due_ns, uint64_t key,
                          const struct byte_buffer *commands, uint32_t replies);
/* One more command. Only its reply answers the requests before it. */
void load_client_extend(struct load_client *client, const char *command);
/* The bulk string of `size` bytes. */
void load_value(struct byte_buffer *value, const char *bytes, uint32_t size);
/* Writes what is queued as far as the socket takes it. False: broken. */
bool load_client_flush(struct load_client *client);
/* Understands `size` bytes that arrived. False: client->line says what is wrong. */
bool load_client_receive(struct load_client *client, const char *bytes, size_t size,
                         load_reply_function *on_reply, void *context);

#endif
