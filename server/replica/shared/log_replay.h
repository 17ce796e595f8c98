/* log_replay.h: applies entries to a map without a log, a cluster or clients: for a restore from an archive.
 *
 * It runs the same code as a node, so the result is the same. All calls block. See
 * server/replica/turn/log_replay.c.
 */
#ifndef LOG_REPLAY_H
#define LOG_REPLAY_H

#include "archive_log.h"
#include "map.h"

struct log_replay;
struct running_command;

/* Takes the map over, also if it fails. */
enum storage_status log_replay_create(struct map *map, struct log_replay **replay,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
void log_replay_destroy(struct log_replay *replay); /* NULL is allowed */

/* It notes each command in `running` while it applies or tries it. Without `tries_drafts`, no command runs
 * ahead of its turn (look_ahead.h). */
void log_replay_watch(struct log_replay *replay, struct running_command *running, bool tries_drafts);

/* Shows it entries before they are applied: a later one may say that a command is to be skipped. */
void log_replay_note_skips(struct log_replay *replay, const struct archive_entry *entry);

/* A replay stops before the first entry that has this index, or a later time. */
struct log_replay_end {
    uint64_t before_index, until_ms;
};

static inline bool log_replay_ends_at(struct log_replay_end end, const struct archive_entry *entry)
{
    return entry->index >= end.before_index || entry->time_ms > end.until_ms;
}

/* Before log_replay_apply() of the entry that `log` has just read. The pages that the next entries of that
 * file need are then read together (look_ahead.h). Nothing from `end` on is tried: a command there may be the
 * reason for the restore. */
void log_replay_look_ahead(struct log_replay *replay, const struct archive_entry *entry,
                           const struct archive_log *log, struct log_replay_end end);
/* The entry follows the map's last one. STORAGE_INCOMPATIBLE: it needs a newer kvd. STORAGE_CORRUPT: it
 * makes no sense, or the digest after it is not the cluster's. After an error only destroying is allowed. */
enum storage_status log_replay_apply(struct log_replay *replay, const struct archive_entry *entry,
                                     struct storage_error *error) STORAGE_MUST_CHECK;
/* Makes all that was applied durable. */
enum storage_status log_replay_save(struct log_replay *replay,
                                    struct storage_error *error) STORAGE_MUST_CHECK;

#endif
