/* standard_files.h: for a program that was started with standard input, output or error closed. */
#ifndef STANDARD_FILES_H
#define STANDARD_FILES_H

#include <fcntl.h>
#include <unistd.h>

/* Otherwise a data file or a connection would get the number, and the program's messages. What is missing is
 * opened in the wrong direction, so its use still fails. */
static inline void standard_files_fill(void)
{
    for (int file = STDIN_FILENO; file <= STDERR_FILENO; file++) {
        if (fcntl(file, F_GETFD) < 0) {
            (void)open("/dev/null", file == STDIN_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
}

#endif
