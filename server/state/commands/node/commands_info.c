/* commands_info.c: INFO, in sections as in Redis, with the fields that clients and exporters look at.
 *
 * The role is that of Redis: the leader is the master, all others are slaves of it. Some checks fail if a
 * field is missing, so those of Redis 7.0 are all there (test_against_redis.py has the exceptions). What kvd
 * has not, as eviction of clients, is 0 or what an idle Redis says. The log stands for the append-only
 * file, and a checkpoint for an RDB file.
 *
 * Numbers that are metrics come from their table (metric_rows.h).
 */
#include "command_local.h"
#include "command_text.h"
#include "eviction_policy.h"
#include "memory_stats.h"
#include "metrics.h"
#include "modules.h"
#include "node_rows.h"
#include "queue_names.h"

#include <stdio.h>
#include <string.h>

typedef unsigned long long ull;

enum { LRU_CLOCK_MASK = (1 << 24) - 1 };

static bool is_leader(const struct node_view *node)
{
    return node->leader_id != 0 && node->leader_id == node->node_id;
}

static void append(struct byte_buffer *text, const struct node_view *node, const char *field,
                   enum metric metric)
{
    command_text_append(text, "%s:%lld\r\n", field, (long long)metric_for_info(metric, node));
}

/* "used_memory:1536" and "used_memory_human:1.50K". */
static void append_size(struct byte_buffer *text, const char *field, int64_t bytes)
{
    static const char UNITS[] = {'B', 'K', 'M', 'G', 'T', 'P'};
    double value = (double)bytes;
    size_t unit = 0;
    command_text_append(text, "%s:%lld\r\n", field, (long long)bytes);
    while (value >= 1024 && unit + 1 < sizeof UNITS) {
        value /= 1024;
        unit++;
    }
    command_text_append(text, unit == 0 ? "%s_human:%.0f%c\r\n" : "%s_human:%.2f%c\r\n", field, value,
                        UNITS[unit]);
}

static void append_memory(struct byte_buffer *text, const struct node_view *node, const char *field,
                          enum metric metric)
{
    append_size(text, field, metric_for_info(metric, node));
}

/* Fields that are always the same, each with its line end. */
static void append_constants(struct byte_buffer *text, const char *lines)
{
    byte_buffer_append(text, lines, strlen(lines));
}

static void write_server(struct byte_buffer *text, const struct node_view *node)
{
    static const struct node_view_process UNKNOWN;
    const struct node_view_process *process = node->process == NULL ? &UNKNOWN : node->process;
    command_text_append(text, "redis_version:%s\r\nredis_mode:%s\r\n", COMMAND_REDIS_VERSION,
                        node->is_sentinel ? "sentinel"
                        : node->is_plain  ? "standalone"
                                          : "cluster");
    command_text_append(text, "kvd_version:%s\r\nkvd_build:%s\r\n", node->version, node->build);
    append_constants(text,
                     "redis_git_sha1:00000000\r\nredis_git_dirty:0\r\nredis_build_id:0000000000000000\r\n"
                     "monotonic_clock:POSIX clock_gettime\r\nmultiplexing_api:epoll\r\n"
                     "atomicvar_api:c11-builtin\r\nhz:10\r\nconfigured_hz:10\r\n");
    command_text_append(text, "os:%s\r\narch_bits:%d\r\ngcc_version:%d.%d.%d\r\n", process->system,
                        (int)(8 * sizeof(void *)), __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__);
    command_text_append(text, "process_id:%llu\r\nprocess_supervised:%s\r\nrun_id:%s\r\n",
                        (ull)node->process_id, process->is_supervised ? "systemd" : "no", process->run_id);
    command_text_append(text, "tcp_port:%u\r\nio_threads_active:%d\r\nlru_clock:%llu\r\n", node->port,
                        node->io_threads > 0, (ull)node->wall_clock_ms / 1000 & LRU_CLOCK_MASK);
    command_text_append(text, "server_time_usec:%llu\r\n", (ull)node->wall_clock_us);
    const ull uptime_s = (ull)metric_for_info(METRIC_UPTIME, node) / 1000;
    command_text_append(text, "uptime_in_seconds:%llu\r\nuptime_in_days:%llu\r\n", uptime_s,
                        uptime_s / 86400);
    command_text_append(text, "executable:%s\r\nconfig_file:%s\r\ndata_directory:%s\r\n", process->program,
                        node->config_file, node->data_directory);
}

struct largest_buffers {
    uint64_t input, output;
};

static void note_buffers(void *context, const struct client_info *client)
{
    struct largest_buffers *largest = context;
    largest->input = client->query_bytes > largest->input ? client->query_bytes : largest->input;
    largest->output = client->output_bytes > largest->output ? client->output_bytes : largest->output;
}

static void count_watching(void *count, const struct client_info *client)
{
    *(uint64_t *)count += client->watched_keys > 0;
}

static void write_clients(struct byte_buffer *text, const struct node_view *node)
{
    append(text, node, "connected_clients", METRIC_CLIENTS);
    uint32_t links = 0;
    for (uint32_t i = 0; i < node->members_count; i++) {
        links += !node->members[i].is_self && node->members[i].connected ? 1 : 0;
    }
    command_text_append(text, "cluster_connections:%u\r\n", links);
    append(text, node, "maxclients", METRIC_CLIENTS_MAX);
    struct largest_buffers largest = {0};
    node->for_each_client(node->replica, note_buffers, &largest);
    command_text_append(text,
                        "client_recent_max_input_buffer:%llu\r\nclient_recent_max_output_buffer:%llu\r\n",
                        (ull)largest.input, (ull)largest.output);
    command_text_append(text, "io_threads:%u\r\nblocked_clients:%u\r\n", node->io_threads,
                        node->clients_held + node->clients_blocked);
    append(text, node, "tracking_clients", METRIC_TRACKING_CLIENTS);
    append_constants(text, "clients_in_timeout_table:0\r\n");
    command_text_append(text, "total_blocking_keys:%llu\r\ntotal_blocking_keys_on_nokey:%llu\r\n",
                        (ull)node->blocking_keys, (ull)node->blocking_group_keys);
    append(text, node, "pubsub_clients", METRIC_SUBSCRIBERS);
    uint64_t watching = 0;
    node->for_each_client(node->replica, count_watching, &watching);
    command_text_append(text, "watching_clients:%llu\r\n", (ull)watching);
    append(text, node, "commands_parked", METRIC_REQUESTS_WAITING);
    append(text, node, "reads_pending", METRIC_READS_PENDING);
    append(text, node, "writes_pending", METRIC_WRITES_PENDING);
}

static void write_memory_parts(struct byte_buffer *text, const struct node_view *node)
{
    const struct memory_stats stats = memory_stats_of(node);
    const uint64_t used = stats.used;
    command_text_append(text, "used_memory_peak_perc:%.2f%%\r\nused_memory_startup:%llu\r\n",
                        stats.peak_percent, (ull)stats.at_start);
    command_text_append(text,
                        "used_memory_overhead:%llu\r\nused_memory_dataset:%llu\r\n"
                        "used_memory_dataset_perc:%.2f%%\r\n",
                        (ull)(used - stats.data), (ull)stats.data, stats.data_percent);
    command_text_append(text,
                        "allocator_allocated:%llu\r\nallocator_active:%llu\r\nallocator_resident:%llu\r\n",
                        (ull)used, (ull)used, (ull)used);
    append_constants(text,
                     "mem_allocator:libc\r\nmem_fragmentation_ratio:1.00\r\nmem_fragmentation_bytes:0\r\n"
                     "allocator_frag_ratio:1.00\r\nallocator_frag_bytes:0\r\nallocator_rss_ratio:1.00\r\n"
                     "allocator_rss_bytes:0\r\nrss_overhead_ratio:1.00\r\nrss_overhead_bytes:0\r\n"
                     "mem_not_counted_for_evict:0\r\nmem_replication_backlog:0\r\n"
                     "mem_total_replication_buffers:0\r\nmem_clients_slaves:0\r\nmem_cluster_links:0\r\n"
                     "allocator_muzzy:0\r\nmem_overhead_db_hashtable_rehashing:0\r\n"
                     "mem_aof_buffer:0\r\nactive_defrag_running:0\r\nlazyfree_pending_objects:0\r\n"
                     "lazyfreed_objects:0\r\n");
}

/* The interpreter has no memory between two scripts. */
static void write_scripts_memory(struct byte_buffer *text, const struct node_view *node)
{
    append_constants(text, "used_memory_lua:0\r\nused_memory_lua_human:0B\r\nused_memory_vm_eval:0\r\n"
                           "used_memory_vm_functions:0\r\nused_memory_vm_total:0\r\n"
                           "used_memory_vm_total_human:0B\r\n");
    command_text_append(text, "used_memory_scripts_eval:%llu\r\nused_memory_functions:%llu\r\n",
                        (ull)node->scripts_bytes, (ull)node->functions_bytes);
    append_size(text, "used_memory_scripts", (int64_t)(node->scripts_bytes + node->functions_bytes));
    command_text_append(text,
                        "number_of_cached_scripts:%u\r\nnumber_of_functions:%u\r\nnumber_of_libraries:%u\r\n",
                        node->scripts_count, node->functions_count, node->libraries_count);
}

static void write_memory(struct byte_buffer *text, const struct node_view *node)
{
    /* Whoever watches a cache compares this with maxmemory. */
    append_memory(text, node, "used_memory", node->has_caches ? METRIC_DATA_BYTES : METRIC_MEMORY);
    append_memory(text, node, "used_memory_rss", METRIC_MEMORY);
    append_memory(text, node, "used_memory_peak", METRIC_MEMORY_PEAK);
    append_memory(text, node, "total_system_memory", METRIC_MACHINE_MEMORY);
    append_size(text, "maxmemory", (int64_t)node->maxmemory_bytes);
    command_text_append(text, "maxmemory_policy:%s\r\n", EVICTION_POLICY_NAMES[node->eviction_policy]);
    append(text, node, "data_bytes", METRIC_DATA_BYTES);
    append(text, node, "mem_clients_normal", METRIC_CLIENT_MEMORY);
    append(text, node, "write_buffer_bytes", METRIC_BUFFER);
    write_memory_parts(text, node);
    write_scripts_memory(text, node);
}

/* A checkpoint is what a saved RDB file is in Redis: what came after it is in the log. */
static void write_checkpoints(struct byte_buffer *text, const struct node_view *node)
{
    const uint64_t durable = node->map_durable_index;
    command_text_append(text, "rdb_changes_since_last_save:%llu\r\nrdb_bgsave_in_progress:%d\r\n",
                        (ull)(node->applied_index > durable ? node->applied_index - durable : 0),
                        node->checkpoint_running);
    command_text_append(text, "rdb_last_save_time:%llu\r\nrdb_last_bgsave_status:%s\r\n",
                        (ull)(node->wall_clock_ms - node->checkpoint_age_ms) / 1000,
                        node->checkpoint_lacks_space ? "err" : "ok");
    command_text_append(text, "rdb_last_bgsave_time_sec:%lld\r\nrdb_current_bgsave_time_sec:%lld\r\n",
                        node->checkpoints_total == 0 ? -1LL : (long long)node->checkpoint_took_ms / 1000,
                        node->checkpoint_running ? (long long)node->checkpoint_runs_ms / 1000 : -1LL);
    append(text, node, "rdb_saves", METRIC_CHECKPOINTS);
    append_constants(text, "rdb_last_cow_size:0\r\nrdb_last_load_keys_expired:0\r\n"
                           "rdb_last_load_keys_loaded:0\r\ncurrent_cow_peak:0\r\ncurrent_cow_size:0\r\n"
                           "current_cow_size_age:0\r\ncurrent_fork_perc:0.00\r\n"
                           "current_save_keys_processed:0\r\ncurrent_save_keys_total:0\r\n");
}

static void write_persistence(struct byte_buffer *text, const struct node_view *node)
{
    append_constants(text, "loading:0\r\nasync_loading:0\r\n");
    write_checkpoints(text, node);
    append_constants(text,
                     "aof_enabled:1\r\naof_last_write_status:ok\r\naof_rewrite_in_progress:0\r\n"
                     "aof_rewrite_scheduled:0\r\naof_last_rewrite_time_sec:-1\r\n"
                     "aof_current_rewrite_time_sec:-1\r\naof_last_bgrewrite_status:ok\r\naof_rewrites:0\r\n"
                     "aof_rewrites_consecutive_failures:0\r\naof_last_cow_size:0\r\naof_base_size:0\r\n"
                     "aof_pending_rewrite:0\r\naof_buffer_length:0\r\naof_pending_bio_fsync:0\r\n"
                     "aof_delayed_fsync:0\r\nmodule_fork_in_progress:0\r\nmodule_fork_last_cow_size:0\r\n");
    append(text, node, "aof_current_size", METRIC_LOG_BYTES);
    append(text, node, "log_bytes", METRIC_LOG_BYTES);
    append(text, node, "log_file_bytes", METRIC_LOG_FILE);
    append(text, node, "map_file_bytes", METRIC_MAP_FILE);
    append(text, node, "checkpoint_in_progress", METRIC_CHECKPOINT_RUNNING);
    append(text, node, "checkpoints_total", METRIC_CHECKPOINTS);
}

static void write_traffic(struct byte_buffer *text, const struct node_view *node)
{
    const ull reads = (ull)node->input_events_total, writes = (ull)node->output_events_total;
    command_text_append(text, "instantaneous_input_kbps:%.2f\r\ninstantaneous_output_kbps:%.2f\r\n",
                        (double)node->input_bytes_per_second / 1024,
                        (double)node->output_bytes_per_second / 1024);
    command_text_append(text, "total_reads_processed:%llu\r\ntotal_writes_processed:%llu\r\n", reads, writes);
    command_text_append(text, "io_threaded_reads_processed:%llu\r\nio_threaded_writes_processed:%llu\r\n",
                        node->io_threads > 0 ? reads : 0, node->io_threads > 0 ? writes : 0);
}

/* A standalone port is one server, so it counts these keys whoever leads. */
static void append_removed_keys(struct byte_buffer *text, const struct node_view *node)
{
    const struct node_view_counts *now = &node->counts, *before = &node->counts_before;
    if (node->is_plain) {
        command_text_append(text, "expired_keys:%llu\r\nevicted_keys:%llu\r\n",
                            (ull)(now->cluster_keys_expired_total - before->cluster_keys_expired_total),
                            (ull)(now->cluster_keys_evicted_total - before->cluster_keys_evicted_total));
    } else {
        append(text, node, "expired_keys", METRIC_KEYS_EXPIRED);
        append(text, node, "evicted_keys", METRIC_KEYS_EVICTED);
    }
}

static void write_stats(struct byte_buffer *text, const struct node_view *node)
{
    write_traffic(text, node);
    command_text_append(text, "pubsub_channels:%llu\r\npubsub_patterns:%llu\r\npubsubshard_channels:%llu\r\n",
                        (ull)node->messages.channels, (ull)node->messages.patterns,
                        (ull)node->messages.shard_channels);
    append_constants(
        text, "sync_partial_ok:0\r\n"
              "sync_partial_err:0\r\nlatest_fork_usec:0\r\ntotal_forks:0\r\nmigrate_cached_sockets:0\r\n"
              "expired_stale_perc:0.00\r\nexpired_time_cap_reached_count:0\r\n"
              "expire_cycle_cpu_milliseconds:0\r\nevicted_clients:0\r\ntotal_eviction_exceeded_time:0\r\n"
              "current_eviction_exceeded_time:0\r\nslave_expires_tracked_keys:0\r\nactive_defrag_hits:0\r\n"
              "active_defrag_misses:0\r\nactive_defrag_key_hits:0\r\nactive_defrag_key_misses:0\r\n"
              "total_active_defrag_time:0\r\ncurrent_active_defrag_time:0\r\n"
              "unexpected_error_replies:0\r\n"
              "dump_payload_sanitizations:0\r\nreply_buffer_shrinks:0\r\nreply_buffer_expands:0\r\n");
    append(text, node, "tracking_total_keys", METRIC_TRACKING_KEYS);
    append(text, node, "tracking_total_items", METRIC_TRACKING_ITEMS);
    append(text, node, "tracking_total_prefixes", METRIC_TRACKING_PREFIXES);
    append(text, node, "total_connections_received", METRIC_CONNECTIONS);
    append(text, node, "total_commands_processed", METRIC_REQUESTS);
    command_text_append(text, "instantaneous_ops_per_sec:%llu\r\n", (ull)node->requests_per_second);
    append(text, node, "total_net_input_bytes", METRIC_RECEIVED);
    append(text, node, "total_net_output_bytes", METRIC_SENT);
    append(text, node, "rejected_connections", METRIC_CONNECTIONS_REFUSED);
    append(text, node, "sync_full", METRIC_SNAPSHOTS_SENT);
    append_removed_keys(text, node);
    append(text, node, "keyspace_hits", METRIC_KEYS_FOUND);
    append(text, node, "keyspace_misses", METRIC_KEYS_MISSED);
    append(text, node, "total_error_replies", METRIC_ERRORS);
    append(text, node, "client_output_buffer_limit_disconnections", METRIC_SLOW_READERS);
    append(text, node, "acl_access_denied_auth", METRIC_DENIED_LOGINS);
    append(text, node, "acl_access_denied_cmd", METRIC_DENIED_COMMANDS);
    append(text, node, "acl_access_denied_key", METRIC_DENIED_KEYS);
    append(text, node, "acl_access_denied_channel", METRIC_DENIED_CHANNELS);
    append(text, node, "acl_access_denied_db", METRIC_DENIED_DATABASES);
    append(text, node, "acl_access_denied_tls_cert", METRIC_DENIED_CERTIFICATES);
    append(text, node, "redirects_total", METRIC_REDIRECTS);
    append(text, node, "unknown_outcomes_total", METRIC_UNKNOWN_OUTCOMES);
    append(text, node, "entries_applied_total", METRIC_ENTRIES_APPLIED);
    append(text, node, "elections_total", METRIC_ELECTIONS);
}

static void write_copy(struct byte_buffer *text, uint32_t number, const struct sentinel_view_node *copy)
{
    command_text_append(text, "slave%u:ip=%s,port=%u,state=online,offset=%llu,lag=%llu\r\n", number,
                        copy->host, copy->port, (ull)copy->applied_index, (ull)copy->silent_ms / 1000);
}

static bool is_replica(const struct node_view_member *member)
{
    return !member->is_self && member->connected && node_view_is_listed(member);
}

static void write_replicas(struct byte_buffer *text, const struct node_view *node)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < node->members_count; i++) {
        count += is_replica(&node->members[i]) ? 1 : 0;
    }
    command_text_append(text, "connected_slaves:%u\r\n", count);
    uint32_t number = 0;
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if (is_replica(member)) {
            write_copy(text, number++,
                       &(struct sentinel_view_node){.host = member->host,
                                                    .port = member->port,
                                                    .silent_ms = member->silent_ms,
                                                    .applied_index =
                                                        member->progress_known ? member->match_index : 0});
        }
    }
}

static void write_plain_master(struct byte_buffer *text, const struct sentinel_view *view)
{
    command_text_append(text, "role:master\r\nconnected_slaves:%u\r\n", sentinel_view_copies_count(view));
    for (uint32_t i = 0; i < sentinel_view_copies_count(view); i++) {
        write_copy(text, i, &view->replicas[i]);
    }
}

/* At a replica port the link is always up: commands wait for a leader, as they do at a standalone port. */
static void write_plain_replica(struct byte_buffer *text, const struct node_view *node)
{
    const struct sentinel_view_node *master = &node->sentinel.followed;
    command_text_append(text, "role:slave\r\nmaster_host:%s\r\nmaster_port:%u\r\n", master->host,
                        master->port);
    command_text_append(text, "master_link_status:%s\r\nmaster_last_io_seconds_ago:%llu\r\n",
                        !node->tells_role || node->sentinel.has_leader ? "up" : "down",
                        (ull)master->silent_ms / 1000);
    command_text_append(text, "master_sync_in_progress:0\r\nslave_read_repl_offset:%llu\r\n",
                        (ull)node->last_index);
    append(text, node, "slave_repl_offset", METRIC_APPLIED_INDEX);
    command_text_append(
        text, "slave_priority:100\r\nslave_read_only:1\r\nreplica_announced:1\r\nconnected_slaves:0\r\n");
}

static void write_replication(struct byte_buffer *text, const struct node_view *node)
{
    if (node->is_replica) {
        write_plain_replica(text, node);
    } else if (node->is_plain) {
        write_plain_master(text, &node->sentinel);
    } else if (is_leader(node)) {
        command_text_append(text, "role:master\r\n");
        write_replicas(text, node);
    } else {
        const struct node_view_member *leader = node_view_leader(node);
        command_text_append(text, "role:slave\r\nmaster_host:%s\r\nmaster_port:%u\r\n",
                            leader == NULL ? "" : leader->host, leader == NULL ? 0 : leader->port);
        const bool is_up = leader != NULL && leader->connected;
        command_text_append(text, "master_link_status:%s\r\n", is_up ? "up" : "down");
        if (!is_up) {
            command_text_append(text, "master_link_down_since_seconds:%llu\r\n",
                                (ull)(leader == NULL ? node->election_age_ms : leader->silent_ms) / 1000);
        }
        if (leader != NULL) {
            command_text_append(text, "master_last_io_seconds_ago:%llu\r\n", (ull)leader->silent_ms / 1000);
        }
        command_text_append(text, "master_sync_in_progress:%d\r\nslave_read_repl_offset:%llu\r\n",
                            node->snapshot_from != 0 ? 1 : 0, (ull)node->last_index);
        append(text, node, "slave_repl_offset", METRIC_APPLIED_INDEX);
        command_text_append(
            text, "slave_priority:100\r\nslave_read_only:1\r\nreplica_announced:1\r\nconnected_slaves:0\r\n");
    }
    command_text_append(text, "master_replid:%s00000000\r\n",
                        node->cluster_id[0] == '\0' ? "00000000000000000000000000000000" : node->cluster_id);
    append(text, node, "master_repl_offset", METRIC_COMMIT_INDEX);
    append_constants(text,
                     "master_failover_state:no-failover\r\n"
                     "master_replid2:0000000000000000000000000000000000000000\r\nsecond_repl_offset:-1\r\n"
                     "repl_backlog_active:1\r\n");
    append(text, node, "repl_backlog_size", METRIC_LOG_LIMIT);
    command_text_append(text, "repl_backlog_first_byte_offset:%llu\r\nrepl_backlog_histlen:%llu\r\n",
                        (ull)node->first_index, (ull)(node->last_index + 1 - node->first_index));
}

static void append_seconds(struct byte_buffer *text, const char *field, int64_t microseconds)
{
    command_text_append(text, "%s:%llu.%06llu\r\n", field, (ull)microseconds / 1000000,
                        (ull)microseconds % 1000000);
}

static void write_cpu(struct byte_buffer *text, const struct node_view *node)
{
    append_seconds(text, "used_cpu_sys", metric_for_info(METRIC_CPU_SYSTEM, node));
    append_seconds(text, "used_cpu_user", metric_for_info(METRIC_CPU_USER, node));
    append_seconds(text, "used_cpu_sys_children", (int64_t)node->usage.children_system_us);
    append_seconds(text, "used_cpu_user_children", (int64_t)node->usage.children_user_us);
    append_seconds(text, "used_cpu_sys_main_thread", metric_for_info(METRIC_LOOP_SYSTEM, node));
    append_seconds(text, "used_cpu_user_main_thread", metric_for_info(METRIC_LOOP_USER, node));
}

static void write_cluster(struct byte_buffer *text, const struct node_view *node)
{
    command_text_append(text, "cluster_enabled:%d\r\n", node->is_plain ? 0 : 1);
}

static void write_keyspace(struct byte_buffer *text, const struct node_view *node)
{
    for (unsigned i = 0; i < NODE_VIEW_DATABASES; i++) {
        const struct node_view_database *database = &node->databases[i];
        if (database->keys > 0) {
            command_text_append(text, "db%u:keys=%llu,expires=%llu,avg_ttl=0\r\n", i,
                                (unsigned long long)database->keys,
                                (unsigned long long)database->expiring_keys);
        }
    }
}

/* What would end a field or a line is written as in the setting. */
static void append_escaped(struct byte_buffer *text, const char *bytes, size_t size)
{
    for (const char *at = bytes; at < bytes + size; at++) {
        const bool stays = *at > ' ' && *at <= '~' && strchr(",=\\", *at) == NULL;
        command_text_append(text, stays ? "%c" : "\\x%02x", (unsigned char)*at);
    }
}

static void write_queues(struct byte_buffer *text, const struct node_view *node)
{
    struct queue_name queue;
    struct queue_state state;
    unsigned number = 0;
    for (const char *names = node->queues; queue_names_next(&names, &queue); number++) {
        if (database_set_has(&node->hidden_databases, (uint8_t)queue.database)) {
            continue;
        }
        node->read_queue(node->replica, &queue, &state);
        if (strcmp(state.type, QUEUE_TYPE_DAMAGED) == 0) {
            continue;
        }
        command_text_append(text, "queue%u:db=%u,key=", number, queue.database);
        append_escaped(text, queue.key, strlen(queue.key));
        command_text_append(text, ",length=%llu\r\n", (ull)state.length);
        for (size_t i = 0; i < state.groups_count; i++) {
            const struct queue_group *group = &state.groups[i];
            command_text_append(text, "queue%u_group%zu:name=", number, i);
            append_escaped(text, group->name, group->name_size);
            command_text_append(text, ",lag=%llu,pending=%llu,idle_ms=%llu\r\n", (ull)group->lag,
                                (ull)group->pending, (ull)group->idle_ms);
        }
    }
}

static void write_raft(struct byte_buffer *text, const struct node_view *node)
{
    command_write_raft_status(text, node, "raft_", "\r\n");
}

static const struct {
    const char *name; /* as it is asked for */
    const char *title;
    void (*write)(struct byte_buffer *text, const struct node_view *node);
    bool is_long; /* only when it is asked for, or all */
} SECTIONS[] = {
    {"server", "Server", write_server, false},
    {"clients", "Clients", write_clients, false},
    {"memory", "Memory", write_memory, false},
    {"persistence", "Persistence", write_persistence, false},
    {"stats", "Stats", write_stats, false},
    {"replication", "Replication", write_replication, false},
    {"cpu", "CPU", write_cpu, false},
    {"modules", "Modules", NULL, false}, /* from the map */
    {"commandstats", "Commandstats", command_write_counts, true},
    {"errorstats", "Errorstats", command_write_errors, false},
    {"latencystats", "Latencystats", command_write_latencies, true},
    {"cluster", "Cluster", write_cluster, false},
    {"keyspace", "Keyspace", write_keyspace, false},
    {"queues", "Queues", write_queues, false},
    {"raft", "Raft", write_raft, false},
    {"sentinel", "Sentinel", command_write_sentinel, false},
};
enum { SECTIONS_COUNT = sizeof SECTIONS / sizeof SECTIONS[0] };

/* A Sentinel has no data, and only it has the last section. */
static bool has_section(const struct node_view *node, size_t row)
{
    void (*const write)(struct byte_buffer *, const struct node_view *) = SECTIONS[row].write;
    return write == command_write_sentinel
               ? node->is_sentinel
               : !node->is_sentinel || write == write_server || write == write_clients ||
                     write == write_stats || write == write_cpu;
}

static void choose_sections(const struct argument *arguments, uint32_t count, bool wanted[SECTIONS_COUNT])
{
    bool all = false, usual = count == 1;
    for (uint32_t i = 1; i < count; i++) {
        const struct argument *word = &arguments[i];
        all = all || command_word_is(word, "all") || command_word_is(word, "everything");
        usual = usual || command_word_is(word, "default");
    }
    for (size_t row = 0; row < SECTIONS_COUNT; row++) {
        wanted[row] = all || (usual && !SECTIONS[row].is_long);
        for (uint32_t i = 1; i < count; i++) {
            wanted[row] = wanted[row] || command_word_is(&arguments[i], SECTIONS[row].name);
        }
    }
}

bool command_info_shows_modules(const struct argument *arguments, uint32_t count)
{
    bool wanted[SECTIONS_COUNT], shows = false;
    choose_sections(arguments, count, wanted);
    for (size_t row = 0; row < SECTIONS_COUNT; row++) {
        shows |= wanted[row] && SECTIONS[row].write == NULL;
    }
    return shows;
}

void command_info(struct command_context *context)
{
    bool wanted[SECTIONS_COUNT];
    choose_sections(context->arguments, context->arguments_count, wanted);
    struct byte_buffer text = {0};
    for (size_t row = 0; row < SECTIONS_COUNT; row++) {
        if (!wanted[row] || !has_section(context->local->node, row)) {
            continue;
        }
        command_text_append(&text, "%s# %s\r\n", byte_buffer_size(&text) > 0 ? "\r\n" : "",
                            SECTIONS[row].title);
        if (SECTIONS[row].write == NULL) {
            modules_write_info(context->map, &text);
        } else {
            SECTIONS[row].write(&text, context->local->node);
        }
    }
    byte_buffer_append(&text, "", 1);
    reply_verbatim_text(context->reply, (const char *)byte_buffer_front(&text), byte_buffer_size(&text) - 1);
    byte_buffer_deinit(&text);
}
