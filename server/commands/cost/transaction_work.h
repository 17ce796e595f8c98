/* transaction_work.h: how long a transaction takes. See transaction_work.c. */
#ifndef TRANSACTION_WORK_H
#define TRANSACTION_WORK_H

#include "command.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    /* Of values that one transaction copies, all together: about a seventh of a second. Reading takes half as
     * long. */
    TRANSACTION_WORK_BYTES_MAX = 512 * 1024 * 1024,
    /* So many commands for one key each never take longer. */
    TRANSACTION_SHORT = TRANSACTION_WORK_BYTES_MAX / MAP_VALUE_BYTES_MAX,
};

#define ERROR_TRANSACTION_WORK                                                                               \
    "ERR the transaction would take too long: of large values, it may copy 512 MiB or read 1 GiB"

/* With the values that the map has now. */
bool transaction_works_too_long(struct map *map, const struct argument *arguments, uint32_t count);
/* The most that its writes copy of values, without the elements of collections. */
uint64_t transaction_copied_bytes(struct map *map, const struct argument *arguments, uint32_t count);

#endif
