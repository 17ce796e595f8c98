/* test_messages_channels_codec.c: the bytes of CHANNELS and of its records, which must never change. */
#include "bus_codec.h"
#include "channels_codec.h"
#include "unit_test.h"

#include <string.h>

static const uint8_t MESSAGE[] = {5, 2, 2, 0, 0, 0, 3, 0, 0, 0, 'c', 'h', 'a', 'b', 'c'};

TEST(a_record_has_these_bytes_and_is_read_when_it_is_whole)
{
    struct channels_record record = {CHANNELS_RECORD_MESSAGE, 2, {MESSAGE + 10, 2}, 3, MESSAGE + 12};
    struct byte_buffer out = {0};
    size_t size = 0;
    channels_codec_write_record(&out, &record);
    assert_int_equal(byte_buffer_size(&out), sizeof MESSAGE);
    assert_memory_equal(byte_buffer_front(&out), MESSAGE, sizeof MESSAGE);
    byte_buffer_deinit(&out);
    for (size_t i = 0; i < sizeof MESSAGE; i++) {
        assert_int_equal(channels_codec_read_record(MESSAGE, i, &record, &size), CHANNELS_CODEC_NEED_MORE);
    }
    assert_int_equal(channels_codec_read_record(MESSAGE, sizeof MESSAGE, &record, &size),
                     CHANNELS_CODEC_RECORD);
    assert_true(size == sizeof MESSAGE && record.kind == 2 && record.name.bytes == MESSAGE + 10 &&
                record.name.size == 2 && record.text == MESSAGE + 12 && record.number == 3);
}

TEST(a_wrong_head_is_refused_before_its_rest_has_come)
{
    /* Types; an AFTER without an index; a message to a pattern; a kind; the sizes of name and text. */
    static const uint8_t PLACES_AND_BYTES[][2] = {{0, 0}, {0, 11}, {0, 7}, {1, 1}, {1, 3}, {4, 2}, {9, 5}};
    for (size_t i = 0; i < sizeof PLACES_AND_BYTES / sizeof PLACES_AND_BYTES[0]; i++) {
        uint8_t head[10];
        struct channels_record record;
        size_t size;
        memcpy(head, MESSAGE, sizeof head);
        head[PLACES_AND_BYTES[i][0]] = PLACES_AND_BYTES[i][1];
        assert_int_equal(channels_codec_read_record(head, sizeof head, &record, &size), CHANNELS_CODEC_ERROR);
    }
}

static enum bus_codec_result travel(struct bus_channels sent, const uint8_t *body)
{
    struct byte_buffer frame = {0};
    struct bus_message got;
    size_t consumed, wanted;
    sent.payload = raft_payload_create(1);
    sent.payload->bytes[sent.payload->size++] = 'x';
    bus_codec_encode(&frame, &(struct bus_message){.type = BUS_MESSAGE_CHANNELS, .channels = sent});
    raft_payload_unref(sent.payload);
    const enum bus_codec_result result = bus_codec_decode(byte_buffer_front(&frame), byte_buffer_size(&frame),
                                                          BUS_FRAME_BYTES_MAX, &got, &consumed, &wanted);
    if (result == BUS_CODEC_MESSAGE) {
        assert_memory_equal(byte_buffer_front(&frame) + BUS_FRAME_HEADER_BYTES, body,
                            consumed - BUS_FRAME_HEADER_BYTES);
        assert_memory_equal(&got.channels, &sent, offsetof(struct bus_channels, payload));
        assert_true(got.channels.payload->size == 1 && got.channels.payload->bytes[0] == 'x');
        bus_message_deinit(&got);
    }
    byte_buffer_deinit(&frame);
    return result;
}

TEST(a_frame_has_these_bytes_and_no_impossible_numbers)
{
    static const uint8_t BODY[41] = {[0] = 1, [8] = 2, [16] = 3, [24] = 5, [32] = 4, [40] = 'x'};
    assert_int_equal(travel((struct bus_channels){1, 2, 3, 5, 4, NULL}, BODY), BUS_CODEC_MESSAGE);
    assert_int_equal(travel((struct bus_channels){0, 2, 3, 5, 4, NULL}, BODY), BUS_CODEC_ERROR);
    assert_int_equal(travel((struct bus_channels){1, 0, 3, 5, 4, NULL}, BODY), BUS_CODEC_ERROR);
    assert_int_equal(travel((struct bus_channels){1, 2, 3, 5, 6, NULL}, BODY), BUS_CODEC_ERROR);
}
