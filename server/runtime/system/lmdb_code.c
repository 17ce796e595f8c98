/* lmdb_code.c: see lmdb_code.h.
 *
 * A signal handler must not ask the loader, which takes locks. So the code is looked up before main().
 */
#include "lmdb_code.h"

#include <link.h>
#include <lmdb.h>
#include <stddef.h>
#include <stdint.h>

/* lmdb_code.ld defines these. They are NULL in a program that was linked without it. */
extern const char lmdb_code_begin[] __attribute__((weak));
extern const char lmdb_code_end[] __attribute__((weak));

struct span {
    uintptr_t begin, end;
};

static struct span code;

static bool span_holds(struct span span, const void *address)
{
    return (uintptr_t)address >= span.begin && (uintptr_t)address < span.end;
}

/* From the first to the last of the object's segments that have the flag. */
static struct span span_of(const struct dl_phdr_info *object, uint32_t flag)
{
    struct span span = {.begin = UINTPTR_MAX};

    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        if (segment->p_type == PT_LOAD && (segment->p_flags & flag) != 0) {
            const uintptr_t begin = object->dlpi_addr + segment->p_vaddr, end = begin + segment->p_memsz;
            span.begin = begin < span.begin ? begin : span.begin;
            span.end = end > span.end ? end : span.end;
        }
    }
    return span;
}

/* The library is known by one of its texts. The address of a function may be that of a stub in the
 * program. */
static int look_at(struct dl_phdr_info *object, size_t size, void *text_of_lmdb)
{
    const struct span whole = span_of(object, PF_R | PF_X);

    (void)size;
    if (!span_holds(whole, text_of_lmdb)) {
        return 0;
    }
    if (!span_holds(whole, &code)) {
        code = span_of(object, PF_X);
    }
    return 1;
}

__attribute__((constructor)) static void find_code(void)
{
    code = (struct span){.begin = (uintptr_t)lmdb_code_begin, .end = (uintptr_t)lmdb_code_end};
    (void)dl_iterate_phdr(look_at, mdb_strerror(MDB_NOTFOUND));
}

bool lmdb_code_holds(const void *address)
{
    return span_holds(code, address);
}
