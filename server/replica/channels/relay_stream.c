/* relay_stream.c: see relay_stream.h. */
#include "relay_stream.h"

#include "minimum.h"

#include <string.h>

enum { KEEP_BYTES = 2 * RELAY_WINDOW_BYTES };

void relay_stream_deinit(struct relay_stream *stream)
{
    byte_buffer_deinit(&stream->out);
    byte_buffer_deinit(&stream->in);
    *stream = (struct relay_stream){0};
}

bool relay_stream_receive(struct relay_stream *stream, const struct bus_channels *frame, uint64_t now_ms)
{
    const uint32_t size = frame->payload->size;
    if (frame->position < stream->received && size <= stream->received - frame->position) {
        return true; /* it came before */
    }
    if (frame->position != stream->received || frame->acknowledged > stream->sent) {
        return false;
    }
    stream->acknowledged =
        frame->acknowledged > stream->acknowledged ? frame->acknowledged : stream->acknowledged;
    stream->handed = frame->handed > stream->handed ? frame->handed : stream->handed;
    byte_buffer_append(&stream->in, frame->payload->bytes, size);
    stream->received += size;
    stream->frames_count = 0;
    if (size > 0 && stream->answer_ms == 0) {
        stream->answer_ms = now_ms + RELAY_ANSWER_MS;
    }
    return true;
}

bool relay_stream_next_frame(struct relay_stream *stream, bool is_handed, uint64_t now_ms,
                             struct bus_channels *frame)
{
    const uint64_t window = RELAY_WINDOW_BYTES - (stream->sent - stream->acknowledged);
    const uint32_t size =
        (uint32_t)min_u64(min_u64(byte_buffer_size(&stream->out), window), RELAY_PIECE_BYTES_MAX);
    const bool is_due =
        (stream->answer_ms != 0 && now_ms >= stream->answer_ms) ||
        stream->received - (is_handed ? stream->told_handed : stream->told_received) >= RELAY_PIECE_BYTES_MAX;
    if (size == 0 && !is_due) {
        return false;
    }
    stream->frames_count = stream->frames_ms == now_ms ? stream->frames_count : 0;
    if (!is_due && size < RELAY_PIECE_BYTES_MAX && stream->frames_count >= RELAY_FLOOD_FRAMES) {
        stream->answer_ms = now_ms + 1;
        return false;
    }
    stream->frames_ms = now_ms;
    stream->frames_count++;
    stream->told_received = stream->received;
    stream->told_handed = is_handed ? stream->received : stream->told_handed;
    stream->answer_ms = stream->told_handed == stream->received ? 0 : now_ms + RELAY_ANSWER_MS;
    frame->position = stream->sent;
    frame->acknowledged = stream->told_received;
    frame->handed = stream->told_handed;
    frame->payload = raft_payload_copy(byte_buffer_front(&stream->out), size);
    stream->sent += size;
    byte_buffer_consume(&stream->out, size);
    byte_buffer_trim(&stream->out, KEEP_BYTES);
    byte_buffer_trim(&stream->in, KEEP_BYTES);
    return true;
}
