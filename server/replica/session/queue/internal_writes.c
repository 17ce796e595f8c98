/* internal_writes.c: see internal_writes.h. */
#include "internal_writes.h"

#include "client.h"
#include "replica.h"
#include "replica_state.h"

struct internal_writes {
    struct replica_client *client; /* NULL: there are none */
    uint64_t added_count;
};

static struct replica_client *own_client(struct replica *replica)
{
    struct internal_writes *internal_writes = replica->sessions->internal_writes;
    if (internal_writes->client == NULL) {
        const struct client_info info = {.is_plain = true, .is_administrator = true, .address = "this-node"};
        internal_writes->client = replica_client_open(replica, &info, NULL);
        internal_writes->client->kind = CLIENT_INTERNAL;
        internal_writes->client->is_silent = true;
        internal_writes->client->patient_until_ms = UINT64_MAX;
    }
    return internal_writes->client;
}

uint64_t internal_writes_add(struct replica *replica, const struct command_call *call)
{
    struct replica_client *client = own_client(replica);
    const size_t size = command_call_size(call);
    struct slot *slot = client_push_slot(replica, client, call->command, sizeof *slot + size);
    slot->plan = request_plan_make(call);
    command_call_write(client_keep_encoded(slot, size), call);
    client_mark_parked(replica, client);
    replica_wake(replica);
    return ++replica->sessions->internal_writes->added_count;
}

uint64_t internal_writes_left_count(const struct replica *replica)
{
    const struct replica_client *client = replica->sessions->internal_writes->client;
    return client == NULL ? 0 : client->end_slot - client->first_slot;
}

uint64_t internal_writes_done_count(const struct replica *replica)
{
    return replica->sessions->internal_writes->added_count - internal_writes_left_count(replica);
}

static void end_turn(struct replica *replica)
{
    struct replica_client *client = replica->sessions->internal_writes->client;
    if (client != NULL && client->first_slot == client->end_slot) {
        replica_client_close(replica, client);
    }
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    if (client == replica->sessions->internal_writes->client) {
        replica->sessions->internal_writes->client = NULL;
        client->patient_until_ms = 0;
    }
}

const struct feature internal_writes_feature = {
    .node_bytes = sizeof(struct internal_writes), .close = on_close, .end_turn = end_turn};
