/* offline_salvage.c: `kvd salvage`: makes a backup of all that is sound in the files of a stopped node.
 *
 * It copies the sound keys to a new map (salvaged_map.h), applies the log to that (log_salvage.h), and writes
 * the backup from it. The new map and the marks are in the folder FILE.work until then. The node's files are
 * only read.
 */
#include "offline_salvage.h"

#include "allocate.h"
#include "backup_writer.h"
#include "clock.h"
#include "config.h"
#include "salvage_report.h"
#include "scattered_keys.h"
#include "startup.h"
#include "storage_error.h"
#include "storage_file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    EXIT_INCOMPLETE = 1,          /* the backup is written, but something is left out or in doubt */
    MEMORY_STEP_BYTES = 16 << 20, /* for each buffer and each sort */
};

struct salvage {
    const struct config *config;
    const char *file;
    char *work, *map_path, *marks_path;
    struct salvage_source source;
    struct salvage_marks marks;
    struct log_salvage log;
    struct backup_writer *writer;
    struct salvage_report report;
};

/* Removes only what a salvage makes there. */
static void remove_work(const struct salvage *salvage)
{
    struct storage_error ignored;
    (void)!storage_remove_directory(salvage->map_path, &ignored);
    (void)!storage_remove_directory(salvage->marks_path, &ignored);
    (void)rmdir(salvage->work);
}

/* Without a data file it begins empty, as the node did. Its hash seed is a guess, so draws may differ. */
static enum storage_status make_map(struct salvage *salvage, struct storage_error *error)
{
    const struct config *config = salvage->config;
    struct salvaged_copy copy = {.loader = {.directory = salvage->map_path,
                                            .map_bytes = (size_t)config->data_map_bytes,
                                            .compression = (enum compression)config->compression,
                                            .sort_bytes = MEMORY_STEP_BYTES},
                                 .map = {.directory = salvage->map_path,
                                         .map_bytes = (size_t)config->data_map_bytes,
                                         .buffer_bytes_max = MEMORY_STEP_BYTES,
                                         .dirty_bytes_max = MEMORY_STEP_BYTES,
                                         .compression = (enum compression)config->compression,
                                         .checks = PAGE_CHECKS_NEVER},
                                 .marks = &salvage->marks,
                                 .progress = salvage_report_progress,
                                 .context = &salvage->report};
    if (salvage->source.map != NULL) {
        salvage->log.lost_rows = salvaged_map_lost_rows(salvage->source.map);
        return salvaged_map_copy(salvage->source.map, &copy, &salvage->log.map, error);
    }
    if (salvage->source.is_scattered) {
        salvage->log.log = NULL;
        salvage->log.lost_rows =
            1U << MAP_ROW_SCRIPTS | 1U << MAP_ROW_USERS | 1U << MAP_ROW_SETTINGS | 1U << MAP_ROW_FEEDS;
        startup_random(&copy.map.hash_seed, sizeof copy.map.hash_seed);
        return scattered_keys_copy(salvage->source.map_path, COMMAND_RULES_VERSION, &copy, &salvage->log.map,
                                   error);
    }
    copy.map.hash_seed = salvaged_log_get_facts(salvage->source.log)->cluster_id[0];
    salvage->marks.has_damage = true;
    return map_open(&copy.map, &salvage->log.map, error);
}

static enum storage_status write_backup(struct salvage *salvage, struct storage_error *error)
{
    struct backup_head head = {.created_ms = clock_read_ms(CLOCK_REALTIME)};
    struct backup_source *source = NULL;
    uint8_t *bytes = allocate(MAP_CHUNK_BYTES_MAX);
    if (salvage->source.log != NULL) {
        const struct salvaged_log_facts *facts = salvaged_log_get_facts(salvage->source.log);
        head.node_id = facts->node_id;
        memcpy(head.cluster_id, facts->cluster_id, sizeof head.cluster_id);
    }
    enum storage_status status = log_salvage_open_backup(&salvage->log, &head, &source, error);
    for (size_t size = 1; status == STORAGE_OK && size > 0;) {
        status = backup_source_read(source, bytes, &size, error);
        status = status != STORAGE_OK ? status : backup_writer_add(salvage->writer, bytes, size, error);
        offline_show_progress(&salvage->report.progress, "writing the backup, key",
                              map_snapshot_keys_count(backup_source_get_snapshot(source)),
                              map_all_keys(salvage->log.map));
    }
    backup_source_close(source);
    free(bytes);
    return status;
}

static enum storage_status check_marks(const struct salvage *salvage, struct storage_error *error)
{
    *error = salvage->marks.error;
    return salvage->marks.status;
}

/* The backup gets its name only when the list of what it lacks is out. */
static enum storage_status save(struct salvage *salvage, struct storage_error *error)
{
    salvage->log = (struct log_salvage){.log = salvage->source.log,
                                        .marks = &salvage->marks,
                                        .tell_write = salvage_report_write,
                                        .progress = salvage_report_progress,
                                        .context = &salvage->report};
    remove_work(salvage);
    salvage_report_source(&salvage->source);
    enum storage_status status = storage_create_directory(salvage->work, error);
    if (status == STORAGE_OK) {
        status = salvage_marks_init(&salvage->marks, salvage->marks_path,
                                    (size_t)salvage->config->data_map_bytes, error);
    }
    status = status != STORAGE_OK ? status : make_map(salvage, error);
    status = status != STORAGE_OK ? status : log_salvage_run(&salvage->log, error);
    if (status == STORAGE_OK) {
        salvage_report_losses(&salvage->report, &salvage->source, &salvage->log);
        status = check_marks(salvage, error);
    }
    if (status == STORAGE_OK && (fflush(stdout) != 0 || ferror(stdout) != 0)) {
        status = storage_fail(error, STORAGE_FAILED, "the list of what is left out cannot be written");
    }
    status = status != STORAGE_OK ? status : write_backup(salvage, error);
    status = status != STORAGE_OK ? status : backup_writer_finish(salvage->writer, error);
    if (status == STORAGE_OK) {
        salvage_report_end(&salvage->report, &salvage->source, &salvage->log, salvage->file);
        salvage_report_advice(salvage->config->data, salvage->file);
    }
    log_salvage_deinit(&salvage->log);
    salvage_marks_deinit(&salvage->marks);
    remove_work(salvage);
    return status;
}

static int fail(enum storage_status status, bool has_begun, const char *text)
{
    (void)fflush(stdout);
    (void)fprintf(
        stderr, "kvd: salvage: %s. %sNo backup was written, and the node's files were not changed.\n",
        storage_without_advice(text).text,
        status == STORAGE_FULL ? "The backup and a working copy beside it need room for about twice the "
                                 "data: name a file on another disk. "
                               : "");
    if (status == STORAGE_CORRUPT) {
        return REPLICA_EXIT_CORRUPT;
    }
    return status == STORAGE_FULL || (has_begun && status != STORAGE_INCOMPATIBLE) ? REPLICA_EXIT_DISK
                                                                                   : REPLICA_EXIT_START;
}

static int run(const struct config *config, const char *file, const char *from)
{
    struct salvage *salvage = allocate_zeroed(1, sizeof *salvage);
    struct storage_error error = {{0}};
    int lock = -1;
    salvage->config = config;
    salvage->file = file;
    salvage->work = allocate_format("%s.work", file);
    salvage->map_path = allocate_format("%s/salvaged-keys", salvage->work);
    salvage->marks_path = allocate_format("%s/salvaged-marks", salvage->work);
    bool is_there = false;
    enum storage_status status = storage_find(config->data, &is_there, &error);
    if (status == STORAGE_OK && !is_there) {
        status =
            storage_fail(&error, STORAGE_INCOMPATIBLE, "%s is not there; see the setting data", config->data);
    }
    status = status != STORAGE_OK ? status : salvage_source_lock(config->data, &lock, &error);
    status = status != STORAGE_OK ? status : backup_writer_create(file, &salvage->writer, &error);
    status =
        status != STORAGE_OK ? status : salvage_source_choose(config->data, from, &salvage->source, &error);
    const bool has_begun = status == STORAGE_OK;
    status = status != STORAGE_OK ? status : save(salvage, &error);
    const int code = status != STORAGE_OK                           ? fail(status, has_begun, error.text)
                     : salvage_report_is_complete(&salvage->report) ? REPLICA_EXIT_OK
                                                                    : EXIT_INCOMPLETE;
    backup_writer_destroy(salvage->writer);
    salvage_source_close(&salvage->source);
    storage_close_file(lock);
    free(salvage->marks_path);
    free(salvage->map_path);
    free(salvage->work);
    free(salvage);
    return code;
}

int offline_salvage(int arguments_count, char **arguments, char *const *environment)
{
    static const char help[] =
        "kvd salvage FILE [--from FOLDER] [settings]\n\n"
        "Writes a backup of all that is sound in the files of a stopped node, and lists the keys and writes\n"
        "that it leaves out. Give it the settings that the node is started with. It only reads the node's\n"
        "files. --from names a folder of old files, such as damaged/1-1798000000.\n"
        "The exit code is 0 if nothing is left out, and 1 if the backup is written but lacks something.\n";
    struct config config;
    int code;
    const char *from = offline_take_option("--from", &arguments_count, arguments);
    const char *file = offline_take_file(&arguments_count, arguments);
    if (!offline_read_settings(&config, arguments_count, arguments, environment, help, &code)) {
        return code;
    }
    if (file == NULL || strcmp(file, "-") == 0 || (from != NULL && from[0] == '\0')) {
        (void)fputs("kvd: salvage: name the file to write: kvd salvage FILE [--from FOLDER] [settings]\n",
                    stderr);
        code = REPLICA_EXIT_USAGE;
    } else {
        code = run(&config, file, from);
    }
    config_deinit(&config);
    return code;
}
