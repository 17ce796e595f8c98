/* bits.c: see bits.h. Whole words are taken where that is possible: a value may have 64 million bits. */
#include "bits.h"

#include <assert.h>
#include <string.h>

enum { WORD_BYTES = 8, COUNTED_WORDS_MAX = 31 };

bool bits_get(const uint8_t *bytes, size_t size, uint64_t offset)
{
    return offset / 8 < size && (bytes[offset / 8] >> (7 - offset % 8) & 1) != 0;
}

void bits_set(uint8_t *bytes, uint64_t offset, bool value)
{
    const uint8_t mask = (uint8_t)(0x80 >> offset % 8);
    bytes[offset / 8] = (uint8_t)(value ? bytes[offset / 8] | mask : bytes[offset / 8] & ~mask);
}

static uint64_t load_word(const uint8_t *bytes)
{
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    return word;
}

/* Of each byte its number of ones, in its place. */
static uint64_t count_in_bytes(uint64_t word)
{
    word -= word >> 1 & UINT64_C(0x5555555555555555);
    word = (word & UINT64_C(0x3333333333333333)) + (word >> 2 & UINT64_C(0x3333333333333333));
    return (word + (word >> 4)) & UINT64_C(0x0f0f0f0f0f0f0f0f);
}

static uint64_t sum_of_bytes(uint64_t word)
{
    word = (word & UINT64_C(0x00ff00ff00ff00ff)) + (word >> 8 & UINT64_C(0x00ff00ff00ff00ff));
    return word * UINT64_C(0x0001000100010001) >> 48;
}

static uint64_t count_bytes(const uint8_t *bytes, size_t size)
{
    uint64_t count = 0;
    while (size >= WORD_BYTES) {
        /* 31 times 8 ones fit into a byte. */
        size_t words = size / WORD_BYTES < COUNTED_WORDS_MAX ? size / WORD_BYTES : COUNTED_WORDS_MAX;
        uint64_t in_bytes = 0;
        for (size_t i = 0; i < words; i++) {
            in_bytes += count_in_bytes(load_word(bytes + i * WORD_BYTES));
        }
        count += sum_of_bytes(in_bytes);
        bytes += words * WORD_BYTES;
        size -= words * WORD_BYTES;
    }
    for (size_t i = 0; i < size; i++) {
        count += sum_of_bytes(count_in_bytes(bytes[i]));
    }
    return count;
}

/* The byte with ones only where it lies in the range. */
static uint8_t mask_of_byte(uint64_t byte, uint64_t first, uint64_t last)
{
    const unsigned from = byte == first / 8 ? first % 8 : 0;
    const unsigned to = byte == last / 8 ? last % 8 : 7;
    return (uint8_t)(0xff >> from & 0xff << (7 - to));
}

uint64_t bits_count(const uint8_t *bytes, uint64_t first, uint64_t last)
{
    assert(first <= last);
    const uint64_t first_byte = first / 8, last_byte = last / 8;
    uint8_t ends[2] = {bytes[first_byte] & mask_of_byte(first_byte, first, last), 0};
    if (first_byte == last_byte) {
        return count_bytes(ends, 1);
    }
    ends[1] = bytes[last_byte] & mask_of_byte(last_byte, first, last);
    return count_bytes(ends, 2) + count_bytes(bytes + first_byte + 1, last_byte - first_byte - 1);
}

uint64_t bits_find(const uint8_t *bytes, uint64_t first, uint64_t last, bool value)
{
    assert(first <= last);
    const uint8_t flipped = value ? 0 : 0xff; /* so that a one is searched */
    const uint64_t nothing = value ? 0 : UINT64_MAX;
    const uint64_t last_byte = last / 8;
    for (uint64_t byte = first / 8; byte <= last_byte; byte++) {
        const uint8_t found = (uint8_t)(bytes[byte] ^ flipped) & mask_of_byte(byte, first, last);
        if (found != 0) {
            return byte * 8 + (uint64_t)__builtin_clz(found) - 24;
        }
        while (byte + WORD_BYTES < last_byte && load_word(bytes + byte + 1) == nothing) {
            byte += WORD_BYTES;
        }
    }
    return BITS_NOT_FOUND;
}

static uint64_t combine_words(enum bits_operation operation, uint64_t a, uint64_t b)
{
    switch (operation) {
    case BITS_AND:
        return a & b;
    case BITS_OR:
        return a | b;
    case BITS_XOR:
        return a ^ b;
    }
    return 0;
}

void bits_combine(enum bits_operation operation, uint8_t *to, const uint8_t *from, size_t size)
{
    size_t i = 0;
    for (; i + WORD_BYTES <= size; i += WORD_BYTES) {
        const uint64_t word = combine_words(operation, load_word(to + i), load_word(from + i));
        memcpy(to + i, &word, sizeof word);
    }
    for (; i < size; i++) {
        to[i] = (uint8_t)combine_words(operation, to[i], from[i]);
    }
}

void bits_invert(uint8_t *bytes, size_t size)
{
    size_t i = 0;
    for (; i + WORD_BYTES <= size; i += WORD_BYTES) {
        const uint64_t word = ~load_word(bytes + i);
        memcpy(bytes + i, &word, sizeof word);
    }
    for (; i < size; i++) {
        bytes[i] = (uint8_t)~bytes[i];
    }
}
