/* runtime_http.c: the HTTP port of this node: what server/runtime/http is given, and where it listens. */
#include "runtime_internal.h"

#include "socket.h"

#include <stdio.h>
#include <string.h>

static void begin_turn(void *context)
{
    loop_begin_turn(&((struct runtime *)context)->loop);
}

static const char *greet(void *context, int file, struct client_info *info)
{
    struct runtime *runtime = context;
    *info = (struct client_info){
        .id = runtime->connections.next_id++,
        .file_descriptor = file,
        .is_from_afar = !socket_is_from_here(file),
        .created_ms = runtime->loop.now_ms,
        .last_command_ms = runtime->loop.now_ms,
    };
    socket_format_peer(file, info->address, sizeof info->address);
    socket_format_local(file, info->local_address, sizeof info->local_address);
    const char *denial = replica_denial(runtime->loop.replica, info->is_from_afar);
    return denial == NULL ? NULL : denial + strlen("DENIED ");
}

static struct ssl_st *open_session(void *context)
{
    return tls_context_open_session(((struct runtime *)context)->tls, TLS_ACCEPT_HTTP);
}

struct bus_http_address runtime_http_address(const struct runtime *runtime)
{
    struct bus_http_address address = {0};
    if (runtime->config->http_listeners_count > 0) {
        const struct config_listener *listener = &runtime->config->http_listeners[0];
        (void)snprintf(address.host, sizeof address.host, "%s", listener->announced.host);
        address.port = listener->announced.port != 0 ? listener->announced.port
                                                     : socket_local_port(runtime->startup.http_files[0]);
        address.has_tls = listener->is_encrypted;
    }
    return address;
}

void runtime_open_http(struct runtime *runtime)
{
    const struct config *config = runtime->config;
    const struct http_port_world world = {
        .context = runtime,
        .base = runtime->loop.base,
        .replica = runtime->loop.replica,
        .begin_turn = begin_turn,
        .greet = greet,
        .open_session = open_session,
    };
    if (config->http_listeners_count == 0) {
        return;
    }
    runtime->http = http_port_create(&world);
    for (uint32_t i = 0; i < config->http_listeners_count; i++) {
        http_port_listen(runtime->http, runtime->startup.http_files[i],
                         config->http_listeners[i].is_encrypted);
        runtime->startup.http_files[i] = -1;
    }
}
