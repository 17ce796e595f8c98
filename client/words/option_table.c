/* option_table.c: see option_table.h. */
#include "option_table.h"

#include "own_words.h"
#include "text.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

enum { LETTER_LAST = 255, HELP_INDENT = 31, HELP_COLUMNS = 92 };

const struct option_row OPTION_ROWS[] = {
    {'c', "cluster", "HOST:PORT,...",
     "nodes to ask first (the others are found); default: KVCLI_CLUSTER, or "
     "127.0.0.1:7000,127.0.0.1:7001,127.0.0.1:7002"},
    {'h', NULL, "HOST", "one node to ask first; default: 127.0.0.1"},
    {'p', NULL, "PORT", "its port; default: 7000"},
    {'s', NULL, "SOCKET", "the node with this Unix socket"},
    {'n', NULL, "NUMBER", "the database, 0 to 255; default: 0"},
    {OPTION_USER, "user", "NAME", "log in as this user, not as 'default'"},
    {OPTION_PASSWORD_FILE, "passfile", "FILE", "the password is in this file"},
    {OPTION_ASK_PASSWORD, "askpass", NULL, "ask for the password on the terminal"},
    {'a', "pass", "PASSWORD",
     "the password. Other users of this machine can see it here: kvcli warns of that"},
    {OPTION_NO_PASSWORD_WARNING, "no-auth-warning", NULL, "do not warn of it"},
    {OPTION_TLS, "tls", NULL, "encrypt connections, and check the nodes' certificates"},
    {OPTION_CA_FILE, "cacert", "FILE",
     "trust the authorities in this file; default: those that this machine trusts"},
    {OPTION_CA_DIRECTORY, "cacertdir", "DIRECTORY", "trust the authorities in this directory"},
    {OPTION_CA_FINGERPRINT, "ca-fingerprint", "SHA256",
     "use TLS, and trust only the authority with this fingerprint"},
    {OPTION_CERTIFICATE, "cert", "FILE", "the certificate to show to nodes that want one"},
    {OPTION_KEY, "key", "FILE", "the key of that certificate"},
    {OPTION_SERVER_NAME, "sni", "NAME", "the name in the nodes' certificates, if it is not their host"},
    {OPTION_INSECURE, "insecure", NULL, "trust every certificate"},
    {OPTION_TIMEOUT, "timeout", "TIME",
     "time for one command, retries included: 5s (default), 500ms, 1m; for status: time for each node, "
     "default 1s"},
    {OPTION_JSON, "json", NULL, "print one line of JSON per command"},
    {OPTION_RAW, "raw", NULL, "print replies as they are; default, but not on a terminal"},
    {OPTION_HUMAN, "no-raw", NULL, "print replies as for people; default on a terminal"},
    {'x', NULL, NULL, "read the last argument from standard input"},
    {'3', NULL, NULL, "speak RESP3"},
    {OPTION_WATCH, "watch", NULL, "status: again and again, until q or Ctrl-C"},
    {OPTION_INTERVAL, "interval", "TIME",
     "top, status --watch: time between two looks, default 1s; archive: between two log files, default 10s"},
    {OPTION_NO_WAIT, "no-wait", NULL,
     "add, promote, ...: end when the change is begun; else its progress is shown until it is done"},
    {OPTION_FROM, "from", "HOST:PORT",
     "backup, archive: of this node; default: of a follower if there is one"},
    {OPTION_STALE, "stale", NULL, "backup: of what the node has, also when there is no leader"},
    {OPTION_PIPE, "pipe", NULL,
     "commands from standard input, one per line or in RESP, sent without waiting for each reply: for many "
     "of them"},
    {OPTION_SCAN, "scan", NULL, "print all keys"},
    {OPTION_BIG_KEYS, "bigkeys", NULL, "print the keys of each type that have the most elements"},
    {OPTION_MEMORY_KEYS, "memkeys", NULL, "print the keys of each type that have the most bytes"},
    {OPTION_PATTERN, "pattern", "PATTERN",
     "--scan, --bigkeys, --memkeys, pull: only keys that match, as 'user:*'"},
    {OPTION_COUNT, "count", "NUMBER",
     "--scan, --bigkeys, --memkeys: how many keys one step looks at, default 1000"},
    {OPTION_HELP, "help", NULL, "print this text"},
    {OPTION_VERSION, "version", NULL, "print the version"},
    {OPTION_PRINT_TABLES, "print-tables", NULL, NULL},
    {OPTION_KEEP, "keep", "TIME", "archive: how far back a restore can go, default 7d"},
    {OPTION_BACKUP_EVERY, "backup-every", "TIME", "archive: time between two backups, default 1d"},
    {OPTION_FIND, "find", NULL,
     "archive: show when a database was flushed, or the key behind the directory was deleted"},
    {OPTION_BUCKET, "bucket", "REMOTE:PATH",
     "archive: keep a compressed copy in object storage, with rclone"},
    {OPTION_CHECK, "check", NULL, "import: report what will not fit, and change nothing"},
    {OPTION_CONFIG, "config", "FILE", "import --check: check this redis.conf too"},
    {OPTION_REPLACE, "replace", NULL,
     "import of an RDB file, pull: overwrite keys that exist; export: overwrite the file, or all data of the "
     "server"},
    {OPTION_SALVAGE, "salvage", NULL,
     "import of a file: take what comes before the damage; download: take all files that are sound"},
    {OPTION_UNTIL, "until", "TIME", "download, pull from an archive: the data as of this time"},
    {OPTION_BEFORE, "before", "ENTRY", "pull from an archive: the data before this entry"},
    {OPTION_LAST, "last", "NUMBER",
     "upload: keep this many backups in the bucket, and those that the directory has; default: all"},
    {OPTION_NEWEST, "newest", "FILE", "backups: note that this backup was just made, and so is the newest"},
    {OPTION_SKIP, "skip", "PATTERN",
     "import, export, diff, pull: leave out the keys that match; may be repeated"},
    {OPTION_SKIP_UNFIT, "skip-unfit", NULL,
     "import: leave out libraries that kvd refuses; with an RDB file or --by-scan, such keys too"},
    {OPTION_BY_SCAN, "by-scan", NULL, "import of a server: copy with SCAN instead of PSYNC"},
    {OPTION_PSYNC_AS, "psync-as", "NAME", "import of a server: the name that PSYNC has there"},
    {OPTION_SPOOL, "spool", "DIRECTORY",
     "import, export, pull of a file: where temporary files go; default: TMPDIR, or /var/tmp"},
    {OPTION_USERS, "users", NULL, "import of a server: copy only its ACL users"},
    {OPTION_ABORT, "abort", NULL, "import: end an open import; switch: undo an interrupted switch"},
    {OPTION_ANYWAY, "anyway", NULL, "import, export, switch: go on where a safety check has asked for this"},
    {OPTION_THEN, "then", "COMMAND", "switch: a shell command that points the clients at the new server"},
    {OPTION_BACK, "back", NULL, "switch: from kvd to the server that kvcli export keeps up to date"},
    {OPTION_WRITERS_STOPPED, "writers-stopped", NULL,
     "switch: you have stopped all writers, because the server refuses CONFIG"},
    {OPTION_FOR, "for", "SERVER", "export of a file: redis-6, redis-7 (default), redis-7.4 or valkey-9"},
    {OPTION_BACKUP, "backup", "FILE", "export of a file: read this backup instead of the cluster"},
    {OPTION_SLACK, "slack", "TIME", "diff: how far expiries may differ, default 1s"},
    {OPTION_SENTINEL, "sentinel", "NAME",
     "a Redis URL: it names Sentinels, which know the primary by this name"},
    {OPTION_REDIS_PASSWORD_FILE, "redis-passfile", "FILE", "a Redis URL: its password is in this file"},
    {OPTION_REDIS_CA_FILE, "redis-cacert", "FILE", "a rediss:// URL: trust the authorities in this file"},
    {OPTION_REDIS_CERTIFICATE, "redis-cert", "FILE", "a rediss:// URL: the certificate to show"},
    {OPTION_REDIS_KEY, "redis-key", "FILE", "a rediss:// URL: the key of that certificate"},
    {OPTION_REDIS_SERVER_NAME, "redis-sni", "NAME",
     "a rediss:// URL: the name in the server's certificate, if it is not its host"},
    {OPTION_SENTINEL_USER, "sentinel-user", "NAME", "--sentinel: log in to the Sentinels as this user"},
    {OPTION_SENTINEL_PASSWORD_FILE, "sentinel-passfile", "FILE",
     "--sentinel: the Sentinels' own password is in this file"},
    {OPTION_DATABASE, "database", "NUMBER", "import, diff, pull: only this database of the source"},
    {OPTION_INTO, "into", "NUMBER", "--database: its number in kvd; default: the same"},
    {OPTION_CLOSE_ALL, "close-all", NULL,
     "import, switch of one database: the other databases may be closed for writes too"},
};
const size_t OPTION_ROWS_COUNT = sizeof OPTION_ROWS / sizeof OPTION_ROWS[0];
_Static_assert(sizeof OPTION_ROWS / sizeof OPTION_ROWS[0] <= OPTIONS_COUNT_MAX,
               "struct option_forms has room");

/* An option of one word is unknown elsewhere, so that abbreviations keep their meaning. */
static bool is_known_behind(const char *word, int code)
{
    const enum own_word_kind kind = code >= OPTION_MOVE_FIRST ? OWN_WORD_MOVE : OWN_WORD_ARCHIVE;
    return code < OPTION_ARCHIVE_FIRST || (word != NULL && own_words_find(word)->kind == kind);
}

void option_table_make_forms(struct option_forms *forms, const char *word)
{
    size_t names_count = 0;
    *forms = (struct option_forms){.letters = "+:"};
    char *letter = forms->letters + strlen(forms->letters);
    for (size_t i = 0; i < OPTION_ROWS_COUNT; i++) {
        const struct option_row *row = &OPTION_ROWS[i];
        if (row->name != NULL && is_known_behind(word, row->code)) {
            forms->names[names_count++] =
                (struct option){.name = row->name,
                                .has_arg = row->argument == NULL ? no_argument : required_argument,
                                .val = row->code};
        }
        if (row->code <= LETTER_LAST) {
            *letter++ = (char)row->code;
            if (row->argument != NULL) {
                *letter++ = ':';
            }
        }
    }
}

/* Words, wrapped, from the column of the help on. `column` is where the line has got to. */
static void append_wrapped(struct byte_buffer *text, const char *help, size_t column)
{
    if (column + 1 > HELP_INDENT) {
        text_append(text, "\n");
        column = 0;
    }
    text_append_format(text, "%*s", (int)(HELP_INDENT - column), "");
    column = HELP_INDENT;
    for (size_t word; *help != '\0'; help += word + strspn(help + word, " ")) {
        word = strcspn(help, " ");
        if (column > HELP_INDENT && column + 1 + word > HELP_COLUMNS) {
            text_append_format(text, "\n%*s", HELP_INDENT, "");
            column = HELP_INDENT;
        }
        text_append_format(text, "%s%.*s", column > HELP_INDENT ? " " : "", (int)word, help);
        column += word + (column > HELP_INDENT);
    }
    text_append(text, "\n");
}

void option_table_append_help(struct byte_buffer *text)
{
    for (size_t i = 0; i < OPTION_ROWS_COUNT; i++) {
        const struct option_row *row = &OPTION_ROWS[i];
        char form[80], letter[8] = "   ";
        if (row->help == NULL) {
            continue;
        }
        if (row->code <= LETTER_LAST) {
            snprintf(letter, sizeof letter, "-%c%s", row->code, row->name != NULL ? "," : "");
        }
        int size = snprintf(form, sizeof form, "  %s%s%s%s%s", letter, row->name != NULL ? " --" : "",
                            row->name != NULL ? row->name : "", row->argument != NULL ? " " : "",
                            row->argument != NULL ? row->argument : "");
        assert(size > 0 && (size_t)size < sizeof form);
        text_append(text, form);
        append_wrapped(text, row->help, (size_t)size);
    }
}

void option_table_append_lines(struct byte_buffer *text)
{
    for (size_t i = 0; i < OPTION_ROWS_COUNT; i++) {
        const struct option_row *row = &OPTION_ROWS[i];
        if (row->help != NULL) {
            const char letter[2] = {row->code <= LETTER_LAST ? (char)row->code : '\0'};
            text_append_format(text, "option\t%s\t%s\t%s\t%s\n", letter, row->name != NULL ? row->name : "",
                               row->argument != NULL ? row->argument : "", row->help);
        }
    }
    for (size_t i = 0; i < OWN_WORDS_COUNT; i++) {
        const struct own_word *word = &OWN_WORDS[i];
        if (word->kind != OWN_WORD_PROMPT) {
            text_append_format(text, "word\t%s\t%s\t%s\n", word->name, word->syntax, word->summary);
        }
    }
}
