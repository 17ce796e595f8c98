/* archive_restore.c: see archive_restore.h.
 *
 * It restores the moment that was asked for, or nothing. An error names the `--before` that would work.
 */
#include "archive_restore.h"

#include "archive_clock.h"
#include "backup_choice.h"
#include "backup_ranks.h"
#include "crash_note.h"
#include "log_replay.h"
#include "minimum.h"
#include "process_memory.h"
#include "storage_error.h"
#include "time_text.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { PROGRESS_LINE_SECONDS = 5 };

/* ---- the plan ------------------------------------------------------------------------------------ */

static enum storage_status choose_backup(struct archive_restore *restore, struct storage_error *error)
{
    const struct archive_directory *files = &restore->files;
    char when[TIME_TEXT_BYTES];
    if (files->backups_count == 0 && files->left_out != STORAGE_OK) {
        return storage_fail(error, files->left_out, "none of its backups can be read");
    }
    if (files->backups_count == 0) {
        return storage_fail(error, STORAGE_INCOMPATIBLE, "it holds no backup, so it is no archive");
    }
    struct storage_error doubt = {{0}};
    const enum storage_status status =
        restore->has_only_backups
            ? backup_choice_make_alone(files, restore->until_ms, &restore->backup, &doubt)
            : backup_choice_make_in_archive(files, restore->until_ms, restore->before_index, &restore->backup,
                                            &doubt);
    if (status != STORAGE_OK) {
        return storage_fail(error, status, "%s. %s", doubt.text,
                            restore->has_only_backups
                                ? "You can name a file in place of the directory: kvcli backups lists them"
                                : "Name an entry with --before");
    }
    return restore->backup != NULL
               ? STORAGE_OK
               : storage_fail(error, STORAGE_INCOMPATIBLE,
                              "the %s begins later: its oldest backup is of entry %" PRIu64 ", at %s",
                              restore->has_only_backups ? "directory" : "archive",
                              files->backups[0].summary.applied_index,
                              time_text_milliseconds(restore->has_only_backups
                                                         ? files->backups[0].asked_ms
                                                         : backup_moment_ms(&files->backups[0].summary),
                                                     when));
}

/* The time of the last write in the log files from `begin` to before `end`. UINT64_MAX: a file cannot be
 * read, which matters only if the replay comes to it. */
static uint64_t find_last_time(const struct archive_restore *restore, uint32_t begin, uint32_t end)
{
    uint64_t time_ms = 0;
    while (end-- > begin && time_ms == 0) {
        struct archive_log log = {0};
        struct storage_error error;
        if (archive_log_read(&log, &restore->files.logs[end], &error) != STORAGE_OK) {
            time_ms = UINT64_MAX;
        }
        for (struct archive_entry entry; time_ms != UINT64_MAX && archive_log_next(&log, &entry);) {
            time_ms = max_u64(time_ms, entry.time_ms);
        }
        archive_log_deinit(&log);
    }
    return max_u64(time_ms, backup_moment_ms(&restore->backup->summary));
}

/* The first entry after `last` at which the archive goes on; 0: it ends there. */
static uint64_t find_next_part(const struct archive_directory *files, uint64_t last, uint32_t next_log)
{
    uint64_t next = next_log < files->logs_count ? files->logs[next_log].first : UINT64_MAX;
    for (uint32_t i = 0; i < files->backups_count; i++) {
        const uint64_t index = files->backups[i].summary.applied_index;
        next = index > last ? min_u64(next, index + 1) : next;
    }
    return next == UINT64_MAX ? 0 : next;
}

static enum storage_status check_reach(const struct archive_restore *restore, struct storage_error *error)
{
    uint32_t begin, end;
    char when[TIME_TEXT_BYTES];
    const uint64_t last =
        archive_directory_follow(&restore->files, restore->backup->summary.applied_index, &begin, &end);
    const struct download_note *note = &restore->note;
    const bool is_noted = note->folder != 0 && !note->is_salvaged;
    const uint64_t found = find_next_part(&restore->files, last, end);
    const uint64_t next = found == 0 && is_noted && last < note->last_index ? note->last_index + 1 : found;
    const bool wants_all = restore->until_ms == UINT64_MAX && restore->before_index == UINT64_MAX;
    if (restore->before_index <= last + 1 || (wants_all && next == 0)) {
        return STORAGE_OK;
    }
    if (is_noted && next == 0 && note->until_ms != UINT64_MAX && restore->until_ms <= note->until_ms) {
        return STORAGE_OK; /* the download has seen that nothing more was written until then */
    }
    const uint64_t time_ms = find_last_time(restore, begin, end);
    if (restore->until_ms < time_ms || (restore->until_ms == time_ms && next == 0 && !wants_all)) {
        return STORAGE_OK;
    }
    const char *time = time_ms == UINT64_MAX ? "a damaged file" : time_text_milliseconds(time_ms, when);
    if (next == 0 && note->until_ms != UINT64_MAX && !note->is_salvaged) {
        return storage_fail(error, STORAGE_INCOMPATIBLE,
                            "the download ends earlier: its last write is in entry %" PRIu64
                            " (%s). For a later moment, download again",
                            last, time);
    }
    if (next == 0) {
        return storage_fail(error, STORAGE_INCOMPATIBLE,
                            "the archive ends earlier: its last write is in entry %" PRIu64
                            " (%s). To restore "
                            "up to there, leave out --until and --before",
                            last, time);
    }
    return storage_fail(error, STORAGE_CORRUPT,
                        "the entries from %" PRIu64 " to %" PRIu64
                        " are missing: there is no file log-%012" PRIu64 "-*.kvdlog. --before %" PRIu64
                        " restores all up to there (%s)",
                        last + 1, next - 1, last + 1, last + 1, time);
}

/* A download names the moment, unless the command does. */
static enum storage_status follow_note(struct archive_restore *restore, struct storage_error *error)
{
    const struct download_note *note = &restore->note;
    const enum storage_status status = download_note_read(&restore->note, restore->directory, error);
    char when[TIME_TEXT_BYTES];
    if (note->is_salvaged) {
        (void)fputs("warning: these files were downloaded with --salvage, so writes may be missing\n",
                    stderr);
    }
    if (status != STORAGE_OK || note->until_ms == UINT64_MAX || restore->before_index != UINT64_MAX) {
        return status;
    }
    (void)time_text_milliseconds(note->until_ms, when);
    if (restore->until_ms != UINT64_MAX) {
        return restore->until_ms <= note->until_ms || !restore->has_only_backups || note->is_salvaged
                   ? STORAGE_OK
                   : storage_fail(error, STORAGE_INCOMPATIBLE,
                                  "it was downloaded for %s. For a later time, download again", when);
    }
    if (archive_directory_last_entry(&restore->files) > note->last_index) {
        return storage_fail(error, STORAGE_INCOMPATIBLE,
                            "it was downloaded for %s, but has got more files since. Name the moment with "
                            "--until, or remove " DOWNLOAD_NOTE_NAME " to restore all",
                            when);
    }
    (void)fprintf(stderr, "note: the restore stops at %s, as the download was told\n", when);
    restore->until_ms = note->until_ms;
    return STORAGE_OK;
}

static enum storage_status list_files(struct archive_restore *restore, struct storage_error *error)
{
    restore->has_only_backups =
        restore->before_index == UINT64_MAX && backup_ranks_are_meant(restore->directory);
    if (restore->has_only_backups) {
        struct backup_ranks ranks;
        const enum storage_status status = backup_ranks_read(&ranks, restore->directory, stderr, error);
        restore->files = ranks.files;
        archive_directory_deinit(&ranks.noted);
        return status;
    }
    const enum storage_status status =
        archive_directory_list(&restore->files, restore->directory, stderr, error);
    archive_directory_tell_of_earlier(&restore->files, stderr);
    return status == STORAGE_OK ? archive_directory_check_cluster(&restore->files, error) : status;
}

enum storage_status archive_restore_plan(struct archive_restore *restore, struct storage_error *error)
{
    enum storage_status status = list_files(restore, error);
    status = status == STORAGE_OK ? follow_note(restore, error) : status;
    if (restore->has_only_backups && restore->files.backups_count == 1 && !restore->note.is_salvaged &&
        restore->until_ms == restore->note.until_ms) {
        restore->until_ms = UINT64_MAX; /* the download has chosen that backup */
    }
    status = status == STORAGE_OK ? choose_backup(restore, error) : status;
    if (status != STORAGE_OK || restore->has_only_backups) {
        return status;
    }
    if (restore->until_ms != UINT64_MAX) {
        status = archive_clock_check(&restore->files, restore->backup, restore->until_ms, error);
    }
    return status == STORAGE_OK ? check_reach(restore, error) : status;
}

void archive_restore_deinit(struct archive_restore *restore)
{
    archive_directory_deinit(&restore->files);
}

/* ---- the replay ---------------------------------------------------------------------------------- */

struct replay_run {
    struct archive_restore *restore;
    struct log_replay *replay;
    uint64_t next; /* the entry that is applied next */
    bool is_reached;
    time_t shown;
};

static void show_progress(struct replay_run *run)
{
    char when[TIME_TEXT_BYTES];
    const time_t now = time(NULL);
    if (now - run->shown >= PROGRESS_LINE_SECONDS) {
        run->shown = now;
        (void)fprintf(stderr, "replaying the log: entry %" PRIu64 ", %s\n", run->next - 1,
                      time_text_seconds(run->restore->time_ms, when));
    }
}

static enum storage_status apply_entries(struct replay_run *run, struct archive_log *log,
                                         struct storage_error *error)
{
    struct archive_restore *restore = run->restore;
    const struct log_replay_end end = {restore->before_index, restore->until_ms};
    enum storage_status status = STORAGE_OK;
    for (struct archive_entry entry; status == STORAGE_OK && archive_log_next(log, &entry);) {
        if (entry.index < run->next) {
            continue;
        }
        if (log_replay_ends_at(end, &entry)) {
            run->is_reached = true;
            break;
        }
        log_replay_look_ahead(run->replay, &entry, log, end);
        status = log_replay_apply(run->replay, &entry, error);
        run->next++;
        restore->time_ms = entry.time_ms != 0 ? entry.time_ms : restore->time_ms;
        show_progress(run);
    }
    return status;
}

static enum storage_status apply_file(struct replay_run *run, const struct archive_log_name *name,
                                      struct storage_error *error)
{
    struct archive_log log = {0};
    struct storage_error inner = {{0}};
    enum storage_status status =
        archive_log_read_of(&log, name, run->restore->backup->summary.head.cluster_id, &inner);
    if (status != STORAGE_OK) {
        (void)storage_fail(error, status, "%s. --before %" PRIu64 " restores all up to there", inner.text,
                           run->next);
    } else if ((status = apply_entries(run, &log, &inner)) != STORAGE_OK) {
        (void)storage_fail(error, status, "%s: %s", name->path, inner.text);
    }
    archive_log_deinit(&log);
    return status;
}

/* A file that cannot be read is reported when its turn comes. */
static void note_skips(const struct replay_run *run, const struct archive_log_name *name)
{
    struct archive_log log = {0};
    struct storage_error ignored;
    if (archive_log_read(&log, name, &ignored) == STORAGE_OK) {
        for (struct archive_entry entry; archive_log_next(&log, &entry);) {
            log_replay_note_skips(run->replay, &entry);
        }
    }
    archive_log_deinit(&log);
}

static enum storage_status apply_files(struct replay_run *run, struct storage_error *error)
{
    const struct archive_restore *restore = run->restore;
    enum storage_status status = STORAGE_OK;
    uint32_t at, end;
    (void)archive_directory_follow(&restore->files, run->next - 1, &at, &end);
    for (uint32_t ahead = at;
         status == STORAGE_OK && at < end && !run->is_reached && run->next < restore->before_index; at++) {
        for (; ahead < end &&
               restore->files.logs[ahead].first <= restore->files.logs[at].last + ARCHIVE_READ_AHEAD_ENTRIES;
             ahead++) {
            note_skips(run, &restore->files.logs[ahead]);
        }
        status = apply_file(run, &restore->files.logs[at], error);
    }
    return status == STORAGE_OK ? log_replay_save(run->replay, error) : status;
}

/* A command that the cluster has survived may still crash when it is tried ahead of its turn. */
static enum storage_status apply_watched(struct replay_run *run, struct storage_error *error)
{
    const bool tries_drafts = run->restore->config->skip_command[0] == '\0';
    struct crash_note note = {0};
    crash_note_open_offline(
        &note, tries_drafts
                   ? "kvd: restore again into an empty directory, with --skip-command ENTRY.NUMBER:NAME "
                     "of that command. Then no command is tried ahead of its turn.\n"
                   : "kvd: --before with that entry restores all up to there.\n");
    log_replay_watch(run->replay, &note.running, tries_drafts);
    const enum storage_status status = apply_files(run, error);
    log_replay_watch(run->replay, NULL, tries_drafts);
    crash_note_close(&note);
    return status;
}

enum storage_status archive_restore_go_on(void *context, const char *map_directory,
                                          struct backup_summary *summary, struct storage_error *error)
{
    struct archive_restore *restore = context;
    const struct map_options options = {.directory = map_directory,
                                        .map_bytes = (size_t)restore->config->data_map_bytes,
                                        .buffer_bytes_max = (size_t)restore->config->write_buffer_bytes,
                                        .dirty_bytes_max = process_memory_limit_bytes() / 16,
                                        .compression = (enum compression)restore->config->compression,
                                        .checks = PAGE_CHECKS_COLD_DATA};
    struct replay_run run = {.restore = restore, .next = summary->applied_index + 1, .shown = time(NULL)};
    struct map *map = NULL;
    restore->has_begun = true;
    restore->time_ms = backup_moment_ms(summary);
    enum storage_status status = map_open(&options, &map, error);
    if (status == STORAGE_OK) {
        status = log_replay_create(map, &run.replay, error);
    }
    if (status == STORAGE_OK) {
        status = apply_watched(&run, error);
    }
    if (status == STORAGE_OK) {
        backup_summarize(map_get_meta(map), summary);
        summary->key_count = map_all_keys(map);
        summary->digest = map_digest(map);
        summary->has_had_feeds = map_get_row(map, MAP_ROW_FEEDS).size > 0;
    }
    log_replay_destroy(run.replay);
    return status;
}
