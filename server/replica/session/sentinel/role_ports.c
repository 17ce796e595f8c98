/* role_ports.c: see role_ports.h. */
#include "role_ports.h"

#include "minimum.h"
#include "replica_state.h"
#include "sentinel.h"

enum { CONNECTING_MS = 500 }; /* from a Sentinel's answer until its client has connected */

struct role_ports {
    bool is_master;
    bool led;            /* at the end of the last turn, and did not hand over */
    uint64_t deposed_ms; /* when it last lost the lead without a handover; 0: never */
};

struct client_role_ports {
    bool knows_master; /* the role when it connected */
    bool is_misled;    /* this node may have been named to it as the master, although it does not lead */
    bool is_outdated;  /* also if that role has come back */
};

bool role_ports_is_at_replica(const struct replica_client *client)
{
    const struct client_role_ports *own = client->role_ports;
    return client->info.expects_replica ||
           (client->info.expects_role && !own->knows_master && !own->is_misled);
}

bool role_ports_forbid(const struct replica_client *client, const struct command_call *call)
{
    const struct command *command = call->command;
    if (!role_ports_is_at_replica(client) || command->opcode == COMMAND_OPCODE_CLUSTER_CONFIG) {
        return false;
    }
    const struct command_subcommand *subcommand = command->subcommands != NULL && call->count > 1
                                                      ? command_find_subcommand(command, &call->arguments[1])
                                                      : NULL;
    return ((subcommand != NULL ? subcommand->flags : command->flags) & COMMAND_WRITE) != 0;
}

/* A gateway does not care about the role of the port that it uses. */
static bool cares_about_role(const struct replica_client *client)
{
    return client->info.expects_role && client->connection != NULL && client->link == NULL;
}

static bool is_outdated(const struct replica_client *client)
{
    return cares_about_role(client) &&
           (client->role_ports->is_outdated ||
            client->role_ports->knows_master != replica_is_leader(client->replica));
}

bool role_ports_must_drop(const struct replica_client *client, const struct slot *slot)
{
    return is_outdated(client) ||
           (cares_about_role(client) && client->role_ports->is_misled &&
            (slot->plan.changes & CHANGES_DATA) != 0 && (slot->command->flags & COMMAND_ONLY_READS) == 0 &&
            replica_has_fresh_leader(client->replica));
}

static bool has_begun_later_request(const struct replica_client *client)
{
    bool has = client->proposed_count + client->unlogged_count > 0;
    for (uint64_t number = client->first_slot + 1; number < client->end_slot && !has; number++) {
        const struct slot *slot = client_slot(client, number);
        has = slot->state == SLOT_DONE && slot->was_begun;
    }
    return has;
}

/* An error would reach the application, whereas a library may get over the end of a connection. So there is
 * one only if a later reply has to follow. */
void role_ports_drop_request(struct replica_client *client)
{
    client->closing = true;
    if (has_begun_later_request(client)) {
        client_answer_error(client->replica, client, client->first_slot, REPLICA_CLUSTERDOWN_ERROR);
    } else {
        client_drop_behind(client->replica, client, client->first_slot);
        client_finish_slot(client->replica, client, client->first_slot);
    }
}

static void tick(struct replica *replica)
{
    struct role_ports *ports = replica->sessions->role_ports;
    if (ports->is_master == replica_is_leader(replica)) {
        return;
    }
    ports->is_master = !ports->is_master;
    FOR_EACH_CLIENT (client, replica) {
        if (is_outdated(client)) {
            client->role_ports->is_outdated = client->closing = true;
            client_mark_ready(replica, client);
        }
    }
}

static void end_turn(struct replica *replica)
{
    struct role_ports *ports = replica->sessions->role_ports;
    if (ports->led && !replica_is_leader(replica)) {
        ports->deposed_ms = replica->now_ms;
    }
    ports->led = replica_leads(replica);
}

static void open_client(struct replica *replica, struct replica_client *client)
{
    const struct role_ports *ports = replica->sessions->role_ports;
    const uint64_t named_ms = max_u64(replica->sessions->sentinel->stood_in_ms, ports->deposed_ms);
    client->role_ports->knows_master = replica_is_leader(replica);
    client->role_ports->is_misled =
        !replica_is_leader(replica) &&
        (ports->led || (named_ms != 0 && replica->now_ms < named_ms + CONNECTING_MS));
}

const struct feature role_ports_feature = {.node_bytes = sizeof(struct role_ports),
                                           .client_bytes = sizeof(struct client_role_ports),
                                           .open = open_client,
                                           .tick = tick,
                                           .end_turn = end_turn};
