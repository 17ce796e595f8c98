/* test_commands_lcs.c: LCS, and common_subsequence.c against the table of the textbook. */
#include "commands_testing.h"
#include "common_subsequence.h"
#include "unit_test.h"

COMMANDS_TEST(lcs_answers_in_three_forms)
{
    expect(*state, "MSET a ohmytext b mynewtext", "+OK\r\n");
    expect(*state, "LCS a b", "$6\r\nmytext\r\n");
    expect(*state, "LCS a b LEN", ":6\r\n");
    expect(*state, "LCS a b IDX",
           "*4\r\n$7\r\nmatches\r\n*2\r\n*2\r\n*2\r\n:4\r\n:7\r\n*2\r\n:5\r\n:8\r\n"
           "*2\r\n*2\r\n:2\r\n:3\r\n*2\r\n:0\r\n:1\r\n$3\r\nlen\r\n:6\r\n");
    expect(
        *state, "LCS a b IDX MINMATCHLEN 4 WITHMATCHLEN",
        "*4\r\n$7\r\nmatches\r\n*1\r\n*3\r\n*2\r\n:4\r\n:7\r\n*2\r\n:5\r\n:8\r\n:4\r\n$3\r\nlen\r\n:6\r\n");
    expect(*state, "LCS a x", "$0\r\n\r\n");
    expect(*state, "LCS x y IDX", "*4\r\n$7\r\nmatches\r\n*0\r\n$3\r\nlen\r\n:0\r\n");
}

COMMANDS_TEST(lcs_checks_its_arguments)
{
    expect(*state, "LCS a b IDX LEN",
           "-ERR If you want both the length and indexes, please just use IDX.\r\n");
    expect(*state, "LCS a b MINMATCHLEN x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "LCS a b MINMATCHLEN", "-ERR syntax error\r\n");
    expect(*state, "SETRANGE a 16383 x", ":16384\r\n");
    expect(*state, "SETRANGE b 16384 x", ":16385\r\n");
    expect(*state, "LCS a a LEN", ":16384\r\n");
    expect(*state, "LCS a b LEN",
           "-ERR values are too long for LCS: the product of their sizes is 268451840, at most 268435456 is "
           "possible\r\n");
}

enum { TEXT_BYTES_MAX = 200 };

static uint32_t next_random(uint32_t *random)
{
    *random = *random * 1664525 + 1013904223;
    return *random >> 8;
}

/* Goes back through the table as Redis does; the bytes of the subsequence, from its end on. */
static size_t find_by_table(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size,
                            size_t (*pairs)[2])
{
    static size_t table[TEXT_BYTES_MAX + 1][TEXT_BYTES_MAX + 1];
    size_t count = 0;
    for (size_t i = 1; i <= a_size; i++) {
        for (size_t j = 1; j <= b_size; j++) {
            const size_t above = table[i - 1][j], before = table[i][j - 1];
            table[i][j] = a[i - 1] == b[j - 1] ? table[i - 1][j - 1] + 1 : above > before ? above : before;
        }
    }
    for (size_t i = a_size, j = b_size; i > 0 && j > 0;) {
        if (a[i - 1] == b[j - 1]) {
            pairs[count][0] = --i;
            pairs[count++][1] = --j;
        } else if (table[i - 1][j] > table[i][j - 1]) {
            i--;
        } else {
            j--;
        }
    }
    assert_int_equal(count, table[a_size][b_size]);
    return count;
}

TEST(random_texts_have_the_pieces_of_the_table)
{
    uint32_t random = 1;
    for (int round = 0; round < 3000; round++) {
        uint8_t a[TEXT_BYTES_MAX], b[TEXT_BYTES_MAX];
        size_t pairs[TEXT_BYTES_MAX][2];
        const size_t a_size = next_random(&random) % (TEXT_BYTES_MAX + 1);
        const size_t b_size = next_random(&random) % (TEXT_BYTES_MAX + 1);
        const uint32_t letters = 1 + next_random(&random) % 12;
        for (size_t i = 0; i < TEXT_BYTES_MAX; i++) {
            a[i] = (uint8_t)(next_random(&random) % letters * 37);
            b[i] = (uint8_t)(next_random(&random) % letters * 37);
        }
        const size_t count = find_by_table(a, a_size, b, b_size, pairs);
        struct common_subsequence common;
        struct common_piece piece;
        size_t found = 0;
        common_subsequence_find(&common, a, a_size, b, b_size, false);
        assert_int_equal(common.length, count);
        common_subsequence_find(&common, a, a_size, b, b_size, true);
        assert_int_equal(common.length, count);
        while (common_subsequence_take_piece(&common, &piece)) {
            for (size_t i = piece.size; i > 0; i--, found++) {
                assert_true(found < count);
                assert_int_equal(piece.a + i - 1, pairs[found][0]);
                assert_int_equal(piece.b + i - 1, pairs[found][1]);
            }
        }
        assert_int_equal(found, count);
        common_subsequence_deinit(&common);
    }
}
