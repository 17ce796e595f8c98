/* caches.h: what every node does for the databases that are caches. See caches.c. */
#ifndef CACHES_H
#define CACHES_H

#include "cluster_settings.h"
#include "key_uses.h"

struct replica;

struct caches {
    struct key_uses uses;
    uint64_t uncounted_index;       /* changes up to this entry count only when a checkpoint has them */
    uint64_t news_ms;               /* when the next news may leave */
    uint64_t well_ms, well_index;   /* when eviction last had nothing to do, or took keys */
    bool holds_writes;              /* those that may add to the data wait for room in the log */
    uint64_t floor_bytes;           /* 0: not known */
    uint64_t look_ms, looked_bytes; /* they wait on if the data shrinks by then; its size at the last look */
    bool is_stalled;                /* it has not: they are refused */
    bool has_evicted;               /* the leader, since the data has exceeded the limit */
    /* Of the leader: see eviction.c. */
    uint64_t cursors[CACHE_DATABASES_MAX];
    uint32_t *marks;
    uint32_t choice;         /* the number of the last one */
    uint32_t evicted_shares; /* of each sample, while much has to go */
    uint64_t search_ms;      /* it looks for no keys before this */
};

/* Takes over the time and the settings. Called before commands run. */
void caches_follow(struct replica *replica);
void caches_tick(struct replica *replica); /* sends the news */
uint64_t caches_deadline_ms(const struct replica *replica);
void caches_destroy(struct replica *replica);

/* How many keys of this database the policy may take, at most. */
uint64_t caches_keys(const struct replica *replica, unsigned database);
uint64_t caches_all_keys(const struct replica *replica);
/* By how many bytes the data exceeds maxmemory; 0 also while that is not known exactly. */
uint64_t caches_excess_bytes(const struct replica *replica);
/* Above maxmemory, keys are evicted. So no write is refused for it. */
bool caches_make_room(const struct replica *replica);
/* Writes that may add to the data wait for an eviction. Without a leader they time out instead. */
bool caches_hold_writes(const struct replica *replica);
/* The log has brought an eviction. */
void caches_note_eviction(struct replica *replica);

#endif
