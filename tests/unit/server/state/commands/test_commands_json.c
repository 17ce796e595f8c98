/* test_commands_json.c: what the JSON commands do under rules version 12, and what they did before. */
#include "commands_testing.h"
#include "map_pace.h"
#include "unit_test.h"

#include <stdio.h>

enum { OLDER = COMMAND_RULES_VERSION_OF_NEWER_JSON - 1, NEWER = COMMAND_RULES_VERSION_OF_NEWER_JSON };

#define BAD_JSON "-ERR invalid JSON: "
#define BAD_PATH "-ERR invalid path: "

/* On the key d. `value` may be NULL. The reply has no line end, and a bulk string no head. */
static const char *run(struct commands_testing *testing, const char *name, const char *path,
                       const char *value)
{
    static char text[512];
    const struct argument words[] = {argument_of_text(name), argument_of_text("d"), argument_of_text(path),
                                     argument_of_text(value != NULL ? value : "")};
    const char *reply = commands_run_arguments(testing, words, value != NULL ? 4 : 3);
    reply += reply[0] == '$' ? strcspn(reply, "\n") + 1 : 0;
    (void)snprintf(text, sizeof text, "%.*s", (int)strlen(reply) - 2, reply);
    return text;
}

#define expect_run(testing, name, path, value, reply)                                                        \
    assert_string_equal(run(testing, name, path, value), reply)

COMMANDS_TEST(a_path_has_the_escapes_of_json)
{
    static const char *const SAME[] = {"$[\"\\u00FC\\ud83d\\udc1d\\n\\/\\\"\\'\\\\\"]",
                                       "$['ü🐝\\u000a/\\\"\\'\\u005c']", "$['ü🐝\n/\"\\'\\\\']"};
    commands_testing_use_rules(*state, NEWER);
    expect_run(*state, "JSON.SET", "$", "{}", "+OK");
    for (size_t i = 0; i < sizeof SAME / sizeof *SAME; i++) {
        expect_run(*state, "JSON.SET", SAME[i], "[\"a/b\",\"c\"]", "+OK");
        expect_run(*state, "JSON.GET", SAME[i], NULL, "[[\"a/b\",\"c\"]]");
    }
    expect_run(*state, "JSON.DEL", "$.*[?(@!=\"a\\/b\")]", NULL, ":1");
    expect_run(*state, "JSON.GET", ".", NULL, "{\"ü🐝\\n/\\\"'\\\\\":[\"a/b\"]}");
    for (const char *const *path =
             (const char *const[]){"$['\\d']", "$['\\ud800']", "$['\\u12']", "$['\\", NULL};
         *path != NULL; path++) {
        expect_run(*state, "JSON.SET", *path, "1",
                   BAD_PATH "a string has a wrong escape. Write a backslash as \\\\ (line 1, column 4)");
    }
}

COMMANDS_TEST(older_rules_take_an_escape_for_letters)
{
    commands_testing_use_rules(*state, OLDER);
    expect_run(*state, "JSON.SET", "$", "{}", "+OK");
    expect_run(*state, "JSON.SET", "$[\"\\u00fc\\d\\'\\\"\\\\\"]", "1", "+OK");
    expect_run(*state, "JSON.GET", ".", NULL, "{\"\\\\u00fc\\\\d\\\\'\\\"\\\\\":1}");
    expect_run(*state, "JSON.SET", "$['\\", "1", BAD_PATH "a string has no end, or is not UTF-8");
}

COMMANDS_TEST(only_newer_rules_tell_the_place_of_an_error)
{
    static const struct {
        const char *path, *value, *error;
        int line, column;
    } CASES[] = {
        {"$", "[1,\r\n \"ü\", NaN]", BAD_JSON "expected a value", 2, 7},
        {"$", "[-Infinity]", BAD_JSON "expected a value", 1, 2},
        {"$", "\n\n[nil]", BAD_JSON "expected a value", 3, 2},
        {"$", "[1e999]", BAD_JSON "a number is out of range", 1, 2},
        {"$", "\"abcdefghij\\x\"", BAD_JSON "a string has a wrong escape", 1, 12},
        {"$", "\"a\nb\"", BAD_JSON "a string has a control character", 1, 3},
        {"$", "{\"a\xe4\":1}", BAD_JSON "a string is not UTF-8", 1, 4},
        {"$", "\"ab", BAD_JSON "a string has no end", 1, 4},
        {"$", "{\"a\":1,\n}", BAD_JSON "expected a name in double quotes", 2, 1},
        {"$", "{\"a\" 1}", BAD_JSON "expected a colon", 1, 6},
        {"$", "[1 2]", BAD_JSON "expected a comma or a closing bracket", 1, 4},
        {"$[", "{}\n{}", BAD_JSON "text follows the value", 2, 1},
        {"$['ü'][1 2]", "1", BAD_PATH "expected ]", 1, 10},
        {"$['a\xe4']", "1", BAD_PATH "a string has no end, or is not UTF-8", 1, 5},
        {"$[?@.a==1.]", "1", BAD_JSON "expected a value", 1, 9},
        {"$[?@=~'a']", "1", "-ERR kvd does not support =~ in JSON paths", 1, 5},
    };
    for (uint32_t rules = OLDER; rules <= NEWER; rules++) {
        commands_testing_use_rules(*state, rules);
        for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
            char error[256];
            (void)snprintf(error, sizeof error, "%s (line %d, column %d)", CASES[i].error, CASES[i].line,
                           CASES[i].column);
            expect_run(*state, "JSON.SET", CASES[i].path, CASES[i].value,
                       rules == NEWER ? error : CASES[i].error);
        }
    }
}

COMMANDS_TEST(only_newer_rules_name_an_encoding)
{
    static const char *const CASES[][2] = {
        {"JSON.SET d $ \"\\xef\\xbb\\xbf1\"", "it begins with a byte-order mark"},
        {"JSON.SET d $ \"\\xff\\xfe1\\x00\"", "it looks like UTF-16"},
        {"JSON.SET d $ \"\\xfe\\xff\\x001\"", "it looks like UTF-16"},
        {"JSON.SET d $ \"[\\x00]\\x00\"", "it looks like UTF-16"},
        {"JSON.SET d $ \"\\x00[\\x00]\"", "it looks like UTF-16"},
    };
    for (uint32_t rules = OLDER; rules <= NEWER; rules++) {
        commands_testing_use_rules(*state, rules);
        for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
            assert_non_null(
                strstr(commands_run(*state, CASES[i][0]), rules == NEWER ? CASES[i][1] : "expected a value"));
        }
    }
}

COMMANDS_TEST(newer_rules_count_less_work_for_a_name_that_is_not_there)
{
    enum { MEMBERS = 2000, MEMBER_BYTES = 50 };
    struct commands_testing *testing = *state;
    static char text[MEMBERS * MEMBER_BYTES + 2];
    uint64_t work[2];
    for (int i = 0; i < MEMBERS; i++) {
        (void)snprintf(text + (size_t)i * MEMBER_BYTES, MEMBER_BYTES + 2, "%c\"u%04d\":\"%039d\"}",
                       i == 0 ? '{' : ',', i, i);
    }
    for (uint32_t rules = OLDER; rules <= NEWER; rules++) {
        commands_testing_use_rules(testing, rules);
        expect_run(testing, "JSON.SET", "$", text, "+OK");
        const uint64_t before = map_work_bytes(testing->map);
        expect_run(testing, "JSON.GET", "$.u9999", NULL, "[]");
        work[rules - OLDER] = map_work_bytes(testing->map) - before;
    }
    assert_true(work[1] + MEMBERS * MEMBER_BYTES * 3 / 4 < work[0]);
}

static int set_up_small_pieces(void **state)
{
    return commands_testing_setup_with_nodes(state, 64);
}

/* Names stand at all places of a piece, and across its end. An earlier inner member has the same name. */
TEST_WITH(a_name_is_found_wherever_pieces_are_cut, set_up_small_pieces, commands_testing_teardown)
{
    enum { COUNT = 150 };
    char path[256], value[256];
    commands_testing_use_rules(*state, NEWER);
    expect_run(*state, "JSON.SET", "$", "{}", "+OK");
    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(path, sizeof path, "$['%0*d']", i, i);
        (void)snprintf(value, sizeof value, "{\"i\":%d,\"%0*d\":\",\"}", i, i + 1, i + 1);
        expect_run(*state, "JSON.SET", path, value, "+OK");
    }
    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(value, sizeof value, "{\"%0*d\":{\"i\":-%d}}", i, i, i);
        expect_run(*state, "JSON.MERGE", "$", value, "+OK");
        (void)snprintf(path, sizeof path, "$['%0*d'].i", i, i);
        (void)snprintf(value, sizeof value, "[-%d]", i);
        expect_run(*state, "JSON.GET", path, NULL, value);
    }
    expect_run(*state, "JSON.MERGE", "$", "{\"\":1}", "+OK");
    expect_run(*state, "JSON.GET", "$['','}}x']", NULL, "[1]");
    expect_run(*state, "JSON.OBJLEN", ".", NULL, ":151");
}

TEST_WITH(an_escape_counts_as_one_byte_of_a_string, set_up_small_pieces, commands_testing_teardown)
{
    commands_testing_use_rules(*state, NEWER);
    expect_run(*state, "JSON.SET", "$", "\"\"", "+OK");
    for (int i = 1; i <= 40; i++) {
        char length[16];
        (void)snprintf(length, sizeof length, ":%d", 7 * i);
        expect_run(*state, "JSON.STRAPPEND", ".", "\"\\\\u\\u0001\\\"\\\\ü\"", length);
    }
}
