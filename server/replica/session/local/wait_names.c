/* wait_names.c: see wait_names.h. */
#include "wait_names.h"

#include "node_rows.h"
#include "pipeline_order.h"
#include "replica_state.h"

static const char *const REASONS[] = {
    [WAIT_ORDER] = "pipeline",
    [WAIT_TURN] = "turn",
    [WAIT_OUTPUT] = "output",
    [WAIT_INPUT] = "input",
    [WAIT_ITEMS] = "blocked",
    [WAIT_DISKS] = "disk",
    [WAIT_PAUSE] = "pause",
    [WAIT_MESSAGES] = "messages",
    [WAIT_NODES] = "nodes",
    [WAIT_UPLOAD] = "upload",
    [WAIT_ENTRIES] = "entries",
    [WAIT_USERS_BRIEFLY] = "acl",
    [WAIT_USERS] = "acl",
    [WAIT_LEADER] = "leader",
    [WAIT_OTHER_WRITE] = "earlier-write",
    [WAIT_SUBSCRIBER] = "earlier-subscribe",
    [WAIT_OLD_MESSAGES] = "messages",
    [WAIT_REPAIR] = "repair",
    [WAIT_VERSION] = "version",
    [WAIT_ROOM] = "backlog",
    [WAIT_EVICTION] = "eviction",
};

static const char *const STATES[SLOT_DONE + 1] = {
    [SLOT_PROPOSED] = "commit", [SLOT_READING] = "read",  [SLOT_SCRIPT] = "script",
    [SLOT_STREAMING] = "reply", [SLOT_DELAYED] = "login",
};

const char *wait_names_in_flight(const struct replica_client *client)
{
    if (client->first_slot == client->end_slot) {
        return NULL;
    }
    const struct slot *slot = client_slot(client, client->first_slot);
    return slot->state == SLOT_DELAYED && slot->command->opcode == OPCODE_raft ? REASONS[WAIT_DISKS]
                                                                               : STATES[slot->state];
}

const char *wait_names_queued(const struct replica_client *client)
{
    if (client->wait != NULL && client->wait->is_asleep) {
        return REASONS[client->wait->kind == WAITS_FOR_ITEMS ? WAIT_ITEMS : WAIT_DISKS];
    }
    if (client->next_slot == client->end_slot) {
        return NULL;
    }
    if (!pipeline_order_allows(client, client->next_slot, STEP_ANY)) {
        return REASONS[WAIT_ORDER];
    }
    if (client->waits_for == WAIT_USERS && client->replica->seen.leader == RAFT_NODE_NONE) {
        return REASONS[WAIT_LEADER]; /* who knows the newest users */
    }
    return REASONS[client->waits_for == BEGUN && client->parked ? WAIT_TURN : client->waits_for];
}
