/* bus_internal.h: what the bus_*.c files share.
 *
 * bus.c            all of it together: creation, sending, the end of the turn
 * bus_peer.c       the dialling side: one per other member
 * bus_dial.c       one connection of it
 * bus_last_seen.c  where else to dial, while a name is stale
 * bus_hint.c       where else to dial, because the operator says so
 * bus_guest.c      the accepting side: strangers, from their first byte
 * bus_member.c     ... and members, from the end of their handshake
 * bus_join.c       asking to be added
 * strangers.c  which trouble with strangers is logged
 * bus_link.c       frames on a socket
 * bus_proof.c      the secret
 * bus_way.c        which secrets, and TLS or not
 */
#ifndef BUS_INTERNAL_H
#define BUS_INTERNAL_H

#include "bus.h"
#include "bus_link.h"
#include "bus_proof.h"
#include "bus_way.h"
#include "listener.h"
#include "socket.h"
#include "strangers.h"

#define BUS_OUTDATED                                                                                         \
    "the connection was not renewed, and the settings do not allow any more how it was made: its secret, "   \
    "its authority, or without TLS"

enum { BUS_COMPLAINTS_MAX = 4 };

/* A connection that this node dials. */
struct bus_dial {
    struct bus_peer *peer;
    struct bus_link *link; /* NULL: none */
    uint32_t way;          /* BUS_WAY_NONE: one that is not allowed any more */
    struct bus_proof_subject subject;
    struct resolved_address address;
    bool is_guess; /* not by its agreed address: it was last seen there, or that is its hint */
    bool said_hello;
    uint8_t takeover_proof[BUS_PROOF_BYTES]; /* zeros: none has come */
};

/* How it ended, or did not come about. */
struct bus_dial_end {
    enum bus_way_fault fault;
    bool is_refusal;   /* by either side: it is tried again less often */
    bool is_copy;      /* the member is there, and takes this node for a copy or a former member */
    const char *event; /* NULL: nothing to complain of */
    const char *reason;
};

/* A member's address in member-addresses, and the connection that tries it. */
struct bus_hint {
    struct replica_member address; /* that was tried last */
    bool is_needed;                /* the member was not found at its agreed address */
    bool is_in_use; /* the connection in use leads there, and the agreed address is as it was */
    uint32_t tries; /* the addresses of a name take turns */
    struct resolver_lookup *lookup;
    struct bus_dial dial;
    char complaint[BUS_REASON_BYTES_MAX + 32]; /* the last one that was logged */
};

/* One other member. */
struct bus_peer {
    struct bus *bus;
    struct bus_peer *next;
    struct replica_member member;
    bool wanted; /* while the replica's peers are gone through */
    /* its address */
    struct resolved known; /* the last good ones; count 0: none yet */
    uint32_t next_address;
    bool look_up_again; /* a connection to a known address failed since the last lookup */
    struct resolver_lookup *lookup;
    /* Where it last answered, and where it last came from. "": nowhere, or its host is no name. */
    char last_seen[SOCKET_IP_BYTES_MAX], origin[SOCKET_IP_BYTES_MAX];
    bool guessed_origin; /* the two take turns */
    struct bus_hint hint;
    /* our connection to it */
    struct event retry;
    bool retry_waits;
    uint32_t backoff_ms;
    struct bus_dial dialled;
    bool ready;                /* the handshake on `dialled` is over */
    struct bus_hello hello;    /* its answer on `dialled`, while ready */
    uint64_t dropped_messages; /* since the last one that was queued */
    struct bus_dial renewal;   /* takes the place of `dialled` when its handshake is over ... */
    struct bus_dial parting;   /* ... and this was it before: the last bytes arrive */
    uint32_t better_way;       /* that the member may know by now; BUS_WAY_NONE: nothing says so */
    /* its connection to us, after the handshake */
    struct bus_link *accepted;
    struct bus_link *accepted_before; /* is read to its end first, while the member renews its connection */
    uint64_t accepted_process;        /* ... as its hello said */
    uint64_t accepted_ms;             /* when the handshake ended */
    uint32_t accepted_way;            /* BUS_WAY_NONE: one that is not allowed any more */
    /* The last ones that were logged; none after success. Both directions may have one, in turns. */
    char complaints[BUS_COMPLAINTS_MAX][BUS_REASON_BYTES_MAX + 64];
    uint32_t next_complaint;
    const char *problem; /* the reason of the last complaint, in there; NULL: none since the last success */
    bool is_refused;     /* ... something had answered, and the handshake has failed */
};

/* An accepted connection before its handshake is over; owner of its link. */
struct bus_guest {
    struct bus *bus;
    struct bus_guest *next; /* the oldest first */
    struct bus_link *link;
    char address[STRANGER_ADDRESS_BYTES_MAX + 1]; /* where it came from */
    bool said_hello;                              /* waits for PROOF */
    bool renews;                                  /* the connection of a member, which has ended already */
    bool brings_snapshot;                         /* the handshake is over: waits for SNAPSHOT_BEGIN */
    struct bus_hello hello;
    struct bus_secret secret; /* that it has to prove, since its hello */
    struct bus_proof_subject subject;
};

/* A try of this node to be added to a cluster. */
struct bus_join {
    struct bus *bus;
    bool under_way;
    struct replica_member target;
    struct resolver_lookup *lookup;
    struct resolved known;
    struct bus_link *link;
    uint32_t way;
    struct bus_proof_subject subject;
    bool was_greeted;       /* its HELLO was heard */
    uint32_t tries;         /* that failed: the next one takes another address of a name */
    uint64_t complained_ms; /* when a lack of TLS was logged last */
};

struct bus {
    struct loop *loop;
    struct resolver *resolver;
    struct bus_options options;
    struct bus_hints hints;
    struct bus_ways ways;
    struct bus_ways next_ways; /* from the end of the turn on, if they have changed */
    bool ways_changed;
    struct event outdated; /* connections that are not allowed any more end */
    uint32_t user_timeout_ms;
    struct bus_peer *peers; /* those of the replica, as of `generation` */
    uint64_t generation;    /* replica_peers_generation() */
    struct bus_join join;
    struct listener listener;
    /* A snapshot that has begun to come: handed over at the end of the turn. */
    struct bus_link *arriving; /* NULL: none */
    struct raft_entry_id arriving_upto;
    uint64_t arriving_generation;
    struct bus_guest *guests;
    uint32_t guests_count;
    uint32_t handshakes;        /* steps of TLS in this turn */
    struct bus_link *leaving;   /* closed, or sending their last words: freed at the end of a turn */
    struct strangers strangers; /* that were complained of lately */
};

struct bus_peer *bus_find_peer(const struct bus *bus, uint64_t node_id);
/* A message of Raft from this member to this node. */
bool bus_is_raft_from(const struct bus_peer *peer, const struct bus_message *message);
/* Connects with peers that are new to the bus; those that are none any more stay until the end of the turn.
 * */
void bus_add_peers(struct bus *bus);
/* The link belongs to the bus from now on, which frees it when it is closed. */
void bus_let_go(struct bus *bus, struct bus_link *link);
/* Sends REFUSED and closes. */
void bus_refuse(struct bus *bus, struct bus_link *link, const struct bus_message *refused);
/* Judges a hello of either side, on a connection that proves `secret`. */
bool bus_check_hello(const struct bus *bus, const struct bus_secret *secret, const struct bus_hello *hello,
                     struct bus_message *refused);
const char *bus_refusal_name(enum bus_refusal code);

/* Logs trouble with a member once, until it changes or is over. */
void bus_peer_complain(struct bus_peer *peer, const char *event, const char *reason);
void bus_peer_start(struct bus_peer *peer);
/* It is reached elsewhere from now on. */
void bus_peer_move(struct bus_peer *peer, const struct replica_member *member);
/* The member has just connected. It is dialled at once, unless we are connected to that process. */
void bus_peer_hurry(struct bus_peer *peer);
/* It has come by this connection, and its name may still lead elsewhere. */
void bus_peer_dial_origin(struct bus_peer *peer, const struct bus_link *link);
void bus_peer_stop(struct bus_peer *peer);
/* Stops, once what is queued for it has been sent. */
void bus_peer_part(struct bus_peer *peer);
/* It has connected by this way, so it knows it. */
void bus_peer_see_way(struct bus_peer *peer, uint32_t way);
/* The bus allows other ways than `before`. Connections that stand are renewed, where that is of use. */
void bus_peer_follow_ways(struct bus_peer *peer, const struct bus_ways *before);
/* Those that could not be renewed, and are not allowed any more, end. */
void bus_peer_drop_outdated(struct bus_peer *peer);
/* From bus_dial.c: the handshake is over; there is no connection (any more). */
void bus_peer_on_greeted(struct bus_dial *dial, const struct bus_hello *hello);
void bus_peer_on_end(struct bus_dial *dial, const struct bus_dial_end *end);

void bus_last_seen_load(struct bus_peer *peer);
/* The member has proved who it is, on a connection that we dialled, or on one of its own. */
void bus_last_seen_note(struct bus_peer *peer, const struct bus_link *link);
void bus_last_seen_note_origin(struct bus_peer *peer, const struct bus_link *link);
/* Where to dial next, besides its name. False: nowhere. */
bool bus_last_seen_guess(struct bus_peer *peer, struct resolved_address *address);

/* Does nothing unless the member has a hint, and that is needed. */
void bus_hint_dial(struct bus_peer *peer);
void bus_hint_stop(struct bus_peer *peer);
/* True: the member that refuses takes this node for a copy, or for a former member. */
bool bus_hint_is_told_of_copy(const struct bus_refused *refused);
/* True: another cluster may just have the old address of this member, which has moved. */
bool bus_hint_explains(const struct bus_peer *peer, const struct bus_refused *refused);
void bus_hint_on_end(struct bus_peer *peer, const struct bus_dial_end *end);
/* After each handshake that we have dialled, wherever. */
void bus_hint_on_greeted(struct bus_peer *peer, bool is_by_hint);

/* The address of the peer is known, or this is a guess. May call bus_peer_on_end() at once. */
void bus_dial_begin(struct bus_dial *dial, uint32_t way);
void bus_dial_stop(struct bus_dial *dial);

/* Begins a try if the replica wants one. */
void bus_join_continue(struct bus_join *join);
void bus_join_stop(struct bus_join *join);
void bus_join_follow_ways(struct bus_join *join, const struct bus_ways *before);

void bus_guest_open(struct bus *bus, int file);
void bus_guest_stop_all(struct bus *bus);
/* The member has ended its connection. True: it is about to have a new one. */
bool bus_guest_renews(const struct bus_peer *peer);

/* The connection that a member has dialled. */
/* True if that is a renewal of the one that stands: the same process is at the other end. */
bool bus_member_renews(const struct bus_peer *peer, const struct bus_hello *hello);
/* The handshake on `link` is over. If the member has a connection already, `link` renews it.
 * `is_in_use`: the member has seen our answer, and so already sends on `link`. */
void bus_member_take(struct bus_peer *peer, struct bus_link *link, const struct bus_hello *hello,
                     bool is_in_use);
void bus_member_drop(struct bus_peer *peer, const char *event, const char *reason);
/* If it is not allowed any more. */
void bus_member_drop_outdated(struct bus_peer *peer);
void bus_member_stop(struct bus_peer *peer);

#endif
