/* stream_replies.h: IDs and entries as replies. */
#ifndef STREAM_REPLIES_H
#define STREAM_REPLIES_H

#include "open_stream.h"

/* What a reply may still take. All nodes count it alike. */
struct stream_budget {
    uint64_t entries, bytes;
};
/* XAUTOCLAIM ends there, and its cursor says so. Under older rules XREADGROUP does, and XREAD under ONCE. */
#define STREAM_BUDGET ((struct stream_budget){50000, 32 << 20})

static inline bool stream_budget_is_left(const struct stream_budget *budget)
{
    return budget->entries > 0 && budget->bytes > 0;
}

void stream_budget_spend(struct stream_budget *budget, const struct stream_entry *entry);
/* About what it takes in a reply. */
uint64_t stream_entry_reply_bytes(const struct stream_entry *entry);

void stream_reply_id(struct reply *reply, struct stream_id id);
/* An array of its ID, its fields, and so many more elements, which the caller writes. An entry that was not
 * found has nil for its fields. */
void stream_reply_entry(struct reply *reply, const struct stream_entry *entry, size_t more);
/* An array of at most `count` entries from one end of a range, within the limits of item_limits.h. */
void stream_reply_range(struct open_stream *open, struct stream_range range, uint64_t count, bool backwards);
/* The name of a group or consumer, within the limits of item_limits.h. */
void stream_reply_name(struct command_context *context, struct argument name);

#endif
