/* common_subsequence.c: see common_subsequence.h.
 *
 * The textbook's table has a row for each byte of `a`, a column for each of `b`, and in each cell how long
 * the common subsequence of the texts up to there is. From one column to the next that grows by 0 or 1. So a
 * row is kept as bits, which are 0 where it grows, and one addition makes 64 cells of the next row (Hyyro,
 * "Bit-parallel LCS-length computation revisited", 2004).
 */
#include "common_subsequence.h"

#include "allocate.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { WORD_BITS = 64, BYTES = 256 };

static uint64_t *create_words(size_t rows_count, size_t row_words)
{
    uint64_t *words = allocate_zeroed(rows_count * row_words + 1, sizeof *words);
    return words;
}

/* For each byte that `a` has, where `b` has it. */
struct places {
    uint64_t *words;
    uint32_t numbers[BYTES]; /* of the byte's row + 1; 0: it has none */
};

static struct places find_places(const struct common_subsequence *common)
{
    struct places places = {0};
    uint32_t count = 0;
    for (size_t i = 0; i < common->a_left; i++) {
        uint32_t *number = &places.numbers[common->a[i]];
        *number = *number == 0 ? ++count : *number;
    }
    places.words = create_words(count, common->row_words);
    for (size_t i = 0; i < common->b_left; i++) {
        const uint32_t number = places.numbers[common->b[i]];
        if (number > 0) {
            places.words[(number - 1) * common->row_words + i / WORD_BITS] |= UINT64_C(1) << i % WORD_BITS;
        }
    }
    return places;
}

static void make_next_row(uint64_t *next, const uint64_t *row, const uint64_t *places, size_t row_words)
{
    bool carry = false;
    for (size_t i = 0; i < row_words; i++) {
        uint64_t sum;
        const bool first = __builtin_add_overflow(row[i], row[i] & places[i], &sum);
        const bool second = __builtin_add_overflow(sum, (uint64_t)carry, &sum);
        carry = first | second;
        next[i] = sum | (row[i] & ~places[i]);
    }
}

void common_subsequence_find(struct common_subsequence *common, const uint8_t *a, size_t a_size,
                             const uint8_t *b, size_t b_size, bool has_pieces)
{
    *common = (struct common_subsequence){
        .a = a,
        .b = b,
        .a_left = a_size,
        .b_left = b_size,
        .row_words = (b_size + WORD_BITS - 1) / WORD_BITS,
    };
    const size_t row_words = common->row_words;
    struct places places = find_places(common);
    uint64_t *rows = create_words(has_pieces ? a_size + 1 : 1, row_words);
    uint64_t *row = rows;
    memset(row, 0xff, row_words * sizeof *row);
    for (size_t i = 0; i < a_size; i++) {
        uint64_t *next = has_pieces ? row + row_words : row;
        make_next_row(next, row, places.words + (places.numbers[a[i]] - 1) * row_words, row_words);
        row = next;
    }
    for (size_t i = 0; i < b_size; i++) {
        common->length += (row[i / WORD_BITS] >> i % WORD_BITS & 1) == 0 ? 1 : 0;
    }
    common->rows = rows;
    if (!has_pieces) {
        common_subsequence_deinit(common);
    }
    free(places.words);
}

void common_subsequence_deinit(struct common_subsequence *common)
{
    free(common->rows);
    common->rows = NULL;
}

/* Whether the last column that is left adds something. */
static bool grows_in_last_column(const struct common_subsequence *common)
{
    const uint64_t *row = common->rows + common->a_left * common->row_words;
    const size_t column = common->b_left - 1;
    return (row[column / WORD_BITS] >> column % WORD_BITS & 1) == 0;
}

bool common_subsequence_take_piece(struct common_subsequence *common, struct common_piece *piece)
{
    assert(common->rows != NULL);
    *piece = (struct common_piece){0};
    while (common->a_left > 0 && common->b_left > 0) {
        if (common->a[common->a_left - 1] == common->b[common->b_left - 1]) {
            common->a_left--;
            common->b_left--;
            piece->size++;
        } else if (piece->size > 0) {
            break;
        } else if (grows_in_last_column(common)) {
            common->a_left--;
        } else {
            common->b_left--;
        }
    }
    piece->a = common->a_left;
    piece->b = common->b_left;
    return piece->size > 0;
}
