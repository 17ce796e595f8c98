/* sim_network.c: see sim_network.h. */
#include "sim_network.h"

#include "sim_memory.h"
#include "sim_message_text.h"
#include "sim_stream.h"
#include "world_messages.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    DIAL_AGAIN_US = 20000,
    DIAL_HANGS_US = 150000, /* nobody answers: a cut, or a process that is stopped */
    GIVE_UP_US = 1200000,   /* a connection on which nothing arrives any more */
    CONTACT_US = 20000,     /* between two parts of a long message */
    CONTACTS_MAX = 12,
    LINK_BYTES_MAX = 64 << 20, /* as the runtime's bus */
};

/* From one node to another: what it dials and sends on. */
struct link {
    struct sim *sim;
    uint32_t from, to;
    bool connected;
    uint64_t connected_us; /* since then */
    bool cut, is_severed, is_rejected;
    uint64_t cut_number;
    uint64_t epoch; /* frames of an older one are lost */
    uint64_t dial_number;
    uint64_t busy_until_us;      /* the bandwidth is used until then */
    bool is_noticed;             /* a long message is on its way: see on_part() */
    uint64_t last_arrival_us[2]; /* of messages that are not urgent, and of those that are */
    size_t bytes;                /* on their way or not read */
    struct world_frames stalled; /* held up by a cut */
    struct world_frames arrived; /* in the receiver's socket */
    struct bus_hello answer;     /* of the node that was dialled */
    bool is_wanted;              /* the node that dials has the other one among its peers */
    uint64_t disk_id;            /* by which it knows the other one; 0: by none */
};

struct sim_network {
    struct link links[SIM_NODES_MAX][SIM_NODES_MAX];
};

static void on_dial(void *target, uint64_t number);
static void on_frame(void *target, uint64_t number);

static struct link *get_link(const struct sim *sim, uint32_t from, uint32_t to)
{
    return &sim->network->links[from][to];
}

static struct link *back(const struct link *link)
{
    return get_link(link->sim, link->to, link->from);
}

/* ---- frames -------------------------------------------------------------------------------------- */

/* Frames are numbered by the epoch in which they were sent. */
static void drop(struct world_frame *frame)
{
    struct link *link = frame->link;
    if (frame->number == link->epoch) {
        link->bytes -= frame->size;
    }
    free(frame);
}

static void drop_all(struct world_frames *list)
{
    while (list->first != NULL) {
        drop(world_frames_take(list));
    }
}

static void on_contact(void *target, uint64_t epoch)
{
    struct link *link = target;
    struct sim_node *to = link->sim->nodes[link->to];
    if (link->epoch == epoch && !link->cut && sim_node_listens(to)) {
        sim_node_set_time(to);
        to->heard_ms[link->from] = sim_node_clock_ms(to);
        replica_on_peer_contact(to->replica, link->sim->nodes[link->from]->id);
    }
}

/* As long as the link is busy, parts of what is on its way arrive. */
static void on_part(void *target, uint64_t epoch)
{
    struct link *link = target;
    struct sim *sim = link->sim;
    if (link->epoch != epoch || !link->connected) {
        return;
    }
    on_contact(link, epoch);
    link->is_noticed = sim->now_us + CONTACT_US < link->busy_until_us;
    if (link->is_noticed) {
        sim_after(sim, CONTACT_US, on_part, link, epoch);
    }
}

/* When the last byte is out of the sender's machine. */
static uint64_t transmit_all(struct link *link, size_t size)
{
    struct sim *sim = link->sim;
    uint64_t begin_us = link->busy_until_us > sim->now_us ? link->busy_until_us : sim->now_us;
    link->busy_until_us = begin_us + size * 1000 / sim->knobs.link_bytes_per_ms;
    if (!link->is_noticed && sim->now_us + CONTACT_US < link->busy_until_us) {
        link->is_noticed = true;
        sim_after(sim, CONTACT_US, on_part, link, link->epoch);
    }
    return link->busy_until_us;
}

/* The same by the other knob: parts of a long message are noticed for a while only. */
static uint64_t transmit(struct link *link, size_t size)
{
    struct sim *sim = link->sim;
    uint64_t bandwidth = sim->knobs.bandwidth_bytes_per_ms;
    if (sim->knobs.link_bytes_per_ms > 0) {
        return transmit_all(link, size);
    }
    if (bandwidth == 0) {
        return sim->now_us;
    }
    uint64_t begin_us = link->busy_until_us > sim->now_us ? link->busy_until_us : sim->now_us;
    link->busy_until_us = begin_us + size * 1000 / bandwidth;
    for (uint32_t i = 1; i <= CONTACTS_MAX && begin_us + i * CONTACT_US < link->busy_until_us; i++) {
        sim_after(sim, begin_us + i * CONTACT_US - sim->now_us, on_contact, link, link->epoch);
    }
    return link->busy_until_us;
}

static void put_on_its_way(struct world_frame *frame, uint64_t from_us, bool is_urgent)
{
    struct link *link = frame->link;
    struct sim *sim = link->sim;
    bool is_slow = sim_is_slow(sim, SIM_NODES_MAX * (1 + (uint64_t)link->from) + link->to);
    uint64_t mean_us = sim->knobs.delay_us * (is_slow ? sim->knobs.slow_way_times : 1);
    uint64_t arrive_us = from_us + sim_random_between(&sim->random, mean_us / 2,
                                                      mean_us / 2 * sim->knobs.delay_spread + mean_us);
    uint64_t *last_us = &link->last_arrival_us[is_urgent ? 1 : 0];
    if (sim->knobs.unordered == 0 && arrive_us < *last_us) {
        arrive_us = *last_us;
    }
    *last_us = arrive_us;
    sim_after(sim, arrive_us - sim->now_us, on_frame, frame, 0);
}

static void on_frame(void *target, uint64_t number)
{
    struct world_frame *frame = target;
    struct link *link = frame->link;
    struct sim_node *to = link->sim->nodes[link->to];
    (void)number;
    if (frame->number != link->epoch || to->state == SIM_NODE_DOWN) {
        drop(frame);
    } else if (link->cut) {
        world_frames_append(&link->stalled, frame);
    } else {
        world_frames_append(&link->arrived, frame);
        sim_node_wake(to);
    }
}

/* Bytes that may wait; beyond them RAFT and CHANNELS messages are dropped. */
static size_t room(const struct sim *sim)
{
    return sim->knobs.link_bytes_per_ms > 0 ? LINK_BYTES_MAX : sim->knobs.socket_bytes;
}

void sim_network_send(struct sim_node *from, uint64_t to, const struct bus_message *message)
{
    struct sim *sim = from->sim;
    struct link *link = get_link(sim, from->number, (uint32_t)to - 1);
    if (!link->connected) {
        return;
    }
    bool is_raft = message->type == BUS_MESSAGE_RAFT;
    bool is_urgent = bus_message_is_urgent(message);
    sim->counts.messages++;
    sim_note(sim, 4, from->id << 8 | to);
    if (is_raft && sim_trace_is_on(sim, SIM_TRACE_STORY)) {
        sim_message_trace(from, &message->raft);
    }
    const bool may_fail = is_raft || message->type == BUS_MESSAGE_CHANNELS;
    if (may_fail && (link->bytes > room(sim) || sim_random_chance(&sim->random, sim->knobs.loss_per_mille))) {
        return;
    }
    bool twice = may_fail && sim_random_chance(&sim->random, sim->knobs.duplicates_per_mille);
    for (int copy = 0; copy < (twice ? 2 : 1); copy++) {
        sim_memory_ignore(is_raft); /* other entries are replicated while one is applied in slices */
        struct world_frame *frame = world_frame_create(message);
        sim_memory_ignore(false);
        frame->link = link;
        frame->number = link->epoch;
        link->bytes += frame->size;
        put_on_its_way(frame, is_urgent ? sim->now_us : transmit(link, frame->size), is_urgent);
    }
}

size_t sim_network_queued_bytes(const struct sim_node *from, uint64_t to)
{
    const struct link *link = get_link(from->sim, from->number, (uint32_t)to - 1);
    return link->connected ? link->bytes : 0;
}

bool sim_network_has_input(const struct sim_node *node, uint32_t from)
{
    return get_link(node->sim, from, node->number)->arrived.first != NULL;
}

/* All that has arrived, or some of it. */
void sim_network_deliver(struct sim_node *node, uint32_t from)
{
    struct sim *sim = node->sim;
    struct link *link = get_link(sim, from, node->number);
    do {
        struct world_frame *frame = world_frames_take(&link->arrived);
        struct bus_message message = world_frame_read(frame);
        node->heard_ms[from] = sim_node_clock_ms(node);
        node->knows_of_takeover |=
            message.type == BUS_MESSAGE_REFUSED && message.refused.code == BUS_REFUSAL_TAKEN_OVER;
        replica_on_message(node->replica, sim->nodes[from]->id, &message);
        bus_message_deinit(&message);
        drop(frame);
    } while (link->arrived.first != NULL &&
             !sim_random_chance(&sim->random, sim->knobs.partial_turns_per_mille));
}

/* ---- dialling ------------------------------------------------------------------------------------ */

static void dial_in(struct link *link, uint64_t in_us)
{
    sim_after(link->sim, in_us, on_dial, link, ++link->dial_number);
}

/* Each side is told when the other one has something against its hello. */
static void refuse(struct link *link, struct sim_node *node, const struct sim_node *by,
                   const struct bus_message *refused)
{
    sim_trace(link->sim, node, SIM_TRACE_MESSAGES, "is refused by node %" PRIu64 ": %s", by->id,
              refused->refused.reason);
    node->knows_of_takeover |= refused->refused.code == BUS_REFUSAL_TAKEN_OVER;
    replica_on_refused(node->replica, by->id, &refused->refused);
    sim_node_wake(node);
    dial_in(link, DIAL_HANGS_US);
}

/* One of the two connections is gone (see bus_guest.c). */
static void tell_unreachable(struct sim_node *node, const struct sim_node *other)
{
    replica_on_peer_unreachable(node->replica, other->id);
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) { /* `other` may be the twin of whom it dialled */
        const struct link *own = get_link(node->sim, node->number, i);
        if (node->sim->nodes[i]->id == other->id && own->connected) {
            replica_on_peer_connected(node->replica, other->id, &own->answer);
        }
    }
}

static void end_connection(struct link *link);

static void connect_now(struct link *link)
{
    struct sim *sim = link->sim;
    struct sim_node *from = sim->nodes[link->from];
    struct sim_node *to = sim->nodes[link->to];
    struct replica_member peer;
    struct bus_hello hello;
    struct bus_message refused;
    sim_node_set_time(from);
    sim_node_set_time(to);
    if (!world_say_hello(from->replica, to->replica, to->id, &hello, &refused)) {
        refuse(link, from, to, &refused);
        return;
    }
    bool fine = world_say_hello(to->replica, from->replica, from->id, &link->answer, &refused);
    replica_on_peer_hello(to->replica, from->id, &hello);
    if (!fine) {
        tell_unreachable(to, from);
        refuse(link, to, from, &refused);
        return;
    }
    if (!world_find_peer(to->replica, from->id, &peer)) { /* it has no room for another one */
        dial_in(link, DIAL_HANGS_US);
        return;
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++) { /* a twin's is one that connects anew (bus_guest.c) */
        if (sim->nodes[i]->id == from->id && i != link->from) {
            end_connection(get_link(sim, i, link->to));
        }
    }
    link->connected = true;
    link->connected_us = sim->now_us;
    link->epoch++;
    link->bytes = 0; /* what is left of the connection before takes no room in this one (seed 9010) */
    link->last_arrival_us[0] = link->last_arrival_us[1] = sim->now_us;
    link->busy_until_us = sim->now_us;
    link->is_noticed = false;
    sim_trace(sim, from, SIM_TRACE_MESSAGES, "is connected to node %u", link->to + 1);
    replica_on_peer_connected(from->replica, to->id, &link->answer);
    sim_node_wake(from);
    sim_node_wake(to);
    if (!back(link)->connected) {
        dial_in(back(link), sim_around(sim, sim->knobs.delay_us));
    }
}

/* Who else has the address at which `from` looks for `to`; NULL: nobody has. */
static struct sim_node *find_heir(const struct sim_node *from, const struct sim_node *to)
{
    struct replica_member peer;
    if (from->sim->knobs.damage == 0 || !world_find_peer(from->replica, to->id, &peer)) {
        return to->heir;
    }
    struct sim_node *there = sim_node_at(from->sim, &peer);
    return there == to || there == from ? NULL : there;
}

static void meet_heir(struct link *link, struct sim_node *from, const struct sim_node *gone,
                      struct sim_node *heir)
{
    struct bus_hello hello;
    struct bus_message refused;
    sim_node_set_time(from);
    sim_node_set_time(heir);
    if (world_say_hello(from->replica, heir->replica, gone->id, &hello, &refused)) {
        sim_fail(link->sim, SIM_CORRECTNESS, "node %" PRIu64 " passes for node %" PRIu64, heir->id, gone->id);
    }
    refuse(link, from, gone, &refused);
}

static void on_dial(void *target, uint64_t number)
{
    struct link *link = target;
    struct sim *sim = link->sim;
    struct sim_node *from = sim->nodes[link->from];
    struct sim_node *to = sim->nodes[link->to];
    if (number != link->dial_number || link->connected || from->state == SIM_NODE_DOWN ||
        (sim->knobs.snapshots != 0 && !link->is_wanted)) {
        return;
    }
    bool open = !link->cut && !back(link)->cut;
    if (!sim_node_listens(from) || !open || (to->state != SIM_NODE_DOWN && !sim_node_listens(to))) {
        dial_in(link, DIAL_HANGS_US);
        return;
    }
    struct sim_node *heir = find_heir(from, to);
    if (heir != NULL && sim_node_listens(heir)) {
        meet_heir(link, from, to, heir);
        return;
    }
    if (to->state == SIM_NODE_DOWN || link->is_rejected) { /* refused */
        sim_node_set_time(from);
        replica_on_peer_unreachable(from->replica, to->id);
        sim_node_wake(from);
        dial_in(link, sim_around(sim, DIAL_AGAIN_US * 4));
        return;
    }
    connect_now(link);
}

/* ---- ends of connections ------------------------------------------------------------------------- */

/* The node that dialled (or, as `number` says, was dialled) sees that the connection is gone. */
static void on_notice(void *target, uint64_t number)
{
    struct link *link = target;
    struct sim *sim = link->sim;
    bool dialled = (number & 1) != 0;
    struct sim_node *node = sim->nodes[dialled ? link->from : link->to];
    struct sim_node *other = sim->nodes[dialled ? link->to : link->from];
    if (node->incarnation != number >> 1 || node->state == SIM_NODE_DOWN) {
        return;
    }
    if (link->connected && sim->now_us - link->connected_us > GIVE_UP_US / 2) {
        return; /* who connects anew parts from what stood before (bus_guest.c): seed 1795688921505 */
    }
    if (!sim_node_listens(node)) {
        sim_after(sim, DIAL_AGAIN_US, on_notice, link, number);
        return;
    }
    sim_node_set_time(node);
    sim_trace(sim, node, SIM_TRACE_MESSAGES, "sees that a connection with node %" PRIu64 " is gone",
              other->id);
    tell_unreachable(node, other);
    sim_node_wake(node);
    if (dialled && !link->connected) {
        dial_in(link, sim_around(sim, DIAL_AGAIN_US));
    }
}

static void notice(struct link *link, bool dialled)
{
    struct sim *sim = link->sim;
    const struct sim_node *node = sim->nodes[dialled ? link->from : link->to];
    bool cut = dialled ? back(link)->cut : link->cut;
    uint64_t in_us = cut ? GIVE_UP_US : sim_around(sim, sim->knobs.delay_us);
    sim_after(sim, in_us, on_notice, link, node->incarnation << 1 | (dialled ? 1 : 0));
}

/* What was read from the wire may still be read from the socket, or not. */
static void end_connection(struct link *link)
{
    struct sim *sim = link->sim;
    if (!link->connected) {
        return;
    }
    link->connected = false;
    drop_all(&link->stalled);
    const bool is_orderly = sim->nodes[link->from]->is_dismissed && sim->nodes[link->from]->ended;
    if (!is_orderly && sim_random_chance(&sim->random, 500)) {
        link->epoch++; /* else what is on its way still arrives */
        drop_all(&link->arrived);
    }
    notice(link, true);
    notice(link, false);
}

void sim_network_break(struct sim *sim, uint32_t from, uint32_t to)
{
    sim_trace(sim, NULL, SIM_TRACE_MESSAGES, "the connection from node %u to node %u breaks", from + 1,
              to + 1);
    end_connection(get_link(sim, from, to));
    if (sim->knobs.snapshots != 0 && sim_random_chance(&sim->random, 500)) {
        sim_stream_break(sim, from, to);
    }
}

void sim_network_node_ended(struct sim_node *node)
{
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        if (i == node->number) {
            continue;
        }
        struct link *out = get_link(node->sim, node->number, i);
        struct link *in = get_link(node->sim, i, node->number);
        end_connection(out);
        end_connection(in);
        in->epoch++;
        drop_all(&in->arrived);
        drop_all(&in->stalled);
    }
}

void sim_network_node_wiped(struct sim_node *node)
{
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        get_link(node->sim, node->number, i)->epoch++;
        drop_all(&get_link(node->sim, node->number, i)->stalled);
    }
}

/* What has arrived and is not read is not read any more. */
static void part(struct link *link)
{
    end_connection(link);
    link->epoch++;
    drop_all(&link->arrived);
}

static void follow_peer(struct sim_node *node, uint32_t other, const struct replica_member *peer)
{
    struct link *out = get_link(node->sim, node->number, other);
    bool was_wanted = out->is_wanted;
    bool is_another =
        peer != NULL && peer->disk_id != 0 && out->disk_id != 0 && peer->disk_id != out->disk_id;
    out->is_wanted = peer != NULL && peer->bus_port != 0;
    if (peer == NULL || is_another) {
        end_connection(out); /* what was said still leaves */
        part(get_link(node->sim, other, node->number));
        out->disk_id = 0;
    }
    if (peer != NULL) {
        out->disk_id = peer->disk_id;
    }
    if (out->is_wanted && !was_wanted && !out->connected) {
        dial_in(out, sim_around(node->sim, 1000));
    }
}

void sim_network_follow_peers(struct sim_node *node)
{
    struct replica_member peer;
    uint64_t generation = replica_peers_generation(node->replica);
    if (generation == node->peers_generation) {
        return;
    }
    node->peers_generation = generation;
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        if (i != node->number) {
            follow_peer(node, i, world_find_peer(node->replica, i + 1, &peer) ? &peer : NULL);
        }
    }
}

void sim_network_node_started(struct sim_node *node)
{
    if (node->sim->knobs.snapshots != 0) {
        node->peers_generation = UINT64_MAX;
        for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
            get_link(node->sim, node->number, i)->is_wanted = false;
        }
        sim_network_follow_peers(node);
        return;
    }
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        if (i != node->number) {
            dial_in(get_link(node->sim, node->number, i), sim_around(node->sim, 1000));
        }
    }
}

/* ---- cuts ---------------------------------------------------------------------------------------- */

static void on_give_up(void *target, uint64_t number)
{
    struct link *link = target;
    if (link->cut && link->cut_number == number) {
        end_connection(link);
        end_connection(back(link)); /* its acknowledgements do not arrive */
    }
}

void sim_network_cut(struct sim *sim, uint32_t from, uint32_t to, bool cut)
{
    struct link *link = get_link(sim, from, to);
    if (link->cut == cut || link->is_severed) {
        return;
    }
    link->cut = cut;
    link->cut_number++;
    if (cut) {
        sim_after(sim, sim_around(sim, GIVE_UP_US), on_give_up, link, link->cut_number);
        return;
    }
    /* Before anything that is still on its way. */
    while (link->stalled.first != NULL) {
        on_frame(world_frames_take(&link->stalled), 0);
    }
}

void sim_network_sever(struct sim *sim, uint32_t one, uint32_t other, bool is_severed)
{
    struct link *link = get_link(sim, one, other);
    link->is_severed = back(link)->is_severed = false;
    sim_network_cut(sim, one, other, is_severed);
    sim_network_cut(sim, other, one, is_severed);
    link->is_severed = back(link)->is_severed = is_severed;
}

void sim_network_cut_silently(struct sim *sim, uint32_t from, uint32_t to)
{
    get_link(sim, from, to)->cut = true;
}

void sim_network_reject(struct sim *sim, uint32_t from, uint32_t to)
{
    get_link(sim, from, to)->is_rejected = true;
    end_connection(get_link(sim, from, to));
}

bool sim_network_carries(const struct sim *sim, uint32_t from, uint32_t to)
{
    return get_link(sim, from, to)->connected && !get_link(sim, from, to)->cut;
}

bool sim_network_is_cut(const struct sim *sim, uint32_t from, uint32_t to)
{
    return get_link(sim, from, to)->cut;
}

void sim_network_heal(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        for (uint32_t j = 0; j < sim->nodes_count; j++) {
            get_link(sim, i, j)->is_rejected = false;
            sim_network_cut(sim, i, j, false);
        }
    }
}

void sim_network_end_slow_connections(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        for (uint32_t j = 0; j < sim->nodes_count; j++) {
            struct link *link = get_link(sim, i, j);
            const uint64_t late_us = sim->now_us + GIVE_UP_US;
            if (link->busy_until_us > late_us || link->last_arrival_us[0] > late_us ||
                link->last_arrival_us[1] > late_us) {
                end_connection(link);
            }
        }
    }
}

/* ---- creation ------------------------------------------------------------------------------------ */

void sim_network_create(struct sim *sim)
{
    sim->network = sim_allocate(sizeof *sim->network);
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++) {
        for (uint32_t j = 0; j < SIM_NODES_MAX; j++) {
            struct link *link = get_link(sim, i, j);
            link->sim = sim;
            link->from = i;
            link->to = j;
        }
    }
}

void sim_network_forget(const struct sim_event *event)
{
    if (event->fire == on_frame) {
        free(event->target);
    }
}

void sim_network_destroy(struct sim *sim)
{
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++) {
        for (uint32_t j = 0; j < SIM_NODES_MAX; j++) {
            drop_all(&get_link(sim, i, j)->arrived);
            drop_all(&get_link(sim, i, j)->stalled);
        }
    }
    free(sim->network);
}
