/* map_record.h: the form of a value in the table `data`, and of the records `meta` and those of
 * rows.
 *
 * A value of `data` (its key is a name: map_name.h):
 * | offset | bytes | field                                              |
 * |      0 |     1 | type (enum map_value_type)                         |
 * |      1 |     1 | form: 1                                            |
 * |      2 |     2 | flags: 1, the value is a root (map_node_record.h)  |
 * |      4 |     4 | version.command                                    |
 * |      8 |     8 | version.index                                      |
 * |     16 |     8 | expiry in ms, 0: never (MAP_EXPIRY_IS_WALL_CLOCK)  |
 * |     24 |     8 | hash: chain over key, the 24 bytes above, value    |
 * |     32 |       | value, behind its key if that is long              |
 *
 * The hash is both what the key adds to the digest and how disk rot is noticed (pitfall 27).
 *
 * With flag 2, the value is a checksum (8) and compressed bytes (compressed.h). The hash stays that of the
 * plain record. The checksum covers the name and all else that is stored, so the head can be trusted without
 * decompressing. Roots and the values of long keys are always plain.
 */
#ifndef MAP_RECORD_H
#define MAP_RECORD_H

#include "compressed.h"
#include "map_name.h"
#include "storage_record.h"

#include <stdbool.h>

enum {
    MAP_RECORD_HEAD_BYTES = 32,
    MAP_RECORD_FORM = 1,
    MAP_RECORD_HAS_NODES = 1, /* flags */
    MAP_RECORD_IS_COMPRESSED = 2,
    MAP_RECORD_COMPRESSED_HEAD_BYTES = MAP_RECORD_HEAD_BYTES + 8,
    MAP_META_FORM = 1,
    MAP_META_FIXED_BYTES = 64,
    MAP_ROW_FORM = 1,
    MAP_ROW_HEAD_BYTES = STORAGE_RECORD_HEAD_BYTES + 8,
};
#define MAP_META_NAME "meta"

/* A value as it is found in a layer, with its hash. */
struct map_record {
    struct map_value value;
    uint64_t hash;
    struct compressed compressed; /* if it has bytes, the value has only its size */
};

/* memcmp, and the shorter first: LMDB's order too. */
int map_name_compare(const uint8_t *left, size_t left_size, const uint8_t *right, size_t right_size);

/* Of the value as users know it. */
uint64_t map_record_hash(const uint8_t *key, size_t key_size, const struct map_value *value);

/* As map_name_get_key(). A root must also have its size. */
bool map_record_get_key(const uint8_t *name, size_t name_size, struct map_value *value, struct map_key *key);

/* Has it, as it is stored under this name, the hash that it should have? */
bool map_record_is_sound(const uint8_t *name, size_t name_size, const struct map_record *record);

/* Writes MAP_RECORD_HEAD_BYTES + value->size bytes. */
void map_record_encode(uint8_t *bytes, const struct map_value *value, uint64_t hash);
/* Writes MAP_RECORD_COMPRESSED_HEAD_BYTES + compressed.size bytes. */
void map_record_encode_compressed(uint8_t *bytes, const uint8_t *name, size_t name_size,
                                  const struct map_record *record, struct compressed compressed);
/* False when the form is not ours. Does not check the hash; value.bytes is borrowed. */
bool map_record_decode(const uint8_t *bytes, size_t size, struct map_record *record);

/* Writes the record `meta` with its envelope, and returns its size: STORAGE_RECORD_HEAD_BYTES +
 * MAP_META_FIXED_BYTES + meta->membership_size. */
size_t map_meta_encode(uint8_t *record, const struct map_meta *meta);
/* Errors as of storage_record_open(). */
enum storage_status map_meta_decode(const uint8_t *record, size_t size, const char *where,
                                    struct map_meta *meta, struct storage_error *error) STORAGE_MUST_CHECK;

/* Of the record that holds such a row. */
const char *map_row_name(enum map_row_kind kind);
/* Writes MAP_ROW_HEAD_BYTES + row->size bytes: the record with its envelope. */
void map_row_encode(uint8_t *record, enum map_row_kind kind, const struct map_row *row);
void map_row_seal(uint8_t *record, enum map_row_kind kind, size_t row_size); /* after a change of its bytes */
/* The bytes are borrowed. Errors as of storage_record_open(). */
enum storage_status map_row_decode(const uint8_t *record, size_t size, const char *where,
                                   enum map_row_kind kind, struct map_row *row,
                                   struct storage_error *error) STORAGE_MUST_CHECK;

#endif
