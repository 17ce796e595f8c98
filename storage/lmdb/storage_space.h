/* storage_space.h: how much room a store has on its disk. */
#ifndef STORAGE_SPACE_H
#define STORAGE_SPACE_H

#include <stdbool.h>
#include <stdint.h>

struct storage_space {
    /* The reserve is not whole, and the disk has nothing to make it so: what makes the data grow should be
     * refused, what removes or must be written goes on. */
    bool low;
    bool is_small;          /* the reserve is smaller than the one that was asked for (space_reserve.h) */
    uint64_t reserve_bytes; /* in force */
    uint64_t full_reserve_bytes; /* that was asked for */
    uint64_t room_bytes;         /* that can be written without asking the disk for more */
    uint64_t disk_free_bytes;    /* that the filesystem has left, for anybody */
    uint64_t capacity_bytes;     /* that the file has for the pages in use and those of a transaction */
};

#endif
