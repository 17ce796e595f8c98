/* test_storage_repair_record.c: the file REPAIRS, and the files that a node has given up. */
#include "repair_record.h"
#include "storage_file.h"
#include "storage_testing.h"
#include "unit_test.h"

#include <string.h>
#include <unistd.h>

enum { NOW_S = 1800000000, DAY_S = 24 * 60 * 60 };

TEST_IN_DIRECTORY(the_fourth_repair_of_a_day_is_refused_also_after_a_restart)
{
    struct repair_record record;
    struct storage_error error = {{0}};

    for (uint64_t i = 0; i <= REPAIRS_PER_DAY_MAX; i++) {
        assert_ok(repair_record_read(*state, &record, &error), error);
        assert_int_equal(repair_record_count_recent(&record, NOW_S + i), i);
        assert_int_equal(repair_record_allows_repair(&record, NOW_S + i), i < REPAIRS_PER_DAY_MAX);
        if (i < REPAIRS_PER_DAY_MAX) {
            repair_record_count(&record, NOW_S + i);
            assert_ok(repair_record_store(*state, &record, &error), error);
        }
    }
    assert_true(repair_record_allows_repair(&record, NOW_S + DAY_S));
}

static enum storage_status read_text(const char *text, struct repair_record *record)
{
    struct storage_error error = {{0}};

    assert_ok(storage_replace_text("./" REPAIR_RECORD_FILE, text, &error), error);
    return repair_record_read(".", record, &error);
}

static void store_as_text(const char *directory, char text[static 512])
{
    const struct repair_record record = {
        .bad_map = 1, .damaged_map = 2, .forgetful_log = 3, .is_outdated = 1};
    struct storage_error error = {{0}};

    assert_int_equal(chdir(directory), 0);
    assert_ok(repair_record_store(".", &record, &error), error);
    assert_ok(storage_read_text("./" REPAIR_RECORD_FILE, text, 512, &error), error);
}

TEST_IN_DIRECTORY(an_altered_record_is_refused)
{
    struct repair_record record;
    char text[512];

    store_as_text(*state, text);
    for (char *at = text; *at != '\0'; at++) {
        if (*at != '\n') {
            *at ^= 1;
            assert_int_equal(read_text(text, &record), STORAGE_CORRUPT);
            *at ^= 1;
        }
    }
}

static void keep_lines(char *text, int count)
{
    for (int i = 0; i < count; i++) {
        text = strchr(text, '\n') + 1;
    }
    *text = '\0';
}

TEST_IN_DIRECTORY(records_of_an_earlier_and_of_a_later_version_are_read)
{
    struct repair_record record;
    char text[512];

    store_as_text(*state, text);
    memcpy(text + strlen(text), "4\n9\n77\n", sizeof "4\n9\n77\n");
    assert_int_equal(read_text(text, &record), STORAGE_OK);
    assert_true(record.bad_map == 1 && record.forgetful_log == 3 && record.is_outdated == 1);
    keep_lines(text, 14); /* of version 2 */
    assert_int_equal(read_text(text, &record), STORAGE_OK);
    assert_true(record.damaged_map == 2 && record.forgetful_log == 3 && record.is_outdated == 0);
    keep_lines(text, 10); /* of version 1 */
    assert_int_equal(read_text(text, &record), STORAGE_OK);
    assert_true(record.bad_map == 1 && record.damaged_map == 0 && record.forgetful_log == 0);
}

TEST_IN_DIRECTORY(old_files_are_kept_also_if_their_move_is_repeated)
{
    struct storage_error error = {{0}};

    assert_int_equal(chdir(*state), 0);
    assert_ok(storage_create_directory("log", &error), error);
    assert_ok(storage_create_directory("map-1", &error), error);
    assert_ok(storage_replace_text("log/data.mdb", "old", &error), error);
    assert_ok(storage_create_directory(REPAIR_STAND_IN, &error), error);
    assert_ok(storage_replace_text(REPAIR_STAND_IN "/new", "new", &error), error);
    for (int i = 0; i < 2; i++) {
        struct repair_record record = {.logs_given_up = 1, .set_id = 3, .begun_s = {7}};

        assert_ok(repair_record_move_files(".", &record, &error), error);
        assert_true(repair_record_has_other_id(&record, 3) && repair_record_has_old_files("."));
        assert_int_equal(access(REPAIR_OLD_FILES "/1-7/log/data.mdb", F_OK), 0);
        assert_true(access("log/data.mdb", F_OK) != 0 && access("map-1", F_OK) != 0);
        assert_int_equal(access("log/new", F_OK), 0);
    }
    assert_ok(repair_record_remove_old_files(".", &error), error);
    assert_false(repair_record_has_old_files("."));
    assert_int_equal(access("log", F_OK), 0);
}
