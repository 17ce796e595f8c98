/* test_storage_archive.c: the log files of an archive, and their names. */
#include "archive_log.h"
#include "temp_directory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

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

static void test_a_file_has_these_bytes_and_gives_its_entries_back(void **state)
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
static void test_large_and_small_files_follow_each_other(void **state)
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

static void test_any_change_of_bytes_length_or_name_is_noticed(void **state)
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

static void test_the_log_is_followed_up_to_a_gap(void **state)
{
    struct archive_log_name logs[] = {{NULL, 3, 4}, {NULL, 5, 9}, {NULL, 8, 12}, {NULL, 14, 20}};
    const struct archive_directory files = {.logs = logs, .logs_count = 4};
    static const unsigned cases[][4] = {
        {1, 1, 0, 0}, {2, 12, 0, 3}, {6, 12, 1, 3}, {12, 12, 3, 3}, {13, 20, 3, 4}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint32_t begin, end;
        assert_int_equal(archive_directory_follow(&files, cases[i][0], &begin, &end), cases[i][1]);
        assert_int_equal(begin, cases[i][2]);
        assert_int_equal(end, cases[i][3]);
    }
}

static int set_up(void **state)
{
    *state = temp_directory_create();
    return 0;
}

static int tear_down(void **state)
{
    temp_directory_remove(*state);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_file_has_these_bytes_and_gives_its_entries_back, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_any_change_of_bytes_length_or_name_is_noticed, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_large_and_small_files_follow_each_other, set_up, tear_down),
        cmocka_unit_test(test_the_log_is_followed_up_to_a_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
