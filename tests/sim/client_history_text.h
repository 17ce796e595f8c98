/* client_history_text.h: commands and answers as a failure shows them. What does not fit is left out; the
 * text has room for 70 bytes at least. Both return its length. */
#ifndef CLIENT_HISTORY_TEXT_H
#define CLIENT_HISTORY_TEXT_H

#include "answer.h"

size_t client_history_show_answer(const struct answer *answer, char *text, size_t text_bytes);
/* Of one as the log has it. */
size_t client_history_show_command(const uint8_t *encoded, char *text, size_t text_bytes);

#endif
