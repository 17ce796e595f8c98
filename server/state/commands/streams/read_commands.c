/* read_commands.c: runs XREAD and XREADGROUP. See stream_read.h. */
#include "allocate.h"
#include "delivery_limit.h"
#include "group_delivery.h"
#include "item_limits.h"
#include "map_pace.h"
#include "stream_rows.h"
#include "stream_words.h"

#include <stdlib.h>

#define MEANINGLESS(id)                                                                                      \
    "ERR The " id " ID is meaningless in the context of XREADGROUP: you want to read the history of this "   \
    "consumer by specifying a proper ID, or use the > ID to get new messages. The " id " ID would just "     \
    "return an empty result set."

/* Every node makes a reply that ONCE keeps, so that one follows the rules. */
static bool is_sent_whole(const struct command_context *context, const struct stream_read *read)
{
    return !read->has_group && (!context->write.keeps_reply || stream_work_is_whole(context));
}

/* ---- where it reads: all keys are checked before anything changes ---- */

/* A restore has taken back the entry that the reader saw last. The lowest and the highest sequence number
 * name a time. */
static bool was_taken_back(struct open_stream *open, struct stream_id id)
{
    struct stream *stream = &open->it;
    return stream->head.is_feed && stream_work_is_whole(open->context) && id.sequence != 0 &&
           id.sequence != UINT64_MAX && !stream_id_is(id, stream->head.last_id) &&
           !stream_id_is(id, stream->head.trimmed_id) &&
           !stream_find_entry(stream, id, &(struct stream_entry){0});
}

static bool find_position(struct open_stream *open, const struct argument *word, struct stream_id *id)
{
    struct stream *stream = &open->it;
    if (stream_word_is(word, '+') && stream->head.length > 0) {
        *id = stream_id_at(stream, stream->head.length - 1);
        (void)stream_id_decrease(id);
    } else if (stream_word_is(word, '+') || stream_word_is(word, '$')) {
        *id = stream->head.last_id;
    } else if (stream_word_is(word, '>')) {
        open->context->refusal = "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                                 "<group> <consumer> option.";
    } else if (!stream_id_read(*word, 0, id)) {
        open->context->refusal = ERROR_STREAM_ID;
    } else if (stream->head.is_feed && stream_id_is(*id, STREAM_ID_MIN)) {
        *id = stream->head.trimmed_id; /* if it waits, it hears of what is trimmed meanwhile */
    } else if (stream_has_gap_behind(stream, *id) || was_taken_back(open, *id)) {
        open->context->refusal = ERROR_TRIMMED;
    }
    return open->context->refusal == NULL;
}

/* STREAM_ID_MAX stands for ">". */
static bool find_position_of_group(struct open_stream *open, const struct stream_read *read,
                                   const struct argument *word, struct stream_id *id)
{
    struct stream_group group;
    *id = STREAM_ID_MAX;
    if (!open_stream_find_group(open, read->wish.group, NO_KEY_OR_GROUP_TO_READ, &group)) {
        return false;
    }
    if (stream_word_is(word, '$') || stream_word_is(word, '+')) {
        open->context->refusal = stream_word_is(word, '$') ? MEANINGLESS("$") : MEANINGLESS("+");
    } else if (!stream_word_is(word, '>') && !stream_id_read(*word, 0, id)) {
        open->context->refusal = ERROR_STREAM_ID;
    } else if (stream_id_is(*id, STREAM_ID_MAX) && group_delivery_has_gap(&open->it, &group, &read->wish)) {
        open->context->refusal = ERROR_TRIMMED;
    }
    return open_stream_has_room(open) && items_may_read(open->context, read->consumer.size);
}

/* *found_count: the keys in which XREAD finds entries. */
static bool check_key(struct command_context *context, const struct stream_read *read, uint32_t i,
                      struct stream_id *id, size_t *found_count)
{
    OPEN_STREAM(open);
    const bool is_open = open_stream_begin(&open, context, &read->keys[i]);
    if (context->write.has_waited && !is_open && !read->has_group) { /* it goes on waiting for a stream */
        context->refusal = NULL;
        return stream_id_read(read->ids[i], 0, id);
    }
    if (context->write.has_waited && read->has_group &&
        !(is_open && open.exists)) { /* the code of Redis 7.4, the words of 7.0 */
        return stream_refuse(context, is_open ? "NOGROUP the stream key no longer exists"
                                              : ERROR_WRONG_TYPE ": the stream key no longer exists");
    }
    if (!is_open || !items_may_look_up(context, 1)) {
        return false;
    }
    if (read->has_group) {
        return find_position_of_group(&open, read, &read->ids[i], id);
    }
    const bool has_position = find_position(&open, &read->ids[i], id);
    *found_count +=
        has_position && is_sent_whole(context, read) && stream_entries_behind(&open.it, *id).count > 0;
    return has_position;
}

/* ---- XREAD: its reply leaves while it is written ---- */

static void send_key(struct command_context *context, const struct stream_read *read, uint32_t i,
                     struct stream_id id)
{
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &read->keys[i])) {
        context->refusal = NULL; /* see check_key() */
        return;
    }
    const struct stream_range range = stream_entries_behind(&open.it, id);
    if (range.count > 0) {
        reply_keyed_pair(context->reply);
        reply_bulk(context->reply, read->keys[i].bytes, read->keys[i].size);
        stream_reply_range(&open, range, read->count, false);
    }
}

static void send_keys(struct command_context *context, const struct stream_read *read,
                      const struct stream_id *ids, size_t found_count)
{
    if (context->write.may_block && !context->write.keeps_reply) {
        map_make_task_quick(context->map); /* it will not block, so it may move to a view as other reads do */
    }
    reply_keyed(context->reply, found_count);
    for (uint32_t i = 0; i < read->keys_count && context->refusal == NULL; i++) {
        send_key(context, read, i, ids[i]);
    }
}

/* ---- XREADGROUP, and an XREAD that ONCE keeps by older rules: they count while they write ---- */

static uint64_t reply_entries(struct open_stream *open, const struct stream_read *read, struct stream_id id,
                              struct stream_budget *budget)
{
    const struct stream_range range = stream_entries_behind(&open->it, id);
    const uint64_t wanted = min_u64(min_u64(range.count, read->count), budget->entries),
                   bytes = budget->bytes;
    struct collection_walk walk;
    struct stream_entry entry;
    uint64_t count = 0;
    collection_walk_begin(&walk, open->it.items, range.first, false);
    collection_walk_pass(&walk, wanted);
    for (; count < wanted && stream_budget_is_left(budget) && stream_walk_next(&walk, &entry); count++) {
        stream_budget_spend(budget, &entry);
        stream_reply_entry(open->context->reply, &entry, 0);
    }
    map_add_work(open->context->map, bytes - budget->bytes);
    return count;
}

/* False: the key has no part in the reply. */
static bool reply_key(struct command_context *context, const struct stream_read *read, uint32_t i,
                      struct stream_id id, struct stream_budget *budget)
{
    struct reply *reply = context->reply;
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &read->keys[i])) {
        context->refusal = NULL; /* see check_key() */
        return false;
    }
    const size_t begin = reply_mark(reply);
    reply_keyed_pair(reply);
    reply_bulk(reply, read->keys[i].bytes, read->keys[i].size);
    const size_t entries_at = reply_mark(reply);
    const uint64_t count = (read->has_group ? group_delivery_run : reply_entries)(&open, read, id, budget);
    if (count == 0 && (!read->has_group || stream_id_is(id, STREAM_ID_MAX))) {
        reply_cut(reply, begin);
        return false;
    }
    reply_insert(reply, entries_at, reply_array, count);
    return true;
}

/* Older rules have a budget. Once that is used up, each further key gets one entry out of a reserve. Returns
 * how many keys the reply has. */
static size_t reply_keys(struct command_context *context, const struct stream_read *read,
                         const struct stream_id *ids)
{
    struct stream_budget budget =
        stream_work_is_whole(context) ? (struct stream_budget){UINT64_MAX, UINT64_MAX} : STREAM_BUDGET;
    const size_t begin = reply_mark(context->reply);
    uint64_t reserve_bytes = budget.bytes / 4 + 1;
    size_t count = 0;
    for (uint32_t i = 0; i < read->keys_count && reserve_bytes > 0 && context->refusal == NULL; i++) {
        struct stream_budget one = {1, reserve_bytes};
        count += reply_key(context, read, i, ids[i], stream_budget_is_left(&budget) ? &budget : &one);
        reserve_bytes = one.bytes;
    }
    if (count > 0) {
        reply_insert(context->reply, begin, reply_keyed, count);
    }
    return count;
}

/* ---- both ---- */

static void write_next_command(struct command_context *context, const struct stream_read *read,
                               const struct stream_id *ids)
{
    struct command_call call = command_call_of(context);
    struct argument *arguments = allocate_copy(call.arguments, call.count * sizeof *arguments);
    char(*texts)[STREAM_ID_TEXT_BYTES_MAX] = allocate(read->keys_count * sizeof *texts);
    for (uint32_t i = 0; i < read->keys_count; i++) {
        arguments[call.count - read->keys_count + i] = stream_id_write(ids[i], texts[i]);
    }
    call.arguments = arguments;
    command_call_append(context->reply->out, &call);
    free(texts);
    free(arguments);
}

static void answer(struct command_context *context, const struct stream_read *read,
                   const struct stream_id *ids, size_t found_count)
{
    if (read->has_group && stream_work_is_whole(context) && !delivery_limit_check(context, read, ids)) {
        return;
    }
    if (!is_sent_whole(context, read)) {
        found_count = reply_keys(context, read, ids);
    } else if (found_count > 0) {
        send_keys(context, read, ids, found_count);
    }
    const bool blocks = found_count == 0 && context->write.may_block;
    command_end_as(context, blocks ? COMMAND_MUST_BLOCK : COMMAND_DONE);
    if (blocks && !read->has_group && context->reply->out != NULL) {
        write_next_command(context, read, ids);
    } else if (found_count == 0) {
        reply_null_array(context->reply);
    }
}

void command_xread(struct command_context *context)
{
    const struct command_call call = command_call_of(context);
    struct stream_read read;
    context->refusal = stream_read_parse(&read, &call);
    if (context->refusal != NULL) {
        return;
    }
    struct stream_id *ids = allocate(read.keys_count * sizeof *ids);
    uint32_t checked = 0;
    size_t found_count = 0;
    while (checked < read.keys_count && check_key(context, &read, checked, &ids[checked], &found_count)) {
        checked++;
    }
    if (checked == read.keys_count) {
        answer(context, &read, ids, found_count);
    }
    free(ids);
}
