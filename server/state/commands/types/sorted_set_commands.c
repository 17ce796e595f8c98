/* sorted_set_commands.c: the commands for single members of a sorted set. */
#include "sorted_set_rows.h"

#include "command_text.h"
#include "item_draw.h"
#include "item_scan.h"
#include "named_items.h"

static void tell_score(struct open_key *open, struct argument score)
{
    if (score.bytes == NULL) {
        reply_null(open->context->reply);
    } else {
        reply_double(open->context->reply, score_read(score.bytes));
    }
}

void command_zscore(struct command_context *context)
{
    named_items_tell_one(context, COLLECTION_SORTED_SET, tell_score);
}

void command_zmscore(struct command_context *context)
{
    named_items_tell(context, COLLECTION_SORTED_SET, tell_score);
}

static void reply_found_rank(struct open_key *open, const struct item *item, bool backwards, bool with_score)
{
    struct reply *reply = open->context->reply;
    const double score = score_read(item->b.bytes);
    const uint64_t rank = collection_rank(&open->it, item);
    if (with_score) {
        reply_array(reply, 2);
    }
    reply_integer(reply, (int64_t)(backwards ? open_key_count(open) - 1 - rank : rank));
    if (with_score) {
        reply_double(reply, score);
    }
}

static void reply_rank(struct command_context *context, bool backwards)
{
    const bool with_score = context->arguments_count == 4;
    struct open_key open;
    struct item item;
    if (context->arguments_count > 4) {
        reply_error_format(context->reply, "ERR wrong number of arguments for '%s' command",
                           context->command->name);
    } else if (with_score && !command_word_is(&context->arguments[3], "withscore")) {
        context->refusal = ERROR_SYNTAX;
    } else if (open_key_begin(&open, context, &context->arguments[1], COLLECTION_SORTED_SET)) {
        if (collection_find(&open.it, context->arguments[2], &item)) {
            reply_found_rank(&open, &item, backwards, with_score);
        } else if (with_score) {
            reply_null_array(context->reply);
        } else {
            reply_null(context->reply);
        }
        open_key_end(&open);
    }
}

void command_zrank(struct command_context *context)
{
    reply_rank(context, false);
}

void command_zrevrank(struct command_context *context)
{
    reply_rank(context, true);
}

void command_zrem(struct command_context *context)
{
    named_items_remove(context, COLLECTION_SORTED_SET, "zrem");
}

void command_zcard(struct command_context *context)
{
    named_items_count(context, COLLECTION_SORTED_SET);
}

void command_zrandmember(struct command_context *context)
{
    item_draw_command(context, COLLECTION_SORTED_SET);
}

void command_zscan(struct command_context *context)
{
    item_scan_command(context, COLLECTION_SORTED_SET);
}
