/* silence.c: CLIENT REPLY ON, OFF and SKIP.
 *
 * A client that asked for no answer would take an unwanted one for that to a later command. So the requests
 * without an answer are chosen when they arrive, in that order. Their answers are written and counted as
 * usual, and thrown away.
 *
 * Redisson ends a transaction with CLIENT REPLY OFF, EXEC and CLIENT REPLY ON. Redis leaves the array of EXEC
 * one short then, and the OK of the last command fills it. Here the array is whole, and that command gets no
 * answer. The bytes are the same, and gateways can count them.
 */
#include "silence.h"

#include "command_text.h"

bool silence_covers(struct silence *silence, const struct argument *arguments, uint32_t count)
{
    bool is_skipped = silence->skips_next;
    silence->skips_next = false;
    if (arguments != NULL && count == 1 && command_word_is(&arguments[0], "reset")) {
        silence->off = silence->has_said_on = false;
    } else if (arguments != NULL && count == 3 && command_word_is(&arguments[0], "client") &&
               command_word_is(&arguments[1], "reply")) {
        if (command_word_is(&arguments[2], "on")) {
            const bool is_answered = silence->has_said_on;
            silence->off = silence->has_said_on = false;
            return is_answered;
        }
        if (command_word_is(&arguments[2], "off")) {
            silence->off = true;
        } else if (command_word_is(&arguments[2], "skip")) {
            silence->skips_next = !silence->off;
            return true;
        }
    }
    return silence->off || is_skipped;
}

void silence_note_queued(struct silence *silence, const struct argument *arguments, uint32_t count)
{
    silence->is_queued = count == 3 && command_word_is(&arguments[0], "client") &&
                         command_word_is(&arguments[1], "reply") && command_word_is(&arguments[2], "off");
}

/* Otherwise it has not run. */
void silence_end_transaction(struct silence *silence, const struct byte_buffer *replies)
{
    static const char OK[] = "\n+OK\r\n";
    const size_t size = byte_buffer_size(replies);
    if (size >= strlen(OK) && memcmp(byte_buffer_front(replies) + size - strlen(OK), OK, strlen(OK)) == 0) {
        silence->off = silence->has_said_on = true;
    }
}
