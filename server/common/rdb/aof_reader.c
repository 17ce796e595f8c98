/* aof_reader.c: see aof_reader.h. */
#include "aof_reader.h"

void aof_reader_init(struct resp_parser *parser)
{
    resp_parser_init(parser, &(struct resp_limits){.inline_bytes_max = 64,
                                                   .arguments_max = INT32_MAX,
                                                   .bulk_bytes_max = RESP_BULK_BYTES_ANNOUNCED_MAX,
                                                   .request_bytes_max = SIZE_MAX / 2});
}

enum aof_result aof_reader_next(struct resp_parser *parser, struct argument bytes, size_t *size)
{
    *size = 0;
    if (bytes.size == 0) {
        return AOF_NEEDS_MORE;
    }
    if (bytes.bytes[0] == '#' || bytes.bytes[0] == '\n') {
        const uint8_t *end = memchr(bytes.bytes, '\n', bytes.size);
        parser->arguments_count = 0;
        *size = end == NULL ? 0 : (size_t)(end + 1 - bytes.bytes);
        return end == NULL ? AOF_NEEDS_MORE : AOF_COMMAND;
    }
    const enum resp_parser_result result =
        bytes.bytes[0] == '*' ? resp_parser_feed(parser, bytes.bytes, bytes.size, size) : RESP_PARSER_ERROR;
    if (result != RESP_PARSER_REQUEST) {
        return result == RESP_PARSER_NEED_MORE ? AOF_NEEDS_MORE : AOF_MALFORMED;
    }
    for (uint32_t i = 0; i < parser->arguments_count; i++) {
        if (memcmp(parser->arguments[i].bytes + parser->arguments[i].size, "\r\n", 2) != 0) {
            return AOF_MALFORMED;
        }
    }
    return parser->arguments_count > 0 ? AOF_COMMAND : AOF_MALFORMED;
}
