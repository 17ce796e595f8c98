/* move_options.c: see move_options.h. */
#include "move_options.h"

#include <stdio.h>
#include <string.h>

enum {
    IMPORTS = MOVE_IMPORT_FILE | MOVE_IMPORT_SERVER,
    EXPORTS = MOVE_EXPORT_FILE | MOVE_EXPORT_SERVER,
    SWITCHES = MOVE_SWITCH | MOVE_SWITCH_BACK,
    WITH_SERVER =
        MOVE_IMPORT_SERVER | MOVE_IMPORT_USERS | MOVE_CHECK | MOVE_EXPORT_SERVER | MOVE_DIFF | MOVE_SWITCH,
    WITH_DATABASE = IMPORTS | MOVE_CHECK | MOVE_DIFF | MOVE_SWITCH | MOVE_PULL,
};

static const unsigned TASKS_OF[OPTION_MOVE_END] = {
    [OPTION_CHECK] = MOVE_CHECK,
    [OPTION_CONFIG] = MOVE_CHECK,
    [OPTION_REPLACE] = MOVE_IMPORT_FILE | EXPORTS | MOVE_PULL,
    [OPTION_SALVAGE] = MOVE_IMPORT_FILE | MOVE_DOWNLOAD,
    [OPTION_UNTIL] = MOVE_PULL | MOVE_DOWNLOAD,
    [OPTION_BEFORE] = MOVE_PULL,
    [OPTION_LAST] = MOVE_UPLOAD,
    [OPTION_NEWEST] = MOVE_LIST_BACKUPS,
    [OPTION_SKIP] = IMPORTS | EXPORTS | MOVE_CHECK | MOVE_DIFF | MOVE_PULL,
    [OPTION_SKIP_UNFIT] = IMPORTS,
    [OPTION_BY_SCAN] = MOVE_IMPORT_SERVER,
    [OPTION_PSYNC_AS] = MOVE_IMPORT_SERVER | MOVE_CHECK,
    [OPTION_SPOOL] = IMPORTS | MOVE_CHECK | MOVE_EXPORT_FILE | MOVE_DIFF | MOVE_PULL,
    [OPTION_USERS] = MOVE_IMPORT_USERS,
    [OPTION_ABORT] = MOVE_IMPORT_ABORT | MOVE_SWITCH,
    [OPTION_ANYWAY] = IMPORTS | MOVE_CHECK | MOVE_IMPORT_ABORT | MOVE_EXPORT_SERVER | SWITCHES,
    [OPTION_THEN] = SWITCHES,
    [OPTION_BACK] = MOVE_SWITCH_BACK,
    [OPTION_WRITERS_STOPPED] = MOVE_SWITCH,
    [OPTION_FOR] = MOVE_EXPORT_FILE,
    [OPTION_BACKUP] = MOVE_EXPORT_FILE,
    [OPTION_SLACK] = MOVE_DIFF,
    [OPTION_SENTINEL] = WITH_SERVER,
    [OPTION_REDIS_PASSWORD_FILE] = WITH_SERVER | MOVE_PULL,
    [OPTION_REDIS_CA_FILE] = WITH_SERVER | MOVE_PULL,
    [OPTION_REDIS_CERTIFICATE] = WITH_SERVER | MOVE_PULL,
    [OPTION_REDIS_KEY] = WITH_SERVER | MOVE_PULL,
    [OPTION_REDIS_SERVER_NAME] = WITH_SERVER | MOVE_PULL,
    [OPTION_SENTINEL_USER] = WITH_SERVER,
    [OPTION_SENTINEL_PASSWORD_FILE] = WITH_SERVER,
    [OPTION_DATABASE] = WITH_DATABASE,
    [OPTION_INTO] = WITH_DATABASE,
    [OPTION_CLOSE_ALL] = IMPORTS | MOVE_SWITCH,
};

bool move_options_take(struct move_options *options, int code, const char *value)
{
    if (code < OPTION_MOVE_FIRST) {
        return false;
    }
    options->values[code - OPTION_MOVE_FIRST] = value == NULL ? "" : value;
    if (code == OPTION_SKIP && options->skips_count++ < MOVE_SKIPS_MAX) {
        options->skips[options->skips_count - 1] = value;
    }
    return true;
}

bool move_options_is_url(const char *argument)
{
    return argument != NULL && strstr(argument, "://") != NULL;
}

static bool has(const struct move_options *options, enum option_code code)
{
    return move_options_get(options, code) != NULL;
}

enum move_task move_options_task(const struct move_options *options, const char *word, const char *argument)
{
    if (strcmp(word, "export") == 0) {
        return move_options_is_url(argument) ? MOVE_EXPORT_SERVER : MOVE_EXPORT_FILE;
    }
    if (strcmp(word, "switch") == 0) {
        return has(options, OPTION_BACK) ? MOVE_SWITCH_BACK : MOVE_SWITCH;
    }
    return strcmp(word, "diff") == 0       ? MOVE_DIFF
           : strcmp(word, "pull") == 0     ? MOVE_PULL
           : strcmp(word, "upload") == 0   ? MOVE_UPLOAD
           : strcmp(word, "download") == 0 ? MOVE_DOWNLOAD
           : strcmp(word, "backups") == 0  ? MOVE_LIST_BACKUPS
           : has(options, OPTION_CHECK)    ? MOVE_CHECK
           : has(options, OPTION_ABORT)    ? MOVE_IMPORT_ABORT
           : has(options, OPTION_USERS)    ? MOVE_IMPORT_USERS
           : move_options_is_url(argument) ? MOVE_IMPORT_SERVER
                                           : MOVE_IMPORT_FILE;
}

bool move_options_check(const struct move_options *options, const char *word, const char *argument,
                        char *error, size_t error_bytes)
{
    const enum move_task task = move_options_task(options, word, argument);
    const char *problem = NULL;
    for (const struct option_row *row = OPTION_ROWS; row < OPTION_ROWS + OPTION_ROWS_COUNT; row++) {
        if (row->code >= OPTION_MOVE_FIRST && has(options, (enum option_code)row->code) &&
            (TASKS_OF[row->code] & task) == 0) {
            (void)snprintf(error, error_bytes, "--%s does not fit here. It is for %s", row->name, row->help);
            return false;
        }
    }
    if (has(options, OPTION_INTO) && !has(options, OPTION_DATABASE)) {
        problem = "takes --into only with --database";
    } else if (has(options, OPTION_UNTIL) && has(options, OPTION_BEFORE)) {
        problem = "takes either --until or --before";
    } else if (!has(options, OPTION_SENTINEL) &&
               (has(options, OPTION_SENTINEL_USER) || has(options, OPTION_SENTINEL_PASSWORD_FILE))) {
        problem = "takes a login for Sentinels only with --sentinel";
    } else if (task == MOVE_SWITCH_BACK || task == MOVE_IMPORT_ABORT) {
        problem = argument != NULL ? "takes no file or server with this option" : NULL;
    } else if (task == MOVE_SWITCH || task == MOVE_IMPORT_USERS) {
        problem = move_options_is_url(argument) ? NULL : "needs a server: redis://HOST:PORT";
    } else if (argument == NULL && !has(options, OPTION_CONFIG)) {
        problem = "needs a file, or a server: redis://HOST:PORT";
    } else if (options->skips_count > MOVE_SKIPS_MAX) {
        problem = "takes --skip at most 256 times";
    }
    if (problem != NULL) {
        (void)snprintf(error, error_bytes, "%s %s", word, problem);
    }
    return problem == NULL;
}
