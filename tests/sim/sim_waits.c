/* sim_waits.c: see sim_waits.h. */
#include "sim_waits.h"

#include "sim_node.h"

#include "allocate.h"
#include "batch.h"
#include "client.h"
#include "forwarding.h"
#include "minimum.h"
#include "replica_state.h"
#include "scripting_internal.h"
#include "wait_names.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    LOOK_US = 10000,
    TIMES = 4,            /* command-timeout */
    SLACK_MS = 300,       /* a node looks at a late request ten times in a second */
    LAG_ENTRIES_MAX = 64, /* a node that is further behind does not wait for scripts */
};

struct waiting {
    uint64_t client_id, number;
    uint64_t since_ms; /* by its node's clock */
    uint64_t bytes;    /* the most that were on their way */
};

struct waiting_list {
    struct waiting *items;
    uint32_t count, capacity;
};

struct sim_waits {
    struct sim *sim;
    struct {
        uint64_t incarnation;
        struct waiting_list list;
        bool has_stood_still; /* at the last look. So its clock may still show an old time */
        uint64_t held_ns;     /* what the node had counted for its scripts, at the last look */
    } nodes[SIM_NODES_MAX];
    struct waiting_list spare;
    uint64_t scripts_us, scripts_index; /* when scripts last held up a leader, and its commit index then */
};

static bool waits_for_scripts(const struct sim_waits *waits, const struct sim_node *node)
{
    const struct map *map = node->replica->map;
    return map != NULL && waits->scripts_us == waits->sim->now_us &&
           map_get_meta(map)->applied_index + LAG_ENTRIES_MAX >= waits->scripts_index;
}

static bool reason_is_named(enum wait_reason reason)
{
    return reason == WAIT_OUTPUT || reason == WAIT_ITEMS || reason == WAIT_DISKS || reason == WAIT_PAUSE ||
           reason == WAIT_UPLOAD || reason == WAIT_ENTRIES || reason == WAIT_OTHER_WRITE ||
           reason == WAIT_ROOM || reason == WAIT_EVICTION || reason == WAIT_MESSAGES;
}

static bool waits_for_stored_users(const struct replica_client *client)
{
    const struct replica *replica = client->replica;
    return client->waits_for == WAIT_USERS_BRIEFLY && replica->map != NULL &&
           map_get_meta(replica->map)->applied_index < replica->started_commit;
}

static bool wait_is_named(const struct sim_waits *waits, const struct sim_node *node,
                          const struct replica_client *client)
{
    const struct replica *replica = node->replica;
    const struct slot *slot = client_slot(client, client->first_slot);
    return client->wait != NULL || slot->ticket != 0 || slot->state == SLOT_STREAMING ||
           slot->state == SLOT_DELAYED ||
           (slot->state == SLOT_QUEUED &&
            (reason_is_named(client->waits_for) || waits_for_stored_users(client))) ||
           replica_is_repairing(replica) || replica->now_ms < replica->batches->large_entries_until_ms ||
           waits_for_scripts(waits, node);
}

static void check(const struct sim_node *node, const struct replica_client *client,
                  const struct waiting *waiting)
{
    const struct replica_options *options = &node->replica->options;
    /* Seeds also draw a command-timeout below election-timeout, which is how long a read index may take. */
    const uint64_t limit_ms = max_u64(TIMES * options->command_timeout_ms,
                                      options->command_timeout_ms + options->election_timeout_ms) +
                              options->parking_ms + waiting->bytes / FORWARDING_BYTES_PER_MS + SLACK_MS;
    const uint64_t waited_ms = node->replica->now_ms - waiting->since_ms;
    if (waited_ms > limit_ms) {
        const struct slot *slot = client_slot(client, client->first_slot);
        sim_fail(node->sim, SIM_LIVENESS,
                 "node %" PRIu64 " has held a request (%s, wait=%s) for %" PRIu64 " ms; its time is %" PRIu64
                 " ms",
                 node->id, slot->command->name,
                 slot_is_in_flight(slot) ? wait_names_in_flight(client) : wait_names_queued(client),
                 waited_ms, limit_ms);
    }
}

static void look_at_node(struct sim_waits *waits, const struct sim_node *node)
{
    const struct replica *replica = node->replica;
    const struct waiting_list before = waits->nodes[node->number].list;
    struct waiting_list now = {waits->spare.items, 0, waits->spare.capacity};
    const uint64_t bytes = replica->forwarding->bytes + batch_bytes_on_way(replica);
    FOR_EACH_CLIENT (client, replica) {
        if (client->connection == NULL || client->link != NULL || client->first_slot == client->end_slot ||
            !client_takes_replies(client) || wait_is_named(waits, node, client)) {
            continue;
        }
        struct waiting waiting = {client->info.id, client->first_slot, replica->now_ms, 0};
        for (uint32_t i = 0; i < before.count; i++) {
            if (before.items[i].client_id == waiting.client_id && before.items[i].number == waiting.number) {
                waiting = before.items[i];
            }
        }
        waiting.bytes = max_u64(waiting.bytes, bytes);
        check(node, client, &waiting);
        now.items = allocate_reserve(now.items, &now.capacity, now.count + 1, sizeof *now.items);
        now.items[now.count++] = waiting;
    }
    waits->spare = before;
    waits->nodes[node->number].list = now;
}

static void look_at_scripts(struct sim_waits *waits, const struct sim_node *node)
{
    const struct replica *replica = node->replica;
    const uint64_t held_ns = replica->sessions->scripting->others_wait_ns;
    if (replica->raft != NULL && held_ns != waits->nodes[node->number].held_ns) {
        waits->scripts_us = waits->sim->now_us;
        waits->scripts_index = raft_get_commit(replica->raft);
    }
    waits->nodes[node->number].held_ns = held_ns;
}

/* A node that is paused answers nothing. Its requests are counted anew when it wakes. */
static void on_look(void *target, uint64_t unused)
{
    struct sim_waits *waits = target;
    struct sim *sim = waits->sim;
    (void)unused;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const struct sim_node *node = sim->nodes[i];
        if (!sim_node_listens(node) || node->incarnation != waits->nodes[i].incarnation) {
            waits->nodes[i].incarnation = node->incarnation;
            waits->nodes[i].list.count = 0;
        } else {
            look_at_scripts(waits, node);
        }
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const bool listens = sim_node_listens(sim->nodes[i]);
        if (listens && !waits->nodes[i].has_stood_still) {
            look_at_node(waits, sim->nodes[i]);
        }
        waits->nodes[i].has_stood_still = !listens;
    }
    sim_after(sim, LOOK_US, on_look, waits, 0);
}

struct sim_waits *sim_waits_create(struct sim *sim)
{
    struct sim_waits *waits = allocate_zeroed(1, sizeof *waits);
    waits->sim = sim;
    sim_after(sim, LOOK_US, on_look, waits, 0);
    return waits;
}

void sim_waits_destroy(struct sim_waits *waits)
{
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++) {
        free(waits->nodes[i].list.items);
    }
    free(waits->spare.items);
    free(waits);
}
