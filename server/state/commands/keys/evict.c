/* evict.c: see evict.h. */
#include "evict.h"

#include "cluster_settings.h"
#include "command_text.h"
#include "import_row.h"
#include "key_access.h"
#include "key_uses.h"
#include "minimum.h"

#include <string.h>

/* A key that has expired is left to the purge, which tells of that. */
static bool is_as_chosen(struct command_context *context, const struct argument *key, const uint8_t *chosen)
{
    struct map_value value;
    uint8_t version[MAP_VERSION_BYTES];
    if (!key_look(context, key, &value)) {
        return false;
    }
    map_version_write(version, value.version);
    return memcmp(version, chosen, sizeof version) == 0;
}

static void prefetch(struct command_context *context, const struct argument *keys, size_t count)
{
    struct map_next_key next[MAP_PREFETCH_MAX];
    const struct key_uses *uses = key_uses_of(context->map, context->database);
    for (size_t i = 0; i < count; i++) {
        next[i] = (struct map_next_key){keys[i].bytes, keys[i].size, context->database};
        map_prefetch_place(context->map, context->database,
                           map_hash_key(context->map, keys[i].bytes, keys[i].size));
        if (uses != NULL) {
            key_uses_prefetch(uses, key_uses_tag(context->map, context->database, &keys[i]));
        }
    }
    map_prefetch_keys(context->map, next, count);
}

void evict_run(struct command_context *context)
{
    const struct argument *versions = &context->arguments[1], *keys = &context->arguments[EVICT_FIRST_KEY];
    const size_t count = context->arguments_count - EVICT_FIRST_KEY;
    if (versions->size != count * MAP_VERSION_BYTES) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    struct key_uses *uses = key_uses_of(context->map, context->database);
    const uint64_t caches = cluster_setting(context->map, CLUSTER_SETTING_CACHES);
    const bool is_cache =
        cache_databases_have(caches, context->database) && !import_row_follows(context->map);
    for (size_t i = 0; i < count && is_cache; i++) {
        if (i % MAP_PREFETCH_MAX == 0) {
            prefetch(context, &keys[i], min_u64(count - i, MAP_PREFETCH_MAX));
        }
        if (!is_as_chosen(context, &keys[i], versions->bytes + i * MAP_VERSION_BYTES)) {
            continue;
        }
        (void)key_remove(context, context->database, &keys[i]);
        key_event(context, KEY_EVENTS_EVICTED, "evicted", &keys[i]);
        context->counts.keys_removed++;
        if (uses != NULL) {
            key_uses_forget(uses, key_uses_tag(context->map, context->database, &keys[i]));
        }
    }
    reply_integer(context->reply, context->counts.keys_removed);
}
