/* config.c: reads the three sources, the weakest first, and collects what is wrong with them.
 *
 * Unknown names are errors everywhere, with one exception: environment variables that Kubernetes makes up for
 * a service called "kvd" (KVD_SERVICE_HOST, KVD_PORT_7000_TCP...) are not ours and are passed over. Names
 * that Redis has are not unknown: see config_redis.c.
 */
#include "allocate.h"
#include "config_internal.h"
#include "storage_hash.h"
#include "typed_text.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PROBLEM_BYTES_MAX = 200, ORIGIN_BYTES_MAX = 600 };

/* One pass over one source. */
struct source {
    struct config *config;
    struct config_errors *errors;
    bool refuse_doubles;
    bool may_have_comments; /* behind values */
    bool is_file;
    bool seen[CONFIG_SETTINGS_MAX]; /* whether this source gave it */
};

/* What somebody meant by the value of a setting; free() it. A secret is what it is to the last blank, for the
 * other members have the same; and so is a path under which there is something. */
static char *meant_value(const struct setting *setting, const char *value, bool may_have_comment)
{
    char *copy = config_copy_text(value);
    bool is_literal =
        setting->type == SETTING_SECRET || (setting->type == SETTING_PATH && access(value, F_OK) == 0);

    if (setting->type == SETTING_LIST && strlen(value) < CONFIG_TEXT_BYTES_MAX) {
        if (may_have_comment) {
            typed_text_cut_comment(copy);
        }
        char *list = config_clean_list(setting, copy);

        free(copy);
        return list;
    }
    if (!is_literal) {
        char *clean = typed_text_clean(copy, may_have_comment);

        memmove(copy, clean, strlen(clean) + 1);
    }
    return copy;
}

/* Text is looked at when all settings are known; what can never be right is refused here, where it stands. */
static bool set_value(struct source *source, const struct setting *setting, const char *value, char *problem,
                      size_t problem_bytes)
{
    const char *doubt =
        setting->type == SETTING_SECRET || config_is_first_text(setting) ? NULL : typed_text_doubt(value);
    struct config_readings readings;

    if (config_has_short_unit(setting, value, &readings)) {
        char size[CONFIG_VALUE_BYTES_MAX];

        config_format_size(readings.in_1024s, size);
        (void)snprintf(problem, problem_bytes,
                       "can mean two sizes: write %" PRIu64
                       " to count in thousands, as Redis does, or %s to count in 1,024s",
                       readings.in_thousands, size);
        return false;
    }
    if (setting->type == SETTING_PATH && access(value, F_OK) == 0) {
        doubt = NULL;
    } else if (setting->type == SETTING_PATH && value[0] == '~' && (value[1] == '/' || value[1] == '\0')) {
        doubt = "begins with ~, which only a shell knows: write the whole path";
    } else if (setting->type == SETTING_PATH && value[0] == '%' && isalpha((unsigned char)value[1]) &&
               value[2] == '/') {
        doubt = "begins with a specifier of systemd, which it knows in units only: write the whole path";
    }
    if (doubt != NULL) {
        (void)snprintf(problem, problem_bytes, "%s", doubt);
        return false;
    }
    return config_set(source->config, setting, value, problem, problem_bytes);
}

static void append_to_list(struct config *config, const struct setting *setting, const char *value)
{
    char **text = config_text(config, setting);
    size_t bytes = strlen(*text) + strlen(value) + 2;
    char *joined = allocate_zeroed(1, bytes);

    (void)snprintf(joined, bytes, "%s,%s", *text, value);
    free(*text);
    *text = joined;
}

static void apply_value(struct source *source, const struct setting *setting, const char *origin,
                        const char *value)
{
    size_t place = (size_t)(setting - source->config->table->rows);
    bool is_second = source->seen[place];
    char problem[PROBLEM_BYTES_MAX] = "";

    assert(place < CONFIG_SETTINGS_MAX);
    /* A variable that some script forgot to fill must not quietly mean "no members" or "no secret". */
    if (value[strspn(value, " \t")] == '\0' && !config_is_first_text(setting)) {
        config_error_add(source->errors, "%s: %s is given without a value; leave it out for the default.",
                         origin, setting->name);
        return;
    }
    if (is_second && source->refuse_doubles && setting->type != SETTING_LIST) {
        config_error_add(source->errors, "%s: %s is given a second time.", origin, setting->name);
        return;
    }
    source->seen[place] = true;
    free(source->config->origins[place]);
    source->config->origins[place] = config_copy_text(origin);
    source->config->is_from_file[place] = source->is_file;
    if (strlen(value) >= CONFIG_TEXT_BYTES_MAX) {
        config_error_add(source->errors, "%s: the value of %s is too long.", origin, setting->name);
    } else if (is_second && setting->type == SETTING_LIST && typed_text_doubt(value) == NULL) {
        append_to_list(source->config, setting, value);
    } else if (!set_value(source, setting, value, problem, sizeof problem)) {
        config_error_add(source->errors, "%s: %s: \"%.100s\" %s.", origin, setting->name, value, problem);
    }
}

/* `origin` is where it stands: "kvd.conf:7", "environment variable KVD_ID", "flag --id". */
static void apply(struct source *source, const struct setting *setting, const char *origin, const char *value)
{
    char *meant = meant_value(setting, value, source->may_have_comments);

    apply_value(source, setting, origin, meant);
    free(meant);
}

/* False: Redis has no such setting either. */
static bool apply_of_redis(struct source *source, const char *origin, const char *name, const char *value)
{
    if (source->config->table != &CONFIG_NODE_TABLE) {
        return false;
    }
    char *copy = config_copy_text(value);
    const char *clean = typed_text_clean(copy, source->may_have_comments);
    const struct setting *setting = config_translate(name, &clean);
    const bool is_known = setting != NULL || config_is_of_redis(name);

    if (setting != NULL) {
        apply(source, setting, origin, clean);
    } else if (is_known) {
        config_take_of_redis(source->config, source->errors, origin, name, clean);
    }
    explicit_bzero(copy, strlen(value)); /* it may be a password */
    free(copy);
    return is_known;
}

static void report_unknown(struct source *source, const char *origin, const char *name)
{
    const struct setting *nearest = config_nearest_setting(source->config->table, name);

    if (nearest != NULL) {
        config_error_add(source->errors, "%s: there is no setting \"%.60s\". Did you mean \"%s\"?", origin,
                         name, nearest->name);
    } else {
        config_error_add(source->errors, "%s: there is no setting \"%.60s\" (%s --help lists them all).",
                         origin, name, source->config->table->program);
    }
}

/* ---- the file -------------------------------------------------------------------------------- */

static char *skip_blanks(char *text)
{
    size_t blank;

    while ((blank = typed_text_blank_size(text)) > 0) {
        text += blank;
    }
    return text;
}

/* Without the blanks of ASCII at its ends. Others may belong to a path or a secret:
 * meant_value() decides. */
static char *trim_value(char *text)
{
    size_t size;

    while (isspace((unsigned char)*text)) {
        text++;
    }
    for (size = strlen(text); size > 0 && isspace((unsigned char)text[size - 1]); size--) {
    }
    text[size] = '\0';
    return text;
}

/* "name value", "name = value", name "a value". `written` is a copy of the line, which stays whole. */
static void read_line(struct source *source, char *line, const char *written, const char *origin)
{
    typed_text_cut_comment(line);
    char *name = skip_blanks(line), *value = name;

    if (*name == '\0') {
        return;
    }
    while (*value != '\0' && *value != '=' && typed_text_blank_size(value) == 0) {
        value++;
    }
    if (*value != '\0') {
        char *name_end = value, *equals = skip_blanks(value);

        value = trim_value(*equals == '=' ? equals + 1 : value + typed_text_blank_size(value));
        *name_end = '\0';
    }
    const struct setting *setting = config_find_in(source->config->table, name);
    const bool is_list = setting != NULL && setting->type == SETTING_LIST; /* "a", "b" */
    size_t size = strlen(value);

    if (!is_list && size >= 2 && value[0] == '"' && value[size - 1] == '"') {
        value[size - 1] = '\0';
        value++;
    }
    if (setting != NULL &&
        config_redis_reads_other_password(setting, written + (name - line) + strlen(name), value)) {
        config_error_add(source->errors,
                         "%s: %s: Redis and kvd read different passwords in this line. Write %s = "
                         "\"PASSWORD\", with the equals sign. "
                         "Each character between the quotes then stands for itself, so use no escapes.",
                         origin, name, name);
    } else if (setting != NULL) {
        apply(source, setting, origin, value);
    } else if (!apply_of_redis(source, origin, name, value)) {
        report_unknown(source, origin, name);
    }
}

static char *load_text(const char *path, struct config_errors *errors)
{
    uint8_t *bytes = allocate_zeroed(1, CONFIG_FILE_BYTES_MAX + 1);
    const char *problem = NULL;
    char *text = NULL;
    FILE *file = fopen(path, "re");
    size_t size = file == NULL ? 0 : fread(bytes, 1, CONFIG_FILE_BYTES_MAX + 1, file);

    if (file == NULL || ferror(file)) {
        config_error_add(errors, "The configuration file %s cannot be read: %s.", path, strerror(errno));
    } else if (size > CONFIG_FILE_BYTES_MAX) {
        config_error_add(errors, "The configuration file %s is longer than %d bytes: it is none.", path,
                         CONFIG_FILE_BYTES_MAX);
    } else if ((text = typed_text_decode(bytes, size, &problem)) == NULL) {
        config_error_add(errors, "The configuration file %s %s.", path, problem);
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    explicit_bzero(bytes, size); /* there may be a secret in it */
    free(bytes);
    return text;
}

static void read_file(struct source *source, const char *path)
{
    char *text = load_text(path, source->errors), *line = text;

    for (unsigned number = 1; line != NULL && *line != '\0'; number++) {
        char origin[ORIGIN_BYTES_MAX];
        size_t size = strcspn(line, "\r\n");
        char *next = line + size + (strncmp(line + size, "\r\n", 2) == 0 ? 2 : line[size] != '\0');

        line[size] = '\0';
        (void)snprintf(origin, sizeof origin, "%.500s:%u", path, number);
        char *written = config_copy_text(line);

        read_line(source, line, written, origin);
        explicit_bzero(written, size); /* it may hold a password */
        free(written);
        line = next;
    }
    free(text);
}

/* ---- the environment ------------------------------------------------------------------------- */

static bool is_of_kubernetes(const char *name)
{
    const char *port = strstr(name, "_PORT");

    return strstr(name, "_SERVICE_HOST") != NULL || strstr(name, "_SERVICE_PORT") != NULL ||
           (port != NULL && (port[5] == '\0' || (port[5] == '_' && isdigit((unsigned char)port[6]))));
}

static void read_variable(struct source *source, const char *name, size_t name_size, const char *value)
{
    const struct setting_table *table = source->config->table;
    const size_t prefix = strlen(table->prefix);
    char lower[64] = "", origin[ORIGIN_BYTES_MAX], variable[80];

    (void)snprintf(variable, sizeof variable, "%.*s", (int)(name_size < 79 ? name_size : 79), name);
    (void)snprintf(origin, sizeof origin, "environment variable %s", variable);
    for (size_t i = 0; i < sizeof lower - 1 && variable[prefix + i] != '\0'; i++) {
        char c = variable[prefix + i];

        lower[i] = c == '_' ? '-' : (char)tolower((unsigned char)c);
    }
    const struct setting *setting = config_find_in(source->config->table, lower);
    char expected[80] = "";

    if (setting != NULL) {
        config_environment_name(table, setting, expected, sizeof expected);
    }
    if (setting != NULL && strcmp(expected, variable) == 0) {
        apply(source, setting, origin, value);
    } else if (!is_of_kubernetes(variable) && !apply_of_redis(source, origin, lower, value)) {
        const struct setting *nearest =
            setting != NULL ? setting : config_nearest_setting(source->config->table, lower);

        if (nearest != NULL) {
            config_environment_name(table, nearest, expected, sizeof expected);
        }
        config_error_add(source->errors, "%s: there is no such setting%s%s%s", origin,
                         nearest == NULL ? " (" : "; did you mean ",
                         nearest == NULL ? table->program : expected,
                         nearest == NULL ? " --help lists them all)." : "?");
    }
}

static const char *environment_value(char *const *environment, const char *name)
{
    size_t size = strlen(name);

    for (; environment != NULL && *environment != NULL; environment++) {
        if (strncmp(*environment, name, size) == 0 && (*environment)[size] == '=') {
            return *environment + size + 1;
        }
    }
    return NULL;
}

/* A node passes over the variables of a gateway and of kvd dev, so that all can share an environment. */
static void read_environment(struct source *source, char *const *environment)
{
    const char *prefix = source->config->table->prefix;
    for (; environment != NULL && *environment != NULL; environment++) {
        const char *equals = strchr(*environment, '=');
        if (strncmp(*environment, prefix, strlen(prefix)) != 0 || equals == NULL) {
            continue;
        }
        const char *name = *environment + strlen(prefix);
        if (strncmp(name, "CONFIG=", strlen("CONFIG=")) != 0 &&
            strncmp(name, "GATEWAY_", strlen("GATEWAY_")) != 0 &&
            strncmp(name, "DEV_", strlen("DEV_")) != 0) {
            read_variable(source, *environment, (size_t)(equals - *environment), equals + 1);
        }
    }
}

/* ---- flags ----------------------------------------------------------------------------------- */

struct flag {
    char name[64];
    const char *value; /* NULL: missing */
    int arguments;     /* how many of argv it took */
};

const struct config_flag config_flags[] = {
    {"config", "FILE", CONFIG_RUN, "read settings from this file"},
    {"help", NULL, CONFIG_HELP, "print this text"},
    {"version", NULL, CONFIG_VERSION, "print the version"},
    {"check-config", NULL, CONFIG_CHECK, "print the effective settings and exit, or say what is wrong"},
    {"print-config-table", NULL, CONFIG_PRINT_TABLE, "print all settings as a Markdown table"},
    {"print-tables", NULL, CONFIG_PRINT_LINES, NULL},
};
const size_t config_flags_count = sizeof config_flags / sizeof config_flags[0];

static const struct config_flag *find_flag(const char *name)
{
    for (size_t i = 0; i < config_flags_count; i++) {
        if (strcmp(name, config_flags[i].name) == 0) {
            return &config_flags[i];
        }
    }
    return NULL;
}

static bool takes_no_value(const char *name)
{
    const struct config_flag *flag = find_flag(name);

    return flag != NULL && flag->placeholder == NULL;
}

/* False: it is not a flag at all. */
static bool read_flag(char *const *arguments, int left, struct flag *flag)
{
    const char *argument = arguments[0];

    *flag = (struct flag){.arguments = 1};
    if (strcmp(argument, "-h") == 0) {
        argument = "--help";
    } else if (strcmp(argument, "-v") == 0 || strcmp(argument, "-V") == 0) {
        argument = "--version";
    }
    if (strncmp(argument, "--", 2) != 0 || argument[2] == '\0' || argument[2] == '=') {
        return false;
    }
    const char *equals = strchr(argument, '=');
    size_t size = equals != NULL ? (size_t)(equals - argument) - 2 : strlen(argument) - 2;

    (void)snprintf(flag->name, sizeof flag->name, "%.*s", (int)(size < 63 ? size : 63), argument + 2);
    if (equals != NULL) {
        flag->value = equals + 1;
    } else if (!takes_no_value(flag->name) && left > 1) {
        flag->value = arguments[1];
        flag->arguments = 2;
    }
    return true;
}

/* The requests and --config; they count wherever they stand. */
static void find_requests(int count, char *const *arguments, enum config_request *request, const char **file)
{
    struct flag flag;

    for (int i = 1; i < count; i += flag.arguments) {
        if (!read_flag(arguments + i, count - i, &flag)) {
            continue;
        }
        const struct config_flag *known = find_flag(flag.name);

        if (known == NULL) {
            continue;
        }
        if (known->placeholder != NULL) {
            *file = flag.value != NULL ? flag.value : *file;
            continue;
        }
        *request = known->request;
        if (*request != CONFIG_CHECK) {
            return;
        }
    }
}

/* One that is none of kvd's. The value of one of Redis goes up to the next flag: --save 60 1. Returns how
 * many arguments it takes. */
static int read_other_flag(struct source *source, const char *origin, const struct flag *flag,
                           char *const *arguments, int left)
{
    const char *equals = strchr(arguments[0], '=');
    char value[CONFIG_TEXT_BYTES_MAX];
    const int words_max = equals != NULL ? 0 : config_is_of_redis(flag->name) ? left : 1;
    int taken = 1;

    (void)snprintf(value, sizeof value, "%s", equals != NULL ? equals + 1 : "");
    for (; taken < left && taken <= words_max && strncmp(arguments[taken], "--", 2) != 0; taken++) {
        const size_t used = strlen(value);

        (void)snprintf(value + used, sizeof value - used, "%s%s", taken > 1 ? " " : "", arguments[taken]);
    }
    if (!apply_of_redis(source, origin, flag->name, value)) {
        report_unknown(source, origin, flag->name);
    }
    return taken;
}

static void read_flags(struct source *source, int count, char *const *arguments)
{
    struct flag flag;

    for (int i = 1; i < count; i += flag.arguments) {
        char origin[ORIGIN_BYTES_MAX];

        if (!read_flag(arguments + i, count - i, &flag)) {
            config_error_add(source->errors, "\"%.100s\" is not a flag: settings are given as --name value.",
                             arguments[i]);
            continue;
        }
        (void)snprintf(origin, sizeof origin, "flag --%s", flag.name);
        const struct setting *setting = config_find_in(source->config->table, flag.name);

        if (takes_no_value(flag.name)) {
            if (flag.value != NULL) {
                config_error_add(source->errors, "%s: takes no value.", origin);
            }
        } else if (setting == NULL && find_flag(flag.name) == NULL) {
            flag.arguments = read_other_flag(source, origin, &flag, arguments + i, count - i);
        } else if (flag.value == NULL) {
            config_error_add(source->errors, "%s: a value is missing.", origin);
        } else if (setting != NULL) {
            apply(source, setting, origin, flag.value);
        }
    }
}

/* ---- all of it ------------------------------------------------------------------------------- */

static void set_defaults(struct config *config)
{
    for (size_t i = 0; i < config_table_of(config)->count; i++) {
        const struct setting *setting = &config_table_of(config)->rows[i];
        char problem[PROBLEM_BYTES_MAX];
        bool fine = (!config_is_text(setting) && setting->default_text[0] == '\0') ||
                    config_set(config, setting, setting->default_text, problem, sizeof problem);

        assert(fine);
    }
}

bool config_read_values(struct config *config, const struct setting_table *table, int arguments_count,
                        char *const *arguments, char *const *environment, enum config_request *request,
                        struct config_errors *errors)
{
    const char *file = NULL;

    *config = (struct config){.table = table,
                              .arguments_count = arguments_count,
                              .arguments = arguments,
                              .environment = environment};
    *errors = (struct config_errors){0};
    *request = CONFIG_RUN;
    set_defaults(config);
    config->passed_over = config_copy_text("");
    find_requests(arguments_count, arguments, request, &file);
    if (file == NULL) {
        file = environment_value(environment,
                                 table == &CONFIG_NODE_TABLE ? "KVD_CONFIG" : CONFIG_GATEWAY_PREFIX "CONFIG");
    }
    config->config_file = config_copy_text(file == NULL ? "" : file);
    if (access(config->config_file, F_OK) != 0) {
        char *clean = typed_text_clean(config->config_file, false);

        memmove(config->config_file, clean, strlen(clean) + 1);
    }
    if (*request != CONFIG_RUN && *request != CONFIG_CHECK) {
        return false;
    }
    if (config->config_file[0] != '\0') {
        struct source source = {.config = config, .errors = errors, .refuse_doubles = true, .is_file = true};

        read_file(&source, config->config_file);
    }
    struct source from_environment = {.config = config, .errors = errors, .may_have_comments = true};
    struct source from_flags = {.config = config, .errors = errors};

    read_environment(&from_environment, environment);
    read_flags(&from_flags, arguments_count, arguments);
    config_note_started(config);
    return true;
}

void config_note_started(struct config *config)
{
    for (size_t i = 0; i < config_table_of(config)->count; i++) {
        const struct setting *setting = &config_table_of(config)->rows[i];
        const char *text = config_is_text(setting) ? *config_text(config, setting) : NULL;
        config->started[i] = setting->is_changeable ? 0
                             : text != NULL         ? storage_hash_chain(0, text, strlen(text))
                                                    : *config_number(config, setting);
    }
}

bool config_read(struct config *config, int arguments_count, char *const *arguments, char *const *environment,
                 enum config_request *request, struct config_errors *errors)
{
    if (config_read_values(config, &CONFIG_NODE_TABLE, arguments_count, arguments, environment, request,
                           errors)) {
        config_finish(config, errors);
    } else {
        config_fit_machine(config);
    }
    if (errors->count > 0 && config->passed_over[0] != '\0') {
        char sentence[CONFIG_TEXT_BYTES_MAX / 2];

        config_say_passed_over(config, sentence, sizeof sentence);
        config_error_add(errors, "No error, but %s.", sentence);
    }
    return errors->count == 0;
}

void config_deinit(struct config *config)
{
    for (size_t i = 0; i < config_table_of(config)->count; i++) {
        if (config_is_text(&config_table_of(config)->rows[i])) {
            char *text = *config_text(config, &config_table_of(config)->rows[i]);

            explicit_bzero(text, strlen(text)); /* it may be a password */
            free(text);
        }
        free(config->origins[i]);
    }
    free(config->config_file);
    free(config->passed_over);
    explicit_bzero(config, sizeof *config);
}
