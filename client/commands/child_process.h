/* child_process.h: runs another program, without a shell. It never outlives the thread that has started
 * it. */
#ifndef CHILD_PROCESS_H
#define CHILD_PROCESS_H

#include "deadline.h"

#include <sys/types.h>

enum { CHILD_PROCESS_NOT_FOUND = 127 }; /* as an exit code */

struct child_files {
    int input, output, errors;
};

/* As fork(). The child does not get the terminal's Ctrl-C: its parent decides. */
pid_t child_process_fork(void);
/* `words` ends with NULL. The first one is looked up in PATH. -1: see errno. */
pid_t child_process_start(const char *const *words, struct child_files files);
/* DEADLINE_READY: it has ended. A signal counts as 128 plus its number. */
enum deadline_result child_process_wait(pid_t child, const struct deadline *deadline, int *exit_code);
/* For one that has not been seen to end. */
void child_process_stop(pid_t child);

#endif
