/* dev_child.c: see dev_child.h. */
#include "dev_child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static bool leave_terminal(int log_file)
{
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    return setsid() >= 0 && dup2(nothing, STDIN_FILENO) >= 0 && dup2(log_file, STDOUT_FILENO) >= 0 &&
           dup2(log_file, STDERR_FILENO) >= 0;
}

pid_t dev_child_start(char *const *arguments, char *const *environment, int log_file)
{
    const pid_t parent = getpid(), child = fork();
    if (child != 0) {
        return child;
    }
    sigset_t none;
    (void)sigemptyset(&none);
    /* Only SIGKILL ends a frozen process. The parent may have died before this call. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
        (log_file < 0 || leave_terminal(log_file)) && sigprocmask(SIG_SETMASK, &none, NULL) == 0) {
        (void)execvpe(arguments[0], arguments, environment);
    }
    const int reason = errno;
    (void)dprintf(STDERR_FILENO, "kvd dev: cannot run %s: %s\n", arguments[0], strerror(reason));
    _exit(reason == ENOENT ? DEV_CHILD_NOT_FOUND : DEV_CHILD_NOT_EXECUTABLE);
}
