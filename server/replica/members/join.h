/* join.h: how a node with an empty directory joins a cluster. See join.c. */
#ifndef REPLICA_JOIN_H
#define REPLICA_JOIN_H

#include "bus_message.h"
#include "members.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* The state of a node that wants to join. */
struct join {
    struct replica_member addresses[RAFT_NODES_MAX];
    uint32_t next_address;         /* modulo their number */
    struct replica_member sent_to; /* the next one to ask, named by another member; port 0: none */
    struct replica_member caller;  /* the last member that has looked for this node; port 0: none */
    bool asks_caller;              /* in turn with the addresses */
    char wait_reason[BUS_REASON_BYTES_MAX + 1]; /* in the last answer */
    uint32_t redirects;                         /* in a row */
    uint32_t without_cluster;                   /* so many in a row said that they have no cluster yet */
    bool again;       /* members do not know this node: the entry that added it was undone */
    uint64_t next_ms; /* no attempt before this */
    char said[RAFT_NODES_MAX + 1][BUS_REASON_BYTES_MAX + 64]; /* last, of each address and of callers */
};

void join_note_hello(struct replica *replica, const struct bus_hello *hello);
void join_start(struct replica *replica);
bool join_is_wanted(const struct replica *replica);
uint64_t join_deadline_ms(const struct replica *replica);
/* An initial member is refused, because its cluster exists already. True: it stops, to ask there. */
bool join_instead_of_forming(struct replica *replica, enum bus_refusal code, const char *reason);
/* A member says that it does not know this node, or not with its disk. */
void join_on_unknown(struct replica *replica);

/* The log still begins with its first entry, but a new member must not apply it from there. Its empty map
 * would take its seed from the cluster's id, which force-new-cluster has changed, and SPOP would take other
 * members. So that entry is dropped before anybody joins, and new members get a snapshot. */
bool join_needs_shorter_log(const struct replica *replica);

#endif
