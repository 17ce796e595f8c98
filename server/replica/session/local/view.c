/* view.c: fills in struct node_view, the numbers that INFO, CLUSTER and RAFT STATUS show. */
#include "access.h"
#include "batch.h"
#include "blocked_reads.h"
#include "blocking.h"
#include "channels.h"
#include "checkpoint.h"
#include "client.h"
#include "clocks.h"
#include "compaction.h"
#include "disk_space.h"
#include "first_values.h"
#include "gateway_story.h"
#include "history.h"
#include "import_row.h"
#include "links.h"
#include "membership.h"
#include "pause.h"
#include "peers.h"
#include "priorities.h"
#include "replica_state.h"
#include "report.h"
#include "request_sizes.h"
#include "rules.h"
#include "scripting.h"
#include "scrub.h"
#include "snapshot.h"
#include "standby.h"
#include "statistics.h"
#include "subscribers.h"
#include "tracking.h"
#include "verdicts.h"
#include "view_queues.h"
#include "vitals.h"
#include "wait_names.h"
#include "waiters.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert((int)BUS_REPAIR_CHECKING == (int)NODE_VIEW_CHECKING,
               "a report tells the first states of a repair");

static enum node_view_repair own_repair(const struct replica *replica)
{
    return replica->options.damaged_log != NULL ? NODE_VIEW_WAITING
           : replica->options.has_old_files     ? NODE_VIEW_REJOINING
                                                : (enum node_view_repair)replica->reports->repair.state;
}

static void visit_clients(struct replica *replica,
                          void (*visit)(void *context, const struct client_info *client), void *context)
{
    FOR_EACH_CLIENT (client, replica) {
        if (!client_is_connected(client) || client->link != NULL) {
            continue;
        }
        client->info.waits[0] = wait_names_in_flight(client);
        client->info.waits[1] = wait_names_queued(client);
        visit(context, client_describe(client));
        client->info.waits[0] = client->info.waits[1] = NULL;
    }
}

/* Drops the client's unsent replies and closes its connection. `info` is one that visit_clients() has
 * shown. */
static void close_client(struct replica *replica, const struct client_info *info)
{
    struct replica_client *client =
        (struct replica_client *)((uintptr_t)info - offsetof(struct replica_client, info));
    client_cut_off(replica, client);
}

static bool unblock_client(struct replica *replica, uint64_t id, bool with_error)
{
    FOR_EACH_CLIENT (client, replica) {
        if (client->info.id == id) {
            return blocking_unblock(replica, client, with_error);
        }
    }
    return false;
}

static void pause_clients(struct replica *replica, uint64_t ms, bool is_for_all)
{
    if (ms == 0) {
        pause_end(replica);
    } else {
        pause_begin(replica, ms, is_for_all);
    }
}

static bool has_user(struct replica *replica, const struct argument *name)
{
    return user_store_find(&replica->sessions->access->store, name->bytes, name->size) != NULL;
}

/* The log lacks what it needs next. A stream that has failed is begun again only after a pause. A new leader
 * knows no match yet. */
static bool needs_snapshot(const struct raft_status *status, const struct raft_peer_status *peer)
{
    return !peer->denies && (peer->state == RAFT_PROGRESS_SNAPSHOT ||
                             (peer->state == RAFT_PROGRESS_PROBE && peer->match_index != 0 &&
                              peer->match_index + 1 < status->first_index));
}

static void fill_progress(const struct raft_status *status, struct node_view_member *member)
{
    static const char *const names[] = {
        [RAFT_PROGRESS_PROBE] = "probe",
        [RAFT_PROGRESS_REPLICATE] = "replicate",
        [RAFT_PROGRESS_SNAPSHOT] = "snapshot",
    };
    for (uint32_t i = 0; i < status->peers_count; i++) {
        const struct raft_peer_status *peer = &status->peers[i];
        if (peer->id == member->node_id) {
            member->progress_known = true;
            member->progress = names[peer->state];
            member->match_index = peer->match_index;
            member->next_index = peer->next_index;
            member->recently_active = peer->recently_active;
            member->needs_snapshot = member->connected && needs_snapshot(status, peer);
        }
    }
}

static const char *kind_name(enum raft_member_kind kind)
{
    switch (kind) {
    case RAFT_MEMBER_NONE:
        return "none";
    case RAFT_MEMBER_LEARNER:
        return "learner";
    case RAFT_MEMBER_VOTER:
        return "voter";
    case RAFT_MEMBER_OUTGOING:
        return "outgoing";
    }
    abort();
}

static void fill_part(const struct replica *replica, const struct raft_status *status,
                      struct node_view_member *member)
{
    const struct replica_member *known = members_find_const(&replica->membership->members, member->node_id);
    enum raft_member_kind kind = raft_membership_find(&status->membership, member->node_id);
    member->kind = kind_name(kind);
    member->is_incoming = raft_membership_is_incoming(&status->membership, member->node_id);
    if (known != NULL) {
        member->disk_known = known->disk_id != 0;
        member->becomes_voter = known->goal == MEMBER_GOAL_VOTER;
        member->replaces = known->replaces;
    }
}

static void fill_member(const struct replica *replica, const struct peer *peer, uint32_t listener,
                        const struct raft_status *status, struct node_view_member *member)
{
    memset(member, 0, sizeof *member);
    member->node_id = peer->member.node_id;
    peers_write_hex_id(replica, member->node_id, member->hex_id);
    const struct bus_listener_address *address = peers_client_address(replica, member->node_id, listener);
    if (address != NULL) {
        (void)snprintf(member->host, sizeof member->host, "%s", address->host);
        member->port = address->port;
        member->is_tls_port = peers_address_has_tls(address);
    }
    struct replica_member bus;
    (void)peers_address(peer, &bus);
    (void)snprintf(member->bus_host, sizeof member->bus_host, "%s", bus.bus_host);
    member->bus_port = bus.bus_port;
    fill_part(replica, status, member);
    member->is_standby = standby_is(peer);
    member->standby_lag_ms = standby_is(peer) ? standby_lag_ms(replica, peer) : 0;
    member->is_self = peer->is_self;
    member->is_leader = status->leader != RAFT_NODE_NONE && status->leader == member->node_id;
    member->connected = peer->is_self || peer->dialled || peer->accepted;
    member->silent_ms = peer->is_self ? 0 : replica->now_ms - peer->heard_ms;
    member->has_failed = peers_has_failed(replica, peer);
    member->repair = peer->is_self ? own_repair(replica) : (enum node_view_repair)peer->report.repair;
    member->low_space = peer->is_self ? replica->is_low_on_space : peer->report.low_space;
    member->rules_known = peer->is_self       ? rules_known(replica)
                          : peer->hello_known ? peer->hello.rules_version
                                              : 0;
    member->differs = peer->differs && status->role == RAFT_LEADER;
    member->clock_skew_ms = status->role == RAFT_LEADER ? clocks_member_skew_ms(replica, peer) : 0;
    member->is_forgetful = peer->has_forgotten;
    vitals_fill_view(replica, peer, replica->sessions->clients_count, &member->vitals);
    member->progress = "";
    if (status->role == RAFT_LEADER) {
        if (peer->is_self) {
            member->progress_known = true;
            member->progress = "replicate";
            member->match_index = status->durable_index;
            member->next_index = status->last.index + 1;
            member->recently_active = true;
        } else {
            fill_progress(status, member);
        }
    }
}

/* The leader comes first, or the last known one, so that every reply about the topology names a master. This
 * node is in the list even if it is no member. */
static void fill_members(const struct replica *replica, uint32_t listener, const struct raft_status *status,
                         struct node_view *view)
{
    uint64_t first = status->leader != RAFT_NODE_NONE ? status->leader : replica->last_leader_known;
    const struct peer *leader = peers_find(replica, first);
    if (leader == NULL || standby_is(leader)) { /* this node may not know of its promotion yet */
        leader = peers_find(replica, replica->options.node_id);
    }
    view->serves_stale_reads = standby_serves_stale_reads(replica);
    view->members_count = 0;
    fill_member(replica, leader, listener, status, &view->members[view->members_count++]);
    for (uint32_t i = 0; i < replica->peers->count && view->members_count < NODE_VIEW_MEMBERS_MAX; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer != leader && (peer->standing == PEER_MEMBER || peer->is_self)) {
            fill_member(replica, peer, listener, status, &view->members[view->members_count++]);
        }
    }
}

_Static_assert((int)MEMBERS_FORCED_MAX <= (int)NODE_VIEW_FORCED_MAX, "all of them are shown");

static void fill_forced(const struct replica *replica, struct node_view *view)
{
    view->forced_count = replica->membership->members.forced_count;
    for (uint32_t i = 0; i < view->forced_count; i++) {
        const struct members_forced *forced = &replica->membership->members.forced[i];
        struct node_view_forced *shown = &view->forced[i];
        shown->time_ms = forced->time_ms;
        shown->node_id = forced->node_id;
        (void)snprintf(shown->cluster_id, sizeof shown->cluster_id, "%016" PRIx64 "%016" PRIx64,
                       forced->cluster_id[0], forced->cluster_id[1]);
        shown->last_term = forced->last.term;
        shown->last_index = forced->last.index;
        shown->commit_index = forced->commit;
    }
}

static void fill_consensus(const struct replica *replica, const struct raft_status *status,
                           struct node_view *view)
{
    view->formed = replica->raft != NULL;
    view->role = view->formed ? raft_role_name(status->role) : "forming";
    view->term = status->term;
    view->vote = status->vote;
    view->leader_id = status->leader;
    view->leader_ready = status->leader_ready && !first_values_are_due(replica);
    view->transferee = status->transferee;
    priorities_fill_view(replica, view);
    view->first_index = status->first_index;
    view->last_index = status->last.index;
    view->last_term = status->last.term;
    view->durable_index = status->durable_index;
    view->commit_index = status->commit;
    view->applied_index = status->applied;
    if (status->leader == RAFT_NODE_NONE) {
        view->election_age_ms = replica->now_ms - replica->leaderless_since_ms;
    }
    view->membership_index = membership_index(replica);
    view->membership = !view->formed                                   ? "forming"
                       : raft_membership_is_joint(&status->membership) ? "joint"
                       : status->membership_committed                  ? "stable"
                                                                       : "changing";
    view->state_ok = status->leader != RAFT_NODE_NONE || view->election_age_ms < replica->options.parking_ms;
    (void)snprintf(view->cluster_id, sizeof view->cluster_id, "%016" PRIx64 "%016" PRIx64,
                   replica->identity.cluster_id[0], replica->identity.cluster_id[1]);
    (void)snprintf(view->disk_id, sizeof view->disk_id, "%016" PRIx64, replica->identity.disk_id);
}

static void fill_databases(const struct map *map, struct node_view *view)
{
    _Static_assert((int)NODE_VIEW_DATABASES == (int)MAP_DATABASES, "all of them");
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        struct node_view_database *database = &view->databases[i];
        *database = (struct node_view_database){map_keys(map, i), map_expiring_keys(map, i)};
        view->expiring_keys += database->expiring_keys;
    }
}

static uint64_t find_write_obstacles(const struct replica *replica)
{
    const bool is_told_as_low_space = replica->is_low_on_space && replica_leads(replica);
    return (disk_space_is_over_maxmemory(replica) ? WRITES_OVER_MAXMEMORY : 0) |
           (!is_told_as_low_space && disk_space_refuses_growth(replica) != NULL ? WRITES_LACK_ROOM : 0) |
           (replica->batches->is_paused ? WRITES_PAUSED : 0);
}

static void fill_storage(const struct replica *replica, struct node_view *view)
{
    view->repair = own_repair(replica);
    view->cannot_answer = replica->unanswering_since_ms != 0;
    view->damage = replica->scrub->damage.text;
    struct log_store_usage log_usage;
    log_store_get_usage(replica->options.log, &log_usage);
    view->log_bytes = log_usage.entries_bytes;
    view->log_file_bytes = log_usage.file_bytes;
    struct storage_space space;
    log_store_get_space(replica->options.log, &space);
    view->disk_free_bytes = space.disk_free_bytes;
    view->log_room_bytes = space.room_bytes;
    view->maxmemory_bytes = replica->options.data_bytes_max;
    compaction_fill_view(replica, view);
    view->eviction_policy = replica->options.eviction_policy;
    if (replica->map == NULL) {
        return;
    }
    map_get_space(replica->map, &space);
    view->map_room_bytes = space.room_bytes;
    view->low_space = replica->is_low_on_space;
    view->write_obstacles = find_write_obstacles(replica);

    view->scrubs_total = replica->scrub->passes_total;
    const struct map_meta *meta = map_get_meta(replica->map);
    view->key_count = map_all_keys(replica->map);
    view->value_bytes_max = request_value_bytes_max(replica_write_bytes_max(replica));
    fill_databases(replica->map, view);
    view->digest = replica->shown_digest;
    view->log_time_ms = meta->log_time_ms;
    view->map_durable_index = map_durable_index(replica->map);
    struct map_usage map_usage;
    map_get_usage(replica->map, &map_usage);
    view->buffer_bytes = map_usage.buffer_bytes + map_usage.retired_bytes + map_usage.hash_cache_bytes;
    view->map_file_bytes = map_usage.file_bytes;
    view->map_used_bytes = map_usage.used_bytes;
    disk_space_fill_view(replica, view);
}

static void fill_counters(const struct replica *replica, struct node_view *view)
{
    view->import_state = import_row_state(replica->map);
    view->rules_version = rules_in_force(replica);
    view->rules_known = rules_known(replica);
    view->clock_skew_ms = clocks_skew_ms(replica);
    const struct statistics *statistics = replica->statistics;
    view->statistics = &statistics->commands;
    view->slow_commands_max = replica->options.slow_commands_max;
    view->counts = statistics->counts;
    view->counts_before = statistics->counts_before;
    view->reads_total = statistics->reads_total;
    view->writes_total = statistics->writes_total;
    view->read_times = &statistics->read_times;
    view->write_times = &statistics->write_times;
    view->commit_times = &statistics->commit_times;
    view->stage_times = statistics->load.stages;
    view->load = &replica->statistics->load.history;
    view->requests_per_second = rate_meter_per_second(&statistics->requests, replica->now_ms);
    view->entries_applied_total = statistics->entries_applied_total;
    view->elections_total = statistics->elections_total;
    view->checkpoint_running = replica->checkpointing->frozen != NULL;
    view->checkpoints_total = statistics->checkpoints_total;
    view->checkpoints_ms_total = statistics->checkpoints_ms_total;
    const struct checkpointing *checkpointing = replica->checkpointing;
    view->checkpoint_age_ms =
        replica->now_ms - (checkpointing->saved_ms == 0 ? replica->started_ms : checkpointing->saved_ms);
    view->checkpoint_took_ms = checkpointing->last_took_ms;
    view->checkpoint_runs_ms = checkpointing->is_out ? replica->now_ms - checkpointing->begun_ms : 0;
    view->checkpoint_lacks_space = replica->disk_space->checkpoint_is_full;
    view->snapshots_sent_total = statistics->snapshots_sent_total;
    view->snapshots_failed_total = statistics->snapshots_failed_total;
    view->snapshots_installed_total = statistics->snapshots_installed_total;
    view->backups_total = statistics->backups_total;
    view->backups_failed_total = statistics->backups_failed_total;
    view->last_backup_ms = statistics->last_backup_ms;
    view->archived_ms = statistics->archived_ms;
    view->offsite = statistics->offsite;
    if (archive_is_known(statistics->archive, replica->wall_clock_ms)) {
        view->archive = statistics->archive;
    }
    if (replica->snapshots->state != SNAPSHOT_NONE) {
        view->snapshot_from = replica->snapshots->from;
        view->snapshot_index = replica->snapshots->upto.index;
    }
    FOR_EACH_CLIENT (client, replica) {
        view->reads_pending += client->unlogged_count;
        view->writes_pending += client->proposed_count;
        const bool is_blocked = client_is_blocked(client) && !client->is_paused;
        view->clients_blocked += is_blocked;
        view->commands_parked += is_blocked ? 0 : client->end_slot - client->next_slot;
    }
    view->blocking_keys = replica->waiters->lines.by_key.count + blocked_reads_keys_count(replica);
    view->blocking_group_keys = replica->waiters->lines.streams_count;
}

static struct node_view_messages describe_messages(const struct replica *replica)
{
    const struct subscribers *subscribers = replica->sessions->subscribers;
    const struct channels *channels = replica->channels;
    return (struct node_view_messages){
        .subscribers = subscribers->count,
        .subscriptions = channels->table.subscriptions.count,
        .channels = channels->table.here_counts[CHANNEL_PLAIN],
        .patterns = channels->table.here_counts[CHANNEL_PATTERN],
        .shard_channels = channels->table.here_counts[CHANNEL_SHARD],
        .waiting_bytes = replica->sessions->mail.memory_bytes + delivery_bytes(&channels->delivery),
        .published_total = channels->published_total,
        .delivered_total = subscribers->delivered_total,
        .dropped_subscribers_total = replica->sessions->mail.dropped_total,
    };
}

/* The system counts the peak in another way than the present size, and less exactly. */
static void raise_memory_peak(struct replica *replica, struct node_view *view)
{
    uint64_t *peak = &replica->statistics->memory_peak_bytes;
    *peak = view->usage.memory_peak_bytes > *peak ? view->usage.memory_peak_bytes : *peak;
    *peak = view->memory_resident_bytes > *peak ? view->memory_resident_bytes : *peak;
    view->usage.memory_peak_bytes = *peak;
}

void replica_fill_view(struct replica *replica, uint32_t listener, struct node_view *view)
{
    memset(view, 0, sizeof *view);
    struct raft_status status = {.role = RAFT_FOLLOWER};
    if (replica->raft != NULL) {
        raft_get_status(replica->raft, &status);
    }
    view->node_id = replica->options.node_id;
    view->now_ms = replica->now_ms;
    view->wall_clock_ms = replica->wall_clock_ms;
    view->wall_clock_us = replica->io.wall_clock_us(replica->io.context);
    view->uptime_ms = replica->now_ms - replica->started_ms;
    view->data_directory = replica->options.data_directory;
    view->config_file = replica->options.config_file;
    view->version = KVD_VERSION;
    view->build = KVD_BUILD;
    if (listener < replica->options.listeners_count) {
        view->port = replica->peers->listeners[listener].port;
    }
    view->bus_port = peers_find(replica, replica->options.node_id)->member.bus_port;
    fill_consensus(replica, &status, view);
    fill_storage(replica, view);
    fill_counters(replica, view);
    fill_forced(replica, view);
    fill_members(replica, listener, &status, view);
    view->messages = describe_messages(replica);
    view->tracking = tracking_describe(replica);
    view->history = &replica->history->shown;
    view->story = replica->story;
    scripting_fill_view(replica, view);
    view->clients_connected = replica->sessions->clients_count;
    view->for_each_client = visit_clients;
    view->close_client = close_client;
    view->unblock_client = unblock_client;
    view->reset = statistics_reset;
    view->pause_clients = pause_clients;
    view->clients_held = replica->sessions->pause->clients_held;
    view->has_user = has_user;
    view->queues = replica->options.queues;
    view->read_queue = view_queues_read;
    view->replica = replica;
    replica->io.fill_view(replica->io.context, view);
    verdicts_fill_view(replica, view);
    gateway_story_fill_view(replica, view);
    links_fill_view(replica, view); /* it adds to those gateways */
    raise_memory_peak(replica, view);
}
