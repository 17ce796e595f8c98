/* dev_child.h: starts a program that dies with this one. Nothing else in kvd forks (pitfall 25). */
#ifndef DEV_CHILD_H
#define DEV_CHILD_H

#include <sys/types.h>

enum { DEV_CHILD_NOT_EXECUTABLE = 126, DEV_CHILD_NOT_FOUND = 127 }; /* exit codes, as in a shell */

/* With `log_file` -1, the child shares the terminal and the standard files. Otherwise it writes to that file,
 * and Ctrl-C does not reach it. Returns -1 and sets errno if the system has no process left. */
pid_t dev_child_start(char *const *arguments, char *const *environment, int log_file);

#endif
