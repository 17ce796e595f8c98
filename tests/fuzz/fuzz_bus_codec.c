/* fuzz_bus_codec.c: any bytes as frames of the bus (libFuzzer).
 *
 * Nobody crashes, nothing leaks, and what was understood is said again with the same bytes (but for a hello
 * of a newer version and for vitals, which may hold words that we do not know).
 *
 * The checksum would keep the fuzzer out, so each input is also tried with its header made right.
 */
#include "bus_codec.h"
#include "condition_codec.h"
#include "verdict.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const uint8_t *bytes, size_t size)
{
    struct bus_message message;
    size_t consumed = 0, wanted = 0;

    switch (bus_codec_decode(bytes, size, BUS_FRAME_BYTES_MAX, &message, &consumed, &wanted)) {
    case BUS_CODEC_ERROR:
        return;
    case BUS_CODEC_NEED_MORE:
        if (wanted <= size || wanted > (size_t)BUS_FRAME_BYTES_MAX + BUS_FRAME_HEADER_BYTES) {
            abort();
        }
        return;
    case BUS_CODEC_MESSAGE:
        break;
    }
    struct byte_buffer again = {0};
    bool is_read_in_part =
        message.type == BUS_MESSAGE_HELLO && (message.hello.protocol_version > BUS_PROTOCOL_VERSION ||
                                              message.hello.protocol_version < BUS_PROTOCOL_VERSION_MIN);
    bool may_go_on = message.type == BUS_MESSAGE_VITALS;

    if (consumed > size) {
        abort();
    }
    bus_codec_encode(&again, &message);
    size_t said = byte_buffer_size(&again);
    size_t known = said < consumed ? said : consumed; /* older versions say less */
    if (may_go_on && memcmp(byte_buffer_front(&again) + BUS_FRAME_HEADER_BYTES,
                            bytes + BUS_FRAME_HEADER_BYTES, known - BUS_FRAME_HEADER_BYTES) != 0) {
        abort();
    }
    if (!is_read_in_part && !may_go_on &&
        (said != consumed || memcmp(byte_buffer_front(&again), bytes, consumed) != 0)) {
        abort();
    }
    byte_buffer_deinit(&again);
    bus_message_deinit(&message);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct member_condition condition;
    static struct verdict verdict;

    (void)condition_codec_decode(data, size, &condition); /* frames carry these two as bytes */
    (void)verdict_read(&verdict, (const char *)data, size);
    check(data, size);
    if (size < 2 || size > 1 << 20) {
        return 0;
    }
    /* data: type (1 byte), body */
    size_t body_bytes = size - 1;
    uint8_t *frame = calloc(1, BUS_FRAME_HEADER_BYTES + body_bytes);

    if (frame == NULL) {
        abort();
    }
    memcpy(frame, "kvdb", 4);
    for (int i = 0; i < 4; i++) {
        frame[4 + i] = (uint8_t)(body_bytes >> (8 * i));
    }
    frame[16] = (uint8_t)(data[0] % (BUS_MESSAGE_VERDICT + 1));
    memcpy(frame + BUS_FRAME_HEADER_BYTES, data + 1, body_bytes);
    uint64_t checksum = XXH3_64bits(frame + 16, BUS_FRAME_HEADER_BYTES - 16 + body_bytes);

    for (int i = 0; i < 8; i++) {
        frame[8 + i] = (uint8_t)(checksum >> (8 * i));
    }
    check(frame, BUS_FRAME_HEADER_BYTES + body_bytes);
    free(frame);
    return 0;
}
