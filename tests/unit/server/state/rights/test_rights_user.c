/* test_rights_user.c: what the words of ACL SETUSER make of a user, and how he is told. The texts of errors
 * are those of redis-server 7.0.15. */
#include "rights_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define HASH_OF_PW "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"
#define HASH_OF_A  "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"

#define expect_told(rules, text) assert_string_equal(rights_told(rules), text)
#define expect_error(rules, modifier, text)                                                                  \
    assert_string_equal(rights_told(rules), "ERR Error in ACL SETUSER modifier '" modifier "': " text)

TEST(a_new_user_may_do_nothing)
{
    expect_told("", "off resetchannels -@all");
}

TEST(flags_are_told_in_one_order)
{
    expect_told("on/nopass/skip-sanitize-payload/allkeys/allchannels/allcommands",
                "on nopass skip-sanitize-payload ~* &* +@all");
    expect_told("ON/NoPass/off/resetpass", "off resetchannels -@all");
    expect_told("on/~a/&b/+get/(+set)/>pw/nopass/skip-sanitize-payload/reset",
                "off sanitize-payload resetchannels -@all");
}

TEST(passwords_are_hashes)
{
    expect_told(">pw", "off #" HASH_OF_PW " resetchannels -@all");
    expect_told(">pw/#" HASH_OF_A "/>pw", "off #" HASH_OF_PW " #" HASH_OF_A " resetchannels -@all");
    expect_told(">pw/>a/<pw", "off #" HASH_OF_A " resetchannels -@all");
    expect_told(">pw/>a/!" HASH_OF_A, "off #" HASH_OF_PW " resetchannels -@all");
    expect_told("nopass/>pw", "off #" HASH_OF_PW " resetchannels -@all");
    expect_told(">pw/nopass", "off nopass resetchannels -@all");
}

TEST(patterns_have_an_access)
{
    expect_told("~a/%R~b/%W~c/%RW~d/%wr~e", "off ~a %R~b %W~c ~d ~e resetchannels -@all");
    expect_told("%R~a/~b/%W~a", "off ~a ~b resetchannels -@all");
    expect_told("~a/~*", "off ~* resetchannels -@all");
    expect_told("~*/resetkeys/~a", "off ~a resetchannels -@all");
    expect_told("%R~*/%W~*/~a", "off %RW~* ~a resetchannels -@all");
    expect_told("&a/&b*/&a", "off resetchannels &a &b* -@all");
    expect_told("&a/&*", "off &* -@all");
}

TEST(selectors_stand_in_parentheses)
{
    expect_told("(~a +get)/(%R~b &c +@all)", "off resetchannels -@all (~a resetchannels -@all +get) "
                                             "(%R~b resetchannels &c +@all)");
    expect_told("(/~a/+get/)/(+set/~b)", "off resetchannels -@all "
                                         "(~a resetchannels -@all +get) (~b resetchannels -@all +set)");
    expect_told("()/( )", "off resetchannels -@all (resetchannels -@all) (resetchannels -@all)");
    expect_told("(~a)/clearselectors/+get", "off resetchannels -@all +get");
    expect_told("(~\"a(b\" '+get')", "off resetchannels -@all (~a(b resetchannels -@all +get)");
}

TEST(errors_name_the_word)
{
    expect_error("on/what", "what", "Syntax error");
    expect_error("+what", "+what", "Unknown command or category name in ACL");
    expect_error("-@what", "-@what", "Unknown command or category name in ACL");
    expect_error("+config|get|port", "+config|get|port",
                 "Allowing first-arg of a subcommand is not supported");
    expect_error(
        "~*/~a", "~a",
        "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any "
        "effect. Try 'resetkeys' to start with an empty list of patterns");
    expect_error(
        "&*/&a", "&a",
        "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have "
        "any effect. Try 'resetchannels' to start with an empty list of channels");
    expect_error("!" HASH_OF_A, "!" HASH_OF_A,
                 "The password you are trying to remove from the user does not exist");
    expect_error("#1234", "#1234",
                 "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
                 "characters");
    expect_error("(~a/what)", "(~a what)", "Syntax error");
    expect_error("(~a \"+get)", "(~a \"+get)", "Syntax error");
    expect_error("(on)", "(on)", "Syntax error");
    expect_error(")", ")", "Syntax error");
    assert_string_equal(rights_told("on/(~a/+get"),
                        "ERR Unmatched parenthesis in acl selector starting at '(~a'.");
}

TEST(patterns_without_sense_are_refused)
{
    static const char *const WRONG[] = {"%~a",   "%", "%R", "%RR~a",    "%X~a",        "~a b",
                                        "&a\tb", "+", "-",  "+select|", "+select|a b", "@read"};
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        assert_memory_equal(rights_told(WRONG[i]), "ERR Error in ACL SETUSER modifier", 33);
    }
}

TEST(passwords_are_in_no_error)
{
    expect_error("<secret", "<", "The password you are trying to remove from the user does not exist");
    assert_null(strstr(rights_told("(/>secret"), "secret"));
}

TEST(the_text_makes_the_same_user)
{
    static const char *const RULES[] = {
        "on/>a/>b/~app:*/%R~*/&x/+@read/-get/+config|get",
        "(~a) ~b/-@all)/(~* +@all)",
        "+@all/-@dangerous/+select|0)/(+debug|x) &y)/(+get)",
        "~a\"b/(~'c\"d' +get)/~)/~(",
    };
    for (size_t i = 0; i < sizeof RULES / sizeof RULES[0]; i++) {
        char told[4096];
        snprintf(told, sizeof told, "%s", rights_told(RULES[i]));
        struct user *again = user_read(told, strlen(told));
        struct byte_buffer text = {0};
        user_write_rules(again, &text);
        assert_int_equal(byte_buffer_size(&text), strlen(told));
        assert_memory_equal(byte_buffer_front(&text), told, strlen(told));
        byte_buffer_deinit(&text);
        user_destroy(again);
    }
}

TEST(commands_of_a_newer_version_are_kept)
{
    static const char TEXT[] =
        "on nopass ~* &* -@all +new -newer|part +get +newest|Thing (resetchannels -@all +new)";
    struct user *user = user_read(TEXT, strlen(TEXT));
    struct byte_buffer told = {0};
    user_write_rules(user, &told);
    assert_int_equal(byte_buffer_size(&told), strlen(TEXT));
    assert_memory_equal(byte_buffer_front(&told), TEXT, strlen(TEXT));
    assert_string_equal(rights_ask(user, "get/a"), "yes");
    assert_string_equal(rights_ask(user, "set/a/b"), "command set");
    byte_buffer_deinit(&told);
    user_destroy(user);
}

TEST(what_cannot_be_read_leaves_a_user_who_is_off)
{
    static const char *const TEXTS[] = {"on nopass ~* &* +@all whatever-comes",
                                        "on nopass ~* &* +@all -@new"};
    for (size_t i = 0; i < sizeof TEXTS / sizeof TEXTS[0]; i++) {
        struct user *user = user_read(TEXTS[i], strlen(TEXTS[i]));
        assert_false(user->is_enabled);
        assert_string_equal(rights_ask(user, "get/a"), "command get");
        user_destroy(user);
    }
}

TEST(the_text_tells_who_may_log_in)
{
    static const struct {
        const char *rules, *password;
        bool is_right;
    } CASES[] = {
        {"on/>pw", "pw", true},       {"on/>pw", "pW", false},
        {"on/>pw", "", false},        {"off/>pw", "pw", false},
        {"on/>a/>pw/>b", "pw", true}, {"on/nopass", "anything", true},
        {"off/nopass", "pw", false},  {"on", "", false},
        {"on/>", "", true},           {"on/>pw/skip-sanitize-payload", "pw", true},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const char *told = rights_told(CASES[i].rules);
        const struct argument hash = rights_hash(CASES[i].password);
        assert_int_equal(user_rules_accept(told, strlen(told), &hash), CASES[i].is_right);
    }
}

TEST(there_are_limits)
{
    enum { TOO_MANY = 5000 };
    struct argument *rules = calloc(TOO_MANY, sizeof *rules);
    struct byte_buffer error = {0};
    struct user *user = user_create();
    for (uint32_t i = 0; i < TOO_MANY; i++) {
        rules[i] = rights_text("+@read");
    }
    assert_false(user_apply_rules(user, rules, TOO_MANY, &error));
    byte_buffer_append(&error, "", 1);
    assert_string_equal((const char *)byte_buffer_front(&error),
                        "ERR Error in ACL SETUSER modifier '+@read': Too many rules");
    user_destroy(user);
    byte_buffer_deinit(&error);
    free(rules);
}
