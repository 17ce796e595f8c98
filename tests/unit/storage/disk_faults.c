/* disk_faults.c: see disk_faults.h. */
#include "disk_faults.h"

#include "allocate.h"
#include "fatal_signals.h"
#include "storage_bytes.h"
#include "storage_file.h"
#include "storage_testing.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PAGE = 4096, HEAD = 16, TRIES_MAX = 10000 };

/* Most of a file is reserved room. */
static off_t pick_used_page(int file, uint8_t page[PAGE], uint64_t *random)
{
    const uint64_t pages = (uint64_t)lseek(file, 0, SEEK_END) / PAGE;
    off_t at = 0;

    for (int i = 0; i < TRIES_MAX && (i == 0 || memcmp(page, page + 1, PAGE - 1) == 0); i++) {
        at = (off_t)testing_random_below(random, pages) * PAGE;
        assert_int_equal(pread(file, page, PAGE, at), PAGE);
    }
    return at;
}

static size_t pick_byte(const uint8_t page[PAGE], uint64_t *random)
{
    const size_t places_end = storage_get_u16(page + 12);
    const uint64_t kind = testing_random_below(random, 6);

    if (kind == 0 || places_end < HEAD + 2 || places_end > PAGE) {
        return testing_random_below(random, kind == 0 ? PAGE : kind == 1 ? HEAD : 160);
    }
    const size_t place = HEAD + 2 * testing_random_below(random, (places_end - HEAD) / 2);
    return kind == 1   ? testing_random_below(random, HEAD)
           : kind == 2 ? place + testing_random_below(random, 2)
                       : (storage_get_u16(page + place) + testing_random_below(random, kind == 3   ? 8
                                                                                       : kind == 4 ? 24
                                                                                                   : 64)) %
                             PAGE;
}

void disk_faults_damage(const char *path, uint64_t *random)
{
    uint8_t page[PAGE] = {0};
    const int file = open(path, O_RDWR | O_CLOEXEC);
    const off_t at = pick_used_page(file, page, random);
    const uint64_t kind = testing_random_below(random, 12);
    const size_t byte = pick_byte(page, random);
    const unsigned bit = (unsigned)testing_random_below(random, 8);

    (void)fprintf(stderr, "%s: fault %" PRIu64 " in page %lld with flags %u, byte %zu, bit %u\n", path, kind,
                  (long long)at / PAGE, page[10], byte, bit);
    if (kind == 0) {
        assert_int_equal(ftruncate(file, at + (off_t)(bit % 2 * byte)), 0);
    } else if (kind == 1) {
        memset(page, 0, PAGE);
    } else if (kind < 4) {
        (void)pick_used_page(file, page, random);
    } else {
        page[byte] ^= (uint8_t)(1U << bit);
    }
    assert_true(kind == 0 || pwrite(file, page, PAGE, at) == PAGE);
    (void)close(file);
}

void disk_faults_keep_old_page(const char *path, const char *older, uint64_t *random)
{
    uint8_t page[PAGE] = {0}, old[PAGE];
    const int file = open(path, O_RDWR | O_CLOEXEC), old_file = open(older, O_RDONLY | O_CLOEXEC);
    const bool takes_any = testing_random_below(random, 4) == 0;
    bool is_found = false;
    off_t at = 0;

    for (int i = 0; i < TRIES_MAX && !is_found; i++) {
        at = pick_used_page(file, page, random);
        memset(old, 0, PAGE);
        assert_true(pread(old_file, old, PAGE, at) >= 0);
        is_found = memcmp(page, old, PAGE) != 0 &&
                   (takes_any || (storage_get_u64(old) == (uint64_t)at / PAGE && old[10] == page[10]));
    }
    (void)fprintf(stderr, "%s: page %lld with flags %u is old\n", path, (long long)at / PAGE, page[10]);
    assert_true(is_found && pwrite(file, old, PAGE, at) == PAGE);
    (void)close(old_file);
    (void)close(file);
}

static enum storage_status copy_file(void *folder, const char *path, const char *name,
                                     struct storage_error *error)
{
    char *target = allocate_format("%s/%s", (const char *)folder, name);
    const int from = open(path, O_RDONLY | O_CLOEXEC),
              to = open(target, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    const ssize_t size = sendfile(to, from, NULL, INT32_MAX);

    (void)error;
    assert_true(size >= 0 && ftruncate(to, size) == 0);
    (void)close(from);
    (void)close(to);
    free(target);
    return STORAGE_OK;
}

void disk_faults_copy(const char *from, const char *to)
{
    struct storage_error error = {{0}};

    assert_ok(storage_create_directory(to, &error), error);
    assert_ok(storage_visit_directory(from, copy_file, (void *)(uintptr_t)to, &error), error);
}

/* Its status, as waitpid() has it. */
static int look_in_child(enum fault_outcome (*look)(void *context, uint64_t seed), void *context,
                         uint64_t seed, bool is_quiet)
{
    const int crashes[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};
    const pid_t child = fork();
    int status = 0;

    if (child == 0) {
        for (size_t i = 0; i < sizeof crashes / sizeof crashes[0]; i++) {
            (void)signal(crashes[i], SIG_DFL);
        }
        fatal_signals_explain();
        (void)setenv("CMOCKA_TEST_ABORT", "1", 1);
        if (is_quiet) {
            (void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
        }
        alarm(20);
        _exit((int)look(context, seed));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return status;
}

uint64_t disk_faults_count(uint64_t usual)
{
    const char *wanted = getenv("KVD_TEST_FAULTS");

    return wanted != NULL ? strtoull(wanted, NULL, 10) : usual;
}

void disk_faults_try_all(enum fault_outcome (*look)(void *context, uint64_t seed), void *context,
                         uint64_t count)
{
    const char *only = getenv("KVD_TEST_SEED");
    const uint64_t first = only == NULL ? 1 : strtoull(only, NULL, 10);
    uint64_t found = 0, harmless = 0;

    count = only != NULL ? 1 : count;
    for (uint64_t seed = first; seed < first + count; seed++) {
        const int status = look_in_child(look, context, seed, only == NULL);

        if (WIFEXITED(status) &&
            (WEXITSTATUS(status) == FAULT_FOUND || WEXITSTATUS(status) == FAULT_HARMLESS)) {
            *(WEXITSTATUS(status) == FAULT_FOUND ? &found : &harmless) += 1;
        } else if (only == NULL) {
            print_error("seed %" PRIu64 ": status %#x\n", seed, (unsigned)status);
            (void)look_in_child(look, context, seed, false);
        }
    }
    print_message("%" PRIu64 " faults: %" PRIu64 " found, %" PRIu64 " harmless\n", count, found, harmless);
    assert_int_equal(found + harmless, count);
    assert_true(count == 1 || (found > count / 10 && harmless > 0));
}
