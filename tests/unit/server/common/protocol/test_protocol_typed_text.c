/* test_protocol_typed_text.c: what was meant by text from editors, Windows, containers and web pages. */
#include "typed_text.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static void expect_decoded(const char *bytes, size_t size, const char *expected)
{
    const char *problem = NULL;
    char *text = typed_text_decode((const uint8_t *)bytes, size, &problem);

    if (expected == NULL) {
        assert_null(text);
        assert_non_null(strstr(problem, "save it as UTF-8"));
    } else {
        assert_non_null(text);
        assert_string_equal(text, expected);
    }
    free(text);
}

#define BYTES(literal) literal, sizeof(literal) - 1

TEST(files_are_utf8_or_have_a_mark)
{
    expect_decoded(BYTES(""), "");
    expect_decoded(BYTES("id 1\r\n"), "id 1\r\n");
    expect_decoded(BYTES("\xef\xbb\xbfid 1"), "id 1");
    expect_decoded(BYTES("\xff\xfei\0d\0 \0\x31\0"), "id 1");
    expect_decoded(BYTES("\xfe\xff\0i\0d\0 \0\x31"), "id 1");
    expect_decoded(BYTES("\xff\xfe\xe4\0\x3d\xd8\x00\xde\xac\x20"), "ä\U0001f600€");
    expect_decoded(BYTES("i\0d\0"), NULL); /* UTF-16 without a mark */
    expect_decoded(BYTES("\xff\xfe\0\0i\0\0\0"), NULL);
}

static void expect_clean(const char *value, const char *expected)
{
    char *copy = strdup(value);

    assert_string_equal(typed_text_clean(copy, true), expected);
    free(copy);
}

TEST(values_lose_blanks_quotes_and_comments)
{
    expect_clean("/volume", "/volume");
    expect_clean("\"/volume\"", "/volume");
    expect_clean("'/volume'\r", "/volume");
    expect_clean("“/volume”", "/volume");
    expect_clean("„/volume“", "/volume");
    expect_clean("\u00a0\ufeff /volume \u200b\t", "/volume");
    expect_clean("\"/my volume\" # where the data is", "/my volume");
    expect_clean("/volume # where the data is", "/volume");
    expect_clean("\"/a # b\"", "/a # b");
    expect_clean("/a#b", "/a#b");
    expect_clean("\"\"", "");
    expect_clean("\"", "\"");
    expect_clean("# nothing", "");
    expect_clean("it's", "it's");
    expect_clean("نامه\u200c", "نامه\u200c"); /* a joiner belongs to its word */
}

static void expect_doubt(const char *value, const char *words)
{
    const char *doubt = typed_text_doubt(value);

    if (words == NULL) {
        assert_null(doubt);
    } else {
        assert_non_null(doubt);
        assert_non_null(strstr(doubt, words));
    }
}

TEST(what_cannot_be_meant_is_doubted)
{
    expect_doubt("/srv/datenträger", NULL);
    expect_doubt("[fe80::1%eth0]:7000,[fe80::2%eth0]:7001", NULL);
    expect_doubt("costs 5$", NULL);
    expect_doubt("${DATA}", "variable");
    expect_doubt("$HOME/kvd", "variable");
    expect_doubt("$(DATA)", "variable");
    expect_doubt("{{ .Values.data }}", "variable");
    expect_doubt("%DATA%\\kvd", "variable");
    expect_doubt("\"/volume", "a quote at one end only");
    expect_doubt("/volume”", "a quote at one end only");
    expect_doubt("/datentr\xe4ger", "not UTF-8");
    expect_doubt("10\u00a0000", "cannot be seen");
}
