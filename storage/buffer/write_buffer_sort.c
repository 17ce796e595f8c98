/* write_buffer_sort.c: the entries of a table in the order of keys, for a checkpoint.
 *
 * Entries lie all over memory, and to compare millions would take some twenty looks at each. So eight bytes
 * of each key are taken along, which mostly decide: those after the beginning that all keys of a sample have
 * in common. A key without that beginning is smaller than all that have it, or greater: the least number, or
 * the greatest. These numbers are sorted byte by byte, from the last to the first (radix sort); where they
 * are the same the keys are compared.
 */
#include "allocate.h"
#include "map_record.h"
#include "storage_bytes.h"
#include "write_buffer_internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { SAMPLE_KEYS = 64, DIGITS = 8, DIGIT_VALUES = 256 };

static size_t common_size(const struct write_buffer_entry *left, const struct write_buffer_entry *right,
                          size_t size_max)
{
    size_t size = 0;
    while (size < size_max && size < left->key_size && size < right->key_size &&
           left->key[size] == right->key[size]) {
        size++;
    }
    return size;
}

static uint64_t digits_of(const struct write_buffer_entry *entry, const struct write_buffer_entry *sample,
                          size_t common)
{
    size_t size = common_size(entry, sample, common);
    if (size < common) {
        bool is_smaller = size == entry->key_size || entry->key[size] < sample->key[size];
        return is_smaller ? 0 : UINT64_MAX;
    }
    uint8_t digits[8] = {0};
    size_t left = entry->key_size - common;
    memcpy(digits, entry->key + common, left < sizeof digits ? left : sizeof digits);
    return storage_get_u64_big(digits);
}

static uint8_t digit(const struct write_buffer_sorted *one, unsigned byte)
{
    return (uint8_t)(one->digits >> (8 * byte));
}

struct write_buffer_sorted *write_buffer_sort_by_digits(struct write_buffer_sorted *sorted, size_t count)
{
    size_t ends[DIGITS][DIGIT_VALUES] = {{0}};
    if (count == 0) {
        return sorted;
    }
    struct write_buffer_sorted *other = allocate(count * sizeof *other);
    for (size_t i = 0; i < count; i++) {
        for (unsigned byte = 0; byte < DIGITS; byte++) {
            ends[byte][digit(&sorted[i], byte)]++;
        }
    }
    for (unsigned byte = 0; byte < DIGITS; byte++) {
        if (ends[byte][digit(&sorted[0], byte)] == count) { /* the same in all */
            continue;
        }
        size_t *next = ends[byte], begin = 0;
        for (unsigned value = 0; value < DIGIT_VALUES; value++) {
            const size_t values_count = next[value];
            next[value] = begin;
            begin += values_count;
        }
        for (size_t i = 0; i < count; i++) {
            other[next[digit(&sorted[i], byte)]++] = sorted[i];
        }
        struct write_buffer_sorted *done = other;
        other = sorted;
        sorted = done;
    }
    free(other);
    return sorted;
}

static int compare_keys(const void *left, const void *right)
{
    const struct write_buffer_sorted *a = left;
    const struct write_buffer_sorted *b = right;
    return map_name_compare(a->entry->key, a->entry->key_size, b->entry->key, b->entry->key_size);
}

static void sort_same_digits(struct write_buffer_sorted *sorted, size_t count)
{
    size_t end = 0;
    for (size_t begin = 0; begin < count; begin = end) {
        end = begin + 1;
        while (end < count && sorted[end].digits == sorted[begin].digits) {
            end++;
        }
        if (end - begin > 1) {
            qsort(sorted + begin, end - begin, sizeof *sorted, compare_keys);
        }
    }
}

/* The beginning that some keys have in common, which lie all over the order of hashes. */
static const struct write_buffer_entry *sample_keys(const struct write_buffer *buffer, size_t *common)
{
    size_t number = 0;
    const struct write_buffer_entry *sample = write_buffer_next(buffer, &number)->entry;
    const struct write_buffer_slot *slot = NULL;
    *common = sample->key_size;
    for (size_t i = 1; i < SAMPLE_KEYS; i++) {
        number++;
        if ((slot = write_buffer_next(buffer, &number)) == NULL) {
            break;
        }
        *common = common_size(slot->entry, sample, *common);
    }
    return sample;
}

struct write_buffer_sorted *write_buffer_sort(const struct write_buffer *buffer)
{
    if (buffer->entries_count == 0) {
        return NULL;
    }
    struct write_buffer_sorted *sorted = allocate(buffer->entries_count * sizeof *sorted);
    size_t common = 0, found = 0, size = 0;
    const struct write_buffer_entry *sample = sample_keys(buffer, &common);
    const struct buffer_arena_chunk *chunk = NULL;
    uint8_t *begin = NULL;
    /* In the order of memory: in that of hashes, each key would be a wait for it. */
    while (buffer_arena_next(&buffer->arena, &chunk, &begin, &size)) {
        for (size_t at = 0; at < size;) {
            const struct write_buffer_entry *entry = (const void *)(begin + at);
            if (!entry->is_replaced) {
                assert(found < buffer->entries_count);
                sorted[found++] =
                    (struct write_buffer_sorted){.entry = entry, .digits = digits_of(entry, sample, common)};
            }
            at += write_buffer_entry_bytes(entry);
        }
    }
    assert(found == buffer->entries_count);
    sorted = write_buffer_sort_by_digits(sorted, found);
    sort_same_digits(sorted, found);
    return sorted;
}
