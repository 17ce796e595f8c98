/* mapped_files.h: which file lies at an address of this process. A signal's handler may ask. */
#ifndef MAPPED_FILES_H
#define MAPPED_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* *offset: of the address in that file. False: no file lies there, its path is too long, or nobody can tell.
 * One thread at a time may call it. */
bool mapped_files_find(const void *address, char *path, size_t path_bytes, uint64_t *offset);

#endif
