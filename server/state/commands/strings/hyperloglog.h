/* hyperloglog.h: values that estimate how many different elements were added to them, byte for byte those of
 * Redis, so that they can be moved from and to it. Pure functions.
 *
 * The hash of an element chooses one of 16384 registers, and has a number: how many zeros its other bits end
 * with, plus one. A register keeps the largest number. From all of them the number of elements is estimated,
 * with a standard error of 0.81 %.
 *
 * A value (docs/internals/formats.md has no more to say about it than "a string"):
 *   0  "HYLL"
 *   4  encoding: 0 dense, 1 sparse
 *   5  three bytes that are not used
 *   8  the last estimate, little-endian; its highest bit is set when registers have changed since
 *   16 dense: 6 bits for each register, from the lowest bit of the first byte on
 *      sparse: runs of equal registers:
 *        00llllll           l + 1 registers are 0
 *        01llllll llllllll  the same, for longer runs
 *        1vvvvvll           l + 1 registers are v + 1
 *
 * New values are sparse. They become dense for good when a register is above 32, or their size above 3000.
 */
#ifndef HYPERLOGLOG_H
#define HYPERLOGLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HYPERLOGLOG_REGISTERS = 16384,
    HYPERLOGLOG_HEAD_BYTES = 16,
    HYPERLOGLOG_DENSE_BYTES = HYPERLOGLOG_HEAD_BYTES + HYPERLOGLOG_REGISTERS * 6 / 8,
};

/* One that is being changed. */
struct hyperloglog {
    uint8_t bytes[HYPERLOGLOG_DENSE_BYTES];
    size_t size;
    /* Of a sparse one: the same as its runs say, so that most elements need no look at those. */
    uint8_t registers[HYPERLOGLOG_REGISTERS];
    /* Of a sparse one: a search for a register from `from_register` on may begin at this run. */
    struct hyperloglog_place {
        size_t offset;
        uint32_t first_register;
    } resume;
    uint32_t from_register;
};

/* Whether the bytes say that they are one. The registers may still be damaged. */
bool hyperloglog_has_head(const uint8_t *bytes, size_t size);
bool hyperloglog_is_dense(const uint8_t *bytes);

void hyperloglog_create(struct hyperloglog *sketch); /* an empty one */
/* A copy of one that has a head. False: its registers are damaged. */
bool hyperloglog_open(struct hyperloglog *sketch, const uint8_t *bytes, size_t size);
/* True: a register has changed. */
bool hyperloglog_add(struct hyperloglog *sketch, const uint8_t *element, size_t size);
/* Raises each register to at least this. */
void hyperloglog_raise(struct hyperloglog *sketch, const uint8_t registers[HYPERLOGLOG_REGISTERS]);
void hyperloglog_make_dense(struct hyperloglog *sketch);
/* After changes, before it is stored: what it says of its last estimate is outdated. */
void hyperloglog_forget_estimate(struct hyperloglog *sketch);

/* Raises each of these registers to at least that of one that has a head. False: it is damaged. */
bool hyperloglog_collect(uint8_t registers[HYPERLOGLOG_REGISTERS], const uint8_t *bytes, size_t size);
/* How many elements were added, of one that has a head: the estimate that it brings along, if that still
 * holds. False: it is damaged. */
bool hyperloglog_count(const uint8_t *bytes, size_t size, uint64_t *count);
uint64_t hyperloglog_count_registers(const uint8_t registers[HYPERLOGLOG_REGISTERS]);

#endif
