/* rdb_value.c: see rdb_value.h. */
#include "rdb_value.h"

#include "dump_payload.h"
#include "rdb_string.h"

enum { FORM_OF_STRING = 0 };

static const struct rdb_collection_limits NO_LIMITS = {UINT64_MAX, UINT64_MAX, SIZE_MAX / 2, 0, NULL};

struct visitor {
    rdb_element_visit *visit;
    void *context;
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

static bool on_stream_part(void *visitor, enum rdb_stream_part part, struct rdb_stream_parts *parts)
{
    tell(visitor, &(struct rdb_element){.type = MAP_VALUE_STREAM, .part = part, .stream = parts});
    return true;
}

static void on_slice(void *visitor, struct argument slice, uint64_t offset, uint64_t string_bytes)
{
    tell(visitor,
         &(struct rdb_element){
             .type = MAP_VALUE_STRING, .item.a = slice, .offset = offset, .string_bytes = string_bytes});
}

/* The module's number, and then values that each have their kind before them. */
static bool skip_module(struct storage_reader *reader)
{
    enum { END, SIGNED, UNSIGNED, FLOAT, DOUBLE, STRING };
    uint64_t number, kind;
    bool is_well = rdb_length_read(reader, &number);
    while (is_well && rdb_length_read(reader, &kind)) {
        if (kind == END) {
            return true;
        }
        if (kind == FLOAT || kind == DOUBLE) {
            is_well = storage_read_bytes(reader, kind == FLOAT ? sizeof(float) : sizeof(double)) != NULL;
        } else {
            is_well = kind == STRING ? rdb_string_read_slices(reader, on_slice, &(struct visitor){0})
                                     : kind <= UNSIGNED && rdb_length_read(reader, &number);
        }
    }
    return false;
}

static bool is_stream(unsigned form)
{
    return form <= UINT8_MAX && rdb_type_is_stream((uint8_t)form);
}

bool rdb_value_is_known(unsigned form)
{
    return form == FORM_OF_STRING || form == RDB_FORM_OF_MODULE || is_stream(form) ||
           rdb_form_is_collection(form);
}

enum rdb_value_result rdb_value_read(struct storage_reader *reader, unsigned form, rdb_element_visit *visit,
                                     void *context)
{
    struct visitor visitor = {visit, context};
    struct rdb_stream_reading stream = {.limits = &NO_LIMITS, .visit = on_stream_part, .context = &visitor};
    if (form == FORM_OF_STRING) {
        return rdb_string_read_slices(reader, on_slice, &visitor) ? RDB_VALUE_OK : RDB_VALUE_MALFORMED;
    }
    if (form == RDB_FORM_OF_MODULE) {
        return skip_module(reader) ? RDB_VALUE_OF_MODULE : RDB_VALUE_MALFORMED;
    }
    if (!rdb_value_is_known(form)) {
        return RDB_VALUE_UNKNOWN_TYPE;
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
