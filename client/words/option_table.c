/* option_table.c: see option_table.h. */
#include "option_table.h"

#include "option_values.h"
#include "text.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

enum { FIRST_ROW_CODE = 256, HELP_INDENT = 31, HELP_COLUMNS = 92 };

enum {
    IMPORTS = MOVE_IMPORT_FILE | MOVE_IMPORT_SERVER,
    EXPORTS = MOVE_EXPORT_FILE | MOVE_EXPORT_SERVER,
    SWITCHES = MOVE_SWITCH | MOVE_SWITCH_BACK,
    WITH_SERVER =
        MOVE_IMPORT_SERVER | MOVE_IMPORT_USERS | MOVE_CHECK | MOVE_EXPORT_SERVER | MOVE_DIFF | MOVE_SWITCH,
    WITH_DATABASE = IMPORTS | MOVE_CHECK | MOVE_DIFF | MOVE_SWITCH | MOVE_PULL | MOVE_EXPORT_SERVER,
};

#define FIELD(field)          .offset = offsetof(struct options, field)
#define TEXT(field)           .kind = OPTION_IS_TEXT, FIELD(field)
#define FLAG(field)           .kind = OPTION_IS_FLAG, FIELD(field)
#define CHOICE(field, chosen) .kind = OPTION_IS_CHOICE, FIELD(field), .choice = (chosen)
#define AGE(field)            .kind = OPTION_IS_AGE, FIELD(field)
#define MOVE(code, its_tasks) TEXT(move.values[code]), .tasks = (its_tasks)

const struct option_row OPTION_ROWS[] = {
    {'c', "cluster", "HOST:PORT,...",
     "nodes to ask first (the others are found); default: KVCLI_CLUSTER, or "
     "127.0.0.1:7000,127.0.0.1:7001,127.0.0.1:7002",
     .kind = OPTION_IS_NODES},
    {'h', NULL, "HOST", "one node to ask first; default: 127.0.0.1", TEXT(host)},
    {'p', NULL, "PORT", "its port; default: 7000", TEXT(port)},
    {'s', NULL, "SOCKET", "the node with this Unix socket", TEXT(socket)},
    {'u', NULL, "URL",
     "redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS; default port: 6379",
     TEXT(url.argument)},
    {'n', NULL, "NUMBER", "the database, 0 to 255; default: 0", .kind = OPTION_IS_DATABASE},
    {0, "user", "NAME", "log in as this user, not as 'default'", TEXT(user)},
    {0, "passfile", "FILE", "the password is in this file", TEXT(password_file)},
    {0, "askpass", NULL, "ask for the password on the terminal", FLAG(asks_password)},
    {'a', "pass", "PASSWORD",
     "the password. Other users of this machine can see it here: kvcli warns of that", TEXT(password)},
    {0, "no-auth-warning", NULL, "do not warn of a password on the command line",
     FLAG(hides_password_warning)},
    {0, "tls", NULL, "encrypt connections, and check the nodes' certificates", FLAG(uses_tls)},
    {0, "cacert", "FILE", "trust the authorities in this file; default: those that this machine trusts",
     TEXT(tls.ca_file)},
    {0, "cacertdir", "DIRECTORY", "trust the authorities in this directory", TEXT(tls.ca_directory)},
    {0, "ca-fingerprint", "SHA256", "use TLS, and trust only the authority with this fingerprint",
     TEXT(tls.ca_fingerprint)},
    {0, "cert", "FILE", "the certificate to show to nodes that want one", TEXT(tls.certificate_file)},
    {0, "key", "FILE", "the key of that certificate", TEXT(tls.key_file)},
    {0, "sni", "NAME", "the name in the nodes' certificates, if it is not their host", TEXT(tls.server_name)},
    {0, "insecure", NULL, "trust every certificate", FLAG(tls.trusts_everybody)},
    {0, "timeout", "TIME",
     "time for one command, retries included: 5s (default), 500ms, 1m; for status: time for each node, "
     "default 1s",
     .kind = OPTION_IS_TIMEOUT},
    {0, "json", NULL, "print one line of JSON per command", CHOICE(output, OUTPUT_JSON)},
    {0, "raw", NULL, "print replies as they are; the default when the output is a pipe or a file",
     CHOICE(output, OUTPUT_RAW)},
    {0, "no-raw", NULL, "print replies with types and quotes; the default on a terminal",
     CHOICE(output, OUTPUT_HUMAN)},
    {'x', NULL, NULL, "read the last argument from standard input", FLAG(last_argument_from_stdin)},
    {0, "eval", "FILE", "run this Lua script. Its keys follow, then a comma by itself, then its arguments",
     TEXT(script_file)},
    {'3', NULL, NULL, "speak RESP3", CHOICE(protocol, 3)},
    {0, "watch", NULL, "status: keep refreshing, until q or Ctrl-C", FLAG(watch)},
    {0, "interval", "TIME",
     "top, status --watch: time between two refreshes, default 1s; archive: between two log files, default "
     "10s",
     .kind = OPTION_IS_INTERVAL},
    {0, "no-wait", NULL, "add, promote, ...: exit once the change has begun, instead of showing its progress",
     FLAG(no_wait)},
    {0, "from", "HOST:PORT", "backup, archive: read from this node; default: a follower, if there is one",
     .kind = OPTION_IS_FROM},
    {0, "stale", NULL, "backup: take the data that the node has, even if there is no leader", FLAG(stale)},
    {0, "pipe", NULL,
     "send many commands from standard input, one per line or in RESP, without waiting for each reply",
     CHOICE(action, OPTIONS_PIPE)},
    {0, "scan", NULL, "print all keys", CHOICE(action, OPTIONS_SCAN)},
    {0, "bigkeys", NULL, "print the keys of each type that have the most elements",
     CHOICE(action, OPTIONS_BIG_KEYS)},
    {0, "memkeys", NULL, "print the keys of each type that have the most bytes",
     CHOICE(action, OPTIONS_MEMORY_KEYS)},
    {0, "pattern", "PATTERN", "--scan, --bigkeys, --memkeys, pull: only keys that match, as 'user:*'",
     TEXT(pattern)},
    {0, "count", "NUMBER", "--scan, --bigkeys, --memkeys: how many keys one step looks at, default 1000",
     TEXT(scan_count)},
    {0, "help", NULL, "print this text", CHOICE(action, OPTIONS_HELP)},
    {0, "version", NULL, "print the version", CHOICE(action, OPTIONS_VERSION)},
    {0, "print-tables", NULL, NULL, CHOICE(action, OPTIONS_PRINT_TABLES)},
    {0, "keep", "TIME", "archive: how far back a restore can go, default 7d", AGE(archive.keep_ms),
     .is_for_archive = true},
    {0, "backup-every", "TIME",
     "archive: time between two backups; default: 1d, and extra ones while the log grows fast",
     AGE(archive.backup_every_ms), .is_for_archive = true},
    {0, "find", NULL, "archive: show when a database was flushed, or when KEY was deleted",
     FLAG(archive.finds), .is_for_archive = true},
    {0, "bucket", "REMOTE:PATH", "archive: keep a compressed copy in object storage, with rclone",
     TEXT(archive.bucket), .is_for_archive = true},
    {0, "check", NULL, "import: report what will not fit, and change nothing",
     MOVE(OPTION_CHECK, MOVE_CHECK)},
    {0, "config", "FILE", "import --check: check this redis.conf too", MOVE(OPTION_CONFIG, MOVE_CHECK)},
    {0, "replace", NULL,
     "import of an RDB file, pull: overwrite keys that exist; export: overwrite the file, or all data of the "
     "server",
     MOVE(OPTION_REPLACE, MOVE_IMPORT_FILE | EXPORTS | MOVE_PULL)},
    {0, "replace-all", NULL, "export to a server: as --replace, but also delete what an import left there",
     MOVE(OPTION_REPLACE_ALL, MOVE_EXPORT_SERVER)},
    {0, "salvage", NULL,
     "import of a file: take what comes before the damage; download: take all files that are sound",
     MOVE(OPTION_SALVAGE, MOVE_IMPORT_FILE | MOVE_DOWNLOAD)},
    {0, "until", "TIME", "download, pull from an archive: the data as of this time",
     MOVE(OPTION_UNTIL, MOVE_PULL | MOVE_DOWNLOAD)},
    {0, "before", "ENTRY", "pull from an archive: the data before this entry",
     MOVE(OPTION_BEFORE, MOVE_PULL)},
    {0, "last", "NUMBER",
     "upload: keep this many backups in the bucket, and those that the directory has; default: all",
     MOVE(OPTION_LAST, MOVE_UPLOAD)},
    {0, "newest", "FILE", "backups: note that this backup was just made, and so is the newest",
     MOVE(OPTION_NEWEST, MOVE_LIST_BACKUPS)},
    {0, "skip", "PATTERN", "import, export, diff, pull: leave out the keys that match; may be repeated",
     .kind = OPTION_IS_SKIP, FIELD(move.values[OPTION_SKIP]),
     .tasks = IMPORTS | EXPORTS | MOVE_CHECK | MOVE_DIFF | MOVE_PULL},
    {0, "skip-unfit", NULL,
     "import: leave out libraries that kvd refuses; with an RDB file or --by-scan, such keys too",
     MOVE(OPTION_SKIP_UNFIT, IMPORTS)},
    {0, "by-scan", NULL, "import of a server: copy with SCAN instead of PSYNC",
     MOVE(OPTION_BY_SCAN, MOVE_IMPORT_SERVER)},
    {0, "psync-as", "NAME", "import of a server: the name that PSYNC has there",
     MOVE(OPTION_PSYNC_AS, MOVE_IMPORT_SERVER | MOVE_CHECK)},
    {0, "spool", "DIRECTORY",
     "import, export, pull of a file: where temporary files go; default: TMPDIR, or /var/tmp",
     MOVE(OPTION_SPOOL, IMPORTS | MOVE_CHECK | MOVE_EXPORT_FILE | MOVE_DIFF | MOVE_PULL)},
    {0, "users", NULL, "import of a server: copy only its ACL users", MOVE(OPTION_USERS, MOVE_IMPORT_USERS)},
    {0, "abort", NULL, "import: end an open import; switch: undo an interrupted switch",
     MOVE(OPTION_ABORT, MOVE_IMPORT_ABORT | MOVE_SWITCH)},
    {0, "anyway", NULL,
     "import, export, switch: continue despite a safety check whose message names this option",
     MOVE(OPTION_ANYWAY, IMPORTS | MOVE_CHECK | MOVE_IMPORT_ABORT | MOVE_EXPORT_SERVER | SWITCHES)},
    {0, "then", "COMMAND", "switch: a shell command that points the clients at the new server",
     MOVE(OPTION_THEN, SWITCHES)},
    {0, "back", NULL, "switch: from kvd to the server that kvcli export keeps up to date",
     MOVE(OPTION_BACK, MOVE_SWITCH_BACK)},
    {0, "writers-stopped", NULL, "switch: you have stopped all writers, because the server refuses CONFIG",
     MOVE(OPTION_WRITERS_STOPPED, MOVE_SWITCH)},
    {0, "for", "SERVER", "export of a file: redis-6, redis-7 (default), redis-7.4, redis-8.6 or valkey-9",
     MOVE(OPTION_FOR, MOVE_EXPORT_FILE)},
    {0, "backup", "FILE", "export of a file: read this backup instead of the cluster",
     MOVE(OPTION_BACKUP, MOVE_EXPORT_FILE)},
    {0, "slack", "TIME", "diff: how far expiries may differ, default 1s", MOVE(OPTION_SLACK, MOVE_DIFF)},
    {0, "sentinel", "NAME", "a Redis URL: it names Sentinels, which know the primary by this name",
     MOVE(OPTION_SENTINEL, WITH_SERVER)},
    {0, "redis-passfile", "FILE", "a Redis URL: its password is in this file",
     MOVE(OPTION_REDIS_PASSWORD_FILE, WITH_SERVER | MOVE_PULL)},
    {0, "redis-cacert", "FILE", "a rediss:// URL: trust the authorities in this file",
     MOVE(OPTION_REDIS_CA_FILE, WITH_SERVER | MOVE_PULL)},
    {0, "redis-cert", "FILE", "a rediss:// URL: the certificate to show",
     MOVE(OPTION_REDIS_CERTIFICATE, WITH_SERVER | MOVE_PULL)},
    {0, "redis-key", "FILE", "a rediss:// URL: the key of that certificate",
     MOVE(OPTION_REDIS_KEY, WITH_SERVER | MOVE_PULL)},
    {0, "redis-sni", "NAME", "a rediss:// URL: the name in the server's certificate, if it is not its host",
     MOVE(OPTION_REDIS_SERVER_NAME, WITH_SERVER | MOVE_PULL)},
    {0, "sentinel-user", "NAME", "--sentinel: log in to the Sentinels as this user",
     MOVE(OPTION_SENTINEL_USER, WITH_SERVER)},
    {0, "sentinel-passfile", "FILE", "--sentinel: the Sentinels' own password is in this file",
     MOVE(OPTION_SENTINEL_PASSWORD_FILE, WITH_SERVER)},
    {0, "database", "NUMBER", "import, export to a server, diff, pull: only this database of the source",
     MOVE(OPTION_DATABASE, WITH_DATABASE)},
    {0, "into", "NUMBER",
     "--database: its number in the target; default: the same, or for an export the one that it was imported "
     "from",
     MOVE(OPTION_INTO, WITH_DATABASE)},
    {0, "close-all", NULL, "import, switch of one database: the other databases may be closed for writes too",
     MOVE(OPTION_CLOSE_ALL, IMPORTS | MOVE_SWITCH)},
};
const size_t OPTION_ROWS_COUNT = sizeof OPTION_ROWS / sizeof OPTION_ROWS[0];
_Static_assert(sizeof OPTION_ROWS / sizeof OPTION_ROWS[0] <= OPTIONS_COUNT_MAX,
               "struct option_forms has room");

/* An option of one word is unknown elsewhere, so that abbreviations keep their meaning. */
static bool is_known_after(const char *word, const struct option_row *row)
{
    const enum own_word_kind kind = row->is_for_archive ? OWN_WORD_ARCHIVE : OWN_WORD_MOVE;
    return (row->tasks == 0 && !row->is_for_archive) || (word != NULL && own_words_find(word)->kind == kind);
}

const struct option_row *option_table_find(int code)
{
    const struct option_row *row = &OPTION_ROWS[code >= FIRST_ROW_CODE ? code - FIRST_ROW_CODE : 0];
    while (code < FIRST_ROW_CODE && row->letter != code) {
        row++;
    }
    assert(row < OPTION_ROWS + OPTION_ROWS_COUNT);
    return row;
}

void option_table_make_forms(struct option_forms *forms, const char *word)
{
    size_t names_count = 0;
    *forms = (struct option_forms){.letters = "+:"};
    char *letter = forms->letters + strlen(forms->letters);
    for (size_t i = 0; i < OPTION_ROWS_COUNT; i++) {
        const struct option_row *row = &OPTION_ROWS[i];
        if (row->name != NULL && is_known_after(word, row)) {
            forms->names[names_count++] =
                (struct option){.name = row->name,
                                .has_arg = row->argument == NULL ? no_argument : required_argument,
                                .val = row->letter != 0 ? row->letter : FIRST_ROW_CODE + (int)i};
        }
        if (row->letter != 0) {
            *letter++ = row->letter;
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

static unsigned tasks_of(const char *word)
{
    static const struct {
        const char *word;
        unsigned tasks;
    } words[] = {{"import", IMPORTS | MOVE_IMPORT_USERS | MOVE_IMPORT_ABORT | MOVE_CHECK},
                 {"export", EXPORTS},
                 {"diff", MOVE_DIFF},
                 {"switch", SWITCHES},
                 {"pull", MOVE_PULL},
                 {"upload", MOVE_UPLOAD},
                 {"download", MOVE_DOWNLOAD},
                 {"backups", MOVE_LIST_BACKUPS}};
    unsigned tasks = 0;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        tasks |= strcmp(words[i].word, word) == 0 ? words[i].tasks : 0;
    }
    return tasks;
}

/* Without tasks, the help names the words: "backup, archive: ...". There "add" stands for all changes. */
static bool is_for(const struct option_row *row, const struct own_word *word)
{
    if (row->tasks != 0) {
        return (row->tasks & tasks_of(word->name)) != 0;
    }
    const char *name = word->kind == OWN_WORD_CHANGE ? "add" : word->name;
    for (const char *at = row->help; (at = strstr(at, name)) != NULL; at++) {
        const char *end = at + strlen(name);
        if ((at == row->help || at[-1] == ' ') &&
            (*end == ':' || *end == ',' || strncmp(end, " --", 3) == 0)) {
            return true;
        }
    }
    return false;
}

void option_table_append_help(struct byte_buffer *text, const struct own_word *word)
{
    for (size_t i = 0; i < OPTION_ROWS_COUNT; i++) {
        const struct option_row *row = &OPTION_ROWS[i];
        char form[80], letter[8] = "   ";
        if (row->help == NULL || (word != NULL && !is_for(row, word))) {
            continue;
        }
        if (row->letter != 0) {
            snprintf(letter, sizeof letter, "-%c%s", row->letter, row->name != NULL ? "," : "");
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
            const char letter[2] = {row->letter};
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
