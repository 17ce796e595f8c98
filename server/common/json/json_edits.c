/* json_edits.c: see json_edits.h. Each piece that changes is written once, from the first to the last. */
#include "json_edits.h"

#include "allocate.h"
#include "json_parse.h"
#include "minimum.h"

#include <stdlib.h>

enum {
    TEXTS_BYTES_MAX = 4 * JSON_BYTES_MAX, /* a value may be there several times */
    GATHERED_BYTES = 64 * 1024,           /* of new text, before pieces are cut from it */
};

void json_edits_deinit(struct json_edits *edits)
{
    free(edits->list);
    byte_buffer_deinit(&edits->texts);
}

static bool has_room(struct json_edits *edits, size_t size)
{
    return (edits->texts.end + size <= TEXTS_BYTES_MAX ||
            json_work_fail(edits->work, JSON_ERROR_TOO_LARGE)) &&
           json_work_add(edits->work, size);
}

struct json_span json_edits_write(struct json_edits *edits, struct argument bytes)
{
    const size_t at = edits->texts.end;
    if (has_room(edits, bytes.size) && json_work_take(edits->work, bytes.size)) {
        pace_copy(edits->work->pace, byte_buffer_reserve(&edits->texts, bytes.size), bytes.bytes, bytes.size);
        byte_buffer_commit(&edits->texts, bytes.size);
    }
    return json_edits_since(edits, at);
}

void json_edits_repeat(struct json_edits *edits, struct json_span span)
{
    (void)byte_buffer_reserve(&edits->texts, span.size); /* so that the source does not move */
    (void)json_edits_write(edits, json_edits_text(edits, span));
}

struct json_span json_edits_parse(struct json_edits *edits, struct argument text, uint32_t *depth)
{
    const size_t at = edits->texts.end;
    if (has_room(edits, text.size) && json_work_add(edits->work, JSON_STEP_WORK)) {
        (void)json_parse(edits->work, text, &edits->texts, depth);
    }
    return json_edits_since(edits, at);
}

void json_edits_add(struct json_edits *edits, uint32_t from, uint32_t to, struct json_span text)
{
    if (json_work_add(edits->work, JSON_STEP_WORK) && json_work_take(edits->work, sizeof *edits->list)) {
        edits->list = allocate_reserve(edits->list, &edits->capacity, edits->count + 1, sizeof *edits->list);
        edits->list[edits->count++] = (struct json_edit){from, to, text};
    }
}

/* The comma before it goes. If no member stays before it, the one behind it goes. */
void json_edits_remove(struct json_edits *edits, struct json_document *document, struct json_value *member)
{
    uint32_t from = member->label_from, to = json_end(document, member);
    if (json_byte(document, from - 1) == ',' &&
        (edits->count == 0 || edits->list[edits->count - 1].to != from)) {
        from--;
    } else if (json_byte(document, to) == ',') {
        to++;
    }
    json_edits_add(edits, from, to, (struct json_span){0});
}

static int by_from(const void *left, const void *right)
{
    return (int)((const struct json_edit *)left)->from - (int)((const struct json_edit *)right)->from;
}

bool json_edits_check(struct json_edits *edits, struct json_document *document)
{
    struct json_edit *list = edits->list;
    uint64_t added = 0, removed = 0;
    uint32_t kept = 0;
    if (!json_work_sort(edits->work, list, edits->count, sizeof *list, by_from) || edits->count == 0) {
        return edits->work->error == NULL;
    }
    for (uint32_t i = 0; i < edits->count; i++) {
        if (kept == 0 || (list[i].from >= list[kept - 1].to && list[i].from > list[kept - 1].from)) {
            added += list[i].text.size;
            removed += list[i].to - list[i].from;
            list[kept++] = list[i];
        }
    }
    edits->count = kept;
    /* The stored size is a little more than that of the text, and needs no walk. */
    const uint64_t stored = list[0].from == 0 ? 0 : document->it->items.bytes;
    if (stored + added > JSON_BYTES_MAX &&
        (stored == 0 || json_end(document, &(struct json_value){0}) + added > JSON_BYTES_MAX + removed)) {
        return json_work_fail(edits->work, JSON_ERROR_TOO_LARGE);
    }
    return json_work_take(edits->work, added + min_u64(stored, (uint64_t)kept * 2 * JSON_PIECE_BYTES_MAX));
}

/* ---- changing pieces ---- */

struct rewrite {
    const struct json_edits *edits;
    uint32_t next; /* edit */
    uint32_t at;   /* in the old text: all before it is written or left out */
    struct json_cutter cutter;
    struct byte_buffer text; /* new, and in no piece yet */
};

static void store_gathered(struct rewrite *rewrite, bool has_more)
{
    byte_buffer_consume(&rewrite->text,
                        json_pieces_cut(&rewrite->cutter, argument_of_buffer(&rewrite->text), has_more));
}

static void gather(struct rewrite *rewrite, struct argument bytes)
{
    for (size_t at = 0; at < bytes.size; at += GATHERED_BYTES) {
        byte_buffer_append(&rewrite->text, bytes.bytes + at, min_u64(bytes.size - at, GATHERED_BYTES));
        if (byte_buffer_size(&rewrite->text) >= GATHERED_BYTES) {
            store_gathered(rewrite, true);
        }
    }
}

/* Takes the next old piece, which begins at `from`, and returns its end. It is looked up again and copied,
 * for its leaf changes with its neighbours. */
static uint32_t rewrite_piece(struct rewrite *rewrite, uint32_t from)
{
    const struct json_edits *edits = rewrite->edits;
    struct json_cutter *cutter = &rewrite->cutter;
    uint8_t old[JSON_PIECE_BYTES_MAX];
    struct collection_walk walk;
    struct item item;
    collection_walk_begin(&walk, cutter->it, cutter->position + cutter->old_count, false);
    if (!collection_walk_next(&walk, &item) || item.a.size > sizeof old) {
        (void)tree_nodes_damaged(&cutter->it->nodes);
        return from;
    }
    const uint32_t to = from + (uint32_t)item.a.size;
    memcpy(old, item.a.bytes, item.a.size);
    cutter->old_count++;
    (void)pace_note(edits->work->pace, item.a.size);
    for (; rewrite->next < edits->count && edits->list[rewrite->next].from < to; rewrite->next++) {
        const struct json_edit *edit = &edits->list[rewrite->next];
        gather(rewrite, (struct argument){old + (rewrite->at - from), edit->from - rewrite->at});
        gather(rewrite, json_edits_text(edits, edit->text));
        rewrite->at = edit->to;
    }
    if (rewrite->at < to) {
        gather(rewrite, (struct argument){old + (rewrite->at - from), to - rewrite->at});
        rewrite->at = to;
    }
    return to;
}

/* From the piece of the next edit on, until no edit goes on and the text is enough for a piece. */
static void rewrite_run(struct rewrite *rewrite, struct json_document *document)
{
    struct collection *it = document->it;
    const struct json_piece *piece = json_piece_at(document, rewrite->edits->list[rewrite->next].from);
    uint32_t left = document->count - (uint32_t)(piece - document->pieces), to = rewrite->at = piece->from;
    rewrite->cutter =
        (struct json_cutter){.it = it, .position = collection_count(it) - left, .head = piece->head};
    const uint64_t first = rewrite->cutter.position;
    const uint32_t left_before = left;
    do {
        to = rewrite_piece(rewrite, to);
    } while (--left > 0 && collection_is_usable(it) &&
             (rewrite->at > to || byte_buffer_size(&rewrite->text) < json_pieces_size(it) / 4));
    store_gathered(rewrite, false);
    json_cache_note_change(document->cached, (uint32_t)first, left_before - left,
                           (uint32_t)(rewrite->cutter.position - first));
}

void json_edits_apply(const struct json_edits *edits, struct json_document *document)
{
    struct collection *it = document->it;
    struct rewrite rewrite = {.edits = edits};
    assert(edits->count > 0);
    document->work->done = 0;
    if (edits->list[0].from == 0) {
        collection_reset(it);
        json_pieces_fill(it, json_edits_text(edits, edits->list[0].text));
    } else if (json_piece_at(document, edits->list[edits->count - 1].from) == NULL) {
        (void)tree_nodes_stop(&it->nodes);
    } else {
        while (rewrite.next < edits->count && collection_is_usable(it)) {
            rewrite_run(&rewrite, document);
        }
        byte_buffer_deinit(&rewrite.text);
    }
}
