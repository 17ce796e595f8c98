/* json_edits.h: a write first lists the ranges that it replaces, and checks all limits. Only then does the
 * document change, so an error changes nothing.
 *
 * Offsets are those of the document before the write. What goes and what comes is balanced text, so the heads
 * of other pieces stay right. An edit is dropped if it begins inside another, or where another begins.
 */
#ifndef JSON_EDITS_H
#define JSON_EDITS_H

#include "json_document.h"

/* A part of `texts`. Any number of edits may share it. */
struct json_span {
    uint32_t at, size;
};

struct json_edit {
    uint32_t from, to; /* from 0: it replaces the root, whatever `to` is */
    struct json_span text;
};

/* It begins as {.work = work}. */
struct json_edits {
    struct json_work *work;
    struct json_edit *list;
    uint32_t count, capacity;
    struct byte_buffer texts;
};

void json_edits_deinit(struct json_edits *edits);

/* These add to the end of `texts`: bytes, a part of itself, or what json_parse() makes. */
struct json_span json_edits_write(struct json_edits *edits, struct argument bytes);
void json_edits_repeat(struct json_edits *edits, struct json_span span);
struct json_span json_edits_parse(struct json_edits *edits, struct argument text, uint32_t *depth);

static inline struct json_span json_edits_since(const struct json_edits *edits, size_t at)
{
    return (struct json_span){(uint32_t)at, (uint32_t)(edits->texts.end - at)};
}

/* Borrowed until `texts` grows. */
static inline struct argument json_edits_text(const struct json_edits *edits, struct json_span span)
{
    return span.size == 0 ? argument_of_text("") : (struct argument){edits->texts.bytes + span.at, span.size};
}

void json_edits_add(struct json_edits *edits, uint32_t from, uint32_t to, struct json_span text);
/* Removes a member and a comma. Members of one container must come in their order. */
void json_edits_remove(struct json_edits *edits, struct json_document *document, struct json_value *member);

/* After the last edit. False: see work->error. */
bool json_edits_check(struct json_edits *edits, struct json_document *document);
/* After that; no limit holds here. The document can only be closed afterwards. */
void json_edits_apply(const struct json_edits *edits, struct json_document *document);

#endif
