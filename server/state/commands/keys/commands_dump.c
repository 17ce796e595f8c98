/* commands_dump.c: DUMP and RESTORE: values that travel between servers, Redis or kvd. */
#include "cluster_settings.h"
#include "command_text.h"
#include "dump_payload.h"
#include "field_times.h"
#include "item_limits.h"
#include "key_access.h"
#include "key_rows.h"
#include "key_uses.h"
#include "large_replies.h"
#include "map_pace.h"
#include "minimum.h"
#include "module_dump.h"
#include "number_parse.h"
#include "open_key.h"
#include "open_string.h"
#include "rdb_value.h"
#include "request_memory.h"
#include "request_sizes.h"

enum { HEAD_BYTES = DUMP_PAYLOAD_FRAME_BYTES - DUMP_PAYLOAD_TAIL_BYTES };

_Static_assert(MAP_VALUE_BYTES_MAX == 8 << 20 && ITEMS_WRITTEN_MAX == 500000 && PIECES_BYTES_MAX == 512 << 20,
               "as the texts say");

static uint64_t value_bytes_max(const struct command_context *context)
{
    return items_are_limited(context) ? MAP_VALUE_BYTES_MAX : PIECES_BYTES_MAX;
}

struct dump {
    struct open_key *open;
    struct byte_buffer payload;
    uint64_t counted_bytes; /* of it, for request-memory */
};

/* It is refused unless RESTORE would take it. `more`: bytes that are about to be added. */
static bool fits(struct dump *dump, uint64_t more)
{
    struct command_context *context = dump->open->context;
    const uint64_t bytes = max_u64(byte_buffer_size(&dump->payload) + more, dump->counted_bytes);
    const bool is_limited = items_are_limited(context);
    if (bytes > value_bytes_max(context) + HEAD_BYTES ||
        (is_limited && open_key_count(dump->open) > ITEMS_WRITTEN_MAX)) {
        context->refusal =
            is_limited ? "ERR the collection is too large for DUMP: 8 MiB and 500000 elements are possible. "
                         "Read it in parts, by HSCAN, SSCAN, ZSCAN or LRANGE"
                       : "ERR the collection is too large for DUMP: 512 MiB are possible. "
                         "Read it by HGETALL, SMEMBERS, ZRANGE, LRANGE or XRANGE";
    }
    more = bytes - dump->counted_bytes;
    dump->counted_bytes = bytes;
    return request_memory_take(context, more);
}

/* Payloads have moments of the wall clock. */
static uint64_t moment_of(const struct command_context *context, uint64_t due_ms)
{
    return due_ms == 0 ? 0 : due_ms + (uint64_t)map_get_meta(context->map)->clock_offset_ms;
}

static void dump_collection(struct dump *dump, const struct map_value *value)
{
    struct open_key *open = dump->open;
    struct byte_buffer *payload = &dump->payload;
    struct command_context *context = open->context;
    const enum collection_type type = open->it.type;
    struct collection_walk walk;
    struct item item;
    const bool has_times = collection_has_times(&open->it);
    const uint64_t first_ms =
        has_times ? moment_of(context, field_times_read_root(value->bytes).first_ms) : 0;
    if (has_times) {
        rdb_collection_write_timed_head(payload, first_ms, open_key_count(open));
    } else {
        rdb_collection_write_head(payload, type, open_key_count(open));
    }
    collection_walk_begin(&walk, &open->it, 0, false);
    collection_walk_pass(&walk, open_key_count(open));
    while (fits(dump, 0) && collection_walk_next(&walk, &item) && items_may_look_at(context, 1) &&
           items_may_read(context, item.a.size + item.b.size) &&
           fits(dump, open_key_bytes(open, type == COLLECTION_LIST ? item.a : item.b).size)) {
        if (has_times) {
            rdb_collection_write_moment(payload, first_ms,
                                        moment_of(context, field_times_get(&open->it, item.a)));
        }
        rdb_collection_write_item(payload, &open->it, &item);
    }
    if (context->refusal == NULL) {
        dump_payload_seal(payload, open->home.pace,
                          has_times                       ? DUMP_PAYLOAD_VERSION_OF_FIELD_TIMES
                          : type == COLLECTION_SORTED_SET ? DUMP_PAYLOAD_VERSION_OF_BINARY_SCORES
                                                          : DUMP_PAYLOAD_VERSION_OLDEST);
    }
}

static bool may_dump_more(void *context, uint64_t bytes)
{
    struct dump *dump = context;
    return fits(dump, 0) && items_may_go_on(dump->open->context) &&
           items_may_look_at(dump->open->context, 1) && items_may_read(dump->open->context, bytes);
}

/* The payload counts beside the fields, as it does in RESTORE. */
static void dump_stream(struct dump *dump)
{
    struct open_key *open = dump->open;
    struct byte_buffer *payload = &dump->payload;
    struct stream stream;
    stream_open(&stream, &open->it);
    rdb_stream_write(&(struct rdb_stream_writing){payload, &stream, open->context->log_time_ms,
                                                  map_get_meta(open->context->map)->clock_offset_ms,
                                                  may_dump_more, dump});
    if (may_dump_more(dump, byte_buffer_size(payload))) {
        dump_payload_seal(payload, open->home.pace,
                          stream_uses_tokens(&stream) ? DUMP_PAYLOAD_VERSION_OF_TOKENS
                                                      : DUMP_PAYLOAD_VERSION_OF_REDIS_7);
    }
    stream_close(&stream);
}

static void dump_string(struct command_context *context, const struct map_value *value)
{
    struct open_string open;
    struct byte_buffer head = {0}, tail = {0};
    open_string_begin_found(&open, context, NULL, value);
    if (context->read.stream == NULL &&
        !(items_may_work(context, open.text.size) && request_memory_has(context, open.text.size))) {
        return;
    }
    byte_buffer_append(&head, &(uint8_t){0}, 1); /* its type */
    rdb_length_write(&head, open.text.size);
    uint64_t sum = rdb_checksum(byte_buffer_front(&head), byte_buffer_size(&head));
    reply_bulk_head(context->reply, byte_buffer_size(&head) + open.text.size + DUMP_PAYLOAD_TAIL_BYTES);
    (void)large_reply_add(context, argument_of_buffer(&head));
    FOR_EACH_PART (walk, &open.text, 0, open.text.size) {
        sum = rdb_checksum_add(sum, walk.part.bytes, walk.part.size);
        (void)large_reply_add(context, walk.part);
    }
    dump_payload_end(&tail, sum,
                     context->write.keeps_reply ? DUMP_PAYLOAD_VERSION_OF_REDIS_7
                                                : DUMP_PAYLOAD_VERSION_OLDEST);
    byte_buffer_append(&tail, "\r\n", 2);
    (void)(items_may_work(context, 0) && large_reply_add(context, argument_of_buffer(&tail)));
    byte_buffer_deinit(&head);
    byte_buffer_deinit(&tail);
}

void command_dump(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    if (!key_find(context, key, &value)) {
        reply_null(context->reply);
    } else if (value.type == MAP_VALUE_STRING) {
        dump_string(context, &value);
    } else if (value_type(value.type)->module != NULL) {
        module_dump_reply(context, &value);
    } else if (!map_type_is_collection(value.type)) {
        context->refusal = ERROR_WRONG_TYPE;
    } else {
        struct open_key open;
        struct dump dump = {.open = &open};
        open_key_begin_found(&open, context, key, &value);
        if (value.type == MAP_VALUE_STREAM) {
            dump_stream(&dump);
        } else {
            dump_collection(&dump, &value);
        }
        open_key_end(&open);
        (void)(context->refusal == NULL && large_reply_bulk(context, argument_of_buffer(&dump.payload)));
        byte_buffer_deinit(&dump.payload);
    }
}

/* ---- RESTORE key ttl payload ---- */

struct restore_options {
    bool replaces;
    bool is_absolute;                /* the ttl is a time of the wall clock */
    int64_t idle_seconds, frequency; /* -1: not given */
};

static const char *restore_parse_usage(const struct argument *number, bool is_idle_time,
                                       struct restore_options *options)
{
    int64_t count;
    if (!number_parse_int64(number->bytes, number->size, &count)) {
        return ERROR_NOT_AN_INTEGER;
    }
    *(is_idle_time ? &options->idle_seconds : &options->frequency) = count;
    if (is_idle_time) {
        return count < 0 ? "ERR Invalid IDLETIME value, must be >= 0" : NULL;
    }
    return count < 0 || count > 255 ? "ERR Invalid FREQ value, must be >= 0 and <= 255" : NULL;
}

static const char *restore_parse(const struct argument *arguments, uint32_t count,
                                 struct restore_options *options)
{
    bool has_usage = false;
    *options = (struct restore_options){.idle_seconds = -1, .frequency = -1};
    for (uint32_t i = 4; i < count; i++) {
        const bool is_idle_time = command_word_is(&arguments[i], "idletime");
        if (command_word_is(&arguments[i], "replace")) {
            options->replaces = true;
        } else if (command_word_is(&arguments[i], "absttl")) {
            options->is_absolute = true;
        } else if ((is_idle_time || command_word_is(&arguments[i], "freq")) && i + 1 < count && !has_usage) {
            const char *error = restore_parse_usage(&arguments[++i], is_idle_time, options);
            if (error != NULL) {
                return error;
            }
            has_usage = true;
        } else {
            return ERROR_SYNTAX;
        }
    }
    return NULL;
}

const char *command_check_restore(const struct command *command, const struct argument *arguments,
                                  uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)buffer;
    struct restore_options options;
    return restore_parse(arguments, count, &options);
}

uint64_t command_restore_bytes(const struct argument *arguments, uint32_t count)
{
    (void)count;
    const uint64_t bytes = dump_payload_value_bytes(arguments[3].bytes, arguments[3].size);
    return min_u64(bytes, dump_payload_has_other_type(arguments[3].bytes, arguments[3].size)
                              ? MAP_VALUE_BYTES_MAX
                              : PIECES_BYTES_MAX + 1);
}

static const char BAD_FORMAT[] = "ERR Bad data format";
static const char TOO_LONG[] = "ERR Bad data format: the value is too long";

static const char *restore_error(enum dump_payload_result result)
{
    switch (result) {
    case DUMP_PAYLOAD_OK:
        return NULL;
    case DUMP_PAYLOAD_DAMAGED:
        return "ERR DUMP payload version or checksum are wrong";
    case DUMP_PAYLOAD_OTHER_TYPE:
        return "ERR Bad data format: kvd holds only strings"; /* by older rules */
    case DUMP_PAYLOAD_TOO_LONG:
        return TOO_LONG;
    case DUMP_PAYLOAD_MALFORMED:
        break;
    }
    return BAD_FORMAT;
}

/* 0: the key stays. */
static const char *restore_parse_expiry(const struct command_context *context, bool is_absolute,
                                        uint64_t *expiry_ms)
{
    const struct argument *word = &context->arguments[2];
    int64_t ttl_ms, due_ms;
    if (!number_parse_int64(word->bytes, word->size, &ttl_ms)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (ttl_ms < 0 || __builtin_add_overflow(ttl_ms, (int64_t)context->log_time_ms, &due_ms)) {
        return "ERR Invalid TTL value, must be >= 0";
    }
    *expiry_ms = ttl_ms == 0 ? 0 : is_absolute ? key_expiry_at(context, (uint64_t)ttl_ms) : (uint64_t)due_ms;
    return NULL;
}

static void store_moments(struct open_key *open, const struct rdb_collection *collection)
{
    const uint64_t *moments = (const uint64_t *)(const void *)collection->moments.bytes;
    for (size_t i = 0; moments != NULL && i < collection->list.count; i++) {
        const uint64_t due_ms = key_due_ms(open->context, key_expiry_at(open->context, moments[i]));
        if (moments[i] != 0 && due_ms > key_expired_until_ms(open->context)) {
            field_times_set(&open->it, collection->items[i].a, due_ms);
        } else if (moments[i] != 0) {
            (void)collection_remove(&open->it, collection->items[i].a);
        }
        open_key_maybe_pause(open);
    }
}

/* A stream is not kept in memory. It is read twice: to check it, and to store it. */
struct unpacked {
    struct rdb_collection collection;
    struct rdb_stream_reading stream;
    struct storage_reader reader; /* at the payload's beginning */
};

struct stream_restore {
    struct open_key *open;
    struct stream stream;
};

static bool store_part(void *context, enum rdb_stream_part part, struct rdb_stream_parts *parts)
{
    struct stream_restore *restore = context;
    rdb_stream_store(&restore->stream, part, parts, restore->open->context->log_time_ms);
    open_key_maybe_pause(restore->open);
    return collection_is_usable(&restore->open->it);
}

static void store_stream(struct open_key *open, struct unpacked *value)
{
    const struct map *map = open->context->map;
    struct stream_restore restore = {.open = open};
    struct stream_head *head = &restore.stream.head;
    struct rdb_stream_reading reading = value->stream;
    reading.visit = store_part;
    reading.context = &restore;
    stream_open(&restore.stream, &open->it);
    const enum rdb_collection_result result = rdb_stream_read(&value->reader, &reading);
    assert(result == RDB_COLLECTION_OK || !collection_is_usable(&open->it) || map_task_is_stopped(map));
    if (head->tokens_added_count == 0 &&
        head->token_seconds == cluster_setting(map, CLUSTER_SETTING_TOKEN_SECONDS) &&
        head->tokens_max == cluster_setting(map, CLUSTER_SETTING_TOKENS_MAX)) {
        head->token_seconds = head->tokens_max =
            0; /* Redis 8.6 writes them also for a stream without tokens */
    }
    stream_save_head(&restore.stream);
    stream_close(&restore.stream);
}

static void store_collection(struct command_context *context, struct unpacked *value, uint64_t expiry_ms)
{
    const struct rdb_collection *collection = &value->collection;
    struct open_key open;
    if (expiry_ms > 0 && key_due_ms(context, expiry_ms) <= key_expired_until_ms(context)) {
        (void)key_delete(context, &context->arguments[1]);
        return;
    }
    open_key_begin_new(&open, context, &context->arguments[1], collection->type);
    open.expiry_ms = expiry_ms;
    if (collection->type == COLLECTION_STREAM) {
        store_stream(&open, value);
    } else {
        (void)open_key_fill(&open, collection->items, collection->list.count);
        store_moments(&open, collection);
    }
    open_key_save(&open);
    if (open_key_count(&open) > 0) {
        key_event(context, KEY_EVENTS_GENERIC, "restore", open.key);
    }
    open_key_end(&open);
}

/* An entry that was refused by older rules has to be refused whenever it is applied. What a script does
 * in the draft brings the rules with it. */
static bool has_rules(const struct command_context *context, uint32_t version)
{
    return map_get_meta(context->map)->rules_version >= version || map_draft_is_on(context->map);
}

static enum rdb_collection_result unpack(const struct command_context *context,
                                         const struct rdb_collection_limits *limits, struct unpacked *value)
{
    const struct argument bytes = {context->arguments[3].bytes,
                                   context->arguments[3].size - DUMP_PAYLOAD_TAIL_BYTES};
    struct storage_reader reader = storage_reader_init(bytes.bytes, bytes.size);
    *value = (struct unpacked){
        .stream = {.limits = limits, .clock_offset_ms = map_get_meta(context->map)->clock_offset_ms},
        .reader = reader};
    if (rdb_type_is_rare(bytes.bytes[0])) {
        if (!has_rules(context, COMMAND_RULES_VERSION_OF_IMPORT)) {
            return RDB_COLLECTION_OTHER_TYPE;
        }
        value->collection.version = dump_payload_version(bytes.bytes, context->arguments[3].size);
    }
    if (!rdb_type_is_stream(bytes.bytes[0]) || !has_rules(context, COMMAND_RULES_VERSION_OF_STREAMS)) {
        return rdb_collection_read(bytes, limits, &value->collection);
    }
    value->collection.type = COLLECTION_STREAM;
    const enum rdb_collection_result result = rdb_stream_read(&reader, &value->stream);
    return result == RDB_COLLECTION_OK && !storage_reader_ended_well(&reader) ? RDB_COLLECTION_MALFORMED
                                                                              : result;
}

/* Nobody has tried an uploaded payload on a draft. It goes by the memory of the node that took it. */
static struct rdb_collection_limits find_limits(const struct command_context *context)
{
    enum { BYTES_PER_ITEM = 256, COPIES = 4, FORM_OF_LIST = 1, FORM_OF_HASH = 4 };
    const uint64_t memory =
        context->write.upload != NULL ? context->write.upload->memory_bytes_max : UINT64_MAX;
    const uint8_t form = context->arguments[3].bytes[0];
    const bool is_limited = items_are_limited(context);
    return (struct rdb_collection_limits){
        .items_max = is_limited ? ITEMS_WRITTEN_MAX - context->items.written
                                : min_u64(memory / BYTES_PER_ITEM, INT32_MAX),
        .bytes_max = is_limited ? ITEMS_BYTES_MAX - context->items.bytes : memory / COPIES,
        .element_bytes_max = form == FORM_OF_LIST || form == FORM_OF_HASH
                                 ? value_bytes_max(context)
                                 : min_u64(value_bytes_max(context), REQUEST_WHOLE_BYTES_MAX),
        .hash_seed = map_get_meta(context->map)->hash_seed,
        .pace = map_pace(context->map),
    };
}

static bool has_long_field(const struct rdb_collection *collection)
{
    size_t i = collection->type == COLLECTION_HASH ? collection->list.count : 0;
    while (i > 0 && collection->items[i - 1].a.size <= REQUEST_WHOLE_BYTES_MAX) {
        i--;
    }
    return i > 0;
}

/* NULL, or the error. What was read counts for the limits, also if it is refused. */
static const char *restore_collection(struct command_context *context, uint64_t expiry_ms)
{
    struct rdb_collection_limits limits = find_limits(context);
    const uint64_t bytes_left = limits.bytes_max, memory = request_memory_left(context);
    limits.bytes_max = min_u64(bytes_left, memory);
    limits.items_max = min_u64(limits.items_max, memory / REQUEST_MEMORY_PER_ITEM + 1);
    struct unpacked value;
    const enum rdb_collection_result result = unpack(context, &limits, &value);
    const uint64_t count = value.collection.list.count + value.stream.items_count;
    const uint64_t bytes = value.collection.bytes + value.stream.bytes;
    const char *error = NULL;
    (void)items_may_read(context, bytes);
    (void)items_may_write(context, count);
    const bool lacks_memory = result == RDB_COLLECTION_TOO_MANY_BYTES && memory < bytes_left;
    const bool has_memory = items_may_keep(context, count, lacks_memory ? memory + 1 : bytes);
    switch (result) {
    case RDB_COLLECTION_OK:
        if (has_long_field(&value.collection)) {
            error = TOO_LONG;
        } else if (has_memory) {
            store_collection(context, &value, expiry_ms);
        }
        break;
    case RDB_COLLECTION_OTHER_TYPE:
        error = "ERR Bad data format: kvd does not have this type of value";
        break;
    case RDB_COLLECTION_MALFORMED:
        error = BAD_FORMAT;
        break;
    case RDB_COLLECTION_TOO_MANY_ITEMS:
        error = items_may_write(context, 1) ? TOO_LONG : NULL;
        break;
    case RDB_COLLECTION_TOO_MANY_BYTES:
    case RDB_COLLECTION_ELEMENT_TOO_LONG:
        error = TOO_LONG;
        break;
    }
    rdb_collection_deinit(&value.collection);
    return error;
}

/* NULL, or the error. */
static const char *restore_value(struct command_context *context, uint64_t expiry_ms,
                                 char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct argument *payload = &context->arguments[3];
    struct byte_buffer room = {0};
    struct argument value;
    const enum dump_payload_result result =
        dump_payload_read(*payload, value_bytes_max(context), map_pace(context->map), &room, &value);
    const bool is_uploaded = context->write.upload != NULL && context->write.upload->argument == payload;
    if (result == DUMP_PAYLOAD_OK &&
        string_store(context, NULL, &context->arguments[1], is_uploaded ? payload : &value, expiry_ms)) {
        key_event(context, KEY_EVENTS_GENERIC, "restore", &context->arguments[1]);
    }
    byte_buffer_deinit(&room);
    if (result == DUMP_PAYLOAD_OTHER_TYPE && payload->bytes[0] == RDB_FORM_OF_MODULE &&
        map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_MODULES) {
        return module_dump_restore(context, expiry_ms, buffer);
    }
    return result == DUMP_PAYLOAD_OTHER_TYPE && has_rules(context, COMMAND_RULES_VERSION_OF_COLLECTIONS)
               ? restore_collection(context, expiry_ms)
               : restore_error(result);
}

static void restore_usage(const struct command_context *context, const struct restore_options *options)
{
    struct key_uses *uses = key_uses_of(context->map, context->database);
    if (uses == NULL) {
        return;
    }
    const uint32_t tag = key_uses_tag(context->map, context->database, &context->arguments[1]);
    struct key_use use = key_uses_get(uses, tag);
    if (options->idle_seconds >= 0) {
        use.idle_ms = min_u64((uint64_t)options->idle_seconds, UINT32_MAX) * 1000;
    } else if (options->frequency >= 0) {
        use.frequency = (uint8_t)options->frequency;
    }
    key_uses_set(uses, tag, use);
}

void command_restore(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct restore_options options;
    struct map_value present;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    uint64_t expiry_ms;
    const char *error = restore_parse(context->arguments, context->arguments_count, &options);
    if (error == NULL && !options.replaces && key_find(context, key, &present)) {
        error = "BUSYKEY Target key name already exists.";
    }
    if (error == NULL) {
        error = restore_parse_expiry(context, options.is_absolute, &expiry_ms);
    }
    if (error == NULL) {
        error = restore_value(context, expiry_ms, buffer);
    }
    if (error == TOO_LONG && !command_answers_as_before(context, COMMAND_RULES_VERSION_OF_NEW_ANSWERS)) {
        error = "ERR Bad data format: the value is too long: at most 512 MiB are possible for a string, "
                "64 MiB for a member, and a quarter of request-memory for a collection";
    }
    if (error == NULL) {
        restore_usage(context, &options);
        reply_simple(context->reply, "OK");
    } else {
        reply_error(context->reply, error);
    }
}
