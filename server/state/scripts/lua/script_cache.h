/* script_cache.h: compiled scripts and libraries by the SHA-1 of their text; those that were not used for the
 * longest time go first. At most SCRIPT_COMPILED_COUNT_MAX, with SCRIPT_COMPILED_BYTES_MAX together.
 *
 * Those that run often also have an image (script_heap.h), which starts them faster. Images are much larger
 * than code, so they have a limit of their own. */
#ifndef SCRIPT_CACHE_H
#define SCRIPT_CACHE_H

#include "byte_buffer.h"
#include "hash_chains.h"
#include "script_flags.h"
#include "script_limits.h"

#include <sys/queue.h>

struct script_cache_entry {
    struct script script; /* the first: the engine's callers see only this */
    bool is_library;
    uint8_t *code; /* of script_compile_save() */
    size_t code_size;
    uint8_t *image; /* of script_interpreter_make_image(), or NULL */
    size_t image_size;
    uint32_t runs_count; /* without an image */
    struct hash_link link;
    TAILQ_ENTRY(script_cache_entry) by_use;
};

struct script_cache {
    struct hash_chains table;
    TAILQ_HEAD(, script_cache_entry) by_use; /* the first one goes next */
    uint32_t count;
    size_t bytes, images_bytes;
};

void script_cache_init(struct script_cache *cache);
void script_cache_clear(struct script_cache *cache);

/* NULL: it is not there. What is found counts as used. */
struct script_cache_entry *script_cache_find(struct script_cache *cache, const char *sha1, bool is_library);
/* Takes a copy of the code. The script was not there. */
struct script_cache_entry *script_cache_add(struct script_cache *cache, const struct script *script,
                                            bool is_library, const void *code, size_t code_size);
/* Takes a copy. The entry had none, and is the one that was used last. */
void script_cache_add_image(struct script_cache *cache, struct script_cache_entry *entry,
                            const struct byte_buffer *image);

#endif
