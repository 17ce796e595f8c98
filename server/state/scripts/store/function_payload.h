/* function_payload.h: the bytes of FUNCTION DUMP and FUNCTION RESTORE, as Redis 7 writes and reads them: so
 * libraries move between it and kvd.
 *
 * For each library the byte 0xf5 and its code as a string; then a version (u16, little-endian) and a
 * checksum.
 */
#ifndef FUNCTION_PAYLOAD_H
#define FUNCTION_PAYLOAD_H

#include "byte_buffer.h"
#include "resp_parser.h"
#include "storage_bytes.h"

#include <stdbool.h>

/* FUNCTION DUMP: each library's code, then the end. */
void function_payload_add(struct byte_buffer *payload, const void *code, size_t size);
void function_payload_end(struct byte_buffer *payload);

/* FUNCTION RESTORE. False: the checksum is wrong. Else the reader goes from library to library. */
bool function_payload_open(const struct argument *payload, struct storage_reader *reader);
/* Puts the next library's code into `code`. NULL, or why it cannot. Not behind the last one. */
const char *function_payload_next(struct storage_reader *reader, struct byte_buffer *code);

#endif
