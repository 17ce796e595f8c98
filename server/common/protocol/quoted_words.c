/* quoted_words.c: see quoted_words.h. */
#include "quoted_words.h"

static int hex_digit(uint8_t byte)
{
    if (byte >= '0' && byte <= '9') {
        return byte - '0';
    }
    if (byte >= 'a' && byte <= 'f') {
        return byte - 'a' + 10;
    }
    if (byte >= 'A' && byte <= 'F') {
        return byte - 'A' + 10;
    }
    return -1;
}

/* One character after a backslash inside double quotes; `at` stands on the backslash, and a byte follows. */
static void unescape(struct quoted_words *words)
{
    const uint8_t *at = words->at;
    if (words->end - at >= 4 && at[1] == 'x' && hex_digit(at[2]) >= 0 && hex_digit(at[3]) >= 0) {
        *words->to++ = (uint8_t)(hex_digit(at[2]) * 16 + hex_digit(at[3]));
        words->at += 4;
        return;
    }
    uint8_t byte = at[1];
    switch (byte) {
    case 'n':
        byte = '\n';
        break;
    case 'r':
        byte = '\r';
        break;
    case 't':
        byte = '\t';
        break;
    case 'b':
        byte = '\b';
        break;
    case 'a':
        byte = '\a';
        break;
    default:
        break;
    }
    *words->to++ = byte;
    words->at += 2;
}

/* Inside quotes, behind the opening one. Steps over the closing one; false: there is none, or something
 * follows it. */
static bool read_quoted(struct quoted_words *words, uint8_t quote)
{
    while (words->at < words->end) {
        uint8_t byte = *words->at;
        bool more = words->end - words->at >= 2;
        if (byte == '\\' && more && quote == '"') {
            unescape(words);
        } else if (byte == '\\' && more && words->at[1] == '\'') {
            *words->to++ = '\'';
            words->at += 2;
        } else if (byte == quote) {
            words->at++;
            return words->at == words->end || quoted_words_is_blank(*words->at);
        } else {
            *words->to++ = byte;
            words->at++;
        }
    }
    return false;
}

/* One word, which does not begin with a blank. A quote may open in the middle of a word; its end ends the
 * word. */
static bool read_word(struct quoted_words *words)
{
    while (words->at < words->end) {
        uint8_t byte = *words->at;
        if (byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n') {
            return true;
        }
        words->at++;
        if (byte == '"' || byte == '\'') {
            return read_quoted(words, byte);
        }
        *words->to++ = byte;
    }
    return true;
}

enum quoted_words_result quoted_words_next(struct quoted_words *words)
{
    while (words->at < words->end && quoted_words_is_blank(*words->at)) {
        words->at++;
    }
    if (words->at == words->end) {
        return QUOTED_WORDS_END;
    }
    return read_word(words) ? QUOTED_WORDS_WORD : QUOTED_WORDS_UNBALANCED;
}
