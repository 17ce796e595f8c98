/* shared_settings.c: see shared_settings.h. */
#include "shared_settings.h"

#include "client.h"
#include "replica.h"
#include "replica_state.h"
#include "shared_row.h"

struct shared_settings {
    uint64_t taken; /* changes of the row */
};

void shared_settings_take(struct replica *replica)
{
    struct shared_settings *settings = replica->sessions->shared_settings;
    const uint64_t changes = shared_row_changes(replica->map);
    struct shared_setting setting;
    if (settings->taken == changes || replica->io.take_setting == NULL) {
        return;
    }
    for (size_t at = 0; shared_row_next_setting(replica->map, &at, &setting);) {
        if (setting.change > settings->taken) {
            replica->io.take_setting(replica->io.context,
                                     (const struct argument[]){setting.name, setting.value});
        }
    }
    settings->taken = changes;
}

void replica_take_settings_again(struct replica *replica)
{
    replica->sessions->shared_settings->taken = 0;
    shared_settings_take(replica);
}

const struct feature shared_settings_feature = {.node_bytes = sizeof(struct shared_settings)};
