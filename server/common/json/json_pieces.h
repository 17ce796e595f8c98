/* json_pieces.h: a document is stored as pieces of its compact text, in a collection that is ordered by
 * position. An item's `a` is the text and its `b` the head, so all `a` together are the document.
 *
 * A piece never ends inside an escape. Only the last one may have less than a quarter of the full size. Where
 * pieces are cut is part of the rules.
 */
#ifndef JSON_PIECES_H
#define JSON_PIECES_H

#include "collection.h"

enum { JSON_PIECE_BYTES_MAX = 1800, JSON_HEAD_BYTES = 4 };

/* It lets a search pass the piece without reading its text. */
struct json_head {
    uint8_t depth; /* open containers at its start */
    bool is_in_string;
    uint8_t lowest;  /* depth anywhere from its start to its end */
    uint16_t commas; /* at that depth */
};

/* False: the item is no piece. */
bool json_pieces_read_head(const struct item *item, struct json_head *head);
/* The full size. It is less than JSON_PIECE_BYTES_MAX only in tests. */
size_t json_pieces_size(const struct collection *it);

/* Stores compact text in an empty collection. It keeps to the pace. */
void json_pieces_fill(struct collection *it, struct argument text);

/* Puts text in the place of some pieces. */
struct json_cutter {
    struct collection *it;
    uint64_t position;     /* of the next new piece */
    uint64_t old_count;    /* so many pieces from there on are to go */
    struct json_head head; /* how the next new piece starts */
};

/* Returns how many bytes it has stored: all, unless `has_more`. Then the caller brings the rest again. */
size_t json_pieces_cut(struct json_cutter *cutter, struct argument text, bool has_more);

#endif
