/* archive_find.c: see archive_find.h. */
#include "archive_find.h"

#include "archive_log.h"
#include "deadline.h"
#include "deletions.h"
#include "json.h"
#include "progress.h"
#include "storage_file.h"
#include "time_text.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>

enum { SHOWN_MAX = 10 };

struct match {
    uint64_t index, time_ms;
    struct deletion deletion;
};

struct search {
    struct deletion_query query;
    bool json;
    struct progress progress;
    size_t shown_count;
    uint64_t newest_index;   /* of the first one shown */
    struct match last_use;   /* the last write that names the key; index 0: none */
    uint64_t from_ms, to_ms; /* what was searched */
    bool is_incomplete;
    bool is_running; /* the archive */
};

/* Without a command it is the last write that names the key. */
static void print_json(const struct match *match)
{
    char when[TIME_TEXT_BYTES];
    const struct deleting_command *command = match->deletion.command;
    cJSON *object = cJSON_CreateObject();
    json_add_number(object, "entry", match->index, true);
    json_add_word(object, "time", time_text_milliseconds(match->time_ms, when), true);
    json_add_word(object, "command", command == NULL ? "" : command->name, true);
    json_add_number(object, "database", match->deletion.database, command != NULL);
    json_add_word(object, "inside", match->deletion.is_in_script ? "a script" : "", true);
    char *line = json_take_line(object);
    (void)puts(line);
    cJSON_free(line);
}

static void print_match(const struct search *search, const struct match *match)
{
    char when[TIME_TEXT_BYTES];
    const struct deletion *deletion = &match->deletion;
    if (search->json) {
        print_json(match);
        return;
    }
    (void)printf("%s  entry %" PRIu64 "  %s", time_text_milliseconds(match->time_ms, when), match->index,
                 deletion->command == NULL ? "the last write that names the key" : deletion->command->name);
    if (deletion->command != NULL && deletion->command->reach != DELETES_ALL &&
        deletion->command->reach != DELETES_DATABASES) {
        (void)printf(" in database %u", deletion->database);
    }
    (void)puts(deletion->is_in_script ? ", inside a script" : "");
}

static void search_log(struct search *search, struct archive_log *log)
{
    struct match last[SHOWN_MAX];
    size_t count = 0;
    for (struct archive_entry entry; archive_log_next(log, &entry);) {
        if (entry.time_ms == 0) {
            continue;
        }
        const struct match match = {entry.index, entry.time_ms,
                                    deletions_find(&search->query, entry.bytes, entry.size)};
        search->from_ms =
            search->from_ms == 0 || entry.time_ms < search->from_ms ? entry.time_ms : search->from_ms;
        search->to_ms = entry.time_ms > search->to_ms ? entry.time_ms : search->to_ms;
        if (match.deletion.command != NULL) {
            last[count++ % SHOWN_MAX] = match;
        } else if (match.deletion.names_key && entry.index > search->last_use.index) {
            search->last_use = match;
        }
    }
    for (size_t i = count; i > 0 && search->shown_count < SHOWN_MAX; i--) {
        const struct match *match = &last[(i - 1) % SHOWN_MAX];
        progress_end(&search->progress);
        if (search->shown_count++ == 0) {
            search->newest_index = match->index;
            if (search->last_use.index > match->index) {
                print_match(search, &search->last_use);
            }
        }
        print_match(search, match);
        (void)fflush(stdout);
    }
}

static void search_file(struct search *search, const struct archive_directory *files, uint32_t at)
{
    const struct archive_log_name *name = &files->logs[at];
    struct archive_log log = {0};
    struct storage_error error = {{0}};
    const uint64_t before = at > 0                     ? name[-1].last
                            : files->backups_count > 0 ? files->backups[0].summary.applied_index
                                                       : name->first;
    if (archive_log_read(&log, name, &error) == STORAGE_OK) {
        search_log(search, &log);
    } else {
        progress_end(&search->progress);
        (void)fprintf(stderr, "kvcli: %s\n", error.text);
        search->is_incomplete = true;
    }
    archive_log_deinit(&log);
    if (name->first > before + 1 && search->shown_count < SHOWN_MAX) {
        progress_end(&search->progress);
        (void)fprintf(stderr, "kvcli: the entries from %" PRIu64 " to %" PRIu64 " are missing\n", before + 1,
                      name->first - 1);
        search->is_incomplete = true;
    }
}

/* What has happened later is not listed. */
static void print_reach(const struct search *search)
{
    char to[TIME_TEXT_BYTES];
    FILE *out = search->json ? stderr : stdout;
    if (search->to_ms != 0) {
        (void)fprintf(out, "The archive's last write is from %s. ", time_text_seconds(search->to_ms, to));
    }
    (void)fputs(search->is_running ? "The archive is running, so later deletions may not be listed yet.\n"
                                   : "No archive runs here, so later deletions are not listed.\n",
                out);
}

static bool is_running(const char *directory)
{
    const int file = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool is_locked = file >= 0 && flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    storage_close_file(file);
    return is_locked;
}

static void print_end(const struct search *search, const char *directory)
{
    char from[TIME_TEXT_BYTES], to[TIME_TEXT_BYTES];
    if (search->shown_count == 0 && search->last_use.index != 0) {
        print_match(search, &search->last_use);
    }
    print_reach(search);
    if (search->json) {
        return;
    }
    if (search->query.key != NULL && (search->shown_count > 0 || search->last_use.index != 0)) {
        /* Only the reader knows whether the key was there at a flush. */
        (void)printf(
            "A key also goes when it expires, or loses its last element.\n"
            "To restore the moment before an entry: kvd restore %s --before ENTRY --data DIRECTORY\n",
            directory);
    } else if (search->shown_count > 0) {
        (void)printf("To restore the moment before the first one listed: kvd restore %s --before %" PRIu64
                     " --data DIRECTORY\n",
                     directory, search->newest_index);
    } else if (search->is_incomplete) {
        (void)puts("A part of the log could not be searched. The rest has no deletion.");
    } else if (search->to_ms == 0) {
        (void)puts("The archive has no writes yet.");
    } else {
        (void)printf("No deletion from %s to %s.\n", time_text_seconds(search->from_ms, from),
                     time_text_seconds(search->to_ms, to));
    }
}

int archive_find_run(const struct options *options, int cancel_fd)
{
    const char *directory = options->arguments[0], *name = options->arguments[1];
    const struct argument key = {(const uint8_t *)name, name == NULL ? 0 : strlen(name)};
    struct search search = {
        .query = {options->database_given ? (int)options->database : -1, name == NULL ? NULL : &key},
        .json = options->output == OUTPUT_JSON,
        .is_running = is_running(directory)};
    const struct deadline settled = deadline_in(search.is_running ? ARCHIVE_FLUSH_MS * 3 / 2 : 0, cancel_fd);
    if (deadline_wait(&settled, -1, 0) == DEADLINE_CANCELLED) {
        return EXIT_CODE_INTERRUPTED;
    }
    struct archive_directory files;
    struct storage_error error = {{0}};
    int exit_code = EXIT_CODE_OK;
    if (archive_directory_list(&files, directory, NULL, &error) != STORAGE_OK) {
        (void)fprintf(stderr, "kvcli: %s\n", error.text);
        exit_code = EXIT_CODE_SERVER_ERROR;
    } else if (files.logs_count == 0 && files.backups_count == 0) {
        (void)fprintf(stderr, "kvcli: %s holds no archive\n", directory);
        exit_code = EXIT_CODE_SERVER_ERROR;
    }
    progress_begin(&search.progress, stderr, search.json);
    const uint64_t quiet_until_ms = deadline_clock_ms() + 1000;
    for (uint32_t at = files.logs_count;
         exit_code == EXIT_CODE_OK && search.shown_count < SHOWN_MAX && at-- > 0;) {
        const struct deadline at_once = deadline_in(0, cancel_fd);
        search_file(&search, &files, at);
        if (deadline_clock_ms() >= quiet_until_ms) {
            progress_show(&search.progress, deadline_clock_ms(), "searching", "searched %u of %u log files",
                          files.logs_count - at, files.logs_count);
        }
        exit_code =
            deadline_wait(&at_once, -1, 0) == DEADLINE_CANCELLED ? EXIT_CODE_INTERRUPTED : EXIT_CODE_OK;
    }
    progress_end(&search.progress);
    if (exit_code == EXIT_CODE_OK) {
        print_end(&search, directory);
    }
    (void)fflush(stdout);
    archive_directory_tell_of_earlier(&files, stderr);
    archive_directory_deinit(&files);
    return exit_code == EXIT_CODE_OK && search.is_incomplete ? EXIT_CODE_SERVER_ERROR : exit_code;
}
