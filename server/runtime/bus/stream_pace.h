/* stream_pace.h: keeps a stream of a map within snapshot-rate and snapshot-pinned-bytes. For the stream's own
 * thread, which has normal priority, because a slow stream lets its old pages fill the disk.
 *
 * The pinned pages are looked at between pieces; that they are looked at again in bounded time is the wire's
 * affair, which gives up who does not take a piece in time (stream_wire.h). */
#ifndef STREAM_PACE_H
#define STREAM_PACE_H

#include "map_snapshot.h"
#include "streams_internal.h"

struct stream_pace {
    struct stream *stream;
    const struct map_snapshot *snapshot;
    uint64_t bytes;
    uint64_t rate, rate_since_ms, rate_since_bytes;
    uint64_t looked_ms; /* at the pinned pages; 0: not yet */
};

void stream_pace_begin(struct stream_pace *pace, struct stream *stream, const struct map_snapshot *snapshot);
/* Before each piece. False: it pins too much; the wire says so. */
bool stream_pace_allows(struct stream_pace *pace);
/* After it: notes how far the stream is, and waits until the next one is due. */
void stream_pace_sent(struct stream_pace *pace, size_t size);

#endif
