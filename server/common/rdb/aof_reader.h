/* aof_reader.h: reads the commands of an append-only file, or those that a primary sends its replicas. Pure.
 *
 * It is stricter than a server is with clients: only arrays count, and each argument ends with CRLF.
 */
#ifndef AOF_READER_H
#define AOF_READER_H

#include "resp_parser.h"

enum aof_result {
    AOF_COMMAND, /* parser->arguments; there are none in a comment or an empty line */
    AOF_NEEDS_MORE,
    AOF_MALFORMED,
};

/* Release it with resp_parser_deinit(). */
void aof_reader_init(struct resp_parser *parser);
/* `bytes` begin with the command. *size is set to its size. */
enum aof_result aof_reader_next(struct resp_parser *parser, struct argument bytes, size_t *size);

#endif
