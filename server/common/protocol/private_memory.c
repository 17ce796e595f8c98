/* private_memory.c: see private_memory.h. */
#include "private_memory.h"

#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

void *private_memory_map(size_t size)
{
    void *bytes = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (bytes == MAP_FAILED) {
        return NULL;
    }
    (void)madvise(bytes, size, MADV_DONTDUMP);
    return bytes;
}

void private_memory_unmap(void *bytes, size_t size)
{
    (void)munmap(bytes, size);
}

/* A copy of zeros takes the same registers, and at this size all that smaller ones take. */
void private_memory_wipe_registers(void)
{
    static const uint8_t zeros[256];
    uint8_t copy[sizeof zeros];
    volatile size_t size = sizeof zeros; /* the compiler is not to write this copy in its own way */
    memcpy(copy, zeros, size);
    __asm__ volatile("" : : "r"(copy) : "memory");
}
