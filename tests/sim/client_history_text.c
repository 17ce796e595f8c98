/* client_history_text.c: see client_history_text.h. */
#include "client_history_text.h"

#include "transaction_walk.h"

#include <inttypes.h>
#include <stdio.h>

enum { SHOWN_BYTES_MAX = 60 };

static size_t show_bytes(const void *bytes, size_t size, char *text, size_t text_bytes)
{
    const uint8_t *from = bytes;
    size_t used = 0;
    for (; used < size && used < SHOWN_BYTES_MAX && used + 4 < text_bytes; used++) {
        text[used] = (char)(from[used] < ' ' || from[used] > '~' ? '?' : from[used]);
    }
    return used + (size_t)snprintf(text + used, text_bytes - used, "%s", used < size ? "..." : "");
}

size_t client_history_show_answer(const struct answer *answer, char *text, size_t text_bytes)
{
    size_t used = 0;
    if (answer->type == ANSWER_INTEGER) {
        return (size_t)snprintf(text, text_bytes, "%" PRId64, answer->integer);
    }
    if (answer->type != ANSWER_ARRAY && answer->type != ANSWER_SET && answer->type != ANSWER_MAP) {
        return answer->text == NULL ? (size_t)snprintf(text, text_bytes, "nil")
                                    : show_bytes(answer->text, answer->size, text, text_bytes);
    }
    if (answer->count == 0) {
        return (size_t)snprintf(text, text_bytes, "nothing");
    }
    text[0] = '\0';
    for (size_t i = 0; i < answer->count && used + SHOWN_BYTES_MAX + 8 < text_bytes; i++) {
        used += (size_t)snprintf(text + used, text_bytes - used, i == 0 ? "" : ", ");
        used += client_history_show_answer(&answer->elements[i], text + used, text_bytes - used);
    }
    return used;
}

size_t client_history_show_command(const uint8_t *encoded, char *text, size_t text_bytes)
{
    struct argument_list arguments = {0};
    struct command_call call;
    size_t used = 0;
    (void)command_call_read(encoded, command_codec_whole_size(encoded), &arguments, &call);
    const bool has_steps = transaction_is(call.command);
    text[0] = '\0';
    for (uint32_t i = 0; i < call.count && used + SHOWN_BYTES_MAX + 8 < text_bytes; i++) {
        const struct argument *word = &call.arguments[i];
        used += (size_t)snprintf(text + used, text_bytes - used, i == 0 ? "" : " ");
        used += has_steps && i >= TRANSACTION_FIRST_COMMAND
                    ? client_history_show_command(word->bytes, text + used, text_bytes - used)
                    : show_bytes(word->bytes, word->size, text + used, text_bytes - used);
    }
    argument_list_deinit(&arguments);
    return used;
}
