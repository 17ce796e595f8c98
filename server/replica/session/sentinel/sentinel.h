/* sentinel.h: which node Sentinel's clients are told to use, and by which address. See sentinel.c. */
#ifndef SENTINEL_H
#define SENTINEL_H

#include "sentinel_view.h"

#include <stdbool.h>
#include <stdint.h>

struct client_info;
struct peer;
struct replica;

/* What Sentinel's clients were told: see sentinel_events.c. */
struct sentinel {
    uint64_t master_id;    /* 0: there was none yet */
    uint64_t leader_id;    /* who led then; 0: nobody */
    bool has_named_itself; /* to somebody who asked since then, while it knew no leader */
    uint64_t look_ms;      /* when the other members are looked at next */
    uint64_t stood_in_ms;  /* when it last named itself although it did not lead; 0: never */
};

struct client_sentinel {
    bool wants_none; /* see sentinel_access.c */
};

/* From when on this node sends its plain clients away (plain_clients.c); UINT64_MAX: it knows a leader. */
uint64_t sentinel_gives_up_ms(const struct replica *replica);
/* The member that is named as the master now. */
const struct peer *sentinel_master(const struct replica *replica);
/* A member with a plain listener. */
bool sentinel_can_name(const struct replica *replica, const struct peer *peer);
/* Whether readers may be sent to this member, if it has a replica port. */
bool sentinel_serves_readers(const struct replica *replica, const struct peer *peer);

enum sentinel_role { SENTINEL_FOR_DATA, SENTINEL_FOR_READERS, SENTINEL_FOR_QUESTIONS, SENTINEL_FOR_ROLES };
/* False: the member has no such listener for this client, who is a plain one. Its role port serves for data
 * and for readers, if it has one. */
bool sentinel_describe(const struct replica *replica, const struct client_info *client,
                       const struct peer *peer, enum sentinel_role role, struct sentinel_view_node *node);
bool sentinel_has_role_port(const struct replica *replica, const struct client_info *client,
                            const struct peer *peer);
void sentinel_describe_master(const struct replica *replica, const struct client_info *client,
                              struct sentinel_view_node *node);
/* For a client that asks SENTINEL. */
void sentinel_answer(struct replica *replica, const struct client_info *client, struct sentinel_view *view);
/* For INFO and ROLE. */
void sentinel_fill_view(const struct replica *replica, const struct client_info *client,
                        struct sentinel_view *view);

/* The member's standalone port that this client can reach. NULL: it has none. */
const struct bus_plain_address *sentinel_standalone_address(const struct replica *replica,
                                                            const struct client_info *client,
                                                            const struct peer *peer);

#endif
