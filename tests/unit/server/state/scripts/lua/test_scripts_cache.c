/* test_scripts_cache.c: compiled scripts are kept by their SHA-1, as many as there is room for. */
#include "script_cache.h"
#include "scripts_testing.h"
#include "sha1.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

static void expect_sha1(const char *text, size_t size, const char *expected)
{
    char hex[SHA1_HEX_BYTES + 1] = {0};
    sha1_hex(text, size, hex);
    assert_string_equal(hex, expected);
}

/* The examples of FIPS 180, and sizes around the end of a block. */
TEST(sha1_is_sha1)
{
    expect_sha1("", 0, "da39a3ee5e6b4b0d3255bfef95601890afd80709");
    expect_sha1("abc", 3, "a9993e364706816aba3e25717850c26c9cd0d89d");
    expect_sha1("abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq", 56,
                "84983e441c3bd26ebaae4aa1f95129e5e54670f1");
    char *million = malloc(1000000);
    assert_non_null(million);
    memset(million, 'a', 1000000);
    expect_sha1(million, 1000000, "34aa973cd4c4daa4f61eeb2bdbad27316534016f");
    expect_sha1(million, 55, "c1c8bbdc22796e28c0e15163d20899b65621d65a");
    expect_sha1(million, 64, "0098ba824b5c16427bd7a1122a5a442a25ec644d");
    free(million);
}

static void fill(struct script *script, int number)
{
    char text[16];
    snprintf(text, sizeof text, "%d", number);
    *script = (struct script){.flags = (uint32_t)number};
    sha1_hex(text, strlen(text), script->sha1);
}

TEST(those_not_used_for_longest_go_first)
{
    struct script_cache cache;
    struct script script;
    script_cache_init(&cache);
    for (int i = 0; i < SCRIPT_COMPILED_COUNT_MAX * 3; i++) {
        fill(&script, i);
        script_cache_add(&cache, &script, false, "code", 4);
        fill(&script, 0);
        assert_non_null(script_cache_find(&cache, script.sha1, false)); /* this one is always in use */
    }
    assert_int_equal(cache.count, SCRIPT_COMPILED_COUNT_MAX);
    fill(&script, SCRIPT_COMPILED_COUNT_MAX * 2);
    assert_null(script_cache_find(&cache, script.sha1, false));
    fill(&script, SCRIPT_COMPILED_COUNT_MAX * 2 + 1);
    assert_int_equal(script_cache_find(&cache, script.sha1, false)->script.flags, script.flags);
    assert_null(script_cache_find(&cache, script.sha1, true)); /* a library is something else */
    script_cache_clear(&cache);
    assert_int_equal(cache.bytes, 0);
}

TEST(large_ones_take_the_place_of_many)
{
    struct script_cache cache;
    struct script script;
    enum { LARGE_BYTES = SCRIPT_COMPILED_BYTES_MAX - 1000 };
    char *code = calloc(1, LARGE_BYTES);
    assert_non_null(code);
    script_cache_init(&cache);
    for (int i = 0; i < 100; i++) {
        fill(&script, i);
        script_cache_add(&cache, &script, false, code, 10);
    }
    fill(&script, 100);
    struct script_cache_entry *entry = script_cache_add(&cache, &script, false, code, LARGE_BYTES);
    assert_ptr_equal(script_cache_find(&cache, script.sha1, false), entry);
    assert_true(cache.count < 10 && cache.bytes <= SCRIPT_COMPILED_BYTES_MAX);
    script_cache_clear(&cache);
    free(code);
}

SCRIPTS_TEST(a_script_is_compiled_once)
{
    struct scripts_testing *testing = *state;
    for (int i = 0; i < 3; i++) {
        expect_eval(testing, "local function f(a) return a + 1 end return f(1)", ":2\r\n");
    }
    assert_int_equal(script_engine_compiled_count(testing->engine), 1);
    expect_part(scripts_eval(testing, "\n\nerror('x')"), "on @user_script:3."); /* lines are kept */
    expect_part(scripts_eval(testing, "\n\nerror('x')"), "on @user_script:3.");
    expect_part(scripts_eval(testing, "x y"), "-ERR Error compiling script");
    assert_int_equal(script_engine_compiled_count(testing->engine), 2);
}

/* Both have constants that are larger than a small block, and change what they can. */
SCRIPTS_TEST(each_script_runs_in_a_fresh_copy_of_its_own_image)
{
    struct scripts_testing *testing = *state;
    char texts[2][4000];
    for (int i = 0; i < 2; i++) {
        snprintf(
            texts[i], sizeof texts[i],
            "local s = '%0*d' local was = KEYS[1] KEYS[1] = s:rep(100) collectgarbage() return was or #s",
            2000 + i, 0);
    }
    for (int i = 0; i < 100; i++) {
        expect_eval(testing, texts[0], ":2000\r\n");
        expect_eval(testing, texts[1], ":2001\r\n");
    }
}

/* A client may use EVALSHA after EVAL. */
SCRIPTS_TEST(images_push_out_no_script)
{
    struct scripts_testing *testing = *state;
    for (int i = 0; i < 500 * 40; i++) {
        char text[32];
        snprintf(text, sizeof text, "return 1 --%d", i / 40);
        expect_eval(testing, text, ":1\r\n");
    }
    assert_int_equal(script_engine_compiled_count(testing->engine), 500);
    expect_eval(testing, "return 1 --0", ":1\r\n"); /* its image is gone */
}
