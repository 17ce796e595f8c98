/* script_cache.c: see script_cache.h. */
#include "script_cache.h"

#include "allocate.h"

#include <stdlib.h>
#include <string.h>

void script_cache_init(struct script_cache *cache)
{
    *cache = (struct script_cache){.by_use = TAILQ_HEAD_INITIALIZER(cache->by_use)};
}

static void forget_image(struct script_cache *cache, struct script_cache_entry *entry)
{
    cache->images_bytes -= entry->image_size;
    free(entry->image);
    entry->image = NULL;
    entry->image_size = 0;
}

static void forget(struct script_cache *cache, struct script_cache_entry *entry)
{
    forget_image(cache, entry);
    hash_chains_remove(&cache->table, &entry->link);
    TAILQ_REMOVE(&cache->by_use, entry, by_use);
    cache->count--;
    cache->bytes -= sizeof *entry + entry->code_size;
    free(entry->code);
    free(entry);
}

void script_cache_clear(struct script_cache *cache)
{
    while (cache->count > 0) {
        forget(cache, TAILQ_FIRST(&cache->by_use));
    }
}

struct script_cache_entry *script_cache_find(struct script_cache *cache, const char *sha1, bool is_library)
{
    for (struct hash_link *link = hash_chains_first(&cache->table, sha1_hash(sha1)); link != NULL;
         link = link->next) {
        struct script_cache_entry *entry = HASH_CHAINS_ITEM(link, struct script_cache_entry, link);
        if (entry->is_library == is_library && memcmp(entry->script.sha1, sha1, SHA1_HEX_BYTES) == 0) {
            TAILQ_REMOVE(&cache->by_use, entry, by_use);
            TAILQ_INSERT_TAIL(&cache->by_use, entry, by_use);
            return entry;
        }
    }
    return NULL;
}

struct script_cache_entry *script_cache_add(struct script_cache *cache, const struct script *script,
                                            bool is_library, const void *code, size_t code_size)
{
    struct script_cache_entry *entry = allocate_zeroed(1, sizeof *entry);
    *entry = (struct script_cache_entry){.script = *script,
                                         .is_library = is_library,
                                         .code = allocate_copy(code, code_size),
                                         .code_size = code_size};
    hash_chains_add(&cache->table, &entry->link, sha1_hash(script->sha1));
    TAILQ_INSERT_TAIL(&cache->by_use, entry, by_use);
    cache->count++;
    cache->bytes += sizeof *entry + code_size;
    while (cache->count > SCRIPT_COMPILED_COUNT_MAX ||
           (cache->bytes > SCRIPT_COMPILED_BYTES_MAX && cache->count > 1)) {
        forget(cache, TAILQ_FIRST(&cache->by_use));
    }
    return entry;
}

void script_cache_add_image(struct script_cache *cache, struct script_cache_entry *entry,
                            const struct byte_buffer *image)
{
    entry->image_size = byte_buffer_size(image);
    entry->image = allocate_copy(byte_buffer_front(image), entry->image_size);
    cache->images_bytes += entry->image_size;
    for (struct script_cache_entry *old = TAILQ_FIRST(&cache->by_use);
         old != NULL && cache->images_bytes > SCRIPT_IMAGES_BYTES_MAX; old = TAILQ_NEXT(old, by_use)) {
        forget_image(cache, old);
    }
}
