/* key_sorter.c: see key_sorter.h.
 *
 * In the file a pair is: number (8), size of the name (2), part (1), name. Runs follow each other without a
 * gap. They are merged by a heap of runs, each with a buffer of its own for reading.
 */
#include "key_sorter.h"

#include "allocate.h"
#include "map_record.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <errno.h>
#include <stdlib.h>

enum {
    PAIR_HEAD_BYTES = 11,
    PAIR_BYTES_MAX = PAIR_HEAD_BYTES + MAP_NAME_BYTES_MAX,
    WRITE_BYTES = 128 * 1024,
    READ_BYTES_MIN = 4096,
    READ_BYTES_MAX = 1024 * 1024,
    ITEMS_MIN = 64,
};

_Static_assert(READ_BYTES_MIN >= PAIR_BYTES_MAX, "a pair fits into the buffer of a run");

struct key_sorter_item {
    uint64_t number;
    uint32_t offset; /* of the name, in key_sorter.bytes */
    uint16_t size;
    uint8_t part;
};

struct key_sorter_run {
    uint64_t offset; /* in the file: of what is not yet in the buffer */
    uint64_t end;
    uint8_t *buffer;
    size_t filled;
    size_t position;
    struct key_sorter_pair pair; /* the smallest that is left; its key is in the buffer */
};

struct key_sorter {
    char *directory;
    size_t memory_bytes;
    bool sorted;
    uint64_t in_count;
    uint64_t in_sum; /* of the hashes of all pairs */
    uint64_t out_count;
    uint64_t out_sum;
    /* What is in memory. */
    struct key_sorter_item *items;
    size_t items_count;
    size_t items_capacity;
    size_t next_item;
    uint8_t *bytes;
    size_t bytes_size;
    size_t bytes_capacity;
    /* What is in the file. */
    int file; /* -1: none */
    uint64_t file_bytes;
    struct key_sorter_run *runs;
    size_t runs_count;
    size_t *heap; /* places in `runs`; the one with the smallest pair first */
    size_t heap_count;
    size_t read_bytes;
    bool top_was_handed_out;
};

struct key_sorter *key_sorter_create(const char *directory, size_t memory_bytes)
{
    struct key_sorter *sorter = allocate_zeroed(1, sizeof *sorter);
    sorter->directory = allocate_format("%s", directory);
    sorter->memory_bytes =
        memory_bytes > KEY_SORTER_MEMORY_BYTES_MIN ? memory_bytes : (size_t)KEY_SORTER_MEMORY_BYTES_MIN;
    sorter->memory_bytes = sorter->memory_bytes < UINT32_MAX ? sorter->memory_bytes : UINT32_MAX;
    sorter->file = -1;
    return sorter;
}

static void key_sorter_free_memory(struct key_sorter *sorter)
{
    free(sorter->items);
    free(sorter->bytes);
    sorter->items = NULL;
    sorter->bytes = NULL;
    sorter->items_count = sorter->items_capacity = 0;
    sorter->bytes_size = sorter->bytes_capacity = 0;
}

void key_sorter_destroy(struct key_sorter *sorter)
{
    if (sorter == NULL) {
        return;
    }
    key_sorter_free_memory(sorter);
    for (size_t i = 0; i < sorter->runs_count; i++) {
        free(sorter->runs[i].buffer);
    }
    free(sorter->runs);
    free(sorter->heap);
    storage_close_file(sorter->file);
    free(sorter->directory);
    free(sorter);
}

static uint64_t key_sorter_hash(const struct key_sorter_pair *pair)
{
    return storage_hash_chain(pair->number + pair->part, pair->name, pair->name_size);
}

static int key_sorter_compare(const struct key_sorter_pair *left, const struct key_sorter_pair *right)
{
    if (left->part != right->part) {
        return left->part < right->part ? -1 : 1;
    }
    if (left->number != right->number) {
        return left->number < right->number ? -1 : 1;
    }
    return map_name_compare(left->name, left->name_size, right->name, right->name_size);
}

/* ---- in memory ---- */

static struct key_sorter_pair key_sorter_item_pair(const struct key_sorter_item *item, const uint8_t *bytes)
{
    return (struct key_sorter_pair){item->part, item->number, bytes + item->offset, item->size};
}

static int key_sorter_compare_items(const void *left, const void *right, void *context)
{
    const struct key_sorter_pair a = key_sorter_item_pair(left, context);
    const struct key_sorter_pair b = key_sorter_item_pair(right, context);
    return key_sorter_compare(&a, &b);
}

static void key_sorter_sort_items(struct key_sorter *sorter)
{
    if (sorter->items_count > 1) {
        qsort_r(sorter->items, sorter->items_count, sizeof *sorter->items, key_sorter_compare_items,
                sorter->bytes);
    }
}

/* Sorting takes as much again as the items do. */
static bool key_sorter_has_room(const struct key_sorter *sorter, size_t key_size)
{
    return (sorter->items_count + 1) * sizeof *sorter->items * 2 + sorter->bytes_size + key_size <=
           sorter->memory_bytes;
}

static void key_sorter_keep(struct key_sorter *sorter, const struct key_sorter_pair *pair)
{
    const size_t key_size = pair->name_size;
    if (sorter->items_count == sorter->items_capacity) {
        sorter->items_capacity = sorter->items_capacity == 0 ? ITEMS_MIN : sorter->items_capacity * 2;
        sorter->items = allocate_resized(sorter->items, sorter->items_capacity, sizeof *sorter->items);
    }
    if (sorter->bytes_capacity - sorter->bytes_size < key_size) {
        size_t needed = sorter->bytes_size + key_size;
        sorter->bytes_capacity = needed * 2 < sorter->memory_bytes ? needed * 2 : sorter->memory_bytes;
        assert(sorter->bytes_capacity >= needed);
        sorter->bytes = allocate_resized(sorter->bytes, sorter->bytes_capacity, 1);
    }
    sorter->items[sorter->items_count++] = (struct key_sorter_item){.part = pair->part,
                                                                    .number = pair->number,
                                                                    .offset = (uint32_t)sorter->bytes_size,
                                                                    .size = (uint16_t)key_size};
    if (key_size > 0) {
        memcpy(sorter->bytes + sorter->bytes_size, pair->name, key_size);
    }
    sorter->bytes_size += key_size;
}

/* ---- in the file ---- */

static enum storage_status key_sorter_write_run(struct key_sorter *sorter, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    if (sorter->file < 0) {
        status = storage_open_nameless(sorter->directory, &sorter->file, error);
    }
    key_sorter_sort_items(sorter);
    const uint64_t start = sorter->file_bytes;
    uint8_t *buffer = allocate(WRITE_BYTES);
    size_t size = 0;
    for (size_t i = 0; i < sorter->items_count && status == STORAGE_OK; i++) {
        const struct key_sorter_item *item = &sorter->items[i];
        storage_put_u64(buffer + size, item->number);
        storage_put_u16(buffer + size + 8, item->size);
        buffer[size + 10] = item->part;
        if (item->size > 0) {
            memcpy(buffer + size + PAIR_HEAD_BYTES, sorter->bytes + item->offset, item->size);
        }
        size += PAIR_HEAD_BYTES + item->size;
        if (WRITE_BYTES - size < PAIR_BYTES_MAX || i + 1 == sorter->items_count) {
            status =
                storage_write_at(sorter->file, buffer, size, sorter->file_bytes, sorter->directory, error);
            sorter->file_bytes += size;
            size = 0;
        }
    }
    free(buffer);
    sorter->runs = allocate_resized(sorter->runs, (sorter->runs_count + 1), sizeof *sorter->runs);
    sorter->runs[sorter->runs_count++] = (struct key_sorter_run){.offset = start, .end = sorter->file_bytes};
    sorter->items_count = 0;
    sorter->bytes_size = 0;
    return status;
}

static enum storage_status key_sorter_fail(const struct key_sorter *sorter, struct storage_error *error)
{
    return storage_fail(error, STORAGE_FAILED,
                        "%s: what was written for sorting was not what was read: the disk is not sound",
                        sorter->directory);
}

/* Reads the next pair of a run; *found is false at its end. */
static enum storage_status key_sorter_advance_run(struct key_sorter *sorter, struct key_sorter_run *run,
                                                  bool *found, struct storage_error *error)
{
    if (run->filled - run->position < PAIR_BYTES_MAX && run->offset < run->end) {
        memmove(run->buffer, run->buffer + run->position, run->filled - run->position);
        run->filled -= run->position;
        run->position = 0;
        uint64_t left = run->end - run->offset;
        size_t size = sorter->read_bytes - run->filled;
        size = left < size ? (size_t)left : size;
        enum storage_status status = storage_read_at(sorter->file, run->buffer + run->filled, size,
                                                     run->offset, sorter->directory, error);
        if (status != STORAGE_OK) {
            return STORAGE_FAILED; /* a bad block here is none of the map */
        }
        run->offset += size;
        run->filled += size;
    }
    struct storage_reader reader =
        storage_reader_init(run->buffer + run->position, run->filled - run->position);
    *found = reader.size > 0;
    if (!*found) {
        return STORAGE_OK;
    }
    const uint8_t *head = storage_read_bytes(&reader, PAIR_HEAD_BYTES);
    size_t key_size = head == NULL ? 0 : storage_get_u16(head + 8);
    const uint8_t *key = storage_read_bytes(&reader, key_size);
    if (head == NULL || reader.failed || key_size > MAP_NAME_BYTES_MAX) {
        return key_sorter_fail(sorter, error);
    }
    run->pair = (struct key_sorter_pair){head[10], storage_get_u64(head), key, key_size};
    run->position += reader.offset;
    return STORAGE_OK;
}

/* ---- merging ---- */

static bool key_sorter_is_before(const struct key_sorter *sorter, size_t left, size_t right)
{
    return key_sorter_compare(&sorter->runs[sorter->heap[left]].pair,
                              &sorter->runs[sorter->heap[right]].pair) < 0;
}

static void key_sorter_sift_down(struct key_sorter *sorter, size_t place)
{
    for (;;) {
        size_t smallest = place;
        for (size_t child = place * 2 + 1; child <= place * 2 + 2; child++) {
            if (child < sorter->heap_count && key_sorter_is_before(sorter, child, smallest)) {
                smallest = child;
            }
        }
        if (smallest == place) {
            return;
        }
        size_t run = sorter->heap[place];
        sorter->heap[place] = sorter->heap[smallest];
        sorter->heap[smallest] = run;
        place = smallest;
    }
}

static enum storage_status key_sorter_begin_merge(struct key_sorter *sorter, struct storage_error *error)
{
    size_t share = sorter->memory_bytes / sorter->runs_count;
    sorter->read_bytes = share < READ_BYTES_MIN   ? READ_BYTES_MIN
                         : share > READ_BYTES_MAX ? READ_BYTES_MAX
                                                  : share;
    sorter->heap = allocate(sorter->runs_count * sizeof *sorter->heap);
    for (size_t i = 0; i < sorter->runs_count; i++) {
        bool found = false;
        sorter->runs[i].buffer = allocate(sorter->read_bytes);
        enum storage_status status = key_sorter_advance_run(sorter, &sorter->runs[i], &found, error);
        if (status != STORAGE_OK) {
            return status;
        }
        assert(found);
        sorter->heap[sorter->heap_count++] = i;
    }
    for (size_t i = sorter->heap_count / 2; i > 0; i--) {
        key_sorter_sift_down(sorter, i - 1);
    }
    return STORAGE_OK;
}

/* The pair that was handed out last makes room for the next one of its run. */
static enum storage_status key_sorter_drop_top(struct key_sorter *sorter, struct storage_error *error)
{
    bool found = false;
    enum storage_status status =
        key_sorter_advance_run(sorter, &sorter->runs[sorter->heap[0]], &found, error);
    if (status == STORAGE_OK && !found) {
        sorter->heap[0] = sorter->heap[--sorter->heap_count];
    }
    if (status == STORAGE_OK) {
        key_sorter_sift_down(sorter, 0);
    }
    return status;
}

/* ---- in and out ---- */

enum storage_status key_sorter_add(struct key_sorter *sorter, const struct key_sorter_pair *pair,
                                   struct storage_error *error)
{
    assert(!sorter->sorted && pair->name_size <= MAP_NAME_BYTES_MAX);
    enum storage_status status = STORAGE_OK;
    if (!key_sorter_has_room(sorter, pair->name_size)) {
        status = key_sorter_write_run(sorter, error);
    }
    key_sorter_keep(sorter, pair);
    sorter->in_count++;
    sorter->in_sum += key_sorter_hash(pair);
    return status;
}

enum storage_status key_sorter_sort(struct key_sorter *sorter, struct storage_error *error)
{
    assert(!sorter->sorted);
    sorter->sorted = true;
    if (sorter->runs_count == 0) {
        key_sorter_sort_items(sorter);
        return STORAGE_OK;
    }
    enum storage_status status = key_sorter_write_run(sorter, error);
    key_sorter_free_memory(sorter);
    return status == STORAGE_OK ? key_sorter_begin_merge(sorter, error) : status;
}

enum storage_status key_sorter_next(struct key_sorter *sorter, struct key_sorter_pair *pair, bool *found,
                                    struct storage_error *error)
{
    assert(sorter->sorted);
    *found = false;
    if (sorter->top_was_handed_out) {
        sorter->top_was_handed_out = false;
        enum storage_status status = key_sorter_drop_top(sorter, error);
        if (status != STORAGE_OK) {
            return status;
        }
    }
    if (sorter->heap_count > 0) {
        *pair = sorter->runs[sorter->heap[0]].pair;
        sorter->top_was_handed_out = true;
        *found = true;
    } else if (sorter->next_item < sorter->items_count) {
        *pair = key_sorter_item_pair(&sorter->items[sorter->next_item++], sorter->bytes);
        *found = true;
    }
    if (!*found) {
        bool same = sorter->out_count == sorter->in_count && sorter->out_sum == sorter->in_sum;
        return same ? STORAGE_OK : key_sorter_fail(sorter, error);
    }
    sorter->out_count++;
    sorter->out_sum += key_sorter_hash(pair);
    return STORAGE_OK;
}
