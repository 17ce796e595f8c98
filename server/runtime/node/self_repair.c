/* self_repair.c: see self_repair.h. */
#include "self_repair.h"

#include "allocate.h"
#include "clock.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* The first variable of the environment. Its name does not begin as those of settings do. Its value has the
 * bytes of the note, two letters for each: the same program reads them. */
#define NOTE_NAME "FAILURE_OF_KVD="

struct note {
    struct self_repair_failure failure;
    struct suspicion suspicions[STORAGE_PART_LOG + 1][2]; /* of each part: wrong bytes, unreadable ones */
};

/* A signal's handler can reach nothing else. */
static struct {
    char **arguments, **environment;
    struct note note;
    char variable[sizeof NOTE_NAME + 2 * sizeof(struct note)];
    atomic_bool has_begun;
    int parent_death_signal; /* only the first thread has it, and any thread may start the program again */
} restart;

/* ---- the note ---- */

static void write_note(const struct note *note)
{
    char *to = stpcpy(restart.variable, NOTE_NAME);

    for (const uint8_t *at = (const uint8_t *)note; at < (const uint8_t *)(note + 1); at++) {
        *to++ = (char)('a' + *at / 16);
        *to++ = (char)('a' + *at % 16);
    }
}

static bool read_note(const char *variable, struct note *note)
{
    if (variable == NULL || strlen(variable) != sizeof restart.variable - 1 ||
        strncmp(variable, NOTE_NAME, strlen(NOTE_NAME)) != 0) {
        return false;
    }
    const char *from = variable + strlen(NOTE_NAME);

    for (uint8_t *at = (uint8_t *)note; at < (uint8_t *)(note + 1); at++, from += 2) {
        *at = (uint8_t)((from[0] - 'a') * 16 + (from[1] - 'a'));
    }
    return true;
}

/* ---- reading again ---- */

static void wait_a_moment(void)
{
    (void)usleep(SUSPICION_PAUSE_MS * 1000);
}

/* A file that ends before the page was cut short. */
static enum storage_status read_page(struct self_repair_failure *failure)
{
    const uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t offset = failure->offset / page_bytes * page_bytes;
    const int file = open(failure->file, O_RDONLY | O_CLOEXEC);
    uint8_t byte = 0;

    if (file < 0) {
        return STORAGE_FAILED; /* the start will say why */
    }
    (void)posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    const int result = storage_read_all(file, &byte, 1, offset);

    storage_close_file(file);
    if (result == ENODATA) {
        return storage_fail(&failure->what, STORAGE_CORRUPT, "%.400s was cut short", failure->file);
    }
    return result == 0 ? STORAGE_OK : storage_fail_read(&failure->what, result, failure->file);
}

enum storage_status self_repair_read_page(void)
{
    struct self_repair_failure failure = restart.note.failure;

    return read_page(&failure);
}

static bool is_confirmed(struct note *note)
{
    const struct self_repair_failure *failure = &note->failure;

    return suspicion_confirm(&note->suspicions[failure->part][failure->status == STORAGE_UNREADABLE],
                             failure->status, clock_read_ms(CLOCK_BOOTTIME));
}

static void judge_page(struct note *note)
{
    while (suspicion_is_raised_by(note->failure.status = read_page(&note->failure))) {
        if (is_confirmed(note)) {
            note->failure.cause = RESTART_DAMAGED;
            return;
        }
        wait_a_moment();
    }
    (void)fprintf(stderr, "kvd: no damage is found in %s. The node starts again.\n", note->failure.file);
    *note = (struct note){0};
    wait_a_moment(); /* the cause may still be there */
}

static void judge(struct note *note)
{
    if (note->failure.cause != RESTART_SUSPECTED) {
        return;
    }
    if (note->failure.file[0] != '\0') {
        judge_page(note);
    } else if (note->failure.part != STORAGE_PART_NONE && is_confirmed(note)) {
        note->failure.cause = RESTART_DAMAGED;
    } else {
        wait_a_moment();
    }
}

void self_repair_start(char **arguments, char **environment)
{
    const bool has_note = read_note(environment[0], &restart.note);
    size_t count = 0;

    environment += has_note;
    while (environment[count] != NULL) {
        count++;
    }
    restart.environment = allocate_zeroed(count + 2, sizeof(char *));
    restart.environment[0] = restart.variable;
    memcpy(restart.environment + 1, environment, count * sizeof(char *));
    restart.arguments = arguments;
    (void)prctl(PR_GET_PDEATHSIG, &restart.parent_death_signal);
    if (has_note) {
        (void)prctl(PR_SET_NAME, program_invocation_short_name); /* or it would be "exe" */
        judge(&restart.note);
    }
}

const struct self_repair_failure *self_repair_failure(void)
{
    return &restart.note.failure;
}

void self_repair_forget(void)
{
    restart.note = (struct note){0};
}

/* ---- starting again ---- */

/* LMDB leaves its data files open, and a deleted one would keep its room on the disk. */
static void close_files_at_exec(void)
{
    if (close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC) != 0) {
        for (int file = STDERR_FILENO + 1; file < USHRT_MAX; file++) {
            (void)fcntl(file, F_SETFD, FD_CLOEXEC);
        }
    }
}

void self_repair_restart(const struct self_repair_failure *failure)
{
    static struct note next; /* a handler has little stack */
    sigset_t blocked, before;

    if (restart.arguments == NULL) {
        return;
    }
    while (atomic_exchange(&restart.has_begun, true)) { /* another thread has failed too */
        wait_a_moment();
    }
    next = restart.note;
    next.failure = *failure;
    write_note(&next);
    close_files_at_exec();
    (void)prctl(PR_SET_PDEATHSIG, (unsigned long)restart.parent_death_signal);
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGHUP);
    (void)pthread_sigmask(SIG_SETMASK, &blocked, &before);
    (void)execve("/proc/self/exe", restart.arguments, restart.environment);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    atomic_store(&restart.has_begun, false);
}
