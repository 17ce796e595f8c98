/* sim_drops.c: see sim_drops.h. */
#include "sim_drops.h"

#include "sim_members.h"

#include "minimum.h"
#include "replica_state.h"

#include <inttypes.h>

void sim_drops_check_start(struct sim_drops *all, const struct sim_node *node)
{
    struct sim_drops *own = &all[node->number];
    *own = (struct sim_drops){.paused_at_us = node->paused_at_us, .sent = own->sent, .resent = own->resent};
    if (sim_node_raft(node) == NULL) {
        return;
    }
    struct log_store_state disk;
    log_store_get_state(node->log, &disk);
    if (raft_last_index(sim_node_raft(node)) != disk.last.index) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " starts with a log up to entry %" PRIu64 ", but its disk holds %" PRIu64,
                 node->id, raft_last_index(sim_node_raft(node)), disk.last.index);
    }
}

static bool is_later(struct raft_entry_id a, struct raft_entry_id b)
{
    return a.term != b.term ? a.term > b.term : a.index > b.index;
}

void sim_drops_note_sent(struct sim_drops *all, const struct sim *sim, const struct raft_message *message)
{
    for (uint32_t i = 0; i < message->entries_count && message->to <= sim->nodes_count; i++) {
        struct sim_drops *to = &all[message->to - 1];
        const struct raft_entry_id id = message->entries[i].id;
        if (is_later(id, to->sent)) {
            to->sent = id;
        } else if (is_later(id, to->resent)) {
            to->resent = id;
        }
    }
}

/* It has no other reason to step down, and no majority has said anything for an election timeout. */
static bool lacks_majority(const struct sim_drops *own, const struct sim_node *node,
                           const struct raft_status *status)
{
    const uint64_t now_ms = sim_node_clock_ms(node), timeout_ms = node->sim->knobs.election_timeout_ms;
    uint64_t heard = 0;
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        heard |= (uint64_t)(i == node->number || node->heard_ms[i] + timeout_ms > now_ms) << i;
    }
    return own->steady_since_ms + timeout_ms <= now_ms && own->members_index == status->membership_id.index &&
           sim_members_is_voter(&status->membership, node->id) && !replica_is_repairing(node->replica) &&
           !sim_members_is_majority(&status->membership, heard);
}

static void check_stepping_down(struct sim_drops *own, const struct sim_node *node,
                                const struct raft_status *status)
{
    const uint64_t least = max_u64(own->noop_index, own->members_index);
    const uint64_t most = max_u64(least, max_u64(status->commit, status->held_by_voters));
    if (status->last.index < least) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " steps down and drops entry %" PRIu64 ", its no-op or its members",
                 node->id, least);
    }
    if (status->last.index > most && lacks_majority(own, node, status)) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "node %" PRIu64
                 " steps down for lack of a majority, and keeps the uncommitted entry %" PRIu64,
                 node->id, status->last.index);
    }
    if (status->last.index < own->last.index) {
        own->first_dropped = (struct raft_entry_id){status->term, status->last.index + 1};
        own->dropped_us = node->sim->now_us;
    }
}

/* Within one turn, two new leaders may replace entries and bring some of them back. One cannot. */
static void check_nothing_dropped(const struct sim_drops *own, const struct sim_node *node,
                                  const struct raft_status *status)
{
    if (status->term <= own->term + own->leads && status->last.term == own->last.term &&
        status->last.index < own->last.index) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " drops entry %" PRIu64 " in term %" PRIu64 ", which it has not led",
                 node->id, own->last.index, status->term);
    }
}

/* An entry that comes a second time may be taken: that is how a node with very long turns catches up. */
static void check_woken(const struct sim_drops *all, const struct sim_node *node,
                        const struct raft_status *status)
{
    const struct sim_drops *own = &all[node->number];
    const bool may_come_twice = node->sim->knobs.duplicates_per_mille > 0 || is_later(own->resent, own->last);
    if (may_come_twice || status->last.term != status->term || !is_later(status->last, own->last)) {
        return;
    }
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        const struct raft_entry_id first = all[i].first_dropped;
        if (first.term == status->term && first.index <= status->last.index &&
            all[i].dropped_us < own->woke_us) {
            sim_fail(node->sim, SIM_CORRECTNESS,
                     "node %" PRIu64 " wakes from a pause and takes entry %" PRIu64 ", which node %" PRIu64
                     " had dropped",
                     node->id, status->last.index, node->sim->nodes[i]->id);
        }
    }
}

void sim_drops_check_turn(struct sim_drops *all, const struct sim_node *node,
                          const struct raft_status *status)
{
    struct sim_drops *own = &all[node->number];
    const uint64_t now_ms = sim_node_clock_ms(node);
    const bool leads = status->role == RAFT_LEADER;
    if (node->state != SIM_NODE_RUNNING) {
        return;
    }
    if (own->paused_at_us != node->paused_at_us &&
        now_ms > node->paused_at_us / 1000 + node->sim->knobs.election_timeout_ms + 1) {
        own->woke_us = node->sim->now_us;
    }
    if (own->leads && !leads && status->term == own->term) {
        check_stepping_down(own, node, status);
    } else {
        check_nothing_dropped(own, node, status);
        check_woken(all, node, status);
    }
    if (leads && (!own->leads || status->term != own->term)) {
        uint64_t term;
        own->noop_index = status->last.index;
        while (raft_get_entry_term(sim_node_raft(node), own->noop_index - 1, &term) && term == status->term) {
            own->noop_index--;
        }
    }
    if (!own->leads || status->term != own->term || status->membership_id.index != own->members_index) {
        own->steady_since_ms = now_ms;
    }
    own->term = status->term;
    own->members_index = status->membership_id.index;
    own->paused_at_us = node->paused_at_us;
    own->last = status->last;
    own->leads = leads;
}
