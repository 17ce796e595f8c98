/* json_document.h: finds values in compact text, which is in pieces or in one place.
 *
 * Places are offsets in the whole text. Pieces are looked up as far as they are needed, and stay borrowed:
 * the collection must not change, and the command must not call map_yield(), while it reads.
 */
#ifndef JSON_DOCUMENT_H
#define JSON_DOCUMENT_H

#include "json_cache.h"
#include "json_number.h"
#include "json_work.h"

enum json_type { JSON_ANY, JSON_NULL, JSON_BOOLEAN, JSON_NUMBER, JSON_STRING, JSON_ARRAY, JSON_OBJECT };

/* {0} is the root. A *member* is a value in an object or an array; its *label* is `"name":`, or nothing. */
struct json_value {
    uint32_t label_from, from;
    uint32_t to;    /* 0 until json_end() has found it */
    uint32_t depth; /* containers around it */
};

struct json_piece {
    const uint8_t *bytes;
    uint32_t from, to;
    struct json_head head;
};

/* It must not move while it is open. */
struct json_document {
    struct json_work *work;
    struct collection *it;     /* NULL: the text is in one place */
    struct json_piece *pieces; /* `known` of `count` */
    uint32_t count, known;
    const struct json_piece *current; /* used last */
    struct json_piece only;
    struct byte_buffer joined;
    struct collection_walk walk;
    struct json_cached_document *cached; /* NULL, unless the caller sets it after opening */
};

void json_document_open(struct json_document *document, struct json_work *work, struct collection *it);
/* Such a one takes no memory, and need not be closed. */
void json_document_open_text(struct json_document *document, struct json_work *work, struct argument text);
void json_document_close(struct json_document *document);

/* ---- bytes ---- */

/* The piece that has this offset. NULL: see work->error. */
const struct json_piece *json_seek(struct json_document *document, uint32_t at);

static inline const struct json_piece *json_piece_at(struct json_document *document, uint32_t at)
{
    const struct json_piece *piece = document->current;
    return at >= piece->from && at < piece->to ? piece : json_seek(document, at);
}

static inline uint8_t json_byte(struct json_document *document, uint32_t at)
{
    const struct json_piece *piece = json_piece_at(document, at);
    return piece == NULL ? 0 : piece->bytes[at - piece->from];
}

/* These two take the next part of a range, and move *from behind it. False: nothing is left. The second is
 * for the inside of a string, and gives an escape as the byte that it means, in `room`. */
bool json_next_part(struct json_document *document, uint32_t *from, uint32_t to, struct argument *part);
bool json_next_plain_part(struct json_document *document, uint32_t *from, uint32_t to, struct argument *part,
                          uint8_t *room);
/* The inside of a string has so many bytes without its escapes. */
uint32_t json_plain_size(struct json_document *document, uint32_t from, uint32_t to);
void json_copy(struct json_document *document, uint32_t from, uint32_t to, struct byte_buffer *buffer);

/* ---- values ---- */

enum json_type json_type_of(struct json_document *document, const struct json_value *value);
uint32_t json_end(struct json_document *document, struct json_value *value);
struct json_number json_number_of(struct json_document *document, struct json_value *value);
/* Borrowed until the next label or number of this document is read. */
struct argument json_label_of(struct json_document *document, const struct json_value *member);

/* Also false for a scalar. */
bool json_has_members(struct json_document *document, const struct json_value *value);
uint32_t json_count(struct json_document *document, struct json_value *container);

/* These return false if there is no such member, also if the container has another type. */
bool json_first(struct json_document *document, const struct json_value *container,
                struct json_value *member);
bool json_advance(struct json_document *document, struct json_value *member, uint32_t steps);
bool json_at_index(struct json_document *document, const struct json_value *array, uint32_t index,
                   struct json_value *member);
bool json_at_label(struct json_document *document, const struct json_value *object, struct argument label,
                   struct json_value *member);

#endif
