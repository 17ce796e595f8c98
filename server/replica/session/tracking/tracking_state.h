/* tracking_state.h: what the files of this folder share. A client's options are in its client_info. */
#ifndef TRACKING_STATE_H
#define TRACKING_STATE_H

#include "client.h"
#include "replica_state.h"
#include "tracking_table.h"

struct client_tracking {
    /* From when it first tracks, or is named by REDIRECT, until it is closed. Else `client` is NULL. */
    struct replica_client *client;
    struct hash_link by_id;
    uint32_t access_version; /* all that it caches was read with these permissions or later ones */
    uint64_t replies_end;    /* invalidations wait for the replies to all requests before this one */
    struct byte_buffer held; /* those that wait */
    /* While there are some: */
    uint64_t held_fresh_ms; /* tracking_fresh_ms() when the first one came */
    bool has_lost_some;     /* there was no room for them: it is to be cut off */
    LIST_ENTRY(client_tracking) of_holding;
};

struct tracking {
    const struct replica_client *writer; /* of the change that is being told; NULL: none, or not here */
    uint64_t clients_count;              /* that have tracking on */
    struct hash_chains clients;
    LIST_HEAD(, client_tracking) holding;
    uint64_t held_bytes;            /* of these clients */
    struct tracking_table keys;     /* who has read them. Some of these clients may be gone */
    struct tracking_table prefixes; /* who listens to them, with BCAST */
    struct tracking_table changed;  /* keys that are still to be broadcast, and who has changed them */
    uint64_t reads_count;           /* of keys, in this turn */
    bool is_active;                 /* somebody tracks, or has left work behind */
    uint64_t begun_ms;              /* no cache is older */
    uint64_t asked_ms;              /* for a read index */
    uint64_t invalidations_total, evicted_total, dropped_total;
};

/* This node has applied every change of a cached key that was acknowledged before then. */
static inline uint64_t tracking_fresh_ms(const struct replica *replica)
{
    const uint64_t known_ms = replica->sessions->freshness.known_ms;
    const uint64_t begun_ms = replica->sessions->tracking->begun_ms;
    return known_ms > begun_ms ? known_ms : begun_ms;
}

#endif
