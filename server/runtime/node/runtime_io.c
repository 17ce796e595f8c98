/* runtime_io.c: what the replica asks of the world (struct replica_io), and which part of a node does it. */
#include "runtime_internal.h"

#include "clock.h"
#include "minimum.h"
#include "own_machine.h"
#include "process_memory.h"
#include "process_usage.h"
#include "service_manager.h"
#include "socket.h"

#include <malloc.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

enum {
    MEMORY_READ_INTERVAL_MS = 1000,
    WARNINGS_READ_INTERVAL_MS = 10 * 1000,
    CERTIFICATES_READ_INTERVAL_MS = 10 * 60 * 1000
};

static void io_send(void *context, uint64_t peer, const struct bus_message *message)
{
    bus_send(((struct runtime *)context)->bus, peer, message);
}

static size_t io_queued_bytes(void *context, uint64_t peer)
{
    return bus_queued_bytes(((struct runtime *)context)->bus, peer);
}

static void io_send_now(void *context)
{
    struct bus *bus = ((struct runtime *)context)->bus;

    if (bus != NULL) {
        bus_send_now(bus);
    }
}

static void io_submit(void *context, struct disk_job *job)
{
    disk_workers_submit(((struct runtime *)context)->workers, job);
}

static bool io_has_unaccepted(void *context)
{
    const struct runtime *runtime = context;
    bool has = runtime->connections.opening.count > 0;

    for (uint32_t i = 0; i <= CONFIG_LISTENERS_MAX && !has; i++) {
        has = listener_has_unaccepted(&runtime->listeners[i]);
    }
    return has;
}

static void io_client_ready(void *context, struct replica_client *client, void *connection)
{
    (void)context;
    (void)client;
    connection_on_ready(connection);
}

void runtime_stop(void *context, enum replica_exit code, const char *reason)
{
    struct runtime *runtime = context;
    struct log_fields fields = {0};

    if (runtime->stopping) {
        return;
    }
    runtime->stopping = true;
    if (runtime->loop.replica != NULL) {
        replica_tell_of_logins(runtime->loop.replica);
    }
    runtime->code = code;
    if (replica_lives_again(code)) {
        log_fields_add_text(&fields, "reason", reason);
        log_event(&runtime->log, REPLICA_LOG_INFO,
                  code == REPLICA_AGAIN ? "starting-again" : "asking-for-an-id", fields.text);
        return;
    }
    log_fields_add_number(&fields, "code", (uint64_t)code);
    log_fields_add_text(&fields, "reason", reason == NULL ? "" : reason);
    log_event(&runtime->log, code == REPLICA_EXIT_OK ? REPLICA_LOG_INFO : REPLICA_LOG_ERROR, "exiting",
              fields.text);
}

static void io_log(void *context, enum replica_log_level level, const char *event, const char *fields)
{
    log_event(&((struct runtime *)context)->log, level, event, fields);
}

static void io_send_snapshot(void *context, const struct snapshot_order *order)
{
    const struct runtime *runtime = context;
    const struct bus_ways way = bus_hold_way(runtime->bus, order->peer);
    struct snapshot_order located = *order;

    bus_locate(runtime->bus, order->peer, &located.address); /* its name may be stale */
    streams_send(runtime->streams, &located, &way);
}

static void io_start_backup(void *context, void *connection, const struct backup_order *order)
{
    (void)context;
    connection_become_backup(connection, order);
}

static void io_map_replaced(void *context)
{
    struct runtime *runtime = context;

    streams_clean(runtime->streams, log_store_map_generation(runtime->startup.log), NULL);
}

static void io_fence(void *context)
{
    const struct runtime *runtime = context;
    struct storage_error error = {0};
    struct log_fields fields = {0};

    if (data_directory_fence(runtime->startup.directory, &error) != STORAGE_OK) {
        log_fields_add_text(&fields, "reason", error.text);
        log_event(&runtime->log, REPLICA_LOG_ERROR, "fence-not-stored", fields.text);
    }
}

static void io_note_removed(void *context)
{
    (void)context;
    service_manager_tell_removed();
}

static bool io_read_credential(void *context, enum credential what, struct byte_buffer *to)
{
    return config_read_credential(((const struct runtime *)context)->config, what, to);
}

static void io_fill_random(void *context, uint8_t *bytes, size_t size)
{
    (void)context;
    startup_random(bytes, size);
}

static void io_release_memory(void *context)
{
    struct runtime *runtime = context;

    (void)malloc_trim(0);
    runtime->resident_read_ms = 0; /* the next INFO shows it */
}

static uint64_t io_now_us(void *context)
{
    (void)context;
    return clock_read_us(CLOCK_BOOTTIME);
}

static uint64_t io_clock_ns(void *context)
{
    (void)context;
    return clock_read_ns(CLOCK_MONOTONIC);
}

static uint64_t io_processor_ns(void *context)
{
    (void)context;
    return clock_read_ns(CLOCK_THREAD_CPUTIME_ID);
}

static uint64_t io_wall_clock_us(void *context)
{
    (void)context;
    return clock_read_us(CLOCK_REALTIME);
}

/* As Redis writes it: every address is "*". */
static const char *bind_addresses(struct runtime *runtime)
{
    size_t size = 0;

    if (runtime->bind[0] != '\0') {
        return runtime->bind;
    }
    for (uint32_t i = 0; i < runtime->config->listeners_count && !runtime->config->listeners[i].is_replica;
         i++) {
        const char *host = runtime->config->listeners[i].bind_host;

        size += (size_t)snprintf(runtime->bind + size, sizeof runtime->bind - size, "%s%s", i == 0 ? "" : " ",
                                 host[0] == '\0' ? "*" : host);
    }
    return runtime->bind;
}

/* They are read when their files, settings or ages have changed. Files that are not in use expire, too. */
static const char *name_certificate_warnings(struct runtime *runtime)
{
    const uint64_t now_ms = runtime->loop.now_ms, stamp = config_stamp_tls(runtime->config);
    if (runtime->warnings_read_ms == 0 || stamp != runtime->certificates_stamp ||
        now_ms - runtime->certificates_read_ms >= CERTIFICATES_READ_INTERVAL_MS) {
        config_name_certificate_warnings(runtime->config, runtime->tls, runtime->certificate_warnings);
        runtime->certificates_stamp = stamp;
        runtime->certificates_read_ms = now_ms;
    }
    return runtime->certificate_warnings;
}

/* Users may get a password while the node runs, and certificates expire. */
static const char *name_warnings(struct runtime *runtime)
{
    const uint64_t now_ms = runtime->loop.now_ms;
    struct config_facts facts = runtime_facts(runtime);
    if (runtime->warnings_read_ms == 0 || facts.has_password != runtime->warnings_know.has_password ||
        facts.has_other_password != runtime->warnings_know.has_other_password ||
        facts.lacks_caches != runtime->warnings_know.lacks_caches ||
        facts.overridden_values != runtime->warnings_know.overridden_values ||
        facts.relies_on_hints != runtime->warnings_know.relies_on_hints ||
        facts.gateway_lockouts != runtime->warnings_know.gateway_lockouts ||
        now_ms - runtime->warnings_read_ms >= WARNINGS_READ_INTERVAL_MS) {
        facts.certificates = name_certificate_warnings(runtime);
        config_name_warnings(runtime->config, &facts, runtime->warnings);
        runtime->warnings_read_ms = now_ms;
        runtime->warnings_know = facts;
    }
    return runtime->warnings;
}

static void fill_certificates(const struct runtime *runtime, struct node_view *view)
{
    const int64_t now_s = (int64_t)(runtime->loop.wall_clock_ms / 1000);
    const struct tls_span *own = tls_span_find_worst(&runtime->tls_spans, false, now_s);
    const struct tls_span *ca = tls_span_find_worst(&runtime->tls_spans, true, now_s);

    view->certificate_end_s = tls_span_first_end_s(&runtime->tls_spans);
    view->certificate_whole_s = own != NULL ? own->whole_s : 0;
    view->ca_end_s = ca != NULL ? ca->last_s : 0;
    view->ca_whole_s = ca != NULL ? ca->whole_s : 0;
}

static void io_fill_view(void *context, struct node_view *view)
{
    struct runtime *runtime = context;
    const struct connections *connections = &runtime->connections;
    uint64_t now_ms = runtime->loop.now_ms;

    if (runtime->resident_read_ms == 0 || now_ms - runtime->resident_read_ms >= MEMORY_READ_INTERVAL_MS) {
        runtime->resident_bytes = process_memory_resident_bytes();
        runtime->resident_read_ms = now_ms;
    }
    view->process_id = (uint64_t)getpid();
    view->clients_connected = connections->clients.count;
    view->clients_max = connections->clients_max;
    view->io_threads = io_threads_count(connections->io);
    view->counts.clients_total = connections->clients_total;
    view->counts.clients_refused = connections->clients_refused;
    view->counts.input_bytes_total = connections->input_bytes_total;
    view->counts.output_bytes_total = connections->output_bytes_total;
    view->input_events_total = connections->input_events_total;
    view->output_events_total = connections->output_events_total;
    view->input_bytes_per_second = rate_meter_per_second(&connections->input_rate, now_ms);
    view->output_bytes_per_second = rate_meter_per_second(&connections->output_rate, now_ms);
    view->process = &runtime->process;
    view->machine = runtime->machine;
    own_machine_follow_settings(&view->machine, runtime->config, connections->clients_max);
    view->client_memory_bytes = connections->input_bytes + connections->backlog_bytes;
    process_usage_fill(&view->usage);
    fill_certificates(runtime, view);
    view->bind = bind_addresses(runtime);
    view->own_bus_host = runtime->config->bus_listens_at.bus_host;
    view->own_bus_port = runtime->config->bus_listens_at.bus_port;
    view->recent_repairs =
        repair_record_count_recent(&runtime->startup.repairs, runtime->loop.wall_clock_ms / 1000);
    view->warnings = name_warnings(runtime);
    view->settings = runtime_settings(runtime);
    view->memory_resident_bytes = runtime->resident_bytes;
    streams_fill_view(runtime->streams, view);
    bus_fill_view(runtime->bus, view);
}

static void io_measure_process(void *context, struct load_process *process)
{
    struct runtime *runtime = context;

    *process = process_load_look(&runtime->load,
                                 runtime->connections.clients_total + runtime->connections.clients_refused);
}

struct replica_io runtime_io(struct runtime *runtime)
{
    return (struct replica_io){
        .context = runtime,
        .send = io_send,
        .queued_bytes = io_queued_bytes,
        .send_now = io_send_now,
        .submit = io_submit,
        .client_ready = io_client_ready,
        .stop = runtime_stop,
        .log = io_log,
        .fill_view = io_fill_view,
        .measure_process = io_measure_process,
        .now_us = io_now_us,
        .clock_ns = io_clock_ns,
        .processor_ns = io_processor_ns,
        .wall_clock_us = io_wall_clock_us,
        .fill_random = io_fill_random,
        .take_setting = runtime_take_setting,
        .release_memory = io_release_memory,
        .send_snapshot = io_send_snapshot,
        .start_backup = io_start_backup,
        .map_replaced = io_map_replaced,
        .fence = io_fence,
        .note_removed = io_note_removed,
        .read_credential = io_read_credential,
        .has_hung_up = socket_has_hung_up,
        .silence_before_end_ms = socket_silence_before_end_ms,
        .read_ahead = connection_read_ahead,
        .has_unaccepted = io_has_unaccepted,
    };
}
