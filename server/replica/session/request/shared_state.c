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
#include "peers.h"
#include "reads.h"
#include "remote_scripts.h"
#include "replica_state.h"
#include "shared_row.h"
#include "shared_settings.h"
#include "transaction_walk.h"

#include <string.h>

struct shared_state {
    uint64_t followed; /* changes of the row */
};

/* ---- which commands ------------------------------------------------------------------------------ */

static bool shares_settings(const struct replica_client *client)
{
    return !client->info.is_administrator && !client->info.is_sentinel;
}

static bool sees_one_server(const struct replica_client *client)
{
    return shares_settings(client) && client->info.is_plain && !client->info.expects_replica;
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
    if ((sees_one_server(client) && has_subcommand(call, OPCODE_client, "pause")) ||
        (has_subcommand(call, OPCODE_client, "unpause") && ends_pause_of_cluster(client))) {
        return command_by_opcode(COMMAND_OPCODE_LED_CLIENT);
    }
    if (has_subcommand(call, OPCODE_config, "unset") && call->count == 3 && !client->info.is_sentinel) {
        return command_by_opcode(COMMAND_OPCODE_LED_CONFIG);
    }
    return shares_settings(client) && has_subcommand(call, OPCODE_config, "set") &&
                   command_config_is_shared(call->arguments, call->count)
               ? command_by_opcode(COMMAND_OPCODE_LED_CONFIG)
               : NULL;
}

bool shared_state_may_mislead(const struct replica_client *client, const struct command_call *call)
{
    const struct replica *replica = client->replica;
    return has_subcommand(call, OPCODE_config, "get") && shares_settings(client) && replica->raft != NULL &&
           !replica_leads(replica) && replica_has_fresh_leader(replica);
}

static bool sets_max_clients(const struct command_call *call)
{
    for (uint32_t i = 2; has_subcommand(call, COMMAND_OPCODE_LED_CONFIG, "set") && i < call->count; i += 2) {
        const char *name = shared_setting_name(&call->arguments[i]);
        if (name != NULL && strcmp(name, "max-clients") == 0) {
            return true;
        }
    }
    return false;
}

/* An older leader would answer OK, and leave max-clients out of the log. */
const char *shared_state_refuse_forwarding(const struct replica *replica, const struct command_call *call)
{
    const struct peer *leader = peers_find(replica, raft_leader(replica->raft));
    if (leader == NULL || leader->hello.protocol_version >= BUS_PROTOCOL_VERSION_OF_SHARED_MAX_CLIENTS ||
        !replica_has_fresh_leader(replica)) {
        return NULL;
    }
    FOR_EACH_COMMAND (walk, call) {
        if (sets_max_clients(&walk.call)) {
            return "ERR the leader is older than 0.8.0, and cannot set maxclients for the cluster: upgrade "
                   "it "
                   "first, or set it at the admin socket of each node";
        }
    }
    return NULL;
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
