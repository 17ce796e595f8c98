/* test_commands_info.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

static bool has(const char *reply, const char *line)
{
    char whole[200];
    snprintf(whole, sizeof whole, "\r\n%s\r\n", line);
    return strstr(reply, whole) != NULL;
}

COMMANDS_TEST(what_clients_ask_for_is_there)
{
    const char *reply = commands_run(*state, "INFO");
    static const char *const LINES[] = {
        "redis_version:7.4.0",
        "redis_mode:cluster",
        "kvd_version:0.1.0",
        "kvd_build:test",
        "process_id:4711",
        "tcp_port:7001",
        "uptime_in_seconds:90061",
        "uptime_in_days:1",
        "connected_clients:1",
        "maxclients:100",
        "io_threads:2",
        "cluster_connections:2",
        "loading:0",
        "aof_enabled:1",
        "role:slave",
        "master_host:10.0.0.1",
        "master_port:7000",
        "master_link_status:up",
        "cluster_enabled:1",
        "db0:keys=3,expires=2,avg_ttl=0",
        "raft_term:5",
        "# Server",
        "# Clients",
        "# Memory",
        "# Persistence",
        "# Stats",
        "# Replication",
        "# CPU",
        "# Errorstats",
        "# Cluster",
        "# Keyspace",
        "# Raft",
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++)
        if (!has(reply, LINES[i]))
            fail_msg("no line '%s'", LINES[i]);
}

COMMANDS_TEST(the_length_is_that_of_the_text)
{
    struct commands_testing *testing = *state;
    const char *reply = commands_run(testing, "INFO");
    size_t announced = strtoul(reply + 1, NULL, 10);
    size_t header = (size_t)(strchr(reply, '\n') + 1 - reply);
    assert_int_equal(byte_buffer_size(&testing->out), header + announced + 2);
    testing->client.protocol = 3;
    assert_memory_equal(strchr(commands_run(testing, "INFO"), '\n') + 1, "txt:# Server\r\n", 14);
}

COMMANDS_TEST(the_leader_is_the_master)
{
    struct commands_testing *testing = *state;
    testing->node.leader_id = 2;
    testing->node.members[0].progress_known = true;
    testing->node.members[0].match_index = 6;
    const char *reply = commands_run(testing, "INFO replication");
    assert_true(has(reply, "role:master"));
    assert_true(has(reply, "connected_slaves:2"));
    assert_true(has(reply, "slave0:ip=10.0.0.1,port=7000,state=online,offset=6,lag=0"));
    assert_true(has(reply, "master_replid:0123456789abcdef0123456789abcdef00000000"));
    assert_true(has(reply, "master_repl_offset:10"));
    assert_null(strstr(reply, "master_link_status"));
}

COMMANDS_TEST(without_a_leader_the_link_is_down)
{
    struct commands_testing *testing = *state;
    testing->node.leader_id = 0;
    const char *reply = commands_run(testing, "INFO replication");
    assert_true(has(reply, "role:slave"));
    assert_true(has(reply, "master_link_status:down"));
    testing->node.leader_id = 1;
    testing->node.members[0].connected = false;
    assert_true(has(commands_run(testing, "INFO replication"), "master_link_status:down"));
}

COMMANDS_TEST(sections_are_chosen_by_name)
{
    struct commands_testing *testing = *state;
    expect(testing, "INFO cluster", "$30\r\n# Cluster\r\ncluster_enabled:1\r\n\r\n");
    expect(
        testing, "INFO KEYSPACE cluster",
        "$76\r\n# Cluster\r\ncluster_enabled:1\r\n\r\n# Keyspace\r\ndb0:keys=3,expires=2,avg_ttl=0\r\n\r\n");
    expect(testing, "INFO foo", "$0\r\n\r\n");
    testing->node.databases[255] = (struct node_view_database){.keys = 1};
    expect(testing, "INFO keyspace",
           "$78\r\n# Keyspace\r\ndb0:keys=3,expires=2,avg_ttl=0\r\ndb255:keys=1,expires=0,avg_ttl=0\r\n\r\n");
    memset(testing->node.databases, 0, sizeof testing->node.databases);
    expect(testing, "INFO keyspace", "$12\r\n# Keyspace\r\n\r\n");
    /* As in Redis: what is long only comes when it is asked for. */
    static const char *const ALL[] = {"INFO all", "INFO everything", "INFO foo ALL", "INFO default ALL"};
    char *usual = strdup(commands_run(testing, "INFO"));
    expect(testing, "INFO default", usual);
    assert_null(strstr(usual, "# Commandstats"));
    assert_null(strstr(usual, "# Latencystats"));
    free(usual);
    for (size_t i = 0; i < sizeof ALL / sizeof ALL[0]; i++) {
        assert_non_null(strstr(commands_run(testing, ALL[i]), "# Commandstats"));
        assert_non_null(strstr(commands_run(testing, ALL[i]), "# Latencystats"));
        assert_non_null(strstr(commands_run(testing, ALL[i]), "# Server"));
    }
}

COMMANDS_TEST(sizes_are_readable)
{
    struct commands_testing *testing = *state;
    testing->node.memory_resident_bytes = 3 * 1024 * 1024 / 2;
    assert_true(has(commands_run(testing, "INFO memory"), "used_memory_human:1.50M"));
    testing->node.memory_resident_bytes = 1023;
    assert_true(has(commands_run(testing, "INFO memory"), "used_memory_human:1023B"));
}

COMMANDS_TEST(what_monitoring_reads_is_there)
{
    struct commands_testing *testing = *state;
    testing->node.usage = (struct node_view_usage){.memory_peak_bytes = 4096,
                                                   .machine_memory_bytes = 1 << 20,
                                                   .system_us = 1500000,
                                                   .user_us = 2000001,
                                                   .loop_user_us = 7};
    testing->node.counts = (struct node_view_counts){
        .clients_total = 5,
        .clients_refused = 6,
        .input_bytes_total = 7,
        .output_bytes_total = 8,
        .keys_found_total = 19,
        .keys_missed_total = 20,
        .keys_expired_total = 21,
        .error_replies_total = 22,
    };
    testing->node.counts_before = (struct node_view_counts){
        .keys_found_total = 10,
        .keys_missed_total = 10,
        .keys_expired_total = 10,
        .error_replies_total = 10,
    };
    testing->node.requests_per_second = 13;
    testing->node.members[0].silent_ms = 2999;
    const char *reply = commands_run(testing, "INFO");
    static const char *const LINES[] = {
        "used_memory_peak:4096",
        "used_memory_peak_human:4.00K",
        "total_system_memory:1048576",
        "used_cpu_sys:1.500000",
        "used_cpu_user:2.000001",
        "used_cpu_sys_children:0.000000",
        "used_cpu_user_main_thread:0.000007",
        "total_connections_received:5",
        "rejected_connections:6",
        "total_net_input_bytes:7",
        "total_net_output_bytes:8",
        "keyspace_hits:9",
        "keyspace_misses:10",
        "expired_keys:11",
        "total_error_replies:12",
        "instantaneous_ops_per_sec:13",
        "master_last_io_seconds_ago:2",
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++)
        if (!has(reply, LINES[i]))
            fail_msg("no line '%s'", LINES[i]);
}

COMMANDS_TEST(a_checkpoint_stands_for_an_rdb_file)
{
    struct commands_testing *testing = *state;
    const char *reply = commands_run(testing, "INFO persistence");
    assert_true(has(reply, "rdb_changes_since_last_save:1"));
    assert_true(has(reply, "rdb_last_bgsave_time_sec:-1"));
    assert_true(has(reply, "rdb_current_bgsave_time_sec:-1"));
    testing->node.checkpoints_total = 2;
    testing->node.checkpoint_took_ms = 3100;
    testing->node.checkpoint_age_ms = 100123;
    testing->node.checkpoint_running = testing->node.checkpoint_lacks_space = true;
    testing->node.checkpoint_runs_ms = 1999;
    reply = commands_run(testing, "INFO persistence");
    assert_true(has(reply, "rdb_last_save_time:1699999900"));
    assert_true(has(reply, "rdb_last_bgsave_time_sec:3"));
    assert_true(has(reply, "rdb_current_bgsave_time_sec:1"));
    assert_true(has(reply, "rdb_bgsave_in_progress:1"));
    assert_true(has(reply, "rdb_last_bgsave_status:err"));
}

COMMANDS_TEST(memory_is_that_of_the_start_of_clients_and_of_the_data)
{
    struct commands_testing *testing = *state;
    const struct node_view_process process = {.memory_bytes = 400};
    testing->node.process = &process;
    testing->node.memory_resident_bytes = 1000;
    testing->node.client_memory_bytes = 300;
    const char *reply = commands_run(testing, "INFO memory");
    assert_true(has(reply, "used_memory_startup:400"));
    assert_true(has(reply, "used_memory_overhead:700"));
    assert_true(has(reply, "used_memory_dataset:300"));
    assert_true(has(reply, "used_memory_dataset_perc:50.00%"));
    testing->node.memory_resident_bytes = 350; /* some was given back */
    reply = commands_run(testing, "INFO memory");
    assert_true(has(reply, "used_memory_overhead:350"));
    assert_true(has(reply, "used_memory_dataset_perc:0.00%"));
}
