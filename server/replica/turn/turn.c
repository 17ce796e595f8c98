/* turn.c: one turn of a replica: the order in which its parts work. See replica.h. */

#include "apply.h"
#include "batch.h"
#include "caches.h"
#include "changed_users.h"
#include "checkpoint.h"
#include "client.h"
#include "clocks.h"
#include "commit_times.h"
#include "compaction.h"
#include "deferred_polls.h"
#include "disk_space.h"
#include "eviction.h"
#include "finished_jobs.h"
#include "formation.h"
#include "forwarding.h"
#include "join.h"
#include "late_nodes.h"
#include "leader_commands.h"
#include "leader_story.h"
#include "least_memory.h"
#include "link_time.h"
#include "locked_read.h"
#include "long_reads.h"
#include "lost_files.h"
#include "map_sizes.h"
#include "member_story.h"
#include "membership.h"
#include "minimum.h"
#include "old_cluster.h"
#include "page_reads.h"
#include "peers.h"
#include "persist.h"
#include "priorities.h"
#include "read_rounds.h"
#include "reads.h"
#include "remote_scripts.h"
#include "repair.h"
#include "repair_log.h"
#include "replica_state.h"
#include "report.h"
#include "returning_clients.h"
#include "scripting.h"
#include "scrub.h"
#include "sealing.h"
#include "sessions.h"
#include "shared_state.h"
#include "shutdown.h"
#include "snapshot.h"
#include "statistics.h"
#include "verdicts.h"
#include "vitals.h"
#include "waiters.h"

enum { TURN_ROUNDS_MAX = 8 }; /* rounds of work() in one turn */

void replica_set_time(struct replica *replica, uint64_t now_ms, uint64_t wall_clock_ms)
{
    assert(now_ms >= replica->now_ms);
    replica_look_for_pause(replica, now_ms);
    replica->now_ms = now_ms;
    replica->wall_clock_ms = wall_clock_ms;
    if (replica->raft != NULL) {
        raft_set_time(replica->raft, now_ms);
        leader_commands_set_clock(replica);
        caches_follow(replica);
    }
}

static void note_leader_change(struct replica *replica)
{
    enum raft_role role = raft_get_role(replica->raft);
    raft_node_id leader = raft_leader(replica->raft);
    raft_node_id transferee = raft_transferee(replica->raft);
    uint64_t term = raft_get_term(replica->raft);
    if (role == replica->seen.role && leader == replica->seen.leader && term == replica->seen.term &&
        transferee == replica->seen.transferee) {
        return;
    }
    if (role != replica->seen.role) {
        replica_log(replica, REPLICA_LOG_INFO, "role-changed", "role=%s term=%llu", raft_role_name(role),
                    (unsigned long long)term);
        if (role == RAFT_LEADER) {
            raft_await_commit(replica->raft, raft_last_index(replica->raft)); /* so all know when it begins */
            replica->statistics->elections_total++;
        }
    }
    if (leader != replica->seen.leader || (leader != RAFT_NODE_NONE && term != replica->seen.term)) {
        replica_log(replica, REPLICA_LOG_INFO, leader == RAFT_NODE_NONE ? "leader-lost" : "leader-known",
                    "leader=%llu term=%llu",
                    (unsigned long long)(leader == RAFT_NODE_NONE ? replica->seen.leader : leader),
                    (unsigned long long)term);
    }
    if (leader != RAFT_NODE_NONE) {
        replica->leaderless_since_ms = 0;
        replica->last_leader_known = leader;
    } else if (replica->leaderless_since_ms == 0) {
        replica->leaderless_since_ms = replica->now_ms;
    }
    if (!replica_leads(replica)) {
        scripting_abandon(replica); /* it may have seen what is given back */
        batch_return_unsealed(replica);
    }
    if (role != RAFT_LEADER || term != replica->seen.term) {
        remote_scripts_forget(replica);
    }
    replica->seen.role = role;
    replica->seen.transferee = transferee;
    replica->seen.leader = leader;
    replica->seen.term = term;
    replica->has_news = true;
    replica_wake(replica);
}

static void send_now(const struct replica *replica)
{
    if (replica->io.send_now != NULL) {
        replica->io.send_now(replica->io.context);
    }
}

/* Nothing may come between what a script saw and its entry. And scripts that were left for the next turn
 * would wait twice as long if their round ended now. */
static bool round_goes_on(const struct replica *replica)
{
    enum { ROUND_MS_MAX = 25 };
    return scripting_is_busy(replica) ||
           (batch_has_scripts(replica) && reads_scripts_are_left(replica) &&
            clocks_stamp_ms(replica) - replica->batches->unsealed.first->script_clock_ms < ROUND_MS_MAX);
}

/* Proposes, sends, writes, applies and answers, again and again, until nothing more can be done in this
 * turn. */
static void work(struct replica *replica)
{
    for (int round = 0; round < TURN_ROUNDS_MAX && !replica->stopping; round++) {
        changed_users_follow(replica); /* a snapshot may have brought others */
        shared_state_follow(replica);
        note_leader_change(replica);
        commit_times_tick(replica);
        membership_follow(replica);
        shutdown_if_removed(replica);
        membership_tick(replica);
        snapshot_tick(replica, persist_is_idle(replica));
        least_memory_follow(replica);
        sessions_dispatch(replica);
        leader_commands_purge(replica);
        leader_commands_store_memory(replica);
        caches_follow(replica);
        eviction_propose(replica);
        late_nodes_tick(replica);
        deferred_polls_tick(replica);
        if (!replica->returning_clients->are_awaited) {
            if (batch_has_scripts(replica)) {
                reads_serve(replica); /* scripts that came meanwhile share the entry */
            }
            if (!round_goes_on(replica)) {
                sealing_propose(replica);
            }
        }
        read_rounds_ask(replica);
        forwarding_tick(replica);
        persist_take_ready(replica);
        link_time_follow(replica);
        if (apply_is_due(replica)) {
            /* Applying takes time. So messages and disk jobs leave first, and other nodes and disks work
             * meanwhile. */
            send_now(replica); /* before the disk job: messages have the longer way */
            persist_submit(replica);
            reads_serve(replica); /* they came first: XREAD $ must not miss an XADD that was sent after it */
        }
        bool applied = apply_committed(replica);
        if (!repair_check_map(replica)) {
            return;
        }
        finished_jobs_catch_up(replica);
        changed_users_follow(replica);
        shared_state_follow(replica);
        deferred_polls_tick(replica); /* between two rounds of scripts */
        reads_serve(replica);
        const bool has_scripts = batch_has_scripts(replica); /* which ran as reads, and write */
        if (!applied && !has_scripts && !replica->is_woken && !raft_has_ready(replica->raft)) {
            break;
        }
        if (replica->application->is_left) {
            break;
        }
    }
}

static bool has_open_writes(const struct replica *replica)
{
    return replica->batches->in_flight.first != NULL ||
           replica->forwarding->first != replica->forwarding->end;
}

static void tell_verdict(struct replica *replica)
{
    if (replica->now_ms >= verdicts_deadline_ms(replica)) {
        replica_fill_view(replica, 0, &replica->sessions->view);
        verdicts_tell(replica, &replica->sessions->view);
    }
}

static void take_turn(struct replica *replica)
{
    formation_tick(replica);
    peers_tick(replica, membership_index(replica), membership_is_settled(replica));
    if (replica->raft == NULL) {
        repair_show_wait(replica);
        sessions_dispatch(replica);
    } else {
        raft_tick(replica->raft, replica->now_ms);
        page_reads_note_progress(replica);
        batch_expire(replica);
        reads_begin_turn(replica);
        shutdown_tick(replica);
        returning_clients_tick(replica);
        scripting_go_on(replica);
        locked_read_go_on(replica);
        long_reads_go_on(replica);
        work(replica);
        if (!repair_check_map(replica)) {
            return; /* no answer leaves */
        }
        repair_log_tick(replica);
        repair_tick(replica, has_open_writes(replica));
        leader_story_follow(replica);
        member_story_follow(replica);
        if (clocks_tick(replica)) {
            replica->reports->repeat_ms = replica->now_ms;
        }
        persist_submit(replica);
        page_reads_tick(replica);
        compaction_tick(replica);
        checkpoint_tick(replica);
        disk_space_tick(replica);
        caches_tick(replica);
        report_tick(replica);
        priorities_tick(replica, page_reads_hang(replica));
        vitals_tick(replica, replica->sessions->clients_count);
        scrub_tick(replica);
        lost_files_tick(replica);
        if (!repair_check_map(replica)) {
            return;
        }
        tell_verdict(replica);
    }
    sessions_end_turn(replica);
    if (replica->raft == NULL) {
        shutdown_tick(replica);
    }
}

void replica_end_turn(struct replica *replica)
{
    old_cluster_tick(replica);
    if (!replica->stopping) {
        take_turn(replica);
    }
    if (replica->map != NULL) {
        map_renew_guesses(replica->map);
    }
    if (replica->stopping) { /* the process waits for the disk jobs that are still running */
        if (replica->map != NULL) {
            checkpoint_set_speed(replica);
        }
    }
}

#define NEVER(replica) UINT64_MAX
#define LOOK_AT_DEADLINE(name, type, start, deadline_ms, destroy)                                            \
    first_ms = min_u64(first_ms, deadline_ms(replica));

uint64_t replica_deadline_ms(const struct replica *replica)
{
    if (replica->raft == NULL) {
        const uint64_t next_ms =
            replica->options.joins_count > 0 ? join_deadline_ms(replica) : replica->formation->next_ms;
        return min_u64(sessions_deadline_ms(replica), replica->formation->is_storing ? UINT64_MAX : next_ms);
    }
    /* These have no state of their own. */
    uint64_t first_ms =
        min_u64(min_u64(raft_deadline_ms(replica->raft), leader_commands_deadline_ms(replica)),
                min_u64(late_nodes_deadline_ms(replica), eviction_deadline_ms(replica)));
    REPLICA_PARTS(LOOK_AT_DEADLINE)
    return first_ms;
}

bool replica_awaits_clients(const struct replica *replica)
{
    return !replica->stopping && replica->returning_clients->are_awaited && !replica->application->is_left;
}

bool replica_is_busy(const struct replica *replica)
{
    return !replica->stopping && (replica->application->is_left || replica->returning_clients->are_awaited ||
                                  sessions_are_busy(replica) ||
                                  (replica->raft != NULL &&
                                   (raft_has_ready(replica->raft) || map_has_retired_memory(replica->map))));
}

/* ---- looking ------------------------------------------------------------------------------------- */

struct replica_options *replica_options(struct replica *replica)
{
    return &replica->options;
}

const struct raft *replica_raft(const struct replica *replica)
{
    return replica->raft;
}

struct map *replica_map(const struct replica *replica)
{
    return replica->map;
}
