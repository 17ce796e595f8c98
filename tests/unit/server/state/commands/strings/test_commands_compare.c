/* test_commands_compare.c: SET, DELEX and DELIFEQ that look at the present value, and DIGEST. */
#include "commands_testing.h"
#include "unit_test.h"

/* XXH3 of "" and "hello", as other programs compute it. */
#define DIGEST_OF_NOTHING "2d06800538d394c2"
#define DIGEST_OF_HELLO   "9555e8555c62dcfd"

COMMANDS_TEST(digests_are_xxh3)
{
    expect(*state, "DIGEST k", "$-1\r\n");
    expect(*state, "SET k \"\"", "+OK\r\n");
    expect(*state, "DIGEST k", "$16\r\n" DIGEST_OF_NOTHING "\r\n");
    expect(*state, "SET k hello", "+OK\r\n");
    expect(*state, "DIGEST k", "$16\r\n" DIGEST_OF_HELLO "\r\n");
    /* The example of those who found that Redis left zeros out. */
    expect(
        *state,
        "SET k v8lf0c11xh8ymlqztfd3eeq16kfn4sspw7fqmnuuq3k3t75em5wdizgcdw7uc26nnf961u2jkfzkjytls2kwlj7626sd",
        "+OK\r\n");
    expect(*state, "DIGEST k", "$16\r\n00006c38adf31777\r\n");
}

COMMANDS_TEST(set_goes_by_the_present_value)
{
    expect(*state, "SET k a IFEQ x", "$-1\r\n");
    expect(*state, "SET k a IFDEQ " DIGEST_OF_HELLO, "$-1\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "SET k hello IFNE x EX 100", "+OK\r\n");
    expect(*state, "SET k b IFNE hello", "$-1\r\n");
    expect(*state, "SET k b ifeq hell", "$-1\r\n");
    expect(*state, "SET k hello IFEQ hello KEEPTTL", "+OK\r\n");
    expect(*state, "TTL k", ":100\r\n");
    expect(*state, "SET k b IFDNE " DIGEST_OF_HELLO, "$-1\r\n");
    expect(*state, "SET k b IFDEQ 9555E8555C62DCFD", "+OK\r\n");
    expect(*state, "SET k c IFDNE " DIGEST_OF_HELLO " GET", "$1\r\nb\r\n");
    expect(*state, "SET k d IFEQ x GET", "$1\r\nc\r\n");
    expect(*state, "GET k", "$1\r\nc\r\n");
    expect(*state, "SET l d IFEQ x GET", "$-1\r\n");
    expect(*state, "SET l d IFDNE " DIGEST_OF_HELLO, "+OK\r\n");
}

COMMANDS_TEST(one_condition_at_most)
{
    static const char *const WRONG[] = {"IFEQ",           "IFEQ a NX",    "XX IFEQ a", "IFEQ a IFNE b",
                                        "IFDEQ a IFEQ b", "IFEQ EX IFNE", "NX XX"};
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        char line[64] = "SET k v ";
        expect(*state, strcat(line, WRONG[i]), "-ERR syntax error\r\n");
    }
    expect(*state, "SET k v IFEQ a IFEQ b", "$-1\r\n");
    expect(*state, "SET k v IFDEQ abc", "-ERR must be exactly 16 hexadecimal characters\r\n");
    expect(*state, "GETEX k IFEQ a", "-ERR syntax error\r\n");
    expect(*state, "MSETEX 1 k v IFEQ a", "-ERR syntax error\r\n");
}

COMMANDS_TEST(delex_removes_what_fits)
{
    expect(*state, "MSET a hello b 2 c 3", "+OK\r\n");
    expect(*state, "DELEX a IFEQ x", ":0\r\n");
    expect(*state, "DELEX a IFNE hello", ":0\r\n");
    expect(*state, "DELEX a IFDNE " DIGEST_OF_HELLO, ":0\r\n");
    expect(*state, "DELEX a IFDEQ " DIGEST_OF_HELLO, ":1\r\n");
    expect(*state, "DELEX a IFNE x", ":0\r\n"); /* it is not there */
    expect(*state, "DELEX b IFEQ 2", ":1\r\n");
    expect(*state, "DELEX c", ":1\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
    expect(*state, "DELEX c IFEQ", "-ERR wrong number of arguments for 'delex' command\r\n");
    expect(*state, "DELEX c NX 1", "-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE\r\n");
    expect(*state, "DELEX c IFDEQ 1", "-ERR must be exactly 16 hexadecimal characters\r\n");
}

/* The replies are those of redis-server 8.6. */
COMMANDS_TEST(from_rules_11_on_the_key_comes_before_the_condition)
{
    static const char NO_DIGEST[] = "-ERR must be exactly 16 hexadecimal characters\r\n";
    static const char NO_STRING[] = "-ERR Key should be of string type if conditions are specified\r\n";
    static const char WRONG_TYPE[] = "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";
    commands_testing_use_rules(*state, 10);
    expect(*state, "RPUSH l a", ":1\r\n");
    expect(*state, "DELEX l IFEQ x", WRONG_TYPE);
    expect(*state, "SET a 1 IFDNE x", NO_DIGEST);

    commands_testing_use_rules(*state, 11);
    expect(*state, "DELEX l IFEQ x", NO_STRING);
    expect(*state, "DELEX l NX x", NO_STRING);
    expect(*state, "SET l 1 IFDEQ x", WRONG_TYPE);
    expect(*state, "DELEX a IFDNE x", ":0\r\n");
    expect(*state, "DELEX a NX x", ":0\r\n");
    expect(*state, "SET a 1 IFDEQ x", "$-1\r\n");
    expect(*state, "SET a 1 IFDNE x", "+OK\r\n");
    expect(*state, "SET a 2 IFDNE x", NO_DIGEST);
    expect(*state, "SET a 2 IFDNE x EX 0", "-ERR invalid expire time in 'set' command\r\n");
    expect(*state, "DELEX a IFDEQ x", NO_DIGEST);
    expect(*state, "DELEX a NX x", "-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE\r\n");
    expect(*state, "DELEX a IFEQ 1", ":1\r\n");
}

COMMANDS_TEST(delifeq_releases_a_lock_that_is_still_held)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET lock token NX PX 100", "+OK\r\n");
    expect(testing, "DELIFEQ lock other", ":0\r\n");
    expect(testing, "DELIFEQ lock token", ":1\r\n");
    expect(testing, "DELIFEQ lock token", ":0\r\n");
    expect(testing, "SET lock token NX PX 100", "+OK\r\n");
    testing->log_time_ms += 100;
    expect(testing, "DELIFEQ lock token", ":0\r\n");
    expect(testing, "SET lock token IFEQ token", "$-1\r\n");
}
