/* rdb_string.h: a string and the checksum as Redis writes them into an RDB file. The payloads of DUMP and of
 * FUNCTION DUMP have both. Pure: it knows no map and no client.
 *
 * A string is a length and its bytes. The length has 1, 2, 5 or 9 bytes, big-endian, and the two highest bits
 * of the first one say which. If both are set, a number or compressed bytes follow instead. All forms are
 * read here; kvd writes only the plain one.
 */
#ifndef RDB_STRING_H
#define RDB_STRING_H

#include "byte_buffer.h"
#include "resp_parser.h"
#include "storage_bytes.h"

enum rdb_string_result {
    RDB_STRING_OK,
    RDB_STRING_MALFORMED,
    RDB_STRING_TOO_LONG, /* it has more than `bytes_max` */
};

/* The string that comes next is added to the end of `value`, if the result is RDB_STRING_OK. */
enum rdb_string_result rdb_string_read(struct storage_reader *reader, size_t bytes_max,
                                       struct byte_buffer *value) __attribute__((warn_unused_result));
/* The same without a limit. A plain string is not copied; another one replaces what is in `room`. False: it
 * is malformed, and *value is empty. */
bool rdb_string_view(struct storage_reader *reader, struct byte_buffer *room, struct argument *value);
/* In slices, so that a compressed one needs little memory. All but the last are full, and an empty string has
 * one. False: it is malformed, which may show after some slices. */
enum { RDB_STRING_SLICE_BYTES = 8 << 20 };
typedef void rdb_slice_visit(void *context, struct argument slice, uint64_t offset, uint64_t string_bytes);
bool rdb_string_read_slices(struct storage_reader *reader, rdb_slice_visit *visit, void *context);
/* False: it is malformed. Compressed bytes are not looked at. */
bool rdb_string_skip(struct storage_reader *reader);
/* How long the string that comes next says it is; 0: unknown. */
uint64_t rdb_string_bytes(struct storage_reader reader);
void rdb_string_write(struct byte_buffer *to, const uint8_t *bytes, size_t size);

/* A length alone. False: something else comes next. */
bool rdb_length_read(struct storage_reader *reader, uint64_t *length) __attribute__((warn_unused_result));
void rdb_length_write(struct byte_buffer *to, uint64_t length);

/* CRC-64 with the polynomial of Jones, reflected, from 0. */
uint64_t rdb_checksum(const uint8_t *bytes, size_t size);
/* From the sum of the bytes before these. */
uint64_t rdb_checksum_add(uint64_t sum, const uint8_t *bytes, size_t size);

#endif
