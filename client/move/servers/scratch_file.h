/* scratch_file.h: temporary files in the directory of --spool. They have no name, so they go with kvcli. */
#ifndef SCRATCH_FILE_H
#define SCRATCH_FILE_H

#include "move.h"

const char *scratch_file_directory(const struct move *move);
int scratch_file_open(struct move *move);
void scratch_file_append(struct move *move, int fd, struct argument bytes);
/* Maps all of any file, and closes it. */
struct argument scratch_file_map(struct move *move, int fd);
void scratch_file_unmap(struct argument bytes);

#endif
