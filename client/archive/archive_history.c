/* archive_history.c: see archive_history.h. */
#include "archive_history.h"

#include "storage_hash.h"

enum { FILES_MAX = 256 };

void archive_history_add(struct archive_history *history, const struct archive_entry *entry)
{
    const uint64_t facts[] = {entry->index, entry->term, entry->type};
    if (entry->time_ms != 0 || entry->index != history->last + 1) {
        *history = (struct archive_history){.first = entry->time_ms != 0 ? entry->index : 0};
    }
    history->last = entry->index;
    history->hash =
        storage_hash_chain(storage_hash_chain(history->hash, facts, sizeof facts), entry->bytes, entry->size);
}

static bool try_add_file(struct archive_history *history, const struct archive_log_name *name)
{
    struct archive_log log = {0};
    struct storage_error ignored;
    const bool is_read = archive_log_read(&log, name, &ignored) == STORAGE_OK;
    for (struct archive_entry entry; is_read && archive_log_next(&log, &entry);) {
        archive_history_add(history, &entry);
    }
    archive_log_deinit(&log);
    return is_read;
}

struct archive_history archive_history_load(const struct archive_directory *files)
{
    struct archive_history history = {0};
    for (uint32_t count = 1; history.first == 0 && count <= FILES_MAX && count / 2 < files->logs_count;
         count *= 2) {
        for (uint32_t at = count < files->logs_count ? files->logs_count - count : 0; at < files->logs_count;
             at++) {
            if (!try_add_file(&history, &files->logs[at])) {
                return (struct archive_history){0};
            }
        }
    }
    return history;
}
