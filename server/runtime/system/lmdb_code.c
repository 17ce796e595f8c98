/* lmdb_code.c: see lmdb_code.h. */
#include "lmdb_code.h"

#include <stdint.h>

/* lmdb_code.ld defines these. */
extern const char lmdb_code_begin[], lmdb_code_end[];

bool lmdb_code_holds(const void *address)
{
    return (uintptr_t)address >= (uintptr_t)lmdb_code_begin && (uintptr_t)address < (uintptr_t)lmdb_code_end;
}
