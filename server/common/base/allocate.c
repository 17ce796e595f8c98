/* allocate.c: see allocate.h. */
#include "allocate.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static void *check(void *memory, size_t size)
{
    if (memory == NULL) {
        fprintf(stderr, "out of memory (%zu bytes)\n", size);
        abort();
    }
    return memory;
}

/* New memory is given by the page when it is touched, which takes longer than filling the page: so large
 * buffers ask for the large pages that lie within them. They are not aligned for that: the C library does not
 * put an aligned block where one of its size was freed, so the heap would grow to several times as much.
 * The advice covers the whole block, because realloc() has to copy one whose parts differ. */
void *allocate_advise_huge(void *bytes, size_t capacity)
{
    if (capacity > HUGE_PAGE_BYTES) { /* a system that has none does without */
        const size_t before = (uintptr_t)bytes % (size_t)sysconf(_SC_PAGESIZE);
        (void)madvise((uint8_t *)bytes - before, before + capacity, MADV_HUGEPAGE);
    }
    return bytes;
}

static void *check_block(void *memory, size_t size)
{
    enum { LARGE_BYTES = 16 << 20 };
    return size > LARGE_BYTES ? allocate_advise_huge(check(memory, size), size) : check(memory, size);
}

void *allocate(size_t size)
{
    return check_block(malloc(size == 0 ? 1 : size), size);
}

void *allocate_zeroed(size_t count, size_t size)
{
    return count == 0 || size == 0 ? allocate(0) : check_block(calloc(count, size), count * size);
}

void *allocate_resized(void *memory, size_t count, size_t size)
{
    assert(size > 0);
    return check_block(reallocarray(memory, count == 0 ? 1 : count, size), count * size);
}

void *allocate_grown(void *items, uint32_t *capacity, uint32_t needed, size_t size)
{
    enum { CAPACITY_MIN = 16 };
    assert(needed <= UINT32_MAX / 2);
    while (*capacity < needed) {
        *capacity = *capacity == 0 ? CAPACITY_MIN : 2 * *capacity;
    }
    return allocate_resized(items, *capacity, size);
}

void *allocate_huge(size_t size)
{
    assert(size % HUGE_PAGE_BYTES == 0);
    void *memory = check(aligned_alloc(HUGE_PAGE_BYTES, size), size);
    (void)madvise(memory, size, MADV_HUGEPAGE); /* not every system has them */
    return memory;
}

void *allocate_copy(const void *bytes, size_t size)
{
    char *copy = allocate(size + 1);
    if (size > 0) {
        memcpy(copy, bytes, size);
    }
    copy[size] = '\0';
    return copy;
}

char *allocate_format(const char *format, ...)
{
    char *text = NULL;
    va_list arguments;
    va_start(arguments, format);
    const int length = vasprintf(&text, format, arguments);
    va_end(arguments);
    return check(length < 0 ? NULL : text, 0);
}
