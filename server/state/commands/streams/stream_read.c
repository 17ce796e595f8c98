/* stream_read.c: see stream_read.h. */
#include "stream_read.h"

#include "stream_rows.h"
#include "stream_words.h"

#define ONLY_FOR_GROUPS(option)                                                                              \
    "ERR The " option " option is only supported by XREADGROUP. You called XREAD instead."
#define UNBALANCED(name, id)                                                                                 \
    "ERR Unbalanced '" name "' list of streams: for each stream key an ID or '" id "' must be specified."

const struct command_key_word XREAD_KEY_WORDS[] = {{"STREAMS", 1, -1, 2}, {0}};
const struct command_key_word XREADGROUP_KEY_WORDS[] = {{"STREAMS", 4, -1, 2}, {0}};

/* Each option may be repeated, but the search for STREAMS is made for each key, and must be short. */
enum { OPTION_WORDS_MAX = 32 };

/* Of an option with its values. One that is unknown is taken to have one value. */
static uint32_t count_option_words(const struct argument *option)
{
    return command_word_is(option, "group") ? 3 : command_word_is(option, "noack") ? 1 : 2;
}

bool stream_read_has_unknown_option(const struct command_call *call)
{
    if (call->command->opcode != OPCODE_xread) {
        return false;
    }
    const struct argument *words = call->arguments;
    for (uint32_t at = 1; at < call->count && !command_word_is(&words[at], "streams");
         at += count_option_words(&words[at])) {
        if (count_option_words(&words[at]) == 2 && !command_word_is(&words[at], "count") &&
            !command_word_is(&words[at], "block")) {
            return true;
        }
    }
    return false;
}

uint32_t command_xread_next_key(const struct argument *arguments, uint32_t count, uint32_t before)
{
    uint32_t at = 1;
    while (at < count && at < OPTION_WORDS_MAX && !command_word_is(&arguments[at], "streams")) {
        at += count_option_words(&arguments[at]);
    }
    const uint32_t first = at + 1, next = before == 0 ? first : before + 1;
    const bool is_sound = at < OPTION_WORDS_MAX && first < count && (count - first) % 2 == 0;
    return is_sound && next < first + (count - first) / 2 ? next : 0;
}

static void take_timeout(struct command_context *words, uint32_t at, struct stream_read *read)
{
    int64_t ms = 0;
    read->blocks = stream_take_integer(words, at, "ERR timeout is not an integer or out of range", &ms);
    read->timeout_ms = (uint64_t)ms;
    words->refusal = ms < 0 ? "ERR timeout is negative" : words->refusal;
}

/* Returns the position of the option's last word. */
static uint32_t take_option(struct command_context *words, uint32_t at, struct stream_read *read)
{
    const bool is_for_group = words->command->opcode == OPCODE_xreadgroup;
    if (stream_option_is(words, at, "block", 1)) {
        take_timeout(words, ++at, read);
    } else if (stream_option_is(words, at, "count", 1)) {
        (void)stream_take_amount(words, ++at, ERROR_NOT_AN_INTEGER, &read->count);
    } else if (stream_option_is(words, at, "group", 2)) {
        read->has_group = is_for_group || stream_refuse(words, ONLY_FOR_GROUPS("GROUP"));
        read->wish.group = words->arguments[++at];
        read->consumer = words->arguments[++at];
    } else if (stream_option_is(words, at, "noack", 0)) {
        read->needs_no_ack = is_for_group || stream_refuse(words, ONLY_FOR_GROUPS("NOACK"));
    } else if (!stream_option_is(words, at, "claim", 1)) {
        words->refusal = ERROR_SYNTAX;
    } else if (!is_for_group) {
        words->refusal = ONLY_FOR_GROUPS("CLAIM");
    } else if (stream_take_integer(words, ++at, "ERR min-idle-time is not an integer or out of range",
                                   &(int64_t){0})) {
        (void)stream_take_within(words, at, 0, INT64_MAX, "ERR min-idle-time must be a positive integer",
                                 &read->wish.claim_idle_ms);
    }
    return at;
}

const char *stream_read_parse(struct stream_read *read, const struct command_call *call)
{
    struct command_context words = command_call_context(COMMAND_AS_LOCAL, call, NULL, NULL, 0);
    const bool is_for_group = call->command->opcode == OPCODE_xreadgroup;
    uint32_t at = 1;
    *read = (struct stream_read){.wish.claim_idle_ms = STREAM_CLAIMS_NOTHING};
    while (words.refusal == NULL && at < OPTION_WORDS_MAX && !stream_option_is(&words, at, "streams", 1)) {
        at = take_option(&words, at, read) + 1;
    }
    if (words.refusal != NULL || at >= OPTION_WORDS_MAX) {
        return words.refusal != NULL ? words.refusal : ERROR_SYNTAX;
    }
    if ((call->count - at - 1) % 2 != 0) {
        return is_for_group ? UNBALANCED("xreadgroup", ">") : UNBALANCED("xread", "$");
    }
    read->keys_count = (call->count - at - 1) / 2;
    read->keys = &call->arguments[at + 1];
    read->ids = read->keys + read->keys_count;
    read->count = read->count == 0 ? UINT64_MAX : read->count;
    return is_for_group && !read->has_group ? "ERR Missing GROUP option for XREADGROUP" : NULL;
}

bool stream_read_blocks(const struct command_call *call)
{
    struct stream_read read;
    return stream_read_parse(&read, call) == NULL && read.blocks;
}
