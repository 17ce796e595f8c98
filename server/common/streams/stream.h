/* stream.h: a stream and its entries. Groups are in stream_groups.h, and the tokens of XADD IDMP in
 * stream_tokens.h.
 *
 * All of a stream lies in one collection, so what collection.h says of damage holds here, too. Names and
 * fields that are read are borrowed until the next change. Times are log time.
 */
#ifndef STREAM_H
#define STREAM_H

#include "stream_state.h"

struct stream_entry {
    struct stream_id id;
    struct argument fields; /* each with its value, as node_append_item() writes them */
};

/* An empty collection is a new stream. */
void stream_open(struct stream *stream, struct collection *items);
/* Before the collection is stored. */
void stream_save_head(struct stream *stream);
/* Completes a copy of all items. */
void stream_copy_head(struct collection *from, struct collection *to);
void stream_close(struct stream *stream);

/* All its entries; those behind an ID; those from one ID to another, both included. */
static inline struct stream_range stream_entries(const struct stream *stream)
{
    return (struct stream_range){collection_count(stream->items) - stream->head.length, stream->head.length};
}
struct stream_range stream_entries_behind(struct stream *stream, struct stream_id id);
struct stream_range stream_entries_between(struct stream *stream, struct stream_id from, struct stream_id to);

/* True: it is a feed, and a reader that goes on behind this ID would miss changes. */
static inline bool stream_has_gap_behind(const struct stream *stream, struct stream_id id)
{
    return stream->head.is_feed &&
           (stream_id_is_below(id, stream->head.trimmed_id) || stream_id_is_below(stream->head.last_id, id));
}

bool stream_find_entry(struct stream *stream, struct stream_id id, struct stream_entry *entry);
/* `index` 0 is the oldest. False: there is none. */
bool stream_entry_at(struct stream *stream, uint64_t index, struct stream_entry *entry);
/* STREAM_ID_MIN: there is none. */
struct stream_id stream_id_at(struct stream *stream, uint64_t index);
/* For a walk of the collection within a range of entries. */
bool stream_walk_next(struct collection_walk *walk, struct stream_entry *entry);
/* Takes the first field and its value off `fields`. False: there is none. */
bool stream_next_field(struct argument *fields, struct item *field);
uint64_t stream_count_fields(struct argument fields);

/* From log time to the wall clock, or back. 0 stays 0, and no other time becomes 0. */
uint64_t stream_shift_time(uint64_t ms, int64_t offset_ms);
/* What XADD makes of `*` at this time of the wall clock. The last ID is not STREAM_ID_MAX. */
struct stream_id stream_next_id(const struct stream *stream, uint64_t wall_clock_ms);
/* Its ID is above those of all entries, and becomes the last ID. */
void stream_append(struct stream *stream, const struct stream_entry *entry);
/* True: it was there. */
bool stream_delete(struct stream *stream, struct stream_id id);
/* The caller has removed so many entries from the collection, of which this was the highest. */
void stream_note_trimmed(struct stream *stream, uint64_t count, struct stream_id highest);

#endif
