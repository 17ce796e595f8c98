/* write_buffer.c: the entries of a table, and its hash table (slot_segment.h).
 *
 * Hashes are spread evenly, so all segments would grow at about the same time. To make them grow one after
 * the other, each may be filled a little more than the one before.
 */
#include "write_buffer.h"

#include "allocate.h"
#include "prefetch.h"
#include "write_buffer_internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    FILL_MAX_FIRST = 36,       /* slot_segment.fill_max of the first segment ... */
    FILL_MAX_LAST = 48,        /* ... and of the last one */
    ROOM_MAX = UINT16_MAX - 7, /* a larger value has an allocation of its own */
    PAGE_OVERHEAD_BYTES = 128, /* that a key costs on LMDB's pages: headers and nodes */
    NOT_SHARED_BYTES = 148,    /* key and value share a page if they are so much smaller than half of it */

    PREFETCH_BYTES = 192,      /* of an entry: its head, its key, and a small value */
    ALLOCATION_BYTES = 16,     /* what malloc() takes beyond a value */
    RELEASE_WORK_BYTES = 2048, /* to free one value takes as long as to free so many bytes of the arena */
};

/* A value that is larger than the room behind its key. It is freed when it is replaced. */
struct outside_value {
    uint32_t capacity;
    uint8_t bytes[];
};

/* After this segment has got more slots. */
static void number_slots(struct write_buffer *buffer, size_t segment)
{
    size_t first = buffer->first_numbers[segment];
    for (size_t i = segment; i < SLOT_SEGMENTS; i++) {
        buffer->first_numbers[i] = first;
        first += buffer->segments[i].slots_count;
    }
    buffer->slots_count = first;
}

struct write_buffer *write_buffer_create(bool cleared, size_t one_page_bytes)
{
    struct write_buffer *buffer = allocate_zeroed(1, sizeof *buffer);
    buffer->one_page_bytes = one_page_bytes;
    buffer->cleared = cleared;
    for (unsigned i = 0; i < SLOT_SEGMENTS; i++) {
        unsigned more = (FILL_MAX_LAST - FILL_MAX_FIRST) * i / (SLOT_SEGMENTS - 1);
        slot_segment_init(&buffer->segments[i], FILL_MAX_FIRST + more);
    }
    number_slots(buffer, 0);
    return buffer;
}

struct write_buffer *write_buffer_nodes(struct write_buffer *buffer)
{
    if (buffer->nodes == NULL) {
        buffer->nodes = write_buffer_create(false, buffer->one_page_bytes);
        buffer->nodes->generation = buffer->generation;
    }
    return buffer->nodes;
}

void write_buffer_set_generation(struct write_buffer *buffer, uint64_t generation)
{
    buffer->generation = generation;
    if (buffer->nodes != NULL) {
        buffer->nodes->generation = generation;
    }
}

static uint8_t *room_of(struct write_buffer_entry *entry)
{
    return entry->key + entry->key_size;
}

static struct outside_value *outside_of(const struct write_buffer_entry *entry)
{
    struct outside_value *outside = NULL;
    assert(entry->value_is_outside);
    memcpy(&outside, entry->key + entry->key_size, sizeof outside);
    return outside;
}

static size_t large_bytes(const struct outside_value *outside)
{
    enum { SMALL_BYTES_MAX = 4096 };
    return outside->capacity > SMALL_BYTES_MAX ? outside->capacity : 0;
}

static size_t outside_bytes(const struct outside_value *outside)
{
    return ALLOCATION_BYTES + sizeof *outside + outside->capacity;
}

static void give_back(struct write_buffer *buffer, struct outside_value *outside)
{
    assert(buffer->outside_bytes >= outside_bytes(outside));
    buffer->outside_bytes -= outside_bytes(outside);
    buffer->large_bytes -= large_bytes(outside);
    free(outside);
}

static void release_outside(struct write_buffer *buffer, struct write_buffer_entry *entry)
{
    if (entry->value_is_outside) {
        give_back(buffer, outside_of(entry));
        entry->value_is_outside = false;
    }
}

/* Frees outside values of the newest chunk, which is the next one to be freed. */
static size_t release_some_outside(struct write_buffer *buffer, size_t bytes)
{
    const struct buffer_arena_chunk *chunk = NULL;
    uint8_t *begin = NULL;
    size_t size = 0, done = 0;
    if (buffer->outside_bytes > 0 && buffer_arena_next(&buffer->arena, &chunk, &begin, &size)) {
        while (buffer->released < size && done < bytes) {
            struct write_buffer_entry *entry = (void *)(begin + buffer->released);
            buffer->released += write_buffer_entry_bytes(entry);
            if (entry->value_is_outside) {
                done += RELEASE_WORK_BYTES + outside_of(entry)->capacity;
                release_outside(buffer, entry);
            }
        }
    }
    return done;
}

size_t write_buffer_destroy_some(struct write_buffer **some, size_t bytes)
{
    struct write_buffer *buffer = *some;
    size_t done = buffer->nodes == NULL ? 0 : write_buffer_destroy_some(&buffer->nodes, bytes);
    while (done < bytes && buffer->arena.bytes > 0) {
        done += release_some_outside(buffer, bytes - done);
        if (done < bytes) {
            done += buffer_arena_free_newest(&buffer->arena);
            buffer->released = 0;
        }
    }
    if (done < bytes) {
        done += write_buffer_bytes(buffer);
        for (size_t i = 0; i < SLOT_SEGMENTS; i++) {
            slot_segment_deinit(&buffer->segments[i]);
        }
        for (size_t i = 0; i < MAP_EXPIRY_KINDS; i++) {
            free(buffer->heaps[i].elements);
        }
        free(buffer);
        *some = NULL;
    }
    return done;
}

void write_buffer_destroy(struct write_buffer *buffer)
{
    if (buffer != NULL) {
        (void)write_buffer_destroy_some(&buffer, SIZE_MAX);
        assert(buffer == NULL);
    }
}

static bool shares_page(const struct write_buffer *buffer, size_t key_size, size_t value_size)
{
    return key_size + value_size < buffer->one_page_bytes / 2 - NOT_SHARED_BYTES;
}

/* Pages may be half full, and a large value has pages of its own. */
static uint64_t value_page_bytes(const struct write_buffer *buffer, size_t key_size, size_t value_size)
{
    return value_size + (shares_page(buffer, key_size, value_size) ? value_size : buffer->one_page_bytes);
}

/* A key is in three tables. */
uint64_t write_buffer_page_bytes(const struct write_buffer *buffer, size_t key_size, size_t value_size)
{
    return 2 * (PAGE_OVERHEAD_BYTES + 3 * (uint64_t)key_size) +
           value_page_bytes(buffer, key_size, value_size);
}

static uint64_t *sum_for_value(struct write_buffer *buffer, size_t key_size, size_t value_size)
{
    return shares_page(buffer, key_size, value_size) ? &buffer->shared_page_bytes : &buffer->own_page_bytes;
}

static void write_buffer_count_value(struct write_buffer *buffer, const struct write_buffer_entry *entry,
                                     size_t value_size)
{
    const uint64_t old = value_page_bytes(buffer, entry->key_size, entry->value_size);
    const uint64_t now = value_page_bytes(buffer, entry->key_size, value_size);
    assert(buffer->page_bytes >= old);
    buffer->page_bytes += now - old;
    *sum_for_value(buffer, entry->key_size, entry->value_size) -= old;
    *sum_for_value(buffer, entry->key_size, value_size) += now;
    buffer->value_bytes_max =
        value_size > buffer->value_bytes_max ? (uint32_t)value_size : buffer->value_bytes_max;
}

size_t write_buffer_bytes(const struct write_buffer *buffer)
{
    const size_t heaped =
        buffer->heaps[MAP_EXPIRY_LOG_TIME].capacity + buffer->heaps[MAP_EXPIRY_WALL_CLOCK].capacity;
    return sizeof *buffer + buffer->slots_count * sizeof(struct write_buffer_slot) + buffer->arena.bytes +
           buffer->outside_bytes + heaped * sizeof(struct write_buffer_expiry) +
           (buffer->nodes == NULL ? 0 : write_buffer_bytes(buffer->nodes));
}

size_t write_buffer_filled_bytes(const struct write_buffer *buffer)
{
    return write_buffer_bytes(buffer) - buffer_arena_free_bytes(&buffer->arena) -
           (buffer->nodes == NULL ? 0 : buffer_arena_free_bytes(&buffer->nodes->arena));
}

void write_buffer_prefetch_place(const struct write_buffer *buffer, uint64_t hash)
{
    const struct slot_segment *segment = write_buffer_segment(buffer, hash);
    prefetch_line(&segment->slots[slot_segment_home(segment, hash)]);
}

void write_buffer_prefetch(const struct write_buffer_entry *entry)
{
    prefetch_bytes(entry, PREFETCH_BYTES);
}

bool write_buffer_prefetch_entry(const struct write_buffer *buffer, uint64_t hash)
{
    const struct slot_segment *segment = write_buffer_segment(buffer, hash);
    const struct write_buffer_slot *slot = &segment->slots[slot_segment_seek(segment, hash)];
    const bool is_there = slot->entry != NULL && slot->hash == hash;
    if (is_there) {
        write_buffer_prefetch(slot->entry);
    }
    return is_there;
}

/* A tombstone without a slot. */
static inline struct write_buffer_entry *make_entry(struct write_buffer *buffer, const uint8_t *key,
                                                    size_t key_size, size_t value_size,
                                                    const struct write_buffer_entry *older)
{
    const struct write_buffer_history history = {buffer->generation, older};
    assert(key_size <= MAP_NAME_BYTES_MAX);
    /* A small value lies behind its key: one allocation, one place in memory. */
    size_t room = value_size <= ROOM_MAX ? value_size : 0;
    room = room < sizeof(struct outside_value *) ? sizeof(struct outside_value *) : room;
    const size_t bytes = buffer_arena_round(ENTRY_HEAD_BYTES + key_size + room);
    struct write_buffer_entry *entry =
        buffer_arena_allocate(&buffer->arena, bytes + (history.generation != 0 ? sizeof history : 0));
    memset(entry, 0, ENTRY_HEAD_BYTES);
    entry->key_size = (uint16_t)key_size;
    entry->room = (uint16_t)(bytes - ENTRY_HEAD_BYTES - key_size);
    entry->deleted = true;
    if (key_size > 0) {
        memcpy(entry->key, key, key_size);
    }
    if (history.generation != 0) {
        entry->has_history = true;
        memcpy((uint8_t *)entry + bytes, &history, sizeof history);
    }
    return entry;
}

/* A tombstone takes the slot of an entry that views see. */
static struct write_buffer_entry *replace_entry(struct write_buffer *buffer, uint64_t hash,
                                                struct write_buffer_entry *old, size_t value_size)
{
    struct write_buffer_entry *entry = make_entry(buffer, old->key, old->key_size, value_size, old);
    const uint64_t expiry_ms = old->expiry_ms;
    entry->version_index = old->version_index;
    entry->version_command = old->version_command;
    write_buffer_count_value(buffer, old, 0);
    write_buffer_change_expiry(buffer, old, old->deleted, 0); /* it leaves the heap */
    old->expiry_ms = expiry_ms;
    old->is_replaced = true;
    slot_segment_find(write_buffer_segment(buffer, hash), hash, old->key, old->key_size)->entry = entry;
    return entry;
}

static struct write_buffer_entry *write_buffer_insert(struct write_buffer *buffer, uint64_t hash,
                                                      const uint8_t *key, size_t key_size, size_t value_size)
{
    struct write_buffer_entry *entry = make_entry(buffer, key, key_size, value_size, NULL);
    const size_t number = (size_t)(write_buffer_segment(buffer, hash) - buffer->segments);
    struct slot_segment *segment = &buffer->segments[number];
    const size_t slots_count = segment->slots_count;
    slot_segment_insert(segment, hash, key, key_size)->entry = entry;
    if (segment->slots_count != slots_count) {
        number_slots(buffer, number);
    }
    buffer->entries_count++;
    buffer->page_bytes += write_buffer_page_bytes(buffer, key_size, 0);
    return entry;
}

static void store_outside(struct write_buffer *buffer, struct write_buffer_entry *entry, const uint8_t *bytes,
                          size_t size)
{
    /* What grew once may grow again (APPEND): leave room. */
    const size_t capacity = entry->value_size > 0 && size > entry->value_size ? size + size / 4 : size;
    struct outside_value *outside = allocate(sizeof *outside + capacity);
    outside->capacity = (uint32_t)capacity;
    memcpy(outside->bytes, bytes, size);
    release_outside(buffer, entry);
    memcpy(room_of(entry), &outside, sizeof outside);
    entry->value_is_outside = true;
    buffer->outside_bytes += outside_bytes(outside);
    buffer->large_bytes += large_bytes(outside);
}

/* Copies a value, over the old one if it fits there. `bytes` may be a part of the old one. */
static void write_buffer_store_value(struct write_buffer *buffer, struct write_buffer_entry *entry,
                                     const uint8_t *bytes, size_t size)
{
    struct outside_value *outside = entry->value_is_outside ? outside_of(entry) : NULL;
    write_buffer_count_value(buffer, entry, size);
    buffer->puts_count += entry->deleted ? 1 : 0;
    if (outside != NULL && size <= outside->capacity && size >= outside->capacity / 4) {
        memmove(outside->bytes, bytes, size);
    } else if (size > entry->room) {
        store_outside(buffer, entry, bytes, size);
    } else {
        if (size > 0) {
            memmove(room_of(entry), bytes, size);
        }
        if (outside != NULL) {
            give_back(buffer, outside);
            entry->value_is_outside = false;
        }
    }
    entry->value_size = (uint32_t)size;
}

static void set_head(struct write_buffer *buffer, struct write_buffer_entry *entry,
                     struct map_version version, uint64_t expiry_ms, uint64_t content_hash)
{
    write_buffer_change_expiry(buffer, entry, false, expiry_ms);
    entry->version_index = version.index;
    entry->version_command = version.command;
    entry->content_hash = content_hash;
}

/* `room`: for the value, if the entry is new. */
static inline struct write_buffer_entry *find_changeable(struct write_buffer *buffer, uint64_t hash,
                                                         const uint8_t *key, size_t key_size, size_t room)
{
    struct write_buffer_entry *entry = write_buffer_find(buffer, hash, key, key_size);
    return entry == NULL                           ? write_buffer_insert(buffer, hash, key, key_size, room)
           : write_buffer_is_viewed(buffer, entry) ? replace_entry(buffer, hash, entry, room)
                                                   : entry;
}

struct write_buffer_entry *write_buffer_put_node(struct write_buffer *buffer, uint64_t hash,
                                                 const struct map_node_key *key, const struct map_node *node,
                                                 size_t spare)
{
    struct write_buffer_entry *entry =
        find_changeable(buffer, hash, key->bytes, MAP_NODE_KEY_BYTES, node->size + spare);
    write_buffer_store_value(buffer, entry, node->bytes, node->size);
    entry->deleted = false;
    entry->content_hash = node->hash;
    return entry;
}

void write_buffer_put(struct write_buffer *buffer, uint64_t hash, const uint8_t *key, size_t key_size,
                      const struct map_value *value, uint64_t content_hash)
{
    assert(value->size <= MAP_NODE_BYTES_MAX);
    struct write_buffer_entry *entry = find_changeable(buffer, hash, key, key_size, value->size);
    write_buffer_store_value(buffer, entry, value->bytes, value->size);
    entry->type = (uint8_t)value->type;
    entry->has_nodes = value->has_nodes;
    set_head(buffer, entry, value->version, value->expiry_ms, content_hash);
}

void write_buffer_set_header(struct write_buffer *buffer, struct write_buffer_entry *entry,
                             struct map_version version, uint64_t expiry_ms, uint64_t content_hash)
{
    assert(!entry->deleted && !write_buffer_is_viewed(buffer, entry));
    set_head(buffer, entry, version, expiry_ms, content_hash);
}

void write_buffer_delete(struct write_buffer *buffer, uint64_t hash, const uint8_t *key, size_t key_size)
{
    struct write_buffer_entry *entry = find_changeable(buffer, hash, key, key_size, 0);
    write_buffer_change_expiry(buffer, entry, true, 0);
    release_outside(buffer, entry);
    write_buffer_count_value(buffer, entry, 0);
    entry->value_size = 0;
    buffer->deletes_count++;
}

struct map_value write_buffer_value(const struct write_buffer_entry *entry)
{
    assert(!entry->deleted);
    return (struct map_value){
        .type = (enum map_value_type)entry->type,
        .has_nodes = entry->has_nodes,
        .version = {.index = entry->version_index, .command = entry->version_command},
        .expiry_ms = entry->expiry_ms,
        .bytes = entry->value_is_outside ? outside_of(entry)->bytes : entry->key + entry->key_size,
        .size = entry->value_size,
    };
}

struct map_node write_buffer_node(const struct write_buffer_entry *entry)
{
    const struct map_value value = write_buffer_value(entry);
    return (struct map_node){.bytes = value.bytes, .size = value.size, .hash = entry->content_hash};
}

uint8_t *write_buffer_value_bytes(struct write_buffer_entry *entry)
{
    assert(!entry->deleted);
    return entry->value_is_outside ? outside_of(entry)->bytes : room_of(entry);
}

size_t write_buffer_seek(const struct write_buffer *buffer, uint64_t hash)
{
    const struct slot_segment *segment = write_buffer_segment(buffer, hash);
    return buffer->first_numbers[segment - buffer->segments] + slot_segment_seek(segment, hash);
}

/* The last segment that begins at or before this number. */
static size_t segment_of_number(const struct write_buffer *buffer, size_t number)
{
    size_t first = 0;
    for (size_t count = SLOT_SEGMENTS; count > 1; count -= count / 2) {
        size_t middle = first + count / 2;
        first = buffer->first_numbers[middle] <= number ? middle : first;
    }
    return first;
}

const struct write_buffer_slot *write_buffer_next(const struct write_buffer *buffer, size_t *number)
{
    for (size_t s = segment_of_number(buffer, *number); s < SLOT_SEGMENTS; s++) {
        const struct slot_segment *segment = &buffer->segments[s];
        const size_t first = buffer->first_numbers[s];
        for (; *number < first + segment->slots_count; (*number)++) {
            if (segment->slots[*number - first].entry != NULL) {
                return &segment->slots[*number - first];
            }
        }
    }
    return NULL;
}
