/* bucket_mark.h: what a directory remembers of its folder in the bucket. It is one line in the file
 * ARCHIVE_BUCKET_MARK, of which 0.6.0 reads and writes the first two words:
 *
 *   FOLDER LAST-ENTRY TURN TOKEN IS-WON
 *
 * The mark is written before the bucket is. So a folder that has more than the mark says was written by
 * somebody else.
 */
#ifndef BUCKET_MARK_H
#define BUCKET_MARK_H

#include "bucket_files.h"
#include "bucket_turns.h"

#define BUCKET_FOLDER_NAMES "@(archive|backups)-+([0-9])T+([0-9])Z-+([0-9a-f])"

struct bucket_mark {
    char folder[BUCKET_NAME_BYTES]; /* "": there is none yet */
    uint64_t last_index;            /* that may have been sent */
    struct bucket_turn turn;        /* the last one that was claimed; 0: none */
    bool is_won;                    /* no rival can have that turn */
};

enum storage_status bucket_mark_read(struct bucket_work *work, const char *path,
                                     struct bucket_mark *mark) STORAGE_MUST_CHECK;
/* A full disk is no failure. If the mark is lost, the next start only begins a new folder. */
enum storage_status bucket_mark_write(struct bucket_work *work, const char *path,
                                      const struct bucket_mark *mark) STORAGE_MUST_CHECK;

/* Makes it the mark of a new folder. A sibling's name shows that it shares its past with the old folder. */
enum storage_status bucket_mark_begin(struct bucket_work *work, struct bucket_mark *mark, bool is_archive,
                                      bool is_sibling) STORAGE_MUST_CHECK;
/* Both end in BUCKET_FOLDER_NAMES. */
bool bucket_folders_are_siblings(const char *one, const char *other);

#endif
