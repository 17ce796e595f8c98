/* script_cache.c: see script_cache.h. */
#include "script_cache.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void script_cache_init(struct script_cache *cache)
{
    *cache = (struct script_cache){0};
    cache->ring.older = cache->ring.newer = &cache->ring;
}

static struct script_cache_entry **bucket_of(struct script_cache *cache, const char *sha1)
{
    uint64_t number;
    memcpy(&number, sha1, sizeof number);
    number *= UINT64_C(0x9e3779b97f4a7c15); /* the digits are letters: most of their bits are the same */
    return &cache->buckets[(number >> 32) % SCRIPT_COMPILED_COUNT_MAX];
}

static void leave_ring(struct script_cache_entry *entry)
{
    entry->older->newer = entry->newer;
    entry->newer->older = entry->older;
}

static void enter_ring(struct script_cache *cache, struct script_cache_entry *entry)
{
    entry->newer = &cache->ring;
    entry->older = cache->ring.older;
    entry->older->newer = entry;
    cache->ring.older = entry;
}

static void forget(struct script_cache *cache, struct script_cache_entry *entry)
{
    struct script_cache_entry **link = bucket_of(cache, entry->script.sha1);
    while (*link != entry) {
        link = &(*link)->next_in_bucket;
    }
    *link = entry->next_in_bucket;
    leave_ring(entry);
    cache->count--;
    cache->bytes -= sizeof *entry + entry->code_size;
    free(entry->code);
    free(entry);
}

void script_cache_clear(struct script_cache *cache)
{
    while (cache->count > 0) {
        forget(cache, cache->ring.newer);
    }
}

struct script_cache_entry *script_cache_find(struct script_cache *cache, const char *sha1, bool is_library)
{
    struct script_cache_entry *entry = *bucket_of(cache, sha1);
    while (entry != NULL &&
           (entry->is_library != is_library || memcmp(entry->script.sha1, sha1, SHA1_HEX_BYTES) != 0)) {
        entry = entry->next_in_bucket;
    }
    if (entry != NULL) {
        leave_ring(entry);
        enter_ring(cache, entry);
    }
    return entry;
}

struct script_cache_entry *script_cache_add(struct script_cache *cache, const struct script *script,
                                            bool is_library, const void *code, size_t code_size)
{
    struct script_cache_entry *entry = calloc(1, sizeof *entry);
    uint8_t *copy = malloc(code_size);
    if (entry == NULL || copy == NULL) {
        abort();
    }
    memcpy(copy, code, code_size);
    *entry = (struct script_cache_entry){
        .script = *script, .is_library = is_library, .code = copy, .code_size = code_size};
    struct script_cache_entry **bucket = bucket_of(cache, script->sha1);
    entry->next_in_bucket = *bucket;
    *bucket = entry;
    enter_ring(cache, entry);
    cache->count++;
    cache->bytes += sizeof *entry + code_size;
    while (cache->count > SCRIPT_COMPILED_COUNT_MAX ||
           (cache->bytes > SCRIPT_COMPILED_BYTES_MAX && cache->count > 1)) {
        forget(cache, cache->ring.newer);
    }
    return entry;
}
