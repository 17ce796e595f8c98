/* large_items.h: list elements and hash values that are too large for a leaf. Each is stored in pieces, in a
 * subtree of its collection (map_subtrees.h), and the leaf has a *link* in its place.
 *
 * Walks and lookups return the link. Whoever needs the bytes calls large_item_bytes().
 *
 * A link begins with a mark that comes from the secret hash seed. If a value does look like a link, it is
 * stored in pieces too.
 */
#ifndef LARGE_ITEMS_H
#define LARGE_ITEMS_H

#include "pieces.h"
#include "tree.h"

enum { LARGE_ITEM_LINK_BYTES = 32 };

/* For any part of an item, a link or not. */
struct pieces large_item_bytes(const struct tree_nodes *nodes, struct argument part);

bool large_item_has_mark(const struct tree_home *home, struct argument part);

static inline bool large_item_is(const struct tree_home *home, struct argument part)
{
    return (part.size > home->whole_bytes_max ||
            (part.size == 0 && part.bytes != NULL && part.bytes == home->uploaded_at) ||
            (part.size == LARGE_ITEM_LINK_BYTES && large_item_has_mark(home, part))) &&
           home->whole_bytes_max != 0;
}

/* Returns the link, which is in `room`. The caller puts it into the tree next. Bytes that are in pieces
 * already are taken over: they must have no owner. */
struct argument large_item_store(struct tree *tree, const struct pieces *bytes,
                                 uint8_t room[LARGE_ITEM_LINK_BYTES]);
/* These items of a leaf were copied to another collection. */
void large_items_copy(struct tree_nodes *to, const struct tree *from, const uint8_t *at, const uint8_t *end);
/* These items of a leaf are about to be removed. */
void large_items_remove(struct tree *tree, const uint8_t *at, const uint8_t *end);

#endif
