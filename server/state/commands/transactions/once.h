/* once.h: ONCE token seconds command: a write that is sent again is carried out once. See once.c. */
#ifndef ONCE_H
#define ONCE_H

#include "byte_buffer.h"
#include "command.h"
#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

enum { ONCE_ANSWER_BYTES_MAX = 64 * 1024 }; /* that are kept; of a blocking pop, as many as a value has */

/* How the first command of a transaction says that all of it is to be carried out once. */
struct once {
    struct argument token;
    uint64_t milliseconds; /* for which the answer is kept */
    bool is_alone;         /* one command was sent, without MULTI: its reply stands alone */
};

/* True: the command is ONCE. `arguments` begin with the name. */
bool once_is(const struct command *command);
/* The call that ONCE runs, or else the call itself. The command of either is NULL if it is unknown. */
struct command_call once_unwrap(struct command_call call);
/* NULL, or the error. */
const char *once_read(struct once *once, const struct argument *arguments, uint32_t count);
/* NULL, or why this command's answer cannot be kept. */
const char *once_check_command(const struct command *command, const struct argument *arguments,
                               uint32_t count);

/* True: there is nothing to carry out, and context->reply has the first answer, or an error. */
bool once_answer(struct command_context *context, const struct once *once);
/* It was carried out now. Keeps the answer, which is that of a transaction in RESP3, and replies. */
void once_keep(struct command_context *context, const struct once *once, const struct byte_buffer *answer,
               bool has_changed);

#endif
