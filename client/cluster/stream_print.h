/* stream_print.h: the replies of stream commands, for people: a line for each entry, and tables. Pure.
 *
 * RESP2 and RESP3 look the same. Whatever a server sent is escaped.
 */
#ifndef STREAM_PRINT_H
#define STREAM_PRINT_H

#include "answer.h"
#include "byte_buffer.h"
#include "command_list.h"

/* `count` > 0. False: it is another command, or the reply is empty or does not look as expected. Then `text`
 * may have a part, which is of no use. */
bool stream_print_reply(struct byte_buffer *text, const struct answer *answer,
                        const struct command_argument *arguments, size_t count);
/* Whether it is an id, and fields with values. */
bool stream_print_is_entry(const struct answer *entry);
/* One line. False: it is no entry. */
bool stream_print_entry(struct byte_buffer *text, const struct answer *entry);

#endif
