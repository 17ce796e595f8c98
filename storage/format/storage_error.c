/* storage_error.c: see storage_error.h. */
#include "storage_error.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum storage_status storage_fail(struct storage_error *error, enum storage_status status, const char *format,
                                 ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error->text, sizeof error->text, format, arguments);
    va_end(arguments);
    return status;
}

struct storage_error storage_without_advice(const char *text)
{
    enum { BEGIN_BYTES = 20 }; /* the rest may be cut off */
    const char *advice = memmem(text, strlen(text), ". " STORAGE_DAMAGED_ADVICE, BEGIN_BYTES);
    struct storage_error found;

    (void)snprintf(found.text, sizeof found.text, "%.*s",
                   (int)(advice == NULL ? strlen(text) : (size_t)(advice - text)), text);
    return found;
}

enum storage_status storage_fail_errno(struct storage_error *error, const char *path, const char *doing)
{
    return storage_fail(error, STORAGE_FAILED, "%s: cannot %s: %s", path, doing, strerror(errno));
}

enum storage_status storage_fail_read(struct storage_error *error, int reason, const char *path)
{
    const bool is_bad_block =
        reason == EIO || reason == EBADMSG || reason == EUCLEAN || reason == EILSEQ || reason == EBADE;

    return storage_fail(error, is_bad_block ? STORAGE_UNREADABLE : STORAGE_FAILED,
                        "%s: cannot read a file: %s", path, strerror(reason));
}

enum storage_status storage_fail_unfinished(struct storage_error *error, int reason, const char *path,
                                            const char *doing)
{
    if (reason == ENOSPC || reason == EDQUOT) {
        return storage_fail(error, STORAGE_FULL, "%s: the disk is full while %s (%s). Nothing was changed",
                            path, doing, strerror(reason));
    }
    return storage_fail(error, STORAGE_FAILED, "%s: the system failed while %s: %s", path, doing,
                        strerror(reason));
}

enum storage_status storage_fail_new_file(struct storage_error *error, const char *path, const char *doing)
{
    return errno == ENOSPC || errno == EDQUOT ? storage_fail_unfinished(error, errno, path, "creating a file")
                                              : storage_fail_errno(error, path, doing);
}

static _Thread_local bool has_fatal_damage;

void storage_note_fatal_damage(void)
{
    has_fatal_damage = true;
}

bool storage_has_fatal_damage(void)
{
    return has_fatal_damage;
}

static _Thread_local enum storage_part part_in_use = STORAGE_PART_MAP;

void storage_set_part_in_use(enum storage_part part)
{
    part_in_use = part;
}

enum storage_part storage_part_in_use(void)
{
    return part_in_use;
}
