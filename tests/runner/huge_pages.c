/* huge_pages.c: a library that the runner preloads into builds. gcc maps its heap by itself, so the settings
 * of malloc in builds.py do not reach it. This asks for huge pages there too. */
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { HUGE_PAGE_BYTES = 2 << 20 };

void *mmap(void *wanted, size_t size, int protection, int flags, int file, off_t offset)
{
    void *const mapped = (void *)syscall(SYS_mmap, wanted, size, protection, flags, file, offset);
    if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0 && size >= HUGE_PAGE_BYTES) {
        (void)madvise(mapped, size, MADV_HUGEPAGE);
    }
    return mapped;
}
