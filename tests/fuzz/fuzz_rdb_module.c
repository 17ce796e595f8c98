/* fuzz_rdb_module.c: any bytes as a JSON document or a Bloom filter in a payload (libFuzzer).
 *
 * The first byte chooses the form and the limit. What is read keeps to that limit, can be skipped, split and
 * hashed, and is written and read again as the same.
 */
#include "rdb_module_type.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool go_on(void *context)
{
    (void)context;
    return true;
}

static void touch_chunk(void *sum, const char *place, struct argument chunk)
{
    *(uint64_t *)sum += strlen(place) + rdb_checksum(chunk.bytes, chunk.size);
}

static void add_only_string(struct byte_buffer *to, struct argument bytes)
{
    rdb_module_write_string_head(to, bytes.size);
    byte_buffer_append(to, bytes.bytes, bytes.size);
    rdb_module_write_end(to);
}

/* Chance finds no filter whose numbers agree. So the bytes are changes to a sound one: a place and a value
 * each. */
static void add_changed_filter(struct byte_buffer *to, struct argument changes)
{
    static const uint64_t HEAD[] = {101, 2, 5, 2};
    for (size_t i = 0; i < sizeof HEAD / sizeof HEAD[0]; i++) {
        rdb_module_write_integer(to, HEAD[i]);
    }
    for (int i = 0; i < 2; i++) {
        rdb_module_write_integer(to, 100);
        rdb_module_write_double(to, 0.005);
        rdb_module_write_integer(to, 8);
        rdb_module_write_double(to, 11.027753418256411);
        rdb_module_write_integer(to, 1152);
        rdb_module_write_integer(to, 0);
        rdb_module_write_string_head(to, 144);
        byte_buffer_append(to, (uint8_t[144]){0}, 144);
        rdb_module_write_integer(to, i == 0 ? 100 : 1);
    }
    rdb_module_write_end(to);
    for (size_t i = 0; i + 1 < changes.size; i += 2) {
        to->bytes[changes.bytes[i]] = changes.bytes[i + 1];
    }
}

static void check_content(enum map_value_type type, struct argument content)
{
    const struct rdb_module_type *module = value_type(type)->module;
    const struct pieces bytes = pieces_of_bytes(content);
    struct byte_buffer written = {0}, doubles = {0};
    struct rdb_module_value again;
    uint64_t sum = module->digest(content, &doubles);
    module->split(content, touch_chunk, &sum);
    if (type == MAP_VALUE_JSON) {
        rdb_module_write_id(&written, value_type(type)->name, module->version);
        add_only_string(&written, content);
    } else {
        rdb_module_write_value(
            type, &(struct rdb_module_writing){.bytes = &bytes, .to = &written, .goes_on = go_on});
    }
    struct storage_reader reader = storage_reader_init(written.bytes, written.end);
    const bool is_read = rdb_module_read_value(&reader, PIECES_BYTES_MAX, &again);
    assert(is_read && storage_reader_ended_well(&reader) &&
           argument_compare(content, argument_of_buffer(&again.content)) == 0);
    byte_buffer_deinit(&again.content);
    byte_buffer_deinit(&written);
    byte_buffer_deinit(&doubles);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    const bool is_filter = (data[0] & 1) != 0, is_raw = (data[0] & 2) != 0;
    const size_t bytes_max = (data[0] & 8) != 0 ? 200 : 1 << 20;
    const struct argument rest = {data + 1, size - 1};
    struct byte_buffer bytes = {0};
    struct rdb_module_value value;
    rdb_module_write_id(&bytes, is_filter ? "MBbloom--" : "ReJSON-RL",
                        is_filter || (data[0] & 4) != 0 ? 4 : 3);
    if (is_raw) {
        byte_buffer_append(&bytes, rest.bytes, rest.size);
    } else {
        (is_filter ? add_changed_filter : add_only_string)(&bytes, rest);
    }
    struct storage_reader reader = storage_reader_init(bytes.bytes, bytes.end), skipper = reader;
    (void)rdb_module_read_id(&skipper);
    const bool is_skipped = rdb_module_skip_fields(&skipper);
    if (rdb_module_read_value(&reader, bytes_max, &value)) {
        assert(is_skipped && skipper.offset == reader.offset &&
               byte_buffer_size(&value.content) <= bytes_max);
        check_content(value.type, argument_of_buffer(&value.content));
    } else {
        assert(value.refusal[0] != '\0' && (size > 1 || data[0] != 1)); /* the unchanged filter is sound */
    }
    byte_buffer_deinit(&value.content);
    byte_buffer_deinit(&bytes);
    return 0;
}
