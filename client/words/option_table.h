/* option_table.h: every option of kvcli, one row each: for getopt, the help, the manual page and the shells'
 * completion. */
#ifndef OPTION_TABLE_H
#define OPTION_TABLE_H

#include "byte_buffer.h"

#include <getopt.h>
#include <stddef.h>

/* What getopt returns for options without a letter. */
enum option_code {
    OPTION_JSON = 256,
    OPTION_RAW,
    OPTION_HUMAN,
    OPTION_TIMEOUT,
    OPTION_WATCH,
    OPTION_INTERVAL,
    OPTION_FROM,
    OPTION_STALE,
    OPTION_NO_WAIT,
    OPTION_PIPE,
    OPTION_SCAN,
    OPTION_BIG_KEYS,
    OPTION_MEMORY_KEYS,
    OPTION_PATTERN,
    OPTION_COUNT,
    OPTION_TLS,
    OPTION_CA_FILE,
    OPTION_CA_DIRECTORY,
    OPTION_CA_FINGERPRINT,
    OPTION_CERTIFICATE,
    OPTION_KEY,
    OPTION_SERVER_NAME,
    OPTION_INSECURE,
    OPTION_USER,
    OPTION_PASSWORD_FILE,
    OPTION_ASK_PASSWORD,
    OPTION_NO_PASSWORD_WARNING,
    OPTION_HELP,
    OPTION_VERSION,
    OPTION_PRINT_TABLES,
    /* These come only after archive. */
    OPTION_ARCHIVE_FIRST,
    OPTION_KEEP = OPTION_ARCHIVE_FIRST,
    OPTION_BACKUP_EVERY,
    OPTION_FIND,
    OPTION_BUCKET,
    /* These come only after import, export, diff, and the other moves. Their rows are the last ones. */
    OPTION_MOVE_FIRST,
    OPTION_CHECK = OPTION_MOVE_FIRST,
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
    OPTION_MOVE_END,
};

enum { OPTIONS_COUNT_MAX = 96 };

struct option_row {
    int code;             /* a letter, or one of enum option_code */
    const char *name;     /* without the dashes; NULL: only the letter */
    const char *argument; /* what its value is, for people; NULL: it takes none */
    const char *help;     /* NULL: not shown */
};

extern const struct option_row OPTION_ROWS[];
extern const size_t OPTION_ROWS_COUNT;

/* What getopt_long() takes. */
struct option_forms {
    char letters[2 * OPTIONS_COUNT_MAX + 4];
    struct option names[OPTIONS_COUNT_MAX + 1];
};
/* `word`: kvcli's own word that the options follow, or NULL. */
void option_table_make_forms(struct option_forms *forms, const char *word);

/* All options, each with its help beside it. */
void option_table_append_help(struct byte_buffer *text);
/* Options and kvcli's own words for other programs: a line for each, with tabs between the fields:
 *   option  LETTER  NAME  ARGUMENT  HELP
 *   word    NAME    SYNTAX  SUMMARY */
void option_table_append_lines(struct byte_buffer *text);

#endif
