/* silence.c: CLIENT REPLY ON, OFF and SKIP.
 *
 * A client that asked for no answer would take an unwanted one for that to a later command. So the requests
 * without an answer are chosen when they arrive, in that order. Their answers are written and counted as
 * usual, and thrown away.
 */
#include "silence.h"

#include <string.h>
#include <strings.h>

static bool is(const struct argument *word, const char *text)
{
    return word->size == strlen(text) && strncasecmp((const char *)word->bytes, text, word->size) == 0;
}

bool silence_covers(struct silence *silence, const struct argument *arguments, uint32_t count)
{
    bool is_skipped = silence->skips_next;
    silence->skips_next = false;
    if (arguments != NULL && count == 1 && is(&arguments[0], "reset")) {
        silence->off = false;
    } else if (arguments != NULL && count == 3 && is(&arguments[0], "client") && is(&arguments[1], "reply")) {
        if (is(&arguments[2], "on")) {
            silence->off = false;
            return false;
        }
        if (is(&arguments[2], "off")) {
            silence->off = true;
        } else if (is(&arguments[2], "skip")) {
            silence->skips_next = !silence->off;
            return true;
        }
    }
    return silence->off || is_skipped;
}
