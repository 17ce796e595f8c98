/* stream_trim.c: XTRIM. See stream_trim.h. */
#include "stream_trim.h"

#include "cluster_settings.h"
#include "item_limits.h"
#include "stream_references.h"
#include "stream_rows.h"

/* ---- options ---- */

static void take_threshold(struct command_context *context, uint32_t *at, struct stream_trim *trim,
                           bool is_length)
{
    const struct argument *next = &context->arguments[++*at];
    if (trim->kind != TRIM_NOTHING) {
        context->refusal = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
        return;
    }
    if (*at + 1 < context->arguments_count && (stream_word_is(next, '~') || stream_word_is(next, '='))) {
        trim->is_approximate = stream_word_is(next, '~');
        ++*at;
    }
    trim->kind = is_length ? TRIM_BY_LENGTH : TRIM_BY_ID;
    if (is_length) {
        (void)stream_take_within(context, *at, 0, INT64_MAX, "ERR The MAXLEN argument must be >= 0.",
                                 &trim->length_max);
    } else {
        (void)stream_take_id(context, *at, &trim->id_min);
    }
}

bool stream_trim_take_option(struct command_context *context, uint32_t *at, struct stream_trim *trim)
{
    const bool is_length = stream_option_is(context, *at, "maxlen", 1);
    if (is_length || stream_option_is(context, *at, "minid", 1)) {
        take_threshold(context, at, trim, is_length);
        return true;
    }
    if (stream_option_is(context, *at, "limit", 1)) {
        trim->has_limit = stream_take_within(context, ++*at, 0, INT64_MAX,
                                             "ERR The LIMIT argument must be >= 0.", &trim->limit);
        return true;
    }
    return stream_read_references(&context->arguments[*at], &trim->references);
}

bool stream_trim_check(struct command_context *context, const struct stream_trim *trim)
{
    if (trim->kind == TRIM_NOTHING && trim->limit > 0) {
        context->refusal = "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
    } else if (trim->kind == TRIM_NOTHING && context->command->opcode == OPCODE_xtrim) {
        context->refusal = "ERR syntax error, XTRIM must be called with a trimming strategy";
    } else if (trim->has_limit && !trim->is_approximate) {
        context->refusal = "ERR syntax error, LIMIT cannot be used without the special ~ option";
    }
    return context->refusal == NULL;
}

/* ---- how many go ---- */

/* True: the entries from one index to another, both included, are too large to share a block of Redis. */
static bool overfill_block(struct stream *stream, uint64_t first, uint64_t last)
{
    enum { BLOCK_BYTES = 4096 }; /* stream-node-max-bytes */
    const uint64_t end = min_u64(last + 1, stream->head.length);
    struct collection_walk walk;
    struct stream_entry entry;
    uint64_t bytes = 0;
    if (first >= end) {
        return false;
    }
    collection_walk_begin(&walk, stream->items, stream_entries(stream).first + first, false);
    collection_walk_expect(&walk, end - first);
    for (uint64_t i = first; i < end && bytes < BLOCK_BYTES && stream_walk_next(&walk, &entry); i++) {
        bytes += entry.fields.size;
    }
    return bytes >= BLOCK_BYTES;
}

/* How many of the `due` oldest entries make whole steps. */
static uint64_t count_in_steps(const struct stream_head *head, const struct stream_trim *trim, uint64_t block,
                               uint64_t due)
{
    enum { STEPS_PER_LENGTH = 4 };
    const uint64_t step = trim->kind == TRIM_BY_ID || trim->has_limit
                              ? block
                              : min_u64(max_u64(trim->length_max / STEPS_PER_LENGTH, 1), block);
    const uint64_t begun = (head->added_count - head->length) % step; /* gone of the first one */
    return max_u64((begun + due) / step * step, begun) - begun;
}

/* Redis removes whole blocks, which end at a number of entries or of bytes. This rule comes close to that,
 * and does not depend on leaves. With DELREF or ACKED, Redis removes single entries. */
static uint64_t approximate(struct open_stream *open, const struct stream_trim *trim, uint64_t due,
                            uint64_t added_count)
{
    enum { BLOCKS_MAX = 100 };
    const uint64_t block = cluster_setting_stream_block(open->context->map);
    const uint64_t limit = !trim->has_limit   ? BLOCKS_MAX * block
                           : trim->limit == 0 ? UINT64_MAX
                                              : trim->limit;
    const uint64_t most = min_u64(due, limit);
    if (trim->references > REFERENCES_KEEP || most == open->it.head.length + added_count) {
        return most;
    }
    const uint64_t count = open->it.head.added_count + added_count <= block
                               ? 0
                               : count_in_steps(&open->it.head, trim, block, most);
    return count < most && stream_work_is_whole(open->context) && overfill_block(&open->it, count, most)
               ? most
               : count;
}

/* As if `added` were there already. */
static uint64_t count_due(struct open_stream *open, const struct stream_trim *trim,
                          const struct stream_entry *added)
{
    const uint64_t added_count = added != NULL, length = open->it.head.length + added_count;
    uint64_t staying = min_u64(length, trim->length_max);
    if (trim->kind == TRIM_BY_ID) {
        staying = stream_entries_between(&open->it, trim->id_min, STREAM_ID_MAX).count +
                  (added != NULL && !stream_id_is_below(added->id, trim->id_min));
    }
    return trim->is_approximate ? approximate(open, trim, length - staying, added_count) : length - staying;
}

/* ---- removing ---- */

/* Before open_stream_trim(). *bytes adds up several runs. */
static bool may_trim(struct open_stream *open, struct stream_range run, uint64_t *bytes)
{
    return items_may_remove(open->context, 1 + run.count / ITEMS_OF_LIST_PER_REMOVED) &&
           open_key_may_remove_bytes(&open->key, stream_entries(&open->it).first + run.first, run.count,
                                     bytes);
}

static uint64_t remove_oldest(struct open_stream *open, const struct stream_trim *trim, uint64_t count)
{
    struct stream *stream = &open->it;
    if (count == 0) {
        return 0;
    }
    const struct stream_id last = stream_id_at(stream, count - 1);
    if (trim->references == REFERENCES_DELETE) {
        const struct stream_id first = stream_id_at(stream, 0);
        if (stream_references_may_look(open, 1) &&
            items_may_remove(open->context, stream_references_count(open, first, last)) &&
            may_trim(open, (struct stream_range){0, count}, &(uint64_t){0})) {
            stream_references_remove(open, first, last);
            open_stream_trim(open, 0, count);
        }
    } else if (collection_is_usable(stream->items) &&
               open_key_remove_range(&open->key, stream_entries(stream).first, count)) {
        stream_note_trimmed(stream, count, last);
    }
    return count;
}

/* ACKED chooses among so many of the oldest entries. A feed must get no holes. */
static uint64_t count_candidates(struct open_stream *open, const struct stream_trim *trim)
{
    struct stream *stream = &open->it;
    const uint64_t newer =
        trim->kind == TRIM_BY_ID ? stream_entries_between(stream, trim->id_min, STREAM_ID_MAX).count : 0;
    const uint64_t count = min_u64(stream_references_delivered(open), stream->head.length - newer);
    return stream->head.is_feed ? min_u64(count, stream_references_distance(open, stream_id_at(stream, 0)))
                                : count;
}

/* How many entries from this pending one on are pending, at least. `before`: so many in front of it were. */
static uint64_t count_pending(struct open_stream *open, uint64_t index, uint64_t end, uint64_t before)
{
    enum { EXACT_MAX = 100, SHORT_LEAP = 64 };
    const uint64_t leap = before < EXACT_MAX ? 1 : stream_references_leap(open, index);
    return before == 0 || leap >= SHORT_LEAP
               ? leap
               : stream_references_pass(open, index, min_u64(before, end - index));
}

/* Finds up to `due` entries that no group needs, as runs of indexes. Returns how many they are. It leaps
 * over long runs of pending entries. Under older rules, all but an exact XTRIM give up early. */
static uint64_t find_acked(struct open_stream *open, const struct stream_trim *trim, uint64_t due,
                           struct byte_buffer *runs)
{
    enum { LOOKUPS_BEFORE_LEAPS = 100, LOOKUPS_MAX = 10000 };
    struct stream *stream = &open->it;
    const uint64_t end = stream_references_may_look(open, 1) ? count_candidates(open, trim) : 0;
    const uint64_t groups_count = stream_groups(stream).count;
    const bool may_give_up = !stream_work_is_whole(open->context) &&
                             (trim->is_approximate || open->context->command->opcode != OPCODE_xtrim);
    const uint64_t lookups_max = may_give_up ? LOOKUPS_MAX : UINT64_MAX;
    uint64_t count = 0, bytes = 0, pending_from = 0;
    for (uint64_t index = 0, lookups = 0;
         index < end && count < due && lookups < lookups_max && collection_is_usable(stream->items) &&
         stream_references_may_look(open, 1);
         lookups += groups_count) {
        const uint64_t unneeded = stream_references_distance(open, stream_id_at(stream, index));
        const struct stream_range run = {index, min_u64(unneeded, min_u64(end - index, due - count))};
        if (run.count > 0 && may_trim(open, run, &bytes)) {
            byte_buffer_append(runs, &run, sizeof run);
        }
        count += run.count;
        pending_from = run.count > 0 ? index + run.count : pending_from;
        index += run.count > 0                         ? run.count
                 : stream_work_is_whole(open->context) ? count_pending(open, index, end, index - pending_from)
                 : lookups < LOOKUPS_BEFORE_LEAPS      ? 1
                                                       : stream_references_leap(open, index);
        open_key_maybe_pause(&open->key);
    }
    return count;
}

static uint64_t remove_acked(struct open_stream *open, const struct stream_trim *trim, uint64_t due)
{
    struct byte_buffer runs = {0};
    struct stream_range run;
    const uint64_t count = find_acked(open, trim, due, &runs);
    for (size_t left = byte_buffer_size(&runs); left > 0 && open->context->refusal == NULL;
         left -= sizeof run) {
        memcpy(&run, byte_buffer_front(&runs) + left - sizeof run, sizeof run);
        open_stream_trim(open, run.first, run.count);
    }
    byte_buffer_deinit(&runs);
    return count;
}

/* It removes first, because only that may be refused. */
uint64_t stream_trim_run(struct open_stream *open, const struct stream_trim *trim,
                         const struct stream_entry *added)
{
    const uint64_t due = trim->kind == TRIM_NOTHING ? 0 : count_due(open, trim, added);
    const bool spares = due > 0 && trim->references == REFERENCES_ACKED && stream_groups(&open->it).count > 0;
    const uint64_t count = spares ? remove_acked(open, trim, due)
                                  : remove_oldest(open, trim, min_u64(due, open->it.head.length));
    if (open->context->refusal != NULL) {
        return 0;
    }
    if (added != NULL) {
        stream_append(&open->it, added);
    }
    if (added == NULL || spares || count == due) {
        return count;
    }
    stream_save_head(&open->it); /* a new collection must not become empty */
    open_stream_trim(open, 0, 1);
    return due;
}

void command_xtrim(struct command_context *context)
{
    struct stream_trim trim = {0};
    for (uint32_t at = 2; at < context->arguments_count && context->refusal == NULL; at++) {
        if (!stream_trim_take_option(context, &at, &trim)) {
            context->refusal = ERROR_SYNTAX;
        }
    }
    if (context->refusal != NULL || !stream_trim_check(context, &trim)) {
        return;
    }
    OPEN_STREAM(open);
    if (open_stream_begin(&open, context, &context->arguments[1])) {
        const uint64_t count = stream_trim_run(&open, &trim, NULL);
        if (count > 0) {
            open_stream_save(&open, STREAM_ENTRIES_CHANGED, "xtrim");
        }
        reply_integer(context->reply, (int64_t)count);
    }
}
