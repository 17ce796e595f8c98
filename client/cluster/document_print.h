/* document_print.h: the replies of JSON.GET and JSON.MGET for people: indented, and without added quotes.
 *
 * It moves only the blanks. A JSON library would round large numbers.
 */
#ifndef DOCUMENT_PRINT_H
#define DOCUMENT_PRINT_H

#include "answer.h"
#include "byte_buffer.h"
#include "command_list.h"

/* False: the reply is no such document, and nothing was added. */
bool document_print_reply(struct byte_buffer *text, const struct answer *answer,
                          const struct command_argument *arguments, size_t count);
/* JSON.GET with INDENT, NEWLINE or SPACE: its reply is shown as plain text. */
bool document_print_asks_for_layout(const struct command_argument *arguments, size_t count);

#endif
