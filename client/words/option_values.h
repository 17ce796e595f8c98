/* option_values.h: what kvcli's command line and environment say. */
#ifndef OPTION_VALUES_H
#define OPTION_VALUES_H

#include "endpoint.h"
#include "move_options.h"
#include "node_tls.h"
#include "server_url.h"

#include <stdbool.h>
#include <stdint.h>

enum options_action {
    OPTIONS_COMMAND, /* argv[first_argument...] is a command; with none: interactive, or lines from stdin */
    OPTIONS_STATUS,
    OPTIONS_TOP,
    OPTIONS_CHECK,
    OPTIONS_CHANGE, /* word and arguments are a change of the members, or of who leads */
    OPTIONS_FINALIZE,
    OPTIONS_COMPACT,
    OPTIONS_BACKUP,
    OPTIONS_VERIFY,
    OPTIONS_FOLLOW,
    OPTIONS_ARCHIVE,
    OPTIONS_MOVE,        /* import, export, diff, switch, pull */
    OPTIONS_PIPE,        /* commands from standard input, without waiting for each reply */
    OPTIONS_SCAN,        /* all keys */
    OPTIONS_BIG_KEYS,    /* the largest keys, by their lengths */
    OPTIONS_MEMORY_KEYS, /* the same by their bytes */
    OPTIONS_HELP,
    OPTIONS_VERSION,
    OPTIONS_PRINT_TABLES, /* for the manual and the shells' completion */
};

enum { OPTIONS_ARGUMENTS_MAX = 3 };

enum output_form {
    OUTPUT_AUTOMATIC, /* for people on a terminal, else raw */
    OUTPUT_HUMAN,
    OUTPUT_RAW,
    OUTPUT_JSON,
};

struct node_access;

struct options {
    enum options_action action;
    struct endpoint_list nodes;
    const char *host, *port; /* -h and -p, as given; they are in `nodes` too */
    const char *socket;      /* -s, the same */
    bool cluster_given;      /* -c */
    struct {                 /* -u. Its hosts, database and TLS are in the other fields */
        char *argument;      /* in argv; NULL: not given */
        char login[SERVER_URL_BYTES_MAX];
    } url;
    const char *script_file; /* --eval */
    unsigned database;       /* -n */
    bool database_given;
    bool uses_tls;
    struct node_tls_settings tls;
    const char *user;
    char *password;            /* -a, in argv */
    const char *password_file; /* at most one of these three is given */
    bool asks_password;
    bool hides_password_warning;
    struct node_access *access; /* what comes of all that: access_options.h; not set by options_parse() */
    enum output_form output;
    int protocol;
    bool last_argument_from_stdin;
    bool timeout_given;
    uint64_t timeout_ms;
    bool watch; /* status */
    bool interval_given;
    uint64_t interval_ms;
    int first_argument;
    /* Of an own word: the word in lower case, and what stands behind it, borrowed from argv. */
    const char *word;
    const char *arguments[OPTIONS_ARGUMENTS_MAX];
    int arguments_count;
    struct move_options move;
    struct {
        uint64_t keep_ms, backup_every_ms; /* 0: not given */
        const char *bucket;                /* NULL: none */
        bool finds;
    } archive;
    bool from_given; /* backup: from this node */
    struct endpoint from;
    const char *pattern;    /* scan, pull; NULL: all keys */
    const char *scan_count; /* how many keys one step looks at */
    bool stale;             /* backup: also without a leader */
    bool no_wait;           /* changes: end when it is begun */
    uint64_t look_ms;       /* changes: time between two looks at the members, for tests; 0: as usual */
};

#endif
