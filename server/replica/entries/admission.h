/* admission.h: which commands of clients may go into the log. See admission.c. */
#ifndef ADMISSION_H
#define ADMISSION_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* It needs more space, perhaps. */
bool admission_grows(const struct command_call *call);
/* Why it may not; NULL: it may. The text is static, or in `buffer`. */
const char *admission_refuses(const struct replica *replica, const struct command_call *call,
                              char buffer[COMMAND_ERROR_BYTES_MAX]);
/* The same refusal for the client. `is_alone`: its EXEC stands for one command, and it has sent no MULTI. */
const char *admission_word_refusal(const char *refusal, bool is_alone);

#endif
