/* archive_verify.h: `kvcli verify DIRECTORY`: reads all files of an archive, and says which moments it
 * has. In a directory of backups alone, it reads the newest. */
#ifndef ARCHIVE_VERIFY_H
#define ARCHIVE_VERIFY_H

#include "options.h"

/* The command is verify, and names a directory. */
bool archive_verify_is_meant(const struct options *options);
int archive_verify_run(const struct options *options, int cancel_fd); /* the exit code */

#endif
