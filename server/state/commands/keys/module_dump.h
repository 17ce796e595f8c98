/* module_dump.h: DUMP and RESTORE of the types that Redis has in modules (rdb_module_type.h). */
#ifndef MODULE_DUMP_H
#define MODULE_DUMP_H

#include "command.h"

/* For a value that key_find() has found. */
void module_dump_reply(struct command_context *context, const struct map_value *value);
/* The payload is whole, and of a module. Returns NULL, or the error, in `buffer`. */
const char *module_dump_restore(struct command_context *context, uint64_t expiry_ms,
                                char buffer[COMMAND_ERROR_BYTES_MAX]);

#endif
