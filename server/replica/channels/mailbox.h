/* mailbox.h: what a subscriber has not taken yet, as a queue of parcels.
 *
 * A parcel is bytes as they go to a client: one message or many, or replies. All subscribers of a channel
 * share one, so a message takes its size once, and a pointer for each of them. Small parcels are copied
 * together when they are about to be sent.
 *
 * A parcel may have a gate: a number that must be reached before it, and all behind it, may be sent.
 */
#ifndef MAILBOX_H
#define MAILBOX_H

#include "byte_buffer.h"

#include <stdbool.h>
#include <stdint.h>

struct parcel {
    uint32_t references;
    uint64_t gate;
    uint64_t *memory; /* counts what all parcels and mailboxes of a node take */
    size_t size;      /* not 0 */
    uint8_t bytes[];
};

/* With one reference and an open gate. Copies the bytes. */
struct parcel *parcel_create(uint64_t *memory, const struct byte_buffer *bytes);
void parcel_unref(struct parcel *parcel); /* NULL is allowed */

/* {.memory = ...} is an empty one. */
struct mailbox {
    uint64_t *memory;
    uint64_t bytes;           /* that are not taken yet */
    struct byte_buffer front; /* the first of them */
    struct parcel *lender;    /* whose bytes `front` shows; NULL: it has its own */
    struct parcel **ring;     /* the others */
    uint32_t first, count, capacity;
};

/* Takes a reference of its own. */
void mailbox_add(struct mailbox *mailbox, struct parcel *parcel);
/* The next bytes, to be read only. They stay the same until all of them are taken, and end with a parcel.
 * Empty: there are none, or their gate is above `reached`. */
struct byte_buffer *mailbox_front(struct mailbox *mailbox, uint64_t reached);
/* So many of those bytes were sent. */
void mailbox_take(struct mailbox *mailbox, size_t size);
void mailbox_clear(struct mailbox *mailbox);

#endif
