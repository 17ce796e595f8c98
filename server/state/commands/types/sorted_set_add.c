/* sorted_set_add.c: see sorted_set_add.h.
 *
 * Members that are there change one by one. Many new ones are collected, and go in together at the end.
 */
#include "sorted_set_add.h"

#include "command_text.h"
#include "double_text.h"
#include "sorted_set_rows.h"

#include <math.h>

enum { FEW_MEMBERS = 4 }; /* go in one by one */

struct adding {
    struct open_key open;
    unsigned options;
    struct scored_list collected; /* without room: there are few */
    uint64_t added, changed;
    bool has_score; /* the options have let the last member have this one */
    double score;
};

/* For a member that has this score. True: it gets adding->score. */
static bool changes(struct adding *adding, double score)
{
    const unsigned options = adding->options;
    if ((options & SORTED_SET_ADD_NX) != 0) {
        return false;
    }
    adding->score += (options & SORTED_SET_ADD_INCR) != 0 ? score : 0;
    if (isnan(adding->score)) {
        adding->open.context->refusal = "ERR resulting score is not a number (NaN)";
        return false;
    }
    adding->has_score = ((options & SORTED_SET_ADD_GT) == 0 || adding->score > score) &&
                        ((options & SORTED_SET_ADD_LT) == 0 || adding->score < score);
    const bool is_other = adding->has_score && adding->score != score;
    adding->changed += is_other ? 1 : 0;
    return is_other;
}

static void put(struct adding *adding, struct argument member, const struct item *found)
{
    uint8_t score[SCORE_BYTES];
    score_write(score, adding->score);
    collection_put_scored(&adding->open.it, &(struct item){member, {score, SCORE_BYTES}}, found);
}

static void add_one(struct adding *adding, struct scored scored)
{
    struct item found;
    adding->score = scored.score;
    if (collection_find(&adding->open.it, scored.member, &found)) {
        if (changes(adding, score_read(found.b.bytes))) {
            put(adding, scored.member, &found);
        }
    } else if ((adding->options & SORTED_SET_ADD_XX) != 0) {
        return;
    } else if (adding->collected.members == NULL) {
        put(adding, scored.member, NULL);
        adding->added++;
        adding->has_score = true;
    } else {
        struct scored *earlier = scored_list_find_or_add(&adding->collected, scored);
        if (earlier == NULL) {
            adding->added++;
        } else if (changes(adding, earlier->score)) {
            earlier->score = adding->score;
        }
    }
}

static void add_all(struct adding *adding, const struct scored *members, size_t count)
{
    if (count > FEW_MEMBERS) {
        scored_list_init_with_table(&adding->collected, count, adding->open.context->map);
    }
    for (size_t i = 0; i < count; i++) {
        collection_expect_members(&adding->open.it, &members[i].member, sizeof members[i], count - i);
        add_one(adding, members[i]);
        open_key_maybe_pause(&adding->open);
    }
    if (count > FEW_MEMBERS) {
        scored_list_add_to(&adding->collected, &adding->open);
        scored_list_deinit(&adding->collected);
    }
}

void sorted_set_add(struct command_context *context, unsigned options, const struct scored *members,
                    size_t count)
{
    struct adding adding; /* not cleared as a whole: it is large */
    adding.options = options;
    adding.collected = (struct scored_list){0};
    adding.added = adding.changed = 0;
    adding.has_score = false;
    if (!open_key_begin(&adding.open, context, &context->arguments[1], COLLECTION_SORTED_SET)) {
        return;
    }
    if (open_key_has_room(&adding.open, count)) {
        add_all(&adding, members, count);
    }
    if (adding.added + adding.changed > 0) {
        open_key_save_as(&adding.open, (options & SORTED_SET_ADD_INCR) != 0 ? "zincr" : "zadd");
    }
    open_key_end(&adding.open);
    if ((options & SORTED_SET_ADD_INCR) == 0) {
        const uint64_t told = adding.added + ((options & SORTED_SET_ADD_CH) != 0 ? adding.changed : 0);
        reply_integer(context->reply, (int64_t)told);
    } else if (adding.has_score) {
        reply_double(context->reply, adding.score);
    } else {
        reply_null(context->reply);
    }
}

/* ---- arguments ---- */

unsigned sorted_set_add_read_options(const struct command_context *context, unsigned known,
                                     uint32_t *position)
{
    static const char *const WORDS[] = {"nx", "xx", "ch",
                                        "gt", "lt", "incr"}; /* in the order of their bits */
    unsigned options = 0;
    for (*position = 2; *position < context->arguments_count; ++*position) {
        const struct argument *word = &context->arguments[*position];
        unsigned option = 0;
        const bool is_word = word->size > 0 && word->bytes[0] > '9';
        for (unsigned i = 0; is_word && i < sizeof WORDS / sizeof WORDS[0]; i++) {
            option |= command_word_is(word, WORDS[i]) ? 1u << i : 0;
        }
        if ((option & known) == 0) {
            break;
        }
        options |= option;
    }
    return options;
}

/* `count`: of the arguments behind them. */
static const char *check_options(unsigned options, uint32_t count)
{
    const unsigned rivals = options & (SORTED_SET_ADD_NX | SORTED_SET_ADD_GT | SORTED_SET_ADD_LT);
    if (count == 0 || count % 2 != 0) {
        return ERROR_SYNTAX;
    }
    if ((options & SORTED_SET_ADD_NX) != 0 && (options & SORTED_SET_ADD_XX) != 0) {
        return "ERR XX and NX options at the same time are not compatible";
    }
    if ((rivals & (rivals - 1)) != 0) {
        return "ERR GT, LT, and/or NX options at the same time are not compatible";
    }
    if ((options & SORTED_SET_ADD_INCR) != 0 && count > 2) {
        return "ERR INCR option supports a single increment-element pair";
    }
    return NULL;
}

static void read_and_add(struct command_context *context, unsigned options)
{
    uint32_t position;
    options |= sorted_set_add_read_options(context, ~0u, &position);
    context->refusal = check_options(options, context->arguments_count - position);
    const size_t count = (context->arguments_count - position) / 2;
    struct scored few[FEW_MEMBERS], *members = few;
    struct scored_list many = {0};
    if (count > FEW_MEMBERS) {
        scored_list_init(&many, count);
        members = many.members;
    }
    for (size_t i = 0; i < count && context->refusal == NULL; i++) {
        const struct argument *pair = &context->arguments[position + 2 * i];
        members[i].member = pair[1];
        if (!double_text_read(pair[0].bytes, pair[0].size, &members[i].score)) {
            context->refusal = ERROR_NOT_A_SCORE;
        }
    }
    if (context->refusal == NULL) {
        sorted_set_add(context, options, members, count);
    }
    scored_list_deinit(&many);
}

void command_zadd(struct command_context *context)
{
    read_and_add(context, 0);
}

void command_zincrby(struct command_context *context)
{
    read_and_add(context, SORTED_SET_ADD_INCR);
}
