/* read_ahead.h: has pages of a mapped file read before a walk that goes forwards comes to them.
 *
 * The map is opened without the kernel's own read-ahead: most of what is read lies anywhere in it. A
 * checkpoint is the exception. It goes through the keys in order, and the one before it has written their
 * pages in that order: mostly the next page that is needed lies a little further on in the file. Where they
 * are not in memory any more, they would come one by one, each while the checkpoint waits.
 *
 * Or a little further on from one that was needed a short while ago: where free pages of several parts of the
 * file were used in turn, the walk goes forwards in each of them. So some places are remembered.
 *
 * Nothing depends on it but time. Where pages lie anywhere, nothing is read ahead: it takes two that lie
 * close together. One thread.
 */
#ifndef READ_AHEAD_H
#define READ_AHEAD_H

#include <stddef.h>
#include <stdint.h>

enum { READ_AHEAD_STRETCHES = 8 };

/* Offsets in the file. */
struct read_ahead_stretch {
    size_t last;  /* what was needed last */
    size_t until; /* read ahead so far; at or below `last`: nothing is */
};

struct read_ahead {
    uintptr_t begin; /* of the file in memory */
    size_t size;
    struct read_ahead_stretch stretches[READ_AHEAD_STRETCHES]; /* the one that was last used first */
    size_t asked_from, asked_size;                             /* the only request that may be in flight */
};

/* Has these bytes of a mapped file read, with the rest of their pages. Does not wait for them. */
void read_ahead_ask(const void *address, size_t size);

/* This is needed now. What does not lie in the file is ignored. May wait for the disk. */
void read_ahead_note(struct read_ahead *ahead, const void *address);

#endif
