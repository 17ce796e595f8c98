/* compressed.h: compressed bytes, as a record (map_record.h) or a node (map_node_record.h) holds them.
 *
 * | offset | bytes | field                           |
 * |      0 |     1 | method (enum compression)       |
 * |      1 |     3 | size of the plain bytes         |
 * |      4 |       | an LZ4 block, or a zstd frame   |
 *
 * Only the data file has them. Hashes, sizes, snapshots and backups are those of the plain bytes, so members
 * need not compress alike.
 */
#ifndef COMPRESSED_H
#define COMPRESSED_H

#include "storage_bytes.h"

enum compression { COMPRESSION_NONE, COMPRESSION_LZ4, COMPRESSION_ZSTD };

enum {
    COMPRESSED_HEAD_BYTES = 4,
    COMPRESSED_RULES_VERSION = 11, /* a map with older rules has none, so that an older kvd can open it */
};

struct compressed {
    const uint8_t *bytes; /* with the head; NULL: the record or node is plain */
    size_t size;
};

static inline size_t compressed_plain_size(struct compressed compressed)
{
    return storage_get_u32(compressed.bytes) >> 8;
}

#endif
