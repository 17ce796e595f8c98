/* test_rights_rights_check.c: what a user with certain rules may do. */
#include "rights_limits.h"
#include "rights_testing.h"
#include "unit_test.h"

#include <stdio.h>

struct question {
    const char *command, *answer;
};

static void ask(const char *rules, const struct question *questions)
{
    struct user *user = rights_user(rules);
    for (; questions->command != NULL; questions++) {
        assert_string_equal(rights_ask(user, questions->command), questions->answer);
    }
    user_destroy(user);
}

#define expect_answers(rules, ...) ask(rules, (const struct question[]){__VA_ARGS__, {0}})

TEST(patterns_limit_keys)
{
    expect_answers("+@all/~app:*/~one/~[ab]?", {"get/app:1", "yes"}, {"get/app:", "yes"},
                   {"get/app", "key app"}, {"get/one", "yes"}, {"get/onex", "key onex"}, {"get/a1", "yes"},
                   {"get/c1", "key c1"}, {"get/a12", "key a12"}, {"ping", "yes"}, {"keys/*", "yes"});
}

TEST(only_an_empty_pattern_matches_an_empty_key)
{
    expect_answers("+@all/%R~*", {"mget/a/", "yes"}, {"mget/a//b", "key "});
    expect_answers("+@all/%R~*/~", {"mget/a//b", "yes"});
    expect_answers("+@all/~*", {"mget/a//b", "yes"});
}

TEST(every_key_of_a_command_counts)
{
    expect_answers("+@all/~a*", {"mget/a/a2/b/c", "key b"}, {"del/a/x", "key x"}, {"mset/a/b/a2/b", "yes"},
                   {"mset/a/b/b/b", "key b"}, {"msetex/2/a/1/b/2/EX/5", "key b"}, {"msetex/1/a/b", "yes"},
                   {"bitop/and/a/a/b", "key b"}, {"watch/b", "key b"}, {"object/encoding/b", "key b"},
                   {"object/help", "yes"}, {"memory/usage/b", "key b"});
}

TEST(reading_and_writing_are_told_apart)
{
    expect_answers("+@all/%R~r*/%W~w*/~rw*", {"get/r", "yes"}, {"get/w", "key w"}, {"set/w/1", "yes"},
                   {"set/r/1", "key r"}, {"set/w/1/get", "key w"}, {"set/rw/1/get", "yes"},
                   {"set/w/1/ifeq/2", "key w"}, {"incr/w", "key w"}, {"incr/rw", "yes"},
                   {"append/w/1", "yes"}, {"copy/r/w", "yes"}, {"copy/w/r", "key w"}, {"copy/r/r", "key r"},
                   {"rename/rw/w", "yes"}, {"rename/r/w", "key r"}, {"bitfield/r/get/u8/0", "yes"},
                   {"bitfield/r/set/u8/0/1", "key r"}, {"del/w", "yes"}, {"del/r", "key r"},
                   {"getdel/w", "key w"}, {"delex/w", "yes"}, {"delex/w/ifeq/1", "key w"},
                   {"delex/rw/ifeq/1", "yes"}, {"delex/r", "key r"}, {"delifeq/w/1", "key w"});
}

TEST(whether_a_key_is_there_may_be_asked_with_any_right)
{
    expect_answers("+@all/%R~r/%W~w", {"exists/r/w", "yes"}, {"exists/r/x", "key x"}, {"strlen/w", "yes"},
                   {"type/w", "yes"}, {"touch/w", "yes"}, {"touch/x", "key x"});
}

TEST(keys_of_scripts_count)
{
    expect_answers("+@all/%R~r*/~rw*", {"eval/return/1/rw", "yes"}, {"eval/return/1/r", "key r"},
                   {"eval_ro/return/1/r", "yes"}, {"fcall/f/2/rw/x", "key x"}, {"evalsha/f/0/x", "yes"},
                   {"eval/return/5/x", "yes"}, {"eval/return/-1/x", "yes"}, {"fcall_ro/f/1/x", "key x"});
}

TEST(what_once_carries_out_is_looked_at)
{
    expect_answers("+once/+set/~a*", {"once/a-token/60/set/a/1", "yes"}, {"once/b/60/set/a/1", "key b"},
                   {"once/a/60/set/b/1", "key b"}, {"once/a/60/del/a", "command del"}, {"once/a/60", "yes"},
                   {"once/a/60/once/a/60/del/a", "command del"}, {"once/a/60/what", "yes"});
    expect_answers("+set/~a*", {"once/a/60/set/a/1", "command once"});
}

TEST(one_selector_allows_it_all)
{
    expect_answers("+get/~a/(+set ~b)/(%R~r* +@all)/(%W~w* +@all)", {"get/a", "yes"}, {"set/b/1", "yes"},
                   {"set/a/1", "key a"}, {"get/r", "yes"}, {"get/w", "key w"}, {"copy/r/w", "key w"});
    expect_answers("+mget/~key/(+mget ~key ~otherkey)", {"mget/otherkey/some", "key some"},
                   {"mget/key/otherkey/some", "key some"}, {"get/key", "command get"});
}

TEST(channels_have_patterns)
{
    static const struct {
        const char *rules, *channel;
        bool is_pattern, is_allowed;
    } CASES[] = {
        {"&news:*/&one", "news:1", false, true},
        {"&news:*/&one", "one", false, true},
        {"&news:*/&one", "two", false, false},
        {"&news:*/&one", "news:*", true, true},
        {"&news:*/&one", "news:1", true, false},
        {"&*", "x*", true, true},
        {"", "one", false, false},
        {"(&one)", "one", false, true},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct user *user = rights_user(CASES[i].rules);
        const struct argument channel = rights_text(CASES[i].channel);
        assert_int_equal(rights_check_channel(user, &channel, CASES[i].is_pattern), CASES[i].is_allowed);
        user_destroy(user);
    }
}

TEST(errors_are_worded_as_in_redis)
{
    static const struct {
        struct rights_denial denial;
        enum rights_place place;
        const char *text;
    } CASES[] = {
        {{.reason = RIGHTS_KEY},
         RIGHTS_AT_COMMAND,
         "NOPERM this user has no permissions to access one of the keys used as arguments"},
        {{.reason = RIGHTS_CHANNEL},
         RIGHTS_AT_COMMAND,
         "NOPERM this user has no permissions to access one of the channels used as arguments"},
        {{.reason = RIGHTS_KEY},
         RIGHTS_AT_EXEC,
         "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
         "This "
         "command is no longer allowed for the following reason: no permission to touch the specified keys"},
        {{.reason = RIGHTS_KEY},
         RIGHTS_IN_SCRIPT,
         "ERR The user executing the script can't access at least one of the keys mentioned in the "
         "command "
         "arguments"},
    };
    struct byte_buffer text = {0};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        rights_write_error(&CASES[i].denial, CASES[i].place, &text);
        assert_int_equal(byte_buffer_size(&text), strlen(CASES[i].text));
        assert_memory_equal(byte_buffer_front(&text), CASES[i].text, strlen(CASES[i].text));
        byte_buffer_consume(&text, byte_buffer_size(&text));
    }
    const struct argument name = rights_text("config|set");
    struct rights_denial denial = {.reason = RIGHTS_COMMAND};
    denial.command = command_find_full(&name, &denial.subcommand);
    rights_write_error(&denial, RIGHTS_AT_COMMAND, &text);
    byte_buffer_append(&text, "", 1);
    assert_string_equal((const char *)byte_buffer_front(&text),
                        "NOPERM this user has no permissions to run the 'config|set' command");
    byte_buffer_deinit(&text);
}

/* The longest key, and a pattern for which each byte of it counts. */
TEST(matching_has_a_limit_for_a_request)
{
    enum { KEYS = 500, FEW = 5 };
    static uint8_t key[65535];
    static char rules[1040] = "+@all/~*";
    struct argument arguments[1 + KEYS] = {rights_text("mget")};
    struct rights_denial denial;
    memset(rules + strlen(rules), 'a', 1000);
    strcat(rules, "b*");
    memset(key, 'a', sizeof key);
    key[sizeof key - 1] = 'b';
    for (int i = 1; i <= KEYS; i++)
        arguments[i] = (struct argument){key, sizeof key};
    struct user *user = rights_user(rules);
    const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
    uint64_t steps = 0;
    assert_true(rights_check(user, &(struct command_call){command, arguments, 1 + FEW, 0}, &steps, &denial));
    assert_false(
        rights_check(user, &(struct command_call){command, arguments, 1 + KEYS, 0}, &steps, &denial));
    assert_int_equal(denial.reason, RIGHTS_KEY);
    assert_in_range(steps, PATTERN_STEPS_MAX, PATTERN_STEPS_MAX / 10 * 11);
    assert_false(rights_check(user, &(struct command_call){command, arguments, 1 + FEW, 0}, &steps,
                              &denial)); /* of the same request */
    user_destroy(user);
}

TEST(patterns_of_sort_need_every_key)
{
    expect_answers("+@all/~a*/%R~r", {"sort/a/by/none/store/a2", "yes"}, {"sort/r/store/r", "key r"},
                   {"sort/a/store/a2/store/b", "key b"}, {"sort/a/by/a*", "key a*"},
                   {"sort_ro/a/limit/0/1/get/#", "key #"}, {"once/a1/60/sort/a/get/a*", "key a*"});
    expect_answers("+@all/~a/%W~*", {"sort/a/by/w*", "key w*"});
    expect_answers("+@all/%R~*", {"sort/a/by/w*/get/v*", "yes"}, {"sort/a/by/w*/store/b", "key b"});
    expect_answers("+@list/~*", {"sort/a", "yes"});
    expect_answers("+@keyspace/~*", {"sort_ro/a", "command sort_ro"});
    expect_answers("+sort/~a/(+get ~*)", {"sort/a/by/w*", "key w*"});

    struct user *user = rights_user("+@all/~a");
    const struct rights_words words = rights_split("sort/a/GET/x");
    struct rights_denial denial;
    struct byte_buffer text = {0};
    uint64_t steps = 0;
    assert_false(rights_check(user,
                              &(struct command_call){command_find(words.items[0].bytes, words.items[0].size),
                                                     words.items, words.count, 0},
                              &steps, &denial));
    rights_write_error(&denial, RIGHTS_AT_COMMAND, &text);
    byte_buffer_append(&text, "", 1);
    assert_string_equal((const char *)byte_buffer_front(&text),
                        "ERR GET option of SORT denied due to insufficient ACL permissions.");
    byte_buffer_deinit(&text);
    user_destroy(user);
}
