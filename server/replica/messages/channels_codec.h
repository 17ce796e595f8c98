/* channels_codec.h: the body of CHANNELS, and the records of the stream that such frames carry in pieces
 * (server/replica/channels/relay.c). See channels_codec.c for the bytes. */
#ifndef CHANNELS_CODEC_H
#define CHANNELS_CODEC_H

#include "bus_message.h"
#include "byte_buffer.h"
#include "byte_cursor.h"
#include "resp_parser.h"

enum {
    CHANNELS_RECORD_KINDS = 3, /* 0 channel, 1 pattern, 2 shard channel */
    CHANNELS_RECORD_GATEWAY_BYTES = 8,
    CHANNELS_RECORD_NAME_BYTES_MAX = 128 * 1024,
    CHANNELS_RECORD_TEXT_BYTES_MAX = 65 * 1024 * 1024,
};

enum channels_record_type {
    CHANNELS_RECORD_OPEN = 1,     /* it only asks for an acknowledgement */
    CHANNELS_RECORD_INTEREST = 2, /* kind and name have `number` of the sender's own subscribers */
    CHANNELS_RECORD_TOLD = 3,     /* that was all that it had when the session began */
    CHANNELS_RECORD_READY = 4,    /* it has the receiver's TOLD. `number`: 1 if any channel may have a gap */
    CHANNELS_RECORD_MESSAGE = 5,  /* to kind and name, of `number` bytes */
    CHANNELS_RECORD_MISSED = 6,   /* kind and name had a message `number` ms ago, which may not have come */
    /* Later messages follow those of this log entry. `name`: its index, as u64. `number`: 1 if it changes
     * users */
    CHANNELS_RECORD_AFTER = 7,
    CHANNELS_RECORD_GATEWAY = 8,         /* the same as INTEREST, for those of the gateway in `text` */
    CHANNELS_RECORD_LOST = 9,            /* a gateway with subscribers has lost the sender */
    CHANNELS_RECORD_MISSED_AT_NODE = 10, /* the same as MISSED, but subscribers behind gateways have it */
    /* The same as AFTER, for an entry that is not committed yet. `name`: its index and term, as u64. An
     * index of 0 takes back all that no AFTER has confirmed */
    CHANNELS_RECORD_SOON = 11,
};

struct channels_record {
    enum channels_record_type type;
    uint8_t kind;
    struct argument name;
    uint32_t number;
    const uint8_t *text; /* of a MESSAGE; of a GATEWAY its u32 id and u32 generation */
};

enum channels_codec_result { CHANNELS_CODEC_RECORD, CHANNELS_CODEC_NEED_MORE, CHANNELS_CODEC_ERROR };

void channels_codec_encode(struct byte_buffer *out, const struct bus_channels *channels);
bool channels_codec_decode(struct cursor *cursor, struct bus_channels *channels);

void channels_codec_write_record(struct byte_buffer *out, const struct channels_record *record);
/* With CHANNELS_CODEC_RECORD, *record points into the first *consumed of the bytes. */
enum channels_codec_result channels_codec_read_record(const uint8_t *bytes, size_t size,
                                                      struct channels_record *record, size_t *consumed);

#endif
