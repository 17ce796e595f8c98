/* offline_restore.c: `kvd restore`: makes a backup, or a moment of an archive (archive_restore.h), the data
 * of a new cluster of one node, and ends.
 *
 * The new cluster has an id of its own, and the node a new disk id, so that no member of the old cluster
 * takes it for one of its own. Where it is reached its settings say when it is started. Interrupted, it is
 * begun again.
 *
 * The exit code: START for a directory that is not empty or in use, or a file that is no backup; CORRUPT for
 * a backup that is damaged; DISK for one that cannot be read or written.
 */
#include "offline.h"

#include "archive_restore.h"
#include "backup_restore.h"
#include "config.h"
#include "number_parse.h"
#include "startup.h"
#include "time_text.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct restore_progress {
    FILE *to;
    bool is_terminal;
    int64_t shown; /* percent, or MiB of a pipe; -1: nothing yet */
};

static void show_progress(void *context, uint64_t bytes, uint64_t bytes_total)
{
    struct restore_progress *progress = context;
    const int64_t done =
        bytes_total == 0 ? (int64_t)(bytes >> 20) : (int64_t)((double)bytes / (double)bytes_total * 100);

    if (!progress->is_terminal || done == progress->shown) {
        return;
    }
    progress->shown = done;
    if (bytes_total == 0) {
        (void)fprintf(progress->to, "\r%" PRId64 " MiB read", done);
    } else {
        (void)fprintf(progress->to, "\r%3" PRId64 "%% of %" PRIu64 " MiB read%s", done, bytes_total >> 20,
                      done == 100 ? "; sorting the indexes and writing " : "");
    }
    (void)fflush(progress->to);
}

static enum replica_exit exit_code(enum storage_status status)
{
    switch (status) {
    case STORAGE_OK:
        return REPLICA_EXIT_OK;
    case STORAGE_CORRUPT:
        return REPLICA_EXIT_CORRUPT;
    case STORAGE_FULL:
    case STORAGE_UNREADABLE:
    case STORAGE_FAILED:
        return REPLICA_EXIT_DISK;
    case STORAGE_LOCKED:
    case STORAGE_OUTDATED:
    case STORAGE_INCOMPATIBLE:
        break;
    }
    return REPLICA_EXIT_START;
}

static void make_identity(const struct config *config, struct log_identity *identity)
{
    const bool is_named = config->set_id != 0 || config->may_form; /* by the settings */

    *identity =
        (struct log_identity){.node_id = is_named ? config->id : 1, .formation = LOG_FORMATION_FORMED};
    while (identity->disk_id == 0) {
        startup_random(&identity->disk_id, sizeof identity->disk_id);
    }
    while (identity->cluster_id[0] == 0) {
        startup_random(identity->cluster_id, sizeof identity->cluster_id);
    }
    identity->members_count = 1;
    identity->members[0] = (struct log_member){.node_id = identity->node_id, .disk_id = identity->disk_id};
}

static void say_restored(const char *source, const struct archive_restore *archive,
                         const struct log_identity *identity, const struct backup_summary *summary)
{
    char when[TIME_TEXT_BYTES];

    (void)printf("restored  %s\n"
                 "into      %s\n",
                 source, archive->config->data);
    if (archive->backup != NULL) {
        (void)printf("backup    %s, and %" PRIu64 " entries after it\n", archive->backup->path,
                     summary->applied_index - archive->backup->summary.applied_index);
    }
    (void)printf("made      %s by node %" PRIu64 " of cluster %016" PRIx64 "%016" PRIx64 "\n"
                 "position  entry %" PRIu64 " of term %" PRIu64 "\n",
                 time_text_seconds(summary->head.created_ms, when), summary->head.node_id,
                 summary->head.cluster_id[0], summary->head.cluster_id[1], summary->applied_index,
                 summary->applied_term);
    if (archive->backup != NULL) {
        (void)printf("moment    %s\n", time_text_milliseconds(archive->time_ms, when));
    }
    (void)printf("keys      %" PRIu64 ", digest %016" PRIx64 "\n"
                 "now       node %" PRIu64 ", the only member of the new cluster %016" PRIx64 "%016" PRIx64
                 "\n",
                 summary->key_count, summary->digest, identity->node_id, identity->cluster_id[0],
                 identity->cluster_id[1]);
    if (summary->has_had_feeds) {
        (void)puts("feeds     later changes are taken back, and not every reader can tell: start them over");
    }
}

static bool has_lost_backup(const struct archive_restore *archive)
{
    return archive->backup != NULL && archive->backup->is_extra && !archive->has_begun &&
           access(archive->backup->path, F_OK) != 0;
}

/* `archive->backup` is NULL if the source is a backup itself. */
static enum replica_exit restore(const char *source, struct archive_restore *archive)
{
    const struct config *config = archive->config;
    struct restore_progress progress = {.to = stderr, .is_terminal = isatty(STDERR_FILENO) == 1, .shown = -1};
    struct log_identity identity;
    struct backup_summary summary;
    struct storage_error error = {{0}};

    make_identity(config, &identity);
    const struct backup_restore restore = {
        .file = archive->backup != NULL ? archive->backup->path : source,
        .data = config->data,
        .identity = &identity,
        .membership = (const uint8_t *)"", /* the member that formed it, as the identity says */
        .membership_size = 0,
        .log_map_bytes = (size_t)config->log_map_bytes,
        .map_bytes = (size_t)config->data_map_bytes,
        .compression = (enum compression)config->compression,
        .progress = show_progress,
        .progress_context = &progress,
        .go_on = archive->backup != NULL ? archive_restore_go_on : NULL,
        .go_on_context = archive,
    };
    enum storage_status status = backup_restore(&restore, &summary, &error);

    if (progress.shown >= 0) {
        (void)fputc('\n', stderr);
    }
    if (status == STORAGE_OK) {
        say_restored(backup_input_name(source), archive, &identity, &summary);
        return exit_code(status);
    }
    archive->has_lost_backup = has_lost_backup(archive);
    if (!archive->has_lost_backup) { /* the replay names its files itself */
        (void)fprintf(stderr, "kvd: %s is not restored: %s\n",
                      archive->has_begun ? source : backup_input_name(restore.file), error.text);
    }
    return exit_code(status);
}

/* False: a running archive has removed the chosen backup before it was opened, and nothing is restored. */
static bool try_restore_directory(struct archive_restore archive, enum replica_exit *code)
{
    struct storage_error error = {{0}};
    const enum storage_status status = archive_restore_plan(&archive, &error);

    if (status != STORAGE_OK) {
        (void)fprintf(stderr, "kvd: %s is not restored: %s\n", archive.directory, error.text);
    }
    *code = status == STORAGE_OK ? restore(archive.directory, &archive) : exit_code(status);
    archive_restore_deinit(&archive);
    return !archive.has_lost_backup;
}

static enum replica_exit restore_source(const char *source, struct archive_restore *archive)
{
    struct stat information;
    enum replica_exit code;
    const bool has_moment = archive->until_ms != UINT64_MAX || archive->before_index != UINT64_MAX;
    const bool is_there = !backup_path_is_standard(source) && stat(source, &information) == 0;

    if (is_there ? !S_ISDIR(information.st_mode) : !has_moment || backup_path_is_standard(source)) {
        if (has_moment) {
            (void)fputs("kvd: restore: --until and --before are for the directory of an archive\n", stderr);
            return REPLICA_EXIT_USAGE;
        }
        return restore(source, archive);
    }
    archive->directory = source;
    while (!try_restore_directory(*archive, &code)) {
        (void)fputs(
            "note: an extra backup has just been removed, so the restore begins with an earlier one\n",
            stderr);
    }
    return code;
}

static bool take_moment(int *arguments_count, char **arguments, struct archive_restore *archive)
{
    const char *until = offline_take_option("--until", arguments_count, arguments);
    const char *before = offline_take_option("--before", arguments_count, arguments);
    const char *problem = NULL;
    int64_t index = 0;

    archive->until_ms = archive->before_index = UINT64_MAX;
    if (until != NULL && before != NULL) {
        problem = "--until and --before each name the moment: use one of them";
    } else if (until != NULL && !time_text_read(until, &archive->until_ms)) {
        problem = "--until needs a time such as 2026-12-28T17:42:38Z or '2026-12-28 18:42 +01:00', Unix "
                  "seconds, or the "
                  "output of date. Give an offset for another zone than this machine's, and for the hour "
                  "that summer time repeats";
    } else if (before != NULL &&
               (!number_parse_int64((const uint8_t *)before, strlen(before), &index) || index < 1)) {
        problem = "--before needs the number of an entry, as kvcli archive --find shows it";
    } else if (before != NULL) {
        archive->before_index = (uint64_t)index;
    }
    if (problem != NULL) {
        (void)fprintf(stderr, "kvd: restore: %s\n", problem);
    }
    return problem == NULL;
}

int offline_restore(int arguments_count, char **arguments, char *const *environment)
{
    static const char help[] =
        "kvd restore FILE --data DIRECTORY [settings]\n"
        "kvd restore BACKUPS [--until TIME] --data DIRECTORY [settings]\n"
        "kvd restore ARCHIVE [--until TIME | --before ENTRY] --data DIRECTORY [settings]\n\n"
        "Makes a backup, or a moment of an archive, the data of a new cluster of one node: in a directory\n"
        "that is empty or not there, of the node that --id names. Start it with the same settings\n"
        "afterwards, and let others join it. The file - is standard input. From a directory of BACKUPS, it\n"
        "takes the newest, or the last one before that time.\n\n"
        "With a password and no cluster secret, announce each node that joins: kvcli add ID HOST:PORT\n";
    struct config config;
    struct archive_restore archive = {.config = &config};
    int code;
    if (!take_moment(&arguments_count, arguments, &archive)) {
        return REPLICA_EXIT_USAGE;
    }
    const char *source = offline_take_file(&arguments_count, arguments);
    if (!offline_read_settings(&config, arguments_count, arguments, environment, help, &code)) {
        return code;
    }
    if (source == NULL) {
        (void)fputs("kvd: restore: which backup? kvd restore FILE --data DIRECTORY --id NUMBER\n", stderr);
        code = REPLICA_EXIT_USAGE;
    } else {
        code = (int)restore_source(source, &archive);
        if (fflush(stdout) != 0 && code == REPLICA_EXIT_OK) {
            code = REPLICA_EXIT_START;
        }
    }
    config_deinit(&config);
    return code;
}
