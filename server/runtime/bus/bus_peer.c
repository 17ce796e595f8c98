/* bus_peer.c: our connection to one other member: name, connect, hello, and again.
 *
 *   waiting for a retry -> (name lookup) -> connecting -> hello sent -> ready
 *        ^-------------------- any failure --------------------------'
 *
 * A known address is tried at once even while its name is looked up anew: the name of a restarting container
 * is gone at just that time. Retries start fast, for a process that is restarted is back in a moment, and
 * each failure tells the replica that the member is unreachable.
 */
#include "bus_internal.h"

#include "socket.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PARTING_MS = 1000 };

static void dial(struct bus_peer *peer);
static void connect_now(struct bus_peer *peer);
static bool look_up(struct bus_peer *peer);

void bus_peer_complain(struct bus_peer *peer, const char *event, const char *reason)
{
    struct log_fields fields = {0};
    char complaint[sizeof peer->complaints[0]];

    peer->is_refused = strcmp(event, "peer-unreachable") != 0 && strcmp(event, "peer-disconnected") != 0;
    (void)snprintf(complaint, sizeof complaint, "%s %s", event, reason);
    for (uint32_t i = 0; i < BUS_COMPLAINTS_MAX; i++) {
        if (strcmp(complaint, peer->complaints[i]) == 0) {
            peer->problem = peer->complaints[i] + strlen(event) + 1;
            return;
        }
    }
    char *place = peer->complaints[peer->next_complaint++ % BUS_COMPLAINTS_MAX];

    memcpy(place, complaint, sizeof complaint);
    peer->problem = place + strlen(event) + 1;
    log_fields_add_number(&fields, "peer", peer->member.node_id);
    log_fields_add_text(&fields, "host", peer->member.bus_host);
    log_fields_add_number(&fields, "port", peer->member.bus_port);
    log_fields_add_text(&fields, "reason", reason);
    log_event(peer->bus->loop->log, REPLICA_LOG_WARNING, event, fields.text);
}

/* ---- retrying -------------------------------------------------------------------------------- */

static void wait_for_retry(struct bus_peer *peer)
{
    uint32_t ms = peer->backoff_ms / 2 + loop_random(peer->bus->loop, peer->backoff_ms / 2 + 1);
    const struct timeval in = {ms / 1000, (suseconds_t)(ms % 1000) * 1000};

    if (event_add(&peer->retry, &in) != 0) {
        abort();
    }
    peer->retry_waits = true;
    peer->backoff_ms = peer->backoff_ms * 2 < BUS_BACKOFF_MS_MAX ? peer->backoff_ms * 2 : BUS_BACKOFF_MS_MAX;
}

static void on_retry(evutil_socket_t file, short what, void *context)
{
    struct bus_peer *peer = context;

    (void)file;
    (void)what;
    loop_begin_turn(peer->bus->loop);
    peer->retry_waits = false;
    dial(peer);
}

static void maybe_dial_last_seen(struct bus_peer *peer)
{
    if (peer->renewal.link == NULL && bus_last_seen_guess(peer, &peer->renewal.address)) {
        peer->renewal.is_guess = true;
        bus_dial_begin(&peer->renewal, bus_ways_best(&peer->bus->ways));
    }
}

void bus_peer_dial_origin(struct bus_peer *peer, const struct bus_link *link)
{
    if (peer->renewal.is_guess && !peer->renewal.said_hello) {
        bus_dial_stop(&peer->renewal);
    }
    bus_last_seen_note_origin(peer, link);
    maybe_dial_last_seen(peer);
}

void bus_peer_hurry(struct bus_peer *peer)
{
    if (peer->retry_waits) {
        (void)event_del(&peer->retry);
        peer->retry_waits = false;
        dial(peer);
    }
    if (!peer->ready || peer->hello.process_id != peer->accepted_process) {
        bus_peer_dial_origin(peer, peer->accepted);
    }
    bus_hint_dial(peer);
}

static void stop_dialling(struct bus_peer *peer)
{
    (void)event_del(&peer->retry);
    peer->retry_waits = false;
    resolver_cancel(peer->lookup);
    peer->lookup = NULL;
    bus_hint_stop(peer);
}

/* What is in use, or was to be, is gone. */
static void lose(struct bus_peer *peer, const struct bus_dial_end *end)
{
    if (peer->ready) {
        peer->backoff_ms = BUS_BACKOFF_MS_MIN;
    } else {
        peer->look_up_again = true;
        peer->next_address++;
        peer->hint.is_needed = !end->is_copy;
    }
    if (end->is_refusal) {
        peer->backoff_ms = BUS_BACKOFF_MS_MAX;
    }
    if (end->fault != BUS_WAY_FAULT_NONE) {
        peer->dialled.way = BUS_WAY_NONE;
    }
    peer->ready = false;
    if (end->event != NULL) {
        bus_peer_complain(peer, end->event, end->reason);
    }
    wait_for_retry(peer);
    maybe_dial_last_seen(peer);
    bus_hint_dial(peer);
    replica_on_peer_unreachable(peer->bus->loop->replica, peer->member.node_id);
}

static void lose_for(struct bus_peer *peer, const char *reason)
{
    lose(peer, &(struct bus_dial_end){.event = "peer-unreachable", .reason = reason});
}

/* ---- better ways ----------------------------------------------------------------------------- */

/* Another connection is worth its while if its way is better; by TLS also if it is the same, for certificates
 * may have changed. */
static bool is_worth_it(const struct bus_peer *peer, uint32_t way)
{
    return way < peer->dialled.way || (way == peer->dialled.way && bus_way_is_encrypted(way));
}

/* Connects anew beside the connection in use, which stands until the other one can take its place. One at a
 * time, and each to its end: the other side may take it for the member's before we do. */
static void try_better_way(struct bus_peer *peer)
{
    uint32_t way = peer->better_way;

    if (!peer->ready || way == BUS_WAY_NONE || peer->renewal.link != NULL) {
        return;
    }
    if (peer->known.count == 0) { /* it has moved */
        look_up(peer);
        return;
    }
    peer->better_way = BUS_WAY_NONE;
    if (is_worth_it(peer, way)) {
        peer->renewal.is_guess = false;
        bus_dial_begin(&peer->renewal, way);
    }
}

static void move(struct bus_dial *from, struct bus_dial *to)
{
    *to = *from;
    from->link = NULL;
    if (to->link != NULL) {
        to->link->owner = to;
    }
}

/* The old connection ends in order: what was sent on it arrives, in both directions. */
static void take_renewal(struct bus_peer *peer)
{
    stop_dialling(peer);
    bus_dial_stop(&peer->parting);
    if (peer->ready) {
        move(&peer->dialled, &peer->parting);
    }
    bus_dial_stop(&peer->dialled);
    move(&peer->renewal, &peer->dialled);
    bus_link_send_now(peer->dialled.link); /* our proof is to arrive before the end of the other one */
    if (peer->parting.link != NULL) {
        bus_link_set_deadline(peer->parting.link, PARTING_MS);
        bus_link_end_output(peer->parting.link);
    }
}

void bus_peer_see_way(struct bus_peer *peer, uint32_t way)
{
    bool is_tried = peer->renewal.link != NULL && peer->renewal.way <= way;

    peer->accepted_way = way;
    if (way < peer->dialled.way && way < peer->better_way && !is_tried) {
        peer->better_way = way;
        try_better_way(peer);
    }
}

void bus_peer_follow_ways(struct bus_peer *peer, const struct bus_ways *before)
{
    const struct bus_ways *ways = &peer->bus->ways;

    peer->accepted_way = bus_ways_translate(before, ways, peer->accepted_way);
    peer->dialled.way = bus_ways_translate(before, ways, peer->dialled.way);
    peer->renewal.way = bus_ways_translate(before, ways, peer->renewal.way);
    peer->better_way = bus_ways_best(ways);
    bus_hint_stop(peer);
    if (peer->renewal.way == BUS_WAY_NONE) {
        bus_dial_stop(&peer->renewal);
    }
    if (!peer->ready && peer->dialled.link != NULL && peer->dialled.way == BUS_WAY_NONE) {
        bus_dial_stop(&peer->dialled);
        connect_now(peer);
    }
    try_better_way(peer);
}

void bus_peer_drop_outdated(struct bus_peer *peer)
{
    if (peer->ready && !bus_ways_allow(&peer->bus->ways, peer->dialled.way, &peer->dialled.link->transport)) {
        bus_dial_stop(&peer->dialled);
        lose(peer, &(struct bus_dial_end){.event = "peer-not-accepted", .reason = BUS_OUTDATED});
    }
}

/* ---- how a connection goes ------------------------------------------------------------------- */

void bus_peer_on_greeted(struct bus_dial *dial, const struct bus_hello *hello)
{
    struct bus_peer *peer = dial->peer;
    struct loop *loop = peer->bus->loop;
    struct log_fields fields = {0};

    const bool is_by_hint = dial == &peer->hint.dial;

    if (is_by_hint) { /* the next connection tries the agreed address first again */
        bus_dial_stop(&peer->renewal);
        move(dial, &peer->renewal);
        dial = &peer->renewal;
        peer->known = (struct resolved){0};
    } else {
        bus_last_seen_note(peer, dial->link);
        if (dial->is_guess) {
            peer->known = (struct resolved){.count = 1, .addresses = {dial->address}};
        }
    }
    dial->is_guess = false;
    if (dial == &peer->renewal) {
        take_renewal(peer);
    } else if (peer->renewal.is_guess) {
        bus_dial_stop(&peer->renewal);
    }
    peer->ready = true;
    peer->hello = *hello;
    peer->backoff_ms = BUS_BACKOFF_MS_MIN;
    memset(peer->complaints, 0, sizeof peer->complaints);
    peer->problem = NULL;
    peer->look_up_again = false;
    log_fields_add_number(&fields, "peer", peer->member.node_id);
    log_event(loop->log, REPLICA_LOG_INFO, "peer-connected", fields.text);
    bus_hint_on_greeted(peer, is_by_hint);
    replica_on_peer_connected(loop->replica, peer->member.node_id, hello);
    try_better_way(peer);
}

void bus_peer_on_end(struct bus_dial *dial, const struct bus_dial_end *end)
{
    struct bus_peer *peer = dial->peer;
    bool is_renewal = dial == &peer->renewal;

    if (dial == &peer->parting) {
        return;
    }
    if (dial == &peer->hint.dial) {
        bus_hint_on_end(peer, end);
        return;
    }
    bool was_in_use = peer->ready && !is_renewal;
    uint32_t next = was_in_use ? BUS_WAY_NONE : bus_ways_after(&peer->bus->ways, dial->way, end->fault);

    if (end->event != NULL && !dial->is_guess &&
        (end->fault == BUS_WAY_FAULT_TLS || (is_renewal && next == BUS_WAY_NONE))) {
        bus_peer_complain(peer, end->event, end->reason); /* also if there is a way without TLS */
    }
    if (next != BUS_WAY_NONE && (!is_renewal || dial->is_guess || is_worth_it(peer, next))) {
        bus_dial_begin(dial, next);
    } else if (dial->is_guess && peer->dialled.link == NULL && !peer->retry_waits) {
        wait_for_retry(peer); /* the lookup is still on its way */
    } else if (is_renewal) {
        try_better_way(peer); /* the settings may have changed meanwhile */
    } else {
        lose(peer, end);
    }
}

/* ---- dialling -------------------------------------------------------------------------------- */

/* As the last time, unless the member has shown that it knows better. */
static void connect_now(struct bus_peer *peer)
{
    uint32_t way = peer->better_way < peer->dialled.way ? peer->better_way : peer->dialled.way;

    peer->better_way = BUS_WAY_NONE;
    bus_dial_begin(&peer->dialled, way == BUS_WAY_NONE ? bus_ways_best(&peer->bus->ways) : way);
    maybe_dial_last_seen(peer);
}

static void on_resolved(void *context, const struct resolved *resolved)
{
    struct bus_peer *peer = context;

    loop_begin_turn(peer->bus->loop);
    peer->lookup = NULL;
    if (resolved->problem == 0) {
        bool first = peer->known.count == 0;

        peer->known = *resolved;
        peer->look_up_again = false;
        if (peer->ready) {
            try_better_way(peer);
        } else if (first) {
            stop_dialling(peer);
            connect_now(peer);
        }
    } else if (peer->known.count == 0 && !peer->ready) {
        char reason[200];

        (void)snprintf(reason, sizeof reason, "its name is not known (%s)", gai_strerror(resolved->problem));
        lose_for(peer, reason);
    }
}

/* Or goes on to do so. */
static bool look_up(struct bus_peer *peer)
{
    if (peer->lookup == NULL) {
        peer->lookup = resolver_start(peer->bus->resolver, peer->member.bus_host, peer->member.bus_port,
                                      on_resolved, peer);
    }
    return peer->lookup != NULL;
}

static void dial(struct bus_peer *peer)
{
    bool unknown = peer->known.count == 0;

    if (peer->member.bus_port == 0) { /* it has to come to us, unless the operator says where it is */
        peer->hint.is_needed = true;
        wait_for_retry(peer);
        bus_hint_dial(peer);
        return;
    }
    if ((unknown || peer->look_up_again) && !look_up(peer) && unknown) {
        lose_for(peer, "no thread could be had to look its name up");
        return;
    }
    if (unknown) {
        maybe_dial_last_seen(peer); /* the lookup may hang */
    } else {
        connect_now(peer);
    }
}

static void start_dialling(struct bus_peer *peer)
{
    peer->backoff_ms = BUS_BACKOFF_MS_MIN;
    peer->known = (struct resolved){0};
    if (peer->member.bus_port != 0) {
        resolver_resolve_now(peer->member.bus_host, peer->member.bus_port, true, &peer->known);
    }
    dial(peer);
}

void bus_peer_start(struct bus_peer *peer)
{
    peer->dialled = peer->renewal = peer->parting = (struct bus_dial){.peer = peer, .way = BUS_WAY_NONE};
    peer->accepted_way = peer->better_way = BUS_WAY_NONE;
    if (evtimer_assign(&peer->retry, peer->bus->loop->base, on_retry, peer) != 0) {
        abort();
    }
    bus_last_seen_load(peer);
    start_dialling(peer);
}

void bus_peer_move(struct bus_peer *peer, const struct replica_member *member)
{
    bool moved =
        strcmp(peer->member.bus_host, member->bus_host) != 0 || peer->member.bus_port != member->bus_port;

    peer->member = *member;
    if (!moved) {
        return;
    }
    stop_dialling(peer);
    peer->last_seen[0] = peer->origin[0] = '\0';
    peer->hint.is_needed = peer->hint.is_in_use = false;
    if (peer->ready) { /* a connection that stands leads to it: the next one goes there */
        peer->known = (struct resolved){0};
        return;
    }
    bus_dial_stop(&peer->dialled);
    start_dialling(peer);
}

static void part_from(struct bus *bus, struct bus_link **link, bool has_last_words)
{
    if (*link == NULL) {
        return;
    }
    if (has_last_words) {
        bus_link_close_when_sent(*link);
    } else {
        bus_link_close(*link);
    }
    bus_let_go(bus, *link);
    *link = NULL;
}

void bus_peer_part(struct bus_peer *peer)
{
    stop_dialling(peer);
    bus_dial_stop(&peer->renewal);
    bus_dial_stop(&peer->parting);
    part_from(peer->bus, &peer->dialled.link, peer->ready);
    part_from(peer->bus, &peer->accepted_before, false);
    part_from(peer->bus, &peer->accepted, true);
}

void bus_peer_stop(struct bus_peer *peer)
{
    stop_dialling(peer);
    bus_dial_stop(&peer->renewal);
    bus_dial_stop(&peer->parting);
    bus_dial_stop(&peer->dialled);
    bus_member_stop(peer);
}
