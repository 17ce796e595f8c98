/* apply_prefetch.h: data is spread all over the memory, and waiting for it would be much of the work. So what
 * the next commands of an entry need is fetched ahead, for several of them at a time. Only time depends
 * on it.
 */
#ifndef APPLY_PREFETCH_H
#define APPLY_PREFETCH_H

#include "entry_commands.h"

enum { APPLY_PREFETCH_STEP = 8 };

/* Before each command whose number is a multiple of the step. */
void apply_prefetch(struct map *map, const struct entry_commands *commands, uint32_t number);

#endif
