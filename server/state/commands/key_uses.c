/* key_uses.c: see key_uses.h. The upper bits of a tag name its bucket. */
#include "key_uses.h"

#include "allocate.h"
#include "cluster_settings.h"
#include "minimum.h"
#include "prefetch.h"
#include "storage_bytes.h"

#include <stdlib.h>

enum {
    SLOTS = 7,
    BITS_MIN = 10,
    BITS_MAX = 24, /* the rest of a tag tells the keys of a bucket apart */
    TICK_MS = 10,  /* ages wrap after 497 days */
    TICKS_PER_NEWS = 1000 / TICK_MS,
    TICKS_PER_DECAY = 60000 / TICK_MS,
    FREQUENCY_OF_NEW = 5,
    LOG_FACTOR = 10,
};

#define GOLDEN UINT64_C(0x9e3779b97f4a7c15)

struct key_uses_bucket {
    uint32_t tags[SLOTS]; /* 0: the slot is free */
    uint32_t ticks[SLOTS];
    uint8_t frequencies[SLOTS];
};
_Static_assert(sizeof(struct key_uses_bucket) == 64, "one line of the processor's cache");

static uint32_t now_tick(const struct key_uses *uses)
{
    return (uint32_t)(uses->now_ms / TICK_MS);
}

static struct key_uses_bucket *bucket_of(const struct key_uses *uses, uint32_t tag)
{
    return &uses->buckets[tag >> (32 - uses->bits)];
}

/* SLOTS: there is none. */
static unsigned find_slot(const struct key_uses_bucket *bucket, uint32_t tag)
{
    unsigned slot = 0;
    while (slot < SLOTS && bucket->tags[slot] != tag) {
        slot++;
    }
    return slot;
}

static void put(struct key_uses *uses, uint32_t tag, uint32_t tick, uint8_t frequency)
{
    struct key_uses_bucket *bucket = bucket_of(uses, tag);
    unsigned slot = find_slot(bucket, tag);
    slot = slot < SLOTS ? slot : find_slot(bucket, 0);
    if (slot == SLOTS) {
        const uint32_t now = now_tick(uses);
        slot = 0;
        for (unsigned i = 1; i < SLOTS; i++) {
            slot = now - bucket->ticks[i] > now - bucket->ticks[slot] ? i : slot;
        }
    }
    bucket->tags[slot] = tag;
    bucket->ticks[slot] = tick;
    bucket->frequencies[slot] = frequency;
}

void key_uses_reserve(struct key_uses *uses, uint64_t keys_count, uint64_t bytes_max)
{
    struct key_uses_bucket *old = uses->buckets;
    const size_t old_count = old == NULL ? 0 : (size_t)1 << uses->bits;
    unsigned bits = old == NULL ? BITS_MIN : uses->bits;
    while (bits < BITS_MAX && (uint64_t)SLOTS << bits < 2 * keys_count &&
           sizeof *old << (bits + 1) <= bytes_max) {
        bits++;
    }
    if (old != NULL && bits == uses->bits) {
        return;
    }
    uses->begun_ms = old == NULL ? uses->now_ms : uses->begun_ms;
    uses->buckets = allocate_zeroed((size_t)1 << bits, sizeof *old);
    uses->bits = bits;
    for (size_t i = 0; i < old_count; i++) {
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            if (old[i].tags[slot] != 0) {
                put(uses, old[i].tags[slot], old[i].ticks[slot], old[i].frequencies[slot]);
            }
        }
    }
    free(old);
}

void key_uses_deinit(struct key_uses *uses)
{
    free(uses->buckets);
    byte_buffer_deinit(&uses->news);
    *uses = (struct key_uses){0};
}

struct key_uses *key_uses_of(const struct map *map, unsigned database)
{
    struct key_uses *uses = map_uses(map);
    return uses != NULL && cache_databases_have(uses->caches, database) ? uses : NULL;
}

uint32_t key_uses_tag(const struct map *map, unsigned database, const struct argument *key)
{
    const uint32_t tag = (uint32_t)((map_hash_key(map, key->bytes, key->size) + database) * GOLDEN >> 32);
    return tag == 0 ? 1 : tag;
}

uint64_t key_uses_draw(struct key_uses *uses)
{
    uint64_t number = ++uses->draws * GOLDEN;
    number = (number ^ number >> 32) * GOLDEN;
    return (number ^ number >> 32) * GOLDEN >> 16;
}

void key_uses_prefetch(const struct key_uses *uses, uint32_t tag)
{
    prefetch_line(bucket_of(uses, tag));
}

struct key_use key_uses_get(const struct key_uses *uses, uint32_t tag)
{
    const struct key_uses_bucket *bucket = bucket_of(uses, tag);
    const unsigned slot = find_slot(bucket, tag);
    if (slot == SLOTS) {
        return (struct key_use){.idle_ms = uses->now_ms - uses->begun_ms};
    }
    const uint32_t now = now_tick(uses), age = now - bucket->ticks[slot];
    /* By the minutes that have begun since, so that it also falls while the key is in use. */
    const uint64_t decay = ((uint64_t)bucket->ticks[slot] % TICKS_PER_DECAY + age) / TICKS_PER_DECAY;
    const uint8_t frequency = bucket->frequencies[slot];
    return (struct key_use){(uint64_t)age * TICK_MS, (uint8_t)(frequency - min_u64(frequency, decay)), true};
}

static bool rises(struct key_uses *uses, uint8_t frequency)
{
    const uint64_t steps = frequency > FREQUENCY_OF_NEW ? (uint64_t)frequency - FREQUENCY_OF_NEW : 0;
    return frequency < UINT8_MAX && key_uses_draw(uses) % (steps * LOG_FACTOR + 1) == 0;
}

void key_uses_note(struct key_uses *uses, uint32_t tag, bool is_news)
{
    const struct key_use before = key_uses_get(uses, tag);
    const uint32_t now = now_tick(uses);
    const uint8_t frequency =
        before.is_known ? (uint8_t)(before.frequency + rises(uses, before.frequency)) : FREQUENCY_OF_NEW;
    put(uses, tag, now, frequency);
    const bool was_told = frequency == before.frequency && before.idle_ms / TICK_MS <= now % TICKS_PER_NEWS;
    if (is_news && !was_told && byte_buffer_size(&uses->news) < KEY_USES_NEWS_MAX * KEY_USES_NEWS_BYTES) {
        uint8_t bytes[KEY_USES_NEWS_BYTES];
        storage_put_u32(bytes, tag);
        bytes[sizeof tag] = frequency;
        byte_buffer_append(&uses->news, bytes, sizeof bytes);
    }
}

void key_uses_take_news(struct key_uses *uses, const uint8_t *bytes, size_t size)
{
    for (size_t at = 0; uses->buckets != NULL && at + KEY_USES_NEWS_BYTES <= size;
         at += KEY_USES_NEWS_BYTES) {
        const uint32_t tag = storage_get_u32(bytes + at);
        const uint64_t frequency = max_u64(bytes[at + sizeof tag], key_uses_get(uses, tag).frequency);
        put(uses, tag, now_tick(uses), (uint8_t)frequency);
    }
}

void key_uses_set(struct key_uses *uses, uint32_t tag, struct key_use use)
{
    put(uses, tag, now_tick(uses) - (uint32_t)min_u64(use.idle_ms / TICK_MS, INT32_MAX), use.frequency);
}

void key_uses_forget(struct key_uses *uses, uint32_t tag)
{
    struct key_uses_bucket *bucket = bucket_of(uses, tag);
    const unsigned slot = find_slot(bucket, tag);
    if (slot < SLOTS) {
        bucket->tags[slot] = 0;
    }
}
