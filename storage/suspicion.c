/* suspicion.c: see suspicion.h. */
#include "suspicion.h"

#include <assert.h>

enum {
    FAILURES_MIN = 3,              /* the first one may come from the page cache */
    UNRELATED_MS = 10 * 60 * 1000, /* a start may take minutes to come to the same place */
};

bool suspicion_confirm(struct suspicion *suspicion, enum storage_status status, uint64_t now_ms)
{
    assert(suspicion_is_raised_by(status));
    if (suspicion->failures_count == 0 || now_ms - suspicion->last_ms >= UNRELATED_MS) {
        *suspicion = (struct suspicion){.first_ms = now_ms};
    }
    suspicion->last_ms = now_ms;
    suspicion->failures_count++;
    return suspicion->failures_count >= FAILURES_MIN &&
           now_ms - suspicion->first_ms >=
               (status == STORAGE_CORRUPT ? SUSPICION_WRONG_MS : SUSPICION_UNREADABLE_MS);
}
