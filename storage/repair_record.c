/* repair_record.c: see repair_record.h. The file has one number in each line:
 *
 *   the first nine fields | their checksum
 *   | since version 2: 2 | two more fields | checksum of all before
 *   | since version 3: 3 | one more field | checksum of all before
 *
 * A later version adds its number, fields and checksum at the end. A reader takes the parts that it knows, so
 * the file can be read after a downgrade. */
#include "repair_record.h"

#include "allocate.h"
#include "data_directory_internal.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    VERSION = 3,
    FIELDS_COUNT = sizeof(struct repair_record) / sizeof(uint64_t),
    NUMBERS_COUNT = FIELDS_COUNT + 2 * VERSION - 1,
    RECORD_TEXT_BYTES = 512,
    DAY_S = 24 * 60 * 60
};

/* How many fields each version has in all. */
static const size_t FIELDS_OF[VERSION + 1] = {
    [1] = offsetof(struct repair_record, damaged_map) / sizeof(uint64_t),
    [2] = offsetof(struct repair_record, is_outdated) / sizeof(uint64_t),
    [3] = FIELDS_COUNT,
};

static uint64_t checksum(const uint64_t *numbers, size_t count)
{
    return storage_hash_chain(0, numbers, count * sizeof *numbers);
}

static uint64_t read_or(char **text, uint64_t own)
{
    return *text != NULL ? strtoull(*text, text, 10) : own;
}

/* Lists the numbers of the file. With a `text`, they and the record's fields come from there. Without one,
 * they come from the record. False: the text is damaged. */
static bool list_numbers(char *text, struct repair_record *record, uint64_t numbers[NUMBERS_COUNT])
{
    uint64_t fields[FIELDS_COUNT];
    bool is_sound = true, is_over = false;

    memcpy(fields, record, sizeof fields);
    for (size_t version = 1, count = 0; version <= VERSION && !is_over; version++, count++) {
        if (version > 1) {
            numbers[count++] = read_or(&text, version);
        }
        for (size_t i = FIELDS_OF[version - 1]; i < FIELDS_OF[version]; i++) {
            numbers[count++] = fields[i] = read_or(&text, fields[i]);
        }
        numbers[count] = checksum(numbers, count);
        is_sound &= read_or(&text, numbers[count]) == numbers[count];
        is_over = text != NULL && text[strspn(text, " \r\n")] == '\0';
    }
    memcpy(record, fields, sizeof fields);
    return is_sound;
}

enum storage_status repair_record_read(const char *directory, struct repair_record *record,
                                       struct storage_error *error)
{
    char text[RECORD_TEXT_BYTES];
    char *path = allocate_format("%s/" REPAIR_RECORD_FILE, directory);
    bool is_there = false;
    enum storage_status status = storage_find(path, &is_there, error);

    *record = (struct repair_record){0};
    status = status != STORAGE_OK || !is_there ? status : storage_read_text(path, text, sizeof text, error);
    if (status == STORAGE_OK && is_there && !list_numbers(text, record, (uint64_t[NUMBERS_COUNT]){0})) {
        status = storage_fail(error, STORAGE_CORRUPT, "%s is damaged. " STORAGE_DAMAGED_ADVICE, path);
    }
    if (record->is_put_off) {
        record->logs_given_up = record->logs_moved;
        record->is_put_off = 0;
    }
    free(path);
    return status;
}

enum storage_status repair_record_store(const char *directory, const struct repair_record *record,
                                        struct storage_error *error)
{
    char text[RECORD_TEXT_BYTES];
    char *path = allocate_format("%s/" REPAIR_RECORD_FILE, directory);
    struct repair_record copy = *record;
    uint64_t numbers[NUMBERS_COUNT];

    (void)list_numbers(NULL, &copy, numbers);
    for (size_t i = 0, size = 0; i < NUMBERS_COUNT; i++) {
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

bool repair_record_allows_repair(const struct repair_record *record, uint64_t now_s)
{
    return repair_record_count_recent(record, now_s) < REPAIRS_PER_DAY_MAX;
}

void repair_record_count(struct repair_record *record, uint64_t now_s)
{
    memmove(record->begun_s + 1, record->begun_s, sizeof record->begun_s - sizeof record->begun_s[0]);
    record->begun_s[0] = now_s;
}

/* ---- old files ---- */

/* A start that follows a crash has made an empty `log`, which stays. */
static enum storage_status move_old_folder(void *target, const char *path, const char *name,
                                           struct storage_error *error)
{
    char *moved = allocate_format("%s/%s", (const char *)target, name);
    bool is_moved = strcmp(name, "log") != 0 && !data_directory_parse_map_name(name, &(uint64_t){0});
    enum storage_status status = is_moved ? STORAGE_OK : storage_find(moved, &is_moved, error);

    if (status == STORAGE_OK && !is_moved && rename(path, moved) != 0) {
        status = storage_fail_errno(error, path, "move it away");
    }
    free(moved);
    return status;
}

enum storage_status repair_record_move_files(const char *directory, struct repair_record *record,
                                             struct storage_error *error)
{
    if (record->logs_moved == record->logs_given_up) {
        return STORAGE_OK;
    }
    char *target = allocate_format("%s/" REPAIR_OLD_FILES "/%" PRIu64 "-%" PRIu64, directory,
                                   record->logs_given_up, record->begun_s[0]);
    char *log = allocate_format("%s/log", directory);
    char *stand_in = allocate_format("%s/" REPAIR_STAND_IN, directory);
    enum storage_status status = storage_create_directory(target, error);

    status =
        status != STORAGE_OK ? status : storage_visit_directory(directory, move_old_folder, target, error);
    status = status != STORAGE_OK ? status : storage_sync_directory(target, error);
    if (status == STORAGE_OK && rename(stand_in, log) != 0 && errno != ENOENT) {
        status = storage_fail_errno(error, stand_in, "make it the log");
    }
    status = status != STORAGE_OK ? status : storage_create_directory(log, error);
    status = status != STORAGE_OK ? status : storage_sync_directory(directory, error);
    free(stand_in);
    free(log);
    free(target);
    record->logs_moved = record->logs_given_up;
    record->bad_map = record->damaged_map = record->forgetful_log = 0;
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
