/* late_nodes.c: see late_nodes.h. */
#include "late_nodes.h"

#include "hand_over.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "settlement.h"
#include "settling.h"

#include <inttypes.h>

enum {
    LOOK_MS = 10,     /* while there are offers; else heartbeats bring enough turns */
    LATE_PARTS = 4,   /* of the election timeout: so long a claim may take; a reconnect twice as long */
    SILENT_TIMES = 2, /* of command-timeout, or of the election timeout if that is longer */
};

/* What the leader knows of a process. */
struct signs {
    bool is_connected;
    bool is_replaced; /* its node runs as another process */
    bool is_member;
    bool is_silent;
    uint64_t disconnected_ms;
    uint64_t unclaimed_ms; /* how long it has left offers unclaimed */
};

static uint64_t silence_ms(const struct replica *replica)
{
    return SILENT_TIMES * max_u64(replica->options.command_timeout_ms, replica->options.election_timeout_ms);
}

/* Until when it has answered heartbeats; 0: not lately. */
static uint64_t answered_ms(const struct replica *replica, const struct peer *peer)
{
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    for (uint32_t i = 0; i < status.peers_count; i++) {
        if (status.peers[i].id == peer->member.node_id && status.peers[i].there_ms != 0) {
            return min_u64(peer->heard_ms,
                           status.peers[i].there_ms + replica->options.election_timeout_ms / 2);
        }
    }
    return 0;
}

static struct signs watch_process(const struct replica *replica, struct pop_process *process)
{
    struct process_watch *watch = &process->watch;
    const struct pop_waiter *offered = TAILQ_FIRST(&process->offers);
    const struct peer *peer = peers_find(replica, process->node_id);
    const bool is_same =
        peer != NULL && !peer->is_self && peer->hello_known && peer->hello.process_id == process->id;
    const bool node_is_there = peer != NULL && (peer->is_self || peer->dialled || peer->accepted);
    if (watch->term != raft_get_term(replica->raft)) { /* a new leader has to hear of the others first */
        *watch = (struct process_watch){.term = raft_get_term(replica->raft),
                                        .alive_ms = replica->now_ms,
                                        .connected_ms = replica->now_ms};
    }
    if (is_same) {
        watch->alive_ms = max_u64(watch->alive_ms, answered_ms(replica, peer));
        watch->connected_ms = node_is_there ? replica->now_ms : watch->connected_ms;
    }
    /* The offers of a late process come and go, while its time runs on. */
    const uint64_t oldest = offered == NULL ? 0 : offered->taken;
    if (process->seen >= watch->offer || (oldest != watch->offer && !waiters_are_late(process))) {
        watch->offer = oldest;
        watch->offer_ms = replica->now_ms;
    }
    return (struct signs){
        .is_connected = node_is_there && is_same,
        .is_replaced = node_is_there && !is_same,
        .is_member = peer != NULL && peer->standing == PEER_MEMBER,
        .is_silent = replica->now_ms - watch->alive_ms >= silence_ms(replica),
        .disconnected_ms = replica->now_ms - watch->connected_ms,
        .unclaimed_ms = offered == NULL ? 0 : replica->now_ms - watch->offer_ms,
    };
}

static bool has_wanted_offer(const struct waiters *waiters, const struct pop_process *process)
{
    const struct pop_waiter *offered = TAILQ_FIRST(&process->offers);
    while (offered != NULL && !hand_over_is_wanted(waiters, offered)) {
        offered = TAILQ_NEXT(offered, of_offers);
    }
    return offered != NULL;
}

/* SETTLEMENT_REPORT: there is nothing to decide. */
static enum settlement_kind judge(const struct replica *replica, const struct pop_process *process,
                                  const struct signs *signs)
{
    const uint64_t late_ms = replica->options.election_timeout_ms / LATE_PARTS;
    if (signs->is_silent && (signs->is_replaced || !signs->is_member)) {
        return SETTLEMENT_DEAD;
    }
    if (signs->is_silent && process->in_doubt_count > 0) {
        return SETTLEMENT_FAILED;
    }
    if (process->counts[POP_WAITING] + process->counts[POP_OFFERED] == 0) {
        return SETTLEMENT_REPORT;
    }
    if (signs->is_replaced || signs->disconnected_ms > 2 * late_ms ||
        signs->unclaimed_ms > silence_ms(replica)) {
        return SETTLEMENT_ABSENT;
    }
    const bool is_late = waiters_are_late(process) ? has_wanted_offer(replica->waiters, process)
                                                   : !signs->is_connected || signs->unclaimed_ms > late_ms;
    return is_late ? SETTLEMENT_LATE : SETTLEMENT_REPORT;
}

static void look_at(struct replica *replica, struct pop_process *process)
{
    struct process_watch *watch = &process->watch;
    const struct signs signs = watch_process(replica, process);
    if (watch->verdict_ms != 0 &&
        replica->now_ms - watch->verdict_ms < replica->options.election_timeout_ms) {
        return;
    }
    const enum settlement_kind verdict = judge(replica, process, &signs);
    if (verdict == SETTLEMENT_REPORT) {
        return;
    }
    if (verdict >= SETTLEMENT_FAILED && process->in_doubt_count > 0) {
        replica_log(replica, REPLICA_LOG_WARNING, "pops-in-doubt", "count=%" PRIu32 " index=%" PRIu64,
                    process->in_doubt_count, map_get_meta(replica->map)->applied_index);
    }
    struct byte_buffer settlement = {0};
    settlement_begin(&settlement, verdict, process->id,
                     process->seen + 1); /* any news of it makes this void */
    settling_send(replica, &settlement);
    byte_buffer_deinit(&settlement);
    watch->verdict_ms = replica->now_ms;
}

/* It has applied what earlier leaders have left. */
static bool may_judge(const struct replica *replica)
{
    return !TAILQ_EMPTY(&replica->waiters->processes) && replica_leads(replica) &&
           !replica->is_within_command &&
           map_get_meta(replica->map)->applied_term == raft_get_term(replica->raft);
}

void late_nodes_tick(struct replica *replica)
{
    if (!may_judge(replica) || replica->now_ms < replica->waiters->look_ms + LOOK_MS) {
        return;
    }
    replica->waiters->look_ms = replica->now_ms;
    FOR_EACH_PROCESS (process, replica->waiters) {
        if (process->id != replica->process_id) {
            look_at(replica, process);
        }
    }
}

uint64_t late_nodes_deadline_ms(const struct replica *replica)
{
    FOR_EACH_PROCESS (process, replica->waiters) {
        if (process->counts[POP_OFFERED] > 0 && may_judge(replica)) {
            return replica->waiters->look_ms + LOOK_MS;
        }
    }
    return UINT64_MAX;
}
