/* write_buffer_expiry.c: the entries of a write buffer in the order (expiry, key).
 *
 * A binary heap for each kind. Each entry knows its place in its heap, so that a changed expiry moves its
 * element: no other work is ever left over for later.
 */
#include "allocate.h"
#include "map_record.h"
#include "write_buffer_internal.h"

#include <assert.h>

enum { HEAP_CAPACITY_MIN = 64 };

static bool expires_before(const struct write_buffer_expiry *left, const struct write_buffer_expiry *right)
{
    if (left->expiry_ms != right->expiry_ms) {
        return left->expiry_ms < right->expiry_ms;
    }
    return map_name_compare(left->entry->key, left->entry->key_size, right->entry->key,
                            right->entry->key_size) < 0;
}

static void set_element(struct write_buffer_heap *heap, size_t place,
                        const struct write_buffer_expiry *element)
{
    heap->elements[place] = *element;
    element->entry->heap_place = (uint32_t)place + 1;
}

/* Puts the element where it belongs, from a place that is free for it. */
static void settle(struct write_buffer_heap *heap, size_t place, struct write_buffer_expiry element)
{
    const struct write_buffer_expiry *elements = heap->elements;
    while (place > 0 && expires_before(&element, &elements[(place - 1) / 2])) {
        set_element(heap, place, &elements[(place - 1) / 2]);
        place = (place - 1) / 2;
    }
    for (;;) {
        size_t child = 2 * place + 1;
        if (child + 1 < heap->count && expires_before(&elements[child + 1], &elements[child])) {
            child++;
        }
        if (child >= heap->count || !expires_before(&elements[child], &element)) {
            break;
        }
        set_element(heap, place, &elements[child]);
        place = child;
    }
    set_element(heap, place, &element);
}

static size_t add_place(struct write_buffer_heap *heap)
{
    if (heap->count == heap->capacity) {
        heap->capacity = heap->capacity == 0 ? HEAP_CAPACITY_MIN : heap->capacity * 2;
        heap->elements = allocate_resized(heap->elements, heap->capacity, sizeof *heap->elements);
    }
    assert(heap->count < UINT32_MAX);
    return heap->count++;
}

static void remove_element(struct write_buffer_heap *heap, struct write_buffer_entry *entry)
{
    size_t place = entry->heap_place - 1;
    assert(entry->heap_place > 0 && place < heap->count);
    entry->heap_place = 0;
    struct write_buffer_expiry last = heap->elements[--heap->count];
    if (place < heap->count) {
        settle(heap, place, last);
    }
}

void write_buffer_change_expiry(struct write_buffer *buffer, struct write_buffer_entry *entry, bool deleted,
                                uint64_t expiry_ms)
{
    assert(!deleted || expiry_ms == 0);
    const uint64_t old = entry->deleted ? 0 : entry->expiry_ms;
    struct write_buffer_heap *old_heap = &buffer->heaps[map_expiry_kind(old)];
    struct write_buffer_heap *heap = &buffer->heaps[map_expiry_kind(expiry_ms)];
    entry->deleted = deleted;
    entry->expiry_ms = expiry_ms;
    if (old == expiry_ms) {
        return;
    }
    buffer->expiring_count -= old != 0 ? 1 : 0;
    buffer->expiring_count += expiry_ms != 0 ? 1 : 0;
    const bool stays = old != 0 && expiry_ms != 0 && old_heap == heap;
    if (old != 0 && !stays) {
        remove_element(old_heap, entry);
    }
    if (expiry_ms != 0) {
        settle(heap, stays ? entry->heap_place - 1 : add_place(heap),
               (struct write_buffer_expiry){.expiry_ms = expiry_ms, .entry = entry});
    }
}

void write_buffer_skip_expiry(struct write_buffer *buffer, enum map_expiry_kind kind)
{
    struct write_buffer_heap *heap = &buffer->heaps[kind];
    assert(heap->count > 0);
    remove_element(heap, heap->elements[0].entry);
}

const struct write_buffer_entry *write_buffer_first_expiry(const struct write_buffer *buffer,
                                                           enum map_expiry_kind kind)
{
    return buffer->heaps[kind].count > 0 ? buffer->heaps[kind].elements[0].entry : NULL;
}
