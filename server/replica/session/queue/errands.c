/* errands.c: see errands.h. */
#include "errands.h"

#include "client.h"
#include "replica.h"
#include "replica_state.h"

struct errands {
    struct replica_client *client; /* NULL: there are none */
    uint64_t added_count;
};

static struct replica_client *errand_client(struct replica *replica)
{
    struct errands *errands = replica->sessions->errands;
    if (errands->client == NULL) {
        const struct client_info info = {.is_plain = true, .is_administrator = true, .address = "this-node"};
        errands->client = replica_client_open(replica, &info, NULL);
        errands->client->kind = CLIENT_INTERNAL;
        errands->client->is_silent = true;
        errands->client->patient_until_ms = UINT64_MAX;
    }
    return errands->client;
}

uint64_t errands_add(struct replica *replica, const struct command_call *call)
{
    struct replica_client *client = errand_client(replica);
    const size_t size = command_call_size(call);
    struct slot *slot = client_push_slot(replica, client, call->command, sizeof *slot + size);
    command_call_write(client_keep_encoded(slot, size), call);
    client_mark_parked(replica, client);
    replica_wake(replica);
    return ++replica->sessions->errands->added_count;
}

uint64_t errands_left_count(const struct replica *replica)
{
    const struct replica_client *client = replica->sessions->errands->client;
    return client == NULL ? 0 : client->end_slot - client->first_slot;
}

uint64_t errands_done_count(const struct replica *replica)
{
    return replica->sessions->errands->added_count - errands_left_count(replica);
}

bool errands_are_left(const struct replica *replica)
{
    return replica->sessions->errands->client != NULL;
}

static void end_turn(struct replica *replica)
{
    struct replica_client *client = replica->sessions->errands->client;
    if (client != NULL && client->first_slot == client->end_slot) {
        replica_client_close(replica, client);
    }
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    if (client == replica->sessions->errands->client) {
        replica->sessions->errands->client = NULL;
        client->patient_until_ms = 0;
    }
}

const struct feature errands_feature = {
    .node_bytes = sizeof(struct errands), .close = on_close, .end_turn = end_turn};
