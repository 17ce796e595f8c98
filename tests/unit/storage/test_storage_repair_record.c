/* test_storage_repair_record.c: the file REPAIRS, and the files that a node has given up. */
#include "repair_record.h"
#include "storage_file.h"
#include "storage_testing.h"

#include <unistd.h>

enum { NOW_S = 1800000000, DAY_S = 24 * 60 * 60 };

static void the_fourth_repair_of_a_day_is_refused_also_after_a_restart(void **state)
{
    struct repair_record record;
    struct storage_error error = {{0}};

    for (uint64_t i = 0; i <= REPAIRS_PER_DAY_MAX; i++) {
        assert_ok(repair_record_read(*state, &record, &error), error);
        assert_int_equal(repair_record_count_recent(&record, NOW_S + i), i);
        assert_int_equal(repair_record_begin(*state, &record, NOW_S + i, &error),
                         i < REPAIRS_PER_DAY_MAX ? STORAGE_OK : STORAGE_CORRUPT);
    }
    assert_ok(repair_record_begin(*state, &record, NOW_S + DAY_S, &error), error);
}

static void an_altered_record_is_refused(void **state)
{
    struct repair_record record = {.bad_map = 1};
    struct storage_error error = {{0}};
    char text[256];

    assert_int_equal(chdir(*state), 0);
    assert_ok(repair_record_store(".", &record, &error), error);
    assert_ok(storage_read_text("./" REPAIR_RECORD_FILE, text, sizeof text, &error), error);
    text[0] ^= 1;
    assert_ok(storage_replace_text("./" REPAIR_RECORD_FILE, text, &error), error);
    assert_int_equal(repair_record_read(".", &record, &error), STORAGE_CORRUPT);
}

static void old_files_are_kept_also_if_their_move_is_repeated(void **state)
{
    struct storage_error error = {{0}};

    assert_int_equal(chdir(*state), 0);
    assert_ok(storage_create_directory("log", &error), error);
    assert_ok(storage_create_directory("map-1", &error), error);
    assert_ok(storage_replace_text("log/data.mdb", "old", &error), error);
    for (int i = 0; i < 2; i++) {
        struct repair_record record = {.logs_given_up = 1, .set_id = 3, .begun_s = {7}};

        assert_ok(repair_record_move_files(".", &record, &error), error);
        assert_true(repair_record_has_other_id(&record, 3) && repair_record_has_old_files("."));
        assert_int_equal(access(REPAIR_OLD_FILES "/1-7/log/data.mdb", F_OK), 0);
        assert_true(access("log/data.mdb", F_OK) != 0 && access("map-1", F_OK) != 0);
    }
    assert_ok(repair_record_remove_old_files(".", &error), error);
    assert_false(repair_record_has_old_files("."));
    assert_int_equal(access("log", F_OK), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        testing_in_directory(the_fourth_repair_of_a_day_is_refused_also_after_a_restart),
        testing_in_directory(an_altered_record_is_refused),
        testing_in_directory(old_files_are_kept_also_if_their_move_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
