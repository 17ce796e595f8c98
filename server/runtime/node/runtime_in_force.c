/* runtime_in_force.c: the settings that may change reach the node's parts. */
#include "runtime_internal.h"

#include <stdio.h>

void runtime_fill_changeable(const struct config *config, struct replica_options *options)
{
    config_fill_replica(config, options);
    config_fill_first_values(config, options);
    options->encodings = &config->encodings;
    options->queues = config->queues;
    options->skipped_commands = config->skip_command[0] == '\0' ? NULL : config->skip_command;
    options->latency_event_us = config->latency_event_ms * 1000;
    options->idle_timeout_ms = config->idle_timeout_s * 1000;
    (void)snprintf(options->default_password, sizeof options->default_password, "%s",
                   config->requirepass + (config->requirepass[0] == '#'));
}

void runtime_warn_of_clients(const struct runtime *runtime)
{
    struct log_fields fields = {0};

    if (runtime->connections.clients_max < runtime->config->clients_max) {
        log_fields_add_number(&fields, "wanted", runtime->config->clients_max);
        log_fields_add_number(&fields, "possible", runtime->connections.clients_max);
        log_fields_add_text(&fields, "reason", "the limit of open files (ulimit -n) is too low");
        log_event(&runtime->log, REPLICA_LOG_WARNING, "max-clients-lowered", fields.text);
    }
}

struct bus_ways runtime_bus_ways(const struct runtime *runtime)
{
    const struct config *config = runtime->config;
    struct bus_ways ways = {.secrets = config->secrets,
                            .tls = config->tls_replication != CONFIG_TLS_NO ? runtime->tls : NULL,
                            .only_tls = config->tls_replication == CONFIG_TLS_YES,
                            .tls_is_proof = config_tls_proves_members(config)};

    (void)snprintf(ways.member_name, sizeof ways.member_name, "%s", config->tls_member_name);
    return ways;
}

void runtime_give_hints(struct runtime *runtime)
{
    struct bus_hints hints = {0};

    hints.count = config_list_member_addresses(runtime->config, hints.list);
    bus_set_hints(runtime->bus, &hints);
}

void runtime_put_in_force(struct runtime *runtime)
{
    const struct config *config = runtime->config;
    const struct bus_ways ways = runtime_bus_ways(runtime);

    bus_set_ways(runtime->bus, &ways);
    runtime_give_hints(runtime);
    streams_set_rate(runtime->streams, config->snapshot_rate_bytes);
    runtime_fill_changeable(config, replica_options(runtime->loop.replica));
    if (runtime->connections.clients_max != config->clients_max) {
        runtime->connections.clients_max = startup_clients_possible(config);
        runtime_warn_of_clients(runtime);
    }
    runtime->connections.input_bytes_max = config->client_memory_bytes;
    runtime->connections.backlog_bytes_max = config->pipeline_memory_bytes;
    runtime->warnings_read_ms = 0;
    log_set_level(&runtime->log, (enum replica_log_level)config->log_level);
}
