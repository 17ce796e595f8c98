/* key_uses.h: when the keys of caches were last used, and how often, as far as this node remembers.
 *
 * Reads must not write, so none of this is in the map or in the log. It may differ between nodes, and no
 * change of the map may depend on it. The leader chooses by it which keys to evict, and OBJECT tells it.
 *
 * A key is known by its *tag*: 32 bits of a hash of its database and name, which is the same on all nodes.
 * The table grows with the keys up to a limit, and takes 18 to 37 bytes for each. When a bucket is full, the
 * key that was used longest ago is forgotten. Now and then two keys share a tag, and count as one.
 *
 * A frequency is Redis' logarithmic counter, with its default lfu-log-factor and lfu-decay-time.
 *
 * Every node sees the writes in the log. Reads that only this node has seen are gathered as *news* for the
 * others: for each key at most one in a second, unless its frequency rises.
 */
#ifndef KEY_USES_H
#define KEY_USES_H

#include "byte_buffer.h"
#include "eviction_policy.h"
#include "map.h"
#include "resp_parser.h"

enum {
    KEY_USES_NEWS_BYTES = 5,  /* of one key: u32 tag, little-endian | u8 frequency */
    KEY_USES_NEWS_MAX = 8192, /* more keys are not told of */
};

struct key_uses_bucket;

/* All zeros: no database is a cache. The owner keeps the first four up to date. */
struct key_uses {
    uint64_t now_ms; /* of a clock that never goes back */
    uint64_t caches; /* CLUSTER_SETTING_CACHES */
    enum eviction_policy policy;
    bool has_limit;          /* maxmemory is set */
    struct byte_buffer news; /* the owner takes them out */
    struct key_uses_bucket *buckets;
    unsigned bits; /* there are 2^bits buckets */
    uint64_t begun_ms, draws;
};

struct key_use {
    uint64_t idle_ms; /* of a key that is not remembered: since the table was made */
    uint8_t frequency;
    bool is_known;
};

/* Makes room for so many keys, as far as `bytes_max` allows. It never shrinks. Needed before any use. */
void key_uses_reserve(struct key_uses *uses, uint64_t keys_count, uint64_t bytes_max);
void key_uses_deinit(struct key_uses *uses); /* leaves all zeros */

/* The table for this database; NULL: it is no cache. */
struct key_uses *key_uses_of(const struct map *map, unsigned database);
uint32_t key_uses_tag(const struct map *map, unsigned database, const struct argument *key);

void key_uses_note(struct key_uses *uses, uint32_t tag, bool is_news);
/* The news of another node. */
void key_uses_take_news(struct key_uses *uses, const uint8_t *bytes, size_t size);
void key_uses_set(struct key_uses *uses, uint32_t tag, struct key_use use);
void key_uses_forget(struct key_uses *uses, uint32_t tag);
struct key_use key_uses_get(const struct key_uses *uses, uint32_t tag);
void key_uses_prefetch(const struct key_uses *uses, uint32_t tag); /* that call follows soon */
/* A random number, which is this node's own affair. */
uint64_t key_uses_draw(struct key_uses *uses);

#endif
