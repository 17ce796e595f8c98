/* creation.c: makes a replica with all its parts, and starts it from log and map. */
#include "creation.h"

#include "allocate.h"
#include "apply.h"
#include "backup.h"
#include "batch.h"
#include "caches.h"
#include "changed_users.h"
#include "channels.h"
#include "checkpoint.h"
#include "client.h"
#include "clocks.h"
#include "compaction.h"
#include "deferred_polls.h"
#include "disk_space.h"
#include "disk_steps.h"
#include "formation.h"
#include "forwarding.h"
#include "handshake.h"
#include "history.h"
#include "join.h"
#include "leader_story.h"
#include "leases.h"
#include "link_time.h"
#include "locked_read.h"
#include "lost_files.h"
#include "map_readers.h"
#include "member_story.h"
#include "membership.h"
#include "minimum.h"
#include "notifications.h"
#include "old_cluster.h"
#include "page_reads.h"
#include "peers.h"
#include "persist.h"
#include "priorities.h"
#include "promises.h"
#include "repair.h"
#include "replica_state.h"
#include "replicated_tables.h"
#include "report.h"
#include "returning_clients.h"
#include "scripting.h"
#include "scrub.h"
#include "senders.h"
#include "sessions.h"
#include "shutdown.h"
#include "skips.h"
#include "snapshot.h"
#include "statistics.h"
#include "verdicts.h"
#include "versions.h"
#include "vitals.h"
#include "waiters.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    RAFT_APPEND_BYTES_MAX = 1 << 20,
    RAFT_INFLIGHT_MESSAGES_MAX = 64,
    RAFT_INFLIGHT_BYTES_MAX = 16 << 20,
    RAFT_CACHE_BYTES_MAX = 32 << 20,
    RAFT_UNSTABLE_BYTES_MAX = 64 << 20,
};

struct run_list {
    struct raft_term_run *runs;
    uint32_t count, capacity;
};

static void collect_run(void *context, uint64_t first_index, uint64_t term)
{
    struct run_list *list = context;
    list->runs = allocate_reserve(list->runs, &list->capacity, list->count + 1, sizeof *list->runs);
    list->runs[list->count++] = (struct raft_term_run){.first_index = first_index, .term = term};
}

static enum storage_status check_map_against_log(const struct map_meta *meta,
                                                 const struct log_store_state *state,
                                                 struct storage_error *error)
{
    if (meta->applied_index > state->last.index) {
        (void)snprintf(
            error->text, sizeof error->text,
            "the map has applied entry %llu but the log ends at %llu: one of them was replaced or damaged; "
            "replace this node",
            (unsigned long long)meta->applied_index, (unsigned long long)state->last.index);
        return STORAGE_CORRUPT;
    }
    if (meta->applied_index < state->base.index) {
        (void)snprintf(
            error->text, sizeof error->text,
            "the log begins after entry %llu but the map has applied only %llu: one of them was replaced or "
            "damaged; replace this node",
            (unsigned long long)state->base.index, (unsigned long long)meta->applied_index);
        return STORAGE_CORRUPT;
    }
    return STORAGE_OK;
}

static uint64_t value_or(uint64_t value, uint64_t otherwise)
{
    return value != 0 ? value : otherwise;
}

static struct raft_config make_raft_config(const struct replica *replica)
{
    const struct replica_options *options = &replica->options;
    const uint64_t request = replica_request_bytes_max(replica); /* it follows the node's memory */
    return (struct raft_config){
        .id = options->node_id,
        .seed = options->seed,
        .election_timeout_ms = options->election_timeout_ms,
        .heartbeat_interval_ms = options->heartbeat_interval_ms,
        .unreachable_delay_ms = options->unreachable_delay_ms,
        .disk_stall_timeout_ms = options->election_timeout_ms * DISK_STALL_ELECTION_TIMEOUTS,
        .lease_ms_max = LEASE_MS_MAX,
        .append_bytes_max = (uint32_t)value_or(options->append_bytes_max, RAFT_APPEND_BYTES_MAX),
        .inflight_messages_max =
            (uint32_t)value_or(options->inflight_messages_max, RAFT_INFLIGHT_MESSAGES_MAX),
        .inflight_bytes_max =
            (uint32_t)value_or(options->inflight_bytes_max, min_u64(RAFT_INFLIGHT_BYTES_MAX, request / 4)),
        .cache_bytes_max = value_or(options->cache_bytes_max, min_u64(RAFT_CACHE_BYTES_MAX, request / 4)),
        .unstable_bytes_max =
            value_or(options->unstable_bytes_max, min_u64(RAFT_UNSTABLE_BYTES_MAX, request)),
        .incarnation_of = membership_find_disk,
        .incarnation = replica->identity.disk_id,
    };
}

static void note_raft_started(struct replica *replica, const struct raft_restore *restore)
{
    replica_log(replica, REPLICA_LOG_INFO, "raft-started",
                "term=%llu first=%llu last=%llu commit=%llu applied=%llu keys=%llu digest=%016llx",
                (unsigned long long)restore->hard_state.term, (unsigned long long)restore->base.index + 1,
                (unsigned long long)restore->last_index, (unsigned long long)restore->commit,
                (unsigned long long)restore->applied, (unsigned long long)map_all_keys(replica->map),
                (unsigned long long)replica->shown_digest);
}

static void follow_memberships(struct replica *replica, const struct membership_list *memberships,
                               uint64_t commit)
{
    replica->membership->was_here = memberships->names_this_disk;
    for (uint32_t i = 0; i < memberships->count; i++) { /* uncommitted ones may be undone yet */
        if (memberships->entries[i].id.index <= commit) {
            replica->membership->committed_index = memberships->entries[i].id.index;
        }
    }
}

/* Opens the map, and creates the Raft core from what the log holds. */
static enum storage_status start_raft(struct replica *replica, struct storage_error *error)
{
    assert(replica->raft == NULL && replica->identity.formation == LOG_FORMATION_FORMED);
    enum storage_status status =
        replica->options.open_map(replica->io.context, replica->identity.cluster_id[0], &replica->map, error);
    if (status != STORAGE_OK) {
        return status;
    }
    struct log_store_state state;
    log_store_get_state(replica->options.log, &state);
    const struct map_meta *meta = map_get_meta(replica->map);
    replica->shown_digest = map_digest(replica->map);
    struct run_list list = {0};
    struct membership_list memberships = {0};
    replica->lacks_map = map_damage(replica->map) != NULL;
    status = versions_check_start(replica, error);
    if (status == STORAGE_OK && !replica->lacks_map) {
        status = check_map_against_log(meta, &state, error);
    }
    if (status == STORAGE_OK) {
        status = replicated_tables_load(replica, replica->map, error);
    }
    if (status == STORAGE_OK) {
        status = promises_start(replica, error);
    }
    if (status == STORAGE_OK) {
        status = log_store_term_runs(replica->options.log, collect_run, &list, error);
    }
    if (status == STORAGE_OK) {
        status = membership_restore(replica, &memberships, error);
    }
    if (status != STORAGE_OK) {
        membership_list_deinit(&memberships);
        free(list.runs);
        return status;
    }
    const uint64_t applied = replica->lacks_map ? state.base.index : meta->applied_index;
    struct raft_restore restore = {
        .hard_state = {.term = state.hard_state.term, .vote = state.hard_state.vote},
        .base = {.term = state.base.term, .index = state.base.index},
        .last_index = state.last.index,
        .runs = list.runs,
        .runs_count = list.count,
        .commit = max_u64(state.commit_hint, applied),
        .applied = applied,
        .doubt_term = state.doubt_term,
        .memberships = memberships.entries,
        .memberships_count = memberships.count,
    };
    struct raft_config config = make_raft_config(replica);
    replica->raft = raft_create(&config, &restore, replica->now_ms);
    notifications_start(replica, (struct raft_entry_id){.term = state.last.term, .index = state.last.index});
    follow_memberships(replica, &memberships, restore.commit);
    membership_list_deinit(&memberships);
    free(list.runs);
    membership_follow(replica);
    checkpoint_choose_phase(replica);
    replica->checkpointing->last_write_ms = replica->now_ms;
    replica->seen.role = RAFT_FOLLOWER;
    replica->leaderless_since_ms = replica->now_ms;
    replica_wake(replica);
    disk_space_start(replica);
    scrub_start(replica);
    lost_files_start(replica);
    note_raft_started(replica, &restore);
    repair_start(replica, state.doubt_term != 0);
    return STORAGE_OK;
}

void replica_start_formed(struct replica *replica)
{
    struct storage_error error;
    const enum storage_status status = start_raft(replica, &error);
    if (status != STORAGE_OK) {
        replica_stop(replica, replica_exit_at_start(status), error.text);
    } else if (formation_is_proposer(replica)) {
        raft_campaign_soon(replica->raft);
    }
}

static void take_configured(struct replica *replica)
{
    const struct replica_options *options = &replica->options;
    assert(options->members_count >= 1 && options->members_count <= RAFT_NODES_MAX);
    for (uint32_t i = 0; i < options->members_count; i++) {
        bool has_room = members_put(&replica->membership->configured, &options->members[i]);
        assert(has_room);
    }
    assert(members_find(&replica->membership->configured, options->node_id) != NULL);
    replica->membership->configured_hash = handshake_hash_members(&replica->membership->configured);
    replica->options.members = NULL;
}

/* ---- the parts ---- */

#define STATE(name, type, start, deadline_ms, destroy)    struct type name;
#define POINT_TO(name, type, start, deadline_ms, destroy) parts->replica.name = &parts->name;
#define START(name, type, start, deadline_ms, destroy)    start,
#define DESTROY(name, type, start, deadline_ms, destroy)  destroy,
#define NO_STEP                                           NULL

typedef void part_step(struct replica *replica);

/* All of them, in one piece of memory. */
struct replica_parts {
    struct replica replica;
    REPLICA_PARTS(STATE)
};

static struct replica *allocate_parts(void)
{
    struct replica_parts *parts = allocate_zeroed(1, sizeof *parts);
    REPLICA_PARTS(POINT_TO)
    return &parts->replica;
}

static void start_parts(struct replica *replica)
{
    static part_step *const STEPS[] = {REPLICA_PARTS(START)};
    for (size_t i = 0; i < sizeof STEPS / sizeof STEPS[0]; i++) {
        if (STEPS[i] != NULL) {
            STEPS[i](replica);
        }
    }
}

static void destroy_parts(struct replica *replica)
{
    static part_step *const STEPS[] = {REPLICA_PARTS(DESTROY)};
    for (size_t i = sizeof STEPS / sizeof STEPS[0]; i > 0; i--) {
        if (STEPS[i - 1] != NULL) {
            STEPS[i - 1](replica);
        }
    }
}

/* ---- a replica ---- */

static struct replica *create_replica(const struct replica_options *options, const struct replica_io *io,
                                      uint64_t now_ms, uint64_t wall_clock_ms)
{
    struct replica *replica = allocate_parts();
    replica->options = *options;
    replica->io = *io;
    replica->identity = options->identity;
    replica->now_ms = replica->started_ms = now_ms;
    replica->wall_clock_ms = wall_clock_ms;
    replica->leaderless_since_ms = now_ms;
    replica->input_ends_ms = UINT64_MAX;
    replica->forwarding->look_ms = UINT64_MAX;
    /* Not the seed itself, from which can be told when it will stand for election. */
    replica->process_id = (options->seed * UINT64_C(0x9e3779b97f4a7c15)) >> 8 | 1;
    start_parts(replica);
    assert(options->listeners_count <= BUS_LISTENERS_MAX && options->identity.disk_id != 0);
    for (uint32_t i = 0; i < options->listeners_count; i++) {
        replica->peers->listeners[i] = options->listeners[i];
    }
    take_configured(replica);
    replica->options.listeners = NULL;
    return replica;
}

enum storage_status replica_create(const struct replica_options *options, const struct replica_io *io,
                                   uint64_t now_ms, uint64_t wall_clock_ms, struct replica **replica,
                                   struct storage_error *error)
{
    struct replica *created = create_replica(options, io, now_ms, wall_clock_ms);
    enum storage_status status = STORAGE_OK;
    membership_start(created);
    join_start(created);
    formation_start(created);
    if (created->identity.formation == LOG_FORMATION_FORMED) {
        status = start_raft(created, error);
    }
    if (status != STORAGE_OK) {
        replica_destroy(created);
        return status;
    }
    created->started_commit = created->raft == NULL ? 0 : raft_get_commit(created->raft);
    changed_users_follow(created); /* before the first client comes */
    *replica = created;
    return STORAGE_OK;
}

struct replica *replica_create_offline(struct map *map, const struct replica_io *io)
{
    struct replica *replica = allocate_parts();
    replica->io = *io;
    replica->map = map;
    replica->process_id = UINT64_MAX; /* no node has it, so no command is this one's own */
    start_parts(replica);
    return replica;
}

void replica_destroy(struct replica *replica)
{
    if (replica == NULL) {
        return;
    }
    scripting_abandon(replica);
    locked_read_abandon(replica);
    sessions_close(replica);
    destroy_parts(replica);
    raft_destroy(replica->raft);
    map_compaction_destroy(replica->compaction->files);
    map_close(replica->map);
    free(replica);
}
