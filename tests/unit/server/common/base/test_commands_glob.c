/* test_commands_glob.c: glob.c. Matches were compared with SCAN MATCH of redis-server 7.0.15. */
#include "glob.h"

#include "storage_testing.h"
#include "unit_test.h"

static bool matches(const char *pattern, const char *text)
{
    return glob_match((const uint8_t *)pattern, strlen(pattern), (const uint8_t *)text, strlen(text), false);
}

TEST(patterns_match_as_in_redis)
{
    static const struct {
        const char *pattern;
        const char *text;
        bool match;
    } CASES[] = {
        {"", "", true},
        {"", "a", false},
        {"a", "", false},
        {"abc", "abc", true},
        {"abc", "abcd", false},
        {"*", "", true},
        {"**", "abc", true},
        {"**", "", false},
        {"a*", "a", true},
        {"a*c", "abcbc", true},
        {"a*b*c", "aXbXXc", true},
        {"a*b*c", "acb", false},
        {"*aab", "aaaab", true},
        {"*a*a*a*b", "aaaaaaaaaaaaaaaaaaaac", false},
        {"h?llo", "hello", true},
        {"h?llo", "hllo", false},
        {"???", "ab", false},
        {"h[ae]llo", "hallo", true},
        {"h[ae]llo", "hillo", false},
        {"h[^e]llo", "hallo", true},
        {"h[^e]llo", "hello", false},
        {"h[a-c]llo", "hbllo", true},
        {"h[c-a]llo", "hbllo", true},
        {"h[a-c]llo", "hdllo", false},
        {"[\\]]", "]", true},
        {"[\\-]", "-", true},
        {"[]a", "a", false},
        {"[abc", "b", true},
        {"[a-", "-", true},
        {"[", "[", false},
        {"\\*", "*", true},
        {"\\*", "a", false},
        {"\\", "\\", true},
        {"a\\?c", "a?c", true},
        {"A", "a", false},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        if (matches(CASES[i].pattern, CASES[i].text) != CASES[i].match)
            fail_msg("'%s' on '%s'", CASES[i].pattern, CASES[i].text);
}

TEST(case_may_be_ignored)
{
    assert_true(glob_match((const uint8_t *)"S[A-C]?\\E", 9, (const uint8_t *)"sbVe", 4, true));
    assert_false(glob_match((const uint8_t *)"S[A-C]?\\E", 9, (const uint8_t *)"sdVe", 4, true));
}

TEST(any_byte_may_be_matched)
{
    const uint8_t text[] = {0, 255, '\n', 0};
    assert_true(glob_match((const uint8_t *)"?\xff*", 3, text, sizeof text, false));
    assert_true(glob_match(text, sizeof text, text, sizeof text, false));
    assert_false(glob_match(text, sizeof text - 1, text, sizeof text, false));
}

TEST(many_stars_take_no_exponential_time)
{
    char pattern[401];
    char text[511];
    for (int i = 0; i < 400; i += 2)
        memcpy(pattern + i, "*a", 2);
    pattern[400] = '\0';
    memset(text, 'a', sizeof text);
    text[510] = '\0';
    text[509] = 'b';
    assert_false(matches(pattern, text)); /* would not end in this universe */
}

/* ---- beside a plain matcher ---- */

enum { PATTERN_BYTES_MAX = 1024, TEXT_BYTES_MAX = 4000 };

/* Steps over an element that is no star. */
static bool takes(const uint8_t **at, const uint8_t *end, uint8_t byte)
{
    const uint8_t *p = *at;
    bool is_in = false, is_negated = false;
    if (*p == '\\' && p + 1 < end) {
        *at = p + 2;
        return p[1] == byte;
    }
    if (*p != '[') {
        *at = p + 1;
        return *p == '?' || *p == byte;
    }
    p++;
    if (p < end && *p == '^') {
        is_negated = true;
        p++;
    }
    while (p < end && *p != ']') {
        if (*p == '\\' && p + 1 < end) {
            is_in = is_in || p[1] == byte;
            p += 2;
        } else if (p + 2 < end && p[1] == '-') {
            const uint8_t low = p[0] < p[2] ? p[0] : p[2], high = p[0] < p[2] ? p[2] : p[0];
            is_in = is_in || (byte >= low && byte <= high);
            p += 3;
        } else {
            is_in = is_in || *p == byte;
            p++;
        }
    }
    *at = p < end ? p + 1 : end;
    return is_in != is_negated;
}

/* For each beginning of the text: does the pattern match it, as far as it was read? */
static bool matches_plainly(const uint8_t *pattern, size_t pattern_size, const uint8_t *text, size_t size)
{
    bool is_match[TEXT_BYTES_MAX + 1] = {true};
    const uint8_t *at = pattern, *end = pattern + pattern_size;
    while (at < end) {
        if (*at == '*') {
            for (size_t i = 1; i <= size; i++)
                is_match[i] = is_match[i] || is_match[i - 1];
            at++;
            continue;
        }
        const uint8_t *element = at;
        (void)takes(&at, end, 0);
        for (size_t i = size; i > 0; i--) {
            const uint8_t *again = element;
            is_match[i] = is_match[i - 1] && takes(&again, end, text[i - 1]);
        }
        is_match[0] = false;
    }
    return is_match[size];
}

/* Mostly `a`, often with a star at both ends. */
static void make_pattern(uint64_t *random, char pattern[PATTERN_BYTES_MAX])
{
    static const char *const ELEMENTS[] = {"*",      "*",   "?",   "b",      "[ab]",  "[^b]", "[c-a]",
                                           "[\\]a]", "\\a", "\\*", "[^\\a]", "[ab-]", "[",    "\\"};
    const size_t elements = testing_random_below(random, 2) == 0 ? 8 : 300;
    const size_t others = testing_random_below(random, 6);
    const char *ends = testing_random_below(random, 4) == 0 ? "" : "*";
    strcpy(pattern, ends);
    for (size_t count = testing_random_below(random, elements); count > 0; count--) {
        const bool is_other = testing_random_below(random, elements) < others;
        strcat(pattern, is_other ? ELEMENTS[testing_random_below(random, 14)] : "a");
    }
    strcat(pattern, ends);
}

/* Long texts of few different characters, which take long in the plain way. */
TEST(matches_are_those_of_a_plain_matcher)
{
    uint64_t random = 1;
    static const uint8_t OTHERS[] = {'b', '*', ']', '\\'};
    int matches_count = 0, costly = 0;
    for (int i = 0; i < 6000; i++) {
        char pattern[PATTERN_BYTES_MAX];
        uint8_t text[TEXT_BYTES_MAX];
        make_pattern(&random, pattern);
        const uint8_t *bytes = (const uint8_t *)pattern;
        const size_t pattern_size = strlen(pattern);
        const size_t size = 1 + testing_random_below(&random, pattern_size < 12 ? 12 : TEXT_BYTES_MAX);
        const uint64_t others = testing_random_below(&random, 4);
        for (size_t j = 0; j < size; j++)
            text[j] =
                testing_random_below(&random, size) < others ? OTHERS[testing_random_below(&random, 4)] : 'a';
        uint64_t steps = 0;
        const bool is_match = glob_match_counted(bytes, pattern_size, text, size, false, &steps);
        if (is_match != matches_plainly(bytes, pattern_size, text, size))
            fail_msg("'%s' on '%.*s'", pattern, (int)size, text);
        matches_count += is_match;
        costly += steps > 256 * pattern_size + 5 * size;
    }
    assert_in_range(matches_count, 600, 5400);
    assert_in_range(costly, 100, 6000); /* the other way was taken */
}

TEST(the_longest_key_takes_few_steps)
{
    static const char *const ELEMENTS[] = {"a", "?", "[a]", "[^b]"};
    static uint8_t key[65535];
    memset(key, 'a', sizeof key);
    for (size_t i = 0; i < sizeof ELEMENTS / sizeof ELEMENTS[0]; i++) {
        char pattern[PATTERN_BYTES_MAX] = "*";
        while (strlen(pattern) < sizeof pattern - 8)
            strcat(pattern, ELEMENTS[i]);
        strcat(pattern, "b*");
        uint64_t steps = 0;
        assert_false(
            glob_match_counted((const uint8_t *)pattern, strlen(pattern), key, sizeof key, false, &steps));
        assert_in_range(steps, 1, 2500000);
    }
}
