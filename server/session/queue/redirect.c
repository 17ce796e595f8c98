/* redirect.c: see redirect.h. */
#include "redirect.h"

#include "client.h"
#include "peers.h"
#include "replica_state.h"

#include "key_slot.h"
#include "transaction_walk.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- the slot ------------------------------------------------------------------------------------ */

static unsigned slot_in_transaction(const struct argument *arguments, uint32_t count)
{
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    while (transaction_walk_next(&walk)) {
        const uint32_t key = command_first_key(walk.call.command, walk.call.arguments, walk.call.count);
        if (key != 0) {
            const unsigned slot = key_slot(walk.call.arguments[key].bytes, walk.call.arguments[key].size);
            transaction_end_walk(&walk);
            return slot;
        }
    }
    return 0;
}

/* Of a transaction, the first key in any of its commands. 0: it has none. */
static unsigned find_slot(const struct command *command, const struct argument *arguments, uint32_t count)
{
    if (transaction_is(command)) {
        return slot_in_transaction(arguments, count);
    }
    const bool is_script_with_keys = command_runs_script(command) && command->subcommands == NULL &&
                                     count > 3 && !(arguments[2].size == 1 && arguments[2].bytes[0] == '0');
    const uint32_t key = is_script_with_keys ? 3 : command_first_key(command, arguments, count);
    return key == 0 ? 0 : key_slot(arguments[key].bytes, arguments[key].size);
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
    const struct peer *peer = peers_find_const(replica, leader);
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
