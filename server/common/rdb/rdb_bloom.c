/* rdb_bloom.c: the type of Bloom filters, and its form in RedisBloom's files and payloads. Its fields:
 *
 *   items | sub-filters | options | expansion
 *   for each sub-filter: capacity | error | hashes | bits per item | bits | power | bitmap | items
 */
#include "bloom_filter.h"
#include "minimum.h"
#include "murmur_hash.h"
#include "number_parse.h"
#include "rdb_module_type.h"

static uint32_t read_at_most(struct storage_reader *reader, uint32_t most)
{
    const uint64_t number = rdb_module_read_integer(reader);
    reader->failed |= number > most;
    return reader->failed ? 0 : (uint32_t)number;
}

static const char *read_part(struct storage_reader *reader, size_t bytes_max, struct bloom_filter *filter,
                             struct byte_buffer *content)
{
    struct bloom_part part = {.capacity = rdb_module_read_integer(reader)};
    part.error = rdb_module_read_double(reader);
    part.hashes = read_at_most(reader, UINT32_MAX);
    part.bits_per_item = rdb_module_read_double(reader);
    part.bits = rdb_module_read_integer(reader);
    part.power = (uint8_t)read_at_most(reader, UINT8_MAX);
    const char *refusal = rdb_module_read_string(reader, bytes_max, content);
    part.bytes = byte_buffer_size(content) - bloom_filter_bitmap_bytes(filter);
    part.items = rdb_module_read_integer(reader);
    bloom_filter_add_part(filter, part);
    return refusal;
}

static const char *read_filter(struct storage_reader *reader, unsigned version, size_t bytes_max,
                               struct byte_buffer *content)
{
    static const char *const REFUSALS[] = {
        [BLOOM_MALFORMED] = RDB_MODULE_MALFORMED,
        [BLOOM_TOO_LARGE] = "is too large a filter: " BLOOM_LIMITS,
        [BLOOM_TOO_OLD] = "is a filter with the 32-bit hash of RedisBloom 1",
    };
    struct bloom_filter filter = {.items = rdb_module_read_integer(reader)};
    const uint32_t count = read_at_most(reader, BLOOM_PARTS_MAX);
    const char *refusal = NULL;
    (void)version;
    filter.options = read_at_most(reader, UINT32_MAX);
    filter.expansion = read_at_most(reader, UINT32_MAX);
    while (filter.count < count && refusal == NULL) {
        refusal = read_part(reader, bytes_max, &filter, content);
    }
    if (refusal == NULL) {
        refusal = reader->failed                           ? RDB_MODULE_MALFORMED
                  : bloom_filter_size(&filter) > bytes_max ? RDB_MODULE_TOO_LONG
                                                           : REFUSALS[bloom_filter_check(&filter)];
    }
    if (refusal == NULL) {
        bloom_filter_write_tail(&filter, 0, content);
    }
    bloom_filter_deinit(&filter);
    return refusal;
}

static void write_filter(const struct rdb_module_writing *writing)
{
    struct byte_buffer *to = writing->to;
    struct bloom_filter filter = {0};
    const uint32_t count = bloom_filter_load(&filter, writing->bytes) ? filter.count : 0;
    rdb_module_write_integer(to, filter.items);
    rdb_module_write_integer(to, count);
    rdb_module_write_integer(to, filter.options);
    rdb_module_write_integer(to, filter.expansion);
    for (uint32_t i = 0; i < count && writing->goes_on(writing->context); i++) {
        const struct bloom_part *part = &filter.parts[i];
        rdb_module_write_integer(to, part->capacity);
        rdb_module_write_double(to, part->error);
        rdb_module_write_integer(to, part->hashes);
        rdb_module_write_double(to, part->bits_per_item);
        rdb_module_write_integer(to, part->bits);
        rdb_module_write_integer(to, part->power);
        rdb_module_write_range(writing, part->at, part->bytes);
        rdb_module_write_integer(to, part->items);
    }
    bloom_filter_deinit(&filter);
}

static struct bloom_filter filter_of(struct argument content)
{
    const struct pieces bytes = pieces_of_bytes(content);
    struct bloom_filter filter = {0};
    const bool is_sound = bloom_filter_load(&filter, &bytes);
    assert(is_sound);
    return filter;
}

/* The head creates an empty filter, so chunks of zeros are left out. */
static void split_filter(struct argument content, rdb_chunk_visit *visit, void *context)
{
    enum { CHUNK_BYTES = 256 * 1024 };
    struct bloom_filter filter = filter_of(content);
    struct byte_buffer head = {0};
    bloom_filter_write_head(&filter, &head);
    visit(context, "1", argument_of_buffer(&head));
    for (uint64_t at = 0, size; (size = min_u64(bloom_filter_rest_of_part(&filter, at), CHUNK_BYTES)) > 0;
         at += size) {
        const uint8_t *bytes = content.bytes + at;
        char cursor[NUMBER_TEXT_BYTES_MAX + 1];
        if (bytes[0] != 0 || memcmp(bytes, bytes + 1, size - 1) != 0) {
            cursor[number_write_uint64(cursor, 1 + at + size)] = '\0';
            visit(context, cursor, (struct argument){bytes, size});
        }
    }
    byte_buffer_deinit(&head);
    bloom_filter_deinit(&filter);
}

static uint64_t digest_filter(struct argument content, struct byte_buffer *doubles)
{
    struct bloom_filter filter = filter_of(content);
    struct byte_buffer head = {0};
    for (uint32_t i = 0; i < filter.count; i++) {
        byte_buffer_append(doubles, &filter.parts[i].bits_per_item, sizeof(double));
        filter.parts[i].bits_per_item = 0;
    }
    bloom_filter_write_head(&filter, &head);
    const uint64_t hash =
        murmur_hash(content.bytes, bloom_filter_bitmap_bytes(&filter), murmur_hash(head.bytes, head.end, 0));
    byte_buffer_deinit(&head);
    bloom_filter_deinit(&filter);
    return hash;
}

static const struct rdb_module_type FUNCTIONS = {.version = 4,
                                                 .version_max = 4,
                                                 .read = read_filter,
                                                 .write = write_filter,
                                                 .split = split_filter,
                                                 .digest = digest_filter};

const struct value_type BLOOM_TYPE = {.name = "MBbloom--",
                                      .length_command = "BF.CARD",
                                      .unit = "item",
                                      .add_command = "BF.LOADCHUNK",
                                      .module = &FUNCTIONS};
