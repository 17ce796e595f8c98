/* stream_words.h: the arguments that stream commands share. A function that takes a context and returns false
 * has refused the command. */
#ifndef STREAM_WORDS_H
#define STREAM_WORDS_H

#include "command.h"
#include "command_text.h"
#include "minimum.h"
#include "stream_id.h"

#define ERROR_STREAM_ID "ERR Invalid stream ID specified as stream command argument"

/* A client's word in an error, for "%.*s". */
#define SHOWN(word) (int)min_u64((word).size, 200), (word).size == 0 ? "" : (const char *)(word).bytes

/* What becomes of the pending entries of an entry that is removed. */
enum stream_references { REFERENCES_UNSAID, REFERENCES_KEEP, REFERENCES_DELETE, REFERENCES_ACKED };

struct stream_ids {
    const struct argument *words;
    uint32_t count;
};

static inline bool stream_refuse(struct command_context *context, const char *error)
{
    context->refusal = error;
    return false;
}

static inline bool stream_word_is(const struct argument *word, char sign)
{
    return word->size == 1 && word->bytes[0] == (uint8_t)sign;
}

/* The argument at `at` is this option, and so many values follow it. */
static inline bool stream_option_is(const struct command_context *context, uint32_t at, const char *option,
                                    uint32_t values_count)
{
    return at + values_count < context->arguments_count && command_word_is(&context->arguments[at], option);
}

/* These read the argument at `at`. `error`: if it is no integer. */
bool stream_take_integer(struct command_context *context, uint32_t at, const char *error, int64_t *number);
/* The same, but a negative number is 0. */
bool stream_take_amount(struct command_context *context, uint32_t at, const char *error, uint64_t *number);
/* `error`: if it is an integer, but not within the bounds. */
bool stream_take_within(struct command_context *context, uint32_t at, int64_t min, int64_t max,
                        const char *error, uint64_t *number);
bool stream_take_id(struct command_context *context, uint32_t at, struct stream_id *id);
/* An end of a range: also "-", "+", and an ID behind "(". */
bool stream_take_start(struct command_context *context, uint32_t at, struct stream_id *id);
bool stream_take_end(struct command_context *context, uint32_t at, struct stream_id *id);

bool stream_check_ids(struct command_context *context, struct stream_ids ids);
/* Of those that were checked. */
struct stream_id stream_ids_get(struct stream_ids ids, uint32_t i);
/* True: *references was unsaid, and this word says it. */
bool stream_read_references(const struct argument *word, enum stream_references *references);

#endif
