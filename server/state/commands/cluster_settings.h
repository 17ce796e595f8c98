/* cluster_settings.h: settings that have one value for the whole cluster, because applications set them by
 * themselves, at whichever node they reach.
 *
 * CONFIG SET of such a setting is a write (commands_config.c). A new cluster begins with the values of its
 * leader (first_values.h). The values are in the map's row
 * MAP_ROW_SETTINGS: 8 bytes each, little-endian, in the order of the enum. It ends with the last one that was
 * ever set. What it lacks has its default.
 */
#ifndef CLUSTER_SETTINGS_H
#define CLUSTER_SETTINGS_H

#include "map.h"
#include "resp_parser.h"

struct command_call;

/* On-disk numbers. A new setting, or a new value of one, needs a rules version. */
enum cluster_setting {
    CLUSTER_SETTING_KEY_EVENTS, /* bits of enum key_event_class */
    /* Since COMMAND_RULES_VERSION_OF_STREAMS: */
    CLUSTER_SETTING_STREAM_BLOCK,
    CLUSTER_SETTING_TOKEN_SECONDS,
    CLUSTER_SETTING_TOKENS_MAX,
    CLUSTER_SETTING_CACHES, /* a bit for each database whose keys may be evicted */
    /* Since COMMAND_RULES_VERSION_OF_MODULES: see modules.h. */
    CLUSTER_SETTING_JSON,
    CLUSTER_SETTING_BLOOM,
    CLUSTER_SETTINGS_COUNT, /* of those that have a name */
    /* Since COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES. Only the leader sets it: see shared_row.h. */
    CLUSTER_SETTING_LEAST_MEMORY = 7,
    CLUSTER_SETTING_PLACES,
};

enum {
    CACHE_DATABASES_MAX = 64,                                 /* only the first ones can be caches */
    CLUSTER_SETTING_TEXT_BYTES_MAX = 3 * CACHE_DATABASES_MAX, /* with the zero byte at its end */
};

static inline bool cache_databases_have(uint64_t caches, unsigned database)
{
    return database < CACHE_DATABASES_MAX && (caches >> database & 1) != 0;
}

static inline bool cluster_setting_is_module(enum cluster_setting setting)
{
    return setting == CLUSTER_SETTING_JSON || setting == CLUSTER_SETTING_BLOOM;
}

struct cluster_setting_form {
    const char *name;
    /* NULL, or what is wrong with the text. */
    const char *(*read)(const struct argument *text, uint64_t *value);
    void (*write)(char text[CLUSTER_SETTING_TEXT_BYTES_MAX], uint64_t value);
    uint64_t preset; /* its default */
};
extern const struct cluster_setting_form CLUSTER_SETTING_FORMS[CLUSTER_SETTINGS_COUNT];

/* By its name, in any case. CLUSTER_SETTINGS_COUNT: there is none. */
enum cluster_setting cluster_setting_find(const struct argument *name);
/* `map` may be NULL: the node has none yet. One without a name is UINT64_MAX until it is set. */
uint64_t cluster_setting(const struct map *map, enum cluster_setting setting);
/* How many entries of a stream Redis would keep together: at least 1. */
uint64_t cluster_setting_stream_block(const struct map *map);
/* While an entry is applied. */
void cluster_setting_change(struct map *map, enum cluster_setting setting, uint64_t value);

/* A CONFIG that sets some of these, has no error, and changes nothing of one node alone. */
bool command_config_is_for_cluster(const struct argument *arguments, uint32_t count);
/* It is a CONFIG SET for the cluster with cache-databases. */
bool command_config_names_caches(const struct command_call *call);
/* A CONFIG SET that names settings of shared_row.h, and none that is about one machine. */
bool command_config_is_shared(const struct argument *arguments, uint32_t count);
uint32_t command_shared_setting_rules(const struct argument *arguments, uint32_t count);
uint32_t command_config_rules(const struct argument *arguments, uint32_t count);

#endif
