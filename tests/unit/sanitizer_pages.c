/* sanitizer_pages.c: saves page faults under ASan, where they take a third of the tests' time. ASan checks
 * the same with and without it, so failures of these calls do not matter. */
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { HUGE_BLOCK_BYTES_MIN = 3 << 20 };

void __sanitizer_malloc_hook(const volatile void *block, size_t size);

static uintptr_t page_of(uintptr_t address)
{
    return address - address % (uintptr_t)getpagesize();
}

void __sanitizer_malloc_hook(const volatile void *block, size_t size)
{
    if (size >= HUGE_BLOCK_BYTES_MIN) {
        (void)madvise((void *)page_of((uintptr_t)block), size, MADV_HUGEPAGE);
    }
}

/* ASan returns the shadow of each large block to the system, unless it is locked. Such blocks lie below the
 * stack. mlock() itself does nothing under ASan. */
__attribute__((constructor)) static void keep_shadow_memory(void)
{
    size_t scale = 0, offset = 0;
    __asan_get_shadow_mapping(&scale, &offset);
    const uintptr_t end = page_of(((uintptr_t)__builtin_frame_address(0) >> scale) + offset);
    (void)syscall(SYS_mlock2, page_of(end / 2), end / 2, MLOCK_ONFAULT);
}
#endif
