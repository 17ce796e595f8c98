/* allocate.h: allocation that never fails: out of memory aborts, here. Everything is freed with free().
 *
 * What a client or a member can make kvd allocate is limited before it comes here. A size may be 0.
 */
#ifndef ALLOCATE_H
#define ALLOCATE_H

#include <stddef.h>
#include <stdint.h>

void *allocate(size_t size) __attribute__((malloc, returns_nonnull));
void *allocate_zeroed(size_t count, size_t size) __attribute__((malloc, returns_nonnull));
/* As realloc() of an array. New items are not zeroed. */
void *allocate_resized(void *memory, size_t count, size_t size) __attribute__((returns_nonnull));
/* Whole huge pages, not zeroed: a multiple of HUGE_PAGE_BYTES. */
enum { HUGE_PAGE_BYTES = 2 * 1024 * 1024 };
void *allocate_huge(size_t size);
/* For a block that will be filled soon. Very large ones get this by themselves. */
void *allocate_advise_huge(void *bytes, size_t capacity);
/* Returns an aligned address in `block`. Allocate the block with `alignment` bytes to spare. */
static inline uint8_t *allocate_align(uint8_t *block, size_t alignment)
{
    return block + (alignment - (uintptr_t)block % alignment);
}
/* A copy of the bytes, with a zero byte behind them. */
void *allocate_copy(const void *bytes, size_t size) __attribute__((returns_nonnull));
/* A new string, as printf() writes it. */
char *allocate_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

void *allocate_grown(void *items, uint32_t *capacity, uint32_t needed, size_t size);

/* For a growing array: returns `items`, perhaps moved, with space for `needed`. The capacity doubles. */
static inline void *allocate_reserve(void *items, uint32_t *capacity, uint32_t needed, size_t size)
{
    return needed <= *capacity ? items : allocate_grown(items, capacity, needed, size);
}

#endif
