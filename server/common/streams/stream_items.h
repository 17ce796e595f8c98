/* stream_items.h: how a stream lies in its collection. For this folder only.
 *
 * An item's `a` is its kind, the numbers of its key, and a name. Its `b` is the numbers of its value, and a
 * text. A number is a byte that counts its bytes, and then these, the highest first. So numbers are short,
 * and sort as bytes do. An ID is two numbers. Groups, consumers and producers are named by numbers.
 */
#ifndef STREAM_ITEMS_H
#define STREAM_ITEMS_H

#include "stream_state.h"

/* On-disk numbers. The comments say: key -> value. */
enum stream_item_kind {
    ITEM_HEAD,              /* -> struct stream_head; out of date if the root has one */
    ITEM_GROUP,             /* name -> group, last ID, entries read, has returned entries */
    ITEM_CONSUMER,          /* group, name -> consumer, time seen, time active */
    ITEM_CONSUMER_NAME,     /* group, consumer -> name */
    ITEM_PENDING,           /* group, ID -> consumer, time, order, deliveries */
    ITEM_PENDING_BY_OWNER,  /* group, consumer, ID */
    ITEM_PENDING_BY_TIME,   /* group, time, order, ID */
    ITEM_PRODUCER,          /* name -> producer */
    ITEM_TOKEN,             /* producer, token -> ID, time, order */
    ITEM_TOKEN_BY_PRODUCER, /* producer, time, order -> token */
    ITEM_TOKEN_BY_TIME,     /* time, order -> producer, its name */
    ITEM_ENTRY = 32,        /* ID -> fields. They come last, so they grow at the end and fill their leaves */
};

struct stream_item {
    enum stream_item_kind kind;
    uint64_t key[5];
    struct argument name;
    uint64_t value[sizeof(struct stream_head) / sizeof(uint64_t)];
    struct argument text;
};

/* By kind, key and name. Fills in the rest. */
bool stream_item_find(struct stream *stream, struct stream_item *item);
/* Both fill in all but the kind. An item of another kind is damage. */
bool stream_item_at(struct stream *stream, uint64_t position, struct stream_item *item);
bool stream_item_next(struct collection_walk *walk, struct stream_item *item);

/* For these three, name and text may be borrowed from the stream. */
void stream_item_put(struct stream *stream, const struct stream_item *item);
void stream_item_append(struct stream *stream, const struct stream_item *item); /* it sorts last */
bool stream_item_remove(struct stream *stream, const struct stream_item *item);

/* Both are included, have no name, and need not be there. */
struct stream_range stream_items_between(struct stream *stream, const struct stream_item *first,
                                         const struct stream_item *last);
/* Those of a kind whose key begins with this number; 0: all of the kind. */
struct stream_range stream_items_of(struct stream *stream, enum stream_item_kind kind, uint64_t number);

struct stream_sieve {
    bool (*goes)(const void *context, const struct stream_item *item);
    const void *context;
    struct stream_pause pause;
};

/* Removes the items of the range that the sieve names, a leaf at a time. The stream must be a tree. */
void stream_items_sift(struct stream *stream, enum stream_item_kind kind, struct stream_range range,
                       const struct stream_sieve *sieve);

/* One that the stream has never used. It is at least 2. */
static inline uint64_t stream_new_number(struct stream *stream)
{
    return ++stream->head.last_number + 1;
}

#endif
