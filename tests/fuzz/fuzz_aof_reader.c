/* fuzz_aof_reader.c: any bytes as an append-only file, and as a primary's stream that arrives in pieces
 * (libFuzzer). Both give the same commands. */
#include "aof_reader.h"
#include "minimum.h"
#include "rdb_string.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint64_t read_all(struct argument bytes, size_t piece)
{
    struct resp_parser parser;
    enum aof_result result = AOF_NEEDS_MORE;
    uint64_t sum = 0;
    size_t at = 0, used;
    aof_reader_init(&parser);
    for (size_t end = 0; end < bytes.size && result == AOF_NEEDS_MORE;) {
        end = min_u64(end + piece, bytes.size);
        while ((result = aof_reader_next(&parser, (struct argument){bytes.bytes + at, end - at}, &used)) ==
               AOF_COMMAND) {
            assert(used > 0 && used <= end - at);
            at += used;
            for (uint32_t i = 0; i < parser.arguments_count; i++) {
                sum = rdb_checksum_add(sum + 1, parser.arguments[i].bytes, parser.arguments[i].size);
            }
        }
    }
    resp_parser_deinit(&parser);
    return sum + at;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct argument bytes = {data, size};
    const uint64_t whole = read_all(bytes, size), in_pieces = read_all(bytes, 1 + size % 7);
    assert(whole == in_pieces);
    return 0;
}
