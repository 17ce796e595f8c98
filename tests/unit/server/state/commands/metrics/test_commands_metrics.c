/* test_commands_metrics.c: the page of metrics, and that INFO shows the same numbers. */
#include "commands_testing.h"
#include "load_stage.h"
#include "metrics.h"
#include "prometheus_text.h"
#include "unit_test.h"

#include <stdio.h>

static const char *write_page(struct commands_testing *testing)
{
    byte_buffer_deinit(&testing->out);
    metrics_write(&testing->out, &testing->node);
    byte_buffer_append(&testing->out, "", 1);
    return (const char *)byte_buffer_front(&testing->out);
}

static int setup(void **state)
{
    static struct time_histogram times, stage_times[STAGES_COUNT];
    const int result = commands_testing_setup(state);
    struct commands_testing *testing = *state;
    times = (struct time_histogram){0};
    testing->node.read_times = testing->node.write_times = testing->node.commit_times = &times;
    testing->node.stage_times = stage_times;
    return result;
}

#define CASE(name) TEST_WITH(name, setup, commands_testing_teardown)

CASE(every_rule_of_the_format_is_kept)
{
    struct commands_testing *testing = *state;
    static struct command_count get;
    get = (struct command_count){.calls = 3, .answered = 3, .measured = 3};
    time_histogram_add(&get.answer_times, 2000000, 3);
    testing->statistics.counts[command_number(command_find((const uint8_t *)"get", 3), NULL)] = &get;
    testing->node.members[0].progress_known = true;
    testing->node.databases[7].keys = 5;
    testing->node.counts.error_replies_total = 9;
    testing->statistics.errors[0] = (struct command_error_count){"MOVED", 7, 0};
    testing->statistics.errors_count = 1;
    const char *page = write_page(testing);
    assert_true(prometheus_check(page) > 100);
    assert_true(prometheus_value(page, "kvd_errors_total{code=\"MOVED\"}") == 7);
    assert_true(prometheus_value(page, "kvd_errors_total{code=\"all others\"}") == 2);
    assert_true(prometheus_value(page, "kvd_commands_total{command=\"get\"}") == 3);
    assert_true(prometheus_value(page, "kvd_command_duration_seconds_count{command=\"get\"}") == 3);
    assert_true(prometheus_value(page, "kvd_member_lag_entries{member=\"1\"}") == 12);
    assert_true(prometheus_value(page, "kvd_database_keys{database=\"7\"}") == 5);
    assert_null(strstr(page, "{database=\"6\"}"));
}

/* PromQL's rates do not see the first ones of a series that begins with them. */
CASE(counters_with_labels_begin_at_0)
{
    static const char *const SERIES[] = {
        "kvd_errors_total{code=\"UNKNOWN\"}",
        "kvd_errors_total{code=\"CLUSTERDOWN\"}",
        "kvd_errors_total{code=\"all others\"}",
        "kvd_commands_total{command=\"get\"}",
        "kvd_commands_total{command=\"client|list\"}",
        "kvd_command_processing_seconds_total{command=\"get\"}",
    };
    struct commands_testing *testing = *state;
    const char *page = write_page(testing);
    (void)prometheus_check(page);
    for (size_t i = 0; i < sizeof SERIES / sizeof *SERIES; i++) {
        assert_true(prometheus_value(page, SERIES[i]) == 0);
    }
    testing->node.counts.error_replies_total = 2;
    testing->statistics.errors[0] = (struct command_error_count){"UNKNOWN", 2, 0};
    testing->statistics.errors_count = 1;
    page = write_page(testing);
    (void)prometheus_check(page); /* no series is there twice */
    assert_true(prometheus_value(page, SERIES[0]) == 2);
}

CASE(text_of_others_stays_text)
{
    struct commands_testing *testing = *state;
    static const char *const CODES[] = {"A\"} 1", "A\\\"", "\xff\xfe", "\\xff\\xfe",
                                        "A\nB",   "A\\nB", "\xc3\xa4"};
    testing->statistics.errors_count = sizeof CODES / sizeof CODES[0];
    for (uint32_t i = 0; i < testing->statistics.errors_count; i++) {
        snprintf(testing->statistics.errors[i].code, COMMAND_ERROR_CODE_BYTES_MAX, "%s", CODES[i]);
        testing->statistics.errors[i].count = i + 1;
        testing->node.counts.error_replies_total += i + 1;
    }
    const char *page = write_page(testing);
    (void)prometheus_check(page);
    assert_true(prometheus_value(page, "kvd_errors_total{code=\"A\\\"} 1\"}") == 1);
    assert_true(prometheus_value(page, "kvd_errors_total{code=\"\\\\xff\\\\xfe\"}") == 3);
    assert_true(prometheus_value(page, "kvd_errors_total{code=\"\\\\x5cxff\\\\x5cxfe\"}") == 4);
}

CASE(numbers_are_in_base_units)
{
    struct commands_testing *testing = *state;
    testing->node.usage.user_us = 1500002;
    testing->node.clock_skew_ms = -1234;
    testing->node.last_backup_ms = 1700000000123;
    const char *page = write_page(testing);
    assert_non_null(strstr(page, "\nkvd_uptime_seconds 90061.000\n"));
    assert_non_null(strstr(page, "\nkvd_cpu_user_seconds_total 1.500002\n"));
    assert_non_null(strstr(page, "\nkvd_clock_skew_seconds -1.234\n"));
    assert_non_null(strstr(page, "\nkvd_last_backup_timestamp_seconds 1700000000.123\n"));
    testing->node.clock_skew_ms = -4;
    assert_non_null(strstr(write_page(testing), "\nkvd_clock_skew_seconds -0.004\n"));
}

CASE(histograms_have_buckets_that_people_use)
{
    struct commands_testing *testing = *state;
    struct time_histogram times = {0};
    testing->node.read_times = &times;
    time_histogram_add(&times, 1000, 5);
    time_histogram_add(&times, 900000, 10);
    time_histogram_add(&times, 1100000, 20);
    time_histogram_add(&times, UINT64_C(30000000000), 1);
    const char *page = write_page(testing);
    static const struct {
        const char *series;
        double value;
    } EXPECTED[] = {
        {"kvd_read_duration_seconds_bucket{le=\"0.0001\"}", 5},
        {"kvd_read_duration_seconds_bucket{le=\"0.0005\"}", 5},
        {"kvd_read_duration_seconds_bucket{le=\"0.001\"}", 15},
        {"kvd_read_duration_seconds_bucket{le=\"0.0025\"}", 35},
        {"kvd_read_duration_seconds_bucket{le=\"10\"}", 35},
        {"kvd_read_duration_seconds_bucket{le=\"+Inf\"}", 36},
        {"kvd_read_duration_seconds_count", 36},
        {"kvd_read_duration_seconds_sum", 30.031005},
    };
    for (size_t i = 0; i < sizeof EXPECTED / sizeof EXPECTED[0]; i++) {
        assert_true(prometheus_value(page, EXPECTED[i].series) == EXPECTED[i].value);
    }
}

/* ---- INFO ---- */

/* Every number that INFO shows of a node, and the metric that is the same number: one * factor. NULL: there
 * is none, because it is a constant, a number for readers of Redis, or one that nobody wants to plot. */
static const struct {
    const char *field, *metric;
    double factor;
} FIELDS[] = {
    {"arch_bits", NULL, 0},
    {"process_id", NULL, 0},
    {"tcp_port", NULL, 0},
    {"server_time_usec", NULL, 0},
    {"uptime_in_seconds", "kvd_uptime_seconds", 1},
    {"uptime_in_days", NULL, 0},
    {"connected_clients", "kvd_clients", 1},
    {"cluster_connections", NULL, 0},
    {"maxclients", "kvd_clients_max", 1},
    {"io_threads", NULL, 0},
    {"blocked_clients", NULL, 0},
    {"total_blocking_keys", NULL, 0},
    {"total_blocking_keys_on_nokey", NULL, 0},
    {"commands_parked", "kvd_requests_waiting", 1},
    {"pubsub_clients", "kvd_subscribers", 1},
    {"tracking_clients", "kvd_tracking_clients", 1},
    {"tracking_total_keys", "kvd_tracking_keys", 1},
    {"tracking_total_items", "kvd_tracking_items", 1},
    {"tracking_total_prefixes", "kvd_tracking_prefixes", 1},
    {"client_output_buffer_limit_disconnections", "kvd_output_limit_disconnections_total", 1},
    {"acl_access_denied_auth", "kvd_acl_denied_logins_total", 1},
    {"acl_access_denied_cmd", "kvd_acl_denied_commands_total", 1},
    {"acl_access_denied_key", "kvd_acl_denied_keys_total", 1},
    {"acl_access_denied_channel", "kvd_acl_denied_channels_total", 1},
    {"acl_access_denied_db", "kvd_acl_denied_databases_total", 1},
    {"acl_access_denied_tls_cert", "kvd_acl_denied_certificates_total", 1},
    {"reads_pending", "kvd_reads_pending", 1},
    {"writes_pending", "kvd_writes_pending", 1},
    {"used_memory", "kvd_memory_resident_bytes", 1},
    {"used_memory_rss", "kvd_memory_resident_bytes", 1},
    {"used_memory_peak", "kvd_memory_peak_bytes", 1},
    {"total_system_memory", "kvd_machine_memory_bytes", 1},
    {"maxmemory", NULL, 0},
    {"data_bytes", "kvd_data_bytes", 1},
    {"mem_clients_normal", "kvd_client_memory_bytes", 1},
    {"write_buffer_bytes", "kvd_write_buffer_bytes", 1},
    {"number_of_cached_scripts", NULL, 0},
    {"number_of_functions", NULL, 0},
    {"number_of_libraries", NULL, 0},
    {"loading", NULL, 0},
    {"async_loading", NULL, 0},
    {"aof_enabled", NULL, 0},
    {"aof_current_size", "kvd_log_bytes", 1},
    {"log_bytes", "kvd_log_bytes", 1},
    {"log_file_bytes", "kvd_log_file_bytes", 1},
    {"map_file_bytes", "kvd_data_file_bytes", 1},
    {"checkpoint_in_progress", "kvd_checkpoint_running", 1},
    {"checkpoints_total", "kvd_checkpoints_total", 1},
    {"total_connections_received", "kvd_connections_total", 1},
    {"total_commands_processed", "kvd_requests_total", 1},
    {"instantaneous_ops_per_sec", NULL, 0},
    {"total_net_input_bytes", "kvd_received_bytes_total", 1},
    {"total_net_output_bytes", "kvd_sent_bytes_total", 1},
    {"rejected_connections", "kvd_connections_refused_total", 1},
    {"sync_full", "kvd_snapshots_sent_total", 1},
    {"expired_keys", "kvd_keys_expired_total", 1},
    {"evicted_keys", "kvd_keys_evicted_total", 1},
    {"keyspace_hits", "kvd_keys_found_total", 1},
    {"keyspace_misses", "kvd_keys_missed_total", 1},
    {"total_error_replies", "kvd_error_replies_total", 1},
    {"redirects_total", "kvd_redirects_total", 1},
    {"unknown_outcomes_total", "kvd_unknown_outcomes_total", 1},
    {"entries_applied_total", "kvd_entries_applied_total", 1},
    {"elections_total", "kvd_elections_won_total", 1},
    {"master_port", NULL, 0},
    {"master_last_io_seconds_ago", NULL, 0},
    {"master_sync_in_progress", NULL, 0},
    {"slave_read_repl_offset", NULL, 0},
    {"slave_repl_offset", "kvd_applied_index", 1},
    {"slave_priority", NULL, 0},
    {"slave_read_only", NULL, 0},
    {"connected_slaves", NULL, 0},
    {"master_repl_offset", "kvd_commit_index", 1},
    {"used_cpu_sys", "kvd_cpu_system_seconds_total", 1},
    {"used_cpu_user", "kvd_cpu_user_seconds_total", 1},
    {"used_cpu_sys_children", NULL, 0},
    {"used_cpu_user_children", NULL, 0},
    {"used_cpu_sys_main_thread", "kvd_loop_cpu_system_seconds_total", 1},
    {"used_cpu_user_main_thread", "kvd_loop_cpu_user_seconds_total", 1},
    {"cluster_enabled", NULL, 0},
    {"raft_node_id", NULL, 0},
    {"raft_term", "kvd_term", 1},
    {"raft_vote", NULL, 0},
    {"raft_leader_id", NULL, 0},
    {"raft_transferee", NULL, 0},
    {"raft_leader_priority", NULL, 0},
    {"raft_preferred_id", NULL, 0},
    {"raft_preferred_wait_ms", NULL, 0},
    {"raft_commit_index", "kvd_commit_index", 1},
    {"raft_applied_index", "kvd_applied_index", 1},
    {"raft_last_index", NULL, 0},
    {"raft_last_term", NULL, 0},
    {"raft_durable_index", NULL, 0},
    {"raft_first_index", NULL, 0},
    {"raft_map_durable_index", NULL, 0},
    {"raft_election_age_ms", "kvd_leaderless_seconds", 1000},
    {"raft_key_count", "kvd_keys", 1},
    {"raft_log_time_ms", NULL, 0},
    {"raft_clock_skew_ms", "kvd_clock_skew_seconds", 1000},
    {"raft_import_state", "kvd_import_state", 1},
    {"raft_rules_version", NULL, 0},
    {"raft_rules_known", NULL, 0},
    {"raft_uptime_ms", "kvd_uptime_seconds", 1000},
    {"raft_disk_free_bytes", "kvd_disk_free_bytes", 1},
    {"raft_log_room_bytes", NULL, 0},
    {"raft_map_room_bytes", NULL, 0},
    {"raft_data_bytes", "kvd_data_bytes", 1},
    {"raft_data_file_bytes", "kvd_data_file_bytes", 1},
    {"raft_data_used_bytes", NULL, 0},
    {"raft_data_disk_bytes", NULL, 0},
    {"raft_compaction_bytes", NULL, 0},
    {"raft_recent_repairs", "kvd_recent_repairs", 1},
    {"raft_scrubs_total", "kvd_scrubs_total", 1},
    {"raft_snapshot_from", NULL, 0},
    {"raft_snapshot_index", NULL, 0},
    {"raft_snapshot_keys", NULL, 0},
    {"raft_snapshot_bytes", NULL, 0},
    {"raft_snapshots_sent_total", "kvd_snapshots_sent_total", 1},
    {"raft_snapshots_failed_total", "kvd_snapshots_failed_total", 1},
    {"raft_gateways", "kvd_gateways", 1},
    {"raft_snapshots_installed_total", "kvd_snapshots_installed_total", 1},
    {"raft_forced", NULL, 0},
    {"raft_membership_index", NULL, 0},
    {"raft_members", NULL, 0},
};

/* Numbers that programs for Redis ask for: constants here, or told otherwise. */
static const char FOR_REDIS[] =
    " redis_git_sha1 redis_git_dirty redis_build_id hz configured_hz io_threads_active lru_clock "
    "client_recent_max_input_buffer client_recent_max_output_buffer "
    "watching_clients allocator_muzzy mem_overhead_db_hashtable_rehashing "
    "clients_in_timeout_table used_memory_startup used_memory_overhead used_memory_dataset "
    "allocator_allocated allocator_active allocator_resident mem_fragmentation_ratio "
    "mem_fragmentation_bytes allocator_frag_ratio allocator_frag_bytes allocator_rss_ratio "
    "allocator_rss_bytes rss_overhead_ratio rss_overhead_bytes mem_not_counted_for_evict "
    "mem_replication_backlog mem_total_replication_buffers mem_clients_slaves mem_cluster_links "
    "mem_aof_buffer active_defrag_running lazyfree_pending_objects lazyfreed_objects used_memory_lua "
    "used_memory_vm_eval used_memory_vm_functions used_memory_vm_total used_memory_scripts_eval "
    "used_memory_functions used_memory_scripts rdb_changes_since_last_save rdb_bgsave_in_progress "
    "rdb_last_save_time rdb_last_bgsave_time_sec rdb_current_bgsave_time_sec rdb_saves rdb_last_cow_size "
    "rdb_last_load_keys_expired rdb_last_load_keys_loaded current_cow_peak current_cow_size "
    "current_cow_size_age current_fork_perc current_save_keys_processed current_save_keys_total "
    "aof_rewrite_in_progress aof_rewrite_scheduled aof_last_rewrite_time_sec aof_current_rewrite_time_sec "
    "aof_rewrites aof_rewrites_consecutive_failures aof_last_cow_size aof_base_size aof_pending_rewrite "
    "aof_buffer_length aof_pending_bio_fsync aof_delayed_fsync module_fork_in_progress "
    "module_fork_last_cow_size instantaneous_input_kbps instantaneous_output_kbps total_reads_processed "
    "total_writes_processed io_threaded_reads_processed io_threaded_writes_processed pubsub_channels "
    "pubsub_patterns pubsubshard_channels sync_partial_ok sync_partial_err latest_fork_usec total_forks "
    "migrate_cached_sockets expired_stale_perc expired_time_cap_reached_count "
    "expire_cycle_cpu_milliseconds evicted_clients total_eviction_exceeded_time "
    "current_eviction_exceeded_time slave_expires_tracked_keys active_defrag_hits active_defrag_misses "
    "active_defrag_key_hits active_defrag_key_misses total_active_defrag_time current_active_defrag_time "
    "unexpected_error_replies "
    "dump_payload_sanitizations reply_buffer_shrinks reply_buffer_expands replica_announced "
    "master_replid2 second_repl_offset repl_backlog_active repl_backlog_size "
    "repl_backlog_first_byte_offset repl_backlog_histlen ";

static bool is_for_redis(const char *field)
{
    char word[64];
    (void)snprintf(word, sizeof word, " %s ", field);
    return strstr(FOR_REDIS, word) != NULL;
}

/* Every number of the node is another one, and none is 0. */
static void fill_with_numbers(struct node_view *node)
{
    uint64_t next = 1000;
    uint64_t *const numbers[] = {
        &node->usage.memory_peak_bytes,
        &node->usage.machine_memory_bytes,
        &node->usage.system_us,
        &node->usage.user_us,
        &node->usage.loop_system_us,
        &node->usage.loop_user_us,
        &node->clients_connected,
        &node->clients_max,
        &node->commands_parked,
        &node->messages.subscribers,
        &node->counts.slow_readers_total,
        &node->counts.denied_logins_total,
        &node->counts.denied_commands_total,
        &node->counts.denied_keys_total,
        &node->counts.denied_channels_total,
        &node->counts.denied_databases_total,
        &node->counts.denied_certificates_total,
        &node->tracking.clients,
        &node->tracking.keys,
        &node->tracking.items,
        &node->tracking.prefixes,
        &node->reads_pending,
        &node->writes_pending,
        &node->memory_resident_bytes,
        &node->client_memory_bytes,
        &node->buffer_bytes,
        &node->log_bytes,
        &node->log_file_bytes,
        &node->map_file_bytes,
        &node->data_bytes,
        &node->checkpoints_total,
        &node->snapshots_sent_total,
        &node->snapshots_failed_total,
        &node->snapshots_installed_total,
        &node->entries_applied_total,
        &node->elections_total,
        &node->applied_index,
        &node->commit_index,
        &node->term,
        &node->election_age_ms,
        &node->key_count,
        &node->disk_free_bytes,
        &node->scrubs_total,
        &node->recent_repairs,
        &node->counts.clients_total,
        &node->counts.clients_refused,
        &node->counts.input_bytes_total,
        &node->counts.output_bytes_total,
        &node->counts.commands_total,
        &node->counts.redirects_total,
        &node->counts.unknown_total,
        &node->counts.error_replies_total,
        &node->counts.keys_found_total,
        &node->counts.keys_missed_total,
        &node->counts.keys_expired_total,
        &node->counts.keys_evicted_total,
    };
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        *numbers[i] = next += 1001;
    }
    node->uptime_ms = 90061000;
    node->clock_skew_ms = -17;
    node->import_state = IMPORT_FOLLOWING;
    node->checkpoint_running = true;
}

CASE(info_shows_the_numbers_of_the_metrics)
{
    struct commands_testing *testing = *state;
    fill_with_numbers(&testing->node);
    testing->node.gateways[testing->node.gateways_count++] = (struct node_view_gateway){"shop", 1};
    char *info = strdup(commands_run(testing, "INFO"));
    const char *page = write_page(testing);
    size_t found = 0;
    assert_non_null(info);
    for (char *line = strtok(info, "\r\n"); line != NULL; line = strtok(NULL, "\r\n")) {
        char *end, *value = strchr(line, ':');
        if (value == NULL) {
            continue;
        }
        *value++ = '\0';
        const double number = strtod(value, &end);
        if (end == value || *end != '\0' || is_for_redis(line)) {
            continue; /* no number, or not ours */
        }
        size_t i = 0;
        while (i < sizeof FIELDS / sizeof FIELDS[0] && strcmp(FIELDS[i].field, line) != 0) {
            i++;
        }
        if (i == sizeof FIELDS / sizeof FIELDS[0]) {
            fail_msg("which metric is INFO's %s? Add it to FIELDS", line);
        }
        if (FIELDS[i].metric != NULL) {
            const double told = prometheus_value(page, FIELDS[i].metric) * FIELDS[i].factor;
            if (number == 0 || told - number > 1e-6 || number - told > 1e-6) {
                fail_msg("%s is %f, and %s %f", line, number, FIELDS[i].metric, told);
            }
        }
        found++;
    }
    assert_int_equal(found, sizeof FIELDS / sizeof FIELDS[0]);
    free(info);
}

/* INFO begins anew after CONFIG RESETSTAT; for Prometheus a counter that falls to something but 0 has made
 * leaps. */
CASE(counters_go_on_over_resetstat)
{
    struct commands_testing *testing = *state;
    testing->node.counts.commands_total = 100;
    testing->node.counts_before.commands_total = 90;
    assert_non_null(strstr(commands_run(testing, "INFO stats"), "\r\ntotal_commands_processed:10\r\n"));
    assert_true(prometheus_value(write_page(testing), "kvd_requests_total") == 100);
}
