/* self_repair.c: see self_repair.h. */
#include "self_repair.h"

#include "allocate.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* The first variable of the environment. Its name does not begin as those of settings do. */
static char NOTES[][32] = {
    [STORAGE_PART_MAP] = "DAMAGED_PART_OF_KVD=map", [STORAGE_PART_LOG] = "DAMAGED_PART_OF_KVD=log"};

/* A signal's handler can reach nothing else. */
static struct {
    char **arguments, **environment;
    enum storage_part given_up;
} restart;

void self_repair_allow_restarts(char **arguments, char **environment)
{
    size_t count = 0;

    for (enum storage_part part = STORAGE_PART_MAP; part <= STORAGE_PART_LOG; part++) {
        if (environment[0] != NULL && strcmp(environment[0], NOTES[part]) == 0) {
            restart.given_up = part;
            environment++;
            (void)prctl(PR_SET_NAME, program_invocation_short_name); /* or it would be "exe" */
        }
    }
    while (environment[count] != NULL) {
        count++;
    }
    restart.environment = allocate_zeroed(count + 2, sizeof(char *));
    memcpy(restart.environment + 1, environment, count * sizeof(char *));
    restart.arguments = arguments;
}

enum storage_part self_repair_take_given_up(void)
{
    const enum storage_part part = restart.given_up;

    restart.given_up = STORAGE_PART_NONE;
    return part;
}

/* LMDB leaves its data files open, and a deleted one would keep its room on the disk. */
static void close_files_at_exec(void)
{
    if (close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC) != 0) {
        for (int file = STDERR_FILENO + 1; file < USHRT_MAX; file++) {
            (void)fcntl(file, F_SETFD, FD_CLOEXEC);
        }
    }
}

void self_repair_restart(enum storage_part given_up)
{
    sigset_t blocked, before;

    if (restart.arguments == NULL) {
        return;
    }
    restart.environment[0] = NOTES[given_up];
    close_files_at_exec();
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGHUP);
    (void)pthread_sigmask(SIG_SETMASK, &blocked, &before);
    (void)execve("/proc/self/exe", restart.arguments, restart.environment);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}
