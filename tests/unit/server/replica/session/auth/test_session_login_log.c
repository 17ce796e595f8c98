/* test_session_login_log.c: few lines about many logins, and none is missing in their sum. */
#include "login_log.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

static const uint64_t NOW_MS = 1000;

static bool note(struct login_log *log, const char *address, const char *user, bool has_failed,
                 uint64_t now_ms)
{
    const struct argument name = {(const uint8_t *)user, strlen(user)};
    return login_log_note(log, address, &name, has_failed, now_ms);
}

static void expect_line(struct login_log *log, uint64_t now_ms, const char *host, const char *user,
                        uint64_t count)
{
    struct login login;
    assert_true(login_log_next(log, &login, now_ms));
    assert_string_equal(login.host, host);
    assert_string_equal(login.user, user);
    assert_int_equal(login.count, count);
}

static void expect_no_line(struct login_log *log, uint64_t now_ms)
{
    struct login login;
    assert_false(login_log_next(log, &login, now_ms));
}

TEST(the_first_gets_a_line_and_the_others_are_counted)
{
    struct login_log log = {0};
    assert_true(note(&log, "10.0.0.1:1000", "app", false, NOW_MS));
    for (int i = 0; i < 5000; i++) {
        assert_false(note(&log, "10.0.0.1:2000", "app", false, NOW_MS + 1));
    }
    expect_no_line(&log, NOW_MS + LOGIN_LOG_INTERVAL_MS - 1);
    expect_line(&log, NOW_MS + LOGIN_LOG_INTERVAL_MS, "10.0.0.1", "app", 5000);
    expect_no_line(&log, NOW_MS + LOGIN_LOG_INTERVAL_MS);
    assert_false(note(&log, "10.0.0.1:2000", "app", false, NOW_MS + LOGIN_LOG_INTERVAL_MS));
    expect_line(&log, NOW_MS + 2 * LOGIN_LOG_INTERVAL_MS, "10.0.0.1", "app", 1);
    expect_no_line(&log, NOW_MS + 3 * LOGIN_LOG_INTERVAL_MS);
    assert_int_equal(log.due_ms, 0);
    assert_true(note(&log, "10.0.0.1:2000", "app", false, NOW_MS + 3 * LOGIN_LOG_INTERVAL_MS));
}

TEST(users_addresses_and_failures_have_lines_of_their_own)
{
    struct login_log log = {0};
    assert_true(note(&log, "10.0.0.1:1000", "app", false, NOW_MS));
    assert_true(note(&log, "10.0.0.1:1000", "app", true, NOW_MS));
    assert_true(note(&log, "10.0.0.1:1000", "other", false, NOW_MS));
    assert_true(note(&log, "10.0.0.2:1000", "app", false, NOW_MS));
    assert_true(note(&log, "[fd00::1]:1000", "app", false, NOW_MS));
    assert_false(note(&log, "[fd00::1]:1001", "app", false, NOW_MS));
}

/* Somebody tries a thousand names. */
TEST(those_who_find_no_place_are_counted_together)
{
    struct login_log log = {0};
    struct login login;
    uint64_t told = 0, counted = 0;
    char user[20];
    for (int i = 0; i < 1000; i++) {
        (void)sprintf(user, "user%d", i);
        told += note(&log, "10.0.0.1:1000", user, true, NOW_MS);
    }
    assert_int_equal(told, LOGIN_LOG_PLACES);
    assert_false(note(&log, "10.0.0.1:1000", "app", false, NOW_MS));
    while (login_log_next(&log, &login, NOW_MS + LOGIN_LOG_INTERVAL_MS)) {
        assert_string_equal(login.host, "");
        assert_int_equal(login.count, login.has_failed ? 1000 - LOGIN_LOG_PLACES : 1);
        counted += login.count;
    }
    assert_int_equal(told + counted, 1001);
}

TEST(the_end_of_a_node_tells_all)
{
    struct login_log log = {0};
    assert_true(note(&log, "10.0.0.1:1000", "app", false, NOW_MS));
    assert_false(note(&log, "10.0.0.1:1000", "app", false, NOW_MS));
    expect_line(&log, UINT64_MAX - LOGIN_LOG_INTERVAL_MS, "10.0.0.1", "app", 1);
    expect_no_line(&log, UINT64_MAX - LOGIN_LOG_INTERVAL_MS);
}

TEST(names_that_differ_are_counted_apart)
{
    static const char *const NAMES[] = {"M\u00fcller", "M\u00f6ller", "M\u00fc", "M\xfc", "\u4e2d",
                                        "\u6587",      "a b",         "a\tb",    "a?b"};
    enum { NAMES_COUNT = sizeof NAMES / sizeof NAMES[0] };
    struct login_log log = {0};
    for (size_t i = 0; i < NAMES_COUNT; i++) {
        assert_true(note(&log, "?", NAMES[i], false, NOW_MS));
        assert_false(note(&log, "?", NAMES[i], false, NOW_MS));
    }
    expect_line(&log, NOW_MS + LOGIN_LOG_INTERVAL_MS, "?", "M\u00fcller", 1);
}

TEST(long_names_are_counted_apart)
{
    struct login_log log = {0};
    char name[500];
    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    assert_true(note(&log, "?", name, false, NOW_MS));
    name[sizeof name - 2] = 'y';
    assert_true(note(&log, "?", name, false, NOW_MS));
    assert_false(note(&log, "?", name, false, NOW_MS));
}
