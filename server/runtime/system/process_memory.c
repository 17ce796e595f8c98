/* process_memory.c: see process_memory.h. */
#include "process_memory.h"

#include "control_group.h"
#include "minimum.h"

#include <link.h>
#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    HEAP_END_BYTES_MAX = 4 * 1024 * 1024,
    HEAP_BLOCK_BYTES_MAX = 32 * 1024 * 1024,
    HEAP_BLOCK_PARTS = 256, /* of the memory */
};

static uint64_t read_resident_bytes(bool with_files)
{
    unsigned long long pages_all = 0, pages_resident = 0, pages_of_files = 0;
    FILE *file = fopen("/proc/self/statm", "re");

    if (file == NULL) {
        return 0;
    }
    int fields = fscanf(file, "%llu %llu %llu", &pages_all, &pages_resident, &pages_of_files);

    (void)fclose(file);
    pages_resident -= with_files ? 0 : pages_of_files;
    return fields == 3 ? (uint64_t)pages_resident * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

uint64_t process_memory_resident_bytes(void)
{
    return read_resident_bytes(true);
}

uint64_t process_memory_own_bytes(void)
{
    return read_resident_bytes(false);
}

/* "max": none. */
static uint64_t parse_limit(const char *text)
{
    unsigned long long limit = 0;

    return sscanf(text, "%llu", &limit) == 1 ? limit : UINT64_MAX;
}

uint64_t process_memory_limit_bytes(void)
{
    static const struct control_group_number of_groups = {
        .file = "memory.max",
        .old_controller = "memory",
        .old_file = "memory.limit_in_bytes",
        .parse = parse_limit,
    };
    /* Above it the kernel all but stops the process: MemoryHigh= of systemd. */
    static const struct control_group_number of_throttling = {.file = "memory.high", .parse = parse_limit};
    uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    struct rlimit address_space = {.rlim_cur = RLIM_INFINITY};

    (void)getrlimit(RLIMIT_AS, &address_space);
    return min_u64(min_u64(machine, min_u64(control_group_find_limit(&of_groups),
                                            control_group_find_limit(&of_throttling))),
                   address_space.rlim_cur); /* infinity is the greatest number */
}

/* Each thread has a heap, and malloc_trim() leaves what is free at the end of it. By itself the C library
 * lets that grow to 64 MiB for each. Who sets the first limit must set the second, to where it would grow.
 * A process with little memory takes large blocks from the system and gives them back at once: in a heap they
 * would leave holes that it cannot afford. */
void process_memory_set_heaps(void)
{
    const uint64_t part = process_memory_limit_bytes() / HEAP_BLOCK_PARTS;

    (void)mallopt(M_TRIM_THRESHOLD, HEAP_END_BYTES_MAX);
    (void)mallopt(M_MMAP_THRESHOLD, part < HEAP_BLOCK_BYTES_MAX ? (int)part : HEAP_BLOCK_BYTES_MAX);
}

static int lock_segments(struct dl_phdr_info *object, size_t size, void *wants_crypto)
{
    const bool is_crypto = strstr(object->dlpi_name, "/libcrypto") != NULL;

    (void)size;
    for (size_t i = 0; i < object->dlpi_phnum && is_crypto == *(const bool *)wants_crypto; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];

        if (segment->p_type == PT_LOAD) {
            (void)mlock((const void *)(object->dlpi_addr + segment->p_vaddr), segment->p_filesz);
        }
    }
    return 0;
}

/* The usual limit is 8 MiB. That is enough for all but libcrypto, so that comes last. */
void process_memory_lock_code(void)
{
    (void)dl_iterate_phdr(lock_segments, &(bool){false});
    (void)dl_iterate_phdr(lock_segments, &(bool){true});
}
