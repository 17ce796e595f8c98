/* download_note.h: what `kvcli download` was asked for, for `kvd restore`. The files alone do not say it,
 * because they may go on after the wanted moment. The note is one line in the file DOWNLOAD_NOTE_NAME:
 *
 *   kvd-download UNTIL-MS LAST-ENTRY IS-SALVAGED FOLDER
 */
#ifndef DOWNLOAD_NOTE_H
#define DOWNLOAD_NOTE_H

#include "storage_status.h"

#include <stdbool.h>
#include <stdint.h>

#define DOWNLOAD_NOTE_NAME "download-note"

struct download_note {
    uint64_t until_ms;   /* UINT64_MAX: the latest moment */
    uint64_t last_index; /* that the files reach; 0: they are backups alone */
    bool is_salvaged;    /* otherwise they have all writes until that moment */
    uint64_t folder;     /* a hash of where they came from; 0: there is no note */
};

/* STORAGE_CORRUPT: it is damaged. */
enum storage_status download_note_read(struct download_note *note, const char *directory,
                                       struct storage_error *error) STORAGE_MUST_CHECK;
enum storage_status download_note_write(const struct download_note *note, const char *directory,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

#endif
