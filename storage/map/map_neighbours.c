/* map_neighbours.c: what lies near a key that a write has found in LMDB is remembered with it
 * (hash_cache.h).
 *
 * After a start nothing is remembered, and the log is applied again: most keys of the map are asked for
 * within seconds, in no order. To read neighbouring pages together takes a fraction of the time. So there is
 * one lookup for several pages, and none for most keys. Later, when few keys are not known, it is the key's
 * own page only.
 *
 * Only pages in memory are read: a write must not wait for the disk because of keys that nobody asks for.
 * They are copied out of the page cache. To look at them where LMDB has them would take longer: each page
 * that a process touches for the first time costs it a fault.
 */
#include "lmdb_tree.h"
#include "map_internal.h"

#include <stdlib.h>
#include <sys/uio.h>

enum {
    NEIGHBOUR_WORK_BYTES = 64, /* in map_work_bytes() */
    KNOWN_PARTS = 8,           /* few keys are not known: less than one of so many */
};

/* The keys of one page, in a part of the map. */
struct page_keys {
    size_t count;
    struct map_store_neighbour list[MAP_STORE_NEIGHBOURS_MAX];
    uint64_t hashes[MAP_STORE_NEIGHBOURS_MAX];
};

/* Has the processor fetch the memory that remember_keys() will need. */
static void read_keys(struct map *map, const struct map_part *part, const uint8_t *place,
                      struct page_keys *keys)
{
    keys->count = map_store_get_neighbours(map->store, place, keys->list);
    map->store->checks.work += keys->count * NEIGHBOUR_WORK_BYTES;
    for (size_t i = 0; i < keys->count; i++) {
        keys->hashes[i] = map_name_hash(map->meta.hash_seed, keys->list[i].name, keys->list[i].name_size);
        map_prefetch_place(map, part->is.number, keys->hashes[i]);
    }
}

static void remember_keys(struct map *map, const struct map_part *part, const struct page_keys *keys)
{
    for (size_t i = 0; i < keys->count; i++) {
        const struct map_name name = {keys->list[i].name, keys->list[i].name_size, keys->hashes[i]};
        const struct hash_cache_key cache_key = map_cache_key(map, part, &name);
        struct hash_cache_value known;
        if (!keys->list[i].record.value.has_nodes && !hash_cache_find(&map->hash_cache, cache_key, &known) &&
            map_find_entry(map, part, &name) == NULL) {
            hash_cache_put(&map->hash_cache, cache_key, map_cached_value(&keys->list[i].record));
        }
    }
}

static void remember_pages(struct map *map, const struct map_part *part, const uint8_t *pages, size_t count)
{
    struct page_keys keys[2];
    for (size_t i = 0; i < count; i++) {
        read_keys(map, part, pages + i * map->store->page_bytes, &keys[i % 2]);
        if (i > 0) {
            remember_keys(map, part, &keys[(i - 1) % 2]);
        }
    }
    if (count > 0) {
        remember_keys(map, part, &keys[(count - 1) % 2]);
    }
}

/* How many of these leaves, from the first on, lie one behind the other in the file. */
static size_t count_run(const uint8_t *const *leaves, size_t count, size_t page_bytes)
{
    size_t run = 1;
    while (run < count && leaves[run] == leaves[0] + run * page_bytes) {
        run++;
    }
    return run;
}

/* Returns how many of the pages are in memory, from the first on: they are remembered. */
static size_t remember_run(struct map *map, const struct map_part *part, off_t at, size_t count,
                           uint8_t *copies)
{
    const size_t page_bytes = map->store->page_bytes;
    const struct lmdb_tree *tree = &map->store->reading.data[map_part_number(map, part)];
    /* Even a read that does not wait has the disk fetch what is missing. */
    const struct iovec piece = {copies, page_cache_present_bytes(tree->file + at, count * page_bytes)};
    int file = -1;
    if (piece.iov_len == 0 || mdb_env_get_fd(map->store->environment, &file) != 0) {
        return 0;
    }
    const ssize_t size = preadv2(file, &piece, 1, at, RWF_NOWAIT); /* not every file system can do that */
    const size_t whole = size > 0 ? (size_t)size / page_bytes : 0;
    size_t copied = 0;

    while (copied < whole &&
           lmdb_tree_has_leaf(tree, tree->file + at + copied * page_bytes, copies + copied * page_bytes)) {
        copied++;
    }
    remember_pages(map, part, copies, copied);
    return copied;
}

/* True: the page at `place` is among them. */
static bool remember_group(struct map *map, const struct map_part *part, const struct map_name *name,
                           const uint8_t *place)
{
    const size_t page_bytes = map->store->page_bytes;
    const uint8_t *leaves[LMDB_TREE_GROUP];
    const MDB_val key = map_store_borrow(name->bytes, name->size);
    const struct lmdb_tree *tree = &map->store->reading.data[map_part_number(map, part)];
    const size_t count = lmdb_tree_get_group(tree, &key, leaves);
    uint8_t *const copies = aligned_alloc(page_bytes, LMDB_TREE_GROUP * page_bytes);
    bool is_among_them = false;
    for (size_t first = 0, run = 0; first < count && copies != NULL; first += run) {
        run = count_run(leaves + first, count - first, page_bytes);
        const size_t read = remember_run(map, part, leaves[first] - tree->file, run, copies);
        is_among_them =
            is_among_them || (place >= leaves[first] && place < leaves[first] + read * page_bytes);
    }
    free(copies);
    return is_among_them;
}

void map_remember_neighbours(struct map *map, struct map_part *part, const struct map_name *name,
                             const struct map_record *found)
{
    const uint8_t *const place = found->compressed.bytes != NULL
                                     ? found->compressed.bytes - MAP_RECORD_COMPRESSED_HEAD_BYTES
                                     : found->value.bytes - MAP_RECORD_HEAD_BYTES;
    const uint64_t keys = map->meta.key_count, known = map->hash_cache.keys_count;
    /* If there is no room for all keys, those that are known are worth more. */
    if (keys > hash_cache_room(&map->hash_cache)) {
        return;
    }
    if (known >= keys - keys / KNOWN_PARTS || !remember_group(map, part, name, place)) {
        remember_pages(map, part, place, 1);
    }
}
