/* test_storage_text_files.c: small files that are read and replaced as a whole. */
#include "storage_file.h"

#include "temp_directory.h"
#include "unit_test.h"

#include <stdlib.h>
#include <unistd.h>

TEST(test_a_link_stays_and_its_file_is_replaced)
{
    char *folder = temp_directory_create(), text[4];
    char *file = temp_directory_join(folder, "file"), *link = temp_directory_join(folder, "link");
    struct storage_error error;
    assert_int_equal(storage_read_text(file, text, sizeof text, &error), STORAGE_OK);
    assert_string_equal(text, "");
    assert_int_equal(storage_replace_text(file, "old", &error), STORAGE_OK);
    assert_int_equal(symlink(file, link), 0);
    assert_int_equal(storage_replace_text(link, "newer", &error), STORAGE_OK);
    assert_int_equal(storage_read_text(file, text, sizeof text, &error), STORAGE_OK);
    assert_string_equal(text, "new");
    assert_int_not_equal(storage_read_text(folder, text, sizeof text, &error), STORAGE_OK);
    free(file);
    free(link);
    temp_directory_remove(folder);
}
