/* pace.h: how long work lets others have their turn.
 *
 * Code that may take long reports its work as it goes. Its task (map_task.h) may pause there, or stop. All
 * that the code has borrowed stays valid. Work is counted in bytes that could be copied in the same time.
 * A pace may be NULL: then nothing pauses or stops.
 */
#ifndef PACE_H
#define PACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PACE_STEP = 32,          /* the work of passing one element */
    PACE_LOOKUP = 256,       /* ... and of finding one anywhere in memory */
    PACE_SLICE = 256 * 1024, /* bytes that are worked on between two reports */
    PACE_TURN = 4 << 20,     /* the work between two pauses: a few milliseconds */
};

struct pace {
    bool (*note)(void *context, uint64_t work);
    bool (*is_stopped)(const void *context);
    void *context;
};

/* Lookups may find nothing although it is there. */
static inline bool pace_is_stopped(const struct pace *pace)
{
    return pace != NULL && pace->is_stopped(pace->context);
}

/* False: nobody wants the result any more, so it may be incomplete. The same holds for the calls below. */
static inline bool pace_note(const struct pace *pace, uint64_t work)
{
    return pace == NULL || pace->note(pace->context, work);
}

/* Copies all bytes in any case. */
void pace_copy(const struct pace *pace, uint8_t *to, const uint8_t *from, size_t size);
/* As qsort(). The order must be total. If it gives up, each item is still there once. */
bool pace_sort(const struct pace *pace, void *items, size_t count, size_t size,
               int (*compare)(const void *, const void *));

#endif
