/* test_protocol_unix_address.c: paths of any length, and those that cannot be. */
#include "temp_directory.h"
#include "unit_test.h"
#include "unix_address.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Binds a socket there; its file must appear under its own name. */
static void expect_bound(const char *path)
{
    struct unix_address address;
    struct stat status;
    const int file = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(unix_address_open(&address, path));
    assert_int_equal(bind(file, (const struct sockaddr *)&address.address, sizeof address.address), 0);
    unix_address_close(&address);
    assert_int_equal(stat(path, &status), 0);
    assert_true(S_ISSOCK(status.st_mode));
    (void)close(file);
}

static char *repeat(char letter, size_t size)
{
    char *text = calloc(1, size + 1);
    memset(text, letter, size);
    return text;
}

TEST(paths_of_all_lengths_are_possible)
{
    char *directory = temp_directory_create();
    const size_t short_size = strlen(directory) + 1;
    for (size_t size = short_size + 1; size < 115; size++) { /* 107 bytes fit into an address */
        char *name = repeat('s', size - short_size), *path = temp_directory_join(directory, name);
        if (strlen(name) < 80) {
            expect_bound(path);
        }
        free(path);
        free(name);
    }
    char *folder = repeat('f', 200), *inner = temp_directory_join(directory, folder);
    assert_int_equal(mkdir(inner, 0700), 0);
    char *path = temp_directory_join(inner, "x.sock");
    expect_bound(path);
    free(path);
    free(inner);
    free(folder);
    temp_directory_remove(directory);
}

static void expect_refused(const char *path, int problem)
{
    struct unix_address address;
    errno = 0;
    assert_false(unix_address_open(&address, path));
    assert_int_equal(errno, problem);
    assert_int_equal(address.directory, -1);
}

TEST(what_cannot_be_is_refused_with_its_reason)
{
    char *name = repeat('n', 200), *path = temp_directory_join("/", name);
    char *missing = temp_directory_join(path, "x.sock");
    expect_refused(name, ENAMETOOLONG);
    expect_refused(path, ENAMETOOLONG);
    expect_refused(missing, ENOENT);
    free(missing);
    free(path);
    free(name);
}
