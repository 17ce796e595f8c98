/* hash_cache.h: the content hashes (map_record_hash()) of many keys of the map.
 *
 * A write needs to know what it replaces: for the digest the hash of the old value, for the number of keys
 * whether there was one. In a large map that is a walk through four LMDB pages which no processor cache
 * holds, and perhaps not even memory. Here it is a look at 128 bytes, or twice that.
 *
 * The cache forgets: a key that is not here may be in the map. What it says of a key is true: whoever changes
 * the key has to tell.
 *
 * A key is recognised by 95 bits. 63 are of SipHash, under a secret that is new for each map. 32 are of its
 * hash64, which is not secret: clients can make keys that share it. Among 10^8 keys, a new one is mistaken
 * for another one once in 10^20 times.
 *
 * Memory grows with the keys, about 50 bytes for each, up to a limit. Beyond it, a new key takes the place of
 * another one. No call takes longer because there are many keys: the table grows by two buckets at a time
 * (linear hashing, Litwin 1980).
 */
#ifndef HASH_CACHE_H
#define HASH_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct hash_cache_key {
    uint64_t secret_hash; /* without its last bit, which says in the cache whether the key expires */
    uint32_t place;       /* low bits of map_hash_key() */
};

/* What is known of a key. */
struct hash_cache_value {
    uint64_t content_hash;
    bool expires;
};

struct hash_cache_bucket;

struct hash_cache {
    struct hash_cache_bucket *buckets; /* NULL: there was no memory for them, and the cache stays empty */
    size_t buckets_max;
    size_t buckets_count;
    size_t keys_count;
    unsigned level;      /* 2^level <= buckets_count < 2^(level + 1) */
    uint32_t generation; /* buckets of an older one are empty */
    size_t stale_end;    /* memory before it may have been used since it was given back */
    uint8_t secret[16];
    uint64_t salts_count;
};

/* Takes address space for `bytes_max` at once, memory as it is needed. A table that grows forgets some keys,
 * so it begins with room for `keys_count`. */
void hash_cache_init(struct hash_cache *cache, size_t bytes_max, size_t keys_count);
void hash_cache_deinit(struct hash_cache *cache);

/* Keys of the same salt are known apart from those of others. */
uint64_t hash_cache_new_salt(struct hash_cache *cache);
struct hash_cache_key hash_cache_key(const struct hash_cache *cache, uint64_t salt, uint64_t hash,
                                     const uint8_t *key, size_t key_size);
/* Has the processor fetch the bucket of a key. */
void hash_cache_prefetch(const struct hash_cache *cache, uint64_t hash);

bool hash_cache_find(const struct hash_cache *cache, struct hash_cache_key key,
                     struct hash_cache_value *value);
void hash_cache_put(struct hash_cache *cache, struct hash_cache_key key, struct hash_cache_value value);
void hash_cache_forget(struct hash_cache *cache, struct hash_cache_key key);
/* Forgets all keys at once. Their memory is freed by hash_cache_release_some(), some megabytes in each call,
 * until it is no longer stale. */
void hash_cache_clear(struct hash_cache *cache);
/* It has grown for far more keys than so many, and only hash_cache_clear() makes it smaller. */
bool hash_cache_is_too_large(const struct hash_cache *cache, size_t keys_count);
bool hash_cache_is_stale(const struct hash_cache *cache);
void hash_cache_release_some(struct hash_cache *cache);

size_t hash_cache_room(const struct hash_cache *cache);  /* it can know nearly all of so many keys */
size_t hash_cache_bytes(const struct hash_cache *cache); /* memory in use */

#endif
