/* commands_lcs.c: LCS, the longest common subsequence of two values. */
#include "command_text.h"
#include "common_subsequence.h"
#include "key_access.h"
#include "minimum.h"
#include "number_parse.h"
#include "open_string.h"
#include "string_rows.h"

#include <string.h>

enum {
    LCS_PAIRS_MAX = 1 << 28, /* of bytes: at most 64 MiB of memory, and some 20 ms */
    WORK_BYTES_PER_WORD = 2, /* of 64 pairs */
};

struct lcs_options {
    bool has_length, has_indexes, has_match_lengths;
    int64_t match_length_min;
};

static const char *lcs_parse(const struct argument *arguments, uint32_t count, struct lcs_options *options)
{
    *options = (struct lcs_options){0};
    for (uint32_t i = 3; i < count; i++) {
        if (command_word_is(&arguments[i], "idx")) {
            options->has_indexes = true;
        } else if (command_word_is(&arguments[i], "len")) {
            options->has_length = true;
        } else if (command_word_is(&arguments[i], "withmatchlen")) {
            options->has_match_lengths = true;
        } else if (command_word_is(&arguments[i], "minmatchlen") && i + 1 < count) {
            i++;
            if (!number_parse_int64(arguments[i].bytes, arguments[i].size, &options->match_length_min)) {
                return ERROR_NOT_AN_INTEGER;
            }
        } else {
            return ERROR_SYNTAX;
        }
    }
    return options->has_length && options->has_indexes
               ? "ERR If you want both the length and indexes, please just use IDX."
               : NULL;
}

static void reply_text(struct reply *reply, struct common_subsequence *common)
{
    struct byte_buffer text = {0};
    struct common_piece piece;
    uint8_t *bytes = byte_buffer_reserve(&text, common->length + 1);
    size_t begin = common->length;
    while (common_subsequence_take_piece(common, &piece)) {
        begin -= piece.size;
        memcpy(bytes + begin, common->a + piece.a, piece.size);
    }
    reply_bulk(reply, bytes, common->length);
    byte_buffer_deinit(&text);
}

static void reply_range(struct reply *reply, size_t begin, size_t size)
{
    reply_array(reply, 2);
    reply_integer(reply, (int64_t)begin);
    reply_integer(reply, (int64_t)(begin + size - 1));
}

static void reply_indexes(struct reply *reply, struct common_subsequence *common,
                          const struct lcs_options *options)
{
    struct byte_buffer matches = {0}; /* their number comes first and is not known yet */
    struct reply to_matches = {.out = &matches, .protocol = reply->protocol};
    struct common_piece piece;
    size_t count = 0;
    while (common_subsequence_take_piece(common, &piece)) {
        if ((int64_t)piece.size < options->match_length_min) {
            continue;
        }
        reply_array(&to_matches, options->has_match_lengths ? 3 : 2);
        reply_range(&to_matches, piece.a, piece.size);
        reply_range(&to_matches, piece.b, piece.size);
        if (options->has_match_lengths) {
            reply_integer(&to_matches, (int64_t)piece.size);
        }
        count++;
    }
    reply_map(reply, 2);
    reply_bulk_text(reply, "matches");
    reply_array(reply, count);
    if (reply->out != NULL && count > 0) {
        byte_buffer_append(reply->out, byte_buffer_front(&matches), byte_buffer_size(&matches));
    }
    reply_field_integer(reply, "len", (int64_t)common->length);
    byte_buffer_deinit(&matches);
}

void command_lcs(struct command_context *context)
{
    struct lcs_options options;
    const char *error = lcs_parse(context->arguments, context->arguments_count, &options);
    struct open_string first, second;
    (void)open_string_begin(&first, context, &context->arguments[1]);
    (void)open_string_begin(&second, context, &context->arguments[2]);
    if (context->refusal != NULL &&
        !command_answers_as_before(context, COMMAND_RULES_VERSION_OF_NEW_ANSWERS)) {
        context->refusal = "ERR The specified keys must contain string values"; /* before wrong options */
    } else if (error != NULL) {
        context->refusal = error;
    }
    if (context->refusal != NULL) {
        return;
    }
    const uint64_t pairs = first.text.size * second.text.size;
    if (pairs > LCS_PAIRS_MAX) {
        reply_error_format(
            context->reply,
            "ERR values are too long for LCS: the product of their sizes is %llu, at most %d is "
            "possible",
            (unsigned long long)pairs, LCS_PAIRS_MAX);
        return;
    }
    if (max_u64(first.text.size, second.text.size) > MAP_VALUE_BYTES_MAX) {
        reply_error(context->reply, "ERR values are too long for LCS: at most 8 MiB are possible");
        return;
    }
    struct byte_buffer rooms[2] = {{0}};
    const struct argument a = pieces_join(&first.text, &rooms[0]), b = pieces_join(&second.text, &rooms[1]);
    map_add_work(context->map, a.size * (b.size / 64 + 1) * WORK_BYTES_PER_WORD);
    struct common_subsequence common;
    common_subsequence_find(&common, a.bytes, a.size, b.bytes, b.size, !options.has_length);
    if (options.has_length) {
        reply_integer(context->reply, (int64_t)common.length);
    } else if (options.has_indexes) {
        reply_indexes(context->reply, &common, &options);
    } else {
        reply_text(context->reply, &common);
    }
    common_subsequence_deinit(&common);
    byte_buffer_deinit(&rooms[0]);
    byte_buffer_deinit(&rooms[1]);
}
