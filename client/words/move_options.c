/* move_options.c: see move_options.h. */
#include "move_options.h"

#include <stdio.h>
#include <string.h>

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
