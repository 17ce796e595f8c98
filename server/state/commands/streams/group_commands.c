/* group_commands.c: XGROUP. */
#include "item_limits.h"
#include "open_stream.h"
#include "stream_rows.h"
#include "stream_words.h"

#define ERROR_NEEDS_KEY                                                                                      \
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "     \
    "MKSTREAM option to create an empty stream automatically."

enum { KEY_AT = 2, GROUP_AT = 3, ID_AT = 4, CONSUMER_AT = 4, OPTIONS_AT = 5 };

static bool begin_with_group(struct open_stream *open, struct command_context *context,
                             struct stream_group *group)
{
    return open_stream_begin_existing(open, context, &context->arguments[KEY_AT], ERROR_NEEDS_KEY) &&
           open_stream_find_group(open, context->arguments[GROUP_AT], NO_GROUP, group);
}

static void remove_pendings(struct open_stream *open, const struct stream_group *group, uint64_t owner,
                            struct stream_id last)
{
    struct stream_pending pending;
    while (stream_next_pending(&open->it, group, owner, STREAM_ID_MIN, &pending) &&
           !stream_id_is_below(last, pending.id) && stream_remove_pending(&open->it, group, pending.id)) {
        open_key_maybe_pause(&open->key);
    }
}

/* `makes_stream`: NULL where MKSTREAM is no option. */
static bool take_options(struct command_context *context, uint64_t *read_count, bool *makes_stream)
{
    *read_count = STREAM_READ_COUNT_UNKNOWN;
    for (uint32_t at = OPTIONS_AT; at < context->arguments_count && context->refusal == NULL; at++) {
        if (makes_stream != NULL && stream_option_is(context, at, "mkstream", 0)) {
            *makes_stream = true;
        } else if (stream_option_is(context, at, "entriesread", 1)) {
            (void)stream_take_within(context, ++at, -1, INT64_MAX,
                                     "ERR value for ENTRIESREAD must be positive or -1", read_count);
        } else {
            command_reply_wrong_options(context->reply, &context->arguments[1], "XGROUP");
            return false;
        }
    }
    return context->refusal == NULL;
}

/* On a feed, 0 is the oldest entry of now. So the group hears of it if that is trimmed before it reads. */
static bool take_position(struct open_stream *open, bool takes_ends, struct stream_id *id)
{
    const struct argument *word = &open->context->arguments[ID_AT];
    const bool is_end = takes_ends && (stream_word_is(word, '-') || stream_word_is(word, '+'));
    *id = open->it.head.last_id;
    if (!stream_word_is(word, '$') &&
        !(is_end ? stream_take_start : stream_take_id)(open->context, ID_AT, id)) {
        return false;
    }
    *id = open->it.head.is_feed && stream_id_is(*id, STREAM_ID_MIN) ? open->it.head.trimmed_id : *id;
    return true;
}

static void xgroup_create(struct command_context *context)
{
    struct stream_group group = {.name = context->arguments[GROUP_AT]}, present;
    bool makes_stream = false;
    if (!take_options(context, &group.read_count, &makes_stream)) {
        return;
    }
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &context->arguments[KEY_AT]) ||
        !(open.exists || makes_stream || stream_refuse(context, ERROR_NEEDS_KEY)) ||
        !take_position(&open, false, &group.last_id) || !open_stream_has_room(&open)) {
        return;
    }
    if (stream_find_group(&open.it, group.name, &present)) {
        reply_error(context->reply, "BUSYGROUP Consumer Group name already exists");
        return;
    }
    stream_put_group(&open.it, &group);
    open_stream_save(&open, STREAM_GROUPS_CHANGED, "xgroup-create");
    reply_simple(context->reply, "OK");
}

static void xgroup_setid(struct command_context *context)
{
    struct stream_group group;
    uint64_t read_count;
    if (!take_options(context, &read_count, NULL)) {
        return;
    }
    OPEN_STREAM(open);
    if (begin_with_group(&open, context, &group) && take_position(&open, true, &group.last_id)) {
        remove_pendings(&open, &group, STREAM_RETURNED, STREAM_ID_MAX);
        if (open.it.head.is_feed) { /* the group starts over, and must not hear of this gap again */
            remove_pendings(&open, &group, STREAM_ANY_OWNER, open.it.head.trimmed_id);
        }
        group.read_count = read_count;
        stream_put_group(&open.it, &group);
        open_stream_save(&open, STREAM_GROUPS_CHANGED, "xgroup-setid");
        reply_simple(context->reply, "OK");
    }
}

static void xgroup_destroy(struct command_context *context)
{
    struct stream_group group;
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[KEY_AT], ERROR_NEEDS_KEY) ||
        !stream_find_group(&open.it, context->arguments[GROUP_AT], &group)) {
        reply_integer(context->reply, 0);
        return;
    }
    const uint64_t count =
        stream_pendings(&open.it, &group, STREAM_ANY_OWNER).count + stream_consumers(&open.it, &group).count;
    if (!items_may_remove(context, count / ITEMS_OF_LIST_PER_REMOVED)) {
        return;
    }
    for (unsigned part = 0; part < STREAM_GROUP_PARTS; part++) {
        const struct stream_range range = stream_group_part(&open.it, &group, part);
        open_key_remove_in_pieces(&open.key, range.first, range.count);
    }
    stream_remove_group(&open.it, &group);
    open_stream_save(&open, STREAM_GROUPS_CHANGED, "xgroup-destroy");
    reply_integer(context->reply, 1);
}

static void xgroup_createconsumer(struct command_context *context)
{
    struct stream_group group;
    struct stream_consumer consumer;
    OPEN_STREAM(open);
    if (begin_with_group(&open, context, &group) && open_stream_has_room(&open)) {
        const bool is_new =
            open_stream_see_consumer(&open, &group, context->arguments[CONSUMER_AT], &consumer);
        if (is_new) {
            open_stream_save(&open, STREAM_PENDING_CHANGED, NULL);
        }
        reply_integer(context->reply, is_new);
    }
}

static void maybe_pause(void *open)
{
    open_key_maybe_pause(open);
}

/* To remove one by itself takes as long as to pass dozens. The tree gets another form that way. */
static bool are_worth_sifting(struct open_stream *open, const struct stream_group *group, uint64_t count)
{
    enum { PASSED_FOR_ONE = 32 };
    return open_key_are_many(open->context->map, count) && stream_work_is_whole(open->context) &&
           stream_pendings(&open->it, group, STREAM_ANY_OWNER).count / PASSED_FOR_ONE <= count;
}

static void xgroup_delconsumer(struct command_context *context)
{
    struct stream_group group;
    struct stream_consumer consumer;
    OPEN_STREAM(open);
    if (!begin_with_group(&open, context, &group)) {
        return;
    }
    const bool is_there = stream_find_consumer(&open.it, &group, context->arguments[CONSUMER_AT], &consumer);
    const uint64_t count = is_there ? stream_pendings(&open.it, &group, consumer.number).count : 0;
    const bool sifts = are_worth_sifting(&open, &group, count);
    if (items_may_remove(context, count) && is_there &&
        (!sifts || items_may_keep(context, 0, count * sizeof(struct stream_id)))) {
        if (sifts) {
            stream_sift_pendings(&open.it, &group, consumer.number,
                                 (struct stream_pause){maybe_pause, &open.key});
        }
        remove_pendings(&open, &group, consumer.number, STREAM_ID_MAX);
        stream_remove_consumer(&open.it, &group, &consumer);
        open_stream_save(&open, STREAM_PENDING_CHANGED, "xgroup-delconsumer");
    }
    reply_integer(context->reply, (int64_t)count);
}

uint32_t command_xgroup_key_use(const struct argument *arguments, uint32_t count)
{
    assert(count > 1);
    const struct argument *name = &arguments[1];
    const bool creates = command_word_is(name, "create") || command_word_is(name, "createconsumer");
    return KEY_RW | (creates ? KEY_INSERT : command_word_is(name, "setid") ? KEY_UPDATE : KEY_DELETE);
}

const struct command_subcommand COMMAND_XGROUP_SUBCOMMANDS[] = {
    {"create", -5, COMMAND_WRITE | COMMAND_GROWS, xgroup_create,
     "Creates a consumer group, which starts to read after the given ID.",
     "key group <id | $> [MKSTREAM] [ENTRIESREAD entries-read]", NULL, "O(log N)"},
    {"createconsumer", 5, COMMAND_WRITE | COMMAND_GROWS, xgroup_createconsumer, "Adds a consumer to a group.",
     "key group consumer", NULL, "O(log N)"},
    {"delconsumer", 5, COMMAND_WRITE, xgroup_delconsumer,
     "Removes a consumer from a group, and drops its pending entries.", "key group consumer", NULL,
     "O(M log N) for M pending entries"},
    {"destroy", 4, COMMAND_WRITE, xgroup_destroy, "Removes a group with its consumers and pending entries.",
     "key group", NULL, "O(M + log N) for M consumers and pending entries"},
    {"help", 2, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL,
     NULL},
    {"setid", -5, COMMAND_WRITE, xgroup_setid, "Makes a group continue to read after the given ID.",
     "key group <id | $> [ENTRIESREAD entries-read]", NULL,
     "O(log N), plus O(log N) for each pending entry that it drops"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
