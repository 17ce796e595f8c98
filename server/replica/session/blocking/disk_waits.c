/* disk_waits.c: see disk_waits.h. */
#include "disk_waits.h"

#include "blocking.h"
#include "checkpoint.h"
#include "copies.h"
#include "disk_space.h"
#include "peers.h"
#include "replica_state.h"

#include "command_local.h"
#include "command_rows.h"

enum { LOOK_MS_MAX = 100 };

static bool waits_for_disks(const struct command *command)
{
    return command->run == command_wait || command->run == command_waitaof || command->run == command_save;
}

/* WAITAOF asks for the last write of its connection. The others ask for all that the node has answered. */
static uint64_t find_index(const struct replica_client *client, const struct command *command)
{
    if (client->wait != NULL && client->wait->kind == WAITS_FOR_DISKS) {
        return blocked_of(client)->index;
    }
    return command->run == command_waitaof && client->info.written_index != 0
               ? client->info.written_index
               : copies_index_now(client->replica);
}

/* True: there is no reason to wait, or no longer. */
static bool is_done(struct replica *replica, const struct replica_client *client,
                    const struct command_call *call, uint64_t index, int64_t *timeout_ms)
{
    if (call->command->run != command_save) {
        struct command_copies wanted;
        return command_read_wait(call->arguments, call->count, &wanted, timeout_ms) != NULL ||
               copies_are_enough(replica, index, wanted);
    }
    if (client->wait == NULL) {
        checkpoint_ask(replica, index);
    }
    return checkpoint_has(replica, index) || replica->disk_space->checkpoint_is_full;
}

bool disk_waits_hold(struct replica *replica, struct replica_client *client, const struct command_call *call)
{
    if (!waits_for_disks(call->command)) {
        return false;
    }
    const uint64_t index = find_index(client, call->command);
    int64_t timeout_ms = 0;
    if (is_done(replica, client, call, index, &timeout_ms)) {
        return false;
    }
    const uint64_t look_ms = client->wait == NULL ? 1 : 1 + (replica->now_ms - client->wait->begun_ms) / 4;
    if (!blocking_sleep(replica, client, (uint64_t)timeout_ms,
                        look_ms < LOOK_MS_MAX ? look_ms : LOOK_MS_MAX)) {
        return false;
    }
    blocked_of(client)->index = index;
    return true;
}

/* A script may run here for the client of another node. 0: that node is not known. */
static uint64_t find_node(const struct replica_client *client)
{
    const struct peers *peers = client->replica->peers;
    if (client->kind != CLIENT_REMOTE || client->origin.process_id == client->replica->process_id) {
        return client->replica->options.node_id;
    }
    for (uint32_t i = 0; i < peers->count; i++) {
        if (peers->list[i].hello_known && peers->list[i].hello.process_id == client->origin.process_id) {
            return peers->list[i].member.node_id;
        }
    }
    return 0;
}

struct command_copies disk_waits_count(const struct replica_client *client, const struct command *command)
{
    return waits_for_disks(command)
               ? copies_count(client->replica, find_index(client, command), find_node(client))
               : (struct command_copies){0};
}
