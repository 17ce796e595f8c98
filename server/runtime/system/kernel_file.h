/* kernel_file.h: reads a small file of /proc or /sys, without allocating. */
#ifndef KERNEL_FILE_H
#define KERNEL_FILE_H

#include <fcntl.h>
#include <stdbool.h>
#include <unistd.h>

/* As much as fits, with a terminator. False: it cannot be read, or is empty. */
static inline bool kernel_file_read(const char *path, char *text, size_t bytes_max)
{
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const ssize_t size = read(file, text, bytes_max - 1);
    (void)close(file);
    text[size < 0 ? 0 : size] = '\0';
    return size > 0;
}

#endif
