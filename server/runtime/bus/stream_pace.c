/* stream_pace.c: see stream_pace.h. */
#include "stream_pace.h"

#include "clock.h"
#include "map_chunk.h"
#include "minimum.h"

#include <inttypes.h>

enum { LOOK_AT_PINNED_MS = 500, LOOK_AT_RATE_MS = 50 };

/* Who takes the lowest snapshot-rate that can be set is far from too slow: the time for a chunk is more than
 * four times what it takes then. */
_Static_assert((uint64_t)MAP_CHUNK_BYTES_MAX * 1000 / STREAM_RATE_BYTES_MIN * 4 <= STREAM_SEND_MS_MAX,
               "the least rate is too near to the lowest snapshot-rate");

void stream_pace_begin(struct stream_pace *pace, struct stream *stream, const struct map_snapshot *snapshot)
{
    *pace = (struct stream_pace){.stream = stream,
                                 .snapshot = snapshot,
                                 .rate = atomic_load(&stream->owner->rate_bytes_max),
                                 .rate_since_ms = clock_read_ms(CLOCK_MONOTONIC)};
    atomic_store(&stream->keys_total, map_snapshot_get_meta(snapshot)->key_count);
}

bool stream_pace_allows(struct stream_pace *pace)
{
    struct stream *stream = pace->stream;
    uint64_t bytes = 0, now = clock_read_ms(CLOCK_MONOTONIC);
    struct storage_error error;

    if (pace->looked_ms != 0 && now - pace->looked_ms < LOOK_AT_PINNED_MS) {
        return true;
    }
    pace->looked_ms = now;
    if (map_snapshot_fills_disk(pace->snapshot)) {
        return stream_wire_fail(&stream->wire, "the old pages that it keeps have nearly filled the disk, or "
                                               "data-map-size. Make room, or raise snapshot-rate");
    }
    if (stream->owner->options.pinned_bytes_max == 0) {
        return true;
    }
    if (map_snapshot_get_pinned_bytes(pace->snapshot, &bytes, &error) != STORAGE_OK) {
        return stream_wire_fail(&stream->wire, "%.150s", error.text);
    }
    return bytes <= stream->owner->options.pinned_bytes_max ||
           stream_wire_fail(&stream->wire,
                            "it keeps %" PRIu64 " MiB of pages from being used again: see the setting "
                            "snapshot-pinned-bytes",
                            bytes >> 20);
}

/* Never faster on average than is allowed. A new rate counts from now on: what was sent before neither lets
 * the stream run ahead nor holds it up. */
static uint64_t wait_ms(struct stream_pace *pace)
{
    const uint64_t now = clock_read_ms(CLOCK_MONOTONIC);
    const uint64_t rate = atomic_load(&pace->stream->owner->rate_bytes_max);

    if (rate != pace->rate) {
        pace->rate = rate;
        pace->rate_since_ms = now;
        pace->rate_since_bytes = pace->bytes;
    }
    const uint64_t due_ms = pace->rate_since_ms + (pace->bytes - pace->rate_since_bytes) * 1000 / rate;

    return due_ms > now ? due_ms - now : 0;
}

void stream_pace_sent(struct stream_pace *pace, size_t size)
{
    struct stream *stream = pace->stream;

    pace->bytes += size;
    atomic_store(&stream->bytes_count, pace->bytes);
    atomic_store(&stream->keys_count, map_snapshot_keys_count(pace->snapshot));
    for (uint64_t ms = wait_ms(pace); ms > 0 && !atomic_load(&stream->wire.aborted); ms = wait_ms(pace)) {
        stream_wire_sleep(&stream->wire, min_u64(ms, LOOK_AT_RATE_MS));
    }
}
