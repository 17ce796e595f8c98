/* cluster_settings.c: see cluster_settings.h. */
#include "cluster_settings.h"

#include "command.h"
#include "command_text.h"
#include "key_event_classes.h"
#include "minimum.h"
#include "storage_bytes.h"
#include "stream_tokens.h"

#include <stdio.h>

static const char *read_within(const struct argument *text, int64_t min, int64_t max, const char *problem,
                               uint64_t *value)
{
    int64_t number;
    if (!number_parse_int64(text->bytes, text->size, &number)) {
        return "argument couldn't be parsed into an integer";
    }
    *value = (uint64_t)number;
    return number < min || number > max ? problem : NULL;
}

static const char *read_block(const struct argument *text, uint64_t *value)
{
    return read_within(text, 0, INT64_MAX, "argument must be between 0 and 9223372036854775807 inclusive",
                       value);
}

static const char *read_token_seconds(const struct argument *text, uint64_t *value)
{
    return read_within(text, 1, STREAM_TOKEN_SECONDS_MAX, "argument must be between 1 and 86400 inclusive",
                       value);
}

static const char *read_tokens_max(const struct argument *text, uint64_t *value)
{
    return read_within(text, 1, STREAM_TOKENS_MAX, "argument must be between 1 and 10000 inclusive", value);
}

static void write_number(char text[CLUSTER_SETTING_TEXT_BYTES_MAX], uint64_t value)
{
    text[number_write_uint64(text, value)] = '\0';
}

/* Numbers, with commas or blanks between them. */
static const char *read_caches(const struct argument *text, uint64_t *caches)
{
    _Static_assert(CACHE_DATABASES_MAX == 64, "as the error says");
    *caches = 0;
    for (size_t begin = 0, end = 0; begin < text->size; begin = ++end) {
        int64_t database;
        while (end < text->size && text->bytes[end] != ',' && text->bytes[end] != ' ') {
            end++;
        }
        if (end == begin) {
            continue;
        }
        if (!number_parse_int64(text->bytes + begin, end - begin, &database) || database < 0 ||
            database >= CACHE_DATABASES_MAX) {
            return "argument must be a list of databases from 0 to 63, such as 1,2";
        }
        *caches |= UINT64_C(1) << database;
    }
    return NULL;
}

static void write_caches(char text[CLUSTER_SETTING_TEXT_BYTES_MAX], uint64_t caches)
{
    size_t size = 0;
    text[0] = '\0';
    for (unsigned database = 0; database < CACHE_DATABASES_MAX; database++) {
        if (cache_databases_have(caches, database)) {
            size += (size_t)snprintf(text + size, CLUSTER_SETTING_TEXT_BYTES_MAX - size, "%s%u",
                                     size == 0 ? "" : ",", database);
        }
    }
}

static const char *read_switch(const struct argument *text, uint64_t *is_on)
{
    *is_on = command_word_is(text, "yes");
    return *is_on || command_word_is(text, "no") ? NULL : "argument must be 'yes' or 'no'";
}

static void write_switch(char text[CLUSTER_SETTING_TEXT_BYTES_MAX], uint64_t is_on)
{
    (void)snprintf(text, CLUSTER_SETTING_TEXT_BYTES_MAX, "%s", is_on ? "yes" : "no");
}

const struct cluster_setting_form CLUSTER_SETTING_FORMS[CLUSTER_SETTINGS_COUNT] = {
    [CLUSTER_SETTING_KEY_EVENTS] = {"notify-keyspace-events", key_event_classes_read, key_event_classes_write,
                                    0},
    [CLUSTER_SETTING_STREAM_BLOCK] = {"stream-node-max-entries", read_block, write_number, 100},
    [CLUSTER_SETTING_TOKEN_SECONDS] = {"stream-idmp-duration", read_token_seconds, write_number, 100},
    [CLUSTER_SETTING_TOKENS_MAX] = {"stream-idmp-maxsize", read_tokens_max, write_number, 100},
    [CLUSTER_SETTING_CACHES] = {"cache-databases", read_caches, write_caches, 0},
    [CLUSTER_SETTING_JSON] = {"json", read_switch, write_switch, 1},
    [CLUSTER_SETTING_BLOOM] = {"bloom", read_switch, write_switch, 1},
};
_Static_assert((int)KEY_EVENT_CLASSES_TEXT_BYTES_MAX <= CLUSTER_SETTING_TEXT_BYTES_MAX, "room for each");
_Static_assert(CLUSTER_SETTINGS_COUNT <= CLUSTER_SETTING_LEAST_MEMORY, "that place is taken");

enum cluster_setting cluster_setting_find(const struct argument *name)
{
    enum cluster_setting setting = 0;
    while (setting < CLUSTER_SETTINGS_COUNT && !command_word_is(name, CLUSTER_SETTING_FORMS[setting].name)) {
        setting++;
    }
    return setting;
}

uint64_t cluster_setting(const struct map *map, enum cluster_setting setting)
{
    const struct map_row row = map == NULL ? (struct map_row){0} : map_get_row(map, MAP_ROW_SETTINGS);
    const size_t at = setting * sizeof(uint64_t);
    if (row.size >= at + sizeof(uint64_t)) {
        return storage_get_u64(row.bytes + at);
    }
    if (cluster_setting_is_module(setting) && map != NULL) {
        const uint32_t rules = map_get_meta(map)->rules_version; /* 0 before a cluster's first write */
        return rules == 0 || rules >= COMMAND_RULES_VERSION_OF_MODULES;
    }
    return setting < CLUSTER_SETTINGS_COUNT ? CLUSTER_SETTING_FORMS[setting].preset : UINT64_MAX;
}

/* 0 is no limit. But a block of Redis also ends at 4 KiB, which hold no more than this. */
uint64_t cluster_setting_stream_block(const struct map *map)
{
    enum { ENTRIES_MAX = 400 };
    const uint64_t entries = cluster_setting(map, CLUSTER_SETTING_STREAM_BLOCK);
    return entries == 0 ? ENTRIES_MAX : min_u64(entries, ENTRIES_MAX);
}

void cluster_setting_change(struct map *map, enum cluster_setting setting, uint64_t value)
{
    uint8_t bytes[CLUSTER_SETTING_PLACES * sizeof(uint64_t)];
    for (enum cluster_setting each = 0; each < CLUSTER_SETTING_PLACES; each++) {
        storage_put_u64(bytes + each * sizeof(uint64_t),
                        each == setting ? value : cluster_setting(map, each));
    }
    const size_t size = max_u64(map_get_row(map, MAP_ROW_SETTINGS).size, (setting + 1) * sizeof(uint64_t));
    map_replace_row(map, MAP_ROW_SETTINGS, bytes, min_u64(size, sizeof bytes));
}
