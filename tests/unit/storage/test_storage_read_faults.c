/* test_storage_read_faults.c: the calls that open, examine, list, lock and read files stand here in place of
 * the C library's. The k-th one fails, for every k. That is never damage, and costs no file.
 */
#include "data_directory.h"
#include "storage_file.h"
#include "storage_journal_testing.h"
#include "unit_test.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { ENTRIES = 30, CALLS_MAX = 1000 };

static struct {
    int error; /* 0: no call fails */
    int calls_left;
    bool lasts;         /* all later calls fail too */
    const char *failed; /* the first call that has */
    bool has_failed_read;
} faults;

static bool fails(const char *call)
{
    if (faults.error == 0 || faults.calls_left-- > 0 || (faults.failed != NULL && !faults.lasts)) {
        return false;
    }
    faults.failed = faults.failed != NULL ? faults.failed : call;
    faults.has_failed_read = faults.has_failed_read || strcmp(call, "pread") == 0;
    errno = faults.error;
    return true;
}

static void arm(int error, int k, bool lasts)
{
    faults = (__typeof__(faults)){.error = error, .calls_left = k, .lasts = lasts};
}

static bool disarm(void)
{
    faults.error = 0;
    return faults.failed != NULL;
}

int open(const char *path, int flags, ...)
{
    return fails("open") ? -1 : (int)syscall(SYS_openat, AT_FDCWD, path, flags, 0600);
}

ssize_t pread(int descriptor, void *bytes, size_t size, off_t offset)
{
    return fails("pread") ? -1 : syscall(SYS_pread64, descriptor, bytes, size, offset);
}

int stat(const char *path, struct stat *information)
{
    return fails("stat") ? -1 : fstatat(AT_FDCWD, path, information, 0);
}

int fstat(int descriptor, struct stat *information)
{
    return fails("fstat") ? -1 : fstatat(descriptor, "", information, AT_EMPTY_PATH);
}

int access(const char *path, int mode)
{
    return fails("access") ? -1 : faccessat(AT_FDCWD, path, mode, 0);
}

int fcntl(int descriptor, int command, ...)
{
    va_list arguments;
    va_start(arguments, command);
    void *argument = va_arg(arguments, void *);
    va_end(arguments);
    return fails("fcntl") ? -1 : (int)syscall(SYS_fcntl, descriptor, command, argument);
}

DIR *opendir(const char *path)
{
    return fails("opendir") ? NULL : fdopendir(openat(AT_FDCWD, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

struct dirent *readdir(DIR *listing)
{
    const union {
        void *symbol;
        struct dirent *(*call)(DIR *listing);
    } real = {dlsym(RTLD_NEXT, "readdir")};
    return fails("readdir") || real.call == NULL ? NULL : real.call(listing);
}

/* ---- a node's files ---- */

struct node {
    struct data_directory *directory;
    struct log_store *log;
    struct map *map;
};

static enum storage_status start(const char *path, struct node *node, struct storage_error *error)
{
    *node = (struct node){0};
    enum storage_status status = data_directory_open(path, &node->directory, error);
    if (status == STORAGE_OK) {
        const struct log_store_options options = {.directory = data_directory_log_path(node->directory),
                                                  .map_bytes = TESTING_MAP_BYTES,
                                                  .reserve_bytes = TESTING_RESERVE_BYTES,
                                                  .journal_bytes = TESTING_JOURNAL_BYTES};
        status = log_store_open(&options, &node->log, error);
    }
    if (status == STORAGE_OK) {
        const struct map_options options = {.directory = data_directory_map_path(node->directory, 1),
                                            .map_bytes = TESTING_MAP_BYTES,
                                            .buffer_bytes_max = 1 << 20};
        status = map_open(&options, &node->map, error);
    }
    return status;
}

static void stop(struct node *node)
{
    map_close(node->map);
    log_store_close(node->log);
    data_directory_close(node->directory);
}

static void put_and_store(struct map *map, const char *text)
{
    struct storage_error error = {{0}};
    testing_put_text(map, "k", text, 0);
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    map_checkpoint_finish(map, checkpoint);
}

/* The log has kept files. */
static void start_and_fill(const char *path, struct node *node)
{
    struct storage_error error = {{0}};
    assert_ok(start(path, node, &error), error);
    for (uint64_t index = 1; index <= ENTRIES; index++) {
        append(node->log, index, 1);
        assert_ok(log_store_move_journal(node->log, &(struct log_write){0}, &error), error);
    }
    assert_true(node->log->kept.count > 1);
    put_and_store(node->map, "v");
}

static void assert_no_damage(enum storage_status status, int reason, const struct storage_error *error)
{
    if (status != STORAGE_OK && status != STORAGE_FAILED && status != STORAGE_FULL &&
        (status != STORAGE_UNREADABLE || reason != EIO || !faults.has_failed_read)) {
        fail_msg("%s has failed with %d, and the status is %d: %s", faults.failed, reason, (int)status,
                 error->text);
    }
}

/* ---- the cases ---- */

TEST_IN_DIRECTORY(a_start_that_meets_a_failed_call_finds_no_damage_and_loses_nothing)
{
    struct storage_error error = {{0}};
    struct node node;
    int unreadable_count = 0;
    start_and_fill(*state, &node);
    stop(&node);
    for (int round = 0; round < 2; round++) {
        const int reason = round == 0 ? EIO : ENOMEM;
        bool has_failed = true;
        for (int k = 0; has_failed; k++) {
            assert_true(k < CALLS_MAX);
            arm(reason, k, round == 1);
            const enum storage_status status = start(*state, &node, &error);
            has_failed = disarm();
            assert_no_damage(status, reason, &error);
            unreadable_count += status == STORAGE_UNREADABLE ? 1 : 0;
            stop(&node);
        }
        assert_ok(start(*state, &node, &error), error);
        assert_int_equal(read_all(node.log, 1, ENTRIES).count, ENTRIES);
        testing_assert_text(node.map, "k", "v");
        stop(&node);
    }
    assert_true(unreadable_count >= 4); /* the heads of both data.mdb, and kept files */
}

TEST_IN_DIRECTORY(a_first_start_that_meets_a_failed_call_leaves_no_damage)
{
    struct storage_error error = {{0}};
    struct node node;
    bool has_failed = true;
    for (int k = 0; has_failed; k++) {
        char name[16];
        (void)snprintf(name, sizeof name, "%d", k);
        char *path = temp_directory_join(*state, name);
        assert_true(k < CALLS_MAX);
        arm(ENOMEM, k, false);
        const enum storage_status status = start(path, &node, &error);
        has_failed = disarm();
        assert_no_damage(status, ENOMEM, &error);
        stop(&node);
        assert_ok(start(path, &node, &error), error);
        stop(&node);
        free(path);
    }
}

/* An empty data.mdb would be begun anew if the map and the journal were overlooked. */
TEST_IN_DIRECTORY(a_failed_call_does_not_hide_that_a_log_was_lost)
{
    struct storage_error error = {{0}};
    struct node node;
    char *file = temp_directory_join(*state, "log/data.mdb");
    start_and_fill(*state, &node);
    stop(&node);
    assert_int_equal(truncate(file, 0), 0);
    bool has_failed = true;
    for (int k = 0; has_failed; k++) {
        assert_true(k < CALLS_MAX);
        arm(ENOMEM, k, false);
        const enum storage_status status = start(*state, &node, &error);
        has_failed = disarm();
        assert_true(status == STORAGE_CORRUPT || (has_failed && status == STORAGE_FAILED));
        stop(&node);
    }
    free(file);
}

TEST_IN_DIRECTORY(a_failed_read_of_a_kept_file_is_unreadable_only_for_a_bad_block)
{
    struct storage_error error = {{0}};
    struct node node;
    start_and_fill(*state, &node);
    for (int round = 0; round < 2; round++) {
        const int reason = round == 0 ? EIO : EMFILE;
        bool has_failed = true;
        for (int k = 0; has_failed; k++) {
            assert_true(k < CALLS_MAX);
            arm(reason, k, false);
            const enum storage_status status =
                log_store_read(node.log, 1, ENTRIES, SIZE_MAX, see, &(struct seen){.first = 1}, &error);
            has_failed = disarm();
            assert_true(has_failed || k > 2);
            assert_int_equal(status, !has_failed                               ? STORAGE_OK
                                     : reason == EIO && faults.has_failed_read ? STORAGE_UNREADABLE
                                                                               : STORAGE_FAILED);
        }
    }
    append(node.log, ENTRIES + 1, 1);
    stop(&node);
}

TEST_IN_DIRECTORY(writes_go_on_while_files_cannot_be_read_or_examined)
{
    struct storage_error error = {{0}};
    struct node node;
    start_and_fill(*state, &node);
    arm(EIO, 0, true);
    assert_ok(log_store_write(node.log, &(struct log_write){.commit_hint = ENTRIES}, &error), error);
    put_and_store(node.map, "w");
    assert_true(disarm());
    assert_null(map_error(node.map));
    testing_assert_text(node.map, "k", "w");
    stop(&node);
}

TEST_IN_DIRECTORY(a_failed_call_does_not_hide_a_map_or_a_fence)
{
    struct storage_error error = {{0}};
    struct node node;
    bool found = false;
    start_and_fill(*state, &node);
    assert_ok(data_directory_fence(node.directory, &error), error);
    for (int k = 0; k < 2; k++) {
        arm(EIO, k, false);
        assert_int_equal(data_directory_find_map(node.directory, &found, &error), STORAGE_FAILED);
        assert_true(disarm());
    }
    arm(EIO, 0, false);
    assert_int_equal(data_directory_find_fence(node.directory, &found, &error), STORAGE_FAILED);
    assert_true(disarm());
    stop(&node);
}
