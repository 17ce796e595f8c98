/* channels.h: publish and subscribe, for the whole cluster. The promises are in docs/pubsub.md. */
#ifndef CHANNELS_H
#define CHANNELS_H

#include "channel_table.h"
#include "delivery.h"
#include "kept_messages.h"
#include "relay.h"
#include "replica_state.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    /* At one node: */
    CHANNELS_SUBSCRIPTIONS_MAX = 1000 * 1000,
    CHANNELS_PATTERNS_MAX = 100 * 1000,
    CHANNELS_NAME_BYTES_MAX = 128 * 1024 * 1024,
    /* Of a subscriber that is apart, who may have given no password: */
    CHANNELS_APART_SUBSCRIPTIONS_MAX = 64,
    CHANNELS_APART_NAME_BYTES_MAX = 256,
    /* Of publishing in a turn, and as much of handing out; in steps of glob.h: about 4 ms. */
    CHANNELS_WORK_PER_TURN = 2 * 1000 * 1000,
};

struct channels {
    struct channel_table table;
    /* Of subscribers who hear nothing that is published: Sentinel's clients. No other member knows of
     * them. */
    struct channel_table apart;
    struct delivery delivery;
    struct relay relay;
    struct kept_messages kept;
    bool keeps; /* the messages of the entry that is being applied: the cluster has gateways */
    struct message_place next_place; /* in that entry, or behind the last one */
    uint64_t looked_ms;              /* see logged_way.c */
    uint64_t work;                   /* of publishing in this turn */
    bool is_behind;                  /* the last turn could not hand out all messages */
    /* The runtime had no time to write to all subscribers that would take something: as it said last, and as
     * the last turn knew. A round ends with each turn in which that is not so. */
    bool writes_lag, have_lagged;
    uint64_t round;
    uint64_t published_total;
    uint64_t since_index;  /* the highest of any subscription so far */
    uint64_t entry_due_ms; /* when this node stops waiting for an entry; 0: it does not wait */
};

struct channels_sent {
    uint64_t receivers;
    uint64_t gate; /* the publisher's reply waits until relay.confirmed has come to this */
};

/* What one publisher has published in a round. */
struct channels_share {
    uint64_t round, bytes;
};

void channels_start(struct replica *replica);
/* No subscriber is left. */
void channels_destroy(struct replica *replica);

/* ---- subscribers ---- */

static inline struct channel_table *channels_table_of(const struct replica *replica,
                                                      const struct subscriber *subscriber)
{
    return subscriber->is_apart ? &replica->channels->apart : &replica->channels->table;
}

/* The error if this node has no room for subscriptions to these names; else NULL. */
const char *channels_refuse(const struct replica *replica, const struct subscriber *subscriber,
                            enum channel_kind kind, const struct argument *names, uint32_t count);
/* Nothing happens if it has that subscription. All members know of a change when relay.confirmed has come to
 * what relay.changes is after it. `resumed_ms`: since when it may have had it at another node;
 * UINT64_MAX: it is new. */
void channels_subscribe(struct replica *replica, struct subscriber *subscriber, enum channel_kind kind,
                        struct argument name, uint64_t resumed_ms);
/* If its subscriber has `ended`, a pointer to the channel is appended there. The channel's messages then go
 * through the log until channels_forget_ended(). */
void channels_unsubscribe(struct replica *replica, struct subscription *subscription);
void channels_forget_ended(struct replica *replica, struct channel *channel, uint32_t gateway_id);
void channels_unsubscribe_all(struct replica *replica, struct subscriber *subscriber);

/* ---- messages ---- */

/* To all subscribers in the cluster. Copies, and may be called anywhere: the message is handed out later in
 * the turn, behind the replies that are written by then. */
struct channels_sent channels_publish(struct replica *replica, struct channels_share *share,
                                      const struct published *message);
/* At the publisher's node, for a message that all nodes take from the entry that is being applied. */
struct channels_sent channels_announce_entry(struct replica *replica, const struct published *message);
/* This node has applied a change of users. Members hand out no further message before they have, too. Returns
 * the gate of whoever has made it. */
uint64_t channels_announce_users(struct replica *replica);
/* Its receivers; nothing is sent. */
uint64_t channels_count_audience(struct replica *replica, const struct published *message);
bool channels_may_reach_gateway(struct replica *replica, const struct published *message);
/* Appends a pointer to its channel and to each pattern that matches, if they have subscribers. False: some of
 * these are at other nodes or have just ended, or there is no time to find out. */
bool channels_find_targets_here(struct replica *replica, const struct published *message,
                                struct byte_buffer *targets);
/* It has gone to those. */
void channels_note_shortcut(struct replica *replica, const struct published *message);
/* In the whole cluster. */
uint64_t channels_count_subscribers(const struct replica *replica, const struct channel *channel);
/* Before the messages of an entry. */
void channels_begin_entry(struct replica *replica, uint64_t index);
/* A message of that entry gets its place. `is_new`: it is for the subscribers of this node, too. */
void channels_tell_here(struct replica *replica, const struct published *message, struct flight_id flight,
                        bool is_new);
/* All messages of the log before this place are handed out. */
struct message_place channels_handed_place(const struct replica *replica);
/* Hands out the kept messages again, from this place on. */
void channels_repeat_kept(struct replica *replica, struct message_place from);
/* Releases the held messages whose entries are applied. */
void channels_follow_log(struct replica *replica);
/* True: this publisher should wait for the next round. */
bool channels_share_is_used(const struct replica *replica, const struct channels_share *share);
/* False: all publishers should wait for a later turn. */
bool channels_have_room(const struct replica *replica);
/* False: there is none, or no more time in this turn. See delivery_next(). `is_urgent`: it takes the time
 * from the entry that is being applied. */
bool channels_next_handout(struct replica *replica, bool is_urgent, struct handout *handout);

static inline bool channels_have_subscribers_here(const struct replica *replica)
{
    return replica->channels->table.subscriptions.count > 0;
}

/* ---- the turn ---- */

/* After the last handout. */
void channels_end_turn(struct replica *replica);
uint64_t channels_deadline_ms(const struct replica *replica);
/* The next turn should come at once. */
bool channels_are_busy(const struct replica *replica);

#endif
