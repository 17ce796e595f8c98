/* test_storage_log_journal_room.c: the log's journal on a disk that is full, or nearly. */
#include "log_journal.h"
#include "storage_journal_testing.h"
#include "unit_test.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

/* In the place of the C library's: the disk has no room for files whose path has this in it, or none for
 * anything. */
static const char *without_room = "nowhere";
static bool disk_is_full;

/* The next page that says how far LMDB is reaches the disk, which says that it did not, and fails from then
 * on (else LMDB would take it back). */
static bool commit_lies, disk_fails;

ssize_t pwrite(int file, const void *bytes, size_t size, off_t offset)
{
    const bool lies = commit_lies && offset < 2 * 4096 && size < 4096;
    const ssize_t result = disk_fails ? -1 : syscall(SYS_pwrite64, file, bytes, size, offset);
    disk_fails = disk_fails || lies;
    errno = disk_fails ? EIO : errno;
    return disk_fails ? -1 : result;
}

/* A filesystem may give a file what is left, and then say that it was not enough: ext4 does. */
int fallocate(int file, int mode, off_t offset, off_t size)
{
    struct stat information;
    char link[64], path[4096] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length > 0 && strstr(path, without_room) != NULL) {
        assert_int_equal(syscall(SYS_fallocate, file, mode, offset, size / 2), 0);
        errno = ENOSPC;
        return -1;
    }
    assert_int_equal(fstat(file, &information), 0);
    if (disk_is_full && offset + size > information.st_size) {
        errno = ENOSPC;
        return -1;
    }
    return (int)syscall(SYS_fallocate, file, mode, offset, size);
}

int fstatvfs(int file, struct statvfs *information)
{
    (void)file;
    *information = (struct statvfs){.f_frsize = 4096, .f_bavail = disk_is_full ? 0 : 1 << 24};
    return 0;
}

/* Until the next start. What was made before there was no more room goes: others need it. */
TEST_IN_DIRECTORY(without_room_for_the_journal_all_goes_to_the_tables)
{
    static const char *const places[] = {"/journal-1", "/journal-2"};
    for (size_t i = 0; i < 2; i++) {
        char directory[4096];
        (void)snprintf(directory, sizeof directory, "%s/%zu", (const char *)*state, i);
        assert_int_equal(mkdir(directory, 0700), 0);
        without_room = places[i];
        struct log_store *store = open_log(directory);
        for (uint64_t index = 1; index <= 10; index++) {
            append(store, index, 1);
            assert_int_equal(journaled(store), 0);
        }
        log_store_close(store);
        for (size_t j = 0; j < 2; j++) {
            char *path = temp_directory_join(directory, places[j] + 1);
            assert_int_equal(access(path, F_OK), -1);
            free(path);
        }
        without_room = "nowhere";
        store = open_log(directory);
        append(store, 11, 1);
        append(store, 12, 1);
        assert_int_equal(journaled(store), 1); /* the first one says that there is a journal */
        assert_int_equal(read_all(store, 1, 12).count, 12);
        log_store_close(store);
    }
}

/* A full file can stay only if another one takes its place. */
TEST_IN_DIRECTORY(without_room_for_another_file_the_full_one_is_copied)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    for (uint64_t index = 1; index <= 100; index++) {
        without_room = index <= 30 ? "/journal-3" : "nowhere";
        disk_is_full = index > 30 && index <= 60;
        append(store, index, 1);
        if (log_store_wants_move(store)) {
            assert_ok(log_store_move_journal(store, &(struct log_write){0}, &error), error);
        }
        assert_true(index > 60 || store->kept.count == 0);
    }
    assert_true(store->kept.count > 2);
    assert_int_equal(read_all(store, 1, 100).count, 100);
    log_store_close(store);
    store = open_log(*state);
    assert_int_equal(read_all(store, 1, 100).count, 100);
    log_store_close(store);
}

static off_t end_of_tables(const struct log_store *store)
{
    MDB_envinfo information;
    assert_int_equal(mdb_env_info(store->environment, &information), 0);
    return (off_t)(information.me_last_pgno + 1) * 4096;
}

/* The empty journal is not used then, and the tables say so as soon as they can. */
TEST_IN_DIRECTORY(after_a_start_on_a_full_disk_an_older_kvd_can_go_on_too)
{
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "data.mdb");
    struct log_store *store = open_log(*state);
    append(store, 1, 1);
    off_t end = end_of_tables(store);
    log_store_close(store);
    assert_int_equal(truncate(path, end), 0); /* as a copy would be: without what was reserved */
    disk_is_full = true;
    store = open_log(*state);
    disk_is_full = false;
    assert_null(store->journal);
    assert_int_equal(format_of(store), LOG_FORMAT_WITH_JOURNAL);
    append(store, 2, 1);
    assert_int_equal(format_of(store), LOG_FORMAT);
    append(store, 3, 1);
    assert_ok(log_store_settle(store, &error), error);
    assert_int_equal(format_of(store), LOG_FORMAT);
    log_store_close(store);
    store = open_log(*state);
    assert_non_null(store->journal);
    assert_int_equal(read_all(store, 1, 3).count, 3);
    log_store_close(store);
    free(path);
}

/* The tables still name the empty journal after such a start, and an install does not change that. So its
 * files stay. */
TEST_IN_DIRECTORY(an_install_after_a_start_on_a_full_disk_leaves_the_journal)
{
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "data.mdb");
    struct log_store *store = open_log(*state);
    const uint64_t last = 20;
    for (uint64_t index = 1; index <= last; index++) {
        append(store, index, 1);
    }
    assert_ok(log_store_write(store, &(struct log_write){.commit_hint = last}, &error), error);
    const off_t end = end_of_tables(store);
    log_store_close(store);
    assert_int_equal(truncate(path, end), 0);
    disk_is_full = true;
    store = open_log(*state);
    disk_is_full = false;
    assert_null(store->journal);
    const struct log_hard_state hard_state = {.term = 1};
    const struct log_install install = {
        .map_generation = 2, .base = {.term = 1, .index = last + 10}, .hard_state = &hard_state};
    assert_ok(log_store_install(store, &install, &error), error);
    log_store_close(store); /* a crash */
    store = open_log(*state);
    assert_int_equal(testing_log_state(store).base.index, last + 10);
    log_store_close(store);
    free(path);
}

/* Pitfall 17: it may be on the disk, or not. */
TEST_IN_DIRECTORY(pitfall_17_a_move_of_unknown_outcome_loses_nothing)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    while (!log_store_wants_move(store)) {
        append(store, testing_log_state(store).last.index + 1, 1);
    }
    const uint64_t last = testing_log_state(store).last.index;
    commit_lies = true;
    assert_int_equal(log_store_move_journal(store, &(struct log_write){0}, &error), STORAGE_FAILED);
    assert_int_not_equal(store->tables_state.last.index, last);
    commit_lies = disk_fails = false;
    log_store_close(store);
    store = open_log(*state);
    assert_int_equal(read_all(store, 1, last).count, last);
    log_store_close(store);
}

/* Records are written where the disk has given room, also after a copy that left holes. */
TEST_IN_DIRECTORY(all_of_a_file_is_allocated)
{
    char *path = temp_directory_join(*state, "journal-2");
    for (int i = 0; i < 2; i++) {
        struct stat information;
        log_store_close(open_log(*state));
        assert_int_equal(stat(path, &information), 0);
        assert_int_equal(information.st_size, JOURNAL_BLOCK_BYTES + TESTING_JOURNAL_BYTES / 2);
        assert_true(information.st_blocks * 512 >= information.st_size);
        assert_int_equal(truncate(path, 0), 0);
        assert_int_equal(truncate(path, information.st_size), 0);
    }
    free(path);
}

/* What it holds must find its place in LMDB on a full disk: a small reserve makes a small journal. */
TEST_IN_DIRECTORY(the_journal_has_a_quarter_of_the_reserve)
{
    const struct {
        uint64_t reserve_bytes;
        size_t journal_bytes;
    } cases[] = {{4 << 20, 1 << 20}, {1 << 20, 256 << 10}, {64 << 10, 16 << 10}, {32 << 10, 0}, {0, 0}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct storage_error error = {{0}};
        struct log_store *store = NULL;
        const struct log_store_options options = {.directory = *state,
                                                  .map_bytes = TESTING_MAP_BYTES,
                                                  .reserve_bytes = cases[i].reserve_bytes,
                                                  .journal_bytes = 1 << 20};
        assert_ok(log_store_open(&options, &store, &error), error);
        assert_int_equal(store->journal == NULL ? 0 : log_journal_bytes_max(store->journal),
                         cases[i].journal_bytes);
        log_store_close(store);
    }
}
