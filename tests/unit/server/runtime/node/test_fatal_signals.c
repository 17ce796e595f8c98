/* test_fatal_signals.c: what a process says before a signal ends it, and which ones do not. */
#include "fatal_signals.h"

#include "lmdb_environment.h"
#include "replica.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* Runs `end` in a child that explains itself; what it says is in `said`. How it ended, as of waitpid(). */
static int end_of(void (*end)(const char *path), const char *path, char said[static 1000])
{
    int files[2], status = 0;

    assert_int_equal(pipe(files), 0);
    pid_t child = fork();

    assert_true(child >= 0);
    if (child == 0) {
        const struct rlimit no_core = {0, 0};

        (void)signal(SIGBUS, SIG_DFL); /* not cmocka's, nor a sanitizer's */
        (void)signal(SIGSEGV, SIG_DFL);
        (void)signal(SIGABRT, SIG_DFL);
        (void)signal(SIGFPE, SIG_DFL);
        (void)signal(SIGILL, SIG_DFL);
        (void)signal(SIGSYS, SIG_DFL);
        (void)setrlimit(RLIMIT_CORE, &no_core);
        (void)dup2(files[1], STDERR_FILENO);
        fatal_signals_explain();
        end(path);
        _exit(0);
    }
    (void)close(files[1]);
    size_t size = 0;

    for (ssize_t got; (got = read(files[0], said + size, 999 - size)) > 0;) {
        size += (size_t)got;
    }
    said[size] = '\0';
    (void)close(files[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    return status;
}

static void read_what_is_cut_off(const char *path)
{
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (file < 0 || ftruncate(file, 8192) != 0) {
        _exit(99);
    }
    const volatile char *bytes = mmap(NULL, 8192, PROT_READ, MAP_SHARED, file, 0);

    if (bytes == MAP_FAILED || bytes[5000] != 0 || ftruncate(file, 0) != 0) {
        _exit(98);
    }
    _exit(bytes[5000]);
}

static void read_what_was_never_there(const char *path)
{
    (void)path;
    const volatile char *bytes = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    _exit(bytes[100]);
}

static void be_sent_one(const char *path)
{
    (void)path;
    (void)raise(SIGSEGV);
}

static void expect_end_of_cut_file(const char *name, enum replica_exit code, const char *words)
{
    char said[1000];
    char *directory = temp_directory_create();
    char *path = temp_directory_join(directory, name);
    int status = end_of(read_what_is_cut_off, path, said);

    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), code);
    assert_non_null(strstr(said, words));
    assert_int_equal(strstr(said, "kvd salvage") != NULL, code == REPLICA_EXIT_CORRUPT);
    free(path);
    temp_directory_remove(directory);
}

TEST(a_mapped_file_that_was_cut_short_is_damage)
{
    expect_end_of_cut_file("data.mdb", REPLICA_EXIT_CORRUPT, "mapped into memory cannot be read (SIGBUS)");
}

TEST(a_failed_page_of_the_lock_file_is_no_damage)
{
    expect_end_of_cut_file("lock.mdb", REPLICA_EXIT_DISK, "/lock.mdb");
}

/* The main table is said to begin on a page of the file's header. */
static void read_a_table_with_a_wrong_root(const char *directory)
{
    enum { ROOT_OFFSET = 128 };
    const struct lmdb_environment_options options = {.directory = directory, .map_bytes = 1 << 20};
    const uint64_t root = 1;
    struct storage_error error;
    MDB_env *environment = NULL;
    MDB_txn *reading = NULL;
    MDB_dbi table = 0;
    MDB_val key = {1, &table}, value;
    int file = -1;

    if (lmdb_environment_open(&options, &environment, &error) != STORAGE_OK ||
        mdb_env_get_fd(environment, &file) != 0 || pwrite(file, &root, sizeof root, ROOT_OFFSET) < 0 ||
        mdb_txn_begin(environment, NULL, MDB_RDONLY, &reading) != 0 ||
        mdb_dbi_open(reading, NULL, 0, &table) != 0) {
        _exit(99);
    }
    (void)mdb_get(reading, table, &key, &value);
}

TEST(an_assertion_of_lmdb_is_damage)
{
    char said[1000];
    char *directory = temp_directory_create();

    int status = end_of(read_a_table_with_a_wrong_root, directory, said);

    assert_non_null(strstr(said, "LMDB stumbled over its own pages"));
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), REPLICA_EXIT_CORRUPT);
    temp_directory_remove(directory);
}

TEST(a_fault_ends_the_process_by_its_signal_with_a_word_before)
{
    for (int i = 0; i < 2; i++) {
        char said[1000];
        int status = end_of(i == 0 ? read_what_was_never_there : be_sent_one, NULL, said);

        assert_true(WIFSIGNALED(status));
        assert_int_equal(WTERMSIG(status), SIGSEGV);
        assert_non_null(strstr(said, "memory that is not there was used (SIGSEGV)"));
        assert_null(strstr(said, "file")); /* nothing points to the data */
        assert_string_equal(strchr(said, '\n'), "\n");
    }
}

static int sent;

static void be_sent_it(const char *path)
{
    (void)path;
    (void)raise(sent);
}

/* All that end a process by default, but for SIGHUP and SIGPIPE, which a node ignores. */
TEST(no_signal_ends_a_process_without_a_word)
{
    for (sent = 1; sent <= SIGRTMAX; sent++) {
        static const int others[] = {SIGKILL, SIGHUP, SIGPIPE, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU};
        bool is_other = sent > SIGSYS && sent < SIGRTMIN; /* the C library's own */
        char said[1000];

        for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
            is_other |= sent == others[i];
        }
        if (is_other) {
            continue;
        }
        int status = end_of(be_sent_it, NULL, said);

        if (WIFSIGNALED(status)) {
            assert_int_equal(WTERMSIG(status), sent);
            assert_ptr_equal(strstr(said, "kvd: "), said);
            assert_string_equal(strchr(said, '\n'), "\n");
        } else {
            assert_int_equal(WEXITSTATUS(status), 0);
        }
    }
}

static void write_beyond_the_limit(const char *path)
{
    const struct rlimit limit = {100, 100};
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    bool is_refused = file >= 0 && setrlimit(RLIMIT_FSIZE, &limit) == 0 && pwrite(file, "x", 1, 100) < 0;

    _exit(is_refused && errno == EFBIG ? 42 : 43);
}

TEST(a_write_beyond_the_file_size_limit_fails_as_on_a_full_disk)
{
    char said[1000];
    char *directory = temp_directory_create();
    char *path = temp_directory_join(directory, "file");

    int status = end_of(write_beyond_the_limit, path, said);

    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 42);
    free(path);
    temp_directory_remove(directory);
}

static void leave_it_to_another(int number)
{
    _exit(number == SIGBUS ? 50 : 51);
}

static void be_looked_after(const char *path)
{
    (void)signal(SIGBUS, leave_it_to_another);
    (void)signal(SIGSEGV, leave_it_to_another);
    fatal_signals_explain();
    read_what_is_cut_off(path);
}

TEST(who_looks_after_it_already_keeps_it)
{
    char said[1000];
    char *directory = temp_directory_create();
    char *path = temp_directory_join(directory, "file");

    int status = end_of(be_looked_after, path, said);

    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 50);
    assert_string_equal(said, "");
    free(path);
    temp_directory_remove(directory);
}
