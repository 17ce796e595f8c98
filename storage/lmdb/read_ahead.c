/* read_ahead.c: see read_ahead.h. */
#include "read_ahead.h"

#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    NEAR_BYTES = 64 * 1024,    /* what lies between two places may be read in vain */
    AHEAD_BYTES = 1024 * 1024, /* asked for when half of it is left */
    ALIGNMENT = 64 * 1024,     /* no system has larger pages */
    PIECE_BYTES = 128 * 1024,  /* the kernel reads no more at once by default, and says nothing of the rest */
};

void read_ahead_ask(const void *address, size_t size)
{
    const uintptr_t end = (uintptr_t)address + size;
    uintptr_t piece = (uintptr_t)address - (uintptr_t)address % (size_t)getpagesize();
    for (; piece < end; piece += PIECE_BYTES) {
        (void)madvise((void *)piece, end - piece < PIECE_BYTES ? end - piece : PIECE_BYTES, MADV_WILLNEED);
    }
}

/* The walk may find its own pages in memory, and then nothing slows it down. It would fill the disk's queue
 * for seconds, and the reads of clients would wait behind that. A kernel before 5.14 does not wait. */
static void await_last_request(const struct read_ahead *ahead)
{
    if (ahead->asked_size > 0) {
        (void)madvise((void *)(ahead->begin + ahead->asked_from), ahead->asked_size, MADV_POPULATE_READ);
    }
}

/* Brings the stretch that goes on at `at` to the front, or, when there is none, a new one: false. */
static bool find_stretch(struct read_ahead *ahead, size_t at)
{
    struct read_ahead_stretch *const stretches = ahead->stretches;
    struct read_ahead_stretch found = {.last = at};
    bool goes_on = false;
    size_t i = 0;
    while (!goes_on && i < READ_AHEAD_STRETCHES) {
        const struct read_ahead_stretch *stretch = &stretches[i++];
        goes_on = at >= stretch->last && (at - stretch->last <= NEAR_BYTES || at < stretch->until);
        found.until = goes_on ? stretch->until : 0;
    }
    memmove(stretches + 1, stretches, (i - 1) * sizeof *stretches); /* over that one, or the last */
    stretches[0] = found;
    return goes_on;
}

void read_ahead_note(struct read_ahead *ahead, const void *address)
{
    const size_t at = (uintptr_t)address - ahead->begin; /* huge when it lies before */
    if ((uintptr_t)address < ahead->begin || at >= ahead->size) {
        return;
    }
    struct read_ahead_stretch *stretch = &ahead->stretches[0];
    if (!find_stretch(ahead, at) || at + AHEAD_BYTES / 2 < stretch->until) {
        return;
    }
    const size_t from = (stretch->until > at ? stretch->until : at) / ALIGNMENT * ALIGNMENT;
    const size_t size = ahead->size - from < AHEAD_BYTES ? ahead->size - from : AHEAD_BYTES;
    await_last_request(ahead);
    read_ahead_ask((const void *)(ahead->begin + from), size);
    ahead->asked_from = from;
    ahead->asked_size = size;
    stretch->until = from + size;
}
