/* stream_references.h: what all groups of a stream together say of its entries, for DELREF and ACKED. */
#ifndef STREAM_REFERENCES_H
#define STREAM_REFERENCES_H

#include "open_stream.h"

/* Before so many of the calls below, which each look at every group. False: the command is refused. */
bool stream_references_may_look(struct open_stream *open, uint64_t calls_count);

/* How many of the oldest entries all groups have passed. */
uint64_t stream_references_delivered(struct open_stream *open);
/* How many entries, from this ID on, come before the next pending one. */
uint64_t stream_references_distance(struct open_stream *open, struct stream_id from);
/* The entry at this index is pending. Returns how many from there on are, at least. It goes by counts, so a
 * pending entry whose entry was deleted may hide one that is not pending. */
uint64_t stream_references_leap(struct open_stream *open, uint64_t index);
/* The same where different groups have them. It walks over up to `count`, which must be there. */
uint64_t stream_references_pass(struct open_stream *open, uint64_t index, uint64_t count);
/* True: a group has not passed this ID, or has it pending. */
bool stream_references_need(struct open_stream *open, struct stream_id id);

/* The pending entries from one ID to another. */
uint64_t stream_references_count(struct open_stream *open, struct stream_id from, struct stream_id to);
/* Of those between the two, it leaves the ones whose entry is gone already. */
void stream_references_remove(struct open_stream *open, struct stream_id from, struct stream_id to);

#endif
