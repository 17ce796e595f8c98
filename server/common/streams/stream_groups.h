/* stream_groups.h: the consumer groups of a stream, with their consumers and pending entries.
 *
 * The structs are copies: the caller changes one, and puts it. A position is one within the range that is
 * declared beside its function. Groups and consumers are sorted by name.
 */
#ifndef STREAM_GROUPS_H
#define STREAM_GROUPS_H

#include "stream.h"

/* ---- groups ---- */

#define STREAM_READ_COUNT_UNKNOWN UINT64_MAX

struct stream_group {
    struct argument name;
    uint64_t number;          /* 0: it is new, and gets one when it is put */
    struct stream_id last_id; /* that was delivered */
    uint64_t read_count;      /* Redis' entries-read */
    bool has_returned;        /* false: no pending entry is STREAM_RETURNED */
};

/* False: *group is a new one of this name. */
bool stream_find_group(struct stream *stream, struct argument name, struct stream_group *group);
void stream_put_group(struct stream *stream, struct stream_group *group);
struct stream_range stream_groups(struct stream *stream);
/* Takes the first one off the range. False: there is none. */
bool stream_next_group(struct stream *stream, struct stream_range *left, struct stream_group *group);
/* How many entries it has still to deliver. */
uint64_t stream_group_lag(struct stream *stream, const struct stream_group *group);
/* It delivers its next entry. `is_first`: that is the stream's oldest one. */
void stream_group_advance(const struct stream *stream, struct stream_group *group, struct stream_id id,
                          bool is_first);

/* To remove a group, the caller first removes each of its parts from the collection. */
enum { STREAM_GROUP_PARTS = 5 };
struct stream_range stream_group_part(struct stream *stream, const struct stream_group *group, unsigned part);
void stream_remove_group(struct stream *stream, const struct stream_group *group);

/* ---- consumers ---- */

struct stream_consumer {
    struct argument name;
    uint64_t number;             /* 0: it is new, and gets one when it is put */
    uint64_t seen_ms, active_ms; /* when it last asked; when it last got an entry, or 0 */
};

/* False: *consumer is a new one of this name. */
bool stream_find_consumer(struct stream *stream, const struct stream_group *group, struct argument name,
                          struct stream_consumer *consumer);
void stream_put_consumer(struct stream *stream, const struct stream_group *group,
                         struct stream_consumer *consumer);
/* It has no pending entries. */
void stream_remove_consumer(struct stream *stream, const struct stream_group *group,
                            const struct stream_consumer *consumer);
struct stream_range stream_consumers(struct stream *stream, const struct stream_group *group);
bool stream_next_consumer(struct stream *stream, struct stream_range *left, struct stream_consumer *consumer);

/* ---- pending entries ---- */

/* Owners that are no consumers. Anybody can claim their entries at once. */
enum {
    STREAM_RELEASED, /* by XNACK */
    STREAM_RETURNED, /* it was taken for a blocked client that never got it. It is delivered as a new one */
};
#define STREAM_ANY_OWNER UINT64_MAX

struct stream_pending {
    struct stream_id id; /* the entry itself may be gone */
    uint64_t owner;      /* the number of a consumer, or one of the two above */
    uint64_t delivered_ms, deliveries_count;
};

static inline bool stream_pending_has_consumer(const struct stream_pending *pending)
{
    return pending->owner > STREAM_RETURNED;
}

/* INT64_MAX: it has no consumer. */
uint64_t stream_pending_idle_ms(const struct stream_pending *pending, uint64_t now_ms);
/* Empty if it has none. */
struct argument stream_pending_consumer(struct stream *stream, const struct stream_group *group,
                                        const struct stream_pending *pending);

/* False: *pending has only its ID. */
bool stream_find_pending(struct stream *stream, const struct stream_group *group, struct stream_id id,
                         struct stream_pending *pending);
/* Adds or replaces it. */
void stream_put_pending(struct stream *stream, const struct stream_group *group,
                        const struct stream_pending *pending);
/* Sets the flags of those among some ascending IDs that are pending. */
void stream_mark_pending(struct stream *stream, const struct stream_group *group, const struct stream_id *ids,
                         size_t count, bool *are_pending);
/* True: it was there. */
bool stream_remove_pending(struct stream *stream, const struct stream_group *group, struct stream_id id);
/* Removes all of this owner, who has more than fit into one node. It passes all of the group, and
 * keeps an ID of each that goes. */
void stream_sift_pendings(struct stream *stream, const struct stream_group *group, uint64_t owner,
                          struct stream_pause pause);

/* Those of an owner, or of STREAM_ANY_OWNER, sorted by ID. */
struct stream_range stream_pendings(struct stream *stream, const struct stream_group *group, uint64_t owner);
struct stream_range stream_pendings_between(struct stream *stream, const struct stream_group *group,
                                            uint64_t owner, struct stream_id from, struct stream_id to);
bool stream_pending_at(struct stream *stream, uint64_t owner, uint64_t position,
                       struct stream_pending *pending);
/* The first one from this ID on. */
bool stream_next_pending(struct stream *stream, const struct stream_group *group, uint64_t owner,
                         struct stream_id from, struct stream_pending *pending);

/* Those that are idle for at least so long, the longest first. Those without a consumer stand as they were
 * put. */
struct stream_range stream_idle_pendings(struct stream *stream, const struct stream_group *group,
                                         uint64_t idle_ms, uint64_t now_ms);
bool stream_idle_pending_at(struct stream *stream, uint64_t position, struct stream_pending *pending);
/* Takes one out of that range until it is put again: its entry is gone, so no search need pass it twice. */
void stream_set_pending_aside(struct stream *stream, const struct stream_group *group, struct stream_id id);
uint64_t stream_count_aside(struct stream *stream, const struct stream_group *group);
/* The place of a pending entry in the order by time, from 1 on. */
uint64_t stream_idle_rank(struct stream *stream, const struct stream_group *group, struct stream_id id);

#endif
