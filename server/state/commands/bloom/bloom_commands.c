/* bloom_commands.c: the BF. commands, with the replies of RedisBloom 2.8 and the ranges of Redis 8. */
#include "bloom_rows.h"
#include "command_text.h"
#include "double_text.h"
#include "item_limits.h"
#include "large_replies.h"
#include "minimum.h"
#include "number_parse.h"
#include "open_filter.h"

static const char NOT_FOUND[] = "ERR not found";
static const char BAD_DATA[] = "ERR received bad data";

static void reply_wrong_arity(struct command_context *context)
{
    reply_error_format(context->reply, "ERR wrong number of arguments for '%s' command",
                       context->command->name);
}

/* The first refusal counts. */
static bool require(struct command_context *context, bool holds, const char *otherwise)
{
    if (!holds && context->refusal == NULL) {
        context->refusal = otherwise;
    }
    return context->refusal == NULL;
}

static bool begin(struct open_filter *open, struct command_context *context, bool must_exist)
{
    open_filter_begin(open, context);
    return require(context, !open->has_other_type, ERROR_WRONG_TYPE) &&
           require(context, open->exists || !must_exist, NOT_FOUND);
}

/* ---- options ---- */

struct filter_options {
    double error;
    int64_t capacity, expansion;
    bool is_fixed, must_exist;
};

static const struct filter_options DEFAULTS = {.error = 0.01, .capacity = 100, .expansion = 2};

static bool read_error(struct command_context *context, const struct argument *word, double *error)
{
    return require(context, double_text_read(word->bytes, word->size, error), "ERR bad error rate") &&
           require(context, *error > 0 && *error < 1, "ERR (0 < error rate range < 1) ");
}

static bool read_capacity(struct command_context *context, const struct argument *word, int64_t *capacity)
{
    return require(context, number_parse_int64(word->bytes, word->size, capacity), "ERR bad capacity") &&
           require(context, *capacity > 0, "ERR (capacity should be larger than 0)") &&
           require(context, *capacity <= 1 << 30, "ERR capacity must be in the range [1, 1073741824]");
}

static bool read_expansion(struct command_context *context, const struct argument *word, int64_t *expansion)
{
    return require(context, number_parse_int64(word->bytes, word->size, expansion), "ERR bad expansion") &&
           require(context, *expansion >= 0 && *expansion <= 32768,
                   "ERR expansion must be in the range [0, 32768]");
}

static bool plan_filter(struct open_filter *open, const struct filter_options *options)
{
    return require(open->string.context,
                   bloom_filter_init(&open->head, options->error, (uint64_t)options->capacity,
                                     (uint32_t)options->expansion,
                                     !options->is_fixed && options->expansion > 0),
                   ERROR_FILTER_TOO_LARGE);
}

/* As in Redis, unknown words are ignored. */
void command_bf_reserve(struct command_context *context)
{
    const struct argument *words = context->arguments;
    const uint32_t count = context->arguments_count;
    struct filter_options options = DEFAULTS;
    struct open_filter open;
    uint32_t at = 4;
    if (count > 7) {
        reply_wrong_arity(context);
        return;
    }
    options.is_fixed = command_has_word(words, at, count, "nonscaling");
    while (at < count && !command_word_is(&words[at], "expansion")) {
        at++;
    }
    if (!read_error(context, &words[2], &options.error) ||
        !read_capacity(context, &words[3], &options.capacity)) {
        return;
    }
    if (at < count && !(require(context, at + 1 < count, "ERR no expansion") &&
                        read_expansion(context, &words[at + 1], &options.expansion) &&
                        require(context, !options.is_fixed || options.expansion == 0,
                                "ERR Nonscaling filters cannot expand"))) {
        return;
    }
    if (begin(&open, context, false) && require(context, !open.exists, "ERR item exists") &&
        plan_filter(&open, &options) && open_filter_may_change(&open)) {
        reply_simple(context->reply, "OK");
    }
    open_filter_end(&open);
}

/* ---- items ---- */

static bool takes_many(const struct command_context *context)
{
    return context->command->arity < 0;
}

static void add_items(struct command_context *context, const struct filter_options *options, uint32_t first)
{
    const struct argument *items = context->arguments + first;
    const uint32_t count = context->arguments_count - first;
    const size_t mark = reply_mark(context->reply);
    struct open_filter open;
    if (begin(&open, context, options->must_exist) && (open.exists || plan_filter(&open, options)) &&
        open_filter_may_add(&open, items, count)) {
        uint32_t done = 0;
        for (enum filter_addition result = FILTER_ADDED; done < count && result <= FILTER_ADDED; done++) {
            result = open_filter_add(&open, items[done]);
            if (result == FILTER_IS_FULL) {
                reply_error(context->reply, "ERR non scaling filter is full");
            } else {
                reply_boolean(context->reply, result == FILTER_ADDED);
            }
        }
        if (takes_many(context)) {
            reply_insert(context->reply, mark, reply_array, done);
        }
    }
    open_filter_end(&open);
}

void command_bf_add(struct command_context *context)
{
    add_items(context, &DEFAULTS, 2);
}

void command_bf_insert(struct command_context *context)
{
    const struct argument *words = context->arguments;
    const uint32_t count = context->arguments_count;
    struct filter_options options = DEFAULTS;
    uint32_t at = 2;
    for (; at + 1 < count && bloom_word_of(words[at]) != BLOOM_ITEMS && context->refusal == NULL; at++) {
        const enum bloom_word word = bloom_word_of(words[at]);
        if (word == BLOOM_NOCREATE) {
            options.must_exist = true;
        } else if (word == BLOOM_NONSCALING) {
            options.is_fixed = true;
        } else if (word == BLOOM_ERROR) {
            (void)read_error(context, &words[++at], &options.error);
        } else if (word == BLOOM_CAPACITY) {
            (void)read_capacity(context, &words[++at], &options.capacity);
        } else if (word == BLOOM_EXPANSION) {
            (void)read_expansion(context, &words[++at], &options.expansion);
        } else {
            context->refusal = command_word_is(&words[at], "seed")
                                   ? "ERR SEED is for Valkey's filters, and kvd has those of Redis"
                                   : "ERR Unknown argument received";
        }
    }
    if (at + 1 >= count) {
        reply_wrong_arity(context);
    } else if (context->refusal == NULL) {
        add_items(context, &options, at + 1);
    }
}

void command_bf_exists(struct command_context *context)
{
    struct open_filter open;
    open_filter_begin(&open, context);
    if (open_filter_may_look_up(&open, context->arguments_count - 2) && takes_many(context)) {
        reply_array(context->reply, context->arguments_count - 2);
    }
    for (uint32_t i = 2; i < context->arguments_count && items_may_look_at(context, 1); i++) {
        reply_boolean(context->reply, open_filter_has(&open, context->arguments[i]));
    }
    open_filter_end(&open);
}

/* ---- the whole filter ---- */

void command_bf_card(struct command_context *context)
{
    struct open_filter open;
    if (begin(&open, context, false)) {
        reply_integer(context->reply, (int64_t)open.head.items);
    }
    open_filter_end(&open);
}

/* A single field is a map in RESP3, and an array without its title in RESP2. */
static void reply_one_title(struct reply *reply, const char *title)
{
    if (reply_only_for(reply, 3)) {
        reply_map(reply, 1);
        reply_simple(reply, title);
    }
    if (reply_only_for(reply, 2)) {
        reply_array(reply, 1);
    }
    reply_for_all(reply);
}

/* go-redis fails on any other field. The size is what the filter would take in Redis. */
static void reply_info(struct command_context *context, const struct bloom_filter *head)
{
    enum { FIELDS_COUNT = 5, EXPANSION = 4, BYTES_OF_HEAD = 32, BYTES_OF_PART = 64 };
    struct reply *reply = context->reply;
    const bool wants_all = context->arguments_count == 2;
    uint64_t capacity = 0;
    bool is_known = false;
    for (uint32_t i = 0; i < head->count; i++) {
        capacity += head->parts[i].capacity;
    }
    const struct {
        const char *word, *title;
        uint64_t value;
    } fields[FIELDS_COUNT] = {
        {"capacity", "Capacity", capacity},
        {"size", "Size",
         BYTES_OF_HEAD + (uint64_t)head->count * BYTES_OF_PART + bloom_filter_bitmap_bytes(head)},
        {"filters", "Number of filters", head->count},
        {"items", "Number of items inserted", head->items},
        {"expansion", "Expansion rate", head->expansion},
    };
    if (wants_all) {
        reply_map(reply, FIELDS_COUNT);
    }
    for (size_t i = 0; i < FIELDS_COUNT; i++) {
        if (!wants_all && !command_word_is(&context->arguments[2], fields[i].word)) {
            continue;
        }
        is_known = true;
        if (wants_all) {
            reply_simple(reply, fields[i].title);
        } else {
            reply_one_title(reply, fields[i].title);
        }
        if (i == EXPANSION && !bloom_filter_scales(head)) {
            reply_null(reply);
        } else {
            reply_integer(reply, (int64_t)fields[i].value);
        }
    }
    (void)require(context, is_known, "ERR Invalid information value");
}

void command_bf_info(struct command_context *context)
{
    struct open_filter open;
    if (context->arguments_count > 3) {
        reply_wrong_arity(context);
        return;
    }
    if (begin(&open, context, true)) {
        reply_info(context, &open.head);
    }
    open_filter_end(&open);
}

static bool read_cursor(struct command_context *context, int64_t *cursor)
{
    const struct argument *word = &context->arguments[2];
    return require(context, number_parse_int64(word->bytes, word->size, cursor),
                   "ERR Second argument must be numeric");
}

/* A chunk is no larger than the smallest node takes. */
static void reply_chunk(struct command_context *context, const struct open_filter *open, uint64_t cursor)
{
    reply_array(context->reply, 2);
    if (cursor == 0) {
        struct byte_buffer head = {0};
        bloom_filter_write_head(&open->head, &head);
        reply_integer(context->reply, 1);
        reply_bulk(context->reply, byte_buffer_front(&head), byte_buffer_size(&head));
        byte_buffer_deinit(&head);
        return;
    }
    const uint64_t size = min_u64(bloom_filter_rest_of_part(&open->head, cursor - 1), MAP_VALUE_BYTES_MAX);
    reply_integer(context->reply, size == 0 ? 0 : (int64_t)(cursor + size));
    (void)(items_may_read(context, size) &&
           large_reply_range(context, &open->string.text, size == 0 ? 0 : cursor - 1, size));
}

void command_bf_scandump(struct command_context *context)
{
    struct open_filter open;
    int64_t cursor = 0;
    if (begin(&open, context, true) && read_cursor(context, &cursor)) {
        reply_chunk(context, &open, (uint64_t)cursor);
    }
    open_filter_end(&open);
}

static void load_head(struct command_context *context, struct open_filter *open, struct argument bytes)
{
    const enum bloom_verdict verdict = bloom_filter_read_head(&open->head, bytes);
    (void)(require(context, verdict != BLOOM_TOO_LARGE, ERROR_FILTER_TOO_LARGE) &&
           require(context, verdict != BLOOM_TOO_OLD,
                   "ERR kvd does not take filters with the 32-bit hash of RedisBloom 1") &&
           require(context, verdict == BLOOM_OK, BAD_DATA) && open_filter_may_change(open));
}

/* The cursor is that of the next chunk. */
static void load_chunk(struct command_context *context, struct open_filter *open, int64_t cursor,
                       struct argument bytes)
{
    const uint64_t at = (uint64_t)cursor - 1 - bytes.size, room = bloom_filter_rest_of_part(&open->head, at);
    if (require(context, cursor > 0 && (uint64_t)cursor >= bytes.size, BAD_DATA) &&
        require(context, room > 0, "ERR invalid offset - no link found") &&
        require(context, bytes.size <= room, "ERR invalid chunk - Too big for current filter")) {
        open_filter_write(open, at, bytes);
    }
}

void command_bf_loadchunk(struct command_context *context)
{
    struct open_filter open;
    int64_t cursor = 0;
    if (!read_cursor(context, &cursor)) {
        return;
    }
    if (begin(&open, context, cursor != 1)) {
        if (open.exists) {
            load_chunk(context, &open, cursor, context->arguments[3]);
        } else {
            load_head(context, &open, context->arguments[3]);
        }
        reply_simple(context->reply, "OK");
    }
    open_filter_end(&open);
}
