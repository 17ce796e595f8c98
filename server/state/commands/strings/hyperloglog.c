/* hyperloglog.c: see hyperloglog.h.
 *
 * The hash is MurmurHash64A. The estimate is that of Otmar Ertl, "New cardinality estimation algorithms for
 * HyperLogLog sketches" (arXiv:1702.01284), algorithm 6. It is never stored, for other processors might round
 * it otherwise.
 */
#include "hyperloglog.h"

#include "murmur_hash.h"
#include "storage_bytes.h"

#include <assert.h>
#include <endian.h>
#include <math.h>
#include <string.h>

enum {
    INDEX_BITS = 14,
    NUMBER_MAX = 64 - INDEX_BITS + 1,
    ENCODING_AT = 4,
    ENCODING_DENSE = 0,
    ENCODING_SPARSE = 1,
    ESTIMATE_AT = 8,
    SPARSE_BYTES_MAX = 3000,
    SPARSE_NUMBER_MAX = 32,
    SHORT_ZEROS_MAX = 64, /* registers in a run of one byte */
    EQUALS_MAX = 4,
};
_Static_assert(1 << INDEX_BITS == HYPERLOGLOG_REGISTERS, "an index for each");

/* ---- elements ---- */

static uint64_t hash_element(const uint8_t *bytes, size_t size)
{
    return murmur_hash(bytes, size, UINT64_C(0xadc83b19));
}

static uint8_t higher_of(uint8_t a, uint8_t b)
{
    return a > b ? a : b;
}

/* ---- dense ---- */

/* Eight registers at a time are 48 bits: the upper ones of the eight bytes that end with them. */
static uint64_t load_eight(const uint8_t *bytes, size_t index)
{
    return storage_get_u64(bytes + HYPERLOGLOG_HEAD_BYTES + index / 8 * 6 - 2) >> 16;
}

static void dense_set(uint8_t *bytes, uint32_t index, uint8_t number)
{
    const unsigned shift = index % 8 * 6;
    uint8_t *at = bytes + HYPERLOGLOG_HEAD_BYTES + index / 8 * 6 + shift / 8;
    const unsigned mask = 63u << shift % 8, bits = (unsigned)number << shift % 8;
    at[0] = (uint8_t)((at[0] & ~mask) | bits);
    if (mask > 0xff) {
        at[1] = (uint8_t)((at[1] & ~(mask >> 8)) | bits >> 8);
    }
}

static uint8_t dense_get(const uint8_t *bytes, uint32_t index)
{
    return load_eight(bytes, index) >> index % 8 * 6 & 63;
}

static void dense_collect(uint8_t *restrict registers, const uint8_t *bytes)
{
    uint8_t unpacked[HYPERLOGLOG_REGISTERS];
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i += 8) {
        /* 48 bits side by side become halves of 24, quarters of 12, and eight bytes with 6 bits each. */
        uint64_t eight = load_eight(bytes, i);
        eight = (eight & 0xffffff) | (eight & UINT64_C(0xffffff000000)) << 8;
        eight = (eight & UINT64_C(0x00000fff00000fff)) | (eight & UINT64_C(0x00fff00000fff000)) << 4;
        eight = (eight & UINT64_C(0x003f003f003f003f)) | (eight & UINT64_C(0x0fc00fc00fc00fc0)) << 2;
        eight = htole64(eight);
        memcpy(unpacked + i, &eight, sizeof eight);
    }
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        registers[i] = higher_of(registers[i], unpacked[i]);
    }
}

/* ---- sparse ---- */

struct run {
    uint32_t length; /* registers */
    uint8_t number;  /* that all of them have */
    uint8_t bytes;
};

/* False: the bytes end in it. Runs of one byte are read without a branch, for nobody can guess what comes
 * next; where there are many runs, longer ones are rare. */
static bool read_run(const uint8_t *at, const uint8_t *end, struct run *run)
{
    const unsigned first = at[0], has_number = first >> 7;
    if (first >> 6 == 1) {
        const bool is_whole = end - at > 1;
        *run = (struct run){.length = ((first & 63) << 8 | (is_whole ? at[1] : 0u)) + 1, .bytes = 2};
        return is_whole;
    }
    run->length = (first & 63 >> 4 * has_number) + 1;
    run->number = (uint8_t)(((first >> 2 & 31) + 1) * has_number);
    run->bytes = 1;
    return true;
}

/* Returns the end of what was written: nothing for no registers. */
static uint8_t *write_run(uint8_t *to, uint8_t number, uint32_t length)
{
    if (length == 0) {
        return to;
    }
    if (number > 0) {
        assert(number <= SPARSE_NUMBER_MAX && length <= EQUALS_MAX);
        *to++ = (uint8_t)(0x80u | (number - 1u) << 2 | (length - 1));
    } else if (length <= SHORT_ZEROS_MAX) {
        *to++ = (uint8_t)(length - 1);
    } else {
        assert(length <= HYPERLOGLOG_REGISTERS);
        *to++ = (uint8_t)(0x40 | (length - 1) >> 8);
        *to++ = (uint8_t)(length - 1);
    }
    return to;
}

static bool sparse_collect(uint8_t registers[HYPERLOGLOG_REGISTERS], const uint8_t *bytes, size_t size)
{
    const uint8_t *at = bytes + HYPERLOGLOG_HEAD_BYTES, *end = bytes + size;
    uint32_t index = 0;
    struct run run;
    while (at < end) {
        if (!read_run(at, end, &run) || index + run.length > HYPERLOGLOG_REGISTERS) {
            return false;
        }
        /* Most runs are zeros, or one register. */
        registers[index] = higher_of(registers[index], run.number);
        for (uint32_t i = 1; run.number > 0 && i < run.length; i++) {
            registers[index + i] = higher_of(registers[index + i], run.number);
        }
        index += run.length;
        at += run.bytes;
    }
    return index == HYPERLOGLOG_REGISTERS;
}

/* Neighbours that are equal become one run. Redis does not look for them everywhere either: from the run
 * before the changed one on, five steps. */
static void sparse_join(struct hyperloglog *sketch, size_t offset)
{
    for (int steps = 5; steps > 0 && offset < sketch->size; steps--) {
        uint8_t *at = sketch->bytes + offset;
        const uint8_t *end = sketch->bytes + sketch->size;
        struct run run, next;
        bool is_read = read_run(at, end, &run);
        assert(is_read);
        if (run.number > 0 && at + 1 < end && read_run(at + 1, end, &next) && next.number == run.number &&
            run.length + next.length <= EQUALS_MAX) {
            write_run(at, run.number, run.length + next.length);
            memmove(at + 1, at + 2, (size_t)(end - at) - 2);
            sketch->size--;
        } else {
            offset += run.bytes;
        }
    }
}

/* The run that has the register. *previous: the one before it; its offset is 0 if there is none. */
static struct hyperloglog_place sparse_find(struct hyperloglog *sketch, uint32_t index, struct run *run,
                                            struct hyperloglog_place *previous)
{
    static const struct hyperloglog_place FIRST = {.offset = HYPERLOGLOG_HEAD_BYTES}, NONE = {0};
    const uint8_t *end = sketch->bytes + sketch->size;
    struct hyperloglog_place at = index >= sketch->from_register ? sketch->resume : FIRST, before = NONE;
    *previous = NONE;
    for (;;) {
        const bool is_read = read_run(sketch->bytes + at.offset, end, run);
        assert(is_read);
        if (index < at.first_register + run->length) {
            break;
        }
        before = *previous;
        *previous = at;
        at.offset += run->bytes;
        at.first_register += run->length;
    }
    /* What is done to this run may change the previous one, but none before that. */
    const bool is_known = before.offset > 0;
    sketch->resume = is_known ? before : FIRST;
    sketch->from_register = is_known ? previous->first_register : 0;
    return at;
}

/* The run is split into what is before the register, the register, and what is behind it. */
static void sparse_set(struct hyperloglog *sketch, uint32_t index, uint8_t number)
{
    struct run run;
    struct hyperloglog_place previous;
    const struct hyperloglog_place place = sparse_find(sketch, index, &run, &previous);
    uint8_t parts[5], *end = parts;
    end = write_run(end, run.number, index - place.first_register);
    end = write_run(end, number, 1);
    end = write_run(end, run.number, place.first_register + run.length - index - 1);

    const size_t parts_size = (size_t)(end - parts);
    if (parts_size > run.bytes && sketch->size + parts_size - run.bytes > SPARSE_BYTES_MAX) {
        hyperloglog_make_dense(sketch);
        return;
    }
    uint8_t *at = sketch->bytes + place.offset;
    memmove(at + parts_size, at + run.bytes, sketch->size - place.offset - run.bytes);
    memcpy(at, parts, parts_size);
    sketch->size = sketch->size + parts_size - run.bytes;
    sparse_join(sketch, previous.offset > 0 ? previous.offset : place.offset);
}

/* ---- one that is being changed ---- */

bool hyperloglog_has_head(const uint8_t *bytes, size_t size)
{
    return size >= HYPERLOGLOG_HEAD_BYTES && memcmp(bytes, "HYLL", 4) == 0 &&
           (bytes[ENCODING_AT] == ENCODING_SPARSE ||
            (bytes[ENCODING_AT] == ENCODING_DENSE && size == HYPERLOGLOG_DENSE_BYTES));
}

bool hyperloglog_is_dense(const uint8_t *bytes)
{
    return bytes[ENCODING_AT] == ENCODING_DENSE;
}

void hyperloglog_create(struct hyperloglog *sketch)
{
    memset(sketch->bytes, 0, HYPERLOGLOG_HEAD_BYTES);
    memcpy(sketch->bytes, "HYLL", 4);
    sketch->bytes[ENCODING_AT] = ENCODING_SPARSE;
    const uint8_t *end = write_run(sketch->bytes + HYPERLOGLOG_HEAD_BYTES, 0, HYPERLOGLOG_REGISTERS);
    sketch->size = (size_t)(end - sketch->bytes);
    memset(sketch->registers, 0, sizeof sketch->registers);
    sketch->from_register = HYPERLOGLOG_REGISTERS;
}

bool hyperloglog_open(struct hyperloglog *sketch, const uint8_t *bytes, size_t size)
{
    assert(hyperloglog_has_head(bytes, size));
    const bool is_dense = hyperloglog_is_dense(bytes);
    if (!is_dense) {
        memset(sketch->registers, 0, sizeof sketch->registers);
        if (!sparse_collect(sketch->registers, bytes, size)) {
            return false;
        }
    }
    sketch->from_register = HYPERLOGLOG_REGISTERS;
    if (is_dense || size <= SPARSE_BYTES_MAX) {
        memcpy(sketch->bytes, bytes, size);
        sketch->size = size;
    } else { /* of a Redis with another limit */
        memcpy(sketch->bytes, bytes, HYPERLOGLOG_HEAD_BYTES);
        hyperloglog_make_dense(sketch);
    }
    return true;
}

void hyperloglog_make_dense(struct hyperloglog *sketch)
{
    if (hyperloglog_is_dense(sketch->bytes)) {
        return;
    }
    sketch->bytes[ENCODING_AT] = ENCODING_DENSE;
    sketch->size = HYPERLOGLOG_DENSE_BYTES;
    memset(sketch->bytes + HYPERLOGLOG_HEAD_BYTES, 0, HYPERLOGLOG_DENSE_BYTES - HYPERLOGLOG_HEAD_BYTES);
    for (uint32_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        if (sketch->registers[i] > 0) {
            dense_set(sketch->bytes, i, sketch->registers[i]);
        }
    }
}

/* True: it was lower. */
static bool raise_register(struct hyperloglog *sketch, uint32_t index, uint8_t number)
{
    if (hyperloglog_is_dense(sketch->bytes)) {
        if (dense_get(sketch->bytes, index) >= number) {
            return false;
        }
        dense_set(sketch->bytes, index, number);
        return true;
    }
    if (sketch->registers[index] >= number) {
        return false;
    }
    sketch->registers[index] = number;
    if (number > SPARSE_NUMBER_MAX) {
        hyperloglog_make_dense(sketch);
    } else {
        sparse_set(sketch, index, number);
    }
    return true;
}

bool hyperloglog_add(struct hyperloglog *sketch, const uint8_t *element, size_t size)
{
    const uint64_t hash = hash_element(element, size);
    const uint64_t rest = hash >> INDEX_BITS | UINT64_C(1) << (NUMBER_MAX - 1);
    return raise_register(sketch, hash % HYPERLOGLOG_REGISTERS, (uint8_t)(__builtin_ctzll(rest) + 1));
}

void hyperloglog_raise(struct hyperloglog *sketch, const uint8_t registers[HYPERLOGLOG_REGISTERS])
{
    for (uint32_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        if (registers[i] > 0) {
            (void)raise_register(sketch, i, registers[i]);
        }
    }
}

void hyperloglog_forget_estimate(struct hyperloglog *sketch)
{
    sketch->bytes[ESTIMATE_AT + 7] |= 0x80;
}

/* ---- counting ---- */

bool hyperloglog_collect(uint8_t registers[HYPERLOGLOG_REGISTERS], const uint8_t *bytes, size_t size)
{
    assert(hyperloglog_has_head(bytes, size));
    if (!hyperloglog_is_dense(bytes)) {
        return sparse_collect(registers, bytes, size);
    }
    dense_collect(registers, bytes);
    return true;
}

/* The paper's sigma: x + sum of x^(2^k) * 2^(k-1), k from 1 on. */
static double sum_of_squares(double x)
{
    double sum = x, before, factor = 1;
    if (x >= 1) {
        return INFINITY;
    }
    do {
        before = sum;
        x *= x;
        sum += x * factor;
        factor *= 2;
    } while (sum != before);
    return sum;
}

/* The paper's tau: a third of 1 - x - sum of (1 - x^(2^-k))^2 * 2^-k, k from 1 on. */
static double sum_of_roots(double x)
{
    double sum = 1 - x, before, factor = 1;
    if (x <= 0 || x >= 1) {
        return 0;
    }
    do {
        before = sum;
        x = sqrt(x);
        factor /= 2;
        sum -= (1 - x) * (1 - x) * factor;
    } while (sum != before);
    return sum / 3;
}

/* How many registers have each number. Several tables, for neighbours often have the same number, and one
 * count would wait for the other. */
enum { TALLY_NUMBERS = 64, TALLY_TABLES = 4 };

struct tally {
    uint32_t counts[TALLY_TABLES][TALLY_NUMBERS];
};

static uint64_t estimate(struct tally *tally)
{
    uint32_t *counts = tally->counts[0];
    for (uint32_t i = 0; i < TALLY_NUMBERS; i++) {
        counts[i] += tally->counts[1][i] + tally->counts[2][i] + tally->counts[3][i];
    }
    const double all = HYPERLOGLOG_REGISTERS;
    double sum = all * sum_of_roots((all - counts[NUMBER_MAX]) / all);
    for (int number = NUMBER_MAX - 1; number > 0; number--) {
        sum = (sum + counts[number]) / 2;
    }
    sum += all * sum_of_squares(counts[0] / all);
    const double result = all * all / (2 * M_LN2 * sum);
    return result < 0x1p63 ? (uint64_t)llround(result) : INT64_MAX;
}

static void dense_tally(struct tally *tally, const uint8_t *bytes)
{
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i += 8) {
        const uint64_t eight = load_eight(bytes, i);
        for (unsigned shift = 0; shift < 48; shift += 24) {
            tally->counts[0][eight >> shift & 63]++;
            tally->counts[1][eight >> (shift + 6) & 63]++;
            tally->counts[2][eight >> (shift + 12) & 63]++;
            tally->counts[3][eight >> (shift + 18) & 63]++;
        }
    }
}

static bool sparse_tally(struct tally *tally, const uint8_t *bytes, size_t size)
{
    const uint8_t *at = bytes + HYPERLOGLOG_HEAD_BYTES, *end = bytes + size;
    uint32_t registers = 0;
    struct run run;
    for (; at < end && registers <= HYPERLOGLOG_REGISTERS; at += run.bytes) {
        if (!read_run(at, end, &run)) {
            return false;
        }
        tally->counts[0][run.number] += run.length;
        registers += run.length;
    }
    return registers == HYPERLOGLOG_REGISTERS;
}

bool hyperloglog_count(const uint8_t *bytes, size_t size, uint64_t *count)
{
    assert(hyperloglog_has_head(bytes, size));
    *count = storage_get_u64(bytes + ESTIMATE_AT);
    if (*count <= INT64_MAX) {
        return true;
    }
    struct tally tally = {0};
    if (hyperloglog_is_dense(bytes)) {
        dense_tally(&tally, bytes);
    } else if (!sparse_tally(&tally, bytes, size)) {
        return false;
    }
    *count = estimate(&tally);
    return true;
}

uint64_t hyperloglog_count_registers(const uint8_t registers[HYPERLOGLOG_REGISTERS])
{
    struct tally tally = {0};
    for (uint32_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        tally.counts[i % TALLY_TABLES][registers[i] % TALLY_NUMBERS]++;
    }
    return estimate(&tally);
}
