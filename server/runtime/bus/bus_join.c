/* bus_join.c: how a node that joins asks a member to be added: name, connect, hello, the answer, and it is
 * over.
 *
 * Whom to ask, when again, and what follows from an answer, the replica decides. One try at a time.
 */
#include "bus_internal.h"

#include "socket.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { COMPLAINT_INTERVAL_MS = 10000 };

static void end_link(struct bus_join *join)
{
    if (join->link != NULL) {
        bus_link_close(join->link);
        bus_let_go(join->bus, join->link);
        join->link = NULL;
    }
}

static void end_try(struct bus_join *join)
{
    end_link(join);
    join->under_way = false;
}

static void connect_now(struct bus_join *join);

/* True: the member is asked anew, in another way. Never without this node's secret: it knows no members yet,
 * so it would let in nobody of that cluster. */
static bool try_next_way(struct bus_join *join, enum bus_way_fault fault)
{
    const struct bus_ways *ways = &join->bus->ways;
    const uint32_t next = bus_ways_after(ways, join->way, fault);

    if (!bus_ways_trust(ways, next)) {
        join->way = bus_ways_best(ways);
        return false;
    }
    join->way = next;
    end_link(join);
    connect_now(join);
    return true;
}

static void fail(struct bus_join *join, const char *reason)
{
    char text[BUS_HOST_BYTES_MAX + 200];

    (void)snprintf(text, sizeof text, "%s:%u: %s", join->target.bus_host, join->target.bus_port, reason);
    join->tries++;
    end_try(join);
    replica_on_join_failed(join->bus->loop->replica, text);
}

/* Now and then: it asks several times a second. */
static void complain_of_tls(struct bus_join *join, const char *reason)
{
    struct log_fields fields = {0};
    const uint64_t now_ms = join->bus->loop->now_ms;

    if (join->complained_ms != 0 && now_ms - join->complained_ms < COMPLAINT_INTERVAL_MS) {
        return;
    }
    join->complained_ms = now_ms;
    log_fields_add_text(&fields, "host", join->target.bus_host);
    log_fields_add_number(&fields, "port", join->target.bus_port);
    log_fields_add_text(&fields, "reason", reason);
    log_event(join->bus->loop->log, REPLICA_LOG_WARNING, "peer-without-tls", fields.text);
}

/* It may be asked without TLS all the same. Then it may refuse that, and this is why. */
static void fail_in_tls(struct bus_join *join, const char *reason)
{
    complain_of_tls(join, reason);
    if (!try_next_way(join, BUS_WAY_FAULT_TLS)) {
        fail(join, reason);
    }
}

/* ---- what is said ---------------------------------------------------------------------------- */

static const struct bus_secret *secret_of(const struct bus_join *join)
{
    return bus_way_secret(&join->bus->ways, join->way);
}

static void on_connected(struct bus_link *link)
{
    struct bus_join *join = link->owner;
    struct bus_message message = {.type = BUS_MESSAGE_HELLO};

    if (!bus_ways_know_name(&join->bus->ways, &link->transport)) {
        fail_in_tls(join, BUS_WRONG_NAME);
        return;
    }
    if (!bus_ways_may_reach(&join->bus->ways, &link->transport)) {
        fail(join, BUS_OTHER_MACHINE);
        return;
    }
    replica_fill_hello(join->bus->loop->replica, RAFT_NODE_NONE, &message.hello);
    join->subject = bus_proof_on(&link->transport, message.hello.from, RAFT_NODE_NONE);
    bus_proof_begin(secret_of(join), &join->subject, &message.hello);
    bus_link_queue(link, &message);
    bus_link_set_deadline(link, BUS_HANDSHAKE_MS);
}

static void on_hello(struct bus_join *join, const struct bus_hello *hello)
{
    struct bus_message proof = {.type = BUS_MESSAGE_PROOF};

    join->was_greeted = true;
    join->subject.acceptor = hello->from;
    if (!bus_proof_take_answer(secret_of(join), &join->subject, hello)) {
        fail(join, "it does not know the cluster secret of this node");
        return;
    }
    if (secret_of(join)->size > 0) {
        bus_proof_make(secret_of(join), BUS_PROOF_DIALLER, &join->subject, proof.proof);
        bus_link_queue(join->link, &proof);
        bus_link_flush(join->link);
    }
}

static void on_refused(struct bus_join *join, const struct bus_message *message)
{
    enum bus_refusal code = message->refused.code;

    if (code != BUS_REFUSAL_SECRET || !try_next_way(join, BUS_WAY_FAULT_SECRET)) {
        end_try(join);
        replica_on_join_refused(join->bus->loop->replica, code, message->refused.reason);
    }
}

static void on_message(struct bus_link *link, const struct bus_message *message)
{
    struct bus_join *join = link->owner;
    struct replica *replica = join->bus->loop->replica;

    if (message->type == BUS_MESSAGE_REFUSED) {
        on_refused(join, message);
    } else if (message->type == BUS_MESSAGE_HELLO && !join->was_greeted) {
        on_hello(join, &message->hello);
    } else if (message->type == BUS_MESSAGE_JOIN_ANSWER && join->was_greeted) {
        end_try(join);
        replica_on_join_answer(replica, &message->join_answer);
    } else {
        fail(join, "it said something that it may not say on this connection");
    }
}

static void on_partial(struct bus_link *link)
{
    (void)link; /* the deadline stands */
}

static void on_end(struct bus_link *link, enum bus_link_end end, const char *reason)
{
    struct bus_join *join = link->owner;

    if (end == BUS_LINK_NO_TLS) {
        fail_in_tls(join, reason);
    } else {
        fail(join, reason);
    }
}

static const struct bus_link_handlers handlers = {
    .on_connected = on_connected, .on_message = on_message, .on_partial = on_partial, .on_end = on_end};

/* ---- dialling -------------------------------------------------------------------------------- */

static void connect_now(struct bus_join *join)
{
    struct bus *bus = join->bus;
    bool in_progress;
    int file = socket_connect(&join->known.addresses[join->tries % join->known.count], &in_progress);

    if (file < 0) {
        fail(join, strerror(errno));
        return;
    }
    socket_prepare_member(file, bus->user_timeout_ms);
    join->was_greeted = false;
    join->link = bus_link_create(bus->loop, &handlers, join, bus_way_transport(&bus->ways, join->way, file),
                                 true, BUS_HANDSHAKE_BYTES_MAX);
    bus_link_set_deadline(join->link, BUS_HANDSHAKE_MS);
}

static void on_resolved(void *context, const struct resolved *resolved)
{
    struct bus_join *join = context;
    char reason[200];

    loop_begin_turn(join->bus->loop);
    join->lookup = NULL;
    if (resolved->problem == 0) {
        join->known = *resolved;
        connect_now(join);
        return;
    }
    (void)snprintf(reason, sizeof reason, "its name is not known (%s)", gai_strerror(resolved->problem));
    fail(join, reason);
}

void bus_join_continue(struct bus_join *join)
{
    if (join->under_way || !replica_take_join_target(join->bus->loop->replica, &join->target)) {
        return;
    }
    join->under_way = true;
    join->way = bus_ways_best(&join->bus->ways);
    join->lookup =
        resolver_start(join->bus->resolver, join->target.bus_host, join->target.bus_port, on_resolved, join);
    if (join->lookup == NULL) {
        fail(join, "no thread could be had to look its name up");
    }
}

void bus_join_stop(struct bus_join *join)
{
    resolver_cancel(join->lookup);
    join->lookup = NULL;
    end_try(join);
}

void bus_join_follow_ways(struct bus_join *join, const struct bus_ways *before)
{
    if (join->link != NULL) {
        join->way = bus_ways_translate(before, &join->bus->ways, join->way);
    }
    if (join->link != NULL && join->way == BUS_WAY_NONE) {
        fail(join, "the secret of this node has changed meanwhile");
    }
}
