/* mailbox.c: see mailbox.h. */
#include "mailbox.h"

#include "allocate.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    RING_KEEP = 8,
    /* Parcels are copied together up to this size, for one write. Thousands of subscribers may hold such a
     * copy, so it is smaller once much memory is in use. */
    GATHER_BYTES = 128 * 1024,
    GATHER_BYTES_WHEN_TIGHT = 8 * 1024,
    TIGHT_BYTES = 16 * 1024 * 1024,
};

struct parcel *parcel_create(uint64_t *memory, const struct byte_buffer *bytes)
{
    const size_t size = byte_buffer_size(bytes);
    assert(size > 0);
    struct parcel *parcel = allocate(sizeof *parcel + size);
    *parcel = (struct parcel){.references = 1, .memory = memory, .size = size};
    memcpy(parcel->bytes, byte_buffer_front(bytes), size);
    *memory += sizeof *parcel + size;
    return parcel;
}

void parcel_unref(struct parcel *parcel)
{
    if (parcel != NULL && --parcel->references == 0) {
        *parcel->memory -= sizeof *parcel + parcel->size;
        free(parcel);
    }
}

/* ---- the ring ------------------------------------------------------------------------------------ */

static struct parcel *peek(const struct mailbox *mailbox, uint32_t i)
{
    return mailbox->ring[(mailbox->first + i) & (mailbox->capacity - 1)];
}

static struct parcel *pop(struct mailbox *mailbox)
{
    struct parcel *parcel = peek(mailbox, 0);
    mailbox->first++;
    mailbox->count--;
    return parcel;
}

static void resize_ring(struct mailbox *mailbox, uint32_t capacity)
{
    assert(mailbox->count <= capacity);
    struct parcel **ring = capacity == 0 ? NULL : allocate(capacity * sizeof(struct parcel *));
    for (uint32_t i = 0; i < mailbox->count; i++) {
        ring[i] = peek(mailbox, i);
    }
    free(mailbox->ring);
    *mailbox->memory -= mailbox->capacity * sizeof(struct parcel *);
    *mailbox->memory += capacity * sizeof(struct parcel *);
    mailbox->ring = ring;
    mailbox->first = 0;
    mailbox->capacity = capacity;
}

void mailbox_add(struct mailbox *mailbox, struct parcel *parcel)
{
    if (mailbox->count == mailbox->capacity) {
        resize_ring(mailbox, mailbox->capacity == 0 ? RING_KEEP : 2 * mailbox->capacity);
    }
    mailbox->ring[(mailbox->first + mailbox->count++) & (mailbox->capacity - 1)] = parcel;
    mailbox->bytes += parcel->size;
    parcel->references++;
}

/* ---- the front ----------------------------------------------------------------------------------- */

static void gather(struct mailbox *mailbox, uint32_t count, size_t size)
{
    mailbox->front = (struct byte_buffer){.bytes = allocate(size), .capacity = size};
    *mailbox->memory += size;
    for (uint32_t i = 0; i < count; i++) {
        struct parcel *parcel = pop(mailbox);
        byte_buffer_append(&mailbox->front, parcel->bytes, parcel->size);
        parcel_unref(parcel);
    }
}

struct byte_buffer *mailbox_front(struct mailbox *mailbox, uint64_t reached)
{
    if (mailbox->front.bytes != NULL) {
        return &mailbox->front;
    }
    const size_t bytes_max = *mailbox->memory < TIGHT_BYTES ? GATHER_BYTES : GATHER_BYTES_WHEN_TIGHT;
    uint32_t count = 0;
    size_t size = 0;
    for (; count < mailbox->count; count++) {
        const struct parcel *parcel = peek(mailbox, count);
        if (parcel->gate > reached || (count > 0 && size + parcel->size > bytes_max)) {
            break;
        }
        size += parcel->size;
    }
    if (count > 1) {
        gather(mailbox, count, size);
    } else if (count == 1) {
        mailbox->lender = pop(mailbox);
        mailbox->front = (struct byte_buffer){.bytes = mailbox->lender->bytes, .end = size, .capacity = size};
    }
    return &mailbox->front;
}

static void drop_front(struct mailbox *mailbox)
{
    if (mailbox->lender == NULL) {
        *mailbox->memory -= mailbox->front.capacity;
        free(mailbox->front.bytes);
    }
    parcel_unref(mailbox->lender);
    mailbox->lender = NULL;
    mailbox->front = (struct byte_buffer){0};
}

void mailbox_take(struct mailbox *mailbox, size_t size)
{
    byte_buffer_consume(&mailbox->front, size);
    mailbox->bytes -= size;
    if (byte_buffer_size(&mailbox->front) == 0) {
        drop_front(mailbox);
    }
    if (mailbox->capacity > RING_KEEP && mailbox->count <= RING_KEEP / 2) {
        resize_ring(mailbox, RING_KEEP);
    }
}

void mailbox_clear(struct mailbox *mailbox)
{
    drop_front(mailbox);
    while (mailbox->count > 0) {
        parcel_unref(pop(mailbox));
    }
    resize_ring(mailbox, 0);
    mailbox->bytes = 0;
}
