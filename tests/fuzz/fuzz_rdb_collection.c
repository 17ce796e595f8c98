/* fuzz_rdb_collection.c: any bytes as the type and the value of a collection (libFuzzer).
 *
 * Nobody reads or writes beyond an end, the limits hold, and what is read is written and read again as the
 * same.
 *
 * Build and run: make fuzz-programs V=fuzz, build-fuzz/fuzz/fuzz_rdb_collection
 */
#include "rdb_collection.h"
#include "rdb_string.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct rdb_collection_limits LIMITS = {
    .items_max = 1000, .bytes_max = 100000, .element_bytes_max = 10000, .hash_seed = 1};

static void check(bool holds)
{
    if (!holds) {
        abort();
    }
}

static void travel(const struct rdb_collection *read)
{
    struct byte_buffer plain = {0};
    struct rdb_collection again = {0};
    struct rdb_collection_limits limits = LIMITS;
    limits.bytes_max = UINT32_MAX; /* numbers have become digits */
    rdb_collection_write_head(&plain, read->type, read->list.count);
    for (size_t i = 0; i < read->list.count; i++) {
        rdb_collection_write_item(&plain, &(struct collection){.type = read->type}, &read->items[i]);
    }
    check(rdb_collection_read((struct argument){plain.bytes, plain.end}, &limits, &again) ==
          RDB_COLLECTION_OK);
    check(again.type == read->type && again.list.count == read->list.count);
    for (size_t i = 0; i < read->list.count; i++) {
        check(argument_compare(again.items[i].a, read->items[i].a) == 0);
        check(argument_compare(again.items[i].b, read->items[i].b) == 0);
    }
    rdb_collection_deinit(&again);
    byte_buffer_deinit(&plain);
}

static void try_value(const uint8_t *bytes, size_t size)
{
    struct rdb_collection read = {0};
    if (rdb_collection_read((struct argument){bytes, size}, &LIMITS, &read) == RDB_COLLECTION_OK) {
        travel(&read);
    }
    check(read.list.count <= LIMITS.items_max && read.bytes <= LIMITS.bytes_max);
    rdb_collection_deinit(&read);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct byte_buffer packed = {0};
    uint8_t length[4];
    if (size == 0) {
        return 0;
    }
    try_value(data, size);
    /* Again as a ziplist or listpack whose two lengths are right, which chance seldom finds. */
    storage_put_u32(length, (uint32_t)size + 4);
    byte_buffer_append(&packed, data, 1);
    rdb_length_write(&packed, size + 4);
    byte_buffer_append(&packed, length, sizeof length);
    byte_buffer_append(&packed, data + 1, size - 1);
    byte_buffer_append(&packed, "\xff", 1);
    try_value(packed.bytes, packed.end);
    byte_buffer_deinit(&packed);
    return 0;
}
