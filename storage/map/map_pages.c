/* map_pages.c: see map_pages.h. The checks themselves are in page_checks.c. */
#include "map_pages.h"

#include "map_internal.h"

bool map_is_cold(const struct map *map)
{
    return page_checks_are_cold(&map->store->checks);
}

bool map_gathers_pages(const struct map *map)
{
    const struct page_checks *checks = &map->store->checks;
    return page_checks_are_stopped(checks) && page_checks_may_ask(checks);
}

/* Replacing it looks at no page. */
static bool remembers(const struct map *map, const struct map_part *part, const struct map_name *name)
{
    struct hash_cache_value known;
    return hash_cache_find(&map->hash_cache, map_cache_key(map, part, name), &known);
}

bool map_preload(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool replaces)
{
    struct page_checks *checks = &map->store->checks;
    if (page_checks_want_pause(checks)) {
        (void)page_checks_wait(checks);
    }
    if (!page_checks_may_ask(checks)) {
        return false;
    }
    if (key_size <= MAP_KEY_BYTES_MAX) {
        uint8_t bytes[MAP_NAME_BYTES_MAX];
        const struct map_part *part = map_part_of(map, database);
        const struct map_name name = map_name_key(map, bytes, key, key_size);
        if (!map_hides_store(map, part) && !map_buffers_know(part, &name) &&
            !(replaces && remembers(map, part, &name))) {
            map_store_ask(map->store, map_part_number(map, part), name.bytes, name.size, name.hash);
        }
    }
    return true;
}

bool map_need_again(struct map *map, const uint8_t *bytes, size_t size)
{
    struct page_checks *checks = &map->store->checks;
    const bool is_in_file = (uintptr_t)bytes - (uintptr_t)checks->cache.begin < map->store->shown->file_bytes;
    return size == 0 || !is_in_file || !page_checks_begin(checks) ||
           page_checks_need_bytes(checks, bytes, size);
}

bool map_await_pages(struct map *map)
{
    struct page_checks *checks = &map->store->checks;
    return checks->task != NULL && checks->task->missing.count > 0 && page_checks_wait(checks);
}

int map_file(const struct map *map)
{
    return map->store->checks.cache.file;
}

void map_note_read(struct map *map, const struct page_list *pages)
{
    page_cache_note_read(&map->store->checks.cache, pages);
}
