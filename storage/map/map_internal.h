/* map_internal.h: shared by the files map*.c. Not for other folders.
 *
 * The map has a part for each database (map_databases.h). Each part has three layers. From the newest: the
 * active table; the frozen table, while there is a checkpoint; LMDB. A draft, while it is on, is a table
 * above them. The newest layer that knows a key decides. A table that is `cleared` hides all older layers.
 *
 * The layers know names, not keys (map_name.h).
 */
#ifndef MAP_INTERNAL_H
#define MAP_INTERNAL_H

#include "hash_cache.h"
#include "map.h"
#include "map_databases.h"
#include "map_row.h"
#include "map_store.h"
#include "write_buffer.h"

#include <assert.h>

struct map_checkpoint {
    struct map_store *store;
    bool is_begun;                                    /* the parts may have frozen tables */
    const struct write_buffer *tables[MAP_DATABASES]; /* they; they belong to the parts */
    struct map_databases databases;
    struct map_meta meta;
    struct map_row_share rows[MAP_ROWS_COUNT];
    struct space_need need;
    uint64_t stored_before[MAP_DATABASES]; /* the bytes of each part in LMDB, before it was written ... */
    bool was_counted;                      /* ... if they were known */
    bool written;
    bool is_paced;
    struct paced_sync sync;
    _Atomic clockid_t writer_clock; /* of the processor time of the thread that writes it; 0: none does */
    /* Gets each checkpoint that was written, on the same thread (map_compaction.h). NULL: nobody does. */
    void (*echo)(void *context, const struct map_store_changes *changes);
    void *echo_context;
};

struct map_part {
    struct map_database is;      /* as of everything that was applied */
    uint64_t expiring_keys;      /* the same */
    struct write_buffer *active; /* map->nothing: no write since the last freeze */
    struct write_buffer *frozen; /* NULL unless the checkpoint that is on its way has one */
    struct write_buffer *draft;  /* above all others while drafts are on; NULL: it has changed nothing here */
    uint64_t draft_keys;         /* how many it has with the draft, if there is one */
    uint64_t salt;               /* in the hash cache, so that what it knew of a cleared part is forgotten */
    bool is_used;                /* it is in map->used */
};

#define MAP_GENERATION_LIVE UINT64_MAX

enum { MAP_LAST_PUTS = 4096 };

struct map {
    struct map_store *store;
    struct map_part *parts;               /* MAP_DATABASES of them */
    struct map_part *used[MAP_DATABASES]; /* those that have had keys since the map was opened */
    unsigned used_count;
    uint8_t places[MAP_DATABASES];       /* the part of each database */
    uint8_t draft_places[MAP_DATABASES]; /* the same in the draft */
    bool has_draft, is_drafting;         /* there is one; it is on */
    struct write_buffer *nothing;        /* always empty */
    struct write_buffer *retired;        /* nobody reads them; see map_free_retired_memory() */
    struct hash_cache hash_cache;
    struct map_checkpoint checkpoint;
    struct map_meta meta;                      /* as of everything that was applied */
    struct map_row_share rows[MAP_ROWS_COUNT]; /* the same */
    uint64_t durable_index;                    /* <= frozen_index <= meta.applied_index */
    uint64_t frozen_index;                     /* applied_index at the last freeze */
    uint64_t bytes_since_freeze, changes_since_freeze;
    uint64_t frozen_bytes, frozen_changes; /* what these two were at the last freeze */
    size_t buffer_bytes_max;
    uint64_t replay_ms;
    bool paces_syncs;
    bool counts_changes;
    struct key_uses *uses;
    uint64_t generation; /* of a view (write_buffer.h); else MAP_GENERATION_LIVE */
    struct {
        uint64_t generation;    /* of the last one that was opened */
        uint64_t retired_bytes; /* of tables that only they need */
        uint32_t count;
    } views;
    uint32_t guesses_count; /* since map_renew_guesses() */
    struct {                /* see map_puts.c */
        map_forgetting *tell;
        void *context;
        uint64_t known_since; /* a moment */
        uint64_t opened;      /* the same */
        uint64_t count;
        struct map_last_put {
            uint64_t hash, moment;
        } last[MAP_LAST_PUTS];
    } puts;
    bool in_entry; /* between map_begin_entry() and map_end_entry() */
    uint64_t entry_term;
    uint32_t node_bytes;        /* of struct map_options */
    uint32_t entry_trees_count; /* that this entry has made */
    uint64_t draft_trees_count; /* that all drafts have */
};

/* How the layers know a key. */
struct map_name {
    const uint8_t *bytes;
    size_t size;
    uint64_t hash;
};

/* `bytes` is its memory. */
struct map_name map_name_key(const struct map *map, uint8_t bytes[MAP_NAME_BYTES_MAX], const uint8_t *key,
                             size_t key_size);
static inline struct map_name map_name_again(const struct map *map, const uint8_t *bytes, size_t size)
{
    return (struct map_name){bytes, size, map_name_hash(map->meta.hash_seed, bytes, size)};
}

/* The part that is this database. */
static inline struct map_part *map_part_of(const struct map *map, unsigned database)
{
    assert(database < MAP_DATABASES);
    return &map->parts[(map->is_drafting ? map->draft_places : map->places)[database]];
}

static inline unsigned map_part_number(const struct map *map, const struct map_part *part)
{
    return (unsigned)(part - map->parts);
}

static inline const struct write_buffer *map_visible_draft(const struct map *map, const struct map_part *part)
{
    return map->is_drafting ? part->draft : NULL;
}

/* The frozen table, or NULL: there is none, or the active one hides it. */
static inline struct write_buffer *map_visible_frozen(const struct map_part *part)
{
    return part->active->cleared ? NULL : part->frozen;
}

enum { MAP_TABLES_MAX = 3 };

/* The tables that count, the newest first. Returns how many. */
static inline size_t map_get_tables(const struct map *map, const struct map_part *part,
                                    const struct write_buffer *tables[MAP_TABLES_MAX])
{
    const struct write_buffer *const all[MAP_TABLES_MAX] = {map_visible_draft(map, part), part->active,
                                                            part->frozen};
    size_t count = 0;
    for (size_t i = 0; i < MAP_TABLES_MAX && (count == 0 || !tables[count - 1]->cleared); i++) {
        if (all[i] != NULL) {
            tables[count++] = all[i];
        }
    }
    return count;
}

static inline const struct write_buffer_entry *
map_find_in(const struct map *map, const struct write_buffer *table, const struct map_name *name)
{
    return write_buffer_as_of(write_buffer_find(table, name->hash, name->bytes, name->size), map->generation);
}

/* Does one of the first `count` tables know this name, so that what is older does not count? */
static inline bool map_tables_know(const struct map *map, const struct write_buffer *const *tables,
                                   size_t count, const struct map_name *name)
{
    while (count > 0 && map_find_in(map, tables[count - 1], name) == NULL) {
        count--;
    }
    return count > 0;
}

static inline bool map_hides_store(const struct map *map, const struct map_part *part)
{
    const struct write_buffer *draft = map_visible_draft(map, part);
    return (draft != NULL && draft->cleared) || part->active->cleared ||
           (part->frozen != NULL && part->frozen->cleared);
}

/* Does a table know this name, so that LMDB's record of it does not count? */
bool map_buffers_know(const struct map_part *part, const struct map_name *name);

void map_note_put(struct map *map, const struct map_part *part, const struct map_name *name);
/* What was put up to this moment is about to be forgotten. */
void map_forget_puts(struct map *map, uint64_t moment);
uint64_t map_moment_after(uint64_t index);

/* A lookup may have found nothing although the key is there. */
static inline bool map_has_failed(const struct map *map)
{
    return map_error(map) != NULL || page_checks_are_stopped(&map->store->checks);
}

/* Breaks the map, because this index does not agree with the keys. */
void map_break_index(struct map *map, const char *index);

/* The map goes on with another store, which has the same content. The old one stays open. */
void map_replace_store(struct map *map, struct map_store *store);

/* Of struct map_usage. */
uint64_t map_stored_bytes(const struct map *map);
/* Before a name gets this value, as it is stored. NULL: before it is removed. */
void map_count_change(struct map *map, struct map_part *part, const struct map_name *name,
                      const struct map_value *stored);
/* Before a checkpoint begins, whose thread changes the counts of the store. */
void map_keep_counts(struct map *map);

/* Nobody reads this table any more. Frees it, or leaves that to map_free_retired_memory(). */
void map_retire_buffer(struct map *map, struct write_buffer *buffer);

/* What the tables know of a name, which may be a tombstone. NULL: nothing. */
const struct write_buffer_entry *map_find_entry(const struct map *map, const struct map_part *part,
                                                const struct map_name *name);

static inline struct hash_cache_value map_cached_value(const struct map_record *record)
{
    return (struct hash_cache_value){record->hash, record->value.expiry_ms != 0};
}

static inline struct hash_cache_key map_cache_key(const struct map *map, const struct map_part *part,
                                                  const struct map_name *name)
{
    return hash_cache_key(&map->hash_cache, part->salt, name->hash, name->bytes, name->size);
}

/* See map_neighbours.c. `found` is the name's record in LMDB. */
void map_remember_neighbours(struct map *map, struct map_part *part, const struct map_name *name,
                             const struct map_record *found);

/* Looks a name up through all layers. The value is as it is stored (map_name_get_key()). */
bool map_find(struct map *map, const struct map_part *part, const struct map_name *name,
              struct map_record *record);
/* True if it was present. */
bool map_remove(struct map *map, struct map_part *part, const struct map_name *name);

/* The hash by which tables find a node. No client chooses these numbers, and it is never stored: a cheap one
 * does. The factor is the golden ratio, so the nodes of one tree are spread evenly, and rarely collide. */
static inline uint64_t map_node_place(struct map_tree tree, uint64_t number)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = tree.entry * odd;
    hash = ((hash ^ hash >> 32) + tree.number) * odd;
    return ((hash ^ hash >> 32) + number) * odd;
}

/* Of struct map_node_calls. */
void map_prefetch_nodes(struct map *map, const struct map_next_node *nodes, size_t count);

/* No key has this tree any more; a key has got it. Not in drafts. */
void map_kill_tree(struct map *map, struct map_part *part, const struct map_root *root);
void map_keep_tree(struct map *map, struct map_part *part, const struct map_root *root);

/* From now on this part counts among those that are used. */
void map_use_part(struct map *map, struct map_part *part);
/* The tables that take the part's writes; they are made if need be. */
struct write_buffer *map_draft_of(struct map *map, struct map_part *part);
static inline struct write_buffer *map_active_of(struct map *map, struct map_part *part)
{
    if (part->active == map->nothing) {
        map_use_part(map, part);
        part->active = write_buffer_create(false, map->store->page_bytes);
    }
    return part->active;
}
/* Adds to what it holds; less are differences that wrap. */
static inline void map_change_sums(struct map *map, struct map_part *part, uint64_t keys,
                                   uint64_t expiring_keys, uint64_t digest)
{
    const bool is_plain = part->is.number == 0; /* its digest counts as it is */
    map->meta.digest -= is_plain ? part->is.digest : map_database_digest(&part->is);
    part->is.keys += keys;
    part->is.digest += digest;
    part->expiring_keys += expiring_keys;
    map->meta.key_count += keys;
    map->meta.digest += is_plain ? part->is.digest : map_database_digest(&part->is);
}

/* For a scan that has come to this hash. Returns after how many keys of LMDB it is to be called again. */
size_t map_prefetch_scan(struct map *map, const struct map_part *part, uint64_t hash, size_t count_max);

#endif
