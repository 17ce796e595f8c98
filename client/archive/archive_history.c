/* archive_history.c: see archive_history.h. */
#include "archive_history.h"

#include "storage_hash.h"

enum { FILES_MAX = 256 };

void archive_history_add(struct archive_history *history, const struct archive_entry *entry)
{
    const uint64_t facts[] = {entry->index, entry->term, entry->type};
    /* Entry 1 has no commands, and a takeover removes it from the log. */
    const bool can_begin = entry->time_ms != 0 || entry->index <= 2;
    if (can_begin || entry->index != history->last + 1) {
        *history = (struct archive_history){.first = can_begin ? entry->index : 0};
    }
    history->last = entry->index;
    history->hash =
        storage_hash_chain(storage_hash_chain(history->hash, facts, sizeof facts), entry->bytes, entry->size);
}

static bool try_add_file(struct archive_history *history, struct entry_times *times,
                         const struct archive_log_name *name)
{
    struct archive_log log = {0};
    struct storage_error ignored;
    const bool is_read = archive_log_read(&log, name, &ignored) == STORAGE_OK;
    for (struct archive_entry entry; is_read && archive_log_next(&log, &entry);) {
        archive_history_add(history, &entry);
        entry_times_note(times, &entry);
    }
    archive_log_deinit(&log);
    return is_read;
}

struct archive_history archive_history_load(const struct archive_directory *files, struct entry_times *times)
{
    struct archive_history history = {0};
    for (uint32_t count = 1;
         (history.first == 0 || !times->has_offset) && count <= FILES_MAX && count / 2 < files->logs_count;
         count *= 2) {
        for (uint32_t at = count < files->logs_count ? files->logs_count - count : 0; at < files->logs_count;
             at++) {
            if (!try_add_file(&history, times, &files->logs[at])) {
                *times = (struct entry_times){0};
                return (struct archive_history){0};
            }
        }
    }
    if (!times->has_offset && files->backups_count > 0 &&
        files->logs_count <= FILES_MAX) { /* the clock was never set */
        *times = (struct entry_times){
            true, (uint64_t)files->backups[files->backups_count - 1].summary.clock_offset_ms};
    }
    return history;
}
