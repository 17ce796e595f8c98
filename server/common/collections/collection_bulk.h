/* collection_bulk.h: work on millions of items, a node at a time. It gives trees another form than single
 * changes do. */
#ifndef COLLECTION_BULK_H
#define COLLECTION_BULK_H

#include "collection.h"

/* `to` is empty, and `from` is a tree of the same type. It keeps to the pace. */
void collection_copy(struct collection *to, struct collection *from);

/* A sorted set has two orders. The caller does the same to both, and nothing else in between. */
enum collection_order { COLLECTION_ITEMS, COLLECTION_MEMBERS };

/* Adds new members to one order of a sorted set; fastest if they come in that order. COLLECTION_ITEMS comes
 * first, and must get more than a small collection holds. */
void collection_fill(struct collection *it, enum collection_order order, const struct item *items,
                     size_t count);

/* Removes the items that goes() names, from `position` to the end of its leaf. Returns the position to go on
 * from. Some item must stay in the collection, and it must have no field times. */
uint64_t collection_sift(struct collection *it, enum collection_order order, uint64_t position,
                         bool (*goes)(void *context, const struct item *item), void *context);

#endif
