/* test_messages_vitals_codec.c: how a member is, to bytes and back. */
#include "bus_frame.h"
#include "unit_test.h"

static struct bus_message vitals_message(void)
{
    struct bus_message message = {.type = BUS_MESSAGE_VITALS};

    message.vitals = (struct bus_vitals){
        .second = UINT64_MAX,
        .version = "0.2.0",
        .http = {"node1.example.org", 8000, true},
        .disk_free_bytes = 1,
        .data_bytes = UINT64_MAX - 1,
        .clients = 3,
        .applied_index = 4,
        .wall_clock_ms = 1798000000001,
        .last_backup_ms = 1798000000000,
        .is_damaged = true,
        .reads = {.per_second = 5, .times = {[0] = 1, [BUS_TIMES_CLASSES - 1] = UINT32_MAX}},
        .writes = {.per_second = 6, .times = {[100] = 7}},
        .warnings = "password-is-odd,tls-is-optional",
        .priority = {.priority = UINT32_MAX, .voters_in_touch = 5, .fit_ms = 8, .chosen_term = 9},
        .request_bytes_max = 10,
    };
    return message;
}

/* Where things are in the body of the message above. */
enum {
    AT_VERSION = 8 + 1,
    AT_HOST = AT_VERSION + 5 + 1,
    AT_PORT = AT_HOST + 17,
    AT_TLS = AT_PORT + 2,
    AT_DAMAGED = AT_TLS + 1 + 6 * 8,
    AT_READS = AT_DAMAGED + 1,
    AT_CLASSES = AT_READS + 8,
    AT_SECOND_CLASS = AT_CLASSES + 1 + 5,
    PRIORITY_BYTES = 4 + 1 + 8 + 8,
    MEMORY_BYTES = 6 * 8, /* with the archive and the standby */
    STATE_BYTES = 1 + 1 + 4 * 8 + 4,
};

TEST(vitals_come_back_whole)
{
    struct byte_buffer frame = bus_frame_encode(vitals_message());
    struct bus_message sent = vitals_message(), got;

    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.type, BUS_MESSAGE_VITALS);
    assert_true(got.vitals.second == UINT64_MAX);
    assert_string_equal(got.vitals.version, "0.2.0");
    assert_string_equal(got.vitals.http.host, "node1.example.org");
    assert_int_equal(got.vitals.http.port, 8000);
    assert_true(got.vitals.http.has_tls);
    assert_int_equal(got.vitals.disk_free_bytes, 1);
    assert_true(got.vitals.data_bytes == UINT64_MAX - 1);
    assert_int_equal(got.vitals.clients, 3);
    assert_int_equal(got.vitals.applied_index, 4);
    assert_true(got.vitals.wall_clock_ms == 1798000000001);
    assert_true(got.vitals.last_backup_ms == 1798000000000);
    assert_true(got.vitals.is_damaged);
    assert_memory_equal(&got.vitals.reads, &sent.vitals.reads, sizeof sent.vitals.reads);
    assert_memory_equal(&got.vitals.writes, &sent.vitals.writes, sizeof sent.vitals.writes);
    assert_string_equal(got.vitals.warnings, sent.vitals.warnings);
    assert_int_equal(got.vitals.priority.priority, UINT32_MAX);
    assert_int_equal(got.vitals.priority.voters_in_touch, 5);
    assert_int_equal(got.vitals.priority.fit_ms, 8);
    assert_int_equal(got.vitals.priority.chosen_term, 9);
    assert_int_equal(got.vitals.request_bytes_max, 10);
    byte_buffer_deinit(&frame);
}

TEST(the_room_for_a_checkpoint_comes_back)
{
    struct bus_message sent = vitals_message(), got;
    sent.vitals.room_bytes = 11;
    sent.vitals.lacking_bytes = 12;
    struct byte_buffer frame = bus_frame_encode(sent);

    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.vitals.room_bytes, 11);
    assert_int_equal(got.vitals.lacking_bytes, 12);
    byte_buffer_deinit(&frame);
}

TEST(a_node_without_http_and_without_clients_can_say_so)
{
    struct byte_buffer frame = bus_frame_encode((struct bus_message){.type = BUS_MESSAGE_VITALS});
    struct bus_message got;

    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_string_equal(got.vitals.http.host, "");
    assert_int_equal(got.vitals.http.port, 0);
    byte_buffer_deinit(&frame);
}

TEST(what_a_later_version_adds_is_skipped)
{
    struct byte_buffer frame = bus_frame_encode(vitals_message());
    struct bus_message got;

    byte_buffer_append(&frame, "\xff\0later", 7);
    bus_frame_seal(&frame);
    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.vitals.writes.times[100], 7);
    byte_buffer_deinit(&frame);
}

TEST(a_body_cut_anywhere_is_refused)
{
    struct byte_buffer whole = bus_frame_encode(vitals_message());
    const size_t end_of_memory = byte_buffer_size(&whole) - STATE_BYTES;
    const size_t end_of_priority = end_of_memory - MEMORY_BYTES;
    const size_t end_of_warnings = end_of_priority - PRIORITY_BYTES;
    const size_t end_of_older_ones = end_of_warnings - strlen(vitals_message().vitals.warnings) - 1;

    for (size_t cut = BUS_FRAME_HEADER_BYTES; cut < byte_buffer_size(&whole); cut++) {
        struct byte_buffer frame = {0};
        struct bus_message got;

        byte_buffer_append(&frame, byte_buffer_front(&whole), cut);
        if (cut != end_of_older_ones && cut != end_of_warnings && cut != end_of_priority) {
            bus_frame_expect_refused(&frame);
            continue;
        }
        bus_frame_seal(&frame);
        assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
        assert_string_equal(got.vitals.warnings,
                            cut >= end_of_warnings ? vitals_message().vitals.warnings : "");
        assert_int_equal(got.vitals.priority.priority, cut >= end_of_priority ? UINT32_MAX : 0);
        assert_int_equal(got.vitals.request_bytes_max, 0);
        byte_buffer_deinit(&frame);
    }
    byte_buffer_deinit(&whole);
}

TEST(what_cannot_be_is_refused)
{
    static const struct {
        size_t at;
        uint8_t value;
    } changes[] = {
        {AT_VERSION, '\n'},
        {AT_VERSION - 1, 200}, /* longer than a version may be */
        {AT_HOST, ' '},
        {AT_HOST + 1, 0x80},
        {AT_TLS, 2},
        {AT_DAMAGED, 2},
        {AT_CLASSES + 1, BUS_TIMES_CLASSES},
        {AT_CLASSES + 2, 0},  /* no answers in a class */
        {AT_SECOND_CLASS, 0}, /* the same class twice */
        {AT_CLASSES, 255},    /* more classes than there are */
    };

    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct byte_buffer frame = bus_frame_encode(vitals_message());

        bus_frame_body(&frame)[changes[i].at] = changes[i].value;
        bus_frame_expect_refused(&frame);
    }
    struct byte_buffer frame = bus_frame_encode(vitals_message());

    bus_frame_body(&frame)[AT_PORT] = bus_frame_body(&frame)[AT_PORT + 1] = 0; /* a host without a port */
    bus_frame_expect_refused(&frame);
}
