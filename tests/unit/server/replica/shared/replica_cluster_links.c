/* replica_cluster_links.c: the connections between the nodes of replica_cluster, and what travels on them. */
#include "replica_cluster_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { DIAL_RETRY_MS = 20, DIAL_OF_ANOTHER_MS = 200 };

void cluster_send_message(void *context, uint64_t to, const struct bus_message *message)
{
    struct cluster_node *node = context;
    struct cluster *cluster = node->cluster;
    struct cluster_link *link = cluster_link(cluster, node->id, to);
    assert_int_not_equal(to, node->id);
    bool lost = cluster_random_below(cluster, 1000) < cluster->drop_per_mille;
    if (node->closing || !link->connected || link->cut || lost) {
        return;
    }
    uint32_t spread_ms = cluster->delay_ms_max - cluster->delay_ms_min;
    uint64_t arrive_ms =
        cluster->now_ms + cluster->delay_ms_min + cluster_random_below(cluster, spread_ms + 1);
    const struct world_frame *last = link->frames.last;
    struct world_frame *frame = world_frame_create(message);
    frame->number = last != NULL && last->number > arrive_ms ? last->number : arrive_ms; /* in order */
    world_frames_append(&link->frames, frame);
}

size_t cluster_link_bytes(const struct cluster_link *link)
{
    size_t bytes = 0;
    for (const struct world_frame *frame = link->frames.first; frame != NULL; frame = frame->next) {
        bytes += frame->size;
    }
    return bytes;
}

size_t cluster_queued_bytes(void *context, uint64_t to)
{
    const struct cluster_node *node = context;
    return cluster_link_bytes(cluster_link(node->cluster, node->id, to));
}

void cluster_drop_messages(struct cluster_link *link)
{
    while (link->frames.first != NULL) {
        free(world_frames_take(&link->frames));
    }
}

struct cluster_link *cluster_link(struct cluster *cluster, uint64_t from, uint64_t to)
{
    assert_in_range(from, 1, CLUSTER_NODES_MAX);
    assert_in_range(to, 1, CLUSTER_NODES_MAX);
    return &cluster->links[from - 1][to - 1];
}

bool cluster_are_apart(struct cluster *cluster, uint64_t a, uint64_t b)
{
    return cluster_link(cluster, a, b)->cut || cluster_link(cluster, b, a)->cut;
}

void cluster_cut(struct cluster *cluster, uint64_t from, uint64_t to)
{
    cluster_link(cluster, from, to)->cut = true;
    cluster_drop_messages(cluster_link(cluster, from, to));
}

void cluster_hold_links_to(struct cluster *cluster, uint64_t id)
{
    for (uint64_t other = 1; other <= cluster->nodes_count; other++) {
        cluster_link(cluster, other, id)->held = true;
    }
}

void cluster_isolate(struct cluster *cluster, uint64_t id)
{
    for (uint64_t other = 1; other <= cluster->nodes_count; other++) {
        if (other != id) {
            cluster_cut(cluster, id, other);
            cluster_cut(cluster, other, id);
        }
    }
}

void cluster_heal(struct cluster *cluster)
{
    for (uint32_t i = 0; i < CLUSTER_NODES_MAX; i++) {
        for (uint32_t j = 0; j < CLUSTER_NODES_MAX; j++) {
            cluster->links[i][j].cut = false;
            cluster->links[i][j].held = false;
        }
    }
}

static void notice_unreachable(struct cluster_node *node, uint64_t peer)
{
    if (node->running && !node->paused && !node->closing) {
        replica_set_time(node->replica, node->cluster->now_ms, cluster_node_wall_ms(node));
        replica_on_peer_unreachable(node->replica, peer);
        node->has_input = true;
    }
}

void cluster_reset_link(struct cluster *cluster, uint64_t from, uint64_t to)
{
    struct cluster_link *link = cluster_link(cluster, from, to);
    cluster_drop_messages(link);
    if (!link->connected) {
        return;
    }
    link->connected = false;
    link->next_dial_ms = cluster->now_ms + DIAL_RETRY_MS;
    notice_unreachable(cluster_node(cluster, from), to);
    notice_unreachable(cluster_node(cluster, to), from);
    struct cluster_node *dialler = cluster_node(cluster, from), *other = cluster_node(cluster, to);
    if (cluster_link(cluster, to, from)->connected && cluster_can_talk(other) && cluster_can_talk(dialler) &&
        !other->closing && !dialler->closing) { /* its own connection stands: see bus_member_drop() */
        struct bus_hello hello;
        replica_fill_hello(dialler->replica, to, &hello);
        replica_on_peer_connected(other->replica, from, &hello);
    }
}

uint32_t cluster_count_messages(const struct cluster_link *link, enum raft_message_type type)
{
    uint32_t count = 0;
    for (const struct world_frame *frame = link->frames.first; frame != NULL; frame = frame->next) {
        struct bus_message message = world_frame_read(frame);
        count += message.type == BUS_MESSAGE_RAFT && message.raft.type == type ? 1 : 0;
        bus_message_deinit(&message);
    }
    return count;
}

uint32_t cluster_count_frames(const struct cluster_link *link, enum bus_message_type type)
{
    uint32_t count = 0;
    for (const struct world_frame *frame = link->frames.first; frame != NULL; frame = frame->next) {
        struct bus_message message = world_frame_read(frame);
        count += message.type == type ? 1 : 0;
        bus_message_deinit(&message);
    }
    return count;
}

bool cluster_can_talk(const struct cluster_node *node)
{
    return node->running && !node->paused && !node->stopped;
}

static bool dial(struct cluster_node *from, struct cluster_node *to)
{
    struct cluster *cluster = from->cluster;
    struct cluster_link *link = cluster_link(cluster, from->id, to->id);
    link->next_dial_ms = cluster->now_ms + DIAL_RETRY_MS;
    struct bus_hello first, answer;
    struct bus_message refused;
    replica_set_time(from->replica, cluster->now_ms, cluster_node_wall_ms(from));
    replica_set_time(to->replica, cluster->now_ms, cluster_node_wall_ms(to));
    from->has_input = to->has_input = true;
    if (!world_say_hello(from->replica, to->replica, to->id, &first, &refused)) {
        replica_on_refused(from->replica, to->id, &refused.refused);
        return true;
    }
    if (!world_say_hello(to->replica, from->replica, from->id, &answer, &refused)) {
        replica_on_refused(to->replica, from->id, &refused.refused);
        return true;
    }
    link->connected = true;
    replica_on_peer_hello(to->replica, from->id, &first);
    replica_on_peer_connected(from->replica, to->id, &answer);
    return true;
}

/* The one that can be reached at this address; NULL: nobody. */
static struct cluster_node *find_at(struct cluster *cluster, const struct replica_member *address)
{
    unsigned place = 0;
    if (sscanf(address->bus_host, "node%u", &place) != 1) {
        return NULL;
    }
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        struct cluster_node *node = &cluster->nodes[(place - 1 + i) % cluster->nodes_count];
        if (cluster_can_talk(node) && (node->lives_at != 0 ? node->lives_at : node->id) == place) {
            return node;
        }
    }
    return NULL;
}

/* Another node than the one that is looked for has its address. */
static bool meet_another(struct cluster_node *from, const struct replica_member *wanted)
{
    struct cluster *cluster = from->cluster;
    struct cluster_node *other = find_at(cluster, wanted);
    struct bus_hello hello;
    struct bus_message refused;
    if (other == NULL || other == from || cluster_are_apart(cluster, from->id, other->id)) {
        return false;
    }
    cluster_link(cluster, from->id, wanted->node_id)->next_dial_ms = cluster->now_ms + DIAL_OF_ANOTHER_MS;
    replica_set_time(from->replica, cluster->now_ms, cluster_node_wall_ms(from));
    replica_set_time(other->replica, cluster->now_ms, cluster_node_wall_ms(other));
    from->has_input = other->has_input = true;
    assert_false(world_say_hello(from->replica, other->replica, wanted->node_id, &hello, &refused));
    replica_on_refused(from->replica, wanted->node_id, &refused.refused);
    return true;
}

/* A node that joins asks the one at this address. */
static void ask_to_join(struct cluster_node *from, const struct replica_member *target)
{
    struct cluster *cluster = from->cluster;
    struct bus_message answer;
    struct cluster_node *to = find_at(cluster, target);
    if (to == NULL || to == from || cluster_are_apart(cluster, from->id, to->id)) {
        replica_on_join_failed(from->replica, "cannot be reached");
        return;
    }
    replica_set_time(to->replica, cluster->now_ms, cluster_node_wall_ms(to));
    to->has_input = true;
    if (world_ask_to_join(from->replica, to->replica, &answer)) {
        replica_on_join_answer(from->replica, &answer.join_answer);
    } else {
        replica_on_join_refused(from->replica, answer.refused.code, answer.refused.reason);
    }
}

static bool join_all(struct cluster *cluster)
{
    bool asked = false;
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        struct cluster_node *node = &cluster->nodes[i];
        struct replica_member target;
        if (!cluster_can_talk(node)) {
            continue;
        }
        replica_set_time(node->replica, cluster->now_ms, cluster_node_wall_ms(node));
        if (replica_take_join_target(node->replica, &target)) {
            node->has_input = asked = true;
            ask_to_join(node, &target);
        }
    }
    return asked;
}

_Static_assert(CLUSTER_NODES_MAX < 64, "a set of nodes has a bit for each id");

static uint64_t node_bit(uint64_t id)
{
    return id <= CLUSTER_NODES_MAX ? UINT64_C(1) << id : 0;
}

/* The set of nodes that its replica wants to be connected with. */
static uint64_t wanted_by(const struct cluster_node *node)
{
    struct replica_member peers[REPLICA_PEERS_MAX];
    const uint32_t count = replica_peers(node->replica, peers);
    uint64_t wanted = 0;
    for (uint32_t i = 0; i < count; i++) {
        wanted |= node_bit(peers[i].node_id);
    }
    return wanted;
}

/* What stood with a node that its replica does not want to talk to any more. */
static void hang_up_all(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        struct cluster_node *from = &cluster->nodes[i];
        if (!cluster_can_talk(from)) {
            continue;
        }
        const uint64_t wanted = wanted_by(from);
        for (uint32_t j = 0; j < cluster->nodes_count; j++) {
            if ((cluster->links[i][j].connected || cluster->links[j][i].connected) &&
                (wanted & node_bit(j + 1)) == 0) {
                cluster_reset_link(cluster, from->id, j + 1);
                cluster_reset_link(cluster, j + 1, from->id);
            }
        }
    }
}

/* As the bus does it: a node dials whom its replica wants to be connected with, if it knows the address. */
static bool maybe_dial(struct cluster *cluster, uint64_t from_id, uint64_t to_id)
{
    struct cluster_node *from = cluster_node(cluster, from_id), *to = cluster_node(cluster, to_id);
    struct cluster_link *there = cluster_link(cluster, from_id, to_id);
    struct replica_member peer;
    if (from == to || there->connected || cluster->now_ms < there->next_dial_ms || !cluster_can_talk(from) ||
        !world_find_peer(from->replica, to_id, &peer) || peer.bus_port == 0) {
        return false;
    }
    if (!cluster_can_talk(to)) {
        return !to->running && meet_another(from, &peer);
    }
    return !cluster_are_apart(cluster, from_id, to_id) && dial(from, to);
}

bool cluster_dial_all(struct cluster *cluster)
{
    bool dialled = join_all(cluster);
    hang_up_all(cluster);
    for (uint64_t from = 1; from <= cluster->nodes_count; from++) {
        const struct cluster_node *node = cluster_node(cluster, from);
        const uint64_t wanted = cluster_can_talk(node) ? wanted_by(node) : 0;
        for (uint64_t to = 1; wanted != 0 && to <= cluster->nodes_count; to++) {
            if ((wanted & node_bit(to)) != 0 && maybe_dial(cluster, from, to)) {
                dialled = true;
            }
        }
    }
    return dialled;
}
