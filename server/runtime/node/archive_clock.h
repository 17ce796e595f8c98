/* archive_clock.h: does a time name one place in an archive? It does not if the nodes' clock has jumped
 * there. */
#ifndef ARCHIVE_CLOCK_H
#define ARCHIVE_CLOCK_H

#include "archive_directory.h"

/* Reads the log from this backup up to one that is surely later. STORAGE_INCOMPATIBLE: it cannot tell which
 * writes came before `until_ms`, and the error names the choices. */
enum storage_status archive_clock_check(const struct archive_directory *files,
                                        const struct archive_backup *backup, uint64_t until_ms,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

#endif
