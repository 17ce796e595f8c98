/* test_scripts_call.c: which of the server's commands scripts may call. */
#include "script_call.h"
#include "unit_test.h"

#include <string.h>

/* The command's name, or the error. `words` are parted by blanks. */
static void expect_call(const char *words, bool read_only, const char *expected)
{
    struct argument arguments[8];
    struct byte_buffer out = {0};
    struct reply reply = {.out = &out, .protocol = 2};
    struct script_call call = {.arguments = arguments, .read_only = read_only, .reply = &reply};
    for (size_t size; *words != '\0'; words += size + (words[size] == ' ')) {
        size = strcspn(words, " ");
        arguments[call.arguments_count++] = (struct argument){.bytes = (const uint8_t *)words, .size = size};
    }
    const struct command *command = script_call_find(NULL, &call);
    if (command != NULL) {
        assert_string_equal(command->name, expected);
        assert_int_equal(byte_buffer_size(&out), 0);
    } else {
        assert_int_equal(byte_buffer_size(&out), strlen(expected) + 3);
        assert_memory_equal(byte_buffer_front(&out) + 1, expected, strlen(expected));
    }
    byte_buffer_deinit(&out);
}

TEST(commands_are_found_or_refused)
{
    static const char UNKNOWN[] = "ERR Unknown Redis command called from script";
    static const char ARITY[] = "ERR Wrong number of args calling Redis command from script";
    static const char FORBIDDEN[] = "ERR This Redis command is not allowed from script";
    expect_call("GET a", false, "get");
    expect_call("get a", true, "get");
    expect_call("Set a b", false, "set");
    expect_call("set a b", true, "ERR Write commands are not allowed from read-only scripts.");
    expect_call("set a b x", false, "ERR syntax error");
    expect_call("time", false, "time");
    expect_call("select 0", false, "select");
    expect_call("nope", false, UNKNOWN);
    expect_call("get", false, ARITY);
    expect_call("get a b", false, ARITY);
    expect_call("hello 3", false, FORBIDDEN);
    expect_call("quit", false, FORBIDDEN);
    expect_call("client id", false, FORBIDDEN);
    expect_call("client nope", false, UNKNOWN);
    expect_call("client setname", false, ARITY);
    expect_call("memory usage a", false, "memory");
    expect_call("raft transfer", false, FORBIDDEN);
    expect_call("kvd.purge a", false, UNKNOWN);
}
