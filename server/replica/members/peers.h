/* peers.h: the nodes that this one talks to, and what it knows of them. See peers.c. */
#ifndef REPLICA_PEERS_H
#define REPLICA_PEERS_H

#include "bus_message.h"
#include "members.h"
#include "node_view.h"
#include "replica.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum {
    PEERS_MAX = REPLICA_PEERS_MAX + 1,
    PEER_LEAVING_TIMEOUTS = 4, /* in election timeouts: how long a removed member is still talked to */
    PEER_NEWER_MS = 10000,     /* how long a newer node is kept without a connection */
    /* A member has failed when it was silent for this long and an election timeout. Members send each other
     * something every second (report.c), and most restarts take less. */
    PEER_SILENCE_MS = 4000,
};

enum peer_standing {
    PEER_MEMBER,  /* of the membership in effect; before the cluster is formed, of the configured one */
    PEER_LEAVING, /* was a member until lately */
    PEER_NEWER,   /* knows a newer membership than we do */
};

/* How it is, as it said last. See vitals.c. */
struct peer_vitals {
    struct node_view_vitals said; /* all zero: nothing yet */
    struct bus_maxmemory maxmemory;
    uint64_t room_bytes; /* see disk_steps.h; 0: not known */
    uint64_t standby_lag_ms;
    bool has_stale_reads;
    uint64_t heard_ms;
    int64_t clock_ahead_ms;             /* as that of the peer, but only for people */
    uint64_t sent_us, heard_us;         /* by its clock, and by ours */
    uint64_t sent_here_ms;              /* by our clock, it was sent no sooner; 0: not known */
    uint64_t second_here, second_there; /* the same second, by our count and by its own */
};

/* Whether it should lead. See priorities.c. */
struct peer_priority {
    struct bus_priority said; /* all zero: nothing yet */
    uint64_t heard_ms;
    uint64_t unfit_ms;   /* when it was last not fit to lead */
    uint64_t setback_ms; /* of the last one that counted */
    uint32_t setbacks;
    uint32_t breaks; /* those of the peer at the last look */
};

struct peer {
    struct replica_member member;
    enum peer_standing standing;
    uint64_t until_ms; /* PEER_LEAVING, PEER_NEWER: we talk to it until then */
    bool is_self;
    bool hello_known;
    bool dialled;           /* our connection to it is open */
    bool accepted;          /* its connection to us is open */
    uint32_t breaks;        /* how often either has broken, or could not be made */
    struct bus_hello hello; /* the last accepted one */
    /* Another process with the same disk came while this one was connected; 0: none. */
    uint64_t rival_process_id, rival_since_ms;
    /* When it was said to be a new cluster (0: never), and when that counts: see old_cluster.h. */
    uint64_t forced_news_ms, fence_ms;
    bool has_forgotten; /* it was refused because its disk has lost something that it had confirmed */
    uint64_t heard_ms;  /* when its last message came, or when it became a peer */
    uint64_t part_ms;   /* when a part of a long one came last */
    bool clock_known;
    int64_t clock_ahead_ms;      /* its wall clock less our monotonic clock */
    bool refused_us, removed_us; /* it refused us as a removed member (removed_us), or for another reason */
    bool formation_accepted;     /* during formation: it has stored the present proposal */
    struct bus_report report;    /* the last one it sent; all zero: none yet */
    struct bus_state state;      /* the last one it sent; all zero: none yet */
    struct peer_vitals vitals;
    struct peer_priority priority;
    bool is_told_as_sentinel;         /* see sentinel_events.c */
    uint64_t process_told_as_replica; /* the same; 0: none */
    bool loss_told;                   /* see member_story.c */
    bool differs;                     /* for the leader: its digest was wrong */
    uint64_t rival_id;                /* ... or differs from that of this node, the only other voter */
};

struct peers {
    struct peer list[PEERS_MAX]; /* sorted by id; this node is in it */
    uint32_t count;
    uint64_t generation;                                      /* grows whenever a peer comes, goes or moves */
    struct bus_listener_address listeners[BUS_LISTENERS_MAX]; /* of this node, for clients */
};

struct peer *peers_find(const struct replica *replica, uint64_t node_id);
/* These are the members from now on. */
void peers_set_members(struct replica *replica, const struct members *members);
/* Adds a node that knows a newer membership. False: there is no room. */
bool peers_add_newer(struct replica *replica, const struct bus_hello *hello);
/* The peer's hello was accepted. */
void peers_note_hello(struct replica *replica, struct peer *peer, const struct bus_hello *hello);
/* Drops peers whose time is over. `membership_index`: see membership_index(). `is_settled`: see
 * membership_is_settled(). */
void peers_tick(struct replica *replica, uint64_t membership_index, bool is_settled);
/* The address of its bus. False: unknown. */
bool peers_address(const struct peer *peer, struct replica_member *address);
/* True: this member is connected and announces this address, and whoever else has it in the address book is
 * connected and announces another one. So it is when machines have swapped their addresses.
 * `configured` has the address that this node announces. */
bool peers_is_alone_at(const struct replica *replica, const struct replica_member *member,
                       const struct members *configured);
/* 40 hex digits, the same on every node: the ids of cluster and node. */
void peers_write_hex_id(const struct replica *replica, uint64_t node_id, char hex_id[41]);
bool peers_address_has_tls(const struct bus_listener_address *address);
/* The peer's address for clients of this listener; NULL: unknown. */
const struct bus_listener_address *peers_client_address(const struct replica *replica, uint64_t node_id,
                                                        uint32_t listener);
/* Something has arrived from the peer. */
void peers_note_heard(struct replica *replica, uint64_t node_id);
/* True: clients are told that it has failed. Nothing else depends on it. */
bool peers_has_failed(const struct replica *replica, const struct peer *peer);
/* A message has arrived. `wall_clock_ms`: the sender's clock; 0: it did not say. */
void peers_note_message(struct replica *replica, uint64_t node_id, uint64_t wall_clock_ms);

/* Of this node among the members, from 0. */
uint32_t peers_own_place(const struct replica *replica);

#endif
