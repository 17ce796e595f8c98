/* download_note.c: see download_note.h. */
#include "download_note.h"

#include "allocate.h"
#include "storage_error.h"
#include "storage_file.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_WORD "kvd-download"

enum storage_status download_note_read(struct download_note *note, const char *directory,
                                       struct storage_error *error)
{
    char text[128], *path = allocate_format("%s/" DOWNLOAD_NOTE_NAME, directory);
    bool is_there = false;
    enum storage_status status = storage_find(path, &is_there, error);
    status = status == STORAGE_OK && is_there ? storage_read_text(path, text, sizeof text, error) : status;
    *note = (struct download_note){.until_ms = UINT64_MAX};
    if (status == STORAGE_OK && is_there &&
        fnmatch(FIRST_WORD " +([0-9]) +([0-9]) [01] +([0-9])?(\r)\n", text, FNM_EXTMATCH) != 0) {
        status = storage_fail(error, STORAGE_CORRUPT,
                              "%s is damaged. Remove it, and name the wanted moment with --until", path);
    } else if (status == STORAGE_OK && is_there) {
        char *at = text + strlen(FIRST_WORD);
        note->until_ms = strtoull(at, &at, 10);
        note->last_index = strtoull(at, &at, 10);
        note->is_salvaged = strtoull(at, &at, 10) != 0;
        note->folder = strtoull(at, &at, 10);
    }
    free(path);
    return status;
}

enum storage_status download_note_write(const struct download_note *note, const char *directory,
                                        struct storage_error *error)
{
    char *path = allocate_format("%s/" DOWNLOAD_NOTE_NAME, directory);
    char *text = allocate_format(FIRST_WORD " %" PRIu64 " %" PRIu64 " %d %" PRIu64 "\n", note->until_ms,
                                 note->last_index, note->is_salvaged, note->folder);
    const enum storage_status status = storage_replace_text(path, text, error);
    free(text);
    free(path);
    return status;
}
