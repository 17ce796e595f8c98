/* json_cache.c: see json_cache.h. */
#include "json_cache.h"

#include "allocate.h"
#include "minimum.h"

#include <stdlib.h>

enum { PIECES_MIN = 8, PIECES_MAX = JSON_CACHE_BYTES_MAX / (JSON_PIECE_BYTES_MAX / 4) };

static void drop_pieces(struct json_cached_document *document, uint32_t from, uint32_t to)
{
    for (uint32_t i = from; i < to; i++) {
        document->cache->bytes -= document->pieces[i].size;
        free(document->pieces[i].bytes);
    }
}

static void forget(struct json_cached_document *document)
{
    drop_pieces(document, 0, document->count);
    free(document->pieces);
    *document = (struct json_cached_document){0};
}

void json_cache_clear(struct json_cache *cache)
{
    for (int i = 0; i < JSON_CACHE_DOCUMENTS; i++) {
        forget(&cache->documents[i]);
    }
}

struct json_cached_document *json_cache_find(struct json_cache *cache, const struct collection *it)
{
    const struct tree_nodes *nodes = &it->nodes;
    for (int i = 0; nodes->has_id && i < JSON_CACHE_DOCUMENTS; i++) {
        struct json_cached_document *document = &cache->documents[i];
        if (document->cache != NULL && document->id.entry == nodes->id.entry &&
            document->id.number == nodes->id.number) {
            return document; /* also if it has shrunk: the cache must hear of every change */
        }
    }
    if (nodes->has_id && collection_count(it) >= PIECES_MIN) {
        struct json_cached_document *document = &cache->documents[cache->oldest++ % JSON_CACHE_DOCUMENTS];
        forget(document);
        *document = (struct json_cached_document){.cache = cache, .id = nodes->id};
    }
    return NULL;
}

/* Puts empty places in the place of some pieces. */
static void splice(struct json_cached_document *document, uint32_t position, uint32_t removed, uint32_t added)
{
    const uint32_t behind = document->count - position - removed;
    drop_pieces(document, position, position + removed);
    document->count = position + added + behind;
    document->pieces =
        allocate_reserve(document->pieces, &document->capacity, document->count, sizeof *document->pieces);
    struct json_cached_piece *first = document->pieces + position;
    memmove(first + added, first + removed, behind * sizeof *first);
    memset(first, 0, added * sizeof *first);
}

void json_cache_maybe_keep(struct json_cached_document *document, uint32_t position, struct argument text,
                           struct json_head head)
{
    if (document == NULL || position >= PIECES_MAX ||
        document->cache->bytes + text.size > JSON_CACHE_BYTES_MAX) {
        return;
    }
    if (position >= document->count) {
        splice(document, document->count, 0, position + 1 - document->count);
    }
    document->cache->bytes += text.size;
    document->pieces[position] =
        (struct json_cached_piece){allocate_copy(text.bytes, text.size), (uint16_t)text.size, head};
}

void json_cache_note_change(struct json_cached_document *document, uint32_t position, uint32_t removed,
                            uint32_t added)
{
    if (document == NULL) {
        return;
    }
    if (position < document->count) {
        splice(document, position, (uint32_t)min_u64(removed, document->count - position), added);
    }
    if (document->count > PIECES_MAX) {
        splice(document, PIECES_MAX, document->count - PIECES_MAX, 0);
    }
}
