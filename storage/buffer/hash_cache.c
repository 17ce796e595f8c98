/* hash_cache.c: see hash_cache.h.
 *
 * The low bits of the hash choose a bucket. Buckets are pairs of twins: if one is full, its keys go to the
 * other. When there are KEYS_PER_TWINS keys for each pair, the next pair in order is split. One more bit of
 * the hash says which keys stay, and which go to the new pair at the end.
 */
#include "hash_cache.h"
#include "prefetch.h"

#include <assert.h>
#include <sodium/crypto_shorthash.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <unistd.h>

enum {
    SLOTS = 6,
    KEYS_PER_TWINS = 5, /* on average; pairs that are not split yet have more, and forget a few */
    LEVEL_MIN = 4,
    KEYS_PER_TWINS_MAX = 7, /* if there is no memory for more pairs; one key in 140 is forgotten */
    SPARSE_PARTS = 8, /* with keys for one of so many parts, the memory is worth more than what is known */
    SMALL_BYTES = 2 * 1024 * 1024, /* memory behind these may come in huge pages: a small map takes little */
    RELEASE_BYTES = 4 * 1024 * 1024,
};

struct hash_cache_bucket {
    uint64_t secret_hashes[SLOTS];
    uint64_t contents[SLOTS];
    uint32_t places[SLOTS];
    uint32_t generation;
    uint16_t count;
    uint8_t next_victim;
    bool has_spilled; /* keys of this bucket may be in its twin: so few look there */
};
_Static_assert(sizeof(struct hash_cache_bucket) == 2 * (size_t)CACHE_LINE_BYTES, "two lines side by side");

static void add_twins(struct hash_cache *cache)
{
    cache->buckets_count += 2;
    cache->level += cache->buckets_count == (size_t)2 << cache->level ? 1 : 0;
}

static bool wants_twins(const struct hash_cache *cache, size_t keys_count)
{
    return keys_count > cache->buckets_count / 2 * KEYS_PER_TWINS &&
           cache->buckets_count + 2 <= cache->buckets_max;
}

static void reset(struct hash_cache *cache)
{
    cache->buckets_count = (size_t)1 << LEVEL_MIN;
    cache->level = LEVEL_MIN;
    cache->keys_count = 0;
    cache->generation++;
}

void hash_cache_init(struct hash_cache *cache, size_t bytes_max, size_t keys_count)
{
    const size_t buckets_max = bytes_max / sizeof(struct hash_cache_bucket);
    *cache = (struct hash_cache){.buckets_max = buckets_max < UINT32_MAX ? buckets_max : UINT32_MAX};
    reset(cache);
    if (getrandom(cache->secret, sizeof cache->secret, 0) != (ssize_t)sizeof cache->secret) {
        abort(); /* a system without random numbers */
    }
    if (cache->buckets_max < cache->buckets_count) {
        return;
    }
    size_t bytes = cache->buckets_max * sizeof(struct hash_cache_bucket);
    void *memory =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED) {
        return;
    }
    cache->buckets = memory;
    while (wants_twins(cache, keys_count)) {
        add_twins(cache);
    }
    if (bytes > SMALL_BYTES) {
        (void)madvise((uint8_t *)memory + SMALL_BYTES, bytes - SMALL_BYTES, MADV_HUGEPAGE);
    }
}

void hash_cache_deinit(struct hash_cache *cache)
{
    if (cache->buckets != NULL) {
        int result = munmap(cache->buckets, cache->buckets_max * sizeof(struct hash_cache_bucket));
        assert(result == 0);
        cache->buckets = NULL;
    }
}

uint64_t hash_cache_new_salt(struct hash_cache *cache)
{
    uint64_t salt;
    _Static_assert(sizeof salt == crypto_shorthash_BYTES, "it is a SipHash");
    cache->salts_count++;
    (void)crypto_shorthash((uint8_t *)&salt, (const uint8_t *)&cache->salts_count, sizeof cache->salts_count,
                           cache->secret);
    return salt;
}

struct hash_cache_key hash_cache_key(const struct hash_cache *cache, uint64_t salt, uint64_t hash,
                                     const uint8_t *key, size_t key_size)
{
    struct hash_cache_key cache_key = {.place = (uint32_t)hash};
    _Static_assert(sizeof cache_key.secret_hash == crypto_shorthash_BYTES, "it is a SipHash");
    _Static_assert(sizeof cache->secret == crypto_shorthash_KEYBYTES, "under a key");
    (void)crypto_shorthash((uint8_t *)&cache_key.secret_hash, key, key_size, cache->secret);
    cache_key.secret_hash = (cache_key.secret_hash ^ salt) & ~(uint64_t)1;
    return cache_key;
}

static size_t bucket_number(const struct hash_cache *cache, uint32_t place)
{
    size_t number = place & (((size_t)2 << cache->level) - 1);
    return number < cache->buckets_count ? number : number & (((size_t)1 << cache->level) - 1);
}

static uint32_t count_of(const struct hash_cache *cache, const struct hash_cache_bucket *bucket)
{
    return bucket->generation == cache->generation ? bucket->count : 0;
}

/* Empties the bucket if it is of an older generation. */
static struct hash_cache_bucket *use_bucket(struct hash_cache *cache, size_t number)
{
    struct hash_cache_bucket *bucket = &cache->buckets[number];
    if (bucket->generation != cache->generation) {
        bucket->generation = cache->generation;
        bucket->count = 0;
        bucket->next_victim = 0;
        bucket->has_spilled = false;
    }
    return bucket;
}

struct hash_cache_slot {
    struct hash_cache_bucket *bucket; /* NULL: the key is not known */
    uint32_t number;
};

static bool find_in_bucket(const struct hash_cache *cache, size_t number, struct hash_cache_key key,
                           struct hash_cache_slot *found)
{
    struct hash_cache_bucket *bucket = &cache->buckets[number];
    const uint32_t count = count_of(cache, bucket);
    for (uint32_t slot = 0; slot < count; slot++) {
        if ((bucket->secret_hashes[slot] & ~(uint64_t)1) == key.secret_hash &&
            bucket->places[slot] == key.place) {
            *found = (struct hash_cache_slot){bucket, slot};
            return true;
        }
    }
    return false;
}

static struct hash_cache_slot find_slot(const struct hash_cache *cache, struct hash_cache_key key)
{
    struct hash_cache_slot found = {0};
    const size_t number = bucket_number(cache, key.place);
    if (!find_in_bucket(cache, number, key, &found) && cache->buckets[number].has_spilled) {
        (void)find_in_bucket(cache, number ^ 1, key, &found);
    }
    return found;
}

static void copy_slot(struct hash_cache_bucket *to, uint32_t to_slot, const struct hash_cache_bucket *from,
                      uint32_t from_slot)
{
    to->secret_hashes[to_slot] = from->secret_hashes[from_slot];
    to->contents[to_slot] = from->contents[from_slot];
    to->places[to_slot] = from->places[from_slot];
}

static void split(struct hash_cache *cache, size_t new_number)
{
    struct hash_cache_bucket *from = use_bucket(cache, new_number - ((size_t)1 << cache->level));
    struct hash_cache_bucket *to = use_bucket(cache, new_number);
    uint16_t stay = 0;
    to->has_spilled = from->has_spilled; /* those in the twin are split like these */
    for (uint32_t slot = 0; slot < from->count; slot++) {
        if ((from->places[slot] >> cache->level & 1) != 0) {
            copy_slot(to, to->count++, from, slot);
        } else {
            copy_slot(from, stay++, from, slot);
        }
    }
    from->count = stay;
}

void hash_cache_prefetch(const struct hash_cache *cache, uint64_t hash)
{
    if (cache->buckets != NULL) {
        const uint8_t *bucket = (const uint8_t *)&cache->buckets[bucket_number(cache, (uint32_t)hash)];
        prefetch_line(bucket);
        prefetch_line(bucket + CACHE_LINE_BYTES);
    }
}

bool hash_cache_find(const struct hash_cache *cache, struct hash_cache_key key,
                     struct hash_cache_value *value)
{
    if (cache->buckets == NULL) {
        return false;
    }
    const struct hash_cache_slot slot = find_slot(cache, key);
    if (slot.bucket == NULL) {
        return false;
    }
    *value = (struct hash_cache_value){slot.bucket->contents[slot.number],
                                       (slot.bucket->secret_hashes[slot.number] & 1) != 0};
    return true;
}

/* For a new key. Another one may be forgotten for it. */
static struct hash_cache_slot take_slot(struct hash_cache *cache, struct hash_cache_key key)
{
    const size_t number = bucket_number(cache, key.place);
    struct hash_cache_bucket *bucket = use_bucket(cache, number);
    if (bucket->count == SLOTS) {
        struct hash_cache_bucket *twin = use_bucket(cache, number ^ 1);
        if (twin->count == SLOTS) {
            const uint16_t victim = bucket->next_victim;
            bucket->next_victim = (uint8_t)((victim + 1) % SLOTS);
            return (struct hash_cache_slot){bucket, victim};
        }
        bucket->has_spilled = true;
        bucket = twin;
    }
    cache->keys_count++;
    return (struct hash_cache_slot){bucket, bucket->count++};
}

void hash_cache_put(struct hash_cache *cache, struct hash_cache_key key, struct hash_cache_value value)
{
    if (cache->buckets == NULL) {
        return;
    }
    struct hash_cache_slot slot = find_slot(cache, key);
    if (slot.bucket == NULL) {
        slot = take_slot(cache, key);
    }
    slot.bucket->secret_hashes[slot.number] = key.secret_hash | (value.expires ? 1 : 0);
    slot.bucket->places[slot.number] = key.place;
    slot.bucket->contents[slot.number] = value.content_hash;
    if (wants_twins(cache, cache->keys_count)) {
        split(cache, cache->buckets_count);
        split(cache, cache->buckets_count + 1);
        add_twins(cache);
    }
}

void hash_cache_forget(struct hash_cache *cache, struct hash_cache_key key)
{
    if (cache->buckets == NULL) {
        return;
    }
    const struct hash_cache_slot slot = find_slot(cache, key);
    if (slot.bucket != NULL) {
        slot.bucket->count--;
        cache->keys_count--;
        copy_slot(slot.bucket, slot.number, slot.bucket, slot.bucket->count);
    }
}

static size_t used_end(const struct hash_cache *cache)
{
    return cache->stale_end > cache->buckets_count ? cache->stale_end : cache->buckets_count;
}

static void give_back(struct hash_cache *cache, size_t first, size_t end)
{
    int result =
        madvise(cache->buckets + first, (end - first) * sizeof(struct hash_cache_bucket), MADV_DONTNEED);
    assert(result == 0); /* zeros from now on */
}

void hash_cache_clear(struct hash_cache *cache)
{
    cache->stale_end = used_end(cache);
    reset(cache);
    if (cache->generation == 0 && cache->buckets != NULL) { /* all numbers were used */
        give_back(cache, 0, cache->buckets_max);
        cache->generation = 1;
    }
}

bool hash_cache_is_too_large(const struct hash_cache *cache, size_t keys_count)
{
    return cache->buckets_count * sizeof(struct hash_cache_bucket) > SMALL_BYTES &&
           keys_count < cache->buckets_count / 2 * KEYS_PER_TWINS / SPARSE_PARTS;
}

bool hash_cache_is_stale(const struct hash_cache *cache)
{
    return cache->buckets != NULL && cache->stale_end > cache->buckets_count;
}

void hash_cache_release_some(struct hash_cache *cache)
{
    if (!hash_cache_is_stale(cache)) {
        return;
    }
    enum { BUCKETS = RELEASE_BYTES / (int)sizeof(struct hash_cache_bucket) };
    size_t first = cache->stale_end > BUCKETS ? cache->stale_end - BUCKETS : 0;
    first = first > cache->buckets_count ? first : cache->buckets_count;
    const size_t per_page = (size_t)getpagesize() / sizeof(struct hash_cache_bucket);
    size_t whole_pages = (first + per_page - 1) / per_page * per_page;
    if (whole_pages < cache->stale_end) {
        give_back(cache, whole_pages, cache->stale_end);
    }
    cache->stale_end = first;
}

size_t hash_cache_room(const struct hash_cache *cache)
{
    return cache->buckets == NULL ? 0 : cache->buckets_max / 2 * KEYS_PER_TWINS_MAX;
}

size_t hash_cache_bytes(const struct hash_cache *cache)
{
    return cache->buckets == NULL ? 0 : used_end(cache) * sizeof(struct hash_cache_bucket);
}
