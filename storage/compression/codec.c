/* codec.c: see codec.h. */
#include "codec.h"

#include "allocate.h"

#include <lz4.h>
#include <stdlib.h>
#include <zstd.h>

enum { ZSTD_LEVEL = 1 }; /* higher ones gain little on values of a few kB */

void codec_deinit(struct codec *codec)
{
    (void)ZSTD_freeCCtx(codec->zstd_compressing);
    (void)ZSTD_freeDCtx(codec->zstd_decompressing);
    free(codec->compressed);
    free(codec->plain);
    *codec = (struct codec){0};
}

/* 0: there is too little room. */
static size_t compress_with_zstd(struct codec *codec, const uint8_t *bytes, size_t size, uint8_t *to,
                                 size_t room)
{
    if (codec->zstd_compressing == NULL) {
        codec->zstd_compressing = ZSTD_createCCtx();
        assert(codec->zstd_compressing != NULL);
    }
    const size_t result = ZSTD_compressCCtx(codec->zstd_compressing, to, room, bytes, size, ZSTD_LEVEL);

    return ZSTD_isError(result) ? 0 : result;
}

struct compressed codec_compress(struct codec *codec, enum compression method, const uint8_t *bytes,
                                 size_t size, size_t size_max)
{
    assert(method != COMPRESSION_NONE && size < 1 << 24 && size_max > COMPRESSED_HEAD_BYTES);
    codec->compressed =
        allocate_reserve(codec->compressed, &codec->compressed_capacity, (uint32_t)size_max, 1);
    uint8_t *const to = codec->compressed + COMPRESSED_HEAD_BYTES;
    const size_t room = size_max - COMPRESSED_HEAD_BYTES;
    const size_t written =
        method == COMPRESSION_LZ4
            ? (size_t)LZ4_compress_default((const char *)bytes, (char *)to, (int)size, (int)room)
            : compress_with_zstd(codec, bytes, size, to, room);

    storage_put_u32(codec->compressed, (uint32_t)size << 8 | method);
    return (struct compressed){written == 0 ? NULL : codec->compressed, COMPRESSED_HEAD_BYTES + written};
}

bool codec_decompress(struct codec *codec, struct compressed compressed, uint8_t *plain)
{
    const uint8_t *from = compressed.bytes + COMPRESSED_HEAD_BYTES;
    const size_t size = compressed.size - COMPRESSED_HEAD_BYTES,
                 plain_size = compressed_plain_size(compressed);

    if (compressed.bytes[0] == COMPRESSION_LZ4) {
        return LZ4_decompress_safe((const char *)from, (char *)plain, (int)size, (int)plain_size) ==
               (int)plain_size;
    }
    if (codec->zstd_decompressing == NULL) {
        codec->zstd_decompressing = ZSTD_createDCtx();
        assert(codec->zstd_decompressing != NULL);
    }
    return compressed.bytes[0] == COMPRESSION_ZSTD &&
           ZSTD_decompressDCtx(codec->zstd_decompressing, plain, plain_size, from, size) == plain_size;
}

/* Leaves room for a head before the bytes. */
static bool make_plain(struct codec *codec, struct compressed compressed, size_t head_bytes, MDB_val *stored)
{
    const size_t size = head_bytes + compressed_plain_size(compressed);

    codec->plain = allocate_reserve(codec->plain, &codec->plain_capacity, (uint32_t)size, 1);
    *stored = (MDB_val){size, codec->plain};
    return codec_decompress(codec, compressed, codec->plain + head_bytes);
}

static bool decode_record(const MDB_val *name, const MDB_val *stored, struct map_record *record)
{
    return map_record_decode(stored->mv_data, stored->mv_size, record) &&
           map_record_is_sound(name->mv_data, name->mv_size, record);
}

bool codec_read_record(struct codec *codec, const MDB_val *name, MDB_val *stored, struct map_record *record)
{
    const bool is_sound = decode_record(name, stored, record);

    if (!is_sound || record->compressed.bytes == NULL) {
        return is_sound;
    }
    if (!make_plain(codec, record->compressed, MAP_RECORD_HEAD_BYTES, stored)) {
        return false;
    }
    record->value.size = 0; /* its bytes are in place */
    map_record_encode(stored->mv_data, &record->value, record->hash);
    return decode_record(name, stored, record);
}

bool codec_read_node(struct codec *codec, const MDB_val *key, MDB_val *stored, struct map_node *node)
{
    const enum map_node_form form =
        map_node_check(key->mv_data, key->mv_size, stored->mv_data, stored->mv_size, node);

    if (form != MAP_NODE_COMPRESSED) {
        return form == MAP_NODE_PLAIN;
    }
    if (!make_plain(codec, map_node_open_compressed(node), MAP_NODE_HEAD_BYTES, stored)) {
        return false;
    }
    storage_put_u64(stored->mv_data, node->hash);
    return map_node_decode(key->mv_data, key->mv_size, stored->mv_data, stored->mv_size, node);
}
