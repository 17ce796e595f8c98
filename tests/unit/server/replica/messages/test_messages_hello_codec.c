/* test_messages_hello_codec.c: hellos of every version, and strange ones. What goes for every frame is in
 * test_messages_bus_codec.c. */
#include "bus_frame.h"
#include "unit_test.h"

TEST(a_hello_comes_back_whole)
{
    struct bus_message sent = bus_frame_hello(), got;
    struct byte_buffer frame = bus_frame_encode(sent);

    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.type, BUS_MESSAGE_HELLO);
    assert_int_equal(got.hello.protocol_version, BUS_PROTOCOL_VERSION);
    assert_int_equal(got.hello.rules_version, 3);
    assert_int_equal(got.hello.from, 1);
    assert_int_equal(got.hello.to, 2);
    assert_true(got.hello.disk_id == UINT64_C(0xfedcba9876543210));
    assert_int_equal(got.hello.cluster_id[0], 11);
    assert_int_equal(got.hello.cluster_id[1], 12);
    assert_int_equal(got.hello.formation, BUS_FORMATION_FORMED);
    assert_int_equal(got.hello.members_hash, 99);
    assert_memory_equal(got.hello.nonce, sent.hello.nonce, BUS_NONCE_BYTES);
    assert_memory_equal(got.hello.proof, sent.hello.proof, BUS_PROOF_BYTES);
    assert_int_equal(got.hello.listeners_count, 2);
    assert_string_equal(got.hello.listeners[0].name, "client");
    assert_string_equal(got.hello.listeners[0].host, "node1.example.org");
    assert_int_equal(got.hello.listeners[0].port, 7000);
    assert_string_equal(got.hello.listeners[1].host, "fd00::1");
    assert_int_equal(got.hello.membership_index, 1234567);
    assert_true(got.hello.joining);
    assert_string_equal(got.hello.bus_host, "node1");
    assert_int_equal(got.hello.bus_port, 17000);
    assert_int_equal(got.hello.rules_version_min, 2);
    byte_buffer_deinit(&frame);
}

TEST(plain_listeners_are_told_from_version_10_on)
{
    struct bus_message sent = bus_frame_hello(), got;
    struct byte_buffer frame = bus_frame_encode(sent);

    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.hello.plain.count, 2);
    assert_false(got.hello.plain.list[0].has_tls || got.hello.plain.list[0].is_sentinel);
    assert_true(got.hello.plain.list[1].has_tls && got.hello.plain.list[1].is_sentinel);
    assert_string_equal(got.hello.plain.list[1].host, "asked1");
    assert_int_equal(got.hello.plain.list[1].port, 26379);
    byte_buffer_deinit(&frame);
}

TEST(replica_ports_are_told)
{
    struct bus_message sent = bus_frame_hello(), got;

    sent.hello.plain.list[sent.hello.plain.count++] =
        (struct bus_plain_address){.host = "reads1", .port = 6381, .is_replica = true};
    struct byte_buffer frame = bus_frame_encode(sent);
    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.hello.plain.count, 3);
    assert_true(got.hello.plain.list[2].is_replica);
    byte_buffer_deinit(&frame);
}

TEST(strange_plain_listeners_are_refused)
{
    static const struct {
        int before_host;
        uint8_t value;
    } changes[] = {{3, BUS_PLAIN_LISTENERS_MAX + 1}, {3, 3}, {2, 4}, {0, '\n'}}; /* count, flags, host */

    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct byte_buffer frame = bus_frame_encode(bus_frame_hello());
        uint8_t *host =
            memmem(bus_frame_body(&frame), byte_buffer_size(&frame) - BUS_FRAME_HEADER_BYTES, "plain1", 6);

        assert_non_null(host);
        *(host - changes[i].before_host) = changes[i].value;
        bus_frame_expect_refused(&frame);
    }
}

/* Older nodes take no more than 4096 bytes from one who has not been accepted yet. */
TEST(the_longest_hello_fits_into_a_handshake)
{
    struct bus_message sent = bus_frame_hello();
    struct bus_hello *hello = &sent.hello;

    memset(hello->bus_host, 'h', BUS_HOST_BYTES_MAX);
    for (hello->listeners_count = 0; hello->listeners_count < BUS_LISTENERS_MAX; hello->listeners_count++) {
        memset(hello->listeners[hello->listeners_count].name, 'n', BUS_NAME_BYTES_MAX);
        memset(hello->listeners[hello->listeners_count].host, 'h', BUS_HOST_BYTES_MAX);
    }
    for (hello->plain.count = 0; hello->plain.count < BUS_PLAIN_LISTENERS_MAX; hello->plain.count++) {
        memset(hello->plain.list[hello->plain.count].host, 'h', BUS_HOST_BYTES_MAX);
    }
    struct byte_buffer frame = bus_frame_encode(sent);

    assert_in_range(byte_buffer_size(&frame), 3000, 4096);
    byte_buffer_deinit(&frame);
}

/* Only as far as all versions agree. That is enough to tell its node what to do. */
TEST(a_hello_of_version_1_is_understood)
{
    struct bus_message sent = bus_frame_hello(), got;

    sent.hello.protocol_version = 1;
    struct byte_buffer frame = bus_frame_encode(sent);

    assert_int_equal(bus_frame_decode(&frame, &got), BUS_CODEC_MESSAGE);
    assert_int_equal(got.hello.protocol_version, 1);
    assert_string_equal(got.hello.listeners[1].host, "fd00::1");
    assert_int_equal(got.hello.membership_index, 0);
    assert_false(got.hello.joining);
    assert_string_equal(got.hello.bus_host, "");
    byte_buffer_deinit(&frame);
}

TEST(host_names_with_line_ends_or_spaces_are_refused)
{
    static const char bad[] = {'\r', '\n', ' ', '\0', '\x7f', '\x80'};

    for (size_t i = 0; i < sizeof bad; i++) {
        struct bus_message message = bus_frame_hello();
        struct byte_buffer frame = bus_frame_encode(message);
        uint8_t *host =
            memmem(bus_frame_body(&frame), byte_buffer_size(&frame) - BUS_FRAME_HEADER_BYTES, "node1", 5);

        assert_non_null(host);
        host[4] = (uint8_t)bad[i];
        bus_frame_expect_refused(&frame);
    }
}

TEST(strange_hellos_are_refused)
{
    static const struct {
        size_t at;
        uint8_t value;
    } changes[] = {
        {2, BUS_PROTOCOL_VERSION + 1}, /* the oldest version is newer than the newest */
        {48, 3},                       /* formation */
        {108, 5},                      /* listeners */
        {112, 32},                     /* a name that is too long */
    };

    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct byte_buffer frame = bus_frame_encode(bus_frame_hello());

        bus_frame_body(&frame)[changes[i].at] = changes[i].value;
        bus_frame_expect_refused(&frame);
    }
}

TEST(a_hello_whose_oldest_rules_are_newer_than_its_newest_is_refused)
{
    struct bus_message sent = bus_frame_hello();

    sent.hello.rules_version_min = sent.hello.rules_version + 1;
    struct byte_buffer frame = bus_frame_encode(sent);

    bus_frame_expect_refused(&frame);
}

TEST(a_hello_of_a_newer_version_may_say_more)
{
    struct byte_buffer frame = bus_frame_encode(bus_frame_hello());
    struct bus_message message;

    bus_frame_body(&frame)[0] = BUS_PROTOCOL_VERSION + 1;
    byte_buffer_append(&frame, "more", 4);
    bus_frame_seal(&frame);
    assert_int_equal(bus_frame_decode(&frame, &message), BUS_CODEC_MESSAGE);
    assert_int_equal(message.hello.protocol_version, BUS_PROTOCOL_VERSION + 1);
    byte_buffer_deinit(&frame);
}
