/* bloom_filter.h: the sizes and hashes of a Bloom filter, which are RedisBloom's to the bit. Pure.
 *
 * A filter is a chain of sub-filters. Items go into the last one. When that is full, a larger one with half
 * its error rate follows. A key stores these bytes, as it would a string:
 *
 *   each sub-filter's bitmap | each sub-filter's head | the filter's head
 *
 * So one read finds all heads, and no bitmap ever moves. The heads are those of BF.SCANDUMP, little-endian:
 *
 *   filter:      u64 items | u32 sub-filters | u32 options | u32 expansion
 *   sub-filter:  u64 bytes | u64 bits | u64 items | f64 error | f64 bits per item | u32 hashes |
 *                u64 capacity | u8 power
 */
#ifndef BLOOM_FILTER_H
#define BLOOM_FILTER_H

#include "pieces.h"

enum {
    BLOOM_HASHES_MAX = 1100,              /* the smallest double needs 1075 */
    BLOOM_PARTS_MAX = BLOOM_HASHES_MAX,   /* each has one hash more */
    BLOOM_CHANGED_BYTES_MAX = 640 * 1024, /* by one item, in memory: a piece for each hash */
};
#define BLOOM_LIMITS "at most 512 MiB and about 1000 sub-filters are possible"

struct bloom_part {
    uint64_t at, bytes; /* of its bitmap */
    uint64_t bits, items, capacity;
    double error, bits_per_item;
    uint32_t hashes;
    uint8_t power; /* not 0: only the first 2^power bits are used */
};

/* {0} before it is filled. The caller releases it, whatever the result was. */
struct bloom_filter {
    uint64_t items;
    uint32_t options, expansion;
    struct bloom_part *parts;
    uint32_t count, parts_capacity;
};

enum bloom_verdict { BLOOM_OK, BLOOM_MALFORMED, BLOOM_TOO_LARGE, BLOOM_TOO_OLD };

/* False: it would be beyond the limits. */
bool bloom_filter_init(struct bloom_filter *filter, double error, uint64_t capacity, uint32_t expansion,
                       bool scales);
bool bloom_filter_grow(struct bloom_filter *filter);
void bloom_filter_deinit(struct bloom_filter *filter);

bool bloom_filter_scales(const struct bloom_filter *filter);
uint64_t bloom_filter_bitmap_bytes(const struct bloom_filter *filter);
uint64_t bloom_filter_size(const struct bloom_filter *filter); /* as it is stored */
/* The bytes from `at` to the end of its bitmap; 0: it is in none. */
uint64_t bloom_filter_rest_of_part(const struct bloom_filter *filter, uint64_t at);

/* From the stored bytes. False: they could not be read. */
bool bloom_filter_load(struct bloom_filter *filter, const struct pieces *stored);
/* The end of the stored bytes, from the head of sub-filter `first` on. */
void bloom_filter_write_tail(const struct bloom_filter *filter, uint32_t first, struct byte_buffer *to);

/* The first chunk of BF.SCANDUMP. */
enum bloom_verdict bloom_filter_read_head(struct bloom_filter *filter, struct argument bytes);
void bloom_filter_write_head(const struct bloom_filter *filter, struct byte_buffer *to);
/* For other forms: add the sub-filters as they come, and then check all. */
void bloom_filter_add_part(struct bloom_filter *filter, struct bloom_part part);
enum bloom_verdict bloom_filter_check(const struct bloom_filter *filter);

enum bloom_word {
    BLOOM_CAPACITY,
    BLOOM_ERROR,
    BLOOM_EXPANSION,
    BLOOM_NOCREATE,
    BLOOM_NONSCALING,
    BLOOM_ITEMS,
    BLOOM_NO_OPTION
};

/* An option of BF.INSERT. As in RedisBloom, only the letters count that tell it from the others. */
enum bloom_word bloom_word_of(struct argument word);

struct bloom_hash {
    uint64_t first, step;
};

struct bloom_hash bloom_hash_of(struct argument item);

/* An item's i-th bit, counted from the beginning of the stored bytes. The lowest of a byte comes first. */
static inline uint64_t bloom_part_bit(const struct bloom_part *part, struct bloom_hash hash, uint32_t i)
{
    return part->at * 8 +
           (hash.first + i * hash.step) % (part->power == 0 ? part->bits : UINT64_C(1) << part->power);
}

#endif
