/* codec.h: compresses and decompresses (compressed.h). The only file that knows LZ4 and zstd. */
#ifndef CODEC_H
#define CODEC_H

#include "map_node_record.h"
#include "map_record.h"

#include <lmdb.h>

/* For one thread. {0} at first. */
struct codec {
    void *zstd_compressing, *zstd_decompressing;
    uint8_t *compressed, *plain; /* the last results */
    uint32_t compressed_capacity, plain_capacity;
};

void codec_deinit(struct codec *codec);

/* The result lives until the next call. It has no bytes if it would have more than `size_max`. */
struct compressed codec_compress(struct codec *codec, enum compression method, const uint8_t *bytes,
                                 size_t size, size_t size_max);
/* Writes compressed_plain_size() bytes. False: it is damaged. */
bool codec_decompress(struct codec *codec, struct compressed compressed, uint8_t *plain);

/* Both decode what LMDB holds, and check all its checksums. If it is compressed, *stored becomes its plain
 * form, which lives until the next of these calls. False: it is damaged. */
bool codec_read_record(struct codec *codec, const MDB_val *name, MDB_val *stored, struct map_record *record);
bool codec_read_node(struct codec *codec, const MDB_val *key, MDB_val *stored, struct map_node *node);

#endif
