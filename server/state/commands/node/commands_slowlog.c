/* commands_slowlog.c: SLOWLOG. Each node keeps the commands that it has run. Behind a gateway, the logs of
 * all nodes are merged (all_nodes.h).
 *
 * Entries travel between nodes as records: u64 id | u32 size | the entry as in the reply.
 */
#include "allocate.h"
#include "byte_cursor.h"
#include "command_local.h"
#include "command_statistics.h"
#include "command_text.h"
#include "minimum.h"
#include "node_rows.h"
#include "node_view.h"
#include "number_parse.h"

#include <stdlib.h>

enum { SHOWN_DEFAULT = 10 };

struct record {
    uint64_t id;
    struct argument entry;
};

static bool is_shown(const struct node_view *node, const struct command_slow *slow)
{
    return node->others.part == OTHERS_ARE_LEFT_OUT || slow->cluster_id != 0;
}

static void write_record(struct byte_buffer *records, const struct command_slow *slow, uint64_t id)
{
    struct byte_buffer entry = {0};
    struct reply reply = {&entry, 2};

    reply_array(&reply, 6);
    reply_integer(&reply, (int64_t)id);
    reply_integer(&reply, (int64_t)(slow->unix_ms / 1000));
    reply_integer(&reply, (int64_t)slow->microseconds);
    byte_buffer_append(&entry, byte_buffer_front(&slow->arguments), byte_buffer_size(&slow->arguments));
    reply_bulk_text(&reply, slow->address);
    reply_bulk_text(&reply, slow->client_name);
    put_number(records, id, 8);
    put_number(records, byte_buffer_size(&entry), 4);
    byte_buffer_move(records, &entry);
    byte_buffer_deinit(&entry);
}

static void write_own_records(struct byte_buffer *records, const struct node_view *node, uint64_t wanted)
{
    const struct command_slow_log *log = &node->statistics->slow_log;

    for (uint64_t number = log->end; number > log->begin && wanted > 0; number--) {
        const struct command_slow *slow = &log->items[(number - 1) % log->room];

        if (is_shown(node, slow)) {
            write_record(records, slow,
                         node->others.part == OTHERS_ARE_LEFT_OUT ? slow->id : slow->cluster_id);
            wanted--;
        }
    }
}

static int newest_first(const void *left, const void *right)
{
    const struct record *a = left, *b = right;

    return (a->id < b->id) - (a->id > b->id);
}

static bool take_record(struct cursor *cursor, struct record *record)
{
    record->id = take_number(cursor, 8);
    record->entry.size = take_number(cursor, 4);
    record->entry.bytes = take_bytes(cursor, record->entry.size);
    return !cursor->failed;
}

static void reply_records(struct reply *reply, const struct byte_buffer *records, uint64_t wanted)
{
    struct cursor cursor = {.bytes = byte_buffer_front(records), .left = byte_buffer_size(records)};
    struct record *list = NULL;
    uint32_t count = 0, capacity = 0;

    for (struct record record; take_record(&cursor, &record);) {
        list = allocate_reserve(list, &capacity, count + 1, sizeof *list);
        list[count++] = record;
    }
    if (count > 0) {
        qsort(list, count, sizeof *list, newest_first);
    }
    reply_array(reply, min_u64(count, wanted));
    for (uint32_t i = 0; i < count && i < wanted && reply->out != NULL; i++) {
        byte_buffer_append(reply->out, list[i].entry.bytes, list[i].entry.size);
    }
    free(list);
}

/* The merged log is no longer than that of one server. */
static uint64_t limit(const struct node_view *node, uint64_t count)
{
    return node->others.part == OTHERS_ARE_LEFT_OUT ? count : min_u64(count, node->slow_commands_max);
}

static void slowlog_get(struct command_context *context)
{
    const struct node_view *node = context->local->node;
    struct byte_buffer records = {0};
    int64_t wanted = SHOWN_DEFAULT;

    if (context->arguments_count > 3) {
        command_reply_wrong_options(context->reply, &context->arguments[1], "SLOWLOG");
        return;
    }
    if (context->arguments_count == 3) {
        const struct argument *word = &context->arguments[2];
        if (!number_parse_int64(word->bytes, word->size, &wanted) || wanted < -1) {
            reply_error(context->reply, "ERR count should be greater than or equal to -1");
            return;
        }
    }

    const uint64_t count = limit(node, wanted < 0 ? UINT64_MAX : (uint64_t)wanted);
    write_own_records(&records, node, count);
    if (node->others.part == OTHERS_ASK) {
        reply_bulk(context->reply, byte_buffer_front(&records), byte_buffer_size(&records));
    } else {
        byte_buffer_append(&records, node->others.lines.bytes, node->others.lines.size);
        reply_records(context->reply, &records, count);
    }
    byte_buffer_deinit(&records);
}

static void slowlog_len(struct command_context *context)
{
    const struct node_view *node = context->local->node;
    const struct command_slow_log *log = &node->statistics->slow_log;
    struct cursor cursor = {.bytes = node->others.lines.bytes, .left = node->others.lines.size};
    uint64_t count = node->others.count;

    for (struct record record; take_record(&cursor, &record);) { /* in a transaction */
        count++;
    }

    for (uint64_t number = log->begin; number < log->end; number++) {
        count += is_shown(node, &log->items[number % log->room]);
    }
    reply_integer(context->reply, (int64_t)limit(node, count));
}

static void slowlog_reset(struct command_context *context)
{
    context->local->node->reset(context->local->node->replica, NODE_VIEW_RESET_SLOW_LOG);
    reply_simple(context->reply, "OK");
}

const struct command_subcommand COMMAND_SLOWLOG_SUBCOMMANDS[] = {
    {"get", -2, COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, slowlog_get,
     "Returns the latest commands that took at least slowlog-log-slower-than microseconds.", "[count]",
     "request_policy:all_nodes nondeterministic_output", "O(N) where N is the number of entries returned"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"len", 2, COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, slowlog_len,
     "Counts the entries of the slow log.", "",
     "request_policy:all_nodes response_policy:agg_sum nondeterministic_output", NULL},
    {"reset", 2, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, slowlog_reset, "Clears the slow log.", "",
     "request_policy:all_nodes response_policy:all_succeeded", "O(N) where N is the number of entries"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
