/* bucket_mark.c: see bucket_mark.h. A folder's name ends in a random number. A sibling has the first digits
 * of that, and more of its own. */
#include "bucket_mark.h"

#include "allocate.h"
#include "archive_directory.h"
#include "storage_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { SHARED_DIGITS = 8, TEXT_BYTES_MAX = 2 * BUCKET_NAME_BYTES };

enum storage_status bucket_mark_read(struct bucket_work *work, const char *path, struct bucket_mark *mark)
{
    char text[TEXT_BYTES_MAX] = "";
    const enum storage_status status = storage_read_text(path, text, sizeof text, &work->error);
    const size_t size = strcspn(text, " ./");
    *mark = (struct bucket_mark){0};
    if (size < sizeof mark->folder && text[size] == ' ') {
        char *at = text + size;
        memcpy(mark->folder, text, size);
        mark->last_index = strtoull(at, &at, 10);
        mark->turn.number = strtoull(at, &at, 10);
        mark->turn.token = strtoull(at, &at, 16);
        mark->is_won = strtoull(at, &at, 10) != 0;
    }
    return status;
}

/* Most filesystems need no room for this, and a disk writes so few bytes wholly or not at all. */
static void overwrite(const char *path, const char *text)
{
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    const size_t size = strlen(text);
    (void)!(file >= 0 && write(file, text, size) == (ssize_t)size && ftruncate(file, (off_t)size) == 0 &&
            fsync(file) == 0);
    storage_close_file(file);
}

enum storage_status bucket_mark_write(struct bucket_work *work, const char *path,
                                      const struct bucket_mark *mark)
{
    char *text = allocate_format("%s %" PRIu64 " %" PRIu64 " %016" PRIx64 " %d\n", mark->folder,
                                 mark->last_index, mark->turn.number, mark->turn.token, mark->is_won);
    const enum storage_status status = storage_replace_text(path, text, &work->error);
    if (status == STORAGE_FULL) {
        overwrite(path, text);
    }
    free(text);
    return status == STORAGE_FULL ? STORAGE_OK : status;
}

static const char *digits_of(const char *folder)
{
    const char *dash = strrchr(folder, '-');
    return dash == NULL ? "" : dash + 1;
}

enum storage_status bucket_mark_begin(struct bucket_work *work, struct bucket_mark *mark, bool is_archive,
                                      bool is_sibling)
{
    const struct bucket_mark old = *mark;
    const time_t now = time(NULL);
    char when[24] = "";
    uint64_t number = 0;
    const enum storage_status status = bucket_work_draw(work, &number);
    (void)strftime(when, sizeof when, ARCHIVE_TIME_IN_NAMES, gmtime_r(&now, &(struct tm){0}));
    if (status == STORAGE_OK) {
        *mark = (struct bucket_mark){0};
        (void)snprintf(mark->folder, sizeof mark->folder, "%s-%s-%.*s%08x",
                       is_archive ? "archive" : "backups", when, is_sibling ? SHARED_DIGITS : 0,
                       digits_of(old.folder), (uint32_t)number);
    }
    return status;
}

bool bucket_folders_are_siblings(const char *one, const char *other)
{
    return strncmp(digits_of(one), digits_of(other), SHARED_DIGITS) == 0;
}
