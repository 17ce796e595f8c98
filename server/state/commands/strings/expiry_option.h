/* expiry_option.h: EX, PX, EXAT and PXAT, as SET and its like take them. */
#ifndef EXPIRY_OPTION_H
#define EXPIRY_OPTION_H

#include "command.h"

enum expiry_kind { EXPIRY_NONE, EXPIRY_EX, EXPIRY_PX, EXPIRY_EXAT, EXPIRY_PXAT };

bool expiry_option_is(const struct argument *word, enum expiry_kind *kind);
/* When the key expires. NULL, or the error. Before the log, with base_ms 0, it finds all errors but an
 * overflow. */
const char *expiry_option_read(const struct command *command, enum expiry_kind kind,
                               const struct argument *word, uint64_t base_ms, uint64_t *expiry_ms,
                               char buffer[COMMAND_ERROR_BYTES_MAX]);
/* What was read, as the expiry of a value. */
uint64_t expiry_option_to_store(const struct command_context *context, enum expiry_kind kind,
                                uint64_t expiry_ms);

#endif
