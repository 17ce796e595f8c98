/* bus_hint.c: the addresses that the operator has given for members (member-addresses).
 *
 * When a majority has moved, no leader can tell the new addresses. So a member is dialled at its hint each
 * time that it was not found at the address that the members have agreed on. The handshake decides who is
 * there, and no refusal from there is believed. So a wrong hint costs one more connection, and nothing else.
 *
 * The agreed address goes first, because the old machines may still run. Their copies must not find each
 * other by hints, and become a second cluster with the same id.
 *
 * A hint never changes the members. Nobody can tell whether it is older than the agreed address, so it could
 * undo a later RAFT ADDRESS.
 */
#include "bus_internal.h"

#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

/* A refusal for a wrong address has the same code. These words are in all releases (handshake.c). */
#define ANOTHER_PROCESS "is connected by another process"

void bus_set_hints(struct bus *bus, const struct bus_hints *hints)
{
    if (bus != NULL) {
        bus->hints = *hints;
    }
}

static bool is_same_address(const struct replica_member *one, const struct replica_member *other)
{
    return one->bus_port == other->bus_port && strcmp(one->bus_host, other->bus_host) == 0;
}

/* NULL: there is none, or it says nothing new. */
static const struct replica_member *find_hint(const struct bus_peer *peer)
{
    const struct bus_hints *hints = &peer->bus->hints;
    for (const struct replica_member *hint = hints->list; hint < hints->list + hints->count; hint++) {
        if (hint->node_id == peer->member.node_id && !is_same_address(hint, &peer->member)) {
            return hint;
        }
    }
    return NULL;
}

static void log_hint(const struct bus_peer *peer, const char *event, const char *reason)
{
    struct log_fields fields = {0};
    log_fields_add_number(&fields, "peer", peer->member.node_id);
    log_fields_add_text(&fields, "host", peer->hint.address.bus_host);
    log_fields_add_number(&fields, "port", peer->hint.address.bus_port);
    log_fields_add_text(&fields, "reason", reason);
    log_event(peer->bus->loop->log, REPLICA_LOG_WARNING, event, fields.text);
}

/* Once, until the reason changes. */
static void complain(struct bus_peer *peer, const char *reason)
{
    char *said = peer->hint.complaint;
    if (strncmp(said, reason, sizeof peer->hint.complaint - 1) != 0) {
        (void)snprintf(said, sizeof peer->hint.complaint, "%s", reason);
        log_hint(peer, "peer-not-at-new-address", reason);
    }
}

/* ---- dialling ------------------------------------------------------------------------------------ */

static void connect_to(struct bus_peer *peer, const struct resolved *resolved)
{
    struct bus_hint *hint = &peer->hint;
    hint->dial = (struct bus_dial){
        .peer = peer, .address = resolved->addresses[hint->tries++ % resolved->count], .is_guess = true};
    bus_dial_begin(&hint->dial, bus_ways_best(&peer->bus->ways));
}

static void on_resolved(void *context, const struct resolved *resolved)
{
    struct bus_peer *peer = context;
    loop_begin_turn(peer->bus->loop);
    peer->hint.lookup = NULL;
    if (resolved->problem == 0 && resolved->count > 0) {
        connect_to(peer, resolved);
    } else {
        complain(peer, gai_strerror(resolved->problem));
    }
}

void bus_hint_dial(struct bus_peer *peer)
{
    const struct replica_member *address = find_hint(peer);
    struct bus_hint *hint = &peer->hint;
    struct resolved numeric;
    if (address == NULL || peer->ready || !hint->is_needed) {
        return;
    }
    if (!is_same_address(address, &hint->address)) {
        bus_hint_stop(peer);
        hint->address = *address;
        hint->complaint[0] = '\0';
    }
    if (hint->dial.link != NULL || hint->lookup != NULL) {
        return;
    }
    resolver_resolve_now(address->bus_host, address->bus_port, true, &numeric);
    if (numeric.count > 0) {
        connect_to(peer, &numeric);
    } else {
        hint->lookup =
            resolver_start(peer->bus->resolver, address->bus_host, address->bus_port, on_resolved, peer);
    }
}

void bus_hint_stop(struct bus_peer *peer)
{
    resolver_cancel(peer->hint.lookup);
    peer->hint.lookup = NULL;
    bus_dial_stop(&peer->hint.dial);
}

bool bus_hint_is_told_of_copy(const struct bus_refused *refused)
{
    return refused->code == BUS_REFUSAL_DISK || refused->code == BUS_REFUSAL_REMOVED ||
           (refused->code == BUS_REFUSAL_ADDRESS && strstr(refused->reason, ANOTHER_PROCESS) != NULL);
}

bool bus_hint_explains(const struct bus_peer *peer, const struct bus_refused *refused)
{
    return refused->code == BUS_REFUSAL_CLUSTER && find_hint(peer) != NULL;
}

/* ---- how it goes --------------------------------------------------------------------------------- */

void bus_hint_on_end(struct bus_peer *peer, const struct bus_dial_end *end)
{
    const uint32_t next = bus_ways_after(&peer->bus->ways, peer->hint.dial.way, end->fault);
    if (next != BUS_WAY_NONE) {
        bus_dial_begin(&peer->hint.dial, next);
    } else if (end->event != NULL) {
        complain(peer, end->reason);
    }
}

void bus_hint_on_greeted(struct bus_peer *peer, bool is_by_hint)
{
    const struct replica_member *address = &peer->hint.address;
    char reason[BUS_HOST_BYTES_MAX + 160];

    bus_hint_stop(peer);
    peer->hint.is_needed = false;
    peer->hint.is_in_use = is_by_hint;
    peer->hint.complaint[0] = '\0';
    if (is_by_hint) {
        const bool is_ipv6 = strchr(address->bus_host, ':') != NULL;
        (void)snprintf(reason, sizeof reason,
                       "only member-addresses leads to it. If it is to stay there: kvcli address %" PRIu64
                       " %s%s%s:%u",
                       address->node_id, is_ipv6 ? "[" : "", address->bus_host, is_ipv6 ? "]" : "",
                       (unsigned)address->bus_port);
        log_hint(peer, "peer-at-new-address", reason);
    }
}

bool bus_relies_on_hints(const struct bus *bus)
{
    for (const struct bus_peer *peer = bus == NULL ? NULL : bus->peers; peer != NULL; peer = peer->next) {
        if (peer->ready && peer->hint.is_in_use && !is_same_address(&peer->hint.address, &peer->member)) {
            return true;
        }
    }
    return false;
}
