/* read_commands.c: runs XREAD and XREADGROUP. See stream_read.h. */
#include "allocate.h"
#include "group_delivery.h"
#include "item_limits.h"
#include "request_memory.h"
#include "stream_rows.h"
#include "stream_words.h"

#include <stdlib.h>

#define MEANINGLESS(id)                                                                                      \
    "ERR The " id " ID is meaningless in the context of XREADGROUP: you want to read the history of this "   \
    "consumer by specifying a proper ID, or use the > ID to get new messages. The " id " ID would just "     \
    "return an empty result set."

/* ---- where it reads: all keys are checked before anything changes ---- */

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
    } else if (stream_has_gap_behind(stream, *id)) {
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

static bool check_key(struct command_context *context, const struct stream_read *read, uint32_t i,
                      struct stream_id *id)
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
    return is_open && items_may_look_up(context, 1) &&
           (read->has_group ? find_position_of_group(&open, read, &read->ids[i], id)
                            : find_position(&open, &read->ids[i], id));
}

/* ---- reading ---- */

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
    collection_walk_expect(&walk, wanted);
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
    command_call_write(byte_buffer_reserve(context->reply->out, command_call_size(&call)), &call);
    byte_buffer_commit(context->reply->out, command_call_size(&call));
    free(texts);
    free(arguments);
}

/* Once the budget is used up, each further key gets one entry out of a reserve. Else a long stream would
 * starve those behind it, or hide their pending entries. */
static void reply_keys(struct command_context *context, const struct stream_read *read,
                       const struct stream_id *ids)
{
    struct stream_budget budget = STREAM_BUDGET;
    if (!read->has_group && !context->write.keeps_reply) { /* its reply is no part of the map */
        budget.bytes = min_u64(budget.bytes, request_memory_left(context) / 2 + 1);
    }
    const size_t begin = reply_mark(context->reply);
    uint64_t reserve_bytes = budget.bytes / 4 + 1;
    size_t count = 0;
    for (uint32_t i = 0; i < read->keys_count && reserve_bytes > 0 && context->refusal == NULL; i++) {
        struct stream_budget one = {1, reserve_bytes};
        count += reply_key(context, read, i, ids[i], stream_budget_is_left(&budget) ? &budget : &one);
        reserve_bytes = one.bytes;
    }
    context->write.blocks = count == 0 && context->write.may_block;
    if (count > 0) {
        reply_insert(context->reply, begin, reply_keyed, count);
    } else if (context->write.blocks && !read->has_group && context->reply->out != NULL) {
        write_next_command(context, read, ids);
    } else {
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
    while (checked < read.keys_count && check_key(context, &read, checked, &ids[checked])) {
        checked++;
    }
    if (checked == read.keys_count) {
        reply_keys(context, &read, ids);
    }
    free(ids);
}
