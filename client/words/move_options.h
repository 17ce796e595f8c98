/* move_options.h: the options of import, export, diff, switch, pull, upload, download and backups. Pure. */
#ifndef MOVE_OPTIONS_H
#define MOVE_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum option_code {
    OPTION_CHECK,
    OPTION_CONFIG,
    OPTION_REPLACE,
    OPTION_SALVAGE,
    OPTION_UNTIL,
    OPTION_BEFORE,
    OPTION_LAST,
    OPTION_NEWEST,
    OPTION_SKIP,
    OPTION_SKIP_UNFIT,
    OPTION_BY_SCAN,
    OPTION_PSYNC_AS,
    OPTION_SPOOL,
    OPTION_USERS,
    OPTION_ABORT,
    OPTION_ANYWAY,
    OPTION_THEN,
    OPTION_BACK,
    OPTION_WRITERS_STOPPED,
    OPTION_FOR,
    OPTION_BACKUP,
    OPTION_SLACK,
    OPTION_SENTINEL,
    OPTION_REDIS_PASSWORD_FILE,
    OPTION_REDIS_CA_FILE,
    OPTION_REDIS_CERTIFICATE,
    OPTION_REDIS_KEY,
    OPTION_REDIS_SERVER_NAME,
    OPTION_SENTINEL_USER,
    OPTION_SENTINEL_PASSWORD_FILE,
    OPTION_DATABASE,
    OPTION_INTO,
    OPTION_CLOSE_ALL,
    OPTION_REPLACE_ALL,
    OPTION_MOVE_END,
};

enum { MOVE_SKIPS_MAX = 256 };

struct move_options {
    const char *values[OPTION_MOVE_END]; /* NULL: not given; "": it takes no value */
    const char *skips[MOVE_SKIPS_MAX];
    size_t skips_count; /* may be too many */
};

/* What the words and options ask for. */
enum move_task {
    MOVE_IMPORT_FILE = 1 << 0,
    MOVE_IMPORT_SERVER = 1 << 1,
    MOVE_IMPORT_USERS = 1 << 2,
    MOVE_IMPORT_ABORT = 1 << 3,
    MOVE_CHECK = 1 << 4,
    MOVE_EXPORT_FILE = 1 << 5,
    MOVE_EXPORT_SERVER = 1 << 6,
    MOVE_DIFF = 1 << 7,
    MOVE_SWITCH = 1 << 8,
    MOVE_SWITCH_BACK = 1 << 9,
    MOVE_PULL = 1 << 10,
    MOVE_UPLOAD = 1 << 11,
    MOVE_DOWNLOAD = 1 << 12,
    MOVE_LIST_BACKUPS = 1 << 13,
};

static inline const char *move_options_get(const struct move_options *options, enum option_code code)
{
    return options->values[code];
}

bool move_options_is_url(const char *argument);
/* `argument` may be NULL, here and below. */
enum move_task move_options_task(const struct move_options *options, const char *word, const char *argument);
/* False: they do not fit together, as `error` explains. */
bool move_options_check(const struct move_options *options, const char *word, const char *argument,
                        char *error, size_t error_bytes);

#endif
