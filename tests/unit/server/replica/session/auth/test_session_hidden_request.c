/* test_session_hidden_request.c: no password goes on from where a request has arrived. */
#include "hidden_request.h"

#include "rights_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define PW "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4" /* of "pw" */

/* The words that go on, separated by '/'; valid until the next call. NULL: as they came. */
static const char *hide(const char *line)
{
    static char text[2000];
    const struct rights_words words = rights_split(line);
    struct hidden_request hidden;
    text[0] = '\0';
    if (!hidden_request_make(&hidden, words.items, words.count)) {
        return hidden.has_secret ? "secret" : NULL;
    }
    for (uint32_t i = 0; i < hidden.count; i++) {
        const size_t size = strlen(text);
        (void)snprintf(text + size, sizeof text - size, "%s%.*s", i == 0 ? "" : "/",
                       (int)hidden.arguments[i].size, (const char *)hidden.arguments[i].bytes);
    }
    hidden_request_deinit(&hidden);
    return text;
}

TEST(passwords_are_hashes_from_then_on)
{
    assert_string_equal(hide("auth/pw"), "auth/" PW);
    assert_string_equal(hide("AUTH/alice/pw"), "AUTH/alice/" PW);
    assert_string_equal(hide("auth/alice/pw/pw"), "auth/alice/" PW "/" PW);
    assert_string_equal(hide("hello/3/auth/auth/pw"), "hello/3/auth/auth/" PW);
    assert_string_equal(hide("hello/3/setname/auth/auth/bob/pw"), "hello/3/setname/auth/auth/bob/" PW);
    assert_string_equal(hide("config/set/maxclients/9/requirepass/pw"),
                        "config/set/maxclients/9/requirepass/#" PW);
    assert_string_equal(hide("acl/setuser/a/on/>pw"), "acl/setuser/a/on/#" PW);
}

TEST(others_go_on_as_they_came)
{
    static const char *const LINES[] = {
        "auth", "hello", "hello/3", "hello/3/auth/bob", "config/get/requirepass", "acl/list",
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        assert_null(hide(LINES[i]));
    }
    assert_string_equal(hide("config/set/cluster-secret/0123456789abcdef"), "secret");
}

/* It is no correct request, and takes no memory for each word. */
TEST(of_many_passwords_few_are_looked_at)
{
    assert_string_equal(hide("auth/a/pw/pw/pw/pw/pw/pw"), "auth/a/" PW "/" PW "/" PW "/" PW "//");
}
