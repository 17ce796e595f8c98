/* archive_state.h: what `kvcli archive` has last told any member. Times are Unix times. */
#ifndef ARCHIVE_STATE_H
#define ARCHIVE_STATE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    ARCHIVE_SILENT_MS = 30000, /* it asks four times a second */
    ARCHIVE_LOST_MS = 1000,    /* for the metric of one that was complete, and cannot be restored now */
    ARCHIVE_BEHIND_MS = 300000,
    ARCHIVE_FORGOTTEN_MS = 7 * 86400000,
};

/* In place of how far it is behind, in RAFT LOG. */
#define ARCHIVE_CANNOT_BE_RESTORED INT64_MAX

struct archive_state {
    uint64_t heard_ms;    /* 0: there is none */
    uint64_t complete_ms; /* it has all writes until then; 0: it cannot be restored */
};

static inline uint64_t archive_age_ms(uint64_t then_ms, uint64_t now_ms)
{
    return now_ms > then_ms ? now_ms - then_ms : 0;
}

static inline bool archive_is_known(struct archive_state archive, uint64_t now_ms)
{
    return archive.heard_ms != 0 && archive_age_ms(archive.heard_ms, now_ms) < ARCHIVE_FORGOTTEN_MS;
}

static inline bool archive_has_stopped(struct archive_state archive, uint64_t now_ms)
{
    return archive_age_ms(archive.heard_ms, now_ms) >= ARCHIVE_SILENT_MS;
}

/* A word for programs. */
static inline const char *archive_state_name(struct archive_state archive, uint64_t now_ms)
{
    return archive_has_stopped(archive, now_ms) ? "stopped"
           : archive.complete_ms == 0           ? "incomplete"
                                                : "running";
}

#endif
