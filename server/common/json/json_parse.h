/* json_parse.h: checks JSON text (RFC 8259, in UTF-8), and makes it *compact*.
 *
 * Compact text has no blanks, one spelling for each string (json_string.h), and no equal names in an object:
 * the last value stands in the first place. Numbers keep their spelling. It is never longer than its source.
 * All other files of this folder rely on that form.
 */
#ifndef JSON_PARSE_H
#define JSON_PARSE_H

#include "byte_buffer.h"
#include "json_work.h"
#include "resp_parser.h"

/* Beside its source, parsing takes at most so much memory for each byte. */
enum { JSON_PARSE_MEMORY_PER_BYTE = 8 };

/* Appends the compact text. *depth becomes its levels, if those are more; 0 for a scalar. It may be NULL.
 * False: see work->error. */
bool json_parse(struct json_work *work, struct argument text, struct byte_buffer *to, uint32_t *depth);

#endif
