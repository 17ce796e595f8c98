/* prefetch.h: has the processor fetch memory that will be needed soon. Any address is allowed. */
#ifndef PREFETCH_H
#define PREFETCH_H

#include <stddef.h>

enum { CACHE_LINE_BYTES = 64 };

static inline void prefetch_line(const void *address)
{
    __builtin_prefetch(address);
    __asm__ volatile(""); /* gcc drops the calls of a function that does nothing else */
}

static inline void prefetch_bytes(const void *bytes, size_t size)
{
    for (size_t at = 0; at < size; at += CACHE_LINE_BYTES) {
        prefetch_line((const char *)bytes + at);
    }
    if (size > 0) {
        prefetch_line((const char *)bytes + size - 1);
    }
}

#endif
