/* child_process.c: see child_process.h. */
#include "child_process.h"

#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LOOK_MS = 10, STOP_MS = 2000, SIGNALLED = 128 };

pid_t child_process_fork(void)
{
    const pid_t parent = getpid();
    (void)signal(SIGCHLD, SIG_DFL); /* if it is ignored, exit codes are lost */
    const pid_t child = fork();
    if (child == 0) {
        sigset_t none;
        sigemptyset(&none);
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) {
            _exit(SIGNALLED + SIGKILL);
        }
        (void)setsid();
        (void)sigprocmask(SIG_SETMASK, &none, NULL);
    }
    return child;
}

pid_t child_process_start(const char *const *words, struct child_files files)
{
    char *const *arguments;
    memcpy(&arguments, &words, sizeof arguments); /* without const: exec changes none of them */
    const pid_t child = child_process_fork();
    if (child == 0) {
        (void)umask(S_IRWXG | S_IRWXO); /* rclone writes backups, if a remote is a local folder */
        if (dup2(files.input, STDIN_FILENO) >= 0 && dup2(files.output, STDOUT_FILENO) >= 0 &&
            dup2(files.errors, STDERR_FILENO) >= 0) {
            (void)execvp(words[0], arguments);
        }
        _exit(CHILD_PROCESS_NOT_FOUND);
    }
    return child;
}

enum deadline_result child_process_wait(pid_t child, const struct deadline *deadline, int *exit_code)
{
    int status = SIGKILL;
    while (waitpid(child, &status, WNOHANG) == 0) {
        const enum deadline_result result = deadline_sleep(deadline, LOOK_MS);
        if (result != DEADLINE_READY) {
            return result;
        }
    }
    *exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : SIGNALLED + WTERMSIG(status);
    return DEADLINE_READY;
}

void child_process_stop(pid_t child)
{
    const struct deadline deadline = deadline_in(STOP_MS, -1);
    (void)kill(child, SIGTERM);
    if (child_process_wait(child, &deadline, &(int){0}) != DEADLINE_READY) {
        (void)kill(child, SIGKILL);
        (void)waitpid(child, NULL, 0);
    }
}
