/* rdb_value.c: see rdb_value.h. */
#include "rdb_value.h"

#include "dump_payload.h"
#include "rdb_string.h"

enum { FORM_OF_STRING = 0, FORM_OF_ARRAY = 28 };

static const struct rdb_collection_limits NO_LIMITS = {UINT64_MAX, UINT64_MAX, SIZE_MAX / 2, 0, NULL};

struct visitor {
    rdb_element_visit *visit;
    void *context;
    struct rdb_tokens tokens;
};

static void tell(const struct visitor *visitor, const struct rdb_element *element)
{
    if (visitor->visit != NULL) {
        visitor->visit(visitor->context, element);
    }
}

static void on_item(void *visitor, enum collection_type type, const struct item *item, uint64_t moment_ms)
{
    tell(visitor,
         &(struct rdb_element){.type = (enum map_value_type)type, .item = *item, .moment_ms = moment_ms});
}

static bool on_stream_part(void *context, enum rdb_stream_part part, struct rdb_stream_parts *parts)
{
    const struct visitor *visitor = context;
    tell(visitor, &(struct rdb_element){
                      .type = MAP_VALUE_STREAM, .part = part, .stream = parts, .tokens = visitor->tokens});
    return true;
}

static bool count_token(void *context, enum rdb_stream_part part, struct rdb_stream_parts *parts)
{
    struct rdb_tokens *tokens = context;
    if (part == RDB_STREAM_TOKEN) {
        tokens->count++;
        tokens->bytes += parts->token.producer.size + parts->token.name.size;
        tokens->may_be_of_content |= parts->token.name.size == STREAM_CONTENT_TOKEN_BYTES;
    }
    return true;
}

static struct rdb_tokens look_ahead_for_tokens(struct storage_reader reader, uint8_t type)
{
    struct rdb_tokens tokens = {0};
    struct rdb_stream_reading reading = {.limits = &NO_LIMITS, .visit = count_token, .context = &tokens};
    if (rdb_stream_read_value(&reader, type, &reading) == RDB_COLLECTION_OK) {
        tokens.encoded =
            (struct argument){reader.bytes + reading.tokens_at, reader.offset - reading.tokens_at};
    }
    return tokens;
}

static void on_slice(void *visitor, struct argument slice, uint64_t offset, uint64_t string_bytes)
{
    tell(visitor,
         &(struct rdb_element){
             .type = MAP_VALUE_STRING, .item.a = slice, .offset = offset, .string_bytes = string_bytes});
}

/* A value that kvd cannot read is no damage, as long as it can be skipped. */
static bool read_module(struct storage_reader *reader, const struct visitor *visitor)
{
    const size_t begin = reader->offset;
    struct rdb_module_value value;
    (void)rdb_module_read_id(reader);
    if (rdb_module_skip_fields(reader) && visitor->visit != NULL) {
        struct storage_reader fields = storage_reader_init(reader->bytes + begin, reader->offset - begin);
        const bool is_read = rdb_module_read_value(&fields, PIECES_BYTES_MAX, &value);
        tell(visitor, &(struct rdb_element){.type = value.type,
                                            .item.a = is_read ? argument_of_buffer(&value.content)
                                                              : (struct argument){0},
                                            .encoded = {fields.bytes, fields.size},
                                            .refusal = is_read ? NULL : value.refusal});
        byte_buffer_deinit(&value.content);
    }
    return !reader->failed;
}

static bool skip_array_element(struct storage_reader *reader)
{
    enum { LONG_STRING, INTEGER, DOUBLE, SHORT_STRING };
    uint64_t index, kind;
    if (!rdb_length_read(reader, &index) || !rdb_length_read(reader, &kind)) {
        return false;
    }
    return kind == INTEGER || kind == DOUBLE
               ? storage_read_bytes(reader, sizeof(uint64_t)) != NULL
               : (kind == LONG_STRING || kind == SHORT_STRING) && rdb_string_skip(reader);
}

/* kvd has no arrays, so it only finds the end of one. Redis 8.8 writes the number of elements, then 0, or 1
 * and the index of the last insertion. Each element is an index, a kind and a value. */
static bool read_array(struct storage_reader *reader, const struct visitor *visitor)
{
    struct rdb_module_value value;
    uint64_t left, has_index;
    if (!rdb_length_read(reader, &left) || !rdb_length_read(reader, &has_index) || has_index > 1 ||
        (has_index == 1 && !rdb_length_read(reader, &(uint64_t){0}))) {
        return false;
    }
    for (; left > 0; left--) {
        if (!skip_array_element(reader)) {
            return false;
        }
    }
    rdb_module_refuse_type(&value, "array");
    tell(visitor, &(struct rdb_element){.type = value.type, .refusal = value.refusal});
    return true;
}

static bool is_stream(unsigned form)
{
    return form <= UINT8_MAX && rdb_type_is_stream((uint8_t)form);
}

bool rdb_value_is_known(unsigned form)
{
    return form == FORM_OF_STRING || form == RDB_FORM_OF_MODULE || form == FORM_OF_ARRAY || is_stream(form) ||
           rdb_form_is_collection(form);
}

enum rdb_value_result rdb_value_read(struct storage_reader *reader, unsigned form, rdb_element_visit *visit,
                                     void *context)
{
    struct visitor visitor = {.visit = visit, .context = context};
    struct rdb_stream_reading stream = {.limits = &NO_LIMITS, .visit = on_stream_part, .context = &visitor};
    if (form == FORM_OF_STRING) {
        return rdb_string_read_slices(reader, on_slice, &visitor) ? RDB_VALUE_OK : RDB_VALUE_MALFORMED;
    }
    if (form == RDB_FORM_OF_MODULE) {
        return read_module(reader, &visitor) ? RDB_VALUE_OK : RDB_VALUE_MALFORMED;
    }
    if (form == FORM_OF_ARRAY) {
        return read_array(reader, &visitor) ? RDB_VALUE_OK : RDB_VALUE_MALFORMED;
    }
    if (!rdb_value_is_known(form)) {
        return RDB_VALUE_UNKNOWN_TYPE;
    }
    if (is_stream(form) && form >= RDB_STREAM_WITH_TOKENS && visit != NULL) {
        visitor.tokens = look_ahead_for_tokens(*reader, (uint8_t)form);
    }
    const enum rdb_collection_result result =
        is_stream(form) ? rdb_stream_read_value(reader, (uint8_t)form, &stream)
                        : rdb_collection_walk(reader, form, &NO_LIMITS, on_item, &visitor);
    return result == RDB_COLLECTION_OK ? RDB_VALUE_OK : RDB_VALUE_MALFORMED;
}

enum rdb_value_result rdb_value_read_payload(struct argument payload, rdb_element_visit *visit, void *context)
{
    if (!dump_payload_is_whole(payload.bytes, payload.size)) {
        return RDB_VALUE_MALFORMED;
    }
    struct storage_reader reader =
        storage_reader_init(payload.bytes + 1, payload.size - 1 - DUMP_PAYLOAD_TAIL_BYTES);
    const unsigned form = rdb_form_of(payload.bytes[0], dump_payload_version(payload.bytes, payload.size));
    const enum rdb_value_result result = rdb_value_read(&reader, form, visit, context);
    return result == RDB_VALUE_OK && !storage_reader_ended_well(&reader) ? RDB_VALUE_MALFORMED : result;
}

void rdb_value_write_tokens(const struct rdb_tokens *tokens, struct byte_buffer *to)
{
    /* Ten zeros: no nodes, no length, three IDs of 0-0, no entries added, and no groups. */
    static const uint8_t EMPTY[1 + 10] = {RDB_STREAM_WITH_TOKENS};
    byte_buffer_append(to, EMPTY, sizeof EMPTY);
    byte_buffer_append(to, tokens->encoded.bytes, tokens->encoded.size);
    dump_payload_seal(to, NULL, DUMP_PAYLOAD_VERSION_OF_TOKENS);
}

void rdb_value_write_without_tokens(struct argument payload, struct byte_buffer *to)
{
    struct storage_reader reader = storage_reader_init(payload.bytes, payload.size - DUMP_PAYLOAD_TAIL_BYTES);
    struct rdb_stream_reading reading = {.limits = &NO_LIMITS, .as_type_19 = to};
    byte_buffer_append(to, &(uint8_t){RDB_STREAM_WITH_COUNTS}, 1);
    const enum rdb_collection_result result = rdb_stream_read(&reader, &reading);
    assert(result == RDB_COLLECTION_OK && payload.bytes[0] == RDB_STREAM_WITH_TOKENS);
    dump_payload_seal(to, NULL, DUMP_PAYLOAD_VERSION_OF_REDIS_7);
}
