/* stream_words.c: see stream_words.h. */
#include "stream_words.h"

bool stream_take_integer(struct command_context *context, uint32_t at, const char *error, int64_t *number)
{
    const struct argument *word = &context->arguments[at];
    return number_parse_int64(word->bytes, word->size, number) || stream_refuse(context, error);
}

bool stream_take_amount(struct command_context *context, uint32_t at, const char *error, uint64_t *number)
{
    int64_t integer = 0;
    const bool is_integer = stream_take_integer(context, at, error, &integer);
    *number = integer < 0 ? 0 : (uint64_t)integer;
    return is_integer;
}

bool stream_take_within(struct command_context *context, uint32_t at, int64_t min, int64_t max,
                        const char *error, uint64_t *number)
{
    int64_t integer = 0;
    const bool is_integer = stream_take_integer(context, at, ERROR_NOT_AN_INTEGER, &integer);
    *number = (uint64_t)integer;
    return is_integer && ((integer >= min && integer <= max) || stream_refuse(context, error));
}

bool stream_take_id(struct command_context *context, uint32_t at, struct stream_id *id)
{
    return stream_id_read(context->arguments[at], 0, id) || stream_refuse(context, ERROR_STREAM_ID);
}

static bool take_bound(struct command_context *context, struct argument word, bool is_end,
                       struct stream_id *id)
{
    if (stream_word_is(&word, '-') || stream_word_is(&word, '+')) {
        *id = word.bytes[0] == '-' ? STREAM_ID_MIN : STREAM_ID_MAX;
        return true;
    }
    const bool is_excluded = word.size > 1 && word.bytes[0] == '(';
    if (!stream_id_read(is_excluded ? (struct argument){word.bytes + 1, word.size - 1} : word,
                        is_end ? UINT64_MAX : 0, id)) {
        return stream_refuse(context, ERROR_STREAM_ID);
    }
    if (is_excluded && !(is_end ? stream_id_decrease(id) : stream_id_increase(id))) {
        return stream_refuse(context, is_end ? "ERR invalid end ID for the interval"
                                             : "ERR invalid start ID for the interval");
    }
    return true;
}

bool stream_take_start(struct command_context *context, uint32_t at, struct stream_id *id)
{
    return take_bound(context, context->arguments[at], false, id);
}

bool stream_take_end(struct command_context *context, uint32_t at, struct stream_id *id)
{
    return take_bound(context, context->arguments[at], true, id);
}

bool stream_check_ids(struct command_context *context, struct stream_ids ids)
{
    for (uint32_t i = 0; i < ids.count; i++) {
        if (!stream_id_read(ids.words[i], 0, &(struct stream_id){0})) {
            return stream_refuse(context, ERROR_STREAM_ID);
        }
    }
    return true;
}

struct stream_id stream_ids_get(struct stream_ids ids, uint32_t i)
{
    struct stream_id id = STREAM_ID_MIN;
    (void)stream_id_read(ids.words[i], 0, &id);
    return id;
}

bool stream_read_references(const struct argument *word, enum stream_references *references)
{
    if (*references != REFERENCES_UNSAID) {
        return false;
    }
    *references = command_word_is(word, "keepref")  ? REFERENCES_KEEP
                  : command_word_is(word, "delref") ? REFERENCES_DELETE
                  : command_word_is(word, "acked")  ? REFERENCES_ACKED
                                                    : REFERENCES_UNSAID;
    return *references != REFERENCES_UNSAID;
}
