/* request.h: a command as a RESP array of bulk strings, the form in which every server takes it; and how to
 * ask a node something by the way. */
#ifndef REQUEST_H
#define REQUEST_H

#include "byte_buffer.h"
#include "command_list.h"
#include "node_connection.h"

#include <stddef.h>

void request_append(struct byte_buffer *request, const struct command_argument *arguments, size_t count);
void request_append_words(struct byte_buffer *request, const char *const *words, size_t count);
/* Sends the words and takes one answer; the caller deinits it. */
enum node_connection_result request_ask(struct node_connection *connection, const char *const *words,
                                        size_t count, struct answer *answer, const struct deadline *deadline)
    __attribute__((warn_unused_result));

#endif
