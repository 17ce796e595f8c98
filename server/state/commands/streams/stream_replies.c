/* stream_replies.c: see stream_replies.h. */
#include "stream_replies.h"

#include "item_limits.h"
#include "large_replies.h"
#include "minimum.h"

uint64_t stream_entry_reply_bytes(const struct stream_entry *entry)
{
    enum { ENTRY_BYTES = 32, FIELD_BYTES = 12 };
    return ENTRY_BYTES + entry->fields.size + stream_count_fields(entry->fields) * FIELD_BYTES;
}

void stream_budget_spend(struct stream_budget *budget, const struct stream_entry *entry)
{
    assert(stream_budget_is_left(budget));
    budget->entries--;
    budget->bytes -= min_u64(budget->bytes, stream_entry_reply_bytes(entry));
}

void stream_reply_id(struct reply *reply, struct stream_id id)
{
    if (reply->out != NULL) {
        char room[STREAM_ID_TEXT_BYTES_MAX];
        const struct argument text = stream_id_write(id, room);
        reply_bulk(reply, text.bytes, text.size);
    }
}

void stream_reply_entry(struct reply *reply, const struct stream_entry *entry, size_t more)
{
    struct argument fields = entry->fields;
    reply_array(reply, 2 + more);
    stream_reply_id(reply, entry->id);
    if (fields.bytes == NULL) {
        reply_null_array(reply);
    } else if (reply->out != NULL) {
        reply_array(reply, 2 * stream_count_fields(fields));
        for (struct item field; stream_next_field(&fields, &field);) {
            reply_bulk(reply, field.a.bytes, field.a.size);
            reply_bulk(reply, field.b.bytes, field.b.size);
        }
    }
}

void stream_reply_range(struct open_stream *open, struct stream_range range, uint64_t count, bool backwards)
{
    struct collection_walk walk;
    struct stream_entry entry;
    count = min_u64(count, range.count);
    if (!items_may_look_at(open->context, count)) {
        return;
    }
    reply_array(open->context->reply, count);
    collection_walk_begin(&walk, open->it.items, backwards ? range.first + range.count - 1 : range.first,
                          backwards);
    collection_walk_pass(&walk, count);
    for (; count > 0 && stream_walk_next(&walk, &entry) &&
           items_may_read(open->context, stream_entry_reply_bytes(&entry));
         count--) {
        stream_reply_entry(open->context->reply, &entry, 0);
        large_reply_maybe_send(open->context);
    }
}

void stream_reply_name(struct command_context *context, struct argument name)
{
    if (items_may_read(context, name.size)) {
        reply_bulk(context->reply, name.bytes, name.size);
    }
}
