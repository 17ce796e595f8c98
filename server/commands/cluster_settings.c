/* cluster_settings.c: see cluster_settings.h. */
#include "cluster_settings.h"

#include "command_text.h"
#include "key_event_classes.h"
#include "storage_bytes.h"

const struct cluster_setting_form CLUSTER_SETTING_FORMS[CLUSTER_SETTINGS_COUNT] = {
    [CLUSTER_SETTING_KEY_EVENTS] = {"notify-keyspace-events", key_event_classes_read,
                                    key_event_classes_write},
};
_Static_assert((int)KEY_EVENT_CLASSES_TEXT_BYTES_MAX <= CLUSTER_SETTING_TEXT_BYTES_MAX, "room for each");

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
    return row.size < at + sizeof(uint64_t) ? 0 : storage_get_u64(row.bytes + at);
}

void cluster_setting_change(struct map *map, enum cluster_setting setting, uint64_t value)
{
    uint8_t bytes[CLUSTER_SETTINGS_COUNT * sizeof(uint64_t)];
    for (enum cluster_setting each = 0; each < CLUSTER_SETTINGS_COUNT; each++) {
        storage_put_u64(bytes + each * sizeof(uint64_t),
                        each == setting ? value : cluster_setting(map, each));
    }
    map_replace_row(map, MAP_ROW_SETTINGS, bytes, sizeof bytes);
}
