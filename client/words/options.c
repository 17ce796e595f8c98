/* options.c: kvcli's command line and environment. */
#include "options.h"

#include "allocate.h"
#include "database_choice.h"
#include "option_table.h"
#include "own_words.h"
#include "typed_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NO_CLUSTER_MODE "kvcli always follows redirects, so leave out the -c of redis-cli."

static const char default_nodes[] = "127.0.0.1:7000,127.0.0.1:7001,127.0.0.1:7002";

static bool options_parse_time(const char *text, double milliseconds_max, uint64_t *milliseconds)
{
    static const struct {
        const char *unit;
        double milliseconds;
    } units[] = {{"", 1000}, {"s", 1000}, {"ms", 1}, {"m", 60000}, {"h", 3600e3}, {"d", 86400e3}};
    char *end;
    size_t size = strspn(text, "0123456789.");
    double value = strtod(text, &end);
    if (size == 0 || end != text + size) {
        return false;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        double result = value * units[i].milliseconds;
        if (strcmp(end, units[i].unit) == 0 && result >= 1 && result <= milliseconds_max) {
            *milliseconds = (uint64_t)result;
            return true;
        }
    }
    return false;
}

bool options_parse_duration(const char *text, uint64_t *milliseconds)
{
    return options_parse_time(text, 86400e3, milliseconds);
}

static bool options_set_nodes(struct options *options, const char *text, const char *source, char *error,
                              size_t error_bytes)
{
    const char *wrong;
    size_t wrong_size;
    char *copy = allocate_copy(text, strlen(text));
    bool fine = endpoint_list_parse(&options->nodes, typed_text_clean(copy, true), &wrong, &wrong_size);
    if (!fine) {
        snprintf(error, error_bytes, "%s: '%.*s' is not HOST:PORT", source,
                 wrong_size > 80 ? 80 : (int)wrong_size, wrong);
    }
    free(copy);
    return fine;
}

/* -h and -p, which may come in any order. An IPv6 address needs no brackets here; a host may have its port.
 */
static bool options_set_host(struct options *options, char *error, size_t error_bytes)
{
    const char *host = options->host == NULL ? "127.0.0.1" : options->host;
    const char *port = options->port == NULL ? "7000" : options->port;
    const char *colon = strchr(host, ':');
    bool is_bare_address = colon != NULL && strchr(colon + 1, ':') != NULL && host[0] != '[';
    bool has_port = !is_bare_address && (host[0] == '[' ? strstr(host, "]:") != NULL : colon != NULL);
    char text[ENDPOINT_TEXT_BYTES_MAX + 8];
    int size = has_port ? snprintf(text, sizeof text, "%s", host)
                        : snprintf(text, sizeof text, is_bare_address ? "[%s]:%s" : "%s:%s", host, port);
    bool is_sound = host[0] != '\0' && strspn(port, "0123456789") == strlen(port) &&
                    !(has_port && options->port != NULL) && size < (int)sizeof text;
    if (!is_sound || !endpoint_parse(text, (size_t)size, 0, &options->nodes.items[0])) {
        snprintf(error, error_bytes, "-h '%.80s' with -p '%.20s' does not name a node", host, port);
        return false;
    }
    options->nodes.count = 1;
    return true;
}

static bool options_set_socket(struct options *options, char *error, size_t error_bytes)
{
    if (!endpoint_set_socket(&options->nodes.items[0], options->socket)) {
        snprintf(error, error_bytes, "-s '%.120s': the path of a socket has 1 to %d bytes", options->socket,
                 ENDPOINT_HOST_BYTES_MAX - 1);
        return false;
    }
    options->nodes.count = 1;
    if (!options->from_given) { /* a backup is made of this node */
        options->from = options->nodes.items[0];
        options->from_given = options->action == OPTIONS_BACKUP || options->action == OPTIONS_ARCHIVE;
    }
    return true;
}

static bool options_set_url(struct options *options, char *error, size_t error_bytes)
{
    char *text = allocate_copy(options->url.argument, strlen(options->url.argument));
    struct server_url url = {0};
    options->nodes.count = 0;
    const char *problem = strlen(text) >= sizeof options->url.login
                              ? "the URL is too long"
                              : server_url_split(text, SERVER_URL_PORT, &url, &options->nodes);
    if (problem == NULL && url.database != NULL && !options->database_given) {
        options->database_given = true;
        problem =
            database_choice_parse(url.database, &options->database) ? NULL : "the URL has no valid database";
    }
    snprintf(options->url.login, sizeof options->url.login, "%s", url.login != NULL ? url.login : "");
    options->uses_tls |= url.uses_tls;
    if (problem != NULL) {
        snprintf(error, error_bytes, "-u: %s", problem);
    }
    free(text);
    return problem == NULL;
}

/* One node, if it was named. */
static bool options_set_node(struct options *options, char *error, size_t error_bytes)
{
    bool host_given = options->host != NULL || options->port != NULL;
    if (options->url.argument != NULL && (options->cluster_given || host_given || options->socket != NULL)) {
        snprintf(error, error_bytes, "-u names a node, and so do -c, -h, -p and -s: use one of them");
        return false;
    }
    if (options->url.argument != NULL) {
        return options_set_url(options, error, error_bytes);
    }
    if (options->cluster_given && host_given) {
        snprintf(error, error_bytes,
                 "-c names nodes, and so do -h and -p: use one of them. " NO_CLUSTER_MODE);
        return false;
    }
    if (options->socket != NULL && (options->cluster_given || host_given)) {
        snprintf(error, error_bytes, "-s names a node, and so do -c, -h and -p: use one of them");
        return false;
    }
    if (options->socket != NULL) {
        return options_set_socket(options, error, error_bytes);
    }
    return !host_given || options_set_host(options, error, error_bytes);
}

static bool options_set_duration(const char *name, const char *text, uint64_t *milliseconds, char *error,
                                 size_t error_bytes)
{
    if (options_parse_duration(text, milliseconds)) {
        return true;
    }
    snprintf(error, error_bytes, "%s: '%.40s' is not a time such as 5s, 500ms or 1m", name, text);
    return false;
}

static bool options_set_age(const char *name, const char *text, uint64_t *milliseconds, char *error,
                            size_t error_bytes)
{
    /* A bare 7 would be seconds, and nearly all of the archive would go. */
    if (text[strspn(text, "0123456789.")] != '\0' &&
        options_parse_time(text, 36500 * 86400e3, milliseconds)) {
        return true;
    }
    snprintf(error, error_bytes, "--%s: '%.40s' is not a time such as 7d, 12h or 30m", name, text);
    return false;
}

static bool options_set_from(struct options *options, const char *value, char *error, size_t error_bytes)
{
    options->from_given =
        endpoint_parse(value, strlen(value), 0, &options->from) && options->from.host[0] != '\0';
    if (!options->from_given) {
        snprintf(error, error_bytes, "--from: '%.80s' is not HOST:PORT", value);
    }
    return options->from_given;
}

static bool options_set_database(struct options *options, const char *value, char *error, size_t error_bytes)
{
    options->database_given = true;
    if (database_choice_parse(value, &options->database)) {
        return true;
    }
    snprintf(error, error_bytes, "-n: '%.40s' is not the number of a database, 0 to %d", value,
             DATABASE_CHOICE_MAX);
    return false;
}

static bool options_apply(struct options *options, const struct option_row *row, const char *value,
                          char *error, size_t error_bytes)
{
    void *field = (char *)options + row->offset;
    switch (row->kind) {
    case OPTION_IS_SKIP:
        if (options->move.skips_count++ < MOVE_SKIPS_MAX) {
            options->move.skips[options->move.skips_count - 1] = value;
        }
        __attribute__((fallthrough));
    case OPTION_IS_TEXT:
        memcpy(field, &value, sizeof value);
        break;
    case OPTION_IS_FLAG:
        *(bool *)field = true;
        break;
    case OPTION_IS_CHOICE:
        memcpy(field, &row->choice, sizeof row->choice);
        break;
    case OPTION_IS_AGE:
        return options_set_age(row->name, value, field, error, error_bytes);
    case OPTION_IS_NODES:
        options->cluster_given = true;
        return options_set_nodes(options, value, "-c", error, error_bytes);
    case OPTION_IS_DATABASE:
        return options_set_database(options, value, error, error_bytes);
    case OPTION_IS_TIMEOUT:
        options->timeout_given = true;
        return options_set_duration("--timeout", value, &options->timeout_ms, error, error_bytes);
    case OPTION_IS_INTERVAL:
        options->interval_given = true;
        return options_set_duration("--interval", value, &options->interval_ms, error, error_bytes);
    case OPTION_IS_FROM:
        return options_set_from(options, value, error, error_bytes);
    }
    return true;
}

/* No host begins with a dash. So in "-c -p 7000", the value of -c is missing. */
static bool lacks_address(const struct option_row *row, char *error, size_t error_bytes)
{
    const bool takes_address =
        row->kind == OPTION_IS_FROM || (row->letter != 0 && strchr("chsu", row->letter));
    if (!takes_address || optarg[0] != '-') {
        return false;
    }
    snprintf(error, error_bytes, "%s is missing before %.20s%s", row->argument, optarg,
             row->letter == 'c' ? ". " NO_CLUSTER_MODE : "");
    return true;
}

/* The options from `optind` up to the first word that is none. */
static bool options_parse_run(struct options *options, int argc, char *const *argv, char *error,
                              size_t error_bytes)
{
    struct option_forms forms;
    option_table_make_forms(&forms, options->word);
    for (;;) {
        int at = optind;
        int option = getopt_long(argc, argv, forms.letters, forms.names, NULL);
        if (option == -1) {
            return true;
        }
        if (option == ':' && optopt == 'h') { /* -h alone asks for help */
            options->action = OPTIONS_HELP;
            return true;
        }
        if (option != '?' && option != ':' && lacks_address(option_table_find(option), error, error_bytes)) {
            return false;
        }
        if (option == '?' || option == ':') {
            const char *word = at > 0 && at < argc ? argv[at] : argv[optind - 1];
            snprintf(error, error_bytes, option == ':' ? "%.80s needs a value" : "unknown option %.80s",
                     word);
            return false;
        }
        if (!options_apply(options, option_table_find(option), optarg != NULL ? optarg : "", error,
                           error_bytes)) {
            return false;
        }
    }
}

static enum options_action options_word_action(enum own_word_kind kind)
{
    switch (kind) {
    case OWN_WORD_STATUS:
        return OPTIONS_STATUS;
    case OWN_WORD_CHECK:
        return OPTIONS_CHECK;
    case OWN_WORD_TOP:
        return OPTIONS_TOP;
    case OWN_WORD_CHANGE:
        return OPTIONS_CHANGE;
    case OWN_WORD_FINALIZE:
        return OPTIONS_FINALIZE;
    case OWN_WORD_COMPACT:
        return OPTIONS_COMPACT;
    case OWN_WORD_BACKUP:
        return OPTIONS_BACKUP;
    case OWN_WORD_VERIFY:
        return OPTIONS_VERIFY;
    case OWN_WORD_FOLLOW:
        return OPTIONS_FOLLOW;
    case OWN_WORD_ARCHIVE:
        return OPTIONS_ARCHIVE;
    case OWN_WORD_MOVE:
        return OPTIONS_MOVE;
    case OWN_WORD_PROMPT:
    case OWN_WORD_HELP:
        break;
    }
    return OPTIONS_COMMAND;
}

static bool options_check_move(const struct options *options, char *error, size_t error_bytes)
{
    const enum move_task task = move_options_task(&options->move, options->word, options->arguments[0]);
    for (const struct option_row *row = OPTION_ROWS; row < OPTION_ROWS + OPTION_ROWS_COUNT; row++) {
        if (row->tasks != 0 && (row->tasks & task) == 0 &&
            *(const char *const *)((const char *)options + row->offset) != NULL) {
            snprintf(error, error_bytes, "--%s does not fit here. It is for %s", row->name, row->help);
            return false;
        }
    }
    return move_options_check(&options->move, options->word, options->arguments[0], error, error_bytes);
}

/* What stands behind one of our own words: arguments, and options between and behind them. */
static bool options_parse_word(struct options *options, const struct own_word *word, int argc,
                               char *const *argv, char *error, size_t error_bytes)
{
    options->word = word->name;
    for (;;) {
        if (!options_parse_run(options, argc, argv, error, error_bytes)) {
            return false;
        }
        if (optind >= argc) {
            break;
        }
        if (options->arguments_count == word->arguments_max) {
            snprintf(error, error_bytes,
                     word->arguments_max == 0 ? "%s takes no arguments, but got '%.80s'"
                                              : "%s: '%.80s' is one argument too many",
                     word->name, argv[optind]);
            return false;
        }
        options->arguments[options->arguments_count++] = argv[optind++];
    }
    bool asks = options->action != OPTIONS_COMMAND;
    if (!asks && options->arguments_count < word->arguments_min) {
        snprintf(error, error_bytes, "%s needs: %s", word->name, word->syntax);
        return false;
    }
    options->action = asks ? options->action : options_word_action(word->kind);
    const bool archives = options->action == OPTIONS_ARCHIVE && !options->archive.finds;
    if (archives && options->arguments_count > 1) {
        snprintf(error, error_bytes, "archive: '%.80s' is one argument too many", options->arguments[1]);
        return false;
    }
    return options->action != OPTIONS_MOVE || options_check_move(options, error, error_bytes);
}

/* `kvcli import status` means the server's command. */
static bool options_name_subcommand(const struct own_word *word, const char *next)
{
    static const char *const names[] = {"begin", "end", "help", "status", "step"};
    for (size_t i = 0; strcmp(word->name, "import") == 0 && i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(next, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

bool options_only_print(const struct options *options)
{
    return options->action == OPTIONS_HELP || options->action == OPTIONS_VERSION ||
           options->action == OPTIONS_PRINT_TABLES;
}

/* The option that has chosen to go through all keys; NULL: none. */
static const char *options_scanning_option(const struct options *options)
{
    return options->action == OPTIONS_SCAN          ? "--scan"
           : options->action == OPTIONS_BIG_KEYS    ? "--bigkeys"
           : options->action == OPTIONS_MEMORY_KEYS ? "--memkeys"
                                                    : NULL;
}

/* Options that are for one word only. */
static bool options_check_place(const struct options *options, char *error, size_t error_bytes)
{
    const bool scans = options_scanning_option(options) != NULL;
    const bool pulls = options->word != NULL && strcmp(options->word, "pull") == 0;
    const struct {
        bool given;
        enum options_action action;
        const char *text;
    } places[] = {
        {options->watch, OPTIONS_STATUS, "--watch is for 'kvcli status'"},
        {options->from_given && options->action != OPTIONS_ARCHIVE, OPTIONS_BACKUP,
         "--from is for 'kvcli backup' and archive"},
        {options->script_file != NULL, OPTIONS_COMMAND, "--eval takes only keys and arguments"},
        {options->stale, OPTIONS_BACKUP, "--stale is for 'kvcli backup'"},
        {options->no_wait, OPTIONS_CHANGE, "--no-wait is for changes of the members, as 'kvcli add'"},
        {options->pattern != NULL && !scans && !pulls, OPTIONS_SCAN,
         "--pattern is for 'kvcli --scan', --bigkeys and --memkeys, and for pull"},
        {options->scan_count != NULL && !scans, OPTIONS_SCAN,
         "--count is for 'kvcli --scan', --bigkeys and --memkeys"},
    };
    bool asks = options_only_print(options);
    for (size_t i = 0; !asks && i < sizeof places / sizeof places[0]; i++) {
        if (places[i].given && options->action != places[i].action) {
            snprintf(error, error_bytes, "%s", places[i].text);
            return false;
        }
    }
    return true;
}

void options_trim_environment(char *const *variables)
{
    for (; *variables != NULL; variables++) {
        if (strncmp(*variables, "KVCLI_", strlen("KVCLI_")) == 0 && typed_text_ends_with(*variables, "\r")) {
            (*variables)[strlen(*variables) - 1] = '\0';
        }
    }
}

const char *options_take_authority(struct options *options, const char *environment_file)
{
    struct node_tls_settings *tls = &options->tls;
    if (environment_file == NULL || environment_file[0] == '\0') {
        const bool sets_tls = tls->ca_file != NULL || tls->ca_directory != NULL ||
                              tls->certificate_file != NULL || tls->key_file != NULL ||
                              tls->server_name != NULL || tls->trusts_everybody;
        return sets_tls && !options->uses_tls
                   ? "--cacert, --cacertdir, --cert, --key, --sni and --insecure are for --tls"
                   : NULL;
    }
    options->uses_tls = true;
    if (tls->ca_file == NULL && tls->ca_directory == NULL) {
        tls->ca_file = environment_file;
    }
    return NULL;
}

static bool options_check_database(const struct options *options, char *error, size_t error_bytes)
{
    const bool archives = options->action == OPTIONS_ARCHIVE && !options->archive.finds;
    if ((archives || options->action == OPTIONS_MOVE) && options->database != 0) {
        snprintf(error, error_bytes, "%s works on all databases, so it takes no -n, and no database in -u%s",
                 options->word, archives ? "" : ". import, diff and pull take --database");
        return false;
    }
    return true;
}

static bool options_check_access(const struct options *options, char *error, size_t error_bytes)
{
    const struct node_tls_settings *tls = &options->tls;
    int passwords =
        (options->password != NULL) + (options->password_file != NULL) + (options->asks_password ? 1 : 0);
    const char *problem = NULL;
    if ((tls->certificate_file == NULL) != (tls->key_file == NULL)) {
        problem = "--cert and --key belong together";
    } else if (passwords > 1) {
        problem = "-a, --passfile and --askpass each give the password: use one of them";
    }
    if (problem != NULL) {
        snprintf(error, error_bytes, "%s", problem);
    }
    return problem == NULL;
}

bool options_parse(struct options *options, int argc, char *const *argv, const char *environment_nodes,
                   char *error, size_t error_bytes)
{
    *options = (struct options){.protocol = 2, .timeout_ms = 5000, .interval_ms = 1000};
    bool from_environment = environment_nodes != NULL && environment_nodes[0] != '\0';
    if (!options_set_nodes(options, from_environment ? environment_nodes : default_nodes, "KVCLI_CLUSTER",
                           error, error_bytes)) {
        return false;
    }
    opterr = 0;
    optind = 0; /* makes getopt start afresh */
    if (!options_parse_run(options, argc, argv, error, error_bytes)) {
        return false;
    }
    options->first_argument = optind;
    bool asks = options->action != OPTIONS_COMMAND;
    const bool has_script = options->script_file != NULL;
    const struct own_word *word = !asks && !has_script && optind < argc ? own_words_find(argv[optind]) : NULL;
    bool own = word != NULL && options_word_action(word->kind) != OPTIONS_COMMAND &&
               !(optind + 1 < argc && options_name_subcommand(word, argv[optind + 1]));
    if (own) {
        optind++;
        if (!options_parse_word(options, word, argc, argv, error, error_bytes)) {
            return false;
        }
    }
    options->uses_tls |= options->tls.ca_fingerprint != NULL;
    if (options->archive.bucket != NULL && options->archive.bucket[0] == '\0') {
        options->archive.bucket = NULL; /* a service passes an empty variable */
    }
    if (!options_check_place(options, error, error_bytes) ||
        !options_check_access(options, error, error_bytes) ||
        !options_set_node(options, error, error_bytes) ||
        !options_check_database(options, error, error_bytes)) {
        return false;
    }
    const char *alone = options->action == OPTIONS_PIPE ? "--pipe" : options_scanning_option(options);
    if (alone != NULL && optind < argc) {
        snprintf(error, error_bytes, "%s takes no command, but got '%.80s'", alone, argv[optind]);
        return false;
    }
    if (options->last_argument_from_stdin &&
        (own || (!asks && !has_script && options->first_argument >= argc))) {
        snprintf(error, error_bytes, "-x needs a command whose last argument it is to read");
        return false;
    }
    return true;
}
