/* dump_payload.h: a value as DUMP returns it and RESTORE takes it: the bytes that Redis gives it in an RDB
 * file, the version of that format, and a checksum. Pure: it knows no map and no client.
 *
 *   u8 type | rdb_string.h, rdb_collection.h, rdb_stream.h or rdb_module.h | u16 version | u64 CRC-64
 *
 * The checksum covers all before it. Version and checksum are little-endian.
 */
#ifndef DUMP_PAYLOAD_H
#define DUMP_PAYLOAD_H

#include "byte_buffer.h"
#include "pace.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* How much longer than its string a payload is at most; beyond 4 GiB it would be more. */
enum { DUMP_PAYLOAD_TAIL_BYTES = 2 + 8, DUMP_PAYLOAD_FRAME_BYTES = 1 + 5 + DUMP_PAYLOAD_TAIL_BYTES };

/* Strings have had the same form ever since DUMP was new. A Redis refuses versions that are newer than its
 * own. */
enum dump_payload_version {
    DUMP_PAYLOAD_VERSION_OLDEST = 6,           /* of Redis 2.6 */
    DUMP_PAYLOAD_VERSION_OF_BINARY_SCORES = 8, /* of Redis 4.0 */
    DUMP_PAYLOAD_VERSION_OF_MODULES = 9,       /* of Redis 5.0 */
    DUMP_PAYLOAD_VERSION_OF_REDIS_7 = 10,
    DUMP_PAYLOAD_VERSION_OF_FIELD_TIMES = 12, /* of Redis 7.4 */
    DUMP_PAYLOAD_VERSION_OF_TOKENS = 13,      /* of Redis 8.6 */
};

/* Adds the tail. `sum`: rdb_checksum() of the type and the value. */
void dump_payload_end(struct byte_buffer *to, uint64_t sum, enum dump_payload_version version);
/* The same if these are all that the buffer has. */
void dump_payload_seal(struct byte_buffer *to, const struct pace *pace, enum dump_payload_version version);

enum dump_payload_result {
    DUMP_PAYLOAD_OK,
    DUMP_PAYLOAD_DAMAGED,    /* the checksum is wrong */
    DUMP_PAYLOAD_OTHER_TYPE, /* whole, and no string */
    DUMP_PAYLOAD_MALFORMED,
    DUMP_PAYLOAD_TOO_LONG, /* the value has more than `bytes_max` */
};

/* *value is in the payload, or in `room`. */
enum dump_payload_result dump_payload_read(struct argument payload, size_t bytes_max, const struct pace *pace,
                                           struct byte_buffer *room, struct argument *value)
    __attribute__((warn_unused_result));

/* Its checksum is right. */
bool dump_payload_is_whole(const uint8_t *payload, size_t size);
/* Of a whole one. */
unsigned dump_payload_version(const uint8_t *payload, size_t size);
/* It begins with a number that Redis has, or will have, for a type other than strings. */
bool dump_payload_has_other_type(const uint8_t *payload, size_t size);
/* How long the value would be, for a payload that may be damaged; 0: unknown. A collection counts as long as
 * its payload. */
uint64_t dump_payload_value_bytes(const uint8_t *payload, size_t size);

/* The bytes of a long string that is not compressed; else none. The checksum is not looked at. */
struct argument dump_payload_plain_string(struct argument payload);

#endif
