/* test_rights_password.c: an ACL SETUSER without passwords in clear text means the same. */
#include "password.h"
#include "rights_testing.h"
#include "unit_test.h"

#define HASH_OF_PW "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"

#define HASH_RULE "#" HASH_OF_PW

/* The words behind the hiding, separated by '/'; valid until the next call. NULL: nothing was to hide. */
static const char *hide(const char *line)
{
    static char shown[2048];
    const struct rights_words words = rights_split(line);
    struct hidden_passwords hidden;
    if (!passwords_hide(words.items, words.count, &hidden)) {
        return NULL;
    }
    size_t at = 0;
    for (uint32_t i = 0; i < hidden.count; i++) {
        shown[at] = '/';
        at += i > 0;
        memcpy(shown + at, hidden.arguments[i].bytes, hidden.arguments[i].size);
        at += hidden.arguments[i].size;
    }
    shown[at] = '\0';
    hidden_passwords_deinit(&hidden);
    return shown;
}

TEST(passwords_become_hashes)
{
    assert_string_equal(hide("ACL/SetUser/>name/on/>pw/~a>b/<pw"),
                        "ACL/SetUser/>name/on/#" HASH_OF_PW "/~a>b/!" HASH_OF_PW);
    assert_string_equal(hide("acl/setuser/a/(/~x/+get/)/>pw"), "acl/setuser/a/( ~x +get )/#" HASH_OF_PW);
}

TEST(other_requests_stay_as_they_are)
{
    assert_null(hide("acl/setuser/a/on/+get"));
    assert_null(hide("acl/setuser/>a"));
    assert_null(hide("acl/getuser/a/>pw"));
    assert_null(hide("set/setuser/a/>pw"));
    assert_null(hide("acl"));
}

TEST(a_password_in_a_selector_is_hidden_and_still_wrong)
{
    assert_string_equal(hide("acl/setuser/a/(~x >pw)/on"), "acl/setuser/a/(>)/on");
    assert_string_equal(hide("acl/setuser/a/(/~x/>pw/)/on"), "acl/setuser/a/(>)/on");
    assert_string_equal(hide("acl/setuser/a/(~x \">pw\")"), "acl/setuser/a/(>)");
    assert_string_equal(hide("acl/setuser/a/(~x '>pw)"), "acl/setuser/a/(>)");
    assert_string_equal(hide("acl/setuser/a/on/(/~x/>pw"), "acl/setuser/a/on/(");
    assert_string_equal(hide("acl/setuser/a/on/(~x >pw/+get"), "acl/setuser/a/on/(");
    assert_string_equal(strrchr(hide("acl/setuser/a/<x/(~x/+get"), '('), "(~x");
    assert_string_equal(hide("acl/setuser/a/(~x<y ~a>b)"), "acl/setuser/a/(~x<y ~a>b)");
    assert_string_equal(hide("acl/setuser/a/(~\"x>y\")"), "acl/setuser/a/(~\"x>y\")");
}

TEST(the_meaning_stays)
{
    static const char *const RULES[] = {
        "on/>pw/>a/<pw/~x", "on/>pw/(/~x/+get/)/(~<y)", "<pw",      "(~x >pw)",   "(/~x", "(/>pw",
        "on/>/nopass",      "(~x \"+get\" '>')",        "what/>pw", ">pw/on/<pw",
    };
    for (size_t i = 0; i < sizeof RULES / sizeof RULES[0]; i++) {
        char line[512] = "acl/setuser/a/", told[4096];
        strcat(line, RULES[i]);
        strcpy(told, rights_told(RULES[i]));
        const char *hidden = hide(line);
        const char *told_after = rights_told(hidden == NULL ? RULES[i] : hidden + strlen("acl/setuser/a/"));
        const bool is_error = memcmp(told, "ERR", 3) == 0;
        assert_int_equal(memcmp(told_after, "ERR", 3) == 0, is_error);
        if (!is_error) {
            assert_string_equal(told, told_after);
        }
    }
}

TEST(passwords_may_have_any_bytes)
{
    const struct argument arguments[] = {
        rights_text("acl"), rights_text("setuser"), rights_text("a"), {(const uint8_t *)">abc\0def", 8}};
    struct hidden_passwords hidden;
    assert_true(passwords_hide(arguments, 4, &hidden));
    char hash[PASSWORD_HASH_BYTES];
    password_hash(&(struct argument){(const uint8_t *)"abc\0def", 7}, hash);
    assert_int_equal(hidden.arguments[3].size, 1 + sizeof hash);
    assert_memory_equal(hidden.arguments[3].bytes + 1, hash, sizeof hash);
    hidden_passwords_deinit(&hidden);
}
