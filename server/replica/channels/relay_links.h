/* relay_links.h: with which members the relay has sessions, and when it gives one up. */
#ifndef RELAY_LINKS_H
#define RELAY_LINKS_H

#include "channel_table.h"
#include "channels_codec.h"
#include "delivery.h"
#include "peers.h"
#include "recent_channels.h"
#include "relay_stream.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* Members, by their places in `links`. */
typedef uint64_t relay_members;
#define RELAY_ALL_MEMBERS UINT64_MAX
_Static_assert(PEERS_MAX <= 64, "a bit for each");

/* A change (see `changes` below), and where the stream ended then. */
struct relay_mark {
    uint64_t change, end;
};

/* With one other node. */
struct relay_link {
    uint64_t node_id;    /* 0: the place is free */
    uint64_t process_id; /* there */
    uint32_t breaks;     /* of struct peer, when it was looked at last */
    uint64_t session;    /* the newest that either side has begun */
    uint64_t abandoned;  /* one that has ended here while a message may be on its way; 0: none */
    bool is_awaited;     /* no subscription is confirmed without it */
    uint64_t asked_ms;   /* since when it owes an answer, and says nothing */
    uint64_t due_ms;     /* when it is given up, if it owes an answer and says nothing */
    bool is_overdue;     /* that time has come once */
    /* If it was asked only because it had fallen quiet: when the next record for it was written, or
     * UINT64_MAX before that. Otherwise 0. */
    uint64_t needed_ms;
    uint64_t safe;   /* its subscribers have missed no message up to this change, or it was told so */
    bool is_standby; /* no client waits for it, whatever `is_awaited` says */
    uint64_t shortcuts_end_ms; /* when it must have noticed that we lost it; 0: it has */
    struct relay_session {
        bool is_open;
        bool is_told;  /* our interest is in the stream, and each change follows */
        bool has_told; /* some of its interest is in the table */
        bool is_known; /* ... all of it: it gets messages */
        bool knows_us; /* it has said that it has all of ours */
        struct relay_mark last, asked;
        uint64_t confirmed; /* the last change that it has acknowledged */
        uint64_t needed;    /* ... and the last one for which a client waits */
        uint64_t message;   /* the last change that was a message for it */
        uint64_t ready;     /* the change with which our READY left */
        uint64_t after;     /* the index of our last AFTER */
        uint64_t users_end; /* where the stream ended after the last one that was of users */
        uint64_t probe_ms;  /* when it is asked for an acknowledgement, so that `safe` rises; 0: never */
        uint64_t quiet_ms;  /* the same, unless its next heartbeat comes before */
        struct relay_stream stream;
    } now;
};

/* See early_news.h. */
struct early_news {
    /* What this node has said: */
    struct raft_entry_id said;  /* the last entry; index 0: all are applied, or were taken back */
    uint64_t due_index, due_ms; /* when they are taken back, unless this entry is applied */
    uint64_t taken_back;        /* the last change that does not count any more */
    uint64_t of_entry;          /* the change that has told of the entry that is applied; 0: none has */
    /* What it has heard: */
    struct raft_entry_id heard; /* index 0: nothing is open */
    uint64_t sure_index;        /* of the last AFTER */
    uint64_t given_up_index;    /* subscribers that have come since may lack the messages up to here */
};

/* See users_lease.h. */
struct users_lease {
    uint64_t changed_ms;  /* when this node applied the last change */
    uint64_t followed_ms; /* it has been the leader since */
    uint64_t gate;        /* the relay's first change that waits; 0: none does */
    uint64_t end_ms;      /* ... at most until then */
};

struct relay {
    struct channel_table *table;
    struct delivery *delivery;
    struct relay_link links[PEERS_MAX];
    uint32_t links_end;        /* no place from here on was ever used */
    uint64_t peers_generation; /* that the links are for, plus 1 */
    struct recent_channels recent;
    struct early_news early;
    struct users_lease lease;
    uint64_t changes;       /* since the start: of this node's subscriptions, and each of its messages */
    uint64_t published;     /* the last of them that was a message for the bus; 0: none was */
    uint64_t message_index; /* the last entry with a message or new users that this node has applied */
    bool has_users; /* they were ever changed, so any entry that is missing here may take rights away */
    uint64_t users_index, awaited_users_index; /* of their last change: as applied here; as members tell */
    uint64_t old_index; /* the messages of entries up to this one are older than all subscriptions here */
    uint64_t confirmed; /* all members that are awaited know the changes up to this one */
    /* Any subscriber may have missed messages. Whoever dismisses them sets it back, before any further
     * message is handed out. */
    bool has_gap;
    uint64_t missed_of; /* the node that has told of a gap last */
    /* Until then a gateway may come back with subscriptions that are not in the table (logged_way.h). */
    uint64_t expects_gateways_until_ms;
    /* When this node last heard of a gateway while its log knew of none; else 0. */
    uint64_t gateway_heard_ms;
};

/* Names a session in a log entry. */
struct relay_session_id {
    uint64_t from_process, to_process, session;
};

void relay_deinit(struct relay *relay);
/* Takes notice of members and connections that have come or gone. */
void relay_follow_peers(struct replica *replica, struct relay *relay);
void relay_expect_gateways(const struct replica *replica, struct relay *relay);
/* Call it when a gateway connects here, or a member tells of a gateway's subscribers. */
void relay_note_gateway(const struct replica *replica, struct relay *relay);
/* The table has each subscription that this node has confirmed. True for one that is no other member. */
bool relay_knows(const struct replica *replica, const struct relay *relay, uint64_t node_id);
bool relay_knows_all(const struct replica *replica, const struct relay *relay);
/* Each member tells this node of a message in the log before it answers the publisher. */
bool relay_is_told_by_all(const struct replica *replica, const struct relay *relay);
/* Returns each abandoned session once, so that late_messages.c can put it into the log. */
bool relay_take_abandoned(const struct replica *replica, struct relay *relay, struct relay_session_id *id);
/* Ends the session that such an entry names. What still arrives on it is dropped. */
void relay_end_abandoned(const struct replica *replica, struct relay *relay, struct argument id_bytes);

/* ---- for relay.c ---- */

uint32_t relay_place_of(const struct relay *relay, const struct relay_link *link);
struct relay_link *relay_find_link(struct relay *relay, uint64_t node_id);
void relay_begin_session(const struct replica *replica, struct relay *relay, struct relay_link *link,
                         uint64_t number);
void relay_say(const struct replica *replica, struct relay_link *link, const struct channels_record *record);
/* Its acknowledgement of all that was said so far will confirm the latest change. */
void relay_mark(const struct relay *relay, struct relay_link *link);
void relay_mark_as_needed(const struct relay *relay, struct relay_link *link); /* ... and a client waits */
void relay_say_index(const struct replica *replica, struct relay_link *link, uint64_t index,
                     bool is_of_users);
/* What this node has applied stays ahead of what it publishes afterwards. */
void relay_say_after(const struct replica *replica, const struct relay *relay, struct relay_link *link);
bool relay_owes_answer(const struct relay_link *link);
void relay_renew_patience(const struct replica *replica, struct relay_link *link);
/* We have lost this member, but it may live and not know. Its gateways may still take shortcuts there, so
 * nothing is confirmed here. After a crash they leave it within milliseconds. */
bool relay_awaits_gateways(const struct replica *replica, const struct relay_link *link);
/* Gives the member up if its answer is overdue. */
void relay_look_at_time(struct replica *replica, struct relay *relay, struct relay_link *link);

#endif
