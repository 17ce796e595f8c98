/* option_table.h: every option of kvcli, one row each: for getopt, the help, the manual page and the shells'
 * completion. */
#ifndef OPTION_TABLE_H
#define OPTION_TABLE_H

#include "byte_buffer.h"
#include "own_words.h"

#include <getopt.h>
#include <stdbool.h>
#include <stddef.h>

/* How an option gets into struct options. The first five have their field in the row. */
enum option_kind {
    OPTION_IS_TEXT,   /* a pointer to its value, or to "" if it takes none */
    OPTION_IS_FLAG,   /* a bool */
    OPTION_IS_CHOICE, /* an int or an enum */
    OPTION_IS_AGE,    /* milliseconds; it needs a unit */
    OPTION_IS_SKIP,   /* a text that may be repeated */
    OPTION_IS_NODES,
    OPTION_IS_DATABASE,
    OPTION_IS_TIMEOUT,
    OPTION_IS_INTERVAL,
    OPTION_IS_FROM,
};

enum { OPTIONS_COUNT_MAX = 96 };

struct option_row {
    char letter;          /* 0: it has only a name */
    const char *name;     /* without the dashes; NULL: only the letter */
    const char *argument; /* what its value is, for people; NULL: it takes none */
    const char *help;     /* NULL: not shown */
    enum option_kind kind;
    size_t offset;  /* of its field in struct options */
    int choice;     /* the value of OPTION_IS_CHOICE */
    unsigned tasks; /* bits of enum move_task; 0: it is not only for import, export and the other moves */
    bool is_for_archive;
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
/* By what getopt_long() has returned for it. */
const struct option_row *option_table_find(int code);

/* The options that are meant for this word, each with its help beside it. NULL: all options. */
void option_table_append_help(struct byte_buffer *text, const struct own_word *word);
/* Options and kvcli's own words for other programs: a line for each, with tabs between the fields:
 *   option  LETTER  NAME  ARGUMENT  HELP
 *   word    NAME    SYNTAX  SUMMARY */
void option_table_append_lines(struct byte_buffer *text);

#endif
