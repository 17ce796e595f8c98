/* shared_state.c: see shared_state.h.
 *
 * The leader runs such a command as it runs a script, and the log gets the change (shared_row.h). Like a
 * change of users, it is the last one of its entry, and whatever was begun without it begins again
 * (users_mark.h). So no write follows a pause in the log, and none is admitted under an old maxmemory.
 */
#include "shared_state.h"

#include "batch.h"
#include "changed_users.h"
#include "client.h"
#include "cluster_settings.h"
#include "command_rows.h"
#include "command_text.h"
#include "forwarding.h"
#include "pause.h"
#include "reads.h"
#include "remote_scripts.h"
#include "replica_state.h"
#include "shared_row.h"
#include "shared_settings.h"

struct shared_state {
    uint64_t followed; /* changes of the row */
};

/* ---- which commands ------------------------------------------------------------------------------ */

static bool sees_one_server(const struct replica_client *client)
{
    const struct client_info *info = &client->info;
    return info->is_plain && !info->is_administrator && !info->is_sentinel && !info->expects_replica;
}

static bool has_subcommand(const struct command_call *call, uint16_t opcode, const char *name)
{
    return call->command->opcode == opcode && call->count > 1 && command_word_is(&call->arguments[1], name);
}

/* A pause of the cluster can be ended at every port. The admin socket does not rely on this node having
 * heard of it, but needs no majority to end its own node's pause. */
static bool ends_pause_of_cluster(const struct replica_client *client)
{
    const struct pause *pause = client->replica->sessions->pause;
    return sees_one_server(client) || (pause_is_for_cluster(client->replica) && !client->info.is_sentinel) ||
           (client->info.is_administrator && pause->own.until_ms == 0);
}

const struct command *shared_state_find_led(const struct replica_client *client,
                                            const struct command_call *call)
{
    const bool is_shared = sees_one_server(client);
    if ((is_shared && has_subcommand(call, OPCODE_client, "pause")) ||
        (has_subcommand(call, OPCODE_client, "unpause") && ends_pause_of_cluster(client))) {
        return command_by_opcode(COMMAND_OPCODE_LED_CLIENT);
    }
    if (has_subcommand(call, OPCODE_config, "unset") && call->count == 3 && !client->info.is_sentinel) {
        return command_by_opcode(COMMAND_OPCODE_LED_CONFIG);
    }
    return is_shared && has_subcommand(call, OPCODE_config, "set") &&
                   command_config_is_shared(call->arguments, call->count)
               ? command_by_opcode(COMMAND_OPCODE_LED_CONFIG)
               : NULL;
}

bool shared_state_may_mislead(const struct replica_client *client, const struct command_call *call)
{
    const struct replica *replica = client->replica;
    return has_subcommand(call, OPCODE_config, "get") && sees_one_server(client) && replica->raft != NULL &&
           !replica_leads(replica) && replica_has_fresh_leader(replica);
}

/* ---- changes ------------------------------------------------------------------------------------- */

static bool changes_logins(const struct map *map, uint64_t after)
{
    struct shared_setting setting;
    for (size_t at = 0; shared_row_next_setting(map, &at, &setting);) {
        if (setting.change > after && shared_setting_is_about_logins(&setting.name)) {
            return true;
        }
    }
    return false;
}

/* Reads and scripts meet the settings when they run, but a pause only when they begin. The leader has run no
 * script since the pause, and drops those of other nodes. Each node notices at the same place in the log that
 * its own are missing. */
void shared_state_follow(struct replica *replica)
{
    struct shared_state *state = replica->sessions->shared_state;
    const uint64_t changes = shared_row_changes(replica->map);
    if (state->followed == changes) {
        return;
    }
    const bool has_new_pause = shared_row_pause(replica->map).change > state->followed;
    const bool has_new_logins = changes_logins(replica->map, state->followed);
    state->followed = changes;
    shared_settings_take(replica);
    if (has_new_logins) {
        changed_users_follow_password(replica);
    }
    if (has_new_pause) {
        pause_follow(replica);
        remote_scripts_forget(replica);
        reads_judge_anew(replica);
    }
    batch_judge_anew(replica);
    forwarding_judge_anew(replica, has_new_pause);
}

const struct feature shared_state_feature = {.node_bytes = sizeof(struct shared_state),
                                             .note_snapshot = shared_state_follow};
