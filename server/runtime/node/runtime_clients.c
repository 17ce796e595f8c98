/* runtime_clients.c: the ports for clients: what others are told of them, and when they are open. */
#include "runtime_internal.h"

#include "plain_clients.h"
#include "socket.h"

#include <string.h>

void runtime_announce_listeners(const struct runtime *runtime,
                                struct bus_listener_address announced[BUS_LISTENERS_MAX],
                                struct replica_options *options)
{
    const struct config *config = runtime->config;

    options->listeners = announced;
    options->sentinel_master_name = config->sentinel_master_name;
    options->sentinel_is_open = config->sentinel_login == 0;
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        const struct config_listener *listener = &config->listeners[i];
        struct bus_listener_address address = listener->announced;

        if (address.port == 0) {
            address.port = socket_local_port(runtime->startup.client_files[i]);
        }
        if (listener->is_plain) {
            struct bus_plain_address *plain = &options->plain.list[options->plain.count++];

            *plain = (struct bus_plain_address){.port = address.port,
                                                .has_tls = listener->is_encrypted,
                                                .is_sentinel = listener->is_sentinel,
                                                .is_replica = listener->is_replica,
                                                .tells_role = listener->tells_role};
            memcpy(plain->host, address.host, sizeof plain->host);
        } else {
            announced[options->listeners_count++] = address;
        }
    }
}

static void on_client_accepted(void *context, int file, uint32_t number)
{
    struct runtime *runtime = context;
    const bool is_from_afar =
        !config_needs_certificate(runtime->config, number) && !socket_is_from_here(file);

    if (runtime->config->listeners[number].is_encrypted) {
        connections_open_encrypted(&runtime->connections, file, number, is_from_afar);
    } else {
        connections_open(&runtime->connections, file, number, is_from_afar);
    }
}

static void on_backup(void *context, struct transport transport, const struct backup_order *order)
{
    streams_back_up(((struct runtime *)context)->streams, transport, order);
}

void runtime_open_to_clients(struct runtime *runtime)
{
    const struct config *config = runtime->config;
    struct startup *startup = &runtime->startup;

    connections_init(&runtime->connections, &runtime->loop, (uint32_t)config->io_threads,
                     startup->clients_max, config->client_memory_bytes, config->pipeline_memory_bytes);
    runtime->connections.next_id = client_first_id(config->id);
    runtime->connections.tls = runtime->tls;
    runtime->connections.back_up = on_backup;
    runtime->connections.context = runtime;
    runtime->clients_exist = true;
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        runtime->connections.plain_from += !config->listeners[i].is_plain;
        runtime->connections.sentinel_from +=
            !config->listeners[i].is_sentinel && !config->listeners[i].is_replica;
        runtime->connections.role_ports |= (uint32_t)config->listeners[i].tells_role << i;
        runtime->connections.replica_from += !config->listeners[i].is_replica;
        listener_start(&runtime->listeners[i], &runtime->loop, startup->client_files[i], i,
                       on_client_accepted, runtime);
        startup->client_files[i] = -1;
    }
}

/* Load balancers, and clients with several addresses, find out by connecting that they have to go on. */
void runtime_follow_plain_clients(struct runtime *runtime)
{
    const bool are_taken = plain_clients_are_taken(runtime->loop.replica);
    const struct config *config = runtime->config;
    bool has_changed = false;

    for (uint32_t i = runtime->connections.plain_from; i < config->listeners_count; i++) {
        const bool is_sentinel = config->listeners[i].is_sentinel;

        if (are_taken || (is_sentinel && sentinel_clients_are_taken(runtime->loop.replica))) {
            has_changed |= listener_open_door(&runtime->listeners[i]) && !is_sentinel;
        } else if (config->listeners[i].bind_port != 0) { /* a port that the system chose would be lost */
            has_changed |= listener_close_door(&runtime->listeners[i]) && !is_sentinel;
        }
    }
    if (has_changed) {
        log_event(&runtime->log, are_taken ? REPLICA_LOG_INFO : REPLICA_LOG_WARNING,
                  are_taken ? "plain-clients-taken" : "plain-clients-refused", "");
    }
}

uint16_t runtime_client_port(const struct runtime *runtime, uint32_t number)
{
    return runtime->listeners[number].file < 0 ? 0 : socket_local_port(runtime->listeners[number].file);
}
