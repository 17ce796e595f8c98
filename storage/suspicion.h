/* suspicion.h: decides what counts as damage. Nothing else does.
 *
 * A full disk, a lack of memory or of open files says nothing about the bytes, so it is never damage. Wrong
 * bytes, a block that cannot be read, and a crash in LMDB raise a suspicion. They may pass: the page cache
 * may be wrong, or a volume away for a moment. So the node drops its cached pages, and reads the bytes again
 * from the disk. They are damaged if they fail each time, over some seconds.
 *
 * The scrub reads again while the node runs (server/replica/disk/scrub.c). A new process does it after a
 * crash or a failed start (server/runtime/node/self_repair.h).
 *
 * Two things are damage at once, because only the other members can tell, and they have: a digest that
 * differs from theirs, and writes that the node had confirmed and has lost.
 */
#ifndef SUSPICION_H
#define SUSPICION_H

#include "storage_status.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    SUSPICION_PAUSE_MS = 1000, /* between two reads */
    SUSPICION_WRONG_MS = 2 * 1000,
    SUSPICION_UNREADABLE_MS = 10 * 1000,
};

/* All zero: there is none. Whoever reads the bytes well makes it so again. */
struct suspicion {
    uint64_t first_ms, last_ms;
    uint32_t failures_count;
};

static inline bool suspicion_is_raised_by(enum storage_status status)
{
    return status == STORAGE_CORRUPT || status == STORAGE_UNREADABLE;
}

/* Counts one failure. True: the bytes are damaged. False: read them again, after a pause. */
bool suspicion_confirm(struct suspicion *suspicion, enum storage_status status, uint64_t now_ms);

#endif
