/* map_stream.h: the receiving end of a streamed map: takes its chunks one after the other, checks everything,
 * and hands out the records. Pure: no file, no LMDB; for loading and for verifying alike.
 *
 * Nothing in a chunk is trusted. Checked are: form, size, number and checksum of each chunk; that META comes
 * first, END last, and nothing after it; sizes of each record before they are used; that the names of each
 * part ascend; each value's form and hash; at the end count and digest, against those of META; the same of
 * nodes, whose hashes must have in each part the sum that its roots have. Memory is bounded by one record or
 * node, and grows only with bytes that really arrived.
 */
#ifndef MAP_STREAM_H
#define MAP_STREAM_H

#include "map_record.h"
#include "storage_status.h"

struct map_stream_record {
    unsigned part; /* of the map */
    bool is_node;
    const uint8_t *name; /* of its key; or the key of the node */
    size_t name_size;
    const uint8_t *bytes; /* what the table `data` or `nodes` holds for it */
    size_t size;
    struct map_record decoded; /* of these bytes, unless it is a node */
};

/* Everything is borrowed for the call. Anything but STORAGE_OK ends the stream. */
typedef enum storage_status map_stream_visit(void *context, const struct map_stream_record *record,
                                             struct storage_error *error);

struct map_stream;

/* `visit` may be NULL. */
struct map_stream *map_stream_create(map_stream_visit *visit, void *context);
void map_stream_destroy(struct map_stream *stream); /* NULL is allowed */

/* Takes the next chunk. STORAGE_CORRUPT, STORAGE_INCOMPATIBLE (a later form), or what visit() said. After
 * anything but STORAGE_OK only destroying is allowed. */
enum storage_status map_stream_add(struct map_stream *stream, const uint8_t *chunk, size_t size,
                                   struct storage_error *error) STORAGE_MUST_CHECK;

/* NULL before the first chunk. Key count and digest are those of part 0 until the first record comes. */
const struct map_meta *map_stream_get_meta(const struct map_stream *stream);
/* The record of this row, in its envelope; of size 0: there is none. Valid as long as the stream. */
const uint8_t *map_stream_get_row(const struct map_stream *stream, enum map_row_kind kind, size_t *size);
/* Which database a part is. Known from the first record on. */
unsigned map_stream_get_database(const struct map_stream *stream, unsigned part);
/* Records so far. */
uint64_t map_stream_keys_count(const struct map_stream *stream);
/* The last chunk arrived, and all was well. */
bool map_stream_is_complete(const struct map_stream *stream);

#endif
