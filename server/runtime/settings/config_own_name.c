/* config_own_name.c: names of this machine that lead other machines nowhere.
 *
 * Debian's installer writes "127.0.1.1 NAME" into /etc/hosts. To listen there by that name is to listen for
 * this machine alone. So a port listens at another address that the name has; else at every address, where
 * nobody gets in by that who has no secret, password or certificate; else it stays, and a warning tells why.
 */
#include "config_internal.h"
#include "resolver.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

/* What a name stands for here. "": no such address. */
struct meaning {
    char loopback[BUS_HOST_BYTES_MAX + 1], other[BUS_HOST_BYTES_MAX + 1];
};

static void look_up(const char *host, struct meaning *meaning)
{
    struct resolved resolved;

    *meaning = (struct meaning){0};
    resolver_resolve_now(host, 0, false, &resolved);
    for (uint32_t i = 0; i < resolved.count; i++) {
        const struct resolved_address *at = &resolved.addresses[i];
        char text[BUS_HOST_BYTES_MAX + 1] = "";

        (void)getnameinfo((const struct sockaddr *)&at->address, at->size, text, sizeof text, NULL, 0,
                          NI_NUMERICHOST);
        char *to = config_host_is_loopback(text) ? meaning->loopback : meaning->other;

        if (to[0] == '\0') {
            memcpy(to, text, sizeof text);
        }
    }
}

static bool is_elsewhere(const struct replica_member *member)
{
    struct meaning meaning;

    if (config_host_is_loopback(member->bus_host)) {
        return false;
    }
    look_up(member->bus_host, &meaning);
    return meaning.loopback[0] == '\0'; /* nobody knows the name yet: it is no other one of this machine */
}

static bool others_are_elsewhere(const struct config *config)
{
    bool found = false;

    for (uint32_t i = 0; i < config->members_count && !found; i++) {
        found = config->members[i].node_id != config->id && is_elsewhere(&config->members[i]);
    }
    for (uint32_t i = 0; i < config->joins_count && !found; i++) {
        found = is_elsewhere(&config->joins[i]);
    }
    return found;
}

/* *host becomes the address to listen at. True: only this machine reaches it, which nobody can have meant. */
static bool is_only_here(struct config *config, char host[BUS_HOST_BYTES_MAX + 1], bool is_protected)
{
    struct meaning meaning;

    if (config_host_is_any(host) || config_host_is_loopback(host)) {
        return false; /* as somebody wanted it */
    }
    look_up(host, &meaning);
    if (meaning.loopback[0] == '\0') {
        return false;
    }
    const bool has_other = meaning.other[0] != '\0', is_missed = !has_other && others_are_elsewhere(config);

    if (is_missed && is_protected) {
        host[0] = '\0';
        return false;
    }
    if (is_missed) {
        memcpy(config->own_name, host, sizeof config->own_name);
        memcpy(config->own_address, meaning.loopback, sizeof config->own_address);
    }
    memcpy(host, has_other ? meaning.other : meaning.loopback, BUS_HOST_BYTES_MAX + 1);
    return is_missed;
}

void config_open_to_others(struct config *config)
{
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        struct config_listener *listener = &config->listeners[i];

        listener->is_only_here |=
            is_only_here(config, listener->bind_host,
                         config_refuses_strangers(config) || config_needs_certificate(config, i));
    }
    for (uint32_t i = 0; i < config->http_listeners_count; i++) {
        struct config_listener *listener = &config->http_listeners[i];

        listener->is_only_here |= is_only_here(config, listener->bind_host, config_refuses_strangers(config));
    }
    if (config->bus_bind_port != 0) {
        config->bus_is_only_here |=
            is_only_here(config, config->bus_bind_host, config_bus_is_protected(config));
        for (uint32_t i = 0; i < config->members_count; i++) {
            config->bus_is_announced_here |= config->members[i].node_id == config->id &&
                                             config_host_is_loopback(config->members[i].bus_host) &&
                                             others_are_elsewhere(config);
        }
    }
}
