/* common_subsequence.h: the longest sequence of bytes that two texts have in common, in the same order.
 *
 * There may be several as long. It finds the one that Redis finds, which goes back from the ends of both
 * texts, and where the last bytes differ drops that of the second one if nothing is lost by it.
 */
#ifndef COMMON_SUBSEQUENCE_H
#define COMMON_SUBSEQUENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct common_subsequence {
    const uint8_t *a, *b; /* borrowed */
    size_t a_left, b_left;
    size_t length;
    size_t row_words;
    uint64_t *rows; /* NULL: only the length is known */
};

/* A piece that both have without a gap. */
struct common_piece {
    size_t a, b; /* where it begins */
    size_t size;
};

/* Takes time for each 64 pairs of bytes, and with `has_pieces` a bit of memory for each pair; the second
 * text's size is rounded up to 64. */
void common_subsequence_find(struct common_subsequence *common, const uint8_t *a, size_t a_size,
                             const uint8_t *b, size_t b_size, bool has_pieces);
/* The last piece first; false: there are no more. */
bool common_subsequence_take_piece(struct common_subsequence *common, struct common_piece *piece);
void common_subsequence_deinit(struct common_subsequence *common);

#endif
