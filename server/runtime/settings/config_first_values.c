/* config_first_values.c: settings that the cluster stores (cluster_settings.h). A node's own values of them
 * are only the first ones of a new cluster (first_values.h).
 */
#include "cluster_settings.h"
#include "command_text.h"
#include "config_internal.h"
#include "config_warnings.h"
#include "eviction_policy.h"

bool config_is_first_value(const char *name)
{
    const struct argument word = argument_of_text(name);
    return cluster_setting_find(&word) < CLUSTER_SETTINGS_COUNT;
}

bool config_is_first_text(const struct setting *setting)
{
    return config_is_text(setting) && config_is_first_value(setting->name);
}

static uint32_t find_place(enum cluster_setting setting)
{
    return (uint32_t)(config_find_setting(CLUSTER_SETTING_FORMS[setting].name) - config_settings);
}

/* As CONFIG SET reads it. NULL, or what is wrong with it. */
static const char *read_value(const struct config *config, enum cluster_setting setting, uint64_t *value)
{
    char text[CONFIG_TEXT_BYTES_MAX];
    config_write_value(config, find_place(setting), text);
    const struct argument word = argument_of_text(text);
    return CLUSTER_SETTING_FORMS[setting].read(&word, value);
}

void config_check_first_values(const struct config *config, struct config_errors *errors)
{
    for (enum cluster_setting setting = 0; setting < CLUSTER_SETTINGS_COUNT; setting++) {
        const char *problem = read_value(config, setting, &(uint64_t){0});
        if (problem != NULL) {
            config_complain(config, errors, CLUSTER_SETTING_FORMS[setting].name, "%s", problem);
        }
    }
}

void config_fill_first_values(const struct config *config, struct replica_options *options)
{
    options->first_values_given = 0;
    for (enum cluster_setting setting = 0; setting < CLUSTER_SETTINGS_COUNT; setting++) {
        (void)read_value(config, setting, &options->first_values[setting]);
        options->first_values_given |= (unsigned)(config->origins[find_place(setting)] != NULL) << setting;
    }
    options->forming_refusal =
        config->replica.eviction_policy != EVICT_NOTHING && options->first_values[CLUSTER_SETTING_CACHES] == 0
            ? "no cluster is formed, because maxmemory-policy would evict nothing: no database is a cache. "
              "To "
              "allow eviction in database 0, add the line `cache-databases 0` to the settings of each node "
              "(or "
              "--cache-databases 0, or KVD_CACHE_DATABASES=0). Or take maxmemory-policy away"
            : NULL;
}

static void warn_of_overridden(const struct config *config, const struct map *map,
                               enum cluster_setting setting, config_warn *warn, void *context)
{
    const struct cluster_setting_form *form = &CLUSTER_SETTING_FORMS[setting];
    char own[CLUSTER_SETTING_TEXT_BYTES_MAX], stored[CLUSTER_SETTING_TEXT_BYTES_MAX];
    char reason[CONFIG_TEXT_BYTES_MAX];
    uint64_t value;
    (void)read_value(config, setting, &value);
    form->write(own, value);
    form->write(stored, cluster_setting(map, setting));
    (void)snprintf(reason, sizeof reason,
                   "the cluster has stored %s '%s', so the '%s' of %s does not count: to change the "
                   "cluster's value, run CONFIG SET %s '%s'",
                   form->name, stored, own, config->origins[find_place(setting)], form->name, own);
    warn(context, "stored-value-differs", reason);
}

void config_find_stored_warnings(const struct config *config, const struct config_facts *facts,
                                 config_warn *warn, void *context)
{
    if (facts->lacks_caches) {
        warn(context, "policy-without-cache",
             "maxmemory-policy evicts nothing, because no database is a cache: name one with CONFIG SET "
             "cache-databases");
    }
    for (enum cluster_setting setting = 0; setting < CLUSTER_SETTINGS_COUNT; setting++) {
        if ((facts->overridden_values >> setting & 1) != 0) {
            warn_of_overridden(config, facts->map, setting, warn, context);
        }
    }
}
