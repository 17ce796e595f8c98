/* bus.h: connections with the other members: messages of the replica out, theirs in.
 *
 * Whom to be connected with the replica tells (replica_peers()), and may change from turn to turn. Each
 * ordered pair of nodes has a connection of its own: we dial every other member and send on that connection;
 * we receive on those that we accept. Only urgent messages (bus_message_is_urgent()) go the other way: we
 * send them on the connection that the member has dialled, where nothing long is before them. So heartbeats
 * arrive though an entry of 16 MiB takes seconds on a slow link. A handshake comes first:
 *
 *   dialler                                    acceptor
 *   HELLO (nonce a, mark)  ------------------>
 *                          <------------------  HELLO (nonce b, proof of the acceptor)   or REFUSED
 *   PROOF (of the dialler) ------------------>                 only when a secret is set
 *   RAFT, FORMATION ...    ------------------>
 *                          <------------------  urgent RAFT messages         since bus version 5
 *
 * Either side answers a hello that it does not like with REFUSED and a reason, and closes. Before the
 * handshake is over a frame has at most 4 KiB, unknown connections are few, and none of them stays longer
 * than 5 s.
 *
 * Messages of a turn to one member leave in one system call at its end. Messages to a member that does not
 * take them in time are dropped: Raft sends again.
 */
#ifndef BUS_H
#define BUS_H

#include "bus_way.h"
#include "loop.h"
#include "resolver.h"
#include "transport.h"

#include <stddef.h>
#include <stdint.h>

enum {
    BUS_OUTPUT_BYTES_MAX = 64 * 1024 * 1024, /* queued for one member; RAFT messages beyond it are dropped */
    BUS_URGENT_BYTES_MAX = 1024 * 1024,      /* the same, of urgent ones on the connection that it dialled */
    BUS_HANDSHAKE_BYTES_MAX = 4096,
    BUS_HANDSHAKE_MS = 5000,
    BUS_GUESTS_MAX = 64,         /* accepted connections that have not proved who they are */
    BUS_HANDSHAKES_PER_TURN = 2, /* steps of TLS with them: each may take a millisecond */
    BUS_LEAVING_MAX = 16,        /* refused ones that still take the reason */
    BUS_BACKOFF_MS_MIN = 20,
    BUS_BACKOFF_MS_MAX = 500,
};

struct bus_options {
    uint64_t node_id;
    const char *directory;        /* the data directory; NULL: no addresses are kept */
    uint32_t election_timeout_ms; /* what silence means */
    /* A snapshot that the replica has accepted begins to come by this transport, which is handed over. */
    void (*receive_snapshot)(void *context, struct transport transport, const void *rest, size_t rest_size,
                             struct raft_entry_id upto, uint64_t generation);
    void *receive_context;
};

/* Where members are dialled when they are not at their agreed addresses. */
struct bus_hints {
    uint32_t count;
    struct replica_member list[RAFT_NODES_MAX];
};

struct bus;

/* `listening_file` is taken over. The replica in `loop` stands already. */
struct bus *bus_create(struct loop *loop, struct resolver *resolver, const struct bus_options *options,
                       const struct bus_ways *ways, int listening_file);
void bus_destroy(struct bus *bus); /* NULL is allowed */

/* io.send. */
void bus_send(struct bus *bus, uint64_t peer, const struct bus_message *message);
/* io.queued_bytes. */
size_t bus_queued_bytes(struct bus *bus, uint64_t peer);
/* io.send_now: writes what the sockets take, and calls nobody back. */
void bus_send_now(struct bus *bus);
/* From the end of the turn on. Connections are renewed, and go on meanwhile. Those that are not allowed any
 * more end some seconds later. NULL is allowed. */
void bus_set_ways(struct bus *bus, const struct bus_ways *ways);
/* They count from the next dial on. NULL is allowed for the bus, here and in the next. */
void bus_set_hints(struct bus *bus, const struct bus_hints *hints);
/* True: a member is connected that only its hint has led to. */
bool bus_relies_on_hints(const struct bus *bus);
/* The way by which the member is reached now, for another connection with it; bus_ways_release() it. */
struct bus_ways bus_hold_way(const struct bus *bus, uint64_t node_id);
/* Replaces the member's address by the IP address and port at which it is reached now, if it is. */
void bus_locate(const struct bus *bus, uint64_t node_id, struct replica_member *member);
/* How the connections with the members are protected. NULL is allowed. */
void bus_fill_view(const struct bus *bus, struct node_view *view);
/* After the end of the turn: follows the replica's peers, and sends. */
void bus_flush(struct bus *bus);

#endif
