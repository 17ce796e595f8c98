/* repair_record.c: see repair_record.h. The file has the numbers of the struct, and their checksum, as
 * text. */
#include "repair_record.h"

#include "allocate.h"
#include "data_directory_internal.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    NUMBERS_COUNT = sizeof(struct repair_record) / sizeof(uint64_t),
    RECORD_TEXT_BYTES = 256,
    DAY_S = 24 * 60 * 60
};

enum storage_status repair_record_read(const char *directory, struct repair_record *record,
                                       struct storage_error *error)
{
    char text[RECORD_TEXT_BYTES], *at = text;
    char *path = allocate_format("%s/" REPAIR_RECORD_FILE, directory);
    uint64_t numbers[NUMBERS_COUNT + 1];
    enum storage_status status = storage_read_text(path, text, sizeof text, error);

    for (size_t i = 0; i <= NUMBERS_COUNT; i++) {
        numbers[i] = strtoull(at, &at, 10);
    }
    memcpy(record, numbers, sizeof *record);
    if (status == STORAGE_OK && access(path, F_OK) == 0 &&
        numbers[NUMBERS_COUNT] != storage_hash_chain(0, numbers, sizeof *record)) {
        status = storage_fail(error, STORAGE_CORRUPT, "%s is damaged. " STORAGE_DAMAGED_ADVICE, path);
    }
    free(path);
    return status;
}

enum storage_status repair_record_store(const char *directory, const struct repair_record *record,
                                        struct storage_error *error)
{
    char text[RECORD_TEXT_BYTES];
    char *path = allocate_format("%s/" REPAIR_RECORD_FILE, directory);
    uint64_t numbers[NUMBERS_COUNT + 1];

    memcpy(numbers, record, sizeof *record);
    numbers[NUMBERS_COUNT] = storage_hash_chain(0, numbers, sizeof *record);
    for (size_t i = 0, size = 0; i <= NUMBERS_COUNT; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%" PRIu64 "\n", numbers[i]);
    }
    const enum storage_status status = storage_replace_text(path, text, error);
    free(path);
    return status;
}

uint64_t repair_record_count_recent(const struct repair_record *record, uint64_t now_s)
{
    uint64_t count = 0;

    for (size_t i = 0; i < REPAIRS_PER_DAY_MAX; i++) {
        count += record->begun_s[i] != 0 && record->begun_s[i] + DAY_S > now_s &&
                 now_s + DAY_S > record->begun_s[i];
    }
    return count;
}

enum storage_status repair_record_begin(const char *directory, struct repair_record *record, uint64_t now_s,
                                        struct storage_error *error)
{
    record->is_put_off = repair_record_count_recent(record, now_s) == REPAIRS_PER_DAY_MAX;
    if (record->is_put_off) {
        (void)!repair_record_store(directory, record, error); /* the node stops in any case */
        return storage_fail(
            error, STORAGE_CORRUPT,
            "%s is damaged again, after %d repairs in 24 hours: its disk is failing. " STORAGE_DAMAGED_ADVICE,
            directory, REPAIRS_PER_DAY_MAX);
    }
    memmove(record->begun_s + 1, record->begun_s, sizeof record->begun_s - sizeof record->begun_s[0]);
    record->begun_s[0] = now_s;
    return repair_record_store(directory, record, error);
}

/* ---- old files ---- */

/* A start that follows a crash has made an empty `log`, which stays. */
static enum storage_status move_old_folder(void *target, const char *path, const char *name,
                                           struct storage_error *error)
{
    char *moved = allocate_format("%s/%s", (const char *)target, name);
    const bool moves = (strcmp(name, "log") == 0 || data_directory_parse_map_name(name, &(uint64_t){0})) &&
                       access(moved, F_OK) != 0;
    const enum storage_status status =
        moves && rename(path, moved) != 0 ? storage_fail_errno(error, path, "move it away") : STORAGE_OK;

    free(moved);
    return status;
}

enum storage_status repair_record_move_files(const char *directory, struct repair_record *record,
                                             struct storage_error *error)
{
    if (record->logs_moved == record->logs_given_up || record->is_put_off) {
        return STORAGE_OK;
    }
    char *target = allocate_format("%s/" REPAIR_OLD_FILES "/%" PRIu64 "-%" PRIu64, directory,
                                   record->logs_given_up, record->begun_s[0]);
    char *log = allocate_format("%s/log", directory);
    enum storage_status status = storage_create_directory(target, error);

    status =
        status != STORAGE_OK ? status : storage_visit_directory(directory, move_old_folder, target, error);
    status = status != STORAGE_OK ? status : storage_sync_directory(target, error);
    status = status != STORAGE_OK ? status : storage_create_directory(log, error);
    status = status != STORAGE_OK ? status : storage_sync_directory(directory, error);
    free(log);
    free(target);
    record->logs_moved = record->logs_given_up;
    record->bad_map = 0;
    return status != STORAGE_OK ? status : repair_record_store(directory, record, error);
}

bool repair_record_has_old_files(const char *directory)
{
    char *path = allocate_format("%s/" REPAIR_OLD_FILES, directory);
    const bool is_there = access(path, F_OK) == 0;

    free(path);
    return is_there;
}

/* `context`: how many levels of folders it has inside. */
static enum storage_status remove_folders(void *context, const char *path, const char *name,
                                          struct storage_error *error)
{
    int levels = *(int *)context - 1;
    struct stat information;

    (void)name;
    if (lstat(path, &information) != 0 || !S_ISDIR(information.st_mode)) {
        return STORAGE_OK;
    }
    const enum storage_status status =
        levels < 0 ? STORAGE_OK : storage_visit_directory(path, remove_folders, &levels, error);
    return status != STORAGE_OK ? status : storage_remove_directory(path, error);
}

enum storage_status repair_record_remove_old_files(const char *directory, struct storage_error *error)
{
    char *path = allocate_format("%s/" REPAIR_OLD_FILES, directory);
    const enum storage_status status = remove_folders(&(int){2}, path, REPAIR_OLD_FILES, error);

    free(path);
    return status;
}
