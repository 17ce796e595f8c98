/* relay.h: what members tell each other about channels: who listens, and messages. See relay.c. */
#ifndef RELAY_H
#define RELAY_H

#include "channel_table.h"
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
    bool is_awaited;     /* no subscription is confirmed without it */
    uint64_t asked_ms;   /* since when it owes an answer, and says nothing */
    uint64_t due_ms;     /* when it is given up, if it owes an answer and says nothing */
    bool is_overdue;     /* that time has come once */
    uint64_t safe;       /* its subscribers have missed no message up to this change, or it was told so */
    bool keeps_order;    /* it knows BUS_PROTOCOL_VERSION_OF_ORDER */
    struct relay_session {
        bool is_open;
        bool is_told;  /* our interest is in the stream, and each change follows */
        bool has_told; /* some of its interest is in the table */
        bool is_known; /* ... all of it: it gets messages */
        bool knows_us; /* it has said that it has all of ours */
        struct relay_mark last, asked;
        uint64_t confirmed; /* the last change that it has acknowledged */
        uint64_t needed;    /* ... and the last one for which a client waits */
        uint64_t ready;     /* the change with which our READY left */
        uint64_t after;     /* the index of our last AFTER */
        uint64_t probe_ms;  /* when it is asked for an acknowledgement, so that `safe` rises; 0: never */
        struct relay_stream stream;
    } now;
};

struct relay {
    struct channel_table *table;
    struct delivery *delivery;
    struct relay_link links[PEERS_MAX];
    uint32_t links_end;        /* no place from here on was ever used */
    uint64_t peers_generation; /* that the links are for, plus 1 */
    struct recent_channels recent;
    uint64_t changes;       /* since the start: of this node's subscriptions, and each of its messages */
    uint64_t published;     /* the last of them that was a message for the bus; 0: none was */
    uint64_t message_index; /* the last entry with a message or new users that this node has applied */
    bool has_users;     /* they were ever changed, so any entry that is missing here may take rights away */
    uint64_t old_index; /* the messages of entries up to this one are older than all subscriptions here */
    uint64_t confirmed; /* all members that are awaited know the changes up to this one */
    /* Any subscriber may have missed messages. Whoever dismisses them sets it back, before any further
     * message is handed out. */
    bool has_gap;
    uint64_t missed_of; /* the node that has told of a gap last */
};

void relay_deinit(struct relay *relay);
/* The number of the channel's subscribers here has changed. */
void relay_tell_interest(struct replica *replica, struct relay *relay, const struct channel *channel);
/* Also if it goes to nobody. These two return the change that has to be confirmed before the publisher gets
 * its answer; 0: none. */
uint64_t relay_publish(struct replica *replica, struct relay *relay, const struct published *message,
                       relay_members to);
/* A client of this node has a message in the entry `message_index`, or users have changed there. */
uint64_t relay_announce_entry(struct replica *replica, struct relay *relay);
/* False: publishers should wait. */
bool relay_has_room(const struct relay *relay);
bool relay_has_unsent(const struct relay *relay);

/* Takes notice of members and connections that have come or gone. */
void relay_follow_peers(struct replica *replica, struct relay *relay);
void relay_on_frame(struct replica *replica, struct relay *relay, uint64_t node_id,
                    const struct bus_channels *frame);
/* Sends, gives up who is silent, and raises relay->confirmed. `is_handed`: this node keeps up with the
 * messages that come. */
void relay_end_turn(struct replica *replica, struct relay *relay, bool is_handed);
uint64_t relay_deadline_ms(const struct relay *relay);

#endif
