/* test_commands_range.c */
#include "command_text.h"
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(getrange_counts_from_both_ends)
{
    expect(*state, "SET k \"Hello World\"", "+OK\r\n");
    expect(*state, "GETRANGE k 0 3", "$4\r\nHell\r\n");
    expect(*state, "SUBSTR k 0 -1", "$11\r\nHello World\r\n");
    expect(*state, "GETRANGE k -4 -1", "$4\r\norld\r\n");
    expect(*state, "GETRANGE k 5 3", "$0\r\n\r\n");
    expect(*state, "GETRANGE k -1 -5", "$0\r\n\r\n");
    expect(*state, "GETRANGE k -5000 10000", "$11\r\nHello World\r\n");
    expect(*state, "GETRANGE k -9223372036854775808 9223372036854775807", "$11\r\nHello World\r\n");
    expect(*state, "GETRANGE absent 0 -1", "$0\r\n\r\n");
    expect(*state, "GETRANGE k 0 x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "SUBSTR k 0", "-ERR wrong number of arguments for 'substr' command\r\n");
}

COMMANDS_TEST(setrange_pads_with_zeros)
{
    expect(*state, "SETRANGE k 0 \"\"", ":0\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "SETRANGE k 1 foo", ":4\r\n");
    expect(*state, "APPEND k bar", ":7\r\n");
    expect(*state, "EXPIRE k 100", ":1\r\n");
    expect(*state, "SETRANGE k 0 F", ":7\r\n");
    expect(*state, "SETRANGE k 9 !", ":10\r\n");
    expect(*state, "SETRANGE k 9 \"\"", ":10\r\n");
    expect(*state, "GETRANGE k 0 6", "$7\r\nFfoobar\r\n");
    expect(*state, "TTL k", ":100\r\n");
    expect(*state, "SETRANGE k -1 x", "-ERR offset is out of range\r\n");
    expect(*state, "SETRANGE k x \"\"", "-ERR value is not an integer or out of range\r\n");
}

COMMANDS_TEST(no_value_grows_beyond_the_limit)
{
    expect(*state, "SETRANGE k 8388607 x", ":8388608\r\n");
    expect(*state, "SETRANGE k 8388608 x",
           "-ERR string exceeds maximum allowed size: 8388609 bytes, at most 8388608 are "
           "possible"
           "\r\n");
    expect(*state, "SETRANGE k 9223372036854775807 xy",
           "-ERR string exceeds maximum allowed size: 9223372036854775809 bytes, at most 8388608 are "
           "possible\r\n");
    expect(*state, "SETRANGE k 9223372036854775807 \"\"", ":8388608\r\n");
    expect(*state, "GETRANGE k 8388606 -1", "$2\r\n");
}

/* A value that is an array, and the two commands on it. */
COMMANDS_TEST(random_parts_are_those_of_an_array)
{
    enum { SIZE_MAX_ = 80 };
    char model[SIZE_MAX_ + 16] = {0};
    int size = 0;
    uint32_t random = 1;
    for (int i = 0; i < 5000; i++) {
        char line[128], expected[128];
        random = random * 1664525 + 1013904223;
        const int offset = (int)(random >> 24) % SIZE_MAX_, count = (int)(random >> 16) % 9;
        if (i % 200 == 0) {
            commands_run(*state, "DEL k");
            memset(model, 0, sizeof model);
            size = 0;
        }
        if (count < 5) {
            snprintf(line, sizeof line, "SETRANGE k %d \"%.*s\"", offset, count, &"abcdefgh"[offset % 4]);
            memcpy(model + offset, &"abcdefgh"[offset % 4], (size_t)count);
            size = count > 0 && offset + count > size ? offset + count : size;
            snprintf(expected, sizeof expected, ":%d\r\n", size);
            expect(*state, line, expected);
            continue;
        }
        const int start = offset - SIZE_MAX_ / 2, end = start + count;
        int from = start < 0 ? start + size : start, to = end < 0 ? end + size : end;
        from = from < 0 ? 0 : from;
        to = to < 0 ? 0 : to;
        to = to >= size ? size - 1 : to;
        const int length = from > to ? 0 : to - from + 1;
        snprintf(line, sizeof line, "GETRANGE k %d %d", start, end);
        const char *reply = commands_run(*state, line);
        assert_int_equal(atoi(reply + 1), length);
        assert_memory_equal(strchr(reply, '\n') + 1, model + from, (size_t)length);
    }
}
