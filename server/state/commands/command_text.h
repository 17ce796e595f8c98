/* command_text.h: words of commands compared, and texts put together. For this folder and
 * server/state/scripts. */
#ifndef COMMAND_TEXT_H
#define COMMAND_TEXT_H

#include "byte_buffer.h"
#include "reply.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Error texts that several commands share, as Redis words them. */
#define ERROR_SYNTAX         "ERR syntax error"
#define ERROR_NOT_AN_INTEGER "ERR value is not an integer or out of range"
/* With its size and MAP_VALUE_BYTES_MAX. */
#define ERROR_VALUE_TOO_LONG "ERR value is too long: %zu bytes, at most %d are possible"
/* The same for one that a command would make longer. */
#define ERROR_GROWS_TOO_LONG "ERR string exceeds maximum allowed size: %zu bytes, at most %d are possible"

#define ERROR_ABANDONED  "ERR this node leads no more" /* no client gets it: the script runs again */
#define ERROR_WRONG_TYPE "WRONGTYPE Operation against a key holding the wrong kind of value"

#define ERROR_PATTERN_TOO_LONG "ERR pattern is too long: at most 1024 bytes are possible"
/* With COMMAND_REPLY_BYTES_MAX. */
#define ERROR_REPLY_TOO_LONG "ERR reply is too long: at most %d bytes are possible"

/* Equal to `lower` (lower case letters, digits, '-') in any case. */
bool command_word_is(const struct argument *word, const char *lower);
/* One of the arguments from `first` on is this word. */
bool command_has_word(const struct argument *arguments, uint32_t first, uint32_t count, const char *word);

/* Which letters of a command's name are capitals, as it was sent: bit n is for letter n. */
uint32_t command_capitals(const struct argument *name);
/* The name as it was sent; `name` is in lower case. */
enum { COMMAND_SPELLED_BYTES_MAX = 32 };
struct argument command_spell(const char *name, uint32_t capitals, char spelled[COMMAND_SPELLED_BYTES_MAX]);

/* The subcommand `word` of this container ("CLIENT") has arguments that it does not know. */
void command_reply_wrong_options(struct reply *reply, const struct argument *word, const char *container);

/* Printed at the end of the text. */
void command_text_append(struct byte_buffer *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
