/* config_reload.c: the settings are read again while the node runs, from where they came at its start.
 *
 * The configuration file may have changed; flags and environment cannot. So what the file says of settings
 * that can be changed comes into force, also over CONFIG SET. Where it says nothing of a setting any more,
 * the default counts. What it never named stays as it is.
 */
#include "allocate.h"
#include "config_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Of one setting, in two configurations. */
static bool is_same(struct config *one, struct config *other, const struct setting *setting)
{
    return config_is_text(setting) ? strcmp(*config_text(one, setting), *config_text(other, setting)) == 0
                                   : *config_number(one, setting) == *config_number(other, setting);
}

static const char *value_of(struct config *config, const struct setting *setting,
                            char number[CONFIG_VALUE_BYTES_MAX])
{
    if (config_is_text(setting)) {
        return *config_text(config, setting);
    }
    config_format_value(setting, *config_number(config, setting), number);
    return number;
}

struct reload {
    struct config *config, *fresh;
    struct config_change changes[CONFIG_SETTINGS_MAX];
    char numbers[CONFIG_SETTINGS_MAX][CONFIG_VALUE_BYTES_MAX]; /* as text */
    uint32_t count;
};

static void compare(struct reload *reload, struct config_news *news)
{
    *news = (struct config_news){0};
    for (uint32_t i = 0; i < config_settings_count; i++) {
        const struct setting *setting = &config_settings[i];
        const bool was_in_file = reload->config->is_from_file[i] || reload->fresh->is_from_file[i];
        if (!setting->is_changeable) {
            news->waits[i] = reload->fresh->started[i] != reload->config->started[i];
        } else if (was_in_file && !is_same(reload->config, reload->fresh, setting)) {
            const char *value = value_of(reload->fresh, setting, reload->numbers[reload->count]);
            reload->changes[reload->count++] = (struct config_change){setting->name, value};
            news->has_changed[i] = true;
        }
    }
}

/* Where settings come from: problems name it. */
static void swap_origins(struct config *one, struct config *other)
{
    for (size_t i = 0; i < CONFIG_SETTINGS_MAX; i++) {
        char *const origin = one->origins[i];
        const bool is_from_file = one->is_from_file[i];
        one->origins[i] = other->origins[i];
        one->is_from_file[i] = other->is_from_file[i];
        other->origins[i] = origin;
        other->is_from_file[i] = is_from_file;
    }
}

/* Before a problem that begins with the name of a setting: where that stands. */
static void add_origin(const struct config *config, char *problem, size_t problem_bytes)
{
    char text[CONFIG_TEXT_BYTES_MAX];
    for (size_t i = 0; i < config_settings_count; i++) {
        const size_t size = strlen(config_settings[i].name);
        if (config->origins[i] != NULL && strncmp(problem, config_settings[i].name, size) == 0 &&
            problem[size] == ':') {
            (void)snprintf(text, sizeof text, "%s: %s", config->origins[i], problem);
            (void)snprintf(problem, problem_bytes, "%s", text);
            return;
        }
    }
}

static bool take_over(struct reload *reload, struct config_news *news, char *problem, size_t problem_bytes)
{
    uint32_t wrong;
    compare(reload, news);
    swap_origins(reload->config, reload->fresh);
    if (reload->count > 0 &&
        !config_change(reload->config, reload->changes, reload->count, &wrong, problem, problem_bytes)) {
        add_origin(reload->config, problem, problem_bytes);
        swap_origins(reload->config, reload->fresh);
        return false;
    }
    char *const passed_over = reload->config->passed_over;
    reload->config->passed_over = reload->fresh->passed_over;
    reload->fresh->passed_over = passed_over;
    if (news->has_changed[config_find_setting("requirepass") - config_settings]) {
        reload->config->password_is_odd = reload->fresh->password_is_odd;
    }
    return true;
}

static bool read_fresh(const struct config *config, struct config *fresh, char *problem, size_t problem_bytes)
{
    struct config_errors errors;
    enum config_request request;
    (void)config_read_values(fresh, &CONFIG_NODE_TABLE, config->arguments_count, config->arguments,
                             config->environment, &request, &errors);
    if (!config_say_errors(&errors, problem, problem_bytes)) {
        return false;
    }
    config_fit_machine(fresh);
    config_finish_password(fresh);
    return true;
}

bool config_read_one_again(struct config *config, const char *name, char *problem, size_t problem_bytes)
{
    const struct setting *setting = config_find_setting(name);
    struct config *fresh = allocate_zeroed(1, sizeof *fresh);
    char number[CONFIG_VALUE_BYTES_MAX];
    bool is_read = read_fresh(config, fresh, problem, problem_bytes);
    if (is_read) {
        const struct config_change change = {name, setting == NULL ? "" : value_of(fresh, setting, number)};
        is_read = config_change(config, &change, 1, &(uint32_t){0}, problem, problem_bytes);
    }
    config_deinit(fresh);
    free(fresh);
    return is_read;
}

bool config_read_again(struct config *config, struct config_news *news, char *problem, size_t problem_bytes)
{
    struct reload *reload = allocate_zeroed(1, sizeof *reload);
    reload->config = config;
    reload->fresh = allocate_zeroed(1, sizeof *reload->fresh);
    const bool is_read = read_fresh(config, reload->fresh, problem, problem_bytes) &&
                         take_over(reload, news, problem, problem_bytes);
    config_deinit(reload->fresh);
    free(reload->fresh);
    free(reload);
    return is_read;
}
