/* redirect.c: see redirect.h. */
#include "redirect.h"

#include "client.h"
#include "command_key_use.h"
#include "old_rules.h"
#include "peers.h"
#include "replica_state.h"

#include "key_slot.h"
#include "transaction_walk.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- the slot ------------------------------------------------------------------------------------ */

/* Of a transaction, the first key in any of its commands. 0: it has none. */
static unsigned find_slot(const struct command *command, const struct argument *arguments, uint32_t count)
{
    if (command_runs_script(command) && !transaction_is(command) && command->subcommands == NULL &&
        count > 3 && !(arguments[2].size == 1 && arguments[2].bytes[0] == '0')) {
        return key_slot(arguments[3].bytes, arguments[3].size);
    }
    FOR_EACH_COMMAND (walk, (&(struct command_call){command, arguments, count, 0})) {
        const uint32_t key = command_first_key(walk.call.command, walk.call.arguments, walk.call.count);
        if (key != 0) {
            return key_slot(walk.call.arguments[key].bytes, walk.call.arguments[key].size);
        }
    }
    return 0;
}

/* ---- the error ----------------------------------------------------------------------------------- */

bool redirect_write(const struct replica_client *client, const struct command *command,
                    const struct argument *arguments, uint32_t count, char text[REDIRECT_BYTES_MAX])
{
    const struct replica *replica = client->replica;
    if (!replica_has_fresh_leader(replica)) {
        return false;
    }
    const uint64_t leader = raft_leader(replica->raft);
    const struct bus_listener_address *address = peers_client_address(replica, leader, client->info.listener);
    if (address != NULL) {
        (void)snprintf(text, REDIRECT_BYTES_MAX, "MOVED %u %s:%u", find_slot(command, arguments, count),
                       address->host, (unsigned)address->port);
    } else if (client->info.is_plain) { /* which has no other way */
        (void)snprintf(text, REDIRECT_BYTES_MAX, "ERR only the leader does this, and that is node %" PRIu64,
                       leader);
    }
    return address != NULL || client->info.is_plain;
}

const char *redirect_explain_down(const struct replica_client *client, char text[REDIRECT_BYTES_MAX])
{
    const struct replica *replica = client->replica;
    const uint64_t leader = replica->raft == NULL ? RAFT_NODE_NONE : raft_leader(replica->raft);
    const struct peer *peer = peers_find(replica, leader);
    if (leader != RAFT_NODE_NONE && old_rules_are_in_force(replica)) {
        return OLD_RULES_ERROR;
    }
    if (leader == RAFT_NODE_NONE || !replica_has_fresh_leader(replica) || peer == NULL ||
        !peer->hello_known || client->info.listener >= replica->options.listeners_count ||
        peers_client_address(replica, leader, client->info.listener) != NULL) {
        return REPLICA_CLUSTERDOWN_ERROR;
    }
    const struct bus_listener_address *own = &replica->peers->listeners[client->info.listener];
    (void)snprintf(text, REDIRECT_BYTES_MAX, "CLUSTERDOWN node %" PRIu64 " leads, and has no port %s TLS",
                   leader, peers_address_has_tls(own) ? "with" : "without");
    return text;
}

bool redirect_has_key(const struct command_call *call)
{
    FOR_EACH_COMMAND (walk, call) {
        struct command room;
        if (command_first_key(command_with_named_keys(walk.call.command, &room), walk.call.arguments,
                              walk.call.count) > 0) {
            return true;
        }
    }
    return false;
}
