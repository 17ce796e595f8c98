/* rdb_collection.c: see rdb_collection.h. Each form gives a row of strings, of which one or two are an
 * item. */
#include "rdb_collection.h"

#include "double_text.h"
#include "field_times.h"
#include "minimum.h"
#include "rdb_packed.h"
#include "rdb_string.h"

#include <math.h>
#include <stdlib.h>

enum layout {
    LAYOUT_PLAIN,
    LAYOUT_TEXT_SCORES, /* plain, but a score is a length of one byte and digits */
    LAYOUT_PACKED,      /* one string */
    LAYOUT_NODES,       /* a length, and so many packed strings */
    LAYOUT_KINDS,       /* the same, and a length before each tells whether it is packed, or one element */
};

enum {
    FORM_ZIPMAP = 9,
    FORM_EARLY_TIMED_HASH = 22,
    FORM_EARLY_TIMED_PACKED_HASH,
    FORM_TIMED_HASH,
    FORM_TIMED_PACKED_HASH
};

static const struct form {
    unsigned number;
    enum collection_type type;
    enum layout layout;
    enum rdb_packing packing;
} FORMS[] = {
    {.number = 1, .type = COLLECTION_LIST, .layout = LAYOUT_PLAIN},
    {.number = 2, .type = COLLECTION_SET, .layout = LAYOUT_PLAIN},
    {.number = 3, .type = COLLECTION_SORTED_SET, .layout = LAYOUT_TEXT_SCORES},
    {.number = 4, .type = COLLECTION_HASH, .layout = LAYOUT_PLAIN},
    {.number = 5, .type = COLLECTION_SORTED_SET, .layout = LAYOUT_PLAIN},
    {FORM_ZIPMAP, COLLECTION_HASH, LAYOUT_PACKED, RDB_ZIPMAP},
    {10, COLLECTION_LIST, LAYOUT_PACKED, RDB_ZIPLIST},
    {11, COLLECTION_SET, LAYOUT_PACKED, RDB_INTSET},
    {12, COLLECTION_SORTED_SET, LAYOUT_PACKED, RDB_ZIPLIST},
    {13, COLLECTION_HASH, LAYOUT_PACKED, RDB_ZIPLIST},
    {14, COLLECTION_LIST, LAYOUT_NODES, RDB_ZIPLIST},
    {16, COLLECTION_HASH, LAYOUT_PACKED, RDB_LISTPACK},
    {17, COLLECTION_SORTED_SET, LAYOUT_PACKED, RDB_LISTPACK},
    {18, COLLECTION_LIST, LAYOUT_KINDS, RDB_LISTPACK},
    {20, COLLECTION_SET, LAYOUT_PACKED, RDB_LISTPACK},
    {.number = FORM_EARLY_TIMED_HASH, .type = COLLECTION_HASH, .layout = LAYOUT_PLAIN},
    {FORM_EARLY_TIMED_PACKED_HASH, COLLECTION_HASH, LAYOUT_PACKED, RDB_LISTPACK},
    {.number = RDB_FORM_OF_VALKEY_HASH, .type = COLLECTION_HASH, .layout = LAYOUT_PLAIN},
    {.number = FORM_TIMED_HASH, .type = COLLECTION_HASH, .layout = LAYOUT_PLAIN},
    {FORM_TIMED_PACKED_HASH, COLLECTION_HASH, LAYOUT_PACKED, RDB_LISTPACK},
};
enum { FORMS_COUNT = sizeof FORMS / sizeof FORMS[0] };

static const struct form *find_form(unsigned number)
{
    for (const struct form *form = FORMS; form < FORMS + FORMS_COUNT; form++) {
        if (form->number == number) {
            return form;
        }
    }
    return NULL;
}

unsigned rdb_form_of(uint8_t type, unsigned version)
{
    return version >= RDB_VERSION_OF_VALKEY && type >= FORM_EARLY_TIMED_HASH ? type + 256u : type;
}

bool rdb_form_is_collection(unsigned form)
{
    return find_form(form) != NULL;
}

bool rdb_type_is_rare(uint8_t type)
{
    return type == FORM_ZIPMAP || type == FORM_EARLY_TIMED_HASH || type == FORM_EARLY_TIMED_PACKED_HASH;
}

/* ---- writing ---- */

void rdb_collection_write_head(struct byte_buffer *to, enum collection_type type, uint64_t count)
{
    const struct form *form = FORMS;
    while (form->type != type || form->layout != LAYOUT_PLAIN) {
        form++;
    }
    byte_buffer_append(to, &(uint8_t){(uint8_t)form->number}, 1);
    rdb_length_write(to, count);
}

void rdb_collection_write_item(struct byte_buffer *to, const struct collection *it, const struct item *item)
{
    const enum collection_type type = it->type;
    if (type != COLLECTION_LIST) {
        rdb_string_write(to, item->a.bytes, item->a.size);
    }
    if (type == COLLECTION_LIST || type == COLLECTION_HASH) {
        const struct pieces value = large_item_bytes(&it->nodes, type == COLLECTION_LIST ? item->a : item->b);
        rdb_length_write(to, value.size);
        pieces_append_to(&value, to);
    } else if (type == COLLECTION_SORTED_SET) {
        const double score = score_read(item->b.bytes); /* little-endian, as kvd's machines are */
        byte_buffer_append(to, &score, sizeof score);
    }
}

void rdb_collection_write_timed_head(struct byte_buffer *to, uint64_t first_ms, uint64_t count)
{
    uint8_t head[1 + sizeof first_ms] = {FORM_TIMED_HASH};
    storage_put_u64(head + 1, first_ms);
    byte_buffer_append(to, head, sizeof head);
    rdb_length_write(to, count);
}

void rdb_collection_write_moment(struct byte_buffer *to, uint64_t first_ms, uint64_t moment_ms)
{
    rdb_length_write(to, moment_ms == 0 ? 0 : moment_ms - first_ms + 1);
}

/* ---- items ---- */

struct reading {
    const struct form *form;
    const struct rdb_collection_limits *limits;
    struct rdb_collection *collection; /* with `visit`, it keeps one item at a time */
    rdb_item_visit *visit;
    void *context;
    struct storage_reader reader;
    enum rdb_collection_result result; /* the first thing that is wrong ends it all */
    struct byte_buffer string;         /* the last one */
    struct byte_buffer name;           /* a field or member that waits for the rest of its item */
    bool has_name;
    bool lacks_moment; /* of the last field: it follows the value */
    uint64_t first_ms;
};

static bool require(struct reading *reading, bool holds, enum rdb_collection_result otherwise)
{
    if (!holds && reading->result == RDB_COLLECTION_OK) {
        reading->result = otherwise;
    }
    return reading->result == RDB_COLLECTION_OK;
}

static bool is_well(struct reading *reading, bool holds)
{
    return require(reading, holds, RDB_COLLECTION_MALFORMED);
}

/* Hands the last item over, once it is complete. */
static void maybe_visit(struct reading *reading)
{
    struct rdb_collection *kept = reading->collection;
    if (reading->visit != NULL && reading->result == RDB_COLLECTION_OK && !reading->lacks_moment &&
        kept->list.count > 0) {
        const size_t size = byte_buffer_size(&kept->moments);
        reading->visit(reading->context, reading->form->type, item_list_finish(&kept->list),
                       size > 0 ? storage_get_u64(byte_buffer_front(&kept->moments)) : 0);
        byte_buffer_consume(&kept->moments, size);
        item_list_deinit(&kept->list);
    }
}

static void add_item(struct reading *reading, struct argument a, struct argument b)
{
    const struct rdb_collection_limits *limits = reading->limits;
    struct item_list *list = &reading->collection->list;
    reading->has_name = false;
    list->pace = limits->pace;
    if (is_well(reading, pace_note(limits->pace, PACE_STEP + a.size + b.size)) &&
        require(reading, list->count < limits->items_max, RDB_COLLECTION_TOO_MANY_ITEMS) &&
        require(reading, a.size <= limits->element_bytes_max && b.size <= limits->element_bytes_max,
                RDB_COLLECTION_ELEMENT_TOO_LONG)) {
        item_list_add(list, &(struct item){a, b});
    }
}

static void add_score(struct reading *reading, double score)
{
    uint8_t bytes[SCORE_BYTES];
    if (is_well(reading, !isnan(score))) {
        score_write(bytes, score);
        add_item(reading, argument_of_buffer(&reading->name), (struct argument){bytes, sizeof bytes});
    }
}

static void add_score_text(struct reading *reading, struct argument digits)
{
    double score = 0;
    if (is_well(reading, digits.bytes != NULL && double_text_read(digits.bytes, digits.size, &score))) {
        add_score(reading, score);
    }
}

static void add_moment(struct reading *reading, uint64_t moment_ms)
{
    reading->lacks_moment = false;
    if (is_well(reading, moment_ms <= FIELD_TIMES_MOMENT_MS_MAX)) {
        byte_buffer_append(&reading->collection->moments, &moment_ms, sizeof moment_ms);
    }
}

static void add_string(struct reading *reading, struct argument string)
{
    const enum collection_type type = reading->form->type;
    if (type == COLLECTION_LIST || type == COLLECTION_SET) {
        add_item(reading, string, (struct argument){0});
    } else if (reading->lacks_moment) {
        uint64_t moment_ms;
        add_moment(reading,
                   number_parse_uint64(string.bytes, string.size, &moment_ms) ? moment_ms : UINT64_MAX);
    } else if (!reading->has_name) {
        byte_buffer_consume(&reading->name, byte_buffer_size(&reading->name));
        byte_buffer_append(&reading->name, string.bytes, string.size);
        reading->has_name = true;
    } else if (type == COLLECTION_HASH) {
        add_item(reading, argument_of_buffer(&reading->name), string);
        reading->lacks_moment = reading->form->number == FORM_TIMED_PACKED_HASH ||
                                reading->form->number == FORM_EARLY_TIMED_PACKED_HASH;
    } else {
        add_score_text(reading, string);
    }
}

/* ---- forms ---- */

/* Into reading->string. */
static bool read_string(struct reading *reading)
{
    uint64_t *bytes = &reading->collection->bytes;
    const uint64_t left = reading->limits->bytes_max - *bytes;
    byte_buffer_consume(&reading->string, byte_buffer_size(&reading->string));
    const enum rdb_string_result result = rdb_string_read(&reading->reader, left, &reading->string);
    const size_t size = byte_buffer_size(&reading->string);
    *bytes += size < left ? size : left;
    return is_well(reading, result != RDB_STRING_MALFORMED) &&
           require(reading, result == RDB_STRING_OK && size <= left, RDB_COLLECTION_TOO_MANY_BYTES);
}

static void read_plain(struct reading *reading)
{
    if (read_string(reading)) {
        add_string(reading, argument_of_buffer(&reading->string));
    }
}

static void read_packed(struct reading *reading)
{
    struct rdb_packed packed;
    struct argument entry;
    if (!read_string(reading)) {
        return;
    }
    rdb_packed_begin(&packed, reading->form->packing, argument_of_buffer(&reading->string));
    while (reading->result == RDB_COLLECTION_OK && rdb_packed_next(&packed, &entry)) {
        add_string(reading, entry);
        maybe_visit(reading);
    }
    (void)is_well(reading, rdb_packed_ended_well(&packed));
}

static void read_score(struct reading *reading)
{
    enum { NOT_A_NUMBER = 253, HIGHEST = 254 };
    const bool is_text = reading->form->layout == LAYOUT_TEXT_SCORES;
    double score;
    const uint8_t *bytes = storage_read_bytes(&reading->reader, is_text ? 1 : sizeof score);
    if (!is_well(reading, bytes != NULL) || bytes == NULL) {
        return;
    }
    if (!is_text) {
        memcpy(&score, bytes, sizeof score);
        add_score(reading, score);
    } else if (*bytes < NOT_A_NUMBER) {
        add_score_text(reading, (struct argument){storage_read_bytes(&reading->reader, *bytes), *bytes});
    } else {
        add_score(reading, *bytes == NOT_A_NUMBER ? NAN : *bytes == HIGHEST ? INFINITY : -INFINITY);
    }
}

static void read_moment(struct reading *reading)
{
    uint64_t after_ms = 0;
    if (is_well(reading,
                rdb_length_read(&reading->reader, &after_ms) && after_ms <= FIELD_TIMES_MOMENT_MS_MAX)) {
        add_moment(reading, after_ms == 0 ? 0 : reading->first_ms + after_ms - 1);
    }
}

/* One of those that the length at the beginning counts. */
static void read_part(struct reading *reading)
{
    enum { KIND_PLAIN = 1, KIND_PACKED = 2 };
    uint64_t kind = 0;
    switch (reading->form->layout) {
    case LAYOUT_PLAIN:
    case LAYOUT_TEXT_SCORES:
        if (reading->form->number == FORM_TIMED_HASH || reading->form->number == FORM_EARLY_TIMED_HASH) {
            read_moment(reading);
        }
        read_plain(reading);
        if (reading->has_name) {
            (reading->form->type == COLLECTION_HASH ? read_plain : read_score)(reading);
        }
        if (reading->form->number == RDB_FORM_OF_VALKEY_HASH) {
            const uint64_t ms = storage_read_u64(&reading->reader);
            (void)is_well(reading, !reading->reader.failed);
            add_moment(reading, ms == UINT64_MAX ? 0 : min_u64(max_u64(ms, 1), FIELD_TIMES_MOMENT_MS_MAX));
        }
        break;
    case LAYOUT_PACKED:
    case LAYOUT_NODES:
        read_packed(reading);
        break;
    case LAYOUT_KINDS:
        if (is_well(reading, rdb_length_read(&reading->reader, &kind) &&
                                 (kind == KIND_PLAIN || kind == KIND_PACKED))) {
            (kind == KIND_PLAIN ? read_plain : read_packed)(reading);
        }
        break;
    }
}

static void read_all(struct reading *reading)
{
    const struct form *form = reading->form;
    const bool has_first = form->number == FORM_TIMED_HASH || form->number == FORM_TIMED_PACKED_HASH;
    uint64_t parts = 1;
    reading->first_ms = has_first ? storage_read_u64(&reading->reader) : 1;
    (void)is_well(reading, form->layout == LAYOUT_PACKED || rdb_length_read(&reading->reader, &parts));
    for (; parts > 0 && reading->result == RDB_COLLECTION_OK; parts--) { /* each takes a byte at least */
        read_part(reading);
        maybe_visit(reading);
    }
    (void)is_well(reading, !reading->reader.failed && !reading->has_name && !reading->lacks_moment);
    byte_buffer_deinit(&reading->name);
    byte_buffer_deinit(&reading->string);
}

enum rdb_collection_result rdb_collection_walk(struct storage_reader *reader, unsigned form,
                                               const struct rdb_collection_limits *limits,
                                               rdb_item_visit *visit, void *context)
{
    struct rdb_collection kept = {0};
    struct reading reading = {.form = find_form(form),
                              .limits = limits,
                              .collection = &kept,
                              .visit = visit,
                              .context = context,
                              .reader = *reader};
    if (reading.form == NULL) {
        return RDB_COLLECTION_OTHER_TYPE;
    }
    read_all(&reading);
    *reader = reading.reader;
    rdb_collection_deinit(&kept);
    return reading.result;
}

enum rdb_collection_result rdb_collection_read(struct argument bytes,
                                               const struct rdb_collection_limits *limits,
                                               struct rdb_collection *collection)
{
    assert(bytes.size > 0 && limits->items_max < UINT32_MAX);
    const struct form *form = find_form(rdb_form_of(bytes.bytes[0], collection->version));
    if (form == NULL) {
        return RDB_COLLECTION_OTHER_TYPE;
    }
    struct reading reading = {.form = form,
                              .limits = limits,
                              .collection = collection,
                              .reader = storage_reader_init(bytes.bytes + 1, bytes.size - 1)};
    reading.reader.pace = limits->pace;
    read_all(&reading);
    const size_t count = collection->list.count;
    if (is_well(&reading, storage_reader_ended_well(&reading.reader) && count > 0)) {
        collection->type = form->type;
        struct item *items = item_list_finish(&collection->list);
        collection->items = items;
        (void)is_well(&reading,
                      form->type == COLLECTION_LIST ||
                          items_drop_repeated(items, count, limits->hash_seed, limits->pace) == count);
    }
    return reading.result;
}

void rdb_collection_deinit(struct rdb_collection *collection)
{
    item_list_deinit(&collection->list);
    byte_buffer_deinit(&collection->moments);
}
