/* plain_copies.h: the decompressed values and nodes that the running task has borrowed.
 *
 * This is no cache: map_release() says when copies are released, at the latest when their command ends. Until
 * then each is made only once. A task that pauses takes its copies along.
 */
#ifndef PLAIN_COPIES_H
#define PLAIN_COPIES_H

#include "codec.h"
#include "hash_chains.h"

/* {0} has none. */
struct plain_copies {
    struct plain_copy *newest;
    struct hash_chains older; /* most commands have only one */
    uint64_t bytes;
};

/* `hash` is that of the record or node. *work is the map's count, which a new copy raises. NULL: it is
 * damaged. */
const uint8_t *plain_copies_get(struct plain_copies *copies, struct codec *codec,
                                struct compressed compressed, uint64_t hash, uint64_t *work);

/* Frees those that were made since the count of work was `mark`. 0: all. */
void plain_copies_release(struct plain_copies *copies, uint64_t mark);

#endif
