/* config_print.c: the table of settings for people: help, Markdown, and the effective values as a file. */
#include "advice.h"
#include "command.h"
#include "command_categories.h"
#include "config_internal.h"
#include "shared_row.h"

#include <inttypes.h>
#include <string.h>

enum { HELP_INDENT = 8, HELP_COLUMNS = 92, RANGE_BYTES_MAX = 2 * CONFIG_VALUE_BYTES_MAX + 8 };

/* Words, wrapped and indented. */
static void print_wrapped(FILE *to, const char *text)
{
    size_t column = 0;

    while (*text != '\0') {
        size_t word = strcspn(text, " ");

        if (column > 0 && column + 1 + word > HELP_COLUMNS - HELP_INDENT) {
            (void)fputc('\n', to);
            column = 0;
        }
        (void)fprintf(to, "%*s%.*s", column == 0 ? HELP_INDENT : 1, "", (int)word, text);
        column += word + (column > 0);
        text += word;
        text += strspn(text, " ");
    }
    (void)fputc('\n', to);
}

/* "50ms to 600s", or "" where any text is good. */
static void format_range(const struct setting *setting, char to[RANGE_BYTES_MAX])
{
    char low[CONFIG_VALUE_BYTES_MAX], high[CONFIG_VALUE_BYTES_MAX];

    *to = '\0';
    if (config_is_text(setting) || setting->type == SETTING_CHOICE) {
        return;
    }
    const uint64_t least = setting->type == SETTING_SIGNED ? 0 - setting->max : setting->min;
    config_format_value(setting, setting->type == SETTING_LIMIT ? CONFIG_NO_LIMIT : least, low);
    config_format_value(setting, setting->max, high);
    if (setting->max == INT64_MAX) {
        (void)snprintf(to, RANGE_BYTES_MAX, "%s and up", low);
    } else {
        (void)snprintf(to, RANGE_BYTES_MAX, "%s to %s", low, high);
    }
}

void config_print_errors(const struct config_errors *errors, FILE *to)
{
    (void)fprintf(to, "kvd: bad settings:\n%s\nkvd --help explains them all.\n", errors->text);
}

/* "Default: 1GiB, here 750MiB (1MiB to 64GiB)": `here` where the machine makes it another. */
static void print_default(const struct setting *setting, const struct config *defaults, FILE *to)
{
    struct config plain = {0};
    char range[RANGE_BYTES_MAX], here[CONFIG_VALUE_BYTES_MAX], problem[CONFIG_VALUE_BYTES_MAX];
    const void *field = (const char *)defaults + setting->offset;

    format_range(setting, range);
    (void)fprintf(to, "%*sDefault: %s", HELP_INDENT, "", setting->default_text);
    if (!config_is_text(setting) &&
        config_set(&plain, setting, setting->default_text, problem, sizeof problem) &&
        *config_number(&plain, setting) != *(const uint64_t *)field) {
        config_format_value(setting, *(const uint64_t *)field, here);
        (void)fprintf(to, ", here %s", here);
    }
    (void)fprintf(to, "%s%s%s\n", range[0] == '\0' ? "" : " (", range, range[0] == '\0' ? "" : ")");
}

static void print_flags(FILE *to)
{
    (void)fputc('\n', to);
    for (size_t i = 0; i < config_flags_count; i++) {
        const struct config_flag *flag = &config_flags[i];

        if (flag->placeholder == NULL && flag->help != NULL) {
            (void)fprintf(to, "  --%-26s %s\n", flag->name, flag->help);
        }
    }
}

void config_print_settings(const struct config *defaults, FILE *to)
{
    const char *group = "";
    for (size_t i = 0; i < config_table_of(defaults)->count; i++) {
        const struct setting *setting = &config_table_of(defaults)->rows[i];

        if (strcmp(group, setting->group) != 0) {
            group = setting->group;
            (void)fprintf(to, "\n%s\n", group);
        }
        (void)fprintf(to, "\n    --%s %s\n", setting->name, setting->placeholder);
        print_wrapped(to, setting->help);
        if (setting->default_text[0] != '\0') {
            print_default(setting, defaults, to);
        }
    }
}

void config_print_help(const struct config *defaults, config_print_offline *offline, FILE *to)
{

    (void)fputs(
        "kvd: a replicated key-value store server that speaks the Redis protocol.\n"
        "\n"
        "  kvd                          a single node, clients on 127.0.0.1:7000, data in ./kvd-data\n"
        "  kvd --config FILE            settings from a file\n"
        "  kvd --id 1 --cluster 1=node1:17000,2=node2:17000,3=node3:17000 --listen 0.0.0.0:7000\n"
        "                               one node of three; the other two differ in --id only\n",
        to);
    offline(to);
    print_flags(to);
    (void)fputs(
        "\n"
        "Settings are given as --name value or --name=value, as environment variables (KVD_NAME, with _ for "
        "-),\n"
        "or as lines \"name value\" of the configuration file (# starts a comment; KVD_CONFIG may name the\n"
        "file). Flags win over the environment, and that over the file.\n"
        "Times: 500ms, 1.5s, 2m. Sizes: 64KiB, 16MiB, 1GiB.\n",
        to);
    config_print_settings(defaults, to);
    (void)fputs(
        "\nExit codes: 0 stopped as asked, 2 bad settings, 3 cannot start, 4 the cluster refuses this node,\n"
        "5 the disk failed, 6 what is on the disk is damaged.\n",
        to);
}

static void print_cell(FILE *to, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '|') {
            (void)fputc('\\', to);
        }
        (void)fputc(*text, to);
    }
}

void config_print_table(const struct config *config, FILE *to)
{
    for (size_t i = 0; i < config_table_of(config)->count; i++) {
        const struct setting *setting = &config_table_of(config)->rows[i];
        char range[RANGE_BYTES_MAX];

        if (i == 0 || strcmp(setting->group, config_table_of(config)->rows[i - 1].group) != 0) {
            (void)fprintf(
                to, "%s## %s\n\n| Setting | Value | Default | What it does |\n| --- | --- | --- | --- |\n",
                i == 0 ? "" : "\n", setting->group);
        }
        format_range(setting, range);
        const struct argument name = argument_of_text(setting->name);
        const bool is_shared = setting->is_changeable && shared_setting_name(&name) != NULL;
        (void)fprintf(to, "| `%s`%s | `", setting->name,
                      is_shared                              ? " †"
                      : config_is_first_value(setting->name) ? " ‡"
                      : setting->is_changeable               ? " *"
                                                             : "");
        print_cell(to, setting->placeholder);
        (void)fprintf(to, "`%s%s | ", range[0] == '\0' ? "" : "<br>", range);
        if (setting->default_text[0] != '\0') {
            (void)fprintf(to, "`%s`", setting->default_text);
        }
        (void)fputs(" | ", to);
        print_cell(to, setting->help);
        (void)fputs(" |\n", to);
    }
}

static void print_setting_line(const struct setting *setting, FILE *to)
{
    char range[RANGE_BYTES_MAX];

    format_range(setting, range);
    (void)fprintf(to, "setting\t%s\t%s\t%s\t%s\t%s\t%s\t", setting->group, setting->name,
                  setting->placeholder, range, setting->default_text, setting->is_changeable ? "yes" : "no");
    for (size_t i = 0; setting->type == SETTING_CHOICE && setting->choices[i] != NULL; i++) {
        (void)fprintf(to, "%s%s", i == 0 ? "" : "|", setting->choices[i]);
    }
    (void)fprintf(to, "\t%s\n", setting->help);
}

static void print_command_lines(const struct command *command, FILE *to)
{
    const struct command_subcommand *subcommand = command->subcommands;

    (void)fprintf(to, "command\t%s\t%s\t%s\t%s\n", command_group_name(command), command->name,
                  command->syntax, command->summary);
    if (command->example != NULL) {
        (void)fprintf(to, "example\t%s\t%s\t%s\n", (command->flags & COMMAND_WRITE) != 0 ? "write" : "read",
                      command->name, command->example);
    }
    for (; subcommand != NULL && subcommand->name != NULL; subcommand++) {
        (void)fprintf(to, "command\t%s\t%s %s\t%s\t%s\n", command_group_name(command), command->name,
                      subcommand->name, subcommand->syntax, subcommand->summary);
    }
}

void config_print_lines(config_print_offline *offline, FILE *to)
{
    uint32_t commands_count;
    const struct command *commands = command_table(&commands_count);

    for (size_t i = 0; i < config_settings_count; i++) {
        print_setting_line(&config_settings[i], to);
    }
    for (size_t i = 0; i < config_flags_count; i++) {
        const struct config_flag *flag = &config_flags[i];

        if (flag->help != NULL) {
            (void)fprintf(to, "flag\t%s\t%s\t%s\n", flag->name,
                          flag->placeholder == NULL ? "" : flag->placeholder, flag->help);
        }
    }
    offline(to);
    for (uint32_t i = 0; i < commands_count; i++) {
        print_command_lines(&commands[i], to);
    }
    for (size_t i = ADVICE_NONE + 1; i < advice_rows_count; i++) {
        (void)fprintf(to, "advice\t%s\t%s\t%s\n", advice_rows[i].name,
                      i < ADVICE_FIRST_WARNING ? "problem" : "warning", advice_rows[i].text);
    }
}

void config_print_effective(const struct config *config, FILE *to)
{
    const char *group = "";

    for (size_t i = 0; i < config_table_of(config)->count; i++) {
        const struct setting *setting = &config_table_of(config)->rows[i];
        const void *field = (const char *)config + setting->offset;
        char value[CONFIG_VALUE_BYTES_MAX];

        if (strcmp(group, setting->group) != 0) {
            (void)fprintf(to, "%s# %s\n", i == 0 ? "" : "\n", setting->group);
            group = setting->group;
        }
        if (!config_is_text(setting) && (setting->default_text[0] != '\0' || *(const uint64_t *)field != 0)) {
            config_format_value(setting, *(const uint64_t *)field, value);
            (void)fprintf(to, "%s = %s\n", setting->name, value);
            continue;
        }
        const char *text = config_is_text(setting) ? *(char *const *)field : "";

        if (text[0] == '\0') {
            (void)fprintf(to, "# %s is not set\n", setting->name);
        } else if (setting->type == SETTING_SECRET) {
            (void)fprintf(to, "# %s is set, and not shown\n", setting->name);
        } else {
            bool quote = text[strcspn(text, " #\t\"'")] != '\0';

            (void)fprintf(to, quote ? "%s = \"%s\"\n" : "%s = %s\n", setting->name, text);
        }
    }
}
