/* key_pages.c: see key_pages.h. */
#include "key_pages.h"

#include "clock.h"
#include "double_text.h"
#include "minimum.h"
#include "rdb_string.h"
#include "server_error.h"

enum { PAGE_ELEMENTS_MAX = 2048, PAGE_BYTES = 1 << 20 };

struct pages {
    struct wire *wire;
    struct argument name;
    const struct key_sink *sink;
    uint64_t count; /* to ask for */
    uint64_t bytes; /* of the last page */
    struct rdb_stream_parts parts;
    uint64_t tokens_count;
};

static void tell(struct pages *pages, const struct rdb_element *element)
{
    pages->bytes += element->item.a.size + element->item.b.size;
    pages->sink->element(pages->sink->context, element);
}

/* A key that has gone or changed its type just ends. Any other refusal must not pass for its end. */
static const struct answer *checked(const struct pages *pages, const struct answer *answer)
{
    if (answer_failed(answer) && !pages->wire->is_broken && !server_error_begins(answer, "WRONGTYPE") &&
        !server_error_begins(answer, "NOGROUP") && !server_error_begins(answer, "ERR no such key")) {
        MOVE_FAIL(pages->wire->move, "cannot read %s from %s: %s", QUOTED(pages->name), pages->wire->name,
                  answer->text);
    }
    return answer;
}

/* Pages grow while they are small. True: this one was refused, and a smaller one is worth a try. */
static bool needs_retry(struct pages *pages, const struct answer *page)
{
    const bool retries = answer_failed(page) && pages->count > 1;
    pages->count = retries || pages->bytes > PAGE_BYTES ? (pages->count + 1) / 2
                                                        : min_u64(2 * pages->count, PAGE_ELEMENTS_MAX);
    pages->bytes = 0;
    if (!retries) {
        (void)checked(pages, page);
    }
    return retries;
}

/* A string that shrinks just ends. */
static void read_string(struct pages *pages)
{
    const uint64_t size = answer_number(checked(pages, wire_ask(pages->wire, "STRLEN %p", &pages->name)));
    const bool is_long = size > RDB_STRING_SLICE_BYTES;
    for (uint64_t at = 0; at == 0 || at < size; at += RDB_STRING_SLICE_BYTES) {
        const struct answer *slice =
            checked(pages, is_long ? wire_ask(pages->wire, "GETRANGE %p %lu %lu", &pages->name, at,
                                              at + RDB_STRING_SLICE_BYTES - 1)
                                   : wire_ask(pages->wire, "GET %p", &pages->name));
        if (slice->type != ANSWER_STRING || (is_long && slice->size == 0)) {
            return;
        }
        tell(pages, &(struct rdb_element){.type = MAP_VALUE_STRING,
                                          .item.a = answer_bytes(slice),
                                          .offset = at,
                                          .string_bytes = is_long ? size : slice->size});
    }
}

static void read_list(struct pages *pages)
{
    const struct answer *page;
    uint64_t first = 0;
    do {
        page = wire_ask(pages->wire, "LRANGE %p %lu %lu", &pages->name, first, first + pages->count - 1);
        for (size_t i = 0; i < page->count; i++, first++) {
            tell(pages,
                 &(struct rdb_element){.type = MAP_VALUE_LIST, .item.a = answer_bytes(&page->elements[i])});
        }
    } while (needs_retry(pages, page) || page->count > 0);
}

/* A server without this command has no fields that expire. */
static const struct answer *ask_for_moments(struct pages *pages, const struct answer *pairs)
{
    struct wire *wire = pages->wire;
    words_format(&wire->words, "HPEXPIRETIME %p FIELDS %lu", &pages->name, pairs->count / 2);
    for (size_t i = 0; i < pairs->count; i += 2) {
        words_add(&wire->words, answer_bytes(&pairs->elements[i]));
    }
    words_finish(&wire->words, &wire->out);
    const struct answer *moments = wire_take(wire);
    return server_error_begins(moments, "ERR unknown command") ? moments : checked(pages, moments);
}

static void tell_members(struct pages *pages, enum map_value_type type, const struct answer *words)
{
    enum { NO_SUCH_FIELD = -2 };
    const struct answer none = {0};
    const struct answer *moments =
        type == MAP_VALUE_HASH && words->count > 0 ? ask_for_moments(pages, words) : &none;
    for (size_t i = 0; i < words->count; i += type == MAP_VALUE_SET ? 1 : 2) {
        const struct answer *moment = answer_at(moments, i / 2);
        struct item item = {answer_bytes(&words->elements[i]),
                            answer_bytes(type == MAP_VALUE_SET ? &none : answer_at(words, i + 1))};
        uint8_t bytes[SCORE_BYTES];
        double score = 0;
        if (type == MAP_VALUE_SORTED_SET) {
            if (!double_text_read_loosely(item.b.bytes, item.b.size, &score)) {
                MOVE_FAIL(pages->wire->move, "%s has a score that is no number", QUOTED(pages->name));
            }
            score_write(bytes, score);
            item.b = (struct argument){bytes, sizeof bytes};
        }
        if (moment->integer != NO_SUCH_FIELD) {
            tell(pages,
                 &(struct rdb_element){.type = type, .item = item, .moment_ms = answer_number(moment)});
        }
    }
}

static void read_members(struct pages *pages, enum map_value_type type)
{
    const char *command = type == MAP_VALUE_HASH ? "HSCAN" : type == MAP_VALUE_SET ? "SSCAN" : "ZSCAN";
    uint64_t cursor = 0;
    for (bool has_more = true; has_more;) {
        (void)wire_ask(pages->wire, "%s %p %lu COUNT %lu", command, &pages->name, cursor, pages->count);
        struct answer page = wire_keep(pages->wire);
        tell_members(pages, type, answer_at(&page, 1));
        if (!needs_retry(pages, &page)) {
            cursor = answer_number(answer_at(&page, 0));
            has_more = cursor != 0;
        }
        answer_deinit(&page);
    }
}

/* ---- streams ---- */

static void tell_part(struct pages *pages, enum rdb_stream_part part)
{
    tell(pages, &(struct rdb_element){.type = MAP_VALUE_STREAM,
                                      .part = part,
                                      .stream = &pages->parts,
                                      .tokens.count = pages->tokens_count});
}

static struct stream_id id_of(const struct answer *answer)
{
    struct stream_id id;
    return stream_id_read(answer_bytes(answer), 0, &id) ? id : STREAM_ID_MIN;
}

static void read_entries(struct pages *pages)
{
    struct byte_buffer fields = {0};
    struct stream_id next = STREAM_ID_MIN;
    for (bool has_more = true; has_more;) {
        char room[STREAM_ID_TEXT_BYTES_MAX];
        const struct argument from =
            pages->parts.head.length == 0 ? argument_of_text("-") : stream_id_write(next, room);
        const struct answer *page =
            wire_ask(pages->wire, "XRANGE %p %p + COUNT %lu", &pages->name, &from, pages->count);
        for (size_t i = 0; i < page->count; i++) {
            const struct answer *words = answer_at(&page->elements[i], 1);
            bytes_clear(&fields);
            for (size_t k = 0; k < words->count; k += 2) {
                node_append_item(&fields, &(struct item){answer_bytes(answer_at(words, k)),
                                                         answer_bytes(answer_at(words, k + 1))});
            }
            next = id_of(answer_at(&page->elements[i], 0));
            pages->parts.entry = (struct stream_entry){next, argument_of_buffer(&fields)};
            pages->parts.head.length++;
            pages->bytes += byte_buffer_size(&fields);
            tell_part(pages, RDB_STREAM_ENTRY);
        }
        has_more = needs_retry(pages, page) || (page->count > 0 && stream_id_increase(&next));
    }
    byte_buffer_deinit(&fields);
}

static void read_pendings(struct pages *pages)
{
    struct rdb_stream_parts *parts = &pages->parts;
    struct stream_id next = STREAM_ID_MIN;
    const struct answer *page;
    do {
        char room[STREAM_ID_TEXT_BYTES_MAX];
        const struct argument from = stream_id_write(next, room);
        page = checked(pages, wire_ask(pages->wire, "XPENDING %p %p %p + 1000", &pages->name,
                                       &parts->group.name, &from));
        const uint64_t now_ms = clock_read_ms(CLOCK_REALTIME);
        for (size_t i = 0; i < page->count; i++) {
            const struct answer *row = &page->elements[i];
            const uint64_t idle_ms = (uint64_t)answer_at(row, 2)->integer; /* -1 without a consumer */
            next = id_of(answer_at(row, 0));
            parts->consumer.name = answer_bytes(answer_at(row, 1));
            parts->pending = (struct stream_pending){.id = next,
                                                     .delivered_ms = now_ms - min_u64(idle_ms, now_ms),
                                                     .deliveries_count = answer_number(answer_at(row, 3))};
            tell_part(pages, parts->consumer.name.size == 0 && idle_ms >= now_ms ? RDB_STREAM_OWNERLESS
                                                                                 : RDB_STREAM_PENDING);
        }
    } while (page->count > 0 && stream_id_increase(&next));
}

static void read_group(struct pages *pages, const struct answer *facts)
{
    const struct answer *read = answer_field(facts, "entries-read");
    struct stream_group *group = &pages->parts.group;
    *group = (struct stream_group){.name = answer_bytes(answer_field(facts, "name")),
                                   .last_id = id_of(answer_field(facts, "last-delivered-id")),
                                   .read_count = read->type == ANSWER_NIL ? STREAM_READ_COUNT_UNKNOWN
                                                                          : answer_number(read)};
    tell_part(pages, RDB_STREAM_GROUP);
    const struct answer *consumers =
        checked(pages, wire_ask(pages->wire, "XINFO CONSUMERS %p %p", &pages->name, &group->name));
    for (size_t i = 0; i < consumers->count; i++) {
        pages->parts.consumer.name = answer_bytes(answer_field(&consumers->elements[i], "name"));
        tell_part(pages, RDB_STREAM_CONSUMER);
    }
    read_pendings(pages);
}

/* No command tells the tokens themselves. */
static void read_after_entries(struct pages *pages, bool counts_tokens)
{
    struct stream_head *head = &pages->parts.head;
    const struct answer *facts = checked(pages, wire_ask(pages->wire, "XINFO STREAM %p", &pages->name));
    if (answer_failed(facts)) {
        return;
    }
    head->length = max_u64(head->length, answer_number(answer_field(facts, "length")));
    head->added_count = max_u64(head->length, answer_number(answer_field(facts, "entries-added")));
    head->last_id = stream_id_higher(pages->parts.entry.id, id_of(answer_field(facts, "last-generated-id")));
    head->deleted_id = id_of(answer_field(facts, "max-deleted-entry-id"));
    head->token_seconds = answer_number(answer_field(facts, "idmp-duration"));
    head->tokens_max = answer_number(answer_field(facts, "idmp-maxsize"));
    pages->tokens_count = counts_tokens ? answer_number(answer_field(facts, "iids-tracked")) : 0;
    (void)checked(pages, wire_ask(pages->wire, "XINFO GROUPS %p", &pages->name));
    struct answer groups = wire_keep(pages->wire);
    for (size_t i = 0; i < groups.count; i++) {
        read_group(pages, &groups.elements[i]);
    }
    tell_part(pages, RDB_STREAM_END);
    answer_deinit(&groups);
}

void key_pages_read_groups(struct wire *wire, struct argument name, const struct key_sink *sink)
{
    read_after_entries(&(struct pages){.wire = wire, .name = name, .sink = sink}, false);
}

void key_pages_read(struct wire *wire, struct argument name, enum map_value_type type,
                    const struct key_sink *sink)
{
    struct pages pages = {.wire = wire, .name = name, .sink = sink, .count = 16};
    if (type == MAP_VALUE_STRING) {
        read_string(&pages);
    } else if (type == MAP_VALUE_LIST) {
        read_list(&pages);
    } else if (type == MAP_VALUE_STREAM) {
        read_entries(&pages);
        read_after_entries(&pages, true);
    } else {
        read_members(&pages, type);
    }
}
