/* request.c: a command as a RESP array of bulk strings. */
#include "request.h"

#include "text.h"

#include <string.h>

static void request_append_bulk(struct byte_buffer *request, const char *bytes, size_t size)
{
    text_append_format(request, "$%zu\r\n", size);
    byte_buffer_append(request, bytes, size);
    byte_buffer_append(request, "\r\n", 2);
}

void request_append(struct byte_buffer *request, const struct command_argument *arguments, size_t count)
{
    text_append_format(request, "*%zu\r\n", count);
    for (size_t i = 0; i < count; i++) {
        request_append_bulk(request, arguments[i].bytes, arguments[i].size);
    }
}

void request_append_words(struct byte_buffer *request, const char *const *words, size_t count)
{
    text_append_format(request, "*%zu\r\n", count);
    for (size_t i = 0; i < count; i++) {
        request_append_bulk(request, words[i], strlen(words[i]));
    }
}

enum node_connection_result request_ask(struct node_connection *connection, const char *const *words,
                                        size_t count, struct answer *answer, const struct deadline *deadline)
{
    struct byte_buffer request = {0};
    request_append_words(&request, words, count);
    enum node_connection_result result =
        node_connection_send(connection, byte_buffer_front(&request), byte_buffer_size(&request), deadline);
    byte_buffer_deinit(&request);
    if (result == NODE_CONNECTION_OK || result == NODE_CONNECTION_ANSWERED) {
        result = node_connection_receive(connection, answer, deadline);
    }
    return result;
}
