/* test_storage_archive.c: the log files and backups of an archive, and their names. */
#include "archive_log.h"
#include "backup_choice.h"
#include "backup_testing.h"
#include "unit_test.h"

#include <sys/stat.h>
#include <unistd.h>

/* If this cannot be read any more, neither can existing archives. */
static const uint8_t FORM_1[] = {
    0x6b, 0x76, 0x64, 0x6c, 0x6f, 0x67, 0x73, 0x0a, 0x01, 0x00, 0x00, 0x00, 0x5b, 0x00, 0x00, 0x00, 0x0b,
    0x29, 0x84, 0x2e, 0x2d, 0x18, 0x36, 0xc3, 0x05, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x06, 0x00,
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x07, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x02, 0x00, 0x00,
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
    0x00, 0x00, 0x00, 0x00, 0x01, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x03, 0x00, 0x00, 0x00, 0x00,
    0x00, 0x00, 0x00, 0xaa, 0x43, 0xbf, 0xbd, 0xa2, 0x01, 0x00, 0x00, 0xcd, 0xab, 0x00, 0x00, 0x00, 0x00,
    0x00, 0x00, 0x02, 0x01, 0x00, 0x00, 0x03, 0x00, 0x00, 0x00, 0x61, 0x62, 0x63,
};

static void write_bytes(const char *path, const uint8_t *bytes, size_t size)
{
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

static enum storage_status try_read(const struct archive_log_name *name, const uint8_t *bytes, size_t size)
{
    struct archive_log log = {0};
    struct storage_error error = {{0}};
    write_bytes(name->path, bytes, size);
    const enum storage_status status = archive_log_read(&log, name, &error);
    assert_true(status == STORAGE_OK || strstr(error.text, name->path) != NULL);
    archive_log_deinit(&log);
    return status;
}

TEST_IN_DIRECTORY(test_a_file_has_these_bytes_and_gives_its_entries_back)
{
    const struct archive_entry entries[] = {{.index = 7, .term = 2, .type = 1},
                                            {.index = 8,
                                             .term = 3,
                                             .time_ms = 1798479758250,
                                             .has_digest = true,
                                             .digest = 0xabcd,
                                             .type = 2,
                                             .size = 3,
                                             .bytes = (const uint8_t *)"abc"}};
    struct archive_log log = {.cluster_id = {5, 6}};
    struct archive_directory files;
    struct archive_entry entry;
    struct storage_error error;
    archive_log_add(&log, &entries[0]);
    archive_log_add(&log, &entries[1]);
    assert_int_equal(archive_log_write(&log, *state, &error), STORAGE_OK);
    assert_int_equal(archive_log_write(&log, *state, &error), STORAGE_FAILED); /* files never change */
    archive_log_deinit(&log);

    assert_int_equal(archive_directory_list(&files, *state, NULL, &error), STORAGE_OK);
    assert_int_equal(files.logs_count, 1);
    assert_non_null(strstr(files.logs[0].path, "/log-000000000007-000000000008.kvdlog"));
    assert_int_equal(archive_log_read(&log, &files.logs[0], &error), STORAGE_OK);
    assert_int_equal(log.size, sizeof FORM_1);
    assert_memory_equal(log.bytes, FORM_1, sizeof FORM_1);
    assert_true(archive_log_next(&log, &entry) && entry.index == 7 && !entry.has_digest && entry.size == 0);
    assert_true(archive_log_next(&log, &entry) && entry.index == 8 && entry.term == 3 && entry.type == 2);
    assert_true(entry.time_ms == entries[1].time_ms && entry.has_digest && entry.digest == 0xabcd);
    assert_memory_equal(entry.bytes, "abc", 3);
    assert_false(archive_log_next(&log, &entry));
    archive_log_deinit(&log);
    archive_directory_deinit(&files);
}

/* Whole megabytes bypass the page cache, and the rest does not. */
TEST_IN_DIRECTORY(test_large_and_small_files_follow_each_other)
{
    static const uint64_t counts[] = {700, 600, 1, 300};
    static uint8_t value[5001];
    struct archive_log log = {0};
    struct archive_directory files;
    struct archive_entry entry;
    struct storage_error error;
    uint64_t index = 1;
    for (size_t i = 0; i < 4; i++) {
        for (const uint64_t end = index + counts[i]; index < end; index++) {
            memset(value, (uint8_t)index, sizeof value);
            entry = (struct archive_entry){.index = index, .size = sizeof value, .bytes = value};
            archive_log_add(&log, &entry);
        }
        assert_int_equal(archive_log_write(&log, *state, &error), STORAGE_OK);
        archive_log_clear(&log);
        assert_true((log.capacity == 0) == (counts[i] == 1));
    }
    archive_log_deinit(&log);

    assert_int_equal(archive_directory_list(&files, *state, NULL, &error), STORAGE_OK);
    assert_int_equal(files.logs_count, 4);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(archive_log_read(&log, &files.logs[i], &error), STORAGE_OK);
        assert_int_equal(log.last - log.first + 1, counts[i]);
        while (archive_log_next(&log, &entry)) {
            memset(value, (uint8_t)entry.index, sizeof value);
            assert_memory_equal(entry.bytes, value, sizeof value);
        }
        archive_log_deinit(&log);
    }
    archive_directory_deinit(&files);
}

TEST_IN_DIRECTORY(test_any_change_of_bytes_length_or_name_is_noticed)
{
    struct archive_log_name name = {archive_log_path(*state, 7, 8), 7, 8};
    uint8_t bytes[sizeof FORM_1 + 1] = {0};
    memcpy(bytes, FORM_1, sizeof FORM_1);
    assert_int_equal(try_read(&name, bytes, sizeof FORM_1), STORAGE_OK);
    assert_int_equal(try_read(&name, bytes, sizeof bytes), STORAGE_CORRUPT);
    for (size_t i = 0; i < sizeof FORM_1; i++) {
        assert_int_equal(try_read(&name, bytes, i), STORAGE_CORRUPT);
        bytes[i] ^= 1;
        assert_int_equal(try_read(&name, bytes, sizeof FORM_1), STORAGE_CORRUPT);
        bytes[i] ^= 1;
    }
    name.last = 9;
    assert_int_equal(try_read(&name, bytes, sizeof FORM_1), STORAGE_CORRUPT);
    free(name.path);
}

TEST(test_the_log_is_followed_up_to_a_gap)
{
    struct archive_log_name logs[] = {{NULL, 3, 4}, {NULL, 5, 9}, {NULL, 8, 12}, {NULL, 14, 20}};
    const struct archive_directory files = {.logs = logs, .logs_count = 4};
    static const unsigned cases[][4] = {
        {1, 1, 0, 0}, {2, 12, 0, 3}, {6, 12, 1, 3}, {12, 12, 3, 3}, {13, 20, 3, 4}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint32_t begin, end;
        assert_int_equal(archive_directory_follow(&files, cases[i][0], &begin, &end), cases[i][1]);
        assert_int_equal(begin, cases[i][2]);
        assert_int_equal(end, cases[i][3]);
    }
}

TEST_IN_DIRECTORY(test_a_log_file_that_is_missing_or_of_another_cluster_is_refused)
{
    const struct archive_log_name name = {archive_log_path(*state, 7, 8), 7, 8};
    struct archive_log log = {0};
    struct storage_error error = {{0}};
    assert_int_equal(archive_log_read_of(&log, &name, (uint64_t[]){5, 6}, &error), STORAGE_FAILED);
    archive_log_deinit(&log);
    write_bytes(name.path, FORM_1, sizeof FORM_1);
    assert_int_equal(archive_log_read_of(&log, &name, (uint64_t[]){5, 6}, &error), STORAGE_OK);
    archive_log_deinit(&log);
    assert_int_equal(archive_log_read_of(&log, &name, (uint64_t[]){5, 7}, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "is of another cluster"));
    archive_log_deinit(&log);
    free(name.path);
}

/* ---- backups. These tests work in their directory ---- */

/* Of cluster `cluster`, one entry later than the backup before. */
static void write_backup(const char *path, uint64_t cluster, uint64_t created_ms)
{
    const struct backup_head head = {.cluster_id = {cluster}, .node_id = 1, .created_ms = created_ms};
    struct map *map = testing_open_map("map", TESTING_MAP_BYTES);
    struct storage_error error = {{0}};
    testing_put_text(map, path, "value", 0);
    testing_checkpoint(map);
    assert_ok(testing_write_backup(map, &head, path, &error), error);
    map_close(map);
}

static void touch(const char *path)
{
    write_bytes(path, FORM_1, 0);
}

TEST_IN_DIRECTORY(test_backups_are_listed_by_position_and_a_damaged_one_is_named)
{
    struct archive_directory files;
    struct storage_error error = {{0}};
    char warning[512] = "", *first = archive_backup_path(".", 9999);
    FILE *warnings = fmemopen(warning, sizeof warning, "w");
    assert_int_equal(chdir(*state), 0);
    write_backup(first, 5, 9000);
    write_backup("backup-19700101T000002Z.kvd", 5, 2000); /* the clocks were set back */
    touch("backup-19700101T000003Z.kvd");
    assert_int_equal(archive_directory_list(&files, ".", warnings, &error), STORAGE_OK);
    assert_int_equal(fclose(warnings), 0);
    assert_non_null(strstr(warning, "000003Z.kvd is left out"));
    assert_int_equal(files.left_out, STORAGE_CORRUPT);
    assert_int_equal(files.backups_count, 2);
    assert_string_equal(files.backups[0].path, "./backup-19700101T000009Z.kvd");
    assert_int_equal(files.backups[0].asked_ms, 9000);
    assert_int_equal(files.backups[1].summary.applied_index, 2);
    assert_int_equal(archive_directory_check_cluster(&files, &error), STORAGE_OK);
    archive_directory_deinit(&files);
    free(first);
}

TEST_IN_DIRECTORY(test_loose_backups_are_listed_by_position_and_two_clusters_are_noticed)
{
    struct archive_directory files;
    struct storage_error error = {{0}};
    assert_int_equal(chdir(*state), 0);
    write_backup("a.kvd", 5, 9000);
    write_backup("b.kvd", 6, 2000);
    assert_int_equal(archive_directory_list_backups(&files, ".", NULL, &error), STORAGE_OK);
    assert_int_equal(files.left_out, STORAGE_OK);
    assert_int_equal(files.backups_count, 2);
    assert_int_equal(files.backups[0].asked_ms, 9000);
    assert_int_equal(archive_directory_check_cluster(&files, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "./a.kvd and ./b.kvd are of different clusters"));
    archive_directory_deinit(&files);
}

TEST_IN_DIRECTORY(test_the_check_of_a_backup_finds_a_missing_end_and_can_be_cancelled)
{
    struct storage_error error = {{0}};
    struct stat information;
    atomic_bool is_cancelled = true;
    assert_int_equal(chdir(*state), 0);
    write_backup("a.kvd", 5, 9000);
    assert_int_equal(backup_file_check("a.kvd", &is_cancelled, &error), STORAGE_FAILED);
    atomic_store(&is_cancelled, false);
    assert_int_equal(backup_file_check("a.kvd", &is_cancelled, &error), STORAGE_OK);
    assert_int_equal(stat("a.kvd", &information), 0);
    assert_int_equal(truncate("a.kvd", information.st_size - 1), 0);
    assert_int_equal(backup_file_check("a.kvd", &is_cancelled, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "a.kvd is not sound"));
}

static enum storage_status verify_from_pipe(const uint8_t *bytes, size_t size, struct storage_error *error)
{
    struct backup_summary summary;
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], bytes, size), size);
    assert_int_equal(dup2(ends[0], STDIN_FILENO), STDIN_FILENO);
    close(ends[0]);
    close(ends[1]);
    return backup_file_verify("-", NULL, NULL, &summary, error);
}

TEST_IN_DIRECTORY(test_standard_input_must_hold_exactly_one_backup)
{
    struct storage_error error = {{0}};
    uint8_t bytes[4096] = {0}; /* any pipe takes so much */
    assert_int_equal(chdir(*state), 0);
    write_backup("a.kvd", 5, 9000);
    FILE *file = fopen("a.kvd", "rb");
    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof bytes - 1, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(verify_from_pipe(bytes, size, &error), STORAGE_OK);
    assert_int_equal(verify_from_pipe(bytes, size + 1, &error), STORAGE_CORRUPT);
    assert_int_equal(verify_from_pipe(bytes, size / 2, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "standard input: this backup is cut short"));
    assert_int_equal(verify_from_pipe(FORM_1, sizeof FORM_1, &error), STORAGE_INCOMPATIBLE);
    assert_non_null(strstr(error.text, "it is a log file of an archive"));
}

static struct archive_backup backup_at(uint64_t index, uint64_t ms)
{
    return (struct archive_backup){.asked_ms = ms,
                                   .summary = {.head.created_ms = ms, .applied_index = index}};
}

TEST(test_a_backup_is_too_old_only_if_both_clocks_say_so)
{
    struct archive_backup backups[] = {backup_at(1, 100), backup_at(2, 200), backup_at(3, 300)};
    const struct archive_directory files = {.backups = backups, .backups_count = 3};
    assert_int_equal(archive_directory_count_too_old(&files, 100), 1);
    assert_int_equal(archive_directory_count_too_old(&files, 101), 0); /* moment 199 needs the first */
    backups[2].asked_ms = 400;
    assert_int_equal(archive_directory_count_too_old(&files, 101), 0);
    backups[2].summary.head.created_ms = 400;
    assert_int_equal(archive_directory_count_too_old(&files, 101), 1);
    backups[2].asked_ms = 300;
    assert_int_equal(archive_directory_count_too_old(&files, 101), 0);
}

TEST(test_one_leap_of_both_clocks_makes_no_backup_too_old)
{
    struct archive_backup backups[] = {backup_at(1, 100), backup_at(2, 200), backup_at(3, 9000),
                                       backup_at(4, 9100)};
    struct archive_directory files = {.backups = backups, .backups_count = 3};
    assert_int_equal(archive_directory_count_too_old(&files, 500), 0);
    files.backups_count = 4;
    assert_int_equal(archive_directory_count_too_old(&files, 500), 1);
    backups[3] = backup_at(4, 400); /* the clocks were put right */
    assert_int_equal(archive_directory_count_too_old(&files, 500), 0);
}

TEST(test_extra_backups_make_no_backup_too_old)
{
    struct archive_backup backups[] = {backup_at(1, 100),  backup_at(2, 200),  backup_at(3, 250),
                                       backup_at(4, 9000), backup_at(5, 9001), backup_at(6, 9100)};
    struct archive_directory files = {
        .backups = backups, .backups_count = 5, .extras_ms = (uint64_t[]){250, 9001}, .extras_count = 2};
    archive_directory_mark_extras(&files, &files);
    assert_ptr_equal(archive_directory_last_regular(&files, NULL), &backups[3]);
    assert_int_equal(archive_directory_count_too_old(&files, 500), 0); /* the leap is still in doubt */
    files.backups_count = 6;
    assert_int_equal(archive_directory_count_too_old(&files, 500), 1);
    files = (struct archive_directory){.backups = &backups[2], .backups_count = 1};
    assert_int_equal(archive_directory_count_too_old(&files, 500), 0);
}

TEST(test_a_backup_can_be_spared_only_if_the_log_and_the_dates_lead_past_it)
{
    struct archive_backup backups[] = {backup_at(10, 100), backup_at(20, 200), backup_at(30, 300)};
    const struct archive_directory files = {.backups = backups, .backups_count = 3};
    assert_true(archive_directory_can_spare(&files, &backups[1], &backups[0], 30));
    assert_false(archive_directory_can_spare(&files, &backups[1], &backups[0], 29));
    assert_false(archive_directory_can_spare(&files, &backups[2], &backups[1], 99));
    backups[0].summary.log_time_ms = 201;
    assert_false(archive_directory_can_spare(&files, &backups[1], &backups[0], 30));
    backups[0] = backup_at(10, 100);
    backups[0].asked_ms = 201;
    assert_false(archive_directory_can_spare(&files, &backups[1], &backups[0], 30));
}

TEST(test_a_backup_is_later_than_a_moment_only_if_both_clocks_say_so)
{
    struct archive_backup backups[] = {backup_at(1, 100), backup_at(2, 200), backup_at(3, 300)};
    const struct archive_directory files = {.backups = backups, .backups_count = 3};
    assert_int_equal(backup_choice_find_later(&files, backups, 199), 2);
    assert_int_equal(backup_choice_find_later(&files, backups, 200), 3);
    backups[1].summary.log_time_ms = 150;
    assert_int_equal(backup_choice_find_later(&files, backups, 199), 3);
    backups[2].asked_ms = 150;
    assert_int_equal(backup_choice_find_later(&files, backups, 199), UINT64_MAX);
}

TEST_IN_DIRECTORY(test_archives_that_are_set_aside_in_one_second_stay_apart)
{
    struct archive_directory files;
    struct storage_error error = {{0}};
    char note[256] = "";
    FILE *notes = fmemopen(note, sizeof note, "w");
    assert_int_equal(chdir(*state), 0);
    touch("log-1-2.kvdlog");
    touch("notes.txt");
    assert_int_equal(archive_directory_set_aside(".", 1000, &error), STORAGE_OK);
    touch(ARCHIVE_BUCKET_MARK);
    assert_int_equal(archive_directory_set_aside(".", 1000, &error), STORAGE_OK);
    assert_int_equal(access("until-19700101T000001Z/log-1-2.kvdlog", F_OK), 0);
    assert_int_equal(access("until-19700101T000002Z/" ARCHIVE_BUCKET_MARK, F_OK), 0);
    assert_int_equal(access("notes.txt", F_OK), 0);
    assert_int_equal(archive_directory_list(&files, ".", NULL, &error), STORAGE_OK);
    assert_int_equal(files.logs_count, 0);
    archive_directory_tell_of_earlier(&files, notes);
    assert_int_equal(fclose(notes), 0);
    assert_non_null(strstr(note, "./until-19700101T000002Z\n"));
    archive_directory_deinit(&files);
}

TEST_IN_DIRECTORY(test_what_a_killed_writer_has_left_is_refused_until_it_is_cleaned)
{
    struct archive_directory files;
    struct storage_error error = {{0}};
    assert_int_equal(chdir(*state), 0);
    assert_int_equal(mkdir("until-19700101T000001Z.part", 0700), 0);
    touch("log-1-2.kvdlog");
    touch("log-3-4.kvdlog.part");
    touch("notes.part");
    assert_int_equal(archive_directory_list(&files, ".", NULL, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "files were being moved"));
    archive_directory_deinit(&files);
    assert_int_equal(archive_directory_clean(".", &error), STORAGE_OK);
    assert_int_equal(access("until-19700101T000001Z/log-1-2.kvdlog", F_OK), 0);
    assert_int_equal(access("log-3-4.kvdlog.part", F_OK), -1);
    assert_int_equal(access("notes.part", F_OK), 0);
    assert_int_equal(archive_directory_list(&files, ".", NULL, &error), STORAGE_OK);
    archive_directory_deinit(&files);
}
