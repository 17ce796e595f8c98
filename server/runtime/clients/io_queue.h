/* io_queue.h: records that one thread hands to another, as bytes, in batches. */
#ifndef IO_QUEUE_H
#define IO_QUEUE_H

#include "byte_buffer.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct io_record {
    void *about;
    uint32_t kind;
    uint32_t size; /* of the bytes behind it */
};

struct io_queue {
    struct byte_buffer gathered; /* the writer's */
    struct byte_buffer taken;    /* the reader's */
    pthread_mutex_t mutex;       /* of the next three */
    struct byte_buffer records;
    bool writer_waits, has_reader;
    pthread_cond_t was_taken;
    atomic_bool has_records, reader_sleeps;
    int file; /* an eventfd that wakes the reader; others may share it */
};

void io_queue_init(struct io_queue *queue, int file);
void io_queue_deinit(struct io_queue *queue);

/* ---- the writer ---- */

/* The bytes are copied. */
void io_queue_add(struct io_queue *queue, const struct io_record *record, const uint8_t *bytes);
/* Gives all of them to the reader, and wakes it. */
void io_queue_hand_over(struct io_queue *queue);
/* Waits while more than so many bytes are there. */
void io_queue_await_reader(struct io_queue *queue, size_t bytes_max);

/* ---- the reader ---- */

/* Before it sleeps. True: something has come, and it must not. */
bool io_queue_begin_sleep(struct io_queue *queue);
void io_queue_end_sleep(struct io_queue *queue);
/* Takes what is there. Then io_queue_next() gives one after the other; false: that was all. */
void io_queue_take(struct io_queue *queue);
/* Nothing more is taken, and nobody waits for it. */
void io_queue_abandon(struct io_queue *queue);
bool io_queue_next(struct io_queue *queue, struct io_record *record, const uint8_t **bytes);

#endif
