/* json_document.c: see json_document.h. Every search is made of pass(), which goes to a container's commas.
 *
 * The text is trusted to be compact. If it is not, results are wrong, but every loop ends and stays within
 * the pieces.
 */
#include "json_document.h"

#include "allocate.h"
#include "json_string.h"
#include "minimum.h"

#include <stdlib.h>

enum {
    SKIP_WORK = 4,    /* of a piece that is passed by its head */
    BLOCK_BYTES = 16, /* that are compared at once, for the work of one */
};

/* ---- pieces ---- */

void json_document_open_text(struct json_document *document, struct json_work *work, struct argument text)
{
    document->work = work;
    document->it = NULL;
    document->cached = NULL;
    document->only = (struct json_piece){.bytes = text.bytes, .to = (uint32_t)text.size};
    document->current = document->pieces = &document->only;
    document->count = document->known = 1;
    document->joined = (struct byte_buffer){0};
}

void json_document_open(struct json_document *document, struct json_work *work, struct collection *it)
{
    json_document_open_text(document, work, (struct argument){0});
    document->it = it;
    document->count = (uint32_t)min_u64(collection_count(it), JSON_BYTES_MAX);
    document->known = 0;
    if (document->count > 1) {
        (void)json_work_take(work, document->count * sizeof *document->pieces);
        document->pieces = allocate(document->count * sizeof *document->pieces);
    }
    collection_walk_begin(&document->walk, it, 0, false);
}

void json_document_close(struct json_document *document)
{
    if (document->pieces != &document->only) {
        free(document->pieces);
        json_work_give_back(document->work, document->count * sizeof *document->pieces);
    }
    byte_buffer_deinit(&document->joined);
}

static bool fail_as_damaged(struct json_document *document)
{
    if (document->it != NULL && document->work->error == NULL) {
        (void)tree_nodes_damaged(&document->it->nodes); /* unless it was stopped */
    }
    return json_work_fail(document->work, JSON_ERROR_STOPPED);
}

static uint32_t known_bytes(const struct json_document *document)
{
    return document->known == 0 ? 0 : document->pieces[document->known - 1].to;
}

static bool look_up_next(struct json_document *document)
{
    const uint32_t from = known_bytes(document), position = document->known;
    const struct json_cached_piece *cached = json_cache_get(document->cached, position);
    struct json_head head;
    struct item item;
    document->work->saved += cached != NULL ? PACE_LOOKUP - 2 * SKIP_WORK : 0;
    if (!json_work_add(document->work, PACE_LOOKUP) || position == document->count) {
        return fail_as_damaged(document);
    }
    if (cached != NULL) {
        document->pieces[document->known++] =
            (struct json_piece){cached->bytes, from, from + cached->size, cached->head};
        return true;
    }
    if (document->walk.walk.position != position) {
        collection_walk_begin(&document->walk, document->it, position, false);
    }
    if (!collection_walk_next(&document->walk, &item) || !json_pieces_read_head(&item, &head)) {
        return fail_as_damaged(document);
    }
    json_cache_maybe_keep(document->cached, position, item.a, head);
    document->pieces[document->known++] =
        (struct json_piece){item.a.bytes, from, from + (uint32_t)item.a.size, head};
    return true;
}

const struct json_piece *json_seek(struct json_document *document, uint32_t at)
{
    while (at >= known_bytes(document)) {
        if (!look_up_next(document)) {
            return NULL;
        }
    }
    if (at > 0 && at == document->current->to) {
        return ++document->current;
    }
    const struct json_piece *piece = document->pieces;
    for (uint32_t count = document->known; count > 1; count -= count / 2) {
        piece += piece[count / 2].from <= at ? count / 2 : 0;
    }
    return document->current = piece;
}

/* ---- bytes ---- */

bool json_next_part(struct json_document *document, uint32_t *from, uint32_t to, struct argument *part)
{
    const struct json_piece *piece =
        *from < to && document->work->error == NULL ? json_piece_at(document, *from) : NULL;
    if (piece == NULL) {
        return false;
    }
    *part = (struct argument){piece->bytes + (*from - piece->from), min_u64(to, piece->to) - *from};
    *from += (uint32_t)part->size;
    return true;
}

bool json_next_plain_part(struct json_document *document, uint32_t *from, uint32_t to, struct argument *part,
                          uint8_t *room)
{
    uint32_t character = 0;
    if (!json_next_part(document, &(uint32_t){*from}, to, part)) {
        return false;
    }
    size_t size = (size_t)(json_string_find_stop(part->bytes, part->bytes + part->size) - part->bytes);
    if (size > 0) {
        part->size = size;
    } else {
        size = json_string_read_escape(part->bytes, part->bytes + part->size, &character);
        *room = (uint8_t)character;
        *part = (struct argument){room, 1};
    }
    *from += (uint32_t)size;
    return size > 0 ? json_work_add(document->work, SKIP_WORK + size) : fail_as_damaged(document);
}

/* Each escape of compact text means one byte. */
static uint32_t size_without_escapes(struct json_document *document, uint32_t from, uint32_t to)
{
    uint32_t size = to - from;
    for (struct argument part; json_next_part(document, &from, to, &part);) {
        const uint8_t *at = part.bytes, *const end = at + part.size;
        while ((at = memchr(at, '\\', (size_t)(end - at))) != NULL && end - at >= 2 &&
               json_work_add(document->work, SKIP_WORK + 2)) {
            size -= at[1] == 'u' ? JSON_ESCAPE_BYTES_MAX - 1 : 1;
            at += 2;
        }
        (void)json_work_add(document->work, SKIP_WORK + part.size / BLOCK_BYTES);
    }
    return size;
}

uint32_t json_plain_size(struct json_document *document, uint32_t from, uint32_t to)
{
    uint32_t size = 0;
    uint8_t room;
    if (document->work->has_newer_rules) {
        return size_without_escapes(document, from, to);
    }
    for (struct argument part; json_next_plain_part(document, &from, to, &part, &room);) {
        size += (uint32_t)part.size;
    }
    return size;
}

void json_copy(struct json_document *document, uint32_t from, uint32_t to, struct byte_buffer *buffer)
{
    for (struct argument part;
         json_next_part(document, &from, to, &part) && json_work_add(document->work, part.size);) {
        pace_copy(document->work->pace, byte_buffer_reserve(buffer, part.size), part.bytes, part.size);
        byte_buffer_commit(buffer, part.size);
    }
}

static struct argument join(struct json_document *document, uint32_t from, uint32_t to)
{
    struct argument part = argument_of_text("");
    if (!json_next_part(document, &(uint32_t){from}, to, &part) || part.size == to - from) {
        return part;
    }
    document->joined.end = 0;
    json_copy(document, from, to, &document->joined);
    return document->work->error == NULL ? argument_of_buffer(&document->joined) : part;
}

/* ---- passing members ---- */

struct search {
    uint32_t depth;        /* of the container's members */
    uint32_t commas;       /* it ends at the last of so many */
    struct argument label; /* if there is one, it also ends at a comma that this may follow */
    size_t telling;        /* see find_telling_byte() */
};

/* From inside a string to behind it, or to `end`. */
static inline const uint8_t *pass_string(const uint8_t *at, const uint8_t *end)
{
    while (end - (at = json_string_find_stop(at, end)) >= 2 && *at == '\\') {
        at += 2;
    }
    return at < end ? at + 1 : end;
}

static inline bool may_follow(struct argument label, const uint8_t *at, const uint8_t *end)
{
    return (size_t)(end - at) < label.size ||
           (at[label.size - 1] == ':' && at[label.size - 3] == label.bytes[label.size - 3] &&
            memcmp(at, label.bytes, label.size) == 0);
}

typedef uint8_t block __attribute__((vector_size(BLOCK_BYTES)));

static inline block compare_block(const uint8_t *at, uint8_t byte)
{
    block bytes;
    memcpy(&bytes, at, sizeof bytes);
    return (block)(bytes == byte);
}

/* The label may go on in the next piece, which must exist. */
static bool may_stand_at(struct json_document *document, const struct json_piece *piece, const uint8_t *at,
                         struct argument label)
{
    const size_t size = min_u64(label.size, piece->to - piece->from - (size_t)(at - piece->bytes));
    if (memcmp(at, label.bytes, size) != 0) {
        return false;
    }
    const struct json_piece *next = size < label.size ? json_piece_at(document, piece->to) : NULL;
    return next == NULL ||
           memcmp(next->bytes, label.bytes + size, min_u64(label.size - size, next->to - next->from)) == 0;
}

/* Names that are alike mostly differ in their last digits. Returns a place in the label, at least 1. */
static size_t find_telling_byte(struct argument label)
{
    const size_t last = max_u64(label.size - strlen("x\":"), 1);
    for (size_t at = last; at > 0 && last - at < 2 * BLOCK_BYTES; at--) {
        if (label.bytes[at] >= '0' && label.bytes[at] <= '9') {
            return at;
        }
    }
    return last;
}

/* False: the label follows no comma of the piece, at any depth. That is much quicker to see than which commas
 * are the container's. A block is read byte by byte only if a comma, the colon and two more bytes fit. */
static bool may_have_label(struct json_document *document, const struct json_piece *piece,
                           const struct search *search)
{
    const struct argument label = search->label;
    const size_t telling = search->telling;
    const uint8_t *at = piece->bytes, *const end = at + (piece->to - piece->from);
    uint64_t read_count = 0;
    bool may_have = false;
    while (at < end && !may_have) {
        for (uint64_t fits[2]; (size_t)(end - at) >= label.size + BLOCK_BYTES; at += BLOCK_BYTES) {
            const block all = compare_block(at, ',') & compare_block(at + label.size, ':') &
                              compare_block(at + telling, label.bytes[telling - 1]) &
                              compare_block(at + telling + 1, label.bytes[telling]);
            memcpy(fits, &all, sizeof fits);
            if ((fits[0] | fits[1]) != 0) {
                break;
            }
        }
        for (int i = 0; i < BLOCK_BYTES && at < end && !may_have; i++, read_count++) {
            may_have = *at++ == ',' && may_stand_at(document, piece, at, label);
        }
    }
    (void)json_work_add(document->work, (uint64_t)(at - piece->bytes) / BLOCK_BYTES + read_count);
    return may_have;
}

/* The container goes on behind the piece, and has so many commas in it. */
static bool may_end_in(struct json_document *document, const struct json_piece *piece,
                       const struct search *search, uint32_t commas)
{
    return search->label.size == 0
               ? commas >= search->commas
               : commas > 0 && (!document->work->has_newer_rules || may_have_label(document, piece, search));
}

/* `nesting`: how much deeper than the members it begins. Returns `end` if the search goes on. */
static const uint8_t *pass_in_piece(struct search *search, const uint8_t *at, const uint8_t *end,
                                    uint32_t nesting)
{
    enum { OTHER, QUOTE, COMMA, OPENS, CLOSES };
    static const uint8_t KINDS[256] = {
        ['"'] = QUOTE, [','] = COMMA, ['['] = OPENS, ['{'] = OPENS, [']'] = CLOSES, ['}'] = CLOSES};
    while (at < end) {
        const uint8_t kind = KINDS[*at++];
        if (kind == OTHER) {
            continue;
        }
        if (kind == QUOTE) {
            at = pass_string(at, end);
        } else if (kind == OPENS) {
            nesting++;
        } else if (nesting > 0) {
            nesting -= kind == CLOSES;
        } else if (kind == CLOSES || --search->commas == 0 ||
                   (search->label.size > 0 && may_follow(search->label, at, end))) {
            return at - 1;
        }
    }
    return end;
}

/* From the start of a member or its label, to a comma or to the container's closing bracket. */
static uint32_t pass(struct json_document *document, uint32_t from, struct search *search)
{
    uint32_t at = from;
    (void)json_work_add(document->work, JSON_STEP_WORK);
    for (const struct json_piece *piece;
         json_work_add(document->work, SKIP_WORK) && (piece = json_piece_at(document, at)) != NULL;
         at = piece->to) {
        const struct json_head head = piece->head;
        const uint32_t commas = head.lowest == search->depth ? head.commas : 0;
        if (at > from && head.lowest >= search->depth && !may_end_in(document, piece, search, commas)) {
            search->commas -= commas;
            continue;
        }
        const uint8_t *const begin = piece->bytes + (at - piece->from), *const end = begin + (piece->to - at);
        const uint8_t *stop =
            pass_in_piece(search, at > from && head.is_in_string ? pass_string(begin, end) : begin, end,
                          at > from ? head.depth - search->depth : 0);
        (void)json_work_add(document->work, (uint64_t)(stop - begin));
        if (stop < end) {
            return at + (uint32_t)(stop - begin);
        }
    }
    return at;
}

static uint32_t pass_label(struct json_document *document, uint32_t from)
{
    uint32_t at = from + 1;
    for (struct argument part; json_next_part(document, &(uint32_t){at}, UINT32_MAX, &part);) {
        const uint32_t size =
            (uint32_t)(json_string_find_stop(part.bytes, part.bytes + part.size) - part.bytes);
        (void)json_work_add(document->work, SKIP_WORK + size);
        at += size + (size < part.size ? 2 : 0); /* an escape, or the quote and the colon */
        if (size < part.size && part.bytes[size] == '"') {
            break;
        }
    }
    return at;
}

/* ---- values ---- */

enum json_type json_type_of(struct json_document *document, const struct json_value *value)
{
    static const uint8_t TYPES[256] = {['n'] = JSON_NULL,   ['t'] = JSON_BOOLEAN, ['f'] = JSON_BOOLEAN,
                                       ['"'] = JSON_STRING, ['['] = JSON_ARRAY,   ['{'] = JSON_OBJECT};
    const enum json_type type = TYPES[json_byte(document, value->from)];
    return type == JSON_ANY ? JSON_NUMBER : type;
}

uint32_t json_end(struct json_document *document, struct json_value *value)
{
    if (value->to == 0 && value->depth > 0) {
        value->to = pass(document, value->from, &(struct search){.depth = value->depth, .commas = 1});
    } else if (value->to == 0) {
        collection_walk_expect(&document->walk, document->count);
        while (document->known < document->count && look_up_next(document)) {
        }
        value->to = known_bytes(document);
    }
    return value->to;
}

struct json_number json_number_of(struct json_document *document, struct json_value *value)
{
    const struct argument text = join(document, value->from, json_end(document, value));
    const struct json_number number = json_number_read(text);
    (void)json_work_add(document->work,
                        2 * text.size + (number.kind == JSON_DOUBLE ? 4 * JSON_STEP_WORK : 0));
    return number;
}

struct argument json_label_of(struct json_document *document, const struct json_value *member)
{
    return join(document, member->label_from, member->from);
}

bool json_has_members(struct json_document *document, const struct json_value *value)
{
    const uint8_t first = json_byte(document, value->from);
    return (first == '[' || first == '{') &&
           json_byte(document, value->from + 1) != (first == '[' ? ']' : '}') &&
           (value->depth < JSON_DEPTH_MAX || fail_as_damaged(document));
}

uint32_t json_count(struct json_document *document, struct json_value *container)
{
    struct search search = {.depth = container->depth + 1, .commas = UINT32_MAX};
    container->to = pass(document, container->from + 1, &search) + 1;
    return container->to == container->from + 2 ? 0 : UINT32_MAX - search.commas + 1;
}

static bool enter(struct json_document *document, uint32_t at, bool has_label, struct json_value *member)
{
    *member = (struct json_value){at, has_label ? pass_label(document, at) : at, 0, member->depth};
    return document->work->error == NULL;
}

bool json_first(struct json_document *document, const struct json_value *container, struct json_value *member)
{
    member->depth = container->depth + 1;
    return json_has_members(document, container) &&
           enter(document, container->from + 1, json_type_of(document, container) == JSON_OBJECT, member);
}

bool json_advance(struct json_document *document, struct json_value *member, uint32_t steps)
{
    if (steps == 0) {
        return true;
    }
    const uint32_t at =
        steps == 1 ? json_end(document, member)
                   : pass(document, member->from, &(struct search){.depth = member->depth, .commas = steps});
    return json_byte(document, at) == ',' &&
           enter(document, at + 1, member->label_from < member->from, member);
}

bool json_at_index(struct json_document *document, const struct json_value *array, uint32_t index,
                   struct json_value *member)
{
    return json_type_of(document, array) == JSON_ARRAY && json_first(document, array, member) &&
           json_advance(document, member, index);
}

static bool stands_at(struct json_document *document, uint32_t at, struct argument label)
{
    const uint32_t to = at + (uint32_t)label.size;
    for (struct argument part; json_next_part(document, &at, to, &part); label.bytes += part.size) {
        if (memcmp(part.bytes, label.bytes, part.size) != 0) {
            return false;
        }
    }
    return json_work_add(document->work, label.size);
}

bool json_at_label(struct json_document *document, const struct json_value *object, struct argument label,
                   struct json_value *member)
{
    if (json_type_of(document, object) != JSON_OBJECT || !json_has_members(document, object) ||
        label.size < strlen("\"\":")) {
        return false;
    }
    const size_t telling = find_telling_byte(label);
    uint32_t at = object->from + 1;
    while (!stands_at(document, at, label)) {
        at = pass(document, at, &(struct search){object->depth + 1, UINT32_MAX, label, telling});
        if (document->work->error != NULL || json_byte(document, at++) != ',') {
            return false;
        }
    }
    *member = (struct json_value){at, at + (uint32_t)label.size, 0, object->depth + 1};
    return true;
}
