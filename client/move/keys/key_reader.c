/* key_reader.c: see key_reader.h. */
#include "key_reader.h"

#include "allocate.h"
#include "clock.h"
#include "key_pages.h"
#include "key_tokens.h"
#include "keyspace.h"
#include "minimum.h"
#include "redis_shards.h"

#include <stdlib.h>

enum { ELEMENT_BYTES = 64, LARGE_BYTES = 2 << 20, ROUND_BYTES = 8 << 20 };
enum { MODULE_ELEMENTS = 256 }; /* that a module's value counts as: it has no length */

bool key_reader_scan(struct wire *wire, bool (*visit)(void *context, const struct key_batch *batch),
                     void *context)
{
    return key_reader_scan_type(wire, NULL, visit, context);
}

bool key_reader_scan_type(struct wire *wire, const char *type,
                          bool (*visit)(void *context, const struct key_batch *batch), void *context)
{
    const char *pattern = wire->move->options->pattern;
    (void)keyspace_ask(wire);
    struct answer info = wire_keep(wire);
    bool goes_on = !wire->is_broken;
    for (struct info_database database = {0}; goes_on && info_next_database(&info, &database);) {
        uint64_t cursor = 0;
        do {
            struct item_list names = {0};
            wire_select(wire, database.number);
            const struct answer *page =
                                    type != NULL ? wire_demand(wire, "SCAN %lu COUNT 1000 MATCH %s TYPE %s",
                                                               cursor, pattern != NULL ? pattern : "*", type)
                                    : pattern == NULL
                                        ? wire_demand(wire, "SCAN %lu COUNT 1000", cursor)
                                        : wire_demand(wire, "SCAN %lu COUNT 1000 MATCH %s", cursor, pattern),
                                *keys = answer_at(page, 1);
            cursor = answer_number(answer_at(page, 0));
            for (size_t i = 0; i < keys->count; i++) {
                const struct argument name = answer_bytes(&keys->elements[i]);
                if (shard_has_key(wire->shard, name)) {
                    item_list_add(&names, &(struct item){.a = name});
                }
            }
            goes_on =
                !wire->is_broken &&
                visit(context, &(struct key_batch){database.number, item_list_finish(&names), names.count}) &&
                !wire->is_broken;
            item_list_deinit(&names);
        } while (goes_on && cursor != 0);
    }
    answer_deinit(&info);
    return goes_on;
}

struct wanted_key {
    struct moved_key key;
    enum { IS_DONE, NEEDS_TYPE, NEEDS_SIZE, NEEDS_DUMP, NEEDS_PAGES } state;
    enum map_value_type type;
    uint64_t bytes; /* roughly */
};

static const struct answer *take(struct key_reader *reader, const struct wanted_key *one)
{
    const struct answer *answer = wire_take(reader->wire);
    if (answer_failed(answer) && !reader->wire->is_broken) {
        MOVE_FAIL(reader->wire->move, "cannot read %s from %s: %s", QUOTED(one->key.name), reader->wire->name,
                  answer->text);
    }
    return answer;
}

static void tell_empty(struct key_reader *reader, struct wanted_key *one)
{
    one->state = IS_DONE;
    if (!reader->wire->is_broken) {
        reader->sink.begin(reader->sink.context, &one->key);
        reader->sink.end(reader->sink.context);
    }
}

/* The answers that ONCE keeps do not count as keys. */
static void take_type(struct key_reader *reader, struct wanted_key *one)
{
    const struct answer *name = take(reader, one);
    for (unsigned type = MAP_VALUE_STRING; type < MAP_VALUE_TYPES_END; type++) {
        if (type != MAP_VALUE_ANSWER && answer_is(name, value_type(type)->name)) {
            one->type = (enum map_value_type)type;
            one->state = NEEDS_SIZE;
            return;
        }
    }
    if (word_is_among(answer_bytes(name), "none answer") || reader->wire->is_broken) {
        tell_empty(reader, one);
        return;
    }
    struct rdb_module_value value;
    rdb_module_refuse_type(&value, answer_text(name));
    one->state = IS_DONE;
    reader->sink.begin(reader->sink.context, &one->key);
    reader->sink.element(reader->sink.context,
                         &(struct rdb_element){.type = value.type, .refusal = value.refusal});
    reader->sink.end(reader->sink.context);
}

/* MEMORY USAGE takes samples, and some services refuse it. So the length counts too. */
static void find_sizes(struct key_reader *reader, struct wanted_key *keys, const struct wanted_key *end)
{
    for (const struct wanted_key *one = keys; one < end; one++) {
        if (one->state == NEEDS_SIZE && value_type(one->type)->module == NULL) {
            wire_add(reader->wire, "%s %p", value_type(one->type)->length_command, &one->key.name);
        }
        if (one->state == NEEDS_SIZE && one->type != MAP_VALUE_STRING) {
            wire_add(reader->wire, "MEMORY USAGE %p", &one->key.name);
        }
    }
    for (struct wanted_key *one = keys; one < end; one++) {
        if (one->state != NEEDS_SIZE) {
            continue;
        }
        const bool has_pages = value_type(one->type)->module == NULL;
        one->bytes = has_pages ? answer_number(wire_take(reader->wire)) : MODULE_ELEMENTS;
        if (one->type != MAP_VALUE_STRING) {
            one->bytes = max_u64(one->bytes * ELEMENT_BYTES, answer_number(wire_take(reader->wire)));
        }
        const bool is_large = one->bytes > LARGE_BYTES;
        const bool is_wanted =
            reader->wants == NULL || reader->wants(reader->context, &one->key, one->type, is_large);
        one->state = !is_wanted ? IS_DONE : is_large && has_pages ? NEEDS_PAGES : NEEDS_DUMP;
    }
}

static void find_tokens(struct key_reader *reader, struct wanted_key *keys, const struct wanted_key *end)
{
    for (struct wanted_key *one = keys; one < end && reader->wants_tokens; one++) {
        if (one->state == NEEDS_PAGES && one->type == MAP_VALUE_STREAM &&
            one->bytes <= KEY_TOKENS_STREAM_BYTES_MAX &&
            answer_number(answer_field(wire_ask(reader->wire, "XINFO STREAM %p", &one->key.name),
                                       "iids-tracked")) > 0) {
            one->state = NEEDS_DUMP;
        }
    }
}

/* `asked_ms`: when the request was sent. False: the key is gone. */
static bool take_expiry(struct key_reader *reader, struct wanted_key *one, uint64_t asked_ms)
{
    const int64_t ms = take(reader, one)->integer;
    one->key.expiry_ms =
        ms < 0 ? 0 : (uint64_t)ms + (strcmp(reader->expiry_command, "PTTL") == 0 ? asked_ms : 0);
    return ms >= -1 && !reader->wire->is_broken;
}

static void take_dump(struct key_reader *reader, struct wanted_key *one, uint64_t asked_ms)
{
    const struct key_sink *sink = &reader->sink;
    const bool exists = take_expiry(reader, one, asked_ms);
    const struct answer *payload = wire_take(reader->wire);
    if (!exists || payload->type == ANSWER_NIL) {
        tell_empty(reader, one);
    } else if (rdb_value_read_payload(answer_bytes(payload), NULL, NULL) != RDB_VALUE_OK) {
        one->state = NEEDS_PAGES;
        if (value_type(one->type)->module != NULL && !reader->wire->is_broken) {
            MOVE_FAIL(reader->wire->move, "cannot read %s from %s by DUMP: %s", QUOTED(one->key.name),
                      reader->wire->name, answer_failed(payload) ? payload->text : "its format is unknown");
        }
    } else if (sink->payload == NULL ||
               !sink->payload(sink->context, &one->key, one->type, answer_bytes(payload))) {
        sink->begin(sink->context, &one->key);
        (void)rdb_value_read_payload(answer_bytes(payload), sink->element, sink->context);
        sink->end(sink->context);
    }
}

/* Returns the first key that is left for the next round. */
static struct wanted_key *read_dumps(struct key_reader *reader, struct wanted_key *keys,
                                     const struct wanted_key *end)
{
    const uint64_t asked_ms = clock_read_ms(CLOCK_REALTIME);
    struct wanted_key *next = keys;
    for (uint64_t bytes = 0; next < end && bytes < ROUND_BYTES; next++) {
        if (next->state == NEEDS_DUMP) {
            wire_add(reader->wire, "%s %p", reader->expiry_command, &next->key.name);
            wire_add(reader->wire, "DUMP %p", &next->key.name);
            bytes += next->bytes;
        }
    }
    for (struct wanted_key *one = keys; one < next; one++) {
        if (one->state == NEEDS_DUMP) {
            take_dump(reader, one, asked_ms);
        }
    }
    return next;
}

static void read_pages(struct key_reader *reader, struct wanted_key *one)
{
    wire_add(reader->wire, "%s %p", reader->expiry_command, &one->key.name);
    if (take_expiry(reader, one, clock_read_ms(CLOCK_REALTIME))) {
        reader->sink.begin(reader->sink.context, &one->key);
        key_pages_read(reader->wire, one->key.name, one->type, &reader->sink);
        reader->sink.end(reader->sink.context);
    } else {
        tell_empty(reader, one);
    }
}

void key_reader_read(struct key_reader *reader, const struct key_batch *batch)
{
    struct wire *wire = reader->wire;
    struct wanted_key *keys = allocate_zeroed(batch->count, sizeof *keys), *end = keys;
    if (reader->expiry_command == NULL && batch->count > 0) { /* Redis has it since 7.0 */
        const bool lacks_it = answer_failed(wire_ask(wire, "PEXPIRETIME %p", &batch->names[0].a));
        reader->expiry_command = wire->is_broken ? NULL : lacks_it ? "PTTL" : "PEXPIRETIME";
    }
    wire_select(wire, batch->database);
    for (size_t i = 0; i < batch->count && reader->expiry_command != NULL; i++) {
        if (!move_skips(wire->move, batch->names[i].a) && shard_has_key(wire->shard, batch->names[i].a)) {
            *end++ = (struct wanted_key){
                .key = {.database = batch->database, .name = batch->names[i].a, .index = i},
                .state = NEEDS_TYPE};
            wire_add(wire, "TYPE %p", &batch->names[i].a);
        }
    }
    for (struct wanted_key *one = keys; one < end; one++) {
        take_type(reader, one);
    }
    find_sizes(reader, keys, end);
    find_tokens(reader, keys, end);
    for (struct wanted_key *next = keys; next < end;) {
        next = read_dumps(reader, next, end);
    }
    for (struct wanted_key *one = keys; one < end; one++) {
        if (one->state == NEEDS_PAGES) {
            read_pages(reader, one);
        }
    }
    free(keys);
}
