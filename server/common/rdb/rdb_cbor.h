/* rdb_cbor.h: turns the CBOR (RFC 8949) in which Redis 8.8 saves a JSON document into text. Pure.
 *
 * It takes what Redis writes: definite lengths, and the little-endian typed arrays of RFC 8746. Short floats
 * become doubles of exactly their value. An object in the text may have a name twice.
 */
#ifndef RDB_CBOR_H
#define RDB_CBOR_H

#include "byte_buffer.h"
#include "json_work.h"
#include "resp_parser.h"

/* False: see work->error. Text of over `bytes_max` gives JSON_ERROR_MEMORY. */
bool rdb_cbor_to_text(struct json_work *work, struct argument bytes, size_t bytes_max,
                      struct byte_buffer *to);

#endif
