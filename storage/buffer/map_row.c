/* map_row.c: see map_row.h. Owners come and go on one thread. Another one may read what a checkpoint
 * sees. */
#include "map_row.h"

#include "allocate.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { CAPACITY_MIN = 4096 };

struct map_row_memory {
    uint32_t owners;
    size_t capacity;
    uint8_t bytes[];
};

struct map_row map_row_get(const struct map_row_share *share)
{
    return (struct map_row){.begun_index = share->begun_index,
                            .bytes = share->memory == NULL ? NULL : share->memory->bytes,
                            .size = share->size};
}

struct map_row_share map_row_share(const struct map_row_share *share)
{
    if (share->memory != NULL) {
        share->memory->owners++;
    }
    return *share;
}

void map_row_release(struct map_row_share *share)
{
    if (share->memory != NULL && --share->memory->owners == 0) {
        free(share->memory);
    }
    *share = (struct map_row_share){0};
}

uint8_t *map_row_extend(struct map_row_share *share, size_t size)
{
    const size_t needed = share->size + size;
    assert(size > 0 && needed <= MAP_ROW_BYTES_MAX);
    if (share->memory == NULL || needed > share->memory->capacity) {
        const size_t capacity = needed * 2 > CAPACITY_MIN ? needed * 2 : CAPACITY_MIN;
        struct map_row_memory *memory = allocate(sizeof *memory + capacity);
        struct map_row_share grown = *share;
        grown.memory = memory;
        memory->owners = 1;
        memory->capacity = capacity;
        if (share->memory != NULL) {
            memcpy(memory->bytes, share->memory->bytes, share->size);
        }
        map_row_release(share);
        *share = grown;
    }
    share->size = needed;
    return share->memory->bytes + needed - size;
}

void map_row_append(struct map_row_share *share, const uint8_t *bytes, size_t size)
{
    if (size > 0) {
        memcpy(map_row_extend(share, size), bytes, size);
    }
}
