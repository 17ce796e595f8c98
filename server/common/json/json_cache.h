/* json_cache.h: copies of the pieces that one transaction or script has looked up.
 *
 * A search looks up every piece on its way, and a transaction may come to the same document thousands of
 * times. The cache only saves time: a command finds the same, and counts the same work, with it or without.
 *
 * A document is known by the id of its tree, which no other one ever gets. Every change of that tree must be
 * noted here, as long as the cache lives.
 */
#ifndef JSON_CACHE_H
#define JSON_CACHE_H

#include "json_pieces.h"

enum { JSON_CACHE_DOCUMENTS = 4, JSON_CACHE_BYTES_MAX = 4 << 20 };

struct json_cached_piece {
    uint8_t *bytes; /* NULL: it is not here */
    uint16_t size;
    struct json_head head;
};

struct json_cached_document {
    struct json_cache *cache;
    struct map_tree id;
    struct json_cached_piece *pieces; /* by position */
    uint32_t count, capacity;
};

/* {0} is empty. */
struct json_cache {
    struct json_cached_document documents[JSON_CACHE_DOCUMENTS];
    uint32_t oldest;
    size_t bytes;
};

/* Leaves it empty. */
void json_cache_clear(struct json_cache *cache);
/* NULL: the document has always been small, or is new here. The result lives until the next call. */
struct json_cached_document *json_cache_find(struct json_cache *cache, const struct collection *it);

/* These take NULL for a document that is not cached. */

static inline const struct json_cached_piece *json_cache_get(const struct json_cached_document *document,
                                                             uint32_t position)
{
    return document != NULL && position < document->count && document->pieces[position].bytes != NULL
               ? &document->pieces[position]
               : NULL;
}

void json_cache_maybe_keep(struct json_cached_document *document, uint32_t position, struct argument text,
                           struct json_head head);
/* After `added` pieces have taken the place of `removed` ones in the collection. */
void json_cache_note_change(struct json_cached_document *document, uint32_t position, uint32_t removed,
                            uint32_t added);

#endif
