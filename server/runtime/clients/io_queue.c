/* io_queue.c: see io_queue.h.
 *
 * Each side gathers and reads in a buffer of its own, so the mutex is held only while buffers are swapped.
 *
 * Who goes to sleep says so first, and then looks at the queue once more. Who fills it looks at that
 * afterwards. So nobody sleeps while something waits.
 */
#include "io_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    KEPT_BYTES_MAX = 256 * 1024, /* of an empty buffer */
    WIPED_BYTES_MAX = 64 * 1024, /* of one whose bytes were copied: see reserve() */
};

static void check(int result)
{
    if (result != 0) {
        abort(); /* wrong use of a mutex: ours */
    }
}

void io_queue_init(struct io_queue *queue, int file)
{
    check(pthread_mutex_init(&queue->mutex, NULL));
    check(pthread_cond_init(&queue->was_taken, NULL));
    queue->has_reader = true;
    queue->file = file;
}

void io_queue_deinit(struct io_queue *queue)
{
    byte_buffer_deinit(&queue->gathered);
    byte_buffer_deinit(&queue->taken);
    byte_buffer_deinit(&queue->records);
    check(pthread_cond_destroy(&queue->was_taken));
    check(pthread_mutex_destroy(&queue->mutex));
}

/* A buffer that grows leaves a copy behind, and a password may be among what clients sent. So it grows only
 * where much is sent at once. */
static uint8_t *reserve(struct byte_buffer *buffer, size_t size)
{
    const bool is_first = buffer->capacity == 0 && size < KEPT_BYTES_MAX;
    return byte_buffer_reserve(buffer, is_first ? KEPT_BYTES_MAX : size);
}

void io_queue_add(struct io_queue *queue, const struct io_record *record, const uint8_t *bytes)
{
    const size_t size = sizeof *record + record->size;
    uint8_t *to = reserve(&queue->gathered, size);
    memcpy(to, record, sizeof *record);
    if (record->size > 0) {
        memcpy(to + sizeof *record, bytes, record->size);
    }
    byte_buffer_commit(&queue->gathered, size);
}

static void swap(struct byte_buffer *one, struct byte_buffer *other)
{
    const struct byte_buffer first = *one;
    *one = *other;
    *other = first;
}

void io_queue_hand_over(struct io_queue *queue)
{
    struct byte_buffer *gathered = &queue->gathered;
    if (byte_buffer_size(gathered) == 0) {
        return;
    }
    check(pthread_mutex_lock(&queue->mutex));
    if (byte_buffer_size(&queue->records) == 0) {
        swap(&queue->records, gathered);
    } else {
        const size_t size = byte_buffer_size(gathered);
        memcpy(reserve(&queue->records, size), byte_buffer_front(gathered), size);
        byte_buffer_commit(&queue->records, size);
        explicit_bzero(gathered->bytes, size < WIPED_BYTES_MAX ? size : WIPED_BYTES_MAX);
        byte_buffer_consume(gathered, size);
    }
    check(pthread_mutex_unlock(&queue->mutex));
    byte_buffer_trim(gathered, KEPT_BYTES_MAX);
    atomic_store(&queue->has_records, true);
    if (atomic_exchange(&queue->reader_sleeps, false)) {
        const uint64_t one = 1;
        const ssize_t written = write(queue->file, &one, sizeof one);
        assert(written == (ssize_t)sizeof one);
    }
}

void io_queue_await_reader(struct io_queue *queue, size_t bytes_max)
{
    check(pthread_mutex_lock(&queue->mutex));
    while (byte_buffer_size(&queue->records) > bytes_max && queue->has_reader) {
        queue->writer_waits = true;
        check(pthread_cond_wait(&queue->was_taken, &queue->mutex));
    }
    check(pthread_mutex_unlock(&queue->mutex));
}

static void release_writer(struct io_queue *queue)
{
    if (queue->writer_waits) {
        queue->writer_waits = false;
        check(pthread_cond_signal(&queue->was_taken));
    }
}

void io_queue_abandon(struct io_queue *queue)
{
    check(pthread_mutex_lock(&queue->mutex));
    queue->has_reader = false;
    release_writer(queue);
    check(pthread_mutex_unlock(&queue->mutex));
}

bool io_queue_begin_sleep(struct io_queue *queue)
{
    atomic_store(&queue->reader_sleeps, true);
    return atomic_load(&queue->has_records);
}

void io_queue_end_sleep(struct io_queue *queue)
{
    atomic_store(&queue->reader_sleeps, false);
}

void io_queue_take(struct io_queue *queue)
{
    assert(byte_buffer_size(&queue->taken) == 0);
    if (!atomic_exchange(&queue->has_records, false)) {
        return;
    }
    check(pthread_mutex_lock(&queue->mutex));
    swap(&queue->records, &queue->taken);
    release_writer(queue);
    check(pthread_mutex_unlock(&queue->mutex));
}

bool io_queue_next(struct io_queue *queue, struct io_record *record, const uint8_t **bytes)
{
    if (byte_buffer_size(&queue->taken) == 0) {
        byte_buffer_trim(&queue->taken, KEPT_BYTES_MAX);
        return false;
    }
    memcpy(record, byte_buffer_front(&queue->taken), sizeof *record);
    *bytes = byte_buffer_front(&queue->taken) + sizeof *record;
    byte_buffer_consume(&queue->taken, sizeof *record + record->size); /* they stay where they are */
    return true;
}
