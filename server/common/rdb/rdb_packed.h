/* rdb_packed.h: the forms in which Redis packs small collections into one string. Pure. The bytes come from
 * outside: nothing in them is trusted.
 *
 *   intset    u32 bytes of each number | u32 how many | the numbers, rising
 *   ziplist   u32 all bytes | u32 where the last entry is | u16 entries | entries | 255
 *             an entry: size of the one before | form | value
 *   listpack  u32 all bytes | u16 entries | entries | 255
 *             an entry: form | value | size of these two, to be read backwards
 *   zipmap    u8 pairs (254: that or more) | pairs | 255
 *             a pair: length, field | length, u8 unused bytes, value, these bytes
 *
 * Numbers are little-endian, but for the lengths of a ziplist's strings. 65535 entries means: that or more.
 */
#ifndef RDB_PACKED_H
#define RDB_PACKED_H

#include "byte_buffer.h"
#include "number_parse.h"
#include "resp_parser.h"
#include "storage_bytes.h"

enum rdb_packing { RDB_INTSET, RDB_ZIPLIST, RDB_LISTPACK, RDB_ZIPMAP };

struct rdb_packed {
    enum rdb_packing packing;
    struct storage_reader reader;
    uint64_t entries_told, entries_read;
    size_t last_told, last_at; /* ziplist: where the last entry begins */
    size_t width;              /* intset: of its numbers */
    int64_t number;            /* the last one */
    char text[NUMBER_TEXT_BYTES_MAX];
};

/* The bytes are borrowed. */
void rdb_packed_begin(struct rdb_packed *packed, enum rdb_packing packing, struct argument bytes);
/* A number becomes its digits. *entry lives until the next call. False: the end, or it is malformed. */
bool rdb_packed_next(struct rdb_packed *packed, struct argument *entry);
/* After the last entry: all of it was well-formed. */
bool rdb_packed_ended_well(const struct rdb_packed *packed);

/* A listpack that is being written; {0} at first. It stays below 4 GiB. */
struct rdb_listpack {
    struct byte_buffer entries;
    uint64_t count;
};

void rdb_listpack_add_string(struct rdb_listpack *pack, struct argument text);
/* Its highest bit is the sign. */
void rdb_listpack_add_number(struct rdb_listpack *pack, uint64_t number);
/* Writes it as a string (rdb_string.h), and releases it. */
void rdb_listpack_end(struct rdb_listpack *pack, struct byte_buffer *to);

#endif
