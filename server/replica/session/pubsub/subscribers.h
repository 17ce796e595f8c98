/* subscribers.h: clients that subscribe or publish: what they may send, when they wait, and how messages are
 * handed to them. See subscribers.c. */
#ifndef SUBSCRIBERS_H
#define SUBSCRIBERS_H

#include "client.h"

#include <stdbool.h>
#include <stdint.h>

struct subscribers {
    uint64_t count;
    bool anybody_waits;           /* for room, or until messages are handed out */
    uint64_t entry_awaited_at;    /* somebody waits for an entry: the applied index then, plus 1. 0: nobody */
    bool anybody_awaits_round;    /* a publisher has used its share */
    struct byte_buffer packing;   /* the next parcel */
    struct byte_buffer kept_back; /* see pubsub_end_read() */
    uint64_t delivered_total;
    LIST_HEAD(, client_subscribers) held; /* whose SUBSCRIBE waits, or has waited in this turn */
};

struct client_subscribers {
    struct subscriber
        subscriber; /* first: the table's pointer to it leads here. Empty without client->mail */
    struct replica_client *client;
    bool uses_channels;     /* it has subscribed or published, or tried to */
    uint64_t since;         /* the change (relay.h) by which it became a subscriber; 0: it is none */
    uint64_t awaited;       /* its next request waits until so many messages are handed out; 0: it does not */
    uint64_t awaited_index; /* ... and before that, until this entry is applied */
    uint64_t awaited_round; /* ... and before that, for this read round */
    uint64_t round_flight;  /* the first slot of the flight that has asked for it, plus 1 */
    uint64_t scripts_end;   /* the number behind the last script that it has sent as a subscriber */
    bool has_messages;      /* it has got a message since it became a subscriber */
    bool has_relayed;       /* it has sent a message that other nodes may not have yet */
    struct channels_share published;
    LIST_ENTRY(client_subscribers) of_held;
    bool is_among_held;
    uint64_t held_end;      /* the number behind that SUBSCRIBE; 0: it waits no longer */
    uint64_t held_channels; /* a bit for each, by its hash */
    uint64_t awaited_end;   /* what that was when a publisher began to wait for it; 0: none does */
    /* Of a message that is older than its subscription; 0: it has got a later one from the log since. Until
     * then a failover would bring it, so nothing may overtake it by the shortcut. */
    uint64_t skipped_index;
};

static inline struct replica_client *subscribers_client_of(const struct subscription *subscription)
{
    return ((struct client_subscribers *)subscription->subscriber)->client;
}

/* Gives the client a mailbox, if it has none. */
struct subscriber *subscribers_open(struct replica_client *client);
/* After its subscriptions have changed. */
void subscribers_count(struct replica_client *client);
void subscribers_unsubscribe_all(struct replica_client *client);
/* The request has got its slot and its plan. A plain read or write need not be told. */
void subscribers_note_slot(struct replica_client *client, uint64_t number, const struct command_call *call);
/* A request has just been answered. A subscriber gets the messages and keyspace events that it has caused,
 * before its next reply. */
void subscribers_follow_reply(struct replica_client *client);

/* The request cannot begin yet. If it is a SUBSCRIBE or its like, later messages wait for it. */
void subscribers_note_waiting(struct replica_client *client, uint64_t number,
                              const struct command_call *call);
/* True: the request may publish, and such a SUBSCRIBE has arrived before it. Its client is woken. A gateway
 * keeps that order for its own clients. */
bool subscribers_are_ahead(const struct replica_client *client, uint64_t number,
                           const struct command_call *call);

/* These are asked for clients with `uses_channels`. */

/* A request arrives. The error if a subscriber may not send it, or a transaction not hold it; else NULL. */
const char *subscribers_refuse(const struct replica_client *client, const struct command *command,
                               const struct argument *arguments, uint32_t count,
                               char buffer[COMMAND_ERROR_BYTES_MAX]);
/* It is a PUBLISH that has to go through the log. */
bool subscribers_need_log(struct replica_client *client, uint64_t number, const struct command_call *call);
/* True: the request may not begin yet. Its client is woken. `needs_log`: as that function says. */
bool subscribers_hold(struct replica *replica, struct replica_client *client, const struct command *command,
                      bool needs_log);
/* Of a request that is held: it waits for an entry that this node may not get soon. */
bool subscribers_lack_leader(const struct replica_client *client);

#endif
