/* pace.c: see pace.h. */
#include "pace.h"

#include <stdlib.h>
#include <string.h>

#include "allocate.h"

enum { SORTED_AT_ONCE = 4096 };

void pace_copy(const struct pace *pace, uint8_t *to, const uint8_t *from, size_t size)
{
    size_t done = 0;
    for (; size - done > PACE_SLICE && pace_note(pace, PACE_SLICE); done += PACE_SLICE) {
        memcpy(to + done, from + done, PACE_SLICE);
    }
    if (done < size) {
        memcpy(to + done, from + done, size - done);
    }
}

struct sorting {
    const struct pace *pace;
    size_t size;
    int (*compare)(const void *, const void *);
    uint8_t *spare; /* room for half of the items */
};

static bool merge(const struct sorting *sorting, uint8_t *to, const uint8_t *right, const uint8_t *end)
{
    const size_t size = sorting->size;
    const uint8_t *left = sorting->spare, *const left_end = left + (right - to);
    bool goes_on = true;
    pace_copy(sorting->pace, sorting->spare, to, (size_t)(right - to));
    for (size_t steps = 1; left < left_end && right < end && goes_on; to += size, steps++) {
        const uint8_t **lower = sorting->compare(left, right) <= 0 ? &left : &right;
        memcpy(to, *lower, size);
        *lower += size;
        goes_on =
            steps % SORTED_AT_ONCE != 0 || pace_note(sorting->pace, (uint64_t)SORTED_AT_ONCE * PACE_STEP);
    }
    pace_copy(sorting->pace, to, left, (size_t)(left_end - left));
    return goes_on;
}

static bool sort(const struct sorting *sorting, uint8_t *items, size_t count)
{
    if (count <= SORTED_AT_ONCE) {
        qsort(items, count, sorting->size, sorting->compare);
        return pace_note(sorting->pace, count * PACE_LOOKUP);
    }
    uint8_t *middle = items + count / 2 * sorting->size;
    return sort(sorting, items, count / 2) && sort(sorting, middle, count - count / 2) &&
           (sorting->compare(middle - sorting->size, middle) <= 0 ||
            merge(sorting, items, middle, items + count * sorting->size));
}

bool pace_sort(const struct pace *pace, void *items, size_t count, size_t size,
               int (*compare)(const void *, const void *))
{
    const struct sorting sorting = {pace, size, compare, allocate(count / 2 * size)};
    const bool is_sorted = count < 2 || sort(&sorting, items, count);
    free(sorting.spare);
    return is_sorted;
}
