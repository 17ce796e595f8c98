/* options.h: kvcli's command line and environment. Pure: nothing is printed or opened here. */
#ifndef OPTIONS_H
#define OPTIONS_H

#include "byte_buffer.h"
#include "endpoint.h"
#include "move_options.h"
#include "node_tls.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a script can rely on; documented in usage.c. */
enum exit_code {
    EXIT_CODE_OK = 0,
    EXIT_CODE_SERVER_ERROR = 1, /* status: the cluster is degraded; else: refused, or failed */
    EXIT_CODE_USAGE = 2,
    EXIT_CODE_NOT_EXECUTED = 3, /* status: there is no leader, or nobody can be reached */
    EXIT_CODE_UNKNOWN = 4,
    EXIT_CODE_DENIED = 5,  /* a password or a certificate is missing, or wrong; not executed */
    EXIT_CODE_TRIMMED = 6, /* follow: a feed has dropped entries that were not read */
    EXIT_CODE_INTERRUPTED = 130,
};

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

/* `environment_nodes`: KVCLI_CLUSTER or NULL. False: wrong use, explained in `error`. */
bool options_parse(struct options *options, int argc, char *const *argv, const char *environment_nodes,
                   char *error, size_t error_bytes) __attribute__((warn_unused_result));
/* KVCLI_CACERT or NULL: TLS, and whom to believe unless an option says it. Returns a usage error, or NULL. */
const char *options_take_authority(struct options *options, const char *environment_file);
/* No node is asked. */
bool options_only_print(const struct options *options);
/* "5s", "500ms", "2m", "1.5" (seconds): more than nothing, at most a day. */
bool options_parse_duration(const char *text, uint64_t *milliseconds);

#endif
