/* config_change.c: settings that can be changed while a node runs: numbers that are looked up each time, what
 * the members prove to each other, and how TLS is spoken. */
#include "allocate.h"
#include "config_internal.h"
#include "queue_names.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

static const char *const SECRETS[] = {"secret-file", "old-secret-file", "cluster-secret"};

static bool is_among(const char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Only texts that are changed are new ones: others may have been lent to somebody. */
static bool change_one(const struct config *before, struct config *config, const struct config_change *change,
                       char *problem, size_t problem_bytes)
{
    const struct setting *setting = config_find_setting(change->name);
    if (setting == NULL) {
        (void)snprintf(problem, problem_bytes, "there is no such setting");
        return false;
    }
    if (!setting->is_changeable) {
        (void)snprintf(
            problem, problem_bytes,
            "can't set immutable config: change it where this node gets its settings, and restart the "
            "node");
        return false;
    }
    if (config_is_text(setting) &&
        *config_text(config, setting) == *(char *const *)((const char *)before + setting->offset)) {
        *config_text(config, setting) = NULL;
    }
    config->password_is_odd &= setting->offset != offsetof(struct config, requirepass);
    char *list = setting->type == SETTING_LIST ? config_clean_list(setting, change->value) : NULL;
    const bool is_set =
        config_set(config, setting, list != NULL ? list : change->value, problem, problem_bytes);
    free(list);
    return is_set;
}

bool config_doubts_change(const struct config_change *change, char *problem, size_t problem_bytes)
{
    if (strcmp(change->name, "queues") != 0) {
        return false;
    }
    char *list = config_clean_list(config_find_setting("queues"), change->value);
    const bool is_odd = queue_names_find_odd(list, problem, problem_bytes);
    free(list);
    return is_odd;
}

bool config_count_in_thousands(const struct config_change *change, uint64_t *bytes)
{
    const struct setting *setting = config_find_setting(change->name);
    struct config_readings readings;
    if (setting == NULL || !config_has_short_unit(setting, change->value, &readings)) {
        return false;
    }
    *bytes = readings.in_thousands;
    return true;
}

/* Of the texts in which two configurations differ, those of the first one. */
static void free_texts(struct config *config, struct config *other)
{
    for (size_t i = 0; i < config_settings_count; i++) {
        const struct setting *setting = &config_settings[i];
        if (config_is_text(setting) && *config_text(config, setting) != *config_text(other, setting)) {
            free(*config_text(config, setting));
        }
    }
}

bool config_say_errors(struct config_errors *errors, char *problem, size_t problem_bytes)
{
    const bool is_fine = errors->count == 0;
    if (!is_fine) {
        (void)snprintf(problem, problem_bytes, "%s", errors->text);
        problem[strcspn(problem, "\n")] = '\0';
    }
    config_errors_deinit(errors);
    return is_fine;
}

/* As at the start of a node. */
static bool fit_together(const struct config *config, bool has_new_tls, char *problem, size_t problem_bytes)
{
    struct config_errors errors = {0};
    config_check_values(config, &errors);
    if (has_new_tls) {
        config_check_tls(config, true, &errors);
    }
    return config_say_errors(&errors, problem, problem_bytes);
}

bool config_is_hidden(const char *name)
{
    const struct setting *setting = config_find_setting(name);
    return setting != NULL && setting->type == SETTING_SECRET;
}

const char *config_name(uint32_t place)
{
    return place < config_settings_count ? config_settings[place].name : NULL;
}

bool config_read_secrets_again(struct config *config, char *problem, size_t problem_bytes)
{
    struct bus_secrets secrets;
    char reason[CONFIG_TEXT_BYTES_MAX];
    const char *wrong = config_read_secrets(config, &secrets, reason, sizeof reason);
    if (wrong == NULL) {
        config->secrets = secrets;
    } else {
        (void)snprintf(problem, problem_bytes, "%s: %s", wrong, reason);
    }
    explicit_bzero(&secrets, sizeof secrets);
    return wrong == NULL;
}

static bool try_changes(struct config *config, const struct config_change *changes, uint32_t count,
                        uint32_t *wrong, char *problem, size_t problem_bytes, bool keeps)
{
    struct config *changed = allocate_zeroed(1, sizeof *changed);
    bool is_right = true, has_new_secrets = false, has_new_tls = false;
    *changed = *config;
    for (*wrong = 0; *wrong < count; ++*wrong) {
        is_right = change_one(config, changed, &changes[*wrong], problem, problem_bytes);
        if (!is_right) {
            break;
        }
        has_new_tls |= config_is_of_tls(changes[*wrong].name);
        has_new_secrets |= is_among(SECRETS, sizeof SECRETS / sizeof SECRETS[0], changes[*wrong].name);
    }
    if (is_right) {
        *wrong = 0;
        is_right = fit_together(changed, has_new_tls, problem, problem_bytes) &&
                   (!has_new_secrets || config_read_secrets_again(changed, problem, problem_bytes)) &&
                   (!(has_new_secrets || has_new_tls) || config_check_bus(changed, problem, problem_bytes));
    }
    keeps = keeps && is_right;
    free_texts(keeps ? config : changed, keeps ? changed : config);
    if (keeps) {
        *config = *changed;
    }
    explicit_bzero(changed, sizeof *changed);
    free(changed);
    return is_right;
}

bool config_change(struct config *config, const struct config_change *changes, uint32_t count,
                   uint32_t *wrong, char *problem, size_t problem_bytes)
{
    return try_changes(config, changes, count, wrong, problem, problem_bytes, true);
}

bool config_could_change(struct config *config, const struct config_change *changes, uint32_t count,
                         uint32_t *wrong, char *problem, size_t problem_bytes)
{
    return try_changes(config, changes, count, wrong, problem, problem_bytes, false);
}
