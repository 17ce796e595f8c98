/* test_client_secret_words.c: lines with passwords stay out of the history. */
#include "secret_words.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_secret(const char *text)
{
    struct command_line line;
    assert_true(command_line_parse(&line, text, strlen(text)));
    bool secret = secret_words_are_in(&line);
    command_line_deinit(&line);
    return secret;
}

TEST(lines_with_passwords_are_found)
{
    static const char *const lines[] = {
        "auth secret",
        "AUTH me secret",
        "auth me \"secret\" twice",
        "hello 3 auth me secret",
        "HELLO 3 SETNAME x AUTH me secret",
        "hello auth secret",
        "acl setuser me on >secret",
        "config set requirepass secret",
        "config set maxmemory 1 Masterauth secret",
        "config set tls-key-file-pass secret",
        "migrate h 6379 k 0 1000 AUTH secret",
        "backup f --pass secret",
        "backup f --pass=secret",
        "status -asecret",
        "add 4 h:1 -3a secret",
    };
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        if (!is_secret(lines[i])) {
            fail_msg("'%s' would be kept", lines[i]);
        }
    }
}

TEST(others_are_kept)
{
    static const char *const lines[] = {
        "",
        "get auth",
        "set -a 1",
        "hello 3",
        "acl getuser me",
        "acl whoami",
        "config get requirepass",
        "config set maxmemory 100pass",
        "backup auth --from h:1 --stale",
        "add 4 h:1 --no-wait",
    };
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        if (is_secret(lines[i])) {
            fail_msg("'%s' would not be kept", lines[i]);
        }
    }
}

TEST(a_line_that_cannot_be_cut_is_looked_at_as_a_whole)
{
    assert_true(secret_words_may_be_in("Auth \"secret"));
    assert_true(secret_words_may_be_in("acl SETUSER me \">secret"));
    assert_true(secret_words_may_be_in("config set requirepass 'secret"));
    assert_false(secret_words_may_be_in("set greeting \"hello"));
}
