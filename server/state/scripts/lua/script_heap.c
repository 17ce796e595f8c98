/* script_heap.c: see script_heap.h. */
#include "script_heap.h"

#include "minimum.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* The address sanitizer learns which bytes of the arena are nobody's. */
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HEAP_SANITIZED
#endif
#elif defined(__SANITIZE_ADDRESS__)
#define HEAP_SANITIZED
#endif
#ifdef HEAP_SANITIZED
#include <sanitizer/asan_interface.h>
#define close_bytes(bytes, size) __asan_poison_memory_region(bytes, size)
#define open_bytes(bytes, size)  __asan_unpoison_memory_region(bytes, size)
#else
#define close_bytes(bytes, size) ((void)(bytes), (void)(size))
#define open_bytes(bytes, size)  ((void)(bytes), (void)(size))
#endif

enum { KEPT_ARENA_BYTES = 4 * 1024 * 1024 }; /* that stay with the process between runs */

void script_heap_init(struct script_heap *heap, size_t bytes_max)
{
    void *arena =
        mmap(NULL, bytes_max, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (arena == MAP_FAILED) {
        abort();
    }
    *heap = (struct script_heap){.arena = arena, .arena_bytes = bytes_max, .bytes_max = bytes_max};
}

static void free_large_blocks(struct script_heap *heap)
{
    for (struct script_heap_link *link = LIST_FIRST(&heap->large), *next; link != NULL; link = next) {
        next = LIST_NEXT(link, in_heap);
        free(link);
    }
    LIST_INIT(&heap->large);
}

void script_heap_deinit(struct script_heap *heap)
{
    free_large_blocks(heap);
    open_bytes(heap->arena, heap->watched_bytes);
    munmap(heap->arena, heap->arena_bytes);
    *heap = (struct script_heap){0};
}

/* ---- the arena ---- */

static bool is_in_arena(const struct script_heap *heap, const void *block)
{
    return (uintptr_t)block - (uintptr_t)heap->arena < heap->arena_bytes;
}

static size_t round_up(size_t bytes)
{
    return (bytes + SCRIPT_HEAP_STEP_BYTES - 1) / SCRIPT_HEAP_STEP_BYTES * SCRIPT_HEAP_STEP_BYTES;
}

static void **free_list(struct script_heap *heap, size_t bytes)
{
    return &heap->state.free_blocks[round_up(bytes) / SCRIPT_HEAP_STEP_BYTES - 1];
}

/* Poisons only a little beyond the used part. Poisoning the whole arena would slow each node's start. */
static void watch_ahead(struct script_heap *heap)
{
#ifdef HEAP_SANITIZED
    enum { AHEAD_BYTES = 64 * 1024 };
    const size_t end = min_u64(heap->state.arena_used + AHEAD_BYTES, heap->arena_bytes);
    if (end > heap->watched_bytes) {
        close_bytes(heap->arena + heap->watched_bytes, end - heap->watched_bytes);
        heap->watched_bytes = end;
    }
#endif
    (void)heap;
}

/* NULL: there is no room in the arena. */
static void *take_from_arena(struct script_heap *heap, size_t bytes)
{
    void **first = bytes <= SCRIPT_HEAP_SMALL_BYTES ? free_list(heap, bytes) : NULL;
    void *block;
    if (first != NULL && *first != NULL) {
        block = *first;
        open_bytes(block, bytes < sizeof(void *) ? sizeof(void *) : bytes);
        memcpy(first, block, sizeof(void *));
    } else if (round_up(bytes) <= heap->arena_bytes - heap->state.arena_used) {
        block = heap->arena + heap->state.arena_used;
        heap->state.arena_used += round_up(bytes);
        watch_ahead(heap);
        open_bytes(block, bytes);
    } else {
        return NULL;
    }
    return block;
}

static void give_to_arena(struct script_heap *heap, void *block, size_t bytes)
{
    if (bytes <= SCRIPT_HEAP_SMALL_BYTES) {
        void **first = free_list(heap, bytes);
        open_bytes(block, sizeof(void *));
        memcpy(block, first, sizeof(void *));
        *first = block;
    } /* A larger one belongs to an image. */
    close_bytes(block, round_up(bytes));
}

/* ---- blocks from malloc() ---- */

static void *link_large(struct script_heap *heap, struct script_heap_link *link)
{
    LIST_INSERT_HEAD(&heap->large, link, in_heap);
    return link + 1;
}

static struct script_heap_link *unlink_large(void *block)
{
    struct script_heap_link *link = (struct script_heap_link *)block - 1;
    LIST_REMOVE(link, in_heap);
    return link;
}

static void *take_large(struct script_heap *heap, size_t bytes)
{
    struct script_heap_link *link = malloc(sizeof *link + bytes);
    return link == NULL ? NULL : link_large(heap, link);
}

/* NULL: the block is as it was. */
static void *resize_large(struct script_heap *heap, void *block, size_t new_bytes)
{
    struct script_heap_link *link = unlink_large(block);
    struct script_heap_link *moved = realloc(link, sizeof *link + new_bytes);
    void *resized = link_large(heap, moved == NULL ? link : moved);
    return moved == NULL ? NULL : resized;
}

/* ---- all blocks ---- */

static void *take(struct script_heap *heap, size_t bytes)
{
    bool in_arena = bytes <= SCRIPT_HEAP_SMALL_BYTES || heap->is_for_image;
    void *block = in_arena ? take_from_arena(heap, bytes) : NULL;
    return block == NULL ? take_large(heap, bytes) : block;
}

static void give(struct script_heap *heap, void *block, size_t bytes)
{
    if (is_in_arena(heap, block)) {
        give_to_arena(heap, block, bytes);
    } else {
        free(unlink_large(block));
    }
}

static void *move(struct script_heap *heap, void *block, size_t old_bytes, size_t new_bytes)
{
    bool in_arena = is_in_arena(heap, block);
    if (!in_arena && new_bytes > SCRIPT_HEAP_SMALL_BYTES) {
        return resize_large(heap, block, new_bytes);
    }
    if (in_arena && round_up(old_bytes) == round_up(new_bytes)) {
        close_bytes(block, round_up(old_bytes));
        open_bytes(block, new_bytes);
        return block;
    }
    void *moved = take(heap, new_bytes);
    if (moved != NULL) {
        memcpy(moved, block, old_bytes < new_bytes ? old_bytes : new_bytes);
        give(heap, block, old_bytes);
    }
    return moved;
}

void *script_heap_resize(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct script_heap *heap = context;
    assert(block != NULL || old_bytes == 0);
    assert(old_bytes <= heap->state.bytes);
    if (new_bytes > old_bytes && heap->state.bytes - old_bytes + new_bytes > heap->bytes_max) {
        return NULL;
    }
    void *result = NULL;
    if (new_bytes == 0) {
        if (block != NULL) {
            give(heap, block, old_bytes);
        }
    } else if (block == NULL) {
        result = take(heap, new_bytes);
    } else {
        result = move(heap, block, old_bytes, new_bytes);
    }
    if (new_bytes > 0 && result == NULL) {
        if (new_bytes > old_bytes) {
            return NULL;
        }
        result = block; /* it stays where it is, and counts as smaller */
    }
    heap->state.bytes = heap->state.bytes - old_bytes + new_bytes;
    return result;
}

/* ---- saved and put back ---- */

bool script_heap_save(const struct script_heap *heap, struct byte_buffer *image)
{
    if (!LIST_EMPTY(&heap->large)) {
        return false;
    }
    open_bytes(heap->arena, heap->state.arena_used);
    byte_buffer_append(image, &heap->state, sizeof heap->state);
    byte_buffer_append(image, heap->arena, heap->state.arena_used);
    return true;
}

void script_heap_release(struct script_heap *heap)
{
    free_large_blocks(heap);
    if (heap->state.arena_used > KEPT_ARENA_BYTES) {
        (void)madvise(heap->arena, heap->state.arena_used, MADV_DONTNEED); /* else it stays */
    }
    close_bytes(heap->arena, heap->state.arena_used);
}

void script_heap_restore(struct script_heap *heap, const uint8_t *image)
{
    assert(LIST_EMPTY(&heap->large));
    memcpy(&heap->state, image, sizeof heap->state);
    open_bytes(heap->arena, heap->state.arena_used);
    memcpy(heap->arena, image + sizeof heap->state, heap->state.arena_used);
}
