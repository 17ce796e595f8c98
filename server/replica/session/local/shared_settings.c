/* shared_settings.c: see shared_settings.h. */
#include "shared_settings.h"

#include "client.h"
#include "command_text.h"
#include "replica.h"
#include "replica_state.h"
#include "shared_row.h"

struct shared_settings {
    uint64_t taken; /* changes of the row */
};

static void take(const struct replica *replica, const struct shared_setting *setting)
{
    if (replica->io.take_setting != NULL) {
        const struct argument value =
            shared_setting_is_unset(setting) ? (struct argument){0} : setting->value;
        replica->io.take_setting(replica->io.context, (const struct argument[]){setting->name, value});
    }
}

void shared_settings_take(struct replica *replica)
{
    struct shared_settings *settings = replica->sessions->shared_settings;
    const uint64_t changes = shared_row_changes(replica->map);
    struct shared_setting setting;
    for (size_t at = 0; settings->taken != changes && shared_row_next_setting(replica->map, &at, &setting);) {
        if (setting.change > settings->taken) {
            take(replica, &setting);
        }
    }
    settings->taken = changes;
}

void replica_take_setting_again(struct replica *replica, const char *name)
{
    struct shared_setting setting;
    for (size_t at = 0; shared_row_next_setting(replica->map, &at, &setting);) {
        if (command_word_is(&setting.name, name)) {
            take(replica, &setting);
        }
    }
}

const struct feature shared_settings_feature = {.node_bytes = sizeof(struct shared_settings)};
