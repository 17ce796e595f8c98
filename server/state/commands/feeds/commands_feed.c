/* commands_feed.c: FEED. A draft has no rows of its own, so it runs in no script and no transaction. */
#include "feed_entries.h"
#include "feed_rows.h"
#include "feeding.h"
#include "key_access.h"
#include "stream_words.h"

enum { KEY_AT = 2, LENGTH_DEFAULT = 1000000, LIMIT_MAX = 1000000000 };

static bool take_feed(struct command_context *context, struct feed *feed)
{
    bool has_prefix = false;
    *feed = (struct feed){
        .key = context->arguments[KEY_AT], .database = context->database, .length_max = LENGTH_DEFAULT};
    for (uint32_t at = KEY_AT + 1; at < context->arguments_count && context->refusal == NULL; at++) {
        if (stream_option_is(context, at, "prefix", 1)) {
            has_prefix =
                !has_prefix || stream_refuse(context, "ERR a feed has one PREFIX: create a feed for each");
            feed->prefix = context->arguments[++at];
        } else if (stream_option_is(context, at, "maxlen", 1)) {
            at += at + 2 < context->arguments_count && stream_word_is(&context->arguments[at + 1], '~');
            (void)stream_take_within(context, ++at, 1, LIMIT_MAX,
                                     "ERR MAXLEN must be between 1 and 1000000000", &feed->length_max);
        } else if (stream_option_is(context, at, "maxage", 1)) {
            (void)stream_take_within(context, ++at, 0, LIMIT_MAX,
                                     "ERR MAXAGE must be between 0 and 1000000000 seconds",
                                     &feed->seconds_max);
        } else {
            feed->has_values =
                stream_option_is(context, at, "values", 0) || stream_refuse(context, ERROR_SYNTAX);
        }
    }
    if (context->refusal == NULL && !has_prefix) {
        context->refusal = "ERR a feed needs a PREFIX: an empty one covers all keys";
    } else if (feed->prefix.size > COMMAND_KEY_BYTES_MAX) {
        context->refusal = "ERR the prefix is longer than any key";
    } else if (feed->prefix.size > 0 && feed->prefix.bytes[feed->prefix.size - 1] == '*') {
        context->refusal = "ERR PREFIX takes no pattern: leave out the * at its end";
    }
    return context->refusal == NULL;
}

/* No position in a dropped feed is valid in this one. */
static void begin_stream(struct command_context *context, const struct feed *feed)
{
    struct stream_id id = feeds_dropped_id(context->map);
    (void)stream_id_increase(&id);
    OPEN_STREAM(open);
    if (open_stream_begin(&open, context, &feed->key)) {
        const uint64_t now_ms = stream_wall_clock_ms(context, context->log_time_ms);
        feed_entries_begin(&open, stream_id_higher(id, (struct stream_id){now_ms, 0}));
        (void)feed_entries_add(&open, feed, &(struct feed_entry){.op = "begin"});
        open_stream_save(&open, STREAM_ENTRIES_CHANGED, NULL);
    }
}

static void feed_create(struct command_context *context)
{
    struct feed feed, present;
    if (!take_feed(context, &feed)) {
        return;
    }
    _Static_assert(FEEDS_MAX == 64, "as the text says");
    if (feeds_find(context->map, feed.database, &feed.key, &present)) {
        if (argument_compare(present.prefix, feed.prefix) != 0 || present.has_values != feed.has_values) {
            context->refusal =
                "ERR the feed exists, and only its MAXLEN and MAXAGE can change: FEED DROP removes it";
        } else {
            feeds_put(context->map, &feed);
        }
    } else if (key_look(context, &feed.key, &(struct map_value){0})) {
        context->refusal = "BUSYKEY the key exists, and is no feed";
    } else if (feeds_count(context->map) == FEEDS_MAX) {
        context->refusal = "ERR too many feeds: 64 are possible";
    } else {
        (void)key_delete(context, &feed.key); /* it may have expired, which another feed has yet to tell */
        feeding_append(context);
        feeds_put(context->map, &feed);
        feeding_follow(context->write.events, context->map);
        begin_stream(context, &feed);
    }
    reply_simple(context->reply, "OK");
}

static void feed_drop(struct command_context *context)
{
    const struct argument *key = &context->arguments[KEY_AT];
    struct feed feed;
    if (!feeds_find(context->map, context->database, key, &feed)) {
        reply_integer(context->reply, 0);
        return;
    }
    OPEN_STREAM(open);
    if (open_stream_begin(&open, context, key)) {
        (void)key_delete(context, key);
        feeds_remove(context->map, &feed, open.it.head.last_id);
        reply_integer(context->reply, 1);
    }
}

static void feed_list(struct command_context *context)
{
    struct reply *reply = context->reply;
    reply_array(reply, feeds_count(context->map));
    FOR_EACH_FEED (walk, context->map) {
        reply_map(reply, 6);
        reply_bulk_text(reply, "key");
        reply_bulk(reply, walk.feed.key.bytes, walk.feed.key.size);
        reply_field_integer(reply, "db", walk.feed.database);
        reply_bulk_text(reply, "prefix");
        reply_bulk(reply, walk.feed.prefix.bytes, walk.feed.prefix.size);
        reply_field_integer(reply, "maxlen", (int64_t)walk.feed.length_max);
        reply_field_integer(reply, "maxage", (int64_t)walk.feed.seconds_max);
        reply_bulk_text(reply, "values");
        reply_boolean(reply, walk.feed.has_values);
    }
}

enum { FOR_ADMINS = COMMAND_ADMIN | COMMAND_NOSCRIPT };

const struct command_subcommand COMMAND_FEED_SUBCOMMANDS[] = {
    {"create", -3, COMMAND_WRITE | FOR_ADMINS, feed_create,
     "Creates a feed of the keys with a prefix, or changes the limits of an existing feed.",
     "key PREFIX prefix [MAXLEN count] [MAXAGE seconds] [VALUES]", NULL, NULL},
    {"drop", 3, COMMAND_WRITE | FOR_ADMINS, feed_drop, "Removes a feed and its entries.", "key", NULL, NULL},
    {"help", 2, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL,
     NULL},
    {"list", 2, COMMAND_ONLY_ASKS | COMMAND_LOCAL | FOR_ADMINS, feed_list,
     "Lists the feeds of all databases.", "", NULL, "O(N) where N is the number of feeds"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
