/* relay_stream.h: the bytes to and from one member, during one session (relay.c). Plain data.
 *
 * They travel in small pieces, and only a window of them is unacknowledged. So an entry never waits behind
 * more than that, however large a message is. Nothing is sent twice: a gap ends the session.
 *
 * A frame costs both sides more than the messages in it. So in a flood, what comes after the first few frames
 * of a millisecond waits for the next one. A dialogue does not wait: each frame that comes ends the flood.
 *
 * The receiver also says how much it has *handed* to its subscribers. That holds up publishers, and not the
 * stream, which has other things to carry too.
 */
#ifndef RELAY_STREAM_H
#define RELAY_STREAM_H

#include "bus_message.h"
#include "byte_buffer.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    RELAY_PIECE_BYTES_MAX = 64 * 1024,
    RELAY_WINDOW_BYTES = 256 * 1024,
    RELAY_FLOOD_FRAMES = 2,
    RELAY_ANSWER_MS = 100, /* a few bytes are acknowledged after so long */
};

/* {0}: a new one. Positions count bytes from the beginning of the session. */
struct relay_stream {
    struct byte_buffer out;                        /* not sent yet */
    uint64_t sent, acknowledged, handed;           /* handed <= acknowledged <= sent */
    struct byte_buffer in;                         /* arrived, and not taken by the reader yet */
    uint64_t received, told_received, told_handed; /* told_handed <= told_received <= received */
    uint64_t answer_ms;    /* when the other side is to hear of us; 0: it waits for nothing */
    uint64_t frames_ms;    /* when the last frame left */
    uint32_t frames_count; /* that left then, with none from the other side between them */
};

void relay_stream_deinit(struct relay_stream *stream);

static inline uint64_t relay_stream_end(const struct relay_stream *stream)
{
    return stream->sent + byte_buffer_size(&stream->out);
}

/* False: something before it was lost, or it acknowledges what was never sent. */
bool relay_stream_receive(struct relay_stream *stream, const struct bus_channels *frame, uint64_t now_ms);
/* False: there is nothing to say now. Else fills the positions and the payload, which is the caller's.
 * `is_handed`: all that has come is with the subscribers. Until then the other side hears that we live. */
bool relay_stream_next_frame(struct relay_stream *stream, bool is_handed, uint64_t now_ms,
                             struct bus_channels *frame);

#endif
