/* purge.h: removes keys and fields of hashes that have expired. */
#ifndef PURGE_H
#define PURGE_H

#include "command.h"

/* The earliest first, the same on every node. False: it has done COMMAND_PURGE_KEYS_MAX steps, and more may
 * be due. Adds the keys to context->counts.keys_removed. */
bool purge_until(struct command_context *context, uint64_t until_ms);

#endif
