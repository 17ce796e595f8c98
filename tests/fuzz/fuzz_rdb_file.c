/* fuzz_rdb_file.c: any bytes as the records of an RDB file (libFuzzer). Each record moves the reader on, and
 * each element can be read to its end. */
#include "rdb_file.h"
#include "rdb_string.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void touch(void *context, const struct rdb_element *element)
{
    const bool is_entry = element->type == MAP_VALUE_STREAM && element->part == RDB_STREAM_ENTRY;
    const struct argument a = is_entry ? element->stream->entry.fields : element->item.a;
    *(uint64_t *)context +=
        rdb_checksum(a.bytes, a.size) + rdb_checksum(element->item.b.bytes, element->item.b.size);
    assert(element->type != MAP_VALUE_SORTED_SET || element->item.b.size == SCORE_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rdb_file file = {
        .reader = storage_reader_init(data, size), .version = 12, .is_of_valkey = size % 4 == 0};
    uint64_t sum = 0;
    (void)rdb_file_open(&(struct rdb_file){0}, (struct argument){data, size});
    for (bool goes_on = true; goes_on;) {
        const size_t before = file.reader.offset;
        const enum rdb_record record = rdb_file_next(&file);
        goes_on = record < RDB_RECORD_END &&
                  (record != RDB_RECORD_KEY ||
                   rdb_value_read(&file.reader, file.form, touch, &sum) != RDB_VALUE_MALFORMED);
        sum += rdb_checksum(file.text.bytes, file.text.size);
        assert(file.reader.offset <= size && (!goes_on || file.reader.offset > before));
    }
    rdb_file_close(&file);
    return 0;
}
