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

/* What has reached object storage. 0: nobody has told; ARCHIVE_LOST_MS: an upload was tried, but nothing can
 * be restored. */
struct offsite_state {
    uint64_t newest_ms;  /* by a backup or an archive, as any member has heard */
    uint64_t archive_ms; /* as an archive has last told this node */
};

/* The later time counts, unless a wrong clock has put it far in the future. */
static inline void offsite_hear(struct offsite_state *offsite, uint64_t told_ms, uint64_t now_ms)
{
    const uint64_t latest_ms = now_ms + ARCHIVE_BEHIND_MS;
    if (told_ms <= latest_ms && (told_ms > offsite->newest_ms || offsite->newest_ms > latest_ms)) {
        offsite->newest_ms = told_ms;
    }
}

/* 0: none is known. */
static inline uint64_t offsite_moment_ms(struct offsite_state offsite)
{
    return offsite.newest_ms > ARCHIVE_LOST_MS ? offsite.newest_ms : 0;
}

/* A bucket is in use, but no member knows of a backup in it. It may still hold some: the first upload may be
 * under way, or all nodes have restarted and forgotten the earlier ones. */
static inline bool offsite_is_unconfirmed(struct offsite_state offsite)
{
    return offsite.newest_ms == ARCHIVE_LOST_MS;
}

#endif
