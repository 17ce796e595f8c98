/* fuzz_dump_payload.c: any bytes between the type and the tail of a payload (libFuzzer).
 *
 * Nobody reads or writes beyond an end, and a value that is read is written and read again as the same.
 *
 * Build and run: make fuzz-programs V=fuzz, build-fuzz/fuzz/fuzz_dump_payload
 */
#include "dump_payload.h"
#include "rdb_string.h"

#include <stdlib.h>
#include <string.h>

static enum dump_payload_result read_payload(const uint8_t *bytes, size_t size, size_t bytes_max,
                                             struct byte_buffer *to)
{
    struct byte_buffer room = {0};
    struct argument value;
    const enum dump_payload_result result =
        dump_payload_read((struct argument){bytes, size}, bytes_max, NULL, &room, &value);
    if (result == DUMP_PAYLOAD_OK) {
        byte_buffer_append(to, value.bytes, value.size);
    }
    byte_buffer_deinit(&room);
    return result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { VALUE_BYTES_MAX = 100000, SUM_BYTES = 8 };

static void check(bool holds)
{
    if (!holds) {
        abort();
    }
}

/* Its own sum over the payload makes the checksum right. */
static void seal(struct byte_buffer *payload)
{
    uint64_t sum = 0;
    const uint8_t *bytes = byte_buffer_front(payload);
    for (size_t i = 0; i < byte_buffer_size(payload); i++) {
        sum ^= bytes[i];
        for (int bit = 0; bit < 8; bit++) {
            sum = sum >> 1 ^ (sum & 1 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
        }
    }
    byte_buffer_append(payload, &sum, SUM_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct byte_buffer payload = {0}, value = {0}, again = {0};
    const uint8_t type = 0, version[2] = {10};
    byte_buffer_append(&payload, &type, 1);
    byte_buffer_append(&payload, data, size);
    byte_buffer_append(&payload, version, sizeof version);
    seal(&payload);
    (void)dump_payload_value_bytes(byte_buffer_front(&payload), byte_buffer_size(&payload));
    if (read_payload(byte_buffer_front(&payload), byte_buffer_size(&payload), VALUE_BYTES_MAX, &value) ==
        DUMP_PAYLOAD_OK) {
        const size_t length = byte_buffer_size(&value);
        check(length <= VALUE_BYTES_MAX);
        byte_buffer_consume(&payload, byte_buffer_size(&payload));
        byte_buffer_append(&payload, "", 1);
        rdb_string_write(&payload, byte_buffer_front(&value), length);
        dump_payload_seal(&payload, NULL, DUMP_PAYLOAD_VERSION_OLDEST);
        check(read_payload(byte_buffer_front(&payload), byte_buffer_size(&payload), VALUE_BYTES_MAX,
                           &again) == DUMP_PAYLOAD_OK);
        check(byte_buffer_size(&again) == length);
        check(length == 0 || memcmp(byte_buffer_front(&again), byte_buffer_front(&value), length) == 0);
    }
    byte_buffer_deinit(&payload);
    byte_buffer_deinit(&value);
    byte_buffer_deinit(&again);
    return 0;
}
